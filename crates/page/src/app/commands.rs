//! Handlers for user commands: playback, faults, inspecting and sharing.

use super::{App, Clip, Deferred, Message, Popup};
use crate::clipboard;
use crate::dialog::Anchor;
use crate::playground::Question;
use crate::sharing;
use crate::site;
use faultline_driver::protocol::ToWorker;
use faultline_page_state::route::Route;
use faultline_page_state::run::Run;
use faultline_page_state::stage::NodeAddress;
use faultline_scenario::fault::{FaultSpec, Selector};
use faultline_session::command::Command;
use faultline_session::packed::Viewpoint;
use faultline_texts::text;
use faultline_words::frame::Layout;

impl App {
    pub(super) fn play_or_pause(&mut self) -> bool {
        self.player.play_or_pause();
        self.forget_refusal()
    }

    /// Dismisses an error notice, because the rejected command may be valid at the run's new time.
    pub(super) fn forget_refusal(&mut self) -> bool {
        self.overlays.notice.take_if(|notice| notice.is_refusal).is_some()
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

    /// Copies the run's share link, or the page's URL if no run is shown.
    pub(super) fn share(&mut self) -> bool {
        if !self.location.is_playground() || self.player.run.is_none() {
            clipboard::reserve();
            self.copy_when_ready(Clip::Address, sharing::address());
            return false;
        }
        clipboard::reserve();
        self.send_to_worker(ToWorker::Share)
    }

    pub(super) fn ask(&mut self, question: Question) -> bool {
        self.question = (question, self.question != (question, true));
        self.player.send_to_worker(ToWorker::PrepareTraces);
        true
    }

    pub(super) fn follow_key(&mut self, name: String) -> bool {
        self.player.send_to_worker(ToWorker::FollowKey(name.clone()));
        if let Some((storage, run)) = site::session_storage().zip(self.player.run.as_ref()) {
            let _ = storage.set_item(&followed_key_item(&run.layout), &name);
        }
        self.stage.typed_key = name;
        true
    }

    /// Returns what a link should show: the followed key, and the moment if the run is paused before its end.
    pub(super) fn viewpoint(&self) -> Viewpoint {
        let moment = self.player.run.as_ref().map(|run| run.moment);
        let paused = moment.filter(|own| !own.is_playing && !own.is_finished && own.time_ns > 0);
        Viewpoint {
            paused_at_ms: paused.map(|own| own.time_ns.div_ceil(1_000_000) as u32),
            key: self.stage.typed_key.clone(),
        }
    }

    /// Follows the key that the link names, or else the one that the user last typed for this scenario, so that it survives
    /// a reload.
    pub(super) fn resume_following(&mut self, layout: &Layout) {
        let kept =
            site::session_storage().and_then(|storage| storage.get_item(&followed_key_item(layout)).ok()?);
        let linked = if let Route::Link(link) = crate::route::current() {
            Viewpoint::of(&link).key
        } else {
            String::new()
        };
        self.stage.typed_key = if linked.is_empty() { kept.unwrap_or_default() } else { linked };
        if !self.stage.typed_key.is_empty() {
            self.player.send_to_worker(ToWorker::FollowKey(self.stage.typed_key.clone()));
        }
    }

    pub(super) fn send_by_hand(&mut self) -> bool {
        if self.player.run.as_ref().is_some_and(Run::has_tables) {
            (self.overlays.popup, self.overlays.panel) = (None, None);
            return self.staged(|stage| stage.show_rows(true));
        }
        self.leave_for(Deferred::ByHand { has_script: false })
    }

    pub(super) fn copy_trace(&mut self) -> bool {
        if let Some(run) = &self.player.run {
            self.copy(Clip::TraceHash, format!("{:016x}", run.trace_hash));
        }
        false
    }

    /// Writes `text` to the clipboard and reports the result with [`Message::Copied`].
    pub(super) fn copy(&self, what: Clip, text: String) {
        self.copy_when_ready(what, std::future::ready(text));
    }

    fn copy_when_ready(&self, what: Clip, text: impl Future<Output = String> + 'static) {
        let send = self.send.clone();
        yew::platform::spawn_local(async move {
            let text = text.await;
            let done = clipboard::write(&text).await;
            send.emit(Message::Copied { what, refused: (!done).then_some(text) });
        });
    }

    pub(super) fn copied(&mut self, what: Clip, refused: Option<String>) -> bool {
        if let Some(text) = refused {
            self.overlays.notice = None;
            return self.open_popup(Popup::ByHand(what, text.into()), None);
        }
        let text = match what {
            Clip::Link => text!("app.link-copied"),
            Clip::Address => text!("app.address-copied"),
            Clip::EmbedCode => text!("app.embed-code-copied"),
            Clip::TraceHash => text!("app.trace-copied"),
        };
        self.show_notice(text, false);
        if what == Clip::Link {
            const SEEN_MS: u32 = 20_000;
            self.overlays.notice.iter_mut().for_each(|notice| notice.offers_embedding = true);
            self.end_notice_after(SEEN_MS);
        }
        true
    }

    pub(super) fn begin(&mut self, fault: FaultSpec, for_ms: Option<f64>) -> bool {
        self.for_ms = for_ms;
        self.overlays.popup = None;
        self.stage.is_drawing = false;
        self.forget_refusal();
        // A board does not show zones, so switch to the zone lanes, unless the user is editing.
        if fault.names_places() && !self.location.has_board() {
            self.stage.show_pictures(self.edits.running.has_draft());
        }
        self.send_to_worker(ToWorker::Act(Command::Begin { fault, for_ms }));
        show_pictures();
        true
    }

    pub(super) fn cut_between(&mut self, sides: [Selector; 2]) -> bool {
        self.begin(FaultSpec::Partition { groups: sides.into() }, self.for_ms)
    }

    pub(super) fn start_drawing(&mut self) -> bool {
        self.overlays.popup = None;
        (self.stage.is_drawing, self.stage.shows_rows) = (true, false);
        true
    }

    pub(super) fn stop_drawing(&mut self) -> bool {
        std::mem::take(&mut self.stage.is_drawing)
    }

    pub(super) fn inspect(&mut self, address: Option<NodeAddress>) -> bool {
        self.overlays.popup = None;
        match address.as_ref().and_then(|address| Some((address.cluster, *address.nodes.first()?))) {
            Some((cluster, node)) => self.send_to_worker(ToWorker::Inspect { cluster, node }),
            None => self.send_to_worker(ToWorker::InspectNothing),
        };
        self.stage.inspected = address;
        true
    }

    pub(super) fn open_popup(&mut self, popup: Popup, anchor: Anchor) -> bool {
        if let Popup::Bill(cluster) = popup {
            self.send_to_worker(ToWorker::Bill { cluster: Some(cluster) });
        }
        if let Popup::Trace(..) | Popup::NamedRequest(..) | Popup::Cause(..) = popup {
            self.overlays.trace = None;
            self.send_to_worker(ToWorker::Pause);
        }
        self.overlays.popup = Some((popup, anchor));
        true
    }

    pub(super) fn close_popup(&mut self) -> bool {
        let closed = self.overlays.popup.take();
        if let Some((Popup::Bill(_), _)) = closed {
            self.send_to_worker(ToWorker::Bill { cluster: None });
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

/// Scrolls the pictures into view on a phone, where they are above the controls, so that a new fault is
/// visible.
fn show_pictures() {
    /// How far the pictures may extend above the window without causing a scroll, in px.
    const ABOVE_MAX: f64 = 40.0;
    let Some(document) = web_sys::window().and_then(|window| window.document()) else { return };
    let place = |selector| {
        document.query_selector(selector).ok().flatten().map(|part| (part.get_bounding_client_rect(), part))
    };
    let (Some((stage, pictures)), Some((controls, _))) = (place(".stage"), place(".time")) else { return };
    if controls.top() >= stage.bottom() && stage.top() < -ABOVE_MAX {
        pictures.scroll_into_view();
    }
}

/// Returns the name under which session storage keeps a scenario's followed key.
fn followed_key_item(layout: &Layout) -> String {
    format!("faultline-key-{}", layout.scenario_name)
}
