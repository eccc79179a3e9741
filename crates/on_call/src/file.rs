//! An incident as a data file: `static/incidents/<name>.json`. `docs/authoring/incidents.md` says how to write one.

use faultline_judge::rules::merged;
use faultline_scenario::fault_model::{FaultModel, Kind};
use faultline_scenario::file_checker::{Checked, FileChecker};
use faultline_scenario::parse::{from_tree, read_file};
use faultline_scenario::promise::Promise;
use faultline_scenario::{Scenario, ScenarioError};
use serde::Deserialize;
use serde_json::{Map, Value, json};

/// The incident format version that this program reads.
pub const INCIDENT_VERSION: u32 = 1;
/// Minimum and maximum run duration, in simulated ms. Users wait for dozens of runs.
const DURATION_MS: (f64, f64) = (5_000.0, 60_000.0);
const RATE_PER_S_MAX: f64 = 1_000.0;
const KEYS_MAX: f64 = 10_000.0;
const FAULT_MODELS_MAX: usize = 12;
/// Maximum number of faults that a player must identify. `FAULT_MS_MAX` limits the duration of each.
const FAULTS_MAX: u32 = 2;
const FAULT_MS_MAX: f64 = 15_000.0;
const MENDS_MAX: usize = 6;
const TEXT_CHARS_MAX: usize = 600;
/// The scenario fields that an incident's `world` may set.
const WORLD: [&str; 5] = ["duration_ms", "zones", "regions", "network", "workload"];

/// An on-call incident: a design, the guarantee that it should keep, the faults that may occur, and the fixes
/// on offer.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Incident {
    /// The file's format version, which must be 1.
    pub version: u32,
    /// The incident's identifier and file name: lower-case words joined by hyphens. Players see it, so it
    /// must not reveal the fault.
    pub name: String,
    pub title: String,
    /// The situation in one sentence, for lists.
    pub about: String,
    /// The handover note that the system's owners have left for the on-call engineer.
    pub brief: String,
    /// The takeaway shown at the end. It must be true for every seed.
    pub idea: String,
    /// The incident's scenario fields: duration, traffic, zones and network.
    pub world: Map<String, Value>,
    pub design: Value,
    pub promise: Promise,
    /// Alternative sets of allowed faults. The seed picks one, and a fault search picks the incident's faults
    /// from it.
    pub faults: Vec<FaultModel>,
    /// The fixes that the player can choose from. Runs decide which of them help.
    pub mends: Vec<Mend>,
}

/// A proposed fix to the design.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Mend {
    pub label: String,
    /// The fix as a JSON Merge Patch on the incident's design.
    pub design: Value,
}

impl Incident {
    /// Parses an incident file, and performs all checks that need no run.
    pub fn parse(text: &str) -> Result<Incident, ScenarioError> {
        let checker = FileChecker::new(text);
        checker.version(INCIDENT_VERSION)?;
        let incident: Incident =
            read_file(text, |_| Vec::new()).map_err(|error| error.in_file("incident"))?;
        checker.name("name", &incident.name)?;
        checker.count("faults", incident.faults.len(), 1, FAULT_MODELS_MAX)?;
        checker.count("mends", incident.mends.len(), 2, MENDS_MAX)?;
        incident.check_texts(&checker)?;
        incident.check_world(&checker)?;
        incident.check_faults(&checker)?;
        incident.scenario(0, None)?;
        for (at, mend) in incident.mends.iter().enumerate() {
            if let Err(error) = incident.scenario(0, Some(mend)) {
                return checker.wrong(&format!("mends[{at}].design"), format!("cannot be run: {error}"));
            }
        }
        Ok(incident)
    }

    /// Builds the incident's scenario without faults, optionally with a fix applied.
    pub fn scenario(&self, seed: u32, mend: Option<&Mend>) -> Result<Scenario, ScenarioError> {
        let design = mend.map_or_else(|| self.design.clone(), |mend| merged(&self.design, &mend.design));
        let own = json!({
            "version": 1, "name": self.name, "title": self.title, "seed": seed, "clusters": [{"design": design}],
        });
        from_tree(&merged(&self.world.clone().into(), &own), None).map_err(|mut error| {
            // Report the field's path in the incident file, not in the generated scenario.
            if let ScenarioError::WrongField { field, .. } | ScenarioError::UnknownName { field, .. } =
                &mut error
            {
                if let Some(rest) = field.strip_prefix("clusters[0].") {
                    *field = rest.to_string();
                } else if WORLD.iter().any(|name| field.starts_with(name)) {
                    field.insert_str(0, "world.");
                }
            }
            error
        })
    }

    fn check_texts(&self, checker: &FileChecker) -> Checked {
        let single =
            [("title", &self.title), ("about", &self.about), ("brief", &self.brief), ("idea", &self.idea)];
        let labels =
            self.mends.iter().enumerate().map(|(at, mend)| (format!("mends[{at}].label"), &mend.label));
        for (field, text) in single.map(|(field, text)| (field.to_string(), text)).into_iter().chain(labels) {
            checker.prose(&field, text.trim(), TEXT_CHARS_MAX)?;
        }
        Ok(())
    }

    fn check_faults(&self, checker: &FileChecker) -> Checked {
        for (at, model) in self.faults.iter().enumerate() {
            let field = format!("faults[{at}]");
            if model.in_all > FAULTS_MAX || model.usual_longest_ms() > FAULT_MS_MAX {
                let problem = format!(
                    "may allow at most {FAULTS_MAX} faults (`in_all`) of {FAULT_MS_MAX} ms (`longest_ms`)"
                );
                return checker.wrong(&field, problem);
            }
            if model.kinds.contains(&Kind::Loss) {
                return checker.wrong(&field, "allows `loss`, which no answer names; allow `cut` instead");
            }
        }
        Ok(())
    }

    fn check_world(&self, checker: &FileChecker) -> Checked {
        if let Some(name) = self.world.keys().find(|name| !WORLD.contains(&name.as_str())) {
            return checker.unknown("world", "field", name, WORLD.map(String::from).to_vec());
        }
        let world = &checker.tree["world"];
        for (field, found, (least, most)) in [
            ("world.duration_ms", &world["duration_ms"], DURATION_MS),
            ("world.workload.rate_per_s", &world["workload"]["rate_per_s"], (1.0, RATE_PER_S_MAX)),
            ("world.workload.keys", &world["workload"]["keys"], (1.0, KEYS_MAX)),
        ] {
            if !found.as_f64().is_some_and(|found| (least..=most).contains(&found)) {
                return checker.wrong(field, format!("must be a number from {least} to {most}"));
            }
        }
        Ok(())
    }
}
