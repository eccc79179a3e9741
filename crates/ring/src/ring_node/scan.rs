//! Wide rows: adjacent keys that form one partition, and scans over them.
//!
//! In Cassandra's data model (4.1; "Data definition", partition key and clustering columns), the rows of a
//! partition share a token and replicas, and are stored together in order. A scan within a partition is one
//! read at the read consistency level. Each replica returns all rows of the slice or a digest, the newest
//! version of each row wins, and stale replicas are repaired row by row. A scan over several partitions reads
//! them in parallel, and the coordinator gathers the results (`SELECT … WHERE bucket IN (…)`).
//!
//! ```text
//! scan ─► slice of partition 7: its replicas ─enough─┐
//!      ─► slice of partition 8: its replicas ─enough─┴► rows in order ─► client
//! ```
//!
//! Simplified: the caller knows which partitions a range covers, as with time buckets, and there is no
//! paging.

use super::RingNode;
use super::coordinator::Subrequest;
use super::storage::AskedRows;
use crate::message::RingHost;
use crate::row::Row;
use crate::settings::RingSettings;
use crate::slice::{Slice, stamp};
use crate::timer::RingToken;
use faultline_engine::random::mix;
use faultline_engine::{Context, NodeId, Ticket};
use faultline_workload::operation::{
    Cause, KeyId, OperationId, OperationKind, Outcome, Request, Response, Selected, SelectedRow, Versioned,
};
use faultline_workload::tally::Tally;
use std::rc::Rc;

/// A read of some rows of one partition.
#[derive(Clone)]
pub(super) struct SliceRead {
    /// The number of the scan that this slice read belongs to.
    pub scan: u64,
    pub slice: Slice,
    settings: Rc<RingSettings>,
    /// The slice's rows, merged over all replies so far.
    rows: Vec<Row>,
    /// The full-data replies, each with the sender's replica position.
    answers: Vec<(usize, Rc<Vec<Row>>)>,
    /// Whether the caller wants the rows themselves, instead of only a summary.
    selects: bool,
}

/// A summary of scanned rows: their count, total bytes and a hash of their contents.
#[derive(Clone, Copy, Default)]
struct Summed {
    rows: u64,
    bytes: u32,
    hash: u64,
}

/// The rows or summary read from one partition, to be merged into the result of a scan.
pub(super) struct Part {
    scan: u64,
    summed: Summed,
    rows: Vec<SelectedRow>,
}

/// A range scan that waits for the reads of the partitions that it covers.
#[derive(Clone)]
pub(super) struct Scan {
    client: NodeId,
    id: OperationId,
    /// Number of slice reads that are still outstanding.
    left: u32,
    summed: Summed,
    /// The rows gathered so far, or `None` if the caller wants only a summary.
    rows: Option<Vec<SelectedRow>>,
}

impl SliceRead {
    pub fn stamp(&self) -> u64 {
        stamp(&self.rows)
    }

    /// Returns the same read without its replies.
    pub fn unanswered(self) -> SliceRead {
        SliceRead { rows: vec![Row::default(); self.rows.len()], answers: Vec::new(), ..self }
    }

    pub fn take_in(&mut self, position: usize, rows: Rc<Vec<Row>>) {
        for (own, other) in self.rows.iter_mut().zip(rows.iter()) {
            own.merge(other);
        }
        self.answers.push((position, rows));
    }

    /// Returns the rows that were stale or missing in the reply of the replica at `position`.
    pub fn lacked_by(&self, position: usize) -> Rc<Vec<(KeyId, Row)>> {
        let answer = self.answers.iter().rev().find(|(other, _)| *other == position);
        let lacks = |at: usize, row: &Row| match answer {
            Some((_, rows)) => rows[at].lacks(row),
            None => !row.is_empty(),
        };
        let keys = self.slice.keys(&self.settings.keys);
        let keys = keys.iter().zip(&self.rows).enumerate();
        Rc::new(
            keys.filter(|(at, (_, row))| lacks(*at, row))
                .map(|(_, (key, row))| (*key, row.clone()))
                .collect(),
        )
    }

    fn there(&self) -> impl Iterator<Item = (usize, &Row)> {
        self.rows.iter().enumerate().filter(|(_, row)| !row.is_empty() && !row.is_tombstone())
    }

    /// Returns the slice's live rows.
    fn selected(&self) -> Vec<SelectedRow> {
        let keys = self.slice.keys(&self.settings.keys);
        let selected = self.there().map(|(at, row)| {
            let value = match row {
                Row::Counter(counter) => Tally::new(0, counter.value().max(0) as u64, 0).0,
                row => row.shown().content.value,
            };
            SelectedRow { key: keys[at], value, number: row.shown().content.number, bytes: row.bytes() }
        });
        selected.collect()
    }

    /// Returns the slice's contribution to its scan.
    pub fn part(&self) -> Part {
        Part {
            scan: self.scan,
            summed: self.summed(),
            rows: if self.selects { self.selected() } else { Vec::new() },
        }
    }

    fn summed(&self) -> Summed {
        let mut summed = Summed::default();
        for (_, row) in self.there() {
            summed.rows += 1;
            summed.bytes = summed.bytes.saturating_add(row.bytes());
            summed.hash = mix(summed.hash ^ row.hash());
        }
        summed
    }
}

impl RingNode {
    /// Starts a range scan by reading the requested rows from each partition that it covers.
    pub(super) fn on_scan<P: RingHost>(&mut self, client: NodeId, request: &Request, ctx: &mut Context<P>) {
        let settings = Rc::clone(&self.settings);
        let (first, last) = (settings.keys.rank(request.key), settings.keys.rank(request.end));
        let slices = match request.kind {
            // A group is a partition, however many rows it has.
            OperationKind::Select => vec![Slice { first, rows: request.rows }],
            _ => Slice::of_range(first, last.max(first), settings.rows_per_partition),
        };
        self.scans_begun += 1;
        let (scan, left, selects) = (self.scans_begun, slices.len() as u32, request.kind.is_select());
        let rows = selects.then(Vec::new);
        self.scans.entry(scan, || Scan { client, id: request.id, left, summed: Summed::default(), rows });
        for slice in slices {
            let key = slice.keys(&settings.keys)[0];
            let rows = vec![Row::default(); usize::from(slice.rows)];
            let read = SliceRead {
                scan,
                slice,
                settings: Rc::clone(&self.settings),
                rows,
                answers: Vec::new(),
                selects,
            };
            if let Err(cause) = self.coordinate(
                client,
                Request { key, ..*request },
                (None, Some(Box::new(Subrequest::Slice(read)))),
                ctx,
            ) {
                self.scan_failed(scan, Outcome::Failed(cause), ctx);
                return;
            }
        }
    }

    /// Adds one partition's rows to a scan's result, and answers the client after the last partition.
    pub(super) fn slice_done<P: RingHost>(&mut self, part: Part, ctx: &mut Context<P>) {
        let Part { scan, summed: part, rows: selected } = part;
        let Some(Scan { client, id, left, summed, rows }) = self.scans.get_mut(scan) else { return };
        *left -= 1;
        if let Some(rows) = rows {
            rows.extend(selected);
        }
        summed.rows += part.rows;
        summed.bytes = summed.bytes.saturating_add(part.bytes);
        // XOR makes the hash independent of arrival order.
        summed.hash ^= part.hash;
        if *left == 0 {
            let result = Versioned::of(summed.hash, summed.rows);
            let response = Response::ok(*id, result, summed.bytes);
            match rows.take() {
                Some(rows) => ctx.send(*client, Selected { response, rows: rows.into() }),
                None => ctx.send(*client, response),
            }
            self.scans.remove(scan);
        }
    }

    /// Fails a scan as soon as one of its slice reads fails.
    pub(super) fn scan_failed<P: RingHost>(&mut self, scan: u64, outcome: Outcome, ctx: &mut Context<P>) {
        if let Some(Scan { client, id, .. }) = self.scans.remove(scan) {
            ctx.send(client, Response { outcome, ..Response::failed(id, Cause::TimedOut) });
        }
    }

    // As a replica.

    pub fn on_read_slice<P: RingHost>(
        &mut self,
        coordinator: NodeId,
        ticket: Ticket,
        slice: Slice,
        is_digest: bool,
        ctx: &mut Context<P>,
    ) {
        self.read((coordinator, ticket), AskedRows::Slice(slice), is_digest, ctx);
    }

    pub fn on_repair_slice<P: RingHost>(
        &mut self,
        coordinator: NodeId,
        rows: &[(KeyId, Row)],
        ticket: Option<Ticket>,
        ctx: &mut Context<P>,
    ) {
        let mut is_stored = true;
        for (key, row) in rows {
            is_stored &= self.store(*key, row, ctx);
        }
        if let Some(ticket) = ticket.filter(|_| is_stored) {
            self.acknowledge(RingToken::Repaired { coordinator, ticket }, ctx);
        }
    }
}
