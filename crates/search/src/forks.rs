//! A cache of simulation states from earlier trials, from which a schedule with the same prefix can resume.

use faultline_engine::SimTime;
use faultline_session::schedule::{Act, FaultSchedule};
use faultline_session::state::State;
use std::collections::VecDeque;

/// Maximum number of cached simulation snapshots. Each keeps alive the memory pages that its run later
/// modified, and a browser worker has little memory.
const FORKS_MAX: usize = 8;
const UNSHARED_BYTES_MAX: usize = 16 << 20;

/// An LRU cache of simulation states and their fault scripts, most recently used last.
#[derive(Default)]
pub(super) struct Forks(VecDeque<(FaultSchedule, State)>);

impl Forks {
    pub fn keep(&mut self, script: &FaultSchedule, state: &State) {
        self.0.push_back((script.clone(), state.clone()));
        while self.0.len() > FORKS_MAX
            || self.0.iter().map(|(_, state)| state.unshared_bytes()).sum::<usize>() > UNSHARED_BYTES_MAX
        {
            self.0.pop_front();
        }
    }

    /// Returns the latest cached state, no later than `until`, that a run of this script would reach.
    pub fn latest(&mut self, script: &FaultSchedule, until: SimTime) -> Option<State> {
        let fitting = self.0.iter().enumerate().filter(|(_, (other, state))| {
            state.now <= until
                && (0..state.acts_done).all(|done| is_same_act(script, other, done))
                && script.act_after(state.acts_done).is_none_or(|(at, _)| at > state.now)
        });
        let (place, _) = fitting.max_by_key(|(_, (_, state))| state.now)?;
        let fork = self.0.remove(place)?;
        let state = fork.1.clone();
        self.0.push_back(fork);
        Some(state)
    }
}

/// Returns whether two fault schedules take the same next action after `done` actions. Two fault starts are
/// equal even if the faults end at different times.
fn is_same_act(one: &FaultSchedule, other: &FaultSchedule, done: usize) -> bool {
    let act = one.act_after(done);
    act == other.act_after(done)
        && match act {
            Some((_, Act::Begin { number })) => {
                one.fault(number).map(|begun| &begun.fault) == other.fault(number).map(|begun| &begun.fault)
            }
            _ => true,
        }
}
