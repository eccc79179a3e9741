//! Runs [remedies](super::remedies), and says all that they change: answers, old or lost data, latency and cost.
//!
//! Any change moves the timing of a run, so a schedule can miss by luck. A change that holds therefore meets a short search of
//! its own. If no single change holds, the best ones each get a second, chosen against what is still in their way.

use super::finding::{address, shortened};
use super::remedies::{Remedy, remedies};
use super::rig::finished;
use super::stage::Stage;
use super::words::steps;
use super::{Alone, Pass, Quest, Schedule};
use faultline_cluster::run::ClusterRun;
use faultline_quantity::Unit;
use faultline_report::promises::{Standing, answered_percent};
use faultline_scenario::Scenario;
use faultline_scenario::promise::Promise;
use faultline_session::measured::measure;
use faultline_session::root_cause_words::{advice, describe};
use faultline_texts::text;
use serde::{Deserialize, Serialize};

/// Schedules that a change meets after it has held against the one that was found.
pub const FURTHER_SCHEDULES: u32 = 16;
/// Remedies that get a second one.
const PAIRS_MAX: usize = 2;
const VALID: &str = "remedies are valid scenarios";

/// What a remedy does, and what it costs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Weighed {
    pub label: String,
    /// The settings that differ.
    pub change: String,
    /// Whether the promise holds against the schedule that was found.
    pub holds: bool,
    /// Whether it also holds against a short search.
    pub holds_further: bool,
    /// Both in words.
    pub verdict: String,
    /// The figure of the promise under the schedule, see [`Standing::amount`].
    pub amount: f64,
    /// Under the schedule: requests that succeed, acknowledged writes that are lost, and reads that get old data.
    pub answered_percent: Option<f64>,
    pub lost_writes: u64,
    pub stale_percent: Option<f64>,
    /// Latency and cost without faults.
    pub read_ms_p99: Option<f64>,
    pub write_ms_p99: Option<f64>,
    pub usd_per_month: f64,
    /// The address of the changed design under the schedule.
    pub address: Option<String>,
}

/// The places of the remedies that get a second one, among all that were weighed; none if one holds by itself.
pub fn worth_a_second(promise: Promise, all: &[&Weighed]) -> Vec<usize> {
    if all.iter().any(|weighed| weighed.holds_further) {
        return Vec::new();
    }
    let rank =
        |place: &usize| (!all[*place].holds, harm(promise, all[*place].amount), all[*place].usd_per_month);
    let mut places: Vec<usize> = (1..all.len()).collect();
    places.sort_by(|one, other| rank(one).partial_cmp(&rank(other)).unwrap_or(std::cmp::Ordering::Equal));
    places.truncate(PAIRS_MAX);
    places
}

/// A figure of a promise, as a number of which less is better.
fn harm(promise: Promise, amount: f64) -> f64 {
    if matches!(promise, Promise::Answered { .. } | Promise::Available { .. }) { -amount } else { amount }
}

pub(super) fn weigh(quest: &Quest, stage: &Stage, faults: &Schedule, number: usize) -> Weighed {
    try_out(quest, remedies(stage, faults).swap_remove(number)).0
}

/// A remedy together with the one that does best against what it leaves.
pub(super) fn weigh_pair(quest: &Quest, stage: &Stage, faults: &Schedule, number: usize) -> Option<Weighed> {
    let first = remedies(stage, faults).swap_remove(number);
    let (label, change) = (first.label.clone(), first.change.clone());
    let changed =
        Stage::new(&Quest { scenario: first.scenario.clone(), cluster: 0, ..quest.clone() }).ok()?;
    let (_, obstacle) = try_out(quest, first);
    let against_obstacle = |second: Remedy| {
        let session = finished(second.scenario.clone(), 0).expect(VALID);
        let standing = Standing::of(quest.promise, &session.clusters()[0], session.script());
        (harm(quest.promise, standing.amount), second)
    };
    let seconds = remedies(&changed, &obstacle?).into_iter().skip(1).map(against_obstacle);
    let (_, second) = seconds.min_by(|one, other| one.0.total_cmp(&other.0))?;
    let both = Remedy {
        label: text!("search.remedy.pair", first = label, second = second.label),
        change: format!("{change}; {}", second.change),
        scenario: Scenario { faults: faults.clone(), ..second.scenario },
    };
    Some(try_out(quest, both).0)
}

/// A sentence on what requests fail for, where the promise is about answers; otherwise nothing.
fn in_the_way(promise: Promise, run: &ClusterRun) -> String {
    let blamed = run.most_blamed().filter(|_| promise.is_about_answers());
    let cause = blamed.map(|blamed| {
        text!(
            "search.remedy.in-the-way",
            cause = describe(run, &blamed.cause),
            advice = advice(run, &blamed.cause)
        )
    });
    cause.unwrap_or_default().replace("**", "")
}

/// A sentence if a design that answers under the faults of this search can lose writes under them; otherwise nothing.
fn what_it_risks(further: &Quest) -> String {
    let quest = Quest { promise: Promise::NoAcknowledgedWriteLost, ..further.clone() };
    let Some(mut alone) = further.promise.is_about_answers().then(|| Alone::new(quest).ok()).flatten() else {
        return String::new();
    };
    while !alone.search.has_found() && alone.step() {}
    let losing = alone.search.trying().filter(|faults| alone.search.has_found() && !faults.is_empty());
    losing
        .map(|faults| text!("search.remedy.loses", steps = steps(alone.search.stage(), faults)))
        .unwrap_or_default()
}

/// What a remedy does, and the faults that still break the promise.
fn try_out(quest: &Quest, Remedy { label, change, mut scenario }: Remedy) -> (Weighed, Option<Schedule>) {
    let session = finished(scenario.clone(), 0).expect(VALID);
    let run = &session.clusters()[0];
    let standing = Standing::of(quest.promise, run, session.script());
    let calm = measure(Scenario { faults: Vec::new(), ..scenario.clone() }, scenario.seed, 0).expect(VALID);
    let holds = standing.is_decided && !standing.is_broken;
    let further = Quest {
        scenario: scenario.clone(),
        cluster: 0,
        schedules: FURTHER_SCHEDULES,
        // The pass would multiply the time of every remedy. The verdict claims only these schedules.
        pass: Pass::Skipped,
        is_guided: true,
        shrinks: false,
        ..quest.clone()
    };
    let (holds_further, verdict, obstacle) = match holds.then(|| Alone::new(further.clone())) {
        None => {
            let verdict =
                text!("search.remedy.breaks", harm = standing.said) + &in_the_way(quest.promise, run);
            (false, verdict, Some(scenario.faults.clone()))
        }
        Some(Err(error)) => (false, error.to_string(), None),
        Some(Ok(mut alone)) => {
            while !alone.search.has_found() && alone.step() {}
            let obstacle = alone.search.trying().filter(|_| alone.search.has_found());
            let verdict = match obstacle {
                Some(other) if other.is_empty() => text!("search.calm").to_string(),
                Some(other) => {
                    let broken =
                        finished(Scenario { faults: other.clone(), ..scenario.clone() }, 0).expect(VALID);
                    text!("search.remedy.only-this", steps = steps(alone.search.stage(), other))
                        + &in_the_way(quest.promise, &broken.clusters()[0])
                }
                None if !alone.search.finding().has_held() => alone.search.finding().sentence(),
                None => {
                    text!("search.remedy.holds", count = alone.search.schedules()) + &what_it_risks(&further)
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
        amount: standing.amount,
        answered_percent: answered_percent(run),
        lost_writes: Standing::of(Promise::NoAcknowledgedWriteLost, run, session.script()).amount as u64,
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
    /// Whether both are the same two remedies, in either order.
    pub fn is_same_pair(&self, other: &Weighed) -> bool {
        let halves = self.change.split_once("; ").zip(other.change.split_once("; "));
        halves.is_some_and(|(own, other)| own == other || own == (other.1, other.0))
    }

    /// Its figures with their titles, each with that of the design as it is where they differ.
    pub fn figures(&self, unchanged: &Weighed) -> [(&'static str, String); 6] {
        let beside = |unit: Unit, of: fn(&Weighed) -> Option<f64>| match (of(self), of(unchanged)) {
            // A smaller difference is within what another seed would give.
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
