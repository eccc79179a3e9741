//! Gossip: one node's newest rumour about every node, and the exchange that spreads rumours.
//!
//! The exchange is Cassandra's (`Gossiper`: SYN, ACK, ACK2). The initiator sends a digest (node, generation,
//! version) of every rumour that it has. The peer replies with its newer rumours, and requests those for
//! which it is behind. The initiator then sends these. Push omits the rumours in the reply, and pull omits
//! the request (Demers et al., "Epidemic algorithms", PODC 1987, section 1.3). Without deltas, the full state
//! is sent each time.
//!
//! A node that hears a newer rumour about itself supersedes it with a higher version or generation. This
//! happens when the node is suspected, or when it restarted after its clock was set back and so has a lower
//! generation. (Cassandra prevents the latter by keeping the generation on disk:
//! `SystemKeyspace.incrementAndGetGeneration`.)

use super::rumour::{Liveness, Rumour};
use faultline_setting::Settings;
use serde::{Deserialize, Serialize};
use std::rc::Rc;

/// Bytes of a digest: address 7, generation 4, version 4 (Cassandra 4.0, `GossipDigestSerializer`).
pub const DIGEST_BYTES: u32 = 15;
/// Size in bytes of a gossip rumour without the node's full state: a digest and a count of values.
pub const RUMOUR_BYTES: u32 = 19;

/// The direction of a gossip exchange, seen from the node that starts it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum GossipMode {
    /// A node tells what it has heard.
    #[setting(choice = "out (push)")]
    Push,
    /// A node asks what the other one has heard.
    #[setting(choice = "in (pull)")]
    Pull,
    /// A node tells what it has heard, and asks what the other one has heard.
    #[setting(choice = "both ways (push-pull)")]
    PushPull,
}

/// A rumour as sent in a gossip message.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Delta {
    pub rumour: Rumour,
    /// Whether the node's full state (tokens, zone, address) is included because the receiver lacks it.
    pub with_state: bool,
}

/// The result of comparing a peer's digests with local rumours: which rumours to send, and which to request.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Comparison {
    pub newer: Vec<Delta>,
    /// The local rumour of each node for which the peer has a newer one.
    pub wanted: Vec<Rumour>,
}

/// The effect of receiving a rumour.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Heard {
    /// The rumour was already known or out of date.
    Nothing,
    News,
    /// The rumour was about the receiving node itself, which has issued a newer one to replace it.
    Overtaken,
}

/// One node's gossip state: the newest known rumour about every node.
#[derive(Clone, Debug)]
pub struct Gossip {
    own: u16,
    /// The newest known rumours, by node index.
    heard: Vec<Rumour>,
    heard_of: usize,
}

impl Gossip {
    /// Creates the gossip state of node `own` in a ring of `nodes`. At first it knows only itself.
    pub fn new(own: u16, nodes: usize, generation: u64) -> Gossip {
        let mut heard: Vec<Rumour> = (0..nodes).map(|node| Rumour::none(node as u16)).collect();
        heard[usize::from(own)].generation = generation.max(1);
        Gossip { own, heard, heard_of: 1 }
    }

    /// Increments this node's heartbeat.
    pub fn beat(&mut self) {
        let own = &mut self.heard[usize::from(self.own)];
        own.version = own.version.saturating_add(1);
    }

    /// Returns the newest known rumour about `node`, which may be the local node.
    #[inline]
    pub fn rumour(&self, node: u16) -> Rumour {
        self.heard[usize::from(node)]
    }

    /// Returns the number of nodes known through gossip, including the local node.
    pub fn heard_of(&self) -> usize {
        self.heard_of
    }

    /// Returns all known rumours, in node order.
    pub fn rumours(&self) -> impl Iterator<Item = &Rumour> {
        self.heard.iter().filter(|rumour| !rumour.is_none())
    }

    /// Returns digests of all known rumours, for a peer to compare.
    pub fn digests(&self) -> Rc<[Rumour]> {
        self.rumours().copied().collect()
    }

    /// Returns all known rumours, each with the node's full state.
    pub fn everything(&self) -> Rc<[Delta]> {
        self.rumours().map(|rumour| Delta { rumour: *rumour, with_state: true }).collect()
    }

    /// Compares a peer's digests, which must be in node order, with the local rumours.
    pub fn compare(&self, digests: &[Rumour]) -> Comparison {
        let mut comparison = Comparison::default();
        let mut next = digests.iter().peekable();
        for own in &self.heard {
            while next.next_if(|digest| digest.node < own.node).is_some() {}
            let theirs =
                next.next_if(|digest| digest.node == own.node).copied().unwrap_or(Rumour::none(own.node));
            if own.is_newer_than(&theirs) {
                comparison.newer.push(delta(own, &theirs));
            } else if theirs.is_newer_than(own) {
                comparison.wanted.push(*own);
            }
        }
        comparison
    }

    /// Returns the requested rumours that are newer than the requester's.
    pub fn answer(&self, wanted: &[Rumour]) -> Rc<[Delta]> {
        let known =
            wanted.iter().filter_map(|theirs| Some((self.heard.get(usize::from(theirs.node))?, theirs)));
        known
            .filter(|(own, theirs)| own.is_newer_than(theirs))
            .map(|(own, theirs)| delta(own, theirs))
            .collect()
    }

    /// Merges a received rumour, keeping the newer of it and the known one.
    pub fn hear(&mut self, rumour: Rumour) -> Heard {
        let Some(known) = self.heard.get_mut(usize::from(rumour.node)) else { return Heard::Nothing };
        if !rumour.is_newer_than(known) {
            return Heard::Nothing;
        }
        if rumour.node == self.own {
            if rumour.generation > known.generation {
                known.generation = rumour.generation.saturating_add(1);
                known.version = 0;
            } else {
                known.version = rumour.version.saturating_add(1);
            }
            return Heard::Overtaken;
        }
        self.heard_of += usize::from(known.is_none());
        *known = rumour;
        Heard::News
    }

    /// Marks a peer as suspected or dead. Returns the new rumour, or `None` if nothing changed.
    pub fn accuse(&mut self, node: u16, liveness: Liveness) -> Option<Rumour> {
        let known = &mut self.heard[usize::from(node)];
        if known.is_none() || node == self.own || liveness <= known.standing {
            return None;
        }
        *known = Rumour { standing: liveness, hops: 0, ..*known };
        Some(*known)
    }
}

/// Builds a delta, omitting the node's state if the receiver already knows this generation.
fn delta(own: &Rumour, theirs: &Rumour) -> Delta {
    Delta { rumour: *own, with_state: own.generation != theirs.generation }
}
