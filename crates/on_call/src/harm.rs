//! The harm that an incident did to the data. It is computed from the player's own signals, so the player can
//! always find it.

use super::monitoring::Monitoring;
use super::signal::{Metric, READING_MS};
use faultline_texts::text;
use serde::{Deserialize, Serialize};
use strum::VariantArray as _;

/// An answer to "What happened to the data?".
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, strum_macros::VariantArray)]
pub enum Harm {
    Nothing,
    OldAnswers,
    Lost,
    CountedTwice,
    StoresDiffer,
    TotalWrong,
}

/// Counts of the damage in one run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Damage {
    pub failed: u64,
    pub old_answers: u64,
    pub lost: u64,
    pub counted_twice: u64,
    pub rows_differ: u64,
    /// The number of writes that took effect twice. `total_off` is the error of a total that must stay
    /// constant.
    pub done_twice: u64,
    pub total_off: u64,
    /// The highest p99 latency of any second, in ms.
    pub latency_ms: f32,
}

impl Harm {
    pub const ALL: [Harm; Harm::VARIANTS.len()] = *Harm::VARIANTS.first_chunk().unwrap();

    pub fn label(self) -> &'static str {
        match self {
            Harm::Nothing => text!("on_call.harm.nothing"),
            Harm::OldAnswers => text!("on_call.harm.old"),
            Harm::Lost => text!("on_call.harm.lost"),
            Harm::CountedTwice => text!("on_call.harm.twice"),
            Harm::StoresDiffer => text!("on_call.harm.differ"),
            Harm::TotalWrong => text!("on_call.harm.total"),
        }
    }
}

impl Damage {
    pub fn of(monitoring: &Monitoring) -> Damage {
        let in_all = |metric| {
            let rates = monitoring
                .users
                .signal(metric)
                .map_or(0.0, |signal| signal.readings.iter().flatten().sum::<f32>());
            rates as u64 * READING_MS / 1_000
        };
        let at_end = |metric| {
            monitoring.audit.signal(metric).and_then(|signal| *signal.readings.last()?).unwrap_or(0.0) as u64
        };
        Damage {
            failed: in_all(Metric::Failed),
            old_answers: in_all(Metric::OldAnswers),
            lost: at_end(Metric::WritesMissing),
            counted_twice: at_end(Metric::CountedTwice),
            rows_differ: at_end(Metric::RowsDiffer),
            done_twice: at_end(Metric::DoneTwice),
            total_off: at_end(Metric::TotalOff),
            latency_ms: monitoring.users.signal(Metric::Latency).map_or(0.0, |signal| signal.peak()),
        }
    }

    /// Returns whether `harm` correctly describes this damage.
    pub fn is(&self, harm: Harm) -> bool {
        let is_whole =
            self.lost + self.counted_twice + self.rows_differ + self.done_twice + self.total_off == 0;
        match harm {
            Harm::Nothing => is_whole && self.old_answers == 0,
            Harm::OldAnswers => is_whole && self.old_answers > 0,
            Harm::Lost => self.lost > 0,
            Harm::CountedTwice => self.counted_twice + self.done_twice > 0,
            Harm::StoresDiffer => self.rows_differ > 0,
            Harm::TotalWrong => self.total_off > 0,
        }
    }

    /// Describes the damage in a few sentences, the worst first.
    pub fn told(&self) -> String {
        let Damage {
            failed,
            old_answers,
            lost,
            counted_twice,
            rows_differ,
            done_twice,
            total_off,
            latency_ms,
        } = *self;
        let sentences = [
            (lost > 0).then(|| text!("on_call.damage.lost", lost)),
            (counted_twice > 0).then(|| text!("on_call.damage.twice", counted_twice)),
            (done_twice > 0).then(|| text!("on_call.damage.done_twice", done_twice)),
            (total_off > 0).then(|| text!("on_call.damage.total", total_off)),
            (rows_differ > 0).then(|| text!("on_call.damage.differ", rows_differ)),
            (old_answers > 0).then(|| text!("on_call.damage.old", old_answers)),
            Some(text!("on_call.damage.requests", failed, time = Metric::Latency.written(latency_ms))),
        ];
        sentences.into_iter().flatten().collect::<Vec<_>>().join(" ")
    }
}
