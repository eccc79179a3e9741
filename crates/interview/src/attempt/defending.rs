//! A candidate's defence of their design: the durations that they name, its repair, and the deep dives.

use super::{Attempt, REASON_CHARS_MAX};
use crate::brief::Brief;
use crate::durations::{Durations, with_durations};
use crate::phase::Phase;
use crate::question::{DeepDive, Question};
use crate::review::Review;
use faultline_judge::work::{Results, Work};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeSet;

/// The name under which the repair of the first design is stored among the deep dives. No dive can have it.
const REPAIR: &str = "_repair";

/// The durations that a candidate has named for one design.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Named {
    pub durations: Durations,
    /// Whether the interview has moved on, so that they are final.
    pub is_closed: bool,
}

/// What a candidate has done in one deep dive.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct DiveAnswers {
    pub answer: String,
    /// Whether they are at the board to change their design, and what they have submitted there last.
    pub is_changing: bool,
    pub changed: Option<Value>,
    /// Whether they accept that their design does not cope.
    pub has_accepted: bool,
    /// The answer to the question that follows the case.
    pub follow_up: Option<String>,
    /// The name of the option that they chose in the dive's decision.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub decided: Option<String>,
    /// The points that they say they have made. They are counted through all levels, from 0.
    pub marks: BTreeSet<u8>,
}

/// A step that a candidate takes in a deep dive.
#[derive(Clone, Debug, PartialEq)]
pub enum DiveMove {
    /// Answers the open question: first the dive's own, and then the one after its case.
    Answer(String),
    Change,
    Accept,
    /// Chooses the option with this name in the dive's decision.
    Decide(String),
    Mark(u8),
}

impl Attempt {
    /// Whether the candidate can still go to the board to repair the first design, which ends with the first deep dive.
    pub fn may_repair(&self) -> bool {
        self.phase == Phase::Defend && self.deep_dives.keys().all(|name| name == REPAIR)
    }

    /// Opens the board to repair the first design.
    pub fn repair(&mut self) {
        if self.may_repair() {
            self.deep_dives.entry(REPAIR.to_string()).or_default();
            self.dive(REPAIR, DiveMove::Change);
        }
    }

    /// Returns the first design as it was repaired during the defence.
    pub fn repaired(&self) -> Option<&Value> {
        self.deep_dives.get(REPAIR)?.changed.as_ref()
    }

    /// Returns the durations that were named for the first design, or for the one after the twist.
    pub fn named(&self, is_after_twist: bool) -> &Named {
        &self.numbers[usize::from(is_after_twist)]
    }

    fn open_numbers(&mut self) -> Option<&mut Named> {
        let place = [Phase::Defend, Phase::Verdict].iter().position(|phase| *phase == self.phase)?;
        Some(&mut self.numbers[place]).filter(|named| !named.is_closed)
    }

    /// Names durations for the design that was submitted last. They replace those named before.
    pub fn name(&mut self, durations: Durations) {
        if let Some(named) = self.open_numbers() {
            named.durations = durations;
        }
    }

    /// Ends the question for durations. The first design keeps them for the rest of the interview.
    pub fn close_numbers(&mut self) {
        let Some(named) = self.open_numbers() else { return };
        named.is_closed = true;
        let durations = named.durations.clone();
        if self.phase == Phase::Defend && !durations.is_empty() {
            self.redrawn = Some(with_durations(&self.last_drawing(), &durations));
            for place in ["/clusters/0/design", "/draft/clusters/0/design"] {
                if let Some(design) = self.board.as_mut().and_then(|board| board.pointer_mut(place)) {
                    *design = with_durations(design, &durations);
                }
            }
        }
    }

    /// Grades the first design or the one after the twist, with the named durations and with fixes for its misses.
    pub fn review(
        &self,
        question: &Question,
        is_after_twist: bool,
        results: &Results,
    ) -> Result<Review, Work> {
        let (brief, drawing) = self.submitted(question, is_after_twist);
        Review::of(&brief, &drawing, &self.named(is_after_twist).durations, results)?
            .with_fixes(&brief, &drawing, results)
    }

    /// Returns the first design or the one after the twist, and what it is judged by.
    pub fn submitted<'q>(&self, question: &'q Question, is_after_twist: bool) -> (Brief<'q>, Value) {
        if is_after_twist {
            (Brief::new(question, self.twist(question)), self.last_drawing())
        } else {
            (Brief::new(question, None), self.first_drawing())
        }
    }

    pub fn answers_to(&self, dive: &DeepDive) -> Option<&DiveAnswers> {
        self.deep_dives.get(&dive.name)
    }

    /// Returns the design that a deep dive begins with. It has the changes of those before.
    pub fn drawing_for(&self, question: &Question, dive: &DeepDive) -> Value {
        let earlier = question.deep_dives.iter().take_while(|other| other.name != dive.name);
        let changed = earlier.filter_map(|other| self.answers_to(other)?.changed.clone()).last();
        changed.or(self.repaired().cloned()).unwrap_or_else(|| self.with_named())
    }

    /// Returns the first design with the durations that were named for it.
    pub fn with_named(&self) -> Value {
        with_durations(&self.first_drawing(), &self.named(false).durations)
    }

    /// Takes a step in a deep dive. An answer cannot be changed. Marks can, also after the verdict.
    pub fn dive(&mut self, name: &str, step: DiveMove) {
        let is_open = self.phase == Phase::Defend;
        let limited = |words: String| words.trim().chars().take(REASON_CHARS_MAX).collect();
        match (step, self.deep_dives.get_mut(name)) {
            (DiveMove::Mark(point), Some(own)) => own.marks = &own.marks ^ &BTreeSet::from([point]),
            _ if !is_open => {}
            (DiveMove::Answer(words), None) => {
                let answers = DiveAnswers { answer: limited(words), ..DiveAnswers::default() };
                self.deep_dives.insert(name.to_string(), answers);
            }
            (_, None) => {}
            (_, Some(own)) if own.follow_up.is_some() => {}
            (DiveMove::Answer(words), Some(own)) => own.follow_up = Some(limited(words)),
            (DiveMove::Decide(option), Some(own)) => own.decided = own.decided.take().or(Some(option)),
            (DiveMove::Accept, Some(own)) => own.has_accepted = true,
            (DiveMove::Change, Some(own)) => {
                own.is_changing = !own.has_accepted;
                self.forget_traffic();
            }
        }
    }

    /// Returns the deep dive for which the candidate is at the board.
    pub fn changing<'f>(&self, question: &'f Question) -> Option<&'f DeepDive> {
        let is_changing = |dive: &&DeepDive| self.answers_to(dive).is_some_and(|own| own.is_changing);
        question.deep_dives.iter().find(is_changing).filter(|_| self.phase == Phase::Defend)
    }

    pub fn is_at_board(&self) -> bool {
        let is_changing = self.deep_dives.values().any(|own| own.is_changing);
        self.phase.is_at_board() || self.phase == Phase::Defend && is_changing
    }

    pub(super) fn case_on_board<'f>(&self, question: &'f Question) -> Option<Brief<'f>> {
        Some(self.changing(question)?.case.as_ref()?.brief(question))
    }

    /// Returns what the design on the board will be judged by.
    pub fn brief<'f>(&self, question: &'f Question) -> Brief<'f> {
        self.case_on_board(question).unwrap_or_else(|| Brief::new(question, self.twist(question)))
    }
}
