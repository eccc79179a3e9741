//! Judges an attempt to prevent a real outage by the run that the user sees.
//!
//! The user can change anything in that scenario. A run that passes the checks meets the goal only if it is still the
//! outage: with its traffic and its faults, and within the task's limits.

use crate::Verdict;
use crate::changes::changed_world;
use faultline_scenario::Scenario;
use faultline_texts::{name, text};
use faultline_words::answers::percent;
use serde_json::Value;

/// Judges one design of the scenario `shown`, and returns the outcome with a sentence. `report` is the JSON report of that
/// scenario's run, `original` is the bundled scenario, and `story` is the outage's entry of `static/outages.json`.
pub fn judge(
    story: &Value,
    original: &Scenario,
    shown: &Scenario,
    report: &Value,
    cluster: usize,
) -> (Verdict, String) {
    let own = &report["clusters"][cluster];
    let design = name(own["name"].as_str().unwrap_or_default());
    let checks = Vec::from_iter(items(&report["checks"]).filter(|check| check["cluster"] == own["name"]));
    if let Some(check) = checks.iter().find(|check| check["verdict"] == "broken") {
        // The figure is the headline's. The check itself is stricter: it counts reads and writes apart.
        let said = match own["answered_share"].as_f64().filter(|_| check["check"] == "answered") {
            Some(share) if Some(share * 100.0) < check["limit"].as_f64() => {
                text!("outage.goal.missed-by", design, found = percent(share))
            }
            Some(_) => text!("outage.goal.missed-by-kind", design),
            None => text!("outage.goal.missed", design),
        };
        (Verdict::Broken, said)
    } else if items(&report["faults"]).any(|fault| fault["has_target"] == false) {
        (Verdict::Undecided, text!("outage.goal.no-target", design))
    } else if let Some(change) = forbidden_change(story, original, shown, cluster) {
        (Verdict::Broken, text!("outage.goal.forbidden", design, change))
    } else if let Some(change) = too_few_answers(story, own) {
        (Verdict::Broken, text!("outage.goal.forbidden", design, change))
    } else if !checks.is_empty() && checks.iter().all(|check| check["verdict"] == "kept") {
        (Verdict::Kept, text!("outage.goal.met", design))
    } else {
        (Verdict::Undecided, text!("outage.goal.undecided", design))
    }
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

/// A request that fails is neither slow nor lost, so a goal about those also needs a share of answers.
fn too_few_answers(story: &Value, figures: &Value) -> Option<String> {
    let (found, needed) = figures["answered_share"].as_f64().zip(story["answered_min"].as_f64())?;
    (found < needed)
        .then(|| text!("outage.too-few-answers", found = percent(found), needed = percent(needed)))
}

/// Names the first change that the task does not allow.
fn forbidden_change(story: &Value, original: &Scenario, shown: &Scenario, cluster: usize) -> Option<String> {
    let sections = |scenario: &Scenario, cluster: usize| {
        let design = serde_json::to_value(scenario.clusters.get(cluster)).unwrap_or_default();
        let parts = design["design"]["parts"].as_object().into_iter().flatten();
        Vec::from_iter(
            parts.filter_map(|(key, part)| Some((key.clone(), part.as_object()?.values().next()?.clone()))),
        )
    };
    let exceeded = |limit: &Value| {
        let (key, before) = sections(original, 0).into_iter().find(|(key, _)| limit["part"] == *key)?;
        let (setting, title) = (limit["setting"].as_str()?, before["name"].as_str()?);
        let mut same =
            sections(shown, cluster).into_iter().filter(|(own, now)| *own == key || now["name"] == title);
        same.any(|(_, now)| now[setting].as_f64() > before[setting].as_f64())
            .then(|| text!("outage.changed.larger", part = name(title)))
    };
    // A gateway's users are load too.
    let online = |scenario: &Scenario, cluster: usize| {
        let sum = |field| {
            sections(scenario, cluster)
                .iter()
                .filter_map(|(_, own)| own["room_size"].as_u64().and(own[field].as_u64()))
                .sum::<u64>()
        };
        ["connections", "room_size", "large_room"].map(sum)
    };
    if online(shown, cluster).into_iter().zip(online(original, 0)).any(|(now, before)| now < before) {
        return Some(text!("outage.changed.traffic").to_string());
    }
    changed_world(original, shown).or_else(|| items(&story["no_larger"]).find_map(exceeded))
}
