//! The defaults of parts in a drawn design: the simplest possible setup.
//!
//! A part shares its fields with a built-in cluster, whose defaults suit a large site. So before a scenario
//! is deserialized, this module fills in each omitted field whose simplest value differs from that default.
//! It also expands wires that are written as pairs into objects.

use crate::kind::{Kind, OF_COUNTING_WORKERS};
use crate::schema::{PartSection, WorkersSection};
use serde_json::{Map, Value, json};

/// Returns the scenario with the defaults of drawn parts filled in; `None` if no cluster is a drawn design.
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

impl PartSection {
    /// Returns a part of a kind with the defaults that it has in a drawing. A `name` that equals the `key` is no name.
    pub fn drawn(kind: Kind, name: &str, key: &str) -> Option<PartSection> {
        let section = if name == key { json!({}) } else { json!({"name": name}) };
        let tree = written_out(&json!({"clusters": [{"design": {"parts": {key: {kind.name(): section}}}}]}))?;
        crate::document::read_closed(&tree["clusters"][0]["design"]["parts"][key]).ok()
    }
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

/// Fills in a drawn database's defaults: one MySQL server that serves reads and writes without proxies.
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

/// Fills in a drawn ring's defaults: three nodes with three replicas of each row. A smaller ring has a
/// replica on every node.
fn ring(fields: &mut Map<String, Value>) {
    left_out(fields, "nodes", json!(3));
    if let Some(nodes @ 1..3) = fields["nodes"].as_u64() {
        left_out(fields, "n", json!(nodes));
    }
}

/// Fills in the defaults of drawn workers: one node. Workers that forward events behave like a plain
/// consumer: at-least-once delivery, and 500 events per fetch as in Kafka 4.0 (`max.poll.records`).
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

/// Expands a wire written as `["app", "db"]` into an object. Any other value is left for deserialization to
/// judge.
fn as_object(wire: &mut Value) {
    if let Value::Array(ends) = wire
        && let [from @ Value::String(_), to @ Value::String(_)] = ends.as_slice()
    {
        *wire = json!({"from": from, "to": to});
    }
}

/// Returns whether a `workers` section of a file describes an aggregator. Without a `task`, a `window_ms`
/// implies aggregation. The exception is a file saved before `task` existed, which lists every setting:
/// there, only a non-default `window_ms` counts.
pub fn section_adds_up(workers: &Value) -> bool {
    let is_optional = |field: &&str| ["hot_windows", "enrichment"].contains(field);
    let lists_all = OF_COUNTING_WORKERS.iter().all(|field| is_optional(field) || !workers[*field].is_null());
    match workers["task"].as_str() {
        Some(task) => task == "add_up",
        None if lists_all => workers["window_ms"].as_f64() != Some(WorkersSection::default().window_ms),
        None => !workers["window_ms"].is_null(),
    }
}
