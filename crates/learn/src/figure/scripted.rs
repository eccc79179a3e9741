//! Builds a figure's base scenario, and checks which steps a reader may take in a scripted figure.

use super::{Figure, FigureError};
use faultline_scenario::Scenario;
use faultline_scenario::error::UnknownName;
use faultline_scenario::fault::FaultSpec;
use faultline_scenario::parse::from_tree;
use faultline_scenario::script::{Action, Lifted, Script, Step, verb_names};
use faultline_scenario::validate::validate;
use serde_json::{Value, json};

/// The request verbs that a scripted figure offers by default.
const USUAL_REQUESTS: [&str; 2] = ["read", "write"];

impl Figure {
    /// Returns the figure's scenario before overrides: the named scenario or one built from the inline
    /// designs, with the figure's script. `find` is called only for a named scenario.
    pub fn base(&self, find: impl FnOnce(&str) -> Result<Scenario, String>) -> Result<Scenario, String> {
        let mut scenario = match (&self.design, self.scenario.as_str()) {
            (None, "") => return Err("is missing; a figure needs a `scenario` or a `design`".to_string()),
            (None, _) if self.world.is_some() => {
                return Err(
                    "stands beside a `world`, which belongs to a `design`; use `changes` here".to_string()
                );
            }
            (None, name) => find(name)?,
            (Some(designs), "") => return self.own_scenario(designs),
            (Some(_), _) => return Err("stands beside a `design`; a figure has only one of them".to_string()),
        };
        if let Some(script) = &self.script {
            scenario.workload.clients = scenario.workload.clients.max(script.all_clients().len() as u32);
            scenario =
                Scenario { script: Some(script.clone()), faults: Vec::new(), duration_ms: 1.0, ..scenario };
            validate(&scenario).map_err(|error| error.to_string())?;
        }
        Ok(scenario)
    }

    fn own_scenario(&self, designs: &Value) -> Result<Scenario, String> {
        let designs = designs.as_array().map_or(std::slice::from_ref(designs), Vec::as_slice);
        let clusters: Value = designs.iter().map(|design| json!({"design": design})).collect();
        let title = designs.first().and_then(|design| design["name"].as_str()).unwrap_or("Figure");
        let mut tree = json!({"version": 1, "name": "figure", "title": title, "clusters": clusters});
        match &self.script {
            Some(script) => tree["script"] = json!(script),
            None => {
                (tree["duration_ms"], tree["workload"]) =
                    (json!(10_000), json!({"rate_per_s": 100, "keys": 1_000}))
            }
        }
        for (field, value) in self.world.iter().flatten().filter(|(field, _)| *field != "clusters") {
            tree[field] = value.clone();
        }
        // Wires can name kinds of data.
        if let Some(data) = self.changes.get("workload.data") {
            tree["workload"]["data"] = data.clone();
        }
        from_tree(&tree, None).map_err(|error| error.to_string())
    }

    /// Returns the request verbs that the figure's clients may send.
    pub fn offered_requests(&self) -> Vec<&str> {
        self.requests
            .as_ref()
            .map_or(USUAL_REQUESTS.to_vec(), |verbs| verbs.iter().map(String::as_str).collect())
    }

    pub(super) fn unknown_requests(&self) -> Vec<FigureError> {
        super::unknown("requests", "verb", self.requests.as_deref().unwrap_or_default(), &verb_names())
    }

    /// Returns an error for the first of `steps` that the figure does not offer, or `None` if all are
    /// allowed.
    pub fn not_offered(&self, own: &Script, steps: &[Step]) -> Option<UnknownName> {
        let (clients, keys, verbs) = (own.all_clients(), own.all_keys(), self.offered_requests());
        let unknown = |what, name: &dyn ToString, all: Vec<String>| {
            Some(UnknownName::new(what, &name.to_string(), all))
        };
        let mut new = steps.iter().filter(|step| own.steps.iter().all(|given| given.action != step.action));
        new.find_map(|step| match &step.action {
            Action::Send(request) if !verbs.contains(&request.verb.name()) => {
                unknown("request", &request.verb.name(), names(&verbs))
            }
            Action::Send(request) if let Some(key) = request.keys().find(|key| !keys.contains(key)) => {
                unknown("key", key, names(&keys))
            }
            _ if let Some(client) = step.client().filter(|client| !clients.contains(client)) => {
                unknown("client", client, names(&clients))
            }
            // Every scripted figure lets the reader fire a Raft election timeout.
            Action::Do { fault, .. } if matches!(**fault, FaultSpec::ElectionTimeout { .. }) => None,
            Action::Do { fault, .. } if !self.offers_fault(fault) => {
                unknown("fault", &fault.name(), self.faults.clone())
            }
            // Lifting all faults would end the scenario's own faults too.
            Action::Lift(Lifted::All) => unknown("step to lift", &"all", Vec::new()),
            _ => None,
        })
    }
}

fn names(all: &[impl ToString]) -> Vec<String> {
    all.iter().map(ToString::to_string).collect()
}
