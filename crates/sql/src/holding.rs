//! The writes that messages of a SQL cluster carry.

use crate::binlog::Entry;
use crate::message::SqlMessage;
use faultline_workload::holding::{Carrier, Custody, Held, Visit, visit_writes};

/// Passes the rows that the binlog `entries` store in the table to a visitor. Rows that are only prepared are
/// left out.
pub(crate) fn visit_rows<'e>(entries: impl IntoIterator<Item = &'e Entry>, custody: Custody, visit: Visit) {
    let rows = entries.into_iter().flat_map(Entry::contents).filter(|(_, content)| content.version > 0);
    rows.for_each(|(key, content)| visit(Held::new(key, content, custody)));
}

impl Carrier for SqlMessage {
    fn carried(&self, visit: Visit) {
        match self {
            SqlMessage::Query { request, .. } | SqlMessage::Execute { request, .. } => {
                visit_writes([request], Custody::InTransit, visit);
            }
            SqlMessage::Replicate { entry, .. } => visit_rows([entry], Custody::Replicating, visit),
            SqlMessage::Batch { entries, .. } | SqlMessage::BackupEntries { entries, .. } => {
                visit_rows(entries.iter(), Custody::Replicating, visit);
            }
            SqlMessage::Raft(message) => visit_rows(message.entries(), Custody::Replicating, visit),
            // Copies of whole tables take effect only while their source keeps answering, and then the source holds the rows.
            _ => {}
        }
    }
}
