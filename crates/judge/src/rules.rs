//! The rules for what a player may change, in a level, a challenge or an interview.
//!
//! The player decides what is built: parts, wires, settings, machines and their placement. The world is the
//! same for everybody: traffic, faults, network, prices and the users' locations. So are each part's *facts*,
//! the settings that describe physics rather than decisions: CPU time per request, disk latency, and the
//! cores of a machine type. A design that changes any of these is rejected, with the field's path.
//!
//! **To add a fact that players cannot change.** A setting whose name ends in `service` (a CPU time) is a
//! fact already. Add any other name to `FACTS` in this file. Test:
//! `a_design_that_changes_the_world_is_refused_with_the_place` in `tests/program/challenges.rs`.

use faultline_scenario::design::{Content, Design};
use faultline_scenario::document::read;
use faultline_scenario::draft::as_on_board;
use faultline_scenario::names::{CLIENT, node_names, seats, zone_of};
use faultline_scenario::parse::{from_tree, tree_of};
use faultline_scenario::schema::{ClusterSection, DesignSection, PartSection, SCENARIO_VERSION};
use faultline_scenario::{Scenario, ScenarioError};
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;

/// The path of the player's design within the generated scenarios.
const DESIGN: &str = "clusters[0].design";

/// Names of the settings that players cannot change, besides CPU times, whose names end in `service`.
const FACTS: [&str; 22] = [
    "latency",
    "errors",
    "usd_per_call",
    "boot_ms",
    "disk",
    "disk_mb_per_s",
    "clock_offset",
    "legs",
    "first_byte",
    "mb_per_s",
    "login_ms",
    "view_service_ms",
    "message_ms",
    "kilobyte_ms",
    "io_ms",
    "start_ms",
    "proxy_start_ms",
    "binlog_send_ms",
    "handshake_ms",
    "poll_core_ms",
    "connection_kb",
    "memory_mb",
];

/// Applies a JSON Merge Patch (RFC 7396): objects merge field by field, other values are replaced, and null
/// removes a field.
pub fn merged(design: &Value, difference: &Value) -> Value {
    let Value::Object(changes) = difference else { return difference.clone() };
    let mut fields = design.as_object().cloned().unwrap_or_default();
    for (name, change) in changes {
        if change.is_null() {
            fields.remove(name);
        } else {
            let field = merged(fields.get(name).unwrap_or(&Value::Null), change);
            fields.insert(name.clone(), field);
        }
    }
    fields.into()
}

/// Extracts the design from a player's file: a scenario with one design, an object with a `design`, or a bare
/// design.
pub fn design_in(text: &str) -> Result<Value, ScenarioError> {
    let tree = tree_of(text).map_err(|error| error.in_file("design"))?;
    // If there is an unfinished draft, it is the attempt, not the last design that ran.
    let tree = as_on_board(&tree);
    let found = match &tree["clusters"] {
        Value::Array(clusters) if clusters.len() == 1 => &clusters[0]["design"],
        Value::Array(clusters) => {
            let problem = format!("has {} entries; an attempt is one design: leave one", clusters.len());
            return Err(ScenarioError::wrong("clusters", problem));
        }
        _ if tree["design"].is_object() => &tree["design"],
        _ => &tree,
    };
    if found["parts"].is_object() {
        return Ok(found.clone());
    }
    let problem =
        "holds no design; it must have `parts` and `wires`, by themselves or in a scenario's `clusters`";
    Err(ScenarioError::wrong("design", problem))
}

/// The constraints on a player's design. The fields mirror those of a challenge's file.
pub struct Rules<'a> {
    pub name: &'a str,
    pub title: &'a str,
    pub world: &'a Map<String, Value>,
    pub facts: &'a BTreeMap<String, Value>,
    pub passes: Option<&'a str>,
}

impl Rules<'_> {
    /// Checks a design against the rules, and returns its scenario without faults.
    pub fn admit(&self, design: &Value) -> Result<Scenario, ScenarioError> {
        let calm = self.scenario(design, 1, &[], 0)?;
        let ClusterSection::Design(drawn) = &calm.clusters[0] else { unreachable!("it was put there") };
        self.same_facts(drawn).map_err(of_player)?;
        let built = Design::of(&calm.clusters[0]);
        self.same_people(&calm, &built).map_err(of_player)?;
        self.all_pass(&built).map_err(of_player)?;
        Ok(calm)
    }

    /// Builds the scenario that runs a design in the task's world, without checking the rules. Of several nodes that a
    /// fault's wildcard matches, `run` chooses one.
    pub fn scenario(
        &self,
        design: &Value,
        seed: u64,
        faults: &[Value],
        run: usize,
    ) -> Result<Scenario, ScenarioError> {
        let mut faults = faults.to_vec();
        if json!(faults).to_string().contains("\"*") {
            let calm = self.scenario(design, seed, &[], run)?;
            let names = node_names(&Design::of(&calm.clusters[0]), &calm.workload);
            let names = Vec::from_iter(names.into_iter().map(|(name, _)| name));
            faults.retain_mut(|fault| name_nodes(fault, &names, run));
        }
        let mut tree = self.world.clone();
        let own = json!({
            "version": SCENARIO_VERSION, "name": self.name, "title": self.title, "seed": seed,
            "faults": faults, "clusters": [{"design": self.with_facts(design)}],
        });
        tree.extend(own.as_object().cloned().unwrap_or_default());
        from_tree(&tree.into(), None).map_err(of_player)
    }

    /// Returns the design with the challenge's fixed settings filled in wherever a part omits them.
    fn with_facts(&self, design: &Value) -> Value {
        let mut design = design.clone();
        if let Some(fields) = design.as_object_mut() {
            // Faults name nodes by their parts.
            fields.remove("plain_names");
        }
        let parts = design.get_mut("parts").and_then(Value::as_object_mut);
        for part in parts.into_iter().flat_map(Map::values_mut) {
            for (kind, facts) in self.facts {
                if let Some(fields) = part.get_mut(kind) {
                    fill_in(fields, facts);
                }
            }
        }
        design
    }

    /// Checks that no part changes a fixed setting, and that every machine has the cores of its billed type.
    fn same_facts(&self, design: &DesignSection) -> Result<(), ScenarioError> {
        for (name, part) in &design.parts {
            let kind = part.kind().name();
            let path = format!("{DESIGN}.parts.{name}.{kind}");
            let own = tree(part);
            // The same part with all fixed settings at their defaults.
            let mut usual = own.clone();
            leave_out_facts(&mut usual);
            if let Some(facts) = self.facts.get(kind) {
                usual = merged(&usual, &json!({kind: facts}));
            }
            let usual: PartSection =
                read(&usual).map_err(|error| ScenarioError::wrong(&path, error.message))?;
            same(&path, &own[kind], &tree(&usual)[kind])?;
            cores(&path, &own[kind])?;
        }
        Ok(())
    }

    /// Checks that the player's design leaves the users at the location that the challenge fixes.
    fn same_people(&self, scenario: &Scenario, design: &Design) -> Result<(), ScenarioError> {
        let mut unmoved = design.clone();
        unmoved.placement.clear();
        let mut people = seats(design, &scenario.workload).into_iter().filter(|slot| slot.role() == CLIENT);
        let zones = &scenario.zones;
        if people.all(|slot| zone_of(design, slot, zones) == zone_of(&unmoved, slot, zones)) {
            return Ok(());
        }
        let problem = "moves people; where they live belongs to the task: place machines only";
        Err(ScenarioError::wrong(format!("{DESIGN}.placement"), problem))
    }

    /// Checks that every request passes through the kind of component that the challenge requires, before it
    /// reaches a store.
    fn all_pass(&self, design: &Design) -> Result<(), ScenarioError> {
        let Some(kind) = self.passes else { return Ok(()) };
        let kind_of = |part: usize| design.parts[part].content.kind().name();
        let is_users = |part: &usize| matches!(design.parts[*part].content, Content::Users(_));
        let mut next: Vec<usize> = (0..design.parts.len()).filter(is_users).collect();
        while let Some(part) = next.pop() {
            if matches!(design.parts[part].content, Content::Ring(_) | Content::Database(_)) {
                let problem = format!(
                    "gets requests that pass no {kind}; in this task all must pass one: remove the direct wire"
                );
                let key = &design.parts[part].key;
                return Err(ScenarioError::wrong(format!("{DESIGN}.parts.{key}"), problem));
            }
            next.extend(design.called_by(part).map(|wire| wire.to).filter(|to| kind_of(*to) != kind));
        }
        Ok(())
    }
}

fn tree(value: &impl serde::Serialize) -> Value {
    serde_json::to_value(value).expect("it has text keys and plain values only")
}

/// Makes an error's field path relative to the player's design.
fn of_player(error: ScenarioError) -> ScenarioError {
    error.moved(|field| {
        let own = field.strip_prefix(DESIGN).map(|own| own.trim_start_matches('.'));
        own.unwrap_or(field).to_string()
    })
}

/// Returns whether a setting describes the environment, such as disk latency, rather than a design decision.
pub fn is_fact(name: &str) -> bool {
    name.ends_with("service") || FACTS.contains(&name)
}

/// Fills in the fixed settings that a part omits. Explicit values stay, and are rejected later if they
/// differ.
fn fill_in(part: &mut Value, facts: &Value) {
    let (Value::Object(fields), Value::Object(facts)) = (part, facts) else { return };
    for (name, fact) in facts {
        match fields.get_mut(name) {
            Some(own) if !is_fact(name) => fill_in(own, fact),
            Some(_) => {}
            None => drop(fields.insert(name.clone(), fact.clone())),
        }
    }
}

fn leave_out_facts(part: &mut Value) {
    if let Value::Object(fields) = part {
        // The part itself is named by its kind, which can be `service`.
        for field in fields.values_mut() {
            if let Value::Object(inner) = field {
                inner.retain(|name, _| !is_fact(name));
            }
            leave_out_facts(field);
        }
    }
}

/// Compares two parts, and returns an error for the first field that differs.
fn same(path: &str, found: &Value, right: &Value) -> Result<(), ScenarioError> {
    if let (Value::Object(fields), Value::Object(others)) = (found, right) {
        let differs = |name: &&String| found[name.as_str()] != right[name.as_str()];
        // A single entry names a kind, such as `lognormal`: another kind is another value as a whole.
        let is_other_kind = fields.len() == 1 && !fields.keys().eq(others.keys());
        if let Some(name) = fields.keys().chain(others.keys()).find(differs).filter(|_| !is_other_kind) {
            return same(&format!("{path}.{name}"), &found[name.as_str()], &right[name.as_str()]);
        }
    }
    if found == right {
        return Ok(());
    }
    let problem = format!("is {found}; in this task it is {right} for everybody: leave it out");
    Err(ScenarioError::wrong(path, problem))
}

/// Checks that every machine of a part has the core count of its machine type.
fn cores(path: &str, part: &Value) -> Result<(), ScenarioError> {
    let Value::Object(fields) = part else { return Ok(()) };
    let machine_type = part["machine_type"].as_str().unwrap_or_default();
    if let Some(cores) = cores_of(machine_type).filter(|cores| part["cores"] != *cores) {
        let problem = format!("is {}; {machine_type} has {cores}", part["cores"]);
        return Err(ScenarioError::wrong(format!("{path}.cores"), problem));
    }
    fields.iter().try_for_each(|(name, value)| cores(&format!("{path}.{name}"), value))
}

/// Returns a machine type's core count from its size: `large` has 2, `xlarge` 4, `2xlarge` 8. Returns `None`
/// for other sizes.
fn cores_of(machine_type: &str) -> Option<u64> {
    match machine_type.rsplit_once('.')?.1 {
        "large" => Some(2),
        "xlarge" => Some(4),
        size => size.strip_suffix("xlarge")?.parse::<u64>().ok()?.checked_mul(4),
    }
}

/// Replaces wildcard node names (`*-…`) in a fault with one of the player's nodes. If several match, each run
/// picks a different one, so a design must survive the loss of each. Returns `false` if the design has no such node, and the
/// fault is then left out.
fn name_nodes(fault: &mut Value, names: &[String], run: usize) -> bool {
    match fault {
        Value::Array(entries) => {
            let endings: Vec<String> = entries.iter().filter_map(ending).map(str::to_string).collect();
            entries.retain(|entry| ending(entry).is_none());
            let fits = Vec::from_iter(
                names.iter().filter(|name| endings.iter().any(|ending| name.ends_with(ending))),
            );
            entries.extend(fits.get(run % fits.len().max(1)).map(|name| json!(name)));
            (endings.is_empty() || !entries.is_empty())
                && entries.iter_mut().all(|entry| name_nodes(entry, names, run))
        }
        Value::Object(fields) => fields.values_mut().all(|field| name_nodes(field, names, run)),
        _ => true,
    }
}

/// Returns the suffix of a wildcard node name, or `None` if the entry has no wildcard.
fn ending(entry: &Value) -> Option<&str> {
    entry.as_str()?.strip_prefix('*')
}
