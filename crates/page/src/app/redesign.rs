//! The root component's state for design edits. The editor itself is in [`board`](crate::board).

use super::{App, Popup};
use crate::board::{BoardCommand, Boards};
use crate::route::Route;
use crate::running::Running;
use crate::shared::Shared;
use faultline_board::Drawing;
use faultline_driver::protocol::{Kept, ToWorker};
use faultline_scenario::document::parse_tree;
use faultline_session::layout::lay_out;
use faultline_texts::text;
use faultline_words::frame::Layout;
use serde_json::{Map, Value};
use std::rc::Rc;
use yew::AttrValue;

/// How long the metrics from before a design change stay visible for comparison, in simulated ns.
const COMPARED_NS: u64 = 15_000_000_000;

/// Updates a layout with the drawings of an edited scenario, unless the number of designs has changed.
pub fn lay_out_all(layout: &mut Layout, scenario: &Value) {
    let designs = scenario["clusters"].as_array().filter(|designs| designs.len() == layout.clusters.len());
    for (cluster, design) in layout.clusters.iter_mut().zip(designs.into_iter().flatten()) {
        if !design["design"].is_null() {
            lay_out(cluster, &Drawing::new(design["design"].clone()));
        }
    }
}

impl App {
    /// Shows an edited design immediately, and has the worker rerun it up to the current time.
    pub(super) fn redraw(&mut self, layout: Shared<Layout>, scenario: String) -> bool {
        let Some(run) = &mut self.player.run else { return false };
        // For several changes in a row, compare with the metrics from before the first.
        if self.before_change.0.is_empty() || run.moment.leads_to_ns.is_none() {
            let answers = run.clusters.iter().map(|cluster| cluster.figures.answers).collect();
            self.before_change = (Rc::new(answers), run.moment.time_ns + COMPARED_NS);
        }
        // The metrics are by position, and an added or removed design shifts the others.
        if layout.clusters.len() != run.clusters.len() {
            self.before_change = Default::default();
        }
        run.lay_out(layout);
        self.requests = Rc::default();
        let earlier = self.latest_edit.as_ref().map_or(0, |(_, answer)| *answer).max(self.running.answers);
        self.latest_edit = Some((scenario.clone(), earlier + 1));
        self.send_to_worker(ToWorker::Redraw { scenario });
        true
    }

    /// Draws the latest edit into the layout of an earlier one. Otherwise the board would go back for as long as the
    /// worker lags behind.
    pub(super) fn with_latest_edit(&self, mut layout: Layout) -> Layout {
        // A layout arrives before its answer is counted.
        let later = self.latest_edit.as_ref().filter(|(_, answer)| *answer > self.running.answers + 1);
        if let Some((scenario, _)) = later {
            lay_out_all(&mut layout, &parse_tree(scenario).unwrap_or_default());
        }
        layout
    }

    /// Opens the editor for the inspected or visible design, unless an editor is already open.
    fn open_board(&mut self) {
        if let Some(run) = self.player.run.as_ref().filter(|_| self.boards.open.is_none()) {
            self.boards = Boards::open(
                &run.layout,
                self.inspected.as_ref().map_or(self.shown, |address| address.cluster),
                None,
            );
        }
    }

    /// Closes the editor of a prebuilt cluster when it is not being edited, so that all its nodes are shown
    /// again.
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

    pub(super) fn send_board_command(&mut self, cluster: u8, order: BoardCommand) -> bool {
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
        if cluster != self.shown {
            self.shown_before = std::mem::replace(&mut self.shown, cluster);
        }
        self.boards.open = self.boards.open.map(|_| cluster);
        true
    }

    /// Opens the editor for a newly opened run whose designs are made of parts and wires. Also opens the
    /// palette if a design is empty.
    pub(super) fn choose_board(&mut self, layout: &Layout, is_new: bool) {
        let boards = Boards::open(layout, 0, None);
        // A bundled scenario about zones opens as zone lanes. A user's own design opens as drawn.
        let shows_lanes =
            layout.is_about_zones && matches!(Route::current(), Route::Scenario(_) | Route::Outage(_));
        if is_new && boards.are_beside && !shows_lanes {
            self.boards = boards;
            self.shows_palette = layout.clusters.iter().any(|cluster| cluster.parts.is_empty());
        }
        // The last design may have been removed.
        let last = layout.clusters.len().saturating_sub(1) as u8;
        self.boards.open = self.boards.open.map(|open| open.min(last));
        self.shown = self.shown.min(last);
    }

    /// Stores the running scenario and any unfinished edits, as reported by the worker.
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
        // Only a board can show why a draft does not run.
        if self.running.has_draft() && !self.boards.are_there {
            self.open_board();
        }
    }

    /// Handles the worker's rejection of a design change.
    pub(super) fn change_refused(&mut self, field: String, problem: String) -> bool {
        // The bill dialog has no board on which to show the error.
        if matches!(self.popup, Some((Popup::Bill(_), _))) {
            self.show_notice(text!("board.refused", part = field, problem), true);
            return true;
        }
        let running = (*self.running).clone();
        let answers = running.answers + 1;
        self.running = Shared::new(Running { refusal: Some((field, problem)), answers, ..running });
        true
    }

    /// Reruns the scenario with an item's price overridden, or reset to the price sheet's if `usd` is `None`.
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
        self.send_to_worker(ToWorker::Redesign { scenario });
        self.show_notice(text!("app.new-price"), false);
        true
    }
}
