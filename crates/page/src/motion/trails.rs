//! Draws the followed key's messages and the ring's gossip.
//!
//! At most speeds, a message arrives within one frame. These are then replayed slowly along their paths, as *trails*. Each
//! was really sent, but only some are shown.

use super::cluster_canvas::{Paths, css};
use crate::picture::{Curve, Point};
use crate::theme::Colours;
use faultline_session::following::FollowedKey;
use faultline_words::frame::MessageFrame;
use std::f64::consts::TAU;
use web_sys::CanvasRenderingContext2d;

/// How long a trail takes, in wall-clock ms.
const TRAIL_MS: f64 = 600.0;
const TRAILS_MAX: usize = 20;
const KEY_RADIUS: f64 = 5.5;
const GOSSIP_RADIUS: f64 = 3.2;

struct Trail {
    from: u16,
    path: Curve,
    since_ms: f64,
    is_gossip: bool,
}

#[derive(Default)]
pub struct Trails {
    trails: Vec<Trail>,
    /// The key's messages and each node's latest gossip, as the last frame had them.
    messages: Vec<MessageFrame>,
    gossip: Vec<(u16, u16, u32)>,
}

impl Trails {
    /// Takes the followed key of a new frame. If `replays` is true, what is new in it begins a trail.
    pub fn update(&mut self, key: &FollowedKey, paths: &mut Paths, replays: bool, now_ms: f64) {
        let messages = key.messages.iter().filter(|message| !self.messages.contains(message));
        let gossip = key.gossip.iter().filter(|latest| !self.gossip.contains(latest));
        let new = messages
            .map(|one| (one.from, one.to, false))
            .chain(gossip.map(|(from, to, _)| (*from, *to, true)));
        for (from, to, is_gossip) in new.filter(|_| replays) {
            let is_busy = self.trails.iter().any(|trail| (trail.from, trail.is_gossip) == (from, is_gossip));
            if !is_busy && self.trails.len() < TRAILS_MAX && !paths.is_severed((from, to)) {
                self.trails.extend(paths.find(from, to).map(|path| Trail {
                    from,
                    path,
                    since_ms: now_ms,
                    is_gossip,
                }));
            }
        }
        (self.messages, self.gossip) = (key.messages.clone(), key.gossip.clone());
    }

    pub fn is_empty(&self) -> bool {
        self.trails.is_empty()
    }

    /// Draws the trails. With a `time_ns`, also draws the key's messages where they are at that time.
    pub fn draw(
        &mut self,
        canvas: &CanvasRenderingContext2d,
        paths: &mut Paths,
        time_ns: Option<f64>,
        now_ms: f64,
        colours: &Colours,
    ) {
        let dot = |at: Point, is_gossip: bool| {
            let (radius, colour) =
                if is_gossip { (GOSSIP_RADIUS, colours.ink_soft) } else { (KEY_RADIUS, colours.ink) };
            canvas.begin_path();
            let _ = canvas.arc(f64::from(at.x), f64::from(at.y), radius, 0.0, TAU);
            canvas.set_fill_style_str(&css(colour, 1.0));
            canvas.fill();
            canvas.stroke();
        };
        canvas.set_line_width(1.2);
        canvas.set_stroke_style_str(&css(colours.background, 1.0));
        self.trails.retain(|trail| now_ms - trail.since_ms < TRAIL_MS);
        for trail in &self.trails {
            dot(trail.path.at(((now_ms - trail.since_ms) / TRAIL_MS).max(0.0) as f32), trail.is_gossip);
        }
        for message in &self.messages {
            let (sent, arrives) = (message.sent_ns as f64, message.arrives_ns as f64);
            let share = time_ns
                .map(|time_ns| (time_ns - sent) / (arrives - sent).max(1.0))
                .filter(|share| (0.0..1.0).contains(share));
            if let Some((share, path)) = share.zip(paths.find(message.from, message.to)) {
                dot(path.at(share as f32), false);
            }
        }
    }
}
