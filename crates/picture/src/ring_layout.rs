//! Places a token ring, and its nodes' cards around it in rows. In lanes, each node stands in the lane of its zone.
//!
//! Where the cards do not fit, the nodes become ticks along the ring, and only those in focus also have a card.

use crate::folding::Group;
use crate::lettering::width_of;
use crate::ring::{Ring, RingRange, TRACK_WIDTH};
use crate::store::{Detail, Room, Store, card};
use crate::{CARD_HEIGHT, Card, Cards, Form, LINE_HEIGHT, Rect, TEXT_INSET, TEXT_SIZE, TITLE_INSET};
use faultline_board::layout::{Pair, Placed};
use faultline_engine::order::{key_of, places_by};
use faultline_scenario::kind::Kind;
use faultline_words::frame::NodeLayout;
use faultline_words::titles::capitalised;
use std::f32::consts::TAU;

/// A ring with more nodes has ticks.
const CARDS_MAX: usize = 12;
/// The width and the number of status lines of the cards, in the order in which they are tried.
const CARD_SIZES: [(f32, usize); 6] = [(140.0, 2), (116.0, 2), (116.0, 1), (100.0, 2), (100.0, 1), (88.0, 2)];
/// The smallest radius of a ring, the radius at which the words inside it fit, and the largest, in pixels.
const RADIUS_MIN: f32 = 44.0;
const RADIUS_GOOD: f32 = 58.0;
const RADIUS_MAX: f32 = 150.0;
/// The room between the ring's track and a card or a tick, in pixels. Ranges that are being moved are drawn in it.
const CLEARANCE: f32 = 7.0;
/// The least gap between two rows of cards, and between two cards of a row, in pixels.
const GAP: Pair = (9.0, 24.0);
/// The radius of a tick on a small ring and on a large one, and the smallest at which its number fits inside.
const TICK: Pair = (12.0, 7.0);
const NUMBERED_TICK: f32 = 10.0;
/// The number of places along the ring at which ticks are tried in lanes.
const SAMPLES: u16 = 720;

/// Returns the widths that a ring with its cards would like, the largest first.
pub(crate) fn widths(detail: Detail) -> Vec<f32> {
    if detail == Detail::Cards { vec![470.0, 380.0, 260.0, 210.0] } else { vec![470.0, 330.0, 220.0] }
}

/// A ring's position, and the places for cards around it in each lane.
struct Plan {
    centre: Pair,
    radius: f32,
    slots: Vec<Vec<Rect>>,
    lines: usize,
}

/// What a plan has to find room for.
#[derive(Clone, Copy)]
struct Needs<'n> {
    /// The number of cards in each lane.
    cards: &'n [usize],
    card_width_min: f32,
    /// The room around the ring's centre line that no card may enter.
    margin: f32,
    radius_min: f32,
}

impl Needs<'_> {
    /// Returns the plan with the largest cards, and for them the largest ring. The ring leaves the middle only if it has to.
    fn plan(self, room: &Room) -> Option<Plan> {
        let area = room.area;
        let largest = (area.width.min(area.height) / 2.0 - self.margin).min(RADIUS_MAX);
        let choices =
            [true, false].into_iter().flat_map(|is_centred| CARD_SIZES.map(|size| (is_centred, size)));
        choices.into_iter().find_map(|(is_centred, (width, lines))| {
            let card = (width.max(self.card_width_min), CARD_HEIGHT + LINE_HEIGHT * (lines - 1) as f32);
            let mut radii = (0..60_u8)
                .map(|step| largest - 2.0 * f32::from(step))
                .take_while(|radius| *radius >= self.radius_min);
            radii.find_map(|radius| {
                let outer = radius + self.margin;
                let centre = (if is_centred { area.centre().0 } else { area.x + outer }, area.centre().1);
                let of_lane = |(band, count): (&Rect, &usize)| {
                    let mut band = band.grown(if room.zones.is_empty() { 0.0 } else { -4.0 });
                    (band.x, band.width) = (area.x, area.width);
                    if room.zones.is_empty() {
                        let height = (band.height - 12.0)
                            .min((2.0 * (outer + card.1) + 24.0).max(*count as f32 * 0.6 * (card.1 + GAP.0)));
                        band = Placed { at: band.centre(), size: (band.width, height) }.into();
                    }
                    let rows_max = ((band.height + GAP.0) / (card.1 + GAP.0)) as usize;
                    (count.div_ceil(2)..=rows_max.min(*count)).find_map(|rows| {
                        slots(band, (centre, outer), card, (rows, *count), room.zones.is_empty())
                    })
                };
                let slots = room.bands.iter().zip(self.cards).map(of_lane).collect::<Option<_>>()?;
                Some(Plan { centre, radius, slots, lines })
            })
        })
    }
}

/// Returns the places of `count` cards in `rows` rows of a band, each as near to a circle as it can be. `None` if they do not
/// fit. If `fills` is true, the first and the last row touch the band's edges.
fn slots(
    band: Rect,
    (centre, radius): (Pair, f32),
    card: Pair,
    (rows, count): (usize, usize),
    fills: bool,
) -> Option<Vec<Rect>> {
    let spare = band.height - rows as f32 * card.1;
    let gap =
        if fills && rows > 1 { spare / (rows - 1) as f32 } else { (spare / (rows + 1) as f32).max(GAP.0) };
    let top = band.y + (spare - gap * rows.saturating_sub(1) as f32) / 2.0;
    let row = |row: usize| {
        let y = top + row as f32 * (card.1 + gap);
        let at = |x: f32| Rect { x, y, width: card.0, height: card.1 };
        let away = at(centre.0).distance(centre);
        let is_clear = away >= radius;
        let (middle, half) = if is_clear {
            (centre.0.max(band.x + card.0 + GAP.1 / 2.0), GAP.1 / 2.0)
        } else {
            (centre.0, (radius * radius - away * away).sqrt().max(GAP.1 / 2.0))
        };
        let mut both = vec![at(middle + half), at(middle - half - card.0)];
        both.retain(|rect| rect.x >= band.x - 0.01 && rect.right() <= band.right() + 0.01);
        (both, is_clear.then(|| at(middle - card.0 / 2.0)))
    };
    let mut all = Vec::from_iter((0..rows).map(row));
    let mut surplus = all.iter().map(|(both, _)| both.len()).sum::<usize>().checked_sub(count)?;
    // A card that is alone above or below the ring stands in the middle.
    for centres in [true, false] {
        for (both, alone) in
            all.iter_mut().filter(|(both, alone)| both.len() == 2 && alone.is_some() == centres)
        {
            if surplus > 0 {
                (*both, surplus) = (vec![alone.unwrap_or(both[0])], surplus - 1);
            }
        }
    }
    Some(all.into_iter().flat_map(|(both, _)| both).take(count).collect())
}

/// Returns the direction of a point from `centre`, as a fraction of a turn from the top.
fn turns_of((x, y): Pair, centre: Pair) -> f32 {
    (libm::atan2f(x - centre.0, centre.1 - y) / TAU).rem_euclid(1.0)
}

/// Returns the token of a node that has only one.
fn only_token(node: &NodeLayout) -> Option<f32> {
    match if node.arcs.is_empty() { &node.moving_arcs[..] } else { &node.arcs } {
        [(start, length)] => Some((start + length).rem_euclid(1.0)),
        _ => None,
    }
}

/// Adds the ring and its nodes to a picture. `None` if they do not fit.
pub(crate) fn place(store: &Store, room: &Room, picture: &mut Cards) -> Option<()> {
    let nodes = Vec::from_iter(store.members());
    let groups = Vec::from_iter(nodes.iter().map(|(id, node)| {
        let title = capitalised(if node.caption.is_empty() { &node.title } else { &node.caption });
        let width_min = TITLE_INSET + width_of(&title, TEXT_SIZE) + TEXT_INSET;
        Group { nodes: vec![*id], title, icon: Kind::Ring, lane: room.lane_of(node), tier: 0, width_min }
    }));
    let lanes = 0..room.bands.len();
    let in_lanes =
        Vec::from_iter(lanes.clone().map(|lane| groups.iter().filter(|group| group.lane == lane).count()));
    let card_width_min = groups.iter().map(|group| group.width_min).fold(0.0, f32::max);
    let needs = Needs {
        cards: &in_lanes,
        card_width_min,
        margin: TRACK_WIDTH / 2.0 + CLEARANCE,
        radius_min: RADIUS_GOOD,
    };
    let tick = if nodes.len() > 2 * CARDS_MAX { TICK.1 } else { TICK.0 };
    let plan = match room.detail {
        Detail::Cards if nodes.len() > CARDS_MAX => None,
        Detail::Cards => needs.plan(room).or_else(|| Needs { radius_min: RADIUS_MIN, ..needs }.plan(room)),
        Detail::Ticks => {
            let budgets: &[usize] = if room.zones.is_empty() { &[6, 4, 3, 2, 1] } else { &[2, 1] };
            // In lanes, the ticks have to reach the first and the last one.
            let reach = room.bands.last()?.y - room.area.centre().1 + 10.0;
            [80.0, RADIUS_MIN].into_iter().find_map(|radius_min: f32| {
                budgets
                    .iter()
                    .filter(|budget| **budget > 2 || radius_min == RADIUS_MIN || !room.zones.is_empty())
                    .find_map(|budget| {
                        let cards = Vec::from_iter(in_lanes.iter().map(|count| *count.min(budget)));
                        Needs {
                            cards: &cards,
                            margin: needs.margin + 2.0 * tick + 3.0,
                            radius_min: radius_min.max(reach),
                            ..needs
                        }
                        .plan(room)
                    })
            })
        }
    }?;
    let has_one_token_each = nodes.iter().all(|(_, node)| node.arcs.len() <= 1);
    let range = |(colour, (id, node)): (usize, &(u16, &NodeLayout))| RingRange {
        node: *id,
        colour,
        owned: node.arcs.clone(),
        moving: node.moving_arcs.clone(),
        token: only_token(node).filter(|_| has_one_token_each && nodes.len() <= CARDS_MAX),
    };
    let ranges = Vec::from_iter(nodes.iter().enumerate().map(range));
    let ring = Ring {
        part: store.part,
        centre: plan.centre,
        radius: plan.radius,
        ranges,
        shows_gossip: nodes.len() > CARDS_MAX,
    };
    // Nodes with one token each stand in the order of their tokens.
    let order = places_by(nodes.len(), |index| key_of(f64::from(ring.ranges[index].token.unwrap_or(1.0))));
    let order = Vec::from_iter(order.into_iter().map(|index| index as usize));
    let with_colour =
        |index: usize, card: Card| Card { colour: Some(index), lane: groups[index].lane, ..card };
    let mut placed: Vec<(usize, Rect)> = Vec::new();
    if room.detail == Detail::Cards {
        let leftmost_of_top =
            |one: &&Rect, other: &&Rect| one.y.total_cmp(&other.y).then(one.x.total_cmp(&other.x));
        let first = plan.slots.iter().flatten().min_by(leftmost_of_top).filter(|_| !has_one_token_each);
        let from = first.map_or(0.0, |first| turns_of(first.centre(), plan.centre));
        for (lane, slots) in plan.slots.iter().enumerate() {
            let turns = |slot: usize| {
                key_of(f64::from((turns_of(slots[slot].centre(), plan.centre) - from).rem_euclid(1.0)))
            };
            let clockwise = places_by(slots.len(), turns).into_iter().map(|slot| slots[slot as usize]);
            placed.extend(order.iter().copied().filter(|index| groups[*index].lane == lane).zip(clockwise));
        }
    } else {
        let ticks = ticks(
            &ring,
            room,
            &Vec::from_iter(order.iter().map(|index| (*index, groups[*index].lane))),
            tick,
        )?;
        let mut free = plan.slots.clone();
        let in_focus =
            store.focus.iter().filter_map(|node| ticks.iter().find(|(index, _)| nodes[*index].0 == *node));
        for (index, rect) in in_focus {
            let slots = &mut free[groups[*index].lane];
            let distance = |slot: &usize| slots[*slot].distance(rect.centre());
            let nearest = (0..slots.len()).min_by(|one, other| distance(one).total_cmp(&distance(other)));
            if let Some(slot) = nearest.filter(|_| placed.iter().all(|(other, _)| other != index)) {
                placed.push((*index, slots.swap_remove(slot)));
            }
        }
        picture.cards.extend(ticks.iter().map(|(index, rect)| {
            let form = Form::Disc { is_twin: placed.iter().any(|(other, _)| other == index) };
            let title = Vec::from_iter(
                (rect.width >= 2.0 * NUMBERED_TICK).then(|| (nodes[*index].1.ordinal + 1).to_string()),
            );
            with_colour(*index, Card::new(form, vec![nodes[*index].0], title, Kind::Ring, *rect, 0))
        }));
    }
    picture.cards.extend(
        placed.iter().map(|(index, rect)| with_colour(*index, card(&groups[*index], *rect, plan.lines))),
    );
    picture.rings.push(ring);
    Some(())
}

/// Spreads ticks of at most this `radius` evenly along the ring, each in its lane. `nodes` has each node's index and lane.
fn ticks(ring: &Ring, room: &Room, nodes: &[(usize, usize)], radius: f32) -> Option<Vec<(usize, Rect)>> {
    let orbit = ring.radius + TRACK_WIDTH / 2.0 + CLEARANCE + radius;
    let samples =
        Vec::from_iter((0..SAMPLES).map(|sample| ring.point(f32::from(sample) / f32::from(SAMPLES), orbit)));
    let (mut centres, mut radius) = (Vec::new(), radius);
    for (lane, band) in room.bands.iter().enumerate() {
        let own = Vec::from_iter(nodes.iter().filter(|(_, own)| *own == lane).map(|(index, _)| *index));
        let is_inside =
            |(_, y): &&Pair| room.zones.is_empty() || (band.y + TICK.1..band.bottom() - TICK.1).contains(y);
        let places = Vec::from_iter(samples.iter().filter(is_inside));
        for (rank, index) in own.iter().enumerate() {
            centres.push((*index, **places.get((2 * rank + 1) * places.len() / (2 * own.len()))?));
            // A little less than the arc between two neighbours, because they stand on a chord.
            radius =
                radius.min(0.42 * TAU * orbit * places.len() as f32 / f32::from(SAMPLES) / own.len() as f32);
        }
    }
    Some(
        centres
            .into_iter()
            .map(|(index, at)| (index, Placed { at, size: (2.0 * radius, 2.0 * radius) }.into()))
            .collect(),
    )
}
