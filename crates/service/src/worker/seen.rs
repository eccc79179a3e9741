//! Deduplication: a bounded set of a partition's most recent view ids. When the set is full, the oldest id is
//! forgotten.

use faultline_workload::operation::OperationId;
use std::collections::{BTreeSet, VecDeque};
use std::rc::Rc;

#[derive(Clone, Default)]
pub struct Seen {
    capacity: usize,
    /// The remembered event ids, shared copy-on-write with clones of the simulation.
    ids: Rc<Ids>,
}

#[derive(Clone, Default)]
struct Ids {
    oldest_first: VecDeque<u64>,
    sorted: BTreeSet<u64>,
}

impl Seen {
    /// Creates the deduplication set from a checkpoint's event ids. With a capacity of zero, every event
    /// counts as new.
    pub fn new(capacity: usize, oldest_first: &[u64]) -> Seen {
        let ids = oldest_first.iter().copied();
        Seen { capacity, ids: Rc::new(Ids { oldest_first: ids.clone().collect(), sorted: ids.collect() }) }
    }

    pub fn oldest_first(&self) -> Vec<u64> {
        self.ids.oldest_first.iter().copied().collect()
    }

    /// Records an event's id. Returns false if the event is a duplicate.
    pub fn is_new(&mut self, id: OperationId) -> bool {
        if self.capacity == 0 {
            return true;
        }
        let Ids { oldest_first, sorted } = Rc::make_mut(&mut self.ids);
        if !sorted.insert(id.0) {
            return false;
        }
        oldest_first.push_back(id.0);
        if oldest_first.len() > self.capacity {
            oldest_first.pop_front().map(|oldest| sorted.remove(&oldest));
        }
        true
    }
}
