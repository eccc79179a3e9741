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

/// A longer row has an index of its identities.
const SEARCHED_MAX: usize = 32;

#[derive(Clone, Default)]
pub(super) struct Row {
    /// The writes that the store has applied or passed, in its order, and then those that wait, as they were first buffered.
    pub entries: Vec<Entry>,
    /// How many are of the first sort.
    pub stored: usize,
    /// Tells at once that a write is new.
    ids: BTreeSet<u64>,
    /// Whether a write among the stored ones may be unsettled.
    pub has_exposed: bool,
    /// The latest time at which an acknowledged write among the stored ones was sent.
    pub last_invoked: SimTime,
    /// Where timestamps decide: the version and the identity of the write that wins.
    pub winner: (u64, u64),
    /// When the store last wrote it, and when it last did so after the row had expired.
    pub written_at: SimTime,
    pub renewed_at: SimTime,
    /// The length at which it is compacted next.
    pub compact_at: u32,
    pub is_crowded: bool,
}

impl Row {
    /// Finds a write. Most are near the last stored one or near the end, so the search spreads from there.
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
        (0..len).flat_map(near).find(|place| entries.get(*place).is_some_and(|entry| entry.id == id))
    }

    /// Appends a write that waits, and returns its position.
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

    /// Builds the index anew.
    pub fn index(&mut self) {
        let indexed = if self.entries.len() > SEARCHED_MAX { &self.entries[..] } else { &[] };
        self.ids = indexed.iter().map(|entry| entry.id).collect();
    }

    /// Moves a write among the stored ones, to stand before what is at `to` now. Returns its new position.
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

    /// The number of stored writes up to the last one that is not newer than this.
    pub fn count_up_to(&self, content: &Versioned) -> usize {
        let is_older = |entry: &Entry| {
            entry.version > 0 && (entry.version, entry.id) <= (content.version, content.value)
        };
        self.entries[..self.stored].iter().rposition(is_older).map_or(0, |place| place + 1)
    }

    /// Finds the write that made a state of the row, also if another store has sent it here.
    pub fn position_of(&self, content: &Versioned) -> Option<usize> {
        let first = self.position(content.value).or_else(|| self.position(content.value & !DERIVED))?;
        // An addition that was applied twice is there twice.
        let is_same = |entry: &Entry| (entry.id, entry.version) == (content.value, content.version);
        match self.entries[first].effect {
            Effect::Add => self.entries.iter().rposition(is_same).or(Some(first)),
            Effect::Set | Effect::Delete => Some(first),
        }
    }

    /// The newest write in the store's table.
    pub fn head(&self) -> Option<&Entry> {
        self.entries[..self.stored].iter().rev().find(|entry| entry.is_safe && entry.version > 0)
    }

    /// By entry: whether one of these states of the row is that write, or supersedes it.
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
                    for (place, covered) in covered[..self.stored].iter_mut().enumerate() {
                        *covered |= self.stands_for(*top, place);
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

    /// Where writes have a total order: whether one stored write has superseded another, and so keeps it alive.
    pub fn stands_for(&self, holder: usize, place: usize) -> bool {
        let (own, entry) = (&self.entries[holder], &self.entries[place]);
        // A write that was applied again stands after those that superseded it the first time.
        let is_earlier = place < holder
            || place > holder && entry.first_turn() < entry.turn && entry.first_turn() <= own.turn;
        is_earlier && own.supersedes(entry) && !entry.was_doubted_before(own.turn)
    }

    /// The last stored write that a state stands for, and whether the state is that very write.
    fn top_of(&self, state: &Versioned) -> Option<(usize, bool)> {
        match self.position_of(state).filter(|place| *place < self.stored) {
            Some(place) => Some((place, true)),
            None => self.count_up_to(state).checked_sub(1).map(|place| (place, false)),
        }
    }
}

/// States of a row whose histories are compared in full. Older ones stand only for themselves and for what newer ones do.
const REPLICAS_COMPARED: usize = 16;
