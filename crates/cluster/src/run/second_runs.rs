//! Runs a cluster again without some of its faults, to see which harm would have come anyway.
//!
//! A second run starts from a snapshot taken before the first fault that it leaves out, and repeats all other faults
//! at their times. It is simulated only when a [judgement](crate::diagnosing::necessity) asks for it, and usually only
//! as far as that needs. All clones of a run share its second runs, so a checkpoint holds none of its own, and a rewind
//! loses none.
//!
//! With many faults, the nearest snapshot can lie far before the fault that a second run tests. That run then saves a
//! copy of itself, a *waypoint*, shortly before the fault. Judgements go forward in time, so later runs can start there.
//!
//! A caller that must not wait, such as the page's playback, sets a [budget](ClusterRun::budget_second_runs) of events. A
//! judgement that exceeds it has no result. Its second runs keep their progress, and go on when it is asked for again.
//!
//! Which snapshots, waypoints and second runs are kept affects how long a judgement takes, never its result.

use super::ClusterRun;
use crate::measuring::harm_series::HarmSeries;
use faultline_engine::{FaultId, SimDuration, SimTime};
use faultline_scenario::fault::FaultSpec;
use std::cell::{Cell, RefCell};
use std::rc::Rc;

/// Maximum number of snapshots. The one before the first fault always stays.
const SNAPSHOTS_MAX: usize = 3;
/// Minimum number of events between two snapshots. Repeating fewer takes some milliseconds.
const SNAPSHOT_EVENTS_MIN: u64 = 20_000;
/// Maximum number of waypoints: two in the run with all faults, and two in the run with none.
const WAYPOINTS_MAX: usize = 4;
/// The minimum distance between waypoints, in acts and in time. A judgement also tests the three faults before its own,
/// whose six acts have to lie after the earlier waypoint.
const WAYPOINT_ACTS: usize = 8;
const WAYPOINT_DISTANCE: SimDuration = SimDuration::from_ms(1_000);
/// Number of the most recently used second runs that can be continued, and of those whose results are kept. A
/// judgement of five faults needs eleven.
const LIVE_MAX: usize = 12;
const KEPT_MAX: usize = 256;
/// A second run is large after this many events of its own, whose history takes one to three megabytes.
const LARGE_EVENTS: u64 = 100_000;
/// A second run is large from its start if its nodes cannot share this many bytes, as in a ring of a hundred.
const LARGE_BYTES: usize = 512 << 10;
/// Maximum number of large second runs that can be continued. Any other is simulated ahead of need, and then freed.
const LARGE_LIVE_MAX: usize = 2;
/// The simulated time between two checks of the budget.
const BUDGET_STEP: SimDuration = SimDuration::from_ms(10);

/// How much more the second runs may simulate.
#[derive(Clone, Copy, Default, PartialEq)]
enum Budget {
    #[default]
    Unlimited,
    Events(u64),
    /// A second run has stopped before the time that was asked for.
    Exceeded,
}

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

#[derive(Clone)]
struct SecondRun {
    acts: Vec<(SimTime, Act)>,
    started: SimTime,
    events_at_start: u64,
    reached: SimTime,
    harm: HarmSeries,
    /// Whether this is the latest run that the budget has stopped. It keeps its simulation, so that it can go on.
    is_interrupted: bool,
    /// If it has to make room for others, the time up to which it is simulated first.
    freed_at: Option<SimTime>,
    /// The simulation, and the id that each fault has in it. `None` once it has made room for others.
    live: Option<(ClusterRun, Vec<(usize, FaultId)>)>,
}

#[derive(Clone, Default)]
pub(super) struct SecondRuns {
    acts: Rc<Vec<(SimTime, Act)>>,
    snapshots: Vec<Snapshot>,
    /// The least recently used first.
    runs: Rc<RefCell<Vec<SecondRun>>>,
    /// Second runs that stay where they are, and are copied. The oldest first.
    waypoints: Rc<RefCell<Vec<SecondRun>>>,
    /// The number of events that all second runs have processed.
    events: Rc<Cell<u64>>,
    budget: Rc<Cell<Budget>>,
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

    /// Returns the harm up to at least `until` in a run that has only the faults that `is_kept` accepts. Returns `None`
    /// if the budget is exceeded.
    pub fn harm(&self, is_kept: &dyn Fn(usize) -> bool, until: SimTime) -> Option<HarmSeries> {
        if self.budget.get() == Budget::Exceeded {
            return None;
        }
        let is_done = |(_, act): &(SimTime, Act)| match act {
            Act::Begin(fault, _) | Act::Lift(fault) => is_kept(*fault),
            Act::StopTraffic | Act::Type(..) => true,
        };
        let acts = Vec::from_iter(self.acts.iter().filter(|act| is_done(act)).cloned());
        let mut runs = self.runs.borrow_mut();
        // A finished result comes first. Otherwise an earlier question would divert the run that the budget has stopped.
        let finished = runs.iter().rposition(|run| run.covers(&acts, until));
        let known =
            finished.or_else(|| runs.iter().rposition(|run| run.reached < until && run.leads_to(&acts)));
        let mut run = match known {
            Some(place) => runs.remove(place),
            None => self.start(&acts, until),
        };
        runs.iter_mut()
            .rev()
            .skip(LIVE_MAX - 1)
            .filter(|run| !run.is_interrupted)
            .for_each(|run| run.live = None);
        if run.reached < until {
            self.advance(&mut run, &acts, until);
            let lacks_room =
                run.is_large() && runs.iter().filter(|run| run.is_large()).count() >= LARGE_LIVE_MAX;
            if let Some((live, _)) = run.live.as_ref().filter(|_| lacks_room && run.reached >= until) {
                // Doubling the time that its results cover means that it has to be started again only a few times.
                run.freed_at = Some(run.twice_as_far().min(live.end));
            }
        }
        let harm = (run.reached >= until).then(|| {
            self.run_ahead_and_free(&mut run, &acts);
            run.harm.clone()
        });
        if run.is_interrupted {
            runs.iter_mut().for_each(|other| other.is_interrupted = false);
        }
        runs.push(run);
        let surplus = runs.len().saturating_sub(KEPT_MAX);
        runs.drain(..surplus);
        harm
    }

    /// Frees the simulations that lie further behind `now` than they have run, and keeps their results. Each holds a
    /// history of its own, and starting it again would take at most twice as long as continuing it.
    pub fn free_stale(&self, now: SimTime) {
        for run in self.runs.borrow_mut().iter_mut() {
            if now > run.twice_as_far() && !run.is_interrupted {
                run.live = None;
            }
        }
    }

    /// Starts a second run with the `wanted` acts, from the latest snapshot or waypoint that it passes before `until`.
    fn start(&self, wanted: &[(SimTime, Act)], until: SimTime) -> SecondRun {
        let early = &self.acts[..self.acts.partition_point(|(at, _)| *at < until)];
        let shared = early.iter().zip(wanted).take_while(|(own, wanted)| own == wanted).count();
        let snapshot = self.snapshots.iter().rfind(|snapshot| snapshot.acts_done <= shared);
        let snapshot = snapshot.expect("there is a snapshot before the first fault");
        let mut waypoints = self.waypoints.borrow_mut();
        let ahead = snapshot.run.world().now()..until;
        let passed =
            waypoints.iter().filter(|point| ahead.contains(&point.reached) && point.leads_to(wanted));
        let mut run = match passed.max_by_key(|point| point.reached) {
            Some(waypoint) => waypoint.branch(),
            None => SecondRun::at_snapshot(snapshot, &self.acts),
        };

        // Up to this act, the second run is like the run with all faults, or like the run with none.
        let first_fault = wanted.iter().find(|(_, act)| matches!(act, Act::Begin(..)));
        let calm = first_fault.map_or(0, |(began, _)| early.partition_point(|(at, _)| at < began));
        let usual = shared.max(calm) / WAYPOINT_ACTS * WAYPOINT_ACTS;
        if let Some((at, _)) = early.get(usual).filter(|(at, _)| *at >= run.reached + WAYPOINT_DISTANCE) {
            let origin = run.reached;
            self.advance(&mut run, wanted, *at);
            if run.is_interrupted {
                return run;
            }
            waypoints.retain(|point| point.reached >= origin || !point.leads_to(wanted));
            if waypoints.len() == WAYPOINTS_MAX {
                waypoints.remove(0);
            }
            let branch = run.branch();
            waypoints.push(std::mem::replace(&mut run, branch));
        }
        run
    }

    /// Simulates a second run up to `until`, or as far as the budget allows.
    fn advance(&self, run: &mut SecondRun, wanted: &[(SimTime, Act)], until: SimTime) {
        while run.reached < until && run.live.is_some() {
            let stop = match self.budget.get() {
                Budget::Unlimited => until,
                Budget::Events(1..) => until.min(run.reached + BUDGET_STEP),
                Budget::Events(0) | Budget::Exceeded => {
                    self.budget.set(Budget::Exceeded);
                    break;
                }
            };
            let before = run.events();
            run.advance(wanted, stop);
            let events = run.events() - before;
            self.events.update(|total| total + events);
            if let Budget::Events(left) = self.budget.get() {
                self.budget.set(Budget::Events(left.saturating_sub(events)));
            }
        }
        run.is_interrupted = run.reached < until;
    }

    /// Frees the simulation of a second run that has to make room, once it has run far enough.
    fn run_ahead_and_free(&self, run: &mut SecondRun, wanted: &[(SimTime, Act)]) {
        let Some(time) = run.freed_at else { return };
        if run.leads_to(wanted) {
            self.advance(run, wanted, time);
            if run.is_interrupted {
                return;
            }
        }
        run.live = None;
    }
}

impl SecondRun {
    fn at_snapshot(Snapshot { acts_done, run }: &Snapshot, acts: &[(SimTime, Act)]) -> SecondRun {
        let ids = run.injected_faults().iter().map(|fault| fault.id).enumerate().collect();
        SecondRun {
            acts: acts[..*acts_done].to_vec(),
            started: run.world().now(),
            events_at_start: run.events(),
            reached: run.world().now(),
            harm: run.simulation.watcher.harm.series.clone(),
            is_interrupted: false,
            freed_at: None,
            live: Some((ClusterRun::clone(run), ids)),
        }
    }

    /// Returns a copy that starts where this run stands.
    fn branch(&self) -> SecondRun {
        SecondRun { started: self.reached, events_at_start: self.events(), ..self.clone() }
    }

    /// Whether this run has reached `until` with exactly the wanted acts.
    fn covers(&self, wanted: &[(SimTime, Act)], until: SimTime) -> bool {
        let is_early = |act: &&(SimTime, Act)| act.0 < until;
        self.reached >= until && self.acts.iter().filter(is_early).eq(wanted.iter().filter(is_early))
    }

    /// Whether this run can go on to have exactly the wanted acts.
    fn leads_to(&self, wanted: &[(SimTime, Act)]) -> bool {
        let rest = wanted.strip_prefix(&self.acts[..]);
        self.live.is_some() && rest.is_some_and(|rest| rest.iter().all(|(at, _)| *at >= self.reached))
    }

    /// Returns the number of events since time zero, or 0 once the simulation has been freed.
    fn events(&self) -> u64 {
        self.live.as_ref().map_or(0, |(run, _)| run.events())
    }

    fn is_large(&self) -> bool {
        self.events() >= self.events_at_start + LARGE_EVENTS
            || self.live.as_ref().is_some_and(|(run, _)| run.unshared_bytes() >= LARGE_BYTES)
    }

    fn twice_as_far(&self) -> SimTime {
        self.reached + self.reached.since(self.started)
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

    /// Limits the events that the second runs may process from now on, or lifts the limit.
    pub fn budget_second_runs(&self, events: Option<u64>) {
        self.second_runs.budget.set(events.map_or(Budget::Unlimited, Budget::Events));
    }

    /// Whether the second runs have exceeded their [budget](Self::budget_second_runs). The causes of harm are then
    /// incomplete, or those of an earlier time.
    pub fn exceeds_budget(&self) -> bool {
        self.second_runs.budget.get() == Budget::Exceeded
    }

    /// Notes that a fault is about to begin, and takes a snapshot for the second runs that leave it out.
    pub(super) fn prepare_second_runs(&mut self, fault: &FaultSpec) {
        let last = self.second_runs.snapshots.last();
        let is_due = last.is_none_or(|last| self.events() >= last.run.events() + SNAPSHOT_EVENTS_MIN);
        if is_due && self.diagnostics.is_tracing && !self.has_script {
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

    /// Returns the number of events that all second runs have processed so far.
    pub fn second_run_events(&self) -> u64 {
        self.second_runs.events.get()
    }

    /// Returns the number of second runs whose simulations are still in memory.
    pub fn live_second_run_count(&self) -> usize {
        self.second_runs.runs.borrow().iter().filter(|run| run.live.is_some()).count()
    }
}
