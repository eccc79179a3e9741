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

/// One writer's share of a CRDT counter: its increments and decrements.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
struct Shard {
    actor: Actor,
    /// Number of increments (`taken` counts decrements). Correctness checks use these counts.
    added: u32,
    taken: u32,
    /// Net sum of this writer's changes to the counter. A scripted operation can add more than one.
    sum: i64,
}

/// One replica's state of a CRDT counter. It gains an entry each time one of its replicas restarts.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Counter {
    /// One shard for each actor, sorted by actor.
    shards: Vec<Shard>,
}

/// Size of one counter shard, in bytes.
const SHARD_BYTES: u32 = 16;

impl Counter {
    fn entry(&mut self, actor: Actor) -> &mut Shard {
        let position = match self.shards.binary_search_by_key(&actor, |shard| shard.actor) {
            Ok(position) => position,
            Err(position) => {
                self.shards.insert(position, Shard { actor, ..Shard::default() });
                position
            }
        };
        &mut self.shards[position]
    }

    fn of(&self, actor: Actor) -> Option<&Shard> {
        self.shards
            .binary_search_by_key(&actor, |shard| shard.actor)
            .ok()
            .map(|position| &self.shards[position])
    }

    /// Increments the actor's shard by one, or decrements it if `takes` is set.
    pub fn count(&mut self, actor: Actor, takes: bool) {
        self.change(actor, if takes { -1 } else { 1 });
    }

    /// Adds a signed amount to the actor's shard as a single operation.
    pub fn change(&mut self, actor: Actor, amount: Number) {
        let shard = self.entry(actor);
        shard.added += u32::from(amount >= 0);
        shard.taken += u32::from(amount < 0);
        shard.sum += i64::from(amount);
    }

    /// Creates a counter that holds `number` at the start of a run.
    pub fn initial(number: Number) -> Counter {
        Counter { shards: vec![Shard { actor: INITIAL_ACTOR, sum: number.into(), ..Shard::default() }] }
    }

    /// Returns each actor with the net sum of its changes.
    pub fn sums(&self) -> impl Iterator<Item = (Actor, i64)> + '_ {
        self.shards.iter().map(|shard| (shard.actor, shard.sum))
    }

    /// Returns each actor with the number of changes that it has made.
    pub(crate) fn counts(&self) -> impl Iterator<Item = (Actor, u64)> + '_ {
        self.shards.iter().map(|shard| (shard.actor, u64::from(shard.added) + u64::from(shard.taken)))
    }

    /// Returns the counter's value as shown to users, clamped to the range of `Number`.
    pub fn number(&self) -> Number {
        self.sums().map(|(_, sum)| sum).sum::<i64>().clamp(Number::MIN.into(), Number::MAX.into()) as Number
    }

    /// Records `amount` increments by the actor.
    pub fn add(&mut self, actor: Actor, amount: u32) {
        let shard = self.entry(actor);
        shard.added = shard.added.saturating_add(amount);
        shard.sum += i64::from(amount);
    }

    /// Returns a counter with only the actor's shard, which is the delta sent to other replicas.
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
            // An actor's shards are totally ordered: both counts only grow.
            if shard.added >= own.added && shard.taken >= own.taken {
                *own = *shard;
            }
        }
    }

    /// Returns the total number of increments.
    pub fn added(&self) -> u64 {
        self.shards.iter().map(|shard| u64::from(shard.added)).sum()
    }

    /// Returns the total number of decrements.
    pub fn taken(&self) -> u64 {
        self.shards.iter().map(|shard| u64::from(shard.taken)).sum()
    }

    pub fn value(&self) -> i64 {
        self.added() as i64 - self.taken() as i64
    }

    /// Returns the number of increments plus decrements, which grows with every change.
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
