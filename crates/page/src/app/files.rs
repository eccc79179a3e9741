//! Files that somebody opens: the way there, and the way back.

use super::{App, Message, Page, Replay, Then, from_outside, saving};
use crate::finder::Finder;
use crate::later::later;
use crate::opening;
use crate::route::{self, Route};
use faultline_session::packed::BY_HAND;
use faultline_session::protocol::ToWorker;
use faultline_texts::text;
use std::cell::RefCell;
use std::rc::Rc;
use web_sys::File;
use yew::Html;

impl App {
    pub(super) fn choose_files(&self) -> bool {
        opening::choose(&self.send);
        false
    }

    pub(super) fn open_files(&mut self, files: Vec<File>) -> bool {
        // A text that was dropped, or a dialog that was cancelled.
        let Some(file) = files.first() else { return false };
        self.popup = None;
        self.say(text!("open.reading", file = file.name()), false);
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
        self.say(why, true);
        true
    }

    pub(super) fn find(&mut self) -> bool {
        let run = self.player.run.as_ref().filter(|_| self.page == Page::Playground);
        let of_counting = run.map(|run| run.faults_of_counting()).unwrap_or_default();
        let send = self.send.clone();
        self.popup = None;
        let typed = Rc::<RefCell<String>>::default();
        self.sought = Some(typed.clone());
        self.show_panel(later!(finder, Finder { has_run: run.is_some(), of_counting, typed, send }))
    }

    pub(super) fn show_panel(&mut self, panel: Html) -> bool {
        self.notice = None;
        self.panel = Some(panel);
        true
    }

    /// Replays the traffic that waits, unless a run is on its way, such as that of a file which was opened just before.
    pub(super) fn replay_if_due(&mut self) -> bool {
        let is_on_its_way = self.then.is_some()
            || self.said.is_some()
            || self.page == Page::Playground && self.opening.is_some();
        let Some(Replay { file_name, text, link }) = self.to_replay.take_if(|_| !is_on_its_way) else {
            return false;
        };
        self.traffic = Some((file_name, text));
        self.leave_for(Then::Replay(link))
    }

    /// The recorded traffic of the run that is shown, and the name of its file.
    pub(super) fn replayed(&self) -> Option<&(String, Rc<str>)> {
        self.traffic.as_ref().filter(|_| matches!(Route::current(), Route::Traffic(_)))
    }

    /// Goes on once the run that is open stands in the address, if there is one: Back leads to it.
    pub(super) fn leave_for(&mut self, then: Then) -> bool {
        let is_shown = self.page == Page::Playground;
        let needs_link = is_shown || matches!(then, Then::Replay(_));
        if needs_link && self.player.run.is_some() {
            self.then = Some(then);
            return self.tell(ToWorker::Share);
        }
        self.go_on(then, None)
    }

    /// With the link of the run that is open, unless it can't have one: it replays traffic, which has its own address.
    pub(super) fn go_on(&mut self, then: Then, link: Option<String>) -> bool {
        let comes_back_by_itself = matches!(then, Then::ByHand { .. }) && Route::current().keeps_board();
        let is_left = self.page == Page::Playground
            && !self.is_interviewed
            && !matches!(then, Then::TakePicture)
            && !comes_back_by_itself;
        if let Some(link) = link.as_ref().filter(|_| is_left) {
            route::replace_with_link(link);
        }
        let hash = match then {
            Then::TakePicture => {
                saving::take_picture(&link.unwrap_or_default());
                return false;
            }
            Then::Speak(tag) => {
                crate::language::choose(&tag);
                return false;
            }
            Then::Leave => {
                from_outside::tell_left();
                return false;
            }
            Then::GoTo { hash, said } => {
                self.said = Some(said);
                self.files += 1;
                hash
            }
            Then::ByHand { has_script } => {
                let Some(link) = link else { return self.refuse(text!("hand.no-link").to_string()) };
                if has_script {
                    route::replace_with_link(&format!("{BY_HAND}{link}"));
                }
                format!("{BY_HAND}{link}")
            }
            Then::Replay(first) => route::traffic_over(&match (link, Route::current()) {
                (Some(link), _) | (None, Route::Traffic(link)) => link,
                _ => first,
            }),
        };
        if route::go_to(&hash) { false } else { self.go(Route::current()) }
    }
}
