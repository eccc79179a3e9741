//! Scripts: requests, faults and decisions about single messages in a fixed order, in place of generated traffic or beside it.
//!
//! `docs/scripts.md` describes the format. [`Step`] is one entry, and [`Request`] one that a client sends.

mod request;
mod step;

pub use request::{Label, Request, Verb, verb_names};
pub use step::{Action, Lifted, Messages, Step};

use super::limits::DURATION_MS_MAX;
use faultline_setting::{Check, Settings};
#[cfg(not(target_arch = "wasm32"))]
use faultline_setting::{Shape, Type};
use faultline_workload::operation::Number;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

pub const STEPS_MAX: usize = 500;
pub const KEYS_MAX: usize = 200;
pub const CLIENTS_MAX: usize = 16;
/// The maximum total of all waits in a script: one simulated hour.
pub const WAIT_MS_MAX: f64 = 3_600_000.0;

/// Single requests, faults and decisions about messages, in a fixed order.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct Script {
    /// Pairs of key and value that every replica holds at the start. Caches start empty.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub rows: Vec<(Label, Number)>,
    /// The clients, in the order of their nodes. Others that the steps name come after them. A client that has the key of a part of
    /// users as its name belongs to that part.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub clients: Vec<Label>,
    /// Keys whose rows are shown although no step names them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub watch: Vec<Label>,
    /// The time at which the script starts. Until then, only the workload runs.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub start_ms: f64,
    /// Whether the workload keeps running during the script. By default it does if the scenario has a
    /// `workload`.
    #[serde(default)]
    pub traffic: bool,
    /// Whether the script only moves amounts between its rows, so that the promise total-unchanged adds those
    /// rows up.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keeps_total: bool,
    /// Whether an event log shows its Raft: the logs of a partition, and its elections and confirmations as moments. A database
    /// with Raft always does.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub shows_raft: bool,
    #[serde(default)]
    pub steps: Vec<Step>,
}

fn is_zero(number: &f64) -> bool {
    *number == 0.0
}

/// A script contains no settings; `validate/script.rs` checks it instead.
impl Settings for Script {
    fn check(&self, _: &mut Check) {}

    #[cfg(not(target_arch = "wasm32"))]
    fn described() -> Type {
        Type::plain(Shape::Section(Vec::new()))
    }
}

impl Script {
    /// Returns the requests among the script's steps.
    pub fn requests(&self) -> impl Iterator<Item = &Request> {
        self.steps.iter().filter_map(|step| match &step.action {
            Action::Send(request) => Some(request),
            _ => None,
        })
    }

    /// Returns the text of each `sql` step, with the step's index.
    pub fn statements(&self) -> impl Iterator<Item = (usize, &str)> {
        self.steps.iter().enumerate().filter_map(|(index, step)| match &step.action {
            Action::Send(request) => Some((index, request.statement()?)),
            _ => None,
        })
    }

    /// Returns the total duration of the script's waits.
    pub(crate) fn waits_ms(&self) -> f64 {
        self.steps.iter().map(|step| if let Action::Wait { ms } = step.action { ms } else { 0.0 }).sum()
    }

    /// Returns whether any step begins or ends a transaction, or locks a row.
    pub fn has_transactions(&self) -> bool {
        self.requests()
            .any(|request| request.verb.controls_transaction() || request.verb == Verb::ReadForUpdate)
    }

    /// Returns whether rows change, and only through this script's `add` requests.
    pub fn only_adds(&self) -> bool {
        let mut changes = self
            .requests()
            .filter(|request| !request.verb.is_read() && request.statement().is_none())
            .peekable();
        !self.traffic
            && changes.peek().is_some()
            && changes.all(|request| matches!(request.verb, Verb::Add(_)))
    }

    /// Returns the script's distinct clients, in the order in which they are assigned nodes.
    pub fn all_clients(&self) -> Vec<&Label> {
        let named = self.steps.iter().filter_map(Step::client);
        let mut clients = Vec::new();
        for client in self.clients.iter().chain(named) {
            if !clients.contains(&client) && clients.len() <= CLIENTS_MAX {
                clients.push(client);
            }
        }
        clients
    }

    /// Returns the script's distinct keys: numbers in ascending order, then names.
    pub fn all_keys(&self) -> Vec<&Label> {
        let stated = self.rows.iter().map(|(key, _)| key).chain(&self.watch);
        let keys: std::collections::BTreeSet<&Label> =
            stated.chain(self.requests().flat_map(Request::keys)).collect();
        keys.into_iter().collect()
    }

    /// Returns a copy of the script with new steps. Clients and keys that only the old steps name are kept.
    pub fn with_steps(&self, steps: Vec<Step>) -> Script {
        let is_no_row = |key: &&Label| self.rows.iter().all(|(row, _)| row != *key);
        Script {
            clients: self.all_clients().into_iter().cloned().collect(),
            watch: self.all_keys().into_iter().filter(is_no_row).cloned().collect(),
            steps,
            ..self.clone()
        }
    }

    /// Returns a script of only the steps whose indices are in `sent`, in that order. The last step is
    /// interrupted after `moments` snapshots, or with `None` runs until the next step would be due.
    pub fn up_to(&self, sent: &[usize], moments: Option<u32>) -> Script {
        let mut steps: Vec<Step> = sent.iter().filter_map(|index| self.steps.get(*index)).cloned().collect();
        for step in &mut steps {
            if let Action::Lift(Lifted::Step(lifted)) = &mut step.action {
                *lifted = sent.iter().position(|index| index == lifted).unwrap_or(*lifted);
            }
        }
        let interrupted = steps.pop_if(|step| matches!(step.action, Action::Next(_)));
        steps.extend(
            moments.map(|moments| Step { action: Action::Next(moments), ..interrupted.unwrap_or_default() }),
        );
        self.with_steps(steps)
    }
}

/// Fills in the fields that a scenario with a script may omit, such as its duration and workload. `None` if
/// nothing was omitted.
pub(super) fn completed(tree: &Value) -> Option<Value> {
    let script = tree.get("script").filter(|script| script.is_object())?;
    let mut whole = tree.clone();
    if script.get("traffic").is_none() {
        whole["script"]["traffic"] = tree["workload"].get("rate_per_s").is_some().into();
    }
    if tree.get("duration_ms").is_none() {
        let ends =
            |fault: &Value| ["at_ms", "for_ms"].iter().filter_map(|field| fault[field].as_f64()).sum::<f64>();
        let faults = tree["faults"].as_array().into_iter().flatten();
        whole["duration_ms"] = faults.map(ends).fold(1.0, f64::max).min(DURATION_MS_MAX).into();
    }
    let workload = whole.as_object_mut()?.entry("workload").or_insert_with(|| json!({}));
    if let Some(workload) = workload.as_object_mut().filter(|workload| !workload.contains_key("rate_per_s")) {
        let clients = super::document::read::<Script>(script).map_or(1, |script| script.all_clients().len());
        for (field, value) in [("rate_per_s", 1), ("keys", 100), ("clients", clients.max(most_users(tree)))] {
            workload.entry(field).or_insert(value.into());
        }
    }
    (whole != *tree).then_some(whole)
}

/// Returns the largest number of users parts in any design, and at least 1. Each such part needs a client.
fn most_users(tree: &Value) -> usize {
    let users = |cluster: &Value| {
        let parts = cluster["design"]["parts"].as_object();
        parts.into_iter().flatten().filter(|(_, part)| part.get("users").is_some()).count()
    };
    tree["clusters"].as_array().into_iter().flatten().map(users).fold(1, usize::max)
}

/// A script's client, with the client node that it is mapped to in one design.
#[derive(Clone, Copy)]
pub struct Player<'s> {
    pub label: &'s Label,
    /// The number (from 1) of the client's node among all clients.
    pub number: u32,
    /// The index of the users part that the client's node belongs to.
    pub users: usize,
}
