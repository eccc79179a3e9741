//! Opens the user's files, and leaves the current run in a way that lets Back return to it.

use super::{App, Deferred, Message, Replay, browser_events, saving};
use crate::finder::Finder;
use crate::later::later;
use crate::opening;
use crate::route;
use faultline_driver::protocol::ToWorker;
use faultline_page_state::route::Route;
use faultline_session::packed::BY_HAND;
use faultline_texts::text;
use faultline_workload::recorded::KeyParts;
use std::cell::RefCell;
use std::rc::Rc;
use web_sys::File;
use yew::Html;

/// The files that the user has opened.
#[derive(Default)]
pub(super) struct Opened {
    /// A page that shows a file reloads it when this changes.
    pub count: u32,
    /// The URL components from which row keys are derived when replaying recorded HTTP requests.
    pub key_parts: KeyParts,
    /// File name and text of the most recently opened traffic recording.
    pub traffic: Option<(String, Rc<str>)>,
    /// Recorded traffic that is waiting for its run to open.
    pub to_replay: Option<Replay>,
}

impl App {
    pub(super) fn choose_files(&self) -> bool {
        opening::choose(&self.send);
        false
    }

    pub(super) fn open_files(&mut self, files: Vec<File>) -> bool {
        // No file: text was dropped, or the file dialog was cancelled.
        let Some(file) = files.first() else { return false };
        self.overlays.popup = None;
        self.show_notice(text!("open.reading", file = file.name()), false);
        let send = self.send.clone();
        yew::platform::spawn_local(async move {
            match opening::load().await {
                Ok(open) => open(files, send),
                Err(_) => send.emit(Message::Refuse(text!("page.part-failed").to_string())),
            }
        });
        true
    }

    pub(super) fn refuse(&mut self, why: String) -> bool {
        self.show_notice(why, true);
        true
    }

    pub(super) fn find(&mut self) -> bool {
        let run = self.player.run.as_ref().filter(|_| self.location.is_playground());
        let of_counting = run.map(crate::faults::Kind::of_counting).unwrap_or_default();
        let send = self.send.clone();
        self.overlays.popup = None;
        let typed = Rc::<RefCell<String>>::default();
        self.overlays.sought = Some(typed.clone());
        self.show_panel(later!(finder, Finder { has_run: run.is_some(), of_counting, typed, send }))
    }

    pub(super) fn show_panel(&mut self, panel: Html) -> bool {
        self.overlays.notice = None;
        self.overlays.panel = Some(panel);
        true
    }

    /// Starts a pending traffic replay, unless a run is still loading, such as one from a file opened just
    /// before.
    pub(super) fn replay_if_due(&mut self) -> bool {
        let is_on_its_way = self.arrival.then.is_some()
            || self.arrival.notice.is_some()
            || self.location.is_playground() && self.arrival.opening.is_some();
        let Some(Replay { file_name, text, link }) = self.files.to_replay.take_if(|_| !is_on_its_way) else {
            return false;
        };
        self.files.traffic = Some((file_name, text));
        self.leave_for(Deferred::Replay(link))
    }

    /// Returns the file name and text of the recorded traffic that the current run replays.
    pub(super) fn replayed(&self) -> Option<&(String, Rc<str>)> {
        self.files.traffic.as_ref().filter(|_| matches!(route::current(), Route::Traffic(_)))
    }

    /// Performs `then` after writing the open run, if any, to the URL, so that Back returns to the run.
    pub(super) fn leave_for(&mut self, then: Deferred) -> bool {
        let is_shown = self.location.is_playground();
        let needs_link = is_shown || matches!(then, Deferred::Replay(_));
        if needs_link && self.player.run.is_some() {
            self.arrival.then = Some(then);
            return self.send_to_worker(ToWorker::Share);
        }
        self.run_deferred(then, None)
    }

    /// Performs `then`. `link` is the open run's share link, or `None` if there is none, as in a traffic
    /// replay, which has its own URL.
    pub(super) fn run_deferred(&mut self, then: Deferred, link: Option<String>) -> bool {
        let comes_back_by_itself =
            matches!(then, Deferred::ByHand { .. } | Deferred::GoTo { .. }) && route::current().keeps_board();
        let is_left = self.location.is_playground()
            && !matches!(self.location.shown(), Route::Interview(_))
            && !matches!(then, Deferred::TakePicture | Deferred::Film)
            && !comes_back_by_itself;
        if let Some(link) = link.as_ref().filter(|_| is_left) {
            route::replace_with_link(link);
        }
        let hash = match then {
            Deferred::Film => return self.open_film(link),
            Deferred::TakePicture => {
                saving::take_picture(&link.unwrap_or_default());
                return false;
            }
            Deferred::Speak(tag) => {
                crate::language::choose(&tag);
                return false;
            }
            Deferred::Leave => {
                browser_events::signal_ready_to_reload();
                return false;
            }
            Deferred::GoTo { hash, arrival_notice } => {
                self.arrival.notice = Some(arrival_notice);
                self.files.count += 1;
                hash
            }
            Deferred::ByHand { has_script } => {
                let Some(link) = link else { return self.refuse(text!("hand.no-link").to_string()) };
                if has_script {
                    route::replace_with_link(&format!("{BY_HAND}{link}"));
                }
                format!("{BY_HAND}{link}")
            }
            Deferred::Replay(first) => route::traffic_over(&match (link, route::current()) {
                (Some(link), _) | (None, Route::Traffic(link)) => link,
                _ => first,
            }),
        };
        if route::go_to(&hash) { false } else { self.go(route::current()) }
    }
}
