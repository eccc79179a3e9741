//! Chooses which configuration the linearizability search expands next.
//!
//! Depth-first search finishes quickly if wrong choices fail at once. Otherwise it retries all later choices
//! again and again because of one early mistake. A search that has not finished depth-first therefore
//! continues in rounds. Each round expands the best few configurations at each front in turn and defers the
//! rest to the next round, which is twice as wide. This is a complete beam search (Zhou and Hansen,
//! "Beam-stack search", ICAPS 2005).
//!
//! ```text
//! front     0    1    2    3    4    5
//! round 1   x ─► x ─► x ─► nothing is left to be tried
//! round 2   xx ► xx ► xx ► x ─► xx ► xx … the end
//! ```

use std::cmp::Reverse;
use std::collections::BinaryHeap;

/// The queue of states that the linearizability search has yet to expand.
pub struct Agenda {
    /// Whether the search is depth-first. Otherwise it is a beam search in rounds.
    pub is_deep: bool,
    /// Unexpanded states of the depth-first search, newest last. Unused once the beam search starts.
    stack: Vec<u32>,
    /// Unexpanded search states, grouped by their first unlinearized operation: most promising first, and
    /// newest first among ties.
    fronts: Vec<BinaryHeap<(Reverse<i32>, u32)>>,
    /// For each search state, whether it has been expanded.
    is_tried: Vec<bool>,
    count: usize,
    /// The beam search's position in the history (a completion index), the number of states expanded there,
    /// and the beam width.
    front: usize,
    tried: usize,
    width: usize,
}

impl Agenda {
    pub fn new(fronts: usize) -> Agenda {
        Agenda {
            is_deep: true,
            stack: Vec::new(),
            fronts: vec![BinaryHeap::new(); fronts],
            is_tried: Vec::new(),
            count: 0,
            front: 0,
            tried: 0,
            width: 1,
        }
    }

    /// Enqueues a search state. States are numbered from 0, and one with a lower `unlikely` score is expanded
    /// sooner.
    pub fn put(&mut self, front: u32, unlikely: i32, number: u32) {
        self.stack.push(number);
        self.fronts[front as usize].push((Reverse(unlikely), number));
        self.is_tried.push(false);
        self.count += 1;
    }

    pub fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// Returns the memory used in bytes, including spare vector capacity.
    pub fn bytes(&self) -> usize {
        2 * self.is_tried.len() * (size_of::<(Reverse<i32>, u32)>() + size_of::<u32>() + size_of::<bool>())
    }

    /// Returns the next state for the beam search to expand. At least one must be pending.
    fn next_in_round(&mut self) -> u32 {
        loop {
            if self.tried < self.width
                && let Some((_, number)) = self.fronts[self.front].pop()
            {
                if self.is_tried[number as usize] {
                    continue;
                }
                self.tried += 1;
                return number;
            }
            (self.front, self.tried) = (self.front + 1, 0);
            if self.front == self.fronts.len() {
                (self.front, self.width) = (0, self.width * 2);
            }
        }
    }
}

impl Iterator for Agenda {
    type Item = u32;

    fn next(&mut self) -> Option<u32> {
        if self.is_empty() {
            return None;
        }
        let number = if self.is_deep { self.stack.pop()? } else { self.next_in_round() };
        self.is_tried[number as usize] = true;
        self.count -= 1;
        Some(number)
    }
}
