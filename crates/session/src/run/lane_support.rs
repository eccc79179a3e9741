//! Lets a lane's session mirror the leader's session: the same futures and the same time, with only some
//! clusters simulated.

use super::{CHECKPOINTS_PER_RUN, Future, Session};
use crate::checkpoints::Checkpoints;
use crate::command::LoggedCommand;
use crate::command::as_json;
use crate::schedule::FaultSchedule;
use crate::state::State;
use faultline_engine::{SimDuration, SimTime};
use serde::{Deserialize, Serialize};

/// The data from which a parallel worker reconstructs a timeline branch: its parent, its fork time and its
/// commands.
#[derive(Clone, Serialize, Deserialize)]
pub struct FutureLog {
    parent: Option<u32>,
    forked_at: SimTime,
    #[serde(with = "as_json")]
    commands: Vec<LoggedCommand>,
}

/// The position of a session: its current timeline branch, its simulated time, and its progress through the
/// fault schedule.
#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct SessionPosition {
    pub future: usize,
    pub now: SimTime,
    heads_for: SimTime,
    acts_done: usize,
    /// The session's count of jumps in time, such as rewinds. Two positions have the same count if one
    /// continues the other.
    pub leaps: u64,
    /// The index of the cluster whose next event alone leads to this position, if a single step reached it. Any
    /// other position is reached by processing every event up to `now`.
    pub by_event_of: Option<usize>,
}

/// The result of a single step in a session whose clusters other workers simulate.
pub enum Stepped {
    /// The clock has advanced to the next event of the cluster with this index.
    To(usize),
    /// A fault began or ended before the next event, and may have caused earlier events.
    Acted,
    Ended,
}

impl Session {
    pub fn place(&self) -> SessionPosition {
        let State { now, acts_done, .. } = self.state;
        SessionPosition {
            future: self.current,
            now,
            heads_for: self.heads_for,
            acts_done,
            leaps: self.leaps,
            by_event_of: None,
        }
    }

    /// Returns the times of all checkpoints, indexed by timeline branch.
    pub fn checkpoint_times(&self) -> Vec<Vec<SimTime>> {
        self.futures.iter().map(|future| future.checkpoints.times().collect()).collect()
    }

    pub fn future_logs(&self) -> Vec<FutureLog> {
        let log = |future: &Future| FutureLog {
            parent: future.parent,
            forked_at: future.forked_at,
            commands: future.commands.clone(),
        };
        self.futures.iter().map(log).collect()
    }

    /// Replays the run to the current time, simulating only the clusters whose entry in `own` is true.
    pub fn simulate_only(&mut self, own: &[bool]) {
        let place = self.place();
        self.rewind(SimTime::ZERO);
        for (at, run) in self.state.clusters.iter_mut().enumerate() {
            run.elsewhere = (own.get(at) != Some(&true)).then_some(0);
        }
        let first = Checkpoints::new(self.state.clone());
        self.futures.iter_mut().for_each(|future| future.checkpoints = first.clone());
        self.checkpoint_every = SimDuration((self.end.0 / CHECKPOINTS_PER_RUN).max(1));
        if !own.contains(&true) {
            self.without_checkpoints();
        }
        self.go_to(&SessionPosition { leaps: self.leaps, ..place });
    }

    /// Adds the timeline branches and commands that this session lacks. Neither is ever removed, so existing
    /// checkpoints stay valid.
    pub fn take_futures(&mut self, logs: Vec<FutureLog>) {
        for (at, FutureLog { parent, forked_at, commands }) in logs.into_iter().enumerate() {
            let script = FaultSchedule::new(&self.scenario.faults, &commands);
            if let Some(known) = self.futures.get_mut(at) {
                (known.commands, known.script) = (commands, script);
            } else {
                let checkpoints = self.futures[parent.unwrap_or(0) as usize].checkpoints.until(forked_at);
                self.futures.push(Future {
                    id: at as u32,
                    parent,
                    forked_at,
                    commands,
                    frontier: forked_at,
                    script,
                    checkpoints,
                });
            }
        }
    }

    pub fn go_to(&mut self, place: &SessionPosition) {
        self.enter(place.future);
        if self.leaps != place.leaps {
            self.rewind(place.now);
            self.leaps = place.leaps;
        }
        self.head_for(place.heads_for);
        match place.by_event_of {
            Some(cluster) if self.state.clusters[cluster].is_here() => {
                self.step();
            }
            Some(_) => self.state.now = place.now,
            None => self.run_until(place.now),
        }
        if self.state.acts_done < place.acts_done {
            self.state.run_until(place.now, &self.futures[self.current].script);
        }
    }

    /// Like [`step`](Self::step), for a session whose clusters other workers simulate. `due` gives the time
    /// and the cluster of the next event.
    pub fn step_elsewhere(&mut self, due: Option<(SimTime, usize)>) -> Stepped {
        let due = due.filter(|(time, _)| *time <= self.end);
        let future = &mut self.futures[self.current];
        let act = future.script.act_after(self.state.acts_done).filter(|(at, _)| *at <= self.end);
        let stepped = match (act, due) {
            (Some((at, _)), _) if due.is_none_or(|(time, _)| time > at) => {
                self.state.run_until(at, &future.script);
                Stepped::Acted
            }
            (_, Some((time, cluster))) => {
                self.state.now = self.state.now.max(time);
                Stepped::To(cluster)
            }
            _ => {
                self.state.run_until(self.end, &future.script);
                Stepped::Ended
            }
        };
        future.frontier = future.frontier.max(self.state.now);
        stepped
    }

    /// Stores the trace hashes of clusters that other workers simulate.
    pub fn set_trace_hashes(&mut self, trace_hashes: &[u64]) {
        for (run, hash) in self.state.clusters.iter_mut().zip(trace_hashes) {
            run.elsewhere = Some(*hash);
        }
    }
}
