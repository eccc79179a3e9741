//! What a shard proxy holds: queries that are under way, and cached rows.

use super::ShardProxy;
use faultline_engine::SimTime;
use faultline_workload::holding::{Custody, Held, Holder, Inspection, Keeping, Medium, Visit, visit_writes};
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
            self.executing.iter().chain(queued).map(|asked| &asked.request),
            Custody::InTransit,
            visit,
        );
    }

    fn show(&self, at: &mut Inspection) -> bool {
        if !at.stored_as.is_empty()
            && !at.is_tally
            && let Some(cell) = self.cache.peek(at.key, at.now)
        {
            at.content(&cell.content, Keeping::Cached);
        }
        false
    }
}
