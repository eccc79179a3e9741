//! The tool that lists a design's weak spots, and fixes them.

use super::call::{CallContext, Outcome};
use super::designs::{ScenarioArgument, named, run_of};
use super::runs::compact;
use super::tools::Tool;
use crate::command_line::breaking::model_named;
use crate::command_line::harden::{as_json, fixed};
use crate::command_line::right_size::cluster_of;
use crate::command_line::sweep::jobs;
use faultline_harden::{Hardening, Request, Step, default_promises};
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::Value;

/// Lists what each part's single faults do, then finds fixes with which the design keeps its promises, each with its price.
/// A design that held comes with an id and a link.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct HardenDesign {
    scenario: ScenarioArgument,
    /// The design's name, if the scenario has several.
    cluster: Option<String>,
    /// As in find_break. For a drawing, no-acknowledged-write-lost and answered:95% if left out.
    #[serde(default)]
    promises: Vec<String>,
    /// As in find_break; one-crash if left out.
    faults: Option<String>,
}

impl Tool for HardenDesign {
    fn call(self, work: &mut CallContext) -> Outcome {
        let scenario = self.scenario.open(work)?.scenario;
        let cluster = cluster_of(&scenario, self.cluster.as_deref())?;
        let asked =
            self.promises.iter().map(|name| name.parse().map_err(|error| format!("promises: {error}")));
        let mut promises = asked.collect::<Result<Vec<_>, _>>()?;
        if promises.is_empty() {
            promises = default_promises(&scenario, cluster);
        }
        let model = model_named(self.faults.as_deref().unwrap_or("one-crash"))?;
        let mut hardening = Hardening::new(Request::new(scenario, cluster, promises, model))?;
        let mut told = None;
        let mut follow = |hardening: &Hardening| {
            let step = hardening.progress().step;
            if told.replace(step) != Some(step) || step == Step::Table {
                let mut partial = answer(hardening);
                partial["verdict"] = "unknown".into();
                partial["stopped_early"] = format!(
                    "The time limit of {} s is up. Lower workload.rate_per_s, or run `faultline harden` on the command line.",
                    work.time_limit_s
                )
                .into();
                work.if_time_is_up(work.answer(partial));
            }
        };
        faultline_jobs::finish_with(&mut hardening, jobs(), &mut follow);
        hardening.make_it_hold(Vec::new());
        faultline_jobs::finish_with(&mut hardening, jobs(), &mut follow);
        let mut answer = answer(&hardening);
        if let Some(fixed) = fixed(&hardening) {
            let mut names = named(&run_of(fixed), work)?;
            (answer["id"], answer["link"]) = (names["id"].take(), names["link"].take());
        }
        work.answer(answer)
    }
}

/// Returns the command line's JSON without its long fields.
fn answer(hardening: &Hardening) -> Value {
    fn shorten(value: &mut Value) {
        match value {
            Value::Object(fields) => {
                fields.retain(|name, _| {
                    !["address", "without_it", "with_it", "fault_model", "seed"].contains(&name.as_str())
                });
                fields.values_mut().for_each(shorten);
            }
            Value::Array(items) => items.iter_mut().for_each(shorten),
            _ => {}
        }
    }
    let mut answer = as_json(hardening);
    shorten(&mut answer);
    compact(answer)
}
