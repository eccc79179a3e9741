//! All that a candidate has said and drawn: the [`InterviewState`], their data model, the durations that they have named,
//! and their deep dives. Its JSON is that of the state, with further fields.

use super::brief::Brief;
use super::data_model::{ModelAnswer, ModelReview, STATEMENTS_CHARS_MAX, TABLES_CHARS_MAX, stores_in};
use super::durations::{Durations, with_durations};
use super::question::{Choice, ChoiceOption, Question};
use super::question_file::{DeepDive, DiveOption, QuestionFile};
use super::review::Review;
use super::state::{InterviewState, Phase, REASON_CHARS_MAX, SHARED};
use super::verdict::{Skill, not_reached};
use super::work::{Results, Work};
use faultline_scenario::document::{parse_tree, read};
use faultline_scenario::{Scenario, ScenarioError};
use faultline_search::descent::fingerprint;
use faultline_session::link::LinkError;
use faultline_session::packed::{pack, unpack};
use faultline_texts::text;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Attempt {
    #[serde(flatten)]
    state: InterviewState,
    #[serde(flatten)]
    further: Further,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct Further {
    /// Whether the options of the choices are shown. The API and the tables cannot be changed then.
    #[serde(skip_serializing_if = "is_default")]
    has_options: bool,
    /// The durations named for the first design, and for the one after the twist.
    #[serde(skip_serializing_if = "is_default")]
    numbers: [Named; 2],
    #[serde(skip_serializing_if = "is_default")]
    deep_dives: BTreeMap<String, DiveAnswers>,
    /// The tables and statements. `None` if the interview does not ask for them.
    #[serde(skip_serializing_if = "is_default")]
    data_model: Option<ModelAnswer>,
    /// Whether one right answer is too few for a strong defence. Stored interviews keep the rule that they began with.
    #[serde(skip_serializing_if = "is_default")]
    needs_two_answers: bool,
}

/// The name under which the repair of the first design is stored among the deep dives. No dive can have it.
const REPAIR: &str = "_repair";

/// A change to the candidate's data model.
#[derive(Clone, Debug, PartialEq)]
pub enum ModelEdit {
    /// Chooses the store with this key.
    Store(String),
    Tables(String),
    /// Replaces the statements of the request with this name.
    Statements(String, String),
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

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

impl From<InterviewState> for Attempt {
    fn from(state: InterviewState) -> Attempt {
        Attempt { state, further: Further::default() }
    }
}

impl std::ops::Deref for Attempt {
    type Target = InterviewState;

    fn deref(&self) -> &InterviewState {
        &self.state
    }
}

impl std::ops::DerefMut for Attempt {
    fn deref_mut(&mut self) -> &mut InterviewState {
        &mut self.state
    }
}

impl Attempt {
    pub fn begin(file: &QuestionFile, is_mock: bool, round: u32) -> Attempt {
        let data_model = file
            .data_model
            .as_ref()
            .map(|task| ModelAnswer { tables: task.starter(), ..ModelAnswer::default() });
        let further = Further { data_model, needs_two_answers: true, ..Further::default() };
        Attempt { state: InterviewState::new(file, is_mock, round), further }
    }

    /// Returns the timed phases, each with its planned minutes.
    pub fn planned(&self, question: &Question) -> [(Phase, u32); 6] {
        const WITH_DATA_MODEL: [u32; 6] = [5, 3, 11, 9, 12, 5];
        let mut planned = Phase::planned(question);
        if self.further.data_model.is_some() {
            planned.iter_mut().zip(WITH_DATA_MODEL).for_each(|((_, minutes), own)| *minutes = own);
        }
        planned
    }

    pub(crate) fn needs_two_answers(&self) -> bool {
        self.further.needs_two_answers
    }

    /// Returns the tables and statements, if the interview asks for them and the drawing has a store for them.
    pub fn data_model(&self) -> Option<&ModelAnswer> {
        self.further.data_model.as_ref().filter(|_| !stores_in(&self.first_drawing()).is_empty())
    }

    /// Edits the data model, which is possible until the reasons are submitted.
    pub fn edit_model(&mut self, edit: ModelEdit) {
        let is_open = self.phase == Phase::Explain && !self.is_handed_in;
        let Some(answer) = self.further.data_model.as_mut().filter(|_| is_open) else { return };
        match edit {
            ModelEdit::Store(key) => answer.store = Some(key),
            ModelEdit::Tables(text) => answer.tables = text.chars().take(TABLES_CHARS_MAX).collect(),
            ModelEdit::Statements(name, text) => {
                answer.statements.insert(name, text.chars().take(STATEMENTS_CHARS_MAX).collect());
            }
        }
    }

    /// Rates the data model. `None` if the interview has none.
    pub fn model_skill(&self, file: &QuestionFile, results: &Results) -> Result<Option<Skill>, Work> {
        let Some((task, answer)) = file.data_model.as_ref().zip(self.data_model()) else { return Ok(None) };
        if !self.has_reached(Phase::Explain) {
            return Ok(Some(not_reached(text!("model.title"))));
        }
        ModelReview::of(task, answer, &self.first_drawing()).skill(&file.name, task, results).map(Some)
    }

    /// Whether the candidate can still go to the board to repair the first design, which ends with the first deep dive.
    pub fn may_repair(&self) -> bool {
        self.phase == Phase::Defend && self.further.deep_dives.keys().all(|name| name == REPAIR)
    }

    /// Opens the board to repair the first design.
    pub fn repair(&mut self) {
        if self.may_repair() {
            self.further.deep_dives.entry(REPAIR.to_string()).or_default();
            self.dive(REPAIR, DiveMove::Change);
        }
    }

    /// Returns the first design as it was repaired during the defence.
    pub fn repaired(&self) -> Option<&Value> {
        self.further.deep_dives.get(REPAIR)?.changed.as_ref()
    }

    /// Whether the options of the choices are still withheld. They would give away what the candidate is writing.
    pub fn withholds_options(&self, question: &Question) -> bool {
        let has_chosen = self.drawn.is_some();
        self.phase == Phase::Model && !question.choices.is_empty() && !self.further.has_options && !has_chosen
    }

    pub fn show_options(&mut self) {
        self.further.has_options = true;
    }

    /// Whether the reasons of this phase can still be written.
    pub fn may_explain(&self) -> bool {
        !self.is_handed_in && (self.phase != Phase::Model || !self.further.has_options)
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

    /// Returns the durations that were named for the first design, or for the one after the twist.
    pub fn named(&self, is_after_twist: bool) -> &Named {
        &self.further.numbers[usize::from(is_after_twist)]
    }

    fn open_numbers(&mut self) -> Option<&mut Named> {
        let place = [Phase::Defend, Phase::Verdict].iter().position(|phase| *phase == self.phase)?;
        Some(&mut self.further.numbers[place]).filter(|named| !named.is_closed)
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
        self.further.deep_dives.get(&dive.name)
    }

    /// Returns the design that a deep dive begins with. It has the changes of those before.
    pub fn drawing_for(&self, file: &QuestionFile, dive: &DeepDive) -> Value {
        let earlier = file.deep_dives.iter().take_while(|other| other.name != dive.name);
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
        match (step, self.further.deep_dives.get_mut(name)) {
            (DiveMove::Mark(point), Some(own)) => own.marks = &own.marks ^ &BTreeSet::from([point]),
            _ if !is_open => {}
            (DiveMove::Answer(words), None) => {
                let answers = DiveAnswers { answer: limited(words), ..DiveAnswers::default() };
                self.further.deep_dives.insert(name.to_string(), answers);
            }
            (_, None) => {}
            (_, Some(own)) if own.follow_up.is_some() => {}
            (DiveMove::Answer(words), Some(own)) => own.follow_up = Some(limited(words)),
            (DiveMove::Decide(option), Some(own)) => own.decided = own.decided.take().or(Some(option)),
            (DiveMove::Accept, Some(own)) => own.has_accepted = true,
            (DiveMove::Change, Some(own)) => {
                own.is_changing = !own.has_accepted;
                self.state.forget_traffic();
            }
        }
    }

    /// Returns the deep dive for which the candidate is at the board.
    pub fn changing<'f>(&self, file: &'f QuestionFile) -> Option<&'f DeepDive> {
        let is_changing = |dive: &&DeepDive| self.answers_to(dive).is_some_and(|own| own.is_changing);
        file.deep_dives.iter().find(is_changing).filter(|_| self.phase == Phase::Defend)
    }

    pub fn is_at_board(&self) -> bool {
        let is_changing = self.further.deep_dives.values().any(|own| own.is_changing);
        self.phase.is_at_board() || self.phase == Phase::Defend && is_changing
    }

    fn case_on_board<'f>(&self, file: &'f QuestionFile) -> Option<Brief<'f>> {
        Some(self.changing(file)?.case.as_ref()?.brief(file))
    }

    /// Returns what the design on the board will be judged by.
    pub fn brief<'f>(&self, file: &'f QuestionFile) -> Brief<'f> {
        self.case_on_board(file).unwrap_or_else(|| Brief::new(file, self.twist(file)))
    }

    /// Returns the design editor's scenario. In a deep dive it has the traffic and the faults of the case.
    pub fn on_board(&self, file: &QuestionFile) -> Result<Scenario, ScenarioError> {
        self.board_for(&self.case_on_board(file).unwrap_or_else(|| self.told(file)))
    }

    pub fn keep_board(&mut self, scenario: Value) {
        if self.is_at_board() {
            self.set_board(scenario);
        }
    }

    pub fn choose(&mut self, choice: &str, option: &str) {
        if self.is_at_board() { self.set_option(choice, option) } else { self.state.choose(choice, option) }
    }

    /// Submits the design that was changed in a deep dive, or else advances to the next phase.
    pub fn go_on(&mut self) {
        let drawing = self.last_drawing();
        match self.further.deep_dives.values_mut().find(|own| own.is_changing) {
            Some(own) if self.state.phase == Phase::Defend => {
                (own.is_changing, own.changed) = (false, Some(drawing));
                self.state.forget_traffic();
            }
            _ => self.state.go_on(),
        }
    }

    /// Whether this phase has taken longer than planned.
    pub fn runs_over(&self, question: &Question) -> bool {
        self.exceeds(self.planned(question))
    }

    pub fn to_json(&self) -> String {
        serde_json::to_string(self).expect("it has text keys only")
    }

    pub fn from_json(json: &str) -> Result<Attempt, LinkError> {
        let tree = parse_tree(json).map_err(|error| LinkError::NotAWalk(error.to_string()))?;
        let both = read(&tree).and_then(|state| Ok(Attempt { state, further: read(&tree)? }));
        both.map_err(|error| LinkError::NotAWalk(error.to_string()))
    }

    /// Returns the URL fragment, including `#`, that opens this interview.
    pub fn address(&self) -> Result<String, LinkError> {
        Ok(format!("#/interview/{}/{SHARED}/{}", self.question, pack(&self.to_json())?))
    }

    /// Decodes an interview from the last path segment of its URL.
    pub fn decode(link: &str) -> Result<Attempt, LinkError> {
        Attempt::from_json(&unpack(link)?.json)
    }
}
