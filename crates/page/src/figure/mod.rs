//! A live figure: a run within a text, with what its reader sees of it and may do to it.
//!
//! What it shows and offers is data, a [`Figure`]. Each has a worker of its own, which is started when the figure is
//! first seen, paused while it is not, and ended when it has not been seen for long; the run is then taken up where
//! it was. Whoever shows a figure hears what came of its run whenever it pauses or is over, to grade it.
//!
//! [`sight`] says whether it is seen, [`view`] draws it from the playground's parts, [`embed`] is the page `embed.html`, which is one figure.
//!
//! **To show a run within a text.** `crates/page/src/figure`'s `LiveFigure` draws a `learn::figure::Figure`. A field of it
//! is data's: what it means stands in `crates/learn/src/figure.rs`, how it looks in `crates/page/src/figure/view.rs`. Tests:
//! `crates/learn/tests/suite/figure.rs`, `tests/browser/embed.test.mjs`.

mod beside;
mod embed;
mod sight;
mod view;

use super::app::Message;
use super::by_hand::ByHandFigure;
use super::design::{self, Change, Design};
use super::faults::{Draft, Kind};
use super::later::later;
use super::player::{Player, now_ms};
use super::run::Run;
use super::shared::Shared;
use super::{gallery, instance, site, theme};
use faultline_engine::SimDuration;
use faultline_learn::figure::Figure;
use faultline_learn::task::Attempt;
use faultline_report::expression::Expression;
use faultline_scenario::fault::FaultSpec;
use faultline_scenario::names::{MYSQL, RING_NODE};
use faultline_scenario::script::Step;
use faultline_scenario::{Scenario, document, parse};
use faultline_session::command::{Command, LoggedCommand};
use faultline_session::frame::{FaultFrame, Frame, Layout};
use faultline_session::protocol::{FromWorker, Standing, ToWorker};
use faultline_session::titles::Titles;
use faultline_sweep::path::resolve;
use faultline_texts::text;
use gloo::events::EventListener;
use gloo::timers::callback::Timeout;
use serde_json::Value;
use std::collections::BTreeMap;
use std::rc::Rc;
use web_sys::Element;
use yew::prelude::*;

pub use beside::Beside;
pub use embed::start as start_embedded;
pub use sight::Sight;
pub use view::Switches;

/// Real milliseconds after which the worker of a figure that nobody sees is ended.
const UNSEEN_MS: u32 = 60_000;
/// Real milliseconds from one report of a playing run to the next.
const REPORT_MS: f64 = 1_000.0;

#[derive(Clone, Properties, PartialEq)]
pub struct Props {
    pub figure: Rc<Figure>,
    /// A share link, to be played in place of the scenario that the figure names.
    #[prop_or_default]
    pub link: Option<AttrValue>,
    /// What the reader has to do before it can be played, in a sentence; it plays once there is nothing left.
    #[prop_or_default]
    pub waits_for: Option<AttrValue>,
    /// What it takes for granted, and whatever else belongs under its caption.
    #[prop_or_default]
    pub children: Html,
    /// Hears what came of the run, whenever it pauses or is over.
    #[prop_or_default]
    pub on_report: Callback<Rc<Came>>,
    /// Whether it hears so every second while it plays, too.
    #[prop_or_default]
    pub reports_on_the_way: bool,
    /// Makes it a still for paper: it runs to its end at once, seen or not, and offers nothing. Hears the run, or none if it failed.
    #[prop_or_default]
    pub on_still: Option<Callback<Option<Rc<Came>>>>,
    /// Whether it stands within a task, and leaves out all but its numbers and controls.
    #[prop_or_default]
    pub is_in_task: bool,
    /// By hand: what its reader did earlier, which it opens with.
    #[prop_or_default]
    pub attempt: Option<Attempt>,
    /// By hand: hears the steps and switches whenever its reader changes them.
    #[prop_or_default]
    pub on_attempt: Callback<Attempt>,
}

/// Draws a figure: one with traffic, or one by hand.
#[component]
pub fn LiveFigure(props: &Props) -> Html {
    match props.figure.script {
        Some(_) => later!(by_hand, ByHandFigure { props: Rc::new(props.clone()) }),
        None => html! { <WithTraffic ..props.clone() /> },
    }
}

/// What came of a run until now, and what its reader did to it.
pub struct Came {
    pub standing: Standing,
    /// The scenario as it runs, as JSON.
    pub scenario: String,
    /// Settings that are not as the figure has them, by the paths of its switches.
    pub changes: BTreeMap<String, Value>,
    /// The steps of a figure by hand, unless they are its own.
    pub steps: Option<Vec<Step>>,
    /// What the picture calls the nodes.
    pub titles: Titles,
}

/// What can happen to a figure.
pub enum FigureMessage {
    Seen(bool),
    /// Nobody has seen it for long.
    Forgotten,
    /// The texts of the interface and the scenario are there.
    Read(Box<Result<Option<Scenario>, String>>),
    Heard(FromWorker),
    Failed(String),
    /// The last frame was drawn; the next may come.
    Drawn,
    ThemeChanged,
    /// One of the playground's parts asks for something.
    Asked(Message),
    /// A setting that is offered, or the list of them.
    Design(Change),
    /// Begins a fault as it is most often meant, or lifts it.
    Toggle(Kind),
    /// Does what an action says, or lifts it.
    Do(usize),
}

/// A run that can be taken up again.
struct Kept {
    scenario: String,
    seed: u64,
    commands: Vec<LoggedCommand>,
    time_ns: u64,
}

pub struct WithTraffic {
    send: Callback<FigureMessage>,
    /// What the parts of the playground ask by: one and the same, or each would be drawn anew with every frame.
    ask: Callback<Message>,
    /// The same for settings.
    change: Callback<Change>,
    element: NodeRef,
    sight: Option<Sight>,
    is_seen: bool,
    /// It is to play when it is seen. This holds until a frame shows that it does: it may go out of sight before that.
    plays_on: bool,
    forgets: Option<Timeout>,
    player: Player,
    is_reading: bool,
    /// The settings that are offered.
    design: Shared<Design>,
    /// The scenario of the figure, before its reader changed anything, as JSON.
    as_opened: String,
    /// The run's time and trace hash when its report was last asked for. It can come to its end without one more event.
    reported: (u64, u64),
    reported_ms: f64,
    kept: Option<Kept>,
    /// Of the run as it is, for the playground.
    link: Option<String>,
    /// The values of the figure's measures, by the last report.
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
            element: NodeRef::default(),
            sight: None,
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
            self.sight = Sight::watch(&element, self.send.reform(FigureMessage::Seen));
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
            FigureMessage::Heard(said) => self.hear(props, said),
            FigureMessage::Failed(details) => {
                self.player.stop();
                self.problem = Some(text!("figure.broke", details));
            }
            FigureMessage::Drawn => {
                self.player.tell(ToWorker::Drawn);
                return false;
            }
            FigureMessage::ThemeChanged => self.player.change_colours(),
            FigureMessage::Asked(message) => self.carry_out(message),
            FigureMessage::Design(change) => {
                self.problem = None;
                self.change_design(change);
            }
            FigureMessage::Toggle(kind) => self.toggle(props, kind),
            FigureMessage::Do(number) => {
                if let Some(action) = props.figure.actions.get(number) {
                    self.begin_or_lift(action.fault.clone(), action.for_ms);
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
            self.player.tell(ToWorker::Pause);
            // At once: in a hidden tab no frame is drawn, and none comes.
            if self.player.run.is_some() {
                self.player.tell(ToWorker::Standing);
            }
            let send = self.send.clone();
            self.forgets = Some(Timeout::new(UNSEEN_MS, move || send.emit(FigureMessage::Forgotten)));
        }
    }

    fn is_to_play(&self, props: &Props) -> bool {
        self.plays_on && props.waits_for.is_none()
    }

    /// While the scenario is being read there is no run: it is opened playing.
    fn play_on(&self, props: &Props) {
        if self.is_to_play(props) && !self.is_reading {
            self.player.tell(ToWorker::Play);
        }
    }

    fn is_playing(&self) -> bool {
        self.player.run.as_ref().is_some_and(|run| run.moment.is_playing)
    }

    /// Starts the worker, and reads what it is to run.
    fn wake(&mut self, props: &Props) {
        let started = self
            .player
            .start(self.send.reform(FigureMessage::Heard), self.send.reform(FigureMessage::Failed));
        if let Err(details) = started {
            self.problem = Some(details);
            return;
        }
        self.player.tell(ToWorker::Speed(props.figure.speed));
        self.player.tell(ToWorker::PauseAt { time_ns: until_ns(props) });
        if let Some(kept) = self.kept.take() {
            let Kept { scenario, seed, commands, time_ns } = kept;
            self.player.tell(ToWorker::Open { scenario, seed: Some(seed), commands, play: false });
            self.player.tell(ToWorker::Seek { time_ns });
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
            return self.player.tell(ToWorker::OpenLink { link: link.to_string(), play });
        }
        let figure = &props.figure;
        let Some(base) = scenario.transpose() else { return };
        let applied = base.and_then(|base| figure.applied_to(&base).map_err(|error| error.to_string()));
        match applied {
            Ok(scenario) => {
                let scenario = serde_json::to_string(&scenario).unwrap_or_default();
                self.player.tell(ToWorker::Open { scenario, seed: figure.seed, commands: Vec::new(), play });
            }
            Err(why) => self.problem = Some(why),
        }
    }

    fn hear(&mut self, props: &Props, said: FromWorker) {
        match said {
            FromWorker::Opened(layout) => self.opened(props, *layout),
            FromWorker::Scenario { running, as_opened, .. } => {
                // A run that is taken up again was opened as it had become.
                if self.as_opened.is_empty() {
                    self.as_opened = as_opened;
                }
                self.change_design(Change::Opened { running, as_opened: self.as_opened.clone() });
            }
            FromWorker::Frame(frame) => self.show(props, *frame),
            FromWorker::Link(link) => self.link = Some(link),
            FromWorker::Remark(what) | FromWorker::Refused(what) => self.problem = Some(what),
            FromWorker::RedesignRefused { field, problem } => {
                self.change_design(Change::Refused { field, problem });
            }
            FromWorker::Standing(standing) => {
                self.reported = (standing.time_ns, standing.trace_hash);
                let scenario = self.design.running_text.to_string();
                self.kept = (!scenario.is_empty()).then(|| Kept {
                    scenario,
                    seed: standing.seed,
                    commands: standing.commands.clone(),
                    time_ns: standing.time_ns,
                });
                let changes = changes(&self.design, &props.figure);
                self.measured = measured(&props.figure, &standing.report);
                let came = Rc::new(Came {
                    standing: *standing,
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
                    return on_still.emit(Some(came));
                }
                props.on_report.emit(came);
                self.player.tell(ToWorker::Share);
            }
            // It asks for none of these.
            FromWorker::Ready
            | FromWorker::Followed(_)
            | FromWorker::Redrawn(_)
            | FromWorker::Measured(_)
            | FromWorker::Recorded { .. }
            | FromWorker::Reported(_)
            | FromWorker::Told(_)
            | FromWorker::Steps(_)
            | FromWorker::File { .. } => {}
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
        self.measured.clear();
        self.problem = None;
        self.player.tell(ToWorker::Share);
        if let Some(time_ns) = self.still_ns(props) {
            self.player.tell(ToWorker::Seek { time_ns });
        }
    }

    /// The moment that it shows, if it is a still.
    fn still_ns(&self, props: &Props) -> Option<u64> {
        let end_ns = props.on_still.as_ref().and(self.player.run.as_ref())?.layout.end_ns;
        Some(until_ns(props).map_or(end_ns, |until_ns| end_ns.min(until_ns)))
    }

    fn show(&mut self, props: &Props, frame: Frame) {
        if let Some(time_ns) = self.still_ns(props) {
            // The next frame is asked for at once, because a hidden tab draws none.
            self.player.tell(if frame.time_ns >= time_ns { ToWorker::Standing } else { ToWorker::Drawn });
            self.player.show(frame);
            return;
        }
        let is_at_end = frame.finished || until_ns(props).is_some_and(|until_ns| frame.time_ns == until_ns);
        if is_at_end || frame.playing && self.is_seen {
            self.plays_on = false;
        }
        let (has_begun, is_at_rest) = (frame.time_ns > 0, !frame.playing);
        let moment = (frame.time_ns, frame.trace_hash);
        let is_due = (props.reports_on_the_way || !props.figure.measures.is_empty())
            && now_ms() - self.reported_ms >= REPORT_MS;
        if self.player.show(frame) && has_begun && (is_at_rest || is_due) && moment != self.reported {
            (self.reported, self.reported_ms) = (moment, now_ms());
            self.player.tell(ToWorker::Standing);
        }
    }

    /// What the parts of the playground ask for, as far as a figure can offer it.
    fn carry_out(&mut self, message: Message) {
        self.problem = None;
        match message {
            Message::Send(said) => self.player.tell(said),
            Message::PlayOrPause => self.player.play_or_pause(),
            Message::StepEvent => self.player.step_event(),
            Message::SetSpeed(speed) => self.player.set_speed(speed),
            Message::NewSeed => self.player.new_seed(),
            Message::CutBetween(sides) => {
                self.begin(FaultSpec::Partition { groups: sides.into() }, None);
            }
            _ => {}
        }
    }

    /// What is changed is applied at once: the run begins anew, with the same seed.
    fn change_design(&mut self, change: Change) {
        let is_by_reader = change.is_by_reader();
        let mut new = (*self.design).clone();
        new.change(change);
        if is_by_reader && new.pending > 0 {
            let scenario = serde_json::to_string(&*new.draft).unwrap_or_default();
            self.player.tell(ToWorker::Redesign { scenario });
        }
        self.design = Shared::new(new);
    }

    /// The fault of a kind that acts now, unless it is what an action does.
    fn acting<'r>(&self, props: &Props, run: &'r Run, kind: Kind) -> Option<&'r FaultFrame> {
        let is_of_action = |fault: &FaultFrame| {
            props.figure.actions.iter().any(|action| run.label_of(&action.fault) == fault.label)
        };
        let mut acting = run.faults.iter().filter(|fault| fault.active && fault.name == kind.face().name);
        acting.find(|fault| !is_of_action(fault))
    }

    fn toggle(&mut self, props: &Props, kind: Kind) {
        let Some(run) = &self.player.run else { return };
        if let Some(fault) = self.acting(props, run, kind) {
            return self.player.tell(ToWorker::Act(Command::Lift { fault: fault.number }));
        }
        let mut draft = Draft::new(kind, &run.layout, None);
        // A fault usually hits a store. In a figure that is about another node, it hits that one.
        let own = run.faults.iter().find(|fault| fault.name == kind.face().name);
        if let Some(([node], cluster)) =
            own.and_then(|fault| Some((fault.nodes.first()?.as_slice(), run.layout.clusters.first()?)))
            && let Some(node) = cluster.nodes.get(usize::from(*node))
            && ![MYSQL, RING_NODE].contains(&node.role.as_str())
        {
            draft.target = format!("node:{}", node.name);
        }
        match draft.fault(&run.layout) {
            Ok(fault) => self.begin(fault, draft.for_ms),
            Err(missing) => self.problem = Some(missing.to_string()),
        }
    }

    /// Lifts a fault that acts and is called the same, or begins it.
    fn begin_or_lift(&mut self, fault: FaultSpec, for_ms: Option<f64>) {
        let Some(run) = &self.player.run else { return };
        let words = run.label_of(&fault);
        match run.faults.iter().find(|other| other.active && other.label == words) {
            Some(acting) => self.player.tell(ToWorker::Act(Command::Lift { fault: acting.number })),
            None => self.begin(fault, for_ms),
        }
    }

    fn begin(&mut self, fault: FaultSpec, for_ms: Option<f64>) {
        self.player.tell(ToWorker::Act(Command::Begin { fault, for_ms }));
        // While time stands still, nothing would come of it.
        self.player.tell(ToWorker::Play);
    }
}

/// Where it pauses by itself.
fn until_ns(props: &Props) -> Option<u64> {
    props.figure.until_ms.map(|ms| SimDuration::from_ms_f64(ms).0)
}

/// The scenario that a figure's changes are made to.
pub async fn read_base(figure: &Figure) -> Result<Scenario, String> {
    let text = match figure.scenario.as_str() {
        "" => String::new(),
        name if gallery::is_name(name) => site::read(&gallery::file_of(name)).await?,
        name => return Err(text!("figure.no_scenario", name)),
    };
    figure.base(|_| parse(&text).map_err(|error| error.to_string()))
}

/// Switches that stand otherwise than the figure has them.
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

fn measured(figure: &Figure, report: &str) -> Vec<Option<f64>> {
    let report = if figure.measures.is_empty() {
        Value::Null
    } else {
        document::parse_tree(report).unwrap_or_default()
    };
    figure
        .measures
        .iter()
        .map(|measure| Expression::parse(&measure.value).ok()?.number(&report).ok()?)
        .collect()
}
