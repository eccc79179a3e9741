//! The token ring: which nodes hold a key.
//!
//! Consistent hashing with virtual nodes (Karger et al. 1997; DeCandia et al.,
//! "Dynamo", SOSP 2007, section 4.2): every node has V random tokens; a key
//! belongs to the node of the first token at or after its own, and its replicas
//! are the next distinct nodes along the ring, in distinct zones as far as there
//! are enough of them (as Cassandra's `NetworkTopologyStrategy` places racks).
//! If replicas are counted in each region, that walk is made once for each of them, over its
//! nodes alone. A region with too few nodes has a replica on every one.
//!
//! Where ranges end and who holds them are two questions; Dynamo's section 6.2
//! answers them in three ways, see [`Partitioning`].

use faultline_engine::order::{key_of_signed, places_by};
use faultline_engine::random::name_hash;
use faultline_engine::{Purpose, Stream};
use std::rc::Rc;

/// Maximum number of replicas of a key.
pub const REPLICAS_MAX: usize = 16;

/// How the ring is divided into ranges and assigned to nodes: the three strategies of Dynamo's section 6.2,
/// in order.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Partitioning {
    /// Each node has `tokens` random tokens, and a range ends at each token.
    ByToken { tokens: u32 },
    /// The ring is divided into equal partitions, each held by the first distinct nodes after its end. Random
    /// tokens only order the nodes.
    EqualRanges { tokens: u32, partitions: u32 },
    /// Equal partitions are dealt to the nodes at random, in equal numbers. Each partition acts as a token of
    /// its node.
    EqualShares { partitions: u32 },
}

/// A node that is a part of the ring.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Member {
    /// The member's index in the list of all nodes.
    pub node: u16,
    /// The seed from which the member's tokens are drawn.
    pub tokens: u64,
    pub zone: u8,
    /// The member's replication region. All members share one value if replicas are counted over the whole
    /// ring.
    pub region: u8,
}

/// A consistent-hashing ring, with the replicas of each token range.
#[derive(Clone, Debug)]
pub struct TokenRing {
    /// The end token of each range, ascending.
    ends: Rc<[i64]>,
    /// All nodes' tokens, ascending, and the node of each.
    tokens: Rc<[i64]>,
    owners: Vec<u16>,
    /// The preference lists of all ranges, concatenated, with `replicas` nodes in each.
    preference: Vec<u16>,
    replicas: usize,
}

impl TokenRing {
    /// Builds a token ring from nodes given by name and zone, with `replicas` (at most the number of nodes)
    /// per key.
    pub fn new(seed: u64, nodes: &[(&str, u8)], partitioning: Partitioning, replicas: usize) -> TokenRing {
        let member = |(node, (name, zone)): (usize, &(&str, u8))| Member {
            node: node as u16,
            tokens: name_hash(name),
            zone: *zone,
            region: 0,
        };
        let members: Vec<Member> = nodes.iter().enumerate().map(member).collect();
        TokenRing::of(seed, &members, partitioning, replicas)
    }

    /// Builds a token ring from members in ascending order, with `replicas` per key in each of their regions.
    pub fn of(seed: u64, members: &[Member], partitioning: Partitioning, replicas: usize) -> TokenRing {
        let (ends, tokens, owners) = match partitioning {
            Partitioning::ByToken { tokens } => {
                let (tokens, owners) = random_tokens(seed, members, tokens);
                (Rc::clone(&tokens), tokens, owners)
            }
            Partitioning::EqualRanges { tokens, partitions } => {
                let (tokens, owners) = random_tokens(seed, members, tokens);
                (equal_ends(partitions), tokens, owners)
            }
            Partitioning::EqualShares { partitions } => {
                let ends = equal_ends(partitions);
                (Rc::clone(&ends), ends, dealt(seed, members, partitions))
            }
        };
        let nodes = members.last().map_or(0, |member| usize::from(member.node) + 1);
        let regions = members.iter().fold(0, |regions, member| regions.max(usize::from(member.region) + 1));
        // Region by region: the zone of each node that stands in it.
        let mut zones = vec![None; regions * nodes];
        for member in members {
            zones[usize::from(member.region) * nodes + usize::from(member.node)] = Some(member.zone);
        }
        let mut preference = Vec::new();
        for end in ends.iter() {
            let (at, first) = (tokens.partition_point(|token| token < end), preference.len());
            for region in zones.chunks(nodes) {
                for node in replicas_from(at, &owners, region, replicas) {
                    let is_owner = node == owners[at % owners.len()];
                    preference.insert(if is_owner { first } else { preference.len() }, node);
                }
            }
        }
        let replicas = preference.len() / ends.len();
        assert!(replicas <= REPLICAS_MAX, "more replicas than the limit");
        TokenRing { ends, tokens, owners, preference, replicas }
    }

    /// Builds a single-zone ring from (token, node) pairs. The tokens must be distinct and ascending, and
    /// there must be at least one.
    pub fn with_tokens(tokens: &[(i64, u16)], replicas: usize) -> TokenRing {
        let owners: Vec<u16> = tokens.iter().map(|(_, node)| *node).collect();
        let tokens: Rc<[i64]> = tokens.iter().map(|(token, _)| *token).collect();
        let last = owners.iter().copied().max().unwrap_or_default();
        let zones: Vec<Option<u8>> = (0..=last).map(|node| owners.contains(&node).then_some(0)).collect();
        let preference: Vec<u16> =
            (0..tokens.len()).flat_map(|at| replicas_from(at, &owners, &zones, replicas)).collect();
        let replicas = preference.len() / tokens.len();
        TokenRing { ends: Rc::clone(&tokens), tokens, owners, preference, replicas }
    }

    /// Returns the number of replicas of each key, over all regions.
    pub fn replicas_per_key(&self) -> usize {
        self.replicas
    }

    /// Returns the end token of each range, ascending.
    pub fn ends(&self) -> impl Iterator<Item = i64> + '_ {
        self.ends.iter().copied()
    }

    /// Returns whether a predicate holds for the replica list of every range.
    pub fn all_ranges(&self, is_so: impl Fn(&[u16]) -> bool) -> bool {
        self.preference.chunks(self.replicas).all(is_so)
    }

    /// Returns the replicas for a token, with the primary owner first.
    #[inline]
    pub fn replicas(&self, token: i64) -> &[u16] {
        let at = self.ends.partition_point(|end| *end < token);
        let range = if at == self.ends.len() { 0 } else { at };
        &self.preference[range * self.replicas..(range + 1) * self.replicas]
    }

    /// Returns every node once, in ring order starting at `token`.
    pub fn walk(&self, token: i64) -> impl Iterator<Item = u16> + '_ {
        let first = self.tokens.partition_point(|other| *other < token);
        let owners = (0..self.owners.len()).map(move |step| self.owners[(first + step) % self.owners.len()]);
        let mut seen: Vec<u16> = Vec::new();
        owners.filter(move |node| {
            let is_new = !seen.contains(node);
            if is_new {
                seen.push(*node);
            }
            is_new
        })
    }

    /// Returns each range's primary owner, end and length. End and length are fractions of the ring.
    pub fn ranges(&self) -> impl Iterator<Item = (u16, f64, f64)> + '_ {
        const WHOLE: f64 = 18_446_744_073_709_551_616.0;
        (0..self.ends.len()).map(|at| {
            let before = if at == 0 { self.ends.len() - 1 } else { at - 1 };
            let length = self.ends[at].wrapping_sub(self.ends[before]) as u64 as f64 / WHOLE;
            let length = if self.ends.len() == 1 { 1.0 } else { length };
            let end = (self.ends[at] as u64 ^ 1 << 63) as f64 / WHOLE;
            (self.preference[at * self.replicas], end, length)
        })
    }

    /// Returns the fraction of the ring, from 0 to 1, of which a node is the primary owner.
    pub fn share(&self, node: u16) -> f64 {
        self.ranges().filter(|range| range.0 == node).map(|range| range.2).sum()
    }

    /// Returns, for each of `nodes` nodes, the fraction of the ring of which it is the primary owner.
    pub fn shares(&self, nodes: usize) -> Vec<f64> {
        let mut shares = vec![0.0; nodes];
        self.ranges().for_each(|(node, _, length)| shares[usize::from(node)] += length);
        shares
    }

    /// Returns the number of tokens that a node owns.
    pub fn tokens_of(&self, node: u16) -> usize {
        self.owners.iter().filter(|owner| **owner == node).count()
    }
}

/// Returns the standard deviation of the nodes' ring shares divided by their mean: 0 if all are equal.
pub fn coefficient_of_variation(shares: &[f64]) -> f64 {
    let count = shares.len() as f64;
    let mean = shares.iter().sum::<f64>() / count;
    let variance = shares.iter().map(|share| (share - mean) * (share - mean)).sum::<f64>() / count;
    variance.sqrt() / mean
}

/// Draws `count` random tokens for each member. Returns the sorted tokens and their owners.
fn random_tokens(seed: u64, members: &[Member], count: u32) -> (Rc<[i64]>, Vec<u16>) {
    let mut places: Vec<(i64, u16)> = Vec::new();
    for member in members {
        let mut stream = Stream::new(seed, Purpose::Token, member.tokens);
        places.extend((0..count).map(|_| (stream.next_u64() as i64, member.node)));
    }
    let order = places_by(places.len(), |at| key_of_signed(places[at].0));
    let tokens = order.iter().map(|at| places[*at as usize].0).collect();
    (tokens, order.iter().map(|at| places[*at as usize].1).collect())
}

/// Returns the end tokens of `partitions` equal partitions.
fn equal_ends(partitions: u32) -> Rc<[i64]> {
    let end = |at: u32| (((u128::from(at) + 1) << 64) / u128::from(partitions) - 1) as u64;
    (0..partitions).map(|at| (end(at) ^ 1 << 63) as i64).collect()
}

/// Deals partitions to the members at random, as evenly as possible. Returns each partition's owner.
fn dealt(seed: u64, members: &[Member], partitions: u32) -> Vec<u16> {
    let mut stream = Stream::named(seed, Purpose::Token, "partitions");
    let mut owners: Vec<u16> = (0..partitions as usize).map(|at| members[at % members.len()].node).collect();
    for at in 1..owners.len() {
        let other = stream.below(at as u32 + 1) as usize;
        owners.swap(at, other);
    }
    owners
}

/// Chooses replicas by walking the ring from token index `at`, preferring nodes in unused zones. Nodes
/// without a zone are ignored.
fn replicas_from(at: usize, owners: &[u16], zones: &[Option<u8>], replicas: usize) -> Vec<u16> {
    let replicas = zones.iter().flatten().take(replicas).count();
    let mut zone_exists = [false; 256];
    zones.iter().flatten().for_each(|zone| zone_exists[usize::from(*zone)] = true);
    let distinct_zones = zone_exists.iter().filter(|exists| **exists).count();
    let mut chosen: Vec<u16> = Vec::with_capacity(replicas);
    let mut passed_by: Vec<u16> = Vec::new();
    let mut zones_used: Vec<Option<u8>> = Vec::new();
    for step in 0..owners.len() {
        if chosen.len() == replicas {
            break;
        }
        let node = owners[(at + step) % owners.len()];
        let zone = zones[node as usize];
        if zone.is_none() || chosen.contains(&node) || passed_by.contains(&node) {
            continue;
        }
        if !zones_used.contains(&zone) {
            zones_used.push(zone);
            chosen.push(node);
        } else if zones_used.len() == distinct_zones {
            chosen.push(node);
        } else {
            passed_by.push(node);
            continue;
        }
        // Once every zone has a replica, the skipped nodes come first, in ring order.
        if zones_used.len() == distinct_zones {
            while chosen.len() < replicas && !passed_by.is_empty() {
                chosen.push(passed_by.remove(0));
            }
        }
    }
    chosen
}
