//! Takes in what clients send and are told. Some writes are lost by the time that they are acknowledged.

use super::accounts::Accounts;
use super::entry::{Entry, Marks, Trouble};
use super::row::Row;
use super::{Book, Intent};
use crate::ledger::{Acknowledgement, LostAtOnce};
use crate::loss::{Incident, LossCause};
use crate::plan::{Home, Order};
use faultline_engine::SimTime;
use faultline_engine::custody::Effect;
use faultline_workload::operation::{KeyId, Versioned};

impl Book {
    /// A client is about to write a value that builds upon one that it has read: the first of these, or a further sibling.
    pub fn builds_upon(&mut self, key: KeyId, id: u64, basis: u64, is_first: bool, now: SimTime) {
        let known = self.row(key).and_then(|row| row.position(id));
        // A batch that adds to a row twice builds upon its own first write, which no store has yet.
        let Intent { bases: inherited, displaces, .. } =
            self.intents.get(&basis).cloned().unwrap_or_default();
        displaces.into_iter().for_each(|cause| self.wins_tie(id, cause, now));
        let bases = match known.zip(self.rows.get_mut(key as usize).and_then(Option::as_mut)) {
            // An earlier attempt was refused after a replica had seen it.
            Some((place, row)) => &mut std::rc::Rc::make_mut(row).entries[place].extra_mut().bases,
            None => &mut self.intents.entry(id).or_insert(Intent { at: now, ..Intent::default() }).bases,
        };
        if is_first {
            bases.clear();
        }
        bases.push(basis);
        bases.extend(inherited);
    }

    /// A request is about to write a row in which it has seen this.
    pub fn has_seen(&mut self, id: u64, seen: Versioned, now: SimTime) {
        self.intents.insert(id, Intent { at: now, seen: Some(seen), ..Intent::default() });
    }

    /// A write that is about to be sent has taken the place of a later one in its batch.
    pub fn wins_tie(&mut self, id: u64, cause: LossCause, now: SimTime) {
        self.intents.entry(id).or_insert(Intent { at: now, ..Intent::default() }).displaces = Some(cause);
    }

    /// A client was told that a write is done. Says so if the write is lost already.
    #[inline]
    pub fn acknowledge(&mut self, home: &Home, told: Acknowledgement, now: SimTime) -> Option<LostAtOnce> {
        let Acknowledgement { write, version, invoked, node } = told;
        let key = write.key;
        let row = self.row(key);
        let known = row.and_then(|row| row.position(write.id));
        // A transaction that writes a row twice commits only the later write.
        let is_commit =
            |entry: &Entry| home.order == Order::Applied && version > 0 && entry.version == version;
        let committed = || row?.entries.iter().rposition(is_commit);
        let place = known.or_else(committed).or_else(|| self.add(key, Entry::new(write, now)))?;
        let (row, accounts) = self.open(key)?;
        accounts.acknowledged += 1;
        let entry = &mut row.entries[place];
        (entry.invoked, entry.acknowledged) = (invoked, now);
        if write.effect != Effect::Set {
            entry.effect = write.effect;
        }
        let is_direct = !entry.marks.has(Marks::BUFFERED);
        let late = |incident: Incident| match incident.cause {
            LossCause::Failover => Incident { cause: LossCause::ReplacedPrimary, ..incident },
            _ => incident,
        };
        match entry.trouble() {
            Some(Trouble::Doubt(incident)) if is_direct && incident.cause == LossCause::Failover => {
                accounts.lose(key, entry, incident, None);
                accounts.lose_late(key, entry, late(incident), now);
                return Some(LostAtOnce {
                    cause: LossCause::ReplacedPrimary,
                    was_sent_after_promotion: false,
                });
            }
            Some(Trouble::Gone(incident)) => {
                accounts.lose_late(key, entry, late(incident), now);
                // The incident of a stray write has the time at which the primary was replaced.
                let was_sent_after_promotion =
                    incident.cause == LossCause::ReplacedPrimary && incident.at <= invoked;
                return Some(LostAtOnce { cause: late(incident).cause, was_sent_after_promotion });
            }
            Some(Trouble::Doubt(_)) => accounts.has_new_doubt = true,
            // No holder has reported it: it is in a prepared transaction, or in a Paxos proposal.
            None if !entry.is_safe && entry.held_by & home.route == 0 => {
                accounts.doubt(key, entry, Incident { at: now, node, cause: LossCause::RolledBack });
            }
            None => {}
        }
        accounts.weigh(entry);
        if let Some(cause) = entry.extra.as_ref().and_then(|extra| extra.displaces) {
            accounts.write_off(key, entry, Incident { at: now, node, cause }, None);
        }
        if home.order.is_total() {
            if place < row.stored {
                row.last_invoked = row.last_invoked.max(invoked);
            }
            let incident = |cause: LossCause| Incident { at: now, node, cause };
            if let Some(cause) = find_overtaken(row, accounts, key, place, &incident) {
                return Some(LostAtOnce { cause, was_sent_after_promotion: false });
            }
            find_unseen(row, accounts, key, place, incident(LossCause::Overwritten));
        }
        None
    }
}

/// Finds that the store prefers a write to this one that was acknowledged before this one was sent. Returns the cause if
/// nothing can deliver this one again.
#[inline]
fn find_overtaken(
    row: &mut Row,
    accounts: &mut Accounts,
    key: KeyId,
    place: usize,
    incident: &dyn Fn(LossCause) -> Incident,
) -> Option<LossCause> {
    if place + 1 >= row.stored || !row.entries[place].is_safe {
        return None;
    }
    let (earlier, later) = row.entries[..row.stored].split_at_mut(place + 1);
    let entry = &mut earlier[place];
    let is_direct = !entry.marks.has(Marks::BUFFERED);
    let mut newest_first = later.iter().rev().filter(|other| other.is_safe && other.version > 0);
    let winner = match is_direct {
        true => newest_first.find(|other| !other.supersedes(entry))?,
        false => newest_first.next().filter(|head| !head.supersedes(entry))?,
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

/// Finds lost updates between a write and the other acknowledged writes of its row: one of two has read the row before the other
/// was in it, and has then replaced it.
#[inline]
fn find_unseen(row: &mut Row, accounts: &mut Accounts, key: KeyId, place: usize, incident: Incident) {
    let seen_by = |entry: &Entry| {
        entry
            .extra
            .as_ref()
            .and_then(|extra| extra.seen)
            .filter(|_| entry.is_acknowledged() && !entry.is_gone())
    };
    let first_unseen = |row: &Row, seen: &Versioned| {
        row.position_of(seen).map_or_else(|| row.count_up_to(seen), |place| place + 1)
    };
    if let Some(from) = seen_by(&row.entries[place]).map(|seen| first_unseen(row, &seen)) {
        let (earlier, own) = row.entries.split_at_mut(place);
        for unseen in earlier.iter_mut().skip(from) {
            accounts.write_off(key, unseen, incident, own.first());
        }
    }
    let is_blind_to_it =
        |other: &usize| seen_by(&row.entries[*other]).is_some_and(|seen| first_unseen(row, &seen) <= place);
    if let Some(rival) = (place + 1..row.entries.len()).find(is_blind_to_it) {
        let (earlier, later) = row.entries.split_at_mut(rival);
        accounts.write_off(key, &mut earlier[place], incident, later.first());
    }
}
