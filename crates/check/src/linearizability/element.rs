//! Tracks the possible states of one set element, which is present or absent.
//!
//! Only whole-set reads observe an element. The order of writes between two reads is decided as late as
//! possible:
//!
//! - A read sees the element's current state, or an in-flight write changes it just before. The search picks
//!   the write that completes first, because the others remain available.
//! - A write that completes without having been needed either takes effect now, or took effect unobserved
//!   just before the latest write, if it had been invoked by then (the *hole*).
//!
//! ```text
//! add    ├────────────┤                  hole: up to the end of the add
//! remove     ├──────────────────┤        it ends: the element is out now; or it was removed before it was
//! read                            ├──┤   added, and is in. The read will say which.
//! ```
//!
//! So there are few possibilities at any time, and they do not depend on those of other elements.

use super::timeline::Timeline;

/// One possible state of a set element during the search.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Possibility {
    pub is_in: bool,
    /// Bound on invocation indexes: earlier calls that would flip the element's presence can be linearized
    /// unobserved, just before its latest write.
    hole: u32,
    /// Number of never-completed removals and additions that are linearized.
    open: [u32; 2],
    /// In-flight calls that are already linearized.
    taken: Vec<u32>,
}

/// The position at which a call is inserted into the linearization.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Put {
    /// No call is inserted in this step.
    Nowhere,
    Now(u32),
    /// The call is inserted just before the latest write.
    IntoHole(u32),
}

/// A successor of one of a set element's possible states.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Next {
    pub possibility: Possibility,
    /// The index of the predecessor state.
    pub from: usize,
    pub put: Put,
}

/// An index of the calls that add or remove each set element.
pub struct Writers<'a> {
    pub timeline: &'a Timeline,
    /// For each call, its element and whether it adds the element; `None` for a read.
    pub writes: Vec<Option<(u32, bool)>>,
    /// For each element, the completion indexes of its removals and additions, ascending.
    ended: Vec<[Vec<u32>; 2]>,
    /// For each element, the invocation indexes of its removals and additions that never complete.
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

    /// Returns an element's possible states after the write at completion index `front` completes.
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
        self.normalize(element, front, true, all)
    }

    /// Returns an element's possible states after a read sees it present or absent, before the call at
    /// `front` completes.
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
        self.normalize(element, front, false, all)
    }

    /// Returns whether a read that completes later, at index `read`, can still see the element as `is_in`.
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

    /// Returns the calls in flight at completion index `front` that would set the element's presence to
    /// `is_in`, in completion order.
    fn under_way(&self, front: u32, element: u32, is_in: bool) -> impl Iterator<Item = u32> {
        let calls = self.timeline.places(front).map(|place| self.timeline.under_way(place));
        calls.filter(move |call| self.writes[*call as usize] == Some((element, is_in)))
    }

    /// Returns the next never-completed call, not yet linearized, that would set the element's presence to
    /// `is_in`.
    fn next_open(&self, front: u32, element: u32, is_in: bool, old: &Possibility) -> Option<u32> {
        let taken = old.open[usize::from(is_in)] as usize;
        let invoked = *self.open[element as usize][usize::from(is_in)].get(taken)?;
        let place =
            self.timeline.open.partition_point(|call| self.timeline.invoked[*call as usize] < invoked);
        (invoked < self.timeline.horizon[front as usize]).then(|| self.timeline.open[place])
    }

    /// Puts a set element's possible states in canonical form, and drops those that another state makes
    /// redundant.
    fn normalize(&self, element: u32, front: u32, is_over: bool, mut all: Vec<Next>) -> Vec<Next> {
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
            if !kept.iter().any(|other| self.dominates(&other.possibility, &next.possibility)) {
                kept.retain(|other| !self.dominates(&next.possibility, &other.possibility));
                kept.push(next);
            }
        }
        kept.sort_by(|one, other| one.possibility.cmp(&other.possibility));
        kept
    }

    /// Returns whether the state `one` dominates `than`, that is, allows every continuation that `than`
    /// allows.
    fn dominates(&self, one: &Possibility, than: &Possibility) -> bool {
        one.is_in == than.is_in
            && one.hole >= than.hole
            && one.open.iter().zip(than.open).all(|(ours, theirs)| *ours <= theirs)
            && one.taken.iter().all(|call| than.taken.binary_search(call).is_ok())
            // Every call that only `than` has used must still fit somewhere.
            && than.taken.iter().all(|call| {
                one.taken.binary_search(call).is_ok()
                    || self.writes[*call as usize].is_some_and(|(_, adds)| adds == one.is_in)
                    || self.timeline.invoked[*call as usize] < one.hole
            })
    }
}
