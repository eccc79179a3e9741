//! What people do: transport, faults, inspecting, sharing.

use super::{App, Clip, Message, NodeAddress, Page, Popup};
use crate::board::Boards;
use crate::clipboard;
use crate::dialog::Anchor;
use crate::playground::Question;
use crate::route;
use faultline_scenario::fault::{FaultSpec, Selector};
use faultline_session::command::Command;
use faultline_session::protocol::ToWorker;
use faultline_texts::text;

impl App {
    pub(super) fn play_or_pause(&mut self) -> bool {
        self.player.play_or_pause();
        self.forget_refusal()
    }

    /// What was refused at another moment of the run may be possible now.
    pub(super) fn forget_refusal(&mut self) -> bool {
        self.notice.take_if(|notice| notice.is_refusal).is_some()
    }

    pub(super) fn step_back(&mut self) -> bool {
        self.player.step_back();
        false
    }

    pub(super) fn step_event(&mut self) -> bool {
        self.player.step_event();
        false
    }

    pub(super) fn set_speed(&mut self, speed: f64) -> bool {
        self.player.set_speed(speed);
        true
    }

    pub(super) fn new_seed(&mut self) -> bool {
        self.player.new_seed();
        false
    }

    /// Copies the link of the run, or on other pages their address.
    pub(super) fn share(&mut self) -> bool {
        if self.page != Page::Playground || self.player.run.is_none() {
            self.copy(Clip::Address, route::address());
            return false;
        }
        clipboard::reserve();
        self.tell(ToWorker::Share)
    }

    pub(super) fn ask(&mut self, question: Question) -> bool {
        self.question = (question, self.question != (question, true));
        true
    }

    pub(super) fn fit(&mut self) -> bool {
        self.fits += 1;
        true
    }

    pub(super) fn copy_trace(&mut self) -> bool {
        if let Some(run) = &self.player.run {
            self.copy(Clip::TraceHash, format!("{:016x}", run.trace_hash));
        }
        false
    }

    /// Puts a text on the clipboard, and says so.
    pub(super) fn copy(&self, what: Clip, text: String) {
        let send = self.send.clone();
        yew::platform::spawn_local(async move {
            let done = clipboard::write(&text).await;
            send.emit(Message::Copied { what, refused: (!done).then_some(text) });
        });
    }

    pub(super) fn copied(&mut self, what: Clip, refused: Option<String>) -> bool {
        if let Some(text) = refused {
            self.notice = None;
            return self.open_popup(Popup::ByHand(what, text.into()), None);
        }
        let text = match what {
            Clip::Link => text!("app.link-copied"),
            Clip::Address => text!("app.address-copied"),
            Clip::EmbedCode => text!("app.embed-code-copied"),
            Clip::TraceHash => text!("app.trace-copied"),
        };
        self.say(text, false);
        if what == Clip::Link {
            const SEEN_MS: u32 = 20_000;
            self.notice.iter_mut().for_each(|notice| notice.offers_embedding = true);
            self.end_notice_after(SEEN_MS);
        }
        true
    }

    pub(super) fn begin(&mut self, fault: FaultSpec, for_ms: Option<f64>) -> bool {
        self.for_ms = for_ms;
        self.popup = None;
        self.is_drawing = false;
        self.forget_refusal();
        // A drawing does not show zones, so the lanes take its place, unless somebody is at work on it.
        let is_at_work = self.shows_palette || self.boards.sought.is_some() || self.running.has_draft();
        if fault.names_places() && !is_at_work && !self.is_interviewed && self.challenge.is_none() {
            self.boards = Boards::one(None, None);
        }
        self.tell(ToWorker::Act(Command::Begin { fault, for_ms }));
        show_pictures();
        true
    }

    pub(super) fn cut_between(&mut self, sides: [Selector; 2]) -> bool {
        self.begin(FaultSpec::Partition { groups: sides.into() }, self.for_ms)
    }

    pub(super) fn start_drawing(&mut self) -> bool {
        self.popup = None;
        self.is_drawing = true;
        true
    }

    pub(super) fn stop_drawing(&mut self) -> bool {
        std::mem::take(&mut self.is_drawing)
    }

    pub(super) fn inspect(&mut self, address: Option<NodeAddress>) -> bool {
        self.popup = None;
        match address.as_ref().and_then(|address| Some((address.cluster, *address.nodes.first()?))) {
            Some((cluster, node)) => self.tell(ToWorker::Inspect { cluster, node }),
            None => self.tell(ToWorker::InspectNothing),
        };
        self.inspected = address;
        true
    }

    pub(super) fn open_popup(&mut self, popup: Popup, anchor: Anchor) -> bool {
        if let Popup::Bill(cluster) = popup {
            self.tell(ToWorker::Bill { cluster: Some(cluster) });
        }
        self.popup = Some((popup, anchor));
        true
    }

    pub(super) fn close_popup(&mut self) -> bool {
        let closed = self.popup.take();
        if let Some((Popup::Bill(_), _)) = closed {
            self.tell(ToWorker::Bill { cluster: None });
        }
        closed.is_some()
    }

    pub(super) fn switch_theme(&mut self) -> bool {
        self.theme = self.theme.other();
        self.theme.remember();
        self.apply_theme()
    }

    pub(super) fn apply_theme(&mut self) -> bool {
        self.theme.apply();
        self.player.change_colours();
        true
    }
}

/// Where pictures stand above the page's controls, on a phone, what was broken is brought into sight.
fn show_pictures() {
    /// So much of them may be above the window, in px.
    const ABOVE_MAX: f64 = 40.0;
    let Some(document) = web_sys::window().and_then(|window| window.document()) else { return };
    let place = |selector| {
        document.query_selector(selector).ok().flatten().map(|part| (part.get_bounding_client_rect(), part))
    };
    let (Some((stage, pictures)), Some((controls, _))) = (place(".stage"), place(".rail")) else { return };
    if controls.top() >= stage.bottom() && stage.top() < -ABOVE_MAX {
        pictures.scroll_into_view();
    }
}
