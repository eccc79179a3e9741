//! Handles messages from the simulation worker.

use super::{App, Clip, Deferred, Popup};
use crate::route;
use crate::{failure, gallery, outage};
use faultline_driver::protocol::{FromWorker, ToWorker};
use faultline_page_state::route::Route;
use faultline_page_state::shared::Shared;
use faultline_session::frames::Frame;
use faultline_texts::text;
use faultline_words::frame::Layout;
use std::rc::Rc;

impl App {
    pub(super) fn receive(&mut self, message: FromWorker) -> bool {
        match message {
            FromWorker::NamedRequests(design) => {
                let others = self.requests.iter().filter(|other| other.cluster != design.cluster).cloned();
                self.requests = Rc::new(others.chain([design.clone()]).collect());
                true
            }
            FromWorker::Rows(answer) => {
                self.player.rows = Some(Rc::new(answer));
                true
            }
            FromWorker::Trace(trace) => {
                self.overlays.trace = Some(trace.into());
                true
            }
            FromWorker::Opened(layout) => self.opened(self.edits.with_latest_edit(*layout)),
            FromWorker::Redrawn(layout) => {
                let layout = self.edits.with_latest_edit(*layout);
                if let Some(run) = &mut self.player.run {
                    run.lay_out(Shared::new(layout));
                }
                true
            }
            FromWorker::Scenario { running, as_opened, kept } => {
                self.described(running, as_opened, kept);
                if let Some(asked) = self.sizes_next.take() {
                    self.right_size(asked);
                }
                true
            }
            FromWorker::Steps(steps) => self.store_history(&steps),
            FromWorker::Frame(frame) => self.show(*frame),
            FromWorker::Remark(what) => {
                // Shown as an error, so that it stays until dismissed.
                self.show_notice(what, true);
                true
            }
            FromWorker::Link(link) => {
                if let Some(then) = self.arrival.then.take() {
                    return self.run_deferred(then, Some(link));
                }
                let link = link + &self.viewpoint().suffix();
                if route::current().keeps_board() {
                    route::show_link(&link);
                } else {
                    route::replace_with_link(&link);
                }
                self.copy(Clip::Link, route::address());
                false
            }
            FromWorker::Recorded { taken, skipped, first_skipped, notes } => {
                self.overlays.notice = None;
                self.overlays.popup = Some((Popup::Recorded { taken, skipped, first_skipped, notes }, None));
                self.send_to_worker(ToWorker::Play);
                true
            }
            FromWorker::Told(answer) => {
                self.overlays.worker_answer = Some(Rc::new(answer));
                true
            }
            FromWorker::File { name, text } => self.save_file(&name, &text),
            FromWorker::Refused(why) => self.refused(why),
            FromWorker::RedesignRefused { field, problem } => self.change_refused(field, problem),
            // The playback worker is never asked for measurements or for reports on other runs.
            _ => false,
        }
    }

    fn opened(&mut self, layout: Layout) -> bool {
        gallery::set_title(&layout.title);
        let is_new = self.arrival.opening.take().is_some();
        if is_new {
            self.edits.open();
            self.resume_following(&layout);
            self.resume_history();
            let is_bundled =
                matches!(route::current(), Route::Scenario(_)) && !outage::is_name(&layout.scenario_name);
            self.stage.shows_rows = is_bundled;
        }
        // Whoever has typed statements goes on from there.
        if let Some(time_ns) = layout.typed_until_ns.filter(|_| self.history.is_resuming) {
            self.stage.shows_rows = true;
            self.player.send_to_worker(ToWorker::Pause);
            self.arrival.opens_at.get_or_insert((time_ns, None));
        }
        self.stage.is_crowded = super::stage::is_crowded(&layout);
        // A bundled scenario about zones opens as zone lanes. A user's own design opens as drawn.
        let shows_lanes =
            layout.is_about_zones && matches!(route::current(), Route::Scenario(_) | Route::Outage(_));
        self.stage.adapt_to(&layout, is_new && !shows_lanes);
        let has_script = layout.has_script;
        self.player.opened(layout);
        if has_script {
            self.arrival.opens_at = None;
            return self.leave_for(Deferred::ByHand { has_script });
        }
        self.arrival.arrives_at = self.arrival.opens_at.take();
        if let Some((time_ns, _)) = self.arrival.arrives_at {
            self.send_to_worker(ToWorker::Seek { time_ns });
        }
        true
    }

    fn show(&mut self, frame: Frame) -> bool {
        let is_shown = self.player.show(frame) && self.location.is_playground();
        let now_ns = self.player.run.as_ref().map_or(0, |run| run.moment.time_ns);
        self.edits.advance_to(now_ns);
        match self.arrival.arrives_at.take_if(|(time_ns, _)| now_ns >= *time_ns) {
            Some((_, Some(sight))) if is_shown => self.look(sight),
            _ => is_shown,
        }
    }

    /// Shows the worker's refusal of a command. If a link failed to open, returns to the gallery.
    fn refused(&mut self, why: String) -> bool {
        self.edits.command_refused();
        if let Some(then) = self.arrival.then.take() {
            return self.run_deferred(then, None);
        }
        (self.sizes_next, self.arrival.opens_at) = (None, None);
        // The diagram dialog would wait forever and hide the error.
        self.overlays.popup.take_if(|(popup, _)| {
            matches!(
                popup,
                Popup::Evidence(_) | Popup::Trace(..) | Popup::NamedRequest(..) | Popup::Cause(..)
            )
        });
        if self.arrival.opening.take().is_some()
            && matches!(route::current(), Route::Link(_) | Route::Traffic(_))
        {
            route::replace_with_link("/");
            self.go(Route::Gallery);
        }
        self.show_notice(why, true);
        true
    }

    pub(super) fn worker_failed(&mut self, details: &str) -> bool {
        self.player.stop();
        failure::show(text!("app.simulation-broke"), details);
        false
    }
}
