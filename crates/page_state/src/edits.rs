//! The edits of a run's designs, between the board and the worker, which can lag behind.

use crate::run::Run;
use crate::running::Running;
use crate::shared::Shared;
use faultline_board::Drawing;
use faultline_driver::protocol::Kept;
use faultline_scenario::document::parse_tree;
use faultline_session::layout::lay_out;
use faultline_words::frame::{Answers, Layout};
use serde_json::Value;
use std::rc::Rc;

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

#[derive(Default)]
pub struct Edits {
    pub running: Shared<Running>,
    /// The scenario after the latest edit, and the number of the worker's answer that will have it.
    latest: Option<(String, u32)>,
    /// The headline metrics before the last design change, and the simulated time in ns until which they are shown.
    before_change: (Rc<Vec<Answers>>, u64),
    /// Number of settings that differ from the scenario as opened.
    pub changed: usize,
}

impl Edits {
    /// Forgets the previous run. The worker's answers go on being counted.
    pub fn open(&mut self) {
        let Running { answers, restores, .. } = *self.running;
        self.running = Shared::new(Running { answers, restores, ..Running::default() });
    }

    /// Forgets what was edited, when the user navigates.
    pub fn leave(&mut self) {
        *self = Edits { running: self.running.clone(), ..Edits::default() };
    }

    /// Shows an edited design at once. The worker is then sent its `scenario`.
    pub fn redraw(&mut self, run: &mut Run, layout: Shared<Layout>, scenario: String) {
        // For several changes in a row, compare with the metrics from before the first.
        if self.before_change.0.is_empty() || run.moment.leads_to_ns.is_none() {
            let answers = run.clusters.iter().map(|cluster| cluster.figures.answers).collect();
            self.before_change = (Rc::new(answers), run.moment.time_ns + COMPARED_NS);
        }
        // The metrics are by position, and an added or removed design shifts the others.
        if layout.clusters.len() != run.clusters.len() {
            self.stop_comparing();
        }
        run.lay_out(layout);
        let earlier = self.latest.as_ref().map_or(0, |(_, answer)| *answer).max(self.running.answers);
        self.latest = Some((scenario, earlier + 1));
    }

    /// Draws the latest edit into the layout of an earlier one. Otherwise the board would go back for as long as the
    /// worker lags behind.
    pub fn with_latest_edit(&self, mut layout: Layout) -> Layout {
        // A layout arrives before its answer is counted.
        let later = self.latest.as_ref().filter(|(_, answer)| *answer > self.running.answers + 1);
        if let Some((scenario, _)) = later {
            lay_out_all(&mut layout, &parse_tree(scenario).unwrap_or_default());
        }
        layout
    }

    /// Returns each design's metrics before the last change. Empty if they are no longer compared.
    pub fn before_change(&self) -> Rc<Vec<Answers>> {
        self.before_change.0.clone()
    }

    pub fn advance_to(&mut self, now_ns: u64) {
        if now_ns > self.before_change.1 {
            self.stop_comparing();
        }
    }

    pub fn stop_comparing(&mut self) {
        if !self.before_change.0.is_empty() {
            self.before_change = Default::default();
        }
    }

    /// Stores the running scenario and any unfinished edits, as reported by the worker.
    pub fn described(&mut self, text: String, as_opened: String, kept: Kept) {
        let Kept { scenario, refusal, rest_runs, is_restored } = kept;
        let answers = self.running.answers + u32::from(!is_restored);
        let restores = self.running.restores + u32::from(is_restored);
        let [text, kept, as_opened] = [text, scenario, as_opened].map(Rc::new);
        self.running = Shared::new(Running { text, kept, as_opened, refusal, rest_runs, answers, restores });
    }

    /// Stores why the worker has rejected a change: the field, and the problem.
    pub fn change_refused(&mut self, refusal: (String, String)) {
        let running = (*self.running).clone();
        self.running =
            Shared::new(Running { refusal: Some(refusal), answers: running.answers + 1, ..running });
    }

    /// Stops waiting for the latest edit, because the worker has refused a command.
    pub fn command_refused(&mut self) {
        self.latest = None;
    }
}
