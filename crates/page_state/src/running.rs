//! The run's scenario as JSON text from the worker. Only lazily loaded code parses it.

use std::rc::Rc;

#[derive(Clone, Default)]
pub struct Running {
    /// The running scenario as JSON, without edits that cannot run yet. Empty until the worker has sent it.
    pub text: Rc<String>,
    /// The scenario as JSON with everything in the editor, including edits that cannot run yet. This version
    /// is stored and saved.
    pub kept: Rc<String>,
    /// The scenario as JSON before any edits.
    pub as_opened: Rc<String>,
    /// Why the last edit cannot run: the offending field, such as `workload.reads`, and the rest of the error
    /// sentence.
    pub refusal: Option<(String, String)>,
    /// Whether the rest of the design runs despite the error.
    pub rest_runs: bool,
    /// Number of replies that the worker has sent about the scenario, excluding undo and redo.
    pub answers: u32,
    /// Number of scenarios that the worker has restored by undo or redo.
    pub restores: u32,
}

impl Running {
    /// Returns whether the design editor has edits that are not running.
    pub fn has_draft(&self) -> bool {
        self.kept != self.text
    }
}
