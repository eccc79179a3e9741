//! Records that a buffer holds a write, or that a store has applied a write.

use super::accounts::{Accounts, Change};
use super::entry::{Entry, Marks, Turn};
use super::row::Row;
use super::{Book, has_expired};
use crate::loss::{Incident, LossCause};
use crate::plan::{HolderSet, Home, Order};
use faultline_engine::custody::{Effect, Write};
use faultline_engine::{NodeId, SimTime};
use faultline_workload::operation::{KeyId, Versioned};

/// A write that a store's node has applied, with its version, shard and time.
#[derive(Clone, Copy)]
pub(crate) struct Applied {
    pub write: Write,
    pub version: u64,
    pub store: usize,
    pub shard: u16,
    pub node: NodeId,
    pub at: SimTime,
}

impl Book {
    /// Returns a write's index in its row, adding an entry if the write is new.
    #[inline]
    pub(super) fn find_or_add(&mut self, write: Write, now: SimTime) -> Option<usize> {
        let known = self.row(write.key).and_then(|row| row.position(write.id));
        known.or_else(|| self.add(write.key, Entry::new(write, now)))
    }

    /// Records that the buffers in `places` now hold a write.
    pub fn buffer(&mut self, write: Write, places: HolderSet, merges: bool, now: SimTime) {
        let Some(position) = self.find_or_add(write, now) else { return };
        let Some((row, accounts)) = self.open(write.key) else { return };
        let entry = &mut row.entries[position];
        entry.held_by |= places;
        entry.marks.set(Marks::BUFFERED | if merges { Marks::MERGED } else { 0 }, true);
        if write.effect == Effect::Add {
            entry.effect = Effect::Add;
        }
        if entry.loss_state().is_some() {
            accounts.clear(entry);
            row.has_exposed |= position < row.stored;
        }
    }

    /// Records that a deposed leader accepted a write. Its copy does not count, and it is blamed for the loss
    /// if no other node has the write.
    pub fn stray(&mut self, write: Write, node: NodeId, replaced_at: SimTime, now: SimTime) {
        let Some(position) = self.find_or_add(write, now) else { return };
        let Some((row, accounts)) = self.open(write.key) else { return };
        let (entry, incident) = (
            &mut row.entries[position],
            Incident { at: replaced_at, node, cause: LossCause::ReplacedPrimary },
        );
        if entry.marks.has(Marks::BUFFERED) {
            entry.extra_mut().exposed_by = Some(incident);
        } else if entry.is_unsettled() && !entry.is_acknowledged() {
            accounts.lose(write.key, entry, incident, None);
        }
    }

    /// Records that a deposed leader committed a write that its successor had already received.
    pub fn inherit(&mut self, Applied { write, version, store, at, .. }: Applied) {
        self.adopt(write.key, &Versioned::of(write.id, version), store, at);
        if let Some((row, _)) = self.open(write.key) {
            row.has_exposed = true;
        }
    }

    /// Records that a store has applied a write. In a ring, a hint counts as stored.
    #[inline]
    pub fn store(&mut self, home: &Home, applied: Applied) {
        let Applied { write, version, at, .. } = applied;
        if home.expiry.is_some() {
            self.retire_if_expired(home, write.key, at);
        }
        let stamp = (version, write.id);
        let row = self.row(write.key);
        let known = row.and_then(|row| Some((row, row.position(write.id)?)));
        let position = match known.map(|(row, position)| (row, position, &row.entries[position])) {
            // The replicas that had it have lost it, and now it reaches another one.
            Some((row, position, entry))
                if home.order == Order::Timestamp && (stamp > row.winner || entry.is_missed()) =>
            {
                Some(position)
            }
            // Another replica reports the same write.
            Some((.., entry)) if home.order != Order::Applied && entry.version >= version => {
                if home.order != Order::Timestamp {
                    self.accounts.mark_for_survey(write.key, applied.node);
                }
                return;
            }
            Some((.., entry)) if entry.effect == Effect::Add && entry.is_safe => {
                self.add(write.key, Entry::new(Write { effect: Effect::Add, ..write }, at))
            }
            Some((_, position, _)) => Some(position),
            None => self.add(write.key, Entry::new(write, at)),
        };
        let is_of_copy = self.is_of_copy;
        let (Some(position), Some((row, accounts))) = (position, self.open(write.key)) else { return };
        let entry = &mut row.entries[position];
        let is_repeated = entry.version > 0 && entry.effect != Effect::Add && !entry.is_gone();
        let rescues =
            is_repeated || entry.doubt().is_some() && (entry.version > 0 || entry.marks.has(Marks::MERGED));
        let rescues = rescues.then_some(if entry.version > 0 { entry.turn } else { 0 });
        record(entry, accounts, applied, is_of_copy);
        match home.order {
            Order::Timestamp if stamp < row.winner => {
                insert_by_version(row, accounts, position, rescues, applied)
            }
            Order::Applied | Order::Timestamp => {
                (row.winner, row.written_at) = (stamp, at);
                advance(row, accounts, position, rescues, applied);
            }
            Order::ReadModifyWrite | Order::Siblings | Order::Counter => {
                if position >= row.stored {
                    row.move_to(position, row.stored);
                }
                accounts.mark_for_survey(write.key, applied.node);
            }
        }
    }

    /// Records that a replicated counter has applied a write. The write's version is the number of changes by
    /// `actor`.
    pub fn count(&mut self, actor: u64, applied: Applied) {
        let Applied { write, at, .. } = applied;
        let waiting = self
            .row(write.key)
            .and_then(|row| row.position(write.id).filter(|position| !row.entries[*position].is_safe));
        let Some(position) = waiting.or_else(|| self.add(write.key, Entry::new(write, at))) else { return };
        let is_of_copy = self.is_of_copy;
        let Some((row, accounts)) = self.open(write.key) else { return };
        record(&mut row.entries[position], accounts, applied, is_of_copy);
        row.entries[position].extra_mut().bases = vec![actor];
        row.move_to(position, row.stored);
    }

    /// Records a row state that no primary has reported, such as the last transaction that a promoted replica
    /// had received.
    pub(super) fn adopt(&mut self, key: KeyId, state: &Versioned, store: usize, now: SimTime) {
        let known = self.row(key).and_then(|row| Some((row, row.position_of(state)?)));
        let position = match known {
            Some((row, position)) if row.entries[position].version > 0 || row.entries[position].is_gone() => {
                return;
            }
            Some((_, position)) => Some(position),
            None => self.add(key, Entry::new(Write { key, id: state.value, effect: Effect::Set }, now)),
        };
        let (Some(position), Some((row, accounts))) = (position, self.open(key)) else { return };
        let to = row.count_up_to(state);
        let entry = &mut row.entries[position];
        (entry.version, entry.store) = (state.version, store as u8);
        entry.marks.set(Marks::PASSED_OVER, false);
        accounts.note(Change::Stored { key, id: entry.id, store });
        row.move_to(position, to);
    }

    /// Closes the history of a row that has expired: its writes are neither kept nor lost.
    pub(super) fn retire_if_expired(&mut self, home: &Home, key: KeyId, now: SimTime) {
        if self.row(key).is_some_and(|row| has_expired(home, row, now))
            && let Some((row, accounts)) = self.open(key)
        {
            for entry in row.entries.iter_mut().filter(|entry| entry.is_safe) {
                accounts.expire(key, entry);
                entry.extra = None;
            }
            row.renewed_at = now;
        }
    }
}

/// Gives an applied write its version and sequence number, and marks it as safely stored.
#[inline]
fn record(entry: &mut Entry, accounts: &mut Accounts, applied: Applied, is_of_copy: bool) {
    let Applied { write, version, store, shard, .. } = applied;
    if entry.version == 0 || entry.is_gone() {
        accounts.note(Change::Stored { key: write.key, id: write.id, store });
        if is_of_copy {
            accounts.count_acknowledgement(write.key, entry);
        }
    }
    (entry.version, entry.store, entry.shard) = (version, store as u8, shard);
    accounts.turn = accounts.turn.saturating_add(1);
    entry.take_turn(accounts.turn);
    entry.marks.set(Marks::PASSED_OVER | Marks::RESTORABLE, false);
    if write.effect == Effect::Delete {
        entry.effect = Effect::Delete;
    }
    accounts.clear(entry);
    accounts.set_safe(entry, true);
}

/// Makes a write the newest in its store. It supersedes the waiting writes before it, and overtakes writes
/// that were sent after it was acknowledged. If the write is reapplied or was suspected lost, `rescues` is
/// its former sequence number, and the writes that it superseded then count as stored again.
#[inline]
fn advance(row: &mut Row, accounts: &mut Accounts, position: usize, rescues: Option<Turn>, applied: Applied) {
    let overtakes = row.entries[position].acknowledged < row.last_invoked;
    let from = if row.has_exposed || overtakes || rescues.is_some() { 0 } else { row.stored };
    if position < row.stored {
        row.move_to(position, row.stored);
    } else {
        row.stored = position + 1;
    }
    let Some((head, earlier)) = row.entries[..row.stored].split_last_mut() else { return };
    row.has_exposed &= from > 0;
    for (index, entry) in earlier.iter_mut().enumerate().skip(from).filter(|(_, entry)| !entry.is_gone()) {
        if entry.turn == 0 {
            entry.turn = head.turn;
        }
        // A buffer has merged it only with the writes that came before it.
        let is_included =
            rescues.is_some_and(|turn| (turn > 0 || index < position) && entry.was_superseded_in(turn));
        if entry.effect == Effect::Add && !entry.is_safe && !is_included {
            entry.marks.set(Marks::PASSED_OVER, true);
        }
        match (head.supersedes(entry), entry.doubt()) {
            (true, Some(_)) if is_included => {
                accounts.clear(entry);
                accounts.set_safe(entry, true);
            }
            (true, None) => accounts.set_safe(entry, true),
            (false, None) if entry.is_safe => {
                accounts.doubt(applied.write.key, entry, overtaken_by(head, applied))
            }
            _ => {}
        }
        row.has_exposed |= !entry.is_safe;
        if entry.is_acknowledged() {
            row.last_invoked = row.last_invoked.max(entry.invoked);
        }
    }
    if head.is_acknowledged() {
        row.last_invoked = row.last_invoked.max(head.invoked);
    }
}

/// Inserts a write whose timestamp loses to a write that the store already has.
fn insert_by_version(
    row: &mut Row,
    accounts: &mut Accounts,
    position: usize,
    rescues: Option<Turn>,
    applied: Applied,
) {
    let Applied { write, version, .. } = applied;
    row.entries[position].version = 0;
    let to = row.count_up_to(&Versioned::of(write.id, version));
    let position = row.move_to(position, to);
    row.entries[position].version = version;
    let (earlier, later) = row.entries[..row.stored].split_at_mut(position + 1);
    let Some((own, earlier)) = earlier.split_last_mut() else { return };
    let Some(winner) = later.iter().rev().find(|other| other.is_safe && other.version > 0) else { return };
    let is_rescued = |entry: &&mut Entry| {
        rescues.is_some_and(|turn| {
            entry.is_missed() && entry.was_superseded_in(turn) && winner.supersedes(entry)
        })
    };
    for entry in earlier.iter_mut().filter(is_rescued) {
        accounts.clear(entry);
        accounts.set_safe(entry, true);
    }
    if !winner.supersedes(own) {
        accounts.doubt(write.key, own, overtaken_by(winner, applied));
        row.has_exposed = true;
    }
}

fn overtaken_by(winner: &Entry, applied: Applied) -> Incident {
    let cause = if winner.effect == Effect::Delete { LossCause::Tombstone } else { LossCause::Overtaken };
    Incident { at: applied.at, node: applied.node, cause }
}
