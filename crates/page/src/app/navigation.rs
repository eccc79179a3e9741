//! Follows the URL, and opens the run or the page that it names.

use super::{App, Message};
use crate::{board, campaign, challenge, gallery, site};
use faultline_driver::protocol::ToWorker;
use faultline_driver::question::Sight;
use faultline_page_state::route::{Route, Task};
use faultline_texts::text;

/// Storage key that records that the first-visit introduction has been shown.
const VISITED: &str = "faultline-visited";

/// An action deferred until the worker returns the run's share link, which lets the user come back to the
/// run.
pub(super) enum Deferred {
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

/// What is pending while the user goes from one run or page to another.
#[derive(Default)]
pub(super) struct Arrival {
    /// Name of the first bundled scenario, once the list has loaded.
    first_scenario: Option<String>,
    /// The loading message, while a run is being opened.
    pub opening: Option<String>,
    pub then: Option<Deferred>,
    /// A notice to show after the next navigation.
    pub notice: Option<String>,
    /// The seek target from [`Message::OpenNextAt`]. It moves to `arrives_at` once the run is open and seeking.
    pub opens_at: Option<(u64, Option<Sight>)>,
    pub arrives_at: Option<(u64, Option<Sight>)>,
}

/// Returns whether this browser has never shown the introduction. A browser without storage skips the
/// introduction.
fn is_new_here() -> bool {
    crate::storage::local().is_some_and(|storage| storage.get_item(VISITED) == Ok(None))
}

fn remember_visit() {
    let _ = crate::storage::local().map(|storage| storage.set_item(VISITED, "1"));
}

impl App {
    /// Navigates to `route`.
    pub(super) fn go(&mut self, route: Route) -> bool {
        crate::language::leave_lesson();
        self.overlays.popup = None;
        self.overlays.panel = None;
        self.overlays.notice = None;
        // Recorded only on leaving, so a user who closes the tab during the introduction sees it again.
        if *self.location.shown() == Route::First {
            remember_visit();
        }
        self.history.is_sized = *self.location.shown() == Route::Sizing;
        (self.history.redrawn_at, self.order, self.question) = Default::default();
        self.stage.leave();
        self.edits.leave();
        if let Some(arrival_notice) =
            self.arrival.notice.take().filter(|arrival_notice| !arrival_notice.is_empty())
        {
            self.show_notice(arrival_notice, false);
        }
        let route = if route == Route::Start && is_new_here() { Route::First } else { route };
        self.location.go(route.clone());
        if !self.location.is_playground() && self.player.run.is_some() {
            self.send_to_worker(ToWorker::Rest);
        }
        match route {
            Route::First
            | Route::Learn(_)
            | Route::Study(_)
            | Route::Walkthrough(_)
            | Route::ByHand(_)
            | Route::Interview(_)
            | Route::OnCall(_) => {}
            Route::Gallery => gallery::set_title(text!("header.scenarios")),
            Route::Sizing => gallery::set_title(text!("cluster.right-size")),
            Route::Practise => gallery::set_title(text!("header.practise")),
            Route::Anomalies => gallery::set_title(text!("anomalies.title")),
            Route::Challenges => gallery::set_title(text!("gallery.challenges")),
            Route::Campaign => gallery::set_title(text!("campaign.title")),
            Route::Build => {
                self.await_run(text!("app.opening-board"));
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
            Route::Task(task, name) => {
                self.await_run(text!("app.opening", scenario = name.replace('-', " ")));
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
                self.arrival.opening = Some(text!("app.opening-first").to_string());
                match self.arrival.first_scenario.clone() {
                    Some(name) => self.open_scenario(name),
                    None => self.load_names(),
                }
            }
            Route::Scenario(name) | Route::Outage(name) => self.open_scenario(name),
            Route::Link(link) => {
                self.await_run(text!("app.opening-link"));
                if let Some(ms) = faultline_session::packed::Viewpoint::of(&link).paused_at_ms {
                    self.arrival.opens_at = Some((u64::from(ms) * 1_000_000, None));
                }
                self.send_to_worker(ToWorker::OpenLink { link, play: self.arrival.opens_at.is_none() });
            }
            Route::Traffic(link) => {
                self.await_run(text!("app.opening-link"));
                match self.files.traffic.clone() {
                    Some((file_name, text)) => {
                        self.send_to_worker(ToWorker::OpenLink { link, play: false });
                        self.send_to_worker(ToWorker::Record {
                            file_name,
                            text: text.to_string(),
                            time_scale: 1.0,
                            key: self.files.key_parts,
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
        crate::route::current() == route && self.location.open_board() && self.open_run(scenario)
    }

    fn open_run(&mut self, scenario: String) -> bool {
        self.send_to_worker(ToWorker::Open { scenario, seed: None, commands: Vec::new(), play: true })
    }

    /// Shows a loading message in place of the run.
    fn await_run(&mut self, message: impl Into<String>) {
        (self.arrival.opening, self.player.run) = (Some(message.into()), None);
    }

    /// Shows the list from which a run was chosen, because that cannot be opened.
    fn give_up_opening(&mut self) {
        self.arrival.opening = None;
        self.location.go_to_list();
    }

    /// Handles a run that failed to open: shows the error above the list of scenarios, challenges or levels.
    pub(super) fn not_opened(&mut self, route: &Route, why: String) -> bool {
        // The user may have navigated away meanwhile.
        if crate::route::current() != *route {
            return false;
        }
        self.give_up_opening();
        self.refuse(why)
    }

    pub(super) fn open_interview_board(&mut self, scenario: String) -> bool {
        if matches!(self.location.shown(), Route::Interview(_)) && self.location.open_board() {
            self.await_run(text!("app.opening-board"));
            self.open_run(scenario);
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
                self.arrival.first_scenario = names.into_iter().next();
                // The user may have navigated away meanwhile.
                if let (Route::Start, Some(first)) = (crate::route::current(), &self.arrival.first_scenario) {
                    self.open_scenario(first.clone());
                }
            }
            // The gallery hits the same error and shows it.
            Err(_) => self.give_up_opening(),
        }
        true
    }

    fn open_scenario(&mut self, name: String) {
        self.player.run = None;
        if !gallery::is_name(&name) {
            return self.no_such_scenario(&name);
        }
        self.arrival.opening = Some(text!("app.opening", scenario = name.replace('-', " ")));
        let send = self.send.clone();
        yew::platform::spawn_local(async move {
            let mut text = site::read(&gallery::file_of(&name)).await;
            if let (Route::Outage(_), Ok(scenario)) = (crate::route::current(), &mut text)
                && let Ok(as_it_was) = crate::outage::without_fixes(scenario.clone()).await
            {
                *scenario = as_it_was;
            }
            send.emit(Message::ScenarioLoaded { name, text });
        });
    }

    pub(super) fn scenario_loaded(&mut self, name: &str, text: Result<String, String>) -> bool {
        let is_wanted = match crate::route::current() {
            Route::Start => true,
            Route::Scenario(wanted) | Route::Outage(wanted) => wanted == name,
            _ => false,
        };
        match text {
            // The user navigated away meanwhile.
            _ if !is_wanted => false,
            Ok(scenario) => self.open_run(scenario),
            Err(_) => {
                self.no_such_scenario(name);
                true
            }
        }
    }

    fn no_such_scenario(&mut self, name: &str) {
        self.give_up_opening();
        self.load_names();
        self.show_notice(text!("app.no-scenario", name), true);
    }
}
