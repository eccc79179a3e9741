//! Interpolates simulated time between frames.

use faultline_session::frames::Frame;

/// An animation clock that advances smoothly towards the simulated time of the worker's latest update,
/// arriving about when the next is due.
#[derive(Default)]
pub struct Clock {
    shown_ns: f64,
    target_ns: f64,
    /// Playback rate, in simulated ns per wall-clock ms.
    rate: f64,
    /// Smoothed wall-clock interval between the worker's updates, in ms.
    interval_ms: f64,
    heard_ms: f64,
    ticked_ms: f64,
}

impl Clock {
    pub fn update(&mut self, frame: &Frame, now_ms: f64) {
        let time_ns = frame.time_ns as f64;
        let since_ms = (now_ms - self.heard_ms).clamp(8.0, 400.0);
        self.heard_ms = now_ms;
        if frame.reset || !frame.playing || frame.leads_to_ns.is_some() || time_ns < self.shown_ns {
            self.shown_ns = time_ns;
            self.target_ns = time_ns;
            self.rate = 0.0;
            self.interval_ms = 60.0;
            return;
        }
        self.interval_ms =
            if self.interval_ms == 0.0 { since_ms } else { self.interval_ms * 0.8 + since_ms * 0.2 };
        self.target_ns = time_ns;
        self.rate = (self.target_ns - self.shown_ns) / self.interval_ms;
    }

    /// Advances the clock and returns the simulated time to draw, in ns.
    pub fn advance(&mut self, now_ms: f64, at_once: bool) -> f64 {
        let passed_ms = (now_ms - self.ticked_ms).clamp(0.0, 100.0);
        self.ticked_ms = now_ms;
        self.shown_ns = if at_once {
            self.target_ns
        } else {
            (self.shown_ns + self.rate * passed_ms).min(self.target_ns)
        };
        self.shown_ns
    }

    /// Returns whether the displayed time is still behind that of the worker's latest update.
    pub fn is_running(&self) -> bool {
        self.shown_ns < self.target_ns
    }
}
