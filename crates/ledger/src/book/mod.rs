//! The writes of all rows of a store, and which of them survive.
//!
//! One book follows the sources of truth. Each copy that keeps rows has a further one, in which a write counts as acknowledged
//! when the copy stores it: what that book loses, the copy lacks.
//!
//! `storing` takes in what stores apply, `acknowledging` what clients are told, `deciding` what holders give up, and
//! `compacting` forgets.

mod accounts;
mod acknowledging;
mod compacting;
mod deciding;
mod entry;
mod row;
mod storing;

use crate::loss::LossCause;
use crate::plan::{Copies, Home, Order};
pub(crate) use accounts::{Accounts, Change};
pub(crate) use compacting::Pins;
use entry::Entry;
use faultline_engine::{PagedVec, SimTime};
use faultline_workload::operation::{KeyId, Versioned};
use row::Row;
use std::collections::BTreeMap;
use std::rc::Rc;
pub(crate) use storing::Applied;

/// A shorter row is not compacted.
const COMPACTED_MIN: u32 = 4;

/// What became of the acknowledged writes. Each is counted under one heading.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Balance {
    pub acknowledged: u64,
    /// It is the value of its row, or a part of a counter.
    pub kept: u64,
    /// A later write has superseded it.
    pub overwritten: u64,
    /// It stands beside siblings.
    pub conflicted: u64,
    /// It is on its way to its store, or only in a backup.
    pub waiting: u64,
    /// Its row has expired by the store's own setting.
    pub expired: u64,
    pub lost: u64,
}

/// What a write that is about to be sent builds upon.
#[derive(Clone, Default)]
struct Intent {
    at: SimTime,
    bases: Vec<u64>,
    seen: Option<Versioned>,
    displaces: Option<LossCause>,
}

#[derive(Clone)]
pub(crate) struct Book {
    rows: PagedVec<Option<Rc<Row>>>,
    /// The rows that have an entry.
    written: PagedVec<KeyId>,
    /// The rows that are due to be compacted.
    crowded: Vec<KeyId>,
    /// By write, until it has an entry.
    intents: BTreeMap<u64, Intent>,
    /// Whether a write counts as acknowledged when it is stored.
    is_of_copy: bool,
    /// Entries added since the last compaction.
    pub added: usize,
    pub accounts: Accounts,
}

impl Book {
    /// For the sources of truth of a design with so many copies.
    pub fn of_sources(keys: usize, copies: usize) -> Book {
        let accounts =
            Accounts { ghosts: vec![0; copies], changes: (copies > 0).then(Vec::new), ..Accounts::default() };
        Book { is_of_copy: false, accounts, ..Book::of_copy(keys) }
    }

    pub fn of_copy(keys: usize) -> Book {
        Book {
            rows: PagedVec::filled(None, keys),
            written: PagedVec::default(),
            crowded: Vec::new(),
            intents: BTreeMap::new(),
            is_of_copy: true,
            added: 0,
            accounts: Accounts::default(),
        }
    }

    fn row(&self, key: KeyId) -> Option<&Row> {
        self.rows.get(key as usize)?.as_deref()
    }

    /// A row that has an entry, to be changed, with the accounts.
    #[inline]
    fn open(&mut self, key: KeyId) -> Option<(&mut Row, &mut Accounts)> {
        Some((Rc::make_mut(self.rows.get_mut(key as usize)?.as_mut()?), &mut self.accounts))
    }

    /// Adds a write to its row, and returns its position.
    fn add(&mut self, key: KeyId, mut entry: Entry) -> Option<usize> {
        let place = self.rows.get_mut(key as usize)?;
        if place.is_none() {
            self.written.push(key);
        }
        if let Some(Intent { bases, seen, displaces, .. }) = self.intents.remove(&entry.id) {
            let extra = entry.extra_mut();
            (extra.bases, extra.seen, extra.displaces) = (bases, seen, displaces);
        }
        let row = Rc::make_mut(place.get_or_insert_default());
        let position = row.push(entry);
        if !row.is_crowded && position as u32 + 1 >= row.compact_at.max(COMPACTED_MIN) {
            row.is_crowded = true;
            self.crowded.push(key);
        }
        self.added += 1;
        Some(position)
    }

    fn entry(&self, key: KeyId, id: u64) -> Option<&Entry> {
        let row = self.row(key)?;
        Some(&row.entries[row.position(id)?])
    }

    pub fn written(&self) -> impl Iterator<Item = KeyId> + '_ {
        self.written.iter().copied()
    }

    /// How many writes it remembers.
    pub fn len(&self) -> usize {
        self.written().filter_map(|key| self.row(key)).map(|row| row.entries.len()).sum::<usize>()
            + self.intents.len()
    }

    pub fn row_len(&self, key: KeyId) -> usize {
        self.row(key).map_or(0, |row| row.entries.len())
    }

    pub fn knows(&self, key: KeyId, id: u64) -> bool {
        self.entry(key, id).is_some()
    }

    pub fn is_waiting(&self, key: KeyId, id: u64) -> bool {
        self.entry(key, id).is_some_and(Entry::is_unsettled)
    }

    /// Whether a store has applied a write, or a client was told that it is done.
    pub fn is_committed(&self, key: KeyId, id: u64) -> bool {
        self.entry(key, id).is_some_and(|entry| entry.version > 0 || entry.is_acknowledged())
    }

    /// Whether the store will never have a write, because its holders have failed.
    pub fn has_lost(&self, key: KeyId, id: u64) -> bool {
        let trouble = self.entry(key, id).and_then(Entry::trouble);
        matches!(trouble, Some(entry::Trouble::Gone(incident)) if !incident.cause.is_by_another_write())
    }

    /// Whether a write to the row is neither in its store nor gone.
    pub fn is_unsettled(&self, key: KeyId) -> bool {
        self.row(key).is_some_and(|row| row.entries.iter().any(Entry::is_unsettled))
    }

    /// The copies that are owed the newest write of a row. None if the store has no write of it.
    pub fn owed_of_head(&self, key: KeyId) -> Option<Copies> {
        self.row(key)?.head().map(|head| head.extra.as_ref().map_or(0, |extra| extra.owed))
    }

    /// Whether a row has been absent at some time from `since` until now, because it had expired.
    pub fn was_expired(&self, home: &Home, key: KeyId, since: SimTime, now: SimTime) -> bool {
        self.row(key).is_some_and(|row| has_expired(home, row, now) || row.renewed_at > since)
    }

    /// Notes the copies that a write is owed to, and those at which it has taken effect.
    pub fn mark_copies(&mut self, key: KeyId, id: u64, owed: Copies, applied: Copies) {
        let Some((row, accounts)) = self.open(key) else { return };
        let Some(entry) = row.position(id).map(|place| &mut row.entries[place]) else { return };
        entry.extra_mut().owed |= owed;
        let is_ghost = matches!(entry.trouble(), Some(entry::Trouble::Gone(incident)) if !incident.cause.is_by_another_write());
        for copy in crate::plan::each_of(applied) {
            if entry.extra_mut().marked >> copy & 1 == 0 {
                entry.extra_mut().marked |= 1 << copy;
                *entry.applied_at(copy) += 1;
                accounts.ghosts[copy] += u64::from(is_ghost);
            }
        }
    }

    /// Goes through all rows.
    pub fn balance<'h>(&self, home_of: impl Fn(KeyId) -> &'h Home, now: SimTime) -> Balance {
        let Accounts { acknowledged, waiting, expired, lost, .. } = self.accounts;
        let mut balance =
            Balance { acknowledged, waiting, expired, lost: lost.iter().sum(), ..Balance::default() };
        for (key, row) in self.written().filter_map(|key| Some((key, self.row(key)?))) {
            let safe = || row.entries.iter().filter(|entry| entry.is_safe);
            let surviving: u64 = safe().map(|entry| u64::from(entry.weight)).sum();
            let is_own = |entry: &&Entry| entry.is_acknowledged() && entry.weight > 0;
            let (kept, conflicted) = match home_of(key).order {
                _ if has_expired(home_of(key), row, now) => {
                    balance.expired += surviving;
                    continue;
                }
                Order::Applied | Order::Timestamp => (row.head().filter(is_own).iter().count() as u64, 0),
                Order::ReadModifyWrite => (
                    safe().max_by_key(|entry| (entry.version, entry.id)).filter(is_own).iter().count() as u64,
                    0,
                ),
                Order::Siblings => {
                    let is_sibling = |entry: &&Entry| !safe().any(|other| other.bases().contains(&entry.id));
                    let own = safe().filter(is_sibling).filter(is_own).count() as u64;
                    if safe().filter(is_sibling).count() > 1 { (0, own) } else { (own, 0) }
                }
                Order::Counter => (surviving, 0),
            };
            balance.kept += kept;
            balance.conflicted += conflicted;
            balance.overwritten += surviving - kept - conflicted;
        }
        balance
    }
}

fn has_expired(home: &Home, row: &Row, now: SimTime) -> bool {
    home.expiry.is_some_and(|expiry| row.written_at > SimTime::ZERO && row.written_at + expiry <= now)
}
