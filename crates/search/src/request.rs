//! The inputs of a fault search.

use super::Pass;
use faultline_report::promises::misfit;
use faultline_scenario::design::Design;
use faultline_scenario::fault_model::FaultModel;
use faultline_scenario::promise::Promise;
use faultline_scenario::{Scenario, ScenarioError};
use faultline_texts::text;
use serde::{Deserialize, Serialize};
use thiserror::Error;

/// The default and the maximum number of schedules that a search tries.
pub const SCHEDULES: u32 = 500;
pub const SCHEDULES_MAX: u32 = 1_000_000;

/// The parameters of a fault search, which fully determine its result.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SearchRequest {
    /// The scenario that supplies the design and the traffic. Its own faults are ignored, apart from
    /// operations such as a join or a shard split.
    #[serde(deserialize_with = "read_scenario")]
    pub scenario: Scenario,
    pub cluster: usize,
    pub promise: Promise,
    pub faults: FaultModel,
    /// Maximum number of schedules to try, excluding shrinking. `pass` says whether single-fault schedules
    /// count.
    pub schedules: u32,
    #[serde(default)]
    pub pass: Pass,
    /// The seed for the search's random choices. Traffic uses the scenario's seed.
    pub seed: u64,
    /// Whether to shrink a fault schedule that breaks the guarantee.
    pub shrinks: bool,
    /// Whether the search uses heuristics. `false` skips the initial phase of single faults and tries only
    /// random fault schedules, as a baseline for measurements.
    pub is_guided: bool,
}

/// Deserializes a scenario with the file parser, because it is serialized in the file's short forms.
pub(super) fn read_scenario<'de, D: serde::Deserializer<'de>>(from: D) -> Result<Scenario, D::Error> {
    faultline_scenario::parse::from_tree(&Deserialize::deserialize(from)?, None)
        .map_err(serde::de::Error::custom)
}

/// The reason why a fault search cannot start.
#[derive(Clone, Debug, PartialEq, Error)]
pub enum SearchError {
    #[error("{0}")]
    Scenario(#[from] ScenarioError),
    #[error("{}", text!("search.misfit", design = .design, promise = .promise.name(), why = .why))]
    Misfit { design: String, promise: Promise, why: &'static str },
    #[error("{}", text!("search.wrong-model", problem = .0))]
    Model(String),
}

impl SearchRequest {
    pub fn new(scenario: Scenario, cluster: usize, promise: Promise, faults: FaultModel) -> SearchRequest {
        let seed = scenario.seed;
        SearchRequest {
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

/// A fault search as a lesson, challenge or interview specifies it, to be run against the user's design.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Attack {
    pub promise: Promise,
    #[serde(default)]
    pub faults: FaultModel,
    /// Number of fault schedules to try after the initial phase of single faults.
    #[serde(default = "Attack::default_schedules", deserialize_with = "Attack::read_schedules")]
    pub schedules: u32,
    /// Whether the search begins by trying single faults. Editions of the content that predate this phase set
    /// `false`, so that their grades do not change.
    #[serde(default = "Attack::default_single_faults")]
    pub single_faults: bool,
}

impl Attack {
    /// Maximum number of fault schedules tried against a user's design, kept low because users wait for the
    /// result.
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

    /// Returns the request that runs this fault search against one design of a scenario.
    pub fn on(&self, scenario: Scenario, cluster: usize) -> SearchRequest {
        let faults =
            if self.single_faults { self.faults.clone() } else { self.faults.with_fixed_durations() };
        SearchRequest {
            schedules: self.schedules,
            pass: if self.single_faults { Pass::Whole } else { Pass::Skipped },
            ..SearchRequest::new(scenario, cluster, self.promise, faults)
        }
    }
}

/// Returns the guarantee that a search tests by default: the first applicable one among the scenario's
/// checks, or else that no data is lost.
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
