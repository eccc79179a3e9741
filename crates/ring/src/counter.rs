//! Counters that lose nothing when replicas count at the same time.
//!
//! A grow-only counter has an entry for each actor, which that actor alone
//! increments; states merge by the larger entry, and the value is the sum
//! (G-Counter). With a second number for what was taken away it can go down too
//! (PN-Counter; Shapiro, Preguiça, Baquero, Zawirski, "A comprehensive study of
//! Convergent and Commutative Replicated Data Types", 2011, section 3.1).
//! Cassandra's counters (2.1 and later) are built alike: a leader among the
//! replicas increments its own shard, and the others get the shard.

use faultline_engine::random::mix;
use faultline_workload::operation::Number;
use faultline_workload::version_vector::{Actor, INITIAL_ACTOR};

/// What one actor has added and taken away.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
struct Shard {
    actor: Actor,
    /// How often, each way. Checkers go by these.
    added: u32,
    taken: u32,
    /// What all of that comes to. A script can add more than one at a time.
    sum: i64,
}

/// The state of one counter at one replica. Restarts of its replicas add an entry each.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Counter {
    /// By actor, ascending.
    shards: Vec<Shard>,
}

/// Bytes of an entry.
const SHARD_BYTES: u32 = 16;

impl Counter {
    fn entry(&mut self, actor: Actor) -> &mut Shard {
        let place = match self.shards.binary_search_by_key(&actor, |shard| shard.actor) {
            Ok(place) => place,
            Err(place) => {
                self.shards.insert(place, Shard { actor, ..Shard::default() });
                place
            }
        };
        &mut self.shards[place]
    }

    fn of(&self, actor: Actor) -> Option<&Shard> {
        self.shards.binary_search_by_key(&actor, |shard| shard.actor).ok().map(|place| &self.shards[place])
    }

    /// The actor adds one, or takes one away.
    pub fn count(&mut self, actor: Actor, takes: bool) {
        self.change(actor, if takes { -1 } else { 1 });
    }

    /// The actor adds an amount in one operation.
    pub fn change(&mut self, actor: Actor, amount: Number) {
        let shard = self.entry(actor);
        shard.added += u32::from(amount >= 0);
        shard.taken += u32::from(amount < 0);
        shard.sum += i64::from(amount);
    }

    /// A counter that is there when a run begins.
    pub fn initial(number: Number) -> Counter {
        Counter { shards: vec![Shard { actor: INITIAL_ACTOR, sum: number.into(), ..Shard::default() }] }
    }

    /// What each actor's changes come to.
    pub fn sums(&self) -> impl Iterator<Item = (Actor, i64)> + '_ {
        self.shards.iter().map(|shard| (shard.actor, shard.sum))
    }

    /// How many changes each actor has made.
    pub(crate) fn counts(&self) -> impl Iterator<Item = (Actor, u64)> + '_ {
        self.shards.iter().map(|shard| (shard.actor, u64::from(shard.added) + u64::from(shard.taken)))
    }

    /// The value that people see. It stops at the ends of its range.
    pub fn number(&self) -> Number {
        self.sums().map(|(_, sum)| sum).sum::<i64>().clamp(Number::MIN.into(), Number::MAX.into()) as Number
    }

    /// The actor adds so many.
    pub fn add(&mut self, actor: Actor, amount: u32) {
        let shard = self.entry(actor);
        shard.added = shard.added.saturating_add(amount);
        shard.sum += i64::from(amount);
    }

    /// What is sent to the other replicas: the actor's own entry.
    pub fn shard(&self, actor: Actor) -> Counter {
        Counter { shards: self.shards.iter().filter(|shard| shard.actor == actor).copied().collect() }
    }

    pub fn lacks(&self, other: &Counter) -> bool {
        other.shards.iter().any(|shard| {
            self.of(shard.actor).is_none_or(|own| shard.added > own.added || shard.taken > own.taken)
        })
    }

    pub fn merge(&mut self, other: &Counter) {
        for shard in &other.shards {
            let own = self.entry(shard.actor);
            // One actor's entries follow each other: the later one has at least as much of both.
            if shard.added >= own.added && shard.taken >= own.taken {
                *own = *shard;
            }
        }
    }

    /// All that was added.
    pub fn added(&self) -> u64 {
        self.shards.iter().map(|shard| u64::from(shard.added)).sum()
    }

    /// All that was taken away.
    pub fn taken(&self) -> u64 {
        self.shards.iter().map(|shard| u64::from(shard.taken)).sum()
    }

    pub fn value(&self) -> i64 {
        self.added() as i64 - self.taken() as i64
    }

    /// How often it was changed, either way: grows with every change.
    pub fn changes(&self) -> u64 {
        self.added() + self.taken()
    }

    pub fn hash(&self) -> u64 {
        let words = self
            .shards
            .iter()
            .map(|shard| mix(shard.actor ^ mix(u64::from(shard.added) << 32 | u64::from(shard.taken))));
        words.fold(2, |hash, word| mix(hash ^ word))
    }

    pub fn bytes(&self) -> u32 {
        self.shards.len() as u32 * SHARD_BYTES
    }
}
