//! How hard a night is: the fewer signals tell the right answer from a wrong one, the harder.
//!
//! Each wrong answer next to the right one is run: same design, same traffic, and its fault at the time of the real one. Then the
//! signals of the two runs are compared. The wrong answer with the fewest differences gives the difficulty.
//!
//! Left out: wrong answers with both another place and another kind, other times and strengths, and what logs say.

use super::cause::Cause;
use super::monitoring::{Look, Monitoring};
use super::night::Night;
use super::signal::{Dashboard, Signal};
use faultline_scenario::ScenarioError;
use faultline_texts::text;
use serde::{Deserialize, Serialize};

/// Telling signals of a hard night, and of a medium one.
const HARD_SIGNALS_MAX: usize = 3;
const MEDIUM_SIGNALS_MAX: usize = 7;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Difficulty {
    /// Signals that are offered.
    pub signals: usize,
    /// Wrong answers that were run, at least one.
    pub neighbours: Vec<Neighbour>,
}

/// A wrong answer that was run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Neighbour {
    pub cause: Cause,
    /// Signals that would have looked different, as they would have looked, each with the look that shows it; none for what users see.
    pub telling: Vec<(Option<Look>, Signal)>,
}

impl Difficulty {
    pub fn measure(night: &Night) -> Result<Difficulty, ScenarioError> {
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

    /// The wrong answer that looks most like the right one.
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

    /// In words. They name a wrong answer.
    pub fn told(&self) -> String {
        let nearest = self.nearest();
        let (answers, cause, telling) = (self.neighbours.len(), nearest.cause.label(), nearest.telling.len());
        text!("on_call.difficulty.told", answers, cause, telling, signals = self.signals)
    }
}

/// The signals that differ between two runs of one design.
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
