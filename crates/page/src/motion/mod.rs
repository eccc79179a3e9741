//! The fast layer: messages in flight, on one canvas per cluster, outside the virtual DOM.
//!
//! Frames arrive a few times a second. The [`clock`] interpolates between them, one frame behind the
//! simulation, so that every drawn message was really sent. If messages are too short-lived to see or too
//! many to tell apart, links are drawn as bands whose width shows their traffic ([`flow`]).

mod clock;
mod cluster_canvas;
mod dots;
mod flow;
mod stops;
mod trails;

use crate::picture::Cut;
use crate::player::now_ms;
use crate::theme::{self, Colours};
use clock::Clock;
use cluster_canvas::ClusterCanvas;
use faultline_page_state::shared::Shared;
use faultline_picture::Cards;
use faultline_session::frames::Frame;
use std::cell::RefCell;
use std::rc::{Rc, Weak};
use wasm_bindgen::JsCast;
use wasm_bindgen::closure::Closure;
use web_sys::HtmlCanvasElement;
use yew::Callback;

/// Minimum interval between state updates requested from the worker, in ms. It is much longer if the user
/// prefers reduced motion.
const FRAME_MS: f64 = 48.0;
const FRAME_MS_LITTLE_MOTION: f64 = 240.0;

/// A shared handle to the canvas layer that animates messages.
#[derive(Clone)]
pub struct FastLayer(Rc<RefCell<Inner>>);

impl PartialEq for FastLayer {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.0, &other.0)
    }
}

struct Inner {
    canvases: Vec<ClusterCanvas>,
    clock: Clock,
    colours: Colours,
    little_motion: bool,
    /// Arrival time of the worker's latest update, until that update is acknowledged.
    frame_came_ms: Option<f64>,
    on_drawn: Callback<()>,
    tick: Option<Closure<dyn FnMut(f64)>>,
    /// The id of the pending `requestAnimationFrame` call.
    scheduled: Option<i32>,
}

impl FastLayer {
    /// Creates the canvas layer that animates messages. `on_drawn` is called when it is ready for the
    /// worker's next update.
    pub fn new(on_drawn: Callback<()>) -> FastLayer {
        let layer = FastLayer(Rc::new(RefCell::new(Inner {
            canvases: Vec::new(),
            clock: Clock::default(),
            colours: Colours::read(),
            little_motion: theme::wants_little_motion(),
            frame_came_ms: None,
            on_drawn,
            tick: None,
            scheduled: None,
        })));
        let weak: Weak<RefCell<Inner>> = Rc::downgrade(&layer.0);
        let tick = Closure::new(move |now_ms: f64| {
            if let Some(inner) = weak.upgrade() {
                tick(&inner, now_ms);
            }
        });
        layer.0.borrow_mut().tick = Some(tick);
        layer
    }

    /// Sets a cluster's canvas and its size in CSS pixels.
    pub fn set_canvas(&self, cluster: u8, canvas: HtmlCanvasElement, width: i32, height: i32) {
        let mut inner = self.0.borrow_mut();
        inner.cluster_canvas(cluster).set_canvas(canvas, width, height);
        inner.schedule();
    }

    /// Updates the positions of a cluster's nodes and its network partitions.
    pub fn set_picture(&self, cluster: u8, picture: Shared<Cards>, cuts: Rc<Vec<Cut>>) {
        let mut inner = self.0.borrow_mut();
        inner.cluster_canvas(cluster).set_picture(picture, cuts);
        inner.schedule();
    }

    pub fn remove(&self, cluster: u8) {
        *self.0.borrow_mut().cluster_canvas(cluster) = ClusterCanvas::default();
    }

    /// Sets the colour index of each cluster.
    pub fn set_hues(&self, hues: &[u8]) {
        let mut inner = self.0.borrow_mut();
        for (cluster, hue) in hues.iter().enumerate() {
            inner.cluster_canvas(cluster as u8).hue = *hue;
        }
    }

    pub fn set_colours(&self, colours: Colours) {
        let mut inner = self.0.borrow_mut();
        inner.colours = colours;
        inner.canvases.iter_mut().for_each(ClusterCanvas::touch);
        inner.schedule();
    }

    /// Shows an update from the worker, and requests the next once this one has been drawn.
    pub fn show(&self, frame: &Frame) {
        let now_ms = now_ms();
        let mut inner = self.0.borrow_mut();
        let speed = if frame.reached_speed > 0.0 { frame.reached_speed } else { frame.speed };
        inner.clock.update(frame, now_ms);
        for (cluster, of_cluster) in frame.clusters.iter().enumerate() {
            inner.cluster_canvas(cluster as u8).update(of_cluster, frame.time_ns, speed, frame.reset, now_ms);
        }
        let is_moving = frame.playing && frame.leads_to_ns.is_none() && !inner.little_motion;
        frame.keys.iter().for_each(|key| inner.cluster_canvas(key.cluster).follow(key, is_moving, now_ms));
        inner.frame_came_ms = Some(now_ms);
        inner.schedule();
    }

    /// Returns whether a cluster's traffic is currently drawn only as bands, without dots for single
    /// messages.
    pub fn shows_bands(&self, cluster: u8) -> bool {
        self.0.borrow().canvases.get(usize::from(cluster)).is_some_and(ClusterCanvas::shows_bands)
    }
}

impl Inner {
    fn cluster_canvas(&mut self, cluster: u8) -> &mut ClusterCanvas {
        let cluster = usize::from(cluster);
        while self.canvases.len() <= cluster {
            self.canvases.push(ClusterCanvas::default());
        }
        &mut self.canvases[cluster]
    }

    fn schedule(&mut self) {
        if self.scheduled.is_some() {
            return;
        }
        let (Some(window), Some(tick)) = (web_sys::window(), &self.tick) else { return };
        self.scheduled = window.request_animation_frame(tick.as_ref().unchecked_ref()).ok();
    }
}

/// Cancels the pending animation frame, whose callback must not run after the layer is dropped.
impl Drop for Inner {
    fn drop(&mut self) {
        if let (Some(window), Some(frame)) = (web_sys::window(), self.scheduled) {
            let _ = window.cancel_animation_frame(frame);
        }
    }
}

/// Draws one animation frame.
fn tick(inner: &Rc<RefCell<Inner>>, now_ms: f64) {
    let mut acknowledges = None;
    {
        let mut inner = inner.borrow_mut();
        let inner = &mut *inner;
        inner.scheduled = None;
        let time_ns = inner.clock.advance(now_ms, inner.little_motion);
        let mut goes_on = inner.clock.is_running() && !inner.little_motion;
        for cluster_canvas in &mut inner.canvases {
            goes_on |= cluster_canvas.draw(time_ns, now_ms, &inner.colours, inner.little_motion);
        }
        if let Some(came_ms) = inner.frame_came_ms {
            let wait_ms = if inner.little_motion { FRAME_MS_LITTLE_MOTION } else { FRAME_MS };
            if now_ms - came_ms >= wait_ms {
                inner.frame_came_ms = None;
                acknowledges = Some(inner.on_drawn.clone());
            } else {
                goes_on = true;
            }
        }
        if goes_on {
            inner.schedule();
        }
    }
    if let Some(on_drawn) = acknowledges {
        on_drawn.emit(());
    }
}
