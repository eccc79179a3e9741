//! Checks a script against the designs that it runs on.

use super::{Checked, faults, rings};
use crate::design::{Content, Design};
use crate::error::ScenarioError;
use crate::kind::Kind;
use crate::limits::{DURATION_MS_MAX, SENTENCE_CHARS_MAX};
use crate::names::{NodeRole, seats};
use crate::schema::{Scenario, VersionsMode};
use crate::script::{
    Action, CLIENTS_MAX, KEYS_MAX, Label, Lifted, Messages, Request, STEPS_MAX, Script, Step, Verb,
    WAIT_MS_MAX,
};
use crate::violation;
use faultline_engine::fault::ACTIVE_FAULTS_MAX;
use faultline_setting::{above_zero, between, characters};
use faultline_texts_core::text;
use serde_json::Value;

/// The fields that a step's `expect` may name: those of an answer, and the checker's verdict `stale`.
const EXPECTED: [&str; 8] =
    ["value", "siblings", "rows", "matched", "error", "skipped", "blocked_until", "stale"];

pub(super) fn check(scenario: &Scenario, script: &Script) -> Checked {
    limits(scenario, script)?;
    let known = ScriptChecker::of(scenario, script);
    let is_summed =
        |key: &Label| known.designs.iter().all(|design| design.aggregator_of(known.data_of(key)).is_some());
    if let Some(index) = script.rows.iter().position(|(key, _)| is_summed(key)) {
        let key = &script.rows[index].0;
        let problem = text!("refusal.script-first-value", key);
        return Err(ScenarioError::wrong(format!("script.rows[{index}]"), problem));
    }
    for (index, step) in script.steps.iter().enumerate() {
        let path = format!("script.steps[{index}]");
        known.action(&path, index, &step.action)?;
        if let Some(found) = characters(0, SENTENCE_CHARS_MAX).violation(&step.say) {
            return Err(ScenarioError::wrong(format!("{path}.say"), violation::describe(&found)));
        }
        expectation(&format!("{path}.expect"), step, scenario.clusters.len())?;
    }
    super::transactions::check_script(scenario, script)
}

fn limits(scenario: &Scenario, script: &Script) -> Checked {
    let faults = script.steps.iter().filter(|step| matches!(step.action, Action::Do { .. })).count();
    for (what, count, most) in [
        (text!("refusal.counted.steps"), script.steps.len(), STEPS_MAX),
        (text!("refusal.rows"), script.rows.len(), KEYS_MAX),
        (text!("refusal.counted.keys"), script.all_keys().len(), KEYS_MAX),
        (text!("refusal.counted.clients"), script.all_clients().len(), CLIENTS_MAX),
        (text!("refusal.counted.faults"), faults, ACTIVE_FAULTS_MAX.saturating_sub(scenario.faults.len())),
    ] {
        if count > most {
            return Err(ScenarioError::wrong("script", text!("refusal.too-many", what, most)));
        }
    }
    let start = between(0.0, DURATION_MS_MAX);
    if !start.contains(script.start_ms) {
        return Err(ScenarioError::wrong(
            "script.start_ms",
            violation::number(script.start_ms, false, start),
        ));
    }
    if script.waits_ms() > WAIT_MS_MAX {
        return Err(ScenarioError::wrong("script", text!("refusal.script-waits", most = WAIT_MS_MAX)));
    }
    let (clients, nodes) = (script.all_clients().len(), scenario.workload.clients);
    if clients > nodes as usize {
        let problem = text!("refusal.script-clients", nodes, clients);
        return Err(ScenarioError::wrong("workload.clients", problem));
    }
    for (index, (key, _)) in script.rows.iter().enumerate() {
        if script.rows[..index].iter().any(|(other, _)| other == key) {
            return Err(ScenarioError::wrong(
                format!("script.rows[{index}]"),
                format!("has the key {key} again; list each key only once"),
            ));
        }
    }
    if scenario.counts_views() { videos(scenario, script) } else { Ok(()) }
}

/// Checks that a script for a counting service has no initial rows, and uses only video numbers as keys.
fn videos(scenario: &Scenario, script: &Script) -> Checked {
    if !script.rows.is_empty() {
        return Err(ScenarioError::wrong("script.rows", text!("refusal.script-no-rows")));
    }
    let videos = i64::from(scenario.workload.keys);
    match script
        .all_keys()
        .into_iter()
        .find(|key| !matches!(key, Label::Number(video) if (0..videos).contains(video)))
    {
        Some(key) => {
            let problem = text!("refusal.script-video", key, last = videos - 1);
            Err(ScenarioError::wrong("script", problem))
        }
        None => Ok(()),
    }
}

fn expectation(path: &str, step: &Step, designs: usize) -> Checked {
    let each = match &step.expect {
        None => return Ok(()),
        Some(_) if !matches!(step.action, Action::Send(_)) => {
            return Err(ScenarioError::wrong(
                path,
                "stands in a step without an answer; it belongs beside `send`",
            ));
        }
        Some(Value::Array(each)) if each.len() == designs => each.as_slice(),
        Some(one) => std::slice::from_ref(one),
    };
    for expected in each {
        let Some(fields) = expected.as_object() else {
            let problem = format!(
                "must be an object such as {{\"value\": 10}}, or a list of {designs}, one for each design"
            );
            return Err(ScenarioError::wrong(path, problem));
        };
        if let Some(field) = fields.keys().find(|field| !EXPECTED.contains(&field.as_str())) {
            return Err(ScenarioError::unknown(path, "field", field, EXPECTED.map(String::from).to_vec()));
        }
    }
    Ok(())
}

/// The designs and node names against which a script's steps are validated.
struct ScriptChecker<'a> {
    scenario: &'a Scenario,
    script: &'a Script,
    designs: Vec<Design>,
    nodes: Vec<String>,
    /// The names of the nodes that users call directly.
    endpoints: Vec<String>,
    /// The path of a ring of counters, if there is one, and whether its counters only grow.
    counters: Option<(String, bool)>,
}

impl ScriptChecker<'_> {
    fn of<'a>(scenario: &'a Scenario, script: &'a Script) -> ScriptChecker<'a> {
        let (mut nodes, mut endpoints) = (Vec::new(), Vec::new());
        let designs: Vec<Design> = scenario.clusters.iter().map(Design::of).collect();
        for design in &designs {
            for slot in seats(design, &scenario.workload) {
                let (name, part) = (design.node_name(slot), usize::from(slot.part));
                let is_called = design
                    .callers_of(part)
                    .any(|caller| matches!(design.parts[caller].content, Content::Users(_)));
                if is_called
                    && is_entrance(&design.parts[part].content, slot.post)
                    && !endpoints.contains(&name)
                {
                    endpoints.push(name.clone());
                }
                if !nodes.contains(&name) {
                    nodes.push(name);
                }
            }
        }
        let counters = rings(scenario).into_iter().filter_map(|(path, ring)| match ring.versions {
            VersionsMode::GCounter => Some((path, true)),
            VersionsMode::PnCounter => Some((path, false)),
            _ => None,
        });
        ScriptChecker {
            scenario,
            script,
            designs,
            nodes,
            endpoints,
            counters: counters.max_by_key(|(_, grows)| *grows),
        }
    }

    fn action(&self, path: &str, index: usize, action: &Action) -> Checked {
        let at = |field: &str| format!("{path}.{field}");
        let before = &self.script.steps[..index];
        let problem = match action {
            Action::Send(request) if request.statement().is_some() => return Ok(()),
            Action::Send(request) => return self.request(path, request),
            Action::Do { for_ms: Some(ms), .. } if !above_zero(DURATION_MS_MAX).contains(*ms) => {
                ("for_ms", violation::number(*ms, false, above_zero(DURATION_MS_MAX)))
            }
            Action::Do { fault, .. } => return faults::check_at(self.scenario, &at("do"), fault),
            Action::Lift(Lifted::Step(step))
                if !before.get(*step).is_some_and(|step| matches!(step.action, Action::Do { .. })) =>
            {
                (
                    "lift",
                    format!(
                        "is {step}; it must be \"all\", or the index of an earlier step with `do`, counted from 0"
                    ),
                )
            }
            Action::Wait { ms } if *ms < 0.0 => {
                ("wait_ms", violation::number(*ms, false, between(0.0, WAIT_MS_MAX)))
            }
            Action::Next(_) if before.last().is_none_or(|step| matches!(step.action, Action::Next(_))) => {
                ("next", text!("refusal.script-next").to_string())
            }
            Action::Hold(messages) => return self.messages(&at("hold"), messages),
            Action::Deliver(messages) => return self.messages(&at("deliver"), messages),
            Action::Lose(messages) => return self.messages(&at("lose"), messages),
            Action::Ask { node: Some(node), .. } if !self.endpoints.contains(node) => {
                return Err(ScenarioError::unknown(
                    at("asks"),
                    "node that users call",
                    node,
                    self.endpoints.clone(),
                ));
            }
            _ => return Ok(()),
        };
        Err(ScenarioError::wrong(at(problem.0), problem.1))
    }

    fn request(&self, path: &str, request: &Request) -> Checked {
        // A step about a whole transaction has no key, and needs one key at least that could be in it.
        let keys = request.key.as_ref().map_or_else(|| self.script.all_keys(), |key| vec![key]);
        let out_of_reach = |design: &Design| {
            keys.iter()
                .map(|key| self.out_of_reach(design, request, key))
                .collect::<Option<Vec<String>>>()?
                .pop()
        };
        if let Some(problem) = self.designs.iter().find_map(out_of_reach) {
            return Err(ScenarioError::wrong(path, problem));
        }
        let problem = match (&request.verb, &self.counters) {
            (Verb::Read | Verb::Add(1), _) => return Ok(()),
            _ if self.scenario.counts_views() => text!("refusal.script-counting").to_string(),
            (Verb::Begin | Verb::Commit | Verb::Abort, _) if self.script.all_keys().is_empty() => {
                text!("refusal.script-needs-row").to_string()
            }
            (Verb::Add(amount), Some((ring, true))) if *amount < 0 => {
                text!("refusal.script-subtracts", ring)
            }
            (Verb::Write(_) | Verb::Insert(_) | Verb::Delete, Some((ring, _))) => {
                text!("refusal.script-sets-counter", verb = request.verb.name(), ring)
            }
            (Verb::Range(_), _)
                if self
                    .designs
                    .iter()
                    .any(|design| request.key.iter().any(|key| self.is_in_objects(design, key))) =>
            {
                text!("refusal.script-object-range").to_string()
            }
            _ => return Ok(()),
        };
        Err(ScenarioError::wrong(path, problem))
    }

    /// Returns why a script's client cannot send a request in a design. This can happen if its users only
    /// publish to logs and queues, or if the key is aggregated.
    fn out_of_reach(&self, design: &Design, request: &Request, key: &Label) -> Option<String> {
        let client = &request.client;
        let players = self.script.players(design, &self.scenario.workload);
        let (users, data) = (players.iter().find(|player| player.label == client)?.users, self.data_of(key));
        let Some(workers) = design.aggregator_of(data) else {
            let only_publishes = design.called_by(users).all(|wire| design.kind_of(wire.to).is_channel());
            return (only_publishes && !matches!(request.verb, Verb::Write(_))).then(|| {
                let (verb, part) = (request.verb.name(), &design.parts[users].key);
                text!("refusal.script-only-sends", verb, key, part)
            });
        };
        let is_write = match request.verb {
            Verb::Read => false,
            Verb::Add(1) => true,
            _ => {
                let workers = &design.parts[workers].key;
                return Some(text!("refusal.script-only-events", workers, key));
            }
        };
        let ends = if is_write { vec![workers] } else { design.sum_stores(workers) };
        let can =
            |users: &usize| design.passed([*users], data, is_write).iter().any(|part| ends.contains(part));
        (!can(&users)).then(|| {
            let advice = match design.parts_of(Kind::Users).find(can) {
                Some(other) => text!("refusal.script-other-client", client = design.parts[other].key),
                None => text!("refusal.script-draw-wire").to_string(),
            };
            text!("refusal.script-no-way", users = design.parts[users].key, is_write, advice)
        })
    }

    fn data_of(&self, key: &Label) -> &str {
        let workload = &self.scenario.workload;
        workload.kinds_of_data().nth(workload.kind_of(key)).unwrap_or_default()
    }

    fn is_in_objects(&self, design: &Design, key: &Label) -> bool {
        design
            .record_of(self.data_of(key))
            .is_some_and(|part| matches!(design.parts[part].content, Content::ObjectStore(_)))
    }

    fn messages(&self, path: &str, messages: &Messages) -> Checked {
        let clients = self.script.all_clients();
        for (field, end) in [("from", &messages.from), ("to", &messages.to)] {
            if let Some(end) =
                end.as_ref().filter(|end| !clients.contains(end) && !self.nodes.contains(&end.to_string()))
            {
                let possible =
                    clients.iter().map(ToString::to_string).chain(self.nodes.iter().cloned()).collect();
                return Err(ScenarioError::unknown(
                    format!("{path}.{field}"),
                    "node or client",
                    &end.to_string(),
                    possible,
                ));
            }
        }
        let keys = self.script.all_keys();
        match messages.key.as_ref().filter(|key| !keys.contains(key)) {
            Some(key) => Err(ScenarioError::unknown(
                format!("{path}.key"),
                "key",
                &key.to_string(),
                keys.iter().map(ToString::to_string).collect(),
            )),
            None => Ok(()),
        }
    }
}

/// Returns whether a part's callers send their requests to the node with this role.
fn is_entrance(content: &Content, role: NodeRole) -> bool {
    let Content::Database(sql) = content else { return true };
    match role {
        NodeRole::QueryProxy(_) => true,
        NodeRole::ShardProxy { .. } => sql.query_proxies == 0,
        NodeRole::Mysql { .. } => sql.query_proxies == 0 && sql.proxies_per_shard() == 0,
        _ => false,
    }
}
