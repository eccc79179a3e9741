//! Places cards in rows, downwards as a request travels, for a picture that is too narrow for a column for each tier.
//!
//! The servers of each shard stand below each other, so that a shard's wires stay in its own column.

use crate::folding::Group;
use crate::grid::CARD_WIDTH_MAX;
use crate::{CARD_HEIGHT, Card, Cards, Form, Rect};
use faultline_board::layout::Pair;
use faultline_scenario::names::{BACKUP_STORE, CONFIG};
use faultline_words::frame::ClusterLayout;

/// The minimum and maximum gap between two tiers, in pixels. Wires cross each other there.
const TIER_GAP: Pair = (24.0, 44.0);
/// The gap between two servers of a shard, and the margin above and below all cards.
const GAP: f32 = 12.0;
/// The room to the right of each column, in which wires pass its cards, and the left margin.
const GUTTER: f32 = 15.0;
const MARGIN: f32 = 5.0;

/// Arranges the cards in rows. `None` if they do not fit.
pub(crate) fn place(cluster: &ClusterLayout, groups: &[Group], size: Pair) -> Option<Cards> {
    let node = |group: &Group| &cluster.nodes[usize::from(group.nodes[0])];
    // Each row has its cards, and whether it begins a tier.
    let mut rows: Vec<(Vec<&Group>, bool)> = Vec::new();
    for tier in groups.chunk_by(|one, other| one.tier == other.tier) {
        let shards = Vec::from_iter(
            tier.chunk_by(|one, other| node(one).shard.is_some() && node(one).shard == node(other).shard),
        );
        let depth = shards[0].len();
        match rows.last_mut() {
            // No request passes these, so they stand beside the tier before.
            Some((row, _)) if [CONFIG, BACKUP_STORE].contains(&node(&tier[0]).role.as_str()) => {
                row.extend(tier)
            }
            _ if shards.iter().any(|shard| shard.len() != depth) => return None,
            _ => rows.extend(
                (0..depth).map(|row| (Vec::from_iter(shards.iter().map(|shard| &shard[row])), row == 0)),
            ),
        }
    }
    let columns = rows.iter().map(|(row, _)| row.len()).max()? as f32;
    let room = size.0 - MARGIN - GUTTER * columns;
    let width = (room / columns).min(CARD_WIDTH_MAX);
    let tiers = rows.iter().filter(|(_, begins)| *begins).count() as f32;
    let fixed = rows.len() as f32 * CARD_HEIGHT + (rows.len() as f32 - tiers + 2.0) * GAP;
    let tier_gap = ((size.1 - fixed) / (tiers - 1.0).max(1.0)).min(TIER_GAP.1);
    if tier_gap < TIER_GAP.0 || groups.iter().any(|group| group.width_min > width) {
        return None;
    }
    let left = MARGIN + (room - width * columns) / 2.0;
    let mut y = GAP + (size.1 - fixed - tier_gap * (tiers - 1.0)) / 2.0;
    let mut cards = Vec::new();
    for (row, (own, begins)) in rows.iter().enumerate() {
        if row > 0 {
            y += CARD_HEIGHT + if *begins { tier_gap } else { GAP };
        }
        for (column, group) in own.iter().enumerate() {
            let rect = Rect { x: left + column as f32 * (width + GUTTER), y, width, height: CARD_HEIGHT };
            let card =
                Card::new(Form::Nodes, group.nodes.clone(), vec![group.title.clone()], group.icon, rect, 1);
            cards.push((group.tier, Card { column: Some(column), row: Some(row), ..card }));
        }
    }
    // Wires follow the order of the cards, which is that of the nodes.
    cards.sort_by_key(|(tier, card)| (*tier, card.nodes[0]));
    Some(Cards { cards: cards.into_iter().map(|(_, card)| card).collect(), size, ..Cards::default() })
}
