//! Draws a diagram whose axis gives every event the same room. It suits short runs in which microseconds and seconds both matter.

use super::Diagram;
use super::axis::Axis;
use super::svg::{Layout, seconds};
use faultline_markup::escape;
use std::fmt::Write;

/// The widths of the column of names, and of the margins at the left and right of the events, in pixels.
const NAMES: f64 = 58.0;
const MARGINS: (f64, f64) = (30.0, 170.0);
/// The distance between two times on the axis.
const TICK_WIDTH: f64 = 84.0;

/// Returns the distance between two of `count` events, in pixels.
pub fn distance(count: usize) -> f64 {
    (460.0 / count as f64).clamp(26.0, 70.0)
}

/// Renders two SVG elements without styles: the lanes' names, and the rest, which can be much wider.
///
/// `moments` are the events' times in ascending order, and `now_ns` is marked. `labels` has each arrow's label, and the number
/// that its `data-message` attribute gets.
pub fn inline(
    diagram: &Diagram,
    title: &str,
    moments: &[u64],
    now_ns: u64,
    labels: &[(Option<String>, usize)],
) -> String {
    let distance = distance(moments.len());
    let width = (MARGINS.0 + distance * moments.len() as f64 + MARGINS.1).round();
    let layout = Layout::along(diagram, Axis::even(moments, MARGINS.0, distance), (0.0, width));
    let (top, bottom, height) = (layout.top, layout.bottom, layout.bottom + 4.0);
    let mut out =
        format!("<svg class=\"st-names\" width=\"{NAMES}\" height=\"{height}\" aria-hidden=\"true\">");
    diagram.lanes.iter().enumerate().for_each(|(at, lane)| layout.name(&mut out, at, lane));
    let _ = write!(
        out,
        "</svg><svg width=\"{width}\" height=\"{height}\" role=\"img\" aria-label=\"{}\">",
        escape(title)
    );
    diagram.bands.iter().enumerate().for_each(|(row, band)| layout.band(&mut out, row, band));
    for at in moments.iter().step_by((TICK_WIDTH / distance).ceil() as usize) {
        let _ = write!(
            out,
            "<line class=\"st-tick\" x1=\"{0:.1}\" x2=\"{0:.1}\" y1=\"{top}\" y2=\"{bottom}\"/>\
             <text class=\"st-time\" x=\"{0:.1}\" y=\"17\" text-anchor=\"middle\">{1}</text>",
            layout.axis.x(*at),
            faultline_texts::localised(seconds(*at, 3))
        );
    }
    let _ = write!(
        out,
        "<line class=\"st-now\" x1=\"{0:.1}\" x2=\"{0:.1}\" y1=\"22\" y2=\"{height}\"/>",
        layout.axis.x(now_ns)
    );
    diagram.lanes.iter().enumerate().for_each(|(at, lane)| layout.lane(&mut out, at, lane));
    for (arrow, (_, number)) in diagram.arrows.iter().zip(labels) {
        let _ = write!(out, "<g data-message=\"{number}\">");
        layout.arrow(&mut out, arrow);
        out.push_str("</g>");
    }
    // The spaces keep neighbouring labels apart.
    let padded = Vec::from_iter(labels.iter().map(|(label, _)| Some(format!("{}  ", label.as_ref()?))));
    layout.labels(&mut out, padded.iter().map(Option::as_deref), usize::MAX);
    for bar in &diagram.bars {
        layout.bar(&mut out, bar);
        let (x, y) = (layout.axis.x(bar.from_ns), layout.lanes[bar.lane] - 10.0);
        let _ = write!(out, "<text class=\"st-says\" x=\"{x:.1}\" y=\"{y}\">{}</text>", escape(&bar.words));
    }
    diagram.flags.iter().for_each(|flag| layout.flag(&mut out, flag));
    out + "</svg>"
}
