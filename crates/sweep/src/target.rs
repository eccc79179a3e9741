//! What a cluster has to keep, and whether it did.
//!
//! **To add a limit to right-sizing.** `crates/session/src/measured.rs` (what is measured), this file (what is asked), its
//! option in `src/bin/faultline/command_line.rs`, its field in `crates/page/src/sizing/state.rs`. Test:
//! `crates/sweep/tests/suite/right_size.rs`.

use faultline_report::coverage::{unjudged_reads, unjudged_writes};
use faultline_scenario::Scenario;
use faultline_scenario::design::Design;
use faultline_session::measured::Measured;
use serde::Serialize;

/// Least share of operations that succeed, where neither a target nor the scenario's checks say another.
pub const SUCCESS_SHARE_MIN: f64 = 0.999;

/// Limits; what is none does not matter.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct Target {
    pub read_ms_p99_max: Option<f64>,
    pub write_ms_p99_max: Option<f64>,
    /// Of the operations that end: those that succeed, 0 to 1.
    pub success_share_min: Option<f64>,
    /// Stale reads for each read that succeeds, 0 to 1.
    pub stale_share_max: Option<f64>,
    pub lost_writes_max: Option<u64>,
    /// Of a counting service; they say nothing of other clusters. From a view to when a reader shows it.
    pub shown_ms_p99_max: Option<f64>,
    /// Views that are not counted long after they should have been.
    pub views_missing_max: Option<u64>,
    pub views_twice_max: Option<u64>,
}

/// Worse than this is not told apart.
const WORST: f64 = 10.0;

/// A limit that was not kept.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Miss {
    pub limit: &'static str,
    /// None if there was nothing to judge by: not one operation succeeded.
    pub found: Option<f64>,
    /// By how much, in a measure of its own that starts at 0.
    #[serde(skip)]
    pub by: f64,
    /// Whether more machines could mend it.
    #[serde(skip)]
    pub is_of_load: bool,
}

impl Miss {
    /// Whether no speed and no price make up for it: operations fail, writes are lost, views are counted wrongly.
    pub fn is_unsound(&self) -> bool {
        matches!(self.limit, "success" | "lost writes" | "missing views" | "views counted twice")
    }
}

impl Target {
    /// With a least share of operations that succeed. What fails is in no latency: without it, a design that refuses
    /// half of its load would look fast, and cheap.
    pub fn with_success(self, scenario: &Scenario) -> Target {
        let least = scenario.checks.success_share_min.unwrap_or(SUCCESS_SHARE_MIN);
        Target { success_share_min: self.success_share_min.or(Some(least)), ..self }
    }

    /// Whether there is no limit at all.
    pub fn is_empty(&self) -> bool {
        *self == Target::default()
    }

    /// Whether it asks for something that only a counting service has.
    pub fn is_of_views(&self) -> bool {
        self.shown_ms_p99_max.is_some() || self.views_missing_max.is_some() || self.views_twice_max.is_some()
    }

    /// The limits on lost writes and stale reads that are undecided for a design, because some of its operations are not judged.
    /// They count as missed.
    pub fn undecided(&self, scenario: &Scenario, cluster: usize) -> Vec<Miss> {
        let Some(design) = scenario.clusters.get(cluster).map(Design::of) else { return Vec::new() };
        let kinds: Vec<&str> = design.kinds(&scenario.workload).collect();
        let writes = self.lost_writes_max.and_then(|_| unjudged_writes(&design, &kinds));
        let reads = self.stale_share_max.and_then(|_| unjudged_reads(&design, &kinds));
        [writes.map(|_| "verdict on lost writes"), reads.map(|_| "verdict on stale reads")]
            .into_iter()
            .flatten()
            .map(|limit| Miss { limit, found: None, by: 0.5, is_of_load: false })
            .collect()
    }

    /// Every limit that was not kept. See also [`Target::undecided`].
    pub fn misses(&self, measured: &Measured) -> Vec<Miss> {
        let at_most = |limit, most: Option<f64>, found: Option<f64>, least_step: f64, is_of_load| {
            let most = most?;
            let by = found.map_or(WORST, |found| ((found - most) / most.max(least_step)).min(WORST));
            (by > 0.0).then_some(Miss { limit, found, by, is_of_load })
        };
        // Failures are held against the failures that are allowed.
        let failing = |success: Option<f64>| success.map(|share| 1.0 - share);
        let lost = self.lost_writes_max.map(|most| most as f64);
        let success =
            at_most("success", failing(self.success_share_min), failing(measured.success_share), 1e-3, true);
        let success = success.map(|miss| Miss { found: measured.success_share, ..miss });
        // An access log may have no write at all.
        let of_reads = |most: Option<f64>| most.filter(|_| measured.has_reads);
        let of_writes = |most: Option<f64>| most.filter(|_| measured.has_writes);
        [
            at_most("read p99", of_reads(self.read_ms_p99_max), measured.read_ms_p99, 1e-3, true),
            at_most("write p99", of_writes(self.write_ms_p99_max), measured.write_ms_p99, 1e-3, true),
            measured.falls_behind.then_some(Miss {
                limit: "time to catch up",
                found: None,
                by: 1.0,
                is_of_load: true,
            }),
            success,
            at_most("stale reads", of_reads(self.stale_share_max), measured.stale_share, 1e-3, false),
            at_most("lost writes", lost, Some(measured.lost_writes as f64), 1.0, false),
        ]
        .into_iter()
        .chain(measured.views.iter().flat_map(|views| {
            let (missing, twice) = (views.overdue as f64, views.counted_twice as f64);
            [
                at_most("readable p99", self.shown_ms_p99_max, views.shown_ms_p99, 1e-3, true),
                at_most(
                    "missing views",
                    self.views_missing_max.map(|most| most as f64),
                    Some(missing),
                    1.0,
                    true,
                ),
                at_most(
                    "views counted twice",
                    self.views_twice_max.map(|most| most as f64),
                    Some(twice),
                    1.0,
                    false,
                ),
            ]
        }))
        .flatten()
        .collect()
    }
}
