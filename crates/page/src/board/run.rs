//! What is drawn is run: the worker is asked for it, and what it answers is said.

use super::compared::{Before, Said};
use super::inspector::few;
use super::state::{Editor, designs, text_of};
use super::{BoardEditor, BoardEditors, keeping, start};
use crate::app::Message;
use crate::design::{self, Change, Design};
use crate::route::Route;
use crate::shared::Shared;
use faultline_board::{Drawing, Kind};
use faultline_scenario::alike::run_alike;
use faultline_scenario::document::parse_tree;
use faultline_scenario::draft::as_on_board;
use faultline_session::frame::Layout;
use faultline_session::layout::lay_out;
use faultline_session::protocol::ToWorker;
use faultline_texts::text;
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
        let drawing = self.drawing(props);
        self.selected.take_if(|key| drawing.kind(key).is_none());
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
            self.said = said.or(self.said.take().filter(|said| !said.is_refusal));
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
        // There may be fewer designs than before.
        self.touch(self.touched.min(designs(&self.design.draft).len().saturating_sub(1) as u8));
        self.say_refusal(all);
        for act in std::mem::take(&mut self.too_early) {
            self.act.emit(act);
        }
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
            // Whoever was sent a draft can go back to what runs. On one's own board, that one step would drop many.
            if !self.home.keeps_board() && designs(&design.running).iter().any(has_users) {
                self.history.keep(text_of(&design.running));
            }
        }
        design.change(Change::Drafted(draft.clone()));
        self.know(&all.send, design);
        // Its file was mended by hand, or the traffic is another one by now.
        if all.running.refusal.is_none() {
            self.run(&all.one(self.touched), draft, String::new());
        }
    }

    pub(super) fn say_refusal(&mut self, all: &BoardEditors) {
        // Prices are changed elsewhere, and refused there.
        if let Some((field, problem)) = all.running.refusal.as_ref().filter(|_| all.boards.open.is_some()) {
            self.refused(all, field, problem);
        }
    }

    fn refused(&mut self, all: &BoardEditors, field: &str, problem: &str) {
        self.before = None;
        let mut design = (*self.design).clone();
        design.change(Change::Refused { field: field.to_string(), problem: problem.to_string() });
        let place = design.refusal.as_ref().and_then(|refusal| refusal.place);
        if let Some(place) = place {
            design::focus(design.element_id(place));
        }
        let is_setting = place.is_some();
        self.know(&all.send, design);
        let (cluster, key) = part_of(field).unwrap_or((self.touched, ""));
        let props = &all.one(cluster);
        let part = self.drawing(props).name(key);
        if is_setting && key.is_empty() {
            // Its row says why, at the users or beside the board.
            let is_of_users = few("users").iter().any(|path| path == field);
            let drawing = self.drawing(props);
            let users = drawing.parts().into_iter().find(|part| is_of_users && part.kind == Kind::Users);
            (self.said, self.selected) = (None, users.map(|part| part.key.to_string()));
            return;
        }
        // Why a new part has no wire says more than that it reaches nothing.
        if self.said.as_ref().is_some_and(|said| said.is_refusal) && !is_setting {
            return;
        }
        let has_figures = designs(&self.design.running).get(usize::from(cluster)).is_some_and(has_users);
        self.said = Some(match key {
            "" if field.contains(".steps[") => {
                // As people write it on the board.
                let problem = problem.replace('_', " ");
                Said::refusal(cluster, "", text!("board.steps-refused", problem))
            }
            "" => Said::refusal(cluster, "", text!("board.cannot-run", problem)),
            _ if is_setting => Said::refusal(cluster, key, text!("board.setting-refused", part)),
            _ if !has_figures => Said::refusal(cluster, key, format!("{part} {problem}.")),
            _ => Said::refusal(cluster, key, text!("board.part-refused", part, problem)),
        });
        if is_setting {
            self.show(all, cluster);
            self.selected = Some(key.to_string());
        }
    }
}

/// Whether there is somebody who asks.
fn has_users(cluster: &Value) -> bool {
    let parts = cluster["design"]["parts"].as_object();
    parts.is_none_or(|parts| parts.values().any(|part| !part["users"].is_null()))
}

/// The cluster and the part that a field belongs to: `clusters[0].design.parts.db.database.replicas`.
fn part_of(field: &str) -> Option<(u8, &str)> {
    let (number, rest) = field.strip_prefix("clusters[")?.split_once(']')?;
    let key = rest.strip_prefix(".design.parts.").and_then(|rest| rest.split('.').next());
    Some((number.parse().ok()?, key.unwrap_or_default()))
}
