//! The normalized form of a cluster: its parts, and the wires that say which part calls which.
//!
//! In a file, `sharded_sql` and `gossip_ring` are shorthands for common designs. Code that builds, lays out
//! or prices a cluster, or names its nodes, works with a [`Design`] and never sees the shorthands.

use super::design_schema::{
    BoardSection, Caching, CountingSection, DesignSection, PartSection, UsersSection, WireSection,
};
use super::meaning::{Meaning, Operations};
use super::names::{NodeRole, NodeSlot};
use super::schema::{
    ClusterSection, DiskSection, FrameSection, MachineSection, PlacementSection, RateLimitSection,
    RingSection, Scenario, ServiceSection, SqlSection, VersionsMode, WorkloadSection,
};
use crate::kind::Kind;
use crate::kind::section::Section;
pub use crate::kind::table::Content;
use std::collections::BTreeMap;
use std::ops::Range;

/// The default share of events for which workers send a follow-up event back to their own input, over a
/// `requeue` wire.
const REQUEUED_SHARE: f64 = 0.5;

/// A cluster in normalized form: its parts, and its wires with their meanings resolved.
#[derive(Clone, Debug, PartialEq)]
pub struct Design {
    pub name: String,
    /// The cluster's kind in the file: `sharded_sql`, `gossip_ring` or `design`.
    pub kind: &'static str,
    /// The design's parts, in the order in which their nodes are built.
    pub parts: Vec<Part>,
    pub wires: Vec<Wire>,
    /// The settings of the counting service; `None` unless the design has all of that service's parts.
    counting: Option<Box<ServiceSection>>,
    pub placement: Vec<PlacementSection>,
    pub regions: Vec<FrameSection>,
    /// Implicit kinds of data, one per store and named after that store. They exist when requests reach
    /// several stores and no wire names a kind of data.
    pub(super) own_kinds: Vec<String>,
    pub(super) own_shares: Vec<f64>,
    drawn: DesignSection,
}

/// One component of a design, such as a service or a database. The board draws it as a box.
#[derive(Clone, Debug, PartialEq)]
pub struct Part {
    /// The part's identifier, unique within its design.
    pub key: String,
    /// The prefix of the names of the part's nodes, such as `db-`.
    prefix: String,
    pub content: Content,
}

/// A connection from a calling part to a called part. Both ends are indices into [`Design::parts`].
#[derive(Clone, Debug, PartialEq)]
pub struct Wire {
    pub from: usize,
    pub to: usize,
    /// The caching strategy that the scenario file sets for a wire to a cache.
    pub cache: Option<Caching>,
    /// The kinds of data that the wire carries. If empty, the wire carries every kind that no other wire of
    /// its caller names.
    pub(super) data: Vec<String>,
    pub meaning: Meaning,
    /// Whether the file states the wire's meaning explicitly.
    pub is_stated: bool,
    /// For workers that write derived rows: the number of rows per event. `into` names the rows' kind of
    /// data.
    pub fan_out: Option<u32>,
    pub into: Option<String>,
    /// The operations that the wire applies to; `None` for the default of its meaning. `share` is the
    /// fraction of them that takes the wire.
    pub on: Option<Operations>,
    pub share: Option<f64>,
    /// Whether the arrow is drawn from a log or queue to workers. The workers are still the caller.
    pub(super) is_reversed: bool,
    /// Whether the wire's meaning is final and must not be inferred: the file, the arrow's direction or a
    /// correction (such as for a loop) has decided it.
    pub(super) is_fixed: bool,
    /// Whether the caller's settings leave the wire without traffic.
    pub(super) is_unused: bool,
}

impl Wire {
    /// Returns the indices of the parts at the tail and at the head of the wire's arrow.
    pub fn drawn(&self) -> (usize, usize) {
        if self.is_reversed { (self.to, self.from) } else { (self.from, self.to) }
    }

    /// Returns whether the wire applies to writes (if `is_write`) or to reads. By default, a `notify` wire
    /// applies only to writes.
    pub fn applies_to(&self, is_write: bool) -> bool {
        match self.on {
            Some(Operations::Reads) => !is_write,
            Some(Operations::Writes) => is_write,
            Some(Operations::Both) => true,
            None => is_write || self.meaning != Meaning::Notifies,
        }
    }

    /// Returns the fraction of requests or events that the wire samples. Not meant for a wire that is one of
    /// several alternative routes.
    pub fn sampled_share(&self) -> f64 {
        self.share.unwrap_or(if self.meaning == Meaning::Requeues { REQUEUED_SHARE } else { 1.0 })
    }

    /// Returns the kinds of data that the wire names.
    pub fn data(&self) -> &[String] {
        &self.data
    }
}

impl Part {
    /// Returns the part's display name, or its key if it has none.
    pub fn name(&self) -> &str {
        let name = self.content.section().name();
        if name.is_empty() { &self.key } else { name }
    }
}

impl Design {
    /// Builds the design of a scenario's cluster. Wires to unknown parts are dropped; a valid scenario has
    /// none.
    pub fn of(cluster: &ClusterSection) -> Design {
        let drawn = as_drawn(cluster);
        let part = |(key, part): (&String, &PartSection)| Part {
            key: key.clone(),
            prefix: if drawn.plain_names { String::new() } else { format!("{key}-") },
            content: part.content(),
        };
        let rank = |part: &Part| part.content.kind().spec().rank;
        let mut parts: Vec<Part> = Vec::new();
        for part in drawn.parts.iter().map(part) {
            // Parts of one kind stay in the order of their names.
            parts.insert(parts.partition_point(|other| rank(other) <= rank(&part)), part);
        }
        let place = |key: &str| parts.iter().position(|part| part.key == key);
        let wires = drawn.wires.iter().filter_map(|wire| {
            let (from, to) = (place(&wire.from)?, place(&wire.to)?);
            let is_reversed =
                parts[from].content.kind().is_channel() && parts[to].content.kind() == Kind::Workers;
            let (from, to, usual) =
                if is_reversed { (to, from, Meaning::Reads) } else { (from, to, Meaning::Asks) };
            let WireSection { cache, data, meaning, fan_out, into, on, share, .. } = wire.clone();
            Some(Wire {
                from,
                to,
                cache,
                data,
                meaning: meaning.unwrap_or(usual),
                is_stated: meaning.is_some(),
                fan_out,
                into,
                on,
                share,
                is_reversed,
                is_fixed: is_reversed || meaning.is_some(),
                is_unused: false,
            })
        });
        let mut design = Design {
            name: cluster.name().to_string(),
            kind: cluster.kind(),
            wires: wires.collect(),
            counting: counting(&drawn).map(Box::new),
            placement: drawn.placement.clone(),
            regions: drawn.regions.clone(),
            own_kinds: Vec::new(),
            own_shares: Vec::new(),
            parts,
            drawn,
        };
        design.interpret_wires();
        design
    }

    /// Returns how the design is drawn on the board: positions, notes and node titles.
    pub fn board(&self) -> &BoardSection {
        &self.drawn.board
    }

    /// Returns the design as a file has it.
    pub fn drawn(&self) -> &DesignSection {
        &self.drawn
    }

    /// Returns the identifier of the design's built-in architecture (`sharded_sql` or `gossip_ring`), or else
    /// `design`. A built-in architecture that was expanded into parts keeps its identifier until a part is
    /// added.
    pub fn system(&self) -> &'static str {
        let is_added = |part: &Part| {
            let kind = part.content.kind();
            !(kind == Kind::Users || kind.is_store() || kind.is_counting())
        };
        let is_of_system = |part: &Part| part.prefix.is_empty() && !is_added(part);
        match (self.rings().next(), self.databases().next()) {
            _ if self.kind != "design" => self.kind,
            _ if !self.parts.iter().all(is_of_system) => "design",
            (Some(_), _) => "gossip_ring",
            (None, Some(_)) => "sharded_sql",
            (None, None) => "design",
        }
    }

    /// Returns a node's name, such as `db-mysql-1-1`. Faults and scripts refer to nodes by this name.
    pub fn node_name(&self, slot: NodeSlot) -> String {
        format!("{}{}", self.parts[usize::from(slot.part)].prefix, slot.post.name())
    }

    /// Returns the settings of a part.
    pub(crate) fn section_of(&self, part: usize) -> &dyn Section {
        match (&self.parts[part].content, self.service()) {
            (Content::Collectors(_), Some(service)) => &service.collectors,
            (Content::Readers(_), Some(service)) => &service.readers,
            (content, _) => content.section(),
        }
    }

    /// Returns the machine that is billed for a node, and the node's disk if it has its own. `None` if no
    /// machine is billed.
    pub fn machine_of(&self, slot: NodeSlot) -> Option<(&MachineSection, Option<&DiskSection>)> {
        if matches!(
            slot.post,
            NodeRole::Client(_) | NodeRole::BackupStore | NodeRole::ObjectStore | NodeRole::Autoscaler
        ) {
            return None;
        }
        let host = self.section_of(usize::from(slot.part)).host_of(slot.post);
        Some((host.machine?, host.disk))
    }

    /// Returns the start-up time of a node's process.
    pub fn start_ms_of(&self, slot: NodeSlot) -> f64 {
        self.section_of(usize::from(slot.part)).host_of(slot.post).start_ms
    }

    /// Returns the outgoing wires of a part, in file order.
    pub fn called_by(&self, part: usize) -> impl Iterator<Item = &Wire> {
        self.wires.iter().filter(move |wire| wire.from == part)
    }

    /// Returns the wire from a write-behind cache to its store; `None` for any other part.
    pub fn behind(&self, cache: usize) -> Option<&Wire> {
        let is_cache = matches!(self.parts[cache].content, Content::Cache(_));
        let wire = self.called_by(cache).next().filter(|wire| wire.meaning != Meaning::ReadsThrough);
        wire.filter(|_| is_cache && self.callers_of(cache).next().is_some())
    }

    /// Returns whether a part is a read-through cache, which fetches missing rows from its store.
    pub fn reads_through(&self, cache: usize) -> bool {
        self.called_by(cache).any(|wire| wire.meaning == Meaning::ReadsThrough)
    }

    /// Returns whether a part is an event log that users call directly, which they do through HTTP proxies.
    pub fn has_ingest_proxies(&self, part: usize) -> bool {
        self.kind_of(part) == Kind::EventLog
            && self.callers_of(part).any(|caller| self.kind_of(caller) == Kind::Users)
    }

    /// Returns the caching strategy of a wire to a cache. The default is write-behind if the cache is wired
    /// to a store, and otherwise cache-aside.
    pub fn caching(&self, wire: &Wire) -> Caching {
        let usual = if self.behind(wire.to).is_some() { Caching::WriteBehind } else { Caching::Aside };
        wire.cache.unwrap_or(usual)
    }

    /// Returns the incoming wires of a part.
    pub fn wires_to(&self, part: usize) -> impl Iterator<Item = &Wire> {
        self.wires.iter().filter(move |wire| wire.to == part)
    }

    /// Returns the indices of the parts that call a part.
    pub fn callers_of(&self, part: usize) -> impl Iterator<Item = usize> + '_ {
        self.wires_to(part).map(|wire| wire.from)
    }

    pub fn kind_of(&self, part: usize) -> Kind {
        self.parts[part].content.kind()
    }

    /// Returns the indices of all parts of a kind.
    pub fn parts_of(&self, kind: Kind) -> impl Iterator<Item = usize> + '_ {
        (0..self.parts.len()).filter(move |part| self.kind_of(*part) == kind)
    }

    pub fn rate_limit(&self, part: usize) -> Option<&RateLimitSection> {
        match &self.parts[part].content {
            Content::LoadBalancer(balancer) => balancer.rate_limit.as_ref(),
            Content::Service(service) => service.rate_limit.as_ref(),
            _ => None,
        }
    }

    /// Returns the cache that would hold the counters of a part's shared rate limit.
    pub fn counter_of(&self, part: usize) -> Option<usize> {
        let caches = self.called_by(part).filter(|wire| self.kind_of(wire.to) == Kind::Cache);
        caches.min_by_key(|wire| wire.meaning != Meaning::Counts).map(|wire| wire.to)
    }

    /// Returns whether a part is a database with a change-data-capture connector that reads its binlog.
    pub fn has_connector(&self, part: usize) -> bool {
        self.kind_of(part) == Kind::Database && self.called_by(part).next().is_some()
    }

    /// Returns whether a part acts as a store of rows in this design.
    pub fn is_store(&self, part: usize) -> bool {
        match self.parts[part].content {
            Content::Ring(_) | Content::Database(_) => true,
            // A counting service's object store holds only the workers' checkpoints and archives.
            Content::ObjectStore(_) => self.counting.is_none(),
            Content::Cache(_) => {
                !self.reads_through(part)
                    && self.wires_to(part).any(|wire| wire.meaning.asks() || wire.meaning == Meaning::Derives)
            }
            _ => false,
        }
    }

    /// Returns the settings of a part if it is a ring.
    pub fn ring_at(&self, part: usize) -> Option<&RingSection> {
        match &self.parts[part].content {
            Content::Ring(ring) => Some(ring),
            _ => None,
        }
    }

    /// Returns the design's rings, each with its part index.
    pub fn rings(&self) -> impl Iterator<Item = (usize, &RingSection)> + Clone {
        self.parts.iter().enumerate().filter_map(|(place, part)| match &part.content {
            Content::Ring(ring) => Some((place, &**ring)),
            _ => None,
        })
    }

    /// Returns the design's SQL databases, each with its part index.
    pub fn databases(&self) -> impl Iterator<Item = (usize, &SqlSection)> + Clone {
        self.parts.iter().enumerate().filter_map(|(place, part)| match &part.content {
            Content::Database(sql) => Some((place, &**sql)),
            _ => None,
        })
    }

    /// Returns the ring in which the design's counting service keeps its counts, with its part index.
    pub fn ring_of_counts(&self) -> Option<(usize, &RingSection)> {
        self.rings().find(|_| self.counting.is_some())
    }

    /// Returns the settings of the design's counting service, if it has one.
    pub fn service(&self) -> Option<&ServiceSection> {
        self.counting.as_deref()
    }

    /// Returns whether a part is a ring of replicated counters (G-counter or PN-counter).
    pub fn keeps_counters(&self, part: usize) -> bool {
        self.ring_at(part)
            .is_some_and(|ring| matches!(ring.versions, VersionsMode::GCounter | VersionsMode::PnCounter))
    }

    /// Returns whether every source of truth is a ring of replicated counters.
    pub fn has_counters(&self) -> bool {
        let records = self.records();
        !records.is_empty() && records.into_iter().all(|part| self.keeps_counters(part))
    }

    /// Returns the client numbers (from 1) of each users part. A workload group's clients go to the parts
    /// that name the group, or else to the parts that name no group, or else to all users parts.
    pub(super) fn clients(&self, workload: &WorkloadSection) -> Vec<Vec<u32>> {
        let users = self.parts.iter().filter_map(|part| match &part.content {
            Content::Users(users) => Some(users),
            _ => None,
        });
        let users: Vec<&UsersSection> = users.collect();
        let groups = workload.clients_of_groups().map(|(name, _, clients)| (name, clients));
        let mut numbers = vec![Vec::new(); users.len()];
        for (group, clients) in groups.chain(workload.groups.is_empty().then_some(("", 0..workload.clients)))
        {
            let name = [group, ""].into_iter().find(|name| users.iter().any(|users| users.group == *name));
            let parts: Vec<usize> =
                (0..users.len()).filter(|part| name.is_none_or(|name| users[*part].group == name)).collect();
            let shares: Vec<f64> = parts.iter().map(|part| users[*part].share).collect();
            for (part, own) in parts.into_iter().zip(divided(clients.len() as u32, &shares)) {
                numbers[part].extend(own.map(|number| clients.start + number + 1));
            }
        }
        numbers
    }

    /// Returns the multiplier for a client's request rate that gives its users part exactly its share of the
    /// load, which a whole number of clients may miss. `group` holds the indices (from 0) of the clients that
    /// share one load with that client.
    pub fn client_rate_factor(&self, workload: &WorkloadSection, users: usize, group: Range<u32>) -> f64 {
        let (mut own, mut shares) = ((1.0, 0), 0.0);
        for (part, clients) in self.parts_of(Kind::Users).zip(self.clients(workload)) {
            let count = clients.iter().filter(|number| group.contains(&(*number - 1))).count();
            let (Content::Users(section), 1..) = (&self.parts[part].content, count) else { continue };
            shares += section.share;
            if part == users {
                own = (section.share, count);
            }
        }
        let factor = own.0 / shares * group.len() as f64 / own.1 as f64;
        if factor.is_finite() && (factor - 1.0).abs() > 1e-9 { factor } else { 1.0 }
    }
}

/// Splits the clients into consecutive ranges in proportion to `shares`. Every range gets at least one
/// client, if there are enough.
fn divided(clients: u32, shares: &[f64]) -> Vec<Range<u32>> {
    let all: f64 = shares.iter().sum();
    let mut ranges = Vec::new();
    let (mut given, mut sum) = (0, 0.0);
    for (place, share) in shares.iter().enumerate() {
        sum += share;
        let after = (shares.len() - place - 1) as u32;
        let upto = (f64::from(clients) * sum / all + 0.5) as u32;
        let upto = upto.max(given + 1).min(clients.saturating_sub(after)).max(given);
        ranges.push(given..upto);
        given = upto;
    }
    ranges
}

/// Collects the settings of a counting service from its parts; `None` if one of the parts is missing.
fn counting(drawn: &DesignSection) -> Option<ServiceSection> {
    let mut service = ServiceSection::default();
    let (mut database, mut has_ring) = (None, false);
    for part in drawn.parts.values() {
        match part {
            PartSection::Collectors(collectors) => service.collectors = collectors.clone(),
            PartSection::EventLog(log) => service.log = log.clone(),
            PartSection::Workers(workers) => service.workers = (**workers).clone(),
            PartSection::Readers(readers) => service.readers = readers.clone(),
            PartSection::ObjectStore(store) => service.object_store = store.clone(),
            PartSection::Database(sql) => database = database.or(Some(sql)),
            PartSection::Ring(_) => has_ring = true,
            _ => {}
        }
    }
    let CountingSection { store, model, follow_every } = drawn.counting.clone().unwrap_or_default();
    // Counts are in the ring, titles and names in the database beside it.
    let metadata = database.filter(|_| has_ring).cloned();
    let service = ServiceSection { store, model, follow_every, metadata, ..service };
    Kind::COUNTING.iter().all(|kind| drawn.parts.values().any(|part| part.kind() == *kind)).then_some(service)
}

/// Expands every cluster of a scenario into parts and wires. The run's trace hash does not change.
pub fn draw(scenario: &mut Scenario) {
    for cluster in &mut scenario.clusters {
        *cluster = ClusterSection::Design(Box::new(as_drawn(cluster)));
    }
}

/// Returns a cluster as explicit parts and wires. The store of a built-in architecture is drawn expanded,
/// showing its nodes.
pub fn as_drawn(cluster: &ClusterSection) -> DesignSection {
    match cluster {
        ClusterSection::ShardedSql(sql) => {
            let own = SqlSection { service: None, placement: Vec::new(), ..SqlSection::clone(sql) };
            let main = ("sql", PartSection::Database(Box::new(own)));
            written_out(cluster.name(), main, sql.service.as_deref(), &sql.placement)
        }
        ClusterSection::GossipRing(ring) => {
            let own = RingSection { service: None, placement: Vec::new(), ..RingSection::clone(ring) };
            let main = ("ring", PartSection::Ring(Box::new(own)));
            written_out(cluster.name(), main, ring.service.as_deref(), &ring.placement)
        }
        ClusterSection::Design(drawn) => DesignSection::clone(drawn),
    }
}

fn written_out(
    name: &str,
    (main, section): (&str, PartSection),
    service: Option<&ServiceSection>,
    placement: &[PlacementSection],
) -> DesignSection {
    let wire = |from: &str, to: &str| WireSection {
        from: from.to_string(),
        to: to.to_string(),
        ..WireSection::default()
    };
    let mut parts = BTreeMap::new();
    parts.insert(main.to_string(), section);
    let mut wires = Vec::new();
    parts.insert("people".to_string(), PartSection::Users(UsersSection::default()));
    let counting = match service {
        None => {
            wires.push(wire("people", main));
            None
        }
        Some(service) => {
            let own = [
                ("collectors", PartSection::Collectors(service.collectors.clone())),
                ("log", PartSection::EventLog(service.log.clone())),
                ("workers", PartSection::Workers(Box::new(service.workers.clone()))),
                ("readers", PartSection::Readers(service.readers.clone())),
                ("objects", PartSection::ObjectStore(service.object_store.clone())),
            ];
            parts.extend(own.map(|(key, part)| (key.to_string(), part)));
            let ways = [
                ("people", "collectors"),
                ("people", "readers"),
                ("collectors", "log"),
                ("log", "workers"),
                ("workers", main),
                ("workers", "objects"),
                ("readers", main),
                ("readers", "objects"),
            ];
            wires.extend(ways.map(|(from, to)| wire(from, to)));
            if let Some(titles) = &service.metadata {
                parts.insert("titles".to_string(), PartSection::Database(titles.clone()));
                wires.extend([wire("workers", "titles"), wire("readers", "titles")]);
            }
            let ServiceSection { store, model, follow_every, .. } = *service;
            Some(CountingSection { store, model, follow_every })
        }
    };
    DesignSection {
        name: name.to_string(),
        parts,
        wires,
        counting,
        placement: placement.to_vec(),
        regions: Vec::new(),
        plain_names: true,
        board: BoardSection { open: vec![main.to_string()], ..BoardSection::default() },
    }
}
