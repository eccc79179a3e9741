//! The real-time order of a history's operations: which are in flight at each response.
//!
//! Responses are numbered in time order. Such a completion index is called a *front*.
//!
//! ```text
//! a  ├──────────┤            ends first: front 0. Anything invoked by then can come next: a, b, c.
//! b    ├─────────────┤       front 1: of b, c and d one comes next, if c has not been taken already.
//! c       ├──────────────┤
//! d              ├───────────┤
//! e        ├───────────────── …  open: its outcome is unknown, so it can come at any time, or never.
//! ```

use std::collections::BTreeMap;

/// An operation's invocation and response times, on a clock shared by the whole history. Intervals that touch
/// count as concurrent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Interval {
    pub invoked: u64,
    /// The response time, or `None` if the outcome is unknown and the operation stays open forever.
    pub returned: Option<u64>,
}

/// A class of operations whose bits are adjacent in the search's bit set of linearized operations.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Group {
    Others,
    Looks,
    Resets,
    /// Operations that never complete, whatever their effect.
    Open,
}

/// The operations of one history, indexed by the order of their responses.
pub struct Timeline {
    /// The completed operations in completion order. An index into this list is called a *front*.
    pub ended: Vec<u32>,
    /// For each completion, the number of operations invoked by then.
    pub horizon: Vec<u32>,
    /// For each operation, the index of the first completion at which it is in flight.
    pub begun: Vec<u32>,
    /// For each operation, its index in invocation order.
    pub invoked: Vec<u32>,
    /// For each operation, its bit in the search's bit set of linearized operations. Bits of completed
    /// operations are reused.
    pub bit: Vec<u32>,
    /// Number of bit-set words for each [`Group`], in variant order.
    pub words: [usize; 4],
    /// The never-completed operations, in invocation order.
    pub open: Vec<u32>,
    /// The never-completed operations grouped by equivalence class, each class in invocation order and with
    /// consecutive bits.
    pub kinds: Vec<Vec<u32>>,
    /// For each operation, its index in completion order, or [`NEVER`] if it never completes.
    pub front: Vec<u32>,
    /// The operations in flight at each completion, concatenated. `under_way_from` has the start offset for
    /// each completion.
    under_way: Vec<u32>,
    under_way_from: Vec<u32>,
}

/// The completion index of an operation that never completes.
pub const NEVER: u32 = u32::MAX;

/// Maximum number of entries in [`Timeline::under_way`], which is 128 MB.
const UNDER_WAY_MAX: usize = 1 << 25;

impl Timeline {
    /// Builds the timeline of `operations`, which are indexes into `intervals`. `alike` gives their
    /// equivalence classes. Returns `None` if too many operations are concurrent.
    pub fn new(
        intervals: &[Interval],
        operations: &[u32],
        group: impl Fn(u32) -> Group,
        alike: impl Fn(u32) -> u32,
    ) -> Option<Timeline> {
        let of = |operation: u32| intervals[operation as usize];
        let mut asked = operations.to_vec();
        asked.sort_by_key(|operation| of(*operation).invoked);
        let mut ended: Vec<u32> =
            asked.iter().copied().filter(|operation| of(*operation).returned.is_some()).collect();
        ended.sort_by_key(|operation| of(*operation).returned);
        let open: Vec<u32> =
            asked.iter().copied().filter(|operation| of(*operation).returned.is_none()).collect();
        let mut kinds: BTreeMap<u32, Vec<u32>> = BTreeMap::new();
        open.iter().for_each(|operation| kinds.entry(alike(*operation)).or_default().push(*operation));
        let mut timeline = Timeline {
            kinds: kinds.into_values().collect(),
            front: vec![NEVER; intervals.len()],
            begun: vec![0; intervals.len()],
            horizon: Vec::with_capacity(ended.len()),
            invoked: vec![0; intervals.len()],
            bit: vec![0; intervals.len()],
            words: [0; 4],
            open,
            under_way: Vec::new(),
            under_way_from: vec![0],
            ended,
        };
        for (front, operation) in timeline.ended.iter().enumerate() {
            timeline.front[*operation as usize] = front as u32;
        }
        let mut bits = timeline.sweep(intervals, &asked, &group)?;
        for operation in timeline.kinds.iter().flatten() {
            timeline.bit[*operation as usize] = bits[Group::Open as usize];
            bits[Group::Open as usize] += 1;
        }
        timeline.words = bits.map(|bits| bits.div_ceil(64) as usize);
        let begins = |group: usize| timeline.words[..group].iter().sum::<usize>() as u32 * 64;
        let begins = [0, 1, 2, 3].map(begins);
        for operation in timeline.ended.iter().chain(&timeline.open) {
            let is_open = intervals[*operation as usize].returned.is_none();
            let group = if is_open { Group::Open } else { group(*operation) };
            timeline.bit[*operation as usize] += begins[group as usize];
        }
        Some(timeline)
    }

    /// Scans the history once, recording the in-flight operations at each completion. Returns the number of
    /// bits that each group needs.
    fn sweep(
        &mut self,
        intervals: &[Interval],
        asked: &[u32],
        group: impl Fn(u32) -> Group,
    ) -> Option<[u32; 4]> {
        let mut now: Vec<u32> = Vec::new();
        let (mut bits, mut free) = ([0; 4], [const { Vec::new() }; 4]);
        let mut next = 0;
        for front in 0..self.ended.len() {
            let over = self.ended[front];
            let returned = intervals[over as usize].returned;
            while let Some(operation) = asked.get(next).copied()
                && Some(intervals[operation as usize].invoked) <= returned
            {
                self.invoked[operation as usize] = next as u32;
                self.begun[operation as usize] = front as u32;
                next += 1;
                let its_front = self.front[operation as usize];
                if its_front != NEVER {
                    let place = now.partition_point(|other| *other < its_front);
                    now.insert(place, its_front);
                    let group = group(operation) as usize;
                    self.bit[operation as usize] = free[group].pop().unwrap_or_else(|| {
                        bits[group] += 1;
                        bits[group] - 1
                    });
                }
            }
            self.horizon.push(next as u32);
            if self.under_way.len() + now.len() > UNDER_WAY_MAX {
                return None;
            }
            self.under_way.extend(now.iter().map(|front| self.ended[*front as usize]));
            self.under_way_from.push(self.under_way.len() as u32);
            let first = now.remove(0);
            assert_eq!(first as usize, front, "what ends now is under way");
            free[group(over) as usize].push(self.bit[over as usize]);
        }
        for (place, operation) in asked.iter().enumerate().skip(next) {
            self.invoked[*operation as usize] = place as u32;
        }
        Some(bits)
    }

    /// Returns the index range in [`Timeline::under_way`] of the operations in flight at a completion. The
    /// completing operation comes first.
    #[inline]
    pub fn places(&self, front: u32) -> std::ops::Range<usize> {
        self.under_way_from[front as usize] as usize..self.under_way_from[front as usize + 1] as usize
    }

    #[inline]
    pub fn under_way(&self, place: usize) -> u32 {
        self.under_way[place]
    }
}
