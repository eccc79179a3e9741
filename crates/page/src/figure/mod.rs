//! A live figure: a simulation embedded in a text, with a chosen set of views and controls.
//!
//! A [`Figure`] defines the views and controls as data. Each figure has its own worker, which starts when the
//! figure first becomes visible, pauses while it is hidden, and stops after it has been hidden for a long
//! time; the run later resumes where it was. The parent receives a report for grading whenever the run pauses
//! or ends.
//!
//! [`visibility`] tracks visibility, [`view`] renders the figure from the playground's components, and [`embed`]
//! is the single-figure page `embed.html`.
//!
//! **To show a run within a text.** Pass a `learn::figure::Figure` to `LiveFigure`. Its fields are defined in
//! `crates/learn/src/figure.rs` and rendered in `crates/page/src/figure/view.rs`. Tests:
//! `crates/learn/tests/suite/figure.rs`, `tests/browser/embed.test.mjs`.

mod beside;
mod embed;
mod view;
mod visibility;

use crate::app::Message;
use crate::by_hand::ByHandFigure;
use crate::design::{self, Change, Design};
use crate::faults::{Draft, Kind};
use crate::later::later;
use crate::player::{Player, now_ms};
use crate::{gallery, instance, site, theme};
use faultline_driver::protocol::{FromWorker, RunStatus, ToWorker};
use faultline_engine::SimDuration;
use faultline_learn::figure::{Figure, Part};
use faultline_learn::task::Attempt;
use faultline_page_state::run::Run;
use faultline_page_state::shared::Shared;
use faultline_report::expression::Expression;
use faultline_scenario::fault::FaultSpec;
use faultline_scenario::names::{MYSQL, RING_NODE};
use faultline_scenario::script::Step;
use faultline_scenario::{Scenario, document, parse};
use faultline_session::command::{Command, LoggedCommand};
use faultline_session::frames::Frame;
use faultline_sweep::path::resolve;
use faultline_texts::text;
use faultline_words::frame::{FaultFrame, Layout};
use faultline_words::titles::Titles;
use gloo::events::EventListener;
use gloo::timers::callback::Timeout;
use serde_json::Value;
use std::collections::BTreeMap;
use std::rc::Rc;
use web_sys::Element;
use yew::prelude::*;

pub use beside::Beside;
pub use embed::start as start_embedded;
pub use view::Switches;
pub use visibility::VisibilityWatch;

/// Wall-clock time after which a hidden figure's worker is stopped, in ms.
const UNSEEN_MS: u32 = 60_000;
/// Wall-clock interval between reports while a run plays, in ms.
const REPORT_MS: f64 = 1_000.0;

#[derive(Clone, Properties, PartialEq)]
pub struct Props {
    pub figure: Rc<Figure>,
    /// A share link to play instead of the figure's own scenario.
    #[prop_or_default]
    pub link: Option<AttrValue>,
    /// A sentence that says what the reader must do before the figure can play. The figure starts when this
    /// becomes `None`.
    #[prop_or_default]
    pub waits_for: Option<AttrValue>,
    /// Extra content under the caption, such as the figure's assumptions.
    #[prop_or_default]
    pub children: Html,
    /// Called with the run's outcome whenever it pauses or ends.
    #[prop_or_default]
    pub on_report: Callback<Rc<FigureOutcome>>,
    /// Whether `on_report` is also called every second while the run plays.
    #[prop_or_default]
    pub reports_on_the_way: bool,
    /// If set, the figure is a static image for printing: it runs to its end at once and has no controls. The
    /// callback gets the outcome, or `None` on failure.
    #[prop_or_default]
    pub on_still: Option<Callback<Option<Rc<FigureOutcome>>>>,
    /// Whether the figure is the compact version inside a task, with only its numbers and controls.
    #[prop_or_default]
    pub is_in_task: bool,
    /// The reader's earlier attempt, which a step-by-step figure restores when it opens.
    #[prop_or_default]
    pub attempt: Option<Attempt>,
    /// Called whenever the reader changes the steps or settings of a step-by-step figure.
    #[prop_or_default]
    pub on_attempt: Callback<Attempt>,
}

/// Renders a live figure, driven either by generated traffic or by a script of requests sent by hand.
#[component]
pub fn LiveFigure(props: &Props) -> Html {
    match props.figure.script {
        Some(_) => later!(by_hand, ByHandFigure { props: Rc::new(props.clone()) }),
        None => html! { <WithTraffic ..props.clone() /> },
    }
}

/// The outcome of a figure's run so far, with the reader's changes to it.
pub struct FigureOutcome {
    pub standing: RunStatus,
    /// The running scenario, as JSON.
    pub scenario: String,
    /// The settings that the reader changed, keyed by their paths in the figure's `switches`.
    pub changes: BTreeMap<String, Value>,
    /// The reader's script steps in a step-by-step figure, or `None` if they are unchanged.
    pub steps: Option<Vec<Step>>,
    /// The display names of the nodes in the picture.
    pub titles: Titles,
}

/// A message for a live figure's component.
pub enum FigureMessage {
    Seen(bool),
    /// The figure has been hidden for so long that its worker should stop.
    Forgotten,
    /// The figure's scenario has loaded. It is `None` for a figure that plays a share link.
    Read(Box<Result<Option<Scenario>, String>>),
    WorkerEvent(FromWorker),
    Failed(String),
    /// The last state update from the worker has been drawn, so the worker may send the next.
    Drawn,
    ThemeChanged,
    /// A command from one of the playground's components.
    Asked(Message),
    /// A setting changed, or the definitions of the settings have loaded.
    Design(Change),
    /// Injects a fault of this kind with default parameters, or lifts it if active.
    Toggle(Kind),
    /// Injects the fault of the figure's action with this index, or lifts it if active.
    Do(usize),
    /// Restarts the run with this scenario, whose tables the reader has edited.
    EditTables(String),
}

/// The state needed to resume a run after its worker has stopped.
struct SavedRun {
    scenario: String,
    seed: u64,
    commands: Vec<LoggedCommand>,
    time_ns: u64,
}

pub struct WithTraffic {
    send: Callback<FigureMessage>,
    /// The callback passed to playground components. It is reused so that they do not re-render on every
    /// update.
    ask: Callback<Message>,
    /// The callback passed to the settings rows, reused to avoid re-rendering.
    change: Callback<Change>,
    edit_tables: Callback<String>,
    element: NodeRef,
    visibility: Option<VisibilityWatch>,
    is_seen: bool,
    /// Whether to start playback when visible. Stays set until the worker confirms playback, since the figure
    /// may be hidden before then.
    plays_on: bool,
    forgets: Option<Timeout>,
    player: Player,
    is_reading: bool,
    /// The state of the figure's editable settings.
    design: Shared<Design>,
    /// The figure's scenario before any changes by the reader, as JSON.
    as_opened: String,
    /// The run's time and trace hash at the last report. Both are needed, since a run can reach its end
    /// without another event.
    reported: (u64, u64),
    reported_ms: f64,
    kept: Option<SavedRun>,
    /// Share link of the current run, for opening it in the playground.
    link: Option<String>,
    /// The latest report, if the figure shows numbers from it. Otherwise `null`.
    report: Rc<Value>,
    /// The values of the figure's custom metrics in the latest report.
    measured: Vec<Option<f64>>,
    problem: Option<String>,
    _on_theme: EventListener,
}

impl Component for WithTraffic {
    type Message = FigureMessage;
    type Properties = Props;

    fn create(context: &Context<Self>) -> Self {
        let send = context.link().callback(|message| message);
        WithTraffic {
            ask: send.reform(FigureMessage::Asked),
            change: send.reform(FigureMessage::Design),
            edit_tables: send.reform(FigureMessage::EditTables),
            element: NodeRef::default(),
            visibility: None,
            is_seen: false,
            plays_on: false,
            forgets: None,
            player: Player::new(send.reform(|()| FigureMessage::Drawn)),
            is_reading: false,
            design: Shared::new(Design { number: instance::next(), ..Design::default() }),
            as_opened: String::new(),
            reported: (0, 0),
            reported_ms: 0.0,
            kept: None,
            link: None,
            report: Rc::default(),
            measured: Vec::new(),
            problem: None,
            _on_theme: theme::on_change(send.reform(|()| FigureMessage::ThemeChanged)),
            send,
        }
    }

    fn rendered(&mut self, context: &Context<Self>, first: bool) {
        if first && context.props().on_still.is_some() {
            self.send.emit(FigureMessage::Seen(true));
        } else if let Some(element) = self.element.cast::<Element>().filter(|_| first) {
            self.visibility = VisibilityWatch::watch(&element, self.send.reform(FigureMessage::Seen));
        }
    }

    fn changed(&mut self, context: &Context<Self>, old: &Props) -> bool {
        let props = context.props();
        if props.figure != old.figure || props.link != old.link {
            self.player.stop();
            self.player.run = None;
            (self.kept, self.link, self.problem) = (None, None, None);
            self.as_opened.clear();
            if self.is_seen {
                self.wake(props);
            }
        } else if old.waits_for.is_some() && props.waits_for.is_none() {
            self.plays_on = true;
            self.play_on(props);
        }
        true
    }

    fn destroy(&mut self, _: &Context<Self>) {
        self.player.stop();
    }

    fn update(&mut self, context: &Context<Self>, message: FigureMessage) -> bool {
        let props = context.props();
        match message {
            FigureMessage::Seen(is_seen) => self.see(props, is_seen),
            FigureMessage::Forgotten => self.player.stop(),
            FigureMessage::Read(scenario) => self.open(props, *scenario),
            FigureMessage::WorkerEvent(incoming) => self.receive(props, incoming),
            FigureMessage::Failed(details) => {
                self.player.stop();
                self.problem = Some(text!("figure.broke", details));
            }
            FigureMessage::Drawn => {
                self.player.send_to_worker(ToWorker::Drawn);
                return false;
            }
            FigureMessage::ThemeChanged => self.player.change_colours(),
            FigureMessage::Asked(message) => self.carry_out(props, message),
            FigureMessage::Design(change) => {
                self.problem = None;
                self.change_design(change);
            }
            FigureMessage::EditTables(scenario) => {
                self.problem = None;
                self.player.send_to_worker(ToWorker::Redesign { scenario });
            }
            FigureMessage::Toggle(kind) => self.toggle(props, kind),
            FigureMessage::Do(number) => {
                if let Some(action) = props.figure.actions.get(number) {
                    self.begin_or_lift(props, action.fault.clone(), action.for_ms);
                }
            }
        }
        if let Some(on_still) = props.on_still.as_ref().filter(|_| self.problem.is_some()) {
            self.player.stop();
            on_still.emit(None);
        }
        true
    }

    fn view(&self, context: &Context<Self>) -> Html {
        self.draw(context.props())
    }
}

impl WithTraffic {
    fn see(&mut self, props: &Props, is_seen: bool) {
        if self.is_seen == is_seen {
            return;
        }
        self.is_seen = is_seen;
        if is_seen {
            self.forgets = None;
            if !self.player.has_worker() {
                self.wake(props);
            } else {
                self.play_on(props);
            }
        } else {
            self.plays_on |= self.is_playing();
            self.player.send_to_worker(ToWorker::Pause);
            // Ask for the state now, because a hidden tab draws no frames and so receives none.
            if self.player.run.is_some() {
                self.player.send_to_worker(ToWorker::Standing);
            }
            let send = self.send.clone();
            self.forgets = Some(Timeout::new(UNSEEN_MS, move || send.emit(FigureMessage::Forgotten)));
        }
    }

    fn is_to_play(&self, props: &Props) -> bool {
        self.plays_on && props.waits_for.is_none()
    }

    /// Resumes playback if it is due. Does nothing while the scenario is loading, since the run then opens
    /// playing.
    fn play_on(&self, props: &Props) {
        if self.is_to_play(props) && !self.is_reading {
            self.player.send_to_worker(ToWorker::Play);
        }
    }

    fn is_playing(&self) -> bool {
        self.player.run.as_ref().is_some_and(|run| run.moment.is_playing)
    }

    /// Starts the worker, and resumes the saved run or loads the scenario.
    fn wake(&mut self, props: &Props) {
        let started = self
            .player
            .start(self.send.reform(FigureMessage::WorkerEvent), self.send.reform(FigureMessage::Failed));
        if let Err(details) = started {
            self.problem = Some(details);
            return;
        }
        self.player.send_to_worker(ToWorker::Speed(props.figure.speed));
        self.player.send_to_worker(ToWorker::PauseAt { time_ns: until_ns(props) });
        if let Some(kept) = self.kept.take() {
            let SavedRun { scenario, seed, commands, time_ns } = kept;
            self.player.send_to_worker(ToWorker::Open { scenario, seed: Some(seed), commands, play: false });
            self.player.send_to_worker(ToWorker::Seek { time_ns });
            self.play_on(props);
        } else if !self.is_reading {
            self.is_reading = true;
            let (send, figure) = (self.send.clone(), props.figure.clone());
            let is_linked = props.link.is_some();
            yew::platform::spawn_local(async move {
                let base = if is_linked { Ok(None) } else { read_base(&figure).await.map(Some) };
                send.emit(FigureMessage::Read(Box::new(base)));
            });
        }
        if !props.figure.switches.is_empty() && self.design.switches.is_none() {
            let change = self.change.clone();
            yew::platform::spawn_local(async move {
                change.emit(Change::Loaded(design::read_switches().await));
            });
        }
    }

    fn open(&mut self, props: &Props, scenario: Result<Option<Scenario>, String>) {
        self.is_reading = false;
        self.plays_on |= props.figure.plays && !theme::wants_little_motion();
        let play = self.is_seen && self.is_to_play(props);
        if let Some(link) = &props.link {
            return self.player.send_to_worker(ToWorker::OpenLink { link: link.to_string(), play });
        }
        let figure = &props.figure;
        let Some(base) = scenario.transpose() else { return };
        let applied = base.and_then(|base| figure.applied_to(&base).map_err(|error| error.to_string()));
        match applied {
            Ok(scenario) => {
                let scenario = serde_json::to_string(&scenario).unwrap_or_default();
                self.player.send_to_worker(ToWorker::Open {
                    scenario,
                    seed: figure.seed,
                    commands: Vec::new(),
                    play,
                });
            }
            Err(why) => self.problem = Some(why),
        }
    }

    fn receive(&mut self, props: &Props, incoming: FromWorker) {
        match incoming {
            FromWorker::Opened(layout) => self.opened(props, *layout),
            FromWorker::Scenario { running, as_opened, .. } => {
                // A resumed run opens with the reader's changes, so keep the original.
                if self.as_opened.is_empty() {
                    self.as_opened = as_opened;
                }
                self.change_design(Change::Opened { running, as_opened: self.as_opened.clone() });
            }
            FromWorker::Frame(frame) => self.show(props, *frame),
            FromWorker::Link(link) => self.link = Some(link),
            FromWorker::Rows(answer) => self.player.rows = Some(Rc::new(answer)),
            FromWorker::Remark(what) | FromWorker::Refused(what) => self.problem = Some(what),
            FromWorker::RedesignRefused { field, problem } => {
                self.change_design(Change::Refused { field, problem });
            }
            FromWorker::Standing(status) => {
                self.reported = (status.time_ns, status.trace_hash);
                let scenario = self.design.running_text.to_string();
                self.kept = (!scenario.is_empty()).then(|| SavedRun {
                    scenario,
                    seed: status.seed,
                    commands: status.commands.clone(),
                    time_ns: status.time_ns,
                });
                let changes = changes(&self.design, &props.figure);
                if self.shows_report(props) {
                    self.report = Rc::new(document::parse_tree(&status.report).unwrap_or_default());
                    self.measured = measured(&props.figure, &self.report);
                }
                let outcome = Rc::new(FigureOutcome {
                    standing: *status,
                    scenario: self.design.running_text.to_string(),
                    changes,
                    steps: None,
                    titles: self
                        .player
                        .run
                        .as_ref()
                        .map(|run| Titles::of(&run.layout, None))
                        .unwrap_or_default(),
                });
                if let Some(on_still) = &props.on_still {
                    self.player.stop();
                    return on_still.emit(Some(outcome));
                }
                props.on_report.emit(outcome);
                self.player.send_to_worker(ToWorker::Share);
            }
            // A figure requests none of these.
            _ => {}
        }
    }

    fn opened(&mut self, props: &Props, layout: Layout) {
        let is_hidden =
            |name: &String| !(props.figure.clusters.is_empty() || props.figure.clusters.contains(name));
        let clusters = layout.clusters.iter().enumerate();
        let hidden = clusters.filter(|(_, cluster)| is_hidden(&cluster.name)).map(|(index, _)| index as u8);
        self.player.hidden = Rc::new(hidden.collect());
        self.player.opened(layout);
        self.reported = (0, 0);
        (self.report, self.measured) = Default::default();
        self.problem = None;
        self.player.send_to_worker(ToWorker::Share);
        if let Some(time_ns) = self.still_ns(props) {
            self.player.send_to_worker(ToWorker::Seek { time_ns });
        }
    }

    /// Returns whether the figure shows a design's tables. A figure that plays a link shows only its picture.
    fn shows_tables(&self, props: &Props, cluster: usize) -> bool {
        let parts = self.design.running["clusters"][cluster]["design"]["parts"].as_object();
        let has_tables =
            |part: &Value| ["database", "ring"].iter().any(|kind| part[kind]["tables"].is_string());
        let is_wanted = !props.figure.show.contains(&Part::Rows)
            || !props.figure.editable_tables(&self.design.running, cluster).is_empty();
        props.link.is_none() && is_wanted && parts.is_some_and(|parts| parts.values().any(has_tables))
    }

    fn shows_report(&self, props: &Props) -> bool {
        !props.figure.measures.is_empty()
            || (0..self.player.names.len()).any(|cluster| self.shows_tables(props, cluster))
    }

    /// Returns the simulated time that a printed figure shows, or `None` for an interactive figure.
    fn still_ns(&self, props: &Props) -> Option<u64> {
        let end_ns = props.on_still.as_ref().and(self.player.run.as_ref())?.layout.end_ns;
        Some(until_ns(props).map_or(end_ns, |until_ns| end_ns.min(until_ns)))
    }

    fn show(&mut self, props: &Props, frame: Frame) {
        if let Some(time_ns) = self.still_ns(props) {
            // The next frame is asked for at once, because a hidden tab draws none.
            self.player.send_to_worker(if frame.time_ns >= time_ns {
                ToWorker::Standing
            } else {
                ToWorker::Drawn
            });
            self.player.show(frame);
            return;
        }
        let is_at_end = frame.finished || until_ns(props).is_some_and(|until_ns| frame.time_ns == until_ns);
        if is_at_end || frame.playing && self.is_seen {
            self.plays_on = false;
        }
        let (has_begun, is_at_rest) = (frame.time_ns > 0, !frame.playing);
        let moment = (frame.time_ns, frame.trace_hash);
        let is_due = (props.reports_on_the_way || self.shows_report(props))
            && now_ms() - self.reported_ms >= REPORT_MS;
        if self.player.show(frame) && has_begun && (is_at_rest || is_due) && moment != self.reported {
            (self.reported, self.reported_ms) = (moment, now_ms());
            self.player.send_to_worker(ToWorker::Standing);
        }
    }

    /// Handles the playground commands that a figure supports.
    fn carry_out(&mut self, props: &Props, message: Message) {
        if let Message::Query(request) = message {
            return self.player.send_to_worker(request);
        }
        self.problem = None;
        match message {
            Message::Send(request) => self.player.send_to_worker(request),
            Message::PlayOrPause => self.player.play_or_pause(),
            Message::StepEvent => self.player.step_event(),
            Message::SetSpeed(speed) => self.player.set_speed(speed),
            Message::NewSeed => self.player.new_seed(),
            Message::CutBetween(sides) => {
                self.begin(props, FaultSpec::Partition { groups: sides.into() }, None);
            }
            _ => {}
        }
    }

    /// Applies a settings change immediately, restarting the run with the same seed.
    fn change_design(&mut self, change: Change) {
        let is_by_reader = change.is_by_reader();
        let mut new = (*self.design).clone();
        new.change(change);
        if is_by_reader && new.pending > 0 {
            let scenario = serde_json::to_string(&*new.draft).unwrap_or_default();
            self.player.send_to_worker(ToWorker::Redesign { scenario });
        }
        self.design = Shared::new(new);
    }

    /// Returns the active fault of this kind, excluding faults injected by the figure's custom buttons.
    fn acting<'r>(&self, props: &Props, run: &'r Run, kind: Kind) -> Option<&'r FaultFrame> {
        let is_of_action = |fault: &FaultFrame| {
            props.figure.actions.iter().any(|action| run.label_of(&action.fault) == fault.label)
        };
        let mut acting =
            run.faults.iter().filter(|fault| fault.active && fault.name == kind.appearance().name);
        acting.find(|fault| !is_of_action(fault))
    }

    fn toggle(&mut self, props: &Props, kind: Kind) {
        let Some(run) = &self.player.run else { return };
        if let Some(fault) = self.acting(props, run, kind) {
            return self.player.send_to_worker(ToWorker::Act(Command::Lift { fault: fault.number }));
        }
        let mut draft = Draft::new(kind, &run.layout, None);
        // The default target is a store. If the figure's own fault of this kind hits another node, target
        // that node.
        let own = run.faults.iter().find(|fault| fault.name == kind.appearance().name);
        if let Some(([node], cluster)) =
            own.and_then(|fault| Some((fault.nodes.first()?.as_slice(), run.layout.clusters.first()?)))
            && let Some(node) = cluster.nodes.get(usize::from(*node))
            && ![MYSQL, RING_NODE].contains(&node.role.as_str())
        {
            draft.target = format!("node:{}", node.name);
        }
        match draft.fault(&run.layout) {
            Ok(fault) => self.begin(props, fault, draft.for_ms),
            Err(missing) => self.problem = Some(missing.to_string()),
        }
    }

    /// Lifts the active fault with the same label as `fault`, or injects `fault` if there is none.
    fn begin_or_lift(&mut self, props: &Props, fault: FaultSpec, for_ms: Option<f64>) {
        let Some(run) = &self.player.run else { return };
        let words = run.label_of(&fault);
        match run.faults.iter().find(|other| other.active && other.label == words) {
            Some(acting) => self.player.send_to_worker(ToWorker::Act(Command::Lift { fault: acting.number })),
            None => self.begin(props, fault, for_ms),
        }
    }

    fn begin(&mut self, props: &Props, fault: FaultSpec, for_ms: Option<f64>) {
        self.player.send_to_worker(ToWorker::Act(Command::Begin { fault, for_ms }));
        // A fault has no effect while the run is paused. With a console, the reader needs time to type during it.
        if !props.figure.show.contains(&Part::Rows) {
            self.player.send_to_worker(ToWorker::Play);
        }
    }
}

/// Returns the simulated time at which the figure pauses automatically, in ns.
fn until_ns(props: &Props) -> Option<u64> {
    props.figure.until_ms.map(|ms| SimDuration::from_ms_f64(ms).0)
}

/// Loads the base scenario to which a figure's changes apply.
pub async fn read_base(figure: &Figure) -> Result<Scenario, String> {
    let text = match figure.scenario.as_str() {
        "" => String::new(),
        name if gallery::is_name(name) => site::read(&gallery::file_of(name)).await?,
        name => return Err(text!("figure.no_scenario", name)),
    };
    figure.base(|_| parse(&text).map_err(|error| error.to_string()))
}

/// Returns the figure's settings that the reader has changed, by path.
pub fn changes(design: &Design, figure: &Figure) -> BTreeMap<String, Value> {
    let Design { running, as_opened, .. } = design;
    let changed = |path: &String| {
        let steps = resolve(running, path).ok()?;
        let [value, opened] =
            [running, as_opened].map(|tree| document::at(tree, &steps).cloned().unwrap_or_default());
        // A flag that is off may be left out.
        let value = if value.is_null() && opened.is_boolean() { false.into() } else { value };
        (value != opened).then(|| (path.clone(), value))
    };
    figure.switches.iter().filter_map(changed).collect()
}

fn measured(figure: &Figure, report: &Value) -> Vec<Option<f64>> {
    figure
        .measures
        .iter()
        .map(|measure| Expression::parse(&measure.value).ok()?.number(report).ok()?)
        .collect()
}
