//! One cluster's canvas and its animated contents.

use super::dots::Dots;
use super::flow::Flows;
use super::stops::LossMarks;
use super::trails::Trails;
use crate::picture::{Curve, Cut};
use crate::theme::{Colours, Rgb};
use faultline_engine::order::ascending;
use faultline_engine::table::{Table, pair};
use faultline_page_state::shared::Shared;
use faultline_picture::Cards;
use faultline_session::following::FollowedKey;
use faultline_words::frame::{ClusterFrame, MessageFrame};
use std::rc::Rc;
use wasm_bindgen::JsCast;
use web_sys::{CanvasRenderingContext2d, HtmlCanvasElement};

/// Minimum time on screen, in ms, for messages to be drawn as dots.
const VISIBLE_MS_MIN: f64 = 70.0;
/// Number of messages in flight above which traffic is drawn as bands with a few sample dots.
const DOTS_MAX: u32 = 120;
/// Number of sample messages drawn as dots when heavy traffic is shown as bands.
const SAMPLES: usize = 20;
/// Duration of the fade in and out of the bands that depict heavy traffic, in ms.
const FADE_MS: f64 = 350.0;
/// The least time between two paintings that only move trails, in ms.
const TRAILS_FRAME_MS: f64 = 30.0;

#[derive(Default)]
pub struct ClusterCanvas {
    /// The cluster's colour index.
    pub hue: u8,
    canvas: Option<CanvasRenderingContext2d>,
    width: f64,
    height: f64,
    dense: f64,
    paths: Paths,
    dots: Dots,
    flows: Flows,
    stops: LossMarks,
    trails: Trails,
    /// The opacity of the bands that depict heavy traffic, from 0 to 1 during a fade.
    bands: f64,
    bands_wanted: bool,
    /// Whether messages arrive too quickly to draw as dots, so that traffic is shown only as bands.
    too_fast: bool,
    drawn_ms: f64,
    drawn_ns: f64,
    /// When the canvas was last painted, in wall-clock ms.
    painted_ms: f64,
    is_stale: bool,
}

/// The curves that messages travel on, cached per layout.
#[derive(Default)]
pub struct Paths {
    picture: Option<Shared<Cards>>,
    cuts: Rc<Vec<Cut>>,
    found: Table<Option<Curve>>,
    bands: Table<Option<Curve>>,
}

impl Paths {
    /// Returns the curve from one node to another, offset slightly to the right of the link.
    pub fn find(&mut self, from: u16, to: u16) -> Option<Curve> {
        let picture = self.picture.as_ref()?;
        self.found.entry(pair(from, to), || Some(Curve::through(picture.way(from, to)?).beside(2.5))).clone()
    }

    /// Returns the curve of the traffic band between two nodes, if they have a band.
    pub fn band(&mut self, from: u16, to: u16) -> Option<Curve> {
        let picture = self.picture.as_ref()?;
        self.bands.entry(pair(from, to), || picture.band(from, to).map(Curve::through)).clone()
    }

    pub fn is_severed(&self, nodes: (u16, u16)) -> bool {
        self.cuts.iter().any(|cut| cut.parts(nodes))
    }

    /// Returns the indexes of the diagram boxes that contain two nodes. All nodes of a hash ring count as one
    /// box.
    pub fn marks(&self, from: u16, to: u16) -> Option<(u16, u16)> {
        let picture = self.picture.as_ref()?;
        let card = |node: u16| {
            let card = picture.card_of(node)?;
            Some(if picture.cards[card].colour.is_some() { u16::MAX } else { card as u16 })
        };
        Some((card(from)?, card(to)?))
    }
}

impl ClusterCanvas {
    pub fn set_canvas(&mut self, canvas: HtmlCanvasElement, width: i32, height: i32) {
        // A pixel ratio above 2 costs time with no visible gain.
        let dense = web_sys::window().map_or(1.0, |window| window.device_pixel_ratio()).clamp(1.0, 2.0);
        canvas.set_width((f64::from(width) * dense) as u32);
        canvas.set_height((f64::from(height) * dense) as u32);
        (self.width, self.height, self.dense) = (f64::from(width), f64::from(height), dense);
        self.canvas = canvas.get_context("2d").ok().flatten().and_then(|context| context.dyn_into().ok());
        self.is_stale = true;
    }

    pub fn set_picture(&mut self, picture: Shared<Cards>, cuts: Rc<Vec<Cut>>) {
        self.paths = Paths { picture: Some(picture), cuts, ..Paths::default() };
        self.trails = Trails::default();
        self.is_stale = true;
    }

    pub fn update(&mut self, frame: &ClusterFrame, time_ns: u64, speed: f64, reset: bool, now_ms: f64) {
        if reset {
            self.dots = Dots::default();
            self.flows = Flows::default();
            self.stops = LossMarks::default();
        }
        let visible_ms = median_life_ns(&frame.messages) / (speed.max(1e-6) * 1e6);
        // Hysteresis, to avoid flickering at the threshold.
        let visible_ms_min = if self.too_fast { VISIBLE_MS_MIN * 1.3 } else { VISIBLE_MS_MIN };
        if !frame.messages.is_empty() {
            self.too_fast = visible_ms < visible_ms_min;
        }
        let dots_max = if self.bands_wanted { DOTS_MAX - 20 } else { DOTS_MAX };
        self.bands_wanted = self.too_fast || frame.messages_under_way > dots_max;
        self.dots.update(&frame.messages, time_ns);
        self.flows.update(&frame.messages, frame.messages_under_way, &self.paths, now_ms);
        self.stops.update(&frame.stops, &mut self.paths, now_ms);
        self.is_stale = true;
    }

    /// Takes the followed key of the frame that the canvas has just been updated with.
    pub fn follow(&mut self, key: &FollowedKey, is_moving: bool, now_ms: f64) {
        self.trails.update(key, &mut self.paths, is_moving && self.too_fast, now_ms);
    }

    /// Forces a redraw even if nothing has moved.
    pub fn touch(&mut self) {
        self.is_stale = true;
    }

    pub fn shows_bands(&self) -> bool {
        self.bands_wanted && self.too_fast
    }

    /// Draws the canvas at `time_ns`. Returns whether a fade needs another animation frame.
    pub fn draw(&mut self, time_ns: f64, now_ms: f64, colours: &Colours, little_motion: bool) -> bool {
        let Some(canvas) = self.canvas.clone() else { return false };
        let passed_ms = (now_ms - self.drawn_ms).clamp(0.0, 100.0);
        self.drawn_ms = now_ms;
        let step = passed_ms / FADE_MS;
        let wanted = if self.bands_wanted { 1.0 } else { 0.0 };
        self.bands =
            if little_motion { wanted } else { self.bands + (wanted - self.bands).clamp(-step, step) };
        let is_fading = (self.bands - wanted).abs() > 0.001;
        let has_dots = !(self.bands_wanted && self.too_fast);
        let dots_move = std::mem::replace(&mut self.drawn_ns, time_ns) != time_ns && has_dots;
        let trails_move = !self.trails.is_empty() && now_ms - self.painted_ms >= TRAILS_FRAME_MS;
        if !self.is_stale && !is_fading && !dots_move && !trails_move && self.stops.is_empty() {
            return !self.trails.is_empty();
        }
        self.painted_ms = now_ms;

        let _ = canvas.set_transform(self.dense, 0.0, 0.0, self.dense, 0.0, 0.0);
        canvas.clear_rect(0.0, 0.0, self.width, self.height);
        let colour = colours.clusters[usize::from(self.hue) % 4];
        if self.bands > 0.0 {
            self.flows.draw(&canvas, &mut self.paths, colour, self.bands);
        }
        let shown = if !self.bands_wanted {
            usize::MAX
        } else if self.too_fast {
            0
        } else {
            SAMPLES
        };
        self.dots.draw(&canvas, &mut self.paths, time_ns, shown, colours, colour, little_motion);
        self.trails.draw(&canvas, &mut self.paths, (shown > 0).then_some(time_ns), now_ms, colours);
        let stops_show = self.stops.draw(&canvas, now_ms, colours.bad);
        self.is_stale = false;
        is_fading || stops_show || !self.trails.is_empty()
    }
}

/// Returns the median time in flight of the messages, in ns.
fn median_life_ns(messages: &[MessageFrame]) -> f64 {
    let lives = ascending(messages.iter().map(|message| message.arrives_ns.saturating_sub(message.sent_ns)));
    lives.get(lives.len() / 2).map_or(0.0, |life| *life as f64)
}

/// Formats a colour as a CSS `rgba()` string for the canvas.
pub fn css(colour: Rgb, alpha: f64) -> String {
    format!("rgba({},{},{},{:.2})", colour.0, colour.1, colour.2, alpha)
}
