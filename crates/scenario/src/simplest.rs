//! What a part of a drawn design has where nothing is said: the simplest that there is.
//!
//! A part of a design takes the fields that a finished cluster has for it, and a finished cluster begins with all that
//! large sites need. So whatever a drawing leaves out is written in here, before the scenario is read, if the simplest is
//! something else than a finished cluster's default. Pairs of parts become wires, too.

use crate::aggregation::section_adds_up;
use crate::kind::OF_COUNTING_WORKERS;
use serde_json::{Map, Value, json};

/// The scenario with every such field written out; none if no cluster is drawn.
pub fn written_out(tree: &Value) -> Option<Value> {
    let is_drawn = |cluster: &Value| cluster["design"].is_object();
    tree["clusters"].as_array()?.iter().find(|cluster| is_drawn(cluster))?;
    let mut tree = tree.clone();
    for cluster in tree["clusters"].as_array_mut()? {
        let Some(design) = cluster.get_mut("design").and_then(Value::as_object_mut) else { continue };
        if let Some(Value::Object(parts)) = design.get_mut("parts") {
            let counts_views = parts
                .values()
                .any(|part| ["collectors", "readers"].iter().any(|kind| part[*kind].is_object()));
            parts.iter_mut().for_each(|(name, part)| write_out(name, part));
            let own = parts.values_mut().filter_map(|part| part.get_mut("workers")?.as_object_mut());
            own.filter(|_| !counts_views).for_each(workers);
        }
        if let Some(Value::Array(wires)) = design.get_mut("wires") {
            wires.iter_mut().for_each(as_object);
        }
    }
    Some(tree)
}

fn write_out(name: &str, part: &mut Value) {
    for (kind, simplest) in [("database", database as fn(&mut Map<String, Value>)), ("ring", ring)] {
        if let Some(Value::Object(fields)) = part.get_mut(kind) {
            simplest(fields);
            if !fields.contains_key("title") {
                left_out(fields, "name", json!(name));
            }
        }
    }
}

/// One MySQL server that answers reads and writes itself.
fn database(fields: &mut Map<String, Value>) {
    if fields.get("replication").is_some_and(|mode| mode == "raft") {
        // The smallest group that survives the loss of a server.
        left_out(fields, "replicas", json!(2));
    }
    for field in ["replicas", "query_proxies", "shard_proxies", "config_nodes"] {
        left_out(fields, field, json!(0));
    }
    left_out(fields, "shards", json!([{"from": "A", "to": "Z"}]));
}

/// As few nodes as make three copies of each row; of fewer nodes each has a copy.
fn ring(fields: &mut Map<String, Value>) {
    left_out(fields, "nodes", json!(3));
    if let Some(nodes @ 1..3) = fields["nodes"].as_u64() {
        left_out(fields, "n", json!(nodes));
    }
}

/// One worker. One that passes events on is set up as a plain consumer is: some events are done twice after a crash, and Kafka 4.0
/// gives it 500 events at a time (`max.poll.records`).
fn workers(fields: &mut Map<String, Value>) {
    left_out(fields, "nodes", json!(1));
    if section_adds_up(&Value::Object(fields.clone())) {
        return left_out(fields, "task", json!("add_up"));
    }
    if fields.get("task").is_some_and(|task| task == "pass_on") {
        // The board keeps these while somebody tries the other task.
        fields.retain(|field, _| !OF_COUNTING_WORKERS.contains(&field.as_str()));
    }
    left_out(fields, "delivery", json!("at_least_once"));
    left_out(fields, "fetch_views", json!(500));
}

fn left_out(fields: &mut Map<String, Value>, name: &str, value: Value) {
    if !fields.contains_key(name) {
        fields.insert(name.to_string(), value);
    }
}

/// `["app", "db"]` as an object; anything else stays, and is refused for what it is.
fn as_object(wire: &mut Value) {
    if let Value::Array(ends) = wire
        && let [from @ Value::String(_), to @ Value::String(_)] = ends.as_slice()
    {
        *wire = json!({"from": from, "to": to});
    }
}
