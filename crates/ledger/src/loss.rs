//! Lost writes: when, where and why.

use faultline_engine::custody::Release;
use faultline_engine::{NodeId, SimDuration, SimTime};
use faultline_workload::operation::KeyId;
use serde::{Deserialize, Serialize};

/// The reason why an acknowledged write was lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LossCause {
    /// A node became primary or leader without the write.
    Failover,
    /// A primary restarted without the write, and stayed the primary.
    Restart,
    /// A shard was restored to a time before the write.
    Restore,
    /// A primary acknowledged the write after another node had taken its place.
    ReplacedPrimary,
    /// The write was only in the memory of a process that ended.
    Crash,
    DiskLost,
    /// A log or a backup store deleted the write as too old.
    Retention,
    /// A consumer moved past the write without storing it.
    Skipped,
    DeadLetter,
    /// The write's prepared transaction was rolled back.
    RolledBack,
    /// The row moved to other nodes, which do not have the write.
    Moved,
    HintExpired,
    /// A tombstone was dropped while a replica still had an older value, so the row came back.
    Resurrected,
    /// An earlier write won, by its timestamp or by arriving later.
    Overtaken,
    /// An earlier delete won over the write, by its timestamp or by arriving later.
    Tombstone,
    /// A client overwrote the write without having read it: a lost update.
    Overwritten,
}

impl LossCause {
    pub const COUNT: usize = LossCause::Overwritten as usize + 1;

    /// Returns whether the store had the write but preferred another one. Otherwise the loss is due to a
    /// failure of a node that held it.
    pub fn is_by_another_write(self) -> bool {
        matches!(self, LossCause::Overtaken | LossCause::Tombstone | LossCause::Overwritten)
    }

    pub(crate) fn of(release: Release) -> LossCause {
        match release {
            Release::Consumed => LossCause::Skipped,
            Release::Retention => LossCause::Retention,
            Release::DeadLetter => LossCause::DeadLetter,
            Release::RolledBack => LossCause::RolledBack,
            Release::Moved => LossCause::Moved,
            Release::Hint => LossCause::HintExpired,
        }
    }
}

/// An event that removed writes from a node: its time, node and cause.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Incident {
    pub at: SimTime,
    pub node: NodeId,
    pub cause: LossCause,
}

/// An acknowledged write's identity and times, given as evidence of a loss.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Evidence {
    pub key: KeyId,
    pub id: u64,
    pub invoked: SimTime,
    pub acknowledged: SimTime,
}

/// Acknowledged writes that were lost at one node for one cause, at once or in close succession.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Loss {
    /// When the first of the writes was lost. `until` is the time of the last.
    pub at: SimTime,
    pub until: SimTime,
    pub node: NodeId,
    pub cause: LossCause,
    pub writes: u64,
    /// The lost write that was acknowledged last, as an example.
    pub example: Option<Evidence>,
    /// The write that replaced the example write, if any.
    pub rival: Option<Evidence>,
}

/// Losses with the same node and cause that are at most this far apart are listed as one.
const SUCCESSION: SimDuration = SimDuration::from_ms(2_000);
/// Number of listed write losses from which a new loss is always merged into the last one with the same node
/// and cause.
const LISTED_MAX: usize = 256;

/// Losses of acknowledged writes, in the order in which they were confirmed.
#[derive(Clone, Default)]
pub(crate) struct Losses(pub Vec<Loss>);

impl Losses {
    pub fn add(&mut self, loss: Loss) {
        let is_full = self.0.len() >= LISTED_MAX;
        let same = self.0.iter_mut().rev().find(|other| (other.node, other.cause) == (loss.node, loss.cause));
        match same.filter(|other| is_full || loss.at <= other.until + SUCCESSION) {
            None => self.0.push(loss),
            Some(other) => *other = other.joined(loss),
        }
    }
}

impl Loss {
    /// Merges two losses, keeping the node and cause of `self`.
    pub fn joined(self, other: Loss) -> Loss {
        let acknowledged = |loss: &Loss| loss.example.map(|example| example.acknowledged);
        let Loss { example, rival, .. } =
            if acknowledged(&other) > acknowledged(&self) { other } else { self };
        let (at, until) = (self.at.min(other.at), self.until.max(other.until));
        Loss { at, until, writes: self.writes + other.writes, example, rival, ..self }
    }
}
