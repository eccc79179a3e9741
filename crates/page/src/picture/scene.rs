//! Where everything of one cluster stands.
//!
//! A scene is made for a size in CSS pixels, so that text keeps its size on
//! every screen. The slow and the fast layer share it.

use super::board_scene::{self, Plan};
use super::curve::{Curve, Point};
use super::ring_scene;
use faultline_board::layout::Pair;
use faultline_engine::table::Table;
use faultline_picture::{Card, Cards, has_cards};
use faultline_scenario::kind::Kind;
use faultline_session::frame::{ClusterLayout, Layout, LinkLayout, LinkUse};

/// Among more marks than this, ways go straight: there is no room to go round any.
const MARKS_AVOIDED_MAX: usize = 36;

/// The form of a mark tells its role before its words do.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum Shape {
    /// Clients.
    Box,
    /// Proxies and ring nodes.
    Disc,
    /// Databases.
    Drum,
    /// The configuration service.
    Hexagon,
    /// A named card, or a broker in an open part.
    Card { half_width: f32 },
    /// A part of a design, with all of its nodes.
    Part { half_width: f32 },
}

/// Which way the words beside a mark run.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Words {
    /// From the mark's middle to the first line's baseline.
    pub offset: Point,
    /// `start`, `middle` or `end`.
    pub anchor: &'static str,
    /// Longest line, in pixels, and how many lines there is room for.
    pub width: f32,
    pub lines: usize,
    /// Whether the first of them says what the node is called in its part.
    pub has_caption: bool,
}

/// One node, or all clients of one zone.
#[derive(Clone, PartialEq, Debug)]
pub struct Mark {
    pub nodes: Vec<u16>,
    pub at: Point,
    pub radius: f32,
    pub shape: Shape,
    pub label: String,
    pub zone: u8,
    /// Where its state is written; none where there is no room.
    pub words: Option<Words>,
    /// Half the way to its nearest neighbour: what belongs to it reaches no farther.
    pub reach: f32,
}

impl Mark {
    fn of_card(card: &Card, cluster: &ClusterLayout) -> Mark {
        Mark {
            nodes: card.nodes.clone(),
            at: card.rect.centre().into(),
            radius: card.rect.height / 2.0,
            shape: Shape::Card { half_width: card.rect.width / 2.0 },
            label: String::new(),
            zone: cluster.nodes[usize::from(card.nodes[0])].zone,
            words: None,
            reach: 0.0,
        }
    }

    pub fn half_width(&self) -> f32 {
        match self.shape {
            Shape::Card { half_width } | Shape::Part { half_width } => half_width,
            _ => self.radius,
        }
    }

    /// From its middle to its rim, towards a point.
    fn rim(&self, to: Point) -> f32 {
        match self.shape {
            Shape::Card { half_width } | Shape::Part { half_width } => {
                let way = self.at.towards(to);
                (half_width / way.x.abs().max(0.01)).min(self.radius / way.y.abs().max(0.01))
            }
            _ => self.radius,
        }
    }

    /// Whether a way through a point would touch it.
    fn covers(&self, point: Point) -> bool {
        match self.shape {
            Shape::Card { half_width } | Shape::Part { half_width } => {
                (point.x - self.at.x).abs() < half_width + 2.0
                    && (point.y - self.at.y).abs() < self.radius + 2.0
            }
            _ => point.distance(self.at) < self.radius + 5.0,
        }
    }
}

/// A fixed link as it is drawn.
#[derive(Clone, PartialEq, Debug)]
pub struct Line {
    pub curve: Curve,
    pub use_for: LinkUse,
}

/// The name of a column.
#[derive(Clone, PartialEq, Debug)]
pub struct Heading {
    pub at: Point,
    pub text: &'static str,
}

/// The track that ring nodes stand on.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Track {
    pub centre: Point,
    pub radius: f32,
}

#[derive(Clone, PartialEq, Debug)]
pub struct Scene {
    pub width: f32,
    pub height: f32,
    pub marks: Vec<Mark>,
    pub lines: Vec<Line>,
    pub headings: Vec<Heading>,
    pub track: Option<Track>,
    /// The boxes and wires of a design that is drawn from parts.
    pub plan: Plan,
    /// The place of each node's part among those boxes.
    pub(super) part_of: Vec<Option<u8>>,
    /// The cards of a finished system. Each has the mark with the same index.
    pub cards: Option<Cards>,
    /// The mark of each node.
    mark_of: Vec<u16>,
}

/// How a cluster is drawn.
#[derive(Clone, Copy, PartialEq, Debug, Default)]
pub enum Arrangement {
    /// As its kind is.
    #[default]
    Usual,
    /// From parts, whatever system it is.
    Board,
}

impl Arrangement {
    /// Whether a cluster is drawn as boxes and wires.
    pub fn has_boxes(self, layout: &Layout, cluster: &ClusterLayout) -> bool {
        self == Arrangement::Board || cluster.kind == "design" && !has_cards(layout, cluster)
    }
}

impl Scene {
    /// Places a cluster's nodes; on a board within its parts.
    pub fn new(layout: &Layout, index: usize, arrangement: Arrangement, (width, height): Pair) -> Scene {
        let (mut scene, cluster) = (Scene::empty(width, height), &layout.clusters[index]);
        if arrangement.has_boxes(layout, cluster) {
            board_scene::place(&mut scene, cluster);
            scene.index(cluster.nodes.len());
            board_scene::draw_lines(&mut scene, cluster);
            return scene;
        }
        scene.cards = Cards::of(layout, index, (width, height));
        match &scene.cards {
            Some(picture) => {
                scene.marks = picture.cards.iter().map(|card| Mark::of_card(card, cluster)).collect()
            }
            None => ring_scene::place(&mut scene, cluster),
        }
        scene.index(cluster.nodes.len());
        if scene.cards.is_none() {
            let line = |link: &LinkLayout| {
                Some(Line { curve: scene.way(link.from, link.to)?, use_for: link.use_for })
            };
            scene.lines = cluster.links.iter().filter_map(line).collect();
        }
        scene
    }

    pub fn empty(width: f32, height: f32) -> Scene {
        Scene {
            width,
            height,
            marks: Vec::new(),
            lines: Vec::new(),
            headings: Vec::new(),
            track: None,
            plan: Plan::default(),
            part_of: Vec::new(),
            cards: None,
            mark_of: Vec::new(),
        }
    }

    pub fn mark_of(&self, node: u16) -> Option<u16> {
        self.mark_of.get(usize::from(node)).copied().filter(|mark| *mark != u16::MAX)
    }

    /// The way from one mark to another, round those that stand between them.
    pub fn curve(&self, from: u16, to: u16) -> Option<Curve> {
        if let Some(cards) = &self.cards {
            return Some(Curve::through(cards.route(from.into(), to.into())));
        }
        let a = self.marks.get(usize::from(from))?;
        let b = self.marks.get(usize::from(to))?;
        let bent =
            |bend: f32| Curve::between((a.at, &|point| a.rim(point)), (b.at, &|point| b.rim(point)), bend);
        let straight = bent(0.0);
        if self.marks.len() > MARKS_AVOIDED_MAX {
            return Some(straight);
        }
        let in_the_way = |curve: &Curve| {
            self.marks
                .iter()
                .enumerate()
                .filter(|(index, _)| *index != usize::from(from) && *index != usize::from(to))
                .filter(|(_, mark)| (1..8).any(|step| mark.covers(curve.at(step as f32 / 8.0))))
                .map(|(_, mark)| mark.half_width())
                .fold(0.0, f32::max)
        };
        let obstacle = in_the_way(&straight);
        if obstacle == 0.0 {
            return Some(straight);
        }
        let is_outside = |curve: &Curve| !(0.0..self.width).contains(&curve.at(0.5).x);
        let effort = |curve: &Curve| in_the_way(curve) + if is_outside(curve) { self.width } else { 0.0 };
        // The same side both ways, seen from the page.
        let left = if a.at.x <= b.at.x { 1.0 } else { -1.0 };
        [obstacle + 16.0, -(obstacle + 16.0), obstacle + 40.0, -(obstacle + 40.0)]
            .map(|bend| bent(bend * left))
            .into_iter()
            .min_by(|one, other| effort(one).total_cmp(&effort(other)))
    }

    /// The way between two nodes: on the wire between their parts, if there is one.
    pub fn way(&self, from: u16, to: u16) -> Option<Curve> {
        if let Some(wire) = self.wire(from, to) {
            let [leaves, arrives] = self.ends(from, to, &wire).map(|end| end.map(Pair::from));
            return Some(Curve::through(
                leaves.into_iter().chain(wire.points().iter().copied()).chain(arrives),
            ));
        }
        let (from, to) = (self.mark_of(from)?, self.mark_of(to)?);
        if from == to { None } else { self.curve(from, to) }
    }

    /// The stretches of that way that get a band of traffic; none if that is all of it. Wires between parts show their traffic
    /// themselves. Among cards only wires and the ways to servers get a band, so that there is none for every pair.
    pub fn banded(&self, from: u16, to: u16) -> Option<Vec<Curve>> {
        if let Some(picture) = &self.cards {
            let (from, to) = (usize::from(self.mark_of(from)?), usize::from(self.mark_of(to)?));
            let is_wired =
                picture.wires.iter().any(|wire| wire.ends == (from, to) || wire.ends == (to, from));
            let is_to_server =
                [from, to].iter().filter(|card| picture.cards[**card].icon == Kind::Database).count() == 1;
            return Some(Vec::from_iter(
                (is_wired || is_to_server).then(|| Curve::through(picture.route(from, to))),
            ));
        }
        let wire = self.wire(from, to)?;
        let ends = self.ends(from, to, &wire).into_iter().zip([wire.at(0.0), wire.at(1.0)]);
        Some(ends.filter_map(|(node, port)| Some(Curve::through([port.into(), node?.into()]))).collect())
    }

    /// The route of the wire between the parts of two nodes, in this direction.
    fn wire(&self, from: u16, to: u16) -> Option<Curve> {
        let part = |node: u16| self.part_of.get(usize::from(node)).copied().flatten();
        let ends = (part(from)?, part(to)?);
        let wire = self.plan.wires.iter().find(|wire| wire.ends == ends || wire.ends == (ends.1, ends.0))?;
        Some(if wire.ends == ends {
            wire.curve.clone()
        } else {
            Curve::through(wire.curve.points().iter().rev().copied())
        })
    }

    /// The points of two nodes' rims that face the ends of a wire; none for a node in a closed part.
    fn ends(&self, from: u16, to: u16, wire: &Curve) -> [Option<Point>; 2] {
        [(from, wire.at(0.0)), (to, wire.at(1.0))].map(|(node, port)| {
            let mark = self.marks.get(usize::from(self.mark_of(node)?))?;
            let (way, rim) = (mark.at.towards(port), mark.rim(port));
            (!matches!(mark.shape, Shape::Part { .. })).then(|| mark.at.plus(way.x * rim, way.y * rim))
        })
    }

    fn index(&mut self, node_count: usize) {
        self.mark_of = vec![u16::MAX; node_count];
        for (index, mark) in self.marks.iter().enumerate() {
            for node in &mark.nodes {
                self.mark_of[usize::from(*node)] = index as u16;
            }
        }
        for index in 0..self.marks.len() {
            let at = self.marks[index].at;
            let others = self.marks.iter().enumerate().filter(|(other, _)| *other != index);
            self.marks[index].reach =
                others.map(|(_, other)| other.at.distance(at) / 2.0).fold(f32::MAX, f32::min);
        }
    }
}

/// Clients of one zone stand together: one box for each zone, down a column.
pub fn place_clients(scene: &mut Scene, cluster: &ClusterLayout, x: f32, top: f32, bottom: f32, radius: f32) {
    let mut by_zone: Table<Vec<u16>> = Table::default();
    for (index, node) in cluster.nodes.iter().enumerate() {
        if node.role == "client" {
            by_zone.entry(u64::from(node.zone), Vec::new).push(index as u16);
        }
    }
    let step = (bottom - top) / by_zone.len().max(1) as f32;
    for (row, (zone, nodes)) in by_zone.iter().enumerate() {
        let label = match nodes.as_slice() {
            [only] => cluster.nodes[usize::from(*only)].label.clone(),
            several => format!("×{}", several.len()),
        };
        scene.marks.push(Mark {
            at: Point::new(x, top + step * (row as f32 + 0.5)),
            radius: radius.min(step * 0.38),
            shape: Shape::Box,
            label,
            zone: *zone as u8,
            words: None,
            reach: 0.0,
            nodes: nodes.clone(),
        });
    }
}
