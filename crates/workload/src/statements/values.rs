//! The values of a result. Only a script's client asks for them: other requests check rows by their keys.
//!
//! A service returns each value as a [`Response`], row by row, and the client reports it as a
//! [`Returned`](crate::client_event::ClientEvent::Returned) whose key has the upper half of the value.

use crate::operation::{KeyId, Number, OperationId, Outcome, Response, Versioned};
use faultline_tables::execution::Tuple;

/// Maximum number of rows whose values are returned. One more says that the result is longer.
pub const RESULT_ROWS_MAX: usize = 1_000;

/// The id of a response that holds a value. No operation has it.
const VALUE: OperationId = OperationId(1 << 61 | 1 << 62 | 1 << 63);

/// Half a value, or `NULL`.
pub type Halves = (KeyId, Option<Number>);

pub(crate) fn halves(rows: Vec<(Tuple, Vec<Option<i64>>)>) -> impl Iterator<Item = Halves> {
    let values = rows.into_iter().take(RESULT_ROWS_MAX + 1).flat_map(|(_, values)| values);
    values.map(|value| ((value.unwrap_or(0) >> 32) as KeyId, value.map(|value| value as Number)))
}

pub(super) fn response((upper, number): Halves) -> Response {
    Response {
        result: Versioned { value: upper.into(), version: 0, number },
        ..Response::ended(VALUE, Outcome::Ok)
    }
}

pub(crate) fn of_response(response: &Response) -> Option<Halves> {
    (response.id == VALUE).then_some((response.result.value as KeyId, response.result.number))
}

/// Returns the value that a client has reported.
pub fn value_of((upper, lower): Halves) -> Option<i64> {
    lower.map(|lower| i64::from(upper as i32) << 32 | i64::from(lower as u32))
}
