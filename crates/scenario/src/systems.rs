//! The real systems that parts are models of: their defaults, and how Faultline differs from them.
//!
//! `static/systems/` has a file for each kind of part. The page reads it beside the part, and `docs/systems.md` is printed from it.
//!
//! **To add a real system, or say how Faultline differs from one.** Its entry in `static/systems/`, then `cargo run --
//! systems > docs/systems.md`. Test: `crates/session/tests/suite/systems.rs` picks it up.

use serde::Deserialize;
use serde_json::{Map, Value};

/// Kinds of parts that have a file.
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

/// One real system.
#[derive(Clone, Debug, PartialEq, Deserialize)]
pub struct System {
    pub name: String,
    /// The day on which its sources were read.
    pub date: String,
    pub sources: Vec<String>,
    /// Values by their paths in the part's section.
    pub defaults: Map<String, Value>,
    /// Sentences.
    pub modelled: Vec<String>,
    pub differs: Vec<String>,
    pub missing: Vec<String>,
}

impl System {
    /// Gives a part's section its defaults. Sizes and machines stay as they are.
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

    /// Whether a section has all of its defaults.
    pub fn is_set(&self, section: &Value) -> bool {
        self.defaults.iter().all(|(path, value)| {
            let own = path.split('.').fold(section, |around, field| &around[field]);
            super::document::fits(value, own)
        })
    }
}

/// Those that come with the program, each with its kind of part.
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
    let read = |file| serde_json::from_str::<Vec<System>>(file).expect("what is bundled can be read");
    KINDS
        .into_iter()
        .zip(files)
        .flat_map(|(kind, file)| read(file).into_iter().map(move |system| (kind, system)))
        .collect()
}
