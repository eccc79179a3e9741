//! The meanings of wires. A wire's default meaning depends on the two parts that it joins, and on their other
//! wires.
//!
//! **To add a meaning of a wire.** Add its variant, and list it in `kind/table.rs`; `wiring/`
//! says when the board offers it. `inference/` is frozen, so that old files keep their meaning. `flow/graph.rs` follows data along it, and
//! `crates/cluster/src/building/front_settings.rs` or `consumer_settings.rs` configures the nodes. Test:
//! `crates/report/tests/suite/architectures.rs`.

use crate::kind::Kind;
use faultline_setting::Settings;
use faultline_texts_core::text;
use serde::{Deserialize, Serialize};

/// What a wire does between the two parts that it joins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
pub enum Meaning {
    /// The caller sends its reads and writes to the called part.
    #[serde(rename = "ask")]
    Asks,
    /// The caller sends reads and writes to a part that has data of its own, which no other store of the
    /// service gets.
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
    /// A rate limiter keeps its counters in a cache.
    #[serde(rename = "count")]
    Counts,
    /// A cache takes writes, and sends them to its store later (write-behind).
    #[serde(rename = "write_behind")]
    WritesBehind,
    /// A log or a queue takes writes instead of the stores, and workers apply the writes to the stores later.
    #[serde(rename = "instead")]
    Instead,
    /// The called part is notified of each write, after the stores have taken it.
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
    /// Workers write derived rows for each event.
    #[serde(rename = "derive")]
    Derives,
    /// The row of each event is removed from a cache or a CDN.
    #[serde(rename = "invalidate")]
    Invalidates,
    /// A connector reads the binlog of a database, and sends each write on (change data capture).
    #[serde(rename = "capture")]
    Captures,
    /// A connector reads the binlog of a database, and applies each write to another store.
    #[serde(rename = "replicate")]
    Replicates,
    /// A cache fetches the rows that it lacks from its store, and passes writes on to it.
    #[serde(rename = "read_through")]
    ReadsThrough,
    /// Workers drop an event that a cache has seen before.
    #[serde(rename = "deduplicate")]
    Deduplicates,
    /// For a share of their events, workers send a follow-up event back to be processed.
    #[serde(rename = "requeue")]
    Requeues,
    /// Workers that aggregate events keep the raw events and their checkpoints in an object store.
    #[serde(rename = "archive")]
    Archives,
}

/// The operations that a wire applies to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum Operations {
    /// The wire carries only reads.
    Reads,
    /// The wire carries only writes.
    Writes,
    /// The wire carries reads and writes.
    Both,
}

impl Operations {
    pub const ALL: [Operations; 3] = [Operations::Both, Operations::Reads, Operations::Writes];

    /// Returns the value of a wire's `on` field in scenario files.
    pub fn name(self) -> &'static str {
        match self {
            Operations::Reads => "reads",
            Operations::Writes => "writes",
            Operations::Both => "both",
        }
    }

    /// Returns the board's translated label for these operations.
    pub fn words(self) -> &'static str {
        match self {
            Operations::Reads => text!("wire.on.reads"),
            Operations::Writes => text!("wire.on.writes"),
            Operations::Both => text!("wire.on.both"),
        }
    }
}

impl Meaning {
    /// Returns the meaning's name in scenario files.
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

    /// Returns the board's label for a wire with this meaning, and a sentence of help.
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

    /// Returns a wire's label and help, given the kind of part at the arrow's tail. An arrow from a log or
    /// queue to workers is labelled as delivering rather than reading.
    pub fn words_from(self, tail: Option<Kind>) -> (&'static str, &'static str) {
        match self {
            Meaning::Reads if tail.is_some_and(Kind::is_channel) => {
                (text!("wire.delivers"), text!("wire.delivers.help"))
            }
            _ => self.words(),
        }
    }

    /// Returns whether the called part gets the requests for rows themselves, and so may be their source of
    /// truth.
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

    /// Returns whether a wire with this meaning, from this kind of part, can be restricted to reads or to
    /// writes.
    pub fn takes_operations(self, from: Kind) -> bool {
        match self {
            Meaning::Asks | Meaning::Stores => true,
            Meaning::Consults | Meaning::Notifies => from == Kind::Service,
            _ => false,
        }
    }

    /// Returns whether a wire with this meaning, from this kind of part, can be restricted to a share of the
    /// requests or events.
    pub fn takes_share(self, from: Kind) -> bool {
        use Meaning::{Asks, Consults, Derives, Notifies, Requeues, Writes};
        from == Kind::Users || matches!(self, Asks | Consults | Notifies | Derives | Writes | Requeues)
    }
}

/// Returns the possible meanings of a wire between two kinds of part; empty if no such wire is allowed.
pub fn meanings(from: Kind, to: Kind) -> &'static [Meaning] {
    let mut wires = to.spec().wires_from.iter();
    wires.find(|(tails, _)| tails.contains(&from)).map_or(&[], |(_, meanings)| meanings)
}
