//! An attempt at an interview: everything that one candidate has said and drawn. With the question's file it
//! determines the whole interview, and it fits into a link.
//!
//! An interview only moves forward. Submitted answers cannot be changed, so none is corrected after it was
//! graded.

mod defending;
mod modelling;

pub use defending::{DiveAnswers, DiveMove, Named};
pub use modelling::ModelEdit;

use super::brief::{Brief, design_of, drawing_in, has_part, with_option};
use super::data_model::{ModelAnswer, ModelTask};
use super::phase::Phase;
use super::question::{Choice, Decision, Question, Twist, first_edition};
use super::topic_matcher::{TYPED_CHARS_MAX, TopicMatcher};
use faultline_judge::rules::merged;
use faultline_scenario::document::{parse_tree, read};
use faultline_scenario::draft::as_on_board;
use faultline_scenario::parse::from_tree;
use faultline_scenario::{Scenario, ScenarioError};
use faultline_session::link::LinkError;
use faultline_session::packed::{pack, unpack};
use faultline_sweep::path::tree_of;
use faultline_texts::text;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// The length of an interview in seconds. `SHRUG_SECONDS` is the time penalty for an irrelevant question.
pub const SECONDS: u32 = 45 * 60;
pub const SHRUG_SECONDS: u32 = 60;
/// Maximum number of the candidate's questions that are stored. Beyond it, the oldest that revealed nothing
/// new is dropped.
const EXCHANGES_MAX: usize = 80;
pub const REASON_CHARS_MAX: usize = 1_000;

/// A question that the candidate typed, and the topics that it matched.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Exchange {
    pub typed: String,
    pub topics: Vec<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Attempt {
    pub question: String,
    /// The edition of the question with which the interview began. `None` means the first. See
    /// [`Attempt::edition`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub edition: Option<u32>,
    /// Whether the interview includes [`Phase::Model`].
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_model: bool,
    /// Whether this is a mock interview, which shows no feedback before the verdict and ends when time is up.
    pub is_mock: bool,
    /// The number of earlier interviews on this question, which selects the late change of requirements.
    pub round: u32,
    pub phase: Phase,
    /// Whether the current phase's estimates or reasons have been submitted.
    pub is_handed_in: bool,
    /// The phase in which time ran out, if it did.
    pub cut_off_in: Option<Phase>,
    /// The seconds spent in each timed phase.
    pub seconds: [u32; 6],
    pub exchanges: Vec<Exchange>,
    /// Whether the candidate opened the help list of suggested questions.
    pub had_help: bool,
    pub estimates: BTreeMap<String, f64>,
    /// The candidate's design before the interviewer changed the requirements. `redrawn` is the design
    /// afterwards.
    pub drawn: Option<Value>,
    pub redrawn: Option<Value>,
    /// The design editor's whole scenario, including unfinished edits and any further designs. It is not
    /// graded.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub board: Option<Value>,
    /// The candidate's written reasons, keyed by decision. `ticks` has the model answer's key points that
    /// they say they covered.
    pub reasons: BTreeMap<String, String>,
    pub ticks: BTreeMap<String, BTreeSet<u8>>,
    /// The options that the candidate chose in each follow-up question, keyed by that question.
    pub predictions: BTreeMap<String, Vec<u8>>,
    /// Whether the options of the choices are shown. The API and the tables cannot be changed then.
    #[serde(skip_serializing_if = "is_default")]
    pub has_options: bool,
    /// The durations named for the first design, and for the one after the twist.
    #[serde(skip_serializing_if = "is_default")]
    pub numbers: [Named; 2],
    #[serde(skip_serializing_if = "is_default")]
    pub deep_dives: BTreeMap<String, DiveAnswers>,
    /// The tables and statements. `None` if the interview does not ask for them.
    #[serde(skip_serializing_if = "is_default")]
    pub data_model: Option<ModelAnswer>,
    /// Whether one right answer is too few for a strong defence. Stored interviews keep the rule that they began with.
    #[serde(skip_serializing_if = "is_default")]
    pub needs_two_answers: bool,
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

impl Attempt {
    pub fn begin(question: &Question, is_mock: bool, round: u32) -> Attempt {
        let starter = |task: &ModelTask| ModelAnswer { tables: task.starter(), ..ModelAnswer::default() };
        Attempt {
            question: question.name.clone(),
            edition: Some(question.edition),
            has_model: question.has_model(),
            is_mock,
            round,
            data_model: question.data_model.as_ref().map(starter),
            needs_two_answers: true,
            ..Attempt::default()
        }
    }

    /// Returns the timed phases, each with its planned minutes.
    pub fn planned(&self, question: &Question) -> [(Phase, u32); 6] {
        let minutes = match (&self.data_model, question.is_architecture_first()) {
            (Some(_), _) => [5, 3, 11, 9, 12, 5],
            (None, true) => [5, 4, 12, 4, 14, 6],
            (None, false) => return Phase::TIMED,
        };
        std::array::from_fn(|slot| (Phase::TIMED[slot].0, minutes[slot]))
    }

    /// Returns the question edition that this interview uses, even if newer editions exist.
    pub fn edition(&self) -> u32 {
        self.edition.unwrap_or_else(first_edition)
    }

    /// Returns the interview's phases before the verdict, in order.
    pub fn phases(&self) -> Vec<Phase> {
        let mut phases = Phase::TIMED.map(|(phase, _)| phase).to_vec();
        if self.has_model {
            phases.insert(Phase::Model.slot(), Phase::Model);
        }
        phases
    }

    /// Returns whether the candidate may still ask questions, which ends when the first design is submitted.
    pub fn may_ask(&self) -> bool {
        self.phase <= Phase::Draw
    }

    pub fn ask(&mut self, hearing: &TopicMatcher, typed: &str) {
        let typed: String = typed.trim().chars().take(TYPED_CHARS_MAX).collect();
        if typed.is_empty() || !self.may_ask() {
            return;
        }
        let heard = hearing.hear(&typed);
        if self.exchanges.len() >= EXCHANGES_MAX {
            let mut known = BTreeSet::new();
            let tells_nothing = |old: &Exchange| {
                old.topics.iter().filter(|topic| known.insert((*topic).clone())).count() == 0
            };
            self.exchanges.remove(self.exchanges.iter().position(tells_nothing).unwrap_or(0));
        }
        self.exchanges
            .push(Exchange { typed, topics: heard.iter().map(|topic| topic.name.clone()).collect() });
        if heard.iter().any(|topic| topic.useless) {
            self.spend(SHRUG_SECONDS);
        }
    }

    pub fn has_asked(&self, topic: &str) -> bool {
        self.exchanges.iter().any(|exchange| exchange.topics.iter().any(|heard| heard == topic))
    }

    /// Whether the candidate has asked for a requirement.
    pub fn has_asked_for(&self, question: &Question, requirement: &str) -> bool {
        question
            .topics
            .iter()
            .any(|topic| topic.tells.iter().any(|told| told == requirement) && self.has_asked(&topic.name))
    }

    /// Returns whether a requirement was revealed to the candidate, by an answer or by the late change of
    /// requirements.
    pub fn knows(&self, question: &Question, requirement: &str) -> bool {
        let is_in = |twist: &Twist| {
            twist.set.contains_key(requirement) || twist.add.iter().any(|new| new.name == requirement)
        };
        self.has_asked_for(question, requirement) || self.twist(question).is_some_and(is_in)
    }

    pub fn has_reached(&self, phase: Phase) -> bool {
        self.cut_off_in.unwrap_or(self.phase) >= phase
    }

    /// Returns the interview's late change of requirements, or `None` before the interviewer has introduced
    /// it.
    pub fn twist<'a>(&self, question: &'a Question) -> Option<&'a Twist> {
        question
            .twists
            .get((self.round as usize).checked_rem(question.twists.len())?)
            .filter(|_| self.has_reached(Phase::React))
    }

    /// Returns the requirements as the candidate currently knows them.
    pub fn told<'a>(&self, question: &'a Question) -> Brief<'a> {
        Brief::new(question, self.twist(question)).as_told(|name| self.knows(question, name))
    }

    pub fn estimate(&mut self, name: &str, number: Option<f64>) {
        if self.is_open(Phase::Estimate) {
            self.estimates.remove(name);
            self.estimates.extend(number.map(|number| (name.to_string(), number)));
        }
    }

    pub fn draw(&mut self, drawing: Value) {
        if self.phase == Phase::Model || self.phase.is_at_board() {
            self.set_drawing(drawing);
        }
    }

    fn set_drawing(&mut self, drawing: Value) {
        *(if self.phase <= Phase::Draw { &mut self.drawn } else { &mut self.redrawn }) = Some(drawing);
    }

    /// Selects an option for an API or data-model choice. Allowed in the data-model phase and while drawing.
    pub fn choose(&mut self, choice: &str, option: &str) {
        if self.is_open(Phase::Model) || self.is_at_board() {
            self.set_drawing(with_option(&self.last_drawing(), choice, option));
            self.forget_traffic();
        }
    }

    /// Returns the name of the currently selected option for a choice.
    pub fn option(&self, choice: &Choice) -> Option<&str> {
        self.redrawn.as_ref().or(self.drawn.as_ref())?["choices"][&choice.name].as_str()
    }

    /// Drops the workload from the design editor's scenario, so that it is rebuilt from the question.
    fn forget_traffic(&mut self) {
        for place in ["", "/draft"] {
            if let Some(Value::Object(fields)) =
                self.board.as_mut().and_then(|board| board.pointer_mut(place))
            {
                fields.remove("workload");
            }
        }
    }

    /// Saves the design editor's scenario (JSON). Its first runnable design becomes the candidate's answer.
    pub fn keep_board(&mut self, scenario: Value) {
        let Some(drawing) = drawing_in(&scenario).filter(|_| self.is_at_board()) else { return };
        let drawing = self.with_choices(&drawing);
        if drawing != self.last_drawing() {
            self.set_drawing(drawing);
        }
        self.board = Some(scenario);
    }

    fn with_choices(&self, drawing: &Value) -> Value {
        merged(drawing, &json!({"choices": self.last_drawing()["choices"]}))
    }

    /// Returns the scenario with which the design editor starts, before anything is drawn.
    pub fn empty_board(&self, question: &Question) -> Result<Scenario, ScenarioError> {
        self.told(question).board(&self.with_choices(&Attempt::default().first_drawing()))
    }

    /// Rebuilds the design editor's scenario under the currently known requirements. A design that changed
    /// requirements or an edited question have made invalid stays in the editor as a draft. In a deep dive, the
    /// scenario has the traffic and the faults of the case.
    pub fn on_board(&self, question: &Question) -> Result<Scenario, ScenarioError> {
        let brief = self.case_on_board(question).unwrap_or_else(|| self.told(question));
        let drawing = self.last_drawing();
        let first = brief.board(&drawing).or_else(|_| self.empty_board(brief.question))?;
        let world = tree_of(&first);
        let alone = || json!({"clusters": [{"design": design_of(&drawing)}]});
        let left = self.board.clone().unwrap_or_else(alone);
        let mut drawn = in_world(&as_on_board(&left), &world);
        for design in
            drawn["clusters"].as_array_mut().into_iter().flatten().filter_map(|own| own.get_mut("design"))
        {
            *design = brief.with_users_online(design.take());
        }
        let runs = |scenario: &Value| from_tree(scenario, None);
        runs(&drawn).or_else(|_| {
            // A draft needs a run with as many designs.
            let others = left["clusters"].as_array().into_iter().flatten().skip(1);
            let emptied =
                others.map(|other| json!({"design": {"name": other["design"]["name"], "parts": {}}}));
            let clusters: Value = [world["clusters"][0].clone()].into_iter().chain(emptied).collect();
            let running = runs(&in_world(&left, &world));
            running.or_else(|_| runs(&in_world(&json!({"clusters": clusters}), &world)))?.with_draft(&drawn)
        })
    }

    /// Returns the design from before the requirements changed, or an empty design if nothing was drawn.
    pub fn first_drawing(&self) -> Value {
        self.drawn.clone().unwrap_or_else(|| json!({"name": text!("board.mine"), "parts": {}}))
    }

    pub fn last_drawing(&self) -> Value {
        self.redrawn.clone().unwrap_or_else(|| self.first_drawing())
    }

    /// Returns the question's decisions that apply to the candidate's design.
    pub fn decisions<'a>(&self, question: &'a Question) -> Vec<&'a Decision> {
        let drawing = self.first_drawing();
        question
            .decisions
            .iter()
            .filter(|decision| decision.only_with.as_ref().is_none_or(|kind| has_part(&drawing, kind)))
            .collect()
    }

    /// Returns the decisions that the candidate must justify in the current phase.
    pub fn decisions_now<'a>(&self, question: &'a Question) -> Vec<&'a Decision> {
        let mut decisions = self.decisions(question);
        decisions.retain(|decision| decision.before_drawing == (self.phase == Phase::Model));
        decisions
    }

    pub fn explain(&mut self, decision: &str, words: &str) {
        if self.is_open(Phase::Model) || self.is_open(Phase::Explain) {
            self.reasons.insert(decision.to_string(), words.chars().take(REASON_CHARS_MAX).collect());
        }
    }

    /// Records the candidate's answer about an [alternative](super::alternatives). Only the first answer
    /// counts.
    pub fn justify(&mut self, alternative: &str, words: &str) {
        if self.phase == Phase::Defend {
            self.reasons
                .entry(alternative.to_string())
                .or_insert_with(|| words.chars().take(REASON_CHARS_MAX).collect());
        }
    }

    /// Returns the candidate's written reason for a decision, if there is one.
    pub fn reason(&self, decision: &str) -> Option<&str> {
        self.reasons.get(decision).map(|words| words.trim()).filter(|words| !words.is_empty())
    }

    /// Toggles the candidate's claim to have covered one key point of a decision's model answer.
    pub fn tick(&mut self, decision: &str, point: u8) {
        let ticks = self.ticks.entry(decision.to_string()).or_default();
        if !ticks.remove(&point) {
            ticks.insert(point);
        }
    }

    pub fn has_ticked(&self, decision: &str, point: u8) -> bool {
        self.ticks.get(decision).is_some_and(|ticks| ticks.contains(&point))
    }

    /// Records the predictions for a follow-up question. Only the first attempt counts.
    pub fn predict(&mut self, follow_up: &str, options: Vec<u8>) {
        if self.phase == Phase::Defend {
            self.predictions.entry(follow_up.to_string()).or_insert(options);
        }
    }

    fn is_open(&self, phase: Phase) -> bool {
        self.phase == phase && !self.is_handed_in
    }

    /// Advances to the next phase. In practice mode, the estimate, data-model and explanation phases first
    /// pause to show feedback. At the board of a deep dive, it submits the changed design instead.
    pub fn go_on(&mut self) {
        // A twist may bring other requests.
        self.forget_traffic();
        let drawing = self.last_drawing();
        if self.phase == Phase::Defend
            && let Some(own) = self.deep_dives.values_mut().find(|own| own.is_changing)
        {
            (own.is_changing, own.changed) = (false, Some(drawing));
            return;
        }
        let compared = [Phase::Estimate, Phase::Model, Phase::Explain];
        self.is_handed_in = !self.is_mock && compared.into_iter().any(|phase| self.is_open(phase));
        if !self.is_handed_in {
            self.phase = self.phases().into_iter().find(|next| *next > self.phase).unwrap_or(Phase::Verdict);
        }
    }

    pub fn spend(&mut self, seconds: u32) {
        let left = if self.is_mock { SECONDS.saturating_sub(self.spent()) } else { u32::MAX };
        let Some(spent) = self.seconds.get_mut(self.phase.slot()) else { return };
        *spent = spent.saturating_add(seconds.min(left));
        if self.is_mock && seconds >= left {
            (self.cut_off_in, self.phase) = (Some(self.phase), Phase::Verdict);
        }
    }

    pub fn spent(&self) -> u32 {
        self.seconds.iter().fold(0, |sum, seconds| sum.saturating_add(*seconds))
    }

    /// Whether this phase has taken longer than planned.
    pub fn runs_over(&self, question: &Question) -> bool {
        let slot = self.phase.slot();
        self.planned(question).get(slot).is_some_and(|(_, minutes)| self.seconds[slot] > minutes * 60)
    }

    pub fn to_json(&self) -> String {
        serde_json::to_string(self).expect("it has text keys only")
    }

    pub fn from_json(json: &str) -> Result<Attempt, LinkError> {
        let tree = parse_tree(json).map_err(|error| LinkError::NotAWalk(error.to_string()))?;
        read(&tree).map_err(|error| LinkError::NotAWalk(error.to_string()))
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

/// Combines the question's scenario with the designs, request kinds and data kinds from the editor. The share
/// of each kind still comes from the question.
fn in_world(board: &Value, world: &Value) -> Value {
    let mut scenario = world.clone();
    scenario["clusters"] = board["clusters"].clone();
    for field in ["requests", "data"] {
        let Some(kinds) = board["workload"][field].as_object() else { continue };
        let with_share = |(name, kind): (&String, &Value)| match world["workload"][field][name].get("share") {
            Some(share) => (name.clone(), merged(kind, &json!({"share": share}))),
            None => (name.clone(), kind.clone()),
        };
        scenario["workload"][field] = kinds.iter().map(with_share).collect();
    }
    scenario
}

/// The URL segment that precedes an encoded interview state. No step of a guided question can have this name.
pub const SHARED: &str = "_";

impl Exchange {
    /// Returns the interviewer's answer to this question. The answer to the topic `share` of
    /// `interviewer.json` is generated.
    pub fn answer(&self, hearing: &TopicMatcher, brief: &Brief) -> String {
        let answers: Vec<String> = self
            .topics
            .iter()
            .filter_map(|name| hearing.topic(name))
            .map(|topic| if topic.answer.is_empty() { brief.share() } else { brief.say(&topic.answer) })
            .collect();
        if answers.is_empty() { text!("room.unclear").to_string() } else { answers.join(" ") }
    }

    pub fn is_useless(&self, hearing: &TopicMatcher) -> bool {
        self.topics.iter().filter_map(|name| hearing.topic(name)).any(|topic| topic.useless)
    }
}
