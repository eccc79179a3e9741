//! Decides which nodes share a card, and names the cards.

use crate::lettering::width_of;
use crate::{TEXT_INSET, TEXT_SIZE, TITLE_INSET};
use faultline_scenario::kind::Kind;
use faultline_scenario::names::*;
use faultline_texts::text;
use faultline_words::frame::{ClusterLayout, NodeLayout};
use faultline_words::titles::{capitalised, part_title};

/// Minimum widths of a users' card and of other cards, in pixels, so that their usual status lines fit.
const USERS_WIDTH_MIN: f32 = 80.0;
const WIDTH_MIN: f32 = 124.0;

/// How far the diagram merges a design's nodes into shared cards (boxes). Each level includes the levels
/// before it.
///
/// The *main* nodes merge last. They are the brokers and workers of a counting service, and otherwise the
/// servers of stores.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Fold {
    /// Every node has its own card in the diagram, except that users share one.
    Nothing,
    /// Auxiliary nodes, such as proxies, share one card per role in the diagram.
    Roles,
    /// Query proxies and shard proxies share one card.
    Proxies,
    /// All auxiliary nodes of a part, such as its proxies, share one card in the diagram.
    Others,
    /// The servers of a shard share one card in the diagram.
    Shards,
    MainNodes,
    Parts,
}

impl Fold {
    pub const ALL: [Fold; 7] =
        [Fold::Nothing, Fold::Roles, Fold::Proxies, Fold::Others, Fold::Shards, Fold::MainNodes, Fold::Parts];
}

/// A group of nodes that share a card, before the card is positioned.
pub(crate) struct Group {
    pub nodes: Vec<u16>,
    pub title: String,
    pub icon: Kind,
    pub lane: usize,
    /// The card's position along the request path. Cards of the same tier are stacked vertically.
    pub tier: usize,
    pub width_min: f32,
}

/// The node roles that are drawn in front of their part's servers, brokers or workers, in this order.
const BEFORE_MAIN: [&[&str]; 3] = [&[CONFIG, BACKUP_STORE], &[QUERY_PROXY], &[SHARD_PROXY]];

fn tier(depth: usize, role: &str) -> usize {
    let within = BEFORE_MAIN.iter().position(|roles| roles.contains(&role)).unwrap_or(BEFORE_MAIN.len());
    depth * (BEFORE_MAIN.len() + 1) + within
}

/// Returns, for each part, the length of the longest path of wires that leads to it. Stores that replicate to
/// each other get the same depth.
fn depths(cluster: &ClusterLayout) -> Vec<usize> {
    let (wires, parts) = (cluster.leading_wires(), cluster.parts.len());
    let mut depths = vec![0; parts];
    for (from, to) in (0..parts).flat_map(|_| &wires).map(|(from, to)| (usize::from(*from), usize::from(*to)))
    {
        depths[to] = depths[to].max(depths[from] + 1).min(parts);
    }
    depths
}

/// Groups a design's nodes into the diagram's cards, sorted along the request path. `zones` lists the zones
/// of each horizontal band, and is empty if zones are not drawn.
pub(crate) fn fold(cluster: &ClusterLayout, fold: Fold, zones: &[Vec<u8>]) -> Vec<Group> {
    fold_some(cluster, fold, zones, &|_| true)
}

/// Like [`fold`], for only some of the nodes.
pub(crate) fn fold_some(
    cluster: &ClusterLayout,
    fold: Fold,
    zones: &[Vec<u8>],
    is_wanted: &dyn Fn(u16) -> bool,
) -> Vec<Group> {
    let has_workers = cluster.kind != "design" && cluster.nodes.iter().any(|node| node.role == WORKER);
    let main = if has_workers { [BROKER, WORKER] } else { [MYSQL, RING_NODE] };
    let mut keyed = Vec::new();
    for (part, layout) in cluster.parts.iter().enumerate() {
        for id in layout.nodes.iter().copied().filter(|id| is_wanted(*id)) {
            let node = &cluster.nodes[usize::from(id)];
            let (role, lane) =
                (node.role.as_str(), zones.iter().position(|zones| zones.contains(&node.zone)).unwrap_or(0));
            let shared = match (main.contains(&role), fold) {
                _ if role == CLIENT || fold == Fold::Parts => ("", 0),
                (true, Fold::MainNodes) => (role, 0),
                (true, Fold::Shards) if node.shard.is_some() => (role, node.shard.map_or(0, u16::from)),
                (true, _) | (false, Fold::Nothing) => (role, id),
                (false, _) if fold >= Fold::Others => ("", 0),
                (false, Fold::Proxies) if role == SHARD_PROXY => (QUERY_PROXY, 0),
                (false, _) => (role, 0),
            };
            match keyed.iter_mut().find(|(key, _)| *key == (part, lane, shared)) {
                Some((_, nodes)) => Vec::push(nodes, id),
                None => keyed.push(((part, lane, shared), vec![id])),
            }
        }
    }
    let depths = depths(cluster);
    let mut groups: Vec<Group> = keyed
        .into_iter()
        .map(|((part, lane, _), nodes)| group(cluster, (part, depths[part], lane), nodes))
        .collect();
    groups.sort_by_key(|group| group.tier);
    groups
}

fn group(cluster: &ClusterLayout, (part, depth, lane): (usize, usize, usize), ids: Vec<u16>) -> Group {
    let nodes: Vec<&NodeLayout> = ids.iter().map(|id| &cluster.nodes[usize::from(*id)]).collect();
    let are = |roles: &[&str]| nodes.iter().all(|node| roles.contains(&node.role.as_str()));
    let first = nodes[0];
    // The title of a node is the name of its part, and then its caption.
    let part_name = first
        .title
        .strip_suffix(&first.caption)
        .map(|name| name.trim_end_matches(faultline_texts::title_separator()));
    let part_name = part_name
        .filter(|name| !name.is_empty())
        .map_or_else(|| part_title(&cluster.parts[part]), String::from);
    let has_shards = cluster.nodes.iter().any(|node| node.shard > Some(0));
    // "Server 2" says enough where the design has one such part.
    let is_only_one =
        cluster.parts.iter().filter(|other| other.kind == cluster.parts[part].kind).count() == 1;
    let is_known_by_caption =
        is_only_one && are(&[MYSQL, RING_NODE, BROKER, QUERY_PROXY, SHARD_PROXY, CONFIG, BACKUP_STORE]);
    let title = match first.shard {
        _ if are(&[CLIENT]) => part_name,
        _ if nodes.len() == 1 && (first.caption.is_empty() || !is_known_by_caption) => first.title.clone(),
        _ if nodes.len() == 1 => capitalised(&first.caption),
        _ if are(&[QUERY_PROXY]) => text!("picture.query-proxies").to_string(),
        _ if are(&[SHARD_PROXY]) => text!("picture.shard-proxies").to_string(),
        _ if are(&[QUERY_PROXY, SHARD_PROXY]) => text!("picture.proxies").to_string(),
        _ if are(&[CONFIG]) => text!("picture.watchers").to_string(),
        _ if are(&[QUERY_PROXY, SHARD_PROXY, CONFIG, BACKUP_STORE]) => {
            text!("picture.assistants").to_string()
        }
        Some(shard) if has_shards && are(&[MYSQL]) && nodes.iter().all(|node| node.shard == first.shard) => {
            capitalised(&text!("title.shard", number = u16::from(shard) + 1))
        }
        _ => part_name,
    };
    let icon = if are(&[CONFIG]) {
        Kind::Service
    } else if are(&[BACKUP_STORE]) {
        Kind::ObjectStore
    } else if are(&[QUERY_PROXY, SHARD_PROXY, CONFIG, BACKUP_STORE]) {
        Kind::LoadBalancer
    } else {
        Kind::of(&cluster.parts[part].kind).unwrap_or(Kind::Service)
    };
    let least = if are(&[CLIENT]) { USERS_WIDTH_MIN } else { WIDTH_MIN };
    Group {
        width_min: least.max(TITLE_INSET + width_of(&title, TEXT_SIZE) + TEXT_INSET),
        tier: nodes.iter().map(|node| tier(depth, &node.role)).max().unwrap_or(0),
        nodes: ids,
        title,
        icon,
        lane,
    }
}
