//! Edits the load of one *Users* part among several.
//!
//! The workload has one rate, which `workload.groups` divides. A part gets its own group when it is added or
//! its load first changes, so that the other parts keep their load. All designs of a scenario still get the
//! same requests.

use super::drawing::{Drawing, fields, inner};
use super::kind::Kind;
use super::load::{load_as_typed, type_load};
use faultline_scenario::design::Design;
use faultline_scenario::idle::{named_groups, without_idle};
use faultline_scenario::limits::CLIENTS_USUAL;
use faultline_texts::text;
use serde_json::{Map, Value, json};

/// The traffic that one *Users* component sends for one group of the workload.
struct Stream {
    part: String,
    /// The workload group's name; empty if the workload has no groups.
    group: String,
    rate_per_s: f64,
}

fn drawing(scenario: &Value, cluster: usize) -> Drawing {
    Drawing::new(scenario["clusters"][cluster]["design"].clone())
}

/// Returns whether a design has more than one *Users* component.
pub fn has_several_users(scenario: &Value, cluster: usize) -> bool {
    drawing(scenario, cluster).parts().iter().filter(|part| part.kind == Kind::Users).count() > 1
}

/// Splits the workload's request rate by *Users* component and workload group. A group's traffic comes from
/// the components that name it, or else from those that name no group, or else from all.
fn streams(scenario: &Value, cluster: usize) -> Vec<Stream> {
    let (drawing, workload) = (drawing(scenario, cluster), &scenario["workload"]);
    let users: Vec<_> = drawing.parts().into_iter().filter(|part| part.kind == Kind::Users).collect();
    let share = |section: &Value| section["share"].as_f64().unwrap_or(1.0);
    let named = |section: &Value| section["group"].as_str().unwrap_or_default().to_string();
    let mut groups: Vec<(&str, f64)> = workload["groups"]
        .as_object()
        .into_iter()
        .flatten()
        .map(|(name, group)| (name.as_str(), share(group)))
        .collect();
    groups.extend(groups.is_empty().then_some(("", 1.0)));
    let per_share = workload["rate_per_s"].as_f64().unwrap_or_default()
        / groups.iter().map(|(_, share)| share).sum::<f64>();
    let mut streams = Vec::new();
    for (group, own) in groups {
        let name = [group, ""].into_iter().find(|name| users.iter().any(|part| named(part.section) == *name));
        let parts = users.iter().filter(|part| name.is_none_or(|name| named(part.section) == name));
        let all: f64 = parts.clone().map(|part| share(part.section)).sum();
        streams.extend(parts.map(|part| Stream {
            part: part.key.to_string(),
            group: group.to_string(),
            rate_per_s: per_share * own * share(part.section) / all,
        }));
    }
    streams
}

/// Returns the requests per second that one *Users* component sends.
pub fn rate_of(scenario: &Value, cluster: usize, users: &str) -> f64 {
    let rate: f64 = streams(scenario, cluster)
        .iter()
        .filter(|stream| stream.part == users)
        .map(|stream| stream.rate_per_s)
        .sum();
    // Shares leave rounding errors.
    (rate * 1e6).round() / 1e6
}

/// Returns whether a *Users* component's wires carry only reads (`true`) or only writes (`false`). `None` if
/// they carry both, or the component is not simulated.
fn only_reads(scenario: &Value, cluster: usize, users: &str) -> Option<bool> {
    let design = Design::of(without_idle(scenario).ok()?.0.clusters.get(cluster)?);
    let users = design.parts.iter().position(|part| part.key == users)?;
    let takes = |is_write: bool| {
        design
            .called_by(users)
            .any(|wire| wire.applies_to(is_write) && (is_write || !design.kind_of(wire.to).is_channel()))
    };
    Some(takes(false)).filter(|reads| *reads != takes(true))
}

/// Returns a stub scenario whose whole workload is the load of one *Users* component.
fn alone(scenario: &Value, cluster: usize, users: &str) -> Value {
    let (workload, rate) = (&scenario["workload"], rate_of(scenario, cluster, users));
    let reads = |stream: &Stream| {
        let share = workload["groups"][&stream.group]["reads"].as_f64().or(workload["reads"].as_f64());
        share.unwrap_or_default() * stream.rate_per_s / rate
    };
    let reads: f64 = streams(scenario, cluster).iter().filter(|stream| stream.part == users).map(reads).sum();
    let reads = only_reads(scenario, cluster, users).map_or((reads * 1e9).round() / 1e9, f64::from);
    json!({"workload": {"rate_per_s": rate, "reads": reads, "requests": workload["requests"]}})
}

/// Formats the load of one *Users* component as a phrase that [`type_load_of`] can parse. Users whose wires
/// carry only writes send no reads.
pub fn load_of(scenario: &Value, cluster: usize, users: &str) -> String {
    load_as_typed(&alone(scenario, cluster, users))
}

/// Sets the load of one *Users* component from a typed phrase, and keeps the others' load. On error, the
/// scenario is unchanged.
pub fn type_load_of(scenario: &mut Value, cluster: usize, users: &str, typed: &str) -> Result<(), String> {
    if !has_several_users(scenario, cluster) && scenario["workload"]["groups"].is_null() {
        return type_load(scenario, typed);
    }
    let before = alone(scenario, cluster, users);
    let mut own = before.clone();
    type_load(&mut own, typed)?;
    let (rate, reads) =
        (own["workload"]["rate_per_s"].as_f64().unwrap_or_default(), &own["workload"]["reads"]);
    if let Some(only_reads) =
        only_reads(scenario, cluster, users).filter(|_| *reads != before["workload"]["reads"])
    {
        return Err(text!("board.load.one-way", only_reads));
    }
    let factor = rate / rate_of(scenario, cluster, users);
    change(scenario, cluster, users, |rate, group| {
        *rate *= factor;
        if *reads != before["workload"]["reads"] {
            fields(group).insert("reads".to_string(), reads.clone());
        }
    })
}

/// Multiplies the load of one *Users* component by `factor`, with a minimum of one request per second.
pub fn scale_load_of(scenario: &mut Value, cluster: usize, users: &str, factor: f64) -> Result<(), String> {
    let before = rate_of(scenario, cluster, users);
    let after = (before * factor).max(1.0).round();
    if has_several_users(scenario, cluster) {
        return change(scenario, cluster, users, |rate, _| *rate *= after / before);
    }
    *inner(inner(scenario, "workload"), "rate_per_s") = after.into();
    Ok(())
}

/// Returns each kind of request in the workload, and whether the given *Users* component sends it.
pub fn requests_of(scenario: &Value, cluster: usize, users: &str) -> Vec<(String, bool)> {
    let (workload, streams) = (&scenario["workload"], streams(scenario, cluster));
    let makes = |request: &str| {
        let mut named = streams
            .iter()
            .filter(|stream| stream.part == users)
            .map(|stream| workload["groups"][&stream.group]["requests"].as_array());
        named.any(|names| {
            names.is_none_or(|names| names.is_empty() || names.iter().any(|name| name == request))
        })
    };
    workload["requests"]
        .as_object()
        .into_iter()
        .flatten()
        .map(|(name, _)| (name.clone(), makes(name)))
        .collect()
}

/// Toggles whether a *Users* component sends a kind of request. On error, the scenario is unchanged.
pub fn toggle_request(
    scenario: &mut Value,
    cluster: usize,
    users: &str,
    request: &str,
) -> Result<(), String> {
    let all = requests_of(scenario, cluster, users).into_iter();
    let made: Vec<String> =
        all.filter(|(name, is_made)| *is_made != (name == request)).map(|(name, _)| name).collect();
    if made.is_empty() {
        return Err(text!("board.load.one-request").to_string());
    }
    change(scenario, cluster, users, |_, group| *inner(group, "requests") = json!(made))
}

/// Gives every *Users* component its own workload groups, and then applies `edit` to the rate and settings of
/// each group of the component `users`.
fn change(
    scenario: &mut Value,
    cluster: usize,
    users: &str,
    edit: impl Fn(&mut f64, &mut Value),
) -> Result<(), String> {
    let (streams, mut drawing) = (streams(scenario, cluster), drawing(scenario, cluster));
    let known = scenario["workload"]["groups"].as_object().cloned().unwrap_or_default();
    let mut groups: Vec<(String, f64, Value)> = Vec::new();
    for stream in &streams {
        let is_shared =
            stream.group.is_empty() || streams.iter().filter(|other| other.group == stream.group).count() > 1;
        // A part can name only one group.
        if is_shared && streams.iter().filter(|other| other.part == stream.part).count() > 1 {
            return Err(text!("board.load.shared-groups").to_string());
        }
        let is_taken = |name: &str| {
            name != stream.group && known.contains_key(name) || groups.iter().any(|(other, ..)| other == name)
        };
        let name = if is_shared { free_name(&stream.part, is_taken) } else { stream.group.clone() };
        if is_shared {
            drawing.set(&stream.part, "group", name.as_str().into());
        }
        let (mut rate, mut group) =
            (stream.rate_per_s, known.get(&stream.group).cloned().unwrap_or_else(|| json!({})));
        if stream.part == users {
            edit(&mut rate, &mut group);
        }
        groups.push((name, rate, group));
    }
    scenario["clusters"][cluster]["design"] = drawing.design().clone();
    write_groups(scenario, groups);
    Ok(())
}

fn free_name(key: &str, is_taken: impl Fn(&str) -> bool) -> String {
    let mut names = std::iter::once(key.to_string()).chain((2..).map(|number| format!("group-{number}")));
    names.find(|name| !is_taken(name)).unwrap_or_default()
}

/// Writes the workload's groups, each given as name, rate and other settings. Shares are stored as
/// percentages.
fn write_groups(scenario: &mut Value, groups: Vec<(String, f64, Value)>) {
    let total: f64 = groups.iter().map(|(_, rate, _)| rate).sum();
    let workload = fields(inner(scenario, "workload"));
    let clients = workload.get("clients").and_then(Value::as_u64).unwrap_or(CLIENTS_USUAL.into());
    if clients < groups.len() as u64 {
        workload.insert("clients".to_string(), groups.len().into());
    }
    let with_share = |(name, rate, mut group): (String, f64, Value)| {
        *inner(&mut group, "share") = (100.0 * rate / total).into();
        (name, group)
    };
    workload.insert(
        "groups".to_string(),
        Value::Object(groups.into_iter().map(with_share).collect::<Map<_, _>>()),
    );
    workload.insert("rate_per_s".to_string(), ((total * 1e6).round() / 1e6).into());
}

/// Lets the first *Users* component keep its whole load when a second is added. The two share the load
/// instead if the design has regions (they are then the same users in different places), or if the scenario
/// has other designs (the load must stay comparable).
fn give_first_users_a_group(before: &Value, scenario: &mut Value, cluster: usize) {
    let earlier = streams(before, cluster);
    let [Stream { part, group, rate_per_s }] = earlier.as_slice() else { return };
    let mut drawing = drawing(scenario, cluster);
    let has_regions = drawing.design()["regions"].as_array().is_some_and(|regions| !regions.is_empty());
    let is_alone = scenario["clusters"].as_array().is_some_and(|designs| designs.len() == 1);
    let is_joined = has_several_users(scenario, cluster) && drawing.kind(part).is_some();
    if group.is_empty() && *rate_per_s > 0.0 && is_joined && is_alone && !has_regions {
        drawing.set(part, "group", part.as_str().into());
        scenario["clusters"][cluster]["design"] = drawing.design().clone();
        write_groups(scenario, vec![(part.clone(), *rate_per_s, json!({}))]);
    }
}

/// Updates the workload's groups after a design was edited. A removed *Users* component takes its load with
/// it, and a new one that would send no requests gets the rate of the smallest group.
pub fn follow_drawing(before: &Value, scenario: &mut Value, cluster: usize) {
    give_first_users_a_group(before, scenario, cluster);
    let Some(known) = scenario["workload"]["groups"].as_object().filter(|groups| !groups.is_empty()) else {
        return;
    };
    let share = |group: &Value| group["share"].as_f64().unwrap_or(1.0);
    let per_share = scenario["workload"]["rate_per_s"].as_f64().unwrap_or_default()
        / known.values().map(share).sum::<f64>();
    let (were_named, are_named, count) = (named_groups(before), named_groups(scenario), known.len());
    let left = known.iter().filter(|(name, _)| are_named.contains(*name) || !were_named.contains(*name));
    let mut groups: Vec<(String, f64, Value)> =
        left.map(|(name, group)| (name.clone(), per_share * share(group), group.clone())).collect();
    let Some(least) = groups.iter().map(|(_, rate, _)| *rate).reduce(f64::min) else {
        fields(inner(scenario, "workload")).remove("groups");
        return;
    };
    let (mut is_changed, mut drawing) = (groups.len() < count, drawing(scenario, cluster));
    let users =
        drawing.parts().into_iter().filter(|part| part.kind == Kind::Users).map(|part| part.key.to_string());
    let is_new = |key: &String| {
        before["clusters"][cluster]["design"]["parts"][key].is_null()
            && rate_of(scenario, cluster, key) == 0.0
    };
    for key in users.filter(is_new).collect::<Vec<String>>() {
        let name = free_name(&key, |name| groups.iter().any(|(other, ..)| other == name));
        drawing.set(&key, "group", name.as_str().into());
        groups.push((name, least, json!({})));
        is_changed = true;
    }
    if is_changed {
        scenario["clusters"][cluster]["design"] = drawing.design().clone();
        write_groups(scenario, groups);
    }
}
