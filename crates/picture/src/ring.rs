//! The geometry of a token ring: its ranges in the colours of their owners, and the paths between its nodes.

use crate::routes::curve;
use crate::{Cards, Form, Wire, WireUse};
use faultline_board::layout::Pair;
use faultline_board::routes::passes_behind;
use faultline_words::frame::{ClusterLayout, LinkUse, NodeFrame};
use std::f32::consts::TAU;

pub const TRACK_WIDTH: f32 = 12.0;
/// Of more gossip links, only those of the nodes with a card are drawn.
const GOSSIP_LINKS_MAX: usize = 100;

#[derive(Clone, PartialEq, Debug)]
pub struct Ring {
    /// The index of the ring's part.
    pub part: usize,
    pub centre: Pair,
    /// The ring's radius in pixels, measured to the middle of its track.
    pub radius: f32,
    pub ranges: Vec<RingRange>,
    /// Whether the inside of the ring shows the gossip links, and who believes whom dead.
    pub shows_gossip: bool,
}

/// The token ranges of one ring node, as drawn arcs. Each has a start and a length, in fractions of a full
/// circle from the top.
#[derive(Clone, PartialEq, Debug)]
pub struct RingRange {
    pub node: u16,
    pub colour: usize,
    pub owned: Vec<Pair>,
    /// The token ranges that the node is taking over or giving away.
    pub moving: Vec<Pair>,
    /// The node's token, if a small ring has only one for each node.
    pub token: Option<f32>,
}

impl Ring {
    /// Returns a ring without nodes, for its geometry.
    pub fn at(centre: Pair, radius: f32) -> Ring {
        Ring { part: 0, centre, radius, ranges: Vec::new(), shows_gossip: false }
    }

    /// Returns SVG path data for arcs at `radius`. Each arc is a start and a length, in turns from the top.
    pub fn arcs(&self, radius: f32, arcs: &[Pair]) -> String {
        let arc = |(start, length): &Pair| {
            // An SVG arc needs two distinct ends.
            let (from, to) = (self.point(*start, radius), self.point(start + length.min(0.9999), radius));
            let is_long = u8::from(*length > 0.5);
            format!(
                "M{:.1} {:.1}A{radius:.1} {radius:.1} 0 {is_long} 1 {:.1} {:.1}",
                from.0, from.1, to.0, to.1
            )
        };
        arcs.iter().map(arc).collect()
    }

    /// Returns the point at distance `radius` from the ring's centre, `turns` clockwise from the top.
    pub fn point(&self, turns: f32, radius: f32) -> Pair {
        let angle = f64::from(turns * TAU);
        (self.centre.0 + radius * libm::sin(angle) as f32, self.centre.1 - radius * libm::cos(angle) as f32)
    }

    pub fn inner_radius(&self) -> f32 {
        self.radius - TRACK_WIDTH / 2.0
    }

    /// Returns the point at distance `radius` from the ring's centre, in the direction of `to`.
    pub(crate) fn towards(&self, to: Pair, radius: f32) -> Pair {
        let (x, y) = (to.0 - self.centre.0, to.1 - self.centre.1);
        let share = radius / libm::hypotf(x, y).max(1.0);
        (self.centre.0 + x * share, self.centre.1 + y * share)
    }

    fn has(&self, node: u16) -> bool {
        self.ranges.iter().any(|range| range.node == node)
    }
}

impl Cards {
    /// Returns the lines to draw from each ring node to each node that it believes dead, if the ring shows
    /// gossip.
    pub fn beliefs(&self, frames: &[NodeFrame]) -> Vec<Vec<Pair>> {
        let nodes = self.rings.iter().filter(|ring| ring.shows_gossip).flat_map(|ring| &ring.ranges);
        let believers = nodes.filter_map(|range| {
            Some((range.node, frames.get(usize::from(range.node)).filter(|now| now.up)?))
        });
        let pairs = believers.flat_map(|(node, now)| now.believes_dead.iter().map(move |dead| (node, *dead)));
        pairs.filter_map(|(node, dead)| self.chord(self.card_of(node)?, self.card_of(dead)?)).collect()
    }

    /// Returns the ring around which a card stands.
    pub(crate) fn ring_of(&self, card: usize) -> Option<&Ring> {
        let card = Some(&self.cards[card]).filter(|card| card.colour.is_some())?;
        self.rings.iter().find(|ring| ring.has(card.nodes[0]))
    }

    /// Returns a node's tick, or else its card.
    fn tick_of(&self, card: usize) -> usize {
        let is_tick = |other: &crate::Card| {
            matches!(other.form, Form::Disc { .. }) && other.nodes == self.cards[card].nodes
        };
        self.cards.iter().position(is_tick).unwrap_or(card)
    }

    /// Returns a curved path between two nodes through the inside of their ring. `None` if the cards are not on the same
    /// ring.
    pub(crate) fn chord(&self, from: usize, to: usize) -> Option<Vec<Pair>> {
        let ring = self.ring_of(from).filter(|ring| ring.has(self.cards[to].nodes[0]))?;
        let end = |card: usize| match &self.cards[self.tick_of(card)] {
            card if card.form == Form::Nodes => card.rect.nearest(ring.centre),
            tick => ring.towards(tick.rect.centre(), ring.inner_radius()),
        };
        // The chord bends towards the centre, so that a chord between neighbours is visible too.
        let (from, to) = (end(from), end(to));
        let control =
            ((from.0 + to.0) * 0.3 + ring.centre.0 * 0.4, (from.1 + to.1) * 0.3 + ring.centre.1 * 0.4);
        let mut path = vec![from];
        curve(&mut path, [control, control, to]);
        Some(path)
    }

    /// Returns the straight line between two cards around a ring, if it passes neither the ring nor another card.
    fn line_around(&self, ring: &Ring, from: usize, to: usize) -> Option<Vec<Pair>> {
        let (one, other) = (self.cards[from].rect, self.cards[to].rect);
        let (start, end) = (one.edge_towards(other.centre()), other.edge_towards(one.centre()));
        let is_outside = |step: u8| {
            let share = f32::from(step) / 8.0;
            let (x, y) = (start.0 + (end.0 - start.0) * share, start.1 + (end.1 - start.1) * share);
            libm::hypotf(x - ring.centre.0, y - ring.centre.1) > ring.radius + TRACK_WIDTH / 2.0 + 2.0
        };
        Some(vec![start, end]).filter(|path| (0..=8).all(is_outside) && self.is_unobstructed(path))
    }

    pub(crate) fn is_unobstructed(&self, path: &[Pair]) -> bool {
        !self.texts().any(|rect| passes_behind(path, &rect.into(), -1.0))
    }

    /// Returns the gossip links that are drawn: all of a large ring inside it, and around a small one those between cards
    /// that see each other.
    pub(crate) fn gossip_wires(&self, cluster: &ClusterLayout) -> Vec<Wire> {
        let wire = |from: u16, to: u16| {
            let ends = (self.card_of(from)?, self.card_of(to)?);
            let ring = self.ring_of(ends.0)?;
            let has_ticks = self.cards[self.tick_of(ends.0)].form != Form::Nodes;
            let path = match ring.shows_gossip {
                true => self.chord(ends.0, ends.1),
                false => self.line_around(ring, ends.0, ends.1).filter(|_| !has_ticks),
            };
            Some(Wire { ends, use_for: WireUse::Gossip, path: path?, label: None })
        };
        let links = cluster.links.iter().filter(|link| link.use_for == LinkUse::Gossip);
        let is_few = links.clone().count() <= GOSSIP_LINKS_MAX;
        let has_card =
            |node: u16| self.cards.iter().any(|card| card.form == Form::Nodes && card.nodes == [node]);
        let drawn = links.filter(|link| is_few || has_card(link.from));
        drawn.filter_map(|link| wire(link.from, link.to)).collect()
    }
}
