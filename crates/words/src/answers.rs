//! Computes the four headline figures ([`Answers`]) above every design: availability, correctness, latency
//! and cost.

use crate::frame::{Answers, Checked, Figures};
use crate::rule_figures::Rules;
use faultline_cluster::run::ClusterRun;
use faultline_engine::SimDuration;
use faultline_measure::recorder::Counts;
use faultline_measure::written::{decimals, whole};
use faultline_texts::text;
use serde::{Deserialize, Serialize};

/// Returns the request counts of the last second's closed buckets, and the time that they cover. Before the
/// first bucket closes, returns the counts so far.
pub fn last_second(run: &ClusterRun) -> (Counts, SimDuration) {
    if run.buckets().is_empty() {
        return (run.recorder().counts, SimDuration(run.world().now().0));
    }
    let (mut sum, mut span) = (Counts::default(), 0);
    for bucket in run.buckets().iter().rev().take(run.recent_buckets()) {
        span += run.bucket().0;
        sum.invoked += bucket.counts.invoked;
        sum.ok += bucket.counts.ok;
        sum.failed += bucket.counts.failed;
        sum.unknown += bucket.counts.unknown;
        sum.rejected += bucket.counts.rejected;
    }
    (sum, SimDuration(span))
}

/// Returns the counts since the last complete bucket.
pub fn since_last_bucket(run: &ClusterRun) -> Counts {
    run.buckets().iter().fold(run.recorder().counts, |rest, bucket| rest.since(&bucket.counts))
}

/// Returns a cluster's availability and latency in the last second, and its lost writes and stale reads so
/// far. The cost is left at zero.
pub fn lately(run: &ClusterRun) -> Answers {
    let (mut counts, _) = last_second(run);
    // A console pauses the run within a bucket, right after its own failure.
    if !run.console().is_empty() && !run.buckets().is_empty() {
        let Counts { ok, failed, unknown, rejected, .. } = since_last_bucket(run);
        (counts.ok, counts.failed) = (counts.ok + ok, counts.failed + failed);
        (counts.unknown, counts.rejected) = (counts.unknown + unknown, counts.rejected + rejected);
    }
    let [_, read_ms, _, write_ms] = run.recorder().recent_quantiles_ms(run.world().now());
    let views = run.audited_views(run.world().now()).map(|views| views.lost);
    // Hanging requests have not failed yet, but they are not answered either.
    let is_stuck = counts.invoked >= STUCK_MIN && counts.ok + counts.errors() == 0;
    Answers {
        answered: if is_stuck {
            Some(0.0)
        } else {
            share(counts.ok + counts.rejected, counts.ok + counts.errors())
        },
        lost: run.lost_acknowledged_writes() + views.unwrap_or(0),
        stale_reads: run.recorder().counts.stale_reads,
        p99_ms: slower(read_ms, write_ms),
        usd_per_month: 0.0,
    }
}

/// A cluster counts as stuck if at least this many requests began in one second and none ended.
const STUCK_MIN: u64 = 10;

pub fn share(part: u64, whole: u64) -> Option<f64> {
    (whole > 0).then(|| part as f64 / whole as f64)
}

/// Returns the larger of the read and the write latency. `None` if neither was measured.
pub fn slower(read_ms: f64, write_ms: f64) -> Option<f64> {
    Some(read_ms.max(write_ms)).filter(|ms| *ms > 0.0)
}

/// Formats a share as a percentage, such as `71 %` or `99.6 %`. Never rounds to exactly 0 % or 100 %.
pub fn percent(share: f64) -> String {
    let percent = share * 100.0;
    let shown = match percent {
        _ if percent <= 0.0 || percent >= 100.0 || (1.0..=99.0).contains(&percent) => decimals(percent, 0),
        _ => decimals(percent.clamp(0.1, 99.9), 1),
    };
    format!("{shown} %")
}

/// How much attention a headline figure needs, from good to bad.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Tone {
    Good,
    Neutral,
    Watch,
    Bad,
}

impl Tone {
    pub fn name(self) -> &'static str {
        match self {
            Tone::Good => "good",
            Tone::Neutral => "neutral",
            Tone::Watch => "watch",
            Tone::Bad => "bad",
        }
    }
}

/// The headline on a design's correctness, which answers the page's question "Is it right?".
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Correctness {
    /// The worst finding, such as `12 lost`.
    pub value: String,
    /// The second line of the headline, such as `none twice`.
    pub note: String,
    pub tone: Tone,
}

/// Summarizes the checkers' findings as the correctness headline.
pub fn correctness(figures: &Figures) -> Correctness {
    let now = figures.answers;
    let twice = figures.views.as_ref().map_or(0, |views| views.counted_twice);
    let wrong = match (twice, now.stale_reads) {
        (0, 0) => None,
        (0, old) => Some(text!("question.old", count = whole(old))),
        (twice, _) => Some(text!("question.twice", count = whole(twice))),
    };
    let right =
        if figures.service.is_some() { text!("question.none-twice") } else { text!("question.none-old") };
    let tone_of_wrong = if twice > 0 { Tone::Bad } else { Tone::Watch };
    // Only writes that a checker follows can be said not to be lost.
    let none_lost = match figures.checked {
        Checked::All => text!("question.none-lost"),
        _ => text!("question.rest-unchecked"),
    };
    // The worst finding comes first.
    let inconsistency = crate::ending::inconsistency(figures);
    let (value, note, tone) = match (now.lost, wrong) {
        (0, wrong) if figures.views.as_ref().is_some_and(|views| views.is_undecided) => (
            text!("question.undecided-views").to_string(),
            wrong.unwrap_or_else(|| right.to_string()),
            tone_of_wrong,
        ),
        (0, _) if let Some((words, ..)) = inconsistency => {
            let is_of_transactions = figures.transactions.is_some_and(|of| of.wrong().is_some());
            let note = match figures.rules {
                _ if is_of_transactions => text!("question.in-transactions"),
                Some(Rules::RowsMissing(_)) => text!("question.rows-missing-why"),
                _ if figures.checked == Checked::All
                    && (crate::delivery_words::all_wrong(figures.delivery).next().is_some()
                        || figures.copies.is_some_and(|own| own.missing > 0 && own.lacks_only_messages)) =>
                {
                    text!("question.all-stored")
                }
                _ => none_lost,
            };
            (words, note.to_string(), Tone::Bad)
        }
        (0, None) if figures.rules == Some(Rules::CopiesMayDiffer) => {
            (text!("question.copies-may-differ").to_string(), none_lost.to_string(), Tone::Watch)
        }
        (0, None) if figures.rules == Some(Rules::Pending) => (
            text!("question.nothing-lost").to_string(),
            text!("question.rules-pending").to_string(),
            Tone::Neutral,
        ),
        (0, None) if figures.rules == Some(Rules::Undecided) => {
            (text!("question.rule-undecided").to_string(), none_lost.to_string(), Tone::Watch)
        }
        (0, None) if figures.checked == Checked::Nothing => (
            text!("question.unchecked").to_string(),
            text!("question.unchecked-why").to_string(),
            Tone::Neutral,
        ),
        (0, None) if figures.checked == Checked::Part => (
            text!("question.partly-checked").to_string(),
            text!("question.partly-checked-why").to_string(),
            Tone::Neutral,
        ),
        (0, None) if figures.checked == Checked::NotAllWrites => (
            text!("question.partly-checked").to_string(),
            text!("question.partly-checked-writes").to_string(),
            Tone::Neutral,
        ),
        (0, None) if figures.checked == Checked::NotOperatorWrites => (
            text!("question.partly-checked").to_string(),
            text!("question.partly-checked-operator").to_string(),
            Tone::Neutral,
        ),
        (0, None) if figures.transactions.is_some() => {
            (text!("question.nothing-lost").to_string(), text!("question.no-anomaly").to_string(), Tone::Good)
        }
        (0, None) => (text!("question.nothing-lost").to_string(), right.to_string(), Tone::Good),
        (0, Some(wrong)) => (wrong, none_lost.to_string(), tone_of_wrong),
        (lost, wrong) => (
            text!("question.lost", count = whole(lost)),
            wrong.unwrap_or_else(|| right.to_string()),
            Tone::Bad,
        ),
    };
    Correctness { value, note, tone }
}

/// Formats a duration given in ms: `0.31 ms`, `9.1 ms`, `212 ms`, `1.24 s`. A non-finite value gives a dash.
pub fn milliseconds(value: f64) -> String {
    faultline_texts::localised(match value {
        _ if !value.is_finite() => "–".to_string(),
        _ if value >= 10_000.0 => format!("{:.1} s", value / 1_000.0),
        _ if value >= 1_000.0 => format!("{:.2} s", value / 1_000.0),
        _ if value >= 100.0 => format!("{value:.0} ms"),
        _ if value >= 1.0 => format!("{value:.1} ms"),
        _ if value <= 0.0 => "0 ms".to_string(),
        _ => format!("{value:.2} ms"),
    })
}

/// Formats an amount in dollars: `$1,904`, `$0.41`.
pub fn dollars(value: f64) -> String {
    format!("${}", if value < 10.0 { decimals(value.max(0.0), 2) } else { whole((value + 0.5) as u64) })
}
