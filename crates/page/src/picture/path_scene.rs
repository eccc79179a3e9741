//! A counting service round its database: views go one way, counts come back the other.
//!
//! ```text
//! viewers ─► collectors ─► event log ─► workers ─► database     on a narrow screen: down at the right,
//!    ▲                                     ▼           │        with the database at the foot,
//!    └──────────── readers ◄── objects ────┴───────────┘        and back up at the left
//! ```
//!
//! A broker is a card with the partitions that it leads (`partition_strip`). The database is drawn as it is without
//! a service, smaller.

use super::curve::Point;
use super::scene::{Heading, Mark, Scene, Shape, Track, Words, place_clients};
use super::{ring_scene, sql_scene};
use faultline_session::frame::ClusterLayout;
use faultline_texts::text;

/// From this width on the way leads from left to right.
const WIDE_FROM: f32 = 440.0;
/// For the name of a column.
const HEADING: f32 = 20.0;
const RADIUS_MAX: f32 = 20.0;
const RADIUS_MIN: f32 = 5.0;
/// For two lines of words under a node.
const WORDS_HEIGHT: f32 = 30.0;
const WORDS_WIDTH_MIN: f32 = 62.0;
const CARD_HEIGHT_MAX: f32 = 96.0;

/// A part of a picture: left, top, width and height, as shares of its own.
pub type Area = [f32; 4];

/// Where the parts of the path stand, in order: viewers, collectors, event log, workers, object store, readers,
/// database.
const WIDE: [Area; 7] = [
    [0.0, 0.0, 0.1, 1.0],
    [0.11, 0.0, 0.11, 0.66],
    [0.24, 0.0, 0.2, 0.7],
    [0.46, 0.0, 0.13, 0.74],
    [0.33, 0.76, 0.14, 0.24],
    [0.11, 0.72, 0.18, 0.28],
    [0.6, 0.0, 0.4, 1.0],
];
const NARROW: [Area; 7] = [
    [0.0, 0.0, 0.2, 0.34],
    [0.26, 0.0, 0.74, 0.17],
    [0.23, 0.17, 0.77, 0.21],
    [0.23, 0.39, 0.61, 0.2],
    [0.84, 0.39, 0.16, 0.2],
    [0.0, 0.39, 0.2, 0.22],
    [0.0, 0.6, 1.0, 0.4],
];

pub fn place(scene: &mut Scene, cluster: &ClusterLayout) {
    let is_wide = scene.width >= WIDE_FROM;
    let (width, height) = (scene.width, scene.height);
    let areas = if is_wide { WIDE } else { NARROW };
    let [viewers, collectors, log, workers, objects, readers, database] =
        areas.map(|[left, top, across, down]| [left * width, top * height, across * width, down * height]);

    let [left, top, across, down] = viewers;
    place_clients(scene, cluster, left + across / 2.0, top + HEADING, top + down, 18.0);
    head(scene, viewers, text!("picture.viewers"));
    for (role, area, heading) in [
        ("collector", collectors, text!("picture.collectors")),
        ("broker", log, text!("picture.log")),
        ("worker", workers, text!("picture.workers")),
        ("object-store", objects, text!("picture.objects")),
        ("reader", readers, text!("picture.readers")),
    ] {
        let nodes = cluster.nodes.iter().enumerate().filter(|(_, node)| node.role == role);
        let nodes: Vec<u16> = nodes.map(|(index, _)| index as u16).collect();
        let [left, top, across, down] = area;
        fill(scene, cluster, &nodes, [left, top + HEADING, across, down - HEADING]);
        head(scene, area, heading);
    }

    let has = |role: &str| cluster.nodes.iter().any(|node| node.role == role);
    let [left, top, across, down] = database;
    let (ring, sql) = match (has("ring-node"), has("mysql")) {
        // Counts in the ring, names beside or below it.
        (true, true) if is_wide => {
            ([left, top, across, down * 0.52], [left, top + down * 0.52, across, down * 0.48])
        }
        (true, true) => ([left, top, across * 0.4, down], [left + across * 0.4, top, across * 0.6, down]),
        _ => (database, database),
    };
    if has("ring-node") {
        part(scene, cluster, "ring-node", ring, ring_scene::place);
    }
    if has("mysql") {
        part(scene, cluster, "", sql, sql_scene::place);
    }
}

fn head(scene: &mut Scene, [left, top, across, _]: Area, text: &'static str) {
    scene.headings.push(Heading { at: Point::new(left + across / 2.0, top + 12.0), text, is_split: false });
}

/// Nodes of one role, in as many columns as let them be largest.
pub fn fill(scene: &mut Scene, cluster: &ClusterLayout, nodes: &[u16], [left, top, across, down]: Area) {
    let role = nodes.first().map_or("", |node| cluster.nodes[usize::from(*node)].role.as_str());
    let is_card = role == "broker";
    let cell = |columns: usize| (across / columns as f32, down / nodes.len().div_ceil(columns) as f32);
    let size = |columns: usize| {
        let (across, down) = cell(columns);
        if is_card { down.min(across * 0.8) } else { down.min(across) }
    };
    let mut columns = 1;
    for more in 2..=nodes.len() {
        if size(more) > size(columns) {
            columns = more;
        }
    }
    let (across, down) = cell(columns);
    let has_words = !is_card && across >= WORDS_WIDTH_MIN && down >= WORDS_HEIGHT + 22.0;
    let room = if has_words { down - WORDS_HEIGHT } else { down };
    let radius = if is_card {
        (down - 8.0).min(CARD_HEIGHT_MAX) / 2.0
    } else {
        (room * 0.46).min(across * 0.36).clamp(RADIUS_MIN, RADIUS_MAX)
    };
    let shape = match role {
        "broker" => Shape::Card { half_width: across / 2.0 - 4.0 },
        "object-store" | "mysql" | "backup-store" => Shape::Drum,
        "config" => Shape::Hexagon,
        _ => Shape::Disc,
    };
    for (place, index) in nodes.iter().enumerate() {
        let node = &cluster.nodes[usize::from(*index)];
        let (column, row) = ((place % columns) as f32, (place / columns) as f32);
        let lift = if has_words { WORDS_HEIGHT / 2.0 } else { 0.0 };
        let offset = Point::new(0.0, radius + 13.0);
        scene.marks.push(Mark {
            nodes: vec![*index],
            at: Point::new(left + across * (column + 0.5), top + down * (row + 0.5) - lift),
            radius,
            shape,
            label: node.label.clone(),
            zone: node.zone,
            words: has_words.then_some(Words {
                offset,
                anchor: "middle",
                width: across,
                lines: 2,
                has_caption: false,
            }),
            is_label_beside: false,
            reach: 0.0,
        });
    }
}

/// Places a database in a part of the picture: a ring's nodes, or all that is no ring's.
fn part(
    scene: &mut Scene,
    cluster: &ClusterLayout,
    role: &str,
    area: Area,
    place: fn(&mut Scene, &ClusterLayout),
) {
    let mut rest = cluster.clone();
    for node in &mut rest.nodes {
        let is_wanted = match node.role.as_str() {
            "client" | "collector" | "broker" | "worker" | "reader" | "object-store" => false,
            "ring-node" => role == "ring-node",
            _ => role != "ring-node",
        };
        if !is_wanted {
            node.role.clear();
            node.shard = None;
        }
    }
    insert(scene, rest, area, place);
}

/// Places the nodes of a cluster that have a role in a part of the picture.
pub fn insert(
    scene: &mut Scene,
    cluster: ClusterLayout,
    [left, top, across, down]: Area,
    place: fn(&mut Scene, &ClusterLayout),
) {
    let mut part = Scene::empty(across, down);
    place(&mut part, &cluster);
    let moved = |at: Point| at.plus(left, top);
    scene.marks.extend(part.marks.into_iter().map(|mark| Mark { at: moved(mark.at), ..mark }));
    let headings = part.headings.into_iter();
    scene.headings.extend(headings.map(|heading| Heading { at: moved(heading.at), ..heading }));
    if let Some(track) = part.track {
        scene.track = Some(Track { centre: moved(track.centre), ..track });
    }
    scene.is_crowded |= part.is_crowded;
}
