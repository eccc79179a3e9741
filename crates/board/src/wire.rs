//! Decides which wires may be drawn, and explains why others may not.

use super::drawing::Drawing;
use super::kind::Kind;
pub use faultline_scenario::kind::may_call;
use faultline_texts::text;

/// Returns whether a wire runs from an event log or queue to workers, which means that the workers consume
/// it.
pub fn is_way_of_events(drawing: &Drawing, from: &str, to: &str) -> bool {
    drawing.kind(from).is_some_and(Kind::is_channel) && drawing.kind(to) == Some(Kind::Workers)
}

/// Returns a sentence that says why a wire between two parts is not allowed; `None` if it is allowed.
pub fn why_not(drawing: &Drawing, from: &str, to: &str) -> Option<String> {
    let (Some(caller), Some(called)) = (drawing.kind(from), drawing.kind(to)) else {
        return Some(text!("board.no-such-part").to_string());
    };
    let (caller_name, called_name) = (drawing.shown_name(from), drawing.shown_name(to));
    if from == to {
        return Some(text!("board.no-wire-to-itself").to_string());
    }
    if !may_call(caller, called) {
        return Some(why_never(caller, called, &caller_name));
    }
    if drawing.has_wire(from, to) {
        return Some(text!("board.wired-already", from = caller_name, to = called_name));
    }
    is_circle_of_calls(drawing, from, to)
        .then(|| text!("board.no-circle", from = caller_name, to = called_name))
}

/// Returns a sentence that explains why components of one type can never call those of another.
fn why_never(from: Kind, to: Kind, caller: &str) -> String {
    match (from, to) {
        (_, Kind::Users) => text!("board.no-wire-to-users").to_string(),
        (Kind::Users, Kind::Cache) => text!("board.no-wire-users-cache").to_string(),
        _ => (from.spec().wire_refusal)(caller),
    }
}

/// Returns whether a new wire would create a cycle of synchronous calls. A loop through a log, a queue or a
/// connector does not count.
fn is_circle_of_calls(drawing: &Drawing, from: &str, to: &str) -> bool {
    let waits = |part: &str| drawing.kind(part).is_some_and(|kind| kind == Kind::Service || kind.is_router());
    let wires = drawing.wires();
    let mut reached = vec![to];
    let mut next = 0;
    while let Some(part) = reached.get(next).copied() {
        next += 1;
        for (_, called) in wires.iter().filter(|(caller, _)| *caller == part && waits(caller)) {
            if !reached.contains(called) {
                reached.push(called);
            }
        }
    }
    waits(from) && reached.contains(&from)
}
