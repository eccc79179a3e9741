//! The weight of the heaviest of very many things, in constant memory: the row that is locked longest, the key that is asked most.
//!
//! Things share a few counters. Each counter belongs to the thing that outweighs all others there (the majority vote of Boyer and
//! Moore, with weights). A thing with more than a sixtieth of all weight is found; the answer is never too high.

/// A prime, so that things with a stride between their numbers are spread.
const COUNTERS: usize = 61;

#[derive(Clone, Copy, Default)]
struct Counter {
    thing: u32,
    /// Its weight less that of the others, and its own, since it took the counter.
    lead: u64,
    weight: u64,
}

/// Weights by the numbers of things.
#[derive(Clone, Default)]
pub struct Heaviest {
    counters: Vec<Counter>,
    most: u64,
    total: u64,
}

impl Heaviest {
    #[inline]
    pub fn add(&mut self, thing: u32, weight: u64) {
        if self.counters.is_empty() {
            self.counters = vec![Counter::default(); COUNTERS];
        }
        self.total += weight;
        let counter = &mut self.counters[thing as usize % COUNTERS];
        if counter.thing == thing {
            counter.lead += weight;
            counter.weight += weight;
        } else if counter.lead >= weight {
            counter.lead -= weight;
        } else {
            *counter = Counter { thing, lead: weight - counter.lead, weight };
        }
        self.most = self.most.max(counter.weight);
    }

    /// The weight of the heaviest thing.
    pub fn most(&self) -> u64 {
        self.most
    }

    /// The weight of all things.
    pub fn total(&self) -> u64 {
        self.total
    }
}
