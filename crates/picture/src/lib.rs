//! Lays a design out as named cards: around its store, in a lane for each zone, or as it was drawn on the board.
//!
//! The layout is a function of the design and of the size of the picture. It does not depend on the state of the run, so nothing
//! moves when a node fails or changes its role. Text keeps its size: when room is short, rows wrap, nodes fold into shared cards, a
//! store's nodes become ticks, and at last the picture grows downwards. Only which of those ticks get a card depends on a *focus*:
//! the nodes that store the followed key, or that a sentence names.
//!
//! Libraries for layered layout take no width to fit into, and do not fold nodes. For the twelve cards of the default scenario's
//! database, which have 490 px, `graphlay` 0.3.1 needs 788 px with lanes and `dagre` 0.1.2 needs 762 px. `graphlay` also moves nine
//! of the cards when a failover changes a wire.
//!
//! ```text
//! ┌ Zone a ────────────────────────────────────────┐
//! │ [Users] ─► [Query proxy 1] ─► [Server 1       ] │
//! └────────────────────────────────────────┼───────┘
//!  cut /\/\/\/\/\/\/\/\/\/\/\/\/\/\/\/\/\/ ⊗ /\/\/\
//! ┌ Zone b ────────────────────────────────┼───────┐
//! │ [Users] ─► [Query proxy 2] ─► [Server 2       ] │
//! └────────────────────────────────────────────────┘
//! ```
//!
//! | module | job |
//! |---|---|
//! | `folding` | which nodes share a card, and its title |
//! | `lanes`, `grid`, `rows` | the cards of nodes, in columns and lanes, or in rows |
//! | `board`, `open_part`, `labels` | a card for each part of a drawing, the inside of an open one, and the words on wires |
//! | `store`, `shards`, `ring_layout`, `ring` | a database as columns of shards, or a ring with its nodes around it |
//! | `key` | the followed key in a picture |
//! | `wires`, `routes` | which cards are connected, and paths that cross no card |
//! | `cuts` | the line and the marks of a network partition |
//! | [`run_state`] | what changes in a layout while its run goes on |
//! | `state`, `part_state` | what a card says at one moment |
//! | [`marks`], [`signs`] | the SVG of cards, lanes, rings and labels |
//! | `scene` | all of that together, for pictures that do not move |
//! | [`lettering`] | the width of text |

mod board;
mod cuts;
mod folding;
mod grid;
mod key;
mod labels;
mod lanes;
pub mod lettering;
pub mod marks;
mod open_part;
mod part_state;
mod rect;
mod ring;
mod ring_layout;
mod routes;
mod rows;
pub mod run_state;
mod scene;
mod shards;
pub mod signs;
mod state;
mod store;
mod wires;

pub use cuts::{CutMarks, MARK_RADIUS, drawn_sides};
pub use labels::Label;
pub use part_state::describe_part;
pub use rect::Rect;
pub use ring::{Ring, RingRange, TRACK_WIDTH};
pub use scene::Scene;
pub use shards::ShardColumn;
pub use state::{CardState, Tone, ring_share};
pub use wires::{Wire, WireUse};

use faultline_board::layout::{Pair, Placed};
use faultline_scenario::kind::Kind;
use faultline_words::frame::{ClusterLayout, Layout};
use faultline_words::titles::part_title;

/// The size of all text, in pixels.
pub const TEXT_SIZE: f32 = 12.0;
/// The left inset of a card's title, which follows the icon, and the inset of any other text from the card's
/// edges, in pixels.
pub const TITLE_INSET: f32 = 28.0;
pub const TEXT_INSET: f32 = 7.0;
/// The distance from a card's top to the baseline of its title, and between two baselines, in pixels.
pub const TITLE_BASELINE: f32 = 18.0;
pub const LINE_HEIGHT: f32 = 15.0;
/// The height in pixels of a card with a title and one status line, which is large enough to tap. An expanded
/// part's header has the same height.
pub const CARD_HEIGHT: f32 = 44.0;
/// SVG path data of the crown icon that marks a primary, centred on the origin.
pub const CROWN: &str = "M-7.5 5V-4.5L-3.5 -0.5L0 -6L3.5 -0.5L7.5 -4.5V5Z";
/// SVG path data of a padlock, centred on the origin.
pub const PADLOCK: &str =
    "M-5 -1H5V6H-5ZM-3 -1V-3.5A3 3 0 0 1 3 -3.5V-1H2.4V-3.5A2.4 2.4 0 0 0 -2.4 -3.5V-1Z";

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Form {
    /// A card for one node, or for several nodes that are folded together.
    Nodes,
    /// A card for a collapsed part, which stands for all its nodes.
    Part,
    /// The frame of an expanded part, around the cards of its nodes.
    OpenPart,
    /// A tick: a small disc for a node of a store that has no room for all cards. `is_twin` is true if the node also has its own card.
    Disc { is_twin: bool },
}

#[derive(Clone, PartialEq, Debug)]
pub struct Card {
    pub form: Form,
    pub nodes: Vec<u16>,
    /// The lines of the card's title. Only a part's name can take several lines.
    pub title: Vec<String>,
    /// The kind of part whose icon the card shows.
    pub icon: Kind,
    pub rect: Rect,
    /// The number of status lines below the card's title.
    pub lines: usize,
    /// The index of the zone or region band that the card is drawn in. Zero if zones are not drawn.
    pub lane: usize,
    /// In a diagram of parts and wires, the index of the part that the card shows or belongs to.
    pub part: Option<usize>,
    /// In a diagram of a token ring, the colour index of the card's node.
    pub colour: Option<usize>,
    /// The card's column in a grid. `None` outside a grid.
    column: Option<usize>,
    /// The card's row, if requests travel downwards.
    row: Option<usize>,
    /// Whether the card stands in the column of its shard.
    is_in_shard: bool,
}

impl Card {
    fn new(form: Form, nodes: Vec<u16>, title: Vec<String>, icon: Kind, rect: Rect, lines: usize) -> Card {
        Card {
            form,
            nodes,
            title,
            icon,
            rect,
            lines,
            lane: 0,
            part: None,
            colour: None,
            column: None,
            row: None,
            is_in_shard: false,
        }
    }

    /// Returns the area that holds the card's text: the header of an expanded part, or else the whole card.
    pub fn head(&self) -> Rect {
        if self.form == Form::OpenPart { Rect { height: CARD_HEIGHT, ..self.rect } } else { self.rect }
    }
}

/// The horizontal band and the label that depict a zone or a region in the diagram.
#[derive(Clone, PartialEq, Debug)]
pub struct Lane {
    pub name: String,
    pub rect: Rect,
    /// The bounding box of the zone's or region's label.
    pub label: Rect,
}

/// The room below a store for the sentence that says why the followed key lives where it does.
#[derive(Clone, PartialEq, Debug)]
pub struct Note {
    pub part: usize,
    pub rect: Rect,
}

/// The laid-out diagram of one design: its cards (boxes for nodes or parts), bands for zones, token rings and
/// wires.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Cards {
    /// All cards. On a board, the cards of the parts come first, in the order of the parts.
    pub cards: Vec<Card>,
    /// The horizontal bands that depict zones or regions. Empty if zones are not drawn.
    pub lanes: Vec<Lane>,
    /// In a diagram of parts and wires, the outlines of the regions. A region's name is empty if there is no
    /// space for it.
    pub regions: Vec<Lane>,
    pub rings: Vec<Ring>,
    pub columns: Vec<ShardColumn>,
    pub notes: Vec<Note>,
    /// All wires. On a board, the wires that the user drew come first, in their order.
    pub wires: Vec<Wire>,
    /// The picture's width and height in pixels, which are at least the requested size.
    pub size: Pair,
}

impl Cards {
    /// Lays out the diagram of one design. `is_edited` forces a diagram of parts and wires, even where
    /// individual nodes could be shown.
    pub fn of(layout: &Layout, cluster: &ClusterLayout, is_edited: bool, size: Pair) -> Cards {
        Cards::with_focus(layout, cluster, is_edited, size, &[])
    }

    /// Like [`of`](Self::of). Where a store's nodes are ticks, those in `focus` get cards, the first ones first. The
    /// picture's size does not depend on the focus.
    pub fn with_focus(
        layout: &Layout,
        cluster: &ClusterLayout,
        is_edited: bool,
        size: Pair,
        focus: &[u16],
    ) -> Cards {
        if is_edited || !shows_nodes(layout, cluster) {
            Cards::board_with_focus(cluster, size, focus)
        } else {
            lanes::picture(layout, cluster, size, focus)
        }
    }

    /// Whether some nodes are ticks, so that the focus matters.
    pub fn has_ticks(&self) -> bool {
        self.cards.iter().any(|card| matches!(card.form, Form::Disc { .. }))
    }

    /// Returns the index of the innermost card that contains a node.
    pub fn card_of(&self, node: u16) -> Option<usize> {
        self.cards.iter().rposition(|card| card.nodes.contains(&node))
    }

    /// Returns the boxes of a board's parts.
    pub fn boxes(&self) -> Vec<Placed> {
        let parts = self.cards.iter().filter(|card| matches!(card.form, Form::Part | Form::OpenPart));
        parts.map(|card| card.rect.into()).collect()
    }

    /// Returns the bounding boxes of all texts in the picture.
    pub fn texts(&self) -> impl Iterator<Item = Rect> {
        let names = self.lanes.iter().chain(&self.regions).filter(|lane| !lane.name.is_empty());
        let labels = self.wires.iter().flat_map(|wire| &wire.label).map(|label| label.rect);
        let titles = self.columns.iter().filter(|column| !column.title.is_empty()).map(|column| column.label);
        let stores = titles.chain(self.notes.iter().map(|note| note.rect));
        self.cards.iter().map(Card::head).chain(names.map(|lane| lane.label)).chain(labels).chain(stores)
    }
}

/// Whether a design's diagram shows individual nodes rather than parts, while nobody edits it. A user-drawn
/// design keeps its drawing, unless the run involves zones.
pub fn shows_nodes(layout: &Layout, cluster: &ClusterLayout) -> bool {
    (layout.is_about_zones || cluster.kind != "design")
        && !cluster.parts.is_empty()
        && cluster.parts.iter().all(|part| !part.nodes.is_empty())
}

/// Returns the names by which sentences call a design's stores, where the cards of their nodes leave them out. They belong in
/// the picture's heading.
pub fn store_names(layout: &Layout, cluster: &ClusterLayout) -> Vec<String> {
    let name = |kind: Kind| {
        let mut parts = cluster.parts.iter().filter(|part| Kind::of(&part.kind) == Some(kind));
        let only = parts.next().filter(|_| parts.next().is_none() && shows_nodes(layout, cluster))?;
        let name = if cluster.kind == "design" { part_title(only) } else { kind.title().to_string() };
        // A ring has this name in its middle.
        (name != Kind::Ring.title()).then_some(name)
    };
    [Kind::EventLog, Kind::Database, Kind::Ring].into_iter().filter_map(name).collect()
}
