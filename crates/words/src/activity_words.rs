//! Formats the one-line status that is shown beside a node.

use crate::sql_words::raft_words;
use faultline_cluster::run::ClusterRun;
use faultline_describe::activity::{Activity, BrokenShards, Membership};
use faultline_engine::NodeId;
use faultline_measure::written::whole;
use faultline_scenario::kind::Kind;
use faultline_texts::{separator, text};

/// Returns a node's one-line status, or `None` if the node reports no activity.
pub fn of_node(run: &ClusterRun, node: NodeId) -> Option<String> {
    Some(match run.node(node).activity(run.time_at(node))? {
        Activity::Recovering => text!("said.state.recovers").to_string(),
        Activity::Raft(raft) => raft_words(raft),
        Activity::LeaseExpired => text!("said.state.no_lease").to_string(),
        Activity::Held => text!("said.state.held").to_string(),
        Activity::StandingBy => text!("said.state.stands_by").to_string(),
        Activity::Degraded => text!("said.state.degraded").to_string(),
        // These numbers matter only once they have changed.
        Activity::Primary { epoch: 1 } => text!("said.state.first-primary").to_string(),
        Activity::ServingMap { version: 1, is_replicated: false } => {
            text!("said.state.first-map").to_string()
        }
        Activity::Primary { epoch } => text!("said.state.primary", epoch),
        Activity::Diverged => text!("said.state.diverged").to_string(),
        Activity::Restoring => text!("said.state.takes_copy").to_string(),
        Activity::WaitingForSource => text!("said.state.waits").to_string(),
        Activity::Replicating => lag(run.lag_of(node)),
        Activity::ServingMap { version, is_replicated: false } => text!("said.state.map", version),
        Activity::ServingMap { version, is_replicated: true } => text!("said.state.leads_with_map", version),
        Activity::Following => text!("said.state.follows").to_string(),
        Activity::SeekingMajority => text!("said.state.seeks_majority").to_string(),
        Activity::Routing { buffered, broken } => {
            let keeps = (buffered > 0).then(|| text!("said.state.keeps_back", kept = buffered));
            let breaker =
                broken.map(|broken| text!("said.state.breaker_open", shards = broken_shards(broken)));
            keeps.into_iter().chain(breaker).collect::<Vec<_>>().join(separator())
        }
        Activity::ConnectionsExhausted { waiting, .. } => text!("said.state.connections", waiting),
        Activity::Moving { state, done: None } => membership(state).to_string(),
        Activity::Moving { state, done: Some(done) } => {
            text!("said.state.done", state = membership(state), done = format!("{:.0}", done * 100.0))
        }
        Activity::BelievingDead { nodes } => text!("said.state.believes_dead", nodes),
        Activity::LeadingPartitions(led) => text!("said.state.leads_partitions", partitions = led.len()),
        Activity::ReleasingPartitions => text!("said.state.gives_partitions_up").to_string(),
        Activity::WithoutPartition => text!("said.state.no_partition").to_string(),
        Activity::Stuck => text!("said.state.stuck").to_string(),
        Activity::Idle => text!("said.state.idle").to_string(),
        Activity::Backpressure { rows } => text!("said.state.holds_back", rows),
        Activity::Spilling { rows } => text!("said.state.rows_on_disk", rows),
        Activity::CannotWriteRows { rows } => text!("said.state.no_database", rows),
        Activity::CannotWriteEvents { events } => text!("said.state.store_gone", events),
        Activity::Counting { counts } => text!("said.state.counts_in_memory", counts),
        Activity::Backlog { events } => text!("said.state.events_wait", events),
        Activity::BufferingViews { views } => text!("said.state.views_wait", views),
        Activity::Renaming { rows } => text!("said.state.renames", rows),
        Activity::LeavingOut { backends } => text!("said.state.leaves_out", backends),
        Activity::BreakerOpen => text!("said.state.calls_nobody").to_string(),
        Activity::WaitingForThreads { waiting } => text!("said.state.wait_for_thread", waiting),
        Activity::WaitingForConnections { waiting } => text!("said.state.wait_for_connection", waiting),
        Activity::Caching { hits, lookups } => {
            let share = format!("{:.0}", 100.0 * hits as f64 / lookups as f64);
            match run.blueprint().design.kind_of(run.part_of(node)) {
                Kind::Database => text!("said.state.cache_answers", share),
                _ => text!("said.state.answers", share),
            }
        }

        Activity::MemoryReplica => text!("said.state.memory_replica").to_string(),
        Activity::Connected { connections, version: None } => {
            text!("said.state.connected", count = whole(connections))
        }
        Activity::Connected { connections, version: Some(version) } => {
            text!("said.state.connected_version", count = whole(connections), version)
        }
        Activity::Handshaking { waiting } => text!("said.state.handshakes", count = whole(waiting)),
        Activity::FanningOut { messages } => text!("said.state.fans_out", messages),
        Activity::Draining => text!("said.state.drains").to_string(),
        Activity::Running { version, is_cold } => text!("said.state.version", version, is_cold),
        Activity::Scaling { serving, running } => text!("said.state.scales", serving, running),
    })
}

pub fn membership(state: Membership) -> &'static str {
    match state {
        Membership::Joining => text!("said.state.joins"),
        Membership::Leaving => text!("said.state.leaves"),
        Membership::Spare => text!("said.state.spare"),
        Membership::Receiving => text!("said.state.takes"),
    }
}

pub(super) fn broken_shards(broken: BrokenShards) -> String {
    match broken {
        BrokenShards::One(range) => range,
        BrokenShards::Count(shards) => text!("said.state.shards", shards),
    }
}

fn lag(lag_ms: Option<f64>) -> String {
    match lag_ms {
        Some(lag) if lag >= 1_000.0 => {
            text!("said.state.behind", time = format_args!("{:.1} s", lag / 1_000.0))
        }
        Some(lag) if lag >= 1.0 => text!("said.state.behind", time = format_args!("{lag:.0} ms")),
        Some(_) => text!("said.state.replica").to_string(),
        None => text!("said.state.no_primary").to_string(),
    }
}
