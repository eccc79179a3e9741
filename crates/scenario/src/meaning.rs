//! What a wire does. Each has a usual meaning for the two parts that it joins, which depends on what else they are wired to.
//!
//! **To add a meaning of a wire.** Its variant, and its place in [`meanings`]; `usual` says when a plain wire takes it. `flow.rs` follows
//! data along it, and `crates/cluster/src/building/front_settings.rs` or `consumer_settings.rs` tells the nodes. Test: `crates/report/tests/suite/architectures.rs`.

use crate::design::{Content, Design, Wire};
use crate::kind::{Kind, is_basic};
use crate::schema::{ClusterSection, Scenario};
use crate::validate::validate;
use faultline_setting::Settings;
use faultline_texts::text;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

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
    /// A service asks another one to agree before each request.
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
        }
    }

    /// Whether the part at its end gets the rows themselves, and may have the last word on them.
    pub fn asks(self) -> bool {
        matches!(
            self,
            Meaning::Asks | Meaning::OwnData | Meaning::Stores | Meaning::WritesBehind | Meaning::Writes
        )
    }
}

/// What a wire between two kinds of part can mean; nothing if there can be no such wire.
pub fn meanings(from: Kind, to: Kind) -> &'static [Meaning] {
    use Kind::*;
    use Meaning::*;
    match (from, to) {
        (Service, Service | LoadBalancer) => &[Asks, OwnData, Consults, Notifies],
        (Service, Database | Ring | ObjectStore) => &[Asks, OwnData],
        (Service, Cache) => &[Caches, Stores, Counts],
        (Service, EventLog | Queue) => &[Instead, Notifies],
        (Service, SearchIndex) => &[Searches, Indexes],
        (Service | Workers, ThirdParty) | (Workers, SearchIndex) => &[Notifies],
        (Workers, EventLog | Queue) => &[Reads, Notifies],
        (Workers, Database | Ring | ObjectStore | Service | LoadBalancer) => &[Writes, Derives],
        (Workers, Cache) => &[Invalidates, Writes, Derives],
        (Workers | Database, Cdn) | (Database, Cache) => &[Invalidates],
        (Database, EventLog | Queue | SearchIndex) => &[Captures],
        (Database, Database | Ring | ObjectStore) => &[Replicates],
        (LoadBalancer, Cache) => &[Counts],
        (Cache, Database | Ring) => &[WritesBehind],
        (Users, Cdn)
        | (Cdn, LoadBalancer | Service | ObjectStore | Readers)
        | (LoadBalancer, LoadBalancer) => &[Asks],
        _ if is_basic(from, to) => &[Asks],
        _ => &[],
    }
}

impl Design {
    /// Gives every wire that says nothing its usual meaning. Each pass builds on those before it.
    pub(super) fn find_meanings(&mut self) {
        let passes: [fn(&Design, &Wire) -> Option<Meaning>; 6] = [
            Design::by_kinds,
            Design::to_cache,
            Design::to_service,
            Design::to_channel,
            Design::of_whole_channel,
            Design::of_workers,
        ];
        for usual in passes {
            let found: Vec<Option<Meaning>> =
                self.wires.iter().map(|wire| usual(self, wire).filter(|_| !wire.is_stated)).collect();
            for (wire, meaning) in self.wires.iter_mut().zip(found) {
                wire.meaning = meaning.unwrap_or(wire.meaning);
            }
        }
    }

    fn ends(&self, wire: &Wire) -> (Kind, Kind) {
        (self.kind_of(wire.from), self.kind_of(wire.to))
    }

    fn by_kinds(&self, wire: &Wire) -> Option<Meaning> {
        let is_fed = || {
            self.callers_of(wire.to)
                .any(|other| matches!(self.kind_of(other), Kind::Workers | Kind::Database))
        };
        let source = || {
            let stated =
                self.called_by(wire.from).find(|other| other.is_stated && other.meaning == Meaning::Reads);
            stated.or_else(|| {
                self.called_by(wire.from)
                    .find(|other| !other.is_stated && self.kind_of(other.to).is_channel())
            })
        };
        match self.ends(wire) {
            (Kind::Workers, to) if to.is_channel() && source().is_some_and(|source| source.to != wire.to) => {
                Some(Meaning::Notifies)
            }
            (Kind::Workers, _) if wire.fan_out.is_some() || wire.into.is_some() => Some(Meaning::Derives),
            (Kind::Service, Kind::SearchIndex) if !is_fed() => Some(Meaning::Indexes),
            (from, to) => meanings(from, to).first().copied(),
        }
    }

    /// A cache is the store of a service that has no other.
    fn to_cache(&self, wire: &Wire) -> Option<Meaning> {
        let has_no_other = |service: usize| {
            let mut called = self.called_by(service);
            !called.any(|other| {
                self.may_keep(other.to) && self.kind_of(other.to) != Kind::Cache
                    || self.workers_keep(other.to)
            })
        };
        let makes_store = |other: &Wire| match other.meaning {
            Meaning::Caches => !other.is_stated && other.cache.is_none() && has_no_other(other.from),
            meaning => meaning.asks() || meaning == Meaning::Derives,
        };
        let is_store = || self.called_by(wire.to).next().is_none() && self.wires_to(wire.to).any(makes_store);
        let is_second = || {
            self.called_by(wire.from)
                .find(|other| other.meaning == Meaning::Caches)
                .is_some_and(|first| first.to != wire.to)
        };
        match wire.meaning {
            Meaning::Caches if is_store() => Some(Meaning::Stores),
            Meaning::Caches
                if is_second() && self.rate_limit(wire.from).is_some_and(|limit| limit.shared) =>
            {
                Some(Meaning::Counts)
            }
            Meaning::Invalidates if self.ends(wire) == (Kind::Workers, Kind::Cache) && is_store() => {
                Some(Meaning::Writes)
            }
            _ => None,
        }
    }

    /// Whether rows can end up at a part or behind it.
    fn may_keep(&self, part: usize) -> bool {
        let behind =
            self.reach(part, |wire| wire.meaning.asks() && self.kind_of(wire.from) != Kind::Database);
        let keeps = |part: usize| {
            self.called_by(part).any(|wire| self.workers_keep(wire.to) || wire.meaning == Meaning::Caches)
        };
        behind.into_iter().any(|part| self.is_store(part) || keeps(part))
    }

    /// Whether a part is a log or a queue whose workers write rows.
    fn workers_keep(&self, channel: usize) -> bool {
        self.readers(channel).any(|workers| {
            self.reach(workers, |wire| wire.meaning.asks()).into_iter().any(|part| self.is_store(part))
        })
    }

    /// A service without any data is consulted.
    fn to_service(&self, wire: &Wire) -> Option<Meaning> {
        let is_call = matches!(self.ends(wire), (Kind::Service, Kind::Service | Kind::LoadBalancer));
        (is_call && !self.may_keep(wire.to)).then_some(Meaning::Consults)
    }

    /// A log or a queue takes the writes if its workers bring them to where the service reads. A queue does so only if that leaves
    /// no store of the service without work.
    fn to_channel(&self, wire: &Wire) -> Option<Meaning> {
        if wire.meaning != Meaning::Instead || self.callers_of(wire.from).next().is_none() {
            return None;
        }
        let has_no_store = !self.called_by(wire.from).any(|other| other.meaning.asks());
        let takes = |data: &str| {
            let written: BTreeSet<usize> =
                self.readers(wire.to).flat_map(|workers| self.stores_behind(workers, data)).collect();
            let is_written =
                |asked: usize| self.stores_behind(asked, data).iter().any(|store| written.contains(store));
            let asked: Vec<usize> = self.asked_for(wire.from, data).collect();
            let needed = if self.kind_of(wire.to) == Kind::Queue { asked.len() } else { 1 };
            !written.is_empty()
                && (has_no_store || !asked.is_empty() && asked.into_iter().take(needed).all(is_written))
        };
        let mut carried = self.named_kinds().filter(|data| self.carries(wire, data));
        (!carried.any(takes)).then_some(Meaning::Notifies)
    }

    /// All who write to one log or queue mean the same by it, and a service has one that takes its writes.
    fn of_whole_channel(&self, wire: &Wire) -> Option<Meaning> {
        if self.kind_of(wire.from) != Kind::Service || !self.kind_of(wire.to).is_channel() {
            return None;
        }
        let mut writers = self.wires_to(wire.to).filter(|other| other.meaning != Meaning::Reads);
        let before = self.called_by(wire.from).take_while(|other| other.to != wire.to);
        let is_second = wire.data().is_empty()
            && before.into_iter().any(|other| other.meaning == Meaning::Instead && other.data().is_empty());
        if self.wires_to(wire.to).any(|other| other.is_stated && other.meaning == Meaning::Instead) {
            return Some(Meaning::Instead);
        }
        (is_second || writers.any(|other| other.meaning != Meaning::Instead)).then_some(Meaning::Notifies)
    }

    /// Workers that only hear of a write must not write its row again where others have the last word on it.
    fn of_workers(&self, wire: &Wire) -> Option<Meaning> {
        (wire.meaning == Meaning::Writes && self.would_overwrite(wire)).then_some(Meaning::Derives)
    }

    /// Whether workers would write a row along a wire that users' requests write as well.
    pub(super) fn would_overwrite(&self, wire: &Wire) -> bool {
        let is_fed = self
            .source_of(wire.from)
            .is_some_and(|source| self.wires_to(source).any(|other| other.meaning != Meaning::Reads));
        if !is_fed || self.is_writer(wire.from) {
            return false;
        }
        let owners =
            (0..self.parts.len()).filter(|part| self.kind_of(*part) == Kind::Users || self.is_writer(*part));
        let owned: BTreeSet<usize> =
            owners.flat_map(|owner| self.reach(owner, |wire| wire.meaning.asks())).collect();
        self.reach(wire.to, |wire| wire.meaning.asks())
            .into_iter()
            .any(|part| self.is_store(part) && owned.contains(&part))
    }
}

/// Before a log could be told of writes, it always took them. A design of that time in which nobody reads what the log takes would now
/// have the other meaning, so its wire says the old one.
pub(super) fn keep_former(scenario: &mut Scenario) {
    if scenario.workload.requests.is_empty() {
        return;
    }
    for index in 0..scenario.clusters.len() {
        let design = Design::of(&scenario.clusters[index]);
        let is_former = design.wires.iter().all(|wire| {
            let (from, to) = design.ends(wire);
            is_basic(from, to) && !wire.is_stated && wire.fan_out.is_none() && wire.into.is_none()
        });
        let is_log = |part: usize| matches!(design.parts[part].content, Content::EventLog(_));
        let told = design
            .wires
            .iter()
            .filter(|wire| is_former && wire.meaning == Meaning::Notifies && is_log(wire.to));
        let told: Vec<[&str; 2]> =
            told.map(|wire| [wire.from, wire.to].map(|end| design.parts[end].key.as_str())).collect();
        if told.is_empty() {
            continue;
        }
        let mut former = scenario.clone();
        if let ClusterSection::Design(drawn) = &mut former.clusters[index] {
            let wires = drawn.wires.iter_mut().filter(|wire| told.contains(&[&wire.from, &wire.to]));
            wires.for_each(|wire| wire.meaning = Some(Meaning::Instead));
        }
        if validate(&Scenario {
            clusters: vec![former.clusters[index].clone()],
            faults: Vec::new(),
            script: None,
            ..former.clone()
        })
        .is_ok()
        {
            *scenario = former;
        }
    }
}
