//! The latest views of a partition, by which a worker recognises duplicates. When it is full, the oldest one is forgotten.

use faultline_workload::operation::OperationId;
use std::collections::{BTreeSet, VecDeque};
use std::rc::Rc;

#[derive(Clone, Default)]
pub struct Seen {
    capacity: usize,
    /// Shared with copies of the run until it changes.
    ids: Rc<Ids>,
}

#[derive(Clone, Default)]
struct Ids {
    oldest_first: VecDeque<u64>,
    sorted: BTreeSet<u64>,
}

impl Seen {
    /// Starts with the views that a checkpoint has. With a capacity of zero, every view is new.
    pub fn new(capacity: usize, oldest_first: &[u64]) -> Seen {
        let ids = oldest_first.iter().copied();
        Seen { capacity, ids: Rc::new(Ids { oldest_first: ids.clone().collect(), sorted: ids.collect() }) }
    }

    pub fn oldest_first(&self) -> Vec<u64> {
        self.ids.oldest_first.iter().copied().collect()
    }

    /// Remembers a view. Returns false if it was known.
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
