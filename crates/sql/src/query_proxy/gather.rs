//! Scatter-gather: merges the shards' results for one query.

use crate::event::SqlHost;
use crate::message::Row;
use faultline_engine::order::places_by;
use faultline_engine::random::mix;
use faultline_engine::{Context, NodeId};
use faultline_workload::keys::KeySpace;
use faultline_workload::operation::{OperationKind, Request, Response, Selected, Versioned};
use faultline_workload::tally::{COUNT_MAX, Tally};

/// The rows received so far from the shards of one query.
#[derive(Clone, Debug, Default)]
pub struct Gathered {
    rows: Vec<Row>,
}

impl Gathered {
    pub fn add(&mut self, rows: &[Row]) {
        self.rows.extend_from_slice(rows);
    }

    /// Returns the merged rows, sorted and limited: `Top` by write count (ties by key), `SelectTop` by the
    /// rows' tallies, and all others in key order.
    pub fn finish(self, request: &Request, keys: &KeySpace) -> Vec<Row> {
        let rows = self.rows;
        let rank = |index: usize| match request.kind {
            OperationKind::Top => u64::from(u32::MAX - rows[index].count) << 32 | u64::from(rows[index].key),
            OperationKind::SelectTop => COUNT_MAX - Tally(rows[index].value).count(),
            _ => u64::from(keys.rank(rows[index].key)),
        };
        let order = places_by(rows.len(), rank);
        order.into_iter().take(usize::from(request.rows)).map(|index| rows[index as usize]).collect()
    }
}

/// Replies to a multi-row query. Only a select gets the rows themselves; other queries get a checksum of the
/// rows.
pub fn answer_with_rows<P: SqlHost>(
    to: NodeId,
    kind: OperationKind,
    response: Response,
    rows: &[Row],
    ctx: &mut Context<P>,
) {
    let response = standing_for(response, rows);
    if !kind.is_select() {
        return ctx.send(to, response);
    }
    ctx.send(to, Selected { response, rows: rows.iter().map(Row::selected).collect() });
}

/// Builds a response that summarizes `rows` by their digest, count and total size.
pub fn standing_for(response: Response, rows: &[Row]) -> Response {
    let bytes = rows.iter().fold(0_u32, |sum, row| sum.saturating_add(row.bytes));
    let result = Versioned::of(digest(rows), rows.len() as u64);
    Response { result, bytes, ..response }
}

/// Returns an order-sensitive checksum of `rows`, used as the response's value.
fn digest(rows: &[Row]) -> u64 {
    rows.iter().fold(0, |digest, row| mix(digest ^ u64::from(row.key) << 32 ^ u64::from(row.count)))
}
