//! Turns the events of a sharded database into sentences.

use crate::frame::Severity;
use crate::naming::{key_among_several, name};
use faultline_cluster::run::ClusterRun;
use faultline_describe::status::RaftStatus;
use faultline_raft::{Election, Role};
use faultline_sql::event::SqlEvent;
use faultline_sql::shard_map::KeyRange;
use faultline_texts::text;

/// The shards of one database, with the key ranges that they had at the time of an event.
#[derive(Clone, Copy)]
pub(super) struct Shards<'a> {
    pub run: &'a ClusterRun,
    pub database: usize,
    pub ranges: &'a [Option<KeyRange>],
}

impl Shards<'_> {
    /// Returns a shard's name for a sentence: its key range, or its number if it is a spare. The name includes
    /// the database if the design has several.
    pub fn name(self, shard: u8) -> String {
        let shard = match self.ranges.get(usize::from(shard)).copied().flatten() {
            Some(range) => format!("**{}**", self.range_name(range)),
            None => (u16::from(shard) + 1).to_string(),
        };
        match key_among_several(self.run, self.database) {
            Some(database) => text!("said.shard_of", shard, database),
            None => shard,
        }
    }

    fn range_name(self, range: KeyRange) -> String {
        self.run.blueprint().maps[self.database]
            .as_ref()
            .map(|map| range.label(map.sharding))
            .unwrap_or_default()
    }
}

/// Returns the severity and the sentence for a database event, or `None` if it is not narrated. `was_primary`
/// says whether a promoted server was already the primary.
pub(crate) fn narrate(shards: Shards, event: &SqlEvent, was_primary: bool) -> Option<(Severity, String)> {
    use Severity::{Good, Plain, Warning};
    let run = shards.run;
    let node_name = |node| name(run, node);
    let shard_name = |shard| shards.name(shard);
    let has_raft = |node| run.blueprint().directory.is_raft_server(node);
    Some(match *event {
        // The picture shows each missed health check.
        SqlEvent::MissedHealthCheck { missed, threshold, .. } if missed < threshold => return None,
        SqlEvent::MissedHealthCheck { node, missed, .. } => {
            (Warning, text!("said.counts_as_dead", node = node_name(node), missed))
        }
        SqlEvent::HealthCheckAnswered { node } => {
            (Plain, text!("said.answers_health_checks", node = node_name(node)))
        }
        // The narrator counts these.
        SqlEvent::InDoubt { .. } | SqlEvent::Resolved { .. } | SqlEvent::CommittedInPart { .. } => {
            return None;
        }
        SqlEvent::LockWaited { .. } | SqlEvent::Logged { .. } | SqlEvent::Decided { .. } => return None,
        // A promotion is narrated when it completes.
        SqlEvent::Promoting { .. } => return None,
        SqlEvent::NobodyToPromote { shard } => {
            (Warning, text!("said.nobody_to_promote", shard = shard_name(shard)))
        }
        SqlEvent::Promoted { shard, node, epoch, .. } if has_raft(node) => {
            (Good, text!("said.elected", node = node_name(node), shard = shard_name(shard), term = epoch))
        }
        SqlEvent::SteppedDown { node, .. } if has_raft(node) => {
            (Plain, text!("said.resigned", node = node_name(node)))
        }
        SqlEvent::SnapshotEnds { node, .. } if has_raft(node) => {
            (Plain, text!("said.has_snapshot", node = node_name(node)))
        }
        SqlEvent::Stands { node, term } => (Plain, text!("said.stands", node = node_name(node), term)),
        SqlEvent::Abstains { node } => (Plain, text!("said.abstains", node = node_name(node))),
        SqlEvent::VotesAgain { node, has_caught_up } => {
            (Plain, text!("said.votes_again", node = node_name(node), has_caught_up))
        }
        SqlEvent::VotersChanged { node, is_voter, voters } => {
            (Plain, text!("said.voters_changed", node = node_name(node), is_voter, voters))
        }
        SqlEvent::Promoted { shard, node, .. } if was_primary => {
            (Good, text!("said.serves_again", node = node_name(node), shard = shard_name(shard)))
        }
        SqlEvent::Promoted { shard, node, .. } => {
            (Good, text!("said.promoted", node = node_name(node), shard = shard_name(shard)))
        }
        SqlEvent::SteppedDown { node, .. } => (Plain, text!("said.stepped_down", node = node_name(node))),
        SqlEvent::SnapshotBegins { node, errant, .. } if errant > 0 => {
            (Warning, text!("said.drops_errant", node = node_name(node), errant))
        }
        SqlEvent::SnapshotBegins { node, .. } => (Plain, text!("said.takes_copy", node = node_name(node))),
        // Counted when the copy begins, and listed in the report.
        SqlEvent::Errant { .. } => return None,
        SqlEvent::SnapshotEnds { node, .. } => (Plain, text!("said.has_copy", node = node_name(node))),
        SqlEvent::Leads { term: 1, .. } => return None,
        SqlEvent::Leads { node, term } => (Plain, text!("said.leads", node = node_name(node), term)),
        SqlEvent::LeadsNoMore { node } => (Warning, text!("said.leads_no_more", node = node_name(node))),
        SqlEvent::LeaseRanOut { shard, node } => {
            (Warning, text!("said.lease_ran_out", node = node_name(node), shard = shard_name(shard)))
        }
        SqlEvent::SwitchedOff { node, .. } => (Warning, text!("said.switched_off", node = node_name(node))),
        SqlEvent::FailoverBlocked { shard } => {
            (Warning, text!("said.failover_blocked", shard = shard_name(shard)))
        }
        SqlEvent::SwitchoverBegins { node } => {
            (Plain, text!("said.switchover_begins", node = node_name(node)))
        }
        // These are narrated with their operations, which know the reasons.
        SqlEvent::SwitchoverRefused { .. }
        | SqlEvent::SwitchoverGivenUp { .. }
        | SqlEvent::MoveRefused { .. }
        | SqlEvent::NoSuchShard { .. } => return None,
        SqlEvent::FailoverUnsafe { shard } => {
            (Warning, text!("said.failover_unsafe", shard = shard_name(shard)))
        }
        SqlEvent::Stalled { node } => (Warning, text!("said.stalled", node = node_name(node))),
        SqlEvent::AltersInstantly { node } => (Plain, text!("said.alters_instantly", node = node_name(node))),
        SqlEvent::AwaitsLock { node } => (Warning, text!("said.awaits_lock", node = node_name(node))),
        SqlEvent::StopsWaiting { node } => (Plain, text!("said.stops_waiting", node = node_name(node))),
        SqlEvent::Diverged { node, errant } => {
            (Warning, text!("said.diverged", node = node_name(node), errant))
        }
        SqlEvent::Degraded { node, .. } => (Warning, text!("said.degraded", node = node_name(node))),
        SqlEvent::Restored { node, .. } => (Plain, text!("said.waits_again", node = node_name(node))),
        SqlEvent::Recovered { node, transactions, .. } => {
            (Plain, text!("said.recovered", node = node_name(node), transactions))
        }
        SqlEvent::BreakerOpened { shard, node } => {
            (Warning, text!("said.breaker_opens", node = node_name(node), shard = shard_name(shard)))
        }
        SqlEvent::BreakerClosed { shard, node } => {
            (Plain, text!("said.breaker_closes", node = node_name(node), shard = shard_name(shard)))
        }
        SqlEvent::MoveBegins { source, target } => {
            (Plain, text!("said.move_begins", source = shard_name(source), target = shard_name(target)))
        }
        SqlEvent::MoveFreezes { source, target } => {
            (Plain, text!("said.move_freezes", source = shard_name(source), target = shard_name(target)))
        }
        SqlEvent::MoveThaws { source, .. } => (Warning, text!("said.move_thaws", shard = shard_name(source))),
        SqlEvent::RangeMoved { source, target, range, pause } => (
            Plain,
            text!(
                "said.range_moved",
                range = shards.range_name(range),
                source = shard_name(source),
                target = shard_name(target),
                pause = format_args!("{:.0}", pause.as_ms_f64()),
            ),
        ),
        SqlEvent::MoveAborted { source, .. } => {
            (Warning, text!("said.move_given_up", shard = shard_name(source)))
        }
        SqlEvent::SchemaChangeBegins { shard, node, online: false, rows } => {
            (Warning, text!("said.locks_table", node = node_name(node), shard = shard_name(shard), rows))
        }
        SqlEvent::SchemaChangeBegins { shard, node, online: true, rows } => {
            (Plain, text!("said.copies_table", node = node_name(node), shard = shard_name(shard), rows))
        }
        SqlEvent::SchemaChanged { shard, locked, .. } => {
            let locked = format!("{:.0}", locked.as_ms_f64());
            (Plain, text!("said.schema_changed", shard = shard_name(shard), locked))
        }
        SqlEvent::CutOverPostponed { shard, .. } => {
            (Warning, text!("said.cut_over_postponed", shard = shard_name(shard)))
        }
        SqlEvent::SchemaChangeGivenUp { shard, .. } => {
            (Warning, text!("said.schema_change_given_up", shard = shard_name(shard)))
        }
        SqlEvent::RestoreBegins { shard, node } => {
            (Warning, text!("said.restore_begins", node = node_name(node), shard = shard_name(shard)))
        }
        SqlEvent::PointReached { node, transactions, .. } => {
            (Plain, text!("said.point_reached", node = node_name(node), transactions))
        }
        // Narrated through `Notable::Restored`, which has the figures.
        SqlEvent::ShardRestored { .. } => return None,
        // Narrated with their operations.
        SqlEvent::StatementEnded { .. } | SqlEvent::SchemaChangeLacksSpace { .. } => return None,
        SqlEvent::NothingToRestore { shard } => {
            (Warning, text!("said.nothing_to_restore", shard = shard_name(shard)))
        }
        SqlEvent::BufferingBegan { shard, node } => {
            (Plain, text!("said.keeps_writes", node = node_name(node), shard = shard_name(shard)))
        }
        SqlEvent::BufferingEnded { shard, node, kept } => {
            (Plain, text!("said.lets_writes_go", node = node_name(node), shard = shard_name(shard), kept))
        }
    })
}

/// Formats a Raft server's status, with its role and its term.
pub fn raft_words(raft: RaftStatus) -> String {
    let term = raft.term;
    match raft.role {
        Role::Leader => text!("said.state.raft.leader", term),
        Role::Candidate { election: Election::PreVote, .. } => text!("said.state.raft.seeks", term),
        Role::Candidate { .. } => text!("said.state.raft.candidate", term),
        Role::Follower if !raft.is_voter => text!("said.state.raft.learner", term),
        Role::Follower => text!("said.state.raft.follower", term),
    }
}
