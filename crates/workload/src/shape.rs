//! Time-varying load: a ramp-up and a daily cycle.
//!
//! Clients sample arrivals at the full rate and drop each with a time-dependent probability (thinning: Lewis
//! and Shedler, 1979). The remaining arrivals are a Poisson process whose rate follows the shape.

use faultline_engine::{SimDuration, SimTime};
use std::f64::consts::TAU;

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Shape {
    /// A linear ramp-up: the initial fraction of the full rate, and the time to reach the full rate.
    pub ramp: Option<(f64, SimDuration)>,
    /// A daily cycle: the fraction of the full rate at night, and the length of a day. A run starts at night.
    pub day: Option<(f64, SimDuration)>,
}

impl Shape {
    pub fn is_flat(&self) -> bool {
        self.ramp.is_none() && self.day.is_none()
    }

    /// Returns the fraction of the full request rate that applies at `now`.
    pub fn level(&self, now: SimTime) -> f64 {
        let between = |least: f64, part: f64| least + (1.0 - least) * part;
        let part = |length: SimDuration| now.0 as f64 / length.0 as f64;
        let ramp = self.ramp.map_or(1.0, |(first, length)| between(first, part(length).min(1.0)));
        ramp * self
            .day
            .map_or(1.0, |(night, length)| between(night, (1.0 - libm::cos(TAU * part(length))) / 2.0))
    }
}
