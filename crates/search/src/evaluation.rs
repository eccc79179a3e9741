//! Evaluates [remedies](super::remedies), and reports all their effects: availability, stale or lost data,
//! latency and cost.
//!
//! Any change shifts a run's timing, so the breaking schedule can miss by luck. A remedy that survives it
//! therefore faces a short search of its own. If no single remedy holds, a [`FixList`] combines several.

use super::finding::{address, shortened};
use super::remedies::{Remedy, cures_against, drawn, remedies};
use super::rig::finished;
use super::setup::SearchSetup;
use super::words::steps;
use super::{Pass, Schedule, SearchRequest, SerialSearch};
use faultline_cluster::run::ClusterRun;
use faultline_fixes::Change;
use faultline_fixes::fix_list::{Bench, FixList, without_waiting};
use faultline_quantity::Unit;
use faultline_report::promises::{PromiseStatus, answered_percent};
use faultline_scenario::Scenario;
use faultline_scenario::design::Design;
use faultline_scenario::promise::Promise;
use faultline_session::measured::measure;
use faultline_texts::text;
use faultline_words::advice::against_failures;
use faultline_words::explanation::Names;
use faultline_words::root_cause_words::describe;
use serde::{Deserialize, Serialize};

/// Number of further fault schedules tried against a proposed fix that survives the original counterexample.
pub const FURTHER_SCHEDULES: u32 = 16;
/// How often fixes are added to a combination.
const ROUNDS_MAX: usize = 4;
const VALID: &str = "remedies are valid scenarios";

/// The measured effects and cost of one proposed fix to a design.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Weighed {
    pub label: String,
    /// A description of the settings that the proposed fix changes.
    pub change: String,
    /// Whether the fixed design keeps the guarantee under the faults that broke the original design.
    pub holds: bool,
    /// Whether the fixed design also keeps the guarantee in a short fault search of its own.
    pub holds_further: bool,
    /// A sentence stating whether the proposed fix works.
    pub verdict: String,
    /// The guarantee's measured value under the counterexample's faults; see [`PromiseStatus::amount`].
    pub amount: f64,
    /// Results under the counterexample's faults: percentage of successful requests, lost acknowledged
    /// writes, and percentage of stale reads.
    pub answered_percent: Option<f64>,
    pub lost_writes: u64,
    pub stale_percent: Option<f64>,
    /// The fixed design's p99 latencies and monthly cost in a fault-free run.
    pub read_ms_p99: Option<f64>,
    pub write_ms_p99: Option<f64>,
    pub usd_per_month: f64,
    /// The URL fragment that opens the fixed design under the counterexample's faults.
    pub address: Option<String>,
}

pub(super) fn weigh(
    request: &SearchRequest,
    setup: &SearchSetup,
    faults: &Schedule,
    number: usize,
) -> Weighed {
    evaluate(request, remedies(setup, faults).swap_remove(number)).0
}

/// Evaluates a combination of fixes, each chosen against the faults that defeat the earlier ones. Returns `None` if
/// there is no second fix.
pub(super) fn combine(request: &SearchRequest, setup: &SearchSetup, faults: &Schedule) -> Option<Weighed> {
    let scenario = drawn(setup, faults);
    let mut list =
        FixList::new(Design::of(&scenario.clusters[0]), scenario.workload.timeout_ms, vec![request.promise]);
    let mut bench = Combiner { request, scenario, rounds_left: ROUNDS_MAX };
    without_waiting(async {
        list.extend(&mut bench, vec![cures_against(setup, faults)]).await;
        if bench.obstacle(&list.changes()).is_none() {
            list.take_out(&mut bench).await;
        }
    });
    let changes = Some(list.changes()).filter(|changes| changes.len() > 1)?;
    Some(evaluate(request, Remedy::of(&bench.scenario, &changes)?).0)
}

struct Combiner<'a> {
    request: &'a SearchRequest,
    /// The unchanged design, under the faults that break it.
    scenario: Scenario,
    rounds_left: usize,
}

impl Combiner<'_> {
    /// Returns the fixes for each cause by which the changed design still breaks the promise, if it does.
    fn obstacle(&self, changes: &[Change]) -> Option<Vec<Vec<Change>>> {
        let Some(remedy) = Remedy::of(&self.scenario, changes) else { return Some(Vec::new()) };
        let changed = SearchRequest { scenario: remedy.scenario.clone(), cluster: 0, ..self.request.clone() };
        let (weighed, faults) = evaluate(self.request, remedy);
        let both = SearchSetup::new(&changed).ok().zip(faults);
        (!weighed.holds_further)
            .then(|| both.map_or(Vec::new(), |(setup, faults)| cures_against(&setup, &faults)))
    }
}

impl Bench for Combiner<'_> {
    type Obstacle = Vec<Vec<Change>>;

    fn cures(&self, cures: &Self::Obstacle) -> Vec<Vec<Change>> {
        if self.rounds_left > 0 { cures.clone() } else { Vec::new() }
    }

    fn is_valid(&self, changes: &[Change]) -> bool {
        Remedy::of(&self.scenario, changes).is_some()
    }

    async fn retest(
        &mut self,
        _: &[Change],
        changes: &[Change],
        _: &[Self::Obstacle],
    ) -> Vec<Self::Obstacle> {
        self.rounds_left -= 1;
        Vec::from_iter(self.obstacle(changes))
    }

    async fn obstacle_without(
        &mut self,
        fewer: &[Change],
        _: &(Change, Self::Obstacle),
    ) -> Option<Self::Obstacle> {
        self.obstacle(fewer)
    }
}

/// Returns the main cause of failed requests and the advice against it. Empty if there is none, or if the guarantee
/// is not about answering requests.
fn failure_cause(promise: Promise, run: &ClusterRun) -> String {
    let blamed = run.most_blamed().filter(|_| promise.is_about_answers());
    let cause = blamed.map(|blamed| {
        text!(
            "search.remedy.in-the-way",
            cause = describe(run, &blamed.cause),
            advice = Names::of(run).put_into(&against_failures(run, &blamed.cause))
        )
    });
    cause.unwrap_or_default().replace("**", "")
}

/// Returns a warning if a design that stays available under the search's faults can lose writes under them,
/// and otherwise an empty string.
fn data_loss_warning(further: &SearchRequest) -> String {
    let request = SearchRequest { promise: Promise::NoAcknowledgedWriteLost, ..further.clone() };
    let Some(mut alone) =
        further.promise.is_about_answers().then(|| SerialSearch::new(request).ok()).flatten()
    else {
        return String::new();
    };
    while !alone.search.has_found() && alone.step() {}
    let losing = alone.search.trying().filter(|faults| alone.search.has_found() && !faults.is_empty());
    losing
        .map(|faults| text!("search.remedy.loses", steps = steps(alone.search.stage(), faults)))
        .unwrap_or_default()
}

/// Evaluates a proposed fix. Also returns a fault schedule that still breaks the guarantee, if one is found.
fn evaluate(
    request: &SearchRequest,
    Remedy { label, change, mut scenario }: Remedy,
) -> (Weighed, Option<Schedule>) {
    let session = finished(scenario.clone(), 0).expect(VALID);
    let run = &session.clusters()[0];
    let status = PromiseStatus::of(request.promise, run, session.script());
    let calm = measure(Scenario { faults: Vec::new(), ..scenario.clone() }, scenario.seed, 0).expect(VALID);
    let holds = status.is_decided && !status.is_broken;
    let further = SearchRequest {
        scenario: scenario.clone(),
        cluster: 0,
        schedules: FURTHER_SCHEDULES,
        // The single-fault pass would multiply the time for every remedy. The verdict claims only these
        // schedules.
        pass: Pass::Skipped,
        is_guided: true,
        shrinks: false,
        ..request.clone()
    };
    let (holds_further, verdict, obstacle) = match holds.then(|| SerialSearch::new(further.clone())) {
        None => {
            let verdict =
                text!("search.remedy.breaks", harm = status.said) + &failure_cause(request.promise, run);
            let operations = SearchSetup::new(&further).map_or(0, |setup| setup.scenario.faults.len());
            (false, verdict, Some(scenario.faults.iter().skip(operations).cloned().collect()))
        }
        Some(Err(error)) => (false, error.to_string(), None),
        Some(Ok(mut alone)) => {
            while !alone.search.has_found() && alone.step() {}
            let obstacle = alone.search.trying().filter(|_| alone.search.has_found());
            let verdict = match obstacle {
                Some(other) if other.is_empty() => text!("search.calm").to_string(),
                Some(other) => {
                    let broken = finished(
                        Scenario { faults: alone.search.stage().with_operations(other), ..scenario.clone() },
                        0,
                    )
                    .expect(VALID);
                    text!("search.remedy.only-this", steps = steps(alone.search.stage(), other))
                        + &failure_cause(request.promise, &broken.clusters()[0])
                }
                None if !alone.search.finding().has_held() => alone.search.finding().sentence(),
                None => {
                    text!("search.remedy.holds", count = alone.search.schedules())
                        + &data_loss_warning(&further)
                }
            };
            (alone.search.finding().has_held(), verdict, obstacle.cloned())
        }
    };
    scenario.question = shortened(&text!("search.remedy.question", label));
    let summary = run.summary(session.now());
    let weighed = Weighed {
        label,
        holds,
        change,
        holds_further,
        verdict,
        amount: status.amount,
        answered_percent: answered_percent(run),
        lost_writes: PromiseStatus::of(Promise::NoAcknowledgedWriteLost, run, session.script()).amount as u64,
        stale_percent: (summary.read.count > 0)
            .then(|| summary.stale_reads as f64 * 100.0 / summary.read.count as f64),
        read_ms_p99: calm.read_ms_p99,
        write_ms_p99: calm.write_ms_p99,
        usd_per_month: calm.usd_per_month,
        address: address(scenario, None),
    };
    (weighed, obstacle)
}

impl Weighed {
    /// Returns a proposed fix's metrics with their titles, adding the unchanged design's value wherever it
    /// differs.
    pub fn figures(&self, unchanged: &Weighed) -> [(&'static str, String); 6] {
        let beside = |unit: Unit, of: fn(&Weighed) -> Option<f64>| match (of(self), of(unchanged)) {
            // A smaller difference is within the noise between seeds.
            (Some(own), Some(old))
                if (own - old).abs() > old * if unit == Unit::Ms { 0.05 } else { 0.005 } =>
            {
                text!("search.remedy.was", now = unit.written(own), before = unit.written(old))
            }
            (own, _) => own.map_or("–".to_string(), |own| unit.written(own)),
        };
        [
            (
                text!("search.remedy.answered"),
                beside(Unit::Share, |one| Some(libm::floor(one.answered_percent? * 10.0) / 1e3)),
            ),
            (text!("search.remedy.lost"), beside(Unit::Count, |one| Some(one.lost_writes as f64))),
            (
                text!("search.remedy.stale"),
                beside(Unit::Share, |one| Some(libm::ceil(one.stale_percent? * 10.0) / 1e3)),
            ),
            (text!("search.remedy.read"), beside(Unit::Ms, |one| one.read_ms_p99)),
            (text!("search.remedy.write"), beside(Unit::Ms, |one| one.write_ms_p99)),
            (text!("search.remedy.month"), beside(Unit::Usd, |one| Some(libm::round(one.usd_per_month)))),
        ]
    }
}
