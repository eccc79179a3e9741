//! Merges two definitions of a service (Compose specification, "Merge and override").
//!
//! Maps merge key by key, lists are appended, and a scalar or a command replaces the earlier one. `!override` replaces any value,
//! and `!reset` removes it.

use crate::node::Node;
use std::collections::BTreeMap;

/// Merges the service definition `later` onto `earlier`. The result has no YAML tags, and `earlier` must have
/// none.
///
/// Short forms are expanded, so `environment`, `labels`, `depends_on`, `networks` and `build` are maps in the
/// result.
pub fn service(earlier: &Node, later: &Node) -> Node {
    merge(earlier, later, "")
}

/// Merges two values of a service definition. `field` is their key in the service or in its `deploy`, and is
/// empty for the service itself.
fn merge(earlier: &Node, later: &Node, field: &str) -> Node {
    match (earlier, long_form(later, field)) {
        (_, Node::Reset) => Node::Null,
        (_, Node::Override(value)) => merge(&Node::Null, &value, field),
        (_, Node::Null) => earlier.clone(),
        (_, Node::List(items)) => {
            let kept = if matches!(field, "command" | "entrypoint") { &[] } else { earlier.items() };
            let added = items.iter().map(|item| merge(&Node::Null, item, "item"));
            Node::List(kept.iter().cloned().chain(added.filter(|item| !item.is_null())).collect())
        }
        (_, Node::Map(entries)) => {
            let inherited: BTreeMap<&str, &Node> =
                earlier.entries().iter().map(|(key, value)| (&**key, value)).collect();
            let own = entries.iter().map(|(key, value)| {
                let below = if matches!(field, "" | "deploy") { key } else { "entry" };
                let value = match value {
                    Node::Reset => Node::Reset,
                    // A variable without a value comes from the shell, and hides the inherited value.
                    Node::Null if field == "environment" => Node::Null,
                    _ => merge(inherited.get(&**key).unwrap_or(&&Node::Null), value, below),
                };
                (key.clone(), value)
            });
            let all: Node = earlier.entries().iter().cloned().chain(own).collect();
            all.entries().iter().filter(|(_, value)| !matches!(value, Node::Reset)).cloned().collect()
        }
        (_, text) => text,
    }
}

fn long_form(value: &Node, field: &str) -> Node {
    let entry = |item: &str| match item.split_once('=') {
        Some((key, value)) => (key.into(), Node::Text(value.into())),
        None => (item.into(), Node::Null),
    };
    match (field, value) {
        ("environment" | "labels" | "depends_on" | "networks", Node::List(_) | Node::Text(_)) => {
            value.items().iter().filter_map(Node::text).map(entry).collect()
        }
        ("build", Node::Text(_)) => [("context".into(), value.clone())].into_iter().collect(),
        _ => value.clone(),
    }
}
