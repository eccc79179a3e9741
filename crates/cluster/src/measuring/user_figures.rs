//! Request counts and latencies for each *Users* part, in a design that has several.

use faultline_engine::{SimDuration, SimTime};
use faultline_measure::latency::Latencies;
use faultline_workload::client_event::Completed;

/// Length of the time window for recent request statistics, which describe the last complete window.
const WINDOW: SimDuration = SimDuration::from_ms(1_000);

/// Counts and latencies of the completed requests of one *Users* part.
#[derive(Clone, Copy, Debug, Default, PartialEq, serde::Serialize)]
pub struct UserFigures {
    pub requests: u64,
    /// Number of requests that failed or got no answer. A rejection counts as an answer.
    pub failures: u64,
    /// Latency percentiles of the successful requests, in milliseconds.
    pub p50_ms: Option<f64>,
    pub p99_ms: Option<f64>,
}

#[derive(Clone)]
struct Tally {
    requests: u64,
    failures: u64,
    latencies: Latencies,
}

impl Tally {
    fn new() -> Tally {
        Tally { requests: 0, failures: 0, latencies: Latencies::with_digits(2) }
    }

    fn record(&mut self, done: &Completed, now: SimTime) {
        self.requests += 1;
        self.failures += u64::from(done.outcome.is_failure());
        if done.outcome.is_ok() {
            self.latencies.record(now.since(done.invoked));
        }
    }

    fn figures(&self) -> UserFigures {
        let Tally { requests, failures, ref latencies } = *self;
        UserFigures {
            requests,
            failures,
            p50_ms: latencies.quantile_ms(0.5),
            p99_ms: latencies.quantile_ms(0.99),
        }
    }
}

#[derive(Clone)]
pub(crate) struct UserTally {
    whole_run: Tally,
    /// The index of the current time window, its requests, and the statistics of the previous window.
    window: u64,
    present: Tally,
    previous: UserFigures,
}

impl UserTally {
    pub fn new() -> UserTally {
        UserTally {
            whole_run: Tally::new(),
            window: 0,
            present: Tally::new(),
            previous: UserFigures::default(),
        }
    }

    pub fn record(&mut self, done: &Completed, now: SimTime) {
        if now.0 / WINDOW.0 > self.window {
            self.previous = self.recent(now);
            self.window = now.0 / WINDOW.0;
            (self.present.requests, self.present.failures) = (0, 0);
            self.present.latencies.clear();
        }
        self.whole_run.record(done, now);
        self.present.record(done, now);
    }

    pub fn whole_run(&self) -> UserFigures {
        self.whole_run.figures()
    }

    pub fn recent(&self, now: SimTime) -> UserFigures {
        match now.0 / WINDOW.0 - self.window {
            0 => self.previous,
            1 => self.present.figures(),
            _ => UserFigures::default(),
        }
    }
}
