//! The marks of a network partition: a line between two lanes if the cut runs there, and a cross on each
//! severed wire.

use crate::lettering::width_of;
use crate::{Cards, Rect, TEXT_INSET, TEXT_SIZE, Wire, WireUse};
use faultline_board::layout::Pair;
use faultline_board::routes::point_on;
use faultline_engine::fault::GROUP_NONE;
use faultline_scenario::fault::Selector;
use faultline_scenario::kind::Kind;
use faultline_scenario::names::CLIENT;
use faultline_texts::text;
use faultline_words::frame::{ClusterLayout, Layout};

pub const MARK_RADIUS: f32 = 7.0;
const LABEL_HEIGHT: f32 = 16.0;
/// Number of candidate positions along a wire for the cross that marks it as cut by a network partition.
const SAMPLES: u8 = 24;

#[derive(Clone, PartialEq, Debug, Default)]
pub struct CutMarks {
    /// The y coordinates of the horizontal lines that depict a network partition between zones or regions.
    pub lines: Vec<f32>,
    /// The box and the text of the network partition's label, which is drawn on its first dividing line.
    pub label: Option<(Rect, &'static str)>,
    /// Indexes of the wires that the network partition severs completely.
    pub severed: Vec<usize>,
    /// Where crosses are drawn for a network partition: on severed wires, and on user-drawn wires that lose
    /// some of their connections.
    pub crosses: Vec<Pair>,
    /// The nodes outside the largest group of the network partition.
    pub cut_off: Vec<u16>,
}

/// Converts the two sides of a network partition that the user drew into node selectors, smaller side first.
/// A partition between zones or regions selects by zone or region, so that it applies to every design of the
/// run. Any other selects single nodes.
pub fn drawn_sides(layout: &Layout, cluster: &ClusterLayout, mut sides: [Vec<u16>; 2]) -> [Selector; 2] {
    sides.sort_by_key(Vec::len);
    let node = |node: &u16| &cluster.nodes[usize::from(*node)];
    let has = |side: &[u16], zone: u8| side.iter().any(|id| node(id).zone == zone);
    let divides = |zones: &[u8]| sides.iter().all(|side| zones.iter().any(|zone| has(side, *zone)));
    let by_zones = !cluster.nodes.iter().any(|node| divides(&[node.zone]));
    let by_regions = !layout.regions.is_empty() && !layout.regions.iter().any(|(_, zones)| divides(zones));
    // Zones in which this design has no node stay with the larger side.
    let selector = |is_first: bool| {
        let is_in = |zones: &[u8]| zones.iter().any(|zone| has(&sides[0], *zone)) == is_first;
        let mut selector = Selector::default();
        if by_regions {
            selector.regions = layout
                .regions
                .iter()
                .filter(|(_, zones)| is_in(zones))
                .map(|(name, _)| name.clone())
                .collect();
        } else if by_zones {
            selector.zones = (0..)
                .zip(&layout.zones)
                .filter(|(zone, _)| is_in(&[*zone]))
                .map(|(_, name)| name.clone())
                .collect();
        } else if is_first {
            // The name of the cut has room for the first few, and servers say more than clients.
            let mut nodes = Vec::from_iter(sides[0].iter().map(node));
            nodes.sort_by_key(|node| node.role == CLIENT);
            selector.nodes = nodes.iter().map(|node| node.name.clone()).collect();
        } else {
            selector = Selector::all();
        }
        selector
    };
    [true, false].map(selector)
}

impl Cards {
    /// Computes the lines, crosses and label that are drawn for a network partition. `groups` gives each
    /// node's side.
    pub fn cut(&self, groups: &[u8], one_way: bool) -> CutMarks {
        let sides = |card: usize| {
            let sides =
                self.cards[card].nodes.iter().filter_map(|node| groups.get(usize::from(*node)).copied());
            sides.filter(|side| *side != GROUP_NONE)
        };
        let cards = || 0..self.cards.len();
        let of_lane =
            |lane: usize| cards().filter(move |card| self.cards[*card].lane == lane).flat_map(sides);
        let is_of_all = !groups.contains(&GROUP_NONE);
        let is_along_lanes =
            is_of_all && (0..self.lanes.len()).all(|lane| of_lane(lane).min() == of_lane(lane).max());
        let is_border = |lane: &usize| {
            of_lane(lane - 1).next().zip(of_lane(*lane).next()).is_some_and(|(above, below)| above != below)
        };
        let borders = (1..self.lanes.len()).filter(|lane| is_along_lanes && is_border(lane));
        let lines: Vec<f32> = borders
            .map(|lane| (self.lanes[lane - 1].rect.bottom() + self.lanes[lane].rect.y) / 2.0)
            .collect();
        let name = if one_way { text!("picture.cut-one-way") } else { text!("picture.cut") };
        let width = width_of(name, TEXT_SIZE) + LABEL_HEIGHT;
        let label = lines
            .first()
            .map(|y| (Rect { x: 4.0, y: y - LABEL_HEIGHT / 2.0, width, height: LABEL_HEIGHT }, name));
        let largest =
            cards().flat_map(sides).max_by_key(|side| groups.iter().filter(|other| *other == side).count());
        let is_cut_off = |(_, side): &(u16, &u8)| **side != GROUP_NONE && Some(**side) != largest;
        let cut_off = (0..).zip(groups).filter(is_cut_off).map(|(node, _)| node).collect();
        let is_severed = |wire: &usize| {
            let (from, to) = self.wires[*wire].ends;
            sides(from).next().and(sides(to).next()).is_some()
                && sides(from).all(|side| sides(to).all(|other| other != side))
        };
        let severed: Vec<usize> = (0..self.wires.len()).filter(is_severed).collect();
        let mut marks = CutMarks { lines, label, severed, crosses: Vec::new(), cut_off };
        let is_touched = |wire: &usize| {
            let Wire { ends: (from, to), use_for, .. } = self.wires[*wire];
            // Users of several regions are on both sides, and call only their own.
            matches!(use_for, WireUse::Drawn { .. })
                && (self.cards[from].icon != Kind::Users || self.regions.len() < 2)
                && sides(from).any(|side| sides(to).any(|other| other != side))
        };
        for wire in (0..self.wires.len()).filter(|wire| is_severed(wire) || is_touched(wire)) {
            let path = &self.wires[wire].path;
            let at = marks.crossing(path).unwrap_or_else(|| self.roomiest(path));
            // Wires that run together share a cross.
            let is_apart =
                |other: &Pair| (other.0 - at.0).abs().max((other.1 - at.1).abs()) > 2.0 * MARK_RADIUS;
            if marks.crosses.iter().all(is_apart)
                && self.is_clear(at)
                && label.is_none_or(|(label, _)| label.distance(at) > MARK_RADIUS)
            {
                marks.crosses.push(at);
            }
        }
        marks
    }

    /// Whether a cross drawn at `at` would cover no text. The very edge of a card counts as free of text.
    fn is_clear(&self, at: Pair) -> bool {
        let margin = |index: usize| if index < self.cards.len() { 3.0 - TEXT_INSET } else { 0.0 };
        self.texts().enumerate().all(|(index, text)| text.grown(margin(index)).distance(at) >= MARK_RADIUS)
    }

    /// Returns the point of a path that is clear of all cards and texts, and nearest to the path's middle.
    fn roomiest(&self, path: &[Pair]) -> Pair {
        let score = |share: &f32| {
            let at = point_on(path, *share);
            self.texts().map(|rect| rect.distance(at)).fold(MARK_RADIUS + 2.0, f32::min) - (share - 0.5).abs()
        };
        let shares = (1..SAMPLES).map(|sample| f32::from(sample) / f32::from(SAMPLES));
        point_on(path, shares.max_by(|one, other| score(one).total_cmp(&score(other))).unwrap_or(0.5))
    }
}

impl CutMarks {
    /// Returns the point at which a wire's path first crosses a line that depicts a network partition, if it
    /// does.
    fn crossing(&self, path: &[Pair]) -> Option<Pair> {
        (1..path.len()).find_map(|end| {
            let (from, to) = (path[end - 1], path[end]);
            let crossed = self.lines.iter().filter(|y| (from.1 < **y) != (to.1 < **y));
            let y =
                *crossed.min_by(|one, other| (*one - from.1).abs().total_cmp(&(*other - from.1).abs()))?;
            Some((from.0 + (to.0 - from.0) * (y - from.1) / (to.1 - from.1), y))
        })
    }
}
