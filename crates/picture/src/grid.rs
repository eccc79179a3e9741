//! Places cards in columns, from left to right as a request travels, and in the lanes of their zones.
//!
//! Each tier gets columns of its own if the picture is wide enough. Otherwise as few tiers as possible share a column.

use crate::folding::Group;
use crate::store::card;
use crate::{CARD_HEIGHT, Card, Cards, LINE_HEIGHT, Lane, Rect};
use faultline_board::layout::Pair;

/// Maximum number of cards in a diagram, without and with bands for zones. More cannot be read at a glance.
const CARDS_MAX: (usize, usize) = (14, 24);
/// Maximum number of tiers (stages of the request path) in a grid layout. Every way of merging tiers into
/// columns is tried, which takes exponential time.
pub(crate) const TIERS_MAX: usize = 10;
pub(crate) const CARD_WIDTH_MAX: f32 = 190.0;
/// The minimum and maximum gap between two cards of a column (`GAP`), and between two columns (`GUTTER`), in
/// pixels.
const GAP: Pair = (7.0, 22.0);
const GUTTER: Pair = (24.0, 64.0);
/// The left margin and the right margin of the grid, in pixels. Wires between the last column's cards pass
/// through the right margin.
const MARGINS: Pair = (8.0, 22.0);
/// The gap in pixels between the horizontal bands of two zones. A network partition is drawn there.
const LANE_GAP: f32 = 12.0;
/// The padding in pixels from the edge of a zone's band to its cards, and from the diagram's edge to the
/// bands.
const PADDING: f32 = 3.0;
const LABEL_HEIGHT: f32 = 17.0;

/// One column of the diagram, as the indexes of its groups of nodes.
type Column = Vec<usize>;

struct Grid<'g> {
    groups: &'g [Group],
    /// The relative height of each lane.
    weights: &'g [f32],
    size: Pair,
    /// Number of status lines in each card.
    lines: usize,
}

/// Arranges cards in a grid of columns and lanes (one horizontal band per zone or region). `None` if the
/// cards do not fit. A single lane gets no border.
pub(crate) fn place(groups: &[Group], lanes: usize, size: Pair) -> Option<Cards> {
    place_in(groups, &vec![1.0; lanes], size)
}

/// Like [`place`], in lanes of these relative heights.
pub(crate) fn place_in(groups: &[Group], weights: &[f32], size: Pair) -> Option<Cards> {
    let mut tiers: Vec<Column> = Vec::new();
    for (index, group) in groups.iter().enumerate() {
        match tiers.last_mut().filter(|tier| groups[tier[0]].tier == group.tier) {
            Some(tier) => tier.push(index),
            None => tiers.push(vec![index]),
        }
    }
    if tiers.len() > TIERS_MAX || groups.len() > if weights.len() == 1 { CARDS_MAX.0 } else { CARDS_MAX.1 } {
        return None;
    }
    // Bit n says that tier n + 1 joins the column of the tier before it. Users share theirs last.
    let mut joins: Vec<u32> = (0..1 << tiers.len().checked_sub(1)?).collect();
    joins.sort_by_key(|joins| (joins.count_ones(), joins & 1));
    joins.into_iter().find_map(|joins| {
        [2, 1].into_iter().find_map(|lines| {
            let grid = Grid { groups, weights, size, lines };
            grid.cards(&grid.columns(&tiers, joins)?)
        })
    })
}

/// Arranges all cards in one column, and makes the picture as high as necessary.
pub(crate) fn stack(groups: &[Group], (width, height): Pair) -> Cards {
    let height = height.max(groups.len() as f32 * (CARD_HEIGHT + GAP.0) + 4.0 * PADDING);
    let grid = Grid { groups, weights: &[1.0], size: (width, height), lines: 1 };
    let column = Vec::from_iter(0..groups.len());
    grid.placed(&[column], &[(width - MARGINS.0 - MARGINS.1).clamp(0.0, CARD_WIDTH_MAX)])
}

/// Returns one of a picture's lanes, which have these relative heights.
pub(crate) fn lane_rect(size: Pair, weights: &[f32], lane: usize) -> Rect {
    let unit = (size.1 - 2.0 * PADDING + LANE_GAP) / weights.iter().sum::<f32>();
    let (y, height) = (PADDING + unit * weights[..lane].iter().sum::<f32>(), unit * weights[lane] - LANE_GAP);
    Rect { x: PADDING, y, width: size.0 - 2.0 * PADDING, height }
}

impl Grid<'_> {
    fn card_height(&self) -> f32 {
        CARD_HEIGHT + LINE_HEIGHT * (self.lines - 1) as f32
    }

    fn lane(&self, lane: usize) -> Rect {
        lane_rect(self.size, self.weights, lane)
    }

    /// Returns the top and the height of the space for cards in a zone's band. The first column leaves space
    /// for the zone's name.
    fn room(&self, lane: usize, column: usize) -> Pair {
        let (lane, has_label) = (self.lane(lane), self.weights.len() > 1 && column == 0);
        let top = if has_label { LABEL_HEIGHT } else { PADDING };
        (lane.y + top, lane.height - top - PADDING)
    }

    /// Returns how many columns like this one the groups need. `None` if a lane has no room for a card.
    fn columns_needed(&self, groups: &[usize], column: usize) -> Option<usize> {
        (0..self.weights.len()).try_fold(0, |most, lane| {
            let rows = ((self.room(lane, column).1 + GAP.0) / (self.card_height() + GAP.0)) as usize;
            (rows > 0).then(|| self.in_lane(groups, lane).len().div_ceil(rows).max(most))
        })
    }

    fn in_lane(&self, groups: &[usize], lane: usize) -> Column {
        groups.iter().copied().filter(|group| self.groups[*group].lane == lane).collect()
    }

    /// Assigns the tiers (stages of the request path) to columns, merging those that the bit mask `joins`
    /// selects. A tier that is too tall wraps into several columns. `None` if the cards do not fit.
    fn columns(&self, tiers: &[Column], joins: u32) -> Option<Vec<Column>> {
        let mut columns: Vec<Column> = Vec::new();
        for (number, tier) in tiers.iter().enumerate() {
            if number > 0 && joins >> (number - 1) & 1 == 1 {
                let last = columns.len() - 1;
                columns[last].extend(tier);
                if self.columns_needed(&columns[last], last)? > 1 {
                    return None;
                }
                continue;
            }
            let (first, count) = (columns.len(), self.columns_needed(tier, columns.len())?);
            columns.resize(first + count, Vec::new());
            for lane in 0..self.weights.len() {
                let own = self.in_lane(tier, lane);
                let chunks = own.chunks(own.len().div_ceil(count).max(1));
                columns[first..].iter_mut().zip(chunks).for_each(|(column, chunk)| column.extend(chunk));
            }
        }
        columns.retain(|column| !column.is_empty());
        Some(columns)
    }

    /// Sizes and positions the cards, or returns `None` if the columns are too wide. Spare width goes to the
    /// cards first, because their status lines are often longer than their titles.
    fn cards(&self, columns: &[Column]) -> Option<Cards> {
        let width_min =
            |column: &Column| column.iter().map(|group| self.groups[*group].width_min).fold(0.0, f32::max);
        let widths: Vec<f32> = columns.iter().map(width_min).collect();
        let (all, gutters) = (widths.iter().sum::<f32>(), GUTTER.0 * (columns.len() - 1) as f32);
        let room = self.size.0 - MARGINS.0 - MARGINS.1 - gutters;
        let growth = Some(room / all).filter(|growth| *growth >= 1.0)?;
        let grown =
            |width: &f32| (width * (1.0 + (growth - 1.0) * 0.7).min(1.5)).min(CARD_WIDTH_MAX.max(*width));
        Some(self.placed(columns, &Vec::from_iter(widths.iter().map(grown))))
    }

    fn placed(&self, columns: &[Column], widths: &[f32]) -> Cards {
        let (spare, gutters) =
            (self.size.0 - MARGINS.0 - MARGINS.1 - widths.iter().sum::<f32>(), (columns.len() - 1) as f32);
        let gutter = (spare / gutters.max(1.0)).clamp(GUTTER.0, GUTTER.1);
        let left = MARGINS.0 + (spare - gutter * gutters).max(0.0) / 2.0;
        let (mut cards, mut x, height) = (Vec::new(), left, self.card_height());
        for (column, (groups, width)) in columns.iter().zip(widths.iter().copied()).enumerate() {
            for lane in 0..self.weights.len() {
                let (own, (top, room)) = (self.in_lane(groups, lane), self.room(lane, column));
                let count = own.len() as f32;
                let gap = ((room - count * height) / (count + 1.0)).clamp(GAP.0, GAP.1);
                // All columns are centred alike, so that wires between single cards are level.
                let first = (self.lane(lane).centre().1 - (count * (height + gap) - gap) / 2.0).max(top);
                for (row, group) in own.into_iter().map(|group| &self.groups[group]).enumerate() {
                    let rect = Rect { x, y: first + row as f32 * (height + gap), width, height };
                    cards.push(Card { column: Some(column), ..card(group, rect, self.lines) });
                }
            }
            x += width + gutter;
        }
        let lane = |lane: usize| {
            let rect = self.lane(lane);
            let label = Rect {
                x: MARGINS.0,
                y: rect.y + 3.0,
                width: left + widths[0] - MARGINS.0,
                height: LABEL_HEIGHT - 4.0,
            };
            Lane { name: String::new(), rect, label }
        };
        let lanes = (0..self.weights.len()).filter(|_| self.weights.len() > 1).map(lane).collect();
        Cards { cards, lanes, size: self.size, ..Cards::default() }
    }
}
