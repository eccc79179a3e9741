//! What is drawn is run: the worker is asked for it, and what it answers is said.

use super::compared::{Before, Said};
use super::state::{Editor, designs, text_of};
use super::{BoardEditor, BoardEditors, keeping, start};
use crate::app::Message;
use crate::design::{Change, Design};
use crate::route::Route;
use crate::shared::Shared;
use faultline_board::Drawing;
use faultline_scenario::alike::run_alike;
use faultline_scenario::document::parse_tree;
use faultline_scenario::draft::as_on_board;
use faultline_session::frame::Layout;
use faultline_session::layout::lay_out;
use faultline_session::protocol::ToWorker;
use serde_json::Value;
use std::rc::Rc;

impl Editor {
    /// Draws what is new at once, and asks the worker to run it.
    pub(super) fn run(&mut self, props: &BoardEditor, draft: Value, what: String) {
        self.say_change(props, &draft, what);
        let scenario = text_of(&draft);
        self.awaited += 1;
        self.follows_other_tab = false;
        self.design = Shared::new(Design { draft: Rc::new(draft), refusal: None, ..(*self.design).clone() });
        self.is_edit_last = true;
        self.selected.keep_within(&self.drawing(props));
        props.send.emit(Message::Redraw { layout: self.laid_out(props), scenario });
        // An empty board may have been looked at for long: whoever puts the first users there sees them begin.
        if !designs(&self.design.running).iter().any(has_users) {
            props.send.emit(Message::Send(ToWorker::Seek { time_ns: 0 }));
            props.send.emit(Message::Send(ToWorker::Play));
        }
    }

    /// Says what was changed. Where that has another run, what it did is said when it is known.
    fn say_change(&mut self, props: &BoardEditor, draft: &Value, what: String) {
        let (cluster, said) = (props.cluster, (!what.is_empty()).then(|| what.clone()));
        let said = said.map(|words| Said::change(cluster, words));
        if run_alike(&self.design.draft, draft) {
            // What the change before did may not be known yet.
            self.said = said.or(self.said.take().filter(|said| !said.is_refusal()));
        } else {
            // A copy whose run the worker has not begun yet is not idle.
            let running = designs(&self.design.running).get(usize::from(cluster));
            let was_idle = running.is_some_and(|design| !has_users(design));
            self.before = said.is_some().then(|| Before::new(cluster, what, was_idle, &props.figures));
            self.said_ends = None;
            self.said = said;
        }
    }

    /// The run as it is laid out, with its designs as they are drawn.
    fn laid_out(&self, props: &BoardEditor) -> Shared<Layout> {
        let designs = designs(&self.design.draft);
        if designs.len() != props.layout.clusters.len() {
            return props.layout.clone();
        }
        let mut layout = (*props.layout).clone();
        for (cluster, design) in layout.clusters.iter_mut().zip(designs) {
            if !design["design"].is_null() {
                lay_out(cluster, &Drawing::new(design["design"].clone()));
            }
        }
        Shared::new(layout)
    }

    /// The worker says what runs now, and why the drawing can't if that is another one.
    pub(super) fn hear(&mut self, all: &BoardEditors, answers: u32) {
        let is_changed = self.awaited > 0;
        self.awaited = self.awaited.saturating_sub(answers);
        if self.awaited > 0 {
            return;
        }
        // A challenge that was only looked at begins as its file says, also after that file has changed.
        // What another tab has kept is not written back: it may have gone on since.
        let is_own = !std::mem::take(&mut self.follows_other_tab);
        if is_own && (is_changed || self.home == Route::Build) {
            keeping::keep(&self.home, &all.running.kept);
        }
        self.read(all);
        self.settle(all);
        for act in std::mem::take(&mut self.too_early) {
            self.act.emit(act);
        }
    }

    /// Takes over the state that *Undo* or *Redo* has brought back.
    pub(super) fn follow_history(&mut self, all: &BoardEditors) {
        let written_out = |text: &str| start::written_out(text).unwrap_or_default();
        let mut design = (*self.design).clone();
        design.change(Change::Opened {
            running: written_out(&all.running.text),
            as_opened: written_out(&all.running.as_opened),
        });
        design.change(Change::Drafted(as_on_board(
            &parse_tree(&written_out(&all.running.kept)).unwrap_or_default(),
        )));
        if design.draft != self.design.draft {
            keeping::keep(&self.home, &all.running.kept);
        }
        self.know(&all.send, design);
        (self.said, self.before, self.typing) = (None, None, None);
        self.settle(all);
    }

    /// Fits what is touched, selected and said to a scenario that the worker has told.
    fn settle(&mut self, all: &BoardEditors) {
        // There may be fewer designs than before.
        self.touch(self.touched.min(designs(&self.design.draft).len().saturating_sub(1) as u8));
        self.selected.keep_within(&self.drawing(&all.one(self.touched)));
        self.say_refusal(all);
    }

    /// Reads what runs, and the draft beside it.
    pub(super) fn read(&mut self, all: &BoardEditors) {
        let written_out = |text: &str| start::written_out(text).unwrap_or_default();
        let (running, as_opened) = (&all.running.text, &all.running.as_opened);
        let mut design = (*self.design).clone();
        design.change(Change::Opened { running: written_out(running), as_opened: written_out(as_opened) });
        if !all.running.has_draft() || design.running_text == self.design.running_text {
            return self.know(&all.send, design);
        }
        let draft = as_on_board(&parse_tree(&written_out(&all.running.kept)).unwrap_or_default());
        if self.design.draft.is_null() {
            self.opened_draft = Some(draft.clone());
        }
        design.change(Change::Drafted(draft.clone()));
        self.know(&all.send, design);
        // Its file was mended by hand, or the traffic is another one by now.
        if all.running.refusal.is_none() {
            self.run(&all.one(self.touched), draft, String::new());
        }
    }
}

/// Whether there is somebody who asks.
pub(super) fn has_users(cluster: &Value) -> bool {
    let parts = cluster["design"]["parts"].as_object();
    parts.is_none_or(|parts| parts.values().any(|part| !part["users"].is_null()))
}
