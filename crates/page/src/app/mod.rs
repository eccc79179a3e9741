//! The root component: the page's state and the messages that change it.
//!
//! Components read plain values and send a [`Message`]; only [`App::update`] changes state. It is a dispatch
//! table, and the handlers are in the submodules. The state that needs no browser is in `faultline_page_state`.

mod browser_events;
mod commands;
mod evidence;
mod files;
mod from_worker;
mod history;
mod keys;
mod message;
mod navigation;
mod overlays;
mod popups;
mod redesign;
mod saving;
mod sizing;
mod stage;
mod view;

pub use message::{Begin, Clip, Message, Replay};
pub use overlays::Popup;

use crate::board::BoardCommand;
use crate::focus::FocusKeeper;
use crate::player::Player;
use crate::playground::Question;
use crate::route;
use crate::sizing::AnySizing;
use crate::theme::Theme;
use faultline_driver::protocol::ToWorker;
use faultline_page_state::edits::Edits;
use faultline_page_state::location::Location;
use faultline_page_state::route::{BUILD, Route};
use faultline_page_state::stage::Stage;
use faultline_session::command::Command;
use faultline_session::request_figures::DesignRequests;
use faultline_texts::text;
use gloo::events::EventListener;
use navigation::Deferred;
use std::rc::Rc;
use yew::prelude::*;

pub struct App {
    send: Callback<Message>,
    player: Player,
    location: Location,
    arrival: navigation::Arrival,
    stage: Stage,
    edits: Edits,
    history: history::Stored,
    overlays: overlays::Overlays,
    files: files::Opened,
    /// Count of faults, repairs and restarts. See [`BoardEditors::interventions`](crate::board::BoardEditors).
    interventions: u32,
    faults_begun: u32,
    /// The most recently chosen fault duration, in ms. `None` means until lifted.
    for_ms: Option<f64>,
    /// The latest command to the design editor, with a sequence number and the index of its design.
    order: Option<(u32, u8, BoardCommand)>,
    /// The headline result, such as latency or cost, that is charted, and whether its detailed metrics are expanded.
    question: (Question, bool),
    /// The latest figures of each design's named requests.
    requests: Rc<Vec<DesignRequests>>,
    sizing: Option<Box<dyn AnySizing>>,
    /// The cluster for which to search for a cheaper design, once the worker has sent the run's scenario.
    sizes_next: Option<(u8, crate::sizing::Mode)>,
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
            crate::failure::show(text!("app.not-started"), &details);
        }
        let mut app = App {
            player,
            location: Default::default(),
            arrival: Default::default(),
            stage: Default::default(),
            edits: Default::default(),
            history: Default::default(),
            overlays: Default::default(),
            files: Default::default(),
            question: Default::default(),
            requests: Default::default(),
            interventions: 0,
            faults_begun: 0,
            for_ms: None,
            order: None,
            sizing: None,
            sizes_next: None,
            _focus: FocusKeeper::begin(),
            theme: Theme::current(),
            _listeners: browser_events::listen(&send),
            send,
        };
        app.go(route::current());
        app
    }

    fn update(&mut self, _: &Context<Self>, message: Message) -> bool {
        let has_changed = match message {
            Message::WorkerEvent(reply) => self.receive(reply),
            Message::WorkerFailed(details) => self.worker_failed(&details),
            Message::Drawn => self.send_to_worker(ToWorker::Drawn),
            Message::RouteChanged => self.go(route::current()),
            Message::NamesLoaded(names) => self.names_loaded(names),
            Message::ScenarioLoaded { name, text } => self.scenario_loaded(&name, text),
            Message::Leave => self.leave_for(Deferred::Leave),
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
                self.files.to_replay = Some(replay);
                false
            }
            Message::ShowRows(is_shown) => self.staged(|stage| stage.show_rows(is_shown)),
            Message::SendByHand => self.send_by_hand(),
            Message::Find => self.find(),
            Message::Present(is_presented) => self.present(is_presented),
            Message::ShowPanel(panel) => self.show_panel(panel),
            Message::ClosePanel => {
                self.overlays.sought = None;
                self.overlays.panel.take().is_some()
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
                self.arrival.opens_at = Some((time_ns, sight));
                false
            }

            Message::Redraw { layout, scenario } => self.redraw(layout, scenario),
            Message::SwitchPalette => self.switch(Stage::switch_palette),
            Message::SwitchSettings => self.switch(Stage::switch_settings),
            Message::BoardCommand(cluster, order) => self.send_board_command(cluster, order),
            Message::Fit => self.staged(|stage| stage.fits += 1),
            Message::FollowKey(name) => self.follow_key(name),
            Message::Ask(question) => self.ask(question),
            Message::ShowDesign(cluster) => self.staged(|stage| stage.show_design(cluster)),
            Message::OpenBoard => route::go_to(BUILD) || self.go(Route::Build),
            Message::MarkWeakSpots(cluster, parts) => {
                self.player.run.as_mut().map(|run| run.mark_weak_spots(cluster, &parts)).is_some()
            }
            Message::ShowBoards(boards) => self.staged(|stage| stage.show_boards(boards)),
            Message::Changed(settings) => std::mem::replace(&mut self.edits.changed, settings) != settings,
            Message::SetPrice(item, usd) => self.set_price(&item, usd),
            Message::RightSize(cluster, mode) => self.right_size((cluster, mode)),
            Message::SizingOpened(sizing) => self.sizing_opened(sizing),
            Message::Sizing(act) => self.sizing.as_mut().is_some_and(|sizing| sizing.act(act)),

            Message::OpenPopup(popup, anchor) => self.open_popup(popup, anchor),
            Message::ClosePopup => self.close_popup(),
            Message::KeyBy(parts) => std::mem::replace(&mut self.files.key_parts, parts) != parts,
            Message::SwitchTheme => self.switch_theme(),
            Message::DismissNotice => self.overlays.notice.take().is_some(),
        };
        self.replay_if_due() || has_changed
    }

    fn view(&self, _: &Context<Self>) -> Html {
        self.page()
    }
}

impl App {
    /// Changes the stage. Returns `true`, since a redraw is needed.
    fn staged(&mut self, change: impl FnOnce(&mut Stage)) -> bool {
        change(&mut self.stage);
        true
    }

    /// Sends a message to the worker. Returns `false`, since no redraw is needed.
    fn send_to_worker(&mut self, request: ToWorker) -> bool {
        use ToWorker::{Act, Redesign, Redo, Redraw, Restart, SwitchBranch, Undo};
        if matches!(request, Act(_) | Restart { .. } | SwitchBranch { .. } | Undo | Redo) {
            self.interventions = self.interventions.wrapping_add(1);
            self.edits.stop_comparing();
        }
        if matches!(
            request,
            Act(_) | Restart { .. } | SwitchBranch { .. } | Undo | Redo | Redraw { .. } | Redesign { .. }
        ) {
            self.history.redrawn_at = Some(route::hash());
        }
        self.faults_begun += u32::from(matches!(request, Act(Command::Begin { .. })));
        self.player.send_to_worker(request);
        false
    }
}
