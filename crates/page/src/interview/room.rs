//! The state and messages of an interview in progress.
//!
//! Moving to the board and back recreates the component. So the interview is saved ([`kept`]) on every
//! change, and run results are held outside the component.

use super::judging::{GradingState, Judging};
use super::kept;
use crate::app::Message;
use crate::judging::{RESULTS, Working};
use crate::player::now_ms;
use crate::route;
use faultline_driver::protocol::ToWorker;
use faultline_interview::attempt::{Attempt, DiveMove, ModelEdit};
use faultline_interview::brief::has_part;
use faultline_interview::durations::{Durations, with_durations};
use faultline_interview::exam::admitted;
use faultline_interview::phase::Phase;
use faultline_interview::question::Question;
use faultline_interview::topic_matcher::TopicMatcher;
use faultline_page_state::boards::Boards;
use faultline_page_state::running::Running;
use faultline_page_state::shared::Shared;
use faultline_quantity::typed::Typed;
use faultline_scenario::document::parse_tree;
use faultline_sweep::path::tree_of;
use faultline_texts::text;
use gloo::timers::callback::Interval;
use serde_json::Value;
use std::collections::BTreeMap;
use web_sys::HtmlElement;
use yew::prelude::*;

/// Maximum time that one tick adds to the clock, in seconds. A longer gap means that the computer was asleep.
const TICK_SECONDS_MAX: u32 = 5;

#[derive(PartialEq, Properties)]
pub struct Props {
    /// The question's latest edition, used for new interviews. `former` is the edition of an older interview
    /// in progress.
    pub latest: Shared<Question>,
    pub former: Option<Shared<Question>>,
    /// A finished interview opened from a link. It is shown but not saved.
    pub shared: Option<Shared<Attempt>>,
    pub has_walkthrough: bool,
    pub board: Option<Shared<Running>>,
    pub send: Callback<Message>,
}

impl Props {
    fn question_of(&self, attempt: Option<&Attempt>) -> &Shared<Question> {
        let is_begun_on =
            |former: &&Shared<Question>| attempt.is_some_and(|attempt| attempt.edition() == former.edition);
        self.former.as_ref().filter(is_begun_on).unwrap_or(&self.latest)
    }
}

#[derive(Clone)]
pub enum Act {
    Begin {
        is_mock: bool,
    },
    /// Shows the start screen for a new interview (`true`), or returns to the current interview.
    Anew(bool),
    Ask(String),
    Help,
    Estimate(String, Typed),
    /// Selects an option for an API or data model choice.
    Decide(String, String),
    /// Shows the options of the choices, which makes the API and the tables final.
    ShowOptions,
    Explain(String, String),
    Model(ModelEdit),
    /// Opens the board to repair the first design.
    Repair,
    Tick(String, u8),
    /// Selects an answer to one multiple-choice item of a follow-up question. Holds the indexes of the item
    /// and the answer.
    Choose(usize, u8),
    Predict(String),
    /// Types a duration that the interviewer has asked for. Holds its setting.
    Type(String, Typed),
    /// Has the design run with the durations that were typed.
    Name,
    CloseNumbers,
    /// Takes a step in the deep dive of this name.
    Dive(String, DiveMove),
    /// Answers the question about an alternative design.
    Justify(String, String),
    /// Checks the design on the board against the requirements known so far.
    Check,
    GoOn,
    Second,
    Worked(Result<(), String>),
    TryAgain,
}

pub struct Room {
    pub act: Callback<Act>,
    pub question: Shared<Question>,
    pub hearing: TopicMatcher,
    /// A sentence that states the storage prices.
    pub prices: Option<String>,
    /// The current interview, or `None` if this question has never been started.
    pub sitting: Option<Attempt>,
    pub begins_anew: bool,
    pub is_shared: bool,
    pub is_kept: bool,
    pub judging: Judging,
    /// Whether the site has a walkthrough of the question.
    pub has_walkthrough: bool,
    /// The estimates and durations as typed, by name. `chosen` holds the options selected for the open follow-up.
    pub typed: BTreeMap<String, Typed>,
    pub chosen: BTreeMap<usize, u8>,
    /// The reason why the interview cannot advance yet.
    pub refusal: Option<String>,
    pub heading: NodeRef,
    pub field: NodeRef,
    is_checking: bool,
    has_moved: bool,
    has_asked: bool,
    ticked_ms: f64,
    _ticking: Interval,
}

impl Component for Room {
    type Message = Act;
    type Properties = Props;

    fn create(context: &Context<Self>) -> Room {
        let Props { latest, shared, .. } = context.props();
        let attempt = shared.as_deref().cloned().or_else(|| kept::read(&latest.name));
        let question = context.props().question_of(attempt.as_ref());
        let act = context.link().callback(|act| act);
        let tick = act.clone();
        let mut room = Room {
            act,
            question: question.clone(),
            hearing: TopicMatcher::new(question),
            prices: faultline_interview::facts::storage_prices(question),
            sitting: attempt,
            begins_anew: false,
            is_shared: shared.is_some(),
            is_kept: true,
            judging: Judging::default(),
            has_walkthrough: context.props().has_walkthrough,
            typed: BTreeMap::new(),
            chosen: BTreeMap::new(),
            refusal: None,
            heading: NodeRef::default(),
            field: NodeRef::default(),
            is_checking: false,
            has_moved: true,
            has_asked: false,
            ticked_ms: now_ms(),
            _ticking: Interval::new(1_000, move || tick.emit(Act::Second)),
        };
        room.take_place(context.props());
        room.judge();
        room
    }

    fn changed(&mut self, context: &Context<Self>, old: &Props) -> bool {
        let text = |props: &Props| props.board.as_ref().map(|board| board.kept.clone());
        let drawn = text(context.props()).filter(|new| Some(new) != text(old).as_ref());
        if let Some(scenario) = drawn.and_then(|text| parse_tree(&text).ok())
            && let Some(attempt) = &mut self.sitting
        {
            let (before, unchanged) = (attempt.last_drawing(), attempt.clone());
            attempt.keep_board(scenario);
            // Do not write back another tab's state, since that tab may have moved on.
            if *attempt != unchanged {
                self.is_kept = kept::keep(attempt);
            }
            let is_another = attempt.last_drawing() != before;
            // A new gateway gets the users that the question fixes.
            if has_part(&attempt.last_drawing(), "gateway")
                && !has_part(&before, "gateway")
                && let Ok(scenario) = attempt.on_board(&self.question)
            {
                context.props().send.emit(Message::Send(ToWorker::Redesign { scenario: json_of(&scenario) }));
            }
            // The board's first drawing is only the rejected design in expanded form, so keep the error.
            self.refusal.take_if(|_| text(old).is_some_and(|text| !text.is_empty()));
            if is_another {
                self.is_checking = false;
                self.judge();
            }
        }
        true
    }

    fn update(&mut self, context: &Context<Self>, act: Act) -> bool {
        let step = |room: &Room| {
            room.sitting
                .as_ref()
                .map(|attempt| (attempt.round, attempt.phase, attempt.is_handed_in, attempt.is_at_board()))
        };
        let before = step(self);
        if !self.is_shared {
            self.follow_other_tab(context.props());
        }
        let unchanged = self.sitting.clone();
        let judges = matches!(
            act,
            Act::Check
                | Act::TryAgain
                | Act::Ask(_)
                | Act::Model(_)
                | Act::Tick(..)
                | Act::Decide(..)
                | Act::Justify(..)
                | Act::Predict(_)
                | Act::Name
                | Act::CloseNumbers
                | Act::Dive(..)
        );
        if step(self) == before {
            self.carry_out(act, context.props());
        }
        if let Some(attempt) = self.sitting.as_ref().filter(|_| !self.is_shared && self.sitting != unchanged)
        {
            self.is_kept = kept::keep(attempt);
        }
        self.follow_edition(context.props());
        let has_moved = step(self) != before;
        if has_moved {
            (self.has_moved, self.is_checking, self.refusal) = (true, false, None);
            self.take_place(context.props());
        }
        if has_moved || judges {
            self.judge();
        }
        true
    }

    fn view(&self, context: &Context<Self>) -> Html {
        html! { <>{ self.page(context.props().board.is_some()) }<Working pending={self.judging.pending.clone()} on_done={self.act.reform(Act::Worked)} /></> }
    }

    fn rendered(&mut self, _: &Context<Self>, _: bool) {
        // Move keyboard and screen reader users to the new phase's heading.
        if std::mem::take(&mut self.has_moved)
            && let Some(heading) = self.heading.cast::<HtmlElement>()
        {
            let _ = heading.focus();
        }
        if std::mem::take(&mut self.has_asked)
            && let Some(field) = self.open_question()
        {
            let nearest = web_sys::ScrollIntoViewOptions::new();
            nearest.set_block(web_sys::ScrollLogicalPosition::Nearest);
            field.scroll_into_view_with_scroll_into_view_options(&nearest);
        }
    }
}

impl Room {
    /// Returns where the candidate has to act next: a field, or else the end of the last deep dive.
    fn open_question(&self) -> Option<web_sys::Element> {
        let last =
            || web_sys::window()?.document()?.query_selector(".dive:last-of-type > :last-child").ok()?;
        self.field.cast::<web_sys::Element>().filter(|field| field.is_connected()).or_else(last)
    }

    /// Switches to the question edition of the current interview. A new interview always uses the latest
    /// edition.
    fn follow_edition(&mut self, props: &Props) {
        let question = props.question_of(self.sitting.as_ref());
        if question.edition != self.question.edition {
            self.hearing = TopicMatcher::new(question);
            self.prices = faultline_interview::facts::storage_prices(question);
            self.question = question.clone();
        }
    }

    /// Adopts progress or board edits that another tab has made in this interview.
    fn follow_other_tab(&mut self, props: &Props) {
        let Some(kept) = kept::read(&self.question.name).filter(|kept| Some(kept) != self.sitting.as_ref())
        else {
            return;
        };
        let board = |attempt: &Attempt| attempt.on_board(&self.question).ok();
        if props.board.is_some()
            && let Some(scenario) = board(&kept)
            && self.sitting.as_ref().and_then(board).as_ref() != Some(&scenario)
        {
            let proposed = Some(json_of(&scenario).into());
            props.send.emit(Message::ShowBoards(Boards { proposed, ..Boards::one(Some(0), None) }));
        }
        // The other tab has already counted this second.
        if self.sitting.as_ref().is_some_and(|own| own.spent() < kept.spent()) {
            self.ticked_ms = now_ms();
        }
        self.sitting = Some(kept);
    }

    fn carry_out(&mut self, act: Act, props: &Props) {
        match (act, &mut self.sitting) {
            (Act::Begin { is_mock }, earlier) => {
                let round = earlier.as_ref().map_or(0, |earlier| earlier.round.wrapping_add(1));
                *earlier = Some(Attempt::begin(&props.latest, is_mock, round));
                (self.begins_anew, self.ticked_ms) = (false, now_ms());
                self.typed.clear();
                self.chosen.clear();
                crate::typed_text::forget_page();
                RESULTS.with_borrow_mut(|results| results.clear());
            }
            (Act::Anew(begins_anew), _) => (self.begins_anew, self.has_moved) = (begins_anew, true),
            (Act::Ask(typed), Some(attempt)) => {
                change_traffic(attempt, &self.question, props, |attempt| attempt.ask(&self.hearing, &typed));
                self.has_asked = true;
            }
            (Act::Decide(choice, option), Some(attempt)) => {
                change_traffic(attempt, &self.question, props, |attempt| attempt.choose(&choice, &option));
                (self.refusal, self.is_checking) = (None, false);
            }
            (Act::Help, Some(attempt)) => attempt.had_help = true,
            (Act::Estimate(name, typed), Some(attempt)) => {
                attempt.estimate(&name, typed.number());
                self.typed.insert(name, typed);
                self.refusal = None;
            }
            (Act::ShowOptions, Some(attempt)) => attempt.show_options(),
            (Act::Explain(decision, words), Some(attempt)) => attempt.explain(&decision, &words),
            (Act::Model(edit), Some(attempt)) => attempt.edit_model(edit),
            (Act::Repair, Some(attempt)) => attempt.repair(),
            (Act::Type(setting, typed), _) => {
                self.typed.insert(setting, typed);
                self.refusal = None;
            }
            (Act::Name, _) => self.refusal = self.name_durations().err(),
            (Act::CloseNumbers, Some(attempt)) => {
                attempt.close_numbers();
                self.typed
                    .keys()
                    .for_each(|setting| crate::typed_text::forget(&format!("duration-{setting}")));
                (self.refusal, self.typed) = (None, BTreeMap::new());
                self.has_moved = attempt.phase == Phase::Verdict;
            }
            (Act::Dive(name, step), Some(attempt)) => {
                self.has_asked = !matches!(step, DiveMove::Mark(_));
                attempt.dive(&name, step);
            }
            (Act::Tick(decision, point), Some(attempt)) => attempt.tick(&decision, point),
            (Act::Choose(probe, option), _) => drop(self.chosen.insert(probe, option)),
            (Act::Predict(key), Some(attempt)) => {
                attempt.predict(&key, std::mem::take(&mut self.chosen).into_values().collect())
            }
            (Act::Justify(key, words), Some(attempt)) => attempt.justify(&key, &words),
            (Act::Check, _) => self.is_checking = true,
            // The board is still loading: a double click must not submit an empty design.
            (Act::GoOn, Some(attempt)) if attempt.is_at_board() && props.board.is_none() => {}
            (Act::GoOn, _) => {
                self.refusal = self.objection(props);
                self.sitting.iter_mut().filter(|_| self.refusal.is_none()).for_each(Attempt::go_on);
            }
            (Act::Second, _) => self.tick(),
            (Act::Worked(taken), _) => self.worked(taken),
            (Act::TryAgain, _) | (_, None) => {}
        }
    }

    /// Gives the typed durations to the interviewer. Fails with a message if one is missing, or the design cannot run.
    fn name_durations(&mut self) -> Result<(), String> {
        let Some((attempt, review)) = self.sitting.as_mut().zip(self.judging.numbers.as_ref()) else {
            return Ok(());
        };
        let is_after_twist = attempt.phase == Phase::Verdict;
        let mut durations = Durations::new();
        for number in review.asked() {
            let before = attempt.named(is_after_twist).durations.get(&number.setting).copied();
            let ms = self.typed.get(&number.setting).map_or(before, Typed::number);
            durations.insert(
                number.setting.clone(),
                ms.ok_or_else(|| text!("room.no-duration", label = number.label))?,
            );
        }
        let (brief, drawing) = attempt.submitted(&self.question, is_after_twist);
        admitted(&brief, &with_durations(&drawing, &durations))?;
        attempt.name(durations);
        Ok(())
    }

    /// Returns the reason why the current phase cannot end yet, if any.
    fn objection(&self, props: &Props) -> Option<String> {
        let attempt = self.sitting.as_ref()?;
        match &props.board {
            Some(board) if board.refusal.is_some() => Some(text!("room.board-refused").to_string()),
            Some(_) => {
                let drawing = attempt.last_drawing();
                let steps = |requests: &Value| {
                    requests
                        .as_object()
                        .map(|all| all.values().map(|one| one["steps"].clone()).collect::<Vec<_>>())
                };
                match admitted(&attempt.brief(&self.question), &drawing) {
                    Ok(judged) => (steps(&tree_of(&judged)["workload"]["requests"])
                        != steps(&drawing["requests"]))
                    .then(|| text!("room.other-steps").to_string()),
                    Err(why) => Some(why),
                }
            }
            None if attempt.phase == Phase::Model => {
                let open = self.question.choices.iter().find(|choice| attempt.option(choice).is_none());
                open.map(|choice| text!("room.not-chosen", ask = choice.ask))
            }
            None if attempt.phase != Phase::Estimate => None,
            None => self
                .typed
                .values()
                .any(|typed| matches!(typed, Typed::Unclear(_)))
                .then(|| text!("room.unclear-number").to_string()),
        }
    }

    /// Advances the interview clock, unless the page is hidden or the candidate is waiting for grading.
    fn tick(&mut self) {
        let passed = ((now_ms() - self.ticked_ms) / 1e3) as u32;
        self.ticked_ms += f64::from(passed) * 1e3;
        let is_hidden =
            web_sys::window().and_then(|window| window.document()).is_some_and(|document| document.hidden());
        let stands = is_hidden
            || self.begins_anew
            || self.judging.is_running
            || matches!(self.judging.judged, GradingState::Waiting { .. } | GradingState::Failed(_));
        self.sitting
            .iter_mut()
            .filter(|_| !stands)
            .for_each(|attempt| attempt.spend(passed.min(TICK_SECONDS_MAX)));
    }

    /// Opens or closes the design editor, as the current interview phase requires.
    fn take_place(&mut self, props: &Props) {
        match (self.sitting.as_ref().filter(|attempt| attempt.is_at_board()), &props.board) {
            (Some(attempt), None) => {
                let board = attempt.on_board(&self.question).or_else(|error| {
                    props.send.emit(Message::Refuse(text!("room.board-emptied", error)));
                    attempt.empty_board(&self.question)
                });
                match board {
                    Ok(scenario) => props.send.emit(Message::OpenInterviewBoard(json_of(&scenario))),
                    Err(error) => self.refusal = Some(error.to_string()),
                }
            }
            (None, Some(_)) if !route::go_to(&format!("/interview/{}", self.question.name)) => {
                props.send.emit(Message::RouteChanged)
            }
            _ => {}
        }
    }

    fn worked(&mut self, taken: Result<(), String>) {
        match taken {
            Ok(()) => {
                let was_running = self.judging.is_running;
                self.judge();
                self.has_asked |= was_running && !self.judging.is_running;
            }
            // This phase does not wait for the run, and the next phase requests it again.
            Err(_) if matches!(self.judging.judged, GradingState::Nothing) => self.judging.pending.clear(),
            Err(why) => self.judging = Judging { judged: GradingState::Failed(why), ..Judging::default() },
        }
    }

    /// Regrades with the available results. Rendering then starts any pending jobs.
    fn judge(&mut self) {
        let judging = |attempt| {
            RESULTS.with_borrow(|results| Judging::of(&self.question, attempt, self.is_checking, results))
        };
        let asked = self.judging.numbers.take();
        self.judging = self.sitting.as_ref().map(judging).unwrap_or_default();
        // The question for durations stays on the page while the named ones run.
        if self.judging.numbers.is_none() && self.judging.awaits_numbers {
            self.judging.numbers = asked.filter(|_| !self.has_moved);
        }
    }
}

/// Applies an interviewer's answer or a candidate's choice, and reruns the design if that changes the
/// workload.
fn change_traffic(
    attempt: &mut Attempt,
    question: &Question,
    props: &Props,
    change: impl FnOnce(&mut Attempt),
) {
    let before = attempt.on_board(question);
    change(attempt);
    if let Ok(scenario) = attempt.on_board(question)
        && props.board.is_some()
        && before.as_ref() != Ok(&scenario)
    {
        props.send.emit(Message::Send(ToWorker::Redesign { scenario: json_of(&scenario) }));
    }
}

fn json_of(scenario: &faultline_scenario::Scenario) -> String {
    serde_json::to_string(scenario).expect("a scenario is JSON")
}
