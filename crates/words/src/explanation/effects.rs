//! Describes the user-visible effects of faults. The numbers match the metrics that are shown for the design.

use super::names::Names;
use super::{Suffered, borders_on, seconds};
use crate::answers::{milliseconds, percent};
use crate::copy_figures::CopyFigures;
use crate::frame::Figures;
use faultline_cluster::causes::{Cause, Effect, Mechanism, WrongData};
use faultline_cluster::run::ClusterRun;
use faultline_measure::written::whole;
use faultline_scenario::kind::Kind;
use faultline_texts::text;

/// Returns the identifier of an effect in reports, such as `lost_writes`.
pub fn name(effect: Effect) -> &'static str {
    match effect {
        Effect::LostWrites => "lost_writes",
        Effect::WrongData => "wrong_data",
        Effect::StaleReads => "stale_reads",
        Effect::Failures => "failures",
        Effect::Slowness => "slowness",
        _ => "backlog",
    }
}

/// Returns the short headline text for an effect, given its [identifier](name) in reports.
pub(super) fn in_words(effect: &str) -> &'static str {
    let all = [
        (Effect::LostWrites, text!("explanation.headline.lost")),
        (Effect::WrongData, text!("explanation.headline.wrong")),
        (Effect::StaleReads, text!("explanation.headline.stale")),
        (Effect::Failures, text!("explanation.headline.failed")),
        (Effect::Slowness, text!("explanation.headline.slow")),
    ];
    let found = all.into_iter().find(|(own, _)| name(*own) == effect);
    found.map_or(text!("explanation.headline.backlog"), |(_, words)| words)
}

/// Returns the causes of each kind of wrong data in a run's metrics, each with a sentence on how much data is
/// wrong.
pub(super) fn wrong_data(run: &ClusterRun, figures: &Figures) -> Vec<(Cause, String)> {
    let mut found: Vec<(WrongData, u64, String)> = Vec::new();
    if let Some(views) = &figures.views {
        let (lost, maybe, twice) = (views.lost, views.maybe_lost, views.counted_twice);
        let of_lost = (lost > 0).then(|| text!("explanation.effect.lost-views", views = whole(lost)));
        let of_maybe =
            (maybe > 0).then(|| text!("ending.views-maybe-lost", views = whole(maybe), are_more = lost > 0));
        let sentences = Vec::from_iter(of_lost.into_iter().chain(of_maybe));
        found.extend((!sentences.is_empty()).then(|| (WrongData::ViewsLost, lost, sentences.join(" "))));
        found.extend((twice > 0).then(|| {
            (WrongData::ViewsTwice, twice, text!("explanation.effect.twice", views = whole(twice)))
        }));
    }
    if let Some((transactions, (_, sentence, _))) =
        figures.transactions.and_then(|all| Some((all, all.wrong()?)))
    {
        let (kind, count) = match (transactions.total_change.unwrap_or(0), transactions.repeated_effects) {
            (change @ (..0 | 1..), _) if transactions.anomalies == 0 => {
                (WrongData::TotalChanged, change.unsigned_abs())
            }
            (0, repeated @ 1..) => (WrongData::RepeatedRequests, repeated),
            _ => (WrongData::Anomalies, transactions.anomalies),
        };
        found.push((kind, count, sentence));
    }
    if let Some(copies) = figures.copies {
        let CopyFigures { repeated, conflicts, orphaned, missing, diverged_rows, .. } = copies;
        let kinds = [
            (WrongData::CopyRepeats, repeated),
            (WrongData::Conflicts, conflicts),
            (WrongData::CopyOrphans, orphaned),
            (WrongData::CopyLacks, missing),
            (WrongData::CopyDiffers, diverged_rows),
        ];
        let kinds = kinds.into_iter().filter(|(_, count)| *count > 0);
        found.extend(
            kinds.zip(copies.all_wrong()).map(|((kind, count), (_, sentence, _))| (kind, count, sentence)),
        );
    }
    found.extend(
        crate::delivery_words::all_wrong(figures.delivery)
            .filter_map(|own| Some((own.kind?, own.count, own.sentence))),
    );
    if run.has_failed_upkeep()
        && let Some(count @ 1..) = run.wrong_copies()
    {
        found.push((WrongData::OutdatedCopies, count, text!("requests.wrong-copies", count = whole(count))));
    }
    if let count @ 1.. = run.missing_rows() {
        found.push((WrongData::RowsDeleted, count, text!("ending.rows-missing", count, rows = whole(count))));
    }
    let mut all = Vec::new();
    for (kind, count, mut sentence) in found {
        let causes = run.causes_of_wrong_data(kind);
        sentence += if causes.len() > 1 { text!("explanation.effect.whole-run") } else { "" };
        for mut cause in causes {
            cause.count = count;
            all.push((cause, sentence.clone()));
        }
    }
    all
}

/// Describes the effects of one explanation's causes, `own`, which must be sorted by effect. `all` holds the
/// causes of the whole run, for totals.
pub(super) fn describe(
    names: &Names,
    own: &[&Cause],
    all: &[Cause],
    wrong: &[(Cause, String)],
) -> Vec<Suffered> {
    let is_counted =
        |cause: &Cause| cause.effect != Effect::WrongData && !matches!(cause.mechanism, Mechanism::Wrong(_));
    let of_effect = |causes: &[&Cause]| {
        let effect = causes[0].effect;
        let count: u64 = causes.iter().map(|cause| cause.count).sum();
        let worst = causes.iter().max_by(|one, other| one.peak.total_cmp(&other.peak))?;
        let total: u64 = all
            .iter()
            .filter(|cause| cause.effect == effect && is_counted(cause))
            .map(|cause| cause.count)
            .sum();
        let in_all = if count < total {
            text!("explanation.effect.in-all", total = whole(total))
        } else {
            String::new()
        };
        let (count, sentence) = match effect {
            _ if !is_counted(causes[0]) => (
                Some(causes[0].count),
                wrong.iter().find(|(cause, _)| cause.mechanism == causes[0].mechanism)?.1.clone(),
            ),
            Effect::LostWrites => {
                (Some(count), text!("explanation.effect.lost", count = whole(count), in_all))
            }
            Effect::StaleReads if worst.peak == 0.0 => {
                (Some(count), text!("explanation.effect.old-at-once", count = whole(count), in_all))
            }
            Effect::StaleReads => (
                Some(count),
                text!("explanation.effect.old", count = whole(count), in_all, age = milliseconds(worst.peak)),
            ),
            Effect::Failures => {
                let late: u64 = causes.iter().map(|cause| cause.after_end).sum();
                let early =
                    Vec::from_iter(causes.iter().copied().filter(|cause| cause.count > cause.after_end));
                let sentence = match (count - late, late) {
                    (_, 0) => failures(names.run, causes, count, &in_all),
                    (0, _) => text!("explanation.effect.failed-late", failed = whole(late), in_all),
                    (in_run, _) => {
                        failures(names.run, &early, in_run, &in_all)
                            + &text!("explanation.effect.more-late", failed = whole(late))
                    }
                };
                (Some(count), sentence)
            }
            // Requests that narrowly escape an outage are slow, which is not a separate effect.
            Effect::Slowness
                if !worst.root.trouble.is_of_load() && own.iter().any(|cause| borders_on(worst, cause)) =>
            {
                return None;
            }
            Effect::Slowness => {
                let (before, worst) = (milliseconds(worst.before_ms), milliseconds(worst.peak));
                let sentence = if names.run.blueprint().traffic.data.count() > 1 {
                    text!("explanation.effect.slow-data", before, worst)
                } else {
                    text!("explanation.effect.slow", before, worst)
                };
                (None, sentence)
            }
            _ => {
                let (channel, count) = (names.part(names.run.part_of(worst.peer?)), whole(worst.peak as u64));
                let sentence = match names.run.blueprint().design.kind_of(names.run.part_of(worst.peer?)) {
                    Kind::Gateway => text!("explanation.effect.late-messages", count, channel),
                    _ => text!("explanation.effect.backlog", count, channel),
                };
                (Some(worst.peak as u64), sentence)
            }
        };
        Some(Suffered { effect: name(effect).to_string(), count, sentence })
    };
    own.chunk_by(|one, other| {
        one.effect == other.effect
            && (is_counted(one) && is_counted(other) || one.mechanism == other.mechanism)
    })
    .filter_map(of_effect)
    .collect()
}

/// Describes failed requests: their number, their time span, and their share of all requests completed in
/// that span.
fn failures(run: &ClusterRun, causes: &[&Cause], count: u64, in_all: &str) -> String {
    let first = causes.iter().map(|cause| cause.first).min().unwrap_or_default();
    let last = causes.iter().map(|cause| cause.last).max().unwrap_or_default();
    let (begin, end, failed) = (seconds(first), seconds(last), whole(count));
    let bucket = |at: faultline_engine::SimTime| (at.0.saturating_sub(1) / run.bucket().0) as usize;
    let buckets = run.buckets().iter().take(bucket(last) + 1).skip(bucket(first));
    let ended: u64 = buckets.map(|bucket| bucket.counts.ok + bucket.counts.errors()).sum();
    if begin == end {
        text!("explanation.effect.failed-at", failed, in_all, begin)
    } else if last.since(first) < run.bucket() {
        // The share means little if a bucket is much longer than the outage.
        text!("explanation.effect.failed-from", failed, in_all, begin, end)
    } else {
        let share = percent(count as f64 / ended.max(count) as f64);
        // Requests are counted by bucket, so the share is that of whole buckets.
        let [begin, end] = [bucket(first), bucket(last) + 1].map(|edge| {
            let ns = edge as u64 * run.bucket().0;
            faultline_measure::written::decimals(
                ns as f64 / 1e9,
                if ns.is_multiple_of(100_000_000) { 1 } else { 2 },
            )
        });
        text!("explanation.effect.failed", failed, in_all, share, begin, end)
    }
}
