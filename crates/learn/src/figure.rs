//! Live figures: simulations embedded in a lesson, an interview or another site's page.
//!
//! A figure is data, so authors write no code. It lists the views and controls that the reader gets, and
//! everything unlisted is hidden, so that each figure introduces one idea.

mod scripted;

use faultline_driver::driver::{SPEED_MAX, SPEED_MIN};
use faultline_report::chart::Measure;
use faultline_scenario::design::Design;
use faultline_scenario::document::Step;
use faultline_scenario::error::UnknownName;
use faultline_scenario::fault::FaultSpec;
use faultline_scenario::kind::Kind;
use faultline_scenario::limits::DURATION_MS_MAX;
use faultline_scenario::parse::{fault_names, from_tree};
use faultline_scenario::script::Script;
use faultline_scenario::validate::validate_command;
use faultline_scenario::{Scenario, ScenarioError};
use faultline_sweep::path::{PathError, resolve, set, tree_of, written};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;
use thiserror::Error;

/// Maximum number of scenario fields that a figure may override.
pub const CHANGES_MAX: usize = 50;

/// Names of the metrics shown above a design: for every design, for designs without a counting service, and
/// for designs with one.
const OF_ALL: [&str; 2] = ["failed / unknown", "a month"];
const OF_GATEWAYS: [&str; 5] =
    ["delivery p99", "disconnected", "undelivered", "delivered twice", "out of order"];
const OF_STORES: [&str; 16] = [
    "goodput",
    "read p99",
    "write p99",
    "stale reads",
    "lost writes",
    "rejected",
    "aborted",
    "lock waits",
    "in an anomaly",
    "done twice",
    "total",
    "missing in copies",
    "orphaned",
    "copy delay",
    "effects twice",
    "conflicts",
];
const OF_COUNTING: [&str; 6] =
    ["views taken", "not counted", "in the log", "readable p99", "counted twice", "dead letters"];

/// A simulation embedded in a lesson: its scenario, what is displayed, and the controls that the reader gets.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Figure {
    /// The name of one of the site's scenarios. Empty if the figure has its own `design`.
    #[serde(default)]
    pub scenario: String,
    /// An inline design, or a list of designs, used instead of a named scenario.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub design: Option<Value>,
    /// The other scenario fields for an inline `design`, such as `duration_ms` and `workload`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub world: Option<serde_json::Map<String, Value>>,
    /// A script of single requests that replaces the scenario's traffic and faults. The reader then steps
    /// through the figure by hand.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub script: Option<Script>,
    /// The request verbs offered in a scripted figure. Defaults to `read` and `write`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub requests: Option<Vec<String>>,
    /// Overrides of scenario fields, keyed by path in the syntax of sweeps: `clusters.gossip_ring.r`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub changes: BTreeMap<String, Value>,
    /// Overrides the scenario's seed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seed: Option<u64>,
    /// The simulated time at which playback pauses, in ms; the reader can resume. Defaults to the end of the
    /// run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until_ms: Option<f64>,
    /// The simulated time at which a printed worksheet shows the figure, in ms.
    #[serde(default, skip_serializing)]
    pub print_at_ms: Option<f64>,
    /// Simulated seconds per real second, 0.001 to 100.
    #[serde(default = "default_speed")]
    pub speed: f64,
    /// Whether playback starts automatically when the figure becomes visible.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub plays: bool,
    /// Names of the clusters to show. Empty shows all clusters.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub clusters: Vec<String>,
    #[serde(default = "default_parts")]
    pub show: Vec<Part>,
    /// Names of the metrics to show above a cluster, such as `stale reads`. Empty shows all metrics.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub figures: Vec<String>,
    /// Additional metrics to show, computed from the run's report.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub measures: Vec<Measured>,
    /// Titles of the charts to show, if `show` includes charts.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub charts: Vec<String>,
    #[serde(default = "default_controls")]
    pub controls: Vec<Control>,
    /// Faults that the reader may inject, by their names in scenario files: `crash`, `partition`. Each has a
    /// default target: one zone is cut off, or one node of each cluster crashes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub faults: Vec<String>,
    /// Additional fault buttons, each with a fully specified fault.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub actions: Vec<Action>,
    /// The statements that the console offers, in place of those that it makes up for a table.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub examples: Vec<String>,
    /// Whether the console begins with both of its clients.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub two_clients: bool,
    /// Paths of the settings that the reader may change. Their labels are in `static/switches.json`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub switches: Vec<String>,
    /// Paths of settings that an earlier version of the lesson offered. The page hides them, but submissions
    /// may still set them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub formerly_offered: Vec<String>,
    /// A one-sentence caption that tells the reader what to look at.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub caption: String,
}

/// A button that injects a fault: `{"label": "Crash the primary", "do": {"crash": {"nodes": {"nodes":
/// ["mysql-1-1"]}}}}`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Action {
    /// The button's text.
    pub label: String,
    #[serde(rename = "do")]
    pub fault: FaultSpec,
    /// The fault's duration in simulated ms. `None` means that the fault lasts until it is lifted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub for_ms: Option<f64>,
}

/// A labelled metric from the run's report: `{"label": "median read", "value": "[Ring].latency_ms.read.p50",
/// "unit": "ms"}`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Measured {
    pub label: String,
    /// An expression that computes the metric from the run's report.
    pub value: String,
    #[serde(default)]
    pub unit: String,
}

/// A display element of a lesson's embedded simulation, such as the diagram or the narration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Part {
    /// The diagram of nodes and the messages between them.
    Picture,
    /// The metrics above each cluster.
    Figures,
    /// The narration of the run's events.
    Story,
    Charts,
    /// The rows on each node, and a console in which the reader types statements.
    Rows,
}

/// A playback control that a figure can offer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Control {
    /// Play, pause and restart.
    Play,
    /// Advances the run by one event.
    Step,
    /// The timeline, for seeking backward and forward.
    Time,
    Speed,
    /// Restarts the run with another seed.
    Seed,
    /// A button that runs to the end at full speed.
    End,
}

/// An error in a figure's definition.
#[derive(Clone, Debug, PartialEq, Error)]
pub enum FigureError {
    #[error("the figure changes {0} fields; at most {CHANGES_MAX} are allowed")]
    TooManyChanges(usize),
    #[error("changes: {path}: {error}")]
    Path { path: String, error: PathError },
    #[error("{0}")]
    Scenario(#[from] ScenarioError),
    /// The figure refers to a name that does not exist.
    #[error("{field}: {unknown}")]
    Unknown { field: &'static str, unknown: Box<UnknownName> },
    #[error("{field} is {value}; it must be from {least} to {most}")]
    Range { field: &'static str, value: f64, least: f64, most: f64 },
    #[error("show: `rows` needs a design with tables, and no script")]
    NoRows,
    #[error("actions: {label}: {error}")]
    Action { label: String, error: ScenarioError },
    #[error("switches: {path}: {error}")]
    Switch { path: String, error: PathError },
    #[error("switches: {path} has no switch; {unknown}")]
    NoSwitch { path: String, unknown: Box<UnknownName> },
    #[error("{field}: no cluster that is shown has `{name}`; there are: {here}")]
    NotHere { field: &'static str, name: String, here: String },
    #[error(
        "changes: `{by}` undoes `{path}`; spell both paths alike, here and in a figure that this one is `like`"
    )]
    Undone { path: String, by: String },
}

impl Figure {
    /// Creates a figure of an unmodified scenario, with the default views and controls.
    pub fn of(scenario: &str) -> Figure {
        Figure {
            scenario: scenario.to_string(),
            design: None,
            world: None,
            script: None,
            requests: None,
            measures: Vec::new(),
            changes: BTreeMap::new(),
            seed: None,
            until_ms: None,
            print_at_ms: None,
            speed: default_speed(),
            plays: false,
            clusters: Vec::new(),
            show: default_parts(),
            figures: Vec::new(),
            charts: Vec::new(),
            controls: default_controls(),
            faults: Vec::new(),
            actions: Vec::new(),
            examples: Vec::new(),
            two_clients: false,
            switches: Vec::new(),
            formerly_offered: Vec::new(),
            caption: String::new(),
        }
    }

    /// Returns whether the reader may inject `fault`.
    pub fn offers_fault(&self, fault: &FaultSpec) -> bool {
        self.faults.iter().any(|offered| offered == fault.name())
            || self.actions.iter().any(|offered| offered.fault == *fault)
    }

    /// Returns the keys of a design's stores whose tables the reader may edit. `scenario` is the figure's, as JSON.
    pub fn editable_tables(&self, scenario: &Value, cluster: usize) -> Vec<String> {
        let stores = self.switches.iter().filter_map(|path| store_of_tables(&resolve(scenario, path).ok()?));
        stores.filter(|(own, _)| *own == cluster).map(|(_, key)| key).collect()
    }

    /// Applies the figure's overrides to its [base scenario](Figure::base), and returns the scenario to run.
    pub fn applied_to(&self, scenario: &Scenario) -> Result<Scenario, FigureError> {
        if self.changes.len() > CHANGES_MAX {
            return Err(FigureError::TooManyChanges(self.changes.len()));
        }
        let mut tree = tree_of(scenario);
        for (path, value) in &self.changes {
            let steps = steps_to(&tree, path)?;
            if !set(&mut tree, &steps, value.clone()) {
                let problem = format!("`{path}` leads into a value that has no fields");
                return Err(FigureError::Path {
                    path: path.clone(),
                    error: PathError::Malformed { problem },
                });
            }
        }
        Ok(from_tree(&tree, None)?)
    }

    /// Validates a lesson figure for its author, and returns every unknown name and invalid value, which the
    /// page would silently skip. `scenario` is the result of [`Figure::applied_to`], and `switches` is the
    /// content of `static/switches.json`.
    pub fn errors(&self, scenario: &Scenario, switches: &Value) -> Vec<FigureError> {
        let mut errors = self.not_shown(scenario);
        for (field, value, least, most) in [
            ("speed", self.speed, SPEED_MIN, SPEED_MAX),
            ("until_ms", self.until_ms.unwrap_or(1.0), 1.0, DURATION_MS_MAX),
            ("print_at_ms", self.print_at_ms.unwrap_or(0.0), 0.0, scenario.duration_ms),
        ] {
            errors.extend((!(least..=most).contains(&value)).then_some(FigureError::Range {
                field,
                value,
                least,
                most,
            }));
        }
        match self.script {
            None => errors.extend(unknown("faults", "fault", &self.faults, &fault_names())),
            Some(_) => errors.extend(unknown(
                "faults",
                "fault by hand",
                &self.faults,
                &faultline_by_hand::edit::FAULTS,
            )),
        }
        errors.extend(self.unknown_requests());
        let has_rows = self.script.is_none() && faultline_scenario::database::has_tables(scenario);
        errors.extend((self.show.contains(&Part::Rows) && !has_rows).then_some(FigureError::NoRows));
        for action in &self.actions {
            let error = validate_command(scenario, &action.fault, action.for_ms).err();
            errors.extend(error.map(|error| FigureError::Action { label: action.label.clone(), error }));
        }
        let tree = tree_of(scenario);
        for path in &self.switches {
            errors.extend(match resolve(&tree, path) {
                Ok(steps) if store_of_tables(&steps).is_some() && self.script.is_none() => None,
                Ok(steps) => no_switch(&written(&steps), switches)
                    .map(|unknown| FigureError::NoSwitch { path: path.clone(), unknown }),
                Err(error) => Some(FigureError::Switch { path: path.clone(), error }),
            });
        }
        errors.extend(self.undone_change(&tree));
        errors
    }

    /// Returns an error for each cluster, metric or chart that the figure names but that would not be
    /// displayed.
    fn not_shown(&self, scenario: &Scenario) -> Vec<FigureError> {
        let names: Vec<&str> = scenario.clusters.iter().map(|cluster| cluster.name()).collect();
        let mut errors = unknown("clusters", "cluster", &self.clusters, &names);
        let takes_all = self.clusters.is_empty() || !errors.is_empty();
        let shown = scenario
            .clusters
            .iter()
            .filter(|cluster| takes_all || self.clusters.iter().any(|name| name == cluster.name()));
        let designs = Vec::from_iter(shown.map(Design::of));
        let counts: Vec<bool> = designs.iter().map(Design::counts_events).collect();
        let mut words = words_of(&counts, scenario.workload.probes.is_some());
        if designs.iter().any(|design| design.parts_of(Kind::Gateway).next().is_some()) {
            words.extend(OF_GATEWAYS);
        }
        let charts =
            Measure::ALL.into_iter().filter(|chart| counts.contains(&true) || !chart.is_of_service());
        let charts: Vec<&str> = charts.map(Measure::asked_as).collect();
        for (field, what, part, named, here, all) in [
            ("figures", "figure", Part::Figures, &self.figures, words, all_words()),
            (
                "charts",
                "chart",
                Part::Charts,
                &self.charts,
                charts,
                Measure::ALL.map(Measure::asked_as).to_vec(),
            ),
        ] {
            errors.extend(unknown(field, what, named, &all));
            let missing = named.iter().filter(|name| {
                self.show.contains(&part) && all.contains(&name.as_str()) && !here.contains(&name.as_str())
            });
            errors.extend(missing.map(|name| FigureError::NotHere {
                field,
                name: name.clone(),
                here: here.join(", "),
            }));
        }
        errors
    }

    /// Finds an override that a later override undoes, because their paths are two spellings of the same
    /// field.
    fn undone_change(&self, tree: &Value) -> Option<FigureError> {
        let changes: Vec<_> = self
            .changes
            .iter()
            .filter_map(|(path, value)| Some((path, resolve(tree, path).ok()?, value)))
            .collect();
        changes.iter().enumerate().find_map(|(place, (path, steps, value))| {
            let (by, ..) = changes[place + 1..]
                .iter()
                .find(|(_, later, other)| steps.starts_with(later) && other != value)?;
            Some(FigureError::Undone { path: path.to_string(), by: by.to_string() })
        })
    }
}

/// Returns the names of all metrics that can be shown above a design.
pub fn all_words() -> Vec<&'static str> {
    [words_of(&[true, false], true), vec!["lag"], OF_GATEWAYS.to_vec()].concat()
}

/// Returns the names of the metrics shown above some designs. `counts` says, for each design, whether it has
/// a counting service.
fn words_of(counts: &[bool], has_probes: bool) -> Vec<&'static str> {
    let mut words = Vec::new();
    if counts.contains(&false) {
        words.extend(OF_STORES);
        words.push(if has_probes { "visible after" } else { "lag" });
    }
    if counts.contains(&true) {
        words.extend(OF_COUNTING);
    }
    words.extend(OF_ALL);
    words
}

/// Returns the design's index and the store's key if a path leads to the tables of a database or a ring.
fn store_of_tables(path: &[Step]) -> Option<(usize, String)> {
    let [_, Step::Entry(cluster), _, _, Step::Field(key), Step::Field(kind), Step::Field(field)] = path
    else {
        return None;
    };
    (["database", "ring"].contains(&kind.as_str()) && field == "tables").then(|| (*cluster, key.clone()))
}

/// Returns an error that lists the editable settings, if the page has no control for a full path such as
/// `clusters[0].gossip_ring.r`.
fn no_switch(path: &str, switches: &Value) -> Option<Box<UnknownName>> {
    let (kind, field) = match path.strip_prefix("clusters[").and_then(|path| path.split_once("].")) {
        None => ("", path),
        Some((_, of_cluster)) => match of_cluster.split_once('.') {
            Some((_, field)) if field.starts_with("service.") => ("service", &field["service.".len()..]),
            Some(("design", field)) => setting_of_part(field).unwrap_or(("design", field)),
            Some(kind_and_field) => kind_and_field,
            None => ("", path),
        },
    };
    let of_kind = switches
        .as_array()
        .into_iter()
        .flatten()
        .filter(|switch| switch["cluster"].as_str().unwrap_or_default() == kind);
    let paths: Vec<String> = of_kind.filter_map(|switch| switch["path"].as_str()).map(String::from).collect();
    paths.iter().all(|path| path != field).then(|| Box::new(UnknownName::new("switch", field, paths)))
}

/// Converts a component's setting path, such as `parts.db.database.replicas`, to the cluster kind and field
/// under which `switches.json` lists that setting.
fn setting_of_part(path: &str) -> Option<(&'static str, &str)> {
    let (_key, of_part) = path.strip_prefix("parts.")?.split_once('.')?;
    let (kind, field) = of_part.split_once('.')?;
    // Worker settings are listed with the counting service's, under `workers`.
    Some(if kind == "workers" { ("service", of_part) } else { (Kind::of(kind)?.settings(), field) })
}

/// Returns an error for each name that is not in `possible`.
fn unknown(
    field: &'static str,
    what: &'static str,
    names: &[String],
    possible: &[impl ToString],
) -> Vec<FigureError> {
    let possible: Vec<String> = possible.iter().map(ToString::to_string).collect();
    let error = |name: &String| FigureError::Unknown {
        field,
        unknown: Box::new(UnknownName::new(what, name, possible.clone())),
    };
    names.iter().filter(|name| !possible.contains(name)).map(error).collect()
}

/// Resolves a setting path, as written in a lesson figure, against the JSON tree of a scenario.
pub(super) fn steps_to(scenario: &Value, path: &str) -> Result<Vec<Step>, FigureError> {
    resolve(scenario, path).map_err(|error| FigureError::Path { path: path.to_string(), error })
}

fn default_speed() -> f64 {
    1.0
}

fn default_parts() -> Vec<Part> {
    vec![Part::Picture, Part::Figures]
}

fn default_controls() -> Vec<Control> {
    vec![Control::Play]
}
