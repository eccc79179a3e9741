//! Places the labels of a board's wires: what each wire does, which requests it carries, and space for its
//! rate.
//!
//! A label covers nothing, is crossed by no wire, and is nearer to its wire than to any other. If there is no such
//! position, it loses its rate, then all but what the wire does, and is left out at last. The wire's tooltip and its
//! panel have the full text.

use crate::lettering::{REGULAR, width_of, wrapped};
use crate::{Cards, Rect, TEXT_SIZE};
use faultline_board::layout::{Pair, Placed};
use faultline_board::routes::{label_place, length, passes_behind, point_on};
use faultline_scenario::meaning::Meaning;
use faultline_texts::text;
use faultline_words::frame::ClusterLayout;

/// A sample text that reserves the width for a wire's rate, so that the label does not jump when the number
/// changes.
const RATE: &str = "0,000/s";
/// The widths at which a wire's label is wrapped, in pixels, in the order in which they are tried.
const WRAPS: [f32; 3] = [96.0, 170.0, 40.0];
/// The distances from its wire at which a label is tried, in pixels. Between two close cards, it has to move past
/// their corners.
const DISTANCES: [f32; 5] = [4.0, 11.0, 20.0, 30.0, 42.0];
/// The points of a wire beside which its label is tried, as fractions of its length.
const ALONG: [f32; 9] = [0.5, 0.4, 0.6, 0.3, 0.7, 0.2, 0.8, 0.1, 0.9];
/// How far badges and numbers protrude from the corners of a card, in pixels.
const BADGE: f32 = 11.0;

#[derive(Clone, PartialEq, Debug)]
pub struct Label {
    /// The label's bounding box, which includes one extra line if it has room for the wire's rate.
    pub rect: Rect,
    pub lines: Vec<String>,
    pub has_rate: bool,
}

impl Label {
    pub const LINE_HEIGHT: f32 = 13.0;

    /// Returns the texts of a wire's label: what the wire does, and which requests it is restricted to.
    pub fn words(cluster: &ClusterLayout, wire: usize) -> impl Iterator<Item = &str> {
        let kind = |part: u8| cluster.parts[usize::from(part)].kind.as_str();
        let (from, to) = cluster.wires[wire];
        let meaning = match (cluster.wire_meanings[wire], kind(from), kind(to)) {
            (_, "event_log" | "queue", _) => text!("wire.delivers"),
            (None, "workers", "event_log" | "queue") => "",
            (None, _, "event_log") => text!("wire.publishes"),
            (None, "workers", _) => text!("wire.writes"),
            // The requests that take the wire say more.
            (None | Some(Meaning::Asks), ..) => "",
            (Some(Meaning::OwnData), ..) if !cluster.wire_data[wire].is_empty() => "",
            (Some(Meaning::Stores), ..) if !cluster.wire_scopes[wire].is_empty() => "",
            (Some(does), ..) => does.words().0,
        };
        [meaning, &cluster.wire_scopes[wire], &cluster.wire_data[wire]]
            .into_iter()
            .filter(|words| !words.is_empty())
    }
}

impl Cards {
    pub(crate) fn label_wires(&mut self, cluster: &ClusterLayout) {
        let corners =
            self.cards.iter().flat_map(|card| [card.rect.x, card.rect.right()].map(|x| (x, card.rect.y)));
        let badges =
            Vec::from_iter(corners.map(|at| Rect::from(Placed { at, size: (2.0 * BADGE, 2.0 * BADGE) })));
        let rects = self
            .cards
            .iter()
            .map(|card| card.rect.grown(1.0))
            .chain(self.texts())
            .chain(badges.iter().copied());
        let mut taken = Vec::from_iter(
            rects.map(Placed::from).chain(self.wires.iter().flat_map(|wire| along(&wire.path))),
        );
        // Short wires have the fewest places for a label.
        let mut wires = Vec::from_iter(0..cluster.wires.len());
        wires.sort_by_key(|wire| length(&self.wires[*wire].path) as u32);
        for wire in wires {
            let words = Vec::from_iter(Label::words(cluster, wire));
            let forms = [(words.len(), true), (words.len(), false), (words.len().min(1), false)];
            let mut labels = forms.into_iter().flat_map(|form| WRAPS.map(|wrap| (form, wrap)));
            self.wires[wire].label = labels.find_map(|((count, has_rate), wrap)| {
                let lines = in_lines(&words[..count], wrap);
                let shown = Vec::from_iter(lines.iter().map(String::as_str).chain(has_rate.then_some(RATE)));
                let width = shown.iter().map(|line| width_of(line, TEXT_SIZE)).reduce(f32::max)?;
                let size = (width * REGULAR, Label::LINE_HEIGHT * shown.len() as f32);
                Some(Label { rect: self.place_beside(wire, size, &taken, &badges)?.into(), lines, has_rate })
            });
            taken.extend(self.wires[wire].label.iter().map(|label| Placed::from(label.rect)));
        }
    }

    /// Returns the free place for a label that is nearest to its wire.
    fn place_beside(&self, wire: usize, size: Pair, taken: &[Placed], badges: &[Rect]) -> Option<Placed> {
        let path = &self.wires[wire].path;
        let around = |distance: f32| {
            let (across, down) = (size.0 / 2.0 + distance, size.1 / 2.0 + distance);
            let (left, up) = (-across, -down);
            let offsets = [
                (0.0, up),
                (0.0, down),
                (across, 0.0),
                (left, 0.0),
                (across, up),
                (left, up),
                (across, down),
                (left, down),
            ];
            ALONG.into_iter().map(|share| point_on(path, share)).flat_map(move |(x, y)| {
                offsets.map(|(right, below)| Placed { at: (x + right, y + below), size })
            })
        };
        let distance = |place: Placed, path: &[Pair]| {
            along(path).map(|point| Rect::from(place).distance(point.at)).fold(f32::MAX, f32::min)
        };
        let is_clear = |place: &Placed| {
            self.is_free((*place).into())
                && !badges.iter().any(|badge| badge.overlaps((*place).into()))
                && !self.wires.iter().any(|wire| passes_behind(&wire.path, place, 0.0))
                && {
                    let own = distance(*place, path);
                    self.wires.iter().all(|other| distance(*place, &other.path) >= own - 2.0)
                }
        };
        std::iter::once(label_place(path, size, taken, self.size))
            .chain(DISTANCES.into_iter().flat_map(around))
            .find(is_clear)
    }
}

/// Wraps texts at a width, or at their widest word.
fn in_lines(texts: &[&str], wrap: f32) -> Vec<String> {
    let widest =
        texts.iter().flat_map(|words| words.split_inclusive(' ')).map(|word| width_of(word, TEXT_SIZE));
    let wrap = widest.fold(wrap, f32::max).min(WRAPS[1]);
    texts.iter().flat_map(|words| wrapped(words, wrap, TEXT_SIZE)).collect()
}

/// Returns small boxes that cover a path, as obstacles for labels.
fn along(path: &[Pair]) -> impl Iterator<Item = Placed> {
    let steps = (length(path) / 12.0) as u16 + 1;
    (0..=steps)
        .map(move |step| Placed { at: point_on(path, f32::from(step) / f32::from(steps)), size: (3.0, 3.0) })
}
