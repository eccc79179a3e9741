//! Changing the design of the run. How that is done stands in [`board`](crate::board); here is what the page keeps of it.

use super::{App, Popup};
use crate::board::{Boards, Order};
use crate::route::Route;
use crate::running::Running;
use crate::shared::Shared;
use faultline_scenario::document::parse_tree;
use faultline_session::frame::Layout;
use faultline_session::protocol::{Kept, ToWorker};
use faultline_texts::text;
use serde_json::{Map, Value};
use std::rc::Rc;
use yew::AttrValue;

/// For so much of the run after a change, the answers say what they were before it.
const COMPARED_NS: u64 = 15_000_000_000;

impl App {
    /// Shows at once what was drawn, and lets it run up to the moment that is shown.
    pub(super) fn redraw(&mut self, layout: Shared<Layout>, scenario: String) -> bool {
        let Some(run) = &mut self.player.run else { return false };
        // Of several changes in a row, the first one's answers are those before.
        if self.before_change.0.is_empty() || run.moment.leads_to_ns.is_none() {
            let answers = run.clusters.iter().map(|cluster| cluster.figures.answers).collect();
            self.before_change = (Rc::new(answers), run.moment.time_ns + COMPARED_NS);
        }
        run.lay_out(layout);
        self.tell(ToWorker::Redraw { scenario });
        true
    }

    /// Opens a board if none is open: that of the design that somebody looks at.
    fn open_board(&mut self) {
        if let Some(run) = self.player.run.as_ref().filter(|_| self.boards.open.is_none()) {
            self.boards = Boards::open(
                &run.layout,
                self.inspected.as_ref().map_or(self.shown, |address| address.cluster),
                None,
            );
        }
    }

    /// A finished system shows all of its nodes again once nobody changes it.
    fn close_idle_board(&mut self) {
        let is_drawn =
            self.player.run.as_ref().is_some_and(|run| Boards::open(&run.layout, 0, None).are_beside);
        if !is_drawn && !self.shows_palette && self.boards.sought.is_none() && !self.running.has_draft() {
            self.boards = Boards::one(None, None);
        }
    }

    pub(super) fn switch_palette(&mut self) -> bool {
        self.open_board();
        self.shows_palette = !self.shows_palette;
        self.close_idle_board();
        true
    }

    pub(super) fn switch_settings(&mut self) -> bool {
        self.open_board();
        self.boards.sought = self.boards.sought.is_none().then(AttrValue::default);
        self.close_idle_board();
        true
    }

    pub(super) fn give_order(&mut self, cluster: u8, order: Order) -> bool {
        if !self.boards.has(cluster) {
            self.show_boards(Boards::one(Some(cluster), None));
        }
        self.order = Some((self.order.as_ref().map_or(0, |(number, ..)| number + 1), cluster, order));
        true
    }

    pub(super) fn show_boards(&mut self, boards: Boards) -> bool {
        self.shows_palette &= boards.open.is_some();
        self.shown = boards.open.unwrap_or(self.shown);
        self.boards = boards;
        true
    }

    pub(super) fn show_design(&mut self, cluster: u8) -> bool {
        self.shown = cluster;
        self.boards.open = self.boards.open.map(|_| cluster);
        true
    }

    /// Whoever opens designs that were drawn can go on drawing, and an empty one shows what can be put there.
    pub(super) fn choose_board(&mut self, layout: &Layout, is_new: bool) {
        let boards = Boards::open(layout, 0, None);
        // A bundled scenario about zones opens in lanes. People's own drawings open as they drew them.
        let shows_lanes = layout.is_about_zones && matches!(Route::current(), Route::Scenario(_));
        if is_new && boards.are_beside && !shows_lanes {
            self.boards = boards;
            self.shows_palette = layout.clusters.iter().any(|cluster| cluster.parts.is_empty());
        }
        // The last of them may have been taken away.
        let last = layout.clusters.len().saturating_sub(1) as u8;
        self.boards.open = self.boards.open.map(|open| open.min(last));
        self.shown = self.shown.min(last);
    }

    /// The worker says what runs.
    pub(super) fn described(&mut self, text: String, as_opened: String, kept: Kept) {
        let Kept { scenario, refusal, rest_runs, is_restored } = kept;
        let answers = self.running.answers + u32::from(!is_restored);
        let restores = self.running.restores + u32::from(is_restored);
        let (text, as_opened) = (Rc::new(text), Rc::new(as_opened));
        self.running = Shared::new(Running {
            text,
            kept: Rc::new(scenario),
            as_opened,
            refusal,
            rest_runs,
            answers,
            restores,
        });
        // Only a board says why a draft does not run.
        if self.running.has_draft() && !self.boards.are_there {
            self.open_board();
        }
    }

    /// The worker says why a change can't be run.
    pub(super) fn change_refused(&mut self, field: String, problem: String) -> bool {
        // No board is there to say it on.
        if matches!(self.popup, Some((Popup::Bill(_), _))) {
            self.say(format!("{field} {problem}."), true);
            return true;
        }
        let running = (*self.running).clone();
        let answers = running.answers + 1;
        self.running = Shared::new(Running { refusal: Some((field, problem)), answers, ..running });
        true
    }

    /// Runs the same scenario anew with another price of an item, or with the sheet's if none was typed.
    pub(super) fn set_price(&mut self, item: &str, usd: Option<f64>) -> bool {
        let mut scenario = parse_tree(&self.running.kept).unwrap_or_default();
        let Value::Object(fields) = &mut scenario else { return false };
        let mut own = match fields.remove("price_overrides") {
            Some(Value::Array(own)) => own,
            _ => Vec::new(),
        };
        own.retain(|price| price["item"] != item);
        if let Some(usd) = usd {
            let mut price = Map::new();
            price.insert("item".to_string(), Value::from(item));
            price.insert("usd".to_string(), Value::from(usd));
            own.push(Value::Object(price));
        }
        fields.insert("price_overrides".to_string(), Value::Array(own));
        let scenario = serde_json::to_string(&scenario).unwrap_or_default();
        self.tell(ToWorker::Redesign { scenario });
        self.say(text!("app.new-price"), false);
        true
    }
}
