//! The memo of configurations that a search has visited (Lowe 2017).
//!
//! A configuration can be pruned if a visited one *dominates* it, that is, allows every continuation that it
//! allows. That holds for an identical configuration, and for one with the same object state that
//!
//! - has linearized more read-only operations, which have to be linearized anyway,
//! - has used fewer never-completed operations, which remain available,
//! - has used fewer overwrites, if they still fit unobserved into the hole (see [`search`](super::search)),
//! - has a hole that admits more operations.
//!
//! The memo is an open-addressing hash table over contiguous fixed-length records. The key fields are
//! compared in full, and records with equal keys are chained. The hash is portable, so a search takes the
//! same steps on every platform.

use super::timeline::Group;
use faultline_engine::random::mix;

/// One state of the linearizability search: the operations linearized so far, and the resulting object state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Configuration {
    /// Index, in completion order, of the first operation that is not yet linearized.
    pub front: u32,
    /// Number of operations invoked before the latest overwrite, which may still be inserted ahead of it; 0
    /// if there was no overwrite.
    pub hole: u32,
    /// Whether the earliest-completing unlinearized operation must be linearized before the next overwrite.
    pub owes: bool,
    pub state: u64,
    /// While operations are being inserted before the latest overwrite, the object state to resume from
    /// afterwards.
    pub outer: Option<u64>,
    /// Bit set of the in-flight operations that are already linearized, indexed by
    /// [`Timeline::bit`](super::timeline::Timeline::bit).
    pub done: Vec<u64>,
    /// Bit set of the pending overwrites that can be inserted unobserved before the latest overwrite, indexed
    /// within their group.
    pub free: Vec<u64>,
}

impl Configuration {
    #[inline]
    pub fn has(&self, bit: u32) -> bool {
        self.done[bit as usize / 64] >> (bit % 64) & 1 == 1
    }

    #[inline]
    pub fn set(&mut self, bit: u32) {
        self.done[bit as usize / 64] |= 1 << (bit % 64);
    }

    #[inline]
    pub fn clear(&mut self, bit: u32) {
        self.done[bit as usize / 64] &= !(1 << (bit % 64));
    }
}

/// Number of header words in the record of a visited search state. `done`, `free` and `hole` follow.
const HEAD: usize = 3;
/// Sentinel that encodes `outer: None` in the record of a visited search state. No object state has this
/// value.
const NO_OUTER: u64 = (1 << 63) + 1;
const EMPTY: u32 = u32::MAX;

/// The parent and the step from which a search state was produced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Origin {
    pub parent: u32,
    pub step: super::search::Step,
}

/// The result of inserting a search state into the set of visited states.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Kept {
    /// The new search state's index, or `None` if a stored state makes it redundant.
    pub number: Option<u32>,
    /// Number of stored search states that the new one was compared with.
    pub compared: u32,
}

/// Number of visited search states stored per page. Growing by pages avoids holding two copies during
/// reallocation.
const PAGE_RECORDS: usize = 1 << 14;

/// The set of states that the linearizability search has visited.
pub struct Configurations {
    /// Length in 64-bit words of the bit set of linearized operations, for each [`Group`] of operations.
    words: [usize; 4],
    /// Number of 64-bit words in the hash key of a stored search state, and in its whole record.
    equal: usize,
    length: usize,
    pages: Vec<Vec<u64>>,
    /// For each stored search state, how it was reached, and the next state with the same hash key.
    origins: Vec<Vec<(Origin, u32)>>,
    count: usize,
    /// The hash table. Each slot holds the newest record of a chain.
    table: Vec<u32>,
    chains: usize,
}

impl Configurations {
    /// Creates an empty set of visited states, given the bit-set length in words for each [`Group`] of
    /// operations.
    pub fn new(words: [usize; 4]) -> Configurations {
        let length = HEAD + words.iter().sum::<usize>() + words[Group::Resets as usize] + 1;
        Configurations {
            words,
            equal: HEAD + words[Group::Others as usize],
            length,
            pages: Vec::new(),
            origins: Vec::new(),
            count: 0,
            table: vec![EMPTY; 1 << 8],
            chains: 0,
        }
    }

    /// Returns the initial search state, in which no operation is linearized.
    pub fn first(&self, state: u64) -> Configuration {
        let done = vec![0; self.words.iter().sum()];
        let free = vec![0; self.words[Group::Resets as usize]];
        Configuration { front: 0, hole: 0, owes: false, state, outer: None, done, free }
    }

    /// Returns the memo's memory use in bytes.
    pub fn bytes(&self) -> usize {
        let record = self.length * size_of::<u64>() + size_of::<(Origin, u32)>();
        self.count * record + self.table.len() * size_of::<u32>()
    }

    /// Stores a search state, unless a stored state already allows all its continuations.
    pub fn keep(&mut self, configuration: &Configuration, origin: Origin) -> Kept {
        let head = [
            u64::from(configuration.front) << 1 | u64::from(configuration.owes),
            configuration.state,
            configuration.outer.unwrap_or(NO_OUTER),
        ];
        let others = &configuration.done[..self.equal - HEAD];
        let is_equal = |record: &[u64]| record[..HEAD] == head && record[HEAD..self.equal] == *others;
        let place = self.place(is_equal, hash(head.iter().chain(others)));
        let (first, mut compared) = (self.table[place], 0);
        let mut other = first;
        while other != EMPTY {
            compared += 1;
            if self.dominates(self.record(other), configuration) {
                return Kept { number: None, compared };
            }
            other = self.origins[other as usize / PAGE_RECORDS][other as usize % PAGE_RECORDS].1;
        }
        let number = self.count as u32;
        self.table[place] = number;
        self.count += 1;
        if self.pages.last().is_none_or(|page| page.len() == PAGE_RECORDS * self.length) {
            // Most searches need less than one page.
            let records = if self.pages.is_empty() { 0 } else { PAGE_RECORDS };
            self.pages.push(Vec::with_capacity(records * self.length));
            self.origins.push(Vec::with_capacity(records));
        }
        if let (Some(page), Some(origins)) = (self.pages.last_mut(), self.origins.last_mut()) {
            page.extend_from_slice(&head);
            page.extend_from_slice(&configuration.done);
            page.extend_from_slice(&configuration.free);
            page.push(u64::from(configuration.hole));
            origins.push((origin, first));
        }
        self.chains += usize::from(first == EMPTY);
        if self.chains * 2 > self.table.len() {
            self.grow();
        }
        Kept { number: Some(number), compared }
    }

    /// Returns whether a stored record dominates a configuration, that is, allows every continuation that it
    /// allows.
    fn dominates(&self, record: &[u64], than: &Configuration) -> bool {
        let [others, looks, resets, _] = self.words;
        let done = |from: usize, to: usize| {
            record[HEAD + from..HEAD + to]
                .iter()
                .zip(&than.done[from..to])
                .map(|(theirs, ours)| (*theirs, *ours))
        };
        let (looks, resets) = (others + looks, others + looks + resets);
        let free = &record[HEAD + than.done.len()..];
        record[self.length - 1] >= u64::from(than.hole)
            && done(others, looks).all(|(theirs, ours)| ours & !theirs == 0)
            && done(resets, than.done.len()).all(|(theirs, ours)| theirs & !ours == 0)
            && done(looks, resets)
                .zip(free)
                .all(|((theirs, ours), free)| theirs & !ours == 0 && ours & !theirs & !free == 0)
    }

    /// Returns the hash table slot of the chain with a matching key, or the empty slot where that chain
    /// belongs.
    fn place(&self, is_equal: impl Fn(&[u64]) -> bool, hash: u64) -> usize {
        let mask = self.table.len() - 1;
        let mut place = hash as usize & mask;
        while self.table[place] != EMPTY && !is_equal(self.record(self.table[place])) {
            place = (place + 1) & mask;
        }
        place
    }

    fn grow(&mut self) {
        let larger = vec![EMPTY; self.table.len() * 2];
        let old = std::mem::replace(&mut self.table, larger);
        for number in old.into_iter().filter(|number| *number != EMPTY) {
            let place = self.place(|_| false, hash(self.record(number)[..self.equal].iter()));
            self.table[place] = number;
        }
    }

    #[inline]
    fn record(&self, number: u32) -> &[u64] {
        let number = number as usize;
        &self.pages[number / PAGE_RECORDS][number % PAGE_RECORDS * self.length..][..self.length]
    }

    /// Loads a stored search state into `into`.
    pub fn load(&self, number: u32, into: &mut Configuration) {
        let words = self.record(number);
        into.front = (words[0] >> 1) as u32;
        into.owes = words[0] & 1 == 1;
        into.state = words[1];
        into.outer = (words[2] != NO_OUTER).then_some(words[2]);
        let done = into.done.len();
        into.done.copy_from_slice(&words[HEAD..][..done]);
        into.hole = words[self.length - 1] as u32;
    }

    pub fn origin(&self, number: u32) -> Origin {
        self.origins[number as usize / PAGE_RECORDS][number as usize % PAGE_RECORDS].0
    }
}

fn hash<'a>(words: impl Iterator<Item = &'a u64>) -> u64 {
    words.fold(0, |hash, word| mix(hash ^ word))
}
