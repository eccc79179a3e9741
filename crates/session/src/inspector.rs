//! What a node is and believes, in words.

use super::frame::{FaultFrame, Inspector};
use super::frames::{broken_shards, fault_frames, standing};
use super::run::Session;
use faultline_cluster::role::Role;
use faultline_cluster::run::ClusterRun;
use faultline_engine::disk::File;
use faultline_engine::{NodeId, SimTime};
use faultline_ring::membership::Belief;
use faultline_ring::ring_node::RingNode;
use faultline_ring::rumour::Standing as RumouredStanding;
use faultline_ring::settings::Versions;
use faultline_ring::storage::Store;
use faultline_sql::mysql::{MySql, Standing};
use faultline_sql::query_proxy::QueryProxy;
use faultline_sql::shard_map::KeyRange;
use faultline_texts::{filled, text};

/// Beliefs of a ring node about others that are told one by one.
const BELIEFS_MAX: usize = 64;

/// The facts about one node; none if there is no such node.
pub fn inspect(session: &Session, cluster: u8, node: u16) -> Option<Inspector> {
    let run = session.clusters().get(usize::from(cluster)).filter(|run| run.is_here())?;
    if usize::from(node) >= run.world().node_count() {
        return None;
    }
    let mut facts = facts(run, NodeId(node));
    // After its condition, which they are the reason for.
    let acts_here = |fault: &FaultFrame| {
        fault.active && fault.nodes.get(usize::from(cluster)).is_some_and(|nodes| nodes.contains(&node))
    };
    let acting = fault_frames(session).into_iter().filter(acts_here);
    let reasons = acting.map(|fault| (text!("inspector.because").to_string(), fault.label));
    facts.splice(1..1, reasons.collect::<Vec<_>>());
    Some(Inspector { cluster, node, facts })
}

fn facts(run: &ClusterRun, node: NodeId) -> Vec<(String, String)> {
    let body = run.world().body(node);
    let mut facts: Vec<(String, String)> = Vec::new();
    let mut fact = |term: &str, text: String| facts.push((term.to_string(), text));
    let condition = match (super::frames::down_words(body), body.is_paused()) {
        (Some(words), _) => words.to_string(),
        (_, true) => text!("inspector.condition.paused").to_string(),
        _ if body.slow_factor() != 1.0 => text!("inspector.condition.slow", factor = body.slow_factor()),
        _ if body.disk_slow_factor() != 1.0 => {
            text!("inspector.condition.slow_disk", factor = body.disk_slow_factor())
        }
        _ => text!("inspector.condition.up").to_string(),
    };
    fact(text!("inspector.condition"), condition);
    let has_cores =
        !matches!(run.world().process(node), Role::Client(_) | Role::BackupStore(_) | Role::ObjectStore(_));
    if has_cores {
        let machine = body.machine();
        let (busy, waiting) = (machine.busy_cores(), machine.queue_len());
        fact(text!("inspector.cores"), text!("inspector.of", part = busy, whole = machine.cores));
        fact(text!("inspector.queue"), text!("inspector.of", part = waiting, whole = machine.queue_limit));
        fact(text!("inspector.load"), format!("{:.0} %", f64::from(run.loads()[node.index()]) * 100.0));
        fact(text!("inspector.turned_away"), machine.shed_count().to_string());
    }
    if body.wall_clock_error_ns(run.world().now()) != 0 {
        let offset = format!("{:+.1}", body.wall_clock_error_ns(run.world().now()) as f64 / 1e6);
        fact(text!("inspector.clock"), text!("inspector.clock.off", offset));
    }
    super::front_words::facts(run, node, &mut fact);
    match run.world().process(node) {
        Role::Client(client) => {
            fact(text!("inspector.under_way"), client.in_flight().to_string());
            if client.load_factor() != 1.0 {
                fact(text!("inspector.load"), format!("×{}", client.load_factor()));
            }
        }
        Role::QueryProxy(proxy) => {
            fact(text!("inspector.under_way"), proxy.in_flight().to_string());
            fact(text!("inspector.map"), text!("inspector.map.version", version = proxy.map().version));
            query_proxy_facts(proxy, &mut fact);
        }
        Role::BackupStore(store) => {
            let shards = run.blueprint().map.as_ref().map_or(0, |map| map.shards.len());
            for shard in 0..shards {
                let (snapshots, end) = store.kept(shard);
                let transaction = end.map_or(0, |end| end.sequence);
                let kept = text!("inspector.shard.kept", transaction, snapshots);
                fact(&text!("inspector.shard", shard = shard + 1), kept);
            }
        }
        Role::Config(config) => {
            let standing =
                match (config.leads(run.world().body(node).clock(run.world().now())), config.follows()) {
                    (true, _) => text!("inspector.role.leads"),
                    (_, true) => text!("inspector.role.follows"),
                    _ => text!("inspector.role.seeks_majority"),
                };
            fact(text!("inspector.role"), filled(standing, "term", &[&config.term()]));
            fact(text!("inspector.map"), text!("inspector.map.version", version = config.map().version));
            // A follower asks nobody: what it knew is old.
            let health = config
                .health()
                .iter()
                .filter(|_| config.leads(run.world().body(node).clock(run.world().now())));
            for health in health {
                let name = run.world().body(health.node).name();
                let health = match health.missed {
                    0 => text!("inspector.health.answers").to_string(),
                    missed => text!("inspector.health.missed", missed, threshold = config.threshold()),
                };
                fact(name, health);
            }
        }
        Role::ShardProxy(proxy) => {
            fact(text!("inspector.under_way"), proxy.in_flight().to_string());
            let (used, waiting) = (proxy.connections_in_use(), proxy.waiting());
            fact(text!("inspector.connections"), text!("said.state.connections", used, waiting));
            let cache = proxy.cache();
            if cache.is_on() {
                let asked = (cache.hits + cache.misses).max(1);
                let share = format!("{:.0}", cache.hits as f64 / asked as f64 * 100.0);
                let (rows, bytes) = (cache.len(), cache.bytes());
                fact(text!("inspector.cache"), text!("inspector.cache.filled", rows, bytes, share));
                let reads = proxy.coalesced();
                fact(text!("inspector.coalesced"), text!("inspector.coalesced.reads", reads));
            } else {
                fact(text!("inspector.cache"), text!("inspector.cache.off").to_string());
            }
            let entry = proxy.entry();
            let node = run.world().body(entry.primary).name();
            let believed = text!("inspector.believes_primary.node", node, epoch = entry.epoch);
            fact(text!("inspector.believes_primary"), believed);
            fact(text!("inspector.keys"), keys(run, entry.range));
        }
        Role::MySql(server) => mysql_facts(run, node, server, &mut fact),
        Role::Ring(ring) => ring_facts(run, ring, &mut fact),
        _ => super::service_words::facts(run, node, &mut fact),
    }
    if has_cores && body.disk().sync_count() > 0 {
        let disk = body.disk();
        let syncs = disk.sync_count();
        let unsynced = match run.world().process(node) {
            Role::MySql(_) => {
                let (redo, binlog) = (disk.unsynced(File::First), disk.unsynced(File::Second));
                text!("inspector.disk.unsynced_logs", redo, binlog, syncs)
            }
            _ => text!("inspector.disk.unsynced", records = disk.backlog(), syncs),
        };
        fact(text!("inspector.disk"), unsynced);
    }
    facts
}

/// The keys that a node believes to be its shard's.
fn keys(run: &ClusterRun, range: Option<KeyRange>) -> String {
    let range = range.zip(run.map()).map(|(range, map)| range.label(map.sharding));
    range.unwrap_or_else(|| text!("inspector.keys.none").to_string())
}

fn query_proxy_facts(proxy: &QueryProxy, fact: &mut impl FnMut(&str, String)) {
    if proxy.settings().retries.is_some() {
        fact(text!("inspector.retries"), proxy.retries().to_string());
    }
    if let Some(tokens) = proxy.retry_budget() {
        fact(
            text!("inspector.retry_budget"),
            text!("inspector.retry_budget.left", tokens = format!("{tokens:.1}")),
        );
    }
    if proxy.settings().breaker.is_some() {
        let breaker = match broken_shards(proxy) {
            Some(shards) => text!("inspector.breaker.open", shards),
            None => text!("inspector.breaker.closed").to_string(),
        };
        fact(text!("inspector.breaker"), breaker);
    }
    if proxy.settings().buffering.is_some() {
        fact(text!("inspector.keeps_back"), text!("inspector.keeps_back.writes", writes = proxy.buffered()));
    }
}

fn ring_facts(run: &ClusterRun, ring: &RingNode, fact: &mut impl FnMut(&str, String)) {
    let (now, members) = (run.world().now(), ring.gossip());
    let name = |member: u16| run.world().body(ring.settings().nodes[usize::from(member)]).name();
    let names = |members: Vec<String>| {
        if members.is_empty() { text!("inspector.nobody").to_string() } else { members.join(", ") }
    };
    let (own, tokens) = (ring.index(), ring.view().ring());
    let share = format!("{:.1}", tokens.share(own) * 100.0);
    let owned = text!("inspector.ring.owned", share, tokens = tokens.tokens_of(own));
    let owned = match standing(ring) {
        Some((words, _)) => format!("{words}, {owned}"),
        None => owned,
    };
    fact(text!("inspector.ring"), owned);
    if let Some(done) = ring.streamed() {
        let (done, rows) = (format!("{:.0}", done * 100.0), ring.rows_received());
        fact(text!("inspector.streaming"), text!("inspector.streaming.done", done, rows));
    }
    let neighbours = members.overlay().places().map(|(neighbour, stand_in)| match stand_in {
        Some(other) => text!("inspector.knows.stand_in", node = name(other), neighbour = name(neighbour)),
        None => name(neighbour).to_string(),
    });
    let knows_all = members.settings().with_everybody;
    let known =
        if knows_all { text!("inspector.knows.all").to_string() } else { names(neighbours.collect()) };
    fact(text!("inspector.knows"), known);
    let (parts, _) = run.overlay();
    if parts > 1 && !knows_all {
        fact(text!("inspector.overlay"), text!("inspector.overlay.parts", parts));
    }
    fact(
        text!("inspector.believes_dead"),
        names(members.believed_dead().take(BELIEFS_MAX).map(|dead| name(dead).to_string()).collect()),
    );
    fact(
        text!("inspector.coordinates"),
        text!("inspector.coordinates.requests", requests = ring.in_flight()),
    );
    if ring.settings().speculative_retry.is_some() {
        fact(text!("inspector.speculative_reads"), ring.speculations().to_string());
    }
    if ring.settings().versions == Versions::Siblings {
        fact(text!("inspector.siblings"), text!("inspector.siblings.rows", rows = ring.rows_with_siblings()));
    }
    if !ring.hints().is_empty() {
        fact(text!("inspector.hints"), ring.hints().len().to_string());
    }
    if let Some(store) = ring.store_on_disk() {
        store_facts(ring, store, fact);
    }
    let own = members.own_rumour();
    let says =
        if members.swim().is_some() { text!("inspector.incarnation") } else { text!("inspector.heartbeat") };
    fact(says, own.version.to_string());
    if let Some(swim) = members.swim().filter(|swim| swim.settings().lifeguard) {
        let score = swim.health().score();
        fact(
            text!("inspector.local_health"),
            text!("inspector.local_health.score", score, factor = score + 1),
        );
    }
    let nodes = ring.settings().nodes.len();
    let (heard, kilobytes) = (members.heard_of(), members.memory_bytes().div_ceil(1_000));
    fact(text!("inspector.heard_of"), text!("inspector.heard_of.nodes", heard, nodes, kilobytes));
    let others = (0..nodes as u16).filter(|member| *member != ring.index());
    let beliefs = others.filter_map(|member| Some((member, members.belief(member, now)?)));
    // Of a large ring those about whom there is something to say.
    let worth = |belief: &Belief| {
        nodes <= BELIEFS_MAX || !belief.is_alive || belief.suspicion > 0.5 || belief.rumour.is_none()
    };
    for (member, belief) in beliefs.filter(|(_, belief)| worth(belief)).take(BELIEFS_MAX) {
        fact(name(member), belief_words(ring, member, &belief, now, name(belief.heard_from)));
    }
}

fn store_facts(ring: &RingNode, store: &Store, fact: &mut impl FnMut(&str, String)) {
    let megabytes = |bytes: u64| format!("{:.2} MB", bytes as f64 / 1e6);
    let counts = store.counts;
    if ring.is_replaying() {
        let records = store.memtable().records();
        fact(text!("inspector.commit_log"), text!("inspector.commit_log.replays", records));
    }
    let is_flushing = store.flushing().is_some();
    let (bytes, room) = (store.memtable().bytes(), store.settings().memtable_bytes);
    let (size, room) = (megabytes(bytes), megabytes(room));
    fact(text!("inspector.memtable"), text!("inspector.memtable.size", size, room, is_flushing));
    if ring.writes_stalled() > 0 {
        fact(text!("inspector.writes_wait"), ring.writes_stalled().to_string());
    }
    let size = megabytes(store.tables().iter().map(|table| table.bytes()).sum());
    let (tables, due) = (store.tables().len(), store.pending_compactions());
    fact(text!("inspector.sorted_tables"), text!("inspector.sorted_tables.size", tables, size, due));
    let tables = format!("{:.2}", counts.tables_read as f64 / counts.reads.max(1) as f64);
    fact(text!("inspector.read_looks_into"), text!("inspector.read_looks_into.tables", tables));
    let (flushed, compacted) = (counts.flushed_bytes, counts.compacted_bytes);
    let factor = format!("{:.1}", (flushed + compacted) as f64 / flushed.max(1) as f64);
    let (flushed, compacted) = (megabytes(flushed), megabytes(compacted));
    fact(text!("inspector.written"), text!("inspector.written.by", flushed, compacted, factor));
    let (blocks, room) = store.cache_fill();
    let asked = (counts.cache_hits + counts.cache_misses).max(1);
    let share = format!("{:.0}", counts.cache_hits as f64 / asked as f64 * 100.0);
    fact(text!("inspector.block_cache"), text!("inspector.block_cache.filled", blocks, room, share));
}

/// `alive, φ 0.4, heartbeat 17 from ring-2 by 3 hops`.
fn belief_words(ring: &RingNode, member: u16, belief: &Belief, now: SimTime, from: &str) -> String {
    let rumour = belief.rumour;
    let standing = match (belief.is_alive, rumour.standing) {
        (false, _) => text!("inspector.belief.dead"),
        (true, RumouredStanding::Suspected) => text!("inspector.belief.suspected"),
        _ if rumour.is_none() => text!("inspector.belief.unknown"),
        _ => text!("inspector.belief.alive"),
    };
    let mut words = standing.to_string();
    let is_swim = ring.gossip().swim().is_some();
    if belief.is_alive && !is_swim {
        words += &format!(", φ {:.1}", ring.gossip().phi(member, now));
    }
    if !rumour.is_none() {
        let (version, hops) = (rumour.version, rumour.hops);
        words += ", ";
        words += &text!("inspector.belief.rumour", is_swim, version, from, hops);
    }
    words
}

fn mysql_facts(run: &ClusterRun, node: NodeId, server: &MySql, fact: &mut impl FnMut(&str, String)) {
    let now = run.world().now();
    match server.standing() {
        _ if server.is_recovering() => {
            let transactions = server.recovered();
            fact(text!("inspector.role"), text!("inspector.role.recovers", transactions));
        }
        _ if let Some(raft) = server.raft() => {
            fact(text!("inspector.role"), super::sql_words::raft_state(raft));
            let (entries, committed) = (raft.entries().last_index(), raft.commit_index());
            fact(text!("inspector.raft_log"), text!("inspector.raft_log.entries", entries, committed));
        }
        Standing::Primary => {
            fact(text!("inspector.role"), text!("said.state.primary", epoch = server.epoch()));
        }
        Standing::Replica { source: Some(source) } => {
            let source = run.world().body(source).name();
            fact(text!("inspector.role"), text!("inspector.role.replica", source, epoch = server.epoch()));
        }
        Standing::Replica { source: None } => {
            fact(text!("inspector.role"), text!("inspector.role.none").to_string());
        }
    }
    if let Some(until) = server.lease_until() {
        let left = match until.since(run.world().body(node).clock(now)).0 {
            0 => text!("inspector.lease.none").to_string(),
            left => text!("inspector.lease.left", ms = format!("{:.0}", left as f64 / 1e6)),
        };
        fact(text!("inspector.lease"), left);
    }
    if server.range().is_some() || server.stands_by() {
        fact(text!("inspector.keys"), keys(run, server.range()));
    }
    let position = server.executed();
    fact(
        text!("inspector.executed"),
        text!("inspector.executed.position", transaction = position.sequence, epoch = position.epoch),
    );
    if server.is_primary() {
        let transactions = server.uncommitted();
        fact(text!("inspector.in_commit"), text!("inspector.transactions", transactions));
        fact(text!("inspector.contended_rows"), server.contended_rows().to_string());
        if server.is_degraded() {
            fact(text!("inspector.semi_synchronous"), text!("inspector.semi_synchronous.off").to_string());
        }
    } else {
        let transactions = server.relay_len();
        fact(text!("inspector.relay_log"), text!("inspector.relay_log.wait", transactions));
        if let Some(lag) = run.lag_of(node) {
            fact(text!("inspector.behind"), format!("{lag:.1} ms"));
        }
    }
    if let Some((rows, is_locked)) = server.schema_change() {
        fact(text!("inspector.schema_change"), text!("inspector.schema_change.done", rows, is_locked));
    }
    if server.is_restoring() {
        fact(text!("inspector.copy"), text!("inspector.copy.taken").to_string());
    }
    if let Some(pool) = server.buffer_pool() {
        let (pages, room) = pool.fill();
        let share = format!("{:.0}", pool.hits as f64 / (pool.hits + pool.misses).max(1) as f64 * 100.0);
        fact(text!("inspector.buffer_pool"), text!("inspector.buffer_pool.filled", pages, room, share));
    }
    if server.recovered() > 0 && !server.is_recovering() {
        let transactions = server.recovered();
        fact(text!("inspector.recovered"), text!("inspector.transactions", transactions));
    }
    if server.errant() > 0 {
        let transactions = server.errant();
        fact(text!("inspector.gave_up"), text!("inspector.gave_up.errant", transactions));
    }
}
