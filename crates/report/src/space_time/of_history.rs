//! Builds the diagram of a checked history, showing the operations around the one that cannot be linearized.

use super::{Bar, Diagram, Lane, Tone};
use faultline_check::calls::{Call, Outcome};
use faultline_check::linearizability::{Checked, HistoryVerdict};
use faultline_texts::text;

/// Maximum number of operations in the diagram of a history.
const SHOWN: usize = 12;

/// Builds the diagram for the first non-linearizable key, or else for the first key. It shows the end of the
/// longest valid linearization, and the operation that cannot follow it.
pub fn diagram(calls: &[Call], checked: &[Checked]) -> Diagram {
    let worst = checked.iter().find(|key| key.verdict == HistoryVerdict::Violated);
    let Some(key) = worst.or(checked.first()) else { return Diagram::default() };
    let before = key.order.len().saturating_sub(SHOWN - usize::from(key.stuck.is_some()));
    let mut places: Vec<u32> = key.order[before..].to_vec();
    places.extend(key.stuck);
    let call = |place: &u32| &calls[*place as usize];
    // Omit the synthetic writes of the initial value.
    places.retain(|place| call(place).line > 0);
    places.sort_by_key(|place| (call(place).invoked, *place));
    let from_ns = places.iter().map(|place| call(place).invoked).min().unwrap_or(0);
    let ends = places.iter().map(|place| call(place).returned.unwrap_or(call(place).invoked));
    let to_ns = ends.max().unwrap_or(0).max(from_ns) + 1;
    let mut diagram = Diagram { from_ns, to_ns, ..Diagram::default() };
    // A file without timestamps uses event sequence numbers as times.
    diagram.counts_lines = calls.iter().all(|call| call.invoked <= 2 * calls.len() as u64 + 2);
    for (lane, place) in places.iter().enumerate() {
        let one = call(place);
        let tone = match one.outcome {
            _ if key.stuck == Some(*place) => Tone::Culprit,
            Outcome::Unknown | Outcome::Failed => Tone::Failed,
            _ => Tone::Witness,
        };
        diagram.lanes.push(Lane {
            name: text!("space-time.client", client = one.client),
            note: one.to_string(),
            is_node: false,
        });
        diagram.bars.push(Bar {
            lane,
            from_ns: one.invoked,
            to_ns: one.returned,
            tone,
            words: one.to_string(),
        });
    }
    diagram
}
