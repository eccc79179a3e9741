//! Forgets writes that no node can come back to. The write that supersedes a forgotten one takes over its count.

use super::entry::Entry;
use super::row::Row;
use super::{Book, COMPACTED_MIN};
use crate::plan::Order;
use faultline_engine::SimTime;
use faultline_workload::operation::{DERIVED, KeyId, Versioned};
use std::collections::BTreeMap;

/// What has to be remembered of a row.
pub(crate) struct Pins<'p> {
    /// The states and writes that some node or message has.
    pub held: Vec<Versioned>,
    /// A disk has this state, and will pass through the later ones as it is synced.
    pub unsynced_from: Option<u64>,
    /// By part and shard: the oldest version that a server can still pass through, by replication or by a restore.
    pub floors: &'p BTreeMap<(usize, u16), u64>,
    /// When the oldest operation began that a client waits for. It may have read or written anything since.
    pub oldest_request: SimTime,
}

impl Book {
    /// Takes the rows that are due to be compacted.
    pub fn take_crowded(&mut self) -> Vec<KeyId> {
        self.added = 0;
        std::mem::take(&mut self.crowded)
    }

    pub fn is_crowded(&self, key: KeyId) -> bool {
        self.row(key).is_some_and(|row| row.is_crowded)
    }

    pub fn has_intents(&self) -> bool {
        !self.intents.is_empty()
    }

    /// Forgets what writes were to build upon that have reached nobody.
    pub fn forget_intents(&mut self, oldest_request: SimTime, is_under_way: impl Fn(u64) -> bool) {
        self.intents.retain(|id, intent| intent.at >= oldest_request || is_under_way(*id));
    }

    pub fn compact(&mut self, order: Order, key: KeyId, pins: &Pins) {
        let Some((row, _)) = self.open(key) else { return };
        let pinned = pinned(row, order, pins);
        let mut is_kept = vec![true; row.entries.len()];
        for place in (0..row.entries.len()).filter(|place| !pinned[*place]) {
            let (earlier, later) = row.entries.split_at_mut(place + 1);
            let entry = &earlier[place];
            is_kept[place] = match entry.is_safe {
                true => !hand_over(order, entry, later),
                false => {
                    !entry.is_gone() && (entry.weight > 0 || entry.held_by != 0 || entry.doubt().is_some())
                }
            };
        }
        row.stored = is_kept[..row.stored].iter().filter(|is_kept| **is_kept).count();
        let mut is_kept = is_kept.into_iter();
        row.entries.retain(|_| is_kept.next() == Some(true));
        row.compact_at = (row.entries.len() as u32 * 2).max(COMPACTED_MIN);
        row.entries.shrink_to(row.compact_at as usize);
        row.is_crowded = false;
        row.index();
    }
}

/// By entry: whether it has to be remembered by itself.
fn pinned(row: &Row, order: Order, pins: &Pins) -> Vec<bool> {
    let mut held: Vec<(u64, u64)> = match order {
        Order::Counter => pins.held.iter().map(|share| (share.value, share.version)).collect(),
        _ => Vec::new(),
    };
    held.extend(pins.held.iter().map(|state| (state.value & !DERIVED, 0)));
    held.sort_unstable();
    let is_recent = |entry: &Entry| {
        (if entry.is_acknowledged() { entry.acknowledged } else { entry.invoked }) >= pins.oldest_request
    };
    let is_pinned = |(place, entry): (usize, &Entry)| {
        let floor = pins
            .floors
            .get(&(entry.store.into(), entry.shard))
            .copied()
            .into_iter()
            .chain(pins.unsynced_from)
            .min();
        held.binary_search(&(entry.id & !DERIVED, 0)).is_ok()
            || entry.bases().first().is_some_and(|actor| {
                held.binary_search(&(*actor, entry.version)).is_ok() && order == Order::Counter
            })
            || entry.is_safe && entry.version > 0 && floor.is_some_and(|floor| entry.version >= floor)
            || is_recent(entry)
            || row.entries.get(place + 1).is_some_and(is_recent)
    };
    row.entries.iter().enumerate().map(is_pinned).collect()
}

/// Gives the count of a safe write to the one write that stands for it from now on. Returns false if there is no such write.
fn hand_over(order: Order, entry: &Entry, later: &mut [Entry]) -> bool {
    let heir = match order {
        Order::Applied | Order::Timestamp => {
            later.iter_mut().find(|other| !other.is_gone() && other.version > 0)
        }
        Order::Counter => later.iter_mut().find(|other| other.bases() == entry.bases()),
        Order::ReadModifyWrite | Order::Siblings => {
            let is_blind = |other: &Entry| {
                order == Order::ReadModifyWrite && other.bases().is_empty() && other.version > entry.version
            };
            let mut children = later
                .iter_mut()
                .filter(|other| !other.is_gone() && (other.bases().contains(&entry.id) || is_blind(other)));
            children.next().filter(|child| child.bases().is_empty() || children.next().is_none())
        }
    };
    let Some(heir) = heir.filter(|heir| heir.is_safe) else { return false };
    heir.absorb(entry);
    if order != Order::Counter && !heir.bases().is_empty() {
        let bases = &mut heir.extra_mut().bases;
        bases.retain(|basis| *basis != entry.id && !entry.bases().contains(basis));
        bases.extend(entry.bases());
    }
    true
}
