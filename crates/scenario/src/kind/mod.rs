//! The kinds of part, and what differs between them.
//!
//! `table.rs` lists the kinds, each with its [`Spec`]: names, icon, wires and class. The `Section` trait has what depends on a part's
//! settings: its nodes, and the machines that are billed. Other code asks these two, and names a kind only for that kind's own protocol.

mod declare;
pub(crate) mod section;
mod spec;
pub(crate) mod table;

use crate::meaning::meanings;
use serde_json::Value;
use spec::Class;
pub use spec::{Count, Shape, Spec};
use std::fmt;
pub use table::Kind;

/// Formats the kind by its name in scenario files.
impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// The settings that apply only to workers that aggregate events.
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

/// The settings that apply only to workers that forward events. Aggregators that read a queue also use
/// `threads`.
pub const OF_PLAIN_WORKERS: [&str; 3] = ["attempts", "one_thread", "threads"];

impl Kind {
    /// The kinds of part that make up a counting service.
    pub const COUNTING: [Kind; 5] =
        [Kind::Collectors, Kind::EventLog, Kind::Workers, Kind::Readers, Kind::ObjectStore];

    /// Returns the kind of part with this name in scenario files, if there is one.
    pub fn of(name: &str) -> Option<Kind> {
        Kind::ALL.into_iter().find(|kind| kind.name() == name)
    }

    /// Returns the kind's name in scenario files.
    pub fn name(self) -> &'static str {
        self.spec().name
    }

    /// Returns the name under which `switches.json` and the search for machine sizes list the settings of
    /// this kind of part. For example, a database uses `sharded_sql`.
    pub fn settings(self) -> &'static str {
        self.spec().settings.unwrap_or(self.name())
    }

    /// Returns the default key of the first part of this kind, such as `db`. The part's nodes are named after
    /// its key.
    pub fn key(self) -> &'static str {
        self.spec().key
    }

    /// Returns the kind's translated display name.
    pub fn title(self) -> &'static str {
        (self.spec().title)()
    }

    /// Returns whether the kind exists only within a counting service. That service's other kinds of part can
    /// also stand alone.
    pub fn counts_views(self) -> bool {
        matches!(self, Kind::Collectors | Kind::Readers)
    }

    /// Returns the initial settings of a part that is added to the board: those that nearly every deployment
    /// has.
    pub fn at_first(self) -> Value {
        (self.spec().at_first)()
    }

    pub fn is_counting(self) -> bool {
        Kind::COUNTING.contains(&self)
    }

    /// Returns whether parts of this kind store rows, however they are wired.
    pub fn is_store(self) -> bool {
        self.spec().class == Class::Store
    }

    /// Returns whether the kind is a log or a queue, from which workers consume events.
    pub fn is_channel(self) -> bool {
        self.spec().class == Class::Channel
    }

    /// Returns whether parts of this kind forward each request to one of the parts that they are wired to.
    pub fn is_router(self) -> bool {
        self.spec().class == Class::Router
    }

    /// Returns whether the kind is a sink, where writes end as copies or side effects. A sink is never a
    /// row's source of truth.
    pub fn is_sink(self) -> bool {
        matches!(self.spec().class, Class::Index | Class::Effects)
    }

    /// Returns whether the kind is a sink that keeps a copy of the rows, such as a search index.
    pub fn is_index(self) -> bool {
        self.spec().class == Class::Index
    }

    /// Returns a part's display name: the `given` name if there is one, or else a name made from the kind.
    /// `db-2` becomes *Database 2*.
    pub fn name_of(self, key: &str, given: &str) -> String {
        if !given.is_empty() && given != key {
            return given.trim_end().to_string();
        }
        let number = key.strip_prefix(self.key()).and_then(|rest| rest.strip_prefix('-'));
        number.map_or(self.title().to_string(), |number| format!("{} {number}", self.title()))
    }

    /// Returns the setting that scales a part of this kind, with its limits. `None` for kinds that have no
    /// such setting, such as users and object stores.
    pub fn count(self) -> Option<Count> {
        self.spec().count
    }
}

/// Returns whether parts of one kind may call parts of another.
pub fn may_call(from: Kind, to: Kind) -> bool {
    !meanings(from, to).is_empty()
}

/// Returns whether the design editor may add a wire between two kinds of part automatically. These are the
/// wires that simple designs and the counting service use.
pub fn is_basic(from: Kind, to: Kind) -> bool {
    use Kind::*;
    match from {
        Users => matches!(to, LoadBalancer | Service | Collectors | Readers | ObjectStore) || to.is_store(),
        LoadBalancer => to == Service,
        Service => matches!(to, Service | Cache | EventLog | ObjectStore) || to.is_store(),
        Collectors => to == EventLog,
        Workers => matches!(to, EventLog | ObjectStore) || to.is_store(),
        Readers => to == ObjectStore || to.is_store(),
        // This makes it a write-behind cache.
        Cache => to.is_store(),
        _ => false,
    }
}

/// Splits a part's JSON, such as `{"database": {…}}`, into its kind and its settings. `None` if the value is
/// not a part.
pub fn kind_and_section(part: &Value) -> Option<(Kind, &Value)> {
    let (kind, section) = part.as_object()?.iter().next()?;
    Some((Kind::of(kind)?, section))
}
