//! What can be changed of a cluster to make it cheaper or better, and what that costs before anything is run.
//!
//! The knobs are data, `static/right_size.json`. An entry of the file has
//!
//! - `cluster`: the kind of cluster that it belongs to, or `service` for a counting service in front of one; `path`:
//!   from that section to the value;
//! - `label`, and in their order `values`, with their `unit` if they have one, or `choices` of a `value` with a
//!   `label`. An object of several fields stands for those fields only: others beside them stay as they are;
//! - `more`: whether a later value does no worse for speed and availability, all else being equal, so that
//!   what is smaller than something too small is not tried;
//! - `copies`: whether it says how many copies of the data there are, or of an acknowledged write. Fewer than now are no
//!   choice, unless they are asked for;
//! - `spare`: whether it counts nodes that stand in for each other. Where there are several now there stay two, which stand in
//!   different zones, so that the loss of a machine or a zone is survived as before; the exception is the same;
//! - `writes`: whether it says how writes are confirmed, which traffic without writes does not test;
//! - `unless`: the knob does nothing where there is something at this path;
//! - `needs`: it is turned only in configurations that have something other than 0 at one of these paths.
//!
//! Where reads of a ring meet every acknowledged write now (R + W above N), they do in each configuration, with the same
//! exception.
//!
//! What the cluster has now is a choice too, whether or not the file lists it. A service that has a SQL cluster of
//! its own for names has that one's knobs as well.
//!
//! **To add a knob to right-sizing.** An entry in `static/right_size.json`; what an entry can say stands in this file, and
//! no code is needed. Test: `every_knob_turns_something_and_its_machines_are_those_of_the_price_sheet` in
//! `crates/sweep/tests/suite/right_size.rs`.

use super::path::{clusters, parts, tree_of};
use faultline_board::Kind;
use faultline_cluster::blueprint::tariff;
use faultline_engine::SimDuration;
use faultline_engine::network::Traffic;
use faultline_measure::cost::{ObjectRequests, PaidUse};
use faultline_scenario::design::Design;
use faultline_scenario::document::{fits, parse_tree};
use faultline_scenario::fault::FaultSpec;
use faultline_scenario::names::seats;
use faultline_scenario::parse::from_tree;
use faultline_scenario::prices::PriceSheet;
use faultline_scenario::schema::TriggerMode;
use faultline_scenario::{Scenario, ScenarioError};
use serde_json::{Map, Value};

/// The knobs that come with the program.
pub const KNOBS: &str = include_str!("../../../static/right_size.json");

/// Of each knob, which choice: a place in its list.
pub type Configuration = Vec<u8>;

#[derive(Clone, Debug, PartialEq)]
pub struct Choice {
    pub value: Value,
    pub label: String,
    /// What the cluster has now, and the file does not list: neither more nor less than the others.
    pub is_apart: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Knob {
    pub label: String,
    path: String,
    /// A part of a service by its place in the section; everything else is one.
    part: String,
    pub choices: Vec<Choice>,
    /// What the cluster has now.
    pub now: u8,
    is_more: bool,
    is_of_writes: bool,
    /// Paths from the cluster's section, as `path` is.
    needs: Vec<String>,
}

/// Every configuration of one cluster of a scenario.
pub struct Space {
    /// With every field.
    scenario: Value,
    pub cluster: usize,
    kind: String,
    pub knobs: Vec<Knob>,
    /// Copies of the data that every configuration holds at least, in words: `Replicas: 1`.
    pub copies: Vec<String>,
    /// Whether reads have to meet every acknowledged write.
    overlaps: bool,
    /// Whether every configuration needs as much room for the loss of a machine or a zone as there is now.
    pub keeps_room: bool,
    prices: PriceSheet,
}

/// A configuration that can be run.
#[derive(Clone, Debug, PartialEq)]
pub struct Candidate {
    pub configuration: Configuration,
    pub scenario: Scenario,
    /// Machines and storage; what is counted by use comes on top.
    pub fixed_usd_per_month: f64,
}

impl Space {
    /// Of one cluster of a valid scenario, with the knobs of a file that is known to be right.
    pub fn new(scenario: &Scenario, cluster: usize, knobs: &str) -> Space {
        Space::open(scenario, cluster, knobs, false)
    }

    /// The same, with configurations that hold fewer copies of the data than there are now.
    pub fn with_fewer_copies(scenario: &Scenario, cluster: usize, knobs: &str) -> Space {
        Space::open(scenario, cluster, knobs, true)
    }

    fn open(scenario: &Scenario, cluster: usize, knobs: &str, fewer_copies: bool) -> Space {
        let tree = tree_of(scenario);
        let (kind, section) = parts(&clusters(&tree)[cluster]).expect("a cluster has a kind");
        let entries = parse_tree(knobs).unwrap_or_default();
        let entries = entries.as_array().map_or(&[][..], Vec::as_slice);
        let (mut knobs, mut copies) = (Vec::new(), Vec::new());
        for place in places(kind, section) {
            let section = if place.path.is_empty() { section } else { value_at(section, &place.path) };
            let is_turned = |entry: &&Value| {
                entry["unless"].as_str().is_none_or(|path| value_at(section, path).is_null())
            };
            let own = entries.iter().filter(|entry| section.is_object() && place.has(entry));
            for entry in own.filter(is_turned) {
                let mut knob = knob(entry, &place, section);
                // With the least that there is, nothing is kept.
                if entry["copies"] == true && !fewer_copies && knob.now > 0 {
                    knob.choices.drain(..usize::from(knob.now));
                    knob.now = 0;
                    copies.push(format!("{}: {}", knob.label, knob.choices[0].label));
                }
                if entry["spare"] == true && !fewer_copies && knob.now > 0 && knob.choices[0].value == 1 {
                    knob.choices.remove(0);
                    knob.now -= 1;
                    copies.push(format!("{}: {}", knob.label, knob.choices[0].label));
                }
                knobs.push(knob);
            }
        }
        knobs.retain(|knob| knob.choices.len() > 1);
        let prices = PriceSheet::of(scenario);
        let overlaps = !fewer_copies && quorums_overlap(scenario, cluster);
        if overlaps {
            copies.push("R + W above N".to_string());
        }
        Space {
            cluster,
            kind: kind.to_string(),
            knobs,
            copies,
            overlaps,
            keeps_room: !fewer_copies,
            prices,
            scenario: tree,
        }
    }

    /// What the cluster is now.
    pub fn present(&self) -> Configuration {
        self.knobs.iter().map(|knob| knob.now).collect()
    }

    /// The present configuration with every count at least `factor` times as high, as far as its choices go.
    pub fn grown(&self, factor: u64) -> Configuration {
        let grown = |knob: &Knob| {
            let now = knob.choices[usize::from(knob.now)].value.as_u64().filter(|_| knob.is_more)?;
            let enough = knob.choices.iter().position(|choice| choice.value.as_u64() >= Some(now * factor));
            Some(enough.unwrap_or(knob.choices.len() - 1) as u8)
        };
        self.knobs.iter().map(|knob| grown(knob).unwrap_or(knob.now)).collect()
    }

    /// Gives every count at whose upper end a configuration stands two more choices, as far as scenarios allow them.
    pub fn widen(&mut self, configuration: &[u8]) {
        for (place, choice) in configuration.iter().enumerate() {
            let knob = &self.knobs[place];
            let is_at_end = knob.is_more && usize::from(*choice) + 1 == knob.choices.len();
            let Some(most) = knob.choices[usize::from(*choice)].value.as_u64().filter(|_| is_at_end) else {
                continue;
            };
            for count in [most + most.div_ceil(2), (2 * most).max(3)] {
                let choices = &mut self.knobs[place].choices;
                let mut wider = configuration.to_vec();
                wider[place] = choices.len() as u8;
                choices.push(Choice { value: count.into(), label: count.to_string(), is_apart: false });
                if self.candidate(wider).is_err() {
                    self.knobs[place].choices.pop();
                }
            }
        }
    }

    /// The choices of every knob, in words: `Nodes 3 to 18; R 1, 2, 3`.
    pub fn range(&self) -> String {
        let of_knob = |knob: &Knob| {
            let labels: Vec<&str> = knob
                .choices
                .iter()
                .filter(|choice| !choice.is_apart)
                .map(|choice| choice.label.as_str())
                .collect();
            match labels[..] {
                [first, .., last] if knob.is_more => format!("{} {first} to {last}", knob.label),
                _ => format!("{} {}", knob.label, labels.join(", ")),
            }
        };
        self.knobs.iter().map(of_knob).collect::<Vec<_>>().join("; ")
    }

    /// The words for a configuration, knob by knob.
    pub fn words(&self, configuration: &[u8]) -> Vec<&str> {
        let chosen = self.knobs.iter().zip(configuration);
        chosen.map(|(knob, choice)| knob.choices[usize::from(*choice)].label.as_str()).collect()
    }

    /// The knobs that stand otherwise than now, in words.
    pub fn differences(&self, configuration: &[u8]) -> String {
        let mut text = String::new();
        for (place, (knob, words)) in self.knobs.iter().zip(self.words(configuration)).enumerate() {
            if configuration[place] != knob.now {
                let separator = if text.is_empty() { "" } else { ", " };
                text = format!("{text}{separator}{}: {words}", knob.label);
            }
        }
        if text.is_empty() { "as it is".to_string() } else { text }
    }

    /// A configuration as a scenario; an error if it can't be run: a quorum of more nodes than there are,
    /// a machine for proxies that it does not have, or a fault of the scenario that names a node which is not there any more.
    pub fn candidate(&self, configuration: Configuration) -> Result<Candidate, ScenarioError> {
        let mut tree = self.scenario.clone();
        let section = &mut tree["clusters"][self.cluster][self.kind.as_str()];
        for (knob, choice) in self.knobs.iter().zip(&configuration) {
            if *choice != knob.now {
                put(section, &knob.path, &knob.choices[usize::from(*choice)].value);
            }
        }
        let is_off = |path: &String| value_at(section, path).is_null() || *value_at(section, path) == 0;
        for (knob, choice) in self.knobs.iter().zip(&configuration) {
            if *choice != knob.now && !knob.needs.is_empty() && knob.needs.iter().all(is_off) {
                return Err(ScenarioError::wrong(
                    &knob.path,
                    "is of something that the design does not have",
                ));
            }
        }
        let scenario = from_tree(&tree, None)?;
        if self.overlaps && !quorums_overlap(&scenario, self.cluster) {
            return Err(ScenarioError::wrong("r", "is so low that reads miss acknowledged writes"));
        }
        let fixed_usd_per_month = self.fixed_usd_per_month(&scenario);
        Ok(Candidate { configuration, scenario, fixed_usd_per_month })
    }

    fn fixed_usd_per_month(&self, scenario: &Scenario) -> f64 {
        const HOUR_NS: u64 = 3_600_000_000_000;
        let design = Design::of(&scenario.clusters[self.cluster]);
        let cost = tariff(&design, &seats(&design, &scenario.workload), &self.prices);
        // Workers that can be switched off may be off all the time.
        let is_scaled =
            scenario.faults.iter().any(|fault| matches!(fault.fault, FaultSpec::ScaleWorkers { .. }));
        let may_be_off = design
            .counting_workers()
            .map(|workers| match workers.trigger {
                TriggerMode::Stream if !is_scaled => workers.spares,
                _ => workers.nodes + workers.spares,
            })
            .sum::<u32>();
        let off = SimDuration(HOUR_NS * u64::from(may_be_off));
        cost.over(HOUR_NS, PaidUse::of(Traffic::default(), off, ObjectRequests::default()), 0, 0)
            .usd_per_month
    }

    /// Whether two knobs turn the same part of a cluster: workers, say, or all of its database.
    pub fn is_one_part(&self, one: usize, other: usize) -> bool {
        self.knobs[one].part == self.knobs[other].part
    }

    /// Whether the one has nothing that the other has less of.
    pub fn is_no_more(&self, one: &[u8], than: &[u8]) -> bool {
        self.knobs.iter().zip(one.iter().zip(than)).all(|(knob, (one, than))| {
            let is_apart = |choice: &u8| knob.choices[usize::from(*choice)].is_apart;
            one == than || knob.is_more && one < than && !is_apart(one) && !is_apart(than)
        })
    }

    /// Whether writes are confirmed otherwise than now.
    pub fn changes_writes(&self, configuration: &[u8]) -> bool {
        self.knobs.iter().zip(configuration).any(|(knob, choice)| knob.is_of_writes && *choice != knob.now)
    }
}

fn quorums_overlap(scenario: &Scenario, cluster: usize) -> bool {
    let design = Design::of(&scenario.clusters[cluster]);
    design.record_ring().is_some_and(|ring| ring.quorums_overlap(scenario.regions.len()))
}

/// A section of a cluster that has knobs.
struct Place {
    /// As entries call it.
    kind: &'static str,
    /// From the cluster's section to it; empty for that itself.
    path: String,
    /// Of a part of a drawn counting service: where its settings begin in a finished one.
    within: &'static str,
    /// What tells its knobs from those of another part; empty where there is no other.
    name: String,
}

impl Place {
    fn new(kind: &'static str, path: impl Into<String>, name: impl Into<String>) -> Place {
        Place { kind, path: path.into(), within: "", name: name.into() }
    }

    fn has(&self, entry: &Value) -> bool {
        entry["cluster"] == self.kind
            && entry["path"].as_str().is_some_and(|path| path.starts_with(self.within))
    }
}

/// Every section of a cluster that can have knobs.
fn places(kind: &str, section: &Value) -> Vec<Place> {
    if kind != "design" {
        let own = if kind == "gossip_ring" { "gossip_ring" } else { "sharded_sql" };
        let names = Place::new("sharded_sql", "service.metadata", "names");
        return vec![Place::new(own, "", ""), Place::new("service", "service", ""), names];
    }
    let mut places = Vec::new();
    for (key, part) in section["parts"].as_object().into_iter().flatten() {
        let kind = part.as_object().and_then(|part| Kind::of(part.keys().next()?));
        let Some(kind) = kind else { continue };
        let (own, within) = match kind {
            Kind::Collectors => ("service", "collectors."),
            Kind::EventLog => ("service", "log."),
            Kind::Workers => ("service", "workers."),
            Kind::Readers => ("service", "readers."),
            other => (other.settings(), ""),
        };
        places.push(Place { within, ..Place::new(own, format!("parts.{key}.{}", kind.name()), key) });
    }
    places
}

/// Of an entry for the section at a place of the cluster's.
fn knob(entry: &Value, place: &Place, section: &Value) -> Knob {
    let text = |field: &str| entry[field].as_str().unwrap_or_default().to_string();
    let whole = text("path");
    let path = &whole[place.within.len()..];
    let now = value_at(section, path);
    let part = if place.path == "service" { path.split('.').take(1).collect() } else { place.path.clone() };
    let label =
        if place.name.is_empty() { text("label") } else { format!("{} ({})", text("label"), place.name) };
    let from_cluster =
        |path: &str| if place.path.is_empty() { path.to_string() } else { format!("{}.{path}", place.path) };
    let list = |field: &str| entry[field].as_array().cloned().unwrap_or_default().into_iter();
    let unit = text("unit");
    let worded = |value: &Value| match value.as_f64() {
        Some(number) if !unit.is_empty() => format!("{number} {unit}"),
        _ => value.to_string(),
    };
    let plain = list("values").map(|value| Choice { label: worded(&value), value, is_apart: false });
    let named = list("choices").map(|choice| Choice {
        value: choice["value"].clone(),
        label: choice["label"].as_str().unwrap_or_default().to_string(),
        is_apart: false,
    });
    let mut choices: Vec<Choice> = plain.chain(named).collect();
    let found = choices.iter().position(|choice| fits(&choice.value, now));
    let now_at = found.unwrap_or_else(|| {
        // A number has its place among the numbers; what is something else stands before the rest.
        let below =
            |choice: &&Choice| choice.value.as_f64().zip(now.as_f64()).is_some_and(|(one, now)| one < now);
        let place = choices.iter().take_while(below).count();
        let label = if now.is_number() { worded(now) } else { "as it is".to_string() };
        choices.insert(place, Choice { value: now.clone(), label, is_apart: !now.is_number() });
        place
    });
    Knob {
        label,
        path: from_cluster(path),
        needs: list("needs").filter_map(|path| path.as_str().map(from_cluster)).collect(),
        part,
        choices,
        now: now_at as u8,
        is_more: entry["more"] == true,
        is_of_writes: entry["writes"] == true,
    }
}

fn value_at<'a>(section: &'a Value, path: &str) -> &'a Value {
    path.split('.').fold(section, |value, field| &value[field])
}

/// Puts a value into a section, and makes the objects on the way to it.
fn put(section: &mut Value, path: &str, value: &Value) {
    let mut place = section;
    for field in path.split('.') {
        if !place.is_object() {
            *place = Value::Object(Map::new());
        }
        place = &mut place[field];
    }
    match (place, value) {
        (Value::Object(fields), Value::Object(new)) if new.len() > 1 => {
            for (name, value) in new {
                fields.insert(name.clone(), value.clone());
            }
        }
        (place, value) => *place = value.clone(),
    }
}
