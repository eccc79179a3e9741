//! Passes design edits from the [board](crate::board) to the worker, and its answers back.

use super::{App, Popup};
use crate::board::BoardCommand;
use faultline_driver::protocol::{Kept, ToWorker};
use faultline_page_state::boards::Boards;
use faultline_page_state::shared::Shared;
use faultline_page_state::stage::Stage;
use faultline_scenario::document::parse_tree;
use faultline_texts::text;
use faultline_words::frame::Layout;
use serde_json::{Map, Value};
use std::rc::Rc;

impl App {
    /// Shows an edited design immediately, and has the worker rerun it up to the current time.
    pub(super) fn redraw(&mut self, layout: Shared<Layout>, scenario: String) -> bool {
        let Some(run) = &mut self.player.run else { return false };
        self.edits.redraw(run, layout, scenario.clone());
        self.requests = Rc::default();
        self.send_to_worker(ToWorker::Redraw { scenario });
        true
    }

    /// Opens or closes a tool of the stage, such as the palette.
    pub(super) fn switch(&mut self, tool: fn(&mut Stage, &Layout, bool)) -> bool {
        let has_draft = self.edits.running.has_draft();
        self.player.run.as_ref().map(|run| tool(&mut self.stage, &run.layout, has_draft)).is_some()
    }

    pub(super) fn send_board_command(&mut self, cluster: u8, order: BoardCommand) -> bool {
        if !self.stage.boards.has(cluster) {
            self.stage.show_boards(Boards::one(Some(cluster), None));
        }
        self.order = Some((self.order.as_ref().map_or(0, |(number, ..)| number + 1), cluster, order));
        true
    }

    pub(super) fn described(&mut self, text: String, as_opened: String, kept: Kept) {
        self.edits.described(text, as_opened, kept);
        // Only a board can show why a draft does not run.
        if let Some(run) = self
            .player
            .run
            .as_ref()
            .filter(|_| self.edits.running.has_draft() && !self.stage.boards.are_there)
        {
            self.stage.open_board(&run.layout);
        }
    }

    /// Handles the worker's rejection of a design change.
    pub(super) fn change_refused(&mut self, field: String, problem: String) -> bool {
        // The bill dialog has no board on which to show the error.
        if matches!(self.overlays.popup, Some((Popup::Bill(_), _))) {
            return self.refuse(text!("board.refused", part = field, problem));
        }
        self.edits.change_refused((field, problem));
        true
    }

    /// Reruns the scenario with an item's price overridden, or reset to the price sheet's if `usd` is `None`.
    pub(super) fn set_price(&mut self, item: &str, usd: Option<f64>) -> bool {
        let mut scenario = parse_tree(&self.edits.running.kept).unwrap_or_default();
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
        self.send_to_worker(ToWorker::Redesign { scenario });
        self.show_notice(text!("app.new-price"), false);
        true
    }
}
