//! Words for the size of a store's data: what a disk holds, and how long a copy takes.

use faultline_describe::status::Space;
use faultline_engine::SimDuration;
use faultline_quantity::Unit;
use faultline_texts::text;

const HOUR_MS: f64 = 3_600_000.0;

pub fn size(bytes: u64) -> String {
    if bytes < 1_000_000 {
        Unit::Bytes.written(bytes as f64)
    } else {
        Unit::Megabytes.written(bytes as f64 / 1e6)
    }
}

/// Formats a time that can be as long as months.
pub fn long_time(time: SimDuration) -> String {
    match time.as_ms_f64() {
        ms if ms < 72.0 * HOUR_MS => Unit::Ms.written(ms),
        ms => text!("said.days", count = Unit::Count.written((ms / 24.0 / HOUR_MS).round())),
    }
}

/// Says what a disk holds, as a clause.
pub fn contents(space: &Space, is_ring: bool) -> String {
    let rows = match space.capacity {
        Some(capacity) => text!("said.space.of", rows = size(space.rows), capacity = size(capacity)),
        None => text!("said.space.grows", rows = size(space.rows)),
    };
    if space.kept_for_peers <= space.used() / 100 {
        return rows;
    }
    text!("said.space.kept", rows, kept = size(space.kept_for_peers), is_ring)
}
