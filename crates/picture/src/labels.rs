//! Places the labels of a board's wires: what each wire does, which requests it carries, and space for its
//! rate.
//!
//! A label covers nothing and is crossed by no wire. If there is no such position, the label is shortened to
//! its rate, or left out. The wire's tooltip and its panel have the full text.

use crate::lettering::{REGULAR, width_of, wrapped};
use crate::{Cards, Rect, TEXT_SIZE};
use faultline_board::layout::{Pair, Placed};
use faultline_board::routes::{label_place, length, passes_behind, point_on};
use faultline_scenario::meaning::Meaning;
use faultline_session::frame::ClusterLayout;
use faultline_texts::text;

/// A sample text that reserves the width for a wire's rate, so that the label does not jump when the number
/// changes.
const RATE: &str = "0,000/s";
/// The widths at which a wire's label is wrapped, in pixels, in the order in which they are tried.
const WRAPS: [f32; 2] = [84.0, 170.0];
/// The vertical offsets that are tried for a wire's label, in pixels. Between two close cards, the label
/// moves past their corners.
const SHIFTS: [f32; 4] = [0.0, 25.0, 33.0, -35.0];
/// How far badges and numbers protrude from the corners of a card, in pixels.
const BADGE: f32 = 11.0;

#[derive(Clone, PartialEq, Debug)]
#[non_exhaustive]
pub struct Label {
    /// The label's bounding box, which includes one extra line for the wire's rate.
    pub rect: Rect,
    pub lines: Vec<String>,
}

impl Label {
    pub const LINE_HEIGHT: f32 = 13.0;

    /// Returns the texts of a wire's label: what the wire does, and which requests it is restricted to.
    pub fn words(cluster: &ClusterLayout, wire: usize) -> impl Iterator<Item = &str> {
        let kind = |part: u8| cluster.parts[usize::from(part)].kind.as_str();
        let (from, to) = cluster.wires[wire];
        let meaning =
            match (cluster.wire_data[wire].as_str(), cluster.wire_meanings[wire], kind(from), kind(to)) {
                ("", _, "event_log" | "queue", _) => text!("wire.delivers"),
                ("", None, "workers", "event_log" | "queue") => "",
                ("", None, _, "event_log") => text!("wire.publishes"),
                ("", None, "workers", _) => text!("wire.writes"),
                ("", Some(does), ..) if does != Meaning::Asks => does.words().0,
                (data, ..) => data,
            };
        [meaning, &cluster.wire_scopes[wire]].into_iter().filter(|words| !words.is_empty())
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
        for wire in 0..cluster.wires.len() {
            let in_lines = |wrap: f32| {
                let words = || Label::words(cluster, wire);
                let widest = words()
                    .flat_map(|words| words.split_inclusive(' '))
                    .map(|word| width_of(word, TEXT_SIZE));
                let wrap = widest.fold(wrap, f32::max).min(WRAPS[1]);
                words().flat_map(|words| wrapped(words, wrap, TEXT_SIZE)).collect()
            };
            let mut choices = WRAPS.into_iter().map(in_lines).chain([Vec::new()]);
            self.wires[wire].label = choices.find_map(|lines: Vec<String>| {
                let widths =
                    lines.iter().map(String::as_str).chain([RATE]).map(|line| width_of(line, TEXT_SIZE));
                let size =
                    (widths.fold(0.0, f32::max) * REGULAR, Label::LINE_HEIGHT * (lines.len() + 1) as f32);
                let place = |shift: f32| {
                    let path = Vec::from_iter(self.wires[wire].path.iter().map(|(x, y)| (*x, y + shift)));
                    label_place(&path, size, &taken, self.size)
                };
                let is_clear = |place: &Placed| {
                    self.is_free((*place).into())
                        && !badges.iter().any(|badge| badge.overlaps((*place).into()))
                        && !self.wires.iter().any(|wire| passes_behind(&wire.path, place, 0.0))
                };
                Some(Label { rect: SHIFTS.into_iter().map(place).find(is_clear)?.into(), lines })
            });
            taken.extend(self.wires[wire].label.iter().map(|label| Placed::from(label.rect)));
        }
    }
}

/// Returns small boxes that cover a path, as obstacles for labels.
fn along(path: &[Pair]) -> impl Iterator<Item = Placed> {
    let steps = (length(path) / 12.0) as u16 + 1;
    (0..=steps)
        .map(move |step| Placed { at: point_on(path, f32::from(step) / f32::from(steps)), size: (3.0, 3.0) })
}
