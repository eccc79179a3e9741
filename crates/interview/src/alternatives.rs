//! The interviewer's questions about alternatives to the candidate's design: "Why MySQL, and not a ring?"
//!
//! Each [`Alternative`] is the candidate's drawing with one part replaced or removed. It is evaluated against
//! the same requirements, and shown side by side. It does not affect the grade, because the alternative has
//! default settings and is not tuned.

use super::brief::Brief;
use super::edits::{with_part, without_part};
use super::exam::{Exam, Examined, admitted};
use super::grade::Grade;
use faultline_scenario::Scenario;
use faultline_scenario::design::{Content, Design};
use faultline_scenario::kind::Kind;
use faultline_scenario::names::{MYSQL, seats};
use faultline_scenario::requests::statement::Statement;
use faultline_texts::text;
use faultline_words::explanation::part_title;
use faultline_workload::steps::Act;
use serde_json::{Value, json};

/// The replication factor of a store that replaces the candidate's store.
const COPIES: u32 = 3;

#[derive(Clone, Debug, PartialEq)]
pub struct Alternative {
    /// The key under which the candidate's answer is stored.
    pub key: String,
    pub ask: String,
    /// The column heading that describes the alternative design.
    pub title: String,
    pub drawing: Value,
}

/// Returns up to two alternatives to the candidate's design: one changes the main store, and one a cache,
/// CDN, log or queue. Returns none if the design cannot run.
pub fn alternatives(brief: &Brief, drawing: &Value) -> Vec<Alternative> {
    let Ok(scenario) = admitted(brief, drawing) else { return Vec::new() };
    let design = Design::of(&scenario.clusters[0]);
    let own = Own { brief, drawing, scenario: &scenario, design: &design };
    let first = |kinds: &[Kind], other: &dyn Fn(usize) -> Option<Alternative>| {
        kinds.iter().flat_map(|kind| design.parts_of(*kind)).find_map(other)
    };
    let store = first(&[Kind::Database, Kind::Ring, Kind::Cache], &|part| own.other_store(part));
    let helper =
        first(&[Kind::Cache, Kind::EventLog, Kind::Queue, Kind::Cdn], &|part| own.other_helper(part));
    store.into_iter().chain(helper).collect()
}

/// Summarises which requirements only the candidate's design meets, and which only the alternative meets.
pub fn conclusion(own: &Exam, other: &Exam) -> String {
    let only_met_by = |better: &Exam, worse: &Exam| {
        let is_met = |one: &Examined| one.point.grade == Grade::Right;
        let is_missed = |one: &Examined| worse.find(&one.requirement.name).is_some_and(|one| !is_met(one));
        let met = better.all().iter().filter(|one| is_met(one) && is_missed(one));
        Vec::from_iter(met.map(|one| format!("“{}”", one.point.title))).join(", ")
    };
    let (lost, gained) = (only_met_by(own, other), only_met_by(other, own));
    let mut sentences = Vec::new();
    sentences.extend((!lost.is_empty()).then(|| text!("instead.supports", lost)));
    sentences.extend((!gained.is_empty()).then(|| text!("instead.gains", gained)));
    if sentences.is_empty() { text!("instead.same").to_string() } else { sentences.join(" ") }
}

/// The candidate's design, from which alternatives are derived.
struct Own<'a> {
    brief: &'a Brief<'a>,
    drawing: &'a Value,
    scenario: &'a Scenario,
    design: &'a Design,
}

impl Own<'_> {
    fn alternative(&self, part: usize, ask: &str, title: String, drawing: Value) -> Alternative {
        Alternative {
            key: format!("instead of {}", self.design.parts[part].key),
            ask: ask.to_string(),
            title,
            drawing,
        }
    }

    fn replaced(&self, part: usize, other: Value) -> Value {
        with_part(self.drawing, &self.design.parts[part].key, other)
    }

    /// Returns an alternative that replaces a store with another kind of store of about as many servers.
    fn other_store(&self, part: usize) -> Option<Alternative> {
        let (ask, servers) = match &self.design.parts[part].content {
            Content::Database(_) => return Some(self.with_ring(part)),
            Content::Ring(ring) => (text!("instead.ask.ring"), ring.nodes),
            Content::Cache(cache) if self.design.is_store(part) => {
                (text!("instead.ask.memory"), cache.nodes * COPIES)
            }
            _ => return None,
        };
        let shards = servers.div_ceil(COPIES);
        let mut database = json!({"replicas": COPIES - 1, "config_nodes": 1, "replication": {"semi_synchronous": {"replicas": 1}}});
        if shards > 1 {
            (database["hash_shards"], database["query_proxies"]) = (shards.into(), shards.into());
        }
        let title = text!("instead.database", shards);
        Some(self.alternative(part, ask, title, self.replaced(part, json!({"database": database}))))
    }

    fn with_ring(&self, part: usize) -> Alternative {
        let slots = seats(self.design, &self.scenario.workload);
        let nodes = slots
            .iter()
            .filter(|slot| usize::from(slot.part) == part && slot.role() == MYSQL)
            .count()
            .max(COPIES as usize);
        let workload = &self.scenario.workload;
        let steps = workload.requests.values().flat_map(|request| &request.steps);
        let steps = Vec::from_iter(steps.filter_map(|step| Statement::parse(step).ok()));
        let compares = steps.iter().any(|step| matches!(step, Statement::Access(Act::WriteIfUnchanged, ..)));
        let adds = workload.counts || steps.iter().any(|step| matches!(step, Statement::Add(..)));
        let fitting = if compares {
            "compare_and_set"
        } else if adds && !self.design.counts_events() {
            "pn_counter"
        } else {
            "last_write_wins"
        };
        let ring = |versions: &str| {
            self.replaced(part, json!({"ring": {"nodes": nodes, "r": 2, "w": 2, "versions": versions}}))
        };
        let mut rings = [fitting, "last_write_wins", "pn_counter"].into_iter().map(ring);
        let drawing =
            rings.find(|drawing| admitted(self.brief, drawing).is_ok()).unwrap_or_else(|| ring(fitting));
        self.alternative(part, text!("instead.ask.database"), text!("instead.ring", nodes), drawing)
    }

    /// Returns an alternative that removes a cache or CDN, or swaps a queue for a log or vice versa.
    fn other_helper(&self, part: usize) -> Option<Alternative> {
        let without = || without_part(self.drawing, &self.design.parts[part].key);
        let (kind, name) = (self.design.kind_of(part), part_title(self.design, part));
        let (ask, title, drawing) = match kind {
            Kind::Cache if self.design.is_store(part) => return None,
            Kind::Cache => (text!("instead.ask.cache"), text!("instead.no-cache"), without()),
            Kind::Cdn => (text!("instead.ask.cdn"), text!("instead.no-cdn"), without()),
            Kind::EventLog => {
                (text!("instead.ask.log"), text!("instead.queue"), self.replaced(part, json!({"queue": {}})))
            }
            _ => (
                text!("instead.ask.queue"),
                text!("instead.log"),
                self.replaced(part, json!({"event_log": {}})),
            ),
        };
        let mut alternative = self.alternative(part, ask, title.to_string(), drawing);
        if self.design.parts_of(kind).count() > 1 {
            alternative.ask = text!("instead.which", ask, name);
            alternative.title = format!("{title} ({name})");
        }
        admitted(self.brief, &alternative.drawing).is_ok().then_some(alternative)
    }
}
