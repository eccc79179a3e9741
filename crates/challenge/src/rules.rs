//! What a player may decide, in a challenge or an interview.
//!
//! The player decides what is built: parts, wires, settings, machines, and where machines stand. The world is the same for
//! everybody: traffic, faults, network, prices, and where people live. So are the facts of each part, which are no
//! decisions: how long a core works on a request, how long a disk takes, how many cores a machine of some type has. A design
//! that says otherwise is refused, with the place.
//!
//! **To add a fact that players of challenges cannot change.** A core time is one if its name ends in `service`; for
//! anything else, its name in `FACTS` of this file. Test: `a_design_that_changes_the_world_is_refused_with_the_place` in
//! `tests/program/challenges.rs`.

use faultline_scenario::design::{Content, Design};
use faultline_scenario::document::read;
use faultline_scenario::names::{CLIENT, seats, zone_of};
use faultline_scenario::parse::from_tree;
use faultline_scenario::schema::{ClusterSection, DesignSection, PartSection, SCENARIO_VERSION};
use faultline_scenario::{Scenario, ScenarioError};
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;

/// Where the player's design stands in the scenarios that are made of it.
const DESIGN: &str = "clusters[0].design";

/// Facts beside those whose names end in `service`, which are core times.
const FACTS: [&str; 18] = [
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
];

/// A design with a difference applied to it: fields of objects one by one, everything else as a whole; null takes a field out
/// (JSON Merge Patch, RFC 7396).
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

/// The fields of the same names of a [`Challenge`](super::file::Challenge).
pub struct Rules<'a> {
    pub name: &'a str,
    pub title: &'a str,
    pub world: &'a Map<String, Value>,
    pub facts: &'a BTreeMap<String, Value>,
    pub passes: Option<&'a str>,
}

impl Rules<'_> {
    /// The run of a design without faults, if the design keeps the rules.
    pub fn admit(&self, design: &Value) -> Result<Scenario, ScenarioError> {
        let calm = self.scenario(design, 1, &[])?;
        let ClusterSection::Design(drawn) = &calm.clusters[0] else { unreachable!("it was put there") };
        self.same_facts(drawn).map_err(of_player)?;
        let built = Design::of(&calm.clusters[0]);
        self.same_people(&calm, &built).map_err(of_player)?;
        self.all_pass(&built).map_err(of_player)?;
        Ok(calm)
    }

    /// A design in this world, whether or not it keeps the rules.
    pub fn scenario(&self, design: &Value, seed: u64, faults: &[Value]) -> Result<Scenario, ScenarioError> {
        let mut tree = self.world.clone();
        let own = json!({
            "version": SCENARIO_VERSION, "name": self.name, "title": self.title, "seed": seed,
            "faults": faults, "clusters": [{"design": self.with_facts(design)}],
        });
        tree.extend(own.as_object().cloned().unwrap_or_default());
        from_tree(&tree.into(), None).map_err(of_player)
    }

    /// The design with the facts of this challenge written into every part, where it says nothing of them.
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

    /// Whether every part has the facts of its kind, and machines the cores that are paid for.
    fn same_facts(&self, design: &DesignSection) -> Result<(), ScenarioError> {
        for (name, part) in &design.parts {
            let kind = part.kind().name();
            let path = format!("{DESIGN}.parts.{name}.{kind}");
            let own = tree(part);
            // The same part as if its player had said nothing of facts.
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

    /// Whether people live where they would without the player.
    fn same_people(&self, scenario: &Scenario, design: &Design) -> Result<(), ScenarioError> {
        let mut unmoved = design.clone();
        unmoved.placement.clear();
        let mut people = seats(design, &scenario.workload).into_iter().filter(|seat| seat.role() == CLIENT);
        let zones = &scenario.zones;
        if people.all(|seat| zone_of(design, seat, zones) == zone_of(&unmoved, seat, zones)) {
            return Ok(());
        }
        let problem = "moves people; where they live belongs to the task: place machines only";
        Err(ScenarioError::wrong(format!("{DESIGN}.placement"), problem))
    }

    /// Whether every request passes a part of the kind that the challenge is about.
    fn all_pass(&self, design: &Design) -> Result<(), ScenarioError> {
        let Some(kind) = self.passes else { return Ok(()) };
        let kind_of = |part: usize| design.parts[part].content.kind().name();
        let is_users = |part: &usize| matches!(design.parts[*part].content, Content::Users(_));
        let mut next: Vec<usize> = (0..design.parts.len()).filter(is_users).collect();
        while let Some(part) = next.pop() {
            if matches!(design.parts[part].content, Content::Ring(_) | Content::Database(_)) {
                let problem = format!(
                    "is reached without a {kind}; in this task every request passes one: draw the wire through it"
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

/// An error with its place as the player's file has it.
fn of_player(error: ScenarioError) -> ScenarioError {
    error.moved(|field| {
        let own = field.strip_prefix(DESIGN).map(|own| own.trim_start_matches('.'));
        own.unwrap_or(field).to_string()
    })
}

/// Whether a setting says how the world is, and not how somebody decided.
pub fn is_fact(name: &str) -> bool {
    name.ends_with("service") || FACTS.contains(&name)
}

/// Writes facts into a part where it says nothing of them. What it says stays, and is refused later if it differs.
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

/// Whether two parts are the same; names the first difference.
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

/// Whether every machine of a part has the cores of its type.
fn cores(path: &str, part: &Value) -> Result<(), ScenarioError> {
    let Value::Object(fields) = part else { return Ok(()) };
    let machine_type = part["machine_type"].as_str().unwrap_or_default();
    if let Some(cores) = cores_of(machine_type).filter(|cores| part["cores"] != *cores) {
        let problem = format!("is {}; {machine_type} has {cores}", part["cores"]);
        return Err(ScenarioError::wrong(format!("{path}.cores"), problem));
    }
    fields.iter().try_for_each(|(name, value)| cores(&format!("{path}.{name}"), value))
}

/// Cores of a machine type by its size: `large` has 2, `xlarge` 4, `2xlarge` 8. None for machines that are not sold by size.
fn cores_of(machine_type: &str) -> Option<u64> {
    match machine_type.rsplit_once('.')?.1 {
        "large" => Some(2),
        "xlarge" => Some(4),
        size => size.strip_suffix("xlarge")?.parse::<u64>().ok()?.checked_mul(4),
    }
}
