//! Counts the writes that a replaced primary commits for a caller other than a waiting client: as the second
//! store of a dual write, for a connector, or for workers.

use crate::survey::Survey;
use std::collections::BTreeMap;
use std::rc::Rc;

#[derive(Clone, Default)]
pub(crate) struct DeposedCommits {
    /// By store and shard: the sorted ids of the writes that were under way at the latest promotion. A former
    /// primary may still finish these.
    under_way: BTreeMap<(usize, u16), Rc<[u64]>>,
    /// The number of commits, by store.
    pub counts: BTreeMap<usize, u64>,
}

impl DeposedCommits {
    /// Records that a shard's primary is replaced. `survey` has the writes that nodes and messages hold now.
    pub fn replace(&mut self, store: usize, shard: u16, survey: &Survey) {
        let moving = survey.all().iter().filter(|found| !found.is_at_rest() || found.place == 0);
        let mut ids: Vec<u64> = moving.map(|found| found.id()).collect();
        ids.sort_unstable();
        ids.dedup();
        self.under_way.insert((store, shard), ids.into());
    }

    /// Records that a former primary of a shard has committed a write.
    pub fn commit(&mut self, store: usize, shard: u16, id: u64) {
        if self.under_way.get(&(store, shard)).is_some_and(|ids| ids.binary_search(&id).is_err()) {
            *self.counts.entry(store).or_default() += 1;
        }
    }
}
