//! Look-ahead pruning: checks whether the pending reads can still return their recorded values.
//!
//! An overwrite destroys the previous state. A pending read of that state then needs a later overwrite from
//! which its value can grow. And of two pending reads that extend the same state, one value must be a prefix
//! of the other. Without this check, the search runs for a long time before it finds such dead ends.
//!
//! ```text
//! put 3      ├───┤
//! append 1        ├────────────┤     3, then 1: a dead end, as neither 31 nor 5 is a prefix of 34.
//! append 4          ├────┤           3, then 4: 34 is read.
//! read: 34            ├─────────┤
//! put 5                   ├──────┤
//! ```
//!
//! This is not part of Wing and Gong's or Lowe's algorithm, and it only prunes dead ends. It does not check
//! whether enough appends exist to produce a value.

use super::configurations::Configuration;
use super::model::{Model, Role};
use super::timeline::Timeline;

/// A table for pruning the linearizability search. For each read, it lists the overwrites that later appends
/// could extend to the value read.
pub struct Outlook {
    /// For each read, the overwrites that could be the start of the value read. `None` for other operations,
    /// and for reads with too many.
    resets: Vec<Option<Vec<u32>>>,
}

/// If more overwrites than this could explain a read's value, the search does not use that read for pruning,
/// since one of them will probably remain possible.
const RESETS_MAX: usize = 16;
/// If more never-completed overwrites than this precede a read, the search does not use that read for
/// pruning, since each can still take effect.
const OPEN_MAX: usize = 256;

impl Outlook {
    pub fn new<M: Model>(model: &mut M, timeline: &Timeline) -> Outlook {
        if !M::GROWS {
            return Outlook { resets: Vec::new() };
        }
        let mut resets = vec![None; timeline.front.len()];
        let mut left_by = vec![None; timeline.front.len()];
        for operation in timeline.ended.iter().chain(&timeline.open).map(|operation| *operation as usize) {
            if model.role(operation) == Role::Resets {
                left_by[operation] = model.apply(model.start(), operation);
            }
        }
        let is_reset = |operation: &u32| left_by[*operation as usize].is_some();
        let open: Vec<u32> = timeline.open.iter().copied().filter(is_reset).collect();
        for (front, look) in timeline.ended.iter().enumerate() {
            let is_asked = |reset: &u32| timeline.invoked[*reset as usize] < timeline.horizon[front];
            let open = &open[..open.partition_point(is_asked)];
            if model.role(*look as usize) != Role::Looks || open.len() > OPEN_MAX {
                continue;
            }
            let meanwhile = &timeline.ended[timeline.begun[*look as usize] as usize..front];
            let later = timeline.places(front as u32).map(|place| timeline.under_way(place));
            let leads = |reset: &u32| {
                left_by[*reset as usize].is_some_and(|state| model.leads_to(state, *look as usize))
            };
            let all = meanwhile.iter().copied().chain(later).chain(open.iter().copied()).filter(leads);
            let all: Vec<u32> = all.take(RESETS_MAX + 1).collect();
            resets[*look as usize] = Some(all).filter(|all| all.len() <= RESETS_MAX);
        }
        Outlook { resets }
    }

    /// Returns whether every in-flight read can still return its recorded value, as far as look-ahead can
    /// tell. Adds the number of operations examined to `work`.
    pub fn is_open<M: Model>(
        &self,
        model: &M,
        timeline: &Timeline,
        at: &Configuration,
        work: &mut u64,
    ) -> bool {
        if !M::GROWS || at.front as usize == timeline.ended.len() {
            return true;
        }
        *work += timeline.places(at.front).len() as u64;
        let is_to_come = |reset: &u32| {
            let reset = *reset as usize;
            // Until an operation begins, its bit belongs to another operation.
            let is_done = timeline.begun[reset] <= at.front && at.has(timeline.bit[reset]);
            timeline.front[reset] >= at.front && !is_done
        };
        // The read with the longest value that extends the current state.
        let mut last: Option<usize> = None;
        for look in timeline.places(at.front).map(|place| timeline.under_way(place) as usize) {
            let Some(resets) = self.resets[look].as_ref().filter(|_| !at.has(timeline.bit[look])) else {
                continue;
            };
            if resets.iter().any(is_to_come) || at.outer.is_some_and(|outer| model.leads_to(outer, look)) {
                continue;
            }
            if !model.leads_to(at.state, look) {
                return false;
            }
            match last {
                Some(other) if model.sees_before(look, other) => {}
                Some(other) if !model.sees_before(other, look) => return false,
                _ => last = Some(look),
            }
        }
        true
    }
}
