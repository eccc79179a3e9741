//! When operations were under way: who can come before whom.
//!
//! ```text
//! a  ├──────────┤            ends first: front 0. Whatever was asked for before that can come next: a, b, c.
//! b    ├─────────────┤       front 1: of b, c and d one comes next, if c has not been taken already.
//! c       ├──────────────┤
//! d              ├───────────┤
//! e        ├───────────────── …  open: nobody knows whether it was done; it can come at any time, or never.
//! ```

use std::collections::BTreeMap;

/// When an operation was asked for and when its answer came, on any clock that all of a history share.
/// Operations that touch in a single moment count as concurrent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Interval {
    pub invoked: u64,
    /// None if nobody knows what came of it: it is open to the end.
    pub returned: Option<u64>,
}

/// Operations whose bits stand together in a set.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Group {
    Others,
    Looks,
    Resets,
    /// Those that stay open, whatever they do.
    Open,
}

/// The operations of one history, by the moments at which answers came.
pub struct Timeline {
    /// Those that were answered, by when; the place is the *front* at which each has to be done.
    pub ended: Vec<u32>,
    /// By front: how many operations had been asked for by then.
    pub horizon: Vec<u32>,
    /// By operation: the first front at which it is under way.
    pub begun: Vec<u32>,
    /// By operation: how many had been asked for before.
    pub invoked: Vec<u32>,
    /// By operation: its bit in a set. Bits of operations that are over are used again.
    pub bit: Vec<u32>,
    /// Words of a set for each [`Group`], in their order.
    pub words: [usize; 4],
    /// Those that stay open, by when they were asked for.
    pub open: Vec<u32>,
    /// The same by what they do, and in each kind by when they were asked for; their bits follow each other.
    pub kinds: Vec<Vec<u32>>,
    /// By operation: the front at which it ends; [`NEVER`] if it stays open.
    pub front: Vec<u32>,
    /// Operations under way at each front, by when they end; those of a front begin here.
    under_way: Vec<u32>,
    under_way_from: Vec<u32>,
}

/// The front of what stays open.
pub const NEVER: u32 = u32::MAX;

/// Entries of [`Timeline::under_way`] at most: 128 MB.
const UNDER_WAY_MAX: usize = 1 << 25;

impl Timeline {
    /// Of these operations, which are places in `intervals`; those do the same that are `alike`. None if too much
    /// was under way at once.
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

    /// Goes through the history once, with what is under way at each moment. Returns how many bits each group
    /// takes.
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

    /// Places in [`Timeline::under_way`] of what is under way when the operation of a front ends, itself
    /// first.
    #[inline]
    pub fn places(&self, front: u32) -> std::ops::Range<usize> {
        self.under_way_from[front as usize] as usize..self.under_way_from[front as usize + 1] as usize
    }

    #[inline]
    pub fn under_way(&self, place: usize) -> u32 {
        self.under_way[place]
    }
}
