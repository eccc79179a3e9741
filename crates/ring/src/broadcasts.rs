//! The queue of rumours that are piggybacked on other messages, each a limited number of times.
//!
//! SWIM carries membership changes on its pings and acknowledgements (DSN 2002, section 4.1). The least-sent
//! rumours go first, and each is sent a multiple of the logarithm of the cluster's size times (memberlist,
//! `TransmitLimitedQueue`).

use super::rumour::Rumour;
use faultline_engine::order::places_by;

/// Maximum number of rumours in one message, to fit a datagram of 1,400 bytes (memberlist, `UDPBufferSize`).
pub const RUMOURS_A_MESSAGE_MAX: usize = 60;
/// Maximum number of queued rumours. When the queue is full, the most-sent rumour is dropped.
const WAITING_MAX: usize = 1_024;

/// A rumour and the node that originated it. Lifeguard needs the origin to count independent suspicions.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Broadcast {
    pub rumour: Rumour,
    pub by: u16,
}

#[derive(Clone, Copy, Debug)]
struct Waiting {
    told: Broadcast,
    sent: u32,
}

/// The rumours that a node still has to pass on.
#[derive(Clone, Debug, Default)]
pub struct Broadcasts(Vec<Waiting>);

impl Broadcasts {
    /// Queues a rumour for broadcast, replacing older rumours about the same node.
    pub fn add(&mut self, told: Broadcast) {
        self.0.retain(|waiting| {
            let other = &waiting.told;
            other.rumour.node != told.rumour.node
                || other.rumour.is_same_as(&told.rumour) && other.by != told.by
        });
        if self.0.len() == WAITING_MAX {
            let most = self.0.iter().enumerate().max_by_key(|(_, waiting)| waiting.sent);
            let at = most.map_or(0, |(at, _)| at);
            self.0.remove(at);
        }
        self.0.push(Waiting { told, sent: 0 });
    }

    /// Returns the rumours to piggyback on one message. A rumour leaves the queue after `limit`
    /// transmissions.
    pub fn take(&mut self, limit: u32) -> Vec<Broadcast> {
        // The sort is stable, so ties go to the rumour that has waited longest.
        let order = places_by(self.0.len(), |at| u64::from(self.0[at].sent));
        self.0 = order.into_iter().map(|at| self.0[at as usize]).collect();
        let taken = self.0.iter_mut().take(RUMOURS_A_MESSAGE_MAX);
        let told = taken
            .map(|waiting| {
                waiting.sent += 1;
                waiting.told
            })
            .collect();
        self.0.retain(|waiting| waiting.sent < limit);
        told
    }

    pub fn len(&self) -> usize {
        self.0.len()
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// Returns how many times a gossip rumour is sent in a cluster of `nodes`: multiplier × ⌈log10(nodes + 1)⌉
/// (memberlist, `retransmitLimit` in `util.go`).
pub fn retransmit_limit(multiplier: u32, nodes: usize) -> u32 {
    multiplier * libm::ceil(libm::log10(nodes as f64 + 1.0)) as u32
}
