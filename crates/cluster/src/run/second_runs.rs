//! Runs a cluster again without some of its faults, to see which harm would have come anyway.
//!
//! A second run starts from a snapshot taken before the first fault that it leaves out, and repeats all other faults
//! at their times. It is simulated only when a [judgement](crate::diagnosing::necessity) asks for it, and usually only
//! as far as that needs. All clones of a run share its second runs, so a checkpoint holds none of its own, and a rewind
//! loses none. Which snapshots and second runs are kept affects how long a judgement takes, never its result.

use super::ClusterRun;
use crate::measuring::harm_series::HarmSeries;
use faultline_engine::{FaultId, SimTime};
use faultline_scenario::fault::FaultSpec;
use std::cell::RefCell;
use std::rc::Rc;

/// Maximum number of snapshots. The one before the first fault always stays.
const SNAPSHOTS_MAX: usize = 3;
/// Number of the most recently used second runs that can be continued, and of those whose results are kept. A
/// judgement of three faults needs seven.
const LIVE_MAX: usize = 8;
const KEPT_MAX: usize = 256;
/// A second run is large after this many events of its own, whose history takes one to three megabytes.
const LARGE_EVENTS: u64 = 100_000;
/// Maximum number of large second runs that can be continued. Any other is simulated ahead of need, and then freed.
const LARGE_LIVE_MAX: usize = 2;

/// Something that was done to a run. A fault is named by its index among those that have begun.
#[derive(Clone, PartialEq)]
pub(super) enum Act {
    Begin(usize, Rc<FaultSpec>),
    Lift(usize),
    StopTraffic,
    /// The text that a client of the console has got.
    Type(u8, Rc<str>),
}

/// A run before one of its acts.
#[derive(Clone)]
struct Snapshot {
    acts_done: usize,
    run: Rc<ClusterRun>,
}

struct SecondRun {
    acts: Vec<(SimTime, Act)>,
    started: SimTime,
    events_at_start: u64,
    reached: SimTime,
    harm: HarmSeries,
    /// The simulation, and the id that each fault has in it. `None` once it has made room for others.
    live: Option<(ClusterRun, Vec<(usize, FaultId)>)>,
}

#[derive(Clone, Default)]
pub(super) struct SecondRuns {
    acts: Rc<Vec<(SimTime, Act)>>,
    snapshots: Vec<Snapshot>,
    /// The least recently used first.
    runs: Rc<RefCell<Vec<SecondRun>>>,
}

// The second runs are a cache, which a panic leaves valid.
impl std::panic::UnwindSafe for SecondRuns {}

impl SecondRuns {
    pub fn note(&mut self, at: SimTime, act: Act) {
        Rc::make_mut(&mut self.acts).push((at, act));
    }

    /// Whether second runs can be made. A script begins faults of its own, and has no snapshots.
    pub fn are_possible(&self) -> bool {
        !self.snapshots.is_empty()
    }

    /// Returns the harm up to at least `until` in a run that has only the faults that `is_kept` accepts.
    pub fn harm(&self, is_kept: &dyn Fn(usize) -> bool, until: SimTime) -> HarmSeries {
        let is_done = |(_, act): &(SimTime, Act)| match act {
            Act::Begin(fault, _) | Act::Lift(fault) => is_kept(*fault),
            Act::StopTraffic | Act::Type(..) => true,
        };
        let acts = Vec::from_iter(self.acts.iter().filter(|act| is_done(act)).cloned());
        let mut runs = self.runs.borrow_mut();
        let known = runs.iter().rposition(|run| run.serves(&acts, until));
        let mut run = match known {
            Some(place) => runs.remove(place),
            None => self.start(self.acts.iter().take_while(|act| act.0 < until && is_done(act)).count()),
        };
        runs.iter_mut().rev().skip(LIVE_MAX - 1).for_each(|run| run.live = None);
        if run.reached < until {
            run.advance(&acts, until);
            if run.is_large() && runs.iter().filter(|run| run.is_large()).count() >= LARGE_LIVE_MAX {
                run.run_ahead_and_free(&acts);
            }
        }
        let harm = run.harm.clone();
        runs.push(run);
        let surplus = runs.len().saturating_sub(KEPT_MAX);
        runs.drain(..surplus);
        harm
    }

    /// Frees the simulations that lie further behind `now` than they have run, and keeps their results. Each holds a
    /// history of its own, and starting it again would take at most twice as long as continuing it.
    pub fn free_stale(&self, now: SimTime) {
        for run in self.runs.borrow_mut().iter_mut() {
            if now > run.twice_as_far() {
                run.live = None;
            }
        }
    }

    /// Starts a second run that shares the first `shared` acts with the run itself.
    fn start(&self, shared: usize) -> SecondRun {
        let snapshot = self.snapshots.iter().rfind(|snapshot| snapshot.acts_done <= shared);
        let Snapshot { acts_done, run } = snapshot.expect("there is a snapshot before the first fault");
        let ids = run.injected_faults().iter().map(|fault| fault.id).enumerate().collect();
        SecondRun {
            acts: self.acts[..*acts_done].to_vec(),
            started: run.world().now(),
            events_at_start: run.events(),
            reached: run.world().now(),
            harm: run.simulation.watcher.harm.series.clone(),
            live: Some((ClusterRun::clone(run), ids)),
        }
    }
}

impl SecondRun {
    /// Whether this run has had exactly the wanted acts, and has reached `until` or can go on.
    fn serves(&self, wanted: &[(SimTime, Act)], until: SimTime) -> bool {
        if self.reached >= until {
            let is_early = |act: &&(SimTime, Act)| act.0 < until;
            return self.acts.iter().filter(is_early).eq(wanted.iter().filter(is_early));
        }
        let rest = wanted.strip_prefix(&self.acts[..]);
        self.live.is_some() && rest.is_some_and(|rest| rest.iter().all(|(at, _)| *at >= self.reached))
    }

    fn is_large(&self) -> bool {
        self.live.as_ref().is_some_and(|(run, _)| run.events() - self.events_at_start >= LARGE_EVENTS)
    }

    fn twice_as_far(&self) -> SimTime {
        self.reached + self.reached.since(self.started)
    }

    /// Doubles the time that the results cover, so that the run has to be started again only a few times.
    fn run_ahead_and_free(&mut self, wanted: &[(SimTime, Act)]) {
        let Some((run, _)) = &self.live else { return };
        self.advance(wanted, self.twice_as_far().min(run.end));
        self.live = None;
    }

    fn advance(&mut self, wanted: &[(SimTime, Act)], until: SimTime) {
        let Some((run, ids)) = self.live.as_mut().filter(|_| self.reached < until) else { return };
        for (at, act) in wanted[self.acts.len()..].iter().take_while(|(at, _)| *at < until) {
            run.run_until(*at);
            match act {
                Act::Begin(fault, spec) => ids.push((*fault, run.begin_fault(spec))),
                Act::Lift(fault) => {
                    if let Some((_, id)) = ids.iter().find(|(own, _)| own == fault) {
                        run.lift_fault(*id);
                    }
                }
                Act::StopTraffic => drop(run.simulation.stop_traffic()),
                Act::Type(client, text) => run.simulation.type_statements(*client, text),
            }
            self.acts.push((*at, act.clone()));
        }
        run.run_until(until);
        run.take_events();
        (self.reached, self.harm) = (until, run.simulation.watcher.harm.series.clone());
    }
}

impl ClusterRun {
    /// Frees the snapshots, so that the faults so far are blamed without second runs.
    pub fn forgo_second_runs(&mut self) {
        self.second_runs.snapshots.clear();
    }

    /// Notes that a fault is about to begin, and takes a snapshot for the second runs that leave it out.
    pub(super) fn prepare_second_runs(&mut self, fault: &FaultSpec) {
        if self.diagnostics.is_tracing && !self.has_script {
            let mut run = self.clone();
            (run.runner, run.second_runs) = (None, SecondRuns::default());
            run.simulation.stop_observing();
            run.stop_diagnosing();
            run.diagnostics.measures_latency = true;
            let SecondRuns { acts, snapshots, .. } = &mut self.second_runs;
            if snapshots.len() == SNAPSHOTS_MAX {
                snapshots.remove(1);
            }
            snapshots.push(Snapshot { acts_done: acts.len(), run: Rc::new(run) });
        }
        let begin = Act::Begin(self.injected_faults().len(), Rc::new(fault.clone()));
        self.second_runs.note(self.world().now(), begin);
    }

    /// Returns the number of second runs that the judgements of this run have needed so far.
    pub fn second_run_count(&self) -> usize {
        self.second_runs.runs.borrow().len()
    }

    /// Returns the number of second runs whose simulations are still in memory.
    pub fn live_second_run_count(&self) -> usize {
        self.second_runs.runs.borrow().iter().filter(|run| run.live.is_some()).count()
    }
}
