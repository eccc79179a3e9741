//! Edits the fields of wires, chiefly the kinds of data that a wire carries.
//!
//! The scenario's workload must define every kind that a wire names, so both are updated together. Naming
//! *photos* on the wire to a second store creates that kind of data, and another for everything else.

use super::drawing::{Drawing, ends, fields, inner};
use super::kind::Kind;
use super::requests::data_of_requests;
use faultline_scenario::meaning::{Meaning, Operations};
use faultline_texts::text;
use serde_json::{Map, Value, json};

/// The name of the catch-all data category, which covers the rows that no wire of the design names.
const OTHERS: &str = "others";
/// Maximum length of a data category's name, such as `photos`.
const NAME_CHARS_MAX: usize = 24;

/// Returns the data categories, such as `photos`, that a wire carries. Empty means all that the caller's
/// other wires do not name.
pub fn data_of<'s>(scenario: &'s Value, cluster: usize, wire: (&str, &str)) -> Vec<&'s str> {
    data_in(&scenario["clusters"][cluster]["design"], wire)
}

fn data_in<'d>(design: &'d Value, wire: (&str, &str)) -> Vec<&'d str> {
    let mut wires = design["wires"].as_array().into_iter().flatten();
    wires.find(|other| ends(other) == Some(wire)).map(named).unwrap_or_default()
}

impl Drawing {
    /// Returns the caching strategy that a wire states, as named in files; `None` for the default.
    pub fn caching(&self, wire: (&str, &str)) -> Option<&str> {
        self.written_wire(wire)["cache"].as_str()
    }

    pub fn set_caching(&mut self, wire: (&str, &str), caching: Option<&str>) {
        set_on_wire(self.design_mut(), wire, "cache", caching.map(Value::from));
    }

    /// Sets how a caller uses a wire's target (the wire's `as` field), and removes the fields that no longer
    /// apply. `None` restores the default.
    pub fn set_meaning(&mut self, wire: (&str, &str), meaning: Option<Meaning>) {
        set_on_wire(self.design_mut(), wire, "as", meaning.map(|meaning| meaning.name().into()));
        if meaning != Some(Meaning::Derives) {
            ["fan_out", "into"]
                .into_iter()
                .for_each(|field| set_on_wire(self.design_mut(), wire, field, None));
        }
        if meaning.is_some_and(|meaning| meaning != Meaning::Caches) {
            self.set_caching(wire, None);
        }
        let Some((meaning, from)) = meaning.zip(self.kind(wire.0)) else { return };
        if !meaning.takes_operations(from) {
            set_on_wire(self.design_mut(), wire, "on", None);
        }
        if !meaning.takes_share(from) {
            set_on_wire(self.design_mut(), wire, "share", None);
        }
    }

    /// Sets whether a wire applies to reads, writes or both. `None` restores the default.
    pub fn set_operations(&mut self, wire: (&str, &str), operations: Option<Operations>) {
        set_on_wire(self.design_mut(), wire, "on", operations.map(|operations| operations.name().into()));
    }

    /// Sets a wire's share of the requests from a typed percentage, such as `10` or `2.5 %`. Empty input
    /// restores the default. On error, the drawing is unchanged.
    pub fn type_share(&mut self, wire: (&str, &str), typed: &str) -> Result<(), String> {
        let number = typed.trim().trim_end_matches('%').trim_end().replace(',', ".");
        let percent = number.parse::<f64>().ok().filter(|percent| *percent > 0.0 && *percent <= 100.0);
        if percent.is_none() && !typed.trim().is_empty() {
            return Err(text!("board.share-refused").to_string());
        }
        set_on_wire(self.design_mut(), wire, "share", percent.map(|percent| (percent / 100.0).into()));
        Ok(())
    }

    /// Returns a field of a wire, such as `as` or `fan_out`, if the wire sets it.
    pub fn said_on(&self, wire: (&str, &str), field: &str) -> Option<&Value> {
        self.written_wire(wire).get(field)
    }

    /// Sets the number of derived rows that workers write over a wire for each event.
    pub fn set_fan_out(&mut self, wire: (&str, &str), rows: u32) {
        set_on_wire(self.design_mut(), wire, "fan_out", Some(rows.into()));
    }

    /// Returns the data categories that a wire of this design names. See [`data_of`].
    pub fn data_of(&self, wire: (&str, &str)) -> Vec<&str> {
        data_in(self.design(), wire)
    }
}

/// Formats the data categories that a wire carries, for the text field. Each shows its percentage of all rows
/// if shares are set.
pub fn data_as_typed(scenario: &Value, cluster: usize, wire: (&str, &str)) -> String {
    let known = scenario["workload"]["data"].as_object();
    let is_shared = known.into_iter().flatten().any(|(_, kind)| kind.get("share").is_some());
    let all: f64 = known.into_iter().flatten().map(|(_, kind)| share(kind)).sum();
    let words = |kind: &str| match known.and_then(|known| known.get(kind)).filter(|_| is_shared) {
        Some(one) => format!("{kind} {} %", (1_000.0 * share(one) / all).round() / 10.0),
        None => kind.to_string(),
    };
    data_of(scenario, cluster, wire).into_iter().map(words).collect::<Vec<String>>().join(", ")
}

/// Sets the data categories that a wire carries from a comma-separated list; empty input means all the rest.
/// `photos 30 %` also sets that category's share of all rows.
pub fn name_data(scenario: &mut Value, cluster: usize, wire: (&str, &str), typed: &str) {
    // A comma between digits belongs to a number: `30,5 %`.
    let letters: Vec<char> = typed.chars().collect();
    let is_digit = |at: usize| letters.get(at).is_some_and(char::is_ascii_digit);
    let is_point = |at: usize| letters[at] == ',' && at > 0 && is_digit(at - 1) && is_digit(at + 1);
    let typed: String = (0..letters.len()).map(|at| if is_point(at) { '.' } else { letters[at] }).collect();
    let typed: Vec<(&str, Option<f64>)> = typed.split(',').map(percentage).collect();
    let typed = typed.into_iter().map(|(name, percent)| (kind(name), percent));
    let typed: Vec<(String, Option<f64>)> = typed.filter(|(kind, _)| !kind.is_empty()).collect();
    let kinds: Vec<&String> = typed.iter().map(|(kind, _)| kind).collect();
    let Some(design) = scenario.pointer_mut(&format!("/clusters/{cluster}/design")) else { return };
    set_on_wire(design, wire, "data", (!kinds.is_empty()).then(|| json!(kinds)));
    // Workers that fill the store with rows of no named kind now write the kind that is read there.
    let feeds = design["wires"].as_array_mut().into_iter().flatten();
    for feed in feeds.filter(|feed| feed["to"] == wire.1 && feed["into"] == wire.1 && !kinds.is_empty()) {
        feed["into"] = json!(kinds[0]);
    }
    sync_workload_kinds(scenario);
    share_out(scenario, &typed);
}

/// Names the category of derived data that workers write over a wire, and makes the services that call the
/// target store read that category there. With empty input, the derived rows are never read.
pub fn name_derived(scenario: &mut Value, cluster: usize, wire: (&str, &str), typed: &str) {
    let Some(design) = scenario.pointer_mut(&format!("/clusters/{cluster}/design")) else { return };
    let name = Some(kind(typed)).filter(|name| !name.is_empty());
    let wires = || design["wires"].as_array().into_iter().flatten();
    let before = wires().find(|other| ends(other) == Some(wire)).and_then(|own| own["into"].as_str());
    let is_free = |other: &&Value| named(other).iter().all(|data| Some(*data) == before);
    let reads = |(from, to): &(&str, &str)| *to == wire.1 && design["parts"][from]["service"].is_object();
    let readers: Vec<String> =
        wires().filter(is_free).filter_map(ends).filter(reads).map(|(from, _)| from.to_string()).collect();
    for service in readers {
        set_on_wire(design, (&service, wire.1), "data", name.as_ref().map(|name| json!([name])));
    }
    set_on_wire(design, wire, "into", name.map(Value::from));
    sync_workload_kinds(scenario);
}

/// Sets a field of a wire, or removes it if `value` is `None`. A wire with no fields besides its ends is
/// stored as a pair.
pub(super) fn set_on_wire(design: &mut Value, wire: (&str, &str), field: &str, value: Option<Value>) {
    let wires = design.get_mut("wires").and_then(Value::as_array_mut);
    let Some(found) = wires.into_iter().flatten().find(|other| ends(other) == Some(wire)) else { return };
    if !found.is_object() {
        *found = json!({"from": wire.0, "to": wire.1});
    }
    let wire_fields = fields(found);
    match value {
        Some(value) => wire_fields.insert(field.to_string(), value),
        None => wire_fields.remove(field),
    };
    if wire_fields.len() == 2 {
        *found = json!([wire.0, wire.1]);
    }
}

fn share(kind: &Value) -> f64 {
    kind["share"].as_f64().unwrap_or(1.0)
}

/// Splits input such as `photos 30 %` into a name and an optional percentage.
fn percentage(typed: &str) -> (&str, Option<f64>) {
    let Some(words) = typed.trim().strip_suffix('%').map(str::trim_end) else { return (typed, None) };
    let name = words.trim_end_matches(|letter: char| letter.is_ascii_digit() || letter == '.');
    match words[name.len()..].parse::<f64>() {
        // A kind can have neither all rows nor none.
        Ok(percent) => (name, Some(percent.clamp(0.1, 99.9))),
        Err(_) => (typed, None),
    }
}

/// Gives data categories the percentages that the user typed, and divides the rest among the other categories
/// in their existing proportions.
fn share_out(scenario: &mut Value, typed: &[(String, Option<f64>)]) {
    let Some(Value::Object(known)) = scenario.pointer_mut("/workload/data") else { return };
    let given: f64 = typed.iter().filter_map(|(_, percent)| *percent).sum();
    let percent_of =
        |kind: &String| typed.iter().find_map(|(name, percent)| percent.filter(|_| name == kind));
    let shares: Vec<f64> = known.values().filter(|kind| kind.get("share").is_some()).map(share).collect();
    if given == 0.0 && (shares.is_empty() || shares.len() == known.len()) {
        return;
    }
    // A kind without a share gets the average of the others.
    let usual = if shares.is_empty() { 1.0 } else { shares.iter().sum::<f64>() / shares.len() as f64 };
    let now = |kind: &Value| kind["share"].as_f64().unwrap_or(usual);
    let others: f64 =
        known.iter().filter(|(name, _)| percent_of(name).is_none()).map(|(_, kind)| now(kind)).sum();
    let left = (100.0 - given).max(0.1);
    for (name, kind) in known {
        let share = percent_of(name).unwrap_or(left * now(kind) / others);
        fields(kind).insert("share".to_string(), json!((share * 1_000.0).round() / 1_000.0));
    }
}

/// Converts typed text into a valid name: `Profile pictures` becomes `profile-pictures`.
pub(super) fn kind(typed: &str) -> String {
    let letters = typed.trim().to_ascii_lowercase();
    let letters = letters.chars().map(|letter| if letter.is_ascii_alphanumeric() { letter } else { '-' });
    let all: String = letters.take(NAME_CHARS_MAX).collect();
    all.trim_matches('-').trim_start_matches(|letter: char| letter.is_ascii_digit()).to_string()
}

/// Removes the data categories that only deleted wires named. Their rows go to the remaining categories.
pub fn forget_lost_kinds(before: &Value, scenario: &mut Value) {
    let all = |scenario: &Value| -> Vec<String> {
        let clusters = scenario["clusters"].as_array().into_iter().flatten();
        let wires = clusters.filter_map(|cluster| cluster["design"]["wires"].as_array()).flatten();
        wires.flat_map(named).map(str::to_string).collect()
    };
    let left = all(scenario);
    if all(before).iter().any(|kind| !left.contains(kind)) {
        sync_workload_kinds(scenario);
    }
}

/// Returns the kind of data of a wire's derived rows, unless that is the implicit kind of the wire's target.
fn derived_kind(wire: &Value) -> Option<&str> {
    wire["into"].as_str().filter(|_| wire["into"] != wire["to"])
}

/// Names a kind of data on each wire that leads to data of its own, once a design names any. Rows are then no longer
/// divided by themselves. A wire gets the kinds that are named behind it, and one for the rest: a kind of the workload
/// that no wire names, or with `can_add_kinds` a new one.
pub(super) fn claim_kinds(scenario: &mut Value, cluster: usize, can_add_kinds: bool) {
    let mut drawing = Drawing::new(scenario["clusters"][cluster]["design"].clone());
    let wires = || scenario["clusters"][cluster]["design"]["wires"].as_array().into_iter().flatten();
    if wires().all(|wire| named(wire).is_empty() && derived_kind(wire).is_none()) {
        return;
    }
    let is_route = |wire: &&Value| ["ask", "own_data", "store"].iter().any(|meaning| wire["as"] == *meaning);
    let routes: Vec<(&str, &str)> = wires().filter(is_route).filter_map(ends).collect();
    let behind = |part: &str| {
        let mut parts = vec![part.to_string()];
        for _ in &routes {
            let next = routes.iter().find(|(from, to)| {
                parts.iter().any(|part| part == from) && parts.iter().all(|part| part != to)
            });
            parts.extend(next.map(|(_, to)| to.to_string()));
        }
        parts
    };
    let is_feed = |wire: &Value| wire["on"] == "reads" && wires().any(|other| other["into"] == wire["to"]);
    let unnamed =
        wires().filter(|wire| (wire["as"] == "own_data" || is_feed(wire)) && named(wire).is_empty());
    let mut unnamed: Vec<(&str, &str)> = unnamed.filter_map(ends).collect();
    unnamed.sort_by_key(|(_, to)| behind(to).len());
    let known = scenario["workload"]["data"].as_object().into_iter().flatten().map(|(kind, _)| kind.clone());
    let mut free =
        Vec::from_iter(known.filter(|kind| wires().all(|wire| !named(wire).contains(&kind.as_str()))));
    let mut is_changed = false;
    for (from, to) in unnamed {
        let has_sibling =
            routes.iter().any(|wire| wire.0 == from && wire.1 != to && drawing.data_of(*wire).is_empty());
        let further =
            Vec::from_iter(routes.iter().filter(|wire| behind(to).iter().any(|part| part == wire.0)));
        let mut kinds =
            Vec::from_iter(further.iter().flat_map(|wire| drawing.data_of(**wire)).map(str::to_string));
        let next = || routes.iter().filter(|wire| wire.0 == to);
        let has_rest = next().next().is_none() || next().any(|wire| drawing.data_of(*wire).is_empty());
        // The last wire without a name has all that is left.
        if !has_sibling {
            continue;
        }
        let rest = if can_add_kinds { Some(kind(to)) } else { (free.len() > 1).then(|| free.remove(1)) };
        kinds.extend(rest.filter(|_| has_rest));
        kinds.sort();
        kinds.dedup();
        let is_before = |wire: &&(&str, &str)| {
            !drawing.data_of(**wire).is_empty() && behind(wire.1).iter().any(|part| part == from)
        };
        for wire in Vec::from_iter(routes.iter().filter(is_before).copied().chain([(from, to)])) {
            let own = drawing.data_of(wire).into_iter().map(str::to_string);
            let all = std::collections::BTreeSet::from_iter(own.chain(kinds.iter().cloned()));
            set_on_wire(drawing.design_mut(), wire, "data", (!all.is_empty()).then(|| json!(all)));
        }
        is_changed = true;
    }
    if is_changed {
        scenario["clusters"][cluster]["design"] = drawing.design().clone();
        if can_add_kinds {
            sync_workload_kinds(scenario);
        }
    }
}

pub(super) fn named(wire: &Value) -> Vec<&str> {
    wire["data"].as_array().into_iter().flatten().filter_map(Value::as_str).collect()
}

/// Updates the workload to define the data categories that wires and requests name, plus a catch-all category
/// if some wire carries all the rest.
pub(super) fn sync_workload_kinds(scenario: &mut Value) {
    let (mut kinds, mut has_others) = (Vec::new(), false);
    for cluster in scenario["clusters"].as_array().into_iter().flatten() {
        let wires = cluster["design"]["wires"].as_array().map_or(&[][..], Vec::as_slice);
        kinds.extend(
            wires
                .iter()
                .flat_map(|wire| named(wire).into_iter().chain(derived_kind(wire)))
                .map(str::to_string),
        );
        let caller = |wire: &Value| ends(wire).map(|(from, _)| from.to_string());
        let names = |wire: &&Value| !named(wire).is_empty();
        let splits = |one: &Value| wires.iter().filter(names).any(|other| caller(other) == caller(one));
        // What a cache or an event log has is kept elsewhere as well.
        let is_copy = |kind: &Kind| *kind == Kind::Cache || kind.is_channel() || kind.is_sink();
        let keeps = |wire: &&Value| {
            let called = ends(wire).and_then(|(_, to)| cluster["design"]["parts"].get(to));
            called.is_some_and(|part| {
                Kind::ALL.into_iter().filter(is_copy).all(|kind| part.get(kind.name()).is_none())
            })
        };
        has_others |= wires.iter().filter(|wire| !names(wire)).filter(keeps).any(splits);
    }
    let asked = data_of_requests(scenario);
    let workload = inner(scenario, "workload");
    let mut known = match fields(workload).remove("data") {
        Some(Value::Object(known)) => known,
        _ => Map::new(),
    };
    if kinds.is_empty() && asked.is_empty() {
        return;
    }
    known.retain(|kind, _| has_others || kinds.contains(kind) || asked.contains(kind));
    for kind in kinds.iter().chain(&asked) {
        known.entry(kind.clone()).or_insert_with(|| json!({}));
    }
    if has_others && known.keys().all(|kind| kinds.contains(kind)) {
        known.insert(OTHERS.to_string(), json!({}));
    }
    fields(workload).insert("data".to_string(), Value::Object(known));
}
