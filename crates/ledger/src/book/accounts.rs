//! The totals of a book. Every change to the fate of a write passes through here, so they always agree with the entries.

use super::entry::{Entry, Marks, Trouble, Turn};
use crate::loss::{Incident, Loss, LossCause, Losses};
use faultline_engine::{NodeId, SimTime};
use faultline_workload::operation::KeyId;
use std::collections::BTreeMap;

/// A change that matters to the derived copies.
#[derive(Clone, Copy)]
pub(crate) enum Change {
    /// The source of truth has a write for the first time, or again after it was gone.
    Stored { key: KeyId, id: u64, store: usize },
    /// The source of truth will never have it.
    Gone { id: u64 },
}

#[derive(Clone, Default)]
pub(crate) struct Accounts {
    pub acknowledged: u64,
    /// Acknowledged writes that are neither in their store nor lost.
    pub waiting: u64,
    pub expired: u64,
    /// The turn of the write that a store has applied last.
    pub(super) turn: Turn,
    /// By cause.
    pub lost: [u64; LossCause::COUNT],
    pub losses: Losses,
    /// The losses that nobody has been told of yet.
    pub news: Losses,
    /// By copy: writes that have taken effect there, and that this book has lost.
    pub ghosts: Vec<u64>,
    /// The rows that the next survey has to look into, each with the node that gave the last reason.
    pub doubted: BTreeMap<KeyId, NodeId>,
    /// Whether there is a doubt that no survey has seen.
    pub has_new_doubt: bool,
    /// Collected only where there are copies.
    pub changes: Option<Vec<Change>>,
}

impl Accounts {
    #[inline]
    pub(super) fn set_safe(&mut self, entry: &mut Entry, is_safe: bool) {
        match (std::mem::replace(&mut entry.is_safe, is_safe), is_safe) {
            (false, true) => self.waiting -= u64::from(entry.weight),
            (true, false) => self.waiting += u64::from(entry.weight),
            _ => {}
        }
    }

    /// Counts an acknowledgement of a write that is not gone.
    #[inline]
    pub(super) fn weigh(&mut self, entry: &mut Entry) {
        entry.weight += 1;
        self.waiting += u64::from(!entry.is_safe);
    }

    /// Notes that no holder of a write is known. The next survey decides.
    pub(super) fn doubt(&mut self, key: KeyId, entry: &mut Entry, incident: Incident) {
        self.set_safe(entry, false);
        entry.held_by = 0;
        // The value that a hint had is replaced when the hint is delivered.
        let is_replaced = incident.cause == LossCause::HintExpired && !entry.bases().is_empty();
        let incident =
            if is_replaced { Incident { cause: LossCause::Overwritten, ..incident } } else { incident };
        let may_come_again = incident.cause.is_by_another_write() && entry.marks.has(Marks::BUFFERED);
        let extra = entry.extra_mut();
        extra.doubted_in = self.turn;
        if may_come_again {
            extra.exposed_by = Some(incident);
        }
        // A consumer that moves on has done nothing wrong if its store had confirmed the write.
        let earlier = extra.exposed_by.filter(|_| incident.cause == LossCause::Skipped);
        extra.trouble = Some(Trouble::Doubt(Incident { at: incident.at, ..earlier.unwrap_or(incident) }));
        self.stir(key, incident.node);
    }

    /// Notes that a node has replaced a value which other writes may build upon. The next survey finds out what that has cost.
    pub(super) fn stir(&mut self, key: KeyId, node: NodeId) {
        self.doubted.insert(key, node);
        self.has_new_doubt = true;
    }

    /// Notes that a holder has the write. One that was counted as lost stays counted.
    #[inline]
    pub(super) fn clear(&mut self, entry: &mut Entry) {
        let Some(trouble) = entry.extra.as_mut().and_then(|extra| extra.trouble.take()) else { return };
        if matches!(trouble, Trouble::Gone(incident) if !incident.cause.is_by_another_write()) {
            self.count_ghosts(entry, u64::saturating_sub);
        }
    }

    /// Decides that a write is gone, and counts the acknowledged writes that it stands for.
    pub(super) fn lose(&mut self, key: KeyId, entry: &mut Entry, incident: Incident, rival: Option<&Entry>) {
        self.set_safe(entry, false);
        self.write_off(key, entry, incident, rival);
        entry.marks.set(Marks::RESTORABLE, false);
        entry.extra_mut().trouble = Some(Trouble::Gone(incident));
        if !incident.cause.is_by_another_write() {
            self.count_ghosts(entry, u64::saturating_add);
            self.note(Change::Gone { id: entry.id });
        }
    }

    /// Counts the acknowledged writes of an entry as lost, whatever becomes of the entry.
    pub(super) fn write_off(
        &mut self,
        key: KeyId,
        entry: &mut Entry,
        incident: Incident,
        rival: Option<&Entry>,
    ) {
        let writes = u64::from(std::mem::take(&mut entry.weight));
        if writes == 0 {
            return;
        }
        self.waiting -= if entry.is_safe { 0 } else { writes };
        let Incident { at, node, cause } = incident;
        self.lost[cause as usize] += writes;
        let (example, rival) = (entry.evidence(key), rival.and_then(|rival| rival.evidence(key)));
        let loss = Loss { at, until: at, node, cause, writes, example, rival };
        self.losses.add(loss);
        self.news.add(loss);
    }

    /// Counts a write that is acknowledged when it is gone already.
    pub(super) fn lose_late(&mut self, key: KeyId, entry: &mut Entry, incident: Incident, now: SimTime) {
        self.weigh(entry);
        self.write_off(key, entry, Incident { at: now, ..incident }, None);
    }

    fn count_ghosts(&mut self, entry: &Entry, change: fn(u64, u64) -> u64) {
        for (ghosts, applied) in self.ghosts.iter_mut().zip(entry.applied()) {
            *ghosts = change(*ghosts, u64::from(*applied));
        }
    }

    #[inline]
    pub(super) fn note(&mut self, change: Change) {
        if let Some(changes) = &mut self.changes {
            changes.push(change);
        }
    }
}
