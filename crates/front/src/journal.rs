//! The on-disk journal of a queue, a search index, a memory store or a connector.

use faultline_workload::operation::{Cell, KeyId, Request};
use std::collections::BTreeMap;
use std::rc::Rc;

#[derive(Clone)]
pub enum JournalRecord {
    /// Stores a queue message or an index's translog write under its number. `None` deletes the entry.
    Message(u64, Option<Request>),
    /// Moves the queue message with this number to the dead letters.
    DeadLetter(u64),
    Row(KeyId, Cell),
    /// Replaces all stored rows.
    Snapshot(Rc<[(KeyId, Cell)]>),
    /// A shard number, and the binlog version up to which a connector has read that shard.
    Position(u16, u64),
    /// A memory store node's role, and the epoch of its last takeover.
    Role {
        is_primary: bool,
        epoch: u64,
    },
}

#[derive(Clone, Default)]
pub struct Journal {
    pub messages: BTreeMap<u64, Request>,
    pub dead_letters: u64,
    pub rows: BTreeMap<KeyId, Cell>,
    pub positions: BTreeMap<u16, u64>,
    /// Whether the memory store node is primary, and its epoch. `None` until its role first changes.
    pub role: Option<(bool, u64)>,
}

impl Journal {
    /// Returns the journal on a disk, or an empty journal if nothing has been written.
    pub(crate) fn on(disk: &dyn std::any::Any) -> &Journal {
        static EMPTY: Journal = Journal::EMPTY;
        disk.downcast_ref().unwrap_or(&EMPTY)
    }

    pub const EMPTY: Journal = Journal {
        messages: BTreeMap::new(),
        dead_letters: 0,
        rows: BTreeMap::new(),
        positions: BTreeMap::new(),
        role: None,
    };

    pub fn apply(&mut self, record: JournalRecord) {
        match record {
            JournalRecord::Message(number, Some(event)) => drop(self.messages.insert(number, event)),
            JournalRecord::Message(number, None) => drop(self.messages.remove(&number)),
            JournalRecord::DeadLetter(number) => {
                self.dead_letters += u64::from(self.messages.remove(&number).is_some())
            }
            JournalRecord::Row(key, cell) => drop(self.rows.insert(key, cell)),
            JournalRecord::Snapshot(rows) => self.rows = rows.iter().copied().collect(),
            JournalRecord::Position(shard, version) => drop(self.positions.insert(shard, version)),
            JournalRecord::Role { is_primary, epoch } => self.role = Some((is_primary, epoch)),
        }
    }
}
