//! Lays out the inside of an expanded part: the cards of its nodes, its shards or its ring.

use crate::folding::{self, Fold};
use crate::store::{Detail, Store, note_height};
use crate::{CARD_HEIGHT, Card, Cards, LINE_HEIGHT, Note, Rect, Ring, ShardColumn, Wire, grid, wires};
use faultline_board::layout::{GAP, Pair};
use faultline_words::frame::ClusterLayout;
use std::ops::RangeInclusive;

/// The heights at which an open store is tried with cards, and then with ticks, in pixels.
const STORE_HEIGHTS: [(Detail, RangeInclusive<u16>); 2] =
    [(Detail::Cards, 90..=370), (Detail::Ticks, 250..=1_500)];
const HEIGHT_STEP: usize = 20;
const WIDTHS: Pair = (180.0, 660.0);
const WIDTH_STEP: usize = 24;
/// The height of one row of cards in pixels, and the maximum number of rows.
const ROW: f32 = CARD_HEIGHT + LINE_HEIGHT + 8.0;
const ROWS_MAX: usize = 3;

/// Lays out the nodes inside an expanded part. `None` if the part is collapsed, or has no nodes yet.
pub(crate) fn inside(cluster: &ClusterLayout, part: usize, board_width: f32, focus: &[u16]) -> Option<Cards> {
    let own = Some(&cluster.parts[part]).filter(|part| part.is_open && !part.nodes.is_empty())?;
    let width_max = (board_width - 2.0 * GAP).clamp(WIDTHS.0, WIDTHS.1).floor();
    if let Some(mut picture) =
        Store::inside(cluster, part, focus).and_then(|store| of_store(&store, width_max))
    {
        picture.wires = wires::wires(&picture, cluster);
        return Some(picture);
    }
    let groups_of = |fold: Fold| {
        let mut groups = folding::fold(cluster, fold, &[]);
        groups.retain(|group| own.nodes.contains(&group.nodes[0]));
        groups
    };
    let fitting = Fold::ALL.into_iter().map(groups_of).find_map(|groups| {
        let fullest = groups.chunk_by(|one, next| one.tier == next.tier).map(<[_]>::len).max()?;
        (fullest.min(ROWS_MAX)..=ROWS_MAX).find_map(|rows| {
            let mut widths = (WIDTHS.0 as usize..=width_max as usize).step_by(WIDTH_STEP);
            widths.find_map(|width| grid::place(&groups, 1, (width as f32, ROW * rows as f32 + 6.0)))
        })
    });
    let mut picture = fitting.unwrap_or_else(|| grid::stack(&groups_of(Fold::Parts), (width_max, 0.0)));
    picture.wires = wires::wires(&picture, cluster);
    Some(picture)
}

/// Lays out a database or a ring at the least height at which nothing has to be folded, if there is one.
fn of_store(store: &Store, width_max: f32) -> Option<Cards> {
    let width = store.natural_width().max(WIDTHS.0).min(width_max);
    let note = if store.has_note() { note_height(width) } else { 0.0 };
    STORE_HEIGHTS.into_iter().find_map(|(detail, heights)| {
        [Fold::Nothing, Fold::Roles, Fold::Others].into_iter().find_map(|fold| {
            let at = |height: f32| store.place(&[], &[fold], detail, (width, height), note);
            let least =
                heights.clone().step_by(HEIGHT_STEP).map(f32::from).find(|height| at(*height).is_some())?;
            // A little more height gives each card its second line.
            at(least + 2.0 * HEIGHT_STEP as f32).or_else(|| at(least))
        })
    })
}

impl Cards {
    /// Moves the cards, wires and rings of an expanded part into the part's frame on the board.
    pub(crate) fn insert(&mut self, part: usize, inside: Cards) {
        let (frame, first) = (self.cards[part].rect, self.cards.len());
        let by = (frame.x + (frame.width - inside.size.0) / 2.0, frame.y + CARD_HEIGHT);
        let moved = |(x, y): Pair| (x + by.0, y + by.1);
        self.cards.extend(inside.cards.into_iter().map(|card| Card {
            rect: Rect::moved(card.rect, by),
            part: Some(part),
            // Each grid has columns of its own.
            column: card.column.map(|column| column + first * grid::TIERS_MAX),
            ..card
        }));
        self.wires.extend(inside.wires.into_iter().map(|wire| Wire {
            ends: (wire.ends.0 + first, wire.ends.1 + first),
            path: wire.path.iter().copied().map(moved).collect(),
            ..wire
        }));
        self.rings.extend(inside.rings.into_iter().map(|ring| Ring { centre: moved(ring.centre), ..ring }));
        self.notes.extend(inside.notes.into_iter().map(|note| Note { rect: note.rect.moved(by), ..note }));
        self.columns.extend(inside.columns.into_iter().map(|own| ShardColumn {
            label: own.label.moved(by),
            frame: own.frame.moved(by),
            column: own.column + first * grid::TIERS_MAX,
            bus: own.bus.map(|y| y + by.1),
            ..own
        }));
    }
}
