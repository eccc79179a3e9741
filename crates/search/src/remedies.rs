//! What would have held? Other choices of a design, to be [tried](super::weighing) against the schedule that broke it.
//!
//! The choices stand in `static/remedies.json`. Each changes only what its label names.
//!
//! **To add a remedy.** An entry in `static/remedies.json`. Test: `crates/search/tests/suite/search.rs` picks it up.

use super::Schedule;
use super::stage::Stage;
pub use super::weighing::{FURTHER_SCHEDULES, Weighed, worth_a_second};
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

/// An entry of the file.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Choice {
    /// The kind of part that has it.
    part: String,
    label: String,
    /// The names of the promises that it can matter to.
    helps: Vec<String>,
    /// Whether it changes only what transactions do.
    #[serde(default)]
    for_transactions: bool,
    /// A setting of the part that must not be 0 or off, such as `query_proxies` for a choice about proxies.
    #[serde(default)]
    needs: Option<String>,
    /// Whether it can help also where the fault is far behind its part.
    #[serde(default)]
    at_any_fault: bool,
    /// Values by their path in the part, such as `failover/fencing`. See [`worked_out`].
    set: Map<String, Value>,
}

/// A design with one choice made otherwise.
pub struct Remedy {
    pub label: String,
    /// The change in the words of a scenario file.
    pub change: String,
    pub scenario: Scenario,
}

/// The design as it is, then every valid change that can matter to the promise.
pub fn remedies(stage: &Stage, faults: &Schedule) -> Vec<Remedy> {
    let file = parse_tree(include_str!("../../../static/remedies.json")).expect("it is JSON");
    let choices: Vec<Choice> = read(&file).expect("a test reads it");
    let mut scenario = Scenario { faults: faults.clone(), ..stage.scenario.clone() };
    draw(&mut scenario);
    let tree = tree_of(&scenario);
    let parts = tree["clusters"][0]["design"]["parts"].as_object().cloned().unwrap_or_default();
    let mut all =
        vec![Remedy { label: text!("search.remedy.none").to_string(), change: String::new(), scenario }];
    all.extend(balanced(stage, &tree));
    all.extend(locking(stage, &tree));
    let promise =
        if let Promise::Available { .. } = stage.promise { "answered" } else { stage.promise.name() };
    let can_help = |choice: &&Choice| {
        choice.helps.iter().any(|name| name == promise)
            && (!choice.for_transactions || stage.scenario.has_transactions())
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
            .filter(|(key, part)| fits(part) && (choice.at_any_fault || can_matter(stage, faults, key)))
        {
            let (mut changed, mut settings) = (tree.clone(), Vec::new());
            for (path, value) in &choice.set {
                let part = &mut changed["clusters"][0]["design"]["parts"][key][&choice.part];
                let field = path.split('/').fold(part, |section, name| &mut section[name]);
                let new = worked_out(value, field, old);
                if new != *field {
                    settings.push(format!("{} = {new}", path.replace('/', ".")));
                    *field = new;
                }
            }
            if let Ok(scenario) = from_tree(&changed, None)
                && all.iter().all(|other| other.scenario != scenario)
            {
                let name = stage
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

/// Requests that fail because of one part are not helped by a change behind it.
fn can_matter(stage: &Stage, faults: &Schedule, key: &str) -> bool {
    let hit = faults.iter().flat_map(|one| stage.directory.acts_on(&one.fault));
    let mut parts: Vec<usize> = hit.map(|node| usize::from(stage.part(NodeId(node)))).collect();
    parts.extend(parts.clone().into_iter().flat_map(|part| stage.design.callers_of(part)));
    let is_cache = |part: &usize| matches!(stage.design.parts[*part].content, Content::Cache(_));
    // Without its cache a store has more to do, and so have all parts under more load.
    !stage.promise.is_about_answers()
        || stage.design.kind != "design"
        || parts.is_empty()
        || parts.iter().any(|part| is_cache(part) || stage.design.parts[*part].key == key)
}

/// The one remedy that is a new part: a load balancer before a service that users call themselves.
fn balanced(stage: &Stage, tree: &Value) -> Option<Remedy> {
    let parts = &stage.design.parts;
    let is_direct = |wire: &&Wire| {
        matches!(
            (&parts[wire.from].content, &parts[wire.to].content),
            (Content::Users(_), Content::Service(_))
        )
    };
    let wire = stage.design.wires.iter().find(is_direct).filter(|_| stage.promise.is_about_answers())?;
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
    // The board finds new places for all parts.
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

/// The one remedy that changes requests: those that write what they have read lock it, in a transaction.
fn locking(stage: &Stage, tree: &Value) -> Option<Remedy> {
    if !stage.promise.is_about_transactions() {
        return None;
    }
    let (mut changed, mut changes) = (tree.clone(), Vec::new());
    for (name, request) in &stage.scenario.workload.requests {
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

/// None if the steps have no plain read or no write, or are a saga.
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

/// A value of the file for one field. `+1` is one more, `>=2` at least two, `>=2 if any` the same unless there is none, `majority` and `all` count a ring's copies,
/// and `on` turns a section on that is off.
fn worked_out(value: &Value, field: &Value, part: &Value) -> Value {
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
