//! Putting the shards' answers to one query together.

use crate::event::SqlHost;
use crate::message::Row;
use faultline_engine::order::places_by;
use faultline_engine::random::mix;
use faultline_engine::{Context, NodeId};
use faultline_workload::keys::KeySpace;
use faultline_workload::operation::{OperationKind, Request, Response, Selected, SelectedRow, Versioned};
use faultline_workload::tally::{COUNT_MAX, Tally};

/// Rows that came so far.
#[derive(Clone, Debug, Default)]
pub struct Gathered {
    rows: Vec<Row>,
}

impl Gathered {
    pub fn add(&mut self, rows: &[Row]) {
        self.rows.extend_from_slice(rows);
    }

    /// The rows that the query asked for, in their order: the most written for a
    /// top (equal ones by key), the first of its range for a scan.
    pub fn finish(self, request: &Request, keys: &KeySpace) -> Vec<Row> {
        let rows = self.rows;
        let rank = |place: usize| match request.kind {
            OperationKind::Top => u64::from(u32::MAX - rows[place].count) << 32 | u64::from(rows[place].key),
            OperationKind::SelectTop => COUNT_MAX - Tally(rows[place].value).count(),
            _ => u64::from(keys.rank(rows[place].key)),
        };
        let order = places_by(rows.len(), rank);
        order.into_iter().take(usize::from(request.rows)).map(|place| rows[place as usize]).collect()
    }
}

/// Answers a query over many rows: with the rows themselves, if it asks for them.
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
    let selected = |&Row { key, value, number, bytes, .. }: &Row| SelectedRow { key, value, number, bytes };
    ctx.send(to, Selected { response, rows: rows.iter().map(selected).collect() });
}

/// The answer to whoever wants no rows, but what they amount to.
pub fn standing_for(response: Response, rows: &[Row]) -> Response {
    let bytes = rows.iter().fold(0_u32, |sum, row| sum.saturating_add(row.bytes));
    let result = Versioned::of(digest(rows), rows.len() as u64);
    Response { result, bytes, ..response }
}

/// A number that stands for rows and their order, as the value of the answer.
fn digest(rows: &[Row]) -> u64 {
    rows.iter().fold(0, |digest, row| mix(digest ^ u64::from(row.key) << 32 ^ u64::from(row.count)))
}
