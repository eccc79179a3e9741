//! Load that changes with time: a ramp, and the course of a day.
//!
//! Clients draw arrivals at the full rate, and leave out those that the shape has no room for (thinning: Lewis and Shedler,
//! 1979). What is left is a Poisson process whose rate follows the shape.

use faultline_engine::{SimDuration, SimTime};
use std::f64::consts::TAU;

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Shape {
    /// The share of the full rate at the start, and the time until it is full.
    pub ramp: Option<(f64, SimDuration)>,
    /// The share of the full rate at night, and the length of a day. A run begins at night.
    pub day: Option<(f64, SimDuration)>,
}

impl Shape {
    pub fn is_flat(&self) -> bool {
        self.ramp.is_none() && self.day.is_none()
    }

    /// The share of the full rate at a time.
    pub fn level(&self, now: SimTime) -> f64 {
        let between = |least: f64, part: f64| least + (1.0 - least) * part;
        let part = |length: SimDuration| now.0 as f64 / length.0 as f64;
        let ramp = self.ramp.map_or(1.0, |(first, length)| between(first, part(length).min(1.0)));
        ramp * self
            .day
            .map_or(1.0, |(night, length)| between(night, (1.0 - libm::cos(TAU * part(length))) / 2.0))
    }
}
