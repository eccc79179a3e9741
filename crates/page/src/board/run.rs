//! Sends edited designs to the worker and handles its replies.

use super::compared::{Baseline, Toast};
use super::state::{Editor, designs, text_of};
use super::{BoardEditor, BoardEditors, persistence, start};
use crate::app::Message;
use crate::design::{Change, Design};
use faultline_driver::protocol::ToWorker;
use faultline_page_state::edits::lay_out_all;
use faultline_page_state::route::Route;
use faultline_page_state::shared::Shared;
use faultline_scenario::document::parse_tree;
use faultline_scenario::draft::{as_on_board, with_defaults};
use faultline_scenario::equivalence::run_alike;
use faultline_words::frame::Layout;
use serde_json::Value;
use std::rc::Rc;

impl Editor {
    /// Shows an edited scenario immediately and asks the worker to run it.
    pub(super) fn run(&mut self, props: &BoardEditor, draft: Value, what: String) {
        self.report_change(props, &draft, what);
        self.wire_changes.clear();
        let scenario = text_of(&draft);
        self.awaited += 1;
        self.follows_other_tab = false;
        self.design = Shared::new(Design { draft: Rc::new(draft), refusal: None, ..(*self.design).clone() });
        self.is_edit_last = true;
        self.selected.keep_within(&self.drawing(props));
        props.send.emit(Message::Redraw { layout: self.laid_out(props), scenario });
        // An empty board may have run for a long time. Rewind, so that the first traffic is seen from its
        // start.
        if !designs(&self.design.running).iter().any(has_users) {
            props.send.emit(Message::Send(ToWorker::Seek { time_ns: 0 }));
            props.send.emit(Message::Send(ToWorker::Play));
        }
    }

    /// Shows a message about an edit. If the edit changes the run, records the current metrics for a later
    /// comparison.
    fn report_change(&mut self, props: &BoardEditor, draft: &Value, what: String) {
        let (cluster, toast) = (props.cluster, (!what.is_empty()).then(|| what.clone()));
        let toast = toast.map(|words| Toast::change(cluster, words));
        if run_alike(&self.design.draft, draft) {
            // The effect of the previous change may still be pending.
            self.toast = toast.or(self.toast.take().filter(|toast| !toast.is_refusal()));
        } else {
            // A duplicated design that the worker has not started yet is not idle.
            let running = designs(&self.design.running).get(usize::from(cluster));
            let was_idle = running.is_some_and(|design| !has_users(design));
            self.before = toast.is_some().then(|| Baseline::new(cluster, what, was_idle, &props.figures));
            self.toast_timer = None;
            self.toast = toast;
        }
    }

    /// Returns the run's layout, updated with the edited designs.
    fn laid_out(&self, props: &BoardEditor) -> Shared<Layout> {
        let mut layout = (*props.layout).clone();
        lay_out_all(&mut layout, &self.design.draft);
        Shared::new(layout)
    }

    /// Handles the worker's replies to design edits: saves the design, and shows why it cannot run if it was
    /// rejected.
    pub(super) fn handle_replies(&mut self, all: &BoardEditors, answers: u32) {
        let is_changed = self.awaited > 0;
        self.awaited = self.awaited.saturating_sub(answers);
        if self.awaited > 0 {
            return;
        }
        // Do not store an unedited challenge, so that it follows later changes to its file. Do not write back
        // another tab's edit, since that tab may have moved on.
        let is_own = !std::mem::take(&mut self.follows_other_tab);
        if is_own && (is_changed || self.home == Route::Build) {
            persistence::keep(&self.home, &all.running.kept);
        }
        self.read(all);
        self.settle(all);
        for act in std::mem::take(&mut self.too_early) {
            self.act.emit(act);
        }
    }

    /// Adopts the scenario that *Undo* or *Redo* has restored.
    pub(super) fn follow_history(&mut self, all: &BoardEditors) {
        let written_out = |text: &str| start::written_out(text).unwrap_or_default();
        let mut design = (*self.design).clone();
        design.change(Change::Opened {
            running: written_out(&all.running.text),
            as_opened: written_out(&all.running.as_opened),
        });
        design.change(Change::Drafted(kept_draft(all)));
        if design.draft != self.design.draft {
            persistence::keep(&self.home, &all.running.kept);
        }
        self.know(&all.send, design);
        (self.toast, self.before, self.typing, self.new_wire) = (None, None, None, None);
        self.settle(all);
    }

    /// Updates the active design, selection and error message after the worker has sent a scenario.
    fn settle(&mut self, all: &BoardEditors) {
        // There may be fewer designs than before.
        self.touch(self.touched.min(designs(&self.design.draft).len().saturating_sub(1) as u8));
        self.selected.keep_within(&self.drawing(&all.one(self.touched)));
        self.show_error(all);
    }

    /// Loads the running scenario and any draft into the editor. Tries to run a newly opened draft, unless it was
    /// refused.
    pub(super) fn read(&mut self, all: &BoardEditors) {
        let written_out = |text: &str| start::written_out(text).unwrap_or_default();
        let (running, as_opened) = (&all.running.text, &all.running.as_opened);
        let mut design = (*self.design).clone();
        design.change(Change::Opened { running: written_out(running), as_opened: written_out(as_opened) });
        if !all.running.has_draft() {
            return self.know(&all.send, design);
        }
        if design.running_text == self.design.running_text {
            design.change(Change::Drafted(with_defaults(&design.draft)));
            return self.know(&all.send, design);
        }
        let draft = kept_draft(all);
        if self.design.draft.is_null() {
            self.opened_draft = Some(draft.clone());
        }
        design.change(Change::Drafted(draft.clone()));
        self.know(&all.send, design);
        // The draft may run now: its file was fixed by hand, or the traffic has changed.
        if all.running.refusal.is_none() {
            self.run(&all.one(self.touched), draft, String::new());
        }
    }
}

/// Returns the scenario with all edits, including those that cannot run.
fn kept_draft(all: &BoardEditors) -> Value {
    let kept = start::written_out(&all.running.kept).unwrap_or_default();
    with_defaults(&as_on_board(&parse_tree(&kept).unwrap_or_default()))
}

/// Returns whether a design has a source of traffic.
pub(super) fn has_users(cluster: &Value) -> bool {
    let parts = cluster["design"]["parts"].as_object();
    parts.is_none_or(|parts| parts.values().any(|part| !part["users"].is_null()))
}
