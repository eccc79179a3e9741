//! One element of a set: it is in or out, and whoever adds or removes it writes that.
//!
//! Only reads of the whole set look at it. Whatever comes between two reads is decided as late as it can be:
//!
//! - A read finds the element as it is, or a call that is under way has changed it just before: the one that
//!   ends first, for the others can still take its place.
//! - A call that ends without having been needed changes the element now, or it took place where nobody saw
//!   it: right before the latest write, if it had been asked for by then (the *hole*).
//!
//! ```text
//! add    ├────────────┤                  hole: up to the end of the add
//! remove     ├──────────────────┤        it ends: the element is out now; or it was removed before it was
//! read                            ├──┤   added, and is in. The read will say which.
//! ```
//!
//! So there are few possibilities at any time, and they do not depend on those of other elements.

use super::timeline::Timeline;

/// How an element may be.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Possibility {
    pub is_in: bool,
    /// Of the calls that write the opposite, those can have come unseen that were asked for before so many
    /// others.
    hole: u32,
    /// Calls without an answer that took place: removals, additions.
    open: [u32; 2],
    /// Calls that took place and are still to end.
    taken: Vec<u32>,
}

/// Where a call was put.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Put {
    /// It had been put before, or nothing was.
    Nowhere,
    Now(u32),
    /// Right before the latest write.
    IntoHole(u32),
}

/// What becomes of a possibility.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Next {
    pub possibility: Possibility,
    /// The place of the possibility that it comes from.
    pub from: usize,
    pub put: Put,
}

/// Who writes each element.
pub struct Writers<'a> {
    pub timeline: &'a Timeline,
    /// By call: its element, and whether it adds it; none if it is a read.
    pub writes: Vec<Option<(u32, bool)>>,
    /// By element, removals and additions: fronts of those that end, ascending.
    ended: Vec<[Vec<u32>; 2]>,
    /// And of those that do not: when they were asked for.
    open: Vec<[Vec<u32>; 2]>,
}

impl<'a> Writers<'a> {
    pub fn new(timeline: &'a Timeline, writes: Vec<Option<(u32, bool)>>, elements: usize) -> Writers<'a> {
        let mut ended = vec![[Vec::new(), Vec::new()]; elements];
        let mut open = ended.clone();
        for (front, call) in timeline.ended.iter().enumerate() {
            if let Some((element, adds)) = writes[*call as usize] {
                ended[element as usize][usize::from(adds)].push(front as u32);
            }
        }
        for call in &timeline.open {
            if let Some((element, adds)) = writes[*call as usize] {
                open[element as usize][usize::from(adds)].push(timeline.invoked[*call as usize]);
            }
        }
        Writers { timeline, writes, ended, open }
    }

    /// The call of a front ends: what becomes of its element.
    pub fn end(&self, front: u32, possibilities: &[Possibility]) -> Vec<Next> {
        let call = self.timeline.ended[front as usize];
        let Some((element, adds)) = self.writes[call as usize] else { return Vec::new() };
        let mut all = Vec::new();
        for (from, old) in possibilities.iter().enumerate() {
            let mut possibility = old.clone();
            if let Ok(place) = old.taken.binary_search(&call) {
                possibility.taken.remove(place);
                all.push(Next { possibility, from, put: Put::Nowhere });
                continue;
            }
            if adds != old.is_in && self.timeline.invoked[call as usize] < old.hole {
                all.push(Next { possibility: old.clone(), from, put: Put::IntoHole(call) });
            }
            (possibility.is_in, possibility.hole) = (adds, self.timeline.horizon[front as usize]);
            all.push(Next { possibility, from, put: Put::Now(call) });
        }
        self.tidy(element, front, true, all)
    }

    /// A read takes place before the call of a front ends, and finds the element in or out.
    pub fn see(&self, front: u32, element: u32, is_in: bool, possibilities: &[Possibility]) -> Vec<Next> {
        let mut all = Vec::new();
        for (from, old) in possibilities.iter().enumerate() {
            if old.is_in == is_in {
                all.push(Next { possibility: old.clone(), from, put: Put::Nowhere });
                continue;
            }
            let mut possibility = old.clone();
            (possibility.is_in, possibility.hole) = (is_in, self.timeline.horizon[front as usize]);
            let under_way = self.under_way(front, element, is_in);
            let mut free = under_way.filter(|call| old.taken.binary_search(call).is_err());
            let call = if let Some(call) = free.next() {
                let place = old.taken.partition_point(|other| *other < call);
                possibility.taken.insert(place, call);
                call
            } else if let Some(call) = self.next_open(front, element, is_in, old) {
                possibility.open[usize::from(is_in)] += 1;
                call
            } else {
                continue;
            };
            all.push(Next { possibility, from, put: Put::Now(call) });
        }
        self.tidy(element, front, false, all)
    }

    /// Whether a read that is the call of a later front may still find the element in or out.
    pub fn may_be(
        &self,
        front: u32,
        element: u32,
        is_in: bool,
        possibilities: &[Possibility],
        read: u32,
    ) -> bool {
        let kind = usize::from(is_in);
        let is_free = |call: u32| possibilities.iter().any(|old| old.taken.binary_search(&call).is_err());
        let ended = &self.ended[element as usize][kind];
        let open = &self.open[element as usize][kind];
        let asked = open.partition_point(|invoked| *invoked < self.timeline.horizon[read as usize]) as u32;
        possibilities.iter().any(|old| old.is_in == is_in || old.open[kind] < asked)
            || ended[ended.partition_point(|other| *other < front)..]
                .iter()
                .take_while(|other| **other <= read)
                .any(|other| is_free(self.timeline.ended[*other as usize]))
            || self.under_way(read, element, is_in).any(is_free)
    }

    /// Calls that write the same and are under way at a front, the first to end first.
    fn under_way(&self, front: u32, element: u32, is_in: bool) -> impl Iterator<Item = u32> {
        let calls = self.timeline.places(front).map(|place| self.timeline.under_way(place));
        calls.filter(move |call| self.writes[*call as usize] == Some((element, is_in)))
    }

    /// The next call without an answer.
    fn next_open(&self, front: u32, element: u32, is_in: bool, old: &Possibility) -> Option<u32> {
        let taken = old.open[usize::from(is_in)] as usize;
        let invoked = *self.open[element as usize][usize::from(is_in)].get(taken)?;
        let place =
            self.timeline.open.partition_point(|call| self.timeline.invoked[*call as usize] < invoked);
        (invoked < self.timeline.horizon[front as usize]).then(|| self.timeline.open[place])
    }

    /// Leaves out what is no better than another possibility, and says in one way what is the same.
    fn tidy(&self, element: u32, front: u32, is_over: bool, mut all: Vec<Next>) -> Vec<Next> {
        for next in &mut all {
            let Possibility { is_in, hole, taken, .. } = &mut next.possibility;
            let unseen = self
                .under_way(front, element, !*is_in)
                .skip_while(|call| is_over && *call == self.timeline.ended[front as usize]);
            let asked = unseen
                .filter(|call| taken.binary_search(call).is_err())
                .map(|call| self.timeline.invoked[call as usize] + 1);
            *hole = asked.filter(|asked| *asked <= *hole).max().unwrap_or(0);
        }
        let mut kept: Vec<Next> = Vec::new();
        for next in all {
            if !kept.iter().any(|other| self.is_as_good(&other.possibility, &next.possibility)) {
                kept.retain(|other| !self.is_as_good(&next.possibility, &other.possibility));
                kept.push(next);
            }
        }
        kept.sort_by(|one, other| one.possibility.cmp(&other.possibility));
        kept
    }

    /// Whether everything can follow from one that can follow from another one.
    fn is_as_good(&self, one: &Possibility, than: &Possibility) -> bool {
        one.is_in == than.is_in
            && one.hole >= than.hole
            && one.open.iter().zip(than.open).all(|(ours, theirs)| *ours <= theirs)
            && one.taken.iter().all(|call| than.taken.binary_search(call).is_ok())
            // What the other one has taken can still be put somewhere.
            && than.taken.iter().all(|call| {
                one.taken.binary_search(call).is_ok()
                    || self.writes[*call as usize].is_some_and(|(_, adds)| adds == one.is_in)
                    || self.timeline.invoked[*call as usize] < one.hole
            })
    }
}
