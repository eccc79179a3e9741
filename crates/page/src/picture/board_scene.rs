//! A design that somebody drew: a box for each part, from left to right as wires lead.
//!
//! A closed part is one mark for all of its nodes; an open one is a frame with a mark for each. Boxes stand where
//! somebody put them, or where [`arrange`] finds a tidy place, and never on each other. In a narrow, high picture the board is
//! turned: boxes stand below each other, at a size that can be read.

use super::curve::{Curve, Point};
use super::path_scene::{fill, insert};
use super::ring_scene;
use super::scene::{Line, Mark, Scene, Shape};
use faultline_board::layout::{Pair, Placed, Wanted, arrange, is_turned, seen};
use faultline_board::{BOARD, Kind};
use faultline_session::frame::{ClusterLayout, LinkUse, NodeLayout, PartLayout};

/// A closed part.
const CLOSED: Pair = (118.0, 74.0);
/// The same on a narrow screen, where there is more room across than down.
const CLOSED_NARROW: Pair = (132.0, 58.0);
/// Boxes are made no narrower than this share of their width, unless there is no room: names would be cut off.
const ACROSS_MIN: f32 = 0.75;
/// From one box of a row to the next, at least.
const APART: f32 = 36.0;
/// For the name of an open part.
const TITLE: f32 = 26.0;
/// For one node of an open part.
const NODE: Pair = (72.0, 78.0);
const RING: Pair = (250.0, 200.0);
/// From the frame of an open part to what stands in it.
const INSET: f32 = 6.0;

/// The box of a part.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct PartBox {
    pub at: Point,
    /// Half its width and height.
    pub half: Pair,
    /// The mark of a closed part.
    pub mark: Option<u16>,
}

impl PartBox {
    /// As a mark has it, for ways to and from a box.
    fn rim(&self, to: Point) -> f32 {
        let way = self.at.towards(to);
        (self.half.0 / way.x.abs().max(0.01)).min(self.half.1 / way.y.abs().max(0.01))
    }
}

/// Where the boxes of a cluster's parts stand in a picture of this size.
pub fn boxes(cluster: &ClusterLayout, (width, height): Pair) -> Vec<Placed> {
    let is_wide = !is_turned((width, height));
    // A small picture has smaller boxes, or what was put apart would not fit beside each other.
    let scale = chain_scale(cluster, (width, height))
        .unwrap_or_else(|| ((width / BOARD.0).clamp(ACROSS_MIN, 1.0), 1.0f32.min(height / BOARD.1 * 1.2)));
    let turned = |(x, y): Pair| (y, x);
    let wanted = |part: &PartLayout| {
        let (across, down) = size(cluster, part, is_wide);
        let at = part.place.map(|place| seen(place, (width, height)));
        if is_wide {
            Wanted { size: (across * scale.0, down * scale.1), at }
        } else {
            Wanted { size: (down, across.min(width - 24.0)), at: at.map(turned) }
        }
    };
    let wanted: Vec<Wanted> = cluster.parts.iter().map(wanted).collect();
    let wires: Vec<(u8, u8)> = cluster.wires.iter().map(|wire| way(cluster, *wire)).collect();
    if is_wide {
        return arrange(&wanted, &wires, (width, height));
    }
    let placed = arrange(&wanted, &wires, (height, width)).into_iter();
    placed.map(|one| Placed { at: turned(one.at), size: turned(one.size) }).collect()
}

/// How large boxes can be that stand in one row, because each calls the next; none if they do not, or if there is no room for that.
fn chain_scale(cluster: &ClusterLayout, (width, height): Pair) -> Option<Pair> {
    let calls_once =
        |part: usize| cluster.wires.iter().filter(|(from, _)| usize::from(*from) == part).count() <= 1;
    let is_called_once =
        |part: usize| cluster.wires.iter().filter(|(_, to)| usize::from(*to) == part).count() <= 1;
    let parts = cluster.parts.len();
    let is_chain =
        cluster.wires.len() + 1 == parts && (0..parts).all(|part| calls_once(part) && is_called_once(part));
    let has_places = cluster.parts.iter().any(|part| part.place.is_some());
    let sizes = || cluster.parts.iter().map(|part| size(cluster, part, true));
    let across: f32 = sizes().map(|size| size.0 + APART).sum();
    let highest = sizes().map(|size| size.1).fold(1.0, f32::max);
    (is_chain && !has_places && across <= width).then(|| (1.0, 1.0f32.min((height - APART) / highest)))
}

/// Which way a wire leads from left to right: workers ask an event log for what others wrote there, and stand behind it.
fn way(cluster: &ClusterLayout, (from, to): (u8, u8)) -> (u8, u8) {
    let kind = |part: u8| cluster.parts.get(usize::from(part)).and_then(|part| Kind::of(&part.kind));
    if (kind(from), kind(to)) == (Some(Kind::Workers), Some(Kind::EventLog)) {
        (to, from)
    } else {
        (from, to)
    }
}

fn size(cluster: &ClusterLayout, part: &PartLayout, is_wide: bool) -> Pair {
    if !is_open(part) {
        return if is_wide { CLOSED } else { CLOSED_NARROW };
    }
    if part.kind == "ring" {
        return RING;
    }
    let groups = groups(cluster, part);
    let rows = groups.iter().map(|nodes| rows(nodes.len())).max().unwrap_or(1);
    let columns: usize = groups.iter().map(|nodes| nodes.len().div_ceil(rows)).sum();
    (columns.max(2) as f32 * NODE.0 + 2.0 * INSET, rows as f32 * NODE.1 + TITLE + 2.0 * INSET)
}

/// Up to three nodes stand below each other; more stand in a square.
fn rows(nodes: usize) -> usize {
    let mut rows = 1;
    while rows < 3.min(nodes) || rows * rows * 2 < nodes {
        rows += 1;
    }
    rows
}

/// Without nodes there is nothing to see inside.
fn is_open(part: &PartLayout) -> bool {
    part.is_open && !part.nodes.is_empty()
}

pub fn place(scene: &mut Scene, cluster: &ClusterLayout) {
    let boxes = boxes(cluster, (scene.width, scene.height));
    for (part, placed) in cluster.parts.iter().zip(boxes) {
        let at = Point::new(placed.at.0, placed.at.1);
        let half = (placed.size.0 / 2.0, placed.size.1 / 2.0);
        let mut mark = None;
        if is_open(part) {
            open(scene, cluster, part, placed);
        } else {
            mark = Some(scene.marks.len() as u16);
            scene.marks.push(closed(cluster, part, at, half));
        }
        scene.boxes.push(PartBox { at, half, mark });
    }
}

fn closed(cluster: &ClusterLayout, part: &PartLayout, at: Point, half: Pair) -> Mark {
    let first = part.nodes.first().and_then(|node| cluster.nodes.get(usize::from(*node)));
    Mark {
        nodes: part.nodes.clone(),
        at,
        radius: half.1,
        shape: Shape::Part { half_width: half.0 },
        label: name(part),
        zone: first.map_or(0, |node| node.zone),
        words: None,
        is_label_beside: false,
        reach: 0.0,
    }
}

/// What people call a part: as somebody named it, else by its kind.
pub fn name(part: &PartLayout) -> String {
    Kind::of(&part.kind).map_or_else(|| part.name.clone(), |kind| kind.name_of(&part.key, &part.name))
}

/// The nodes of an open part, within its frame.
fn open(scene: &mut Scene, cluster: &ClusterLayout, part: &PartLayout, Placed { at, size }: Placed) {
    let (left, top) = (at.0 - size.0 / 2.0 + INSET, at.1 - size.1 / 2.0 + TITLE);
    let (across, down) = (size.0 - 2.0 * INSET, size.1 - TITLE - INSET);
    if part.kind == "ring" {
        // Two rings would share one track: then neither has one.
        let had_track = scene.track.is_some();
        insert(scene, only(cluster, part), [left, top, across, down], ring_scene::place);
        if had_track {
            scene.track = None;
        }
        return;
    }
    let groups = groups(cluster, part);
    let all = part.nodes.len().max(1) as f32;
    let least = across / groups.len().max(1) as f32 * 0.5;
    let mut x = left;
    for nodes in &groups {
        let width = least + across * 0.5 * nodes.len() as f32 / all;
        fill(scene, cluster, nodes, [x, top, width, down]);
        x += width;
    }
}

/// In which order roles stand beside each other; primaries come before their replicas.
fn rank(node: &NodeLayout) -> (usize, &str) {
    const ORDER: [&str; 3] = ["query-proxy", "shard-proxy", "mysql"];
    let place = ORDER.iter().position(|role| *role == node.role).unwrap_or(ORDER.len());
    (place * 2 + usize::from(node.role == "mysql" && node.ordinal > 0), &node.role)
}

/// Nodes that stand below each other: those of one role.
fn groups(cluster: &ClusterLayout, part: &PartLayout) -> Vec<Vec<u16>> {
    let mut groups: Vec<((usize, &str), Vec<u16>)> = Vec::new();
    for node in &part.nodes {
        let Some(layout) = cluster.nodes.get(usize::from(*node)) else { continue };
        let rank = rank(layout);
        match groups.iter().position(|(other, _)| *other >= rank) {
            Some(at) if groups[at].0 == rank => groups[at].1.push(*node),
            Some(at) => groups.insert(at, (rank, vec![*node])),
            None => groups.push((rank, vec![*node])),
        }
    }
    groups.into_iter().map(|(_, nodes)| nodes).collect()
}

/// A cluster in which only the nodes of one part have a role.
fn only(cluster: &ClusterLayout, part: &PartLayout) -> ClusterLayout {
    let mut rest = cluster.clone();
    for (number, node) in rest.nodes.iter_mut().enumerate() {
        if !part.nodes.contains(&(number as u16)) {
            node.role.clear();
            node.shard = None;
        }
    }
    rest
}

/// Wires from box to box, and within open parts the links between nodes.
pub fn draw_lines(scene: &mut Scene, cluster: &ClusterLayout) {
    for (from, to) in &cluster.wires {
        let ends = (scene.boxes.get(usize::from(*from)), scene.boxes.get(usize::from(*to)));
        let (Some(from), Some(to)) = ends else { continue };
        let curve = match (from.mark, to.mark) {
            (Some(from), Some(to)) => scene.curve(from, to),
            _ => Some(Curve::between(
                (from.at, &|point| from.rim(point)),
                (to.at, &|point| to.rim(point)),
                0.0,
            )),
        };
        scene.lines.extend(curve.map(|curve| Line { curve, use_for: LinkUse::Query, to_primary: None }));
    }
    for part in cluster.parts.iter().filter(|part| is_open(part)) {
        let is_inside = |node: u16| part.nodes.contains(&node);
        for link in cluster.links.iter().filter(|link| is_inside(link.from) && is_inside(link.to)) {
            let curve = scene.way(link.from, link.to);
            scene.lines.extend(curve.map(|curve| Line { curve, use_for: link.use_for, to_primary: None }));
        }
    }
}
