//! Routes each wire from the side of one box to the side of another, without passing behind any box.
//!
//! A wire is an S-curve if nothing is in the way. Otherwise it takes the shortest path round the corners of
//! the boxes (Dijkstra's algorithm on the visibility graph), with rounded bends. Wires that share a side of a
//! box attach at separate points.

use super::layout::{GAP, Pair, Placed};

/// Maximum distance between neighbouring wires on one side of a box.
const PORTS_APART: f32 = 70.0;
/// The minimum gap between two boxes, along the layout's main direction, for their wire to run in that
/// direction.
const ROOM_MIN: f32 = 30.0;
/// The distances that a wire tries to keep from the boxes that it detours around, widest first. The last
/// always fits, because boxes are at least [`GAP`] apart.
const MARGINS: [f32; 3] = [26.0, 14.0, GAP * 0.4];
/// The number of line segments that approximate one curve.
const PIECES: usize = 16;

/// A wire's polyline, from its start to its arrowhead.
pub type Route = Vec<Pair>;

/// The point at which a wire attaches to a box, with the outward direction there.
#[derive(Clone, Copy)]
struct Port {
    at: Pair,
    out: Pair,
}

/// Returns a route for each wire, given as a pair of box indices. `is_turned` means that the layout runs from
/// top to bottom.
pub fn routes(boxes: &[Placed], wires: &[(u8, u8)], frame: Pair, is_turned: bool) -> Vec<Route> {
    // Both ends of every wire: the box, the box at the other end, and the side.
    let ends: Vec<(usize, usize, Pair)> = wires
        .iter()
        .flat_map(|(from, to)| {
            let (from, to) = (usize::from(*from), usize::from(*to));
            let out = side(&boxes[from], &boxes[to], is_turned);
            [(from, to, out), (to, from, (-out.0, -out.1))]
        })
        .collect();
    let route = |wire: usize| {
        let (from, to) = (port(boxes, &ends, 2 * wire), port(boxes, &ends, 2 * wire + 1));
        let curve = s_curve(from, to);
        let is_own = |number: usize| number == ends[2 * wire].0 || number == ends[2 * wire].1;
        let mut others = boxes.iter().enumerate().filter(|(number, _)| !is_own(*number));
        if !others.any(|(_, other)| passes_behind(&curve, other, GAP * 0.8)) {
            return curve;
        }
        // Neighbouring wires keep different distances, so that their detours do not lie on each other.
        let wider = (wire % 3) as f32 * 7.0;
        let margins = [MARGINS[0] + wider, MARGINS[1] + wider / 2.0, MARGINS[1], MARGINS[2]];
        margins.into_iter().find_map(|margin| detour(boxes, (from, to), margin, frame)).unwrap_or(curve)
    };
    (0..wires.len()).map(route).collect()
}

/// Returns the direction in which a wire leaves the box `from` toward the box `to`.
fn side(from: &Placed, to: &Placed, is_turned: bool) -> Pair {
    let (dx, dy) = (to.at.0 - from.at.0, to.at.1 - from.at.1);
    let across = dx.abs() - (from.size.0 + to.size.0) / 2.0;
    let down = dy.abs() - (from.size.1 + to.size.1) / 2.0;
    let is_across =
        if is_turned { down < ROOM_MIN && across > down } else { across >= ROOM_MIN || across > down };
    if is_across { (dx.signum(), 0.0) } else { (0.0, dy.signum()) }
}

/// Returns the attachment point of one end of a wire. Wires on the same side are ordered by the positions of
/// their other ends, so that they do not cross there.
fn port(boxes: &[Placed], ends: &[(usize, usize, Pair)], end: usize) -> Port {
    let (own, _, out) = ends[end];
    let along = |pair: Pair| if out.0 == 0.0 { pair.0 } else { pair.1 };
    let rank = |end: usize| (along(boxes[ends[end].1].at), end);
    let sharing = || (0..ends.len()).filter(|other| ends[*other].0 == own && ends[*other].2 == out);
    let (count, before) =
        (sharing().count() as f32, sharing().filter(|other| rank(*other) < rank(end)).count() as f32);
    let Placed { at, size } = boxes[own];
    let shift = (before - (count - 1.0) / 2.0) * PORTS_APART.min(along(size) / (count + 1.0));
    Port {
        at: (
            at.0 + out.0 * size.0 / 2.0 + out.1.abs() * shift,
            at.1 + out.1 * size.1 / 2.0 + out.0.abs() * shift,
        ),
        out,
    }
}

/// Returns a cubic Bézier curve that leaves and enters its boxes at right angles.
fn s_curve(from: Port, to: Port) -> Route {
    let reach = ((to.at.0 - from.at.0) * from.out.0 + (to.at.1 - from.at.1) * from.out.1) * 0.6;
    let (leave, enter) = (ahead(from, reach), ahead(to, reach));
    let point =
        |share: f32| between(bend(from.at, leave, enter, share), bend(leave, enter, to.at, share), share);
    (0..=PIECES).map(|piece| point(piece as f32 / PIECES as f32)).collect()
}

/// Returns the shortest route that keeps `margin` from all boxes; `None` if there is none.
fn detour(boxes: &[Placed], (from, to): (Port, Port), margin: f32, frame: Pair) -> Option<Route> {
    let corners = boxes.iter().flat_map(|one| {
        let half = (one.size.0 / 2.0 + margin, one.size.1 / 2.0 + margin);
        [(-1.0, -1.0), (1.0, -1.0), (1.0, 1.0), (-1.0, 1.0)]
            .map(|(x, y)| (one.at.0 + x * half.0, one.at.1 + y * half.1))
    });
    let corners = corners.filter(|(x, y)| (0.0..=frame.0).contains(x) && (0.0..=frame.1).contains(y));
    let points: Vec<Pair> = [ahead(from, margin), ahead(to, margin)].into_iter().chain(corners).collect();
    let is_free =
        |one: Pair, other: Pair| !boxes.iter().any(|place| passes_behind(&[one, other], place, margin - 0.5));
    let (mut lengths, mut before, mut is_done) =
        (vec![f32::INFINITY; points.len()], vec![0; points.len()], vec![false; points.len()]);
    lengths[0] = 0.0;
    while !is_done[1] {
        let open = (0..points.len()).filter(|point| !is_done[*point] && lengths[*point].is_finite());
        let nearest = open.min_by(|one, other| lengths[*one].total_cmp(&lengths[*other]))?;
        is_done[nearest] = true;
        for next in (0..points.len()).filter(|next| !is_done[*next]) {
            let length = lengths[nearest] + distance(points[nearest], points[next]);
            if length < lengths[next] && is_free(points[nearest], points[next]) {
                (lengths[next], before[next]) = (length, nearest);
            }
        }
    }
    let back = std::iter::successors(Some(1), |point| (*point != 0).then(|| before[*point]));
    let mut way: Vec<Pair> =
        [to.at].into_iter().chain(back.map(|point| points[point])).chain([from.at]).collect();
    way.reverse();
    Some(rounded(&way, margin * 1.5))
}

/// Replaces each corner of a polyline with a curve.
fn rounded(way: &[Pair], radius: f32) -> Route {
    let mut route = vec![way[0]];
    for corner in way.windows(3) {
        let near =
            |other: Pair| between(corner[1], other, (radius / distance(corner[1], other).max(0.01)).min(0.5));
        let (enter, leave) = (near(corner[0]), near(corner[2]));
        route.extend(
            (0..=PIECES / 2).map(|piece| bend(enter, corner[1], leave, piece as f32 / (PIECES / 2) as f32)),
        );
    }
    route.extend(way.last());
    route
}

/// Returns whether a polyline comes within `margin` of a box (Liang-Barsky clipping).
pub fn passes_behind(line: &[Pair], place: &Placed, margin: f32) -> bool {
    line.windows(2).any(|piece| {
        let axes = [
            (piece[0].0, piece[1].0, place.at.0, place.size.0),
            (piece[0].1, piece[1].1, place.at.1, place.size.1),
        ];
        let (enters, leaves) =
            axes.into_iter().fold((0.0_f32, 1.0_f32), |(enters, leaves), (from, to, middle, size)| {
                let (low, high) = (middle - size / 2.0 - margin - from, middle + size / 2.0 + margin - from);
                if (to - from).abs() < 1e-3 {
                    return if low < 0.0 && 0.0 < high { (enters, leaves) } else { (1.0, 0.0) };
                }
                let (one, other) = (low / (to - from), high / (to - from));
                (enters.max(one.min(other)), leaves.min(one.max(other)))
            });
        enters < leaves
    })
}

/// Positions a label beside a route: near the route's middle, and overlapping the `taken` boxes as little as
/// possible.
pub fn label_place(route: &[Pair], size: Pair, taken: &[Placed], frame: Pair) -> Placed {
    const BESIDE: f32 = 7.0;
    let (across, down) = (size.0 / 2.0 + BESIDE, size.1 / 2.0 + BESIDE);
    let places = [0.5, 0.35, 0.65, 0.2, 0.8].into_iter().flat_map(|share| {
        let (x, y) = point_on(route, share);
        [(0.0, -down), (0.0, down), (across, 0.0), (-across, 0.0)]
            .map(|(dx, dy)| Placed { at: (x + dx, y + dy), size })
    });
    let whole = Placed { at: (frame.0 / 2.0, frame.1 / 2.0), size: frame };
    let harm = |place: &Placed| {
        let hidden: f32 = taken.iter().map(|other| shared_area(place, other)).sum();
        let outside = size.0 * size.1 - shared_area(place, &whole);
        (hidden + outside + if passes_behind(route, place, 0.0) { size.0 } else { 0.0 }).round()
    };
    places.min_by(|one, other| harm(one).total_cmp(&harm(other))).unwrap_or(whole)
}

fn shared_area(one: &Placed, other: &Placed) -> f32 {
    let shared = |at: f32, size: f32, other_at: f32, other_size: f32| {
        ((at + size / 2.0).min(other_at + other_size / 2.0)
            - (at - size / 2.0).max(other_at - other_size / 2.0))
        .max(0.0)
    };
    shared(one.at.0, one.size.0, other.at.0, other.size.0)
        * shared(one.at.1, one.size.1, other.at.1, other.size.1)
}

/// Returns the point at a fraction (0 to 1) of a route's length.
pub fn point_on(route: &[Pair], share: f32) -> Pair {
    let mut left = length(route) * share;
    for piece in route.windows(2) {
        let length = distance(piece[0], piece[1]);
        if left <= length {
            return between(piece[0], piece[1], left / length.max(1e-3));
        }
        left -= length;
    }
    route.last().copied().unwrap_or_default()
}

pub fn length(route: &[Pair]) -> f32 {
    route.windows(2).map(|piece| distance(piece[0], piece[1])).sum()
}

fn ahead(port: Port, by: f32) -> Pair {
    (port.at.0 + port.out.0 * by, port.at.1 + port.out.1 * by)
}

/// Returns the point at parameter `share` on a quadratic Bézier curve.
fn bend(from: Pair, control: Pair, to: Pair, share: f32) -> Pair {
    between(between(from, control, share), between(control, to, share), share)
}

fn between(from: Pair, to: Pair, share: f32) -> Pair {
    (from.0 + (to.0 - from.0) * share, from.1 + (to.1 - from.1) * share)
}

fn distance(one: Pair, other: Pair) -> f32 {
    ((one.0 - other.0) * (one.0 - other.0) + (one.1 - other.1) * (one.1 - other.1)).sqrt()
}
