//! The batchlog of statements. It works as that of [other batches](crate::ring_node::batch), and holds cells.

use super::{Phase, send};
use crate::cell_message::{CellMessage, StatementNumber};
use crate::commit_log::{Content, RingRecord};
use crate::message::RingHost;
use crate::ring_node::RingNode;
use crate::ring_node::batch::REPLAY_AFTER;
use crate::timer::RingTimer;
use faultline_cells::fragment::Fragment;
use faultline_cells::statement::{Clock, wall_clock_us};
use faultline_engine::{Context, NodeId};
use faultline_workload::operation::{OperationId, Outcome};

impl RingNode {
    pub(super) fn log_batch<P: RingHost>(&mut self, statement: StatementNumber, ctx: &mut Context<P>) {
        let keepers = self.batchlog_keepers(self.settings.keys.schema_key(), ctx);
        let Some(running) = self.statements.running.get_mut(&statement) else { return };
        for keeper in &keepers {
            let (id, update) = (running.id, running.effect.update.clone());
            send(*keeper, CellMessage::StoreBatch { statement, id, update }, ctx);
        }
        (running.phase, running.awaited, running.may_have_written) = (Phase::Logging, keepers.len(), true);
        running.keepers = keepers;
    }

    pub(super) fn on_store_cell_batch<P: RingHost>(
        &mut self,
        (coordinator, statement): (NodeId, StatementNumber),
        id: OperationId,
        update: Fragment,
        ctx: &mut Context<P>,
    ) {
        let content = Content::CellBatch { id, update: Some(Box::new(update.clone())) };
        ctx.disk_append(RingRecord { key: 0, content });
        self.keep_cell_batch(id, update, ctx);
        self.send_when_synced(coordinator, CellMessage::Done { statement, outcome: Outcome::Ok }, ctx);
    }

    pub(super) fn keep_cell_batch<P: RingHost>(
        &mut self,
        id: OperationId,
        update: Fragment,
        ctx: &mut Context<P>,
    ) {
        self.statements.batchlog.insert(id, update);
        ctx.set_timer(REPLAY_AFTER, RingTimer::ReplayCellBatch { batch: id });
    }

    pub(super) fn on_remove_cell_batch<P: RingHost>(&mut self, id: OperationId, ctx: &mut Context<P>) {
        if self.statements.batchlog.remove(&id).is_some() {
            ctx.disk_append(RingRecord { key: 0, content: Content::CellBatch { id, update: None } });
        }
    }

    /// Writes a batch that its coordinator has not removed in time.
    pub(in crate::ring_node) fn replay_cell_batch<P: RingHost>(
        &mut self,
        id: OperationId,
        ctx: &mut Context<P>,
    ) {
        let Some(update) = self.statements.batchlog.get(&id).cloned() else { return };
        ctx.set_timer(REPLAY_AFTER, RingTimer::ReplayCellBatch { batch: id });
        let now_us = wall_clock_us(ctx.local_time());
        let statement = self.open_statement(id, Clock { now_us, timestamp: now_us }, ctx);
        if let Some(running) = self.statements.running.get_mut(&statement) {
            (running.effect.update, running.keepers) = (update, vec![ctx.id()]);
        }
        self.write_effect(statement, ctx);
    }
}
