//! A student's practice history for generated exercises, with spaced repetition of the kinds that were
//! answered wrongly.

use faultline_engine::random::{mix, name_hash};
use faultline_exercise::{Answers, Exercise, Kind, Level};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

const MINUTE_S: u64 = 60;
/// Spaced-repetition intervals in seconds. A wrong answer schedules a review after the first interval. Each
/// passed review schedules the next interval, until none is left.
const REPEAT_AFTER_S: [u64; 2] = [10 * MINUTE_S, 12 * 60 * MINUTE_S];

/// Identifies one exercise.
#[derive(Clone, Copy, Debug)]
pub struct Draw {
    pub kind: &'static Kind,
    pub level: Level,
    pub seed: u64,
}

impl PartialEq for Draw {
    fn eq(&self, other: &Draw) -> bool {
        (self.kind.name, self.level, self.seed) == (other.kind.name, other.level, other.seed)
    }
}

impl Draw {
    /// Selects an exercise whose seed derives from a parent seed and a label. The seed has 32 bits, to keep
    /// URLs short.
    pub fn derived(kind: &'static Kind, level: Level, parent: u64, label: &str) -> Draw {
        Draw { kind, level, seed: mix(mix(parent) ^ name_hash(label)) >> 32 }
    }

    pub fn exercise(&self) -> Exercise {
        self.kind.draw(self.level, self.seed)
    }

    /// Returns the exercise's URL path, `KIND/LEVEL/SEED`.
    pub fn path(&self) -> String {
        format!("{}/{}/{}", self.kind.name, u8::from(self.level), self.seed)
    }
}

/// A student's answers to one exercise.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Response {
    pub answers: Answers,
    /// Whether the answers are correct. `None` until they are final.
    pub is_right: Option<bool>,
}

/// A student's practice results, keyed by exercise kind.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PracticeLog(BTreeMap<String, Record>);

/// A student's results for one kind of exercise.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Record {
    /// The numbers of exercises that were tried and right. In storage, those in `tallies` are not included.
    pub tried: u32,
    pub right: u32,
    /// The same numbers for each browser, by its random name, so that merging two browsers counts each exercise once.
    tallies: BTreeMap<String, Tally>,
    /// The level of the latest exercise.
    pub level: Option<Level>,
    pub repeat: Option<Repeat>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct Tally {
    tried: u32,
    right: u32,
}

/// A scheduled repetition of an exercise kind that the student got wrong.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Repeat {
    /// The difficulty level of the wrongly answered exercise.
    pub level: Level,
    /// The time at which the repetition is due, in seconds since the Unix epoch.
    pub due_s: u64,
    /// The number of repetitions answered correctly since the wrong answer.
    pub passed: u32,
}

impl PracticeLog {
    pub fn record(&self, kind: &Kind) -> Record {
        let mut record = self.0.get(kind.family()).cloned().unwrap_or_default();
        for tally in std::mem::take(&mut record.tallies).into_values() {
            record.tried = record.tried.saturating_add(tally.tried);
            record.right = record.right.saturating_add(tally.right);
        }
        record
    }

    /// Records a result. A correct answer counts as a repetition only if one is due, and the exercise is at
    /// least as hard as the one that was missed.
    pub fn note(&mut self, browser: &str, draw: Draw, is_right: bool, now_s: u64) {
        let record = self.0.entry(draw.kind.family().to_string()).or_default();
        let tally = record.tallies.entry(browser.to_string()).or_default();
        tally.tried = tally.tried.saturating_add(1);
        tally.right = tally.right.saturating_add(is_right.into());
        record.level = Some(draw.level);
        let after = |level: Level, passed: u32| {
            let wait_s = REPEAT_AFTER_S.get(passed as usize)?;
            Some(Repeat { level, due_s: now_s.saturating_add(*wait_s), passed })
        };
        record.repeat = match record.repeat {
            _ if !is_right => after(draw.level, 0),
            Some(repeat) if repeat.due_s <= now_s && repeat.level <= draw.level => {
                after(repeat.level, repeat.passed.saturating_add(1))
            }
            repeat => repeat,
        };
    }

    /// Returns the exercise kinds that are scheduled for repetition, earliest first.
    pub fn repeats(&self) -> Vec<(&'static Kind, Repeat)> {
        let all = self.0.iter().filter_map(|(name, record)| {
            Some((Kind::current().find(|kind| kind.family() == name)?, record.repeat?))
        });
        let mut all: Vec<_> = all.collect();
        all.sort_by_key(|(_, repeat)| repeat.due_s);
        all
    }
}
