//! What would have held? Tries other choices of a design against the schedule that broke it.
//!
//! The choices stand in `static/remedies.json`. Any change moves the timing of a run, so a schedule can miss by luck.
//! A change that holds therefore meets a short search of its own.
//!
//! **To add a remedy.** An entry in `static/remedies.json`. Test: `crates/search/tests/suite/search.rs` picks it up.

use super::finding::{address, shortened};
use super::rig::finished;
use super::stage::Stage;
use super::words::steps;
use super::{Alone, Quest, Schedule};
use faultline_engine::NodeId;
use faultline_quantity::Unit;
use faultline_report::promises::{Standing, answered_percent};
use faultline_scenario::Scenario;
use faultline_scenario::design::{Content, Wire, draw};
use faultline_scenario::document::{parse_tree, read};
use faultline_scenario::parse::from_tree;
use faultline_scenario::promise::Promise;
use faultline_session::measured::measure;
use faultline_sweep::path::tree_of;
use faultline_texts::text;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

/// Schedules that a change meets after it has held against the one that was found.
pub const FURTHER_SCHEDULES: u32 = 16;

/// An entry of the file.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Choice {
    /// The kind of part that has it.
    part: String,
    label: String,
    /// The names of the promises that it can matter to.
    helps: Vec<String>,
    /// Values by their path in the part, such as `failover/fencing`. See [`worked_out`].
    set: Map<String, Value>,
}

/// A design with one choice made otherwise.
pub struct Remedy {
    pub label: String,
    /// The change in the words of a scenario file.
    change: String,
    pub scenario: Scenario,
}

/// What a remedy does, and what it costs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Weighed {
    pub label: String,
    /// The settings that differ.
    pub change: String,
    /// Whether the promise holds against the schedule that was found.
    pub holds: bool,
    /// Whether it also holds against a short search.
    pub holds_further: bool,
    /// Both in words.
    pub verdict: String,
    /// Requests that succeed under the schedule.
    pub answered_percent: Option<f64>,
    /// Latency and cost without faults.
    pub read_ms_p99: Option<f64>,
    pub write_ms_p99: Option<f64>,
    pub usd_per_month: f64,
    /// The address of the changed design under the schedule.
    pub address: Option<String>,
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
    for choice in choices.iter().filter(|choice| choice.helps.iter().any(|name| name == stage.promise.name()))
    {
        let of_kind: Vec<_> =
            parts.iter().filter_map(|(key, part)| Some((key, part.get(&choice.part)?))).collect();
        for (key, old) in of_kind.iter().filter(|(key, _)| can_matter(stage, faults, key)) {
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
                let label =
                    if of_kind.len() > 1 { format!("{key}: {}", choice.label) } else { choice.label.clone() };
                all.push(Remedy { label, change: settings.join(", "), scenario });
            }
        }
    }
    all
}

fn is_about_answers(promise: Promise) -> bool {
    matches!(promise, Promise::Answered { .. } | Promise::BackWithin { .. })
}

/// Requests that fail because of one part are not helped by a change behind it.
fn can_matter(stage: &Stage, faults: &Schedule, key: &str) -> bool {
    let hit = faults.iter().flat_map(|one| stage.directory.acts_on(&one.fault));
    let mut parts: Vec<usize> = hit.map(|node| usize::from(stage.part(NodeId(node)))).collect();
    parts.extend(parts.clone().into_iter().flat_map(|part| stage.design.callers_of(part)));
    let is_cache = |part: &usize| matches!(stage.design.parts[*part].content, Content::Cache(_));
    // Without its cache a store has more to do, and so have all parts under more load.
    !is_about_answers(stage.promise)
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
    let wire = stage.design.wires.iter().find(is_direct).filter(|_| is_about_answers(stage.promise))?;
    let (users, service, balancer) = (&parts[wire.from].key, &parts[wire.to].key, "balancer");
    let mut changed = tree.clone();
    let design =
        Some(&mut changed["clusters"][0]["design"]).filter(|design| design["parts"][balancer].is_null())?;
    design["parts"][balancer] = json!({"load_balancer": {"health_check": {"interval_ms": 200, "fall": 2}}});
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

/// A value of the file for one field. `+1` is one more, `>=2` at least two, `majority` and `all` count a ring's copies,
/// and `on` turns a section on that is off.
fn worked_out(value: &Value, field: &Value, part: &Value) -> Value {
    let (old, copies) = (field.as_u64().unwrap_or(0), part["n"].as_u64());
    match (value.as_str().unwrap_or_default(), copies) {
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

pub(super) fn weigh(quest: &Quest, stage: &Stage, faults: &Schedule, number: usize) -> Weighed {
    const VALID: &str = "remedies are valid scenarios";
    let Remedy { label, change, mut scenario } = remedies(stage, faults).swap_remove(number);
    let session = finished(scenario.clone(), 0).expect(VALID);
    let standing = Standing::of(stage.promise, &session.clusters()[0], session.script());
    let calm = measure(Scenario { faults: Vec::new(), ..scenario.clone() }, scenario.seed, 0).expect(VALID);
    let holds = standing.is_decided && !standing.is_broken;
    let further = Quest {
        scenario: scenario.clone(),
        cluster: 0,
        schedules: FURTHER_SCHEDULES,
        is_guided: true,
        shrinks: false,
        ..quest.clone()
    };
    let (holds_further, verdict) = match holds.then(|| Alone::new(further)) {
        None => (false, text!("search.remedy.breaks", harm = standing.said)),
        Some(Err(error)) => (false, error.to_string()),
        Some(Ok(mut alone)) => {
            while !alone.search.has_found() && alone.step() {}
            match alone.search.trying().filter(|_| alone.search.has_found()) {
                Some(other) if other.is_empty() => (false, text!("search.calm").to_string()),
                Some(other) => {
                    (false, text!("search.remedy.only-this", steps = steps(alone.search.stage(), other)))
                }
                None => (true, text!("search.remedy.holds", count = alone.search.schedules())),
            }
        }
    };
    scenario.question = shortened(&text!("search.remedy.question", label));
    Weighed {
        label,
        holds,
        change,
        holds_further,
        verdict,
        answered_percent: answered_percent(&session.clusters()[0]),
        read_ms_p99: calm.read_ms_p99,
        write_ms_p99: calm.write_ms_p99,
        usd_per_month: calm.usd_per_month,
        address: address(scenario, None),
    }
}

impl Weighed {
    /// Its figures with their titles, each with the difference from the design as it is.
    pub fn figures(&self, unchanged: &Weighed) -> [(&'static str, String); 4] {
        let beside = |unit: Unit, own: Option<f64>, old: Option<f64>| match (own, old) {
            // A smaller difference is within what another seed would give.
            (Some(own), Some(old))
                if (own - old).abs() > old * if unit == Unit::Ms { 0.05 } else { 0.005 } =>
            {
                format!(
                    "{} ({}{})",
                    unit.written(own),
                    if own > old { "+" } else { "" },
                    unit.written(own - old)
                )
            }
            (own, _) => own.map_or("–".to_string(), |own| unit.written(own)),
        };
        let dollars = |weighed: &Weighed| Some(libm::round(weighed.usd_per_month));
        let answered = self.answered_percent.map(|percent| libm::floor(percent * 10.0) / 1e3);
        [
            (text!("search.remedy.answered"), beside(Unit::Share, answered, None)),
            (text!("search.remedy.read"), beside(Unit::Ms, self.read_ms_p99, unchanged.read_ms_p99)),
            (text!("search.remedy.write"), beside(Unit::Ms, self.write_ms_p99, unchanged.write_ms_p99)),
            (text!("search.remedy.month"), beside(Unit::Usd, dollars(self), dollars(unchanged))),
        ]
    }
}
