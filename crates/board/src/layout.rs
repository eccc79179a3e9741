//! Where boxes stand: from left to right as wires lead, none on another, all within their frame.
//!
//! [`tidy`] gives every box a place by its wires alone. [`arrange`] starts from there, or from where somebody put a
//! box, and moves each as little as it takes until none lies on another. Where there is no room for that, boxes
//! get smaller. The same boxes stand in the same places every time.
//!
//! A picture that is narrow and high shows the board turned: what stands to the right elsewhere stands below there ([`seen`]).

use super::BOARD;

/// A point, or a width and a height.
pub type Pair = (f32, f32);

/// From this width on a board is never turned.
pub const WIDE_FROM: f32 = 1_600.0;

/// Whether a picture of some size shows the board turned.
pub fn is_turned((width, height): Pair) -> bool {
    width < WIDE_FROM && width < height
}

/// Where a place of the board is seen in a picture of some size.
pub fn seen((x, y): Pair, (width, height): Pair) -> Pair {
    let (right, down) = (x / BOARD.0, y / BOARD.1);
    if !is_turned((width, height)) { (right * width, down * height) } else { (down * width, right * height) }
}

/// The place of the board that is seen at a point of such a picture.
pub fn place_seen((x, y): Pair, (width, height): Pair) -> Pair {
    let (across, down) = (x / width.max(1.0), y / height.max(1.0));
    let (right, down) = if !is_turned((width, height)) { (across, down) } else { (down, across) };
    (right * BOARD.0, down * BOARD.1)
}

/// A box that needs a place.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Wanted {
    /// Its width and height, if there is room for them.
    pub size: Pair,
    /// Where somebody put its middle.
    pub at: Option<Pair>,
}

/// A box with its place.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Placed {
    /// Its middle.
    pub at: Pair,
    pub size: Pair,
}

/// From box to box, and from a box to the edge of the frame, at least.
pub const GAP: f32 = 10.0;
/// By how much boxes get smaller at a time where there is no room for all.
const SMALLER: f32 = 0.88;
/// Boxes get no smaller than this share of their size: nothing would be seen of them. A picture that was not measured yet has
/// room for none.
const LEAST: f32 = 0.05;
/// From one place that is tried to the next, as a share of the smallest box.
const STEP: f32 = 0.25;

/// Places boxes within a frame. Wires go from box to box, by number.
pub fn arrange(boxes: &[Wanted], wires: &[(u8, u8)], frame: Pair) -> Vec<Placed> {
    let mut scale = 1.0;
    loop {
        let sizes: Vec<Pair> = boxes.iter().map(|one| (one.size.0 * scale, one.size.1 * scale)).collect();
        let tidy = tidy(&sizes, wires, frame);
        let wanted: Vec<Pair> = boxes.iter().zip(&tidy).map(|(one, tidy)| one.at.unwrap_or(*tidy)).collect();
        let is_put = |number: usize| boxes[number].at.is_some();
        let settled = settle(&sizes, &wanted, is_put, frame, GAP * scale);
        if let Some(places) = settled.or((scale < LEAST).then_some(tidy)) {
            return places.into_iter().zip(sizes).map(|(at, size)| Placed { at, size }).collect();
        }
        scale *= SMALLER;
    }
}

/// The smallest frame in which boxes stand in their columns at full size, with these gaps across and down.
pub fn room_for(sizes: &[Pair], wires: &[(u8, u8)], gaps: Pair) -> Pair {
    let columns = columns(sizes.len(), wires);
    let width =
        |column: &Vec<usize>| column.iter().map(|number| sizes[*number].0).fold(0.0, f32::max) + gaps.0;
    let height = |column: &Vec<usize>| column.iter().map(|number| sizes[*number].1 + gaps.1).sum::<f32>();
    (columns.iter().map(width).sum(), columns.iter().map(height).fold(0.0, f32::max))
}

/// The middles of boxes in columns: callers to the left of those they call. Frame and boxes can be turned: then they stand in
/// rows.
pub fn tidy(sizes: &[Pair], wires: &[(u8, u8)], frame: Pair) -> Vec<Pair> {
    spread(&columns(sizes.len(), wires), sizes, frame)
}

/// The middles of boxes in these columns, with the spare room shared evenly.
#[doc(hidden)]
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

/// Boxes by column, each column from top to bottom. A box stands about as high as those that call it.
#[doc(hidden)]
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

/// The place for each box that is nearest to where it is wanted and free; none where there is no room. Large boxes come first,
/// then those that somebody put there.
#[doc(hidden)]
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

/// Whether two boxes are closer to each other than a gap.
fn is_near(one: Pair, size: Pair, other: Pair, other_size: Pair, gap: f32) -> bool {
    // Rounding must not part what just fits.
    const ROUNDED: f32 = 0.01;
    let (across, down) = ((size.0 + other_size.0) / 2.0 + gap, (size.1 + other_size.1) / 2.0 + gap);
    (one.0 - other.0).abs() < across - ROUNDED && (one.1 - other.1).abs() < down - ROUNDED
}

/// The free place that is nearest to one that is wanted, within the frame.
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
