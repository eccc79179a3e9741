//! Reports the state of a design's derived copies, from the write ledger.

use super::writes::Writes;
use faultline_engine::SimTime;

/// The current state of a derived copy: how many writes it has applied, awaits and lacks.
#[derive(Clone, Debug, PartialEq, serde::Serialize)]
pub struct CopyNow {
    #[serde(skip)]
    pub part: usize,
    /// Index in the design of what feeds this derived copy: a database with change data capture, or workers.
    /// `None` for a search index, a third-party provider, or dual writes.
    #[serde(skip)]
    pub via: Option<usize>,
    /// Numbers of writes that the copy has applied, that are in transit, and that will never arrive or were
    /// lost by the copy.
    pub applied: u64,
    pub waiting: u64,
    pub missing: u64,
    /// Number of duplicate applications of writes, and number of writes that were applied more than once.
    pub twice: u64,
    pub repeated: u64,
    /// Number of writes that the copy has applied and the source of truth has lost.
    pub orphaned: u64,
    /// Delay from a write until the copy applied it, in milliseconds. The maximum includes writes that are
    /// still in transit.
    pub age_ms_p50: Option<f64>,
    pub age_ms_p99: Option<f64>,
    pub age_ms_max: Option<f64>,
}

pub(crate) fn copies(Writes { ledger, ages, .. }: &Writes, now: SimTime) -> Vec<CopyNow> {
    let stands = |(index, ages): (usize, &faultline_measure::latency::Latencies)| {
        let (copy, counts) = (&ledger.plan().copies[index], ledger.copy(index));
        let longest_wait = ledger.oldest_waiting(index).map(|since| now.since(since).as_ms_f64());
        CopyNow {
            part: copy.part,
            via: copy.via,
            applied: counts.applied,
            waiting: counts.waiting,
            missing: counts.missing,
            twice: counts.extra_effects,
            repeated: counts.repeated,
            orphaned: counts.orphaned,
            age_ms_p50: ages.quantile_ms(0.5),
            age_ms_p99: ages.quantile_ms(0.99),
            age_ms_max: longest_wait.into_iter().chain(ages.quantile_ms(1.0)).reduce(f64::max),
        }
    };
    ages.iter().enumerate().map(stands).collect()
}
