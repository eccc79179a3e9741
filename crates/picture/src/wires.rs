//! Chooses the wires between cards. Where every node may call every other, only the wires to the nearest cards are drawn.

use crate::{Cards, Label};
use faultline_board::layout::Pair;
use faultline_scenario::names::*;
use faultline_words::frame::{ClusterLayout, NodeLayout};

/// Lines are drawn between all cards of two node roles only up to this many pairs. Beyond that, only the
/// shortest lines are drawn.
const PAIRS_MAX: usize = 4;
/// The roles at which wires enter and leave a part, in order of preference. A part without any of these roles
/// uses all its nodes.
const ENTRANCES: [&str; 6] = [QUERY_PROXY, SHARD_PROXY, MYSQL, RING_NODE, SERVICE, WORKER];
const EXITS: [&str; 4] = [MYSQL, BROKER, SERVICE, WORKER];

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum WireUse {
    /// Requests or events travel along the wire, from the first card to the second.
    Calls,
    /// The wire connects two replicas of one shard. Either can be the primary.
    Replication,
    Gossip,
    /// A wire that the user drew. `is_later` marks an asynchronous wire, for which no request waits.
    Drawn {
        is_later: bool,
    },
}

#[derive(Clone, PartialEq, Debug)]
pub struct Wire {
    /// The indexes of the two cards that the wire connects.
    pub ends: (usize, usize),
    pub use_for: WireUse,
    pub path: Vec<Pair>,
    pub label: Option<Label>,
}

pub(crate) fn wires(picture: &Cards, cluster: &ClusterLayout) -> Vec<Wire> {
    // The cards that have a node of a part which fulfils a condition.
    let cards = |part: usize, is_meant: &dyn Fn(&NodeLayout) -> bool| {
        let has = |node: &u16| {
            cluster.parts[part].nodes.contains(node) && is_meant(&cluster.nodes[usize::from(*node)])
        };
        Vec::from_iter((0..picture.cards.len()).filter(|card| picture.cards[*card].nodes.iter().any(has)))
    };
    // Requests go to the primaries. The page keeps `leads` up to date, so these wires follow a failover.
    let is_called = |node: &NodeLayout, role: &str| node.role == role && (role != MYSQL || node.leads);
    let first_of = |part: usize, roles: &[&str]| {
        let mut by_role = roles.iter().map(|role| cards(part, &|node| is_called(node, role)));
        by_role.find(|cards| !cards.is_empty()).unwrap_or_else(|| cards(part, &|_| true))
    };
    let (mut calls, mut chains, leading) = (Vec::new(), Vec::new(), cluster.leading_wires());
    for (from, to) in cluster.wires.iter().copied() {
        // Events travel from a log to its workers, however that wire is drawn.
        let is_turned = !leading.contains(&(from, to)) && leading.contains(&(to, from));
        let (from, to) = if is_turned { (to, from) } else { (from, to) };
        calls.push((first_of(from.into(), &EXITS), first_of(to.into(), &ENTRANCES)));
    }
    for part in 0..cluster.parts.len() {
        calls.push((cards(part, &|node| node.role == QUERY_PROXY), first_of(part, &ENTRANCES[1..])));
        let is_in_grid = picture.rings.iter().all(|ring| ring.part != part);
        chains.push((cards(part, &|node| node.role == RING_NODE && is_in_grid), WireUse::Gossip));
        for shard in 0..=cluster.nodes.iter().filter_map(|node| node.shard).max().unwrap_or(0) {
            let of_shard = |role: &str| cards(part, &|node| node.role == role && node.shard == Some(shard));
            let primaries = cards(part, &|node| is_called(node, MYSQL) && node.shard == Some(shard));
            calls.push((of_shard(SHARD_PROXY), primaries));
            chains.push((of_shard(MYSQL), WireUse::Replication));
        }
    }
    let calls =
        calls.iter().flat_map(|(from, to)| pairs(picture, from, to)).map(|ends| (ends, WireUse::Calls));
    let chains = chains
        .iter()
        .flat_map(|(cards, use_for)| cards.windows(2).map(|pair| ((pair[0], pair[1]), *use_for)));
    let mut wires: Vec<Wire> = Vec::new();
    for (ends, use_for) in calls.chain(chains).filter(|(ends, _)| picture.has_room_for_wire(*ends)) {
        if ends.0 != ends.1 && wires.iter().all(|wire| wire.ends != ends && wire.ends != (ends.1, ends.0)) {
            wires.push(Wire { ends, use_for, path: picture.route(ends.0, ends.1), label: None });
        }
    }
    wires.extend(picture.gossip_wires(cluster));
    wires
}

/// Chooses the wires to draw between two sets of cards, so that every card gets at least one. Large sets
/// connect each card only to its nearest, preferring the same zone or region band.
fn pairs(picture: &Cards, from: &[usize], to: &[usize]) -> Vec<(usize, usize)> {
    if to.first().is_some_and(|card| picture.ring_of(*card).is_some()) {
        return from.iter().filter_map(|from| Some((*from, picture.ring_entrance(*from)?.0))).collect();
    }
    if from.len() * to.len() <= PAIRS_MAX || to.len() == 1 {
        return from.iter().flat_map(|from| to.iter().map(|to| (*from, *to))).collect();
    }
    let nearest = |card: usize, others: &[usize]| {
        let own = &picture.cards[card];
        let distance = |other: &usize| {
            let other = &picture.cards[*other];
            (own.lane.abs_diff(other.lane), (own.rect.y - other.rect.y).abs() as u32)
        };
        others.iter().copied().min_by_key(distance)
    };
    let leaving = from.iter().filter_map(|from| Some((*from, nearest(*from, to)?)));
    leaving.chain(to.iter().filter_map(|to| Some((nearest(*to, from)?, *to)))).collect()
}
