//! Reports the effect of a design change by comparing metrics before and after it, at the same point in the
//! same traffic.

use crate::design::SwitchId;
use crate::number;
use faultline_board::conversion::Detour;
use faultline_board::refusal::Fix;
use faultline_texts::{separator, text};
use faultline_words::frame::Figures;

/// Minimum number of invoked operations for metrics to be meaningful.
const ASKED_MIN: u64 = 40;

/// A short message shown above a board.
#[derive(Clone, PartialEq, Debug)]
pub struct Toast {
    /// Index of the design that the message is about.
    pub cluster: u8,
    /// Key of the part that the message is about, or empty.
    pub at: String,
    pub words: String,
    pub tone: Tone,
    /// Suggested edits that would fix the problem.
    pub fixes: Vec<Fix>,
    pub setting: Option<SwitchId>,
    /// An edit that would make a rejected wire possible.
    pub detour: Option<Detour>,
}

#[derive(Clone, Copy, PartialEq, Debug)]
pub enum Tone {
    /// An informational message: nothing changed and nothing is wrong.
    Remark,
    Changed,
    /// The edit was rejected.
    Refused,
    /// The edit was applied, but the design cannot run.
    Stuck,
    /// The design cannot run, but only because a new component is not connected yet.
    Unfinished,
}

impl Toast {
    pub fn remark(cluster: u8, words: String) -> Toast {
        Toast {
            cluster,
            at: String::new(),
            words,
            tone: Tone::Remark,
            fixes: Vec::new(),
            setting: None,
            detour: None,
        }
    }

    /// Creates a message that explains why an edit was rejected.
    pub fn refusal(cluster: u8, at: &str, words: String) -> Toast {
        Toast { at: at.to_string(), tone: Tone::Refused, ..Toast::remark(cluster, words) }
    }

    /// Creates a message that describes an undoable change.
    pub fn change(cluster: u8, words: String) -> Toast {
        Toast { tone: Tone::Changed, ..Toast::remark(cluster, words) }
    }

    pub fn is_refusal(&self) -> bool {
        matches!(self.tone, Tone::Refused | Tone::Stuck | Tone::Unfinished)
    }
}

/// A snapshot of a design's metrics at the time of a change.
pub struct Baseline {
    pub cluster: u8,
    what: String,
    /// Whether the design had no traffic before the change. If so, only the new metrics are reported.
    was_idle: bool,
    asked: u64,
    p99_ms: f64,
    failed: u64,
    lost: u64,
    usd_per_month: f64,
    standing_usd_per_month: f64,
}

impl Baseline {
    pub fn new(cluster: u8, what: String, was_idle: bool, figures: &Figures) -> Baseline {
        Baseline {
            cluster,
            what,
            was_idle,
            asked: figures.invoked,
            p99_ms: p99_ms(figures),
            failed: figures.unanswered(),
            lost: figures.lost_acknowledged_writes,
            usd_per_month: figures.usd_per_month,
            standing_usd_per_month: figures.standing_usd_per_month,
        }
    }

    /// Returns whether the earlier run had enough operations to compare with.
    pub fn has_enough_operations(&self) -> bool {
        self.asked >= ASKED_MIN
    }

    /// Scales the expected operation count after the request rate changed by `factor`, less a margin
    /// of a tenth.
    pub fn scale_load(&mut self, factor: f64) {
        self.asked = (self.asked as f64 * factor * 0.9) as u64;
    }

    /// Returns the increase in monthly cost, in USD. Usage-based cost varies slightly between runs, so a
    /// change in it below 5% is ignored.
    fn dollars_more(&self, now: &Figures) -> f64 {
        const BY_CHANCE: f64 = 0.05;
        let by_use = self.usd_per_month - self.standing_usd_per_month;
        let more_by_use = now.usd_per_month - now.standing_usd_per_month - by_use;
        let is_by_chance = more_by_use.abs() < BY_CHANCE * by_use;
        now.standing_usd_per_month - self.standing_usd_per_month
            + if is_by_chance { 0.0 } else { more_by_use }
    }

    /// Returns the before-and-after message, or `None` until the new run has caught up with the old run.
    pub fn compared(&self, now: &Figures) -> Option<Toast> {
        if now.invoked < self.asked.max(ASKED_MIN) {
            return None;
        }
        let after_ms = p99_ms(now);
        if self.asked < ASKED_MIN {
            let rate = number::per_second(now.goodput_per_second);
            let answers = text!("board.answers", rate, p99 = number::milliseconds(after_ms));
            let words = if self.was_idle { answers } else { format!("{}. {answers}", self.what) };
            return (now.ok > 0).then(|| Toast::change(self.cluster, words));
        }
        let mut parts = vec![text!(
            "board.p99",
            before = number::milliseconds(self.p99_ms),
            after = number::milliseconds(after_ms)
        )];
        parts.retain(|_| !after_ms.is_nan());
        // Lost writes come first: a fix for them may reject more requests.
        if now.lost_acknowledged_writes + self.lost > 0 {
            let (before, after) = (number::count(self.lost), number::count(now.lost_acknowledged_writes));
            parts.push(text!("board.lost", before, after));
        }
        let failed = now.unanswered();
        if failed + self.failed > 0 {
            let (before, after) = (number::count(self.failed), number::count(failed));
            parts.push(text!("board.failures", before, after));
        }
        let usd = self.dollars_more(now);
        if usd.abs() >= 1.0 {
            let usd_more = number::dollars(usd.abs());
            // The cost of use is an average over the run so far, so it goes on changing after this message.
            let is_by_use = (usd - (now.standing_usd_per_month - self.standing_usd_per_month)).abs() >= 1.0;
            parts.push(if is_by_use {
                text!("board.dollars-by-use", is_more = usd > 0.0, usd = usd_more)
            } else {
                text!("board.dollars", is_more = usd > 0.0, usd = usd_more)
            });
        }
        Some(Toast::change(self.cluster, format!("{}: {}", self.what, parts.join(separator()))))
    }
}

/// Returns the headline's p99 latency in ms, or NaN if nothing was answered.
fn p99_ms(figures: &Figures) -> f64 {
    figures.answers.p99_ms.unwrap_or(f64::NAN)
}
