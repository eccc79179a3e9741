//! Counts the incidents that need a human operator, from the events that nodes report. `session::bill` counts the operations that an
//! operator starts, from the faults.

use faultline_engine::table::Table;
use faultline_engine::{NodeId, SimDuration, SimTime};
use faultline_measure::effort::{Incident, Incidents};
use faultline_service::message::ServiceEvent;
use faultline_sql::event::SqlEvent;

/// A configuration service that has no leader for longer than this is an incident.
const LEADERLESS_MAX: SimDuration = SimDuration::from_ms(5_000);

/// Dead letters within this interval of each other are one incident.
const TOGETHER: SimDuration = SimDuration::from_ms(60_000);

/// Counts the incidents that need a human operator, without counting any incident twice.
#[derive(Clone, Default)]
pub struct IncidentWatch {
    counts: Incidents,
    /// For each shard, whether its failover is stuck.
    stuck: Vec<bool>,
    /// Servers with errant transactions that wait for an operator.
    diverged: Table<()>,
    /// For each server that is being rebuilt from a snapshot: the number of errant transactions that it has
    /// reported, and whether its latest report is a repeat.
    copying: Table<(u64, bool)>,
    /// How long the configuration service has had no leader.
    leaderless: SimDuration,
    is_gone: bool,
    /// For a view-counting service: the time of the last dead letter, and the log partitions that were stuck
    /// at a malformed event.
    dead_letter: Option<SimTime>,
    stuck_partitions: Table<()>,
}

impl IncidentWatch {
    pub fn counts(&self) -> Incidents {
        self.counts
    }

    pub fn count(&mut self, incident: Incident) {
        self.counts.count(incident, 1);
    }

    /// Whether a server's errant transactions were already counted. A server reports them again after a
    /// restart.
    pub fn knows_diverged(&self, node: NodeId) -> bool {
        self.diverged.contains(node.0.into())
    }

    /// Removes from an event the errant transactions that a server already reported before its rebuild was
    /// interrupted. Returns `false` if the whole event is a repeat.
    pub fn keep_news(&mut self, event: &mut SqlEvent) -> bool {
        match event {
            SqlEvent::SnapshotBegins { node, errant, .. } => {
                let (reported, repeats) = self.copying.entry(node.0.into(), || (0, false));
                *errant = errant.saturating_sub(*reported);
                (*reported, *repeats) = (*reported + *errant, *errant == 0);
            }
            SqlEvent::Errant { node, .. } => {
                return !matches!(self.copying.get(node.0.into()), Some((_, true)));
            }
            SqlEvent::SnapshotEnds { node, .. } => {
                self.copying.remove(node.0.into());
            }
            _ => {}
        }
        true
    }

    /// Counts the incident that an event of a SQL cluster implies, if any.
    pub fn hear(&mut self, event: &SqlEvent) {
        match *event {
            SqlEvent::NobodyToPromote { shard }
            | SqlEvent::FailoverBlocked { shard }
            | SqlEvent::FailoverUnsafe { shard }
                if !std::mem::replace(self.shard(shard), true) =>
            {
                self.count(Incident::FailoverByHand);
            }
            SqlEvent::Promoted { shard, .. } => *self.shard(shard) = false,
            SqlEvent::SwitchoverBegins { .. } => self.count(Incident::SwitchedOver),
            SqlEvent::Diverged { node, .. } if !self.knows_diverged(node) => {
                self.diverged.entry(node.0.into(), || ());
                self.count(Incident::ErrantTransactions);
            }
            SqlEvent::SnapshotBegins { node, .. } if self.knows_diverged(node) => {
                self.diverged.remove(node.0.into());
                self.count(Incident::Rebuilt);
            }
            SqlEvent::SnapshotBegins { errant, .. } if errant > 0 => self.count(Incident::ErrantTransactions),
            SqlEvent::ShardRestored { .. } => self.count(Incident::Restore),
            _ => {}
        }
    }

    /// Counts the incident that an event of a counting service implies, if any.
    pub fn hear_service(&mut self, event: &ServiceEvent, now: SimTime) {
        match *event {
            ServiceEvent::DeadLetter { .. } => {
                let last = self.dead_letter.replace(now);
                if last.is_none_or(|last| now.since(last) > TOGETHER) {
                    self.count(Incident::DeadLetters);
                }
            }
            // The next owner of the partition gets stuck at the same view.
            ServiceEvent::Stuck { partition, .. } if !self.stuck_partitions.contains(partition.into()) => {
                self.stuck_partitions.entry(partition.into(), || ());
                self.count(Incident::PartitionStuck);
            }
            _ => {}
        }
    }

    fn shard(&mut self, shard: u8) -> &mut bool {
        let shard = usize::from(shard);
        if self.stuck.len() <= shard {
            self.stuck.resize(shard + 1, false);
        }
        &mut self.stuck[shard]
    }

    /// Records whether the configuration service had a leader at the end of an interval.
    pub fn led(&mut self, somebody: bool, stretch: SimDuration) {
        if somebody {
            (self.leaderless, self.is_gone) = (SimDuration::ZERO, false);
            return;
        }
        self.leaderless = self.leaderless + stretch;
        if self.leaderless > LEADERLESS_MAX && !std::mem::replace(&mut self.is_gone, true) {
            self.count(Incident::ConfigGone);
        }
    }
}
