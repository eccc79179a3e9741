//! Builds a scenario from the imported parts and wires, and removes whatever would make it invalid.

use crate::container::shown;
use crate::parts::Part;
use crate::wires::Wire;
use crate::{ImportError, Notes, systems};
use faultline_board::refusal::{in_words, part_of, wire_of};
use faultline_board::wire::why_not;
use faultline_board::{Drawing, Kind};
use faultline_scenario::ScenarioError;
use faultline_scenario::design::Design;
use faultline_scenario::limits::{PART_CHARS_MAX, PARTS_MAX, WIRES_MAX};
use faultline_scenario::meaning::Meaning;
use faultline_scenario::parse::from_tree;
use faultline_texts::{separator, text};
use serde_json::{Value, json};

const RATE_PER_S: u32 = 200;
const READS_PERCENT: u32 = 90;
const DESIGN: &str = "/clusters/0/design";

pub fn scenario(
    project: Option<&str>,
    parts: &[Part],
    wires: &[Wire],
    notes: &mut Notes,
) -> Result<Value, ImportError> {
    let Some(users) = parts.iter().position(|part| part.kind == Kind::Users) else {
        notes.left_out.extend(parts.iter().map(|part| text!("import.unreached", service = part.name)));
        return Err(ImportError::NothingRuns { left_out: std::mem::take(&mut notes.left_out) });
    };
    let title = project.map(shown).filter(|name| !name.is_empty());
    let title = title.unwrap_or_else(|| text!("import.title").to_string());
    let (mut design, keys) = drawn(parts, wires, users, notes);
    design["name"] = title.as_str().into();
    let mut scenario = json!({
        "version": 1, "name": "imported", "title": title, "duration_ms": 30_000,
        "workload": {"rate_per_s": RATE_PER_S, "reads": f64::from(READS_PERCENT) / 100.0, "keys": 1_000},
        "clusters": [{"design": design}],
    });
    let valid = leave_out_refused(&mut scenario, notes)?;
    let drawing = Drawing::new(scenario["clusters"][0]["design"].clone());
    let is_kept = |key: &Option<String>| key.as_ref().is_some_and(|key| drawing.kind(key).is_some());
    systems::explain(parts.iter().zip(&keys).filter(|(_, key)| is_kept(key)).map(|(part, _)| part), notes);
    explain_wires(&valid, &drawing, notes);
    let users = drawing.parts().into_iter().filter(|part| part.kind == Kind::Users);
    let entries: Vec<String> =
        users.flat_map(|users| drawing.called(users.key)).map(|key| drawing.name(key)).collect();
    notes.guessed.push(text!(
        "import.users",
        entries = entries.join(separator()),
        is_one = entries.len() == 1
    ));
    notes.guessed.push(text!("import.traffic", rate = RATE_PER_S, reads = READS_PERCENT));
    Ok(scenario)
}

/// Adds import notes that say how each connection is assumed to be used, which a Compose file never states.
fn explain_wires(design: &Design, drawing: &Drawing, notes: &mut Notes) {
    let mut groups: Vec<(Meaning, Vec<String>)> = Vec::new();
    for wire in design.wires.iter().filter(|wire| design.kind_of(wire.from) != Kind::Users) {
        let [from, to] = [wire.from, wire.to].map(|part| drawing.name(&design.parts[part].key));
        match groups.iter_mut().find(|(meaning, _)| *meaning == wire.meaning) {
            Some((_, wires)) => wires.push(format!("{from} → {to}")),
            None => groups.push((wire.meaning, vec![format!("{from} → {to}")])),
        }
    }
    for (meaning, wires) in groups {
        notes.guessed.push(text!(
            "import.meaning",
            meaning = meaning.words().0,
            wires = wires.join(separator())
        ));
    }
}

/// Returns the indices of the components that users reach, nearest first. Background workers come after all
/// components on the request path.
fn reached(parts: &[Part], wires: &[Wire], users: usize) -> Vec<usize> {
    let (mut reached, mut next) = (vec![users], 0);
    while let Some(&part) = reached.get(next) {
        next += 1;
        for wire in wires.iter().filter(|wire| wire.from == part) {
            reached.extend(Some(wire.to).filter(|to| !reached.contains(to)));
        }
        if next == reached.len() {
            let reads = |wire: &&Wire| {
                parts[wire.from].kind == Kind::Workers
                    && parts[wire.to].kind.is_channel()
                    && reached.contains(&wire.to)
                    && !reached.contains(&wire.from)
            };
            reached.extend(wires.iter().find(reads).map(|wire| wire.from));
        }
    }
    reached
}

/// Builds the `design` JSON from the components that users reach, up to the maximum numbers of components and
/// wires. Also returns each part's key in the design.
fn drawn(parts: &[Part], wires: &[Wire], users: usize, notes: &mut Notes) -> (Value, Vec<Option<String>>) {
    let reached = reached(parts, wires, users);
    let mut design = json!({"parts": {}, "wires": []});
    let mut keys = vec![None; parts.len()];
    for place in reached.iter().copied().take(PARTS_MAX) {
        let key = free_key(&parts[place], &design["parts"]);
        design["parts"][&key] = json!({parts[place].kind.name(): section(&parts[place], &key, notes)});
        keys[place] = Some(key);
    }
    for (place, part) in parts.iter().enumerate().filter(|(place, _)| keys[*place].is_none()) {
        notes.left_out.push(if reached.contains(&place) {
            text!("import.no-room", service = part.name, most = PARTS_MAX)
        } else {
            text!("import.unreached", service = part.name)
        });
    }
    // In a cycle, the wire that leads back toward the users is dropped.
    for wire in reached.iter().flat_map(|from| wires.iter().filter(move |wire| wire.from == *from)) {
        let (Some(from), Some(to)) = (&keys[wire.from], &keys[wire.to]) else { continue };
        let drawing = Drawing::new(design.clone());
        let is_full =
            (drawing.wires().len() >= WIRES_MAX).then(|| text!("import.no-more-wires", most = WIRES_MAX));
        match (is_full.or_else(|| why_not(&drawing, from, to)), &mut design["wires"]) {
            (Some(why), _) => notes.left_out.push(text!(
                "import.wire",
                from = drawing.name(from),
                to = drawing.name(to),
                why
            )),
            (None, Value::Array(all)) => all.push(match wire.meaning {
                Some(meaning) => json!({"from": from, "to": to, "as": meaning.name()}),
                None => json!([from, to]),
            }),
            _ => {}
        }
    }
    (design, keys)
}

/// Returns an unused key for a component: its name if that is a valid key, or else its type's default key,
/// numbered if necessary.
fn free_key(part: &Part, taken: &Value) -> String {
    let keys = (1..).map(|number| {
        if number == 1 { part.kind.key().to_string() } else { format!("{}-{number}", part.kind.key()) }
    });
    let is_word = |letter: char| letter.is_ascii_lowercase() || letter.is_ascii_digit() || letter == '-';
    let own = part.name.to_ascii_lowercase().replace(['_', '.'], "-");
    let fits = own.starts_with(|first: char| first.is_ascii_lowercase())
        && !own.ends_with('-')
        && own.len() <= PART_CHARS_MAX
        && own.chars().all(is_word);
    fits.then_some(own).into_iter().chain(keys).find(|key| taken[key].is_null()).unwrap_or_default()
}

fn section(part: &Part, key: &str, notes: &mut Notes) -> Value {
    let mut section = part.kind.at_first();
    systems::apply(part.behaviour, &mut section);
    if !part.name.is_empty() {
        // The page takes a name that only repeats the key for no name.
        let capital = |(at, letter): (usize, char)| {
            if at == 0 && part.name == key { letter.to_ascii_uppercase() } else { letter }
        };
        section["name"] = part.name.chars().enumerate().map(capital).collect::<String>().into();
    }
    let Some(count) = part.kind.count() else { return section };
    let primary = u64::from(part.kind == Kind::Database);
    let number = (part.count - primary).min(count.most);
    if number + primary < part.count {
        notes.left_out.push(text!("import.fewer", service = part.name, nodes = number + primary));
    }
    section[count.field] = number.into();
    if let Some((field, usual)) = count.copies {
        section[field] = number.min(usual).into();
        if number > 1 {
            notes.guessed.push(text!("import.copies", service = part.name, copies = number.min(usual)));
        }
    }
    match part.kind {
        Kind::Ring if number < 3 => {
            (section["r"], section["w"]) = (1.into(), 1.into());
            // A system's consistency levels override the two numbers.
            if section["read_level"].is_null() {
                notes.guessed.push(text!("import.small-ring", service = part.name));
            }
        }
        Kind::Database if part.has_raft && number > 0 => {
            section["replication"] = "raft".into();
            notes.guessed.push(text!("import.raft", service = part.name));
        }
        // The system's own defaults have its failover.
        Kind::Database if section["config_nodes"].as_u64() > Some(0) => {}
        Kind::Database if part.has_failover && number > 0 => {
            section["config_nodes"] = 1.into();
            notes.guessed.push(text!("import.failover", service = part.name));
        }
        Kind::Database if number > 0 => notes.guessed.push(text!("import.no-failover", service = part.name)),
        _ => {}
    }
    section
}

/// Prunes the imported design until it is valid and users reach every component. A component with a
/// validation error loses one wire if that helps, and is otherwise removed.
fn leave_out_refused(scenario: &mut Value, notes: &mut Notes) -> Result<Design, ImportError> {
    let (mut spare_store, mut given) = (None, Vec::new());
    let design = loop {
        let drawing = Drawing::new(scenario["clusters"][0]["design"].clone());
        let error = match from_tree(scenario, None) {
            Ok(valid) => {
                let design = Design::of(&valid.clusters[0]);
                let reached = design.reached();
                let Some(part) = (0..design.parts.len()).find(|part| !reached.contains(part)) else {
                    break design;
                };
                notes
                    .left_out
                    .push(text!("import.unreached", service = drawing.name(&design.parts[part].key)));
                remove_wire_or_part(scenario, &design.parts[part].key, None);
                continue;
            }
            Err(error) => error,
        };
        let why = sentence(&error, &drawing);
        if let Some((from, to)) = blamed_wire(scenario, &drawing, &error) {
            notes.left_out.push(text!("import.wire", from = drawing.name(from), to = drawing.name(to), why));
            remove_wire_or_part(scenario, from, Some(to));
            continue;
        }
        let Some(part) =
            blamed(&error).filter(|part| drawing.kind(part).is_some_and(|kind| kind != Kind::Users))
        else {
            return Err(ImportError::Refused(error));
        };
        if give_store(scenario, part, &mut spare_store).is_some() {
            given.push(drawing.name(part));
        } else {
            notes.left_out.push(why);
            remove_wire_or_part(scenario, part, None);
        }
    };
    notes
        .guessed
        .extend((!given.is_empty()).then(|| text!("import.no-store", services = given.join(separator()))));
    Ok(design)
}

/// Wires a service to a shared placeholder database if no service has a real store, because a simulated
/// service needs one. Returns `None` if nothing was changed.
fn give_store(scenario: &mut Value, service: &str, spare: &mut Option<String>) -> Option<()> {
    let mut drawing = Drawing::new(scenario.pointer(DESIGN)?.clone());
    let keeps = |(from, to): (&str, &str)| {
        let is_store = drawing
            .kind(to)
            .is_some_and(|kind| kind.is_store() || matches!(kind, Kind::Cache | Kind::ObjectStore));
        drawing.kind(from) == Some(Kind::Service) && is_store && Some(to) != spare.as_deref()
    };
    if drawing.kind(service) != Some(Kind::Service) || drawing.wires().into_iter().any(keeps) {
        return None;
    }
    let key = spare.get_or_insert_with(|| {
        free_key(&Part::new(String::new(), Kind::Database), &drawing.design()["parts"])
    });
    let mut design = drawing.design().clone();
    design["parts"][&*key] = json!({"database": {}});
    drawing = Drawing::new(design);
    drawing.wire(service, key).ok().filter(|()| drawing.parts().len() <= PARTS_MAX)?;
    *scenario.pointer_mut(DESIGN)? = drawing.design().clone();
    Some(())
}

/// Returns the wire that a validation error names, or else the faulty component's last wire whose removal
/// clears the error.
fn blamed_wire<'d>(
    scenario: &Value,
    drawing: &'d Drawing,
    error: &ScenarioError,
) -> Option<(&'d str, &'d str)> {
    if let Some(wire) = wire_of(error.field()?, drawing) {
        return Some(wire);
    }
    let blamed = blamed(error)?;
    let helps = |(from, to): &(&str, &str)| {
        let mut without = scenario.clone();
        remove_wire_or_part(&mut without, from, Some(to));
        from_tree(&without, None).err().is_none_or(|other| other != *error)
    };
    drawing
        .wires()
        .into_iter()
        .rev()
        .filter(|(from, _)| *from == blamed && drawing.called(from).len() > 1)
        .find(helps)
}

fn blamed(error: &ScenarioError) -> Option<&str> {
    part_of(error.field()?).map(|(_, key)| key).filter(|key| !key.is_empty())
}

fn sentence(error: &ScenarioError, drawing: &Drawing) -> String {
    let message = error.to_string();
    let problem = message.split_once(": ").map_or(&*message, |(_, problem)| problem);
    // The advice is for somebody who draws.
    let problem =
        in_words(problem.split([';', ':', '；', '：']).next().unwrap_or(problem), drawing, |_| None);
    format!(
        "{} {problem}.",
        blamed(error).map_or_else(|| text!("refusal.it").to_string(), |key| drawing.name(key))
    )
}

/// Removes the wire from `part` to `to`, or, if `to` is `None`, the part with all its wires.
fn remove_wire_or_part(scenario: &mut Value, part: &str, to: Option<&str>) {
    let Some(design) = scenario.pointer_mut(DESIGN) else { return };
    let mut drawing = Drawing::new(design.clone());
    let wires: Vec<[String; 2]> =
        drawing.wires().into_iter().map(|(from, to)| [from.to_string(), to.to_string()]).collect();
    for [from, end] in wires
        .iter()
        .filter(|[from, end]| to.map_or(from == part || end == part, |to| from == part && end == to))
    {
        drawing.unwire(from, end);
    }
    if to.is_none() {
        drawing.remove(part);
    }
    *design = drawing.design().clone();
}
