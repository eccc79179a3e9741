//! A few nodes as large as there is room for, side by side, behind the people who use them: for pictures that explain one thing.

use super::curve::Point;
use super::scene::{Mark, Scene, Shape, Words};
use faultline_session::frame::{ClusterLayout, NodeLayout};
use faultline_texts::text;

const RADIUS_MAX: f32 = 38.0;
/// For the lines of words under a node.
const WORDS_HEIGHT: f32 = 44.0;

pub fn place(scene: &mut Scene, cluster: &ClusterLayout) {
    let numbered = || (0u16..).zip(&cluster.nodes);
    let people = numbered().filter(|(_, node)| node.role == "client").map(|(index, _)| index).collect();
    // Who watches over the others stands behind them.
    let watches = |node: &NodeLayout| node.role == "config";
    let others = numbered().filter(|(_, node)| node.role != "client" && !watches(node));
    let others = others.chain(numbered().filter(|(_, node)| watches(node)));
    let mut marks = vec![(people, Shape::Box, text!("picture.people").to_string())];
    marks.extend(others.map(|(index, node)| {
        let shape = match node.role.as_str() {
            "mysql" => Shape::Drum,
            "config" => Shape::Hexagon,
            _ => Shape::Disc,
        };
        (vec![index], shape, node.label.clone())
    }));
    let step = scene.width / marks.len() as f32;
    let radius = RADIUS_MAX.min(step * 0.34).min((scene.height - WORDS_HEIGHT) * 0.42);
    let y = (scene.height - WORDS_HEIGHT) / 2.0;
    let words = Words { offset: Point::new(0.0, radius + 16.0), anchor: "middle", width: step, lines: 2 };
    scene.marks.extend(marks.into_iter().zip(0u8..).map(|((nodes, shape, label), place)| Mark {
        nodes,
        at: Point::new(step * (f32::from(place) + 0.5), y),
        radius,
        shape,
        label,
        zone: 0,
        words: Some(words),
        is_label_beside: false,
        reach: 0.0,
    }));
}
