//! Runs scenarios that have a script. Such a run lasts until its last step has settled, which only running it
//! can determine.

use super::{Session, bucket_for};
use crate::schedule::FaultSchedule;
use crate::state::State;
use faultline_cluster::run::ClusterRun;
use faultline_cluster::script::Runner;
use faultline_engine::{SimDuration, SimTime};
use faultline_scenario::error::ScenarioError;
use faultline_scenario::schema::Scenario;
use faultline_scenario::script::Action;
use faultline_scenario::validate::validate;
use std::rc::Rc;

/// Interval at which a scripted run checks whether its script has settled. The run ends at a multiple of this
/// interval.
const STRIDE: SimDuration = SimDuration::from_ms(100);
/// Interval at which a script under other traffic can be interrupted. A hot row gives thousands of snapshots in a stride.
const SHORT_STRIDE: SimDuration = SimDuration::from_ms(1);
/// The work, in events, that storing and drawing one snapshot counts as. It only decides when the page gets its first scenes.
const SNAPSHOT_EVENTS: u64 = 1_000;
/// The expected and the maximum duration of a script, in addition to its start time and its waits.
const EXPECTED: SimDuration = SimDuration::from_ms(20_000);
const LONGEST: SimDuration = SimDuration::from_ms(600_000);

fn time(ms: f64) -> SimTime {
    SimTime::ZERO + SimDuration::from_ms_f64(ms)
}

fn end_with(scenario: &Scenario, more: SimDuration) -> SimTime {
    let scripted = scenario.script.as_ref().map(|script| {
        let waits =
            script.steps.iter().map(|step| if let Action::Wait { ms } = step.action { ms } else { 0.0 });
        time(script.start_ms + waits.sum::<f64>()) + more
    });
    time(scenario.duration_ms).max(scripted.unwrap_or_default())
}

/// Returns the latest time at which a scenario's run can end.
pub fn latest_end(scenario: &Scenario) -> SimTime {
    end_with(scenario, LONGEST)
}

/// Returns the expected end of a scripted run, from which the length of its time buckets is chosen.
pub(super) fn expected_end(scenario: &Scenario) -> SimTime {
    end_with(scenario, EXPECTED)
}

/// Runs until the script has settled in every cluster, and the scenario's own duration is over.
pub(super) fn run_until_settled(state: &mut State, scenario: &Scenario, schedule: &FaultSchedule) {
    state.run_until(time(scenario.duration_ms).max(state.now), schedule);
    while !is_over(state, scenario) {
        state.run_until(next_possible_end(state, scenario), schedule);
    }
}

fn is_over(state: &State, scenario: &Scenario) -> bool {
    let is_settled = state.clusters.iter().all(|run| run.runner().and_then(Runner::settled_at).is_some());
    let duration = time(scenario.duration_ms);
    let can_end = state.now == duration || state.now > duration && state.now.0.is_multiple_of(STRIDE.0);
    can_end && is_settled || state.now >= latest_end(scenario)
}

/// Returns the next time at which the run can end.
fn next_possible_end(state: &State, scenario: &Scenario) -> SimTime {
    let duration = time(scenario.duration_ms);
    let limit = if state.now < duration { duration } else { latest_end(scenario) };
    SimTime((state.now.0 / STRIDE.0 + 1) * STRIDE.0).min(limit)
}

/// Estimates the work that a run has taken, in events.
fn work(state: &State) -> u64 {
    let snapshots = |run: &ClusterRun| run.runner().map_or(0, |runner| runner.moments().len() as u64);
    state.clusters.iter().map(|run| run.events() + SNAPSHOT_EVENTS * snapshots(run)).sum()
}

/// Plays successive versions of a script. The run up to the first step is reused as long as only the steps
/// change.
#[derive(Default)]
pub struct ScriptPlayer {
    /// The previous run, and its state at the start of its script.
    last: Option<(Session, State)>,
}

impl ScriptPlayer {
    /// Runs a scripted scenario to its end. The result equals a run opened with [`Session::open`].
    ///
    /// # Errors
    ///
    /// If the scenario is not valid.
    pub fn play(&mut self, scenario: Scenario) -> Result<&Session, ScenarioError> {
        self.begin(scenario)?;
        Ok(self.advance(u64::MAX).expect("a run has begun").0)
    }

    /// Prepares the run of a scripted scenario for [`ScriptPlayer::advance`], and drops an unfinished one.
    ///
    /// # Errors
    ///
    /// If the scenario is not valid.
    pub fn begin(&mut self, scenario: Scenario) -> Result<(), ScenarioError> {
        validate(&scenario)?;
        let Some(start) = scenario.script.as_ref().map(|script| time(script.start_ms)) else {
            return Err(ScenarioError::wrong("script", "is missing"));
        };
        let (mut session, begun) = match self.last.take() {
            Some((session, begun)) if begins_alike(&session, &scenario) => (session, begun),
            _ => {
                let mut session =
                    Session::prepare(scenario.clone(), None, Vec::new(), None, ClusterRun::new)?;
                session.state.run_until(start, &session.futures[0].script);
                let begun = session.state.clone();
                (session, begun)
            }
        };
        session.state = begun.clone();
        session.state.clusters.iter_mut().for_each(|run| run.replace_script(&scenario));
        session.state.run_until(session.state.now, &session.futures[0].script);
        session.scenario = Rc::new(scenario);
        self.last = Some((session, begun));
        Ok(())
    }

    /// Runs to the end. Under other traffic it stops earlier: once every step has its result, and this call has done the work of
    /// about `events` events.
    /// Returns the run so far, and whether it is over. Returns `None` if no run has begun.
    pub fn advance(&mut self, events: u64) -> Option<(&Session, bool)> {
        let (session, _) = self.last.as_mut()?;
        let Session { state, scenario, futures, .. } = &mut *session;
        // Without other traffic a script is soon over.
        let is_busy = scenario.script.as_ref().is_some_and(|script| script.traffic) && events < u64::MAX;
        let enough = work(state).saturating_add(events);
        let only_settles = |state: &State| {
            state.clusters.iter().all(|run| run.runner().is_some_and(Runner::has_done_all_steps))
        };
        while !(is_over(state, scenario) || is_busy && work(state) >= enough && only_settles(state)) {
            let end = next_possible_end(state, scenario);
            state
                .run_until(if is_busy { end.min(state.now + SHORT_STRIDE) } else { end }, &futures[0].script);
        }
        (session.end, session.futures[0].frontier) = (session.state.now, session.state.now);
        Some((session, is_over(&session.state, &session.scenario)))
    }
}

/// Whether a scenario runs exactly like the session's scenario until the first script step is sent.
fn begins_alike(session: &Session, scenario: &Scenario) -> bool {
    let has_sums = session.clusters().iter().any(|run| !run.blueprint().aggregations.is_empty());
    let without_steps = |scenario: &Scenario| {
        let script = scenario.script.as_ref().map(|script| script.with_steps(Vec::new()));
        (
            Scenario { script, ..scenario.clone() },
            scenario.script.as_ref().map(|script| (script.only_adds(), script.has_transactions())),
            has_sums.then(|| scenario.windows_span_ms()),
            // Nodes get the plans of statements when they are built.
            Vec::from_iter(
                scenario
                    .script
                    .iter()
                    .flat_map(|script| script.statements())
                    .map(|(_, text)| text.to_string()),
            ),
        )
    };
    session.bucket == bucket_for(expected_end(scenario))
        && without_steps(&session.scenario) == without_steps(scenario)
}
