//! Lays a design out as named cards, with a lane for each zone.
//!
//! The layout is a function of the design and of the size of the picture. It does not depend on the state of the run, so nothing
//! moves when a node fails or changes its role. Text keeps its size: when room is short, nodes fold into shared cards.
//!
//! ```text
//! ┌ Zone a ────────────────────────────────────────┐
//! │ [Users] ─► [Query proxy 1] ─► [Shard 1, copy 1] │
//! └────────────────────────────────────────┼───────┘
//!  cut /\/\/\/\/\/\/\/\/\/\/\/\/\/\/\/\/\/ ⊗ /\/\/\
//! ┌ Zone b ────────────────────────────────┼───────┐
//! │ [Users] ─► [Query proxy 2] ─► [Shard 1, copy 2] │
//! └────────────────────────────────────────────────┘
//! ```
//!
//! | module | job |
//! |---|---|
//! | `folding` | which nodes share a card, and its title |
//! | `grid` | where the cards stand |
//! | `wires`, `routes` | which cards are connected, and paths that cross no card |
//! | `cuts` | the line and the marks of a network partition |
//! | `state` | what a card says at one moment |
//! | [`lettering`] | the width of text |

mod cuts;
mod folding;
mod grid;
pub mod lettering;
mod rect;
mod routes;
mod state;
mod wires;

pub use cuts::{CutMarks, MARK_RADIUS, drawn_sides};
pub use rect::Rect;
pub use state::{CardState, Tone};
pub use wires::{Wire, WireUse};

use faultline_board::layout::Pair;
use faultline_scenario::kind::Kind;
use faultline_scenario::names;
use faultline_session::frame::{ClusterLayout, Layout};
use faultline_texts::text;
use folding::Fold;

/// The size of all text, in pixels.
pub const TEXT_SIZE: f32 = 12.0;
/// From a card's left edge to its title, which follows the icon, and from its edges to any other text.
pub const TITLE_INSET: f32 = 28.0;
pub const TEXT_INSET: f32 = 7.0;
/// From a card's top to the baseline of its title, and from one baseline to the next.
pub const TITLE_BASELINE: f32 = 18.0;
pub const LINE_HEIGHT: f32 = 15.0;

/// One node, or several that are folded together.
#[derive(Clone, PartialEq, Debug)]
#[non_exhaustive]
pub struct Card {
    pub nodes: Vec<u16>,
    pub title: String,
    /// The kind of part whose icon it has.
    pub icon: Kind,
    pub rect: Rect,
    /// The number of lines below its title.
    pub lines: usize,
    /// Its index among the lanes. Zero without lanes.
    pub lane: usize,
    column: usize,
}

/// A zone or a region.
#[derive(Clone, PartialEq, Debug)]
#[non_exhaustive]
pub struct Lane {
    pub name: String,
    pub rect: Rect,
    /// The room for its name.
    pub label: Rect,
}

/// The picture of one design.
#[derive(Clone, PartialEq, Debug, Default)]
#[non_exhaustive]
pub struct Cards {
    pub cards: Vec<Card>,
    /// Empty if zones are not drawn.
    pub lanes: Vec<Lane>,
    pub wires: Vec<Wire>,
    pub size: Pair,
}

impl Cards {
    /// Lays out one design of a run. `None` unless it [has cards](has_cards).
    ///
    /// The designs of a run have lanes together or not at all, and their lanes have the same heights.
    pub fn of(layout: &Layout, cluster: usize, size: Pair) -> Option<Cards> {
        let own = layout.clusters.get(cluster).filter(|own| has_cards(layout, own))?;
        let all = || layout.clusters.iter().filter(|other| has_cards(layout, other));
        let mut places = places(layout);
        places.retain(|(_, zones)| {
            all().any(|cluster| cluster.nodes.iter().any(|node| zones.contains(&node.zone)))
        });
        let (names, zones): (Vec<String>, Vec<Vec<u8>>) = places.into_iter().unzip();
        // Lanes are worth folding for only if the scenario is about zones.
        let folds = if layout.is_about_zones { &Fold::ALL[..] } else { &Fold::ALL[..1] };
        let in_lanes = |cluster: &ClusterLayout| {
            folds
                .iter()
                .find_map(|fold| grid::place(&folding::fold(cluster, *fold, &zones), zones.len(), size))
        };
        let has_lanes = zones.len() > 1 && all().all(|cluster| in_lanes(cluster).is_some());
        let mut picture = in_lanes(own).filter(|_| has_lanes).unwrap_or_else(|| without_lanes(own, size));
        for (lane, name) in picture.lanes.iter_mut().zip(names) {
            lane.name = lettering::shortened(&name, lane.label.width, TEXT_SIZE);
        }
        picture.wires = wires::wires(&picture, own);
        Some(picture)
    }

    /// The index of the card that has a node.
    pub fn card_of(&self, node: u16) -> Option<usize> {
        self.cards.iter().position(|card| card.nodes.contains(&node))
    }
}

/// The name and the zones of each possible lane.
fn places(layout: &Layout) -> Vec<(String, Vec<u8>)> {
    let region = |(name, zones): &(String, Vec<u8>)| (folding::capitalised(name), zones.clone());
    let zone = |(index, zone): (u8, &String)| (text!("picture.zone", zone), vec![index]);
    match layout.regions.len() {
        0 | 1 => (0..).zip(&layout.zones).map(zone).collect(),
        _ => layout.regions.iter().map(region).collect(),
    }
}

/// In a scenario about zones, every design has cards. Otherwise a drawn design keeps its drawing, and a ring that stands alone or
/// beside other rings is drawn as a ring.
pub fn has_cards(layout: &Layout, cluster: &ClusterLayout) -> bool {
    let is_bare_ring = |cluster: &ClusterLayout| {
        cluster.nodes.iter().all(|node| [names::CLIENT, names::RING_NODE].contains(&node.role.as_str()))
    };
    let is_finished = cluster.kind != "design" && !layout.clusters.iter().all(is_bare_ring);
    (layout.is_about_zones || is_finished)
        && !cluster.parts.is_empty()
        && cluster.parts.iter().all(|part| !part.nodes.is_empty())
}

/// If not even one card for each part fits, the picture is made higher than was asked for.
fn without_lanes(cluster: &ClusterLayout, (width, height): Pair) -> Cards {
    let fitting = Fold::ALL
        .iter()
        .find_map(|fold| grid::place(&folding::fold(cluster, *fold, &[]), 1, (width, height)));
    fitting.unwrap_or_else(|| grid::stack(&folding::fold(cluster, Fold::Parts, &[]), width))
}
