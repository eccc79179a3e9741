//! Who may call whom, and why somebody else may not.

use super::drawing::Drawing;
use super::kind::Kind;
pub use faultline_scenario::kind::may_call;
use faultline_texts::text;

/// Whether users of a counting service have both of these wires: to collectors, and to readers or a CDN before them.
#[deprecated = "users can have any number of wires"]
pub fn go_together(one: Kind, other: Kind) -> bool {
    use Kind::{Cdn, Collectors, Readers};
    matches!((one, other), (Collectors, Readers | Cdn) | (Readers | Cdn, Collectors))
}

/// Whether a wire is drawn from an event log or a queue to workers, which means that they read it.
pub fn is_way_of_events(drawing: &Drawing, from: &str, to: &str) -> bool {
    drawing.kind(from).is_some_and(Kind::is_channel) && drawing.kind(to) == Some(Kind::Workers)
}

/// Why there can be no wire from one part to another, in a sentence; none if there can be one.
pub fn why_not(drawing: &Drawing, from: &str, to: &str) -> Option<String> {
    let (Some(caller), Some(called)) = (drawing.kind(from), drawing.kind(to)) else {
        return Some(text!("board.no-such-part").to_string());
    };
    let (caller_name, called_name) = (drawing.name(from), drawing.name(to));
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

/// Why no part of one kind calls any of another.
fn why_never(from: Kind, to: Kind, caller: &str) -> String {
    match (from, to) {
        (_, Kind::Users) => text!("board.no-wire-to-users").to_string(),
        (Kind::Users, Kind::Cache) => text!("board.no-wire-users-cache").to_string(),
        _ => (from.spec().wire_refusal)(caller),
    }
}

/// Whether a wire would let a request wait for itself. A loop through a log, a queue or a connector does not.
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
