//! Checks `static/switches.json`, the settings that the page offers, against the scenario format.
//!
//! `crates/page/src/design/switch.rs` defines the meaning of an entry. That module belongs to the page, so
//! these tests briefly reimplement how it reads and writes a scenario.

use faultline_content::presets;
use faultline_scenario::json_schema::json_schema;
use faultline_scenario::kind::OF_PLAIN_WORKERS;
use faultline_scenario::switches::switches_file;
use faultline_scenario::{Scenario, parse};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// The fields that have no control, each with the reason. A field covers all its nested fields.
const EXCEPTIONS: [(&str, &str, &str); 51] = [
    ("WorkloadSection", "sample_rows", "it only makes a run start sooner"),
    ("SqlSection", "tables", "Tables edits them"),
    ("SqlSection", "statements", "Tables edits them"),
    ("RingSection", "tables", "Tables edits them"),
    ("RingSection", "statements", "Tables edits them"),
    ("UsersSection", "group", "groups are named in the file"),
    ("WorkloadSection", "groups", "groups are named in the file"),
    ("CdnSection", "name", "names the part, does nothing"),
    ("QueueSection", "name", "names the part, does nothing"),
    ("SearchIndexSection", "name", "names the part, does nothing"),
    ("ThirdPartySection", "name", "names the part, does nothing"),
    ("GatewaySection", "name", "names the part, does nothing"),
    ("GatewaySection", "machine.provisioned_iops", "their disk is the usual one"),
    ("GatewaySection", "machine.provisioned_mb_per_s", "their disk is the usual one"),
    ("QueueSection", "machine.provisioned_iops", "their disk is the usual one"),
    ("QueueSection", "machine.provisioned_mb_per_s", "their disk is the usual one"),
    ("SearchIndexSection", "machine.provisioned_iops", "their disk is the usual one"),
    ("SearchIndexSection", "machine.provisioned_mb_per_s", "their disk is the usual one"),
    ("UsersSection", "name", "names the part, does nothing"),
    ("BalancerSection", "name", "names the part, does nothing"),
    ("AppSection", "name", "names the part, does nothing"),
    ("CachePartSection", "name", "names the part, does nothing"),
    ("ServiceSection", "collectors.name", "names the part, does nothing"),
    ("ServiceSection", "log.name", "names the part, does nothing"),
    ("ServiceSection", "workers.name", "names the part, does nothing"),
    ("ServiceSection", "readers.name", "names the part, does nothing"),
    ("ServiceSection", "object_store.name", "names the part, does nothing"),
    ("BalancerSection", "machine.provisioned_iops", "they use no disk"),
    ("AppSection", "machine.provisioned_iops", "they use no disk"),
    ("CachePartSection", "machine.provisioned_iops", "they use no disk"),
    ("BalancerSection", "machine.provisioned_mb_per_s", "they use no disk"),
    ("AppSection", "machine.provisioned_mb_per_s", "they use no disk"),
    ("CachePartSection", "machine.provisioned_mb_per_s", "they use no disk"),
    ("SqlSection", "service", "a part of its own, with switches of its own"),
    ("RingSection", "service", "a part of its own, with switches of its own"),
    ("ServiceSection", "metadata", "rings only, where it is a switch"),
    ("SqlSection", "placement", "a list of places, which is edited in the file"),
    ("RingSection", "placement", "a list of places, which is edited in the file"),
    ("SqlSection", "name", "names the cluster, does nothing"),
    ("RingSection", "name", "names the cluster, does nothing"),
    ("SqlSection", "proxy_machine.provisioned_mb_per_s", "must be 0: nothing reads or writes in sequence"),
    ("SqlSection", "mysql_machine.provisioned_mb_per_s", "must be 0: nothing reads or writes in sequence"),
    (
        "ServiceSection",
        "collectors.machine.provisioned_mb_per_s",
        "must be 0: nothing reads or writes in sequence",
    ),
    ("ServiceSection", "log.machine.provisioned_mb_per_s", "must be 0: nothing reads or writes in sequence"),
    (
        "ServiceSection",
        "workers.machine.provisioned_mb_per_s",
        "must be 0: nothing reads or writes in sequence",
    ),
    (
        "ServiceSection",
        "readers.machine.provisioned_mb_per_s",
        "must be 0: nothing reads or writes in sequence",
    ),
    ("ServiceSection", "collectors.machine.provisioned_iops", "they use no disk"),
    ("ServiceSection", "readers.machine.provisioned_iops", "they use no disk"),
    ("WorkloadSection", "data", "kinds of data, which are named on the wires of a design"),
    ("WorkloadSection", "requests", "kinds of requests, which are written on the board, a line for each"),
    ("RingSection", "legs", "delays of single message legs, for comparison with published results only"),
];

/// The sections whose fields must have controls: the name in the schema, the kind of cluster, and the path.
const SECTIONS: [(&str, &str, &str); 15] = [
    ("CdnSection", "cdn", ""),
    ("QueueSection", "queue", ""),
    ("SearchIndexSection", "search_index", ""),
    ("ThirdPartySection", "third_party", ""),
    ("GatewaySection", "gateway", ""),
    ("UsersSection", "users", ""),
    ("BalancerSection", "load_balancer", ""),
    ("AppSection", "service_part", ""),
    ("CachePartSection", "cache", ""),
    ("ServiceSection", "service", ""),
    ("SqlSection", "sharded_sql", ""),
    ("RingSection", "gossip_ring", ""),
    ("WorkloadSection", "", "workload."),
    ("NetworkSection", "", "network."),
    ("EffortSection", "", "effort."),
];

fn switches() -> Vec<Value> {
    let text = include_str!("../../../../static/switches.json");
    serde_json::from_str(text).expect("a list of entries")
}

fn text<'a>(switch: &'a Value, field: &str) -> &'a str {
    switch[field].as_str().unwrap_or_default()
}

fn named(switch: &Value) -> String {
    format!("{} {} ({})", text(switch, "cluster"), text(switch, "path"), text(switch, "label"))
}

/// Returns a minimal scenario with every default filled in.
fn plain() -> Value {
    full(&json!({
        "version": 1, "name": "plain", "title": "Plain", "duration_ms": 1_000.0, "workload": {"rate_per_s": 100.0},
        "clusters": [{"sharded_sql": {"service": {}}}, {"gossip_ring": {}}, drawn()],
    }))
    .expect("valid")
}

/// Returns a design with one part of each kind that has its own controls.
fn drawn() -> Value {
    json!({"design": {
        "parts": {
            "people": {"users": {}}, "balancer": {"load_balancer": {}}, "app": {"service": {}},
            "memory": {"cache": {}}, "db": {"database": {}}, "cdn": {"cdn": {}}, "queue": {"queue": {}}, "work": {"workers": {}},
            "search": {"search_index": {}}, "mail": {"third_party": {}}, "push": {"gateway": {}},
        },
        "wires": [
            ["people", "cdn"], ["cdn", "balancer"], ["balancer", "app"], ["app", "memory"], ["app", "db"], ["app", "search"], ["app", "queue"],
            ["work", "queue"], ["work", "mail"],
        ],
    }})
}

fn with_plain_workers(workers: Value) -> Value {
    json!({"version": 1, "name": "later", "title": "Later", "duration_ms": 1000, "workload": {"rate_per_s": 10}, "clusters": [{"design": {
        "parts": {
            "people": {"users": {}}, "app": {"service": {}}, "log": {"event_log": {}}, "work": {"workers": workers},
            "db": {"database": {}},
        },
        "wires": [["people", "app"], ["app", "log"], ["app", "db"], ["work", "log"], ["work", "db"]],
    }}]})
}

/// Parses a scenario and serializes it again, which fills in its defaults.
fn full(scenario: &Value) -> Result<Value, String> {
    let scenario: Scenario = parse(&scenario.to_string()).map_err(|error| error.to_string())?;
    Ok(serde_json::to_value(scenario).expect("serialises"))
}

/// Converts a control's path to a JSON pointer into the test scenario.
fn pointer(switch: &Value, path: &str) -> String {
    let section = match text(switch, "cluster") {
        "sharded_sql" => "/clusters/0/sharded_sql/",
        "gossip_ring" => "/clusters/1/gossip_ring/",
        "service" => "/clusters/0/sharded_sql/service/",
        "" => "/",
        "users" => "/clusters/2/design/parts/people/users/",
        "load_balancer" => "/clusters/2/design/parts/balancer/load_balancer/",
        "service_part" => "/clusters/2/design/parts/app/service/",
        "cache" => "/clusters/2/design/parts/memory/cache/",
        "cdn" => "/clusters/2/design/parts/cdn/cdn/",
        "queue" => "/clusters/2/design/parts/queue/queue/",
        "search_index" => "/clusters/2/design/parts/search/search_index/",
        "gateway" => "/clusters/2/design/parts/push/gateway/",
        "third_party" => "/clusters/2/design/parts/mail/third_party/",
        other => panic!("there is no kind of cluster `{other}`"),
    };
    format!("{section}{}", path.replace('.', "/"))
}

fn value<'a>(switch: &Value, path: &str, scenario: &'a Value) -> &'a Value {
    scenario.pointer(&pointer(switch, path)).unwrap_or(&Value::Null)
}

/// Writes a control's new value into a scenario. An object with several fields sets only those fields.
fn write(switch: &Value, new: &Value, scenario: &mut Value) {
    let pointer = pointer(switch, text(switch, "path"));
    let (around, name) = pointer.rsplit_once('/').expect("a path");
    let around =
        scenario.pointer_mut(around).unwrap_or_else(|| panic!("{}: {around} is missing", named(switch)));
    match (&mut around[name], new) {
        (Value::Object(fields), Value::Object(new)) if new.len() > 1 => fields.extend(new.clone()),
        (place, new) => *place = new.clone(),
    }
}

/// Returns whether `found` matches `wanted`. Objects are compared only on the fields that `wanted` names.
fn fits(wanted: &Value, found: &Value) -> bool {
    match (wanted, found) {
        (Value::Number(wanted), Value::Number(found)) => wanted.as_f64() == found.as_f64(),
        (Value::Object(wanted), Value::Object(_)) => wanted.iter().all(|(name, one)| fits(one, &found[name])),
        (Value::Array(wanted), Value::Array(found)) => {
            wanted.len() == found.len() && wanted.iter().zip(found).all(|(wanted, found)| fits(wanted, found))
        }
        // A flag that is off may be left out.
        (Value::Bool(false), Value::Null) => true,
        _ => wanted == found,
    }
}

fn is_shown(switch: &Value, scenario: &Value) -> bool {
    let Some(when) = switch["when"].as_str() else { return true };
    // A choice without fields is written as its name alone.
    if when.rsplit_once('.').is_some_and(|(choice, name)| value(switch, choice, scenario) == name) {
        return true;
    }
    let value = value(switch, when, scenario);
    !(value.is_null() || *value == json!(false) || value.as_f64() == Some(0.0))
}

/// Returns every value that clicking a control can write.
fn writes(switch: &Value) -> Vec<&Value> {
    match text(switch, "control") {
        "toggle" => vec![&switch["on"], &switch["off"]],
        "choice" => {
            switch["choices"].as_array().expect("choices").iter().map(|choice| &choice["value"]).collect()
        }
        _ => Vec::new(),
    }
}

/// Returns the scenario with up to two other controls changed so that this control is shown.
fn with_shown(switch: &Value, all: &[Value], scenario: &Value) -> Value {
    if is_shown(switch, scenario) {
        return scenario.clone();
    }
    let once = changed(switch, all, scenario);
    let found = once.iter().find(|changed| is_shown(switch, changed)).cloned().or_else(|| {
        let full =
            |scenario: &Value| full(scenario).unwrap_or_else(|error| panic!("{}: {error}", named(switch)));
        let twice = once.iter().flat_map(|scenario| changed(switch, all, &full(scenario)));
        twice.into_iter().find(|changed| is_shown(switch, changed))
    });
    let found = found.unwrap_or_else(|| panic!("no other switch makes {} appear", named(switch)));
    full(&found).unwrap_or_else(|error| panic!("{}: {error}", named(switch)))
}

/// Returns variants of the scenario, each with one visible control of the same cluster changed.
fn changed(switch: &Value, all: &[Value], scenario: &Value) -> Vec<Value> {
    let shown = all.iter().filter(|other| other["cluster"] == switch["cluster"] && is_shown(other, scenario));
    let one = |other: &Value, new: &Value| {
        let mut changed = scenario.clone();
        write(other, new, &mut changed);
        changed
    };
    shown.flat_map(|other| writes(other).into_iter().map(|new| one(other, new)).collect::<Vec<_>>()).collect()
}

/// Returns the alternatives of a schema, with references resolved and `anyOf` and `oneOf` flattened.
fn alternatives<'a>(root: &'a Value, schema: &'a Value) -> Vec<&'a Value> {
    if let Some(reference) = schema["$ref"].as_str() {
        return alternatives(root, root.pointer(&reference[1..]).expect("it exists"));
    }
    let kinds = ["anyOf", "oneOf"].iter().filter_map(|keyword| schema[keyword].as_array()).flatten();
    let kinds: Vec<&Value> = kinds.flat_map(|one| alternatives(root, one)).collect();
    if kinds.is_empty() { vec![schema] } else { kinds }
}

fn field<'a>(root: &'a Value, schemas: &[&'a Value], name: &str) -> Vec<&'a Value> {
    let fields = schemas.iter().filter_map(|schema| schema["properties"].get(name));
    let is_choice = |schema: &&Value| schema["const"] == name;
    let choices = schemas.iter().copied().filter(is_choice);
    fields.flat_map(|field| alternatives(root, field)).chain(choices).collect()
}

/// Returns the paths of all leaf values in a section. Objects are expanded, but enum variants are not.
fn leaves(root: &Value, schema: &Value, path: &str) -> Vec<String> {
    // A cluster in a cluster has the same fields again.
    if path == "metadata" {
        return vec![path.to_string()];
    }
    if path == "service.metadata" {
        return Vec::new();
    }
    let object = match alternatives(root, schema).as_slice() {
        [only] => *only,
        // An object that may be missing.
        [one, other] if other["type"] == "null" => *one,
        _ => return vec![path.to_string()],
    };
    let Some(fields) = object["properties"].as_object() else { return vec![path.to_string()] };
    let dot = if path.is_empty() { "" } else { "." };
    fields.iter().flat_map(|(name, field)| leaves(root, field, &format!("{path}{dot}{name}"))).collect()
}

#[test]
fn the_file_is_what_the_settings_say() {
    let is_current = include_str!("../../../../static/switches.json") == switches_file();
    assert!(
        is_current,
        "static/switches.json is stale: cargo run -- schema --switches --out static/switches.json"
    );
}

#[test]
fn every_entry_is_whole_and_parts_stand_together() {
    let all = switches();
    let mut parts = BTreeSet::new();
    let mut before = (String::new(), String::new());
    for switch in &all {
        let name = named(switch);
        for (field, _) in switch.as_object().expect("an object") {
            let known = [
                "cluster", "part", "path", "when", "label", "control", "unit", "step", "choices", "on",
                "off", "default", "help", "real",
            ];
            assert!(known.contains(&field.as_str()), "{name}: what is {field}?");
        }
        for field in ["part", "path", "label", "help"] {
            assert!(!text(switch, field).is_empty(), "{name} has no {field}");
        }
        let help = text(switch, "help");
        assert!(
            help.ends_with('.') && !help.trim_end_matches('.').contains(". "),
            "{name}: one sentence, please: {help}"
        );
        let of_control = match text(switch, "control") {
            "number" => &[][..],
            "toggle" => &["on", "off"],
            "choice" => &["choices"],
            other => panic!("{name}: there is no control `{other}`"),
        };
        for field in ["on", "off", "choices"] {
            assert_eq!(switch.get(field).is_some(), of_control.contains(&field), "{name}: {field}");
        }
        let part = (text(switch, "cluster").to_string(), text(switch, "part").to_string());
        assert!(part == before || parts.insert(part.clone()), "{name}: its part began further up");
        before = part;
    }
}

#[test]
fn every_path_exists_in_the_format() {
    let schema = json_schema();
    for switch in &switches() {
        let root = match text(switch, "cluster") {
            "sharded_sql" => &schema["$defs"]["SqlSection"],
            "gossip_ring" => &schema["$defs"]["RingSection"],
            "service" => &schema["$defs"]["ServiceSection"],
            "users" => &schema["$defs"]["UsersSection"],
            "load_balancer" => &schema["$defs"]["BalancerSection"],
            "service_part" => &schema["$defs"]["AppSection"],
            "cache" => &schema["$defs"]["CachePartSection"],
            "cdn" => &schema["$defs"]["CdnSection"],
            "queue" => &schema["$defs"]["QueueSection"],
            "search_index" => &schema["$defs"]["SearchIndexSection"],
            "gateway" => &schema["$defs"]["GatewaySection"],
            "third_party" => &schema["$defs"]["ThirdPartySection"],
            _ => &schema,
        };
        for path in ["path", "when"].map(|path| text(switch, path)) {
            let fields = path.split('.').filter(|name| !name.is_empty());
            let found = fields.fold(vec![root], |schemas, name| field(&schema, &schemas, name));
            assert!(!found.is_empty(), "{}: there is no {path}", named(switch));
        }
    }
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn every_default_is_the_formats() {
    let all = switches();
    // The SQL cluster of this scenario has one, so that there are switches for it.
    for switch in
        all.iter().filter(|switch| named(switch) != "sharded_sql service (Counting service in front)")
    {
        let scenario = with_shown(switch, &all, &plain());
        let found = value(switch, text(switch, "path"), &scenario);
        match switch.get("default") {
            // An added setting is left out at its default, so writing that must change nothing.
            Some(default) if !fits(default, found) && found.is_null() => {
                let mut written = scenario.clone();
                write(switch, default, &mut written);
                assert_eq!(full(&written).expect("valid"), scenario, "{}: {default}", named(switch));
            }
            Some(default) => assert!(fits(default, found), "{}: {default}, but {found}", named(switch)),
            // The one field that has none.
            None => assert_eq!(text(switch, "path"), "workload.rate_per_s"),
        }
    }
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn everything_that_a_switch_writes_can_be_run_and_is_known_again() {
    let all = switches();
    let mut default = serde_json::to_value(presets::find("video-views").unwrap().scenario().expect("valid"))
        .expect("serialises");
    default["clusters"][0]["sharded_sql"]["service"] = json!({});
    default["clusters"].as_array_mut().expect("a list").push(drawn());
    // A row for each view of ten thousand videos would be too many.
    default["workload"]["keys"] = json!(500);
    let default = full(&default);
    for switch in &all {
        // These are for workers that write events to a store, which only a drawn design has.
        if let Some(field) =
            text(switch, "path").strip_prefix("workers.").filter(|field| OF_PLAIN_WORKERS.contains(field))
        {
            for new in writes(switch) {
                let read = full(&with_plain_workers(json!({field: new}))).expect(field);
                assert!(
                    fits(new, &read["clusters"][0]["design"]["parts"]["work"]["workers"][field]),
                    "{field}: {new}"
                );
            }
            continue;
        }
        let scenario = with_shown(switch, &all, default.as_ref().expect("valid"));
        for new in writes(switch).into_iter().chain(switch.get("default")) {
            let mut changed = scenario.clone();
            write(switch, new, &mut changed);
            if text(switch, "path") == "rate_limit.shared" && *new == true {
                let (design, from) = (
                    &mut changed["clusters"][2]["design"],
                    if switch["cluster"] == "load_balancer" { "balancer" } else { "app" },
                );
                design["parts"]["counts"] = json!({"cache": {}});
                design["wires"].as_array_mut().expect("a list").push(json!([from, "counts"]));
            }
            let read = full(&changed).unwrap_or_else(|error| panic!("{}: {new}: {error}", named(switch)));
            let found = match value(switch, text(switch, "path"), &read) {
                // As on the page, a flag that is left out has its default.
                Value::Null if switch["off"] == false && switch["default"] == true => &switch["default"],
                found => found,
            };
            assert!(fits(new, found), "{}: {new} was written, and {found} is read", named(switch));
            if let Some(choices) = switch["choices"].as_array() {
                let chosen = |choice: &&Value| match choice["has"].as_str() {
                    Some(field) => found.get(field).is_some(),
                    None => fits(&choice["value"], found),
                };
                assert_eq!(
                    choices.iter().filter(chosen).count(),
                    1,
                    "{}: which choice is {found}?",
                    named(switch)
                );
            }
        }
        if text(switch, "control") == "toggle" {
            assert!(!fits(&switch["off"], &switch["on"]), "{} can't be switched off", named(switch));
        }
    }
}

#[test]
fn every_field_has_a_switch_or_a_reason_to_have_none() {
    let schema = json_schema();
    let all = switches();
    let mut excepted: BTreeSet<&(&str, &str, &str)> = BTreeSet::new();
    for (section, cluster, prefix) in SECTIONS {
        for leaf in leaves(&schema, &schema["$defs"][section], "") {
            let is_excepted = |(holder, field, _): &&(&str, &str, &str)| {
                *holder == section && (leaf == *field || leaf.starts_with(&format!("{field}.")))
            };
            let exception = EXCEPTIONS.iter().find(is_excepted);
            let is_switched = all.iter().filter(|switch| text(switch, "cluster") == cluster).any(|switch| {
                let path = text(switch, "path");
                let leaf = format!("{prefix}{leaf}");
                // It itself, one of its numbers, or it as one of several fields that are set together.
                leaf == path
                    || path.starts_with(&format!("{leaf}."))
                    || leaf
                        .strip_prefix(&format!("{path}."))
                        .is_some_and(|field| writes(switch).iter().any(|new| new.get(field).is_some()))
            });
            assert_ne!(
                is_switched,
                exception.is_some(),
                "{section}.{leaf}: a switch, or an exception with its reason?"
            );
            excepted.extend(exception);
        }
    }
    assert_eq!(excepted.len(), EXCEPTIONS.len(), "an exception for a field that is gone");
}
