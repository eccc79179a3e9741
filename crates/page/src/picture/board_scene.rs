//! A design that somebody drew: a box for each part, from left to right as wires lead.
//!
//! A closed part is one mark for all of its nodes; an open one is a frame with a mark for each. Boxes stand where
//! somebody put them, or where [`arrange`] finds a tidy place, and never on each other. Each is as large as its name needs. In a
//! narrow, high picture the board is turned: boxes stand below each other.

use super::curve::Curve;
use super::open_part::{fill, insert};
use super::ring_scene;
use super::scene::{Line, Mark, Scene, Shape};
use faultline_board::layout::{Pair, Placed, Wanted, arrange, is_turned, room_for, seen};
use faultline_board::routes::routes;
use faultline_picture::lettering::{NAME_SIZE, width_of, wrapped};
use faultline_session::frame::{ClusterLayout, NodeLayout, PartLayout};
use faultline_session::titles::part_title;

/// A closed part with a short name, and the widest that a name makes it.
const CLOSED: Pair = (144.0, 72.0);
const WIDTH_MAX: f32 = 196.0;
/// From the left edge of a box to its name, and from the name to the right edge.
pub const NAME_MARGINS: Pair = (38.0, 8.0);
/// From one line of a name to the next.
pub const NAME_LINE: f32 = 16.0;
/// Room for a wire and its label between two columns, and between two boxes of a column.
const GAPS: Pair = (54.0, 30.0);
/// For the name and the state of an open part.
pub const TITLE: f32 = 30.0;
/// For one node of an open part.
const NODE: Pair = (96.0, 98.0);
const RING: Pair = (270.0, 220.0);
/// From the frame of an open part to what stands in it.
const INSET: f32 = 6.0;
/// For the state beside the name of an open part.
const STATE_WIDTH: f32 = 118.0;

/// Where the parts and wires of a design are.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Plan {
    /// In the order of the parts.
    pub boxes: Vec<Placed>,
    /// In the order of the wires.
    pub wires: Vec<Wire>,
}

#[derive(Clone, PartialEq, Debug)]
pub struct Wire {
    /// The parts that its arrow leads from and to.
    pub ends: (u8, u8),
    pub curve: Curve,
}

impl Plan {
    /// Of a cluster in a picture of this size.
    pub fn new(cluster: &ClusterLayout, frame: Pair) -> Plan {
        let turn = turning(frame);
        let wanted = |part: &PartLayout| Wanted {
            size: turn(size(cluster, part)),
            at: part.place.map(|place| turn(seen(place, frame))),
        };
        let (wanted, ends) =
            (cluster.parts.iter().map(wanted).collect::<Vec<Wanted>>(), cluster.wires.clone());
        let placed = arrange(&wanted, &cluster.leading_wires(), turn(frame)).into_iter();
        let boxes: Vec<Placed> =
            placed.map(|one| Placed { at: turn(one.at), size: turn(one.size) }).collect();
        let routes = routes(&boxes, &ends, frame, is_turned(frame)).into_iter();
        Plan {
            wires: routes
                .zip(ends)
                .map(|(route, ends)| Wire { ends, curve: Curve::through(route) })
                .collect(),
            boxes,
        }
    }
}

/// The size that a picture of this shape needs, so that no box has to be made smaller.
pub fn room(cluster: &ClusterLayout, frame: Pair) -> Pair {
    let turn = turning(frame);
    let sizes: Vec<Pair> = cluster.parts.iter().map(|part| turn(size(cluster, part))).collect();
    turn(room_for(
        &sizes,
        &cluster.leading_wires(),
        if is_turned(frame) { (GAPS.1 * 1.3, GAPS.1) } else { GAPS },
    ))
}

/// What makes a width of a height and back, if the board is turned in this frame.
fn turning(frame: Pair) -> fn(Pair) -> Pair {
    if is_turned(frame) { |(x, y)| (y, x) } else { |pair| pair }
}

/// The lines of a closed part's name.
pub fn name_lines(part: &PartLayout) -> Vec<String> {
    wrapped(&part_title(part), WIDTH_MAX - NAME_MARGINS.0 - NAME_MARGINS.1, NAME_SIZE)
}

/// The size of a part's box where there is room.
pub fn size(cluster: &ClusterLayout, part: &PartLayout) -> Pair {
    let margins = NAME_MARGINS.0 + NAME_MARGINS.1;
    if !is_open(part) {
        let lines = name_lines(part);
        let widest = lines.iter().map(|line| width_of(line, NAME_SIZE)).fold(0.0, f32::max);
        return (CLOSED.0.max(widest + margins), CLOSED.1 + NAME_LINE * lines.len().saturating_sub(1) as f32);
    }
    let least = width_of(&part_title(part), NAME_SIZE) + margins + STATE_WIDTH;
    if part.kind == "ring" {
        return (RING.0.max(least), RING.1);
    }
    let groups = groups(cluster, part);
    let rows = groups.iter().map(|nodes| rows(nodes.len())).max().unwrap_or(1);
    let columns: usize = groups.iter().map(|nodes| nodes.len().div_ceil(rows)).sum();
    (least.max(columns as f32 * NODE.0 + 2.0 * INSET), rows as f32 * NODE.1 + TITLE + INSET)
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
pub fn is_open(part: &PartLayout) -> bool {
    part.is_open && !part.nodes.is_empty()
}

pub fn place(scene: &mut Scene, cluster: &ClusterLayout) {
    let plan = Plan::new(cluster, (scene.width, scene.height));
    scene.part_of = vec![None; cluster.nodes.len()];
    for (number, (part, placed)) in cluster.parts.iter().zip(&plan.boxes).enumerate() {
        part.nodes.iter().for_each(|node| scene.part_of[usize::from(*node)] = Some(number as u8));
        if is_open(part) {
            open(scene, cluster, part, *placed);
        } else {
            scene.marks.push(closed(part, *placed));
        }
    }
    scene.plan = plan;
}

fn closed(part: &PartLayout, Placed { at, size }: Placed) -> Mark {
    Mark {
        nodes: part.nodes.clone(),
        at: at.into(),
        radius: size.1 / 2.0,
        shape: Shape::Part { half_width: size.0 / 2.0 },
        label: String::new(),
        zone: 0,
        words: None,
        reach: 0.0,
    }
}

/// The nodes of an open part, within its frame.
fn open(scene: &mut Scene, cluster: &ClusterLayout, part: &PartLayout, Placed { at, size }: Placed) {
    let (left, top) = (at.0 - size.0 / 2.0 + INSET, at.1 - size.1 / 2.0 + TITLE);
    let (across, down) = (size.0 - 2.0 * INSET, size.1 - TITLE - 2.0 * INSET);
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
    let (mut x, first) = (left, scene.marks.len());
    for nodes in &groups {
        let width = least + across * 0.5 * nodes.len() as f32 / all;
        fill(scene, cluster, nodes, [x, top, width, down]);
        x += width;
    }
    let has_shards = part.nodes.iter().any(|node| cluster.nodes[usize::from(*node)].shard > Some(0));
    for mark in &mut scene.marks[first..] {
        let Some(words) = &mut mark.words else { continue };
        (words.has_caption, words.lines) = (true, 3);
        // The range of its shard is all that its caption does not say.
        if !has_shards || cluster.nodes[usize::from(mark.nodes[0])].shard.is_none() {
            mark.label.clear();
        }
    }
}

/// In which order roles stand beside each other; primaries come before their replicas.
fn rank(node: &NodeLayout) -> (usize, &str) {
    const ORDER: [&str; 3] = ["query-proxy", "shard-proxy", "mysql"];
    let place = ORDER.iter().position(|role| *role == node.role).unwrap_or(ORDER.len());
    (place * 2 + usize::from(node.role == "mysql" && !node.leads), &node.role)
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

/// The links between the nodes of open parts.
pub fn draw_lines(scene: &mut Scene, cluster: &ClusterLayout) {
    for part in cluster.parts.iter().filter(|part| is_open(part)) {
        let is_inside = |node: u16| part.nodes.contains(&node);
        for link in cluster.links.iter().filter(|link| is_inside(link.from) && is_inside(link.to)) {
            let curve = scene.way(link.from, link.to);
            scene.lines.extend(curve.map(|curve| Line { curve, use_for: link.use_for }));
        }
    }
}
