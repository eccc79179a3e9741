//! Whether those who look can still see what they saw.
//!
//! What was put in place of a state is gone. Whoever saw it and has not looked yet can only have seen it later: when
//! something is put again from which it grows. And of two who wait for the same state to grow, one has to see what
//! the other one's grew from. A search that does not ask goes on for long before it finds out.
//!
//! ```text
//! put 3      ├───┤
//! append 1        ├────────────┤     3, then 1: nothing makes 34 of 31, and 5 is no beginning of it.
//! append 4          ├────┤           3, then 4: 34 is read.
//! read: 34            ├─────────┤
//! put 5                   ├──────┤
//! ```
//!
//! No part of Wing and Gong's algorithm or of Lowe's: it only leaves out what leads nowhere. Whether there are appends
//! enough for what was seen is not asked.

use super::configurations::Configuration;
use super::model::{Model, Role};
use super::timeline::Timeline;

/// What may still be put before each look is over, from which grows what it saw.
pub struct Outlook {
    /// By operation; none if it is no look, or if there are too many to ask.
    resets: Vec<Option<Vec<u32>>>,
}

/// A look for which there are more is not asked about: one of so many will be left.
const RESETS_MAX: usize = 16;
/// Nor is one that comes after so many resets without an answer, for each of them can still come.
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

    /// Whether all who are looking can still see what they saw, as far as this can be told without a search. Adds the
    /// operations that it looks at to `work`.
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
            // A bit is another operation's until its own has begun.
            let is_done = timeline.begun[reset] <= at.front && at.has(timeline.bit[reset]);
            timeline.front[reset] >= at.front && !is_done
        };
        // The one that sees most of what grows from here.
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
