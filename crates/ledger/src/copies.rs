//! Tracks the writes that each derived copy is owed: which are pending, which are missing, and which arrived
//! twice.
//!
//! A write becomes owed once its source of truth has it or its client has the acknowledgement. It is owed to
//! every copy that is wired to a part through which it has passed. It is missing at a copy when no holder on
//! the route to that copy has it. It stops being missing if it arrives after all, or if the source of truth
//! loses it too.

use crate::id_set::IdSet;
use crate::plan::{Copies, HolderSet, Plan, each_of};
use crate::survey::Survey;
use faultline_engine::{NodeId, SimDuration, SimTime};
use faultline_workload::holding::Custody;
use faultline_workload::operation::KeyId;
use std::collections::{BTreeMap, BTreeSet};

/// Counts of the writes that one derived copy has applied, still awaits, or lacks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CopyCounts {
    /// Number of writes that have taken effect at the derived copy.
    pub applied: u64,
    /// Number of writes that are still on the way to the derived copy.
    pub waiting: u64,
    /// Number of writes that will never reach the derived copy, or that the copy has lost again.
    pub missing: u64,
    /// Number of writes that took effect more than once. `extra_effects` counts their effects after the
    /// first.
    pub repeated: u64,
    pub extra_effects: u64,
    /// Number of writes that took effect at the derived copy, but that the source of truth has lost.
    pub orphaned: u64,
}

/// The progress of one write towards the derived copies.
#[derive(Clone)]
struct Delivery {
    key: KeyId,
    /// The time from which the derived stores have been due to receive the write. Before that, when the write
    /// was first seen.
    since: SimTime,
    is_committed: bool,
    /// The derived stores that the write can reach. `due` are those still waiting for it, and `missing` those
    /// that lack it.
    reach: Copies,
    due: Copies,
    missing: Copies,
    held_by: HolderSet,
}

#[derive(Clone, Default)]
struct Account {
    counts: CopyCounts,
    applied: IdSet,
    repeated: IdSet,
}

#[derive(Clone)]
pub(crate) struct Deliveries {
    /// The progress of each tracked write towards the derived stores, by write id.
    open: BTreeMap<u64, Delivery>,
    /// The counts and applied write ids of each derived copy.
    accounts: Vec<Account>,
    /// The ids of the writes that services are handling, by node and request.
    handled: BTreeMap<(NodeId, u64), Vec<u64>>,
    /// The ids of writes that a derived store awaits, but that no node is known to be delivering.
    doubted: BTreeSet<u64>,
    pub has_new_doubt: bool,
    /// Writes that one primary has not yet replicated to another, as (row, write id, origin, destination).
    unreplicated: BTreeSet<(KeyId, u64, usize, usize)>,
    /// Number of writes that reached a primary which had a concurrent write of its own to the same row.
    pub conflicts: u64,
    /// Number of writes added to the delivery tracking since its last compaction.
    pub added: usize,
}

impl Deliveries {
    pub fn new(plan: &Plan) -> Deliveries {
        Deliveries {
            open: BTreeMap::new(),
            accounts: vec![Account::default(); plan.copies.len()],
            handled: BTreeMap::new(),
            doubted: BTreeSet::new(),
            has_new_doubt: false,
            unreplicated: BTreeSet::new(),
            conflicts: 0,
            added: 0,
        }
    }

    pub fn counts(&self, copy: usize) -> CopyCounts {
        self.accounts[copy].counts
    }

    pub fn has_dropped_effects(&self) -> bool {
        self.accounts.iter().any(|account| account.applied.has_dropped)
    }

    pub fn len(&self) -> usize {
        self.open.len() + self.handled.len() + self.unreplicated.len()
    }

    /// Returns since when a derived store has awaited its oldest outstanding write, or `None` if it awaits
    /// none.
    pub fn oldest_waiting(&self, copy: usize) -> Option<SimTime> {
        self.open
            .values()
            .filter(|open| open.is_committed && open.due >> copy & 1 == 1)
            .map(|open| open.since)
            .min()
    }

    /// Returns the rows with a write that a derived store still awaits.
    pub fn waiting_rows(&self) -> impl Iterator<Item = KeyId> + '_ {
        self.open.values().filter(|open| open.is_committed && open.due != 0).map(|open| open.key)
    }

    /// Returns the derived copies at which a write has taken effect.
    pub fn applied_at(&self, id: u64) -> Copies {
        (0..self.accounts.len())
            .filter(|copy| self.accounts[*copy].applied.contains(id))
            .fold(0, |all, copy| all | 1 << copy)
    }

    /// Returns the derived stores that are reachable from the components that a write has passed through.
    pub fn reach_of(&self, id: u64) -> Copies {
        self.open.get(&id).map_or(0, |open| open.reach)
    }

    /// Records that the components in `places` hold a write, and can deliver it to the derived stores in
    /// `reach`.
    pub fn hold(&mut self, (key, id): (KeyId, u64), places: HolderSet, reach: Copies, now: SimTime) {
        let new = reach & !self.reach_of(id);
        let due = if new == 0 { 0 } else { new & !self.applied_at(id) };
        if new != 0 {
            self.added += usize::from(!self.open.contains_key(&id));
            let fresh =
                Delivery { key, since: now, is_committed: false, reach: 0, due: 0, missing: 0, held_by: 0 };
            self.open.entry(id).or_insert(fresh);
        }
        let Some(open) = self.open.get_mut(&id) else { return };
        (open.reach, open.due, open.held_by) = (open.reach | new, open.due | due, open.held_by | places);
        for copy in each_of(due).filter(|_| open.is_committed) {
            self.accounts[copy].counts.waiting += 1;
        }
    }

    /// Records that a service is handling a write as part of a request.
    pub fn handle(&mut self, node: NodeId, request: u64, id: u64) {
        let writes = self.handled.entry((node, request)).or_default();
        if !writes.contains(&id) {
            writes.push(id);
        }
    }

    /// Records that a service has answered a request. If the request certainly had no effect, another service
    /// may still take its writes.
    pub fn answer(&mut self, plan: &Plan, node: NodeId, request: u64, is_refused: bool) {
        for id in self.handled.remove(&(node, request)).unwrap_or_default() {
            if is_refused && self.open.get(&id).is_some_and(|open| !open.is_committed) {
                self.open.remove(&id);
            }
            self.release(plan, id, plan.seats[node.index()].place);
        }
    }

    /// Starts expecting a write at the derived stores, because its source of truth has stored it or its
    /// client has the acknowledgement.
    pub fn commit(&mut self, plan: &Plan, id: u64, now: SimTime) {
        let Some(open) = self.open.get_mut(&id).filter(|open| !open.is_committed) else { return };
        (open.is_committed, open.since) = (true, now);
        each_of(open.due).for_each(|copy| self.accounts[copy].counts.waiting += 1);
        self.release(plan, id, 0);
    }

    /// Stops expecting a write at the derived stores, because the source of truth has lost it.
    pub fn cancel(&mut self, id: u64) {
        let Some(open) = self.open.get_mut(&id).filter(|open| open.is_committed) else { return };
        each_of(open.due).for_each(|copy| self.accounts[copy].counts.waiting -= 1);
        each_of(open.missing).for_each(|copy| self.accounts[copy].counts.missing -= 1);
        (open.is_committed, open.due, open.missing) = (false, open.due | open.missing, 0);
    }

    /// Records that the components in `places` no longer hold a write.
    pub fn release(&mut self, plan: &Plan, id: u64, places: HolderSet) {
        let Some(open) = self.open.get_mut(&id) else { return };
        open.held_by &= !places;
        if open.is_astray(plan) {
            self.doubted.insert(id);
            self.has_new_doubt = true;
        }
    }

    /// Records that the components in `places` may have lost any write. If the process `ended` has stopped,
    /// its requests are dropped too.
    pub fn discard(&mut self, plan: &Plan, places: HolderSet, ended: Option<NodeId>) {
        self.handled.retain(|(node, _), _| Some(*node) != ended);
        for (id, open) in self.open.iter_mut().filter(|(_, open)| open.held_by & places != 0) {
            open.held_by &= !places;
            if open.is_astray(plan) {
                self.doubted.insert(*id);
                self.has_new_doubt = true;
            }
        }
    }

    /// Records that a write took effect at a derived store. Returns the delivery delay, or `None` for a
    /// duplicate.
    pub fn apply(&mut self, copy: usize, id: u64, now: SimTime) -> Option<SimDuration> {
        let Account { counts, applied, repeated } = &mut self.accounts[copy];
        if !applied.insert(id) {
            counts.extra_effects += 1;
            counts.repeated += u64::from(repeated.insert(id));
            return None;
        }
        counts.applied += 1;
        let Some(open) = self.open.get_mut(&id) else { return Some(SimDuration::ZERO) };
        let bit: Copies = 1 << copy;
        counts.waiting -= u64::from(open.is_committed && open.due & bit != 0);
        counts.missing -= u64::from(open.missing & bit != 0);
        (open.due, open.missing) = (open.due & !bit, open.missing & !bit);
        Some(if open.is_committed { now.since(open.since) } else { SimDuration::ZERO })
    }

    pub fn has_doubts(&self) -> bool {
        !self.doubted.is_empty()
    }

    pub fn doubted_rows(&self) -> impl Iterator<Item = KeyId> + '_ {
        self.doubted.iter().filter_map(|id| self.open.get(id)).map(|open| open.key)
    }

    /// Decides from a search of all nodes and messages which writes will never reach their derived stores.
    /// `is_stored` tells whether such a store has a write that its writer has not seen confirmed.
    pub fn conclude(&mut self, plan: &Plan, survey: &Survey, is_stored: &dyn Fn(usize, KeyId, u64) -> bool) {
        self.has_new_doubt = false;
        if self.doubted.is_empty() {
            return;
        }
        // For each write: the holders that store it, and those to which a message carries it.
        let mut found: BTreeMap<u64, (HolderSet, HolderSet)> =
            self.doubted.iter().map(|id| (*id, (0, 0))).collect();
        for item in survey.all() {
            if let Some((resting, moving)) = found.get_mut(&item.id()) {
                match item.custody {
                    Custody::Buffered | Custody::Merged => *resting |= item.place,
                    // A backup or a replica sends nothing to a copy.
                    Custody::Backup | Custody::Unapplied | Custody::Replicating => {}
                    _ => *moving |= item.place,
                }
            }
        }
        for ((node, _), writes) in &self.handled {
            for id in writes {
                found.entry(*id).and_modify(|(resting, _)| *resting |= plan.seats[node.index()].place);
            }
        }
        for (id, (resting, moving)) in found {
            let Some(open) = self.open.get_mut(&id).filter(|open| open.is_committed) else {
                self.doubted.remove(&id);
                continue;
            };
            open.held_by = resting;
            for copy in each_of(open.due).filter(|copy| (resting | moving) & plan.copies[*copy].route == 0) {
                let account = &mut self.accounts[copy];
                open.due &= !(1 << copy);
                account.counts.waiting -= 1;
                if is_stored(copy, open.key, id) {
                    account.counts.applied += u64::from(account.applied.insert(id));
                } else {
                    open.missing |= 1 << copy;
                    account.counts.missing += 1;
                }
            }
            if !open.is_astray(plan) {
                self.doubted.remove(&id);
            }
        }
    }

    /// Records that a primary has accepted a write that it replicates to the primaries in `peers`.
    pub fn originate(&mut self, (key, id): (KeyId, u64), origin: usize, peers: impl Iterator<Item = usize>) {
        self.unreplicated.extend(peers.map(|peer| (key, id, origin, peer)));
    }

    /// Records that the primary `at` has applied another primary's write, and counts a conflict if it has a
    /// concurrent write.
    pub fn replicate(&mut self, (key, id): (KeyId, u64), at: usize) {
        let of_write = self.unreplicated.range((key, id, 0, 0)..=(key, id, usize::MAX, usize::MAX));
        let Some(sent) = of_write.copied().find(|(.., to)| *to == at) else { return };
        self.unreplicated.remove(&sent);
        let mut of_row = self.unreplicated.range((key, 0, 0, 0)..=(key, u64::MAX, usize::MAX, usize::MAX));
        let is_due = |id: &u64| self.open.get(id).is_some_and(|open| open.is_committed && open.due != 0);
        self.conflicts +=
            u64::from(of_row.any(|(_, other, from, to)| (*from, *to) == (at, sent.2) && is_due(other)));
    }

    /// Forgets the writes that no derived store awaits and that no node holds. `held` is sorted.
    pub fn compact(&mut self, held: &[u64], oldest_request: SimTime) {
        self.added = 0;
        let mut missing = 0;
        self.open.retain(|id, open| {
            missing += usize::from(open.missing != 0);
            open.is_committed && open.due != 0
                || open.missing != 0 && missing <= MISSING_MAX
                || open.since >= oldest_request
                || held.binary_search(id).is_ok()
        });
        self.unreplicated.retain(|(_, id, ..)| self.open.get(id).is_some_and(|open| open.due != 0));
    }
}

/// Maximum number of writes missing from derived stores that are tracked in case they still arrive. Further
/// ones are only counted.
const MISSING_MAX: usize = 65_536;

impl Delivery {
    /// Returns whether some derived store awaits this write, although no node known to hold it has a route to
    /// that store.
    fn is_astray(&self, plan: &Plan) -> bool {
        self.is_committed && each_of(self.due).any(|copy| self.held_by & plan.copies[copy].route == 0)
    }
}
