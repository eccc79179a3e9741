//! The shard map: each shard's key range, primary and epoch.
//!
//! Each key maps to a 32-bit point, derived from its name or from a hash of it (Vitess calls this the
//! keyspace ID). Every shard owns a range of points.

use faultline_engine::NodeId;
use faultline_engine::order::places_by;
use faultline_workload::keys::KeySpace;
use faultline_workload::operation::KeyId;
use std::ops::RangeInclusive;

/// How a key is mapped to its keyspace ID.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Sharding {
    /// Sharding by key name: adjacent keys stay together, and so do hot spots.
    ByName,
    /// Sharding by a hash of the key name: load spreads evenly, but every scan asks every shard.
    ByHash,
}

impl Sharding {
    #[inline]
    pub fn point(self, keys: &KeySpace, key: KeyId) -> u32 {
        match self {
            Sharding::ByName => keys.name_point(key),
            Sharding::ByHash => keys.hash_point(key),
        }
    }
}

/// An inclusive range of keyspace IDs.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct KeyRange {
    pub from: u32,
    pub to: u32,
}

impl KeyRange {
    pub const ALL: KeyRange = KeyRange { from: 0, to: u32::MAX };

    #[inline]
    pub fn contains(self, point: u32) -> bool {
        (self.from..=self.to).contains(&point)
    }

    pub fn points(self) -> RangeInclusive<u32> {
        self.from..=self.to
    }

    /// Returns the key ranges that the source and target shards own after this range has moved between them.
    pub fn moved(
        self,
        source: Option<KeyRange>,
        target: Option<KeyRange>,
    ) -> (Option<KeyRange>, Option<KeyRange>) {
        let kept = source.filter(|own| *own != self).and_then(|own| {
            if own.from < self.from {
                Some(KeyRange { from: own.from, to: self.from - 1 })
            } else {
                self.to.checked_add(1).map(|from| KeyRange { from, to: own.to })
            }
        });
        let joined =
            target.map_or(self, |own| KeyRange { from: own.from.min(self.from), to: own.to.max(self.to) });
        (kept, Some(joined))
    }

    /// Formats the key range for display: `A–M`, `K5–K9`, or `00–7f` for a range of hashes.
    pub fn label(self, sharding: Sharding) -> String {
        let (from, to) = match sharding {
            Sharding::ByName => (name_end(self.from, 0, "A"), name_end(self.to, u8::MAX, "Z")),
            Sharding::ByHash => (format!("{:02x}", self.from >> 24), format!("{:02x}", self.to >> 24)),
        };
        if from == to { from } else { format!("{from}–{to}") }
    }
}

/// Returns the characters of a range bound without its padding, or `outermost` if only padding remains.
fn name_end(point: u32, filling: u8, outermost: &str) -> String {
    let bytes = point.to_be_bytes();
    let end = bytes.iter().rposition(|byte| *byte != filling).map_or(0, |last| last + 1);
    if end == 0 { outermost.to_string() } else { String::from_utf8_lossy(&bytes[..end]).into_owned() }
}

/// Returns the first or last keyspace ID of the keys with a name prefix of up to four characters, depending
/// on the padding byte `filling`.
pub fn name_point(beginning: &str, filling: u8) -> u32 {
    let mut bytes = [filling; 4];
    for (place, byte) in bytes.iter_mut().zip(beginning.bytes()) {
        *place = byte;
    }
    u32::from_be_bytes(bytes)
}

/// Returns the first keyspace ID with a hexadecimal prefix such as `80` or `a0c`, or `None` if the prefix is
/// invalid.
pub fn hash_point(beginning: &str) -> Option<u32> {
    let digits = format!("{beginning:0<8}");
    (digits.len() == 8 && digits.bytes().all(|digit| digit.is_ascii_hexdigit()))
        .then(|| u32::from_str_radix(&digits, 16).ok())
        .flatten()
}

/// One shard's entry in the shard map.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShardEntry {
    /// The shard's key range, or `None` for a spare shard without keys.
    pub range: Option<KeyRange>,
    pub proxies: Vec<NodeId>,
    pub primary: NodeId,
    /// The primary's term: raised by every promotion.
    pub epoch: u32,
    /// The version of the map in which this entry last changed: queries carry
    /// it, and a shard refuses those that were routed by an older entry.
    pub stamp: u32,
    /// Whether the shard is serving. False while it is known to have no writable primary.
    pub serving: bool,
    /// Whether the shard has stopped serving because of a planned switchover.
    pub switches_over: bool,
    /// All MySQL servers of the shard, starting with the initial primary.
    pub nodes: Vec<NodeId>,
}

impl ShardEntry {
    /// Marks the shard as having no primary, because of a planned switchover or a failure.
    pub fn stop_serving(&mut self, is_planned: bool) {
        self.serving = false;
        self.switches_over = is_planned;
    }
}

/// One version of the shard map. Where a configuration service exists, only it publishes new versions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShardMap {
    pub version: u32,
    pub sharding: Sharding,
    pub shards: Vec<ShardEntry>,
    /// The last keyspace ID and the index of every shard that has keys, in range order.
    ends: Vec<(u32, u16)>,
}

impl ShardMap {
    /// Creates a shard map. Panics unless the ranges cover every keyspace ID exactly once.
    pub fn new(version: u32, sharding: Sharding, shards: Vec<ShardEntry>) -> ShardMap {
        let mut map = ShardMap { version, sharding, shards, ends: Vec::new() };
        map.index();
        map
    }

    /// Returns the next map version with `change` applied. Changed entries are stamped with the new version.
    pub fn next(&self, change: impl FnOnce(&mut [ShardEntry])) -> ShardMap {
        let mut next = self.clone();
        next.version += 1;
        change(&mut next.shards);
        for (entry, before) in next.shards.iter_mut().zip(&self.shards) {
            if entry != before {
                entry.stamp = next.version;
            }
        }
        next.index();
        next
    }

    /// Returns the next map version with `primary` as its shard's primary, or `None` if the server is not in
    /// the map.
    pub fn with_primary(&self, primary: NodeId) -> Option<ShardMap> {
        let shard = self.shards.iter().position(|shard| shard.nodes.contains(&primary))?;
        Some(self.next(|shards| shards[shard].primary = primary))
    }

    /// Returns the next map version with `leader` as its shard's Raft leader, or `None` unless `term` is
    /// newer.
    pub fn with_leader(&self, leader: NodeId, term: u32) -> Option<ShardMap> {
        let shard =
            self.shards.iter().position(|shard| shard.nodes.contains(&leader) && shard.epoch < term)?;
        Some(self.next(|shards| (shards[shard].primary, shards[shard].epoch) = (leader, term)))
    }

    fn index(&mut self) {
        let ranges: Vec<(u32, u16)> = self
            .shards
            .iter()
            .enumerate()
            .filter_map(|(shard, entry)| entry.range.map(|range| (range.to, shard as u16)))
            .collect();
        let order = places_by(ranges.len(), |at| ranges[at].0.into());
        self.ends = order.into_iter().map(|at| ranges[at as usize]).collect();
        let mut next = Some(0);
        for (_, shard) in &self.ends {
            let range = self.shards[usize::from(*shard)].range.expect("only shards with keys are indexed");
            assert_eq!(next, Some(range.from), "ranges cover all places once");
            next = range.to.checked_add(1);
        }
        assert_eq!(next, None, "ranges cover all places once");
    }

    /// Returns the shard that owns a keyspace ID.
    #[inline]
    pub fn shard_of(&self, point: u32) -> usize {
        let at = self.ends.partition_point(|(end, _)| *end < point);
        usize::from(self.ends[at].1)
    }

    /// Returns a shard's key range as a display label, or `None` for a spare shard.
    pub fn label(&self, shard: usize) -> Option<String> {
        Some(self.shards[shard].range?.label(self.sharding))
    }

    /// Returns the shards that own keys, in the order of their key ranges.
    pub fn serving_shards(&self) -> impl Iterator<Item = usize> + '_ {
        self.ends.iter().map(|(_, shard)| usize::from(*shard))
    }
}
