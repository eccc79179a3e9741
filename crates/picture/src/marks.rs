//! Describes the parts of a picture as SVG, with the classes of `static/picture.css`. The live page adds what moves and what
//! can be pressed.

use crate::{
    CROWN, Card, CardState, Form, LINE_HEIGHT, Label, Lane, PADLOCK, Rect, Ring, RingKey, RingRange,
    TEXT_INSET, TITLE_BASELINE, TITLE_INSET, TRACK_WIDTH, Wire, WireUse,
};
use faultline_markup::{Element, Node, element};
use faultline_scenario::kind::Kind;
use faultline_texts::text;

/// The centre of a card's icon, from the card's top left corner.
pub const ICON: (f32, f32) = (15.0, 13.5);
const CORNER: f32 = 8.0;
/// The number of colours that the style sheet has for the nodes of a ring.
const COLOURS: usize = 8;
/// How far outside a ring's centre line the ranges that are being moved are drawn, in pixels.
const MOVING_DISTANCE: f32 = TRACK_WIDTH / 2.0 + 3.5;

/// A line of a card's text. `at` is the start of its baseline, from the card's top left corner.
#[non_exhaustive]
pub struct CardLine<'a> {
    pub text: &'a str,
    pub at: (f32, f32),
    pub is_title: bool,
}

pub fn colour_class(colour: usize) -> String {
    format!("owner-{}", colour % COLOURS)
}

pub fn rounded(Rect { x, y, width, height }: Rect, corner: f32) -> Element {
    element("rect").pixels(&[("x", x), ("y", y), ("width", width), ("height", height), ("rx", corner)])
}

pub fn text_at(text: &str, (x, y): (f32, f32)) -> Element {
    element("text").pixels(&[("x", x), ("y", y)]).child(text)
}

pub fn path(class: &str, outline: &str) -> Element {
    element("path").class(class).attribute("d", outline)
}

/// Draws the icon of a kind of part, centred on the origin.
pub fn part_icon(kind: Kind) -> Element {
    path("part-icon", kind.spec().icon).attribute("transform", "scale(0.62)translate(-15,-12)")
}

pub fn lane(lane: &Lane, class: &str) -> Element {
    let name = text_at(&lane.name, (lane.label.x, lane.label.bottom() - 2.0));
    element("g").class(class).attribute("aria-hidden", true).child(rounded(lane.rect, 10.0)).child(name)
}

/// Returns the path data of straight lines through the points.
pub fn polyline(points: &[(f32, f32)]) -> String {
    format!("M{}", Vec::from_iter(points.iter().map(|(x, y)| format!("{x:.1} {y:.1}"))).join("L"))
}

/// Draws a wire with its arrowhead and label. One that carries traffic has a band of `band_width` behind it, and a `rate`.
pub fn wire(wire: &Wire, band_width: Option<f32>, rate: Option<&String>) -> Element {
    let class = match wire.use_for {
        WireUse::Drawn { is_later: true } => "wire later",
        WireUse::Drawn { is_later: false } => "wire",
        WireUse::Replication => "later",
        WireUse::Gossip => "gossip",
        WireUse::Calls => "",
    };
    let line = polyline(&wire.path);
    element("g")
        .class(class)
        .children(band_width.map(|width| path("traffic", &line).attribute("stroke-width", width)))
        .child(path("line", &line))
        .children(arrow(wire).map(|corners| path("arrow", &(polyline(&corners) + "Z"))))
        .children(wire.label.iter().map(|label| wire_label(label, rate)))
}

/// Returns the corners of a wire's arrowhead. Replication and gossip have none.
pub fn arrow(wire: &Wire) -> Option<[(f32, f32); 3]> {
    let size = match wire.use_for {
        WireUse::Drawn { .. } => 9.0,
        WireUse::Calls => 6.3,
        WireUse::Replication | WireUse::Gossip => return None,
    };
    let tip = *wire.path.last()?;
    let distance = |point: &(f32, f32)| libm::hypotf(tip.0 - point.0, tip.1 - point.1);
    let from = wire.path.iter().rfind(|point| distance(point) >= 4.0)?;
    let (x, y) = ((tip.0 - from.0) * size / distance(from), (tip.1 - from.1) * size / distance(from));
    Some([tip, (tip.0 - x - y / 2.0, tip.1 - y + x / 2.0), (tip.0 - x + y / 2.0, tip.1 - y - x / 2.0)])
}

/// Draws the lines of a wire's label, followed by `rate` if the label has room for one.
fn wire_label(label: &Label, rate: Option<&String>) -> Node {
    let lines = label.lines.iter().chain(rate.filter(|_| label.has_rate)).zip(0_u8..);
    let y = |row: u8| label.rect.y + Label::LINE_HEIGHT * (f32::from(row) + 0.8);
    lines.map(|(line, row)| text_at(line, (label.rect.centre().0, y(row)))).collect()
}

/// Draws a hash ring: each node's ranges in its colour, the ranges that are being moved, and sample keys with their owners.
/// If a node of the ring is `selected`, the ranges of the others are faded.
pub fn ring(ring: &Ring, selected: Option<u16>) -> Element {
    let selected = selected.filter(|node| ring.ranges.iter().any(|range| range.node == *node));
    let range = |range: &RingRange| {
        let moving = || path("moving", &ring.arcs(ring.radius + MOVING_DISTANCE, &range.moving));
        element("g")
            .class(&colour_class(range.colour))
            .class_if(selected.is_some_and(|node| node != range.node), "other")
            .child(
                path("owned", &ring.arcs(ring.radius, &range.owned)).attribute("stroke-width", TRACK_WIDTH),
            )
            .children((!range.moving.is_empty()).then(moving))
    };
    element("g").class("ring").children(ring.ranges.iter().map(range)).children(ring.keys.iter().map(key))
}

fn key(RingKey { at, label, lines: [name, owner], .. }: &RingKey) -> Element {
    let (x, y) = label.centre();
    let edge = (at.0.clamp(label.x, label.right()), at.1.clamp(label.y, label.bottom()));
    element("g")
        .class("key")
        .attribute("role", "img")
        .attribute("aria-label", text!("picture.key", key = name, owner))
        .child(path("", &format!("M{:.1} {:.1}L{:.1} {:.1}", at.0, at.1, edge.0, edge.1)))
        .child(element("circle").pixels(&[("cx", at.0), ("cy", at.1), ("r", 4.0)]))
        .child(text_at(name, (x, y - 2.5)).class("card-title"))
        .child(text_at(owner, (x, y + 11.0)))
}

impl Card {
    /// Draws the card's outline in its own coordinates, `grown` pixels further out.
    pub fn outline(&self, class: &str, grown: f32) -> Element {
        let corner = if matches!(self.form, Form::Disc { .. }) { self.rect.width / 2.0 } else { CORNER };
        rounded(Rect { x: 0.0, y: 0.0, ..self.rect }.grown(grown), corner + grown).class(class)
    }

    /// Draws the card's surface. One that stands for several nodes has another card behind it.
    pub fn surface(&self) -> Node {
        let is_stacked = self.nodes.len() > 1 && self.icon != Kind::Users && self.form != Form::OpenPart;
        let behind = is_stacked.then(|| self.outline("behind", 0.0).at((3.0, -3.0)));
        behind.into_iter().chain(["body", "tint", "rim"].map(|class| self.outline(class, 0.0))).collect()
    }

    /// Draws the card's icon and text, or the number of a disc.
    pub fn face(&self, state: &CardState) -> Node {
        if matches!(self.form, Form::Disc { .. }) {
            let radius = self.rect.width / 2.0;
            return self
                .title
                .iter()
                .map(|number| text_at(number, (radius, radius + 4.2)).class("card-title"))
                .collect();
        }
        let icon = match state {
            CardState { has_crown: true, .. } => path("crown", CROWN),
            CardState { has_lock: true, .. } => path("padlock", PADLOCK),
            _ => part_icon(self.icon),
        };
        let line = |line: CardLine| {
            text_at(line.text, line.at).class(if line.is_title { "card-title" } else { "card-state" })
        };
        [element("g").at(ICON).child(icon)].into_iter().chain(self.text(state).map(line)).collect()
    }

    /// Places the lines of the title, and those of the state below them.
    pub fn text<'a>(&'a self, state: &'a CardState) -> impl Iterator<Item = CardLine<'a>> {
        self.title.iter().chain(&state.lines).enumerate().map(|(row, text)| {
            let (is_title, y) = (row < self.title.len(), TITLE_BASELINE + LINE_HEIGHT * row as f32);
            CardLine { text, at: if is_title { (TITLE_INSET, y) } else { (TEXT_INSET, y + 1.0) }, is_title }
        })
    }
}
