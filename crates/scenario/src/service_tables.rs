//! Computes the table sizes of a counting service from its settings.

use super::design::Design;
use super::schema::{ModelMode, Scenario, ServiceSection, Stored};
use faultline_engine::SimDuration;
use faultline_service::tables::TableSizes;

/// The number of extra time windows after the end of a run, so that the last video views fall into a window.
const SPARE_WINDOWS: u32 = 1;
/// The number of videos in one video channel.
const VIDEOS_PER_CHANNEL: u32 = 20;
/// Headroom for storing individual video views: each video and time window gets this multiple of the rows
/// that the most watched video is expected to need.
const RAW_SPARE: f64 = 2.0;
/// The minimum and maximum number of rows reserved for individual video views, per video and time window. A
/// read never asks for more rows than the maximum.
const RAW_SLOTS: (f64, f64) = (8.0, 4_096.0);

/// Returns a counting service's table sizes: for its main database, and for the database of titles and names.
pub fn sizes(scenario: &Scenario, design: &Design, service: &ServiceSection) -> (TableSizes, TableSizes) {
    let window_ms = service.workers.window_ms;
    let is_apart = service.metadata.is_some();
    let is_normalized = service.model == ModelMode::Normalized;
    let is_counter = design.has_counters();
    let videos = scenario.workload.keys;
    let raw_slots = match service.store {
        Stored::Events => {
            let views = scenario.workload.rate_per_s * (1.0 - scenario.workload.reads) * window_ms / 1_000.0;
            let hottest = views / harmonic(videos, scenario.workload.zipf_theta);
            (hottest * RAW_SPARE).clamp(RAW_SLOTS.0, RAW_SLOTS.1) as u32
        }
        Stored::Aggregates | Stored::Both => 0,
    };
    let has_ranks = !is_normalized && !is_counter && raw_slots == 0;
    let counts = TableSizes {
        videos,
        windows: libm::ceil(scenario.duration_ms / window_ms) as u32 + SPARE_WINDOWS,
        window: SimDuration::from_ms_f64(window_ms),
        sub_counts: service.collectors.sub_counts,
        raw_slots,
        videos_per_channel: VIDEOS_PER_CHANNEL,
        partitions: service.log.partitions,
        ranks: if has_ranks { service.readers.top_videos } else { 0 },
        has_metadata: !is_apart,
        has_counts: raw_slots == 0,
    };
    let metadata = TableSizes { raw_slots: 0, ranks: 0, has_metadata: true, has_counts: false, ..counts };
    (counts, if is_apart { metadata } else { counts })
}

/// Returns the generalized harmonic number: the sum of k^-theta for k from 1 to n. Its reciprocal is the
/// share of the most popular of n Zipf-distributed keys.
fn harmonic(n: u32, theta: f64) -> f64 {
    (1..=n).map(|k| libm::pow(f64::from(k), -theta)).sum()
}
