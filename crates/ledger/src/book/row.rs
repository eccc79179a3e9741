//! The writes of one row, in order, and which of them a given state of the row stands for.
//!
//! ```text
//! 1  2  3  4 │ 5  6       1 to 4 have reached the store, in this order; 5 and 6 wait in a log
//!       ▲                 a failover leaves 3 in the table: 1 to 3 are safe, and 4 needs another holder
//! ```

use super::entry::{Entry, Marks};
use crate::plan::Order;
use faultline_engine::SimTime;
use faultline_engine::custody::Effect;
use faultline_workload::operation::{DERIVED, Versioned};
use std::collections::BTreeSet;

/// Maximum length of a row's write history that is searched linearly. A longer history keeps an index of its
/// write ids.
const SEARCHED_MAX: usize = 32;

#[derive(Clone, Default)]
pub(super) struct Row {
    /// The row's writes: first those that the store has applied or skipped, in its order, then the waiting
    /// ones in buffering order.
    pub entries: Vec<Entry>,
    /// Number of writes at the start of the row's history that the store has applied or skipped.
    pub stored: usize,
    /// The write ids of a long history, which show without a scan that a write is new.
    ids: BTreeSet<u64>,
    /// Whether some applied write may have vanished from the store without yet being declared lost.
    pub has_exposed: bool,
    /// The latest send time among the row's stored, acknowledged writes.
    pub last_invoked: SimTime,
    /// The version and id of the winning write, in a last-write-wins store.
    pub winner: (u64, u64),
    /// When the store last wrote the row. `renewed_at` is when it last did so after the row had expired.
    pub written_at: SimTime,
    pub renewed_at: SimTime,
    /// The length at which the row's write history is next compacted.
    pub compact_at: u32,
    pub is_crowded: bool,
}

impl Row {
    /// Returns the index of write `id`. The search spreads out from the last stored entry and from the end,
    /// where most lookups hit.
    #[inline]
    pub fn position(&self, id: u64) -> Option<usize> {
        let (entries, len) = (&self.entries, self.entries.len());
        if len <= SEARCHED_MAX {
            return entries.iter().rposition(|entry| entry.id == id);
        }
        if !self.ids.contains(&id) {
            return None;
        }
        let near = |step: usize| [len - 1 - step, self.stored.wrapping_sub(step + 1), self.stored + step];
        (0..len).flat_map(near).find(|position| entries.get(*position).is_some_and(|entry| entry.id == id))
    }

    /// Appends a write that has not reached the store yet to the row's history, and returns its index.
    pub fn push(&mut self, entry: Entry) -> usize {
        // Most rows have few writes, and there are many rows.
        if self.entries.len() < 4 {
            self.entries.reserve_exact(1);
        }
        let id = entry.id;
        self.entries.push(entry);
        match self.entries.len() {
            len if len == SEARCHED_MAX + 1 => self.index(),
            len if len > SEARCHED_MAX => self.ids.extend([id]),
            _ => {}
        }
        self.entries.len() - 1
    }

    /// Rebuilds the row's index of write ids.
    pub fn index(&mut self) {
        let indexed = if self.entries.len() > SEARCHED_MAX { &self.entries[..] } else { &[] };
        self.ids = indexed.iter().map(|entry| entry.id).collect();
    }

    /// Moves the write at index `from` into the applied section of the row's history, just before the entry
    /// now at `to`. Returns its new index.
    pub fn move_to(&mut self, from: usize, to: usize) -> usize {
        self.stored += usize::from(from >= self.stored);
        if from < to {
            self.entries[from..to].rotate_left(1);
            to - 1
        } else {
            self.entries[to..=from].rotate_right(1);
            to
        }
    }

    /// Returns the number of stored entries up to and including the last one that is not newer than
    /// `content`.
    pub fn count_up_to(&self, content: &Versioned) -> usize {
        let is_older = |entry: &Entry| {
            entry.version > 0 && (entry.version, entry.id) <= (content.version, content.value)
        };
        self.entries[..self.stored].iter().rposition(is_older).map_or(0, |position| position + 1)
    }

    /// Returns the index of the write that produced a row state, even if another store forwarded that write.
    pub fn position_of(&self, content: &Versioned) -> Option<usize> {
        let first = self.position(content.value).or_else(|| self.position(content.value & !DERIVED))?;
        // An addition that was applied twice is there twice.
        let is_same = |entry: &Entry| (entry.id, entry.version) == (content.value, content.version);
        match self.entries[first].effect {
            Effect::Add => self.entries.iter().rposition(is_same).or(Some(first)),
            Effect::Set | Effect::Delete => Some(first),
        }
    }

    /// Returns the row's newest write that is in the store's table.
    pub fn head(&self) -> Option<&Entry> {
        self.entries[..self.stored].iter().rev().find(|entry| entry.is_safe && entry.version > 0)
    }

    /// Returns, for each entry, whether one of the row states in `states` is that write or supersedes it.
    pub fn covered_by(&self, order: Order, states: &[Versioned]) -> Vec<bool> {
        let mut covered = vec![false; self.entries.len()];
        match order {
            _ if states.is_empty() => {}
            Order::Applied | Order::Timestamp => {
                let mut tops: Vec<(usize, bool)> =
                    states.iter().filter_map(|state| self.top_of(state)).collect();
                tops.sort_unstable();
                // A later state covers what an earlier one does, except the few writes that it has overtaken.
                for (top, is_exact) in tops.iter().rev().take(REPLICAS_COMPARED) {
                    let holder = &self.entries[*top];
                    for (position, covered) in covered[..self.stored].iter_mut().enumerate() {
                        *covered |= self.stands_for(*top, position);
                    }
                    covered[*top] |= *is_exact || !holder.marks.has(Marks::PASSED_OVER);
                }
                tops.iter().filter(|(_, is_exact)| *is_exact).for_each(|(top, _)| covered[*top] = true);
            }
            Order::ReadModifyWrite | Order::Siblings => {
                let mut wanted: BTreeSet<u64> = states.iter().map(|state| state.value).collect();
                let mut blind = 0;
                // A write stands after those that it builds upon, so one pass backwards finds them all.
                for (entry, covered) in self.entries.iter().zip(&mut covered).rev() {
                    *covered = wanted.contains(&entry.id) || entry.version > 0 && entry.version < blind;
                    if *covered {
                        wanted.extend(entry.bases());
                        let is_blind = entry.bases().is_empty() && entry.effect != Effect::Add;
                        if is_blind && order == Order::ReadModifyWrite {
                            blind = blind.max(entry.version);
                        }
                    }
                }
            }
            Order::Counter => {
                for (entry, covered) in self.entries.iter().zip(&mut covered) {
                    *covered = states
                        .iter()
                        .any(|share| entry.bases() == [share.value] && entry.version <= share.version);
                }
            }
        }
        covered
    }

    /// Returns whether the stored write at index `holder` superseded the one at `position`, which then does
    /// not count as lost. Applies only to totally ordered writes.
    pub fn stands_for(&self, holder: usize, position: usize) -> bool {
        let (own, entry) = (&self.entries[holder], &self.entries[position]);
        // A write that was applied again stands after those that superseded it the first time.
        let is_earlier = position < holder
            || position > holder && entry.first_turn() < entry.turn && entry.first_turn() <= own.turn;
        is_earlier && own.supersedes(entry) && !entry.was_doubted_before(own.turn)
    }

    /// Returns the index of the last stored write that a replica's row equals or supersedes, and whether the
    /// row is exactly that write.
    fn top_of(&self, state: &Versioned) -> Option<(usize, bool)> {
        match self.position_of(state).filter(|position| *position < self.stored) {
            Some(position) => Some((position, true)),
            None => self.count_up_to(state).checked_sub(1).map(|position| (position, false)),
        }
    }
}

/// Maximum number of replicas' states of a row that are checked for the writes that they supersede. An older
/// state accounts only for its own write.
const REPLICAS_COMPARED: usize = 16;
