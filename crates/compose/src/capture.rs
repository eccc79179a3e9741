//! Change data capture: a connector such as Debezium becomes a wire from a database to a log.
//!
//! Connectors are usually configured over HTTP after they start, so the file shows only which containers they wait for.

use crate::Notes;
use crate::parts::Part;
use faultline_board::Kind;
use faultline_texts::text;

/// Wires the databases that a change-data-capture connector references to the connector's log. If it
/// references no log or no database, the first in the Compose file is used.
///
/// A connector that references a search index, a Dynamo-style store or an object store is also a sink, and
/// becomes workers that read the log and write there.
pub fn connect(connector: &str, named: &[usize], parts: &mut Vec<Part>, notes: &mut Notes) {
    let named_of = |is_wanted: fn(Kind) -> bool| {
        let places = (0..parts.len()).filter(|place| named.contains(place) && is_wanted(parts[*place].kind));
        places.collect::<Vec<usize>>()
    };
    let first = |kind: Kind| parts.iter().position(|part| part.kind == kind);
    let Some(log) = named_of(Kind::is_channel).first().copied().or(first(Kind::EventLog)) else {
        return notes.left_out.push(text!("import.idle-connector", service = connector));
    };
    let sinks = named_of(|kind| matches!(kind, Kind::SearchIndex | Kind::Ring | Kind::ObjectStore));
    let mut sources = named_of(|kind| kind == Kind::Database);
    if sources.is_empty() && sinks.is_empty() {
        sources.extend(first(Kind::Database));
        if sources.is_empty() {
            notes.left_out.push(text!("import.idle-connector", service = connector));
        }
    }
    for source in sources {
        notes.guessed.push(text!(
            "import.capture",
            service = connector,
            from = parts[source].name,
            to = parts[log].name
        ));
        if !parts[source].captured_to.contains(&log) {
            parts[source].captured_to.push(log);
        }
    }
    if !sinks.is_empty() {
        notes.guessed.push(text!("import.workers", service = connector, source = parts[log].name));
        let dependencies = [vec![log], sinks].concat();
        parts.push(Part { dependencies, ..Part::new(connector.to_string(), Kind::Workers) });
    }
}
