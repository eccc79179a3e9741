//! The search for an order in which the operations can have taken place.
//!
//! It goes from configuration to configuration: what is done, and the state that this left. Wing and Gong try
//! every operation that can come next; Lowe keeps the configurations that were tried, so that each is tried
//! once. What follows keeps their number small. None of it loses an order without leaving another one that is
//! as good, which `crates/check/tests/suite/linearizability.rs` holds against trying everything.
//!
//! - **What only looks** takes place as soon as it fits: it hinders nothing.
//! - **Of operations that do the same**, the one that ended first is taken: the others can still take its
//!   place, unless only that one could go into the hole (below).
//! - **Nothing is reset before it has to be.** The *front* is the operation not yet done that ended first.
//!   Only for its sake is a value written; what is written without being seen is put in later, for free,
//!   right before a write that is there already: the *hole*.
//!
//! ```text
//! w1 ├───────┤                        front: w1. It takes place, for it has to.
//! w2   ├─────────────┤                front: r2 saw 2. w2 takes place, then r2.
//! r2      ├─────┤
//! w3    ├──────────────┤              front: w3. Nobody saw 3: it goes into the hole before w2, and the state
//! r2'                     ├────┤      is still 2 for r2'.
//!
//! w1  w3  w2  r2  r2'
//! ```
//!
//! A whole stretch can go into the hole: a write, what builds upon it, and who saw it. While it is put in,
//! its state stands in the configuration beside the one that is left after the hole.

use super::agenda::Agenda;
use super::configurations::{Configuration, Configurations, Kept, Origin};
use super::model::{Model, Role, State, UNSEEN};
use super::outlook::Outlook;
use super::timeline::{Interval, Timeline};

/// How far a search may go.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// Operations that are tried, and configurations that are compared.
    pub steps: u64,
    /// Memory for the configurations.
    pub bytes: usize,
}

/// What leads from one configuration to the next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    Start,
    /// An operation takes place.
    Take(u32),
    /// An operation resets the state, and opens a hole before itself.
    Reset(u32),
    /// An operation resets the state within the hole.
    Insert(u32),
    /// The hole is closed.
    Leave,
    /// An operation goes into the hole where nobody sees what it does.
    Drop(u32),
}

/// How a search ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    /// There is an order.
    Found,
    /// There is none.
    Exhausted,
    /// Nobody knows: a limit was reached.
    GivenUp,
}

/// What a search found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Found {
    pub end: End,
    /// Operations in an order in which they can have taken place: all, or as many as could be put in order.
    pub order: Vec<u32>,
    /// What could not be placed after these.
    pub stuck: Option<u32>,
    pub steps: u64,
    /// Memory at the end.
    pub bytes: usize,
}

/// Configurations that are compared in the time of one try.
const COMPARED_PER_STEP: u32 = 16;

/// Operations that are looked at in this time; numbers are looked at sooner than texts.
const fn looked_at_per_step(commutes: bool) -> u64 {
    if commutes { 256 } else { 64 }
}

/// The order that steps come to.
struct Order {
    operations: Vec<u32>,
    /// Where the latest reset stands.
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
    /// Those that settle among the open ones.
    settling: Vec<u32>,
    outlook: Outlook,
    /// By what operations do: the latest look through the candidates that met one, and one that can't go into
    /// the hole.
    met: Vec<[u32; 2]>,
    looks: u32,
    /// Operations that were looked at.
    work: u64,
    /// Kept only while steps are taken again, to tell it.
    order: Option<Order>,
}

/// Looks for an order of all operations that ended, with as many of the open ones as it takes.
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
        // Numbers can be added up in so many ways that a wrong turn shows late.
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
                if !self.can_go_on(&next) {
                    continue;
                }
                self.tidy(&mut next);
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

    /// How unlikely a configuration is to lead to the end; the least is tried first. What was taken early can't
    /// be of use later, and what was seen need not be seen any more.
    ///
    /// Where operations commute, what counts is how far each is from the middle of its time: there it most likely
    /// took place. The weights were found by trying, on histories of `crates/check/tests/suite/real_object.rs`.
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

    /// The steps from the start to a configuration, once more, with the order that they come to.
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

    /// Says in one way what can still go into the hole.
    fn tidy(&self, at: &mut Configuration) {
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

    /// Operations that are under way and could come next, the first to end first, then open ones: of each kind
    /// the first, and the first that can't go into the hole.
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

    /// Every step worth trying from a configuration, the most promising first.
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

    /// Whatever resets, one of each kind.
    fn resets(&mut self, at: &Configuration, limit: u32, step: fn(u32) -> Step, tries: &mut Vec<Step>) {
        self.looks += 1;
        for operation in self.candidates(at, limit) {
            if self.model.role(operation as usize) == Role::Resets && self.is_new(operation) {
                tries.push(step(operation));
            }
        }
    }

    /// Whatever builds upon the state, one of each kind.
    fn changes(&mut self, at: &Configuration, front: u32, tries: &mut Vec<Step>) {
        self.looks += 1;
        let candidates = self.candidates(at, self.limit(at));
        if M::COMMUTES && self.model.role(front as usize) == Role::Builds {
            // What comes for the sake of a look is something else than the front, or that look can come later.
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

    /// Whether an operation does what none did that was met in this look through the candidates.
    fn is_new(&mut self, operation: u32) -> bool {
        let met = &mut self.met[self.model.alike(operation as usize) as usize][0];
        std::mem::replace(met, self.looks) != self.looks
    }

    /// The same for what builds upon the state: one that could also go into the hole is no match for one that
    /// can't.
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

    /// What can come next was asked for before so many others.
    fn limit(&self, at: &Configuration) -> u32 {
        if at.outer.is_some() { at.hole } else { self.timeline.horizon[at.front as usize] }
    }

    /// Takes a step, and whatever may as well take place right after it.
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
        self.tell(operation, at.outer.is_some() || matches!(step, Step::Drop(_)));
        at.set(self.timeline.bit[operation as usize]);
        at.owes |= M::COMMUTES && !is_front;
        self.settle(at);
    }

    fn tell(&mut self, operation: u32, in_hole: bool) {
        if let Some(order) = &mut self.order {
            order.put(operation, in_hole);
        }
    }

    /// Lets everything take place that may as well, and moves the front on.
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

    /// Returns whether the state has changed.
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
        self.tell(operation, at.outer.is_some());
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

    /// Whether nobody has missed what they saw, and a configuration that still has to do its front can.
    fn can_go_on(&mut self, at: &Configuration) -> bool {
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

/// How much is done: first of what ended early.
fn reach(at: &Configuration) -> (u32, u32) {
    (at.front, at.done.iter().map(|word| word.count_ones()).sum())
}

/// Whether an order is one in which operations can have taken place: each possible when it comes, none before
/// one that had ended before it was asked for.
pub fn holds<M: Model>(model: &mut M, intervals: &[Interval], order: &[u32]) -> bool {
    let mut state: State = model.start();
    is_in_time(intervals, order)
        && order.iter().all(|operation| {
            let next = model.apply(state, *operation as usize);
            state = next.unwrap_or(state);
            next.is_some()
        })
}

/// Whether no operation comes before one that had ended before it was asked for.
pub fn is_in_time(intervals: &[Interval], order: &[u32]) -> bool {
    let mut latest = 0;
    order.iter().all(|operation| {
        let interval = intervals[*operation as usize];
        latest = latest.max(interval.invoked);
        interval.returned.is_none_or(|returned| latest <= returned)
    })
}
