//! Edits the assignment of a drawing's parts to regions.

use super::drawing::{Drawing, fields, inner, list};
use faultline_scenario::limits::PART_CHARS_MAX;
use serde_json::{Value, json};

impl Drawing {
    /// Returns each region's name with the keys of its parts.
    pub fn regions(&self) -> Vec<(&str, Vec<&str>)> {
        let frames = self.design()["regions"].as_array().into_iter().flatten();
        frames
            .filter_map(|frame| {
                Some((
                    frame["name"].as_str()?,
                    frame["parts"].as_array()?.iter().filter_map(Value::as_str).collect(),
                ))
            })
            .collect()
    }

    /// Returns a part's regions as a comma-separated list.
    pub fn regions_of(&self, key: &str) -> String {
        let own = self.regions().into_iter().filter(|(_, parts)| parts.contains(&key));
        own.map(|(name, _)| name).collect::<Vec<_>>().join(", ")
    }

    /// Sets a part's regions from a comma-separated list. Regions left without parts are removed.
    pub fn set_regions(&mut self, key: &str, typed: &str) {
        let names = typed.split(',').map(|name| name.trim().chars().take(PART_CHARS_MAX).collect::<String>());
        let frames = list(inner(self.design_mut(), "regions"));
        frames.iter_mut().for_each(|frame| list(inner(frame, "parts")).retain(|part| part != key));
        for name in names.filter(|name| !name.is_empty()) {
            let is_it =
                |frame: &Value| frame["name"].as_str().is_some_and(|other| other.eq_ignore_ascii_case(&name));
            match frames.iter_mut().find(|frame| is_it(frame)).map(|frame| list(inner(frame, "parts"))) {
                Some(parts) if parts.iter().any(|part| part == key) => {}
                Some(parts) => parts.push(key.into()),
                None => frames.push(json!({"name": name, "parts": [key]})),
            }
        }
        frames.retain(|frame| frame["parts"].as_array().is_some_and(|parts| !parts.is_empty()));
        if frames.is_empty() {
            fields(self.design_mut()).remove("regions");
        }
    }
}

/// Removes the regions that an edit left unreferenced from a scenario, along with the zones created for them.
pub fn forget_lost_regions(before: &Value, scenario: &mut Value) {
    let named = |scenario: &Value| -> Vec<Value> {
        let clusters = scenario["clusters"].as_array().into_iter().flatten();
        let frames = clusters
            .filter_map(|cluster| cluster["design"]["regions"].as_array())
            .flatten()
            .map(|frame| &frame["name"]);
        frames
            .chain(
                scenario["workload"]["groups"]
                    .as_object()
                    .into_iter()
                    .flatten()
                    .map(|(_, group)| &group["region"]),
            )
            .cloned()
            .collect()
    };
    let (earlier, now) = (named(before), named(scenario));
    let Some(regions) = scenario.get_mut("regions").and_then(Value::as_array_mut) else { return };
    let gone: Vec<Value> = regions
        .extract_if(.., |region| earlier.contains(&region["name"]) && !now.contains(&region["name"]))
        .collect();
    let kept: Vec<Value> =
        regions.iter().filter_map(|region| region["zones"].as_array()).flatten().cloned().collect();
    match gone.first() {
        None => {}
        Some(first) if kept.is_empty() => scenario["zones"] = first["zones"].clone(),
        Some(_) => scenario["zones"] = kept.into(),
    }
}
