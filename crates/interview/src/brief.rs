//! The requirements in force at one point of an interview, and the scenario that they build from a drawing.
//!
//! A drawing is a design as JSON. Besides `parts` and `wires` it can have `choices`, whose options change the
//! traffic, and the workload's `requests`: the candidate may make a write conditional, or publish an appended
//! event. The question defines all other traffic.

use super::question::{Kept, Question, Requirement, Twist, named_in};
use faultline_judge::rules::Rules;
use faultline_judge::rules::merged;
use faultline_report::expression::Expression;
use faultline_report::sentence::say;
use faultline_scenario::prices::PROVIDER_CALL;
use faultline_scenario::{Scenario, ScenarioError};
use faultline_texts::text;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The request rate for fault searches. It is low because a search makes dozens of long runs.
pub const QUIET_RATE_PER_S: f64 = 80.0;
/// Minimum duration of a run in the interview's design editor, in simulated ms.
const BOARD_MS: f64 = 30_000.0;

pub struct Brief<'a> {
    pub question: &'a Question,
    pub requirements: Vec<Requirement>,
    /// The number of equal cells into which the system is divided. Only one is simulated.
    pub cells: f64,
    world: Value,
    /// The faults of a deep dive's case.
    faults: Vec<Value>,
    /// The names of the requirements that the candidate does not know.
    untold: Vec<String>,
}

impl<'a> Brief<'a> {
    /// Creates the full set of requirements, including those that the candidate has not asked about.
    pub fn new(question: &'a Question, twist: Option<&Twist>) -> Brief<'a> {
        let (requirements, world) = (question.requirements.clone(), question.world.clone());
        let cells = twist.and_then(|twist| twist.cells).unwrap_or(question.cells);
        let mut brief =
            Brief { question, requirements, cells, world, faults: Vec::new(), untold: Vec::new() };
        let Some(twist) = twist else { return brief };
        brief.requirements.retain(|old| {
            !twist.drop.contains(&old.name) && twist.add.iter().all(|new| new.name != old.name)
        });
        brief.requirements.extend(twist.add.iter().cloned());
        for requirement in &mut brief.requirements {
            if let Some(value) = twist.set.get(&requirement.name) {
                // The weaker form and the walkthrough step referred to the old value.
                (requirement.value, requirement.defensible) = (Some(*value), None);
                requirement.step.take_if(|_| twist.add.iter().all(|new| new.name != requirement.name));
            }
        }
        if let Some(difference) = &twist.world {
            brief.world = merged(&brief.world, difference);
        }
        brief
    }

    pub(crate) fn with_faults(self, faults: Vec<Value>) -> Brief<'a> {
        Brief { faults, ..self }
    }

    /// Reduces the requirements to what the candidate knows: facts not yet revealed take their assumed
    /// values, and limits not yet revealed are dropped.
    pub fn as_told(mut self, is_told: impl Fn(&str) -> bool) -> Brief<'a> {
        for requirement in self.requirements.iter_mut().filter(|requirement| !is_told(&requirement.name)) {
            let value = requirement.assumed.or(requirement.value);
            *requirement = Requirement { name: requirement.name.clone(), value, ..Requirement::default() };
            self.untold.push(requirement.name.clone());
        }
        self
    }

    /// Returns the JSON object over which expressions are evaluated, with the requirements' values under
    /// `asked`.
    pub fn facts(&self) -> Value {
        let values = self.requirements.iter().filter_map(|one| Some((one.name.as_str(), one.value?)));
        json!({"asked": values.chain([("cells", self.cells)]).collect::<Value>()})
    }

    /// Evaluates an expression over `asked` to a finite number.
    pub fn number(&self, formula: &str) -> Result<f64, String> {
        let number = Expression::parse(formula).and_then(|formula| formula.number(&self.facts()));
        let number = number.map_err(|error| error.to_string())?.filter(|number| number.is_finite());
        number.ok_or_else(|| format!("`{formula}` does not evaluate to a number"))
    }

    /// Fills a sentence template with the requirements' values. This cannot fail for a validated question.
    pub fn say(&self, sentence: &str) -> String {
        say(sentence, &self.facts()).unwrap_or_else(|error| error.to_string())
    }

    /// Builds the scenario that runs the candidate's design at full load. Rejects a design that changes
    /// fields which the question fixes, or that bypasses a component which every request must pass.
    pub fn scenario(&self, drawing: &Value) -> Result<Scenario, ScenarioError> {
        self.with_rules(drawing, |rules, design| rules.admit(design))
    }

    /// Builds the scenario for the design editor, where the design may be unfinished.
    pub fn board(&self, drawing: &Value) -> Result<Scenario, ScenarioError> {
        let scenario = self.with_rules(drawing, |rules, design| rules.scenario(design, 1, &[], 0))?;
        Ok(Scenario {
            duration_ms: scenario.duration_ms.max(BOARD_MS),
            question: self.question.opening.clone(),
            ..scenario
        })
    }

    /// Returns a design whose gateways have the users that the question fixes.
    pub(crate) fn with_users_online(&self, design: Value) -> Value {
        let mut online = self.world.get("gateway").cloned();
        online.take_if(|own| self.calculate(own).is_err());
        with_users_online(design, online)
    }

    /// Returns the error of a fault that cannot strike a design, if there is such a fault.
    pub(crate) fn invalid_fault(&self, drawing: &Value) -> Option<ScenarioError> {
        self.with_rules(drawing, |rules, design| rules.scenario(design, 1, &self.faults, 0)).err()
    }

    fn with_rules(
        &self,
        drawing: &Value,
        make: impl FnOnce(&Rules, &Value) -> Result<Scenario, ScenarioError>,
    ) -> Result<Scenario, ScenarioError> {
        let differences =
            self.question.chosen(drawing)?.into_iter().filter_map(|option| option.world.as_ref());
        let mut world = differences.fold(self.world.clone(), |world, difference| merged(&world, difference));
        self.calculate(&mut world).map_err(|problem| ScenarioError::wrong("world", problem))?;
        let requests = world.pointer_mut("/workload/requests").and_then(Value::as_object_mut);
        for (name, request) in requests.into_iter().flatten() {
            let own = &drawing["requests"][name]["steps"];
            let plain = |steps: &Value| {
                steps.to_string().replace("write_if_unchanged", "write").replace("publish", "append")
            };
            if let Some(steps) = request.get_mut("steps").filter(|steps| plain(steps) == plain(own)) {
                steps.clone_from(own);
            }
        }
        let Question { name, title, passes, .. } = self.question;
        let mut world = world.as_object().cloned().unwrap_or_default();
        // A provider's fees are the same for every correct design, so they are left out of the bill.
        if let Value::Array(own) = world.entry("price_overrides").or_insert(json!([])) {
            own.retain(|price| price["item"] != PROVIDER_CALL);
            own.push(json!({"item": PROVIDER_CALL, "usd": 0}));
        }
        if self.cells > 1.0 || !self.question.keeps.is_empty() {
            world.insert("scale".to_string(), self.scale());
        }
        let design = with_users_online(design_of(drawing), world.remove("gateway"));
        let rules = Rules { name, title, world: &world, facts: &BTreeMap::new(), passes: passes.as_deref() };
        let mut scenario = make(&rules, &design)?;
        // A fault on a role that the design lacks is not valid, and strikes nothing.
        let valid = self
            .faults
            .iter()
            .filter_map(|one| rules.scenario(&design, 1, std::slice::from_ref(one), 0).ok());
        scenario.faults.extend(valid.flat_map(|with_it| with_it.faults));
        Ok(scenario)
    }

    /// Returns the scenario's `scale`: the copies of the system and the stored data that are billed but not
    /// simulated. Data whose size the candidate has not asked for is omitted, or the bill would reveal it.
    fn scale(&self) -> Value {
        let is_known = |kept: &&Kept| {
            named_in(&kept.megabytes).all(|name| self.untold.iter().all(|untold| untold != name))
        };
        let stored = |kept: &Kept| json!({"data": kept.data, "megabytes": self.number(&kept.megabytes).unwrap_or(0.0)});
        json!({"copies": self.cells, "stored": self.question.keeps.iter().filter(is_known).map(stored).collect::<Value>()})
    }

    /// Returns a sentence that says whether the candidate designs the whole system or one of several equal
    /// cells.
    pub fn share(&self) -> String {
        if self.cells > 1.0 {
            text!("room.share", copies = self.cells)
        } else {
            text!("room.whole").to_string()
        }
    }

    fn calculate(&self, tree: &mut Value) -> Result<(), String> {
        match tree {
            Value::String(text) => {
                if let Some(formula) = text.strip_prefix('=') {
                    *tree = self.number(formula)?.into();
                }
                Ok(())
            }
            Value::Array(entries) => entries.iter_mut().try_for_each(|entry| self.calculate(entry)),
            Value::Object(fields) => fields.values_mut().try_for_each(|field| self.calculate(field)),
            _ => Ok(()),
        }
    }
}

/// Gives every gateway of a design the numbers of users that the question fixes, such as `connections`.
fn with_users_online(mut design: Value, online: Option<Value>) -> Value {
    let numbers = online.iter().filter_map(Value::as_object).flatten();
    let whole =
        Value::from_iter(numbers.map(|(name, number)| (name, number.as_f64().map(|own| own.round() as u64))));
    let parts =
        design.get_mut("parts").and_then(Value::as_object_mut).into_iter().flat_map(|all| all.values_mut());
    for gateway in parts.filter_map(|part| part.get_mut("gateway")) {
        *gateway = merged(gateway, &whole);
    }
    design
}

/// Strips the traffic fields, `requests` and `choices`, from a candidate's design.
pub(super) fn design_of(drawing: &Value) -> Value {
    merged(drawing, &json!({"requests": null, "choices": null}))
}

/// Returns the candidate's design with another option for an API or data-model choice. Custom request steps
/// are dropped, because the option may define different ones.
pub fn with_option(drawing: &Value, choice: &str, option: &str) -> Value {
    merged(drawing, &json!({"requests": null, "choices": {choice: option}}))
}

/// Returns the scenario at low load, with a duration long enough for a fault and the recovery.
pub fn at_quiet_hour(scenario: &Scenario) -> Scenario {
    let mut quiet = Scenario { duration_ms: 20_000.0, ..scenario.clone() };
    quiet.workload.rate_per_s = quiet.workload.rate_per_s.min(QUIET_RATE_PER_S);
    quiet
}

/// Extracts the candidate's design from the editor's scenario. Only the first design counts.
pub fn drawing_in(scenario: &Value) -> Option<Value> {
    let mut drawing = scenario["clusters"][0]["design"].as_object()?.clone();
    drawing.extend(
        scenario["workload"].get("requests").map(|requests| ("requests".to_string(), requests.clone())),
    );
    Some(drawing.into())
}

/// Returns whether a design has a component of this kind.
pub fn has_part(drawing: &Value, kind: &str) -> bool {
    drawing["parts"].as_object().is_some_and(|parts| parts.values().any(|part| part.get(kind).is_some()))
}
