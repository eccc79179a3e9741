//! Rates an incident variant: the fewer signals distinguish the right diagnosis from a wrong one, the harder
//! it is.
//!
//! Each wrong diagnosis that is close to the right one is run with the same design and traffic, and with its
//! fault at the time of the real one. The signals of the two runs are then compared. The wrong diagnosis with
//! the fewest differences sets the difficulty.
//!
//! Left out: diagnoses that are wrong in both location and kind, other fault times and strengths, and log
//! messages.

use super::cause::Cause;
use super::monitoring::{Look, Monitoring};
use super::signal::{Dashboard, Signal};
use super::variant::Variant;
use faultline_scenario::ScenarioError;
use faultline_texts::text;
use serde::{Deserialize, Serialize};

/// An incident is rated hard if at most this many charts tell the real fault from the closest wrong
/// diagnosis. `MEDIUM_SIGNALS_MAX` is the limit for medium.
const HARD_SIGNALS_MAX: usize = 3;
const MEDIUM_SIGNALS_MAX: usize = 7;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Difficulty {
    /// The total number of monitoring charts available to the player.
    pub signals: usize,
    /// The wrong diagnoses that were simulated. Never empty.
    pub neighbours: Vec<Neighbour>,
}

/// A wrong diagnosis that was simulated for comparison with the real fault.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Neighbour {
    pub cause: Cause,
    /// The charts in which this wrong diagnosis's run differs from the real run, each with its dashboard.
    /// `None` stands for the users' dashboard.
    pub telling: Vec<(Option<Look>, Signal)>,
}

impl Difficulty {
    pub fn measure(night: &Variant) -> Result<Difficulty, ScenarioError> {
        let real = &night.case.monitoring;
        let mut neighbours = Vec::new();
        for (at, hidden) in night.case.hidden.iter().enumerate() {
            for cause in hidden.neighbours(&night.case.places) {
                let mut scenario = night.scenario.clone();
                scenario.faults[at].fault = cause.fault(&scenario.faults[at].fault, &night.directory);
                let (other, _) = Monitoring::watch(scenario)?;
                neighbours.push(Neighbour { cause, telling: telling(real, &other) });
            }
        }
        Ok(Difficulty {
            signals: dashboards(real).map(|(_, dashboard)| dashboard.signals.len()).sum(),
            neighbours,
        })
    }

    /// Returns the wrong diagnosis that is hardest to tell from the right one.
    pub fn nearest(&self) -> &Neighbour {
        self.neighbours
            .iter()
            .min_by_key(|neighbour| neighbour.telling.len())
            .expect("every fault has neighbours")
    }

    pub fn grade(&self) -> &'static str {
        match self.nearest().telling.len() {
            signals if signals <= HARD_SIGNALS_MAX => text!("on_call.difficulty.hard"),
            signals if signals <= MEDIUM_SIGNALS_MAX => text!("on_call.difficulty.medium"),
            _ => text!("on_call.difficulty.easy"),
        }
    }

    /// Explains the difficulty in words. The text names a wrong diagnosis, so it is a spoiler.
    pub fn told(&self) -> String {
        let nearest = self.nearest();
        let (answers, cause, telling) = (self.neighbours.len(), nearest.cause.label(), nearest.telling.len());
        text!("on_call.difficulty.told", answers, cause, telling, signals = self.signals)
    }
}

/// Returns the monitoring charts of `other` that differ noticeably from those of `real`, a run of the same
/// design.
pub fn telling(real: &Monitoring, other: &Monitoring) -> Vec<(Option<Look>, Signal)> {
    let pairs = dashboards(real).zip(dashboards(other)).flat_map(|((look, real), (_, other))| {
        let differing =
            real.signals.iter().zip(&other.signals).filter(|(real, other)| real.differs_from(other));
        differing.map(move |(_, other)| (look, other.clone()))
    });
    pairs.collect()
}

fn dashboards(monitoring: &Monitoring) -> impl Iterator<Item = (Option<Look>, &Dashboard)> {
    monitoring.looks().map(|look| (Some(look), monitoring.shown(look).1)).chain([(None, &monitoring.users)])
}
