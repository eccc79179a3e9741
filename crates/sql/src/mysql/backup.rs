//! The server's side of taking backups.

use super::MySql;
use crate::binlog::{Position, is_prefix};
use crate::event::SqlHost;
use crate::message::SqlMessage;
use faultline_engine::{Context, NodeId};

/// Maximum number of transactions in one reply to the backup store.
const BACKUP_ENTRIES: u64 = 4_096;

impl MySql {
    /// Sends the backup store the transactions after `after`, or offers a snapshot if the binlog cannot
    /// supply them.
    pub fn on_backup_pull<P: SqlHost>(
        &mut self,
        store: NodeId,
        after: Option<Position>,
        ctx: &mut Context<P>,
    ) {
        if self.is_recovering() || self.is_restoring() || self.is_diverged() || self.epochs.is_empty() {
            return;
        }
        let end = self.executed;
        // A store that is ahead of this server was filled by another server.
        let is_ahead = |after: Position| after > end;
        let follows = |after: Position| {
            is_prefix(after, &self.epochs, end.sequence) && after.sequence + 1 >= self.log.first()
        };
        match after {
            Some(after) if is_ahead(after) || follows(after) => {
                let upto = end.sequence.min(after.sequence + BACKUP_ENTRIES);
                // Empty if the store is ahead.
                let entries = self.logged_between(after.sequence + 1, if is_ahead(after) { 0 } else { upto });
                ctx.send(store, SqlMessage::BackupEntries { entries, end: end.sequence });
            }
            _ => {
                let offer = SqlMessage::SnapshotOffer {
                    position: end,
                    taken: ctx.local_time(),
                    epochs: self.epochs.as_slice().into(),
                    outline: self.tables.outline(),
                };
                self.backup = Some(self.tables.clone());
                ctx.send(store, offer);
            }
        }
    }
}
