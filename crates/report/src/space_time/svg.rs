//! Draws a diagram as SVG.
//!
//! Colours come from classes: the page's style sheet has them, and a file brings its own ([`file`]).

use super::axis::Axis;
use super::{Arrow, Band, Bar, Diagram, Flag, Lane, Tone, Use};
use faultline_markup::escape;
use faultline_texts::text;
use std::fmt::Write;

/// The width of the diagram, and of the column of lane names at its left, in pixels.
const WIDTH: f64 = 1_080.0;
const NAMES: f64 = 216.0;
const MARGIN: f64 = 26.0;
const AXIS_HEIGHT: f64 = 30.0;
const BAND_HEIGHT: f64 = 17.0;
const OPERATION_HEIGHT: f64 = 38.0;
const NODE_HEIGHT: f64 = 34.0;
/// Approximate character width and line height of arrow labels, in pixels.
const LETTER: f64 = 5.8;
const LINE: f64 = 12.0;
/// Maximum number of times that the same arrow label is drawn.
const SAID_MAX: usize = 4;

/// The CSS colours of a standalone SVG file, matching the page's light and dark themes.
const STYLE: &str = "
svg { --bg: #fff; --ink: #1b1f27; --ink2: #454e5e; --ink3: #5a6373; --line: #ddd8ce; --edge: #807a6e;
  --bad: #b91f37; --warn: #7d6000; --k0: #0072b2; background: var(--bg); font: 13px system-ui, sans-serif; }
@media (prefers-color-scheme: dark) { svg { --bg: #151a21; --ink: #e8ecf2; --ink2: #b0bac9; --ink3: #93a0b4;
  --line: #2a3340; --edge: #6b7789; --bad: #f7707f; --warn: #f0c04a; --k0: #56b4e9; } }
";

/// The diagram's CSS classes, which the page's style sheet also includes.
const CLASSES: &str = include_str!("../../../../static/space-time.css");

/// The computed coordinates of a diagram's axis and lanes.
pub(super) struct Layout<'a> {
    diagram: &'a Diagram,
    pub axis: Axis,
    /// The x coordinates at which the lanes begin and end.
    left: f64,
    right: f64,
    /// The y coordinate of the middle of each lane.
    pub lanes: Vec<f64>,
    pub top: f64,
    pub bottom: f64,
}

/// Renders a diagram as SVG for embedding in the page, without styles.
pub fn inline(diagram: &Diagram, title: &str) -> String {
    drawing(diagram, title, "")
}

/// Renders a diagram as a standalone SVG file, with styles.
pub fn file(diagram: &Diagram, title: &str) -> String {
    drawing(diagram, title, &format!("<style>{STYLE}{CLASSES}</style>"))
}

fn drawing(diagram: &Diagram, title: &str, style: &str) -> String {
    let layout = Layout::of(diagram);
    let height = layout.bottom + if layout.axis.stretches().len() > 1 { 20.0 } else { 10.0 };
    let mut out = String::new();
    let _ = write!(
        out,
        "<svg xmlns=\"http://www.w3.org/2000/svg\" class=\"space-time\" viewBox=\"0 0 {WIDTH} {height}\" \
         width=\"{WIDTH}\" height=\"{height}\" role=\"img\" aria-label=\"{0}\"><title>{0}</title>{style}",
        escape(title)
    );
    diagram.bands.iter().enumerate().for_each(|(row, band)| layout.band(&mut out, row, band));
    layout.ticks(&mut out);
    for (at, lane) in diagram.lanes.iter().enumerate() {
        layout.lane(&mut out, at, lane);
        layout.name(&mut out, at, lane);
    }
    diagram.arrows.iter().for_each(|arrow| layout.arrow(&mut out, arrow));
    layout.labels(&mut out, diagram.arrows.iter().map(|arrow| arrow.label), SAID_MAX);
    diagram.bars.iter().for_each(|bar| layout.bar(&mut out, bar));
    diagram.flags.iter().for_each(|flag| layout.flag(&mut out, flag));
    out.push_str("</svg>");
    out
}

impl<'a> Layout<'a> {
    fn of(diagram: &'a Diagram) -> Layout<'a> {
        let times = (diagram.from_ns, diagram.to_ns);
        let axis = Axis::new(times, diagram.moments(), NAMES, WIDTH - NAMES - MARGIN);
        Layout::along(diagram, axis, (NAMES, WIDTH - MARGIN))
    }

    pub fn along(diagram: &'a Diagram, axis: Axis, (left, right): (f64, f64)) -> Layout<'a> {
        let top = AXIS_HEIGHT + BAND_HEIGHT * diagram.bands.len() as f64;
        let mut bottom = top;
        let middle = |lane: &Lane| {
            let height = if lane.is_node { NODE_HEIGHT } else { OPERATION_HEIGHT };
            bottom += height;
            bottom - height / 2.0
        };
        let lanes = diagram.lanes.iter().map(middle).collect();
        Layout { diagram, axis, left, right, lanes, top, bottom }
    }

    fn ticks(&self, out: &mut String) {
        let (top, bottom) = (self.top, self.bottom);
        for tick in self.axis.ticks() {
            let time = if self.diagram.counts_lines {
                text!("space-time.line", line = tick.at)
            } else {
                seconds(tick.at, tick.digits)
            };
            let _ = write!(
                out,
                "<line class=\"st-tick\" x1=\"{0:.1}\" x2=\"{0:.1}\" y1=\"{top}\" y2=\"{bottom}\"/>\
                 <text class=\"st-time\" x=\"{0:.1}\" y=\"17\" text-anchor=\"middle\">{time}</text>",
                tick.x
            );
        }
        for (from, to, left_out) in self.axis.cuts() {
            let middle = (from + to) / 2.0;
            let _ = write!(
                out,
                "<rect class=\"st-gap\" x=\"{from:.1}\" y=\"{top}\" width=\"{:.1}\" height=\"{:.1}\">\
                 <title>{}</title></rect><text class=\"st-time\" x=\"{middle:.1}\" y=\"{:.1}\" text-anchor=\"middle\">⋯ {} ⋯</text>",
                to - from,
                bottom - top,
                text!("space-time.left_out", time = length(left_out)),
                bottom + 13.0,
                length(left_out)
            );
        }
    }

    pub fn band(&self, out: &mut String, row: usize, band: &Band) {
        let (from, to) = (self.axis.x(band.from_ns), self.axis.x(band.to_ns));
        let y = AXIS_HEIGHT + BAND_HEIGHT * row as f64;
        let _ = write!(
            out,
            "<rect class=\"st-band\" x=\"{from:.1}\" y=\"{y}\" width=\"{:.1}\" height=\"{:.1}\"/>\
             <text class=\"st-fault\" x=\"{:.1}\" y=\"{:.1}\">{}</text>",
            (to - from).max(2.0),
            self.bottom - y,
            from + 5.0,
            y + 12.5,
            escape(&band.words)
        );
    }

    pub fn lane(&self, out: &mut String, at: usize, lane: &Lane) {
        let y = self.lanes[at];
        let class = if lane.is_node { "st-node" } else { "st-operation" };
        let _ = write!(
            out,
            "<line class=\"{class}\" x1=\"{}\" x2=\"{:.1}\" y1=\"{y}\" y2=\"{y}\"/>",
            self.left, self.right
        );
    }

    pub fn name(&self, out: &mut String, at: usize, lane: &Lane) {
        let y = self.lanes[at];
        let _ = write!(
            out,
            "<text class=\"st-name\" x=\"8\" y=\"{:.1}\">{}</text>",
            if lane.note.is_empty() { y + 4.0 } else { y - 2.0 },
            escape(&lane.name)
        );
        if !lane.note.is_empty() {
            let _ = write!(
                out,
                "<text class=\"st-note\" x=\"8\" y=\"{:.1}\">{}</text>",
                y + 12.0,
                escape(&lane.note)
            );
        }
    }

    pub fn bar(&self, out: &mut String, bar: &Bar) {
        let (y, from) = (self.lanes[bar.lane], self.axis.x(bar.from_ns));
        let to = self.axis.x(bar.to_ns.unwrap_or(self.diagram.to_ns));
        let tone = match bar.tone {
            Tone::Culprit => "st-culprit",
            Tone::Witness => "st-witness",
            Tone::Plain => "st-plain",
            Tone::Failed => "st-failed",
        };
        let open = if bar.to_ns.is_none() { " st-open" } else { "" };
        let _ = write!(
            out,
            "<rect class=\"st-bar {tone}{open}\" x=\"{from:.1}\" y=\"{:.1}\" width=\"{:.1}\" height=\"12\" rx=\"4\">\
             <title>{}</title></rect>",
            y - 6.0,
            (to - from).max(4.0),
            escape(&bar.words)
        );
    }

    pub fn arrow(&self, out: &mut String, arrow: &Arrow) {
        let (x1, y1) = (self.axis.x(arrow.sent_ns), self.lanes[arrow.from_lane]);
        let (mut x2, mut y2) = (self.axis.x(arrow.ended_ns), self.lanes[arrow.to_lane]);
        if arrow.is_stopped {
            // A dropped message ends half a lane before its receiver. Halfway, it could end on the line of a third node.
            let share = 1.0 - NODE_HEIGHT / 2.0 / (y2 - y1).abs().max(NODE_HEIGHT);
            (x2, y2) = (x1 + (x2 - x1) * share, y1 + (y2 - y1) * share);
        }
        let class = match arrow.is_for {
            Use::Request => "st-request",
            Use::Answer => "st-answer",
            Use::Replication => "st-replication",
            Use::Other => "st-other",
        };
        let (dx, dy) = (x2 - x1, y2 - y1);
        let length = libm::sqrt(dx * dx + dy * dy).max(0.001);
        let (ux, uy) = (dx / length, dy / length);
        let _ = write!(
            out,
            "<g class=\"st-arrow {class}\"><title>{}</title><line x1=\"{x1:.1}\" y1=\"{y1:.1}\" x2=\"{x2:.1}\" y2=\"{y2:.1}\"/>",
            escape(&arrow.words)
        );
        let _ = if arrow.is_stopped {
            write!(
                out,
                "<path class=\"st-stop\" d=\"M{0:.1} {1:.1}l8 8m0 -8l-8 8\"/></g>",
                x2 - 4.0,
                y2 - 4.0
            )
        } else {
            // A head as long as wide, at the end.
            let (bx, by) = (x2 - 7.0 * ux, y2 - 7.0 * uy);
            write!(
                out,
                "<path class=\"st-head\" d=\"M{x2:.1} {y2:.1}L{:.1} {:.1}L{:.1} {:.1}Z\"/></g>",
                bx - 3.4 * uy,
                by + 3.4 * ux,
                bx + 3.4 * uy,
                by - 3.4 * ux
            )
        };
    }

    /// Draws message labels beside the arrows that have room for one, each at most `times_max` times.
    pub fn labels<'l>(
        &self,
        out: &mut String,
        labels: impl Iterator<Item = Option<&'l str>>,
        times_max: usize,
    ) {
        let (mut taken, mut written) = (Vec::<[f64; 4]>::new(), Vec::new());
        for (arrow, label) in self.diagram.arrows.iter().zip(labels) {
            let Some(label) = label else { continue };
            let middle = (self.axis.x(arrow.sent_ns) + self.axis.x(arrow.ended_ns)) / 2.0;
            let y = (self.lanes[arrow.from_lane] + self.lanes[arrow.to_lane]) / 2.0 + 4.0;
            let width = label.chars().count() as f64 * LETTER;
            let is_right = middle + 9.0 + width < self.right;
            let left = if is_right { middle + 9.0 } else { middle - 9.0 - width };
            let place = [left, left + width, y - LINE, y];
            let meets = |other: &[f64; 4]| {
                place[0] < other[1] && other[0] < place[1] && place[2] < other[3] && other[2] < place[3]
            };
            let times = written.iter().filter(|other| **other == label).count();
            if times == times_max || left < self.left || taken.iter().any(meets) {
                continue;
            }
            taken.push(place);
            written.push(label);
            let _ =
                write!(out, "<text class=\"st-says\" x=\"{left:.1}\" y=\"{y:.1}\">{}</text>", escape(label));
        }
    }

    pub fn flag(&self, out: &mut String, flag: &Flag) {
        let (x, y) = (self.axis.x(flag.at_ns), self.lanes[flag.lane]);
        let is_right = x > self.right - (WIDTH * 0.2 - MARGIN);
        let _ = write!(
            out,
            "<path class=\"st-flag\" d=\"M{x:.1} {:.1}v-14l9 4l-9 4\"/>\
             <text class=\"st-note\" x=\"{:.1}\" y=\"{:.1}\" text-anchor=\"{}\">{}</text>",
            y + 1.0,
            if is_right { x - 5.0 } else { x + 12.0 },
            y - 5.0,
            if is_right { "end" } else { "start" },
            escape(&flag.words)
        );
    }
}

/// Formats a time in ns as seconds, with the given decimal places.
pub fn seconds(at_ns: u64, digits: usize) -> String {
    format!("{:.digits$} s", at_ns as f64 / 1e9)
}

/// Formats a duration in ns as µs, ms or s, whichever reads best.
pub fn length(ns: u64) -> String {
    match ns as f64 {
        short if short < 1e6 => format!("{:.0} µs", short / 1e3),
        short if short < 1e9 => format!("{:.1} ms", short / 1e6),
        long => format!("{:.1} s", long / 1e9),
    }
}
