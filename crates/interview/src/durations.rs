//! The durations of a design: time-outs, times to live, and the intervals of checks. They are no part of its
//! architecture.

use super::comparison::counterparts;
use super::edits::{changed_settings, settings_of, with_setting};
use faultline_fixes::Change;
use faultline_quantity::Unit;
use faultline_scenario::design::Design;
use faultline_scenario::schema::PartSection;
use faultline_texts::text;
use faultline_words::explanation::part_title;
use serde::Serialize;
use serde_json::Value;
use std::collections::BTreeMap;

const CHECK_INTERVAL: &str = "health_check.interval_ms";

/// Times in ms, by the part's key and the setting's path, as in `front.health_check.interval_ms`.
pub type Durations = BTreeMap<String, f64>;

/// A duration that the interviewer asks for.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Number {
    /// Its key in [`Durations`].
    pub setting: String,
    /// The part and the setting, as the board calls them.
    pub label: String,
    /// Its value in the drawing. `None` for the interval of a load balancer that makes no health checks.
    pub drawn_ms: Option<f64>,
    /// A value with which the design meets the requirement.
    pub works_ms: f64,
}

impl Number {
    pub(crate) fn new(design: &Design, setting: &str, works_ms: f64) -> Option<Number> {
        let (key, path) = setting.split_once('.')?;
        let part = design.parts.iter().position(|part| part.key == key)?;
        let label = text!("number.label", part = part_title(design, part), setting = label(path));
        let drawn_ms = settings_of(&design.drawn().parts[key]).get(path).and_then(Value::as_f64);
        Some(Number { setting: setting.to_string(), label, drawn_ms, works_ms })
    }

    /// Returns the label with a value.
    pub(crate) fn at(&self, ms: Option<f64>) -> String {
        text!("number.value", label = self.label, time = written(ms))
    }

    /// Returns its value in the drawing as text.
    pub fn drawn(&self) -> String {
        written(self.drawn_ms)
    }
}

fn written(ms: Option<f64>) -> String {
    ms.map_or(text!("design.differences.absent").to_string(), |ms| Unit::Ms.written(ms))
}

fn label(path: &str) -> &str {
    match path {
        CHECK_INTERVAL => text!("number.check-interval"),
        "health_check.timeout_ms" => text!("number.check-timeout"),
        "timeout_ms" | "request_timeout_ms" | "proxy_timeout_ms" | "write_timeout_ms" => {
            text!("number.timeout")
        }
        "cache_timeout_ms" => text!("number.cache-timeout"),
        "pool_timeout_ms" => text!("number.pool-timeout"),
        "retries.attempt_timeout_ms" => text!("number.attempt-timeout"),
        "ttl_ms" | "cache.ttl_ms" => text!("number.ttl"),
        "failover_ms" => text!("number.failover"),
        "promotion_ms" => text!("number.promotion"),
        "election_timeout_ms" | "raft.election_timeout_ms" => text!("number.election"),
        "heartbeat_ms" | "raft.heartbeat_ms" => text!("number.heartbeat"),
        "gossip.interval_ms" => text!("number.gossip"),
        "visibility_ms" => text!("number.visibility"),
        "flush_ms" => text!("number.flush"),
        "replication.semi_synchronous.timeout_ms" => text!("number.replica-wait"),
        _ => path,
    }
}

/// Whether a setting is a duration. The window of a rate limit is a part of that limit.
fn is_duration(path: &str) -> bool {
    path.ends_with("_ms") && !path.starts_with("rate_limit.")
}

/// Returns a drawing with other durations. One of a part that the drawing lacks is left out.
pub fn with_durations(drawing: &Value, durations: &Durations) -> Value {
    durations.iter().fold(drawing.clone(), |drawing, (setting, ms)| match setting.split_once('.') {
        Some((key, path)) if is_duration(path) => with_setting(&drawing, key, path, (*ms).into()),
        _ => drawing,
    })
}

/// Returns the durations that a fix changes. Whatever else it would turn on stays off, except for a health check:
/// that adds no part and no guarantee, and to have none is to have an endless interval.
pub(crate) fn of_fix(change: &Change, design: &Design, timeout_ms: f64) -> Durations {
    let Some(fixed) = change.applied_to(design, timeout_ms).filter(|_| change.fix.sets_durations()) else {
        return Durations::new();
    };
    let changed = changed_settings(design, &fixed, &change.part).into_iter();
    let duration = |(path, old, new): (String, Value, Value)| {
        (is_duration(&path) && (old.is_number() || path == CHECK_INTERVAL))
            .then_some((format!("{}.{path}", change.part), new.as_f64()?))
    };
    changed.filter_map(duration).collect()
}

/// Returns the durations in which a design differs from the model answer, with the model's values. A setting that the
/// model lacks gets its default.
///
/// Without faults, the defaults of failure detection and of time-outs do no harm. So they are left alone then.
pub(crate) fn of_model(design: &Design, model: &Design, has_faults: bool) -> Durations {
    let mut durations = Durations::new();
    for (part, other) in design.parts.iter().zip(counterparts(design, model)) {
        let usual =
            PartSection::drawn(part.content.kind(), "", "").as_ref().map(settings_of).unwrap_or_default();
        let models = other.map(|other| settings_of(&model.drawn().parts[&model.parts[other].key]));
        for (path, own) in settings_of(&design.drawn().parts[&part.key]) {
            let wanted = models.as_ref().and_then(|models| models.get(&path)).or(usual.get(&path));
            let can_matter = has_faults || path.ends_with("ttl_ms") || usual.get(&path) != Some(&own);
            if let Some((own, wanted)) = own.as_f64().zip(wanted.and_then(Value::as_f64))
                && is_duration(&path)
                && can_matter
                && own != wanted
            {
                durations.insert(format!("{}.{path}", part.key), wanted);
            }
        }
    }
    durations
}
