//! A candidate's data model, and the order in which they are shown options.

use super::Attempt;
use crate::data_model::{ModelAnswer, ModelReview, STATEMENTS_CHARS_MAX, TABLES_CHARS_MAX, stores_in};
use crate::phase::Phase;
use crate::question::{Choice, ChoiceOption, DeepDive, DiveOption, Question};
use crate::verdict::{Skill, not_reached};
use faultline_jobs::fingerprint;
use faultline_judge::work::{Results, Work};
use faultline_texts::text;

/// A change to the candidate's data model.
#[derive(Clone, Debug, PartialEq)]
pub enum ModelEdit {
    /// Chooses the store with this key.
    Store(String),
    Tables(String),
    /// Replaces the statements of the request with this name.
    Statements(String, String),
}

impl Attempt {
    /// Returns the tables and statements, if the interview asks for them and the drawing has a store for them.
    pub fn data_model(&self) -> Option<&ModelAnswer> {
        self.data_model.as_ref().filter(|_| !stores_in(&self.first_drawing()).is_empty())
    }

    /// Edits the data model, which is possible until the reasons are submitted.
    pub fn edit_model(&mut self, edit: ModelEdit) {
        let is_open = self.phase == Phase::Explain && !self.is_handed_in;
        let Some(answer) = self.data_model.as_mut().filter(|_| is_open) else { return };
        match edit {
            ModelEdit::Store(key) => answer.store = Some(key),
            ModelEdit::Tables(text) => answer.tables = text.chars().take(TABLES_CHARS_MAX).collect(),
            ModelEdit::Statements(name, text) => {
                answer.statements.insert(name, text.chars().take(STATEMENTS_CHARS_MAX).collect());
            }
        }
    }

    /// Rates the data model. `None` if the interview has none.
    pub fn model_skill(&self, question: &Question, results: &Results) -> Result<Option<Skill>, Work> {
        let Some((task, answer)) = question.data_model.as_ref().zip(self.data_model()) else {
            return Ok(None);
        };
        if !self.has_reached(Phase::Explain) {
            return Ok(Some(not_reached(text!("model.title"))));
        }
        ModelReview::of(task, answer, &self.first_drawing()).skill(&question.name, task, results).map(Some)
    }

    /// Whether the options of the choices are still withheld. They would give away what the candidate is writing.
    pub fn withholds_options(&self, question: &Question) -> bool {
        let has_chosen = self.drawn.is_some();
        self.phase == Phase::Model && !question.choices.is_empty() && !self.has_options && !has_chosen
    }

    pub fn show_options(&mut self) {
        self.has_options = true;
    }

    /// Whether the reasons of this phase can still be written.
    pub fn may_explain(&self) -> bool {
        !self.is_handed_in && (self.phase != Phase::Model || !self.has_options)
    }

    /// Returns the options of a choice in the order in which they are shown. In successive attempts each takes every place.
    pub fn options_of<'c>(&self, choice: &'c Choice) -> Vec<&'c ChoiceOption> {
        self.shuffled(&choice.name, &choice.options, |option| &option.name)
    }

    /// Like [`Attempt::options_of`], for the decision of a deep dive.
    pub fn options_in<'d>(&self, dive: &'d DeepDive) -> Vec<&'d DiveOption> {
        let options = dive.decision.as_ref().map_or(&[][..], |decision| &decision.options);
        self.shuffled(&dive.name, options, |option| &option.name)
    }

    fn shuffled<'o, T>(&self, name: &str, options: &'o [T], name_of: fn(&T) -> &String) -> Vec<&'o T> {
        let mut options = Vec::from_iter(options);
        options.sort_by_key(|option| fingerprint(&(&self.question, name, name_of(option))));
        let turn = (self.round as usize).checked_rem(options.len()).unwrap_or(0);
        options.rotate_left(turn);
        options
    }
}
