//! A student's work on generated exercises: which ones were drawn, how they were answered, and which kinds to repeat.

use faultline_engine::random::{mix, name_hash};
use faultline_exercise::{Answers, Exercise, Kind, Level};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

const MINUTE_S: u64 = 60;
/// A missed kind is due again after the first wait. Each right answer that is due leads to the next wait, and the last one ends it.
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
    /// An exercise whose seed is derived from a parent seed and a label. The seed has 32 bits, to keep addresses short.
    pub fn derived(kind: &'static Kind, level: Level, parent: u64, label: &str) -> Draw {
        Draw { kind, level, seed: mix(mix(parent) ^ name_hash(label)) >> 32 }
    }

    pub fn exercise(&self) -> Exercise {
        self.kind.draw(self.level, self.seed)
    }

    /// `KIND/LEVEL/SEED`, as in its address.
    pub fn path(&self) -> String {
        format!("{}/{}/{}", self.kind.name, u8::from(self.level), self.seed)
    }
}

/// A student's answers to one exercise.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Response {
    pub answers: Answers,
    /// The verdict, once the answers are final.
    pub is_right: Option<bool>,
}

/// A student's results so far, by the name of the kind.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PracticeLog(BTreeMap<String, Record>);

/// The results in one kind.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Record {
    pub tried: u32,
    pub right: u32,
    /// The level of the latest exercise.
    pub level: Option<Level>,
    pub repeat: Option<Repeat>,
}

/// When a missed kind comes back.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Repeat {
    /// The level at which it was missed.
    pub level: Level,
    /// In seconds since 1970.
    pub due_s: u64,
    /// The number of repetitions that were answered rightly since the miss.
    pub passed: u32,
}

impl PracticeLog {
    pub fn record(&self, kind: &Kind) -> Record {
        self.0.get(kind.name).cloned().unwrap_or_default()
    }

    /// Notes a result. A right answer counts as a repetition only if that is due, and at least as hard as the miss.
    pub fn note(&mut self, draw: Draw, is_right: bool, now_s: u64) {
        let record = self.0.entry(draw.kind.name.to_string()).or_default();
        record.tried = record.tried.saturating_add(1);
        record.right = record.right.saturating_add(is_right.into());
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

    /// The kinds that are to be repeated, the earliest first.
    pub fn repeats(&self) -> Vec<(&'static Kind, Repeat)> {
        let all = self.0.iter().filter_map(|(name, record)| Some((Kind::find(name)?, record.repeat?)));
        let mut all: Vec<_> = all.collect();
        all.sort_by_key(|(_, repeat)| repeat.due_s);
        all
    }
}
