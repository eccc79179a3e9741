//! A timing wheel (Varghese and Lauck, SOSP 1987) for the next eight milliseconds, with room for one key in each tick.
//!
//! Two levels of bits say which ticks are taken, so that the first is found without a branch that depends on the times.

use super::Key;

/// A tick is 2,048 ns.
const TICK_BITS: u32 = 11;
const WORDS: usize = u64::BITS as usize;
const TICKS: usize = WORDS * WORDS;
/// One word less than a turn, so that no word has ticks of two turns.
const HORIZON: u64 = (TICKS - WORDS) as u64;

/// Later than every key.
const NONE: Key = Key { time: u64::MAX, order: u64::MAX };

#[derive(Clone)]
pub(super) struct Wheel {
    /// No key is earlier than this tick.
    now: u64,
    /// It is looked up when the one before it is removed, so that the processor does that beside handling the event.
    first: Key,
    /// A bit for each word of `taken` that is not zero.
    words: u64,
    taken: [u64; WORDS],
    /// Of each tick that is taken, the slot of its key. Whole keys would crowd all else out of the processor's cache.
    slots: Vec<u16>,
    /// By slot.
    keys: Vec<Key>,
}

impl Default for Wheel {
    fn default() -> Wheel {
        Wheel { now: 0, first: NONE, words: 0, taken: [0; WORDS], slots: vec![0; TICKS], keys: Vec::new() }
    }
}

impl Wheel {
    /// False if the key is beyond the horizon, its tick is taken, or its slot is too large.
    #[inline(always)]
    pub fn insert(&mut self, key: Key) -> bool {
        let Ok(slot) = u16::try_from(key.slot().0) else { return false };
        let tick = key.time >> TICK_BITS;
        let place = tick as usize % TICKS;
        let (word, bit) = (place / WORDS, 1 << (place % WORDS));
        if tick.wrapping_sub(self.now) >= HORIZON || self.taken[word] & bit != 0 {
            return false;
        }
        self.words |= 1 << word;
        self.taken[word] |= bit;
        self.slots[place] = slot;
        match self.keys.get_mut(usize::from(slot)) {
            Some(kept) => *kept = key,
            None => self.grow(key),
        }
        if key.time <= self.first.time {
            self.first = key;
        }
        true
    }

    #[cold]
    fn grow(&mut self, key: Key) {
        self.keys.resize(key.slot().0 as usize + 1, key);
    }

    #[inline(always)]
    pub fn first(&self) -> Option<Key> {
        (self.first.order != NONE.order).then_some(self.first)
    }

    /// The key of the lowest of some bits of a word.
    #[inline(always)]
    fn key_at(&self, word: usize, bits: u64) -> Key {
        self.keys[usize::from(self.slots[word * WORDS + bits.trailing_zeros() as usize])]
    }

    /// Takes out a key that it has.
    #[inline(always)]
    pub fn remove(&mut self, key: Key) {
        let place = (key.time >> TICK_BITS) as usize % TICKS;
        let word = place / WORDS;
        self.taken[word] &= !(1 << (place % WORDS));
        self.words &= !(u64::from(self.taken[word] == 0) << word);
        let from = (self.now as usize / WORDS % WORDS) as u32;
        let word = (from + self.words.rotate_right(from).trailing_zeros()) as usize % WORDS;
        self.first = if self.words == 0 { NONE } else { self.key_at(word, self.taken[word]) };
    }

    /// Turns to a time before which it has no key.
    #[inline(always)]
    pub fn advance(&mut self, time: u64) {
        self.now = self.now.max(time >> TICK_BITS);
    }

    pub fn keys(&self) -> impl Iterator<Item = Key> + '_ {
        self.taken.iter().enumerate().flat_map(move |(word, bits)| {
            let without_lowest = |bits: &u64| Some(bits & bits.wrapping_sub(1));
            let left = std::iter::successors(Some(*bits), without_lowest).take_while(|bits| *bits != 0);
            left.map(move |bits| self.key_at(word, bits))
        })
    }
}
