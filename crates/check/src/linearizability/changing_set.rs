//! Linearizability of a set that supports add, remove and whole-set reads.
//!
//! Elements are independent (P-compositionality; Horn and Kroening 2015), and only reads tie them together.
//! So the search is only over the order of reads. Given that order, each [`element`](super::element) tracks
//! its own possible states, and a read can come next if every element can be in the state that the read saw.
//!
//! ```text
//! add 1 ├──────────────┤
//! add 2    ├──────────────┤          {1} came before {2 1}, and {} before both: then each element fits.
//! reads      {2 1} ├────┤  {1} ├──┤  {1} after {2 1}: 2 can't be out again, for nobody removes it.
//!            {} ├────┤
//! ```
//!
//! A read is linearized at its response, or earlier if another read must follow it or a completing write
//! would contradict it.

use super::agenda::Agenda;
use super::element::{Possibility, Put, Writers};
use super::growing_set::Elements;
use super::search::{End, Found, Limits, is_in_time};
use super::timeline::{Group, Interval, NEVER, Timeline};
use crate::calls::{Call, Function, Outcome};
use faultline_engine::PagedVec;
use faultline_engine::paged::PAGE_ENTRIES;
use faultline_engine::random::mix;
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// Number of bit-set word comparisons that count as one search step.
const LOOKED_AT_PER_STEP: u64 = 5;

/// A step of the linearizability search, as (completion index, call): a read is linearized, or a write
/// completes.
type Event = (u32, u32);

/// One state of the search for a linearization of set operations.
#[derive(Clone)]
struct Configuration {
    front: u32,
    /// Bit set of the in-flight reads that are already linearized.
    read: Vec<u64>,
    /// For each set element, its possible states, as an index into [`Search::known`].
    elements: PagedVec<u32>,
    /// Two bit sets: the elements that may be absent, and the elements that may be present.
    may_be: [Vec<u64>; 2],
    hash: u64,
    /// Heuristic cost of the calls that were linearized early.
    spent: i32,
}

/// A stored search state, with its parent and the steps that led to it.
struct Kept {
    configuration: Configuration,
    parent: usize,
    events: Vec<Event>,
}

struct Search<'a> {
    writers: Writers<'a>,
    /// For each read call, the set that it returned, with one bit per element.
    content: Vec<Option<Vec<u64>>>,
    known: Vec<Vec<Possibility>>,
    numbers: BTreeMap<Vec<Possibility>, u32>,
    kept: Vec<Kept>,
    /// The visited search states, keyed by the completion index that they reached and by their hash.
    seen: BTreeMap<(u32, u64), Vec<u32>>,
    bytes: usize,
    steps: u64,
}

/// Searches for a linearization of a set's history.
pub fn find(calls: &[&Call], elements: &Elements, intervals: &[Interval], limits: Limits) -> Found {
    let given_up = Found { end: End::GivenUp, order: Vec::new(), stuck: None, steps: 0, bytes: 0 };
    let is_read = |call: &Call| call.function == Function::Read;
    let matters = |place: &u32| match calls[*place as usize].outcome {
        Outcome::Ok => true,
        Outcome::Unknown => !is_read(calls[*place as usize]),
        _ => false,
    };
    let operations: Vec<u32> = (0..calls.len() as u32).filter(matters).collect();
    let group = |place: u32| if is_read(calls[place as usize]) { Group::Looks } else { Group::Others };
    let Some(timeline) = Timeline::new(intervals, &operations, group, |_| 0) else { return given_up };
    let words = elements.count.div_ceil(64);
    let reads = operations.iter().filter(|place| is_read(calls[**place as usize])).count();
    if reads.saturating_mul(words * size_of::<u64>()) > limits.bytes / 2 {
        return given_up;
    }
    let writes = calls.iter().zip(&elements.of).map(|(call, element)| match call.function {
        Function::Add => Some((*element, true)),
        Function::Remove => Some((*element, false)),
        _ => None,
    });
    let mut content = vec![None; calls.len()];
    for place in operations.iter().map(|place| *place as usize).filter(|place| is_read(calls[*place])) {
        let mut bits = vec![0; words];
        elements.read[place].iter().for_each(|element| bits[*element as usize / 64] |= 1 << (element % 64));
        content[place] = Some(bits);
    }
    let start = vec![Possibility::default()];
    let mut search = Search {
        writers: Writers::new(&timeline, writes.collect(), elements.count),
        content,
        known: vec![start.clone()],
        numbers: BTreeMap::from([(start, 0)]),
        kept: Vec::new(),
        seen: BTreeMap::new(),
        bytes: reads * words * size_of::<u64>(),
        steps: 0,
    };
    let found = search.run(elements.count, limits);
    assert!(holds(&search, intervals, &found.order), "an order that was found does not hold");
    found
}

/// Returns whether `order` is a valid linearization of the set's calls.
fn holds(search: &Search, intervals: &[Interval], order: &[u32]) -> bool {
    let mut set = vec![0; search.content.iter().flatten().map(Vec::len).max().unwrap_or(0)];
    is_in_time(intervals, order)
        && order.iter().all(|call| {
            match (search.writers.writes[*call as usize], &search.content[*call as usize]) {
                (Some((element, adds)), _) => {
                    if let Some(word) = set.get_mut(element as usize / 64) {
                        *word = *word & !(1 << (element % 64)) | u64::from(adds) << (element % 64);
                    }
                    true
                }
                (_, content) => content.as_ref() == Some(&set),
            }
        })
}

impl Search<'_> {
    fn run(&mut self, elements: usize, limits: Limits) -> Found {
        let (timeline, words) = (self.writers.timeline, elements.div_ceil(64));
        let mut start = Configuration {
            front: 0,
            read: vec![0; timeline.words.iter().sum()],
            elements: PagedVec::filled(0, elements),
            may_be: [vec![u64::MAX; words], vec![0; words]],
            hash: 0,
            spent: 0,
        };
        let mut events = Vec::new();
        self.settle(&mut start, &mut events);
        let mut agenda = Agenda::new(timeline.ended.len() + 1);
        let (mut best, mut end) = (0, End::Exhausted);
        self.keep(start, 0, events, &mut agenda);
        if self.is_over(0) {
            end = End::Found;
        }
        'search: while let Some(number) = agenda.next().filter(|_| end == End::Exhausted) {
            let at = self.kept[number as usize].configuration.clone();
            let tries = self.tries(&at);
            let looked_at = tries.len() * (self.words() + 4);
            let mut all = Vec::new();
            for event in tries {
                self.steps += 1 + looked_at as u64 / LOOKED_AT_PER_STEP;
                let (mut next, mut events) = (at.clone(), vec![event]);
                if self.take(&mut next, event) {
                    self.settle(&mut next, &mut events);
                    if self.is_viable(&next) {
                        all.push((next, events));
                    }
                }
            }
            // Sort the cheapest last, because the newest configuration is expanded first.
            all.sort_by_key(|(next, _)| Reverse(next.spent));
            for (next, events) in all {
                let Some(child) = self.keep(next, number as usize, events, &mut agenda) else { continue };
                if self.kept[child].configuration.front > self.kept[best].configuration.front {
                    best = child;
                }
                if self.is_over(child) {
                    end = End::Found;
                    break 'search;
                }
            }
            agenda.is_deep &= self.steps < limits.steps / 2;
            if self.steps >= limits.steps || self.bytes + agenda.bytes() >= limits.bytes {
                end = if agenda.is_empty() { End::Exhausted } else { End::GivenUp };
                break;
            }
        }
        let front = self.kept[best].configuration.front as usize;
        let stuck = (end != End::Found).then(|| timeline.ended[front]);
        Found { end, order: self.order(best), stuck, steps: self.steps, bytes: self.bytes }
    }

    /// Returns the number of 64-bit words in a bit set of elements.
    fn words(&self) -> usize {
        self.kept[0].configuration.may_be[0].len()
    }

    fn is_over(&self, number: usize) -> bool {
        self.kept[number].configuration.front as usize == self.writers.timeline.ended.len()
    }

    /// Returns the in-flight reads that are not yet linearized.
    fn reads(&self, at: &Configuration) -> Vec<u32> {
        let timeline = self.writers.timeline;
        let under_way = timeline.places(at.front).map(|place| timeline.under_way(place));
        under_way.filter(|call| self.content[*call as usize].is_some() && !self.is_done(at, *call)).collect()
    }

    fn is_done(&self, at: &Configuration, read: u32) -> bool {
        let bit = self.writers.timeline.bit[read as usize];
        at.read[bit as usize / 64] >> (bit % 64) & 1 == 1
    }

    /// Returns the candidate next events: the write that completes first, or any in-flight read.
    fn tries(&self, at: &Configuration) -> Vec<Event> {
        let front = self.writers.timeline.ended[at.front as usize];
        let mut tries: Vec<Event> = self.reads(at).into_iter().map(|read| (at.front, read)).collect();
        if self.content[front as usize].is_none() {
            tries.insert(0, (at.front, front));
        }
        tries
    }

    /// Applies a read or a write completion to a search state. Returns `false` if that is impossible.
    fn take(&mut self, at: &mut Configuration, (front, call): Event) -> bool {
        if let Some((element, _)) = self.writers.writes[call as usize] {
            let old = &self.known[at.elements.get(element as usize).map_or(0, |known| *known as usize)];
            let next = self.writers.end(front, old);
            self.put(at, element, next.into_iter().map(|next| next.possibility).collect());
            at.front += 1;
            return true;
        }
        let Some(content) = self.content[call as usize].take() else { return false };
        let is_possible = self.see(at, &content);
        self.content[call as usize] = Some(content);
        let bit = self.writers.timeline.bit[call as usize];
        at.read[bit as usize / 64] |= 1 << (bit % 64);
        is_possible
    }

    /// Constrains every element to the state that a read returned. Returns `false` if that is impossible.
    fn see(&mut self, at: &mut Configuration, content: &[u64]) -> bool {
        for (word, seen) in content.iter().enumerate() {
            // The elements that might differ from the read.
            let mut open = seen & at.may_be[0][word] | !seen & at.may_be[1][word];
            while open != 0 {
                let element = word as u32 * 64 + open.trailing_zeros();
                open &= open - 1;
                let is_in = seen >> (element % 64) & 1 == 1;
                let old = &self.known[at.elements.get(element as usize).map_or(0, |known| *known as usize)];
                let next = self.writers.see(at.front, element, is_in, old);
                if next.is_empty() {
                    return false;
                }
                at.spent += next.iter().map(|next| self.cost(next.put)).min().unwrap_or(0);
                self.put(at, element, next.into_iter().map(|next| next.possibility).collect());
            }
        }
        true
    }

    /// Returns the heuristic cost of linearizing a call early. A call that never completes costs more,
    /// because it could be useful until the end.
    fn cost(&self, put: Put) -> i32 {
        match put {
            Put::Now(call) if self.writers.timeline.front[call as usize] == NEVER => 4,
            Put::Now(_) => 1,
            _ => 0,
        }
    }

    fn put(&mut self, at: &mut Configuration, element: u32, possibilities: Vec<Possibility>) {
        for (is_in, may_be) in at.may_be.iter_mut().enumerate() {
            let may = possibilities.iter().any(|possibility| usize::from(possibility.is_in) == is_in);
            let word = &mut may_be[element as usize / 64];
            *word = *word & !(1 << (element % 64)) | u64::from(may) << (element % 64);
        }
        let number = match self.numbers.get(&possibilities) {
            Some(number) => *number,
            None => {
                let number = self.known.len() as u32;
                self.bytes += 150 * possibilities.len();
                self.numbers.insert(possibilities.clone(), number);
                self.known.push(possibilities);
                number
            }
        };
        if let Some(known) = at.elements.get_mut(element as usize) {
            let hash = |number: u32| mix(u64::from(element) << 32 | u64::from(number));
            at.hash ^= hash(*known) ^ hash(number);
            *known = number;
        }
    }

    /// Returns whether a read matches every possible state of the set, so that linearizing it rules nothing
    /// out.
    fn fits(&self, at: &Configuration, read: u32) -> bool {
        self.content[read as usize].as_ref().is_some_and(|content| {
            let may_be = at.may_be[0].iter().zip(&at.may_be[1]);
            content.iter().zip(may_be).all(|(seen, (out, is_in))| seen & out | !seen & is_in == 0)
        })
    }

    /// Applies all search steps that are safe to take at once, because they cannot rule out any
    /// linearization.
    fn settle(&mut self, at: &mut Configuration, events: &mut Vec<Event>) {
        while let Some(front) = self.writers.timeline.ended.get(at.front as usize).copied() {
            if self.content[front as usize].is_some() && self.is_done(at, front) {
                let bit = self.writers.timeline.bit[front as usize];
                at.read[bit as usize / 64] &= !(1 << (bit % 64));
                at.front += 1;
                continue;
            }
            let reads = self.reads(at);
            if let Some(read) = reads.iter().find(|read| self.fits(at, **read)) {
                events.push((at.front, *read));
                let bit = self.writers.timeline.bit[*read as usize];
                at.read[bit as usize / 64] |= 1 << (bit % 64);
                continue;
            }
            // A write conflicts only with reads that saw the element in the opposite state.
            let Some((element, adds)) = self.writers.writes[front as usize] else { return };
            if reads.iter().any(|read| self.saw(*read, element) != adds) {
                return;
            }
            let event = (at.front, front);
            events.push(event);
            self.take(at, event);
        }
    }

    fn saw(&self, read: u32, element: u32) -> bool {
        let content = self.content[read as usize].as_ref();
        content.is_some_and(|content| content[element as usize / 64] >> (element % 64) & 1 == 1)
    }

    /// Returns whether every in-flight read can still be linearized, judging each element separately.
    fn is_viable(&self, at: &Configuration) -> bool {
        if at.front as usize == self.writers.timeline.ended.len() {
            return true;
        }
        self.reads(at).into_iter().all(|read| {
            let Some(content) = &self.content[read as usize] else { return true };
            let front = self.writers.timeline.front[read as usize];
            content.iter().enumerate().all(|(word, seen)| {
                let mut wrong = seen & !at.may_be[1][word] | !seen & !at.may_be[0][word];
                while wrong != 0 {
                    let element = word as u32 * 64 + wrong.trailing_zeros();
                    wrong &= wrong - 1;
                    let Some(known) = at.elements.get(element as usize) else { continue };
                    let is_in = seen >> (element % 64) & 1 == 1;
                    let possibilities = &self.known[*known as usize];
                    if !self.writers.may_be(at.front, element, is_in, possibilities, front) {
                        return false;
                    }
                }
                true
            })
        })
    }

    /// Stores a search state and returns its index, unless a stored state already allows all its
    /// continuations.
    fn keep(
        &mut self,
        configuration: Configuration,
        parent: usize,
        events: Vec<Event>,
        agenda: &mut Agenda,
    ) -> Option<usize> {
        let Configuration { front, hash, .. } = configuration;
        let others = self.seen.entry((front, hash)).or_default();
        let dominates = |other: &u32| {
            let other = &self.kept[*other as usize].configuration;
            other.read.iter().zip(&configuration.read).all(|(theirs, ours)| ours & !theirs == 0)
                && other.elements.iter().eq(configuration.elements.iter())
        };
        if others.iter().any(dominates) {
            return None;
        }
        let number = self.kept.len();
        others.push(number as u32);
        agenda.put(front, configuration.spent, number as u32);
        // Each configuration writes about two pages.
        let page = 2 * size_of::<u32>() * configuration.elements.len().min(PAGE_ENTRIES);
        let pages = configuration.elements.page_count() * size_of::<usize>() + page;
        self.bytes += 600 + pages + configuration.may_be[0].len() * 16 + events.len() * size_of::<Event>();
        self.kept.push(Kept { configuration, parent, events });
        Some(number)
    }

    /// Returns the linearization order that leads to a stored search state.
    fn order(&self, mut number: usize) -> Vec<u32> {
        let mut events = Vec::new();
        loop {
            let kept = &self.kept[number];
            events.extend(kept.events.iter().rev());
            if number == 0 {
                break;
            }
            number = kept.parent;
        }
        events.reverse();
        let count = self.kept[0].configuration.elements.len();
        // Calls sorted by event position: an event's writes first, then its read.
        let mut placed: Vec<(usize, u32, usize, u32)> = Vec::new();
        for element in 0..count as u32 {
            self.place(element, &events, &mut placed);
        }
        let reads = events.iter().enumerate().filter(|(_, (_, call))| self.content[*call as usize].is_some());
        placed.extend(reads.map(|(at, (_, call))| (at, u32::MAX, 0, *call)));
        placed.sort_unstable();
        placed.into_iter().map(|(.., call)| call).collect()
    }

    /// Finds the linearization points of one element's calls, by replaying its possible states and tracing
    /// them back.
    fn place(&self, element: u32, events: &[Event], placed: &mut Vec<(usize, u32, usize, u32)>) {
        let mut now = vec![Possibility::default()];
        let mut history = Vec::new();
        for (at, (front, call)) in events.iter().enumerate() {
            let next = match self.writers.writes[*call as usize] {
                Some((other, _)) if other == element => self.writers.end(*front, &now),
                Some(_) => continue,
                None => {
                    let is_in = self.saw(*call, element);
                    if now.iter().all(|possibility| possibility.is_in == is_in) {
                        continue;
                    }
                    self.writers.see(*front, element, is_in, &now)
                }
            };
            now = next.iter().map(|next| next.possibility.clone()).collect();
            history.push((at, next));
        }
        let (mut from, mut puts) = (0, Vec::new());
        for (at, next) in history.iter().rev() {
            puts.push((*at, next[from].put));
            from = next[from].from;
        }
        let mut order: Vec<(usize, u32)> = Vec::new();
        let mut hole = 0;
        for (at, put) in puts.into_iter().rev() {
            match put {
                Put::Nowhere => {}
                Put::Now(call) => {
                    hole = order.len();
                    order.push((at, call));
                }
                Put::IntoHole(call) => {
                    order.insert(hole, (order[hole].0, call));
                    hole += 1;
                }
            }
        }
        placed.extend(order.into_iter().enumerate().map(|(place, (at, call))| (at, element, place, call)));
    }
}
