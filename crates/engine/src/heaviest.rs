//! A heavy-hitter sketch in constant memory, for example to find the most requested key or the longest-locked
//! row.
//!
//! Items share a few counters. Each counter tracks the item that outweighs all others mapped to it (the
//! Boyer–Moore majority vote, with weights). An item with more than a sixtieth of the total weight is found,
//! and the estimate is never too high.

/// Number of counters in the heavy-hitter sketch. A prime, so that item ids with a regular stride spread
/// evenly.
const COUNTERS: usize = 61;

#[derive(Clone, Copy, Default)]
struct Counter {
    item: u32,
    /// The weight of this counter's item minus that of the other items that share the counter, and the item's
    /// own weight. Both count from when it took over the counter.
    lead: u64,
    weight: u64,
}

/// Estimates the largest total weight of any one item, in constant memory. Items are identified by number.
#[derive(Clone, Default)]
pub struct Heaviest {
    counters: Vec<Counter>,
    most: u64,
    total: u64,
}

impl Heaviest {
    #[inline]
    pub fn add(&mut self, item: u32, weight: u64) {
        if self.counters.is_empty() {
            self.counters = vec![Counter::default(); COUNTERS];
        }
        self.total += weight;
        let counter = &mut self.counters[item as usize % COUNTERS];
        if counter.item == item {
            counter.lead += weight;
            counter.weight += weight;
        } else if counter.lead >= weight {
            counter.lead -= weight;
        } else {
            *counter = Counter { item, lead: weight - counter.lead, weight };
        }
        self.most = self.most.max(counter.weight);
    }

    /// Returns the estimated weight of the heaviest item; never an overestimate.
    pub fn most(&self) -> u64 {
        self.most
    }

    /// Returns the total weight of all items.
    pub fn total(&self) -> u64 {
        self.total
    }
}
