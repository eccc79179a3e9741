//! Finds the additions that a replicated counter has acknowledged and then dropped.
//!
//! The value of a counter is the sum of one share for each actor. It can stay high after a loss, because another actor has applied
//! additions that were never acknowledged. So each share is checked by itself.

use faultline_engine::PagedVec;
use faultline_workload::operation::KeyId;
use std::ops::Range;

/// One actor's addition to a replicated counter, in one operation.
#[derive(Clone, Copy)]
pub struct Addition {
    pub actor: u64,
    pub count: u32,
    /// The total that this actor has contributed to the counter, after the addition.
    pub share: u32,
}

#[derive(Clone, Default)]
struct Counter {
    unacknowledged: Vec<Addition>,
    /// The total that each actor had contributed to the counter after its latest acknowledged addition.
    acknowledged: Vec<(u64, u32)>,
    dropped: u32,
}

impl Counter {
    fn acknowledged_share(&mut self, actor: u64) -> Option<&mut u32> {
        self.acknowledged.iter_mut().rfind(|(own, _)| *own == actor).map(|(_, share)| share)
    }
}

/// Tracks acknowledged additions to one store's rows of aggregated counts, where those rows are replicated
/// counters.
#[derive(Clone)]
pub struct CounterRows {
    keys: Range<KeyId>,
    counters: PagedVec<Counter>,
}

impl CounterRows {
    pub fn new(keys: Range<KeyId>) -> CounterRows {
        CounterRows { counters: PagedVec::default(), keys }
    }

    /// Records an addition to a replicated counter. Ignores rows that hold no aggregated counts.
    pub fn add(&mut self, key: KeyId, addition: Addition) {
        if !self.keys.contains(&key) {
            return;
        }
        if self.counters.is_empty() {
            self.counters = PagedVec::filled(Counter::default(), self.keys.len());
        }
        let Some(counter) = self.counter(key) else { return };
        if let Some(share) = counter.acknowledged_share(addition.actor) {
            let dropped = share.saturating_sub(addition.share.saturating_sub(addition.count));
            *share -= dropped;
            counter.dropped += dropped;
        }
        counter.unacknowledged.push(addition);
    }

    /// Marks a row's latest addition of `count` as acknowledged. Earlier ones are attempts that timed out.
    pub fn acknowledge(&mut self, key: KeyId, count: u32) {
        let Some(counter) = self.counter(key) else { return };
        let Some(place) = counter.unacknowledged.iter().rposition(|addition| addition.count == count) else {
            return;
        };
        let Addition { actor, share, .. } = counter.unacknowledged.remove(place);
        match counter.acknowledged_share(actor) {
            Some(earlier) => *earlier = share.max(*earlier),
            None => counter.acknowledged.push((actor, share)),
        }
    }

    fn counter(&mut self, key: KeyId) -> Option<&mut Counter> {
        self.counters.get_mut(key.checked_sub(self.keys.start)? as usize)
    }

    /// Returns each row that has lost part of its acknowledged count, with the amount lost. `shares_now`
    /// reads a row's shares by actor.
    pub fn dropped(
        &self,
        shares_now: impl Fn(KeyId) -> Vec<(u64, i64)>,
    ) -> impl Iterator<Item = (KeyId, u64)> {
        let counters = self.keys.clone().zip(self.counters.iter());
        counters
            .filter(|(_, counter)| !counter.acknowledged.is_empty())
            .map(move |(key, counter)| {
                let shares = shares_now(key);
                let lacking = |&(actor, share): &(u64, u32)| {
                    let now = shares.iter().find(|(own, _)| *own == actor).map_or(0, |(_, now)| *now);
                    (i64::from(share) - now).max(0) as u64
                };
                (key, u64::from(counter.dropped) + counter.acknowledged.iter().map(lacking).sum::<u64>())
            })
            .filter(|(_, dropped)| *dropped > 0)
    }
}
