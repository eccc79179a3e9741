//! The real systems that parts model: their defaults, and how Faultline differs from them.
//!
//! `static/systems/` has a file for each kind of part. The page shows it beside the part, and
//! `faultline systems` prints it.
//!
//! **To add a real system, or say how Faultline differs from one.** Edit its entry in `static/systems/`.
//! Test: `crates/session/tests/suite/systems.rs` picks it up.

use serde::Deserialize;
use serde_json::{Map, Value};

/// The kinds of part that have a file in `static/systems/`.
pub const KINDS: [&str; 11] = [
    "database",
    "ring",
    "event_log",
    "load_balancer",
    "service",
    "cache",
    "workers",
    "cdn",
    "queue",
    "search_index",
    "third_party",
];

/// A real product that a part models, with its defaults and its differences from the model.
#[derive(Clone, Debug, PartialEq, Deserialize)]
pub struct System {
    pub name: String,
    /// The date on which the system's sources were read.
    pub date: String,
    pub sources: Vec<String>,
    /// The system's default settings, keyed by their paths in the part's section.
    pub defaults: Map<String, Value>,
    /// Sentences that say which features of the system Faultline models.
    pub modelled: Vec<String>,
    pub differs: Vec<String>,
    pub missing: Vec<String>,
}

impl System {
    /// Writes the system's defaults into a part's section. Sizes and machines are left unchanged.
    pub fn set(&self, section: &mut Value) {
        for (path, value) in &self.defaults {
            *path.split('.').fold(&mut *section, |around, field| {
                if !around.is_object() {
                    *around = Map::new().into();
                }
                &mut around[field]
            }) = value.clone();
        }
    }

    /// Returns whether a part's section matches all of the system's defaults.
    pub fn is_set(&self, section: &Value) -> bool {
        self.defaults.iter().all(|(path, value)| {
            let own = path.split('.').fold(section, |around, field| &around[field]);
            super::document::fits(value, own)
        })
    }
}

/// Returns the built-in descriptions of real systems, each with its kind of part.
pub fn bundled() -> Vec<(&'static str, System)> {
    let files = [
        include_str!("../../../static/systems/database.json"),
        include_str!("../../../static/systems/ring.json"),
        include_str!("../../../static/systems/event_log.json"),
        include_str!("../../../static/systems/load_balancer.json"),
        include_str!("../../../static/systems/service.json"),
        include_str!("../../../static/systems/cache.json"),
        include_str!("../../../static/systems/workers.json"),
        include_str!("../../../static/systems/cdn.json"),
        include_str!("../../../static/systems/queue.json"),
        include_str!("../../../static/systems/search_index.json"),
        include_str!("../../../static/systems/third_party.json"),
    ];
    let read = |file| serde_json::from_str::<Vec<System>>(file).expect("bundled files are valid");
    KINDS
        .into_iter()
        .zip(files)
        .flat_map(|(kind, file)| read(file).into_iter().map(move |system| (kind, system)))
        .collect()
}
