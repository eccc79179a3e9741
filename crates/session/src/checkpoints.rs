//! Checkpoints: states to return to, dense near where the run stands and ever wider apart away from it.
//!
//! There are never more than [`CHECKPOINTS_MAX`]. There are fewer of large worlds (a ring of a thousand nodes that all know each
//! other), and in a browser whose worker has used up its memory. When there is one too many, the one whose absence is felt least
//! goes: the gap that it would leave, relative to its distance from the present. The first one, at time zero, always stays.
//!
//! Which checkpoints are kept decides how long going back takes, never where it leads.

use super::state::State;
use faultline_engine::SimTime;
use std::rc::Rc;

/// Checkpoints that one future keeps.
pub const CHECKPOINTS_MAX: usize = 32;
/// The fewest, whatever their size.
pub const CHECKPOINTS_MIN: usize = 3;
/// What checkpoints take that share nothing with each other, at most, above the fewest.
const BYTES_MAX: usize = 512 << 20;
/// Each time a worker's memory grows beyond this, checkpoints make room. WebAssembly never gives memory back.
const WORKER_BYTES_MAX: usize = 32 << 20;

/// The checkpoints of one future, in order. Futures share those from before they parted.
#[derive(Clone)]
pub struct Checkpoints {
    kept: Vec<Rc<State>>,
    most: usize,
    /// The size of the worker's memory when it was last looked at.
    worker_bytes: usize,
}

impl Checkpoints {
    pub fn new(first: State) -> Checkpoints {
        Checkpoints { kept: vec![Rc::new(first)], most: CHECKPOINTS_MAX, worker_bytes: worker_bytes() }
    }

    /// Keeps a state of a time that has none yet.
    pub fn keep(&mut self, state: State) {
        self.evict_for(&state);
        self.kept.insert(self.count_until(state.now), Rc::new(state));
    }

    /// Drops the checkpoints that this state will displace. A copy that is made afterwards can take their memory.
    pub(crate) fn evict_for(&mut self, state: &State) {
        let most = (BYTES_MAX / state.unshared_bytes().max(1)).min(self.most).max(CHECKPOINTS_MIN);
        while self.kept.len() >= most {
            self.kept.remove(self.least_felt(state.now));
        }
    }

    /// Whether the worker's memory has grown beyond its limit since this was last asked.
    pub fn lacks_room(&mut self) -> bool {
        let before = std::mem::replace(&mut self.worker_bytes, worker_bytes());
        self.worker_bytes > before.max(WORKER_BYTES_MAX)
    }

    /// Keeps a quarter fewer from now on.
    pub fn make_room(&mut self) {
        self.most = self.kept.len() * 3 / 4;
    }

    /// For a future that is left. Futures are mostly compared at their ends, so the last one stays too, unless the run is large.
    pub fn put_aside(&mut self) {
        let last = self.kept.drain(1..).next_back();
        self.kept.extend(last.filter(|_| worker_bytes() < WORKER_BYTES_MAX * 3 / 2));
    }

    pub fn keep_only_first(&mut self) {
        self.kept.truncate(1);
    }

    /// The one to go if another is kept at `now`.
    fn least_felt(&self, now: SimTime) -> usize {
        let new = self.count_until(now);
        let mut times: Vec<u64> = self.kept.iter().map(|state| state.now.0).collect();
        times.insert(new, now.0);
        let felt = |at: usize| (times[at + 1] - times[at - 1]) as f64 / now.0.abs_diff(times[at]) as f64;
        let least = (1..times.len() - 1).filter(|at| *at != new).min_by(|a, b| felt(*a).total_cmp(&felt(*b)));
        least.map(|at| at - usize::from(at > new)).expect("there are at least the fewest")
    }

    fn count_until(&self, time: SimTime) -> usize {
        self.kept.partition_point(|state| state.now <= time)
    }

    /// The latest state that is not later than `time`.
    pub fn before(&self, time: SimTime) -> &State {
        &self.kept[self.count_until(time) - 1]
    }

    /// Those that are not later than `time`, for a future that parts there.
    pub fn until(&self, time: SimTime) -> Checkpoints {
        Checkpoints { kept: self.kept[..self.count_until(time)].to_vec(), ..*self }
    }

    pub(crate) fn times(&self) -> impl Iterator<Item = SimTime> + '_ {
        self.kept.iter().map(|state| state.now)
    }

    pub fn count(&self) -> usize {
        self.kept.len()
    }
}

#[cfg(target_arch = "wasm32")]
fn worker_bytes() -> usize {
    core::arch::wasm32::memory_size(0).saturating_mul(1 << 16)
}

#[cfg(not(target_arch = "wasm32"))]
fn worker_bytes() -> usize {
    0
}
