//! Records what clients are about to write, and the acknowledgements that they get. Some writes are already
//! lost when they are acknowledged.

use super::accounts::Accounts;
use super::entry::{Entry, LossState, Marks};
use super::row::Row;
use super::{Book, Intent};
use crate::ledger::{Acknowledgement, LostAtOnce};
use crate::loss::{Incident, LossCause};
use crate::nodes::Authorities;
use crate::plan::{Home, Order};
use faultline_engine::SimTime;
use faultline_engine::custody::Effect;
use faultline_workload::operation::{KeyId, Versioned};

impl Book {
    /// Records that the upcoming write `id` is based on the value `basis` that its client read. `is_first` is
    /// false for further sibling values of the same read.
    pub fn builds_upon(&mut self, key: KeyId, id: u64, basis: u64, is_first: bool, now: SimTime) {
        let known = self.row(key).and_then(|row| row.position(id));
        // A batch that adds to a row twice builds upon its own first write, which no store has yet.
        let Intent { bases: inherited, displaces, .. } =
            self.intents.get(&basis).cloned().unwrap_or_default();
        displaces.into_iter().for_each(|cause| self.wins_tie(id, cause, now));
        let bases = match known.zip(self.rows.get_mut(key as usize).and_then(Option::as_mut)) {
            // An earlier attempt was refused after a replica had seen it.
            Some((position, row)) => &mut std::rc::Rc::make_mut(row).entries[position].extra_mut().bases,
            None => &mut self.intents.entry(id).or_insert(Intent { at: now, ..Intent::default() }).bases,
        };
        if is_first {
            bases.clear();
        }
        bases.push(basis);
        bases.extend(inherited);
    }

    /// Records the value that a request read before its write `id`, to detect lost updates.
    pub fn has_seen(&mut self, id: u64, seen: Versioned, now: SimTime) {
        self.intents.insert(id, Intent { at: now, seen: Some(seen), ..Intent::default() });
    }

    /// Records that an upcoming write wins a timestamp tie against a later write of the same batch, which is
    /// then lost.
    pub fn wins_tie(&mut self, id: u64, cause: LossCause, now: SimTime) {
        self.intents.entry(id).or_insert(Intent { at: now, ..Intent::default() }).displaces = Some(cause);
    }

    /// Takes back the acknowledgement of a write that has arrived in another form.
    pub fn withdraw(&mut self, key: KeyId, id: u64) {
        let Some((position, (row, accounts))) =
            self.row(key).and_then(|row| row.position(id)).zip(self.open(key))
        else {
            return;
        };
        let entry = &mut row.entries[position];
        accounts.clear(entry);
        accounts.set_safe(entry, true);
        accounts.acknowledged -= u64::from(std::mem::take(&mut entry.weight));
        row.entries.remove(position);
        row.stored -= usize::from(position < row.stored);
    }

    /// Records a write's acknowledgement to its client. Returns the cause if the write is already lost.
    #[inline]
    pub fn acknowledge(
        &mut self,
        home: &Home,
        told: Acknowledgement,
        authorities: &Authorities,
        now: SimTime,
    ) -> Option<LostAtOnce> {
        let Acknowledgement { write, version, invoked, node } = told;
        let key = write.key;
        let row = self.row(key);
        let known = row.and_then(|row| row.position(write.id));
        // A transaction that writes a row twice commits only the later write.
        let is_commit =
            |entry: &Entry| home.order == Order::Applied && version > 0 && entry.version == version;
        let committed = || row?.entries.iter().rposition(is_commit);
        let position = known.or_else(committed).or_else(|| self.add(key, Entry::new(write, now)))?;
        let (row, accounts) = self.open(key)?;
        accounts.acknowledged += 1;
        let entry = &mut row.entries[position];
        (entry.invoked, entry.acknowledged) = (invoked, now);
        if write.effect != Effect::Set {
            entry.effect = write.effect;
        }
        let is_direct = !entry.marks.has(Marks::BUFFERED);
        let late = |incident: Incident| match incident.cause {
            // A failover names the new primary, but the old one has acknowledged the write.
            LossCause::Failover => {
                let node = authorities.predecessor(incident.node).unwrap_or(incident.node);
                Incident { cause: LossCause::ReplacedPrimary, node, ..incident }
            }
            _ => incident,
        };
        match entry.loss_state() {
            Some(LossState::Doubt(incident)) if is_direct && incident.cause == LossCause::Failover => {
                accounts.lose(key, entry, incident, None);
                accounts.lose_late(key, entry, late(incident), now);
                return Some(LostAtOnce {
                    cause: LossCause::ReplacedPrimary,
                    was_sent_after_promotion: false,
                });
            }
            Some(LossState::Gone(incident)) => {
                accounts.lose_late(key, entry, late(incident), now);
                // The incident of a stray write has the time at which the primary was replaced.
                let was_sent_after_promotion =
                    incident.cause == LossCause::ReplacedPrimary && incident.at <= invoked;
                return Some(LostAtOnce { cause: late(incident).cause, was_sent_after_promotion });
            }
            Some(LossState::Doubt(_)) => accounts.has_new_doubt = true,
            // No holder has reported it: it is in a prepared transaction, or in a Paxos proposal.
            None if !entry.is_safe && entry.held_by & home.route == 0 => {
                accounts.doubt(key, entry, Incident { at: now, node, cause: LossCause::RolledBack });
            }
            None => {}
        }
        accounts.count_acknowledgement(key, entry);
        if let Some(cause) = entry.extra.as_ref().and_then(|extra| extra.displaces) {
            accounts.write_off(key, entry, Incident { at: now, node, cause }, None);
        }
        if home.order.is_total() {
            if position < row.stored {
                row.last_invoked = row.last_invoked.max(invoked);
            }
            let incident = |cause: LossCause| Incident { at: now, node, cause };
            if let Some(cause) = find_overtaken(row, accounts, key, position, &incident) {
                return Some(LostAtOnce { cause, was_sent_after_promotion: false });
            }
            find_unseen(row, accounts, key, position, incident(LossCause::Overwritten));
        }
        None
    }
}

/// Checks whether the store prefers an older write, acknowledged before the write at `position` was sent.
/// Returns the cause of the loss, unless a buffer can still redeliver the write.
#[inline]
fn find_overtaken(
    row: &mut Row,
    accounts: &mut Accounts,
    key: KeyId,
    position: usize,
    incident: &dyn Fn(LossCause) -> Incident,
) -> Option<LossCause> {
    if position + 1 >= row.stored || !row.entries[position].is_safe {
        return None;
    }
    let (earlier, later) = row.entries[..row.stored].split_at_mut(position + 1);
    let entry = &mut earlier[position];
    let is_direct = !entry.marks.has(Marks::BUFFERED);
    let mut newest_first = later.iter().rev().filter(|other| other.is_safe && other.version > 0);
    let winner = if is_direct {
        newest_first.find(|other| !other.supersedes(entry))?
    } else {
        newest_first.next().filter(|head| !head.supersedes(entry))?
    };
    let cause = if winner.effect == Effect::Delete { LossCause::Tombstone } else { LossCause::Overtaken };
    if is_direct {
        accounts.lose(key, entry, incident(cause), Some(winner));
        return Some(cause);
    }
    accounts.doubt(key, entry, incident(cause));
    row.has_exposed = true;
    None
}

/// Detects lost updates between a write and its row's other acknowledged writes: one write read the row
/// before the other was applied, and then overwrote it.
#[inline]
fn find_unseen(row: &mut Row, accounts: &mut Accounts, key: KeyId, position: usize, incident: Incident) {
    let seen_by = |entry: &Entry| {
        entry
            .extra
            .as_ref()
            .and_then(|extra| extra.seen)
            .filter(|_| entry.is_acknowledged() && !entry.is_gone())
    };
    let first_unseen = |row: &Row, seen: &Versioned| {
        row.position_of(seen).map_or_else(|| row.count_up_to(seen), |position| position + 1)
    };
    if let Some(from) = seen_by(&row.entries[position]).map(|seen| first_unseen(row, &seen)) {
        let (earlier, own) = row.entries.split_at_mut(position);
        for unseen in earlier.iter_mut().skip(from) {
            accounts.write_off(key, unseen, incident, own.first());
        }
    }
    let is_blind_to_it = |other: &usize| {
        seen_by(&row.entries[*other]).is_some_and(|seen| first_unseen(row, &seen) <= position)
    };
    if let Some(rival) = (position + 1..row.entries.len()).find(is_blind_to_it) {
        let (earlier, later) = row.entries.split_at_mut(rival);
        accounts.write_off(key, &mut earlier[position], incident, later.first());
    }
}
