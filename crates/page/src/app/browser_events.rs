//! Handles browser events: URL changes, loaded and dropped files, keys and the system theme.

use super::{App, Deferred, Message, Page};
use crate::board::{self, Boards};
use crate::gallery;
use crate::playground::Section;
use crate::route::{Route, Task};
use crate::site;
use crate::teach::folders::dropped;
use crate::theme::Theme;
use crate::{campaign, challenge};
use faultline_driver::protocol::ToWorker;
use faultline_texts::text;
use gloo::events::{EventListener, EventListenerOptions};
use wasm_bindgen::JsCast;
use web_sys::{Event, EventTarget, KeyboardEvent};
use yew::Callback;

/// Storage key that records that the first-visit introduction has been shown.
const VISITED: &str = "faultline-visited";

/// Registers the window's event listeners. Dropping the result removes them.
pub(super) fn listen(send: &Callback<Message>) -> Vec<EventListener> {
    let Some(window) = web_sys::window() else { return Vec::new() };
    let on = |target: &EventTarget, name: &'static str, handler: Box<dyn Fn(&web_sys::Event)>| {
        // Some events need their default action prevented.
        let options = EventListenerOptions::enable_prevent_default();
        EventListener::new_with_options(target, name, options, move |event| handler(event))
    };
    let mut listeners = Vec::new();
    let sender = send.clone();
    listeners.push(on(&window, "hashchange", Box::new(move |_| sender.emit(Message::RouteChanged))));
    let sender = send.clone();
    listeners.push(on(
        &window,
        "keydown",
        Box::new(move |event| {
            if let Some(event) = event.dyn_ref::<KeyboardEvent>() {
                sender.emit(Message::Key(event.clone()));
            }
        }),
    ));
    let sender = send.clone();
    listeners.push(on(
        &window,
        "faultline-leave",
        Box::new(move |event| {
            // Makes offline.js wait until the run has been written to the URL.
            event.prevent_default();
            sender.emit(Message::Leave);
        }),
    ));
    let sender = send.clone();
    listeners.push(on(
        &window,
        crate::language::CHANGED,
        Box::new(move |_| sender.emit(Message::LanguageChanged)),
    ));
    listeners.push(on(&window, "dragover", Box::new(|event| event.prevent_default())));
    let sender = send.clone();
    listeners.push(on(
        &window,
        "drop",
        Box::new(move |event| {
            event.prevent_default();
            sender.emit(Message::OpenFiles(dropped(wasm_bindgen::JsCast::unchecked_ref(event))));
        }),
    ));
    if let Some(document) = window.document() {
        let sender = send.clone();
        // Escape exits full screen without sending the page a key event.
        listeners.push(on(
            &document.clone(),
            "fullscreenchange",
            Box::new(move |_| {
                if document.fullscreen_element().is_none() {
                    sender.emit(Message::Present(false));
                }
            }),
        ));
    }
    if let Ok(Some(query)) = window.match_media("(prefers-color-scheme: light)") {
        let sender = send.clone();
        listeners.push(on(&query, "change", Box::new(move |_| sender.emit(Message::SystemThemeChanged))));
    }
    listeners
}

/// Returns whether this browser has never shown the introduction. A browser without storage skips the
/// introduction.
fn is_new_here() -> bool {
    crate::storage::local().is_some_and(|storage| storage.get_item(VISITED) == Ok(None))
}

fn remember_visit() {
    let _ = crate::storage::local().map(|storage| storage.set_item(VISITED, "1"));
}

/// Signals to `offline.js` that the page can be reloaded.
pub(super) fn signal_ready_to_reload() {
    if let (Some(window), Ok(event)) = (web_sys::window(), Event::new("faultline-left")) {
        let _ = window.dispatch_event(&event);
    }
}

impl App {
    /// Writes the visible run, if any, to the URL before a reload.
    pub(super) fn leave(&mut self) -> bool {
        self.leave_for(Deferred::Leave)
    }

    /// Shows a page other than the playground, and suspends the run meanwhile.
    fn show_page(&mut self, page: Page) {
        self.page = page;
        if self.player.run.is_some() {
            self.send_to_worker(ToWorker::Rest);
        }
    }

    /// Navigates to `route`.
    pub(super) fn go(&mut self, route: Route) -> bool {
        crate::language::leave_lesson();
        self.popup = None;
        self.panel = None;
        self.notice = None;
        self.is_drawing = false;
        self.task = None;
        self.is_interviewed = false;
        self.boards = Boards::default();
        self.redrawn_at = None;
        self.latest_edit = None;
        self.changed = 0;
        // Recorded only on leaving, so a user who closes the tab during the introduction sees it again.
        if self.page == Page::First {
            remember_visit();
        }
        self.history.is_sized = self.page == Page::Sizing;
        (self.shows_palette, self.order, self.shown) = (false, None, 0);
        (self.question, self.before_change) = Default::default();
        if let Some(arrival_notice) =
            self.arrival_notice.take().filter(|arrival_notice| !arrival_notice.is_empty())
        {
            self.show_notice(arrival_notice, false);
        }
        self.section = match route {
            Route::Learn(_) | Route::First | Route::Anomalies => Section::Learn,
            Route::Start if is_new_here() => Section::Learn,
            Route::Study(ref path) if path.starts_with("plan") => Section::Learn,
            Route::Study(_) => Section::Practise,
            Route::Build => Section::Build,
            Route::Practise
            | Route::Challenges
            | Route::Campaign
            | Route::Task(..)
            | Route::OnCall(_)
            | Route::Walkthrough(_)
            | Route::Interview(_) => Section::Practise,
            _ => Section::Scenarios,
        };
        match route {
            Route::First => self.show_page(Page::First),
            Route::Start if is_new_here() => self.show_page(Page::First),
            Route::Gallery => {
                self.show_page(Page::Gallery);
                gallery::set_title(text!("header.scenarios"));
            }
            Route::Sizing => {
                self.show_page(Page::Sizing);
                gallery::set_title(text!("cluster.right-size"));
            }
            Route::Learn(path) => {
                self.show_page(Page::Learn);
                self.learn = path.into();
            }
            Route::Study(path) => {
                self.show_page(Page::Study);
                self.study = (path.into(), self.study.1.wrapping_add(1));
            }
            Route::Walkthrough(path) => {
                self.show_page(Page::Walkthrough);
                self.walkthrough = path.into();
            }
            Route::ByHand(link) => {
                self.show_page(Page::ByHand);
                self.by_hand = (link.into(), self.by_hand.1.wrapping_add(1));
            }
            Route::Interview(path) => {
                self.show_page(Page::Interview);
                self.interview = path.into();
            }
            Route::OnCall(path) => {
                self.show_page(Page::OnCall);
                self.on_call = path.into();
            }
            Route::Build => {
                self.page = Page::Playground;
                self.opening = Some(text!("app.opening-board").to_string());
                self.player.run = None;
                let send = self.send.clone();
                yew::platform::spawn_local(async move {
                    match board::load_board().await {
                        Ok(begin) => begin(send),
                        Err(_) => {
                            send.emit(Message::NotOpened(Route::Build, text!("page.part-failed").to_string()))
                        }
                    }
                });
            }
            Route::Practise => {
                self.show_page(Page::Practise);
                gallery::set_title(text!("header.practise"));
            }
            Route::Anomalies => {
                self.show_page(Page::Anomalies);
                gallery::set_title(text!("anomalies.title"));
            }
            Route::Challenges => {
                self.show_page(Page::Challenges);
                gallery::set_title(text!("gallery.challenges"));
            }
            Route::Campaign => {
                self.show_page(Page::Campaign);
                gallery::set_title(text!("campaign.title"));
            }
            Route::Task(task, name) => {
                self.page = Page::Playground;
                self.opening = Some(text!("app.opening", scenario = name.replace('-', " ")));
                self.player.run = None;
                let send = self.send.clone();
                yew::platform::spawn_local(async move {
                    let begin = match task {
                        Task::Challenge => challenge::load_challenges().await,
                        Task::Level => campaign::load_levels().await,
                    };
                    let opened = match begin {
                        Ok(begin) => begin(name.clone()).await,
                        Err(_) => Err(text!("page.part-failed").to_string()),
                    };
                    send.emit(match opened {
                        Ok(scenario) => Message::OpenTask(Route::Task(task, name), scenario),
                        Err(why) => Message::NotOpened(Route::Task(task, name), why),
                    });
                });
            }
            Route::Start => {
                self.page = Page::Playground;
                self.opening = Some(text!("app.opening-first").to_string());
                match self.first_scenario.clone() {
                    Some(name) => self.open_scenario(name),
                    None => self.load_names(),
                }
            }
            Route::Scenario(name) | Route::Outage(name) => {
                self.page = Page::Playground;
                self.open_scenario(name);
            }
            Route::Link(link) => {
                self.page = Page::Playground;
                self.opening = Some(text!("app.opening-link").to_string());
                self.player.run = None;
                if let Some(ms) = faultline_session::packed::Viewpoint::of(&link).paused_at_ms {
                    self.opens_at = Some((u64::from(ms) * 1_000_000, None));
                }
                self.send_to_worker(ToWorker::OpenLink { link, play: self.opens_at.is_none() });
            }
            Route::Traffic(link) => {
                self.page = Page::Playground;
                self.opening = Some(text!("app.opening-link").to_string());
                self.player.run = None;
                match self.traffic.clone() {
                    Some((file_name, text)) => {
                        self.send_to_worker(ToWorker::OpenLink { link, play: false });
                        self.send_to_worker(ToWorker::Record {
                            file_name,
                            text: text.to_string(),
                            time_scale: 1.0,
                            key: self.key_parts,
                        });
                    }
                    // The page was reloaded, and the traffic file is not stored.
                    None => {
                        self.send_to_worker(ToWorker::OpenLink { link, play: true });
                        self.show_notice(text!("open.traffic-gone"), true);
                    }
                }
            }
        }
        true
    }

    pub(super) fn open_task(&mut self, route: Route, scenario: String) -> bool {
        // The user may have navigated away meanwhile.
        let (true, Route::Task(task, name)) = (Route::current() == route, route) else { return false };
        self.task = Some((task, name.into()));
        self.send_to_worker(ToWorker::Open { scenario, seed: None, commands: Vec::new(), play: true })
    }

    /// Handles a run that failed to open: shows the error above the list of scenarios, challenges or levels.
    pub(super) fn not_opened(&mut self, route: &Route, why: String) -> bool {
        // The user may have navigated away meanwhile.
        if Route::current() != *route {
            return false;
        }
        self.opening = None;
        self.show_page(match route {
            Route::Task(Task::Challenge, _) => Page::Challenges,
            Route::Task(Task::Level, _) => Page::Campaign,
            _ => Page::Gallery,
        });
        self.refuse(why)
    }

    pub(super) fn open_interview_board(&mut self, scenario: String) -> bool {
        if self.page == Page::Interview {
            (self.page, self.is_interviewed) = (Page::Playground, true);
            self.opening = Some(text!("app.opening-board").to_string());
            self.player.run = None;
            self.send_to_worker(ToWorker::Open { scenario, seed: None, commands: Vec::new(), play: true });
        }
        true
    }

    fn load_names(&mut self) {
        let send = self.send.clone();
        yew::platform::spawn_local(
            async move { send.emit(Message::NamesLoaded(gallery::read_names().await)) },
        );
    }

    pub(super) fn names_loaded(&mut self, names: Result<Vec<String>, String>) -> bool {
        match names {
            Ok(names) => {
                self.first_scenario = names.into_iter().next();
                // The user may have navigated away meanwhile.
                if let (Route::Start, Some(first)) = (Route::current(), &self.first_scenario) {
                    self.open_scenario(first.clone());
                }
            }
            // The gallery hits the same error and shows it.
            Err(_) => {
                self.opening = None;
                self.page = Page::Gallery;
            }
        }
        true
    }

    fn open_scenario(&mut self, name: String) {
        self.player.run = None;
        if !gallery::is_name(&name) {
            return self.no_such_scenario(&name);
        }
        self.opening = Some(text!("app.opening", scenario = name.replace('-', " ")));
        let send = self.send.clone();
        yew::platform::spawn_local(async move {
            let mut text = site::read(&gallery::file_of(&name)).await;
            if let (Route::Outage(_), Ok(scenario)) = (Route::current(), &mut text)
                && let Ok(as_it_was) = crate::outage::without_fixes(scenario.clone()).await
            {
                *scenario = as_it_was;
            }
            send.emit(Message::ScenarioLoaded { name, text });
        });
    }

    pub(super) fn scenario_loaded(&mut self, name: &str, text: Result<String, String>) -> bool {
        let is_wanted = match Route::current() {
            Route::Start => true,
            Route::Scenario(wanted) | Route::Outage(wanted) => wanted == name,
            _ => false,
        };
        match text {
            // The user navigated away meanwhile.
            _ if !is_wanted => false,
            Ok(scenario) => {
                self.send_to_worker(ToWorker::Open { scenario, seed: None, commands: Vec::new(), play: true })
            }
            Err(_) => {
                self.no_such_scenario(name);
                true
            }
        }
    }

    fn no_such_scenario(&mut self, name: &str) {
        self.opening = None;
        self.page = Page::Gallery;
        self.load_names();
        self.show_notice(text!("app.no-scenario", name), true);
    }

    /// Enters or leaves presentation mode. If the browser denies full screen, the run fills the window.
    pub(super) fn present(&mut self, is_presented: bool) -> bool {
        let document = web_sys::window().and_then(|window| window.document());
        if let Some(document) = document.filter(|_| self.is_presented != is_presented) {
            if is_presented {
                let _ = document.document_element().map(|root| root.request_fullscreen());
            } else if document.fullscreen_element().is_some() {
                document.exit_fullscreen();
            }
        }
        std::mem::replace(&mut self.is_presented, is_presented) != is_presented
    }

    pub(super) fn follow_system_theme(&mut self) -> bool {
        if Theme::is_remembered() {
            return false;
        }
        self.theme = Theme::of_system();
        self.apply_theme()
    }
}
