//! Summarizes a finished run: a sentence and a few figures for each design, and one suggestion for what to
//! try next.

use crate::frame::{Checked, Figures};
use crate::rule_figures::Rules;
use faultline_measure::cause::describe;
use faultline_measure::written::{decimals, whole};
use faultline_texts::text;
use faultline_workload::operation::Cause;

/// Minimum share of answered requests for which a design still counts as available.
const ANSWERED_MIN: f64 = 0.999;

/// The summary that is shown when a run is over.
#[derive(Clone, Debug, PartialEq)]
pub struct Ending {
    pub designs: Vec<DesignResult>,
    /// A suggestion for what to try next.
    pub next: String,
}

/// A summary names the p99 of deliveries from this delay on.
const LATE_DELIVERY_MS: f64 = 1_000.0;

/// The result of one design in the summary of a run.
#[derive(Clone, Debug, PartialEq)]
pub struct DesignResult {
    pub name: String,
    pub is_good: bool,
    pub sentence: String,
    /// The design's cells in the summary table, one for each of the [`columns`].
    pub cells: [String; 4],
}

/// Advice for each kind of wrong data in a run. A field is `None` if that kind did not occur.
#[derive(Clone, Debug, Default, PartialEq, serde::Serialize)]
pub struct Remedies {
    pub lost: Option<String>,
    /// Advice against inconsistencies in transactions, rules, derived copies or counts of video views.
    pub inconsistent: Option<String>,
    pub stale: Option<String>,
}

impl Remedies {
    pub fn of(figures: &Figures) -> Remedies {
        let or_none = |advice: &Option<String>| advice.as_deref().unwrap_or(text!("advice.none")).to_string();
        // Without a fix of the design, what is left is to change the requests.
        let of_requests =
            |remedy: &str| figures.loss_advice.clone().or((!remedy.is_empty()).then(|| remedy.to_string()));
        Remedies {
            lost: (lost(figures) > 0).then(|| or_none(&figures.loss_advice)),
            inconsistent: inconsistency(figures).map(|(.., remedy)| or_none(&of_requests(remedy))),
            stale: (figures.stale_reads > 0).then(|| or_none(&figures.stale_advice)),
        }
    }
}

/// The kinds of problem that a design can have had, in ascending order of severity.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Wrong {
    Nothing,
    Rejected,
    Old,
    Behind,
    Failed,
    /// A checker found an inconsistency in transactions, rules, derived copies or counts of video views.
    Inconsistent,
    Lost,
}

/// Returns the column headings of the summary table.
pub fn columns() -> [&'static str; 4] {
    [text!("ending.answered"), text!("ending.lost"), text!("ending.old"), text!("ending.cost")]
}

/// Summarizes a finished run from the name, the kind and the final metrics of each design.
pub fn ending<'a>(designs: impl Iterator<Item = (&'a str, &'a str, &'a Figures)>) -> Ending {
    let (mut worst, mut worst_kind, mut results) = (Wrong::Nothing, "", Vec::new());
    let mut remedies = Remedies::default();
    let (mut all, mut advice, mut had_faults, mut had_failures) = (Vec::new(), None, false, false);
    for (name, kind, figures) in designs {
        let wrong = wrong(figures);
        let lacks_data = matches!(figures.rules, Some(Rules::RowsMissing(_)))
            || figures.delivery.is_some_and(|own| own.lost > 0);
        all.push((name, kind, if lacks_data { Wrong::Lost } else { wrong }));
        had_failures |= figures.unanswered() > 0;
        had_faults |= figures.before_fault.is_some();
        if wrong > worst {
            (worst, worst_kind, remedies) = (wrong, kind, Remedies::of(figures));
            advice = match wrong {
                Wrong::Behind => figures.loss_advice.as_deref(),
                _ => figures.failure_advice.as_deref(),
            };
        }
        let if_checked = |count: u64| match figures.checked {
            Checked::Nothing if count == 0 => "–".to_string(),
            _ => whole(count),
        };
        let is_undecided = figures.views.as_ref().is_some_and(|views| views.is_undecided);
        results.push(DesignResult {
            name: name.to_string(),
            is_good: wrong <= Wrong::Old,
            sentence: sentence(figures, wrong),
            cells: [
                share(answered(figures), ended(figures)),
                if is_undecided { "–".to_string() } else { if_checked(lost(figures)) },
                if_checked(figures.stale_reads),
                format!("${}", whole(figures.usd_per_month.round() as u64)),
            ],
        });
    }
    let next = match worst {
        Wrong::Nothing if had_faults && had_failures => text!("ending.next.few-failed"),
        Wrong::Nothing if had_faults => text!("ending.next.harder"),
        Wrong::Nothing => text!("ending.next.nothing"),

        Wrong::Old => remedies.stale.as_deref().unwrap_or_default(),
        Wrong::Rejected => text!("ending.next.too-late"),

        Wrong::Failed | Wrong::Behind => advice.unwrap_or(text!("advice.none")),
        Wrong::Inconsistent => remedies.inconsistent.as_deref().unwrap_or_default(),
        Wrong::Lost => remedies.lost.as_deref().unwrap_or_default(),
    };
    // All designs had the same traffic and the same faults.
    let better = all.iter().find(|(_, kind, wrong)| *kind == worst_kind && *wrong < worst);
    let next = match better {
        Some((name, ..)) if worst == Wrong::Lost => text!("ending.next.compare", name),
        Some((name, ..)) if worst == Wrong::Failed => text!("ending.next.compare-answers", name),
        _ => next.to_string(),
    };
    Ending { designs: results, next }
}

pub fn answered(figures: &Figures) -> u64 {
    figures.ok + figures.rejected + figures.cut_short
}

pub fn ended(figures: &Figures) -> u64 {
    answered(figures) + figures.unanswered()
}

/// Returns the number of acknowledged writes and video views that were lost.
pub fn lost(figures: &Figures) -> u64 {
    figures.views.as_ref().map_or(figures.lost_acknowledged_writes, |views| views.lost + views.lost_rows)
}

fn is_answered(figures: &Figures) -> bool {
    answered(figures) as f64 >= ANSWERED_MIN * ended(figures) as f64
}

pub fn inconsistency(figures: &Figures) -> Option<(String, String, &'static str)> {
    if let Some(wrong) = figures.views.as_ref().and_then(|views| views.wrong()) {
        return Some(wrong);
    }
    figures
        .transactions
        .and_then(|transactions| transactions.wrong())
        .or_else(|| figures.rules?.wrong())
        .or_else(|| figures.copies?.wrong())
        .or_else(|| {
            crate::delivery_words::all_wrong(figures.delivery)
                .next()
                .map(|own| (own.label, own.sentence, own.remedy))
        })
}

/// Returns one sentence for the worst problem of a design's transactions, and one for each problem of its
/// derived copies.
fn inconsistencies(figures: &Figures) -> impl Iterator<Item = String> + '_ {
    let of_transactions = figures.transactions.and_then(|transactions| transactions.wrong());
    let of_copies = figures.copies.iter().flat_map(|copies| copies.all_wrong());
    of_transactions
        .into_iter()
        .chain(figures.rules.and_then(|rules| rules.wrong()))
        .chain(of_copies)
        .map(|(_, sentence, _)| sentence)
        .chain(crate::delivery_words::all_wrong(figures.delivery).map(|wrong| wrong.sentence))
}

/// Counts the requests that were rejected because their row did not exist. No check of the design rejected those.
fn without_row(figures: &Figures) -> u64 {
    let own = figures.causes.iter().filter(|(cause, _)| cause == describe(Cause::NoSuchRow));
    own.map(|(_, count)| count).sum()
}

/// Returns the p99 delay of deliveries, if all have arrived and it is long enough to mention.
fn late_delivery_ms(figures: &Figures) -> Option<f64> {
    figures.delivery.filter(|own| own.overdue == 0)?.delay_ms.p99.filter(|ms| *ms > LATE_DELIVERY_MS)
}

fn wrong(figures: &Figures) -> Wrong {
    if lost(figures) > 0 {
        Wrong::Lost
    } else if inconsistency(figures).is_some() {
        Wrong::Inconsistent
    } else if !is_answered(figures) {
        Wrong::Failed
    } else if figures.has_backlog || figures.loss_advice.is_some() && late_delivery_ms(figures).is_some() {
        Wrong::Behind
    } else if figures.stale_reads > 0 {
        Wrong::Old
    } else if figures.rejected > without_row(figures) {
        Wrong::Rejected
    } else {
        Wrong::Nothing
    }
}

fn sentence(figures: &Figures, wrong: Wrong) -> String {
    if figures.invoked == 0 && wrong == Wrong::Nothing {
        return text!("ending.unasked").to_string();
    }
    let failed = figures.unanswered();
    let share = share(failed, ended(figures));
    let was_old = || text!("ending.was-old", reads = whole(figures.stale_reads));
    // The cause that follows is that of the failures, so they have to be named.
    let failed_too = || if is_answered(figures) { String::new() } else { text!("ending.failed-too", share) };
    let mut summary = match wrong {
        Wrong::Lost | Wrong::Inconsistent => {
            let writes =
                figures.views.as_ref().map_or(figures.lost_acknowledged_writes, |views| views.lost_rows);
            let of_rows = (writes > 0).then(|| text!("ending.lost-writes", writes = whole(writes)));
            let of_views = figures
                .views
                .as_ref()
                .map(|views| views.sentences())
                .filter(|sentences| !sentences.is_empty());
            Vec::from_iter(of_rows.into_iter().chain(of_views).chain(inconsistencies(figures))).join(" ")
                + &failed_too()
        }
        Wrong::Failed if figures.checked == Checked::Nothing => failed_too().trim_start().to_string(),
        Wrong::Failed => text!("ending.failed", share),
        _ if figures.checked == Checked::Nothing => match failed {
            0 => text!("ending.answered-all").to_string(),
            _ => text!("ending.answered-nearly", failed = whole(failed)),
        },
        Wrong::Old | Wrong::Behind if figures.stale_reads > 0 => good(failed) + &was_old(),
        Wrong::Old | Wrong::Behind | Wrong::Rejected | Wrong::Nothing => good(failed),
    };
    summary += &figures.checked.reservation();
    if figures.rejected > 0 {
        summary += &text!("ending.rejected", share = self::share(figures.rejected, ended(figures)));
    }
    if let Some(ms) = late_delivery_ms(figures) {
        summary += &text!("ending.late-deliveries", time = crate::answers::milliseconds(ms));
    }
    let if_behind =
        |waiting: Option<u64>| waiting.filter(|waiting| figures.has_backlog && *waiting > 0).map(whole);
    if let Some(writes) = if_behind(figures.writes_waiting) {
        summary += &text!("ending.waiting", writes);
    } else if let Some(writes) = if_behind(figures.copies.map(|copies| copies.waiting)) {
        summary += &text!("ending.waiting-for-copies", writes);
    }
    summary
}

fn good(failed: u64) -> String {
    match failed {
        0 => text!("ending.good").to_string(),
        _ => text!("ending.nearly-good", failed = whole(failed)),
    }
}

/// Formats `part` of `whole` as a percentage. Never rounds to exactly 0 % or 100 %.
fn share(part: u64, whole: u64) -> String {
    let share = part as f64 / whole.max(1) as f64 * 100.0;
    let shown = match (part, whole - part) {
        (0, _) => 0.0,
        (_, 0) => 100.0,
        _ => share.clamp(0.01, 99.99),
    };
    format!("{} %", decimals(shown, if shown == shown.round() { 0 } else { 2 }))
}
