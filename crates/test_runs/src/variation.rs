//! Randomises the settings of a design's parts. It uses the list of all controls, so new settings are covered
//! automatically.

use faultline_engine::Stream;
use faultline_scenario::parse::parse;
use serde_json::{Map, Value};

/// Returns the UI controls for a kind of component, each with its path within the component's settings.
fn controls_of<'s>(switches: &'s [Value], kind: &'s str) -> impl Iterator<Item = (&'s str, &'s Value)> {
    switches.iter().filter_map(move |switch| {
        let path = switch["path"].as_str()?;
        let path = match (switch["cluster"].as_str()?, kind) {
            ("sharded_sql", "database") | ("gossip_ring", "ring") | ("service_part", "service") => path,
            ("service", "event_log") => path.strip_prefix("log.")?,
            ("service", "workers") => path.strip_prefix("workers.")?,
            (own, _) if own == kind && kind != "service" => path,
            _ => return None,
        };
        Some((path, switch))
    })
}

/// Picks a new value for a control: the opposite of a toggle, a random choice, or half or twice a number.
fn other_value(switch: &Value, present: &Value, dice: &mut Stream) -> Option<Value> {
    match switch["control"].as_str()? {
        "toggle" => Some(switch[if *present == switch["off"] { "on" } else { "off" }].clone()),
        "choice" => {
            let choices = switch["choices"].as_array()?;
            Some(choices[dice.below(choices.len() as u32) as usize]["value"].clone())
        }
        _ => {
            let factor = if dice.chance(0.5) { 0.5 } else { 2.0 };
            match present.as_u64() {
                Some(whole) => Some(((whole as f64 * factor).ceil() as u64).max(1).into()),
                None => Some((present.as_f64()? * factor).into()),
            }
        }
    }
}

/// Changes each setting of each component in the first design with probability `chance`, skipping changes
/// that make the file invalid.
pub fn vary(file: &mut Value, chance: f64, dice: &mut Stream) {
    let switches: Vec<Value> =
        serde_json::from_str(include_str!("../../../static/switches.json")).expect("JSON");
    let with_defaults = |file: &Value| serde_json::to_value(parse(&file.to_string()).ok()?).ok();
    let mut whole = with_defaults(file).unwrap_or_else(|| panic!("the file is invalid: {file}"));
    let parts = file["clusters"][0]["design"]["parts"].as_object().cloned().unwrap_or_default();
    for (key, part) in &parts {
        let kind = part.as_object().and_then(|part| part.keys().next()).expect("a part has a kind");
        let section = format!("/clusters/0/design/parts/{key}/{kind}");
        for (path, switch) in controls_of(&switches, kind) {
            let present =
                whole.pointer(&format!("{section}/{}", path.replace('.', "/"))).unwrap_or(&Value::Null);
            let Some(value) = dice.chance(chance).then(|| other_value(switch, present, dice)).flatten()
            else {
                continue;
            };
            let mut changed = file.clone();
            let mut place = changed.pointer_mut(&section).expect("the part");
            let mut known = &whole.pointer(&section).expect("the part").clone();
            for field in path.split('.') {
                if !place.is_object() {
                    *place = known.as_object().cloned().unwrap_or_else(Map::new).into();
                }
                (place, known) = (&mut place[field], &known[field]);
            }
            *place = value;
            if let Some(valid) = with_defaults(&changed) {
                (*file, whole) = (changed, valid);
            }
        }
    }
}
