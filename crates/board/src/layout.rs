//! Lays out boxes from left to right along their wires, without overlaps and within a frame.
//!
//! [`tidy`] positions every box by its wires alone. [`arrange`] starts from those positions, or from the
//! user's, and moves each box as little as needed to remove overlaps. If there is not enough room, the boxes
//! shrink. The layout is deterministic.
//!
//! A tall, narrow viewport shows the board transposed, so that it flows from top to bottom ([`seen`]).

use super::BOARD;

/// A point, or a width and a height.
pub type Pair = (f32, f32);

/// The viewport width at or above which the design board is always laid out left to right, never top to
/// bottom.
pub const WIDE_FROM: f32 = 1_600.0;

/// Returns whether a viewport of this size shows the design board with its x and y axes swapped.
pub fn is_turned((width, height): Pair) -> bool {
    width < WIDE_FROM && width < height
}

/// Converts a board position to a point in a viewport of the given size.
pub fn seen((x, y): Pair, (width, height): Pair) -> Pair {
    let (right, down) = (x / BOARD.0, y / BOARD.1);
    if !is_turned((width, height)) { (right * width, down * height) } else { (down * width, right * height) }
}

/// Converts a point in a viewport of the given size to a board position.
pub fn place_seen((x, y): Pair, (width, height): Pair) -> Pair {
    let (across, down) = (x / width.max(1.0), y / height.max(1.0));
    let (right, down) = if !is_turned((width, height)) { (across, down) } else { (down, across) };
    (right * BOARD.0, down * BOARD.1)
}

/// A box to be laid out, with its preferred size and position.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct BoxRequest {
    /// The box's preferred width and height.
    pub size: Pair,
    /// The position at which the user placed the box's centre, if any.
    pub at: Option<Pair>,
}

/// A box with its final position and size.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Placed {
    /// The position of the box's centre.
    pub at: Pair,
    pub size: Pair,
}

/// The minimum distance between boxes in the diagram, and between a box and the diagram's edge.
pub const GAP: f32 = 10.0;
/// The factor by which boxes shrink on each attempt when they do not all fit.
const SHRINK_FACTOR: f32 = 0.88;
/// The scale at which boxes stop shrinking, because they would be invisible. The limit is needed for an
/// unmeasured viewport, in which no box fits.
const SCALE_MIN: f32 = 0.05;
/// The grid spacing of the search for a free position, as a fraction of the smallest box.
const STEP: f32 = 0.25;

/// Positions and sizes the diagram's boxes within the available area. Each wire is a pair of box indices.
pub fn arrange(boxes: &[BoxRequest], wires: &[(u8, u8)], frame: Pair) -> Vec<Placed> {
    let mut scale = 1.0;
    loop {
        let sizes: Vec<Pair> = boxes.iter().map(|one| (one.size.0 * scale, one.size.1 * scale)).collect();
        let tidy = tidy(&sizes, wires, frame);
        let wanted: Vec<Pair> = boxes.iter().zip(&tidy).map(|(one, tidy)| one.at.unwrap_or(*tidy)).collect();
        let is_put = |number: usize| boxes[number].at.is_some();
        let settled = settle(&sizes, &wanted, is_put, frame, GAP * scale);
        if let Some(places) = settled.or((scale < SCALE_MIN).then_some(tidy)) {
            return places.into_iter().zip(sizes).map(|(at, size)| Placed { at, size }).collect();
        }
        scale *= SHRINK_FACTOR;
    }
}

/// Returns the smallest area that holds the diagram's boxes in their columns at full size, with the given
/// horizontal and vertical gaps.
pub fn room_for(sizes: &[Pair], wires: &[(u8, u8)], gaps: Pair) -> Pair {
    let columns = columns(sizes.len(), wires);
    let width =
        |column: &Vec<usize>| column.iter().map(|number| sizes[*number].0).fold(0.0, f32::max) + gaps.0;
    let height = |column: &Vec<usize>| column.iter().map(|number| sizes[*number].1 + gaps.1).sum::<f32>();
    (columns.iter().map(width).sum(), columns.iter().map(height).fold(0.0, f32::max))
}

/// Returns the centres of boxes arranged in columns, with callers to the left of the boxes that they call.
/// Swapping all widths and heights gives rows instead.
pub fn tidy(sizes: &[Pair], wires: &[(u8, u8)], frame: Pair) -> Vec<Pair> {
    spread(&columns(sizes.len(), wires), sizes, frame)
}

/// Returns the centres of boxes in the given columns, with the spare room distributed evenly.
pub fn spread(columns: &[Vec<usize>], sizes: &[Pair], frame: Pair) -> Vec<Pair> {
    let width_of = |column: &Vec<usize>| column.iter().map(|number| sizes[*number].0).fold(0.0, f32::max);
    let widths: f32 = columns.iter().map(width_of).sum();
    let gap = (frame.0 - widths) / columns.len().max(1) as f32;
    let mut places = vec![(0.0, 0.0); sizes.len()];
    let mut left = gap / 2.0;
    for column in columns {
        let width = width_of(column);
        let heights: f32 = column.iter().map(|number| sizes[*number].1).sum();
        let space = (frame.1 - heights) / column.len() as f32;
        let mut top = space / 2.0;
        for number in column {
            places[*number] = (left + width / 2.0, top + sizes[*number].1 / 2.0);
            top += sizes[*number].1 + space;
        }
        left += width + gap;
    }
    places
}

/// Assigns boxes to columns, and orders each column from top to bottom. A box is placed near the average
/// height of its callers.
pub fn columns(count: usize, wires: &[(u8, u8)]) -> Vec<Vec<usize>> {
    let wires: Vec<(usize, usize)> = wires
        .iter()
        .map(|(from, to)| (usize::from(*from), usize::from(*to)))
        .filter(|(from, to)| *from < count && *to < count)
        .collect();
    let mut column_of = vec![0; count];
    // Each round brings at least one box to its column; where wires lead in a circle, none is moved any more at the end.
    for _ in 0..count {
        for (from, to) in &wires {
            let next = column_of[*from] + 1;
            if column_of[*to] < next && next < count {
                column_of[*to] = next;
            }
        }
    }
    let mut columns: Vec<Vec<usize>> = Vec::new();
    // How far down a box stands, 0 to 1.
    let mut heights = vec![0.5; count];
    for number in 0..count {
        let mut column = Vec::new();
        for one in (0..count).filter(|one| column_of[*one] == number) {
            let callers: Vec<f32> = wires
                .iter()
                .filter(|(from, to)| *to == one && *from != one)
                .map(|(from, _)| heights[*from])
                .collect();
            heights[one] = callers.iter().sum::<f32>() / callers.len().max(1) as f32;
            let below = column.iter().position(|other: &usize| heights[*other] > heights[one]);
            column.insert(below.unwrap_or(column.len()), one);
        }
        let length = column.len() as f32;
        for (row, one) in column.iter().enumerate() {
            heights[*one] = (row as f32 + 0.5) / length;
        }
        if !column.is_empty() {
            columns.push(column);
        }
    }
    columns
}

/// Returns, for each box, the free position nearest to its preferred one; `None` if the boxes do not fit.
/// Larger boxes choose first, and ties go to boxes that the user placed.
pub fn settle(
    sizes: &[Pair],
    wanted: &[Pair],
    is_put: impl Fn(usize) -> bool,
    frame: Pair,
    gap: f32,
) -> Option<Vec<Pair>> {
    let mut order: Vec<usize> = Vec::new();
    let area = |number: usize| sizes[number].0 * sizes[number].1;
    for number in 0..sizes.len() {
        let comes_later = |other: &usize| {
            area(*other) < area(number) || area(*other) == area(number) && is_put(number) && !is_put(*other)
        };
        let place = order.iter().position(comes_later).unwrap_or(order.len());
        order.insert(place, number);
    }
    let step = sizes.iter().map(|(width, height)| width.min(*height)).fold(frame.0, f32::min) * STEP;
    let mut places = vec![None; sizes.len()];
    for number in order {
        let is_free = |at: Pair| {
            places.iter().zip(sizes).all(|(other, size): (&Option<Pair>, &Pair)| {
                other.is_none_or(|other| !is_near(at, sizes[number], other, *size, gap))
            })
        };
        places[number] = Some(nearest(sizes[number], wanted[number], frame, gap, step, is_free)?);
    }
    places.into_iter().collect()
}

/// Returns whether two boxes are less than `gap` apart.
fn is_near(one: Pair, size: Pair, other: Pair, other_size: Pair, gap: f32) -> bool {
    // Tolerance, so that rounding does not separate boxes that just fit.
    const ROUNDED: f32 = 0.01;
    let (across, down) = ((size.0 + other_size.0) / 2.0 + gap, (size.1 + other_size.1) / 2.0 + gap);
    (one.0 - other.0).abs() < across - ROUNDED && (one.1 - other.1).abs() < down - ROUNDED
}

/// Returns the free position for a box in the diagram that is nearest to `wanted`, if there is one.
fn nearest(
    size: Pair,
    wanted: Pair,
    frame: Pair,
    gap: f32,
    step: f32,
    is_free: impl Fn(Pair) -> bool,
) -> Option<Pair> {
    let least = (size.0 / 2.0 + gap, size.1 / 2.0 + gap);
    let most = (frame.0 - least.0, frame.1 - least.1);
    if most.0 < least.0 || most.1 < least.1 {
        return None;
    }
    let wanted = (wanted.0.clamp(least.0, most.0), wanted.1.clamp(least.1, most.1));
    if is_free(wanted) {
        return Some(wanted);
    }
    let mut best: Option<(f32, Pair)> = None;
    let mut y = least.1;
    while y <= most.1 {
        let mut x = least.0;
        while x <= most.0 {
            let away = (x - wanted.0) * (x - wanted.0) + (y - wanted.1) * (y - wanted.1);
            if best.is_none_or(|(least, _)| away < least) && is_free((x, y)) {
                best = Some((away, (x, y)));
            }
            x += step;
        }
        y += step;
    }
    best.map(|(_, place)| place)
}
