//! The icon of each kind of part, and the sign of each kind of trouble. Each trouble has a shape of its own, so that no colour is needed.

use faultline_board::Kind;
use faultline_session::frame::Condition;
use faultline_texts::text;
use yew::prelude::*;

/// The `d` of an SVG path, 30 wide and 24 high.
pub fn icon_of(kind: Kind) -> &'static str {
    match kind {
        Kind::Users => {
            "M11 4a4 4 0 1 0 0 8a4 4 0 1 0 0 -8M4 21q0 -8 7 -8t7 8M20 5a4 4 0 0 1 0 7M22 14q5 1 5 7"
        }
        Kind::LoadBalancer => "M3 12H25M11 12L25 4M11 12L25 20M11 8.5a3.5 3.5 0 1 0 0 7a3.5 3.5 0 1 0 0 -7",
        Kind::Service => "M9 3H21Q25 3 25 7V17Q25 21 21 21H9Q5 21 5 17V7Q5 3 9 3ZM10 9H20M10 14H16",
        Kind::Cache => "M17 2L8 13H15L13 22L22 10H15Z",
        Kind::Database => "M6 5V19C6 21 10 22 15 22S24 21 24 19V5M6 5C6 1 24 1 24 5S6 9 6 5",
        Kind::Ring => {
            "M15 3.5a8.5 8.5 0 1 0 0 17a8.5 8.5 0 1 0 0 -17M15 1.5V5.5M21 15.5L24 17.5M9 15.5L6 17.5"
        }
        Kind::EventLog => "M3 7H27V17H3ZM9 7V17M15 7V17M21 7V17",
        Kind::Workers => "M4 8H15L11 4M15 8L11 12M26 16H15L19 12M15 16L19 20",
        Kind::ObjectStore => "M5 5H25L22 21H8ZM5 5Q15 10 25 5",
        Kind::Cdn => "M15 3a9 9 0 1 0 0 18a9 9 0 1 0 0 -18M6 12H24M15 3Q8 12 15 21Q22 12 15 3",
        Kind::Queue => "M2 6H20M2 18H20M7 10V14M12 10V14M17 10V14M21 12H28M25 9L28 12L25 15",
        Kind::SearchIndex => "M13 3a7 7 0 1 0 0 14a7 7 0 1 0 0 -14M18 15L25 22",
        Kind::ThirdParty => "M9 20a5 5 0 0 1 -1 -10a7 7 0 0 1 13.5 -1a5.5 5.5 0 0 1 0.5 11Z",
        Kind::Collectors | Kind::Readers => "M5 21V13H10V21M13 21V8H18V21M21 21V3H26V21",
    }
}

/// What is drawn and said of a condition.
pub struct Sign {
    /// Its name in the style sheet.
    pub class: &'static str,
    pub words: &'static str,
    /// The `d` of an SVG path about the origin, for a circle of radius 8.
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

/// None where all is well.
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
    pub fn badge(&self, (x, y): (f32, f32), scale: f32) -> Html {
        html! {
            <g class={classes!("badge", self.class)} transform={format!("translate({x:.1},{y:.1})scale({scale:.2})")}>
                <circle r="8" /><path d={self.path} />
            </g>
        }
    }
}
