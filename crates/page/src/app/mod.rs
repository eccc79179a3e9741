//! The root of the page: what it knows, and everything that can happen to it.
//!
//! Components read plain values and send a [`Message`]; only [`App::update`]
//! changes anything. It is a dispatch table; what it calls stands in the files
//! beside this one.

mod commands;
mod evidence;
mod files;
mod from_outside;
mod from_worker;
mod history;
mod keys;
mod popups;
mod redesign;
mod saving;
mod sizing;
mod stage;
mod view;

use super::board::{Boards, Order};
use super::dialog::Anchor;
use super::faults::Kind;
use super::focus::FocusKeeper;
use super::player::Player;
use super::playground::{Question, Section};
use super::route::{self, Route};
use super::running::Running;
use super::shared::Shared;
use super::sizing::{Act, AnySizing};
use super::theme::Theme;
use faultline_scenario::fault::{FaultSpec, Selector};
use faultline_session::command::Command;
use faultline_session::frame::{Answers, Layout};
use faultline_session::protocol::{FromWorker, ToWorker};
use faultline_session::question::Sight;
use faultline_texts::text;
use faultline_workload::recorded::KeyParts;
use gloo::events::EventListener;
use gloo::timers::callback::Timeout;
use std::cell::RefCell;
use std::rc::Rc;
use web_sys::{File, KeyboardEvent};
use yew::prelude::*;

/// Everything that can happen to the page.
pub enum Message {
    /// The worker said something.
    Heard(FromWorker),
    WorkerFailed(String),
    /// The last frame was drawn; the next may come.
    Drawn,
    /// The address changed: a link was followed, or Back pressed.
    RouteChanged,
    /// The names of the site's scenarios are there.
    NamesLoaded(Result<Vec<String>, String>),
    /// The text of one scenario is there.
    ScenarioLoaded {
        name: String,
        text: Result<String, String>,
    },
    /// The page is about to be reloaded: its run is to stand in the address.
    Leave,
    /// A key was pressed where nothing else wanted it.
    Key(KeyboardEvent),
    SystemThemeChanged,
    /// The page speaks the language of a lesson now.
    LanguageChanged,
    /// Loads the page again in the language with this tag.
    ChooseLanguage(String),

    /// The design that a challenge begins with is there.
    OpenChallenge {
        name: String,
        scenario: String,
    },
    /// The interview goes on beside a board with this scenario (JSON).
    OpenInterviewBoard(String),
    /// Tells the worker something that changes nothing here.
    Send(ToWorker),
    PlayOrPause,
    StepBack,
    StepEvent,
    SetSpeed(f64),
    NewSeed,
    Share,
    CopyTrace,
    /// The code that shows the shared run on somebody's page.
    CopyEmbedCode,
    /// Saves a file of the run, by its name in `report::files`.
    SaveFile(String),
    SavePicture,
    /// The clipboard took it, or did not: then here is the text.
    Copied {
        what: Clip,
        refused: Option<String>,
    },

    /// Lets somebody choose files.
    ChooseFiles,
    /// Finds out what files are, and brings them to where they belong.
    OpenFiles(Vec<File>),
    /// Goes to an address of the page that a file led to, and says so there.
    GoTo {
        hash: String,
        said: String,
    },
    /// Replays recorded traffic in place of the clients of the run that is open.
    Replay(Replay),
    /// Goes to the page on which requests are sent by hand, with the run as it stands.
    SendByHand,
    /// Opens the search for anything.
    Find,
    /// Shows the run large, for a projector, or no longer.
    Present(bool),
    /// Shows something above whatever is open.
    ShowPanel(Html),
    ClosePanel,
    /// Says why something can't be done. Nothing has changed.
    Refuse(String),
    /// Says why the run of an address can't be opened.
    NotOpened(Route, String),

    /// Begins a fault, for so many simulated ms or until it is lifted.
    Begin(FaultSpec, Option<f64>),
    /// Begins a cut between two sets of nodes: a line was drawn.
    CutBetween([Selector; 2]),
    StartDrawing,
    StopDrawing,
    Inspect(Option<NodeAddress>),

    /// Opens the space-time diagram of a moment.
    Look(Sight),
    /// The link that is opened next goes to this moment and stays there, and shows this evidence.
    OpenNextAt {
        time_ns: u64,
        sight: Option<Sight>,
    },
    /// The same of the last moments.
    LookCloser,

    /// Designs are drawn otherwise: how that looks, and the scenario (JSON) to run from now on.
    Redraw {
        layout: Shared<Layout>,
        scenario: String,
    },
    /// Shows the parts that can be added, or no longer.
    SwitchPalette,
    /// Shows the settings of the scenario, or no longer.
    SwitchSettings,
    /// Has the board of a design do something, and opens it for that.
    Order(u8, Order),
    /// Shows all of every picture.
    Fit,
    /// Draws the chart of a question, and opens or closes its figures.
    Ask(Question),
    /// Shows the picture of this design where there is room for one only.
    ShowDesign(u8),
    /// Opens the board anew: the browser's storage has another one now.
    OpenBoard,
    /// Says which designs can be changed from now on.
    ShowBoards(Boards),
    /// So many settings of the run are not as its scenario has them.
    Changed(usize),
    /// An item of the price sheet, and what was typed for its price.
    SetPrice(String, Option<f64>),
    /// Looks for a cheaper design of this cluster.
    RightSize(u8),
    /// What it takes is there, or could not be loaded.
    SizingOpened(Option<Box<dyn AnySizing>>),
    Sizing(Act),

    OpenPopup(Popup, Anchor),
    ClosePopup,
    KeyBy(KeyParts),
    SwitchTheme,
    DismissNotice,
}

/// Recorded traffic that somebody has opened.
pub struct Replay {
    pub file_name: String,
    pub text: Rc<str>,
    /// Of the run that it is for, where none is open.
    pub link: String,
}

/// What goes to the clipboard.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Clip {
    Link,
    /// Of a page without a run.
    Address,
    EmbedCode,
    TraceHash,
}

/// One node, or the clients of one zone, of one cluster.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NodeAddress {
    pub cluster: u8,
    pub nodes: Vec<u16>,
}

/// The one thing that may be open above the page.
#[derive(Clone, PartialEq, Debug)]
pub enum Popup {
    Fault(Kind),
    /// Nodes, and the key of the part that was pressed for them on a board.
    Node(NodeAddress, Option<String>),
    Menu,
    /// All faults.
    Faults,
    /// The speed, single steps, the seed and the trace hash.
    Playback,
    Charts,
    /// What can be done to a design as a whole.
    Design(u8),
    /// What the marks of a picture mean.
    Legend(u8),
    /// The designs that the browser keeps.
    Designs,
    Futures,
    /// What a cluster costs, would need and asks for.
    Bill(u8),
    Shortcuts,
    Languages,
    /// The search for what breaks a design.
    Breaking,
    /// How recorded traffic was read.
    Recorded {
        taken: u64,
        skipped: u64,
        first_skipped: Vec<String>,
        notes: Vec<String>,
    },
    /// How to bring recorded traffic.
    Traffic,
    /// What can be kept of the run, as files.
    Files,
    /// The space-time diagram of a moment.
    Evidence(Sight),
    /// What a word of the page means, here and in the glossary.
    Explained {
        title: AttrValue,
        here: AttrValue,
        term: AttrValue,
    },
    /// What the clipboard did not take.
    ByHand(Clip, AttrValue),
}

/// A few words at the foot of the page.
#[derive(Clone, PartialEq, Debug)]
pub struct Notice {
    pub text: String,
    /// Something could not be done.
    pub is_refusal: bool,
    /// With a way to the code that embeds the run.
    pub offers_embedding: bool,
}

/// What the page shows.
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
    Practise,
    ByHand,
    Anomalies,
}

/// What the next share link of the run is for, if not for the clipboard: to come back to what is open now.
enum Then {
    Leave,
    TakePicture,
    /// The page is loaded again in the language with this tag.
    Speak(String),
    GoTo {
        hash: String,
        said: String,
    },
    /// With a link for where no run is open.
    Replay(String),
    /// Requests by hand. A run that has a script is shown only there, so Back does not lead to it.
    ByHand {
        has_script: bool,
    },
}

pub struct App {
    send: Callback<Message>,
    player: Player,
    page: Page,
    /// The part of the site that the navigation marks.
    section: Section,
    /// See [`BoardEditors::interventions`](crate::board::BoardEditors).
    interventions: u32,
    faults_begun: u32,
    /// The site's first scenario, once that is known.
    first_scenario: Option<String>,
    /// Says what is being opened, until it is open.
    opening: Option<String>,
    then: Option<Then>,
    /// To be said where the page goes next.
    said: Option<String>,
    /// How many files were opened: a page that shows one reads it anew.
    files: u32,
    running: Shared<Running>,
    boards: Boards,
    shows_palette: bool,
    /// The last order to a board, with a number that tells it from the one before.
    order: Option<(u32, u8, Order)>,
    history: history::Stored,
    /// The question whose chart is drawn, and whether its figures are open.
    question: (Question, bool),
    /// The answers before the last change of a design, and the moment of the run until which they are shown.
    before_change: (Rc<Vec<Answers>>, u64),
    /// The design whose picture a phone shows.
    shown: u8,
    /// How often *Fit* was pressed.
    fits: u32,
    /// The address at which the run was changed last. It follows the run from then on.
    redrawn_at: Option<String>,
    /// Settings that the run has otherwise than its scenario.
    changed: usize,
    sizing: Option<Box<dyn AnySizing>>,
    /// The cluster that is to be right-sized as soon as the run's scenario is known.
    sizes_next: Option<u8>,
    /// See [`Message::OpenNextAt`]; and the same once that run is open and on its way there.
    opens_at: Option<(u64, Option<Sight>)>,
    arrives_at: Option<(u64, Option<Sight>)>,
    /// The incident and the seed that the address names.
    on_call: AttrValue,
    /// Where in the interview the address leads.
    interview: AttrValue,
    /// Whether the playground is the board of that interview.
    is_interviewed: bool,
    /// Which lesson the address names.
    learn: AttrValue,
    /// The address of a plan or an exercise, and how many such addresses were opened.
    study: (AttrValue, u32),
    /// What stands behind `#/walkthrough/`.
    walkthrough: AttrValue,
    /// The link that requests are sent by hand in, and how many such addresses were opened.
    by_hand: (AttrValue, u32),
    /// The challenge that is played.
    challenge: Option<AttrValue>,
    popup: Option<(Popup, Anchor)>,
    /// What the worker told last of what is looked at: an [`Answer`](faultline_session::question::Answer) that a later part reads.
    told: Option<Rc<Vec<u8>>>,
    /// What is typed before the search is there to take it.
    sought: Option<Rc<RefCell<String>>>,
    /// A dialog of a file that was opened.
    panel: Option<Html>,
    /// The parts of addresses that keys of recorded traffic are made of.
    key_parts: KeyParts,
    /// Recorded traffic that was opened last, and the name of its file.
    traffic: Option<(String, Rc<str>)>,
    /// Recorded traffic that waits for its run.
    to_replay: Option<Replay>,
    notice: Option<Notice>,
    notice_ends: Option<Timeout>,
    inspected: Option<NodeAddress>,
    /// Whether the run is shown large, for a projector.
    is_presented: bool,
    is_drawing: bool,
    /// The duration of a fault that was chosen last.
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
        let started = player.start(send.reform(Message::Heard), send.reform(Message::WorkerFailed));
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
            said: None,
            files: 0,
            running: Shared::new(Running::default()),
            boards: Boards::default(),
            shows_palette: false,
            order: None,
            history: history::Stored::default(),
            question: Default::default(),
            before_change: Default::default(),
            shown: 0,
            fits: 0,
            _focus: FocusKeeper::begin(),
            redrawn_at: None,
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
            challenge: None,
            popup: None,
            told: None,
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
            _listeners: from_outside::listen(&send),
            send,
        };
        app.go(Route::current());
        app
    }

    fn update(&mut self, _: &Context<Self>, message: Message) -> bool {
        let has_changed = match message {
            Message::Heard(said) => self.hear(said),
            Message::WorkerFailed(details) => self.worker_failed(&details),
            Message::Drawn => self.tell(ToWorker::Drawn),
            Message::RouteChanged => self.go(Route::current()),
            Message::NamesLoaded(names) => self.names_loaded(names),
            Message::ScenarioLoaded { name, text } => self.scenario_loaded(&name, text),
            Message::Leave => self.leave(),
            Message::Key(event) => self.hear_key(&event),
            Message::LanguageChanged => true,
            Message::ChooseLanguage(tag) => self.leave_for(Then::Speak(tag)),
            Message::SystemThemeChanged => self.follow_system_theme(),

            Message::OpenChallenge { name, scenario } => self.open_challenge(name, scenario),
            Message::OpenInterviewBoard(scenario) => self.open_interview_board(scenario),
            Message::Send(said) => self.tell(said),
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
            Message::Copied { what, refused } => self.copied(what, refused),

            Message::ChooseFiles => self.choose_files(),
            Message::OpenFiles(files) => self.open_files(files),
            Message::GoTo { hash, said } => self.leave_for(Then::GoTo { hash, said }),
            Message::Replay(replay) => {
                self.to_replay = Some(replay);
                false
            }
            Message::SendByHand => self.leave_for(Then::ByHand { has_script: false }),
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
            Message::Order(cluster, order) => self.give_order(cluster, order),
            Message::Fit => self.fit(),
            Message::Ask(question) => self.ask(question),
            Message::ShowDesign(cluster) => self.show_design(cluster),
            Message::OpenBoard => route::go_to(route::BUILD) || self.go(Route::Build),
            Message::ShowBoards(boards) => self.show_boards(boards),
            Message::Changed(settings) => std::mem::replace(&mut self.changed, settings) != settings,
            Message::SetPrice(item, usd) => self.set_price(&item, usd),
            Message::RightSize(cluster) => self.right_size(cluster),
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
    /// Tells the worker something. Nothing has to be drawn for it.
    fn tell(&mut self, said: ToWorker) -> bool {
        use ToWorker::{Act, Redesign, Redo, Redraw, Restart, SwitchBranch, Undo};
        if matches!(said, Act(_) | Restart { .. } | SwitchBranch { .. } | Undo | Redo) {
            self.interventions = self.interventions.wrapping_add(1);
            self.before_change = Default::default();
        }
        if matches!(
            said,
            Act(_) | Restart { .. } | SwitchBranch { .. } | Undo | Redo | Redraw { .. } | Redesign { .. }
        ) {
            self.redrawn_at = Some(route::hash());
        }
        self.faults_begun += u32::from(matches!(said, Act(Command::Begin { .. })));
        self.player.tell(said);
        false
    }

    /// Says something at the foot of the page; a refusal stays until it is dismissed.
    fn say(&mut self, text: impl Into<String>, is_refusal: bool) {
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
