//! Records that holders have released writes, and decides whether those writes are lost.
//!
//! A write with no known holder is in doubt until a survey finds it again, or finds that not even a message
//! carries it. A later write does not end a doubt, so the number of losses does not depend on how often a row
//! is written.

use super::Book;
use super::entry::{Entry, Marks};
use super::row::Row;
use crate::loss::{Incident, LossCause};
use crate::plan::{HolderSet, Home, Order};
use crate::survey::Found;
use faultline_engine::custody::Effect;
use faultline_workload::holding::Custody;
use faultline_workload::operation::{KeyId, Versioned};
use std::collections::BTreeMap;

impl Book {
    /// Records that the components in `places` no longer hold a write, nor the earlier writes that it
    /// replaced.
    #[inline]
    pub fn release(&mut self, home: &Home, (key, id): (KeyId, u64), places: HolderSet, incident: Incident) {
        let Some(row) = self.row(key).filter(|row| row.has_exposed || row.stored < row.entries.len()) else {
            return;
        };
        let Some(place) = row.position(id).filter(|place| row.has_exposed || *place >= row.stored) else {
            return;
        };
        let entry = &row.entries[place];
        let first_unsettled = if row.has_exposed { 0 } else { row.stored };
        // The writes that it represented come into doubt too. The survey finds those that are held
        // separately.
        let from = if entry.marks.has(Marks::MERGED) || entry.version > 0 { first_unsettled } else { place };
        let until = if entry.version > 0 { row.stored.max(place + 1) } else { place + 1 };
        if entry.doubt().is_some() || entry.version > 0 && !entry.is_gone() {
            self.was_held(home, key, place, places);
        }
        self.vacate(home, key, from..until, places, incident);
    }

    /// Stops suspecting the loss of a write that a buffer has just released, and of the writes that it
    /// replaced. The buffer had it until now, so any later write that reached the store meanwhile has
    /// superseded them.
    #[cold]
    fn was_held(&mut self, home: &Home, key: KeyId, place: usize, places: HolderSet) {
        let Some((row, accounts)) = self.open(key) else { return };
        let (own, is_total) = (&row.entries[place], home.order.is_total());
        let has_superseded = is_total && own.version > 0 && own.effect != Effect::Add;
        let others = (0..row.stored).filter(|other| has_superseded && row.stands_for(place, *other));
        let held: Vec<usize> =
            others.chain([place]).filter(|other| row.entries[*other].doubt().is_some()).collect();
        let head = row.entries[..row.stored].iter().rposition(|entry| entry.is_safe && entry.version > 0);
        for place in held {
            accounts.clear(&mut row.entries[place]);
            let is_safe =
                is_total && place < row.stored && head.is_some_and(|head| row.stands_for(head, place));
            row.entries[place].held_by = places;
            accounts.set_safe(&mut row.entries[place], is_safe);
        }
    }

    /// Records that the components in `places` may have lost any of a row's writes.
    pub fn discard(&mut self, home: &Home, key: KeyId, places: HolderSet, incident: Incident) {
        let Some(row) = self.row(key) else { return };
        let unsettled = if row.has_exposed { 0 } else { row.stored }..row.entries.len();
        if row.entries[unsettled.clone()]
            .iter()
            .any(|entry| entry.is_unsettled() && entry.held_by & places != 0)
        {
            self.vacate(home, key, unsettled, places, incident);
        }
    }

    fn vacate(
        &mut self,
        home: &Home,
        key: KeyId,
        range: std::ops::Range<usize>,
        places: HolderSet,
        incident: Incident,
    ) {
        let Some((row, accounts)) = self.open(key) else { return };
        for entry in
            row.entries[range].iter_mut().filter(|entry| !entry.is_safe && entry.loss_state().is_none())
        {
            let was_held = entry.held_by & places != 0;
            entry.held_by &= !places;
            entry.marks.set(
                Marks::RESTORABLE,
                entry.marks.has(Marks::RESTORABLE) && incident.cause != LossCause::Restore,
            );
            if was_held && entry.held_by & home.route == 0 {
                accounts.doubt(key, entry, incident);
            }
        }
    }

    /// Returns whether the newest write of a row is a delete.
    pub fn is_deleted(&self, key: KeyId) -> bool {
        self.row(key).and_then(Row::head).is_some_and(|head| head.effect == Effect::Delete)
    }

    /// Returns whether a store has a delete of the row, or a write that supersedes one.
    pub fn has_delete(&self, key: KeyId) -> bool {
        self.row(key).is_some_and(|row| {
            row.entries.iter().any(|entry| entry.is_safe && entry.effect == Effect::Delete)
        })
    }

    /// Returns whether a cache, a queue or a log has held a write on its way to the store.
    pub fn was_buffered(&self, key: KeyId, id: u64) -> bool {
        let entry = self.row(key).and_then(|row| Some(&row.entries[row.position(id)?]));
        entry.is_some_and(|entry| entry.marks.has(Marks::BUFFERED))
    }

    /// Records that a replica has purged a row's tombstone. From now on, an empty row counts as holding the
    /// delete.
    pub fn purge(&mut self, key: KeyId) {
        let Some((row, _)) = self.open(key) else { return };
        for entry in row.entries.iter_mut().filter(|entry| entry.is_safe && entry.effect == Effect::Delete) {
            entry.marks.set(Marks::PURGED, true);
        }
    }

    /// Returns whether a state of a row is a tombstone.
    pub fn is_tombstone(&self, key: KeyId, state: &Versioned) -> bool {
        self.entry(key, state.value).is_some_and(|entry| entry.effect == Effect::Delete)
    }

    /// Returns whether a write is a delete whose tombstone a replica has purged.
    pub fn is_purged(&self, key: KeyId, id: u64) -> bool {
        self.entry(key, id).is_some_and(|entry| entry.marks.has(Marks::PURGED))
    }

    /// Returns the version of a row's newest write, if that is a delete whose tombstone a replica has purged.
    #[inline]
    pub fn purged_version(&self, key: KeyId) -> Option<u64> {
        self.row(key)?.head().filter(|head| head.marks.has(Marks::PURGED)).map(|head| head.version)
    }

    /// Compares a row's write history with what its stores now contain. Writes that are neither present nor
    /// superseded become possibly lost.
    pub fn examine(&mut self, home: &Home, key: KeyId, mut tables: Vec<Versioned>, incident: Incident) {
        let Some(row) = self.row(key) else { return };
        let is_total = home.order.is_total();
        if home.order == Order::Timestamp {
            tables =
                tables.into_iter().max_by_key(|state| (state.version, state.value)).into_iter().collect();
        }
        let last = row.entries[..row.stored].last();
        let is_as_known = |state: &Versioned| {
            last.is_some_and(|last| (last.id, last.version) == (state.value, state.version))
        };
        if is_total
            && !row.has_exposed
            && last.is_some_and(|last| last.is_safe)
            && tables.iter().any(is_as_known)
        {
            return;
        }
        if tables.is_empty() {
            let purged =
                row.entries.iter().filter(|entry| entry.marks.has(Marks::PURGED) && !entry.is_gone());
            tables.extend(purged.map(|delete| Versioned::of(delete.id, delete.version)));
        }
        self.retire_if_expired(home, key, incident.at);
        if home.order != Order::Counter {
            for state in tables.iter().filter(|state| state.value != 0) {
                self.adopt(key, state, home.stores[0], incident.at);
            }
        }
        let Some((row, accounts)) = self.open(key) else { return };
        row.winner = tables.iter().map(|state| (state.version, state.value)).max().unwrap_or_default();
        let covered = row.covered_by(home.order, &tables);
        let is_crash = matches!(incident.cause, LossCause::Crash | LossCause::DiskLost);
        for (place, entry) in
            row.entries[..row.stored].iter_mut().enumerate().filter(|(_, entry)| !entry.is_gone())
        {
            match entry.doubt() {
                Some(_) if covered[place] && (is_total || entry.version > 0) => accounts.clear(entry),
                Some(_) => continue,
                None if entry.is_safe && !covered[place] => {
                    accounts.doubt(key, entry, incident);
                    entry.extra_mut().exposed_by = Some(incident);
                    entry.marks.set(Marks::RESTORABLE, is_crash);
                }
                None => {}
            }
            accounts.set_safe(entry, covered[place]);
        }
        row.has_exposed = row.entries[..row.stored].iter().any(Entry::is_unsettled);
    }

    /// Stops suspecting the loss of those of a row's writes that a search of all nodes found in buffers.
    pub fn find_holders(&mut self, home: &Home, key: KeyId, found: &[Found]) {
        let Some((row, accounts)) = self.open(key) else { return };
        let mut by_place: BTreeMap<(HolderSet, bool), Vec<Found>> = BTreeMap::new();
        for found in found.iter().filter(|found| found.is_at_rest() && found.place & home.route != 0) {
            by_place.entry((found.place, found.custody == Custody::Backup)).or_default().push(*found);
        }
        let mut held_by = vec![0; row.entries.len()];
        for ((place, is_backup), found) in by_place {
            for ((entry, is_there), held_by) in
                row.entries.iter().zip(stood_for(row, home, &found)).zip(&mut held_by)
            {
                if is_there && (!is_backup || entry.marks.has(Marks::RESTORABLE)) {
                    *held_by |= place;
                }
            }
        }
        for (entry, held_by) in row.entries.iter_mut().zip(held_by) {
            if held_by != 0 && entry.doubt().is_some() {
                entry.held_by = held_by;
                accounts.clear(entry);
            }
        }
    }

    /// Declares a row's possibly lost writes lost, unless a message still carries them. Returns whether any
    /// remain undecided. `can_return` tells whether a crash would bring back a write that a log has deleted.
    pub fn conclude(
        &mut self,
        home: &Home,
        key: KeyId,
        found: &[Found],
        can_return: &dyn Fn(u64) -> bool,
    ) -> bool {
        let Some((row, accounts)) = self.open(key) else { return false };
        let is_carried = |found: &&Found| {
            !found.is_at_rest() && (found.place & home.route != 0 || found.custody == Custody::Requested)
        };
        let carriers: Vec<Found> = found.iter().filter(is_carried).copied().collect();
        let mut is_open = stood_for(row, home, &carriers);
        if home.order.builds_upon_reads() {
            // A client that has read a value can still write one that builds upon it, and so upon all that the value includes.
            let requests = carriers.iter().filter(|found| found.custody == Custody::Requested);
            let first_request = requests.map(|request| request.content.version).min().unwrap_or(u64::MAX);
            let may_be_read = |entry: &&Entry| entry.doubt().is_some_and(|doubt| first_request <= doubt.at.0);
            let read: Vec<Versioned> = row
                .entries
                .iter()
                .filter(may_be_read)
                .map(|entry| Versioned::of(entry.id, entry.version))
                .collect();
            is_open
                .iter_mut()
                .zip(row.covered_by(home.order, &read))
                .for_each(|(is_open, is_read)| *is_open |= is_read);
        }
        let mut remains = false;
        for (place, is_open) in is_open.into_iter().enumerate() {
            let Some(incident) = row.entries[place].doubt() else { continue };
            if is_open || incident.cause == LossCause::Retention && can_return(row.entries[place].id) {
                remains = true;
                continue;
            }
            let rival = rival_of(row, place).filter(|_| incident.cause.is_by_another_write()).cloned();
            accounts.lose(key, &mut row.entries[place], incident, rival.as_ref());
        }
        row.has_exposed = row.entries[..row.stored].iter().any(Entry::is_unsettled);
        remains
    }
}

/// Returns, for each entry of a row, whether the write is in `found` or would be superseded by a write in
/// `found`.
fn stood_for(row: &Row, home: &Home, found: &[Found]) -> Vec<bool> {
    let stores = home.places();
    let builds = home.order.builds_upon_reads();
    let is_state = |found: &&Found| match found.custody {
        Custody::Unapplied | Custody::Backup | Custody::Replicating => found.place & stores != 0,
        _ => builds,
    };
    let mut ids: Vec<u64> = found.iter().map(Found::id).collect();
    ids.sort_unstable();
    let mut stood_for: Vec<bool> =
        row.entries.iter().map(|entry| ids.binary_search(&entry.id).is_ok()).collect();
    let mut is_merged = false;
    for (entry, stood_for) in
        row.entries.iter().zip(&mut stood_for).rev().filter(|(entry, _)| entry.marks.has(Marks::BUFFERED))
    {
        *stood_for |= is_merged && entry.effect != Effect::Add;
        is_merged = *stood_for && entry.marks.has(Marks::MERGED);
    }
    if home.order == Order::Timestamp {
        for (entry, stood_for) in
            row.entries.iter().zip(&mut stood_for).filter(|(entry, _)| entry.version > 0)
        {
            // Only a buffer can deliver such a write again, with a new timestamp.
            let is_buffered = |found: &Found| found.id() == entry.id && !is_state(&found);
            let can_win = (entry.version, entry.id) >= row.winner;
            *stood_for = *stood_for && (can_win || entry.is_missed() || found.iter().any(is_buffered));
        }
    }
    // A write that the store has had once supersedes the earlier ones for good, wherever it is now.
    let has_superseded =
        |(entry, is_there): &(&Entry, &bool)| **is_there && entry.version > 0 && entry.effect != Effect::Add;
    let stored = row
        .entries
        .iter()
        .zip(&stood_for)
        .filter(has_superseded)
        .map(|(entry, _)| Versioned::of(entry.id, entry.version));
    let stored: Vec<Versioned> = stored.filter(|_| home.order != Order::Counter).collect();
    // A ring ignores a state whose timestamp loses. It can still show that a write was held when the winner came.
    let can_win =
        |state: &Versioned| home.order != Order::Timestamp || (state.version, state.value) >= row.winner;
    let is_buffered =
        |state: &Versioned| found.iter().any(|found| found.id() == state.value && !is_state(&found));
    let states = found.iter().filter(is_state).map(|found| found.content).chain(stored);
    let (winning, losing): (Vec<Versioned>, Vec<Versioned>) =
        states.partition(|state| can_win(state) || is_buffered(state));
    let covered = row.covered_by(home.order, &winning).into_iter().zip(row.covered_by(home.order, &losing));
    for ((entry, stood_for), (by_winning, by_losing)) in row.entries.iter().zip(&mut stood_for).zip(covered) {
        *stood_for |= by_winning || by_losing && entry.is_missed();
    }
    stood_for
}

/// Returns the write that overwrote or overtook the lost write at index `place`.
fn rival_of(row: &Row, place: usize) -> Option<&Entry> {
    let bases = row.entries[place].bases();
    let shares_basis =
        |other: &&Entry| other.is_safe && other.bases().iter().any(|basis| bases.contains(basis));
    let has_overtaken = |other: &&Entry| other.version > 0 && other.precedes(&row.entries[place]);
    row.entries
        .iter()
        .rev()
        .find(shares_basis)
        .or(row.entries[place + 1..].iter().find(has_overtaken))
        .or(row.head())
}
