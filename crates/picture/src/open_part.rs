//! Lays out the inside of an expanded part: the cards of its nodes, or its ring.

use crate::folding::{self, Fold};
use crate::{CARD_HEIGHT, Card, Cards, LINE_HEIGHT, Rect, Wire, grid, ring, wires};
use faultline_board::layout::{GAP, Pair};
use faultline_scenario::kind::Kind;
use faultline_session::frame::ClusterLayout;

/// The size in pixels of an expanded token ring in a wide diagram, and its height in a narrow diagram.
const RING: Pair = (470.0, 210.0);
const NARROW_RING_HEIGHT: f32 = 340.0;
const WIDTHS: Pair = (180.0, 660.0);
const WIDTH_STEP: usize = 24;
/// The height of one row of cards in pixels, and the maximum number of rows.
const ROW: f32 = CARD_HEIGHT + LINE_HEIGHT + 8.0;
const ROWS_MAX: usize = 3;

/// Lays out the nodes inside an expanded part. `None` if the part is collapsed, or has no nodes yet.
pub(crate) fn inside(cluster: &ClusterLayout, part: usize, board_width: f32) -> Option<Cards> {
    let own = Some(&cluster.parts[part]).filter(|part| part.is_open && !part.nodes.is_empty())?;
    let width_max = (board_width - 2.0 * GAP).clamp(WIDTHS.0, WIDTHS.1).floor();
    if Kind::of(&own.kind) == Some(Kind::Ring) {
        let size = if width_max >= RING.0 { RING } else { (width_max, NARROW_RING_HEIGHT) };
        return Some(ring::of_part(cluster, part, size));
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
        self.rings.extend(inside.rings.into_iter().map(|ring| ring.moved(by)));
    }
}
