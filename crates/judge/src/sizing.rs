//! The limits that right-sizing must meet, and the comparison of a run with them.
//!
//! **To add a limit to right-sizing.** Add the measurement in `crates/session/src/measured.rs`, the limit in
//! this file, its option in `src/bin/faultline/command_line.rs`, and its field in
//! `crates/page/src/sizing/state.rs`. Test it in `crates/sweep/tests/suite/right_size.rs`.

use faultline_report::coverage::{unjudged_reads, unjudged_writes};
use faultline_scenario::Scenario;
use faultline_scenario::design::Design;
use faultline_session::measured::Measured;
use serde::Serialize;

/// Default minimum success rate, used if neither the target nor the scenario's checks set one.
pub const SUCCESS_SHARE_MIN: f64 = 0.999;

/// The limits that a right-sized cluster must meet. `None` means no limit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct Target {
    pub read_ms_p99_max: Option<f64>,
    pub write_ms_p99_max: Option<f64>,
    /// Minimum fraction of finished operations that succeed, from 0 to 1.
    pub success_share_min: Option<f64>,
    /// Maximum fraction of successful reads that are stale, from 0 to 1.
    pub stale_share_max: Option<f64>,
    pub lost_writes_max: Option<u64>,
    /// Maximum p99 delay in ms from a video view until a read includes it. Applies only to services that
    /// count views, like the limits below.
    pub shown_ms_p99_max: Option<f64>,
    /// Maximum number of video views that are still uncounted long after they were due.
    pub views_missing_max: Option<u64>,
    pub views_twice_max: Option<u64>,
}

/// Cap on the score for missing a limit. Wider misses count as equal.
const WORST: f64 = 10.0;

/// A right-sizing limit that a run did not meet.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Miss {
    pub limit: &'static str,
    /// The measured value, or `None` if there is none, for example because no operation succeeded.
    pub found: Option<f64>,
    /// The size of the miss as a unitless score, where 0 means that the limit is met.
    #[serde(skip)]
    pub by: f64,
    /// Whether more machines could fix the miss.
    #[serde(skip)]
    pub is_of_load: bool,
}

impl Miss {
    /// Returns whether missing this limit disqualifies a configuration at any speed or price: failed
    /// operations, lost writes or miscounted video views.
    pub fn is_unsound(&self) -> bool {
        matches!(self.limit, "success" | "lost writes" | "missing views" | "views counted twice")
    }
}

impl Target {
    /// Adds a minimum success rate if the target has none. Latency excludes failed operations, so a design
    /// that sheds half its load would otherwise look fast and cheap.
    pub fn with_success(self, scenario: &Scenario) -> Target {
        let least = scenario.checks.success_share_min.unwrap_or(SUCCESS_SHARE_MIN);
        Target { success_share_min: self.success_share_min.or(Some(least)), ..self }
    }

    /// Returns whether the target has no limits.
    pub fn is_empty(&self) -> bool {
        *self == Target::default()
    }

    /// Returns whether the target has a limit that only applies to services that count video views.
    pub fn is_of_views(&self) -> bool {
        self.shown_ms_p99_max.is_some() || self.views_missing_max.is_some() || self.views_twice_max.is_some()
    }

    /// Returns the limits on lost writes and stale reads that cannot be decided for a design, because some
    /// operations go unchecked. These count as misses.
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

    /// Returns every limit that a run's measurements miss. See also [`Target::undecided`].
    pub fn misses(&self, measured: &Measured) -> Vec<Miss> {
        let at_most = |limit, most: Option<f64>, found: Option<f64>, least_step: f64, is_of_load| {
            let most = most?;
            let by = found.map_or(WORST, |found| ((found - most) / most.max(least_step)).min(WORST));
            (by > 0.0).then_some(Miss { limit, found, by, is_of_load })
        };
        // Compare the failure rate with the allowed failure rate.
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
