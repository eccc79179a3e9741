//! A bound on a metric, shared by scenario checks, challenge goals and interview requirements. Each of them
//! decides what a missing metric means.

use faultline_quantity::Unit;
use faultline_texts::text;

/// An inclusive upper or lower limit on a metric.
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

    /// Returns the margin by which a value meets the bound, in the value's unit; negative if it violates the
    /// bound.
    pub fn slack(self, found: f64) -> f64 {
        match self {
            Bound::AtMost(limit) => limit - found,
            Bound::AtLeast(limit) => found - limit,
        }
    }

    /// Formats the bound in the user's language, such as `at least 99 %`.
    pub fn written(self, unit: Unit) -> String {
        match self {
            Bound::AtMost(limit) => text!("challenge.at-most", number = unit.written(limit)),
            Bound::AtLeast(limit) => text!("challenge.at-least", number = unit.written(limit)),
        }
    }
}
