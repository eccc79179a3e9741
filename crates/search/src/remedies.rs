//! Generates design changes that might have kept the promise, to be [tested](super::evaluation) against the
//! breaking schedule.
//!
//! The candidates are listed in `static/remedies.json`. Each changes only what its label says.
//!
//! **To add a remedy.** Add an entry to `static/remedies.json`. `crates/search/tests/suite/search.rs` tests
//! it automatically.

use super::Schedule;
pub use super::evaluation::{FURTHER_SCHEDULES, Weighed, worth_a_second};
use super::setup::SearchSetup;
use faultline_engine::NodeId;
use faultline_scenario::Scenario;
use faultline_scenario::design::{Content, Wire, draw};
use faultline_scenario::document::{parse_tree, read};
use faultline_scenario::parse::from_tree;
use faultline_scenario::promise::Promise;
use faultline_scenario::requests::statement::Statement;
use faultline_sweep::path::tree_of;
use faultline_texts::{content, text};
use faultline_workload::steps::Act;
use serde::Deserialize;
use serde_json::{Map, Value, json};

/// An entry of `static/remedies.json`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Choice {
    /// The kind of component to which the proposed fix applies.
    part: String,
    label: String,
    /// The names of the guarantees that the proposed fix can help to keep.
    helps: Vec<String>,
    /// Whether the proposed fix only affects transactions.
    #[serde(default)]
    for_transactions: bool,
    /// A component setting that must not be 0 or off for the proposed fix to apply, such as `query_proxies`.
    #[serde(default)]
    needs: Option<String>,
    /// Whether the proposed fix can help even if the fault is far downstream of the component that it
    /// changes.
    #[serde(default)]
    at_any_fault: bool,
    /// The new setting values, keyed by their path in the part, such as `failover/fencing`. See
    /// [`resolve_value`].
    set: Map<String, Value>,
}

/// A design with one change that might make it keep the violated guarantee.
pub struct Remedy {
    pub label: String,
    /// The change, described with the field names of a scenario file.
    pub change: String,
    pub scenario: Scenario,
}

/// Returns the unchanged design, followed by every valid change that could affect the guarantee.
pub fn remedies(setup: &SearchSetup, faults: &Schedule) -> Vec<Remedy> {
    let file = parse_tree(include_str!("../../../static/remedies.json")).expect("it is JSON");
    let choices: Vec<Choice> = read(&file).expect("a test reads it");
    let mut scenario = setup.scenario_with(faults);
    draw(&mut scenario);
    let tree = tree_of(&scenario);
    let parts = tree["clusters"][0]["design"]["parts"].as_object().cloned().unwrap_or_default();
    let mut all =
        vec![Remedy { label: text!("search.remedy.none").to_string(), change: String::new(), scenario }];
    all.extend(balanced(setup, &tree));
    all.extend(locking(setup, &tree));
    let promise =
        if let Promise::Available { .. } = setup.promise { "answered" } else { setup.promise.name() };
    let can_help = |choice: &&Choice| {
        choice.helps.iter().any(|name| name == promise)
            && (!choice.for_transactions || setup.scenario.has_transactions())
    };
    for choice in choices.iter().filter(can_help) {
        let of_kind: Vec<_> =
            parts.iter().filter_map(|(key, part)| Some((key, part.get(&choice.part)?))).collect();
        let fits = |part: &Value| {
            // Raft shards have no configuration service, whatever the file says.
            let is_off = |field: &String| {
                part[field] == 0
                    || part[field].is_null()
                    || field == "config_nodes" && part["replication"] == "raft"
            };
            !choice.needs.as_ref().is_some_and(is_off)
        };
        for (key, old) in of_kind
            .iter()
            .filter(|(key, part)| fits(part) && (choice.at_any_fault || can_matter(setup, faults, key)))
        {
            let (mut changed, mut settings) = (tree.clone(), Vec::new());
            for (path, value) in &choice.set {
                let part = &mut changed["clusters"][0]["design"]["parts"][key][&choice.part];
                let field = path.split('/').fold(part, |section, name| &mut section[name]);
                let new = resolve_value(value, field, old);
                if new != *field {
                    settings.push(format!("{} = {new}", path.replace('/', ".")));
                    *field = new;
                }
            }
            if let Ok(scenario) = from_tree(&changed, None)
                && all.iter().all(|other| other.scenario != scenario)
            {
                let name = setup
                    .design
                    .parts
                    .iter()
                    .find(|part| part.key == **key)
                    .map_or(key.as_str(), |part| part.name());
                let label = if of_kind.len() > 1 {
                    format!("{name}: {}", content("remedies", &choice.label))
                } else {
                    content("remedies", &choice.label).to_string()
                };
                all.push(Remedy { label, change: format!("{key}: {}", settings.join(", ")), scenario });
            }
        }
    }
    all
}

/// Returns whether changing a component could matter under the given faults. Failed requests are not helped
/// by a change downstream of the faulty component.
fn can_matter(setup: &SearchSetup, faults: &Schedule, key: &str) -> bool {
    let hit = faults.iter().flat_map(|one| setup.directory.acts_on(&one.fault));
    let mut parts: Vec<usize> = hit.map(|node| usize::from(setup.part(NodeId(node)))).collect();
    parts.extend(parts.clone().into_iter().flat_map(|part| setup.design.callers_of(part)));
    let is_cache = |part: &usize| matches!(setup.design.parts[*part].content, Content::Cache(_));
    // Without its cache a store has more to do, and so have all parts under more load.
    !setup.promise.is_about_answers()
        || setup.design.kind != "design"
        || parts.is_empty()
        || parts.iter().any(|part| is_cache(part) || setup.design.parts[*part].key == key)
}

/// Returns the remedy that adds a load balancer in front of a service that users call directly, if
/// applicable.
fn balanced(setup: &SearchSetup, tree: &Value) -> Option<Remedy> {
    let parts = &setup.design.parts;
    let is_direct = |wire: &&Wire| {
        matches!(
            (&parts[wire.from].content, &parts[wire.to].content),
            (Content::Users(_), Content::Service(_))
        )
    };
    let wire = setup.design.wires.iter().find(is_direct).filter(|_| setup.promise.is_about_answers())?;
    let (users, service, balancer) = (&parts[wire.from].key, &parts[wire.to].key, "balancer");
    let mut changed = tree.clone();
    let design =
        Some(&mut changed["clusters"][0]["design"]).filter(|design| design["parts"][balancer].is_null())?;
    design["parts"][balancer] =
        json!({"load_balancer": {"health_check": {"interval_ms": 200, "fall": 2, "http": true}}});
    let nodes = &mut design["parts"][service]["service"]["nodes"];
    *nodes = nodes.as_u64().max(Some(2)).into();
    let wires = design["wires"].as_array_mut()?;
    *wires.iter_mut().find(|wire| **wire == json!([users, service]))? = json!([users, balancer]);
    wires.push(json!([balancer, service]));
    // Let the board lay out all parts again.
    design
        .as_object_mut()?
        .get_mut("board")
        .and_then(Value::as_object_mut)
        .map(|board| board.remove("places"));
    let change = format!("{users} → {} → {service}", design["parts"][balancer]);
    Some(Remedy {
        label: text!("search.remedy.balancer").to_string(),
        change,
        scenario: from_tree(&changed, None).ok()?,
    })
}

/// Returns the remedy that makes read-modify-write requests use locking reads in a transaction, if
/// applicable.
fn locking(setup: &SearchSetup, tree: &Value) -> Option<Remedy> {
    if !setup.promise.is_about_transactions() {
        return None;
    }
    let (mut changed, mut changes) = (tree.clone(), Vec::new());
    for (name, request) in &setup.scenario.workload.requests {
        let Some(steps) = with_locking_reads(&request.steps) else { continue };
        changes.push(format!("{name}: {}", steps.join(", ")));
        changed["workload"]["requests"][name]["steps"] = json!(steps);
    }
    Some(Remedy {
        label: text!("search.remedy.for-update").to_string(),
        change: Some(changes.join("; ")).filter(|change| !change.is_empty())?,
        scenario: from_tree(&changed, None).ok()?,
    })
}

/// Rewrites a request's plain reads as `for update` inside a transaction. Returns `None` for a saga, or if
/// there is no plain read or no write.
fn with_locking_reads(steps: &[String]) -> Option<Vec<String>> {
    let statements: Vec<Statement> = steps.iter().filter_map(|step| Statement::parse(step).ok()).collect();
    let place = |wanted: Statement| statements.iter().position(|statement| *statement == wanted);
    let inside = place(Statement::Begin).unwrap_or(0)..place(Statement::Commit).unwrap_or(steps.len());
    let is_plain_read = |index: &usize| {
        inside.contains(index) && matches!(statements[*index], Statement::Access(Act::Read, ..))
    };
    let reads: Vec<usize> = (0..statements.len()).filter(is_plain_read).collect();
    if reads.is_empty() || !statements.iter().any(Statement::is_write) || place(Statement::Saga).is_some() {
        return None;
    }
    let mut steps = steps.to_vec();
    reads.into_iter().for_each(|index| steps[index] = format!("{} for update", steps[index].trim_end()));
    if place(Statement::Begin).is_none() {
        steps.insert(0, "begin".to_string());
        steps.push("commit".to_string());
    }
    Some(steps)
}

/// Resolves the value that a proposed fix gives a setting. `+1` adds one, `>=2` means at least two, and `>=2
/// if any` does too but leaves zero alone. `majority` and `all` refer to a leaderless store's replicas, and
/// `on` enables a section.
fn resolve_value(value: &Value, field: &Value, part: &Value) -> Value {
    let (old, copies) = (field.as_u64().unwrap_or(0), part["n"].as_u64());
    match (value.as_str().unwrap_or_default(), copies) {
        (">=2 if any", _) => if old == 0 { 0 } else { old.max(2) }.into(),
        ("+1", _) => (old + 1).into(),
        ("majority", Some(copies)) => old.max(copies / 2 + 1).into(),
        ("all", Some(copies)) => copies.into(),
        ("on", _) => field.as_object().cloned().unwrap_or_default().into(),
        (word, _) => match word.strip_prefix(">=").and_then(|least| least.parse::<u64>().ok()) {
            Some(least) => old.max(least).into(),
            None => value.clone(),
        },
    }
}
