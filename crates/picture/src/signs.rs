//! The badge for each unhealthy node condition. Each has its own shape, so it does not depend on colour.

use crate::marks::path;
use faultline_markup::{Element, element};
use faultline_texts::text;
use faultline_words::frame::Condition;

/// The badge and label that show a node's health state in the diagram.
pub struct Sign {
    /// The badge's CSS class.
    pub class: &'static str,
    pub words: &'static str,
    /// The badge's SVG path data, centred on the origin, for a circle of radius 8.
    path: &'static str,
}

pub const TROUBLES: [Condition; 8] = [
    Condition::Failing,
    Condition::Full,
    Condition::Waiting,
    Condition::Refusing,
    Condition::Down,
    Condition::CutOff,
    Condition::Stalled,
    Condition::Recovering,
];

/// Returns the badge for a node's health state, or `None` for a healthy node.
pub fn sign_of(condition: Condition) -> Option<Sign> {
    let (class, words, path) = match condition {
        Condition::Calm => return None,
        Condition::Failing => ("failing", text!("condition.failing"), "M0 -4.2V1M0 3.9V4"),
        Condition::Full => ("full", text!("condition.full"), "M-4 -4H4M0 4.5V-1M-3 1.8L0 -1.2L3 1.8"),
        Condition::Waiting => ("held-up", text!("condition.waiting"), "M-3 -4H3L-3 4H3Z"),
        Condition::Refusing => ("refusing", text!("condition.refusing"), "M-4.2 -0.7H4.2V0.7H-4.2Z"),
        Condition::Down => ("down", text!("condition.down"), "M-3.2 -3.2L3.2 3.2M3.2 -3.2L-3.2 3.2"),
        Condition::CutOff => ("cut-off", text!("condition.cut-off"), "M-5 0H-3M3 0H5M1.4 -4.4L-1.4 4.4"),
        Condition::Stalled => ("stalled", text!("condition.stalled"), "M-2 -3.4V3.4M2 -3.4V3.4"),
        Condition::Recovering => {
            ("recovering", text!("condition.recovering"), "M3.2 -2.2A3.9 3.9 0 1 0 3.9 0.6M3.6 -4.8V-1.8H0.6")
        }
    };
    Some(Sign { class, words, path })
}

impl Sign {
    pub fn badge(&self, (x, y): (f32, f32), scale: f32) -> Element {
        element("g")
            .class("badge")
            .class(self.class)
            .attribute("transform", format_args!("translate({x:.1} {y:.1})scale({scale:.2})"))
            .child(element("circle").attribute("r", 8))
            .child(path("", self.path))
    }
}
