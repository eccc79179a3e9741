//! Signals: time series of one metric each, as a dashboard plots them.

use faultline_quantity::Unit;
use faultline_texts::text;
use serde::{Deserialize, Serialize};
use std::cmp::Ordering;

/// Time between two readings, in simulated milliseconds.
pub const READING_MS: u64 = 500;
/// The number of consecutive readings in which one time series must exceed another to count as different.
/// Fewer look like noise.
const READINGS_NOTICED: usize = 3;
/// The fraction of a chart's height by which two readings must differ to be noticeable.
const HEIGHT_NOTICED: f32 = 0.25;

/// A metric that monitoring records. [`Metric::label`] gives its display name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Metric {
    Failed,
    Latency,
    OldAnswers,
    Requests,
    Answered,
    WritesMissing,
    CountedTwice,
    RowsDiffer,
    Uptime,
    Jobs,
    JobTime,
    Busy,
    Unreached,
    ClockError,
    Transactions,
    Lag,
    GivenUp,
    Hints,
    UnderWay,
    Retries,
    Rows,
    Unwritten,
    Partitions,
    Waiting,
    TotalOff,
    DoneTwice,
    LockWaits,
    Prepared,
}

/// The time series of one metric on one dashboard.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Signal {
    pub metric: Metric,
    /// One reading per [`READING_MS`], with `None` where no value was available.
    pub readings: Vec<Option<f32>>,
}

/// A log message or user complaint, with the time range in which it applied.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Note {
    pub from_ms: u64,
    pub to_ms: u64,
    pub text: String,
}

/// The charts and log messages of one monitoring dashboard, such as a machine's.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Dashboard {
    pub signals: Vec<Signal>,
    pub notes: Vec<Note>,
}

impl Metric {
    pub fn label(self) -> &'static str {
        self.described().0
    }

    /// Formats a reading with the metric's unit.
    pub fn written(self, reading: f32) -> String {
        self.described().1.written(f64::from(reading))
    }

    /// Returns the metric's label, unit and smallest meaningful difference.
    fn described(self) -> (&'static str, Unit, f32) {
        match self {
            Metric::Failed => (text!("on_call.metric.failed"), Unit::PerSecond, 2.0),
            Metric::Latency => (text!("on_call.metric.latency"), Unit::Ms, 20.0),
            Metric::OldAnswers => (text!("on_call.metric.old_answers"), Unit::PerSecond, 2.0),
            Metric::Requests => (text!("on_call.metric.requests"), Unit::PerSecond, 10.0),
            Metric::Answered => (text!("on_call.metric.answered"), Unit::PerSecond, 10.0),
            Metric::WritesMissing => (text!("on_call.metric.writes_missing"), Unit::Count, 1.0),
            Metric::CountedTwice => (text!("on_call.metric.counted_twice"), Unit::Count, 1.0),
            Metric::RowsDiffer => (text!("on_call.metric.rows_differ"), Unit::Count, 1.0),
            Metric::Uptime => (text!("on_call.metric.uptime"), Unit::Ms, 1000.0),
            Metric::Jobs => (text!("on_call.metric.jobs"), Unit::PerSecond, 10.0),
            Metric::JobTime => (text!("on_call.metric.job_time"), Unit::Ms, 0.1),
            Metric::Busy => (text!("on_call.metric.busy"), Unit::Share, 0.2),
            Metric::Unreached => (text!("on_call.metric.unreached"), Unit::Count, 1.0),
            Metric::ClockError => (text!("on_call.metric.clock_error"), Unit::Ms, 20.0),
            Metric::Transactions => (text!("on_call.metric.transactions"), Unit::Count, 10.0),
            Metric::Lag => (text!("on_call.metric.lag"), Unit::Ms, 200.0),
            Metric::GivenUp => (text!("on_call.metric.given_up"), Unit::Count, 1.0),
            Metric::Hints => (text!("on_call.metric.hints"), Unit::Count, 3.0),
            Metric::UnderWay => (text!("on_call.metric.under_way"), Unit::Count, 8.0),
            Metric::Retries => (text!("on_call.metric.retries"), Unit::PerSecond, 5.0),
            Metric::Rows => (text!("on_call.metric.rows"), Unit::Count, 10.0),
            Metric::Unwritten => (text!("on_call.metric.unwritten"), Unit::Count, 10.0),
            Metric::Partitions => (text!("on_call.metric.partitions"), Unit::Count, 1.0),
            Metric::Waiting => (text!("on_call.metric.waiting"), Unit::Count, 10.0),
            Metric::TotalOff => (text!("on_call.metric.total_off"), Unit::Count, 1.0),
            Metric::DoneTwice => (text!("on_call.metric.done_twice"), Unit::Count, 1.0),
            Metric::LockWaits => (text!("on_call.metric.lock_waits"), Unit::Count, 3.0),
            Metric::Prepared => (text!("on_call.metric.prepared"), Unit::Count, 2.0),
        }
    }
}

impl Signal {
    pub fn peak(&self) -> f32 {
        self.readings.iter().flatten().copied().fold(0.0, f32::max)
    }

    /// Returns the top of the chart's y-axis, high enough that meaningless differences look small.
    pub fn height(&self) -> f32 {
        self.peak().max(self.metric.described().2 / HEIGHT_NOTICED)
    }

    /// Returns whether a person would notice a difference between the charts of two signals.
    pub fn differs_from(&self, other: &Signal) -> bool {
        let noticed = self.height().max(other.height()) * HEIGHT_NOTICED;
        let sides = self.readings.iter().zip(&other.readings).map(|pair| match pair {
            (Some(own), Some(other)) if (own - other).abs() < noticed => Ordering::Equal,
            (Some(own), Some(other)) => own.total_cmp(other),
            (own, other) => own.is_some().cmp(&other.is_some()),
        });
        let sides: Vec<Ordering> = sides.collect();
        sides.windows(READINGS_NOTICED).any(|row| row.iter().all(|side| side.is_ne() && *side == row[0]))
    }
}

impl Dashboard {
    pub fn signal(&self, metric: Metric) -> Option<&Signal> {
        self.signals.iter().find(|signal| signal.metric == metric)
    }

    /// Appends the next reading of a metric.
    pub(super) fn read(&mut self, metric: Metric, reading: Option<f64>) {
        let reading = reading.map(|reading| reading as f32);
        match self.signals.iter_mut().find(|signal| signal.metric == metric) {
            Some(signal) => signal.readings.push(reading),
            None => self.signals.push(Signal { metric, readings: vec![reading] }),
        }
    }

    /// Adds a log message or complaint at `now_ms`, or extends an identical one that ended at most `joins_ms`
    /// ago.
    pub(super) fn note(&mut self, now_ms: u64, joins_ms: u64, text: String) {
        match self.notes.iter_mut().find(|note| note.text == text && now_ms - note.to_ms <= joins_ms) {
            Some(note) => note.to_ms = now_ms,
            None => self.notes.push(Note { from_ms: now_ms, to_ms: now_ms, text }),
        }
    }
}

/// Formats a simulated time as a time of day. Every run begins at 03:00.
pub fn wall_clock(ms: u64) -> String {
    format!("03:{:02}:{:02}.{}", ms / 60_000, ms / 1_000 % 60, ms / 100 % 10)
}
