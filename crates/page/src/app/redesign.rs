//! Changing the design of the run. How that is done stands in [`board`](crate::board); here is what the page keeps of it.

use super::{App, Popup};
use crate::board::Boards;
use crate::route::{self, Route};
use crate::running::Running;
use crate::shared::Shared;
use faultline_scenario::document::parse_tree;
use faultline_session::frame::Layout;
use faultline_session::protocol::{Kept, ToWorker};
use faultline_texts::text;
use serde_json::{Map, Value};
use std::rc::Rc;
use yew::AttrValue;

impl App {
    /// Shows at once what was drawn, and lets it run up to the moment that is shown.
    pub(super) fn redraw(&mut self, layout: Shared<Layout>, scenario: String) -> bool {
        let Some(run) = &mut self.player.run else { return false };
        run.layout = layout;
        self.redrawn_at = Some(route::hash());
        self.tell(ToWorker::Redraw { scenario });
        true
    }

    /// Opens the board of the design that somebody looks at, or closes those that are open.
    pub(super) fn switch_board(&mut self) -> bool {
        let Some(run) = &self.player.run else { return false };
        let looked_at = self.inspected.as_ref().map_or(0, |address| address.cluster);
        self.show_boards(match self.boards.open {
            Some(_) => Boards::one(None, None),
            None => Boards::open(&run.layout, looked_at, Some(AttrValue::default())),
        })
    }

    pub(super) fn show_boards(&mut self, boards: Boards) -> bool {
        self.boards = boards;
        true
    }

    /// Whoever opens designs that were drawn can go on drawing. Newcomers look first.
    pub(super) fn choose_board(&mut self, layout: &Layout, is_new: bool) {
        let boards = Boards::open(layout, 0, None);
        if is_new && boards.are_beside && !self.is_newcomer {
            self.boards = boards;
        }
        // The last of them may have been taken away.
        let last = layout.clusters.len().saturating_sub(1) as u8;
        self.boards.open = self.boards.open.map(|open| open.min(last));
    }

    /// The worker says what runs.
    pub(super) fn described(&mut self, text: String, as_opened: String, kept: Kept) {
        let Kept { scenario, link, refusal } = kept;
        let answers = self.running.answers + 1;
        let (text, as_opened) = (Rc::new(text), Rc::new(as_opened));
        self.running = Shared::new(Running { text, kept: Rc::new(scenario), as_opened, refusal, answers });
        // Only a board says why a draft does not run.
        if let Some(run) =
            self.player.run.as_ref().filter(|_| self.running.has_draft() && !self.boards.are_there)
        {
            self.boards = Boards::open(&run.layout, 0, None);
        }
        if let Some(link) = link {
            self.keep_in_address(&link);
        }
    }

    /// Lets a reload bring back a changed board whose address names a run. The browser's storage keeps all other boards.
    fn keep_in_address(&mut self, link: &str) {
        // A link that was shared is of the board as it was.
        route::hide_link();
        let names_run = matches!(Route::current(), Route::Start | Route::Scenario(_) | Route::Link(_));
        // Somebody may have gone elsewhere meanwhile.
        if names_run && self.redrawn_at == Some(route::hash()) {
            route::replace_with_link(link);
            self.redrawn_at = Some(route::hash());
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
