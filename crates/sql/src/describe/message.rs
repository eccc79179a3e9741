//! Labels and payload descriptions for the messages of a SQL cluster.

use super::server::watched_key;
use crate::binlog::Entry;
use crate::message::SqlMessage;
use crate::mysql::MySql;
use crate::tables::Tables;
use faultline_describe::DescribeMessage;
use faultline_describe::consensus::{RaftSummary, says};
use faultline_describe::message::{Ends, Label};
use faultline_describe::payload::{Purpose, Reading, RowPayload};
use faultline_describe::trace::{Tracer, WRITES_MAX};
use faultline_workload::holding::Value;
use faultline_workload::operation::OperationId;
use faultline_workload::transaction::TransactionId;

impl DescribeMessage for SqlMessage {
    type Node = MySql;

    fn label(&self) -> Option<Label> {
        Some(match self {
            SqlMessage::Ping { .. } => Label::Ping,
            SqlMessage::Pong(_) => Label::Alive,
            SqlMessage::Hold { .. } => Label::Hold,
            SqlMessage::Held { .. } => Label::Held,
            SqlMessage::Promote { .. } => Label::Promote,
            SqlMessage::Promoted { .. } => Label::Promoted,
            SqlMessage::Shard { .. } => Label::ShardEntry,
            SqlMessage::LeaseRequest { .. } => Label::LeaseRequest,
            SqlMessage::LeaseGranted { .. } => Label::LeaseGranted,
            SqlMessage::Replicate { .. } | SqlMessage::Batch { .. } => Label::Replicate,
            SqlMessage::Acknowledge { .. } => Label::Acknowledge,
            SqlMessage::SourceAlive { .. } => Label::SourceAlive,
            SqlMessage::Agreement(message) => Label::of_raft(message, Label::Propose),
            SqlMessage::Raft(message) => Label::of_raft(message, Label::Replicate),
            SqlMessage::Leader { .. } => Label::Leader,
            _ => return None,
        })
    }

    fn operations(&self, _ends: Ends<MySql>, tracer: &mut Tracer) -> Vec<OperationId> {
        let written = |entries: &[Entry]| {
            entries
                .iter()
                .flat_map(Entry::rows)
                .map(|(_, cell)| OperationId(cell.content.value))
                .take(WRITES_MAX)
                .collect()
        };
        match self {
            SqlMessage::Query { request, .. } | SqlMessage::Execute { request, .. } => {
                tracer.request(request)
            }
            SqlMessage::QueryReply { response, .. }
            | SqlMessage::ExecuteReply { response, .. }
            | SqlMessage::Rows { response, .. } => tracer.response(response.id),
            SqlMessage::Statement(routed) => tracer.request(&routed.request),
            SqlMessage::Answer { response, .. } => tracer.response(response.id),
            SqlMessage::Replicate { entry, .. } => written(std::slice::from_ref(entry)),
            SqlMessage::Batch { entries, .. } => written(entries),
            SqlMessage::Raft(message) => written(message.entries()),
            _ => Vec::new(),
        }
    }

    fn payload(&self, ends: Ends<MySql>, reading: Reading) -> Option<RowPayload> {
        match self {
            SqlMessage::Query { request, .. } | SqlMessage::Execute { request, .. } => {
                reading.request(request)
            }
            SqlMessage::QueryReply { response, .. } | SqlMessage::ExecuteReply { response, .. } => {
                reading.response(ends.from, response)
            }
            SqlMessage::Rows { response, rows, .. } => {
                reading.rows(ends.from, response, rows.iter().map(|row| (row.value, row.number)))
            }
            SqlMessage::Statement(routed) => reading.request(&routed.request),
            SqlMessage::Answer { response, answer, .. } => {
                reading.result(ends.from, response, answer.rows_returned())
            }
            SqlMessage::Inquire { transaction, .. } => {
                in_doubt(reading, Purpose::Inquire, ends.sender?, *transaction)
            }
            SqlMessage::Verdict { transaction, commits } => {
                in_doubt(reading, Purpose::Verdict { commits: *commits }, ends.receiver?, *transaction)
            }
            SqlMessage::Replicate { entry, .. } => writes(reading, Purpose::Replicate, [entry]),
            SqlMessage::Batch { entries, .. } => writes(reading, Purpose::Replicate, entries.iter()),
            SqlMessage::Replay { entries: Some(entries), .. } => {
                writes(reading, Purpose::Sync, entries.iter())
            }
            SqlMessage::Raft(message) => writes(reading, Purpose::Replicate, message.entries())
                .or_else(|| consensus(reading, ends, message)),
            SqlMessage::Acknowledge { sequence, .. } => {
                let waiting = ends.receiver?.pending().filter(|entry| entry.sequence() <= *sequence);
                writes(reading, Purpose::Acknowledge, waiting).map(RowPayload::without_values)
            }
            _ => None,
        }
    }
}

/// Describes, for display, the writes in `entries` to the first row being watched. Writes that load the
/// initial data are ignored.
fn writes<'e>(
    reading: Reading,
    purpose: Purpose,
    entries: impl IntoIterator<Item = &'e Entry>,
) -> Option<RowPayload> {
    let rows = entries.into_iter().flat_map(|entry| {
        let prepared = entry.transaction.iter().filter(|logged| !logged.stage.commits());
        entry.rows().chain(prepared.flat_map(|logged| logged.rows.iter().copied()))
    });
    let written = rows.filter(|(_, cell)| cell.content.value != 0);
    reading.carried(
        purpose,
        written.filter_map(|(key, cell)| {
            Some(((reading.client_key)(key)?, Value::of(&cell.content, reading.watch.is_tally)?))
        }),
    )
}

/// Describes, for display, an inquiry about a prepared transaction or its answer, in terms of the first
/// watched row that `shard` has prepared.
fn in_doubt(reading: Reading, purpose: Purpose, shard: &MySql, id: TransactionId) -> Option<RowPayload> {
    let part = shard.prepared().iter().find(|part| part.id == id)?;
    let (key, _) = part.rows.iter().find(|(key, _)| reading.watch.focus.has_key(*key))?;
    Some(RowPayload {
        purpose,
        key: *key,
        operation: Some(OperationId(id.0)),
        values: Vec::new(),
        ballot: None,
    })
}

/// Describes, for display, a Raft message that carries no write to the rows being watched.
fn consensus(
    reading: Reading,
    ends: Ends<MySql>,
    message: &faultline_raft::Message<Tables>,
) -> Option<RowPayload> {
    let (sender, receiver, focus) = (ends.sender?, ends.receiver?, reading.watch.focus);
    let key = watched_key(sender, reading.watch)?;
    let mut reads = sender.unconfirmed().chain(receiver.unconfirmed());
    let read = reads.find(|(_, read)| focus.has_key(read.key) && focus.has_operation(read.id.trunk()));
    let index = sender.servers().iter().position(|node| *node == ends.from)?;
    let says = says(message, (receiver.raft(), index), read.map(|(since, _)| since), reading.watch)?;
    let read =
        read.filter(|_| matches!(says, RaftSummary::Confirm | RaftSummary::Confirmed)).map(|(_, read)| read);
    let (key, operation) = (read.map_or(key, |read| read.key), read.map(|read| read.id));
    Some(RowPayload { purpose: Purpose::Raft(says), key, operation, values: Vec::new(), ballot: None })
}
