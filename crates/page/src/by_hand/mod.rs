//! Requests sent by hand: a few rows, followed message by message. Used as a page, as a lesson figure, and to
//! trace one write of a large run.
//!
//! Each action appends a step to a script, which a worker replays from the start (`faultline_by_hand`).
//! Stepping through scenes needs no worker. [`view`] combines the [`picture`] and the [`panel`]; [`tools`] is
//! the standalone page's toolbar.

mod anomalies;
mod logs;

mod panel;
mod picture;
mod room;
mod tools;
mod view;

pub use anomalies::AnomaliesPage;

use crate::design::{self, Change, Design};
use crate::figure::{self, FigureOutcome, VisibilityWatch};
use crate::size_watch::SizeWatch;
use crate::view::View;
use crate::worker_link::WorkerLink;
use crate::{gallery, instance, presenter, route};
use faultline_by_hand::edit;
use faultline_by_hand::fitting::Fitted;
use faultline_by_hand::playback::{Playback, ScriptPosition};
use faultline_by_hand::stages::Stage;
use faultline_driver::protocol::{FromWorker, RunStatus, ToWorker};
use faultline_driver::question::{Answer, Question};
use faultline_learn::figure::Figure;
use faultline_learn::task::Attempt;
use faultline_learn::trial::resumed;
use faultline_page_state::shared::Shared;
use faultline_scenario::parse::from_tree;
use faultline_scenario::script::{Action, Step, Verb};
use faultline_scenario::{Scenario, ScenarioError};
use faultline_session::link::ShareLink;
use faultline_session::packed::BY_HAND;
use faultline_texts::text;
use std::collections::BTreeMap;
use std::rc::Rc;
use web_sys::{Element, HtmlElement};
use yew::prelude::*;

/// Maximum number of undo steps.
const UNDO_MAX: usize = 200;

/// The source of the request script, or of the recorded playback, that the step-by-step view shows.
#[derive(Clone, PartialEq)]
pub enum Source {
    /// A share link. All controls are available, and the URL tracks the changes.
    Link(AttrValue),
    Figure(Rc<figure::Props>),
    /// An encoded, read-only playback of one traced write.
    Followed(Rc<Vec<u8>>),
}

#[derive(Clone, PartialEq, Properties)]
pub struct Props {
    pub source: Source,
}

/// The page at `#/by-hand/<link>`, where requests are sent by hand.
#[derive(PartialEq)]
pub struct ByHandPage {
    pub link: AttrValue,
    /// A visit counter, so that reopening the same link discards edits.
    pub visit: u32,
}

#[derive(PartialEq)]
pub struct ByHandFigure {
    pub props: Rc<figure::Props>,
}

#[derive(PartialEq)]
pub struct FollowedWrite {
    pub playback: Rc<Vec<u8>>,
}

impl View for ByHandPage {
    fn view(&self) -> Html {
        html! {
            <main class={classes!("hand-page", presenter::PRESENTABLE)} data-alone="">
                { presenter::exit_button() }
                <ByHand key={self.visit} source={Source::Link(self.link.clone())} />
            </main>
        }
    }
}

impl View for ByHandFigure {
    fn view(&self) -> Html {
        html! { <ByHand source={Source::Figure(self.props.clone())} /> }
    }
}

impl View for FollowedWrite {
    fn view(&self) -> Html {
        html! { <ByHand source={Source::Followed(self.playback.clone())} /> }
    }
}

enum Act {
    Seen(bool),
    Resized,
    Read(Box<Result<Scenario, String>>),
    WorkerEvent(FromWorker),
    Failed(String),
    Go(ScriptPosition),
    /// Adds a step to the request script at the current playback position.
    Do(Action),
    /// Switches to an edited scenario, keeping the playback position.
    Change(Box<Result<Scenario, ScenarioError>>),
    Undo,
    StartOver,
    /// Sets the text of the next value for the client with this index.
    Type(usize, String),
    /// Selects the node that faults target, by name.
    Aim(String),
    /// Selects the key that requests use, by index.
    Choose(usize),
    Design(Change),
    ShowSettings,
}

/// The position at which to show a playback when it arrives from the worker.
#[derive(Clone, Copy)]
enum Arrival {
    At(ScriptPosition),
    /// The playback position at which the script's last step is sent.
    LastStep,
    End,
}

/// A scenario with its playback.
struct Open {
    /// The scenario, or `None` for the playback of a traced write.
    scenario: Option<Rc<Scenario>>,
    playback: Playback,
    places: Vec<ScriptPosition>,
    place: ScriptPosition,
    /// The geometry of each design's diagram, fitted to the available space.
    fitted: Vec<Fitted>,
    arrangement: room::Arrangement,
    /// The kinds of request that each client can send.
    verbs: Vec<Vec<Verb>>,
    /// Whether each write is a counted event, with no value to enter.
    counts_events: bool,
    has_tables: bool,
}

struct ByHand {
    send: Callback<Act>,
    change: Callback<Change>,
    element: NodeRef,
    next_button: NodeRef,
    _watches: (Option<VisibilityWatch>, Option<SizeWatch>),
    /// The component width and window height for which the pictures were laid out.
    size: (i32, i32),
    is_reading: bool,
    /// Whether to focus *Next* after rendering, because the pressed button may have been removed.
    moves_focus: bool,
    /// Whether the reader has pressed *Back* or *Next* since the last render.
    has_stepped: bool,
    worker: Option<WorkerLink>,
    /// The scenario as it was opened.
    first: Option<Rc<Scenario>>,
    open: Option<Open>,
    /// The pending playback request: its scenario, the position to show, and whether it is undoable.
    asked: Option<(Rc<Scenario>, Arrival, bool)>,
    /// Whether the worker is still simulating the end of the open playback, which has no report yet.
    is_settling: bool,
    earlier: Vec<(Rc<Scenario>, ScriptPosition)>,
    is_reported: bool,
    design: Shared<Design>,
    shows_settings: bool,
    typed: BTreeMap<usize, String>,
    target: String,
    key: usize,
    problem: Option<String>,
}

impl Component for ByHand {
    type Message = Act;
    type Properties = Props;

    fn create(context: &Context<Self>) -> ByHand {
        let send = context.link().callback(|act| act);
        let mut hand = ByHand {
            change: send.reform(Act::Design),
            send,
            element: NodeRef::default(),
            next_button: NodeRef::default(),
            _watches: (None, None),
            size: (0, 0),
            is_reading: false,
            moves_focus: false,
            has_stepped: false,
            worker: None,
            first: None,
            open: None,
            asked: None,
            is_settling: false,
            earlier: Vec::new(),
            is_reported: false,
            design: Shared::new(Design { number: instance::next(), ..Design::default() }),
            shows_settings: false,
            typed: BTreeMap::new(),
            target: String::new(),
            key: 0,
            problem: None,
        };
        match &context.props().source {
            Source::Link(link) => {
                let run = ShareLink::decode(link).map_err(|error| error.to_string());
                hand.send.emit(Act::Read(Box::new(run.map(edit::taken_over))));
            }
            Source::Figure(props) if props.on_still.is_some() => hand.read(&props.figure),
            Source::Figure(_) => {}
            Source::Followed(bytes) => {
                let playback = Playback::from_bytes(bytes).unwrap_or_default();
                hand.show(None, playback, Arrival::At(ScriptPosition::default()));
            }
        }
        hand
    }

    fn rendered(&mut self, _: &Context<Self>, first: bool) {
        if let Some(element) = self.element.cast::<Element>().filter(|_| first) {
            let size = SizeWatch::of(&element, self.send.reform(|()| Act::Resized));
            self._watches = (VisibilityWatch::watch(&element, self.send.reform(Act::Seen)), size);
        }
        if self.asked.is_none() && std::mem::take(&mut self.moves_focus) {
            let _ = self.next_button.cast::<HtmlElement>().map(|button| button.focus());
        }
        if std::mem::take(&mut self.has_stepped)
            && let Some(figure) = self.element.cast::<Element>()
        {
            room::uncover_pictures(&figure);
        }
    }

    fn destroy(&mut self, _: &Context<Self>) {
        self.worker.take().iter().for_each(WorkerLink::stop);
    }

    fn update(&mut self, context: &Context<Self>, act: Act) -> bool {
        let source = &context.props().source;
        match act {
            Act::Seen(is_seen) => return self.see(source, is_seen),
            Act::Resized => return self.fit(),
            Act::Read(scenario) => self.begin(source, *scenario),
            Act::WorkerEvent(FromWorker::Told(answer)) => {
                let Ok(Answer::Played(stage)) = postcard::from_bytes(&answer) else { return false };
                match postcard::from_bytes(&stage) {
                    Ok(Stage::Whole(playback)) => self.receive(source, playback, false),
                    Ok(Stage::Results(playback)) => self.receive(source, playback, true),
                    Ok(Stage::Settled(playback)) => self.complete(playback),
                    _ => return false,
                }
            }
            Act::WorkerEvent(FromWorker::Refused(why)) => (self.asked, self.problem) = (None, Some(why)),
            Act::WorkerEvent(_) => return false,
            Act::Failed(details) => {
                self.worker.take().iter().for_each(WorkerLink::stop);
                (self.asked, self.problem) = (None, Some(text!("figure.broke", details)));
            }
            Act::Go(place) => {
                self.open.iter_mut().for_each(|open| open.place = place);
                self.has_stepped = true;
            }
            Act::Type(client, typed) => drop(self.typed.insert(client, typed)),
            Act::Aim(target) => self.target = target,
            Act::Choose(key) => self.key = key,
            Act::ShowSettings => {
                self.shows_settings ^= true;
                self.read_switches();
            }
            Act::Design(change) => self.change_design(change),
            // Ignore actions on a scene that is about to be replaced.
            _ if self.asked.is_some() => return false,
            Act::Do(action) => self.add(action),
            Act::Change(scenario) => self.replace(*scenario),
            Act::Undo => {
                if let Some((scenario, place)) = self.earlier.pop() {
                    self.play(scenario, Arrival::At(place), false);
                }
            }
            Act::StartOver => self.start_over(source),
        }
        self.report(source);
        true
    }

    fn view(&self, context: &Context<Self>) -> Html {
        self.draw(&context.props().source)
    }
}

impl ByHand {
    /// Starts a lesson figure when it first scrolls into view, and stops its idle worker when it is hidden.
    fn see(&mut self, source: &Source, is_seen: bool) -> bool {
        match source {
            Source::Figure(props) if is_seen && !self.is_reading => self.read(&props.figure),
            Source::Figure(_) if !is_seen && self.asked.is_none() && !self.is_settling => {
                self.worker.take().iter().for_each(WorkerLink::stop)
            }
            _ => {}
        }
        false
    }

    fn read(&mut self, figure: &Rc<Figure>) {
        self.is_reading = true;
        if !figure.switches.is_empty() {
            self.read_switches();
        }
        let (send, figure) = (self.send.clone(), figure.clone());
        yew::platform::spawn_local(async move {
            let base = figure::read_base(&figure).await;
            let applied = base.and_then(|base| figure.applied_to(&base).map_err(|error| error.to_string()));
            let seeded =
                applied.map(|scenario| Scenario { seed: figure.seed.unwrap_or(scenario.seed), ..scenario });
            send.emit(Act::Read(Box::new(seeded)));
        });
    }

    fn read_switches(&self) {
        if self.design.switches.is_none() {
            let change = self.change.clone();
            yew::platform::spawn_local(
                async move { change.emit(Change::Loaded(design::read_switches().await)) },
            );
        }
    }

    fn begin(&mut self, source: &Source, scenario: Result<Scenario, String>) {
        let scenario = match scenario {
            Ok(scenario) => self.first.insert(Rc::new(scenario)).clone(),
            Err(why) => return self.problem = Some(why),
        };
        if let Source::Figure(props) = source
            && props.waits_for.is_none()
            && let Some(attempt) = &props.attempt
            && let Ok(as_left) = resumed(&props.figure, &scenario, attempt)
        {
            return self.play(Rc::new(as_left), Arrival::End, false);
        }
        let has_captions = steps_of(&scenario).iter().any(|step| !step.say.is_empty());
        let is_at_end = match source {
            Source::Figure(props) if props.on_still.is_some() => props.figure.until_ms != Some(0.0),
            Source::Figure(props) => !has_captions && props.waits_for.is_none(),
            _ => {
                gallery::set_title(&scenario.title);
                route::is_kept()
            }
        };
        self.play(
            scenario,
            if is_at_end { Arrival::End } else { Arrival::At(ScriptPosition::default()) },
            false,
        );
    }

    /// Resets the request script. A lesson figure returns to its original steps and keeps its settings; the
    /// standalone page clears all steps.
    fn start_over(&mut self, source: &Source) {
        let (Some(first), Some(now)) = (&self.first, self.scenario()) else { return };
        let steps = if matches!(source, Source::Figure(_)) { steps_of(first).to_vec() } else { Vec::new() };
        let arrival = if steps.iter().any(|step| !step.say.is_empty()) {
            Arrival::At(ScriptPosition::default())
        } else {
            Arrival::End
        };
        let script = now.script.as_ref().map(|script| script.with_steps(steps));
        self.play(Rc::new(Scenario { script, ..Scenario::clone(now) }), arrival, true);
        self.typed.clear();
    }

    fn scenario(&self) -> Option<&Rc<Scenario>> {
        self.open.as_ref()?.scenario.as_ref()
    }

    fn add(&mut self, action: Action) {
        let (Some(open), Some(now)) = (&self.open, self.scenario()) else { return };
        // A dropdown that was just used keeps the focus.
        let moves_focus = !matches!(action, Action::Ask { .. });
        let script =
            now.script.as_ref().map(|script| edit::with_step(script, &open.playback, open.place, action));
        self.play(Rc::new(Scenario { script, ..Scenario::clone(now) }), Arrival::LastStep, true);
        self.moves_focus = moves_focus;
    }

    fn replace(&mut self, scenario: Result<Scenario, ScenarioError>) {
        let Some(open) = &self.open else { return };
        let arrival = if open.playback.is_over(open.place) { Arrival::End } else { Arrival::At(open.place) };
        match scenario {
            Ok(scenario) => self.play(Rc::new(scenario), arrival, true),
            Err(error) => self.problem = Some(error.to_string()),
        }
    }

    fn change_design(&mut self, change: Change) {
        let is_by_reader = change.is_by_reader();
        let mut new = (*self.design).clone();
        new.change(change);
        if is_by_reader && new.pending > 0 && self.asked.is_none() {
            match from_tree(&new.draft, None) {
                Err(ScenarioError::WrongField { field, problem, .. }) => {
                    new.change(Change::Refused { field, problem })
                }
                scenario => self.replace(scenario),
            }
            let unplaced = new.refusal.as_ref().filter(|refusal| refusal.place.is_none());
            self.problem = unplaced.map(|refusal| refusal.words.clone()).or(self.problem.take());
        }
        self.design = Shared::new(new);
    }

    fn play(&mut self, scenario: Rc<Scenario>, arrival: Arrival, can_undo: bool) {
        self.problem = None;
        let started = self.worker.take().map_or_else(
            || WorkerLink::start(self.send.reform(Act::WorkerEvent), self.send.reform(Act::Failed)),
            Ok,
        );
        match started {
            Ok(worker) => {
                let question = Question::Play { scenario: json_of(&scenario) };
                self.worker.insert(worker).send(ToWorker::Ask(question.to_bytes()));
                self.asked = Some((scenario, arrival, can_undo));
            }
            Err(details) => self.problem = Some(details),
        }
    }

    /// Shows the playback that was asked for.
    fn receive(&mut self, source: &Source, playback: Playback, is_settling: bool) {
        let Some((scenario, arrival, can_undo)) = self.asked.take() else { return };
        self.is_settling = is_settling;
        let is_by_reader = self.open.is_some();
        if let Some(Open { scenario: Some(before), place, .. }) = self.open.take().filter(|_| can_undo) {
            self.earlier.push((before, place));
            self.earlier.drain(..self.earlier.len().saturating_sub(UNDO_MAX));
        }
        match source {
            Source::Link(_) if playback.link.is_empty() => {
                self.problem = Some(text!("hand.too-long").to_string())
            }
            Source::Link(_) => route::keep(&format!("{BY_HAND}{}", playback.link)),
            _ => {}
        }
        let as_opened = self.first.as_deref().map(json_of).unwrap_or_default();
        self.change_design(Change::Opened { running: json_of(&scenario), as_opened });
        self.show(Some(scenario), playback, arrival);
        if is_by_reader && let Source::Figure(props) = source {
            props.on_attempt.emit(self.attempt(&props.figure));
        }
    }

    /// Replaces the scenes so far with those of the whole run, and stays at the same scene.
    fn complete(&mut self, playback: Playback) {
        let Some(open) = self.open.take() else { return };
        self.is_settling = false;
        self.show(open.scenario, playback, Arrival::At(open.place));
    }

    /// Returns the reader's changes to a figure's settings and steps.
    fn attempt(&self, figure: &Figure) -> Attempt {
        let (Some(now), Some(first)) = (self.scenario(), &self.first) else { return Attempt::default() };
        Attempt {
            changes: figure::changes(&self.design, figure),
            steps: (steps_of(now) != steps_of(first)).then(|| steps_of(now).to_vec()),
            ..Attempt::default()
        }
    }

    fn show(&mut self, scenario: Option<Rc<Scenario>>, playback: Playback, arrival: Arrival) {
        let places = playback.places();
        let last = places.last().copied().unwrap_or_default();
        let place = match arrival {
            Arrival::At(wanted) => places.iter().rfind(|place| **place <= wanted),
            Arrival::LastStep => places.iter().find(|place| place.steps_sent == last.steps_sent),
            Arrival::End => places
                .iter()
                .find(|place| place.steps_sent == last.steps_sent && playback.is_step_over(**place)),
        };
        let (place, verbs) = (
            place.copied().unwrap_or(last),
            scenario.as_deref().map(edit::verbs_by_client).unwrap_or_default(),
        );
        let counts_events = scenario.as_deref().is_some_and(edit::has_only_sums);
        self.open = Some(Open {
            counts_events,
            has_tables: scenario.as_deref().is_some_and(faultline_scenario::database::has_tables),
            scenario,
            playback,
            places,
            place,
            fitted: Vec::new(),
            arrangement: room::Arrangement::Beside,
            verbs,
        });
        self.is_reported = false;
        self.lay_out();
    }

    fn fit(&mut self) -> bool {
        let Some(element) = self.element.cast::<Element>() else { return false };
        // A phone's window changes its height while the page scrolls, so only a new width counts.
        let has_changed = element.client_width() != self.size.0;
        if has_changed {
            let height = web_sys::window().and_then(|window| window.inner_height().ok()?.as_f64());
            // A figure in presentation mode is zoomed.
            let zoom = element.get_bounding_client_rect().width() / f64::from(element.client_width().max(1));
            self.size = (element.client_width(), (height.unwrap_or(720.0) / zoom.max(1.0)).round() as i32);
            self.lay_out();
        }
        has_changed
    }

    fn lay_out(&mut self) {
        if let Some(open) = &mut self.open {
            (open.arrangement, open.fitted) = room::arrange(&open.playback.designs, self.size);
        }
    }

    /// Reports the script's outcome to the lesson, once the reader has seen the last step finish.
    fn report(&mut self, source: &Source) {
        let Source::Figure(props) = source else { return };
        if let (Some(on_still), Some(_)) = (&props.on_still, &self.problem) {
            return on_still.emit(None);
        }
        let (Some(open), Some(now)) = (&self.open, self.scenario()) else { return };
        if self.is_reported
            || self.is_settling
            || self.asked.is_some()
            || !(props.on_still.is_some() || open.playback.is_over(open.place))
        {
            return;
        }
        let Playback { report, end_ns, trace_hash, .. } = &open.playback;
        let (report, time_ns, trace_hash) = (report.clone(), *end_ns, *trace_hash);
        let Attempt { changes, steps, .. } = self.attempt(&props.figure);
        let outcome = Rc::new(FigureOutcome {
            standing: RunStatus {
                report,
                seed: now.seed,
                commands: Vec::new(),
                time_ns,
                trace_hash,
                is_over: true,
            },
            scenario: json_of(now),
            changes,
            steps,
            titles: view::titles(open),
        });
        self.is_reported = true;
        match &props.on_still {
            Some(on_still) => {
                self.worker.take().iter().for_each(WorkerLink::stop);
                on_still.emit(Some(outcome));
            }
            None => props.on_report.emit(outcome),
        }
    }
}

fn steps_of(scenario: &Scenario) -> &[Step] {
    scenario.script.as_ref().map_or(&[], |script| &script.steps)
}

fn json_of(scenario: &Scenario) -> String {
    serde_json::to_string(scenario).unwrap_or_default()
}
