//! Chooses a design's geometry to fit the available space. Text keeps its size, so nodes move closer together
//! instead.

use crate::geometry::{Geometry, HEAD, PERSON, Peers, Point, ROW, Rect, Spacing};
use crate::playback::{Node, Played, Row};
use faultline_picture::lettering::width_of;
use faultline_picture::{TEXT_INSET, TEXT_SIZE, TITLE_INSET};
use faultline_words::titles::capitalised;

/// The minimum and maximum width of a node's box, in pixels.
const WIDTHS: Point = (96.0, 250.0);
/// Candidate gaps, in pixels, between two drawn nodes that exchange messages. The layout tries them in order.
const WIRES: [f64; 3] = [84.0, 66.0, 52.0];
/// The gap in pixels between a row's key and the badge that shows its value.
pub const CHIP_GAP: f64 = 6.0;
/// The width of a padlock icon with its owner's initial, in pixels.
pub const LOCK_WIDTH: f64 = 24.0;

#[derive(Clone, Debug, PartialEq)]
pub struct Fitted {
    pub geometry: Geometry,
    /// Whether the drawn nodes show their stored values. Raft servers hide them if space is short, because
    /// the table of Raft logs shows them too.
    pub shows_values: bool,
    /// Whether the whole picture fits into the available space.
    pub fits: bool,
}

/// Estimates the width of a text in regular type, in pixels.
pub fn text_width(text: &str) -> f64 {
    f64::from(width_of(text, TEXT_SIZE)) * 0.88
}

pub fn chip_width(text: &str) -> f64 {
    (text.chars().count() as f64 * 8.0 + 14.0).max(32.0)
}

impl Node {
    /// Splits a node's title into its name within its part, and the part's name. The second is empty if the
    /// title has only one piece.
    pub fn names(&self) -> (&str, &str) {
        self.title
            .split_once(faultline_texts::title_separator())
            .map_or((&self.title, ""), |(part, own)| (own, part))
    }
}

pub fn fit(design: &Played, room: Point) -> Fitted {
    let has_logs = design.scenes.iter().any(|scene| !scene.groups.is_empty());
    let is_narrow = room.0 < 480.0;
    let spacings =
        [Peers::Circle, Peers::Pairs].into_iter().flat_map(|peers| WIRES.map(|wire| (peers, wire)));
    let spacings = spacings.flat_map(|(peers, wire)| {
        [is_narrow, !is_narrow].map(|is_upright| Spacing { peers, wire, is_upright })
    });
    let values = [true].into_iter().chain(has_logs.then_some(false));
    // Nobody likes to scroll sideways.
    let excess = |fitted: &Fitted| {
        let Rect { width, height, .. } = fitted.geometry.bounds;
        8.0 * (width - room.0).max(0.0) + (height - room.1).max(0.0)
    };
    let mut best: Option<Fitted> = None;
    for shows_values in values {
        let sizes = Vec::from_iter((0..design.nodes.len()).map(|node| size(design, node, shows_values)));
        for spacing in spacings.clone() {
            let geometry = Geometry::spaced(&design.nodes, &sizes, &design.links, spacing);
            let fitted = Fitted { geometry, shows_values, fits: false };
            if excess(&fitted) == 0.0 {
                return Fitted { fits: true, ..fitted };
            }
            best = best.filter(|best| excess(best) <= excess(&fitted)).or(Some(fitted));
        }
    }
    best.expect("there are spacings")
}

/// Returns the size of a node's box in the picture, large enough for its contents throughout the playback.
fn size(design: &Played, index: usize, shows_values: bool) -> Point {
    let node = &design.nodes[index];
    let shown = || design.scenes.iter().map(|scene| &scene.nodes[index]);
    let (name, part) = node.names();
    let margins = 2.0 * f64::from(TEXT_INSET);
    let title = f64::from(width_of(&capitalised(name), TEXT_SIZE) + TITLE_INSET + TEXT_INSET);
    let states = shown().map(|shown| {
        text_width(&shown.state)
            + text_width(part)
            + margins
            + if part.is_empty() { 0.0 } else { text_width(" · ") }
    });
    let has_rows = shows_values || node.hue.is_some();
    let rows = shown().filter(|_| has_rows).flat_map(|shown| {
        let locks = |row: &Row| shown.locks_on(&row.key).count() as f64 * LOCK_WIDTH;
        shown.values().map(move |row| match row.chip.text.as_str() {
            "" => text_width(&row.note) + margins,
            chip => {
                chip_width(chip)
                    + CHIP_GAP
                    + (text_width(&row.key) + locks(row)).max(text_width(&row.note))
                    + margins
            }
        })
    });
    let width = states.chain(rows).fold(title, f64::max).clamp(WIDTHS.0, WIDTHS.1).ceil();
    let values = shown().filter(|_| has_rows).map(|shown| shown.values().count()).max().unwrap_or(0);
    (width, if node.hue.is_some() { PERSON + ROW } else { HEAD + ROW * values as f64 + 4.0 })
}
