//! Seeds and random draws for randomised tests.

use faultline_engine::Stream;

/// A seeded source of random values for tests.
pub struct Dice(pub Stream);

impl Dice {
    pub fn below(&mut self, bound: u32) -> u32 {
        self.0.below(bound)
    }

    pub fn between(&mut self, low: f64, high: f64) -> f64 {
        // Rounded, so that a printed scenario reproduces the run exactly.
        ((low + (high - low) * self.0.unit()) * 100.0).round() / 100.0
    }

    pub fn one_in(&mut self, n: u32) -> bool {
        self.below(n) == 0
    }
}

/// Returns the seeds selected by `FAULTLINE_SWARM_SEED` and `FAULTLINE_SWARM_RUNS`; 1 to 200 by default.
pub fn seeds_asked_for() -> std::ops::Range<u64> {
    let number = |name: &str, default: u64| {
        std::env::var(name).map_or(default, |text| text.parse().unwrap_or(default))
    };
    let (first, runs) = (number("FAULTLINE_SWARM_SEED", 1), number("FAULTLINE_SWARM_RUNS", 200));
    first..first + runs.max(1)
}
