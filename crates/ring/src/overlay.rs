//! The overlay: the few neighbours (up to three) with which each node gossips.
//!
//! Peer-to-peer networks are built like this. In Cassandra, ScyllaDB, Riak and memberlist, a node gossips
//! with any other node; in that mode, neighbours are only the first contacts after a start.
//!
//! A node chooses a bounded number of neighbours when it joins: it splices itself into an existing link, and
//! also links to a node with a free slot (as in Bourassa and Holt, "SWAN", 2003). Links are symmetric and the
//! overlay is connected, so a rumour spreads in a logarithmic number of rounds. While a neighbour is believed
//! dead, another known live node stands in for it.
//!
//! Simplified: joining is not simulated. The overlay is built as if all nodes had joined in turn before the
//! run, and a restarted node keeps its neighbours. Stand-in links are one-way, but any node answers when
//! asked.

use faultline_engine::Stream;

/// One node's gossip neighbours, and the temporary substitutes for those that it believes dead.
#[derive(Clone, Debug)]
pub struct Overlay {
    places: Vec<NeighbourSlot>,
}

#[derive(Clone, Copy, Debug)]
struct NeighbourSlot {
    neighbour: u16,
    stand_in: Option<u16>,
}

impl Overlay {
    pub fn new(neighbours: &[u16]) -> Overlay {
        Overlay {
            places: neighbours
                .iter()
                .map(|neighbour| NeighbourSlot { neighbour: *neighbour, stand_in: None })
                .collect(),
        }
    }

    /// Returns the current gossip partners: each neighbour, or its substitute if it has one.
    pub fn now(&self) -> impl Iterator<Item = u16> + '_ {
        self.places.iter().map(|place| place.stand_in.unwrap_or(place.neighbour))
    }

    /// Returns each gossip neighbour with the node that substitutes for it while it is believed dead, if any.
    pub fn places(&self) -> impl Iterator<Item = (u16, Option<u16>)> + '_ {
        self.places.iter().map(|place| (place.neighbour, place.stand_in))
    }

    /// Picks a substitute from `candidates` for each dead gossip neighbour, and drops the substitutes of
    /// neighbours that are back.
    pub fn keep_alive(
        &mut self,
        is_alive: impl Fn(u16) -> bool,
        candidates: impl Fn() -> Vec<u16>,
        random: &mut Stream,
    ) {
        for at in 0..self.places.len() {
            let NeighbourSlot { neighbour, stand_in } = self.places[at];
            if is_alive(neighbour) {
                self.places[at].stand_in = None;
            } else if stand_in.is_none_or(|node| !is_alive(node)) {
                self.places[at].stand_in = None;
                let mut free = candidates();
                free.retain(|node| !self.now().any(|known| known == *node));
                if !free.is_empty() {
                    self.places[at].stand_in = Some(free[random.below(free.len() as u32) as usize]);
                }
            }
        }
    }
}

/// Builds an overlay by joining `nodes` nodes in turn. Returns each node's neighbours, at most `limit` of
/// them.
pub fn joined(nodes: usize, limit: usize, random: &mut Stream) -> Vec<Vec<u16>> {
    let mut known: Vec<Vec<u16>> = vec![Vec::new(); nodes];
    for new in 1..nodes {
        join(&mut known, new, limit, random);
    }
    known
}

fn join(known: &mut [Vec<u16>], new: usize, limit: usize, random: &mut Stream) {
    while known[new].len() < limit {
        let is_free = |node: &usize| known[*node].len() < limit && !known[*node].contains(&(new as u16));
        let free: Vec<usize> = (0..new).filter(is_free).collect();
        if !free.is_empty() {
            let node = free[random.below(free.len() as u32) as usize];
            known[new].push(node as u16);
            known[node].push(new as u16);
            continue;
        }
        // No node has a free slot, so splice the new node into an existing link.
        let is_between = |node: usize, other: &u16| {
            let fresh = |one: usize| !known[one].contains(&(new as u16));
            usize::from(*other) > node && fresh(node) && fresh(usize::from(*other))
        };
        let links: Vec<(usize, usize)> = (0..new)
            .flat_map(|node| known[node].iter().map(move |other| (node, *other)))
            .filter(|(node, other)| is_between(*node, other))
            .map(|(node, other)| (node, usize::from(other)))
            .collect();
        if known[new].len() + 2 > limit || links.is_empty() {
            return;
        }
        let (one, other) = links[random.below(links.len() as u32) as usize];
        for (node, former) in [(one, other), (other, one)] {
            let place = known[node].iter().position(|peer| usize::from(*peer) == former);
            known[node][place.expect("knowing is mutual")] = new as u16;
            known[new].push(node as u16);
        }
    }
}

/// Returns the number of connected components of an overlay, and each node's component. `links` are
/// undirected. A node that is not `there` has no component.
pub fn parts(there: &[bool], links: impl Iterator<Item = (u16, u16)>) -> (u16, Vec<Option<u16>>) {
    let mut next: Vec<Vec<u16>> = vec![Vec::new(); there.len()];
    for (from, to) in links.filter(|(from, to)| there[usize::from(*from)] && there[usize::from(*to)]) {
        next[usize::from(from)].push(to);
        next[usize::from(to)].push(from);
    }
    let mut part_of: Vec<Option<u16>> = vec![None; there.len()];
    let mut count = 0;
    for start in 0..there.len() {
        if !there[start] || part_of[start].is_some() {
            continue;
        }
        part_of[start] = Some(count);
        let mut reached = vec![start as u16];
        while let Some(node) = reached.pop() {
            for peer in &next[usize::from(node)] {
                if part_of[usize::from(*peer)].is_none() {
                    part_of[usize::from(*peer)] = Some(count);
                    reached.push(*peer);
                }
            }
        }
        count += 1;
    }
    (count, part_of)
}
