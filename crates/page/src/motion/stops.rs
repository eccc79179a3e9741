//! Draws lost messages as small fading crosses. Network partitions have their own marks.

use super::cluster_canvas::{Paths, css};
use crate::picture::Point;
use crate::theme::Rgb;
use faultline_words::frame::StopFrame;
use std::collections::VecDeque;
use web_sys::CanvasRenderingContext2d;

/// How long the cross that marks a lost message stays visible, in wall-clock ms.
const SEEN_MS: f64 = 700.0;
/// Maximum number of lost messages marked with a cross at once. The oldest are dropped first.
const CROSSES_MAX: usize = 24;
const ARM: f64 = 3.6;

#[derive(Default)]
pub struct LossMarks {
    crosses: VecDeque<(Point, f64)>,
    /// Simulated time of the latest message loss seen, used to skip losses that the worker reports again.
    last_ns: Option<u64>,
}

impl LossMarks {
    pub fn update(&mut self, stops: &[StopFrame], paths: &mut Paths, now_ms: f64) {
        let last_ns = self.last_ns;
        let is_new = |stop: &&StopFrame| last_ns.is_none_or(|last| stop.at_ns > last);
        for stop in stops.iter().filter(is_new).rev().take(CROSSES_MAX) {
            let Some(path) =
                paths.find(stop.from, stop.to).filter(|_| !paths.is_severed((stop.from, stop.to)))
            else {
                continue;
            };
            // The loss has no position on the link, so derive an arbitrary one from its time.
            let share = 0.3 + (stop.at_ns / 1_000 % 400) as f32 / 1_000.0;
            self.crosses.push_back((path.at(share), now_ms));
        }
        self.last_ns = stops.iter().map(|stop| stop.at_ns).max().max(self.last_ns);
        while self.crosses.len() > CROSSES_MAX {
            self.crosses.pop_front();
        }
    }

    pub fn is_empty(&self) -> bool {
        self.crosses.is_empty()
    }

    /// Draws a cross for each recently lost message. Returns whether any are still fading.
    pub fn draw(&mut self, canvas: &CanvasRenderingContext2d, now_ms: f64, colour: Rgb) -> bool {
        self.crosses.retain(|(_, since_ms)| now_ms - since_ms < SEEN_MS);
        canvas.set_line_width(1.8);
        canvas.set_line_cap("round");
        for (at, since_ms) in &self.crosses {
            let age = ((now_ms - since_ms) / SEEN_MS).clamp(0.0, 1.0);
            let (x, y) = (f64::from(at.x), f64::from(at.y));
            canvas.set_stroke_style_str(&css(colour, 1.0 - age * age));
            canvas.begin_path();
            canvas.move_to(x - ARM, y - ARM);
            canvas.line_to(x + ARM, y + ARM);
            canvas.move_to(x + ARM, y - ARM);
            canvas.line_to(x - ARM, y + ARM);
            canvas.stroke();
        }
        !self.crosses.is_empty()
    }
}
