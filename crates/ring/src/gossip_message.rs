//! The messages of gossip and SWIM, and their sizes on the wire.

use super::broadcasts::Broadcast;
use super::gossip::{DIGEST_BYTES, Delta, RUMOUR_BYTES};
use super::rumour::Rumour;
use std::rc::Rc;

/// A message of gossip or of SWIM.
#[derive(Clone, PartialEq, Debug)]
pub enum GossipMessage {
    /// Digests of all rumours that the sender knows (Cassandra's SYN).
    Digests(Rc<[Rumour]>),
    /// The sender's newer rumours, and its request for the receiver's newer ones (Cassandra's ACK).
    Comparison {
        newer: Rc<[Delta]>,
        wanted: Rc<[Rumour]>,
    },
    /// The requested rumours (Cassandra's ACK2), or all known rumours if deltas are off.
    Deltas {
        deltas: Rc<[Delta]>,
        asks_back: bool,
    },
    /// A direct SWIM probe, with piggybacked rumours.
    Ping {
        number: u32,
        told: Rc<[Broadcast]>,
    },
    /// Asks the receiver to ping `target` and relay the acknowledgement (SWIM's indirect probe).
    PingRequest {
        number: u32,
        target: u16,
        told: Rc<[Broadcast]>,
    },
    Acknowledgement {
        number: u32,
        told: Rc<[Broadcast]>,
    },
    /// A relay reports that the target of an indirect probe has not answered yet.
    NegativeAcknowledgement {
        number: u32,
    },
}

impl GossipMessage {
    /// Returns the message's size in bytes, without the header. Each included node state counts
    /// `state_bytes`.
    pub fn bytes(&self, state_bytes: u32) -> u32 {
        let deltas = |deltas: &[Delta]| {
            let states = deltas.iter().filter(|delta| delta.with_state).count();
            deltas.len() as u32 * RUMOUR_BYTES + states as u32 * state_bytes
        };
        // A piggybacked rumour also carries its kind and its origin.
        let told = |told: &[Broadcast]| told.len() as u32 * (RUMOUR_BYTES + 3);
        match self {
            GossipMessage::Digests(digests) => digests.len() as u32 * DIGEST_BYTES,
            GossipMessage::Comparison { newer, wanted } => deltas(newer) + wanted.len() as u32 * DIGEST_BYTES,
            GossipMessage::Deltas { deltas: sent, .. } => deltas(sent),
            GossipMessage::Ping { told: along, .. } => 12 + told(along),
            GossipMessage::PingRequest { told: along, .. } => 19 + told(along),
            GossipMessage::Acknowledgement { told: along, .. } => 5 + told(along),
            GossipMessage::NegativeAcknowledgement { .. } => 5,
        }
    }
}
