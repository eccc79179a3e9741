//! A bound on a measured figure. The checks of a scenario, the goals of a challenge and the requirements of an interview
//! convert to it. What it means that a run has no such figure is for each of them to say.

use faultline_quantity::Unit;
use faultline_texts::text;

/// An inclusive limit.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Bound {
    AtMost(f64),
    AtLeast(f64),
}

impl Bound {
    pub fn limit(self) -> f64 {
        let (Bound::AtMost(limit) | Bound::AtLeast(limit)) = self;
        limit
    }

    pub fn is_met_by(self, found: f64) -> bool {
        self.slack(found) >= 0.0
    }

    /// How far a figure is within the bound, in the figure's unit; negative if it is outside.
    pub fn slack(self, found: f64) -> f64 {
        match self {
            Bound::AtMost(limit) => limit - found,
            Bound::AtLeast(limit) => found - limit,
        }
    }

    /// Such as `at least 99 %`, in the reader's language.
    pub fn written(self, unit: Unit) -> String {
        match self {
            Bound::AtMost(limit) => text!("challenge.at-most", number = unit.written(limit)),
            Bound::AtLeast(limit) => text!("challenge.at-least", number = unit.written(limit)),
        }
    }
}
