//! Places the nodes of an open part within its frame.

use super::curve::Point;
use super::scene::{Heading, Mark, Scene, Shape, Track, Words};
use faultline_session::frame::ClusterLayout;

const RADIUS_MAX: f32 = 20.0;
const RADIUS_MIN: f32 = 5.0;
/// For two lines of words under a node.
const WORDS_HEIGHT: f32 = 30.0;
const WORDS_WIDTH_MIN: f32 = 62.0;
const CARD_HEIGHT_MAX: f32 = 96.0;

/// A part of a picture: left, top, width and height, as shares of its own.
pub type Area = [f32; 4];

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
            reach: 0.0,
        });
    }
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
}
