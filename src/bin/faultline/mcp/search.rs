//! The tool that looks for the fewest faults that break a promise.

use super::call::{CallContext, Outcome, Refusal};
use super::designs::{ScenarioArgument, named, run_of};
use super::runs::{STORY_MAX, abridged, compact, timed};
use super::tools::Tool;
use crate::command_line::breaking::{limited, model_named, weigh};
use crate::command_line::right_size::cluster_of;
use crate::command_line::sweep::jobs;
use faultline_jobs::{Follower, JobSource};
use faultline_search::remedies::Weighed;
use faultline_search::rig::{Done, Job};
use faultline_search::{SCHEDULES_MAX, Search, SearchRequest, likely_promise};
use faultline_session::link::ShareLink;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Value, json};

/// The default number of fault schedules that are tried after all single faults.
const SCHEDULES: u32 = 200;

/// Searches for the fewest faults that break one promise of one design; the scenario's own faults are left out, and its operations (join, split) stay. The verdict is
/// broken, held (which is no proof) or unknown (some runs could not be judged, or the time is up). A break comes with its faults, its story, and an id and a link that replay it.
/// When its time is up, the search answers with what it has.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct FindBreak {
    scenario: ScenarioArgument,
    /// The design's name, if the scenario has several.
    cluster: Option<String>,
    /// One of no-acknowledged-write-lost, linearizable, never-older-than:1000ms, answered:95%, available:95%, p99-below:100ms,
    /// back-within:10000ms, one-primary, stores-agree, every-view-counted-once, serializable, snapshot-isolation,
    /// total-unchanged, never-negative, each-effect-once, every-message-delivered, delivered-once, delivered-in-order,
    /// delivered-within:1000ms; any limit may follow a colon. Default: the scenario's first check, else no data lost.
    promise: Option<String>,
    /// What may happen: usual (crashes, pauses and partitions; the default), one-crash, one-kill, one-machine-at-a-time, one-zone,
    /// any-cut, everything-but-lost-disks, everything; or kinds with commas, of crash,kill,pause,cut,one-way-cut,loss,slow,clock,spike,disk-lost.
    faults: Option<String>,
    /// Parts, roles or nodes that no fault is aimed at.
    #[serde(default)]
    spare: Vec<String>,
    /// The most fault schedules to try. Default: every single fault, then 200 guesses.
    schedules: Option<u32>,
    /// Also tries design changes against the break, and gives each one's cost and id. Slower.
    #[serde(default)]
    remedies: bool,
}

impl Tool for FindBreak {
    fn call(self, work: &mut CallContext) -> Outcome {
        let wants_remedies = self.remedies;
        let mut search = Search::new(self.quest(work)?)?;
        faultline_jobs::finish_with(&mut search, jobs(), work);
        let finding = search.finding();
        let mut answer = search_status(&search);
        let Some(broken) = &finding.broken else { return work.answer(answer) };
        let mut names = named(&run_of(broken.scenario.clone()), work)?;
        answer["id"] = names["id"].take();
        answer["link"] = names["link"].take();
        answer["faults"] = json!(broken.faults);
        answer["story"] =
            abridged(broken.story.iter().map(|(ms, text)| timed(*ms, text)).collect(), STORY_MAX);
        if wants_remedies {
            let mut remedies = Vec::new();
            set_partial_answer(work, answer.clone(), "no remedy was tried");
            weigh(&search, broken, jobs(), |weighed| {
                remedies.push(remedy(weighed, work));
                answer["remedies"] = json!(remedies);
                set_partial_answer(work, answer.clone(), "not all remedies were tried");
            });
        }
        work.answer(answer)
    }
}

impl FindBreak {
    fn quest(self, work: &mut CallContext) -> Result<SearchRequest, Refusal> {
        let scenario = self.scenario.open(work)?.scenario;
        let cluster = cluster_of(&scenario, self.cluster.as_deref())?;
        let promise = match self.promise {
            Some(name) => name.parse().map_err(|error| format!("promise: {error}"))?,
            None => likely_promise(&scenario, cluster),
        };
        let mut model = model_named(self.faults.as_deref().unwrap_or("usual"))?;
        model.spare.extend(self.spare);
        if self.schedules.is_some_and(|schedules| !(1..=SCHEDULES_MAX).contains(&schedules)) {
            return Err(format!("schedules: it must be from 1 to {SCHEDULES_MAX}").into());
        }
        Ok(limited(SearchRequest::new(scenario, cluster, promise, model), self.schedules, SCHEDULES))
    }
}

impl Follower<Search> for CallContext {
    fn hear(&mut self, search: &Search, _: &Job, _: &Done) {
        let missing = if search.has_found() {
            "the fewest faults were not found"
        } else {
            "not all schedules were tried"
        };
        set_partial_answer(self, search_status(search), missing);
    }
}

/// Stores a partial answer to return if the time limit expires, with a note on what is `missing`.
fn set_partial_answer(work: &CallContext, mut answer: Value, missing: &str) {
    let limit = work.time_limit_s;
    answer["stopped_early"] = format!(
        "The time limit of {limit} s is up: {missing}. Lower workload.rate_per_s, or run `faultline break` on the command line."
    ).into();
    work.if_time_is_up(work.answer(answer));
}

/// Returns the state of a fault search as JSON, whether or not it has finished.
fn search_status(search: &Search) -> Value {
    let finding = search.finding();
    let verdict = if search.has_found() {
        "broken"
    } else if search.is_over() && finding.has_held() {
        "held"
    } else {
        "unknown"
    };
    let sentence = if search.has_found() && finding.broken.is_none() {
        finding.first_harm.clone().unwrap_or_default()
    } else {
        format!("{} {}", finding.sentence(), finding.caveat())
    };
    compact(json!({
        "verdict": verdict, "sentence": sentence.replace("**", ""), "design": finding.design,
        "promise": finding.promise.describe(), "fault_model": finding.fault_model.describe(), "schedules": finding.schedules,
        "unjudged": finding.unjudged, "single_faults": finding.single_faults,
        "closest": finding.closest.map(|closest| closest.sentence.replace("**", "")),
    }))
}

/// Converts a suggested design change to JSON, with a short id instead of its long URL.
fn remedy(mut weighed: Weighed, work: &mut CallContext) -> Value {
    let run = weighed.address.take().and_then(|address| ShareLink::decode(&address).ok());
    let mut remedy = json!(weighed);
    remedy["id"] = run.and_then(|run| named(&run, work).ok()).unwrap_or_default()["id"].clone();
    compact(remedy)
}
