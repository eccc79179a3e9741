//! Asks every node and every message which writes it holds outside the stores' tables.

use crate::nodes::{Authorities, Observed};
use crate::plan::{HolderSet, Plan, place_of_feed};
use faultline_engine::{NodeId, SimTime};
use faultline_node::message::{Image, Message};
use faultline_workload::holding::{Custody, Held, Holder, Medium, Reader};
use faultline_workload::operation::{DERIVED, KeyId, Versioned};

/// A write that the search for lost writes found at a node or in a message.
#[derive(Clone, Copy)]
pub(crate) struct Found {
    pub key: KeyId,
    pub content: Versioned,
    pub custody: Custody,
    /// The component that has the write, or that its message goes to. Empty if the node there is not
    /// authoritative.
    pub place: HolderSet,
}

impl Found {
    /// Returns the id of the original write, even if another store has forwarded it.
    pub fn id(&self) -> u64 {
        self.content.value & !DERIVED
    }

    /// Returns whether the write is stored at a node, instead of in transit, so that the node would report
    /// dropping it.
    pub fn is_at_rest(&self) -> bool {
        matches!(self.custody, Custody::Unapplied | Custody::Backup | Custody::Buffered | Custody::Merged)
    }
}

/// A snapshot of the writes that all nodes and messages hold for selected rows.
pub(crate) struct Survey {
    /// The writes that were found, sorted by row.
    found: Vec<Found>,
    /// The start time of the oldest operation that a client still waits for.
    pub oldest_request: SimTime,
    /// Number of events and writes that this search for lost writes inspected, which sets the pause before
    /// the next one.
    pub cost: usize,
}

impl Survey {
    pub fn take(
        plan: &Plan,
        authorities: &Authorities,
        seen: Observed,
        wants: &dyn Fn(KeyId) -> bool,
    ) -> Survey {
        let mut survey = Survey { found: Vec::new(), oldest_request: SimTime::MAX, cost: 0 };
        let placers: Vec<_> =
            (0..plan.nodes.len()).map(|part| authorities.placer(plan, seen, part)).collect();
        for node in seen.world.node_ids() {
            let (role, location) = (seen.role(node), plan.seats[node.index()]);
            let is_member = placers[location.part].is_none_or(|placer| placer.has_member(node));
            let counts = is_member && authorities.counts(location.part, role.shard(), node);
            role.pending(seen.medium(node), &mut |held| {
                survey.note(held, if counts { location.place } else { 0 }, wants);
            });
        }
        visit_unread(plan, authorities, seen, &|node| seen.medium(node), &mut |held, place| {
            survey.note(held, place, wants);
        });
        let mut read = |to: NodeId, message: &Message| {
            let (role, location) = (seen.role(to), plan.seats[to.index()]);
            role.visit_carried(message, &mut |held| {
                // A leader has all that it sends to its followers, and takes nothing from a former leader.
                let shard = held.partition.or(role.shard()).filter(|_| held.custody == Custody::Replicating);
                let is_in_vain =
                    shard.is_some_and(|shard| authorities.leader(location.part, shard).is_some());
                survey.note(held, if is_in_vain { 0 } else { location.place }, wants);
            });
        };
        seen.held_back.iter().for_each(|(to, message)| read(*to, message));
        survey.cost += seen.world.visit_messages(&mut read) + seen.world.node_count();
        survey.found.sort_by_key(|found| found.key);
        survey
    }

    fn note(&mut self, held: Held, place: HolderSet, wants: &dyn Fn(KeyId) -> bool) {
        self.cost += 1;
        if held.custody == Custody::Requested {
            self.oldest_request = self.oldest_request.min(SimTime(held.content.version));
        }
        if wants(held.key) {
            self.found.push(Found { key: held.key, content: held.content, custody: held.custody, place });
        }
    }

    pub fn of_row(&self, key: KeyId) -> &[Found] {
        let from = self.found.partition_point(|found| found.key < key);
        let len = self.found[from..].partition_point(|found| found.key == key);
        &self.found[from..from + len]
    }

    pub fn all(&self) -> &[Found] {
        &self.found
    }
}

/// Returns the sorted ids of the unread writes on the logs' disks. A crash undoes a deletion that has not
/// been synced.
pub(crate) fn unread_on_disks(plan: &Plan, authorities: &Authorities, seen: Observed) -> Vec<u64> {
    let mut ids = Vec::new();
    visit_unread(plan, authorities, seen, &|node| seen.disk(node), &mut |held, _| {
        ids.push(held.content.value & !DERIVED);
    });
    ids.sort_unstable();
    ids
}

/// Visits the events that each reader of a log has yet to read.
fn visit_unread<'w>(
    plan: &Plan,
    authorities: &Authorities,
    seen: Observed<'w>,
    medium: &dyn Fn(NodeId) -> Medium<'w, Image>,
    visit: &mut dyn FnMut(Held, HolderSet),
) {
    for feed in &plan.feeds {
        let positions = |member: &NodeId| seen.role(*member).positions(seen.medium(*member));
        let positions: Vec<(u16, u64)> = feed.members.iter().flat_map(positions).collect();
        for node in &plan.nodes[feed.log] {
            let counts = |shard: u16| authorities.counts(feed.log, Some(shard), *node);
            let reader = Reader { member: feed.members[0], positions: &positions, wants: &counts };
            seen.role(*node)
                .unread(medium(*node), &reader, &mut |held| visit(held, place_of_feed(feed.reader)));
        }
    }
}
