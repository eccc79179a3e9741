//! Which configuration is tried next.
//!
//! Depth first finds the end soon if every wrong turn shows at once. Where it does not, everything that can be
//! done late is tried again and again for the sake of one step that was wrong early. A search that has not come
//! to an end that way goes on in rounds: at each front the best few are tried, then the best few at the next
//! one, and what is left over waits for the next round, which tries twice as many (a beam search that leaves
//! nothing out; Zhou and Hansen, "Beam-stack search", ICAPS 2005).
//!
//! ```text
//! front     0    1    2    3    4    5
//! round 1   x ─► x ─► x ─► nothing is left to be tried
//! round 2   xx ► xx ► xx ► x ─► xx ► xx … the end
//! ```

use std::cmp::Reverse;
use std::collections::BinaryHeap;

/// Configurations to be tried.
pub struct Agenda {
    /// Whether the latest is next, or the best of this round.
    pub is_deep: bool,
    /// The latest last. Nothing is taken from here once there are rounds.
    stack: Vec<u32>,
    /// The same by their fronts, the most likely first, and of equal ones the latest.
    fronts: Vec<BinaryHeap<(Reverse<i32>, u32)>>,
    /// By configuration.
    is_tried: Vec<bool>,
    count: usize,
    /// Where this round is, how many it has tried there, and how many it may.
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

    /// Puts in the next configuration; they are numbered from 0. `unlikely`: how unlikely it leads to the end.
    pub fn put(&mut self, front: u32, unlikely: i32, number: u32) {
        self.stack.push(number);
        self.fronts[front as usize].push((Reverse(unlikely), number));
        self.is_tried.push(false);
        self.count += 1;
    }

    pub fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// Bytes that are taken, with the room that lists keep for more.
    pub fn bytes(&self) -> usize {
        2 * self.is_tried.len() * (size_of::<(Reverse<i32>, u32)>() + size_of::<u32>() + size_of::<bool>())
    }

    /// The next one of this round, or of one after it. There is one that was not tried.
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
