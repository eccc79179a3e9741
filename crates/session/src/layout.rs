//! Builds the static description of a run, which the page receives once.

use crate::run::Session;
use faultline_board::Drawing;
use faultline_cluster::blueprint::Blueprint;
use faultline_cluster::effective_faults;
use faultline_cluster::run::ClusterRun;
use faultline_engine::NodeId;
use faultline_ring::token_ring::TokenRing;
use faultline_ring::view::View;
use faultline_scenario::design::{Content, Design, Part, Wire};
use faultline_scenario::draft::Draft;
use faultline_scenario::kind::Kind;
use faultline_scenario::names::{NodeRole, NodeSlot};
use faultline_scenario::schema::{
    FencingMode, GossipPeers, LevelName, ReadFrom, RegionSection, ReplicationMode, WorkloadSection,
};
use faultline_sql::shard_map::ShardMap;
use faultline_texts::{separator, text};
use faultline_words::frame::{ClusterLayout, Layout, LinkLayout, LinkUse, NodeLayout, PartLayout};
use faultline_words::titles::{assign_titles, part_name};
use faultline_words::wire_words::wire_scopes;
use std::collections::BTreeMap;

/// Largest ring size for which the picture draws all gossip links of a full mesh.
const ALL_LINKED_MAX: u16 = 12;
/// Maximum number of popular keys that the diagram of a token ring may label.
const RING_KEYS_MAX: usize = 24;

/// Builds the static description of a run for the page. If the user has a drawing that cannot run yet, the
/// parts and wires come from that drawing.
pub fn layout(session: &Session) -> Layout {
    let scenario = session.scenario();
    let runs = session.clusters().iter().zip(&scenario.clusters);
    let mut clusters: Vec<ClusterLayout> =
        runs.map(|(run, section)| cluster_layout(session, run, &Design::of(section))).collect();
    for (cluster, design) in clusters.iter_mut().zip(scenario.draft.iter().flat_map(Draft::designs)) {
        lay_out(cluster, &Drawing::new(design.clone()));
    }
    let selectors = || scenario.faults.iter().flat_map(|scheduled| scheduled.fault.selectors());
    let names_zone = selectors().any(|nodes| !nodes.zones.is_empty());
    let is_divided = |region: &RegionSection| {
        let mut named =
            selectors().map(|nodes| region.zones.iter().filter(|zone| nodes.zones.contains(zone)).count());
        named.any(|count| count > 0 && count < region.zones.len())
    };
    let divides_region = scenario.regions.iter().any(is_divided);
    let zones_of = |region: &RegionSection| {
        let zones = (0..).zip(&scenario.zones).filter(|(_, zone)| region.zones.contains(zone));
        (region.name.clone(), zones.map(|(index, _)| index).collect())
    };
    Layout {
        regions: scenario.regions.iter().filter(|_| !divides_region).map(zones_of).collect(),
        scenario_name: scenario.name.clone(),
        title: scenario.title.clone(),
        question: scenario.question.clone(),
        things_to_try: scenario.things_to_try.clone(),
        seed: session.seed(),
        end_ns: session.end().0,
        zones: scenario.zones.clone(),
        bucket_ns: session.bucket().0,
        clusters,
        price_sheet: format!("{}, {}", session.prices().title, session.prices().date),
        copies: scenario.scale.as_ref().map_or(1.0, |scale| scale.copies),
        has_script: scenario.script.is_some(),
        typed_until_ns: session
            .commands()
            .last()
            .filter(|_| {
                session
                    .commands()
                    .iter()
                    .any(|own| matches!(own.command, crate::command::Command::Sql { .. }))
            })
            .map(|last| last.at.0),
        is_about_zones: names_zone || !scenario.regions.is_empty(),
    }
}

/// Replaces a cluster's parts and wires with those of a drawing. Parts that exist in the run keep their
/// nodes, and new parts have none.
pub fn lay_out(cluster: &mut ClusterLayout, drawing: &Drawing) {
    let parts = drawing.parts();
    let place = |key: &str| parts.iter().position(|part| part.key == key).map(|place| place as u8);
    let wire = |(from, to)| Some(((place(from)?, place(to)?), drawing.data_of((from, to)).join(separator())));
    let wires = drawing.wires().into_iter().filter_map(wire);
    let ran = |(from, to): (&str, &str)| {
        let key = |place: u8| cluster.parts[usize::from(place)].key.as_str();
        cluster.wires.iter().position(|wire| (key(wire.0), key(wire.1)) == (from, to))
    };
    let drawn = drawing.wires().into_iter().filter(|(from, to)| place(from).and(place(to)).is_some());
    let as_run = |wire| {
        let stated = drawing.said_on(wire, "as").and_then(|name| serde_json::from_value(name.clone()).ok());
        match ran(wire).filter(|place| stated.is_none() || stated == cluster.wire_meanings[*place]) {
            Some(place) => (cluster.wire_meanings[place], cluster.wire_scopes[place].clone()),
            None => (stated, String::new()),
        }
    };
    let (meanings, scopes) = drawn.map(as_run).unzip();
    let regions = drawing
        .regions()
        .into_iter()
        .map(|(name, parts)| (name.to_string(), parts.into_iter().filter_map(place).collect()));
    (cluster.wire_meanings, cluster.wire_scopes, cluster.regions) = (meanings, scopes, regions.collect());
    let running = |key: &str| cluster.parts.iter().find(|part| part.key == key);
    let part = |part: &faultline_board::Part| PartLayout {
        key: part.key.to_string(),
        kind: part.kind.name().to_string(),
        name: drawing.shown_name(part.key),
        nodes: running(part.key).map(|part| part.nodes.clone()).unwrap_or_default(),
        assistants: running(part.key).map_or(0, |part| part.assistants),
        why_idle: running(part.key).map(|part| part.why_idle.clone()).unwrap_or_default(),
        place: drawing.place(part.key),
        is_open: drawing.is_open(part.key),
    };
    cluster.parts = parts.iter().map(part).collect();
    (cluster.wires, cluster.wire_data) = wires.unzip();
    assign_titles(cluster, &drawing.node_names());
}

/// Builds one cluster's layout. `design` is the running design, with its current names and positions.
fn cluster_layout(session: &Session, run: &ClusterRun, design: &Design) -> ClusterLayout {
    let place = |key: &String| design.parts.iter().position(|part| part.key == *key).map(|place| place as u8);
    let mut cluster = ClusterLayout {
        name: run.name().to_string(),
        kind: design.system().to_string(),
        summary: summary(design),
        nodes: run.world().node_ids().map(|node| node_layout(session, run, node)).collect(),
        links: links(run),
        ring_keys: ring_keys(run.blueprint()),
        has_tables: run.database().is_some_and(|own| !own.schema().tables.is_empty()),
        parts: parts(run, design, &session.scenario().workload),
        wires: design.wires.iter().map(Wire::drawn).map(|(from, to)| (from as u8, to as u8)).collect(),
        wire_data: design
            .wires
            .iter()
            .map(|wire| if design.has_own_kinds() { String::new() } else { wire.data().join(separator()) })
            .collect(),
        wire_meanings: design.wires.iter().map(|wire| Some(wire.meaning)).collect(),
        wire_scopes: wire_scopes(design, session.scenario()),
        regions: design
            .regions
            .iter()
            .map(|frame| (frame.name.clone(), frame.parts.iter().filter_map(place).collect()))
            .collect(),
    };
    let board = design.board();
    let given: Vec<(&str, &str)> =
        board.names.iter().map(|given| (given.node.as_str(), given.name.as_str())).collect();
    assign_titles(&mut cluster, &given);
    cluster
}

fn node_layout(session: &Session, run: &ClusterRun, node: NodeId) -> NodeLayout {
    let blueprint = run.blueprint();
    let slot = blueprint.directory.seats[node.index()];
    let (shard, number) = slot.post.numbers();
    let machine = blueprint.machine(slot);
    let ring = match slot.post {
        NodeRole::RingNode(number) => run.token_ring(slot.part.into()).zip(Some(number as u16 - 1)),
        _ => None,
    };
    let arcs = ring.map_or_else(Vec::new, |(ring, own)| arcs(ring, own));
    NodeLayout {
        faults: effective_faults(&blueprint.design, &session.scenario().workload, slot)
            .into_iter()
            .map(String::from)
            .collect(),
        adds_up: matches!(slot.post, NodeRole::Worker(_)) && blueprint.design.counts_in(slot.part.into()),
        has_raft: blueprint.directory.is_raft_server(node),
        name: blueprint.directory.names[node.index()].clone(),
        title: blueprint.directory.names[node.index()].clone(),
        caption: String::new(),
        leads: matches!(slot.post, NodeRole::Mysql { member: 1, .. }),
        role: slot.role().to_string(),
        label: label(shard.and_then(|_| run.shard_map(slot.part.into())), slot),
        zone: blueprint.directory.zones_of[node.index()],
        shard: shard.map(|shard| (shard - 1) as u8),
        ordinal: (number - 1) as u16,
        machine_type: machine.map_or_else(String::new, |machine| machine.machine_type.clone()),
        usd_per_hour: machine
            .and_then(|machine| session.prices().usd_per_hour(&machine.machine_type))
            .unwrap_or(0.0),
        arcs,
        moving_arcs: Vec::new(),
    }
}

fn arcs(ring: &TokenRing, own: u16) -> Vec<(f32, f32)> {
    let own_ranges = ring.ranges().filter(|(owner, _, _)| *owner == own);
    own_ranges.map(|(_, end, length)| ((end - length) as f32, length as f32)).collect()
}

/// Returns every node's token ranges in its ring, as arcs for the picture. Empty without a ring.
pub(super) fn ring_arcs(run: &ClusterRun) -> Vec<Vec<(f32, f32)>> {
    of_ring_nodes(run, |view, own| arcs(view.ring(), own))
}

/// Returns, for each node, the token ranges that it takes over while joining or gives away while leaving.
/// Empty without a ring.
pub(super) fn moving_arcs(run: &ClusterRun) -> Vec<Vec<(f32, f32)>> {
    of_ring_nodes(run, |view, own| match &view.change {
        Some(change) if change.mover == own => [arcs(&view.current, own), arcs(&change.next, own)].concat(),
        _ => Vec::new(),
    })
}

/// Returns a list for each node: for a ring node, from its ring's membership and its index in that ring.
fn of_ring_nodes<T>(run: &ClusterRun, list: impl Fn(&View, u16) -> Vec<T>) -> Vec<Vec<T>> {
    let Blueprint { design, directory, .. } = run.blueprint();
    let views: BTreeMap<usize, &View> =
        design.rings().filter_map(|(part, _)| Some((part, run.membership_of(part)?))).collect();
    let of = |slot: &NodeSlot| match (slot.post, views.get(&slot.part.into())) {
        (NodeRole::RingNode(number), Some(view)) => list(view, number as u16 - 1),
        _ => Vec::new(),
    };
    directory.seats.iter().filter(|_| !views.is_empty()).map(of).collect()
}

/// Returns popular keys with their positions on a token ring. The picture labels the same keys on every ring,
/// so these are keys that all rings store.
fn ring_keys(blueprint: &Blueprint) -> Vec<(String, f32)> {
    let (keys, rings) = (&blueprint.traffic.keys, blueprint.design.rings());
    let is_of_rings = |key: &u32| {
        rings.clone().next().is_some() && rings.clone().all(|(ring, _)| blueprint.records.stores(ring, *key))
    };
    let popular = (0..keys.drawn().min(RING_KEYS_MAX) as u32)
        .filter(|key| !blueprint.is_summed(*key) && is_of_rings(key));
    popular.map(|key| (keys.name(key), crate::following::turns_of(keys.token(key)))).collect()
}

/// Returns the [label](NodeLayout::label) of every node under its database's current shard map. Empty without
/// a database.
pub(super) fn shard_labels(run: &ClusterRun) -> Vec<String> {
    let Blueprint { design, directory, .. } = run.blueprint();
    let maps: BTreeMap<usize, &ShardMap> =
        design.databases().filter_map(|(part, _)| Some((part, run.shard_map(part)?))).collect();
    let slots = directory.seats.iter().filter(|_| !maps.is_empty());
    slots.map(|slot| label(maps.get(&slot.part.into()).copied(), *slot)).collect()
}

/// Returns a node's shard label: a key range such as `A–M`, or `spare` for a shard without a range. Empty for
/// a node outside a shard.
fn label(map: Option<&ShardMap>, slot: NodeSlot) -> String {
    match slot.post {
        NodeRole::ShardProxy { shard, .. } | NodeRole::Mysql { shard, .. } => {
            let range = map.and_then(|map| map.label(shard as usize - 1));
            range.unwrap_or_else(|| text!("said.state.spare").to_string())
        }
        _ => String::new(),
    }
}

/// The parts of a design, as the board draws them.
fn parts(run: &ClusterRun, design: &Design, workload: &WorkloadSection) -> Vec<PartLayout> {
    let (idle, callers) = design.passed_by(workload);
    let callers =
        Vec::from_iter(callers.iter().map(|caller| faultline_texts::name(design.parts[*caller].name())))
            .join(separator());
    let (slots, board) = (&run.blueprint().directory.seats, design.board());
    let assists = |slot: &NodeSlot| {
        matches!(
            (design.kind_of(slot.part.into()), slot.post),
            (Kind::Workers, NodeRole::ObjectStore)
                | (Kind::EventLog, NodeRole::Service(_))
                | (Kind::Database, NodeRole::Connector)
                | (Kind::Gateway, NodeRole::Hub(_))
        )
    };
    let of_part = |part: usize| {
        let nodes = slots.iter().enumerate().filter(move |(_, slot)| usize::from(slot.part) == part);
        nodes.map(|(node, _)| node as u16).collect()
    };
    let parts = design.parts.iter().enumerate().map(|(place, part)| PartLayout {
        key: part.key.clone(),
        kind: part.content.kind().to_string(),
        name: part_name(design, part),
        nodes: of_part(place),
        place: board.places.get(&part.key).map(|[x, y]| (*x as f32, *y as f32)),
        is_open: board.open.contains(&part.key),
        assistants: slots.iter().filter(|slot| usize::from(slot.part) == place && assists(slot)).count(),
        why_idle: if idle.contains(&place) { text!("part.passed-by", callers) } else { String::new() },
    });
    parts.collect()
}

/// Returns a short description of a cluster: its main settings, or for a drawn design the names of its parts.
fn summary(design: &Design) -> String {
    if design.system() == "design" {
        let title = |part: &Part| {
            faultline_texts::name(&part.content.kind().name_of(&part.key, part.name())).to_string()
        };
        return Vec::from_iter(design.parts.iter().map(title)).join(separator());
    }
    let mut parts = Vec::new();
    // A built-in system has one store, apart from a counting service's database of titles beside its ring.
    match (design.rings().next(), design.databases().next()) {
        (None, Some((_, sql))) => {
            parts.push(text!(
                "layout.shards",
                shards = sql.shard_count(),
                is_by_hash = sql.hash_shards.is_some()
            ));
            if sql.replicas == 0 {
                parts.push(text!("layout.no_replicas").to_string());
            } else {
                parts.push(text!("layout.replicas", replicas = sql.replicas));
                let mode = match sql.replication_in_effect() {
                    ReplicationMode::Asynchronous => text!("layout.asynchronous"),
                    ReplicationMode::SemiSynchronous { .. } => text!("layout.semi_synchronous"),
                    ReplicationMode::Synchronous => text!("layout.synchronous"),
                    ReplicationMode::Raft => text!("layout.raft"),
                };
                parts.push(mode.to_string());
                match sql.fencing_in_effect() {
                    FencingMode::None => {}
                    FencingMode::SemiSync => parts.push(text!("layout.no_time_out").to_string()),
                    FencingMode::LeaseMs(_) => parts.push(text!("layout.lease").to_string()),
                    FencingMode::ShutdownMs(_) => parts.push(text!("layout.shutdown").to_string()),
                }
                let reads = match sql.reads {
                    ReadFrom::Primary => text!("layout.reads.primary"),
                    ReadFrom::Replica => text!("layout.reads.replica"),
                    ReadFrom::WithinLagMs(_) => text!("layout.reads.within_lag"),
                    ReadFrom::ReadYourWritesWaitMs(_) => text!("layout.reads.own_writes"),
                };
                parts.push(reads.to_string());
            }
            if sql.cache.entries == 0 {
                parts.push(text!("layout.no_cache").to_string());
            }
        }
        (Some((_, ring)), _) => {
            let level = |name: Option<LevelName>, count: u32| {
                name.map_or(count.to_string(), |name| name.in_words().to_string())
            };
            // The number changes while a ring with spares runs.
            parts.extend((ring.spares == 0).then(|| text!("layout.nodes", nodes = ring.nodes)));
            parts.push(text!("layout.n", n = ring.n, per_region = ring.n_per_region));
            parts.push(text!("layout.r", count = level(ring.read_level, ring.r)));
            parts.push(text!("layout.w", count = level(ring.write_level, ring.w)));
            if ring.sloppy_quorum {
                parts.push(text!("layout.sloppy").to_string());
            }
            if ring.hinted_handoff.is_some() {
                parts.push(text!("layout.hints").to_string());
            }
        }
        (None, None) => {}
    }
    parts.join(separator())
}

fn links(run: &ClusterRun) -> Vec<LinkLayout> {
    let blueprint = run.blueprint();
    let slots = &blueprint.directory.seats;
    let nodes = |wanted: fn(&NodeRole) -> bool| {
        slots.iter().enumerate().filter(move |(_, slot)| wanted(&slot.post)).map(|(at, _)| at as u16)
    };
    let of_part = |part: usize, wanted: fn(&NodeRole) -> bool| {
        nodes(wanted).filter(move |node| usize::from(slots[usize::from(*node)].part) == part)
    };
    let mut links = Vec::new();
    let mut link = |from: u16, to: u16, use_for: LinkUse| links.push(LinkLayout { from, to, use_for });
    let maps = blueprint.maps.iter().enumerate();
    for (part, map) in maps.filter_map(|(part, map)| Some((part, map.as_ref()?))) {
        for proxy in of_part(part, |role| matches!(role, NodeRole::QueryProxy(_))) {
            let shard_proxies = map.shards.iter().flat_map(|shard| &shard.proxies);
            shard_proxies.for_each(|shard_proxy| link(proxy, shard_proxy.0, LinkUse::Query));
        }
        let has_tablets =
            matches!(&blueprint.design.parts[part].content, Content::Database(sql) if sql.tablets);
        for shard in &map.shards {
            for (at, proxy) in shard.proxies.iter().enumerate() {
                let servers = if has_tablets { &shard.nodes[at..=at] } else { &shard.nodes[..] };
                servers.iter().for_each(|node| link(proxy.0, node.0, LinkUse::Query));
            }
            let replicas = shard.nodes.iter().filter(|node| **node != shard.primary);
            replicas.for_each(|node| link(shard.primary.0, node.0, LinkUse::Replication));
            for store in of_part(part, |role| matches!(role, NodeRole::BackupStore)) {
                shard.nodes.iter().for_each(|node| link(store, node.0, LinkUse::HealthCheck));
            }
            for config in of_part(part, |role| matches!(role, NodeRole::Config(_))) {
                shard.nodes.iter().for_each(|node| link(config, node.0, LinkUse::HealthCheck));
            }
        }
    }
    for (part, settings) in blueprint.design.rings() {
        let ring: Vec<u16> = of_part(part, |role| matches!(role, NodeRole::RingNode(_))).collect();
        let nodes = run.neighbours_of(part).len() as u16;
        let all: Vec<u16> = (0..if nodes <= ALL_LINKED_MAX { nodes } else { 0 }).collect();
        for (at, neighbours) in run.neighbours_of(part).iter().enumerate() {
            let known = if settings.gossip.peers == GossipPeers::Everybody { &all } else { neighbours };
            for peer in known.iter().filter(|peer| usize::from(**peer) > at) {
                link(ring[at], ring[usize::from(*peer)], LinkUse::Gossip);
            }
        }
    }
    links
}
