//! The kinds of part, and what differs between them.

use crate::meaning::meanings;
use faultline_texts::text;
use serde_json::{Value, json};
use std::fmt;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Kind {
    Users,
    LoadBalancer,
    Service,
    Cache,
    Database,
    Ring,
    Collectors,
    EventLog,
    Workers,
    Readers,
    ObjectStore,
    Cdn,
    Queue,
    SearchIndex,
    ThirdParty,
}

/// As scenario files and messages about them have it.
impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// What the buttons + and − of a part change.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Count {
    /// The field of the part's section.
    pub field: &'static str,
    pub least: u64,
    pub most: u64,
    /// The number where the section has none.
    pub usual: u64,
    /// A field whose number is the least too: there cannot be fewer nodes than copies.
    pub copies: Option<(&'static str, u64)>,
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
    pub const ALL: [Kind; 15] = [
        Kind::Users,
        Kind::LoadBalancer,
        Kind::Service,
        Kind::Cache,
        Kind::Database,
        Kind::Ring,
        Kind::Collectors,
        Kind::EventLog,
        Kind::Workers,
        Kind::Readers,
        Kind::ObjectStore,
        Kind::Cdn,
        Kind::Queue,
        Kind::SearchIndex,
        Kind::ThirdParty,
    ];
    /// The parts of the counting service.
    pub const COUNTING: [Kind; 5] =
        [Kind::Collectors, Kind::EventLog, Kind::Workers, Kind::Readers, Kind::ObjectStore];

    /// Of its name in scenario files.
    pub fn of(name: &str) -> Option<Kind> {
        Kind::ALL.into_iter().find(|kind| kind.name() == name)
    }

    /// Its name in scenario files.
    pub fn name(self) -> &'static str {
        match self {
            Kind::Users => "users",
            Kind::LoadBalancer => "load_balancer",
            Kind::Service => "service",
            Kind::Cache => "cache",
            Kind::Database => "database",
            Kind::Ring => "ring",
            Kind::Collectors => "collectors",
            Kind::EventLog => "event_log",
            Kind::Workers => "workers",
            Kind::Readers => "readers",
            Kind::ObjectStore => "object_store",
            Kind::Cdn => "cdn",
            Kind::Queue => "queue",
            Kind::SearchIndex => "search_index",
            Kind::ThirdParty => "third_party",
        }
    }

    /// Whose settings it has, as the list of switches and the knobs of right-sizing call them: a database has those of
    /// a finished SQL cluster.
    pub fn settings(self) -> &'static str {
        match self {
            Kind::Database => "sharded_sql",
            Kind::Ring => "gossip_ring",
            // That of views is called a service there.
            Kind::Service => "service_part",
            other => other.name(),
        }
    }

    /// The key of the first such part; nodes are called after it.
    pub fn key(self) -> &'static str {
        match self {
            Kind::Users => "people",
            Kind::LoadBalancer => "balancer",
            Kind::Service => "app",
            Kind::Cache => "memory",
            Kind::Database => "db",
            Kind::EventLog => "log",
            Kind::ObjectStore => "objects",
            Kind::SearchIndex => "search",
            Kind::ThirdParty => "provider",
            Kind::Ring | Kind::Collectors | Kind::Workers | Kind::Readers | Kind::Cdn | Kind::Queue => {
                self.name()
            }
        }
    }

    /// What people call it.
    pub fn title(self) -> &'static str {
        match self {
            Kind::Users => text!("board.users"),
            Kind::LoadBalancer => text!("board.load-balancer"),
            Kind::Service => text!("board.service"),
            Kind::Cache => text!("board.cache"),
            Kind::Database => text!("board.database"),
            Kind::Ring => text!("board.ring"),
            Kind::Collectors => text!("board.collectors"),
            Kind::EventLog => text!("board.event-log"),
            Kind::Workers => text!("board.workers"),
            Kind::Readers => text!("board.readers"),
            Kind::ObjectStore => text!("board.object-store"),
            Kind::Cdn => text!("board.cdn"),
            Kind::Queue => text!("board.queue"),
            Kind::SearchIndex => text!("board.search-index"),
            Kind::ThirdParty => text!("board.third-party"),
        }
    }

    /// Whether it is only there as a part of a counting service; the others of those can also be there on their own.
    pub fn counts_views(self) -> bool {
        matches!(self, Kind::Collectors | Kind::Readers)
    }

    /// The settings of a part that is put on a board: what hardly anybody runs it without.
    pub fn at_first(self) -> Value {
        match self {
            Kind::LoadBalancer => json!({ "health_check": { "interval_ms": 2000, "fall": 3, "rise": 2 } }),
            _ => json!({}),
        }
    }

    pub fn is_counting(self) -> bool {
        Kind::COUNTING.contains(&self)
    }

    /// Whether rows are kept there.
    pub fn is_store(self) -> bool {
        matches!(self, Kind::Database | Kind::Ring)
    }

    /// Whether workers can take events out of it.
    pub fn is_channel(self) -> bool {
        matches!(self, Kind::EventLog | Kind::Queue)
    }

    /// Whether it sends each request to one of the parts that it is wired to.
    pub fn is_router(self) -> bool {
        matches!(self, Kind::Users | Kind::Cdn | Kind::LoadBalancer)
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
        let nodes = Count { field: "nodes", least: 1, most: 64, usual: 1, copies: None };
        Some(match self {
            Kind::Users | Kind::ObjectStore | Kind::Queue | Kind::ThirdParty => return None,
            Kind::Cdn => Count { most: 16, usual: 3, ..nodes },
            Kind::LoadBalancer => Count { most: 16, ..nodes },
            Kind::Service | Kind::Cache => nodes,
            Kind::Database => Count { field: "replicas", least: 0, most: 5, usual: 0, copies: None },
            Kind::Ring => Count { most: 1_000, usual: 3, copies: Some(("n", 3)), ..nodes },
            Kind::Collectors | Kind::Readers | Kind::SearchIndex => Count { usual: 2, ..nodes },
            Kind::Workers => Count { usual: 4, ..nodes },
            Kind::EventLog => {
                Count { field: "brokers", most: 32, usual: 3, copies: Some(("replication", 3)), ..nodes }
            }
        })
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
