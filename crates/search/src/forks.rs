//! Worlds of earlier trials, from which a schedule that begins in the same way can go on.

use faultline_engine::SimTime;
use faultline_session::script::{Act, Script};
use faultline_session::state::State;
use std::collections::VecDeque;

/// Each keeps the pages that its trial wrote afterwards, and a page's worker has little memory.
const FORKS_MAX: usize = 8;
const UNSHARED_BYTES_MAX: usize = 16 << 20;

/// The one that was kept or used last is at the back.
#[derive(Default)]
pub(super) struct Forks(VecDeque<(Script, State)>);

impl Forks {
    pub fn keep(&mut self, script: &Script, state: &State) {
        self.0.push_back((script.clone(), state.clone()));
        while self.0.len() > FORKS_MAX
            || self.0.iter().map(|(_, state)| state.unshared_bytes()).sum::<usize>() > UNSHARED_BYTES_MAX
        {
            self.0.pop_front();
        }
    }

    /// The latest state, not after `until`, that a run of this script would come to.
    pub fn latest(&mut self, script: &Script, until: SimTime) -> Option<State> {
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

/// When a fault will end makes no difference to its beginning.
fn is_same_act(one: &Script, other: &Script, done: usize) -> bool {
    let act = one.act_after(done);
    act == other.act_after(done)
        && match act {
            Some((_, Act::Begin { number })) => {
                one.fault(number).map(|begun| &begun.fault) == other.fault(number).map(|begun| &begun.fault)
            }
            _ => true,
        }
}
