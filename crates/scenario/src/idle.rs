//! Runs the valid subset of a drawing. Each part or wire that validation rejects is left out, with the
//! reason.

use crate::error::ScenarioError;
use crate::kind::{Kind, kind_and_section};
use crate::parse::{from_tree, parse, tree_of};
use crate::schema::Scenario;
use serde_json::{Map, Value};
use std::collections::BTreeSet;

/// A part or wire that is left out of the run because validation rejects it.
#[derive(Clone, Debug, PartialEq)]
pub struct Idle {
    pub cluster: usize,
    /// The key of the part that is left out of the run, or of the start of the wire that is left out.
    pub part: String,
    /// The key of the part at the end of the wire that is left out of the run; `None` if a whole part is left
    /// out.
    pub to: Option<String>,
    pub why: ScenarioError,
}

/// Removes invalid parts and wires until the scenario validates, and returns the scenario with the list of
/// removals. Returns the first error if a setting is wrong or no users would remain.
pub fn without_idle(tree: &Value) -> Result<(Scenario, Vec<Idle>), ScenarioError> {
    let (mut tree, mut idle) = (tree.clone(), Vec::<Idle>::new());
    // Each round takes a part or a wire away.
    loop {
        let named = named_groups(&tree);
        let error = match from_tree(&tree, None) {
            Ok(scenario) => return Ok((scenario, idle)),
            Err(error) => error,
        };
        match leave_out(&mut tree, &error) {
            Some(found) => idle.push(found),
            None => return Err(idle.into_iter().next().map_or(error, |first| first.why)),
        }
        for group in named.difference(&named_groups(&tree)) {
            withhold_load(&mut tree, group);
        }
    }
}

/// Parses JSON text, and then removes invalid parts and wires as [`without_idle`] does. An error includes its
/// line number.
pub fn parse_without_idle(json: &str) -> Result<(Scenario, Vec<Idle>), ScenarioError> {
    without_idle(&tree_of(json)?).map_err(|error| parse(json).err().unwrap_or(error))
}

/// Returns the workload groups that any users part of any design names.
pub fn named_groups(tree: &Value) -> BTreeSet<String> {
    let designs = tree["clusters"].as_array().into_iter().flatten();
    let parts = designs.filter_map(|cluster| cluster["design"]["parts"].as_object()).flat_map(Map::values);
    parts.filter_map(|part| part["users"]["group"].as_str().map(str::to_string)).collect()
}

/// Removes a group and its share of the request rate from the workload. The remaining users would otherwise
/// send that load.
fn withhold_load(tree: &mut Value, group: &str) -> Option<()> {
    let rate = tree["workload"]["rate_per_s"].as_f64()?;
    let groups = tree.pointer_mut("/workload/groups")?.as_object_mut().filter(|groups| groups.len() > 1)?;
    let share = |group: &Value| group["share"].as_f64().unwrap_or(1.0);
    let withheld = share(&groups.remove(group)?);
    let left: f64 = groups.values().map(share).sum();
    *tree.pointer_mut("/workload/rate_per_s")? = (rate * left / (left + withheld)).into();
    Some(())
}

fn leave_out(tree: &mut Value, error: &ScenarioError) -> Option<Idle> {
    let ScenarioError::WrongField { field, .. } = error else { return None };
    let (cluster, rest) = field.strip_prefix("clusters[")?.split_once("].design.")?;
    let design = tree.pointer_mut(&format!("/clusters/{cluster}/design"))?;
    let found = |part: &str, to: Option<&str>| {
        Some(Idle {
            cluster: cluster.parse().ok()?,
            part: part.to_string(),
            to: to.map(str::to_string),
            why: error.clone(),
        })
    };
    if let Some(place) = rest.strip_prefix("wires[").and_then(|rest| rest.strip_suffix(']')) {
        let wires = design.get_mut("wires")?.as_array_mut()?;
        let wire =
            place.parse().ok().filter(|place| *place < wires.len()).map(|place| wires.remove(place))?;
        let [from, to] = ends(&wire)?;
        return found(from, Some(to));
    }
    // Users who cannot choose among their wires keep the first ones.
    if let Some(key) = rest.strip_prefix("parts.").filter(|key| design["parts"][key]["users"].is_object())
        && let Some(Value::Array(wires)) = design.get_mut("wires")
        && let own =
            (0..wires.len()).filter(|place| ends(&wires[*place]).is_some_and(|[from, _]| from == key))
        && let Some(last) = own.skip(1).last()
    {
        return found(key, Some(ends(&wires.remove(last))?[1]));
    }
    let mut path = rest.strip_prefix("parts.")?.split('.');
    let (key, parts) = (path.next()?, design.get_mut("parts")?.as_object_mut()?);
    let kind_of = |part: &Value| kind_and_section(part).map(|(kind, _)| kind);
    // A longer path names a setting, which is wrong and not idle.
    if path.nth(1).is_some()
        || kind_of(&parts.remove(key)?).is_none()
        || !parts.values().any(|part| kind_of(part) == Some(Kind::Users))
    {
        return None;
    }
    if let Some(Value::Array(wires)) = design.get_mut("wires") {
        wires.retain(|wire| ends(wire).is_none_or(|ends| !ends.contains(&key)));
    }
    let frames = design.get_mut("regions").and_then(Value::as_array_mut).into_iter().flatten();
    frames
        .filter_map(|frame| frame.get_mut("parts")?.as_array_mut())
        .for_each(|parts| parts.retain(|part| part != key));
    found(key, None)
}

fn ends(wire: &Value) -> Option<[&str; 2]> {
    let [from, to] = if wire.is_array() { [&wire[0], &wire[1]] } else { [&wire["from"], &wire["to"]] };
    Some([from.as_str()?, to.as_str()?])
}
