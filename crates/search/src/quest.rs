//! What a search is asked.

use super::Pass;
use faultline_report::promises::misfit;
use faultline_scenario::design::Design;
use faultline_scenario::fault_model::FaultModel;
use faultline_scenario::promise::Promise;
use faultline_scenario::{Scenario, ScenarioError};
use faultline_texts::text;
use serde::{Deserialize, Serialize};
use thiserror::Error;

/// Schedules that a search tries unless it is told otherwise, and at most.
pub const SCHEDULES: u32 = 500;
pub const SCHEDULES_MAX: u32 = 1_000_000;

/// Everything that the answer of a search depends on.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Quest {
    /// Design and traffic. The scenario's own faults are left out.
    #[serde(deserialize_with = "read_scenario")]
    pub scenario: Scenario,
    pub cluster: usize,
    pub promise: Promise,
    pub faults: FaultModel,
    /// Schedules that are tried at most, before any is made smaller. `pass` says whether those of the pass count.
    pub schedules: u32,
    #[serde(default)]
    pub pass: Pass,
    /// The seed of the search's own draws. Traffic follows the scenario's seed.
    pub seed: u64,
    /// Whether a schedule that breaks the promise is made smaller.
    pub shrinks: bool,
    /// False leaves all to chance, without the pass, to measure what guidance is worth.
    pub is_guided: bool,
}

/// Reads a scenario as its file is read: it is written with the short forms of a file.
pub(super) fn read_scenario<'de, D: serde::Deserializer<'de>>(from: D) -> Result<Scenario, D::Error> {
    faultline_scenario::parse::from_tree(&Deserialize::deserialize(from)?, None)
        .map_err(serde::de::Error::custom)
}

/// Why a search cannot begin.
#[derive(Clone, Debug, PartialEq, Error)]
pub enum QuestError {
    #[error("{0}")]
    Scenario(#[from] ScenarioError),
    #[error("{}", text!("search.misfit", design = .design, promise = .promise.name(), why = .why))]
    Misfit { design: String, promise: Promise, why: &'static str },
    #[error("{}", text!("search.wrong-model", problem = .0))]
    Model(String),
}

impl Quest {
    pub fn new(scenario: Scenario, cluster: usize, promise: Promise, faults: FaultModel) -> Quest {
        let seed = scenario.seed;
        Quest {
            scenario,
            cluster,
            promise,
            faults,
            schedules: SCHEDULES,
            pass: Pass::WithinLimit,
            seed,
            shrinks: true,
            is_guided: true,
        }
    }

    pub(super) fn has_pass(&self) -> bool {
        self.is_guided && self.pass != Pass::Skipped
    }
}

/// A search as a lesson, a challenge or an interview asks for it: the design is somebody else's.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Attack {
    pub promise: Promise,
    #[serde(default)]
    pub faults: FaultModel,
    /// The number of guesses after the pass over single faults.
    #[serde(default = "Attack::default_schedules", deserialize_with = "Attack::read_schedules")]
    pub schedules: u32,
    /// False leaves the pass out. Editions that are older than the pass do so, which keeps their grades.
    #[serde(default = "Attack::default_single_faults")]
    pub single_faults: bool,
}

impl Attack {
    /// People wait for these searches.
    const SCHEDULES_MAX: u32 = 1_000;

    fn default_schedules() -> u32 {
        40
    }

    fn default_single_faults() -> bool {
        true
    }

    fn read_schedules<'de, D: serde::Deserializer<'de>>(from: D) -> Result<u32, D::Error> {
        match u32::deserialize(from)? {
            schedules @ 1..=Attack::SCHEDULES_MAX => Ok(schedules),
            _ => Err(serde::de::Error::custom(format!(
                "`schedules` must be from 1 to {}",
                Attack::SCHEDULES_MAX
            ))),
        }
    }

    /// The search against one design of a scenario.
    pub fn on(&self, scenario: Scenario, cluster: usize) -> Quest {
        Quest {
            schedules: self.schedules,
            pass: if self.single_faults { Pass::Whole } else { Pass::Skipped },
            ..Quest::new(scenario, cluster, self.promise, self.faults.clone())
        }
    }
}

/// The promise that people most likely mean: the first of the scenario's checks, or else that no data is lost.
pub fn likely_promise(scenario: &Scenario, cluster: usize) -> Promise {
    let checks = &scenario.checks;
    let others = [
        (checks.lost_acknowledged_writes_max == Some(0)).then_some(Promise::NoAcknowledgedWriteLost),
        (checks.stale_reads_max == Some(0)).then_some(Promise::NeverOlderThan { ms: 0.0 }),
        checks.success_share_min.map(|share| Promise::Answered { percent: libm::round(share * 1e8) / 1e6 }),
        checks
            .latency_ms_p99_max
            .map(|ms| Promise::P99Below { ms: ms.min(faultline_scenario::promise::LIMIT_MS_MAX) }),
        Some(Promise::EveryViewCountedOnce),
        Some(Promise::StoresAgree),
        Some(Promise::TotalUnchanged),
        scenario.has_transactions().then_some(Promise::Serializable),
        Some(Promise::NoAcknowledgedWriteLost),
    ];
    let design = Design::of(&scenario.clusters[cluster]);
    let mut promises = checks.promised().chain(others.into_iter().flatten());
    let fitting = promises.find(|promise| misfit(*promise, &design, &scenario.workload).is_none());
    fitting.unwrap_or(Promise::Answered { percent: 95.0 })
}
