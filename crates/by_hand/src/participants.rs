//! Selects the nodes of a "by hand" picture, assigns them to columns, and decides which of them are
//! connected.

use crate::playback::{Node, Target};
use crate::values::Subject;
use faultline_cluster::script::{Moment, ScriptEvent, UnderWay};
use faultline_engine::NodeId;
use faultline_scenario::design::Design;
use faultline_scenario::names::{NodeRole, NodeSlot};
use std::collections::BTreeSet;

/// If a design has at most this many nodes on the request path, all are drawn. Otherwise only the nodes that
/// the script involves are drawn.
const WHOLE_MAX: usize = 5;
/// Maximum size of a group of peers that is drawn fully connected. In a larger group, only peers that
/// exchange a message are connected.
const MESH_MAX: usize = 4;

pub(crate) struct Participants {
    /// The ids of the shown nodes, in the order of the picture.
    pub ids: Vec<NodeId>,
    pub nodes: Vec<Node>,
    pub links: Vec<(usize, usize)>,
    pub targets: Vec<Target>,
}

/// Returns every message of a snapshot, including messages that were lost immediately.
pub(crate) fn messages_of(moment: &Moment) -> impl Iterator<Item = &UnderWay> {
    let told = moment.happenings.iter().filter_map(|happening| match happening {
        ScriptEvent::Sent { message, .. } | ScriptEvent::Undelivered(message) => Some(message),
        _ => None,
    });
    moment.under_way.iter().chain(told)
}

impl Participants {
    pub fn of(subject: &Subject) -> Participants {
        let blueprint = subject.run.blueprint();
        let (slots, names) = (&blueprint.directory.seats, &blueprint.directory.names);
        let moments = subject.runner.moments().iter();
        let ways: BTreeSet<(NodeId, NodeId)> = moments
            .flat_map(|moment| messages_of(moment))
            .map(|message| (message.from, message.to))
            .collect();
        let servers: Vec<NodeId> = subject
            .run
            .world()
            .node_ids()
            .filter(|node| !matches!(slots[node.index()].post, NodeRole::Client(_)))
            .collect();
        let mut ids = shown(subject, &ways, &servers);
        let depths = depths(&blueprint.design);
        let tier =
            |node: &NodeId| (depths[usize::from(slots[node.index()].part)], tier(slots[node.index()].post));
        ids[subject.clients.len()..].sort_by_key(|node| (tier(node), *node));
        let tiers: BTreeSet<_> = ids.iter().map(tier).collect();
        let node = |id: &NodeId| {
            let (slot, hue) = (slots[id.index()], subject.clients.iter().position(|client| client == id));
            let label = subject.runner.cast().clients.iter().find(|(_, client)| client == id);
            let endpoints = subject.run.node(*id).client().map_or(&[][..], |client| client.endpoints);
            Node {
                name: label.map_or_else(|| names[id.index()].clone(), |(label, _)| label.to_string()),
                title: subject.name(*id).to_string(),
                kind: blueprint.design.parts[usize::from(slot.part)].content.kind().name().to_string(),
                hue: hue.map(|hue| hue as u8),
                column: tiers.range(..tier(id)).count() as u8,
                group: group(slot),
                rows: 0,
                endpoints: (0..servers.len())
                    .filter(|target| endpoints.contains(&servers[*target]))
                    .collect(),
            }
        };
        let nodes: Vec<Node> = ids.iter().map(node).collect();
        let target = |id: &NodeId| Target {
            name: names[id.index()].clone(),
            title: subject.name(*id).to_string(),
            part: slots[id.index()].part,
        };
        let is_linked = |(one, other): &(usize, usize)| {
            let peers =
                nodes.iter().filter(|node| node.group.is_some() && node.group == nodes[*one].group).count();
            ways.contains(&(ids[*one], ids[*other]))
                || ways.contains(&(ids[*other], ids[*one]))
                || (nodes[*one].group == nodes[*other].group && (1..=MESH_MAX).contains(&peers))
        };
        let pairs = (0..ids.len()).flat_map(|other| (0..other).map(move |one| (one, other)));
        let links = pairs.filter(is_linked).collect();
        Participants { targets: servers.iter().map(target).collect(), links, ids, nodes }
    }

    pub fn index_of(&self, node: NodeId) -> Option<usize> {
        self.ids.iter().position(|id| *id == node)
    }
}

/// Returns the nodes to draw: the script's clients first, then the servers that are shown.
fn shown(subject: &Subject, ways: &BTreeSet<(NodeId, NodeId)>, servers: &[NodeId]) -> Vec<NodeId> {
    let slots = &subject.run.blueprint().directory.seats;
    let is_on_the_way =
        |node: &NodeId| !matches!(slots[node.index()].post, NodeRole::Config(_) | NodeRole::BackupStore);
    let mut others: BTreeSet<NodeId> = servers.iter().copied().filter(is_on_the_way).collect();
    if others.len() > WHOLE_MAX {
        others.clear();
    }
    others.extend(ways.iter().flat_map(|(from, to)| [*from, *to]));
    for moment in subject.runner.moments() {
        others.extend(servers.iter().filter(|node| {
            !moment.nodes[node.index()].holdings.is_empty() || moment.nodes[node.index()].raft.is_some()
        }));
    }
    subject
        .clients
        .iter()
        .copied()
        .chain(others.into_iter().filter(|node| !subject.clients.contains(node)))
        .collect()
}

/// Returns, for each part, the length of the longest path of wires that leads to it.
fn depths(design: &Design) -> Vec<usize> {
    let mut depths = vec![0; design.parts.len()];
    for _ in 0..design.parts.len() {
        for wire in &design.wires {
            depths[wire.to] = depths[wire.to].max(depths[wire.from] + 1).min(design.parts.len());
        }
    }
    depths
}

/// Returns a node's column within a database: query proxies, then shard proxies, then servers.
fn tier(role: NodeRole) -> u8 {
    match role {
        NodeRole::ShardProxy { .. } => 1,
        NodeRole::Mysql { .. } | NodeRole::BackupStore => 2,
        _ => 0,
    }
}

fn group(slot: NodeSlot) -> Option<u16> {
    let part = u16::from(slot.part) << 8;
    match slot.post {
        NodeRole::Mysql { shard, .. } => Some(part | (shard % 256) as u16),
        NodeRole::RingNode(_) | NodeRole::Broker(_) => Some(part),
        _ => None,
    }
}
