//! Formats the facts about a node for the inspector.

use crate::activity_words::{broken_shards, membership};
use crate::size_words;
use crate::sql_words::raft_words;
use faultline_cluster::run::ClusterRun;
use faultline_describe::fact::{Count, Fact, PeerBelief, Rumour};
use faultline_engine::NodeId;
use faultline_texts::{filled, text};

/// Returns the label and the value of a fact about a node. `None` if the fact should not be shown.
pub fn words(run: &ClusterRun, node: NodeId, fact: Fact) -> Option<(String, String)> {
    let name = |node: NodeId| run.world().body(node).name();
    let names = |nodes: Vec<NodeId>| list(nodes.into_iter().map(|node| name(node).to_string()));
    let line = |term: &str, description: String| (term.to_string(), description);
    Some(match fact {
        Fact::Count(count, number) => line(term(count), number.to_string()),
        Fact::LoadFactor(factor) => line(text!("inspector.load"), format!("×{factor}")),
        Fact::LeftOut(backends) => line(text!("inspector.left_out"), names(backends)),
        Fact::FromCache { hits, lookups } => {
            line(text!("inspector.from_cache"), text!("inspector.of", part = hits, whole = lookups))
        }
        Fact::Answered { hits, lookups } => {
            line(text!("inspector.answered"), text!("inspector.of", part = hits, whole = lookups))
        }
        Fact::WrittenBehind { rows, writes } => {
            line(text!("inspector.written"), text!("inspector.written.behind", rows, writes))
        }
        Fact::MapVersion(version) => line(text!("inspector.map"), text!("inspector.map.version", version)),
        Fact::RetryBudget(tokens) => line(
            text!("inspector.retry_budget"),
            text!("inspector.retry_budget.left", tokens = format!("{tokens:.1}")),
        ),
        Fact::Breaker(Some(broken)) => {
            line(text!("inspector.breaker"), text!("inspector.breaker.open", shards = broken_shards(broken)))
        }
        Fact::Breaker(None) => {
            line(text!("inspector.breaker"), text!("inspector.breaker.closed").to_string())
        }
        Fact::BufferedWrites(writes) => {
            line(text!("inspector.keeps_back"), text!("inspector.keeps_back.writes", writes))
        }
        Fact::Connections { used, waiting } => {
            line(text!("inspector.connections"), text!("inspector.connections-used", used, waiting))
        }
        Fact::RowCache { rows, bytes, hit_share } => line(
            text!("inspector.cache"),
            text!("inspector.cache.filled", rows, bytes, share = percent(hit_share)),
        ),
        Fact::NoRowCache => line(text!("inspector.cache"), text!("inspector.cache.off").to_string()),
        Fact::CoalescedReads(reads) => {
            line(text!("inspector.coalesced"), text!("inspector.coalesced.reads", reads))
        }
        Fact::BelievedPrimary { node, epoch } => line(
            text!("inspector.believes_primary"),
            text!("inspector.believes_primary.node", node = name(node), epoch),
        ),
        Fact::Keys(Some(range)) => line(text!("inspector.keys"), range),
        Fact::Keys(None) => line(text!("inspector.keys"), text!("inspector.keys.none").to_string()),
        Fact::ConfigRole { leads, follows, term } => {
            let role = match (leads, follows) {
                (true, _) => text!("inspector.role.leads"),
                (_, true) => text!("inspector.role.follows"),
                _ => text!("inspector.role.seeks_majority"),
            };
            line(text!("inspector.role"), filled(role, "term", &[&term]))
        }
        Fact::Health { node, missed: 0, .. } => {
            line(name(node), text!("inspector.health.answers").to_string())
        }
        Fact::Health { node, missed, threshold } => {
            line(name(node), text!("inspector.health.missed", missed, threshold))
        }
        Fact::Backups { shard, snapshots, transaction } => (
            text!("inspector.shard", shard = shard + 1),
            text!("inspector.shard.kept", transaction, snapshots),
        ),
        Fact::Recovering { transactions } => {
            line(text!("inspector.role"), text!("inspector.role.recovers", transactions))
        }
        Fact::Raft(raft) => line(text!("inspector.role"), raft_words(raft)),
        Fact::RaftLog { entries, committed } => {
            line(text!("inspector.raft_log"), text!("inspector.raft_log.entries", entries, committed))
        }
        Fact::Primary { epoch } => line(text!("inspector.role"), text!("said.state.primary", epoch)),
        Fact::Replica { source: Some(source), epoch } => {
            line(text!("inspector.role"), text!("inspector.role.replica", source = name(source), epoch))
        }
        Fact::Replica { source: None, .. } => {
            line(text!("inspector.role"), text!("inspector.role.none").to_string())
        }
        Fact::Lease(left) if left.0 == 0 => {
            line(text!("inspector.lease"), text!("inspector.lease.none").to_string())
        }
        Fact::Lease(left) => line(
            text!("inspector.lease"),
            text!("inspector.lease.left", ms = format!("{:.0}", left.0 as f64 / 1e6)),
        ),
        Fact::Executed { transaction, epoch } => {
            line(text!("inspector.executed"), text!("inspector.executed.position", transaction, epoch))
        }
        Fact::Committing(transactions) => {
            line(text!("inspector.in_commit"), text!("inspector.transactions", transactions))
        }
        Fact::Degraded => {
            line(text!("inspector.semi_synchronous"), text!("inspector.semi_synchronous.off").to_string())
        }
        Fact::RelayLog(transactions) => {
            line(text!("inspector.relay_log"), text!("inspector.relay_log.wait", transactions))
        }
        Fact::Lag => line(text!("inspector.behind"), format!("{:.1} ms", run.lag_of(node)?)),
        Fact::SchemaChange { rows, is_locked } => {
            line(text!("inspector.schema_change"), text!("inspector.schema_change.done", rows, is_locked))
        }
        Fact::Restoring => line(text!("inspector.copy"), text!("inspector.copy.taken").to_string()),
        Fact::BufferPool { pages, room, hit_share } => line(
            text!("inspector.buffer_pool"),
            text!("inspector.buffer_pool.filled", pages, room, share = percent(hit_share)),
        ),
        Fact::Space(space) => {
            let is_ring = run.blueprint().design.ring_at(run.part_of(node)).is_some();
            line(text!("inspector.space"), size_words::contents(&space, is_ring))
        }
        Fact::BulkWork(left) => line(
            text!("inspector.bulk_work"),
            text!("inspector.bulk_work.left", time = size_words::long_time(left)),
        ),
        Fact::Recovered(transactions) => {
            line(text!("inspector.recovered"), text!("inspector.transactions", transactions))
        }
        Fact::Errant(transactions) => {
            line(text!("inspector.gave_up"), text!("inspector.gave_up.errant", transactions))
        }
        Fact::Ownership { state, share, tokens } => {
            let owned = text!("inspector.ring.owned", share = format!("{:.1}", share * 100.0), tokens);
            let state = state.map(|state| format!("{}, ", membership(state)));
            line(text!("inspector.ring"), state.unwrap_or_default() + &owned)
        }
        Fact::Streaming { done, rows } => {
            line(text!("inspector.streaming"), text!("inspector.streaming.done", done = percent(done), rows))
        }
        Fact::KnowsEverybody => line(text!("inspector.knows"), text!("inspector.knows.all").to_string()),
        Fact::Neighbours(neighbours) => {
            let known = neighbours.into_iter().map(|(neighbour, stand_in)| match stand_in {
                Some(other) => {
                    text!("inspector.knows.stand_in", node = name(other), neighbour = name(neighbour))
                }
                None => name(neighbour).to_string(),
            });
            line(text!("inspector.knows"), list(known))
        }
        Fact::Overlay => {
            let parts = Some(run.overlay_of(run.part_of(node)).0).filter(|parts| *parts > 1)?;
            line(text!("inspector.overlay"), text!("inspector.overlay.parts", parts))
        }
        Fact::BelievedDead(dead) => line(text!("inspector.believes_dead"), names(dead)),
        Fact::Coordinating(requests) => {
            line(text!("inspector.coordinates"), text!("inspector.coordinates.requests", requests))
        }
        Fact::RowsWithSiblings(rows) => {
            line(text!("inspector.siblings"), text!("inspector.siblings.rows", rows))
        }
        Fact::LocalHealth(score) => line(
            text!("inspector.local_health"),
            text!("inspector.local_health.score", score, factor = score + 1),
        ),
        Fact::HeardOf { heard, nodes, bytes } => line(
            text!("inspector.heard_of"),
            text!("inspector.heard_of.nodes", heard, nodes, kilobytes = bytes.div_ceil(1_000)),
        ),
        Fact::Peer(belief) => line(name(belief.node), belief_words(run, belief)),
        Fact::Replaying { records } => {
            line(text!("inspector.commit_log"), text!("inspector.commit_log.replays", records))
        }
        Fact::Memtable { bytes, room, is_flushing } => {
            let (size, room) = (megabytes(bytes), megabytes(room));
            line(text!("inspector.memtable"), text!("inspector.memtable.size", size, room, is_flushing))
        }
        Fact::SortedTables { tables, bytes, due } => line(
            text!("inspector.sorted_tables"),
            text!("inspector.sorted_tables.size", tables, size = megabytes(bytes), due),
        ),
        Fact::TablesPerRead(tables) => line(
            text!("inspector.read_looks_into"),
            text!("inspector.read_looks_into.tables", tables = format!("{tables:.2}")),
        ),
        Fact::Written { flushed, compacted } => {
            let factor = format!("{:.1}", (flushed + compacted) as f64 / flushed.max(1) as f64);
            let (flushed, compacted) = (megabytes(flushed), megabytes(compacted));
            line(text!("inspector.written"), text!("inspector.written.by", flushed, compacted, factor))
        }
        Fact::BlockCache { blocks, room, hit_share } => line(
            text!("inspector.block_cache"),
            text!("inspector.block_cache.filled", blocks, room, share = percent(hit_share)),
        ),
        Fact::Partition { partition, leads, term, first, end, committed, in_sync } => {
            let told = text!("inspector.partition.replica", leads, term, first, end, committed);
            let replica = in_sync.map(|copies| text!("inspector.in_sync", told, copies)).unwrap_or(told);
            match partition {
                Some(partition) => (text!("inspector.partition", partition), replica),
                None => line(text!("inspector.dead_letters"), replica),
            }
        }
        Fact::Consuming { partition, next, end } => (
            text!("inspector.partition", partition),
            text!("inspector.partition.read", next, behind = end.saturating_sub(next)),
        ),
        Fact::ViewsCounted(views) => {
            line(text!("inspector.counted"), text!("inspector.counted.views", views))
        }
        Fact::RowsToWrite { memory, disk } => {
            line(text!("inspector.rows_to_write"), text!("inspector.rows_to_write.where", memory, disk))
        }
        Fact::ViewsSinceCheckpoint(views) => {
            line(text!("inspector.since_checkpoint"), text!("inspector.since_checkpoint.views", views))
        }
        Fact::HitShare(share) => {
            line(text!("inspector.cache"), text!("inspector.cache.hits", share = percent(share)))
        }
        Fact::ViewsStored { bytes } => {
            line(text!("inspector.views_stored"), format!("{:.1} MB", bytes as f64 / 1e6))
        }
    })
}

fn term(count: Count) -> &'static str {
    match count {
        Count::InFlight => text!("inspector.under_way"),
        Count::Retries => text!("inspector.retries"),
        Count::WaitingForThread => text!("inspector.waits_for_thread"),
        Count::WaitingForConnection => text!("inspector.waits_for_connection"),
        Count::Rows => text!("inspector.rows"),
        Count::UnwrittenRows => text!("inspector.not_in_store"),
        Count::WaitingWrites => text!("inspector.writes_wait"),
        Count::EventsDone => text!("inspector.events_done"),
        Count::EventsWaiting => text!("inspector.events_wait"),
        Count::JoinedReads => text!("inspector.joined"),
        Count::Redelivered => text!("inspector.redelivered"),
        Count::DeadLetters => text!("inspector.set_aside"),
        Count::Unrefreshed => text!("inspector.unrefreshed"),
        Count::Effects => text!("inspector.effects"),
        Count::OpenConnections => text!("inspector.open-connections"),
        Count::SimulatedConnections => text!("inspector.simulated-connections"),
        Count::Handshakes => text!("inspector.handshakes"),
        Count::KeptMessages => text!("inspector.kept-messages"),
        Count::SpeculativeReads => text!("inspector.speculative_reads"),
        Count::Hints => text!("inspector.hints"),
        Count::Incarnation => text!("inspector.incarnation"),
        Count::Heartbeat => text!("inspector.heartbeat"),
        Count::ContendedRows => text!("inspector.contended_rows"),
        Count::OpenRows => text!("inspector.rows_in_memory"),
        Count::HeldViews => text!("inspector.views_held"),
    }
}

/// Formats a ring node's belief about a peer, such as
/// `alive, suspicion level φ 0.4, heartbeat 17 from ring-2 by 3 hops`.
fn belief_words(run: &ClusterRun, belief: PeerBelief) -> String {
    let status = match belief {
        PeerBelief { is_alive: false, .. } => text!("inspector.belief.dead"),
        PeerBelief { is_suspected: true, .. } => text!("inspector.belief.suspected"),
        PeerBelief { rumour: None, .. } => text!("inspector.belief.unknown"),
        PeerBelief { .. } => text!("inspector.belief.alive"),
    };
    let mut words = status.to_string();
    if let Some(phi) = belief.phi.filter(|_| belief.is_alive) {
        words += ", ";
        words += &text!("inspector.belief.phi", phi = format!("{phi:.1}"));
    }
    if let Some(Rumour { version, from, hops }) = belief.rumour {
        let (is_swim, from) = (belief.phi.is_none(), run.world().body(from).name());
        words += ", ";
        words += &text!("inspector.belief.rumour", is_swim, version, from, hops);
    }
    words
}

fn list(names: impl Iterator<Item = String>) -> String {
    let names: Vec<String> = names.collect();
    if names.is_empty() {
        text!("inspector.nobody").to_string()
    } else {
        names.join(faultline_texts::separator())
    }
}

fn percent(share: f64) -> String {
    format!("{:.0}", share * 100.0)
}

fn megabytes(bytes: u64) -> String {
    format!("{:.2} MB", bytes as f64 / 1e6)
}
