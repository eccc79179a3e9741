//! The writes that a shard proxy holds: queries in flight, and cached rows.

use super::ShardProxy;
use faultline_engine::SimTime;
use faultline_workload::holding::{
    Custody, Held, Holder, Inspection, Medium, StorageState, Visit, visit_writes,
};
use faultline_workload::operation::KeyId;

impl Holder for ShardProxy {
    type Disk = ();

    fn row(&self, _medium: Medium<()>, key: KeyId, visit: Visit) {
        if let Some(cell) = self.cache.peek(key, SimTime::ZERO) {
            visit(Held::new(key, cell.content, Custody::Cached));
        }
    }

    fn pending(&self, _medium: Medium<()>, visit: Visit) {
        let queued = self.backends.iter().flat_map(|backend| backend.pool.queued());
        visit_writes(
            self.executing.iter().chain(queued).map(|query| &query.request),
            Custody::InTransit,
            visit,
        );
    }

    fn show(&self, at: &mut Inspection) -> bool {
        if !at.stored_as.is_empty()
            && !at.is_tally
            && let Some(cell) = self.cache.peek(at.key, at.now)
        {
            at.content(&cell.content, StorageState::Cached);
        }
        false
    }
}
