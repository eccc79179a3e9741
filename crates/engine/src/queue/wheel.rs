//! A timing wheel (Varghese and Lauck, SOSP 1987) for the next eight milliseconds, holding one key per tick.
//!
//! A two-level bitmap marks the occupied ticks, so the earliest key is found without a time-dependent branch.

use super::Key;

/// Log2 of the tick length: one tick is 2,048 ns.
const TICK_BITS: u32 = 11;
const WORDS: usize = u64::BITS as usize;
const TICKS: usize = WORDS * WORDS;
/// How many ticks ahead the timing wheel accepts events: one bitmap word short of a revolution, so that no
/// word mixes two revolutions.
const HORIZON: u64 = (TICKS - WORDS) as u64;

/// A sentinel key that sorts after every real key.
const NONE: Key = Key { time: u64::MAX, order: u64::MAX };

#[derive(Clone)]
pub(super) struct Wheel {
    /// The wheel's current tick; no stored key is earlier.
    now: u64,
    /// The sort key of the earliest event. It is cached when the previous event is removed, so that the CPU
    /// overlaps the lookup with handling that event.
    first: Key,
    /// Summary bitmap with one bit per non-zero word of `taken`.
    words: u64,
    taken: [u64; WORDS],
    /// The slab slot of the key in each occupied tick. Storing whole keys here would thrash the CPU cache.
    slots: Vec<u16>,
    /// The stored keys, indexed by slab slot.
    keys: Vec<Key>,
}

impl Default for Wheel {
    fn default() -> Wheel {
        Wheel { now: 0, first: NONE, words: 0, taken: [0; WORDS], slots: vec![0; TICKS], keys: Vec::new() }
    }
}

impl Wheel {
    /// Inserts an event's sort key into the timing wheel. Returns false if it is too far in the future, its
    /// tick is occupied, or its slot exceeds `u16`.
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

    /// Returns the key of the tick marked by the lowest set bit of `bits` in bitmap word `word`.
    #[inline(always)]
    fn key_at(&self, word: usize, bits: u64) -> Key {
        self.keys[usize::from(self.slots[word * WORDS + bits.trailing_zeros() as usize])]
    }

    /// Removes a key, which must be in the wheel.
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

    /// Advances the wheel to `time`. The wheel must hold no earlier key.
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
