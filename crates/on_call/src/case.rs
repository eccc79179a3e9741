//! Everything that a player can see of one incident variant, as plain values. The worker computes them, and
//! the page decides when to reveal each.

use super::cause::{Hidden, Location};
use super::difficulty::Difficulty;
use super::harm::Damage;
use super::monitoring::{Look, Monitoring};
use faultline_driver::question::Picture;
use faultline_words::frame::Severity;
use serde::{Deserialize, Serialize};

/// Everything that the player is shown about one generated on-call incident.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Case {
    pub title: String,
    pub brief: String,
    pub idea: String,
    /// A description of the guarantee that the incident broke. It would reveal the damage, so it is shown
    /// only after the player's diagnosis.
    pub promise: String,
    /// The components of the system's design, callers first.
    pub parts: Vec<Part>,
    /// The machines, zones and users that the player can blame in a diagnosis.
    pub places: Vec<Location>,
    pub monitoring: Monitoring,
    /// The injected faults that the player must identify, in scenario order.
    pub hidden: Vec<Hidden>,
    pub mends: Vec<Mended>,
    pub account: Vec<Moment>,
    /// The diagram of the first wrong answer or failure, if the run has one.
    pub evidence: Option<Picture>,
    /// The URL fragment, including `#`, that opens the run. `None` if the run is too large for a link.
    pub address: Option<String>,
    /// The simulated time at which the system's guarantee was broken, in nanoseconds.
    pub broken_at_ns: u64,
}

/// One part of the design, as shown to the player.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Part {
    pub name: String,
    /// Names of the parts that this part calls.
    pub calls: Vec<String>,
    /// The part's dashboards: one per machine, with its zone, or the traffic dashboard for the users.
    pub looks: Vec<(Look, Option<String>)>,
}

/// The result of replaying an incident with a proposed fix applied to the design.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Mended {
    pub label: String,
    pub holds: bool,
    pub damage: Damage,
    /// The fix's additional monthly cost over the original design, in USD.
    pub more_usd_per_month: f64,
}

/// One line of the incident's true timeline.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Moment {
    pub at_ms: u64,
    pub severity: Severity,
    /// The narrator's sentence. `**` marks emphasis.
    pub text: String,
}

/// A message from the web worker to the UI. The generated incident is sent first, and its difficulty follows
/// while the player reads.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Drawn {
    Case(Box<Case>),
    Difficulty(Difficulty),
    Failed(String),
}
