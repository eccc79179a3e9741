//! Connects a server's Raft to its clock, network and disk.

use crate::binlog::{Change, Entry, Position};
use crate::event::{SqlHost, SqlToken};
use crate::message::SqlMessage;
use crate::mysql::BINLOG;
use crate::record::{MySqlRecord, SqlRecord};
use crate::tables::Tables;
use faultline_engine::{Context, NodeId, SimDuration, SimTime};
use faultline_raft::{Host, Message, Raft, Record, Synced};
use faultline_workload::operation::Cell;

pub(super) struct OnServer<'a, 'c, P: SqlHost> {
    pub servers: &'a [NodeId],
    pub ctx: &'a mut Context<'c, P>,
}

pub(super) fn on_disk(record: Record<Tables>) -> SqlRecord {
    SqlRecord::MySql(MySqlRecord::Raft(Box::new(record)))
}

impl<P: SqlHost> Host<Tables> for OnServer<'_, '_, P> {
    fn now(&self) -> SimTime {
        self.ctx.clock()
    }

    fn draw(&mut self) -> f64 {
        self.ctx.random().unit()
    }

    fn send(&mut self, to: usize, message: Message<Tables>) {
        self.ctx.send(self.servers[to], SqlMessage::Raft(message));
    }

    fn send_backlog(&mut self, to: usize) -> SimDuration {
        self.ctx.send_backlog(self.servers[to])
    }

    /// Appends a Raft record to the relay log's file, so that no entry is applied on disk before Raft has
    /// stored it.
    fn write(&mut self, record: Record<Tables>) {
        self.ctx.disk_append_to(BINLOG, on_disk(record));
    }

    fn sync(&mut self, synced: Synced) {
        self.ctx.disk_sync_file(BINLOG, SqlToken::Raft(synced));
    }

    fn elected(&mut self, raft: &Raft<Tables>) -> Entry {
        let position = Position { epoch: raft.term(), sequence: raft.term_start() };
        Entry::new(position, 0, Change::Nothing, Cell::default(), self.ctx.local_time())
    }
}
