//! Lays out a design around its one database or ring: the store is drawn as what it is, and all other nodes stand in front
//! of it, to its left or above it.

use crate::folding::{self, Fold, Group};
use crate::lettering::shortened;
use crate::{CARD_HEIGHT, Card, Cards, Form, LINE_HEIGHT, Note, Rect, TEXT_INSET, TEXT_SIZE, TITLE_INSET};
use crate::{grid, ring_layout, shards};
use faultline_board::layout::Pair;
use faultline_scenario::kind::Kind;
use faultline_scenario::names::{BACKUP_STORE, CONFIG, MYSQL, RING_NODE, SHARD_PROXY};
use faultline_words::frame::{ClusterLayout, NodeLayout};

/// The room that a column of cards takes in front of a store, beyond the width of its cards, in pixels.
const FRONT_GUTTER: f32 = 44.0;
/// The gap between two cards that stand above a store, and the margin around them, in pixels.
const ABOVE_GAP: f32 = 22.0;
const MARGIN: f32 = 5.0;

/// How the nodes of a store are drawn.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Detail {
    /// Every node has a card.
    Cards,
    /// Most nodes are ticks. Those in focus have cards, as far as there is room.
    Ticks,
}

/// A database or a ring, with the nodes in front of it.
#[derive(Clone, Copy)]
pub(crate) struct Store<'c> {
    pub cluster: &'c ClusterLayout,
    pub part: usize,
    /// The nodes that should have a card where most are ticks, the most important first.
    pub focus: &'c [u16],
    /// Whether the picture has only this part's nodes.
    is_inside: bool,
    /// Whether a lane with more of a shard's nodes is taller than the others.
    has_uneven_lanes: bool,
}

/// The room for the store itself.
pub(crate) struct Room<'r> {
    pub area: Rect,
    /// The zones of each lane. Empty without lanes.
    pub zones: &'r [Vec<u8>],
    /// The part of `area` in each lane. Without lanes, `area` is the only one.
    pub bands: Vec<Rect>,
    /// The number of grid columns in front of the store.
    pub first_column: usize,
    pub detail: Detail,
}

impl Room<'_> {
    pub fn lane_of(&self, node: &NodeLayout) -> usize {
        self.zones.iter().position(|zones| zones.contains(&node.zone)).unwrap_or(0)
    }
}

/// Returns the height of the sentence about the followed key, below a picture of this width.
pub(crate) fn note_height(width: f32) -> f32 {
    let lines = match width {
        900.0.. => 1.0,
        440.0.. => 2.0,
        _ => 3.0,
    };
    lines * LINE_HEIGHT
}

impl<'c> Store<'c> {
    /// Returns a design's store, if it has exactly one database or ring. A drawn database that is not sharded is a card like
    /// any other.
    pub fn of(cluster: &'c ClusterLayout, focus: &'c [u16]) -> Option<Store<'c>> {
        let mut all = (0..cluster.parts.len()).filter_map(|part| Store::inside(cluster, part, focus));
        let store = Store { is_inside: false, ..all.next().filter(|_| all.next().is_none())? };
        (cluster.kind != "design" || store.has_note()).then_some(store)
    }

    /// Returns the store that an open part shows. `None` unless it is a database or a ring.
    pub fn inside(cluster: &'c ClusterLayout, part: usize, focus: &'c [u16]) -> Option<Store<'c>> {
        let store = Store { cluster, part, focus, is_inside: true, has_uneven_lanes: false };
        store.members().next().map(|_| store)
    }

    /// Returns the nodes that are drawn in shards or around the ring.
    pub fn members(&self) -> impl Iterator<Item = (u16, &'c NodeLayout)> + use<'c> {
        let cluster = self.cluster;
        let nodes = cluster.parts[self.part].nodes.iter().map(|id| (*id, &cluster.nodes[usize::from(*id)]));
        nodes.filter(|(_, node)| [MYSQL, SHARD_PROXY, RING_NODE].contains(&node.role.as_str()))
    }

    /// Returns this store with lanes as tall as their cards need, unless it is a ring.
    pub fn with_uneven_lanes(self) -> Option<Store<'c>> {
        (!self.is_ring()).then_some(Store { has_uneven_lanes: true, ..self })
    }

    fn is_ring(&self) -> bool {
        Kind::of(&self.cluster.parts[self.part].kind) == Some(Kind::Ring)
    }

    /// Whether the design has nothing but the store and its users.
    pub fn is_plain(&self) -> bool {
        let mut others = self.cluster.parts.iter().enumerate().filter(|(part, _)| *part != self.part);
        others.all(|(_, part)| Kind::of(&part.kind) == Some(Kind::Users))
    }

    /// Whether a key can live in more than one place, so that a sentence has to say why.
    pub fn has_note(&self) -> bool {
        self.is_ring() || self.members().any(|(_, node)| node.shard > Some(0))
    }

    fn front(&self, fold: Fold, zones: &[Vec<u8>]) -> Vec<Group> {
        let (own, members) =
            (&self.cluster.parts[self.part].nodes, Vec::from_iter(self.members().map(|(id, _)| id)));
        let is_in_front = |node: u16| !members.contains(&node) && (!self.is_inside || own.contains(&node));
        folding::fold_some(self.cluster, fold, zones, &is_in_front)
    }

    /// Returns the widths that the store would like, the largest first.
    fn widths(&self, detail: Detail) -> Vec<f32> {
        if self.is_ring() { ring_layout::widths(detail) } else { shards::widths(self, detail) }
    }

    /// Returns the width at which an open part shows everything without crowding.
    pub fn natural_width(&self) -> f32 {
        let front =
            self.front(Fold::Nothing, &[]).iter().map(|group| group.width_min + 32.0).fold(0.0, f32::max);
        front + self.widths(Detail::Cards)[0]
    }

    /// Lays the design out without wires. `note` is the height that stays free for the sentence about the key. `None` if it
    /// does not fit.
    pub fn place(
        &self,
        zones: &[Vec<u8>],
        folds: &[Fold],
        detail: Detail,
        size: Pair,
        note: f32,
    ) -> Option<Cards> {
        let room = (size.0, size.1 - note);
        let mut picture = folds.iter().find_map(|fold| {
            let front = self.front(*fold, zones);
            let beside = || {
                self.widths(detail)
                    .into_iter()
                    .find_map(|width| self.beside(&front, zones, detail, room, width))
            };
            let above = || self.above(&front, detail, room).filter(|_| zones.is_empty() && self.is_plain());
            // Ticks need little height, and profit from the whole width.
            if detail == Detail::Ticks && size.0 < size.1 * 1.5 {
                above().or_else(beside)
            } else {
                beside().or_else(above)
            }
        })?;
        let rect = Rect { x: TEXT_INSET, y: room.1, width: size.0 - 2.0 * TEXT_INSET, height: note };
        picture.notes.extend((note > 0.0).then_some(Note { part: self.part, rect }));
        Some(Cards { size, ..picture })
    }

    /// Places the front's cards in a grid to the left of a store that gets at least `width`.
    fn beside(
        &self,
        front: &[Group],
        zones: &[Vec<u8>],
        detail: Detail,
        size: Pair,
        width: f32,
    ) -> Option<Cards> {
        let lanes = zones.len().max(1);
        let weights =
            if self.has_uneven_lanes { shards::lane_heights(self, zones) } else { vec![1.0; lanes] };
        let tiers = front.chunk_by(|one, other| one.tier == other.tier);
        let natural: f32 = tiers
            .map(|tier| tier.iter().map(|group| group.width_min).fold(0.0, f32::max) + FRONT_GUTTER)
            .sum();
        let in_grid = |left: f32| Some((left, grid::place_in(front, &weights, (left, size.1))?));
        let (left, mut picture) = match size.0 - width {
            _ if front.is_empty() => (0.0, Cards::default()),
            // A front with many cards in a tier needs more than one column for it.
            most => in_grid(natural.min(most)).or_else(|| in_grid(most))?,
        };
        let area = Rect { x: left, y: 0.0, width: size.0 - left - MARGIN, height: size.1 };
        let band =
            |lane: usize| Rect { x: area.x, width: area.width, ..grid::lane_rect(size, &weights, lane) };
        picture
            .lanes
            .iter_mut()
            .enumerate()
            .for_each(|(index, lane)| lane.rect = grid::lane_rect(size, &weights, index));
        self.add_to(picture, area, zones, (0..lanes).map(band).collect(), detail)
    }

    /// Places the front's cards in one or two rows above the store.
    fn above(&self, front: &[Group], detail: Detail, size: Pair) -> Option<Cards> {
        let is_aside = |group: &&Group| {
            group.nodes.iter().all(|node| {
                [CONFIG, BACKUP_STORE].contains(&self.cluster.nodes[usize::from(*node)].role.as_str())
            })
        };
        let (aside, on_path): (Vec<&Group>, Vec<&Group>) = front.iter().partition(is_aside);
        let tiers = Vec::from_iter(on_path.chunk_by(|one, other| one.tier == other.tier));
        // In one row, a wire would pass behind the second card of a tier.
        let in_one_row = vec![[&on_path[..], &aside].concat()];
        let mut in_rows = Vec::from_iter(tiers.iter().map(|tier| tier.to_vec()));
        in_rows.first_mut()?.extend(&aside);
        let needed =
            |row: &Vec<&Group>| row.iter().map(|group| group.width_min + ABOVE_GAP).sum::<f32>() - ABOVE_GAP;
        let choices = [in_one_row].into_iter().filter(|_| tiers.len() == on_path.len()).chain([in_rows]);
        let rows =
            choices.into_iter().find(|rows| rows.iter().all(|row| needed(row) <= size.0 - 4.0 * MARGIN))?;
        let mut picture = Cards::default();
        for (row, groups) in rows.iter().enumerate() {
            let spare = ((size.0 - 4.0 * MARGIN - needed(groups)) / groups.len() as f32).min(20.0);
            let mut x = (size.0 - needed(groups) - spare * groups.len() as f32) / 2.0;
            for group in groups {
                let y = 2.0 * MARGIN + row as f32 * (CARD_HEIGHT + ABOVE_GAP);
                let rect = Rect { x, y, width: group.width_min + spare, height: CARD_HEIGHT };
                let column = Some(picture.cards.len());
                picture.cards.push(Card { column, row: Some(row), ..card(group, rect, 1) });
                x = rect.right() + ABOVE_GAP;
            }
        }
        let top = picture.cards.last()?.rect.bottom() + MARGIN;
        let area = Rect { x: MARGIN, y: top, width: size.0 - 2.0 * MARGIN, height: size.1 - top };
        self.add_to(picture, area, &[], vec![area], detail)
    }

    fn add_to(
        &self,
        mut picture: Cards,
        area: Rect,
        zones: &[Vec<u8>],
        bands: Vec<Rect>,
        detail: Detail,
    ) -> Option<Cards> {
        let first_column =
            picture.cards.iter().filter_map(|card| card.column).max().map_or(0, |last| last + 1);
        let room = Room { area, zones, bands, first_column, detail };
        if self.is_ring() {
            ring_layout::place(self, &room, &mut picture)?
        } else {
            shards::place(self, &room, &mut picture)?
        };
        Some(picture)
    }
}

/// Returns the card of a group, with as much of its title as fits.
pub(crate) fn card(group: &Group, rect: Rect, lines: usize) -> Card {
    let title = shortened(&group.title, rect.width - TITLE_INSET - TEXT_INSET + 0.01, TEXT_SIZE);
    Card {
        lane: group.lane,
        ..Card::new(Form::Nodes, group.nodes.clone(), vec![title], group.icon, rect, lines)
    }
}
