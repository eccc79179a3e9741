//! The search for a linearization.
//!
//! The search moves between *configurations*: a set of linearized operations and the resulting state. Wing
//! and Gong try every operation that can come next, and Lowe memoizes configurations so that each is expanded
//! once. The rules below keep the number of configurations small. Each discards an order only if an
//! equivalent one remains, which `crates/check/tests/suite/linearizability.rs` verifies against brute force.
//!
//! - **Reads are linearized as soon as they are valid**, because they rule nothing out.
//! - **Among equivalent operations, the one that completes first is chosen.** The others remain available,
//!   unless only the first would fit into the hole (below).
//! - **Overwrites are delayed.** The *front* is the earliest-completing operation not yet linearized, and a
//!   value is written only when the front needs it. An unobserved write is inserted later, at no cost, just
//!   before the latest overwrite. That position is the *hole*.
//!
//! ```text
//! w1 ├───────┤                        front: w1. It has to be linearized now.
//! w2   ├─────────────┤                front: r2 saw 2. Linearize w2, then r2.
//! r2      ├─────┤
//! w3    ├──────────────┤              front: w3. Nobody saw 3: it goes into the hole before w2, and the state
//! r2'                     ├────┤      is still 2 for r2'.
//!
//! w1  w3  w2  r2  r2'
//! ```
//!
//! A whole sequence can go into the hole: a write, the updates on top of it, and the reads that saw it.
//! During the insertion, the configuration holds both the state inside the hole and the state after it.

use super::agenda::Agenda;
use super::configurations::{Configuration, Configurations, Kept, Origin};
use super::model::{Model, Role, State, UNSEEN};
use super::outlook::Outlook;
use super::timeline::{Interval, Timeline};

/// Resource limits of a linearizability search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// Maximum search steps, which count operations tried and search states compared.
    pub steps: u64,
    /// Maximum memory for visited search states, in bytes.
    pub bytes: usize,
}

/// A transition from one state of the linearizability search to the next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    Start,
    /// Linearizes an operation.
    Take(u32),
    /// Linearizes an overwrite. Operations whose effect nobody observed can later be inserted just before it.
    Reset(u32),
    /// Linearizes an overwrite retroactively, just before the latest overwrite.
    Insert(u32),
    /// Stops inserting operations before the latest overwrite, and restores the state after it.
    Leave,
    /// Linearizes an update just before the latest overwrite, where no read observes its effect.
    Drop(u32),
}

/// How a search ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    /// The search found a linearization.
    Found,
    /// The search proved that no linearization exists.
    Exhausted,
    /// The search reached a limit without an answer.
    GivenUp,
}

/// The result of a search for a linearization.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Found {
    pub end: End,
    /// A valid linearization of all operations, or the longest valid prefix found.
    pub order: Vec<u32>,
    /// The operation that could not be linearized after the prefix in `order`.
    pub stuck: Option<u32>,
    pub steps: u64,
    /// Memory in use when the search ended, in bytes.
    pub bytes: usize,
}

/// Number of comparisons between search states that count as one step towards the search's limit.
const COMPARED_PER_STEP: u32 = 16;

/// Returns how many examined operations count as one search step. Numbers are cheaper to examine than
/// strings.
const fn looked_at_per_step(commutes: bool) -> u64 {
    if commutes { 256 } else { 64 }
}

/// The linearization built by replaying search steps.
struct Order {
    operations: Vec<u32>,
    /// The index of the latest overwrite, before which unobserved operations are inserted.
    hole: usize,
}

impl Order {
    fn put(&mut self, operation: u32, in_hole: bool) {
        if in_hole {
            self.operations.insert(self.hole, operation);
            self.hole += 1;
        } else {
            self.operations.push(operation);
        }
    }
}

struct Search<'a, M> {
    model: &'a mut M,
    timeline: &'a Timeline,
    /// The never-completed operations that change the state but are safe to linearize as soon as they are
    /// valid ([`Role::Settles`]).
    settling: Vec<u32>,
    outlook: Outlook,
    /// For each class of equivalent operations, the last scan for next steps that met any member, and the
    /// last that met a member which cannot be inserted before the latest overwrite.
    met: Vec<[u32; 2]>,
    looks: u32,
    /// Number of operations examined and not yet charged as search steps.
    work: u64,
    /// The linearization under construction; `Some` only while the steps are replayed.
    order: Option<Order>,
}

/// Searches for a linearization of all completed operations, using never-completed ones as needed.
pub fn search<M: Model>(model: &mut M, timeline: &Timeline, limits: Limits) -> Found {
    let kinds = timeline.ended.iter().chain(&timeline.open).map(|operation| model.alike(*operation as usize));
    let met = vec![[0; 2]; kinds.max().map_or(0, |most| most as usize + 1)];
    let settles = |operation: &&u32| model.role(**operation as usize) == Role::Settles;
    let settling = timeline.open.iter().filter(settles).copied().collect();
    let outlook = Outlook::new(model, timeline);
    let mut search = Search { model, timeline, settling, outlook, met, looks: 0, work: 0, order: None };
    search.run(limits)
}

impl<M: Model> Search<'_, M> {
    fn run(&mut self, limits: Limits) -> Found {
        let mut seen = Configurations::new(self.timeline.words);
        let mut now = seen.first(self.model.start());
        let mut next = now.clone();
        self.settle(&mut now);
        let origin = Origin { parent: 0, step: Step::Start };
        let mut agenda = Agenda::new(self.timeline.ended.len() + 1);
        // Numbers can be summed in so many ways that a wrong choice fails late.
        agenda.is_deep = !M::COMMUTES;
        if let Some(number) = seen.keep(&now, origin).number {
            let spent = self.spent(&now);
            agenda.put(now.front, spent, number);
        }
        let (mut best, mut best_reach) = (0, reach(&now));
        let (mut steps, mut tries) = (0, Vec::new());
        let mut end = if self.is_over(&now) { End::Found } else { End::Exhausted };
        'search: while let Some(number) = agenda.next().filter(|_| end == End::Exhausted) {
            seen.load(number, &mut now);
            tries.clear();
            self.tries(&now, &mut tries);
            for step in tries.iter().rev() {
                steps += 1;
                next.clone_from(&now);
                self.take(&mut next, *step);
                if !self.is_viable(&next) {
                    continue;
                }
                self.normalize(&mut next);
                let origin = Origin { parent: number, step: *step };
                let Kept { number, compared } = seen.keep(&next, origin);
                steps +=
                    u64::from(compared / COMPARED_PER_STEP) + self.work / looked_at_per_step(M::COMMUTES);
                self.work %= looked_at_per_step(M::COMMUTES);
                let Some(child) = number else { continue };
                let spent = self.spent(&next);
                agenda.put(next.front, spent, child);
                if reach(&next) > best_reach {
                    (best, best_reach) = (child, reach(&next));
                }
                if self.is_over(&next) {
                    end = End::Found;
                    break 'search;
                }
            }
            agenda.is_deep &= steps < limits.steps / 2;
            let bytes = seen.bytes() + agenda.bytes() + self.model.bytes();
            if steps >= limits.steps || bytes >= limits.bytes {
                end = if agenda.is_empty() { End::Exhausted } else { End::GivenUp };
                break;
            }
        }
        let (order, last) = self.replay(&seen, best);
        let stuck = (end != End::Found).then(|| self.timeline.ended[last.front as usize]);
        Found { end, order, stuck, steps, bytes: seen.bytes() + self.model.bytes() }
    }

    /// Returns a configuration's heuristic cost; the cheapest is expanded first. Writes linearized early
    /// raise the cost, and linearized reads lower it.
    ///
    /// For commuting operations, the cost is each operation's distance from the middle of its interval, where
    /// it most likely took effect. The weights were tuned on histories from
    /// `crates/check/tests/suite/real_object.rs`.
    fn spent(&mut self, at: &Configuration) -> i32 {
        let Timeline { words: [others, looks, resets, _], bit, front, begun, .. } = self.timeline;
        let count = |from: usize, to: usize| {
            at.done[from..to].iter().map(|word| word.count_ones().cast_signed()).sum::<i32>()
        };
        let (seen, open) = (count(*others, others + looks), count(others + looks + resets, at.done.len()));
        if !M::COMMUTES || self.is_over(at) {
            return count(0, *others) + open - seen;
        }
        let under_way = self.timeline.places(at.front);
        let (life, mut spent, mut ended) = (under_way.len() as i32, 0, 0);
        for operation in under_way.map(|place| self.timeline.under_way(place) as usize) {
            let middle = (begun[operation] + front[operation]).div_ceil(2) as i32 - at.front as i32;
            let is_add = !is_look(self.model.role(operation));
            if at.has(bit[operation]) {
                ended += i32::from(is_add);
                spent += 2 * middle.max(0);
            } else {
                spent += (-middle).max(0) * if is_add { 1 } else { 4 };
            }
        }
        spent += (open - ended) * life;
        if at.owes {
            let candidates =
                self.candidates(at, self.limit(at)).into_iter().map(|operation| operation as usize);
            let looks = candidates.filter(|operation| is_look(self.model.role(*operation)));
            let least = looks.map(|look| self.model.distance(at.state, look)).min().unwrap_or(0);
            spent += least as i32 * life;
        }
        spent
    }

    fn is_over(&self, at: &Configuration) -> bool {
        at.front as usize == self.timeline.ended.len()
    }

    /// Replays the steps that lead to a search state. Returns the linearization and that state.
    fn replay(&mut self, seen: &Configurations, last: u32) -> (Vec<u32>, Configuration) {
        let mut steps = Vec::new();
        let mut number = last;
        while seen.origin(number).step != Step::Start {
            steps.push(seen.origin(number).step);
            number = seen.origin(number).parent;
        }
        let mut at = seen.first(self.model.start());
        self.order = Some(Order { operations: Vec::new(), hole: 0 });
        self.settle(&mut at);
        for step in steps.iter().rev() {
            self.take(&mut at, *step);
        }
        let order = self.order.take().map_or_else(Vec::new, |order| order.operations);
        (order, at)
    }

    /// Puts a search state's `hole` and `free` fields in canonical form, so that equivalent states compare
    /// equal.
    fn normalize(&self, at: &mut Configuration) {
        at.free.fill(0);
        if at.hole == 0 || self.is_over(at) {
            return;
        }
        let Timeline { invoked, bit, open, words, .. } = self.timeline;
        let is_here = |at: &Configuration, operation: u32| {
            invoked[operation as usize] < at.hole && !at.has(bit[operation as usize])
        };
        let first_reset = (words[0] + words[1]) as u32 * 64;
        let mut latest = 0;
        for place in self.timeline.places(at.front) {
            let operation = self.timeline.under_way(place);
            if is_here(at, operation) {
                latest = latest.max(invoked[operation as usize] + 1);
                if self.model.role(operation as usize) == Role::Resets {
                    let bit = bit[operation as usize] - first_reset;
                    at.free[bit as usize / 64] |= 1 << (bit % 64);
                }
            }
        }
        if latest > 0 || at.outer.is_some() {
            let asked = open.partition_point(|operation| invoked[*operation as usize] < at.hole);
            let open = open[..asked].iter().rev().find(|operation| is_here(at, **operation));
            latest = latest.max(open.map_or(0, |operation| invoked[*operation as usize] + 1));
        }
        at.hole = latest;
    }

    /// Returns the operations that could be linearized next: in-flight ones in completion order, then
    /// never-completed ones. Of equivalent never-completed operations it takes only the first, and the first
    /// that cannot be inserted before the latest overwrite.
    fn candidates(&mut self, at: &Configuration, limit: u32) -> Vec<u32> {
        let Timeline { invoked, bit, kinds, .. } = self.timeline;
        let is_here =
            |operation: &u32| invoked[*operation as usize] < limit && !at.has(bit[*operation as usize]);
        let ended = self.timeline.places(at.front).map(|place| self.timeline.under_way(place));
        self.work += ended.len() as u64 + kinds.len() as u64;
        let mut candidates: Vec<u32> = ended.filter(is_here).collect();
        for kind in kinds {
            let Some(first) = kind.iter().position(|operation| !at.has(bit[*operation as usize])) else {
                continue;
            };
            self.work += first as u64;
            let outside =
                kind.partition_point(|operation| invoked[*operation as usize] < at.hole).max(first + 1);
            let fits = invoked[kind[first] as usize] < at.hole;
            candidates.extend(kind.get(first).filter(|operation| is_here(operation)));
            if fits && at.outer.is_none() {
                candidates
                    .extend(kind[outside.min(kind.len())..].iter().find(|operation| is_here(operation)));
            }
        }
        candidates
    }

    /// Collects every step worth trying from a search state, most promising first.
    fn tries(&mut self, at: &Configuration, tries: &mut Vec<Step>) {
        let front = self.timeline.ended[at.front as usize];
        let role = self.model.role(front as usize);
        if at.outer.is_some() && !at.owes {
            tries.push(Step::Leave);
        }
        self.changes(at, front, tries);
        if at.outer.is_some() || at.owes {
            return;
        }
        if self.timeline.invoked[front as usize] < at.hole {
            match role {
                Role::Resets => tries.push(Step::Insert(front)),
                Role::Builds => tries.push(Step::Drop(front)),
                _ => {}
            }
            if role != Role::Resets {
                self.resets(at, at.hole, Step::Insert, tries);
            }
        }
        match role {
            Role::Resets => tries.push(Step::Reset(front)),
            _ => self.resets(at, self.timeline.horizon[at.front as usize], Step::Reset, tries),
        }
    }

    /// Adds a step to try for each overwrite that could be linearized next, skipping those with identical
    /// effects.
    fn resets(&mut self, at: &Configuration, limit: u32, step: fn(u32) -> Step, tries: &mut Vec<Step>) {
        self.looks += 1;
        for operation in self.candidates(at, limit) {
            if self.model.role(operation as usize) == Role::Resets && self.is_new(operation) {
                tries.push(step(operation));
            }
        }
    }

    /// Adds a step to try for each update that could be linearized next, skipping those with identical
    /// effects.
    fn changes(&mut self, at: &Configuration, front: u32, tries: &mut Vec<Step>) {
        self.looks += 1;
        let candidates = self.candidates(at, self.limit(at));
        if M::COMMUTES && self.model.role(front as usize) == Role::Builds {
            // An update chosen to satisfy a read must differ from the front. Otherwise that read can wait.
            self.is_new_outside(at, front);
            if !at.owes && self.model.apply(at.state, front as usize).is_some() {
                tries.push(Step::Take(front));
            }
        }
        for operation in &candidates {
            let role = self.model.role(*operation as usize);
            if !matches!(role, Role::Builds | Role::Depends) || !self.is_new_outside(at, *operation) {
                continue;
            }
            let Some(next) = self.model.apply(at.state, *operation as usize) else { continue };
            let is_useful = || {
                next != UNSEEN
                    && (!M::COMMUTES
                        || candidates.iter().any(|look| {
                            is_look(self.model.role(*look as usize))
                                && self.model.leads_to(next, *look as usize)
                        }))
            };
            if !M::COMMUTES && *operation == front || is_useful() {
                tries.push(Step::Take(*operation));
            }
        }
    }

    /// Returns whether the current scan for next steps has not yet met an operation with the same effect as
    /// this one.
    fn is_new(&mut self, operation: u32) -> bool {
        let met = &mut self.met[self.model.alike(operation as usize) as usize][0];
        std::mem::replace(met, self.looks) != self.looks
    }

    /// Returns whether the current scan for next steps has not yet met an update equivalent to this one. An
    /// update that can be inserted before the latest overwrite does not stand in for one that cannot.
    fn is_new_outside(&mut self, at: &Configuration, operation: u32) -> bool {
        let fits = at.outer.is_none() && self.timeline.invoked[operation as usize] < at.hole;
        let [all, outside] = &mut self.met[self.model.alike(operation as usize) as usize];
        let is_new = if fits { *all != self.looks } else { *outside != self.looks };
        *all = self.looks;
        if !fits {
            *outside = self.looks;
        }
        is_new
    }

    /// Returns the exclusive upper bound on the invocation index of operations that can be linearized next.
    fn limit(&self, at: &Configuration) -> u32 {
        if at.outer.is_some() { at.hole } else { self.timeline.horizon[at.front as usize] }
    }

    /// Applies a search step, then linearizes every operation that is safe to linearize at once.
    fn take(&mut self, at: &mut Configuration, step: Step) {
        let (Step::Take(operation)
        | Step::Reset(operation)
        | Step::Insert(operation)
        | Step::Drop(operation)) = step
        else {
            at.state = at.outer.take().unwrap_or(at.state);
            return self.settle(at);
        };
        let is_front = operation == self.timeline.ended[at.front as usize];
        match step {
            Step::Reset(_) => {
                at.owes = !is_front;
                at.hole = self.timeline.horizon[at.front as usize];
                if let Some(order) = &mut self.order {
                    order.hole = order.operations.len();
                }
            }
            Step::Insert(_) => {
                at.owes = !is_front;
                at.outer = Some(at.state);
            }
            _ => {}
        }
        if !matches!(step, Step::Drop(_)) {
            let next = self.model.apply(at.state, operation as usize);
            at.state = next.expect("only what is possible is tried");
        }
        self.record_in_order(operation, at.outer.is_some() || matches!(step, Step::Drop(_)));
        at.set(self.timeline.bit[operation as usize]);
        at.owes |= M::COMMUTES && !is_front;
        self.settle(at);
    }

    fn record_in_order(&mut self, operation: u32, in_hole: bool) {
        if let Some(order) = &mut self.order {
            order.put(operation, in_hole);
        }
    }

    /// Linearizes every operation that is safe to linearize at once, and moves on to the earliest-completing
    /// operation that remains.
    fn settle(&mut self, at: &mut Configuration) {
        self.advance(at);
        while !self.is_over(at) {
            let (front, limit, mut has_changed) = (at.front, self.limit(at), false);
            self.work += (self.timeline.places(front).len() + self.settling.len()) as u64;
            for place in self.timeline.places(front) {
                has_changed |= self.settle_one(at, self.timeline.under_way(place), limit);
            }
            for place in 0..self.settling.len() {
                has_changed |= self.settle_one(at, self.settling[place], limit);
            }
            self.advance(at);
            if at.front == front && !has_changed {
                return;
            }
        }
    }

    /// Linearizes one operation if that is safe to do at once. Returns whether the state changed.
    fn settle_one(&mut self, at: &mut Configuration, operation: u32, limit: u32) -> bool {
        let bit = self.timeline.bit[operation as usize];
        let role = self.model.role(operation as usize);
        if !matches!(role, Role::Looks | Role::Settles)
            || self.timeline.invoked[operation as usize] >= limit
            || at.has(bit)
        {
            return false;
        }
        let Some(next) = self.model.apply(at.state, operation as usize) else { return false };
        at.set(bit);
        self.record_in_order(operation, at.outer.is_some());
        let has_changed = next != at.state;
        at.state = next;
        at.owes &= !M::COMMUTES;
        has_changed
    }

    fn advance(&self, at: &mut Configuration) {
        while let Some(front) = self.timeline.ended.get(at.front as usize)
            && at.has(self.timeline.bit[*front as usize])
        {
            at.clear(self.timeline.bit[*front as usize]);
            at.front += 1;
            at.owes = false;
        }
    }

    /// Returns whether a search state can still succeed: its pending reads remain possible, and so does any
    /// operation that must precede the next overwrite.
    fn is_viable(&mut self, at: &Configuration) -> bool {
        if !self.outlook.is_open(self.model, self.timeline, at, &mut self.work) {
            return false;
        }
        if !at.owes || M::COMMUTES {
            return true;
        }
        let limit = self.limit(at);
        self.candidates(at, limit).into_iter().any(|operation| {
            matches!(self.model.role(operation as usize), Role::Builds | Role::Depends)
                && self.model.apply(at.state, operation as usize).is_some_and(|next| next != UNSEEN)
        })
    }
}

fn is_look(role: Role) -> bool {
    matches!(role, Role::Looks | Role::Settles)
}

/// Returns a search state's progress: the completion index of its first unlinearized operation, then the
/// number of other linearized operations.
fn reach(at: &Configuration) -> (u32, u32) {
    (at.front, at.done.iter().map(|word| word.count_ones()).sum())
}

/// Returns whether `order` is a valid linearization: each operation is legal in its turn, and real-time order
/// is respected.
pub fn holds<M: Model>(model: &mut M, intervals: &[Interval], order: &[u32]) -> bool {
    let mut state: State = model.start();
    is_in_time(intervals, order)
        && order.iter().all(|operation| {
            let next = model.apply(state, *operation as usize);
            state = next.unwrap_or(state);
            next.is_some()
        })
}

/// Returns whether `order` respects real time: no operation precedes one that completed before it was
/// invoked.
pub fn is_in_time(intervals: &[Interval], order: &[u32]) -> bool {
    let mut latest = 0;
    order.iter().all(|operation| {
        let interval = intervals[*operation as usize];
        latest = latest.max(interval.invoked);
        interval.returned.is_none_or(|returned| latest <= returned)
    })
}
