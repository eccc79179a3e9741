//! Draws traffic as bands along links, wider for higher message rates.
//!
//! Each frame carries a sample of the messages in flight. A link's rate is estimated as their number divided
//! by their latency, smoothed over one wall-clock second. Wires between parts have exact counts, and the slow
//! layer draws those.

use super::cluster_canvas::{Paths, css};
use crate::theme::Rgb;
use faultline_engine::order::{key_of, places_by};
use faultline_engine::table::{Table, pair};
use faultline_words::frame::{MessageFrame, MessageUse};
use web_sys::CanvasRenderingContext2d;

/// Wall-clock window over which traffic rates are smoothed, in ms.
const SMOOTH_MS: f64 = 1_000.0;
const WIDTH_MAX: f64 = 4.0;
/// Maximum number of traffic bands drawn between nodes. The widest take priority.
const BANDS_MAX: usize = 64;
/// Number of straight segments that approximate the curve of a traffic band.
const PIECES: u8 = 48;

#[derive(Default)]
pub struct Flows {
    /// The traffic between each pair of diagram boxes, with a sample pair of nodes for finding the path to
    /// draw.
    links: Table<Flow>,
    heard_ms: f64,
}

#[derive(Clone, Copy)]
struct Flow {
    nodes: (u16, u16),
    /// Messages per simulated second.
    per_second: f64,
}

impl Flows {
    pub fn update(&mut self, messages: &[MessageFrame], under_way: u32, paths: &Paths, now_ms: f64) {
        let share = ((now_ms - self.heard_ms) / SMOOTH_MS).clamp(0.02, 1.0);
        self.heard_ms = now_ms;
        let scale = f64::from(under_way.max(messages.len() as u32)) / messages.len().max(1) as f64;
        for flow in self.links.values_mut() {
            flow.per_second *= 1.0 - share;
        }
        // Constant control traffic between nodes would hide the traffic for clients.
        let is_for_operations =
            |message: &&MessageFrame| !matches!(message.use_for, MessageUse::Gossip | MessageUse::Control);
        for message in messages.iter().filter(is_for_operations) {
            let Some(marks) = paths.marks(message.from, message.to) else { continue };
            let life_ns = message.arrives_ns.saturating_sub(message.sent_ns).max(1_000) as f64;
            let nodes = (message.from, message.to);
            let flow = self.links.entry(pair(marks.0, marks.1), || Flow { nodes, per_second: 0.0 });
            flow.nodes = nodes;
            flow.per_second += share * scale * 1e9 / life_ns;
        }
        self.links.retain(|flow| flow.per_second > 0.5);
    }

    pub fn draw(&self, canvas: &CanvasRenderingContext2d, paths: &mut Paths, colour: Rgb, fade: f64) {
        let flows = self.links.iter().map(|(_, flow)| *flow);
        let flows: Vec<Flow> = flows.filter(|flow| !paths.is_severed(flow.nodes)).collect();
        let order = places_by(flows.len(), |at| !key_of(flows[at].per_second));
        let bands: Vec<Flow> = order.iter().take(BANDS_MAX).map(|at| flows[*at as usize]).collect();
        let most = bands.first().map_or(1.0, |band| band.per_second);
        canvas.set_line_cap("butt");
        for band in &bands {
            let strength = (band.per_second / most).sqrt();
            canvas.begin_path();
            if let Some(path) = paths.band(band.nodes.0, band.nodes.1) {
                canvas.move_to(f64::from(path.at(0.0).x), f64::from(path.at(0.0).y));
                for step in 1..=PIECES {
                    let point = path.at(f32::from(step) / f32::from(PIECES));
                    canvas.line_to(f64::from(point.x), f64::from(point.y));
                }
            }
            canvas.set_line_width(1.2 + WIDTH_MAX * strength);
            canvas.set_stroke_style_str(&css(colour, fade * (0.1 + 0.16 * strength)));
            canvas.stroke();
        }
    }
}
