//! What a wire does. Each has a usual meaning for the two parts that it joins, which depends on what else they are wired to.
//!
//! **To add a meaning of a wire.** Its variant, and its place in `kind/table.rs`; `usual_meanings.rs` says when a plain wire takes it. `flow.rs` follows
//! data along it, and `crates/cluster/src/building/front_settings.rs` or `consumer_settings.rs` tells the nodes. Test: `crates/report/tests/suite/architectures.rs`.

use crate::kind::Kind;
use faultline_setting::Settings;
use faultline_texts::text;
use serde::{Deserialize, Serialize};

/// What a wire does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
pub enum Meaning {
    /// It asks the part for rows.
    #[serde(rename = "ask")]
    Asks,
    /// The same, and the part has data of its own, which no other store of the service gets.
    #[serde(rename = "own_data")]
    OwnData,
    /// A service asks another one to agree before each request, or workers ask a service or a store before they write.
    #[serde(rename = "consult")]
    Consults,
    /// A service looks into a cache before it asks its store.
    #[serde(rename = "cache")]
    Caches,
    /// A service keeps its rows in a cache, and nowhere else.
    #[serde(rename = "store")]
    Stores,
    /// A rate limit counts in a cache.
    #[serde(rename = "count")]
    Counts,
    /// A cache brings writes to its store later.
    #[serde(rename = "write_behind")]
    WritesBehind,
    /// A log or a queue takes writes in place of the stores, and workers bring them there.
    #[serde(rename = "instead")]
    Instead,
    /// The part is told of each write, after the stores have taken it.
    #[serde(rename = "notify")]
    Notifies,
    /// A service searches an index that others write to.
    #[serde(rename = "search")]
    Searches,
    /// A service writes to an index, and searches it.
    #[serde(rename = "index")]
    Indexes,
    /// Workers take their events from a log or a queue.
    #[serde(rename = "read")]
    Reads,
    /// Workers write the row of each event.
    #[serde(rename = "write")]
    Writes,
    /// Workers write rows of their own for each event.
    #[serde(rename = "derive")]
    Derives,
    /// The row of each event is removed from a cache or a CDN.
    #[serde(rename = "invalidate")]
    Invalidates,
    /// A connector reads the binlog of a database, and sends each write on (change data capture).
    #[serde(rename = "capture")]
    Captures,
    /// The same, to another store.
    #[serde(rename = "replicate")]
    Replicates,
    /// A cache fetches the rows that it lacks from its store, and passes writes on to it.
    #[serde(rename = "read_through")]
    ReadsThrough,
    /// Workers drop an event that a cache has seen before.
    #[serde(rename = "deduplicate")]
    Deduplicates,
    /// Workers send a follow-up event round a loop for a share of their events.
    #[serde(rename = "requeue")]
    Requeues,
    /// Workers that add events up keep the single events, and their checkpoints, in an object store.
    #[serde(rename = "archive")]
    Archives,
}

/// The operations that a wire applies to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Operations {
    /// Only reads.
    Reads,
    /// Only writes.
    Writes,
    /// Reads and writes.
    Both,
}

impl Operations {
    pub const ALL: [Operations; 3] = [Operations::Both, Operations::Reads, Operations::Writes];

    /// As files write it.
    pub fn name(self) -> &'static str {
        match self {
            Operations::Reads => "reads",
            Operations::Writes => "writes",
            Operations::Both => "both",
        }
    }

    /// As the board writes it.
    pub fn words(self) -> &'static str {
        match self {
            Operations::Reads => text!("wire.on.reads"),
            Operations::Writes => text!("wire.on.writes"),
            Operations::Both => text!("wire.on.both"),
        }
    }
}

impl Meaning {
    /// As files write it.
    pub fn name(self) -> &'static str {
        match self {
            Meaning::Asks => "ask",
            Meaning::OwnData => "own_data",
            Meaning::Consults => "consult",
            Meaning::Caches => "cache",
            Meaning::Stores => "store",
            Meaning::Counts => "count",
            Meaning::WritesBehind => "write_behind",
            Meaning::Instead => "instead",
            Meaning::Notifies => "notify",
            Meaning::Searches => "search",
            Meaning::Indexes => "index",
            Meaning::Reads => "read",
            Meaning::Writes => "write",
            Meaning::Derives => "derive",
            Meaning::Invalidates => "invalidate",
            Meaning::Captures => "capture",
            Meaning::Replicates => "replicate",
            Meaning::ReadsThrough => "read_through",
            Meaning::Deduplicates => "deduplicate",
            Meaning::Requeues => "requeue",
            Meaning::Archives => "archive",
        }
    }

    /// What the board writes on a wire, and the sentence that explains it.
    pub fn words(self) -> (&'static str, &'static str) {
        match self {
            Meaning::Asks => (text!("wire.ask"), text!("wire.ask.help")),
            Meaning::OwnData => (text!("wire.own_data"), text!("wire.own_data.help")),
            Meaning::Consults => (text!("wire.consult"), text!("wire.consult.help")),
            Meaning::Caches => (text!("wire.cache"), text!("wire.cache.help")),
            Meaning::Stores => (text!("wire.store"), text!("wire.store.help")),
            Meaning::Counts => (text!("wire.count"), text!("wire.count.help")),
            Meaning::WritesBehind => (text!("wire.write_behind"), text!("wire.write_behind.help")),
            Meaning::Instead => (text!("wire.instead"), text!("wire.instead.help")),
            Meaning::Notifies => (text!("wire.notify"), text!("wire.notify.help")),
            Meaning::Searches => (text!("wire.search"), text!("wire.search.help")),
            Meaning::Indexes => (text!("wire.index"), text!("wire.index.help")),
            Meaning::Reads => (text!("wire.read"), text!("wire.read.help")),
            Meaning::Writes => (text!("wire.write"), text!("wire.write.help")),
            Meaning::Derives => (text!("wire.derive"), text!("wire.derive.help")),
            Meaning::Invalidates => (text!("wire.invalidate"), text!("wire.invalidate.help")),
            Meaning::Captures => (text!("wire.capture"), text!("wire.capture.help")),
            Meaning::Replicates => (text!("wire.replicate"), text!("wire.replicate.help")),
            Meaning::ReadsThrough => (text!("wire.read_through"), text!("wire.read_through.help")),
            Meaning::Deduplicates => (text!("wire.deduplicate"), text!("wire.deduplicate.help")),
            Meaning::Requeues => (text!("wire.requeue"), text!("wire.requeue.help")),
            Meaning::Archives => (text!("wire.archive"), text!("wire.archive.help")),
        }
    }

    /// The same for an arrow that begins at a kind of part. A log or a queue delivers what workers read.
    pub fn words_from(self, tail: Option<Kind>) -> (&'static str, &'static str) {
        match self {
            Meaning::Reads if tail.is_some_and(Kind::is_channel) => {
                (text!("wire.delivers"), text!("wire.delivers.help"))
            }
            _ => self.words(),
        }
    }

    /// Whether the part at its end gets the rows themselves, and may have the last word on them.
    pub fn asks(self) -> bool {
        matches!(
            self,
            Meaning::Asks
                | Meaning::OwnData
                | Meaning::Stores
                | Meaning::WritesBehind
                | Meaning::Writes
                | Meaning::ReadsThrough
        )
    }

    /// Whether a wire with this meaning from a kind of part can be only for reads or only for writes.
    pub fn takes_operations(self, from: Kind) -> bool {
        match self {
            Meaning::Asks => true,
            Meaning::Consults | Meaning::Notifies => from == Kind::Service,
            _ => false,
        }
    }

    /// Whether such a wire can be for a share of the requests or events.
    pub fn takes_share(self, from: Kind) -> bool {
        use Meaning::{Asks, Consults, Derives, Notifies, Requeues, Writes};
        from == Kind::Users || matches!(self, Asks | Consults | Notifies | Derives | Writes | Requeues)
    }
}

/// What a wire between two kinds of part can mean; nothing if there can be no such wire.
pub fn meanings(from: Kind, to: Kind) -> &'static [Meaning] {
    let mut wires = to.spec().wires_from.iter();
    wires.find(|(tails, _)| tails.contains(&from)).map_or(&[], |(_, meanings)| meanings)
}
