//! The dependency graph, and its strongly connected components (Tarjan, 1972).
//!
//! The first nodes are the transactions. The others are *relays*, which keep the number of links linear where many
//! transactions precede many others: a path from a transaction through relays to a transaction stands for one edge,
//! with the dependency of its first link. Relays form no cycle, and lead no transaction back to itself.

use super::{Dependency, Order, Shape};

/// Sentinel for a missing node, link or component.
pub const NONE: u32 = u32::MAX;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Link {
    pub from: u32,
    pub to: u32,
    /// The edge's dependency type, or `None` if the edge starts at a helper node that is not a transaction.
    pub dependency: Option<Dependency>,
    pub key: u32,
}

/// Builder for a dependency graph.
pub struct Links {
    transactions: u32,
    nodes: u32,
    links: Vec<Link>,
}

impl Links {
    pub fn new(transactions: usize) -> Links {
        Links { transactions: transactions as u32, nodes: transactions as u32, links: Vec::new() }
    }

    /// Adds an edge, unless it leads from a transaction to itself.
    pub fn add(&mut self, from: u32, to: u32, dependency: Dependency, key: u32) {
        if from != to {
            self.links.push(Link { from, to, dependency: Some(dependency), key });
        }
    }

    /// Adds a chain of helper nodes, one per target, so that a single edge can reach a target and all later
    /// ones. Returns the first helper node.
    pub fn relays(&mut self, targets: &[u32]) -> u32 {
        let first = self.nodes;
        for target in targets {
            let from = self.nodes;
            self.links.push(Link { from, to: *target, dependency: None, key: 0 });
            if from > first {
                self.links.push(Link { from: from - 1, to: from, dependency: None, key: 0 });
            }
            self.nodes += 1;
        }
        first
    }

    pub fn finish(mut self) -> Graph {
        self.links.sort_unstable();
        self.links.dedup();
        let mut starts = vec![0; self.nodes as usize + 1];
        for link in &self.links {
            starts[link.from as usize + 1] += 1;
        }
        for node in 0..self.nodes as usize {
            starts[node + 1] += starts[node];
        }
        Graph { transactions: self.transactions, links: self.links, starts }
    }
}

/// The rule for which links a search may follow to find cycles of a given shape, or of a more severe one.
///
/// A walk is in a *state*: twice its node, plus one if its next edge must not be an rw edge.
#[derive(Clone, Copy)]
pub struct Walks(pub Shape, pub Order);

impl Walks {
    /// Returns the cycle search's state after following an edge, or `None` if the edge is not allowed.
    /// G-single searches start after their single rw edge.
    pub fn step(self, state: u32, link: &Link) -> Option<u32> {
        let is_barred = match (link.dependency, self.0) {
            (None, _) => state & 1,
            (Some(Dependency::WriteRead), Shape::G0) => return None,
            (Some(Dependency::ReadWrite), Shape::G2) => 0,
            (Some(Dependency::ReadWrite), Shape::Nonadjacent) if state & 1 == 0 => 1,
            (Some(Dependency::ReadWrite), _) => return None,
            (Some(other), _) if other.order() > self.1 => return None,
            _ => 0,
        };
        Some(link.to * 2 + is_barred)
    }
}

pub struct Graph {
    pub transactions: u32,
    /// All links, sorted by source node.
    pub links: Vec<Link>,
    /// For each node, the index of its first link. An extra entry marks the end of the last node's links.
    pub starts: Vec<u32>,
}

impl Graph {
    pub fn states(&self) -> usize {
        (self.starts.len() - 1) * 2
    }

    /// Returns the strongly connected component of each cycle-search state (see [`Walks`]). No step leads to
    /// a higher-numbered component.
    pub fn components(&self, walks: Walks) -> Vec<u32> {
        let (mut component, mut index) = (vec![NONE; self.states()], vec![NONE; self.states()]);
        let (mut visited, mut components) = (0, 0);
        // The depth-first path: a state, its next link, and the lowest index that it reaches.
        let (mut path, mut open) = (Vec::new(), Vec::new());
        for root in (0..self.states()).step_by(2) {
            if index[root] == NONE {
                path.push((root, self.starts[root / 2], NONE));
            }
            while let Some((state, next, low)) = path.last_mut() {
                let state = *state;
                if index[state] == NONE {
                    (index[state], *low) = (visited, visited);
                    visited += 1;
                    open.push(state);
                }
                if *next < self.starts[state / 2 + 1] {
                    let to = walks.step(state as u32, &self.links[*next as usize]);
                    *next += 1;
                    let Some(to) = to.map(|to| to as usize) else { continue };
                    if index[to] == NONE {
                        path.push((to, self.starts[to / 2], NONE));
                    } else if component[to] == NONE {
                        *low = index[to].min(*low);
                    }
                    continue;
                }
                let low = *low;
                path.pop();
                if low == index[state] {
                    while component[state] == NONE {
                        component[open.pop().expect("a state without a component is open")] = components;
                    }
                    components += 1;
                } else if let Some(parent) = path.last_mut() {
                    parent.2 = parent.2.min(low);
                }
            }
        }
        component
    }
}
