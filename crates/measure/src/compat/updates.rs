//! Detects lost updates in a ring: acknowledged writes on which no surviving value is based.
//!
//! In a store without counters, a client increments by read-modify-write, so each write is based on an
//! earlier one. An acknowledged update is lost if neither it nor any of its descendants survives. Siblings
//! are judged the same way. (Jepsen tests this with a set to which every client adds: Kingsbury, "Riak",
//! aphyr.com 2013.) Native counters need no read, and there the loss is the number of acknowledged changes
//! minus the surviving ones.
//!
//! ```text
//! 1 ◄─ 2 ◄─ 4 ◄─ 6    left is 6: 3 and 5 are lost
//!      └── 3 ◄─ 5
//! ```
//!
//! The ledger keeps the last [`WORDS_MAX`] words per key. Whether older updates are lost is decided when they
//! are evicted.

use faultline_engine::PagedVec;
use faultline_ring::row::Row;
use faultline_workload::client_event::Completed;
use faultline_workload::operation::{KeyId, OperationKind};
use std::rc::Rc;

/// Maximum number of 64-bit words per key for storing read-modify-write updates and the values that they
/// read.
pub const WORDS_MAX: usize = 4_096;

/// Flag bit that marks a stored word as a value read by the preceding update, and not as an update id.
const BASIS: u64 = 1 << 63;
const ACKNOWLEDGED: u64 = 1 << 62;
const NAME: u64 = ACKNOWLEDGED - 1;

/// The update history of one key.
#[derive(Clone, Default)]
struct Updates {
    words: Vec<u64>,
    /// Number of lost updates among those already evicted from the key's history.
    lost: u64,
    /// For counters, the number of acknowledged increments and decrements.
    added: u64,
    taken: u64,
}

/// Lost-update checker that tracks each key's acknowledged updates and the values that they read.
#[derive(Clone)]
#[deprecated = "the write ledger of a run does this"]
pub struct UpdateLedger {
    keys: PagedVec<Option<Rc<Updates>>>,
    acknowledged: u64,
}

impl UpdateLedger {
    pub fn new(keys: usize) -> UpdateLedger {
        UpdateLedger { keys: PagedVec::filled(None, keys), acknowledged: 0 }
    }

    fn of(&mut self, key: KeyId) -> Option<&mut Updates> {
        self.keys.get_mut(key as usize).map(|place| Rc::make_mut(place.get_or_insert_with(Default::default)))
    }

    /// Records a value that an update read, before the update is sent. `is_first` starts a new list of such
    /// values, replacing that of an earlier attempt.
    pub fn basis(&mut self, key: KeyId, update: u64, value: u64, is_first: bool) {
        if let Some(updates) = self.of(key) {
            if is_first {
                // Drop an earlier attempt that was refused.
                if let Some(place) = updates.place(update) {
                    let end = updates.end(place);
                    updates.words.drain(place..end);
                }
                updates.words.push(update);
            }
            updates.words.push(value | BASIS);
        }
    }

    /// Records an acknowledged update.
    pub fn acknowledged(&mut self, done: &Completed) {
        self.acknowledged += 1;
        if let Some(updates) = self.of(done.key) {
            match (updates.place(done.id.0), done.kind) {
                (Some(place), _) => updates.words[place] |= ACKNOWLEDGED,
                (None, OperationKind::Decrement) => updates.taken += 1,
                (None, _) => updates.added += 1,
            }
        }
    }

    /// Returns the number of acknowledged updates.
    pub fn count(&self) -> u64 {
        self.acknowledged
    }

    /// Returns the number of lost updates. `left` gives the surviving row of each key.
    pub fn lost(&mut self, left: impl Fn(KeyId) -> Row) -> u64 {
        let mut lost = 0;
        for key in 0..self.keys.len() as KeyId {
            if let Some(updates) = self.keys.get(key as usize).and_then(Option::as_deref) {
                lost += updates.lost + updates.lost_of(&left(key), updates.words.len());
            }
            let is_full = |updates: &Rc<Updates>| updates.words.len() > WORDS_MAX;
            if self.keys.get(key as usize).and_then(Option::as_ref).is_some_and(is_full)
                && let Some(updates) = self.of(key)
            {
                updates.forget(&left(key));
            }
        }
        lost
    }

    /// Returns an example of a lost update: its key, its id, and a competing update that read the same value.
    pub fn example(&self, left: impl Fn(KeyId) -> Row) -> Option<(KeyId, u64, Option<u64>)> {
        let keys = (0..self.keys.len() as KeyId).rev();
        let mut examples = keys.filter_map(|key| {
            let updates = self.keys.get(key as usize)?.as_deref()?;
            updates.example(&left(key)).map(|(lost, rival)| (key, lost, rival))
        });
        examples.next()
    }
}

impl Updates {
    /// Returns the index of an update in the key's packed history, searching from the end.
    fn place(&self, update: u64) -> Option<usize> {
        self.words.iter().rposition(|word| word & BASIS == 0 && word & NAME == update)
    }

    /// Returns the index in the key's packed history just past the update that starts at `place`.
    fn end(&self, place: usize) -> usize {
        let after = self.words[place + 1..].iter().position(|word| word & BASIS == 0);
        after.map_or(self.words.len(), |steps| place + 1 + steps)
    }

    /// Returns the number of lost updates in the first `first` words of the key's packed history.
    fn lost_of(&self, left: &Row, first: usize) -> u64 {
        let mut lost = self.lost_changes(left);
        self.each_lost(left, |place| lost += u64::from(place < first));
        lost
    }

    /// Returns the number of acknowledged changes that the surviving counter lacks.
    fn lost_changes(&self, left: &Row) -> u64 {
        let (added, taken) = match left {
            Row::Counter(counter) => (counter.added(), counter.taken()),
            _ => (0, 0),
        };
        self.added.saturating_sub(added) + self.taken.saturating_sub(taken)
    }

    /// Returns the most recent lost update, and a competing update that read the same value.
    fn example(&self, left: &Row) -> Option<(u64, Option<u64>)> {
        let mut latest = None;
        self.each_lost(left, |place| latest = latest.max(Some(place)));
        let lost = latest?;
        let bases = &self.words[lost + 1..self.end(lost)];
        let builds_upon_it = |place: &usize| {
            let own = &self.words[place + 1..self.end(*place)];
            *place != lost && own.iter().any(|basis| bases.contains(basis))
        };
        let mut updates = (0..self.words.len()).rev().filter(|place| self.words[*place] & BASIS == 0);
        let rival = updates.find(builds_upon_it).map(|place| self.words[place] & NAME);
        Some((self.words[lost] & NAME, rival))
    }

    /// Calls `found` with each lost acknowledged update's index in the key's packed history, newest first.
    fn each_lost(&self, left: &Row, mut found: impl FnMut(usize)) {
        let mut builds_upon: Vec<u64> = Vec::new();
        match left {
            Row::Register(cell) => builds_upon.push(cell.content.value),
            Row::Siblings(siblings) => {
                builds_upon.extend(siblings.versions().iter().map(|version| version.cell.content.value));
            }
            Row::Counter(_) => {}
        }
        // An update precedes its descendants, so one backward pass finds them all.
        let mut end = self.words.len();
        while let Some(place) = self.words[..end].iter().rposition(|word| word & BASIS == 0) {
            let word = self.words[place];
            let sought = builds_upon.iter().position(|value| *value == word & NAME);
            if let Some(at) = sought {
                builds_upon.swap_remove(at);
                for basis in &self.words[place + 1..end] {
                    let value = basis & NAME;
                    if !builds_upon.contains(&value) {
                        builds_upon.push(value);
                    }
                }
            } else if word & ACKNOWLEDGED != 0 {
                found(place);
            }
            end = place;
        }
    }

    /// Evicts the older half of a key's packed history, first counting its lost updates against the surviving
    /// row. If that splits an update's entry, the rest of the entry is orphaned.
    fn forget(&mut self, left: &Row) {
        let half = self.words.len() / 2;
        self.lost += self.lost_of(left, half) - self.lost_of(left, 0);
        self.words.drain(..half);
    }
}
