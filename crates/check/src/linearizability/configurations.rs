//! Every configuration that a search has seen: Lowe's memo.
//!
//! A configuration is not worth trying if one was tried from which everything is possible that is possible
//! from it. That is the same one, and also one with the same state that
//!
//! - has done more of what only looks, for that has to be done anyway,
//! - has taken fewer of the open operations, for those can still come,
//! - has taken fewer of those that reset, if they can still go into the hole where nobody sees them,
//! - has a hole into which more can go.
//!
//! A table with open addressing over records of equal length that stand one after the other. What has to be
//! equal is compared in full, the hash only says where to look; records that are equal so far are chained.
//! The hash is the same everywhere, so that a search takes the same steps on every platform.

use super::timeline::Group;
use faultline_engine::random::mix;

/// Where a search has got to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Configuration {
    /// Everything that ended before is done.
    pub front: u32,
    /// The latest reset took place when so many operations had been asked for; 0: there was none.
    pub hole: u32,
    /// The front has to be done before anything else is reset.
    pub owes: bool,
    pub state: u64,
    /// While something is put in before the latest reset: the state that is left for it.
    pub outer: Option<u64>,
    /// What is done of the rest, by [`Timeline::bit`](super::timeline::Timeline::bit).
    pub done: Vec<u64>,
    /// Of those that reset and are not done: which can go into the hole, by their bits within their group.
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

/// Words of a record before those of `done`; then `free` and `hole` follow.
const HEAD: usize = 3;
/// No state is this.
const NO_OUTER: u64 = (1 << 63) + 1;
const EMPTY: u32 = u32::MAX;

/// How a configuration came from another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Origin {
    pub parent: u32,
    pub step: super::search::Step,
}

/// What came of an attempt to keep a configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Kept {
    /// Its number; none if another one is as good.
    pub number: Option<u32>,
    /// Configurations that it was compared with.
    pub compared: u32,
}

/// Records in a page: memory grows by pages, so that it is never needed twice at once.
const PAGE_RECORDS: usize = 1 << 14;

/// The memo.
pub struct Configurations {
    /// Words of a set by group.
    words: [usize; 4],
    /// Words that have to be equal, and words of a record.
    equal: usize,
    length: usize,
    pages: Vec<Vec<u64>>,
    /// With the next record that is equal so far.
    origins: Vec<Vec<(Origin, u32)>>,
    count: usize,
    /// The latest record of each chain.
    table: Vec<u32>,
    chains: usize,
}

impl Configurations {
    /// For sets of so many words by group.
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

    /// Nothing is done yet.
    pub fn first(&self, state: u64) -> Configuration {
        let done = vec![0; self.words.iter().sum()];
        let free = vec![0; self.words[Group::Resets as usize]];
        Configuration { front: 0, hole: 0, owes: false, state, outer: None, done, free }
    }

    /// Bytes that are taken.
    pub fn bytes(&self) -> usize {
        let record = self.length * size_of::<u64>() + size_of::<(Origin, u32)>();
        self.count * record + self.table.len() * size_of::<u32>()
    }

    /// Keeps a configuration, unless one is there that is as good.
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
            if self.is_as_good(self.record(other), configuration) {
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

    /// Whether everything is possible from a record that is possible from a configuration.
    fn is_as_good(&self, record: &[u64], than: &Configuration) -> bool {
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

    /// Where the chain of equal records is, or would be.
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

    /// Writes a configuration over another one.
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
