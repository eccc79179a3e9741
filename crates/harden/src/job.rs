//! The simulation jobs that hardening hands out, their results, and the worker that executes them.

use faultline_cluster::causes::{Effect, Reaction, Recovery};
use faultline_engine::{NodeId, SimDuration, SimTime};
use faultline_fixes::{Change, is_relevant};
use faultline_judge::margin::Margin;
use faultline_report::verdict::Verdict;
use faultline_scenario::Scenario;
use faultline_scenario::fault::FaultSpec;
use faultline_scenario::promise::Promise;
use faultline_search::remedies::cures;
use faultline_search::rig::{self, Rig};
use faultline_search::setup::SearchSetup;
use faultline_search::{Schedule, SearchRequest};
use faultline_session::Session;
use faultline_session::frames::explanations;
use faultline_session::frames::figures;
use faultline_session::link::ShareLink;
use faultline_words::explanation::{Explanation, causes, effect_name};
use serde::{Deserialize, Serialize};

/// Time allowed for a run's initial leader elections, which do not count as false failovers.
const START_UP: SimTime = SimTime::from_ms(2_000);
/// Default time after the last fault ends during which requests can still fail, because of restarts and
/// timeouts.
const RECOVERY_MS: f64 = 8_000.0;

/// A self-contained, serializable unit of work for a [`Worker`].
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Job(pub(crate) Task);

/// The result of a [`Job`].
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Done(pub(crate) Outcome);

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Task {
    /// Lists the single-fault schedules that a search would try.
    Plan {
        search: SearchRequest,
        promises: Vec<Promise>,
    },
    /// Runs the design under a fault schedule, checks the promises, and explains the run. Unless `is_whole` is set, a
    /// faster run without explanations comes first. It settles the task if all promises hold with a margin, either after
    /// the recovery from the faults or at its end.
    Try {
        search: SearchRequest,
        promises: Vec<Promise>,
        faults: Schedule,
        is_whole: bool,
    },
    /// Runs the scenario unchanged, with its own faults and duration, and checks the promises.
    Own {
        search: SearchRequest,
        promises: Vec<Promise>,
    },
    /// Runs the scenario without faults, to measure the design's cost and latency.
    Price(SearchRequest),
    Search(SearchRequest, rig::Job),
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Outcome {
    Planned(Vec<(Spot, Schedule)>),
    Tried(Trial),
    Priced(Price),
    Searched(rig::Done),
    /// The run kept all promises with a margin, and was not explained.
    Kept,
    /// The job cannot run, for example because the design lacks the nodes that the faults target.
    Impossible,
}

/// What a test run's faults target, and so its row in the table of weak spots: a part, a zone, the load, the fault-free
/// baseline, the scenario's own faults, or searched schedules.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Spot {
    /// No target: the baseline run without faults.
    Nothing,
    /// The faults that the scenario itself schedules.
    Own,
    Part(String),
    Zone(String),
    Load,
    /// Fault schedules that were found by a full search, not by trying single faults.
    Several,
}

/// The result of one run under a fault schedule: a verdict for each promise, and an explanation. `**` marks
/// emphasis in the texts.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Trial {
    pub faults: Schedule,
    pub seed: u64,
    pub promises: Vec<Judged>,
    /// A heading that lists the faults and their times.
    pub heading: String,
    pub effect: String,
    pub why: Vec<String>,
    pub end: String,
    /// The URL fragment of a share link that replays the run. `None` if the scenario is too large for a link.
    pub address: Option<String>,
    /// Sort key for the run's harm: the severity of the worst effect, whether any promise covers that effect,
    /// and its count. Greater is worse.
    pub(crate) harm: (u8, bool, u64),
}

/// The result of checking one promise against one run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Judged {
    pub promise: Promise,
    pub verdict: Verdict,
    /// A human-readable clause that states the measured value.
    pub said: String,
    pub(crate) is_near_miss: bool,
    /// The error budget of an availability or latency promise: the number of failed or slow requests, and the
    /// number allowed.
    pub(crate) budget: Option<(f64, f64)>,
    /// Whether the promise was kept by too small a margin, and therefore counts as undecided.
    pub(crate) is_marginal: bool,
    /// The candidate fixes for each cause. Empty unless the promise was violated or nearly violated.
    pub(crate) cures: Vec<Vec<Change>>,
}

impl Judged {
    /// Whether the promise needs a fix: it was violated, or kept by too small a margin.
    pub(crate) fn fails(&self) -> bool {
        self.verdict == Verdict::Broken || self.is_marginal
    }
}

/// A design's cost, latency and overhead in a fault-free run.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Price {
    pub usd_per_month: f64,
    pub read_ms_p99: Option<f64>,
    pub write_ms_p99: Option<f64>,
    /// The percentage of reads that were stale.
    pub stale_percent: Option<f64>,
    /// Network messages per second, including health checks and replication.
    pub messages_per_s: f64,
    /// How many times a healthy node was declared dead, and replaced or ejected.
    pub false_failovers: u32,
}

/// Executes jobs, and keeps the warmed-up simulations of the latest scenario.
#[derive(Default)]
pub struct Worker {
    rigs: Vec<(SearchRequest, Vec<Promise>, Rig)>,
}

impl Worker {
    pub fn work(&mut self, Job(task): Job) -> Done {
        let outcome = match task {
            Task::Plan { search, promises } => self.rig(&search, &promises).map(plan).map(Outcome::Planned),
            Task::Try { search, promises, faults, is_whole } => {
                let rig = if is_whole { None } else { self.rig(&search, &promises) };
                if rig.is_some_and(|rig| keeps_with_margin(rig, &promises, &faults)) {
                    Some(Outcome::Kept)
                } else {
                    trial(&search, &promises, faults)
                }
            }
            Task::Own { search, promises } => run_unchanged(&search, &promises),
            Task::Price(search) => price(search).map(Outcome::Priced),
            Task::Search(search, job) => {
                self.rig(&search, &[search.promise]).map(|rig| Outcome::Searched(rig.work(&job)))
            }
        };
        Done(outcome.unwrap_or(Outcome::Impossible))
    }

    fn rig(&mut self, search: &SearchRequest, promises: &[Promise]) -> Option<&mut Rig> {
        self.rigs.retain(|(known, checked, _)| {
            if checked == promises { known == search } else { known.scenario == search.scenario }
        });
        if self.rigs.iter().all(|(_, checked, _)| checked != promises) {
            self.rigs.push((search.clone(), promises.to_vec(), Rig::checking(search, promises).ok()?));
        }
        self.rigs.iter_mut().find(|(_, checked, _)| checked == promises).map(|(.., rig)| rig)
    }
}

fn plan(rig: &mut Rig) -> Vec<(Spot, Schedule)> {
    let schedules = rig.single_faults().into_iter();
    schedules.map(|faults| (spot_of(rig.setup(), &faults[0].fault), faults)).collect()
}

/// Returns the part or zone that a fault targets. For a fault with several sides, such as a partition, uses
/// the smallest side.
fn spot_of(setup: &SearchSetup, fault: &FaultSpec) -> Spot {
    let sides = fault
        .selectors()
        .into_iter()
        .map(|side| Vec::<NodeId>::from_iter(setup.directory.select(side).iter()));
    match sides.min_by_key(Vec::len).and_then(|nodes| nodes.first().copied()) {
        None => Spot::Load,
        Some(node) if setup.model.zones => {
            let sides = fault.selectors();
            let named = sides.iter().find_map(|side| (side.zones.len() == 1).then(|| &side.zones[0]));
            let own = &setup.directory.zone_names[usize::from(setup.directory.zones_of[node.index()])];
            Spot::Zone(named.unwrap_or(own).clone())
        }
        Some(node) => Spot::Part(setup.design.parts[usize::from(setup.part(node))].key.clone()),
    }
}

fn open(scenario: Scenario) -> Option<Session> {
    let mut session = Session::open(scenario, None, Vec::new(), None).ok()?;
    session.without_checkpoints();
    Some(session)
}

fn run_unchanged(search: &SearchRequest, promises: &[Promise]) -> Option<Outcome> {
    let (setup, mut scenario) = (SearchSetup::new(search).ok()?, search.scenario.without_draft());
    scenario.checks.promises = promises.iter().map(Promise::to_string).collect();
    let mut session = open(scenario.clone())?;
    session.keep_only(search.cluster);
    session.run_until(session.end());
    let faults = scenario.faults.clone();
    Some(Outcome::Tried(explain(&setup, &session, scenario, promises, faults)))
}

fn keeps_with_margin(rig: &mut Rig, promises: &[Promise], faults: &Schedule) -> bool {
    let setup = rig.setup();
    let ends_ms = setup.with_operations(faults).into_iter().map(|one| one.at_ms + one.for_ms.unwrap_or(0.0));
    let recovered_ms = ends_ms.fold(0.0, f64::max) + setup.aftermath_ms.unwrap_or(RECOVERY_MS);
    let early =
        if faults.is_empty() { SimTime::MAX } else { SimTime::ZERO + SimDuration::from_ms_f64(recovered_ms) };
    setup.can_run(faults)
        && rig.passes(faults, early, |run, script| {
            let mut margins = promises.iter().map(|promise| Margin::of(*promise, run, script));
            margins.all(|margin| margin.verdict == Verdict::Kept && !margin.is_near_miss)
        })
}

fn trial(search: &SearchRequest, promises: &[Promise], faults: Schedule) -> Option<Outcome> {
    let setup = SearchSetup::new(search).ok().filter(|setup| setup.can_run(&faults))?;
    let mut scenario = setup.scenario_with(&faults);
    scenario.checks.promises = promises.iter().map(Promise::to_string).collect();
    scenario.question.clear();
    let mut session = open(scenario.clone())?;
    session.run_until(session.end());
    Some(Outcome::Tried(explain(&setup, &session, scenario, promises, faults)))
}

/// Checks the promises against a finished run under `faults`, and explains the run's harm.
fn explain(
    setup: &SearchSetup,
    session: &Session,
    scenario: Scenario,
    promises: &[Promise],
    faults: Schedule,
) -> Trial {
    let run = &session.clusters()[0];
    let mut own = causes(run, &figures(session, run));
    own.retain(|cause| cause.fault.is_some() || faults.is_empty());
    let judged = |promise: &Promise| {
        let Margin { verdict, said, is_near_miss, budget } = Margin::of(*promise, run, session.script());
        let needs_fix = verdict == Verdict::Broken || is_near_miss;
        let cures = if needs_fix { cures(setup, session, &faults, *promise) } else { Vec::new() };
        Judged { promise: *promise, verdict, is_near_miss, budget, is_marginal: false, cures, said }
    };
    let mut explained = explanations(session, 0);
    explained.retain(|explanation| explanation.began_ns.is_some() || faults.is_empty());
    let all = |text: fn(&Explanation) -> &str| Vec::from_iter(explained.iter().map(text)).join(" ");
    let link = ShareLink { seed: scenario.seed, scenario, commands: Vec::new(), trace_hash: None, at: None };
    let promises = Vec::from_iter(promises.iter().map(judged));
    // Causes that violated a promise come first, and larger causes before smaller ones.
    let mut why = Vec::from_iter(explained.iter().flat_map(|explained| explained.main_causes()));
    why.sort_by(|one, other| other.share.total_cmp(&one.share));
    why.sort_by_key(|reason| {
        let mut effects =
            own.iter().map(|cause| cause.effect).filter(|effect| effect_name(*effect) == reason.effect);
        !effects.any(|effect| {
            promises.iter().any(|one| one.verdict == Verdict::Broken && is_relevant(effect, one.promise))
        })
    });
    let harm = own.first().map_or((0, false, 0), |worst| {
        let effect = if worst.effect == Effect::Slowness { Effect::Failures } else { worst.effect };
        let is_judged = promises.iter().any(|one| is_relevant(effect, one.promise));
        (u8::MAX - worst.effect as u8, is_judged, worst.count)
    });
    Trial {
        seed: link.seed,
        promises,
        heading: if faults.is_empty() { String::new() } else { all(|explained| &explained.heading) },
        effect: all(|explained| &explained.effect),
        why: why.iter().map(|cause| cause.sentence.clone()).collect(),
        end: all(|explained| &explained.end),
        address: link.encode().ok().map(|link| format!("#{link}")),
        harm,
        faults,
    }
}

fn price(SearchRequest { mut scenario, cluster, .. }: SearchRequest) -> Option<Price> {
    (scenario.clusters, scenario.faults) = (vec![scenario.clusters.swap_remove(cluster)], Vec::new());
    scenario.checks = Default::default();
    let mut session = open(scenario)?;
    session.run_until(session.end());
    let run = &session.clusters()[0];
    let summary = run.summary(session.now());
    let is_false = |recovery: &&Recovery| {
        recovery.at > START_UP
            && matches!(recovery.reaction, Reaction::Promotion | Reaction::Conviction | Reaction::Ejection)
    };
    Some(Price {
        usd_per_month: summary.cost.usd_per_month,
        read_ms_p99: (summary.read.count > 0).then_some(summary.read.p99_ms),
        write_ms_p99: (summary.write.count > 0).then_some(summary.write.p99_ms),
        stale_percent: (summary.read.count > 0)
            .then(|| summary.stale_reads as f64 * 100.0 / summary.read.count as f64),
        messages_per_s: run.world().network().traffic().messages as f64 * 1e3 / session.now().as_ms_f64(),
        false_failovers: run.recoveries().iter().filter(is_false).count() as u32,
    })
}
