//! Sequential consistency of small histories of registers (Lamport, 1979).
//!
//! A history is sequentially consistent if some total order of its calls keeps the order of each client, and every read in
//! it returns the latest write to its key. Real time does not count. Unlike linearizability, it cannot be checked key by key:
//!
//! ```text
//! client 1   write x = 1   read y: nothing
//! client 2   write y = 1   read x: nothing      each key alone has an order; both together have none
//! ```
//!
//! The search tries the interleavings of the clients, and takes exponential time. It is meant for textbook examples.

use crate::calls::{Call, Function, Value};

/// Finds an order that explains every read, as indexes into `calls`. Returns `None` if there is none.
///
/// Every call has to be a successful read or write. A client's calls are ordered by `invoked`. Registers start as [`Value::Nil`].
pub fn find_order(calls: &[Call]) -> Option<Vec<usize>> {
    let mut order = Vec::with_capacity(calls.len());
    extend(calls, &mut order).then_some(order)
}

/// Tries to extend `order`, a valid prefix, to a sequentially consistent order of all calls. On failure,
/// `order` is left as it was.
fn extend(calls: &[Call], order: &mut Vec<usize>) -> bool {
    for (index, call) in calls.iter().enumerate() {
        let is_earlier = |other: &Call| other.client == call.client && other.invoked < call.invoked;
        if order.contains(&index)
            || (0..calls.len()).any(|other| is_earlier(&calls[other]) && !order.contains(&other))
        {
            continue;
        }
        let is_read = call.function == Function::Read;
        let mut done = order.iter().map(|done| &calls[*done]);
        let latest = done.rfind(|done| done.function != Function::Read && done.key == call.key);
        if is_read && *latest.map_or(&Value::Nil, |write| &write.value) != call.value {
            continue;
        }
        order.push(index);
        if extend(calls, order) {
            return true;
        }
        order.pop();
        // A read changes nothing, so delaying one that is valid now cannot help.
        if is_read {
            return false;
        }
    }
    order.len() == calls.len()
}
