//! The root component: the page's state and the messages that change it.
//!
//! Components read plain values and send a [`Message`]; only [`App::update`] changes state. It is a dispatch
//! table, and the handlers are in the submodules.

mod browser_events;
mod commands;
mod evidence;
mod files;
mod from_worker;
mod history;
mod keys;
mod popups;
mod redesign;
mod saving;
mod sizing;
mod stage;
mod view;

pub use redesign::lay_out_all;

use super::board::{BoardCommand, Boards};
use super::dialog::Anchor;
use super::faults::Kind;
use super::focus::FocusKeeper;
use super::player::Player;
use super::playground::{Question, Section};
use super::route::{self, Route, Task};
use super::running::Running;
use super::shared::Shared;
use super::sizing::{Act, AnySizing};
use super::theme::Theme;
use faultline_driver::protocol::FromWorker;
use faultline_driver::protocol::ToWorker;
use faultline_driver::question::Sight;
use faultline_scenario::fault::{FaultSpec, Selector};
use faultline_session::command::Command;
use faultline_session::trace_view::TraceAnswer;
use faultline_texts::text;
use faultline_words::frame::{Answers, Layout};
use faultline_workload::recorded::KeyParts;
use gloo::events::EventListener;
use gloo::timers::callback::Timeout;
use std::cell::RefCell;
use std::pin::Pin;
use std::rc::Rc;
use web_sys::{File, KeyboardEvent};
use yew::prelude::*;

/// An event or command for the page's root component.
pub enum Message {
    /// A message from the simulation worker.
    WorkerEvent(FromWorker),
    WorkerFailed(String),
    /// The last state update from the worker has been drawn, so the worker may send the next.
    Drawn,
    /// The URL changed: the user followed a link or pressed Back.
    RouteChanged,
    /// The list of bundled scenario names has loaded.
    NamesLoaded(Result<Vec<String>, String>),
    /// A bundled scenario's JSON has loaded.
    ScenarioLoaded {
        name: String,
        text: Result<String, String>,
    },
    /// The page is about to reload, so the run must be written to the URL.
    Leave,
    /// A key press that reached the window.
    Key(KeyboardEvent),
    SystemThemeChanged,
    /// The UI language changed to that of a lesson.
    LanguageChanged,
    /// Reloads the page in the language with this tag.
    ChooseLanguage(String),

    /// The scenario (JSON) of the challenge or level at this route has loaded.
    OpenTask(Route, String),
    /// Continues the interview beside a design editor that holds this scenario (JSON).
    OpenInterviewBoard(String),
    /// Forwards a message to the simulation worker.
    Send(ToWorker),
    /// Forwards a request that does not change the run, such as one for a trace.
    Query(ToWorker),
    PlayOrPause,
    StepBack,
    StepEvent,
    SetSpeed(f64),
    NewSeed,
    Share,
    CopyTrace,
    /// Copies the HTML that embeds the shared run in another site.
    CopyEmbedCode,
    /// Downloads one of the run's export files, named as in `report::files`.
    SaveFile(String),
    SavePicture,
    SaveFilm,
    /// The result of a clipboard write. `refused` holds the text if the write failed.
    Copied {
        what: Clip,
        refused: Option<String>,
    },

    /// Opens the file picker.
    ChooseFiles,
    /// Detects the type of each file and opens it in the matching view.
    OpenFiles(Vec<File>),
    /// Navigates to `hash` and shows `arrival_notice` there.
    GoTo {
        hash: String,
        arrival_notice: String,
    },
    /// Replays recorded traffic in place of the open run's generated workload.
    Replay(Replay),
    /// Shows the rows and the console in place of the pictures, or the pictures again.
    ShowRows(bool),
    /// Opens the console if a design has tables, and otherwise the page where requests are sent by hand.
    SendByHand,
    /// Opens the global search.
    Find,
    /// Turns presentation mode, for a projector, on or off.
    Present(bool),
    /// Shows a dialog above the current page.
    ShowPanel(Html),
    ClosePanel,
    /// Shows an error notice for an action that was rejected.
    Refuse(String),
    /// Reports why the run at a route could not be opened.
    NotOpened(Route, String),

    /// Injects a fault for a duration in simulated ms, or until it is lifted if `None`.
    Begin(FaultSpec, Option<f64>),
    /// Partitions the network between two sets of nodes, after the user has drawn a line between them.
    CutBetween([Selector; 2]),
    StartDrawing,
    StopDrawing,
    Inspect(Option<NodeAddress>),

    /// Opens the evidence for a violation, a narration line, a time span or a network partition.
    Look(Sight),
    /// Makes the next opened link seek to `time_ns`, pause there, and show the diagram `sight`, if any.
    OpenNextAt {
        time_ns: u64,
        sight: Option<Sight>,
    },
    /// Opens the space-time diagram of the most recent operations.
    LookCloser,

    /// Applies an edit of the designs. Holds the layout to show and the scenario (JSON) to run.
    Redraw {
        layout: Shared<Layout>,
        scenario: String,
    },
    /// Toggles the palette of parts.
    SwitchPalette,
    /// Toggles the scenario's settings panel.
    SwitchSettings,
    /// Sends a command to the editor of the design with this index, opening the editor if necessary.
    BoardCommand(u8, BoardCommand),
    /// Zooms every picture to fit its panel.
    Fit,
    /// Follows the key of this name, or a popular one if the name is empty.
    FollowKey(String),
    /// Selects the chart of a headline result, such as latency or cost, and expands or collapses its detailed
    /// metrics.
    Ask(Question),
    /// Selects the design to show on screens that fit only one picture.
    ShowDesign(u8),
    /// Reopens the design editor after the design in browser storage was replaced.
    OpenBoard,
    /// Sets which designs are editable.
    ShowBoards(Boards),
    /// Marks the parts of a design with these keys as single points of failure, until the design changes.
    MarkWeakSpots(usize, Vec<String>),

    /// Reports the number of settings that differ from the scenario as opened.
    Changed(usize),
    /// Overrides the USD price of an item on the price sheet. `None` restores the default.
    SetPrice(String, Option<f64>),
    /// Starts the search for a cheaper design of the cluster with this index.
    RightSize(u8, crate::sizing::Mode),
    /// The code that searches for a cheaper design has loaded, or failed to load (`None`).
    SizingOpened(Option<Box<dyn AnySizing>>),
    Sizing(Act),

    OpenPopup(Popup, Anchor),
    ClosePopup,
    KeyBy(KeyParts),
    SwitchTheme,
    DismissNotice,
}

/// Loads the challenge or level of this name, and returns its scenario (JSON) as the user left it, or as it begins.
pub type Begin = fn(String) -> Pin<Box<dyn Future<Output = Result<String, String>>>>;

/// A file of recorded traffic that the user opened.
pub struct Replay {
    pub file_name: String,
    pub text: Rc<str>,
    /// Share link of the run in which to replay the traffic if no run is open.
    pub link: String,
}

/// The kind of text being copied to the clipboard.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Clip {
    Link,
    /// The URL of a page that has no run.
    Address,
    EmbedCode,
    TraceHash,
}

/// Identifies one node of a cluster, or its clients in one zone.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NodeAddress {
    pub cluster: u8,
    pub nodes: Vec<u16>,
}

/// A menu or dialog above the page. At most one is open at a time.
#[derive(Clone, PartialEq, Debug)]
pub enum Popup {
    Fault(Kind),
    /// The context menu of some nodes, with their component's key if it was opened in the design editor.
    Node(NodeAddress, Option<String>),
    Menu,
    /// The list of all fault kinds.
    Faults,
    /// The playback menu: speed, single-stepping, seed and trace hash.
    Playback,
    Charts,
    /// The menu of actions on a whole design.
    Design(u8),
    /// The legend of a cluster's picture.
    Legend(u8),
    /// The list of designs saved in the browser.
    Designs,
    Futures,
    /// A cluster's bill and capacity estimates.
    Bill(u8),
    Shortcuts,
    Languages,
    /// The dialog that searches for faults that break a design.
    Breaking,
    /// The same dialog, which goes on to the fixes.
    Fixing,
    /// A summary of how many recorded requests were imported and skipped.
    Recorded {
        taken: u64,
        skipped: u64,
        first_skipped: Vec<String>,
        notes: Vec<String>,
    },
    /// Instructions and options for importing recorded traffic.
    Traffic,
    /// The menu of files that can be exported from the run.
    Files,
    /// The dialog that saves a film of the run with this share link.
    Film(AttrValue),
    /// The dialog with the evidence for a violation, a narration line, a time span or a network partition.
    Evidence(Sight),
    /// The dialog that follows a request of a design, opened from a headline question.
    Trace(u8, Question),
    /// The trace of the request that shows a cause in a cluster.
    Cause(u8, Rc<faultline_words::explanation::Reason>),
    /// The explanation of a term, both in its current context and from the glossary.
    Explained {
        title: AttrValue,
        here: AttrValue,
        term: AttrValue,
    },
    /// Text that the clipboard refused, shown for manual copying.
    ByHand(Clip, AttrValue),
}

/// A short notification at the bottom of the page.
#[derive(Clone, PartialEq, Debug)]
pub struct Notice {
    pub text: String,
    /// Whether the notice is an error message.
    pub is_refusal: bool,
    /// Whether the notice has a button that copies the run's embed code.
    pub offers_embedding: bool,
}

/// The top-level view that is shown.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Page {
    First,
    Gallery,
    Playground,
    Sizing,
    OnCall,
    Interview,
    Learn,
    Study,
    Walkthrough,
    Challenges,
    Campaign,
    Practise,
    ByHand,
    Anomalies,
}

/// An action deferred until the worker returns the run's share link, which lets the user come back to the
/// run.
enum Deferred {
    Leave,
    TakePicture,
    Film,
    /// Reloads the page in the language with this tag.
    Speak(String),
    GoTo {
        hash: String,
        arrival_notice: String,
    },
    /// Replays recorded traffic. Holds the share link to use if no run is open.
    Replay(String),
    /// Opens the page for sending requests by hand. A scripted run is shown only there, so Back skips the
    /// playground.
    ByHand {
        has_script: bool,
    },
}

pub struct App {
    send: Callback<Message>,
    player: Player,
    page: Page,
    /// The site section highlighted in the navigation bar.
    section: Section,
    /// Count of faults, repairs and restarts. See
    /// [`BoardEditors::interventions`](crate::board::BoardEditors).
    interventions: u32,
    faults_begun: u32,
    /// Name of the first bundled scenario, once the list has loaded.
    first_scenario: Option<String>,
    /// The loading message, while a run is being opened.
    opening: Option<String>,
    then: Option<Deferred>,
    /// A notice to show after the next navigation.
    arrival_notice: Option<String>,
    /// Count of opened files. A page that shows a file reloads it when the count changes.
    files: u32,
    running: Shared<Running>,
    boards: Boards,
    shows_palette: bool,
    /// Whether the user wants *Rows* in place of the pictures, where a design has tables.
    shows_rows: bool,
    /// The latest command to the design editor, with a sequence number and the index of its design.
    order: Option<(u32, u8, BoardCommand)>,
    history: history::Stored,
    /// The headline result, such as latency or cost, that is charted, and whether its detailed metrics are
    /// expanded.
    question: (Question, bool),
    /// The headline metrics before the last design change, and the simulated time in ns until which they are
    /// shown.
    before_change: (Rc<Vec<Answers>>, u64),
    /// Index of the design whose picture is shown on a phone.
    shown: u8,
    /// The design that was chosen before. Where only two of four pictures fit, it is the second.
    shown_before: u8,
    /// Whether a low window shows only two of three pictures.
    is_crowded: bool,
    /// The text in the field of the followed key.
    typed_key: String,
    /// Number of times the zoom-to-fit button was pressed.
    fits: u32,
    /// The URL fragment at the time of the user's last change to the run, such as an edit, a fault or a
    /// restart. From then on, the URL tracks the run.
    redrawn_at: Option<String>,
    /// The scenario after the latest edit, and the number of the worker's answer that will have it.
    latest_edit: Option<(String, u32)>,
    /// Number of settings that differ from the scenario as opened.
    changed: usize,
    sizing: Option<Box<dyn AnySizing>>,
    /// The cluster for which to search for a cheaper design, once the worker has sent the run's scenario.
    sizes_next: Option<(u8, crate::sizing::Mode)>,
    /// The seek target from [`Message::OpenNextAt`]. It moves to `arrives_at` once the run is open and
    /// seeking.
    opens_at: Option<(u64, Option<Sight>)>,
    arrives_at: Option<(u64, Option<Sight>)>,
    /// The incident name and seed from the URL.
    on_call: AttrValue,
    /// The interview's sub-path from the URL.
    interview: AttrValue,
    /// Whether the playground is serving as the design editor of an interview.
    is_interviewed: bool,
    /// The lesson path from the URL.
    learn: AttrValue,
    /// The URL path of a study plan or exercise, and a count of visits to such paths.
    study: (AttrValue, u32),
    /// The URL path after `#/walkthrough/`.
    walkthrough: AttrValue,
    /// The share link open on the page for sending single requests, and a count of visits to that page.
    by_hand: (AttrValue, u32),
    /// The challenge or level being played, with its name.
    task: Option<(Task, AttrValue)>,
    popup: Option<(Popup, Anchor)>,
    /// The worker's latest encoded [`Answer`](faultline_driver::question::Answer), which a lazily loaded
    /// dialog decodes.
    worker_answer: Option<Rc<Vec<u8>>>,
    /// The latest figures of each design's named requests.
    requests: Rc<Vec<faultline_session::request_figures::DesignRequests>>,
    /// The worker's latest trace.
    trace: Option<Rc<TraceAnswer>>,
    /// Buffers keystrokes typed while the search dialog is still loading.
    sought: Option<Rc<RefCell<String>>>,
    /// A dialog above the page, such as the search or the view of an opened file.
    panel: Option<Html>,
    /// The URL components from which row keys are derived when replaying recorded HTTP requests.
    key_parts: KeyParts,
    /// File name and text of the most recently opened traffic recording.
    traffic: Option<(String, Rc<str>)>,
    /// Recorded traffic that is waiting for its run to open.
    to_replay: Option<Replay>,
    notice: Option<Notice>,
    notice_ends: Option<Timeout>,
    inspected: Option<NodeAddress>,
    /// Whether presentation mode, for a projector, is on.
    is_presented: bool,
    is_drawing: bool,
    /// The most recently chosen fault duration, in ms. `None` means until lifted.
    for_ms: Option<f64>,
    theme: Theme,
    _listeners: Vec<EventListener>,
    _focus: Option<FocusKeeper>,
}

impl Component for App {
    type Message = Message;
    type Properties = ();

    fn create(context: &Context<Self>) -> Self {
        let send = context.link().callback(|message| message);
        let mut player = Player::new(send.reform(|()| Message::Drawn));
        let started = player.start(send.reform(Message::WorkerEvent), send.reform(Message::WorkerFailed));
        if let Err(details) = started {
            super::failure::show(text!("app.not-started"), &details);
        }
        let mut app = App {
            player,
            page: Page::Playground,
            section: Section::Scenarios,
            interventions: 0,
            faults_begun: 0,
            first_scenario: None,
            opening: None,
            then: None,
            arrival_notice: None,
            files: 0,
            running: Shared::new(Running::default()),
            boards: Boards::default(),
            shows_palette: false,
            shows_rows: false,
            order: None,
            history: history::Stored::default(),
            question: Default::default(),
            before_change: Default::default(),
            shown: 0,
            shown_before: 1,
            is_crowded: false,
            typed_key: String::new(),
            fits: 0,
            _focus: FocusKeeper::begin(),
            redrawn_at: None,
            latest_edit: None,
            changed: 0,
            sizing: None,
            sizes_next: None,
            opens_at: None,
            arrives_at: None,
            on_call: AttrValue::default(),
            interview: AttrValue::default(),
            is_interviewed: false,
            learn: AttrValue::default(),
            study: Default::default(),
            walkthrough: AttrValue::default(),
            by_hand: Default::default(),
            task: None,
            popup: None,
            worker_answer: None,
            trace: None,
            requests: Rc::default(),
            sought: None,
            panel: None,
            traffic: None,
            to_replay: None,
            key_parts: KeyParts::default(),
            notice: None,
            notice_ends: None,
            inspected: None,
            is_presented: false,
            is_drawing: false,
            for_ms: None,
            theme: Theme::current(),
            _listeners: browser_events::listen(&send),
            send,
        };
        app.go(Route::current());
        app
    }

    fn update(&mut self, _: &Context<Self>, message: Message) -> bool {
        let has_changed = match message {
            Message::WorkerEvent(reply) => self.receive(reply),
            Message::WorkerFailed(details) => self.worker_failed(&details),
            Message::Drawn => self.send_to_worker(ToWorker::Drawn),
            Message::RouteChanged => self.go(Route::current()),
            Message::NamesLoaded(names) => self.names_loaded(names),
            Message::ScenarioLoaded { name, text } => self.scenario_loaded(&name, text),
            Message::Leave => self.leave(),
            Message::Key(event) => self.handle_key(&event),
            Message::LanguageChanged => true,
            Message::ChooseLanguage(tag) => self.leave_for(Deferred::Speak(tag)),
            Message::SystemThemeChanged => self.follow_system_theme(),

            Message::OpenTask(route, scenario) => self.open_task(route, scenario),
            Message::OpenInterviewBoard(scenario) => self.open_interview_board(scenario),
            Message::Send(request) => self.send_to_worker(request),
            Message::Query(request) => {
                self.player.send_to_worker(request);
                false
            }
            Message::PlayOrPause => self.play_or_pause(),
            Message::StepBack => self.step_back(),
            Message::StepEvent => self.step_event(),
            Message::SetSpeed(speed) => self.set_speed(speed),
            Message::NewSeed => self.new_seed(),
            Message::Share => self.share(),
            Message::CopyTrace => self.copy_trace(),
            Message::CopyEmbedCode => self.copy_embed_code(),
            Message::SaveFile(name) => self.ask_for_file(name),
            Message::SavePicture => self.save_picture(),
            Message::SaveFilm => self.leave_for(Deferred::Film),
            Message::Copied { what, refused } => self.copied(what, refused),

            Message::ChooseFiles => self.choose_files(),
            Message::OpenFiles(files) => self.open_files(files),
            Message::GoTo { hash, arrival_notice } => self.leave_for(Deferred::GoTo { hash, arrival_notice }),
            Message::Replay(replay) => {
                self.to_replay = Some(replay);
                false
            }
            Message::ShowRows(is_shown) => self.show_rows(is_shown),
            Message::SendByHand => self.send_by_hand(),
            Message::Find => self.find(),
            Message::Present(is_presented) => self.present(is_presented),
            Message::ShowPanel(panel) => self.show_panel(panel),
            Message::ClosePanel => {
                self.sought = None;
                self.panel.take().is_some()
            }
            Message::Refuse(why) => self.refuse(why),
            Message::NotOpened(route, why) => self.not_opened(&route, why),

            Message::Begin(fault, for_ms) => self.begin(fault, for_ms),
            Message::CutBetween(sides) => self.cut_between(sides),
            Message::StartDrawing => self.start_drawing(),
            Message::StopDrawing => self.stop_drawing(),
            Message::Inspect(node) => self.inspect(node),

            Message::Look(sight) => self.look(sight),
            Message::LookCloser => self.look_closer(),
            Message::OpenNextAt { time_ns, sight } => {
                self.opens_at = Some((time_ns, sight));
                false
            }

            Message::Redraw { layout, scenario } => self.redraw(layout, scenario),
            Message::SwitchPalette => self.switch_palette(),
            Message::SwitchSettings => self.switch_settings(),
            Message::BoardCommand(cluster, order) => self.send_board_command(cluster, order),
            Message::Fit => self.fit(),
            Message::FollowKey(name) => self.follow_key(name),
            Message::Ask(question) => self.ask(question),
            Message::ShowDesign(cluster) => self.show_design(cluster),
            Message::OpenBoard => route::go_to(route::BUILD) || self.go(Route::Build),
            Message::MarkWeakSpots(cluster, parts) => {
                self.player.run.as_mut().map(|run| run.mark_weak_spots(cluster, &parts)).is_some()
            }
            Message::ShowBoards(boards) => self.show_boards(boards),
            Message::Changed(settings) => std::mem::replace(&mut self.changed, settings) != settings,
            Message::SetPrice(item, usd) => self.set_price(&item, usd),
            Message::RightSize(cluster, mode) => self.right_size((cluster, mode)),
            Message::SizingOpened(sizing) => self.sizing_opened(sizing),
            Message::Sizing(act) => self.sizing.as_mut().is_some_and(|sizing| sizing.act(act)),

            Message::OpenPopup(popup, anchor) => self.open_popup(popup, anchor),
            Message::ClosePopup => self.close_popup(),
            Message::KeyBy(parts) => std::mem::replace(&mut self.key_parts, parts) != parts,
            Message::SwitchTheme => self.switch_theme(),
            Message::DismissNotice => self.notice.take().is_some(),
        };
        self.replay_if_due() || has_changed
    }

    fn view(&self, _: &Context<Self>) -> Html {
        self.page()
    }
}

impl App {
    /// Sends a message to the worker. Returns `false`, since no redraw is needed.
    fn send_to_worker(&mut self, request: ToWorker) -> bool {
        use ToWorker::{Act, Redesign, Redo, Redraw, Restart, SwitchBranch, Undo};
        if matches!(request, Act(_) | Restart { .. } | SwitchBranch { .. } | Undo | Redo) {
            self.interventions = self.interventions.wrapping_add(1);
            self.before_change = Default::default();
        }
        if matches!(
            request,
            Act(_) | Restart { .. } | SwitchBranch { .. } | Undo | Redo | Redraw { .. } | Redesign { .. }
        ) {
            self.redrawn_at = Some(route::hash());
        }
        self.faults_begun += u32::from(matches!(request, Act(Command::Begin { .. })));
        self.player.send_to_worker(request);
        false
    }

    /// Shows a notice at the bottom of the page. An error stays until it is dismissed.
    fn show_notice(&mut self, text: impl Into<String>, is_refusal: bool) {
        const SEEN_MS: u32 = 7_000;
        self.notice = Some(Notice { text: text.into(), is_refusal, offers_embedding: false });
        self.notice_ends = None;
        if !is_refusal {
            self.end_notice_after(SEEN_MS);
        }
    }

    fn end_notice_after(&mut self, ms: u32) {
        let send = self.send.clone();
        self.notice_ends = Some(Timeout::new(ms, move || send.emit(Message::DismissNotice)));
    }
}
