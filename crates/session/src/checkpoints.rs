//! Checkpoints: saved states for rewinding, dense near the current time and sparser further away.
//!
//! There are never more than [`CHECKPOINTS_MAX`]. There are fewer for large worlds (a ring of a thousand
//! nodes that all know each other), and in a browser whose worker has used up its memory. At the limit, the
//! least useful checkpoint is evicted: the one that leaves the smallest gap, relative to its distance from
//! the current time. The first checkpoint, at time zero, always stays.
//!
//! The choice of checkpoints affects how long a rewind takes, never its result.

use crate::state::State;
use faultline_engine::SimTime;
use std::rc::Rc;

/// Maximum number of checkpoints for one branch of a run's timeline.
pub const CHECKPOINTS_MAX: usize = 32;
/// The number of checkpoints that may always be kept, however much memory they take.
pub const CHECKPOINTS_MIN: usize = 3;
/// Memory budget in bytes for the state that checkpoints do not share. [`CHECKPOINTS_MIN`] takes precedence.
const BYTES_MAX: usize = 512 << 20;
/// Worker memory size in bytes above which any further growth evicts checkpoints. WebAssembly never gives
/// memory back.
const WORKER_BYTES_MAX: usize = 32 << 20;

/// The checkpoints of one branch of a run's timeline, ordered by time. Branches share the checkpoints from
/// before their fork.
#[derive(Clone)]
pub struct Checkpoints {
    kept: Vec<Rc<State>>,
    most: usize,
    /// The size of the worker's memory in bytes at the last check.
    worker_bytes: usize,
}

impl Checkpoints {
    pub fn new(first: State) -> Checkpoints {
        Checkpoints { kept: vec![Rc::new(first)], most: CHECKPOINTS_MAX, worker_bytes: worker_bytes() }
    }

    /// Adds a checkpoint. There must be no checkpoint for the same time yet.
    pub fn keep(&mut self, state: State) {
        self.evict_for(&state);
        self.kept.insert(self.count_until(state.now), Rc::new(state));
    }

    /// Evicts the checkpoints that `state` will displace. Call this before cloning the state, so that the
    /// clone can reuse their memory.
    pub(crate) fn evict_for(&mut self, state: &State) {
        let most = (BYTES_MAX / state.unshared_bytes().max(1)).min(self.most).max(CHECKPOINTS_MIN);
        while self.kept.len() >= most {
            self.kept.remove(self.eviction_candidate(state.now));
        }
    }

    /// Whether the worker's memory is above its limit, and has grown since the last call.
    pub fn lacks_room(&mut self) -> bool {
        let before = std::mem::replace(&mut self.worker_bytes, worker_bytes());
        self.worker_bytes > before.max(WORKER_BYTES_MAX)
    }

    /// Lowers the checkpoint limit to three quarters of the current number.
    pub fn make_room(&mut self) {
        self.most = self.kept.len() * 3 / 4;
    }

    /// Frees the checkpoints of a timeline branch that the user has left. The first always stays. Branches
    /// are mostly compared at their ends, so the last stays too, unless memory is short.
    pub fn put_aside(&mut self) {
        let last = self.kept.drain(1..).next_back();
        self.kept.extend(last.filter(|_| worker_bytes() < WORKER_BYTES_MAX * 3 / 2));
    }

    pub fn keep_only_first(&mut self) {
        self.kept.truncate(1);
    }

    /// Returns the index of the checkpoint to evict before a new checkpoint is added at `now`.
    fn eviction_candidate(&self, now: SimTime) -> usize {
        let new = self.count_until(now);
        let mut times: Vec<u64> = self.kept.iter().map(|state| state.now.0).collect();
        times.insert(new, now.0);
        let usefulness =
            |at: usize| (times[at + 1] - times[at - 1]) as f64 / now.0.abs_diff(times[at]) as f64;
        let least = (1..times.len() - 1)
            .filter(|at| *at != new)
            .min_by(|a, b| usefulness(*a).total_cmp(&usefulness(*b)));
        least.map(|at| at - usize::from(at > new)).expect("there are at least the fewest")
    }

    fn count_until(&self, time: SimTime) -> usize {
        self.kept.partition_point(|state| state.now <= time)
    }

    /// Returns the latest checkpoint at or before `time`.
    pub fn before(&self, time: SimTime) -> &State {
        &self.kept[self.count_until(time) - 1]
    }

    /// Returns the checkpoints at or before `time`, for a timeline branch that forks there.
    pub fn until(&self, time: SimTime) -> Checkpoints {
        Checkpoints { kept: self.kept[..self.count_until(time)].to_vec(), ..*self }
    }

    pub fn times(&self) -> impl Iterator<Item = SimTime> + '_ {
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
