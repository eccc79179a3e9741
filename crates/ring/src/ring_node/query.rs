//! A coordinator's side of a query on a declared table.
//!
//! A query with its partition key is one read for each partition. Any other is one read for each token range, and
//! neighbouring ranges with the same replicas are read together. Each is an ordinary read at the read consistency
//! level, with digests and repair. If deleted rows leave a result short of its limit, the coordinator reads again
//! without the limit (short read protection).
//!
//! Simplified: replicas return every row that they examine, and the coordinator applies the other conditions.

use super::RingNode;
use crate::message::RingHost;
use crate::slice::Slice;
use faultline_engine::{Context, NodeId};
use faultline_tables::data::{RowNumber, Shard, SortColumn};
use faultline_tables::execution::Query;
use faultline_tables::plan::Reach;
use faultline_workload::operation::{Cause, KeyId, Request, Response, Selected, Versioned};
use faultline_workload::statements::{Reply, query_of, route_of};
use std::ops::Range;
use std::rc::Rc;

/// A query that waits for its reads.
#[derive(Clone)]
pub(super) struct OpenQuery {
    request: Request,
    reads: u32,
    /// Whether the reads end where the limit would be reached if no row were deleted.
    is_limited: bool,
    pub written: Vec<(KeyId, Versioned)>,
}

impl RingNode {
    /// Starts the query that a request sends. Returns false if the request is none.
    pub(super) fn begin_query<P: RingHost>(
        &mut self,
        client: NodeId,
        request: &Request,
        may_limit: bool,
        ctx: &mut Context<P>,
    ) -> bool {
        let settings = Rc::clone(&self.settings);
        let Some(catalog) = settings.keys.catalog() else { return false };
        let Some(query) = query_of(catalog, request) else { return false };
        if !query.is_on_ring() {
            ctx.send(client, Response::failed(request.id, Cause::ServerError));
            return true;
        }
        let step = &query.route.steps[0];
        let (ranges, is_limited) =
            if may_limit { query.ranges_needed() } else { (query.ranges(step, &query.outer), false) };
        let first_key = catalog.first_keys(&query)[step.source];
        let slice = |range: Range<usize>| Slice::of_route(route_of(request), range);
        let slices: Vec<(KeyId, Slice)> = if query.route.reach == Reach::Every {
            self.by_token_range(&query, ranges[0].clone(), is_limited)
                .into_iter()
                .map(|(row, range)| (first_key + row, slice(range)))
                .collect()
        } else {
            let key = |range: &Range<usize>| {
                step.order[range.clone()].first().map_or(request.key, |row| first_key + row)
            };
            ranges.into_iter().map(|range| (key(&range), slice(range))).collect()
        };
        let open =
            OpenQuery { request: *request, reads: slices.len() as u32, is_limited, written: Vec::new() };
        self.read_slices(client, request, slices, Some(Box::new(open)), ctx);
        true
    }

    /// Divides rows that are sorted by token among the ring's ranges. Each part comes with some row of its token
    /// range, also if none of the given ones is there. A limited query ends with its last row.
    fn by_token_range(
        &self,
        query: &Query,
        mut rows: Range<usize>,
        is_limited: bool,
    ) -> Vec<(RowNumber, Range<usize>)> {
        let (step, ring) = (&query.route.steps[0], self.view.ring());
        let (placements, all) =
            (query.data.placements(step.table), query.data.order(step.table, &[SortColumn::TOKEN]));
        let (mut parts, mut left) = (Vec::new(), &all[..]);
        let mut ends = ring.ends().chain([i64::MAX]).peekable();
        while let Some(end) = ends.next() {
            let has_same_replicas =
                |next: &i64| ring.replicas(*next).iter().all(|node| ring.replicas(end).contains(node));
            let is_within = |row: &RowNumber| placements[*row as usize].token <= end;
            let within = left.partition_point(is_within);
            if within == 0 || ends.peek().is_some_and(has_same_replicas) {
                continue;
            }
            let count = step.order[rows.clone()].partition_point(is_within);
            parts.push((left[0], rows.start..rows.start + count));
            (left, rows.start) = (&left[within..], rows.start + count);
            if is_limited && rows.is_empty() {
                break;
            }
        }
        parts
    }

    pub(super) fn finish_query<P: RingHost>(
        &mut self,
        client: NodeId,
        mut open: OpenQuery,
        ctx: &mut Context<P>,
    ) {
        let settings = Rc::clone(&self.settings);
        let catalog = settings.keys.catalog().expect("a query has tables");
        let query = query_of(catalog, &open.request).expect("it was a query when it began");
        open.written.sort_unstable_by_key(|(key, _)| *key);
        let content = |key: KeyId| {
            open.written
                .binary_search_by_key(&key, |(own, _)| *own)
                .map_or(Versioned::default(), |place| open.written[place].1)
        };
        let mut reply = Reply::of_node(catalog, &query, Shard::ALL, content);
        if open.is_limited && reply.has_deleted_rows() {
            self.begin_query(client, &open.request, false, ctx);
            return;
        }
        reply.work.shard_queries = open.reads;
        let rows = reply.encode(catalog, &query);
        let bytes = rows.iter().fold(0_u32, |sum, row| sum.saturating_add(row.bytes));
        ctx.send(
            client,
            Selected {
                response: Response::ok(open.request.id, Versioned::default(), bytes),
                rows: rows.into(),
            },
        );
    }
}
