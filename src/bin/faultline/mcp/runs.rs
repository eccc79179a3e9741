//! Tools that run a scenario once, to report its metrics or to explain what went wrong.

use super::call::{CallContext, Outcome, Refusal};
use super::designs::{ScenarioArgument, named};
use super::tools::Tool;
use crate::command_line::explain::Explanation;
use crate::command_line::right_size::cluster_of;
use crate::command_line::run::warnings;
use crate::command_line::script;
use faultline_engine::SimTime;
use faultline_report::run_report::RunReport;
use faultline_scenario::error::UnknownName;
use faultline_session::Session;
use faultline_session::link::ShareLink;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Maximum number of narration lines in an answer. The following constants limit violations, steps and script
/// lines.
pub const STORY_MAX: usize = 24;
const VIOLATIONS_MAX: usize = 10;
const STEPS_MAX: usize = 60;
const SCRIPT_LINES_MAX: usize = 160;
/// The simulated time between two updates of a run's time-out message, in ms.
const STRIDE_MS: u64 = 100;

/// The metrics that every answer includes for a design, as (name, JSON pointer into its report).
const FIGURES: [(&str, &str); 19] = [
    ("name", "/name"),
    ("operations", "/operations"),
    ("causes", "/causes"),
    ("goodput_per_second", "/goodput_per_second"),
    ("latency_ms", "/latency_ms"),
    ("stale_reads", "/stale_reads"),
    ("stale_age_ms_max", "/stale_age_ms_max"),
    ("lost_acknowledged_writes", "/lost_acknowledged_writes"),
    ("writes_waiting", "/writes_waiting"),
    ("diverged_rows", "/diverged_rows"),
    ("copies", "/copies"),
    ("dead_letters", "/dead_letters"),
    ("rate_limit_excess", "/rate_limit_excess"),
    ("cdn_hit_share", "/cdn_hit_share"),
    ("views", "/service/views"),
    ("requests", "/requests"),
    ("tables", "/tables"),
    ("usd_per_month", "/cost/usd_per_month"),
    ("bottleneck", "/forecast/first"),
];

/// Runs a scenario with its own faults. Gives for each design: operations (`unknown` timed out and may have happened), causes of
/// failure, latency, stale reads, lost writes, cost, and the bottleneck (`saturates_at` times this load fills it); and the story
/// of the run. The same scenario and seed always give the same result.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Run {
    scenario: ScenarioArgument,
    /// The seed of the traffic, in place of the scenario's.
    seed: Option<u64>,
    /// Further sections of each design's report, such as forecast (10 and 100 times the load), cost, parts, ledger, sessions, staleness, effort.
    #[serde(default)]
    more: Vec<String>,
}

impl Tool for Run {
    fn call(self, work: &mut CallContext) -> Outcome {
        let mut run = self.scenario.open(work)?;
        run.seed = self.seed.unwrap_or(run.seed);
        run.scenario.seed = run.seed;
        let mut session = opened(&run)?;
        session.without_checkpoints();
        work.notes.extend(warnings(&session));
        finish(&mut session, work);
        let report = RunReport::of(&session, None, None);
        let designs: Vec<Value> = json!(report)["clusters"].as_array().cloned().unwrap_or_default();
        let sections: BTreeSet<&String> =
            designs.iter().filter_map(Value::as_object).flat_map(|design| design.keys()).collect();
        if let Some(unknown) = self.more.iter().find(|name| !sections.contains(name)) {
            let unknown = UnknownName::new("section", unknown, sections.into_iter().cloned().collect());
            return Err(format!("more: {unknown}").into());
        }
        let figures = |design: &Value| {
            let usual =
                FIGURES.iter().filter_map(|(name, place)| Some((*name, design.pointer(place)?.clone())));
            compact(usual.chain(self.more.iter().map(|name| (name.as_str(), design[name].clone()))).collect())
        };
        let mut answer = named(&run, work)?;
        answer["designs"] = designs.iter().map(figures).collect();
        answer["simulated_ms"] = report.simulated_ms.into();
        answer["trace_hash"] = report.trace_hash.into();
        answer["checks"] = json!(report.checks);
        let explained = faultline_report::explanations::lines(&session);
        answer["explanations"] = explained.into_iter().filter(|line| !line.is_empty()).collect();
        answer["story"] = story(&session, None);
        work.answer(answer)
    }
}

/// Plays the `script` of a scenario: single requests, faults, and messages that are held or lost. Gives for each design the answer to
/// each step, the final rows, and what every replica holds after each step. describe_format has the topic scripts.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PlayScript {
    scenario: ScenarioArgument,
    /// Also lists every message.
    #[serde(default)]
    moments: bool,
}

impl Tool for PlayScript {
    fn call(self, work: &mut CallContext) -> Outcome {
        let run = self.scenario.open(work)?;
        if run.scenario.script.is_none() {
            return Err(script::MISSING.into());
        }
        let mut session = opened(&run)?;
        session.without_checkpoints();
        work.notes.extend(warnings(&session));
        finish(&mut session, work);
        let (mut played, _) = script::as_json(&session, None);
        let mut answer = named(&run, work)?;
        (answer["designs"], answer["unmet"]) = (played["clusters"].take(), played["unmet"].take());
        let text = script::text(&session, None, self.moments);
        let lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
        answer["steps"] = abridged(lines.map(Value::from).collect(), SCRIPT_LINES_MAX);
        work.answer(answer)
    }
}

/// Says why something went wrong in a run: lists its violations (lost writes, stale reads), and tells one of them message by
/// message. For failed or slow requests, give from_ms. Takes the id that find_break gives.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Explain {
    scenario: ScenarioArgument,
    /// Only the design of this name. With from_ms it is the first design if left out.
    cluster: Option<String>,
    /// The number of the violation to explain; 1 if left out.
    number: Option<u32>,
    /// Explains what happened from this simulated time on, in place of a violation.
    from_ms: Option<u64>,
    /// The end of the time range to explain; 100 ms after from_ms if left out.
    to_ms: Option<u64>,
}

impl Tool for Explain {
    fn call(self, work: &mut CallContext) -> Outcome {
        let run = self.scenario.open(work)?;
        let cluster = self.cluster.map(|name| cluster_of(&run.scenario, Some(&name))).transpose()?;
        let end_ms = run.scenario.duration_ms;
        match (self.from_ms, self.to_ms) {
            (Some(_), _) if self.number.is_some() => return Err("give either `number` or `from_ms`".into()),
            (Some(from), _) if from as f64 >= end_ms => {
                return Err(format!("from_ms: it must be below {end_ms}, where the run ends").into());
            }
            (from, Some(to)) if from.is_none_or(|from| from >= to) => {
                return Err("to_ms: it needs a smaller from_ms".into());
            }
            _ => {}
        }
        let place = self.number.unwrap_or(1).checked_sub(1).ok_or("number: violations are counted from 1")?;
        let mut session = opened(&run)?;
        finish(&mut session, work);
        let explanation = match self.from_ms {
            Some(from_ms) => Explanation::of_time(&session, cluster, from_ms, self.to_ms),
            None => Explanation::of(&session, cluster, self.number.map(|_| place as usize)),
        };
        let mut answer = explanation.as_json();
        match (&explanation.told, explanation.violations()) {
            (Some(told), _) => {
                let steps = told.steps.iter().map(|(ns, text)| timed(*ns as f64 / 1e6, text));
                answer["explained"]["steps"] = abridged(steps.collect(), STEPS_MAX);
            }
            (None, _) if self.number.is_none() && !answer["promise"].is_null() => {
                answer["story"] = story(&session, cluster);
            }
            (None, 0) => {
                answer["explained"] =
                    "No write was lost and no read was stale. Give from_ms to look at a moment of the story."
                        .into();
                answer["story"] = story(&session, cluster);
            }
            (None, count) => return Err(format!("number: it must be from 1 to {count}").into()),
        }
        if let Value::Array(violations) = answer["violations"].take() {
            answer["violations"] = abridged(violations, VIOLATIONS_MAX);
        }
        work.answer(compact(answer))
    }
}

pub fn opened(run: &ShareLink) -> Result<Session, Refusal> {
    Ok(Session::open(run.scenario.clone(), Some(run.seed), run.commands.clone(), None)?)
}

/// Runs a session to its end. Keeps the time-out message up to date, so that it says what run duration would
/// fit within the time limit.
fn finish(session: &mut Session, work: &CallContext) {
    let mut ms = 0;
    while !session.is_over() {
        ms += STRIDE_MS;
        session.run_until(SimTime::from_ms(ms).min(session.end()));
        let late = format!(
            "the time limit of {} s was up after {ms} simulated ms; set duration_ms below that, or lower workload.rate_per_s. `faultline run` on the command line has no time limit",
            work.time_limit_s
        );
        work.if_time_is_up(Err(late.into()));
    }
}

/// Returns a run's narration, abridged, as the page's log shows it.
fn story(session: &Session, cluster: Option<usize>) -> Value {
    let designs = session.clusters();
    let lines = session.narration().filter_map(|line| {
        let text = match line.cluster.map(usize::from) {
            Some(own) if cluster.is_some_and(|asked| asked != own) => return None,
            Some(own) if designs.len() > 1 => format!("{}: {}", designs[own].name(), line.text),
            _ => line.text.clone(),
        };
        Some(timed(line.at_ns as f64 / 1e6, &text))
    });
    abridged(lines.collect(), STORY_MAX)
}

pub fn timed(ms: f64, text: &str) -> Value {
    format!("{ms:.1} ms: {}", text.replace("**", "")).into()
}

/// Shortens a long list by replacing its middle with a count of the omitted entries.
pub fn abridged(mut entries: Vec<Value>, most: usize) -> Value {
    if entries.len() > most {
        let middle = most / 2..entries.len() - most / 2;
        let gap = format!("({} more are left out here)", middle.len());
        entries.splice(middle, [gap.into()]);
    }
    entries.into()
}

/// Removes null fields from JSON, and rounds numbers to two decimals, or to three significant digits below 1.
pub fn compact(value: Value) -> Value {
    match value {
        Value::Object(fields) => fields
            .into_iter()
            .filter(|(_, value)| !value.is_null())
            .map(|(name, value)| (name, compact(value)))
            .collect(),
        Value::Array(entries) => entries.into_iter().map(compact).collect(),
        Value::Number(number) if number.is_f64() => {
            let number = number.as_f64().unwrap_or_default();
            let digits = if number.abs() < 1.0 { format!("{number:.2e}") } else { format!("{number:.2}") };
            digits.parse().unwrap_or(number).into()
        }
        other => other,
    }
}
