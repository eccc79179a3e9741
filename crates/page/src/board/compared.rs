//! What a change did: the figures at the same moment of the same traffic, before it and after it.

use crate::design::SwitchPlace;
use crate::number;
use faultline_board::refusal::Fix;
use faultline_session::frame::Figures;
use faultline_texts::text;

/// Operations that must have been asked for before figures say something.
const ASKED_MIN: u64 = 40;

/// A few words above the board.
#[derive(Clone, PartialEq, Debug)]
pub struct Said {
    /// The cluster whose design they are about.
    pub cluster: u8,
    /// The part that they are about, by its key; empty for none.
    pub at: String,
    pub words: String,
    pub tone: Tone,
    /// Edits that help, and a setting that the words name.
    pub fixes: Vec<Fix>,
    pub setting: Option<SwitchPlace>,
}

#[derive(Clone, Copy, PartialEq, Debug)]
pub enum Tone {
    /// Nothing was changed, and nothing is wrong.
    Remark,
    Changed,
    /// The change was not made.
    Refused,
    /// The change was made, and the drawing cannot run.
    Stuck,
    /// The same, but only because a new part has no wire yet.
    Unfinished,
}

impl Said {
    pub fn remark(cluster: u8, words: String) -> Said {
        Said { cluster, at: String::new(), words, tone: Tone::Remark, fixes: Vec::new(), setting: None }
    }

    /// Why something can't be.
    pub fn refusal(cluster: u8, at: &str, words: String) -> Said {
        Said { at: at.to_string(), tone: Tone::Refused, ..Said::remark(cluster, words) }
    }

    /// What was changed, which can be taken back.
    pub fn change(cluster: u8, words: String) -> Said {
        Said { tone: Tone::Changed, ..Said::remark(cluster, words) }
    }

    pub fn is_refusal(&self) -> bool {
        matches!(self.tone, Tone::Refused | Tone::Stuck | Tone::Unfinished)
    }
}

/// The figures when something was changed.
pub struct Before {
    pub cluster: u8,
    what: String,
    /// The design had no users that ran. That it answers is then the whole news.
    was_idle: bool,
    asked: u64,
    p99_ms: f64,
    failed: u64,
    lost: u64,
    usd_per_month: f64,
    standing_usd_per_month: f64,
}

impl Before {
    pub fn new(cluster: u8, what: String, was_idle: bool, figures: &Figures) -> Before {
        Before {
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

    /// Whether there was a run to compare with.
    pub fn has_run(&self) -> bool {
        self.asked >= ASKED_MIN
    }

    /// There will be so many times as many requests by the same moment.
    pub fn expect(&mut self, factor: f64) {
        self.asked = (self.asked as f64 * factor * 0.9) as u64;
    }

    /// What the changed design costs more. What is paid by use differs a little from run to run, whatever was changed: it counts
    /// where it differs by more.
    fn dollars_more(&self, now: &Figures) -> f64 {
        const BY_CHANCE: f64 = 0.05;
        let by_use = self.usd_per_month - self.standing_usd_per_month;
        let more_by_use = now.usd_per_month - now.standing_usd_per_month - by_use;
        let is_by_chance = more_by_use.abs() < BY_CHANCE * by_use;
        now.standing_usd_per_month - self.standing_usd_per_month
            + if is_by_chance { 0.0 } else { more_by_use }
    }

    /// None until the new run has come to the moment of the old one.
    pub fn compared(&self, now: &Figures) -> Option<Said> {
        if now.invoked < self.asked.max(ASKED_MIN) {
            return None;
        }
        let after_ms = p99_ms(now);
        if self.asked < ASKED_MIN {
            let rate = number::per_second(now.goodput_per_second);
            let answers = text!("board.answers", rate, p99 = number::milliseconds(after_ms));
            let words = if self.was_idle { answers } else { format!("{}. {answers}", self.what) };
            return (now.ok > 0).then(|| Said::change(self.cluster, words));
        }
        let mut parts = vec![text!(
            "board.p99",
            before = number::milliseconds(self.p99_ms),
            after = number::milliseconds(after_ms)
        )];
        // What was lost stands first: who mends that may have more requests turned away.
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
            parts.push(text!("board.dollars", is_more = usd > 0.0, usd = usd_more));
        }
        Some(Said::change(self.cluster, format!("{}: {}", self.what, parts.join(", "))))
    }
}

/// Of reads or writes, whichever are slower.
fn p99_ms(figures: &Figures) -> f64 {
    // `max` passes over what is none.
    let p99 = figures.read_latency_ms_p99.max(figures.write_latency_ms_p99);
    // Nothing was answered.
    if p99 > 0.0 { p99 } else { f64::NAN }
}
