//! Lays a design out as a board: one card for each part, from left to right along its wires, or downwards in
//! a narrow picture.
//!
//! Parts stay where the user placed them, and are otherwise arranged in columns. A column that is too high
//! wraps, and columns are merged if there are too many. If that is not enough, cards lose a line, and then
//! the picture grows downwards.

use crate::lettering::{shortened, width_of, wrapped};
use crate::{CARD_HEIGHT, Card, Cards, Form, LINE_HEIGHT, Lane, Rect, TEXT_INSET, TEXT_SIZE, TITLE_INSET};
use crate::{Wire, WireUse, open_part};
use faultline_board::layout::{GAP, Pair, Placed, columns, is_turned, seen, settle, spread};
use faultline_board::routes::{passes_behind, routes};
use faultline_scenario::kind::Kind;
use faultline_scenario::meaning::Meaning;
use faultline_texts::text;
use faultline_words::frame::{ClusterLayout, PartLayout};
use faultline_words::titles::part_title;

/// The minimum width of a part's card, and the width at which its name wraps, in pixels.
const WIDTHS: Pair = (124.0, 156.0);
/// The minimum gap between two columns, and between two cards of a column, in pixels.
const GAPS: Pair = (34.0, 18.0);
/// How much taller a crowded diagram becomes per layout attempt, and its maximum height, in pixels.
const GROWTH: f32 = 30.0;
const HEIGHT_MAX: f32 = 12_000.0;
/// The margin between a card and the frame of its region, in pixels.
const REGION_MARGIN: f32 = 5.0;

impl Cards {
    pub fn of_board(cluster: &ClusterLayout, size: Pair) -> Cards {
        Cards::board_with_focus(cluster, size, &[])
    }

    pub(crate) fn board_with_focus(cluster: &ClusterLayout, (width, height): Pair, focus: &[u16]) -> Cards {
        let insides = Vec::from_iter(
            (0..cluster.parts.len()).map(|part| open_part::inside(cluster, part, width, focus)),
        );
        let cards_with = |lines: usize| -> Vec<Card> {
            let parts = cluster.parts.iter().zip(&insides).enumerate();
            parts
                .map(|(index, (part, inside))| Card {
                    part: Some(index),
                    ..card(cluster, part, inside.as_ref(), lines)
                })
                .collect()
        };
        let choices = [2, 1].map(cards_with);
        let widest = choices[0].iter().map(|card| card.rect.width).fold(0.0, f32::max);
        let (leading, mut size) = (cluster.leading_wires(), (width.max((widest + 2.0 * GAP).ceil()), height));
        let columns = columns(cluster.parts.len(), &leading);
        let (cards, places) = loop {
            if let Some(found) =
                choices.iter().find_map(|cards| Some((cards, places(cluster, cards, &columns, size)?)))
            {
                break found;
            }
            if size.1 > HEIGHT_MAX {
                return Cards { size: (width, height), ..Cards::default() };
            }
            size.1 += GROWTH;
        };
        let mut picture = Cards { cards: cards.clone(), size, ..Cards::default() };
        for (card, at) in picture.cards.iter_mut().zip(places) {
            card.rect = Placed { at, size: (card.rect.width, card.rect.height) }.into();
        }
        let paths = routes(&picture.boxes(), &cluster.wires, size, is_turned(size));
        picture.wires =
            paths.into_iter().enumerate().map(|(number, path)| wire(cluster, number, path)).collect();
        for (part, inside) in insides.into_iter().enumerate() {
            inside.into_iter().for_each(|inside| picture.insert(part, inside));
        }
        picture.regions = cluster.regions.iter().filter_map(|region| picture.region(region)).collect();
        picture.label_wires(cluster);
        picture
    }

    /// Returns the frame around a region's cards. `None` if the frame would enclose a part of another region;
    /// the cards name their region in any case.
    fn region(&self, (name, parts): &(String, Vec<u8>)) -> Option<Lane> {
        let own = parts.iter().filter_map(|part| Some(self.cards.get(usize::from(*part))?.rect));
        let rect = own.reduce(Rect::joined)?.grown(REGION_MARGIN);
        let is_stranger = |card: &&Card| card.part.is_some_and(|part| !parts.contains(&(part as u8)));
        if self.cards.iter().filter(is_stranger).any(|card| card.rect.overlaps(rect)) {
            return None;
        }
        let name = text!("said.fault.region", region = faultline_texts::name(name));
        let label = Rect {
            x: rect.x + 14.0,
            y: rect.y - LINE_HEIGHT,
            width: width_of(&name, TEXT_SIZE),
            height: LINE_HEIGHT,
        };
        let is_free = self.is_free(label)
            && !self.wires.iter().any(|wire| passes_behind(&wire.path, &label.into(), 1.0));
        Some(Lane { name: if is_free { name } else { String::new() }, rect, label })
    }

    /// Whether a rectangle lies inside the picture, and overlaps no card or text.
    pub(crate) fn is_free(&self, rect: Rect) -> bool {
        let is_inside =
            rect.x >= 0.0 && rect.y >= 0.0 && rect.right() <= self.size.0 && rect.bottom() <= self.size.1;
        is_inside
            && !self.texts().chain(self.cards.iter().map(|card| card.rect)).any(|other| other.overlaps(rect))
    }
}

fn card(cluster: &ClusterLayout, part: &PartLayout, inside: Option<&Cards>, lines: usize) -> Card {
    let margins = TITLE_INSET + TEXT_INSET;
    let room = inside.map_or(WIDTHS.1, |inside| inside.size.0.max(WIDTHS.1)) - margins;
    let (icon, name) = (Kind::of(&part.kind).unwrap_or(Kind::Service), part_title(part));
    let (form, title) = match inside {
        // In a predefined cluster, the store has the cluster's name, which is already shown above the
        // picture.
        Some(_) if part.name == cluster.name && width_of(&name, TEXT_SIZE) > room => {
            (Form::OpenPart, vec![icon.title().to_string()])
        }
        Some(_) => (Form::OpenPart, vec![shortened(&name, room, TEXT_SIZE)]),
        None => (Form::Part, wrapped(&name, room, TEXT_SIZE)),
    };
    let width = title.iter().map(|line| width_of(line, TEXT_SIZE) + margins).fold(WIDTHS.0, f32::max);
    let (width, height, lines) = match inside {
        Some(inside) => (width.max(inside.size.0), CARD_HEIGHT + inside.size.1, 1),
        None => (width, CARD_HEIGHT + LINE_HEIGHT * (title.len().max(1) + lines - 2) as f32, lines),
    };
    Card::new(form, part.nodes.clone(), title, icon, Rect { x: 0.0, y: 0.0, width, height }, lines)
}

/// Returns the centre of each card. `None` if the cards do not fit.
fn places(cluster: &ClusterLayout, cards: &[Card], columns: &[Vec<usize>], size: Pair) -> Option<Vec<Pair>> {
    let turn = |(x, y): Pair| if is_turned(size) { (y, x) } else { (x, y) };
    let sizes = Vec::from_iter(cards.iter().map(|card| turn((card.rect.width, card.rect.height))));
    let tidy = spread(&wrapped_columns(columns, &sizes, turn(size))?, &sizes, turn(size));
    let own = |part: usize| cluster.parts[part].place.map(|place| turn(seen(place, size)));
    let wanted = Vec::from_iter((0..cards.len()).map(|part| own(part).unwrap_or(tidy[part])));
    let settled = settle(&sizes, &wanted, |part| own(part).is_some(), turn(size), GAP)?;
    Some(settled.into_iter().map(turn).collect())
}

/// Splits the columns of cards that are too tall, and merges neighbouring columns until all fit side by side.
/// `None` if that is impossible.
fn wrapped_columns(columns: &[Vec<usize>], sizes: &[Pair], frame: Pair) -> Option<Vec<Vec<usize>>> {
    let height = |column: &[usize], gap: f32| column.iter().map(|card| sizes[*card].1 + gap).sum::<f32>();
    let width = |column: &Vec<usize>| column.iter().map(|card| sizes[*card].0).fold(0.0, f32::max) + GAPS.0;
    let mut wrapped: Vec<Vec<usize>> = Vec::new();
    for column in columns {
        let fits = |rows: &usize| column.chunks(*rows).all(|chunk| height(chunk, GAPS.1) <= frame.1);
        let rows = (1..=column.len()).map(|pieces| column.len().div_ceil(pieces)).find(fits)?;
        wrapped.extend(column.chunks(rows).map(<[usize]>::to_vec));
    }
    while wrapped.iter().map(width).sum::<f32>() - GAPS.0 + 2.0 * GAP > frame.0 {
        // Wires run between the cards of a joined column, and need the wider gap.
        let joined = |first: &usize| height(&wrapped[*first], GAPS.0) + height(&wrapped[first + 1], GAPS.0);
        let fitting = (0..wrapped.len().checked_sub(1)?).rev().filter(|first| joined(first) <= frame.1);
        let first = fitting.min_by(|one, other| joined(one).total_cmp(&joined(other)))?;
        let second = wrapped.remove(first + 1);
        wrapped[first].extend(second);
    }
    Some(wrapped)
}

fn wire(cluster: &ClusterLayout, number: usize, path: Vec<Pair>) -> Wire {
    let (from, to) = (usize::from(cluster.wires[number].0), usize::from(cluster.wires[number].1));
    let passes_on = [Kind::Workers, Kind::Cache, Kind::Database, Kind::EventLog, Kind::Queue];
    let is_later = Kind::of(&cluster.parts[from].kind).is_some_and(|kind| passes_on.contains(&kind))
        && cluster.wire_meanings[number] != Some(Meaning::ReadsThrough);
    Wire { ends: (from, to), use_for: WireUse::Drawn { is_later }, path, label: None }
}
