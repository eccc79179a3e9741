//! All that a player can get to see of one night, as plain values. The worker makes them; the page decides when to show which.

use super::cause::{Hidden, Place};
use super::difficulty::Difficulty;
use super::harm::Damage;
use super::monitoring::{Look, Monitoring};
use faultline_session::frame::Severity;
use faultline_session::question::Picture;
use serde::{Deserialize, Serialize};

/// One night of an incident.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Case {
    pub title: String,
    pub brief: String,
    pub idea: String,
    /// The broken promise, in words. It would tell the harm, so it is shown after the diagnosis.
    pub promise: String,
    /// Parts of the design, callers first.
    pub parts: Vec<Part>,
    /// Places that an answer can name.
    pub places: Vec<Place>,
    pub monitoring: Monitoring,
    /// The faults, in the order of the scenario.
    pub hidden: Vec<Hidden>,
    pub mends: Vec<Mended>,
    pub account: Vec<Moment>,
    /// The diagram of the first wrong answer or failure, if the run has one.
    pub evidence: Option<Picture>,
    /// The page's address from `#` on, which opens the run; none if the run is too large for one.
    pub address: Option<String>,
    /// The moment at which the promise broke.
    pub broken_at_ns: u64,
}

/// One box of the design.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Part {
    pub name: String,
    /// Names of the parts that it calls.
    pub calls: Vec<String>,
    /// Its machines with their zones; of users, their traffic.
    pub looks: Vec<(Look, Option<String>)>,
}

/// The same night with a changed design.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Mended {
    pub label: String,
    pub holds: bool,
    pub damage: Damage,
    /// Cost beyond that of the design as it was.
    pub more_usd_per_month: f64,
}

/// One line of what really happened.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Moment {
    pub at_ms: u64,
    pub severity: Severity,
    /// The narrator's sentence; `**` marks what stands out.
    pub text: String,
}

/// From the worker to the page: first the case, and its difficulty while the player reads.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Drawn {
    Case(Box<Case>),
    Difficulty(Difficulty),
    Failed(String),
}
