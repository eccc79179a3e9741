//! The kinds of part, and what differs between them.
//!
//! `table.rs` lists the kinds, each with its [`Spec`]: names, icon, wires and class. The `Section` trait has what depends on a part's
//! settings: its nodes, and the machines that are billed. Other code asks these two, and names a kind only for that kind's own protocol.

mod declare;
pub(crate) mod section;
mod spec;
mod table;

use crate::meaning::meanings;
use serde_json::Value;
use spec::Class;
pub use spec::{Count, Shape, Spec};
use std::fmt;
pub use table::Kind;

/// Their public paths are in `design` and `schema`.
pub(crate) mod variants {
    pub use super::table::{Content, PartSection};
}

/// As scenario files and messages about them have it.
impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// The settings that only workers who add events up have.
pub const OF_COUNTING_WORKERS: [&str; 11] = [
    "spares",
    "trigger",
    "window_ms",
    "lateness_ms",
    "aggregate",
    "flush_ms",
    "hot_windows",
    "deduplicate_views",
    "enrichment",
    "buffer_rows",
    "spill_rows",
];

/// The settings that only workers who pass events on have. Those that add up the messages of a queue also use `threads`.
pub const OF_PLAIN_WORKERS: [&str; 3] = ["attempts", "one_thread", "threads"];

impl Kind {
    /// The parts of the counting service.
    pub const COUNTING: [Kind; 5] =
        [Kind::Collectors, Kind::EventLog, Kind::Workers, Kind::Readers, Kind::ObjectStore];

    /// Of its name in scenario files.
    pub fn of(name: &str) -> Option<Kind> {
        Kind::ALL.into_iter().find(|kind| kind.name() == name)
    }

    /// Its name in scenario files.
    pub fn name(self) -> &'static str {
        self.spec().name
    }

    /// Whose settings it has, as the list of switches and the knobs of right-sizing call them: a database has those of
    /// a finished SQL cluster.
    pub fn settings(self) -> &'static str {
        self.spec().settings.unwrap_or(self.name())
    }

    /// The key of the first such part; nodes are called after it.
    pub fn key(self) -> &'static str {
        self.spec().key
    }

    /// What people call it.
    pub fn title(self) -> &'static str {
        (self.spec().title)()
    }

    /// Whether it is only there as a part of a counting service; the others of those can also be there on their own.
    pub fn counts_views(self) -> bool {
        matches!(self, Kind::Collectors | Kind::Readers)
    }

    /// The settings of a part that is put on a board: what hardly anybody runs it without.
    pub fn at_first(self) -> Value {
        (self.spec().at_first)()
    }

    pub fn is_counting(self) -> bool {
        Kind::COUNTING.contains(&self)
    }

    /// Whether rows are kept there.
    pub fn is_store(self) -> bool {
        self.spec().class == Class::Store
    }

    /// Whether workers can take events out of it.
    pub fn is_channel(self) -> bool {
        self.spec().class == Class::Channel
    }

    /// Whether it sends each request to one of the parts that it is wired to.
    pub fn is_router(self) -> bool {
        self.spec().class == Class::Router
    }

    /// Whether writes end there, as copies or as effects. A sink is never a row's source of truth.
    pub fn is_sink(self) -> bool {
        matches!(self.spec().class, Class::Index | Class::Effects)
    }

    /// Whether it is a sink that keeps a copy of the rows.
    pub fn is_index(self) -> bool {
        self.spec().class == Class::Index
    }

    /// What people call a part: as somebody named it, else by its kind. `db-2` is *Database 2*.
    pub fn name_of(self, key: &str, given: &str) -> String {
        if !given.is_empty() && given != key {
            return given.to_string();
        }
        let number = key.strip_prefix(self.key()).and_then(|rest| rest.strip_prefix('-'));
        number.map_or(self.title().to_string(), |number| format!("{} {number}", self.title()))
    }

    /// Of users there are as many as the workload says; of object stores there is one.
    pub fn count(self) -> Option<Count> {
        self.spec().count
    }
}

/// Whether parts of one kind may call parts of another.
pub fn may_call(from: Kind, to: Kind) -> bool {
    !meanings(from, to).is_empty()
}

/// Whether a wire is one of those that the simplest designs and the counting service are made of. The board draws only these by itself.
pub fn is_basic(from: Kind, to: Kind) -> bool {
    use Kind::*;
    match from {
        Users => matches!(to, LoadBalancer | Service | Collectors | Readers | ObjectStore) || to.is_store(),
        LoadBalancer => to == Service,
        Service => matches!(to, Service | Cache | EventLog | ObjectStore) || to.is_store(),
        Collectors => to == EventLog,
        Workers => matches!(to, EventLog | ObjectStore) || to.is_store(),
        Readers => to == ObjectStore || to.is_store(),
        // It writes behind then.
        Cache => to.is_store(),
        _ => false,
    }
}

/// Reads a part of a design, such as `{"database": {…}}`. None if it is no part.
pub fn kind_and_section(part: &Value) -> Option<(Kind, &Value)> {
    let (kind, section) = part.as_object()?.iter().next()?;
    Some((Kind::of(kind)?, section))
}
