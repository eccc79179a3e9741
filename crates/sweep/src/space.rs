//! The configuration space of right-sizing: the settings ("knobs") that can vary, and the fixed cost of each
//! configuration.
//!
//! The knobs are defined in `static/right_size.json`. An entry has these fields:
//!
//! - `cluster`: the kind of cluster that the knob belongs to, or `service` for a counting service. `path`
//!   leads from that section to the value.
//! - `label`, and the ordered options: either `values` with an optional `unit`, or `choices` with a `value`
//!   and a `label`. An object with several fields sets only those fields.
//! - `more`: whether later values are no worse for speed and availability, all else being equal. If so,
//!   values below one that proved too small are skipped.
//! - `copies`: whether the knob sets the number of copies of the data, or of an acknowledged write. Values
//!   below the current one are excluded unless fewer copies are allowed.
//! - `spare`: whether the knob counts redundant nodes. If there are several now, at least two remain, in
//!   different zones, so that the design still survives the loss of a machine or a zone. Allowing fewer
//!   copies lifts this too.
//! - `writes`: whether the knob controls how writes are confirmed, which read-only traffic cannot test.
//! - `unless`: a path; the knob is ignored if the section has a value there.
//! - `needs`: paths; the knob varies only in configurations with a non-zero value at one of them.
//!
//! If a ring's quorums overlap now (R + W above N), they do in every configuration, unless fewer copies are
//! allowed.
//!
//! The current value is always an option, even if the file does not list it. A service with its own SQL
//! cluster for names also gets that cluster's knobs.
//!
//! **To add a knob to right-sizing.** Add an entry to `static/right_size.json`, with the fields above; no
//! code is needed. Test: `every_knob_turns_something_and_its_machines_are_those_of_the_price_sheet` in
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

/// The built-in definitions of the settings that right-sizing varies, as JSON.
pub const KNOBS: &str = include_str!("../../../static/right_size.json");

/// A right-sizing configuration: for each varied setting, the index of the selected value.
pub type Configuration = Vec<u8>;

#[derive(Clone, Debug, PartialEq)]
pub struct Choice {
    pub value: Value,
    pub label: String,
    /// Whether this is the cluster's current value and is absent from the setting's list of values, so that
    /// it is neither larger nor smaller than they are.
    pub is_apart: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Knob {
    pub label: String,
    path: String,
    /// The component that the varied setting belongs to. All settings outside a service or a custom design
    /// count as one component.
    part: String,
    pub choices: Vec<Choice>,
    /// The index of the setting's current value among its possible values.
    pub now: u8,
    is_more: bool,
    is_of_writes: bool,
    /// Paths of other settings, relative to the cluster's section. This setting is varied only if one of them
    /// is non-zero.
    needs: Vec<String>,
}

/// The space of all right-sizing configurations for one cluster of a scenario.
pub struct Space {
    /// The base scenario as a JSON tree with every field present.
    scenario: Value,
    pub cluster: usize,
    kind: String,
    pub knobs: Vec<Knob>,
    /// Descriptions of the minimum redundancy that every configuration keeps, such as `Replicas: 1`.
    pub copies: Vec<String>,
    /// Whether every configuration must have overlapping quorums (R + W above N).
    overlaps: bool,
    /// Whether every configuration must keep the current spare capacity for losing a machine or a zone.
    pub keeps_room: bool,
    prices: PriceSheet,
}

/// A valid configuration, with its scenario and fixed cost.
#[derive(Clone, Debug, PartialEq)]
pub struct Candidate {
    pub configuration: Configuration,
    pub scenario: Scenario,
    /// Monthly cost of machines and storage, excluding usage-based charges.
    pub fixed_usd_per_month: f64,
}

impl Space {
    /// Builds the configuration space for one cluster. Both the scenario and the `knobs` JSON must be valid.
    pub fn new(scenario: &Scenario, cluster: usize, knobs: &str) -> Space {
        Space::open(scenario, cluster, knobs, false)
    }

    /// Like [`Self::new`], but also allows configurations with fewer copies of the data than now.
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
                // A knob that is already at its minimum has nothing to preserve.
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

    /// Returns the cluster's current configuration.
    pub fn present(&self) -> Configuration {
        self.knobs.iter().map(|knob| knob.now).collect()
    }

    /// Returns the current configuration with every count, such as nodes, multiplied by at least `factor`, up
    /// to its largest allowed value.
    pub fn grown(&self, factor: u64) -> Configuration {
        let grown = |knob: &Knob| {
            let now = knob.choices[usize::from(knob.now)].value.as_u64().filter(|_| knob.is_more)?;
            let enough = knob.choices.iter().position(|choice| choice.value.as_u64() >= Some(now * factor));
            Some(enough.unwrap_or(knob.choices.len() - 1) as u8)
        };
        self.knobs.iter().map(|knob| grown(knob).unwrap_or(knob.now)).collect()
    }

    /// Adds two larger allowed values to every count setting that is at its maximum in `configuration`, if
    /// they give valid scenarios.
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

    /// Describes the allowed values of every varied setting, such as `Nodes 3 to 18; R 1, 2, 3`.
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

    /// Returns the label of each varied setting's value in a configuration.
    pub fn words(&self, configuration: &[u8]) -> Vec<&str> {
        let chosen = self.knobs.iter().zip(configuration);
        chosen.map(|(knob, choice)| knob.choices[usize::from(*choice)].label.as_str()).collect()
    }

    /// Describes the settings in which a configuration differs from the current one.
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

    /// Builds the scenario for a configuration. Fails if it is invalid: for example, a quorum exceeds the
    /// node count, a setting concerns absent proxies, or a fault names a removed node.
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

    /// Returns whether two varied settings belong to the same component of a cluster, such as its workers or
    /// its database.
    pub fn is_one_part(&self, one: usize, other: usize) -> bool {
        self.knobs[one].part == self.knobs[other].part
    }

    /// Returns whether the configuration `one` is equal to or smaller than `than` in every varied setting.
    pub fn is_no_more(&self, one: &[u8], than: &[u8]) -> bool {
        self.knobs.iter().zip(one.iter().zip(than)).all(|(knob, (one, than))| {
            let is_apart = |choice: &u8| knob.choices[usize::from(*choice)].is_apart;
            one == than || knob.is_more && one < than && !is_apart(one) && !is_apart(than)
        })
    }

    /// Returns whether a configuration changes how writes are confirmed.
    pub fn changes_writes(&self, configuration: &[u8]) -> bool {
        self.knobs.iter().zip(configuration).any(|(knob, choice)| knob.is_of_writes && *choice != knob.now)
    }
}

fn quorums_overlap(scenario: &Scenario, cluster: usize) -> bool {
    let design = Design::of(&scenario.clusters[cluster]);
    let mut rings = design.records().into_iter().filter_map(|part| design.ring_at(part)).peekable();
    rings.peek().is_some() && rings.all(|ring| ring.quorums_overlap(scenario.regions.len()))
}

/// A section of a cluster's settings in which right-sizing varies some values.
struct KnobSection {
    /// The section's kind, as the `cluster` field names it in the definitions of the varied settings.
    kind: &'static str,
    /// The path from the cluster's root to this section; empty for the root.
    path: String,
    /// For a component of a custom service that counts video views: the path prefix that its settings have in
    /// the predefined form of that service.
    within: &'static str,
    /// The name that distinguishes this section's settings from those of a similar component; empty if there
    /// is none.
    name: String,
}

impl KnobSection {
    fn new(kind: &'static str, path: impl Into<String>, name: impl Into<String>) -> KnobSection {
        KnobSection { kind, path: path.into(), within: "", name: name.into() }
    }

    fn has(&self, entry: &Value) -> bool {
        entry["cluster"] == self.kind
            && entry["path"].as_str().is_some_and(|path| path.starts_with(self.within))
    }
}

/// Returns every section of a cluster's settings in which right-sizing can vary values.
fn places(kind: &str, section: &Value) -> Vec<KnobSection> {
    if kind != "design" {
        let own = if kind == "gossip_ring" { "gossip_ring" } else { "sharded_sql" };
        let names = KnobSection::new("sharded_sql", "service.metadata", "names");
        return vec![KnobSection::new(own, "", ""), KnobSection::new("service", "service", ""), names];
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
        places.push(KnobSection {
            within,
            ..KnobSection::new(own, format!("parts.{key}.{}", kind.name()), key)
        });
    }
    places
}

/// Builds a varied setting from its JSON definition, for one section of a cluster.
fn knob(entry: &Value, place: &KnobSection, section: &Value) -> Knob {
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
        // Insert an unlisted number in sorted position, and any other value first.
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

/// Sets a value at a path within a section, creating intermediate objects.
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
