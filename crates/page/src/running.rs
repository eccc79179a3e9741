//! The scenario of the run, as the worker tells it: a text, which only later parts of the page read.

use std::rc::Rc;

#[derive(Clone, Default)]
pub struct Running {
    /// Every field of it but its draft, as JSON; empty until the worker was asked.
    pub text: Rc<String>,
    /// The same with its draft: all that is on the board. This is what is kept and saved.
    pub kept: Rc<String>,
    /// The same before it was changed.
    pub as_opened: Rc<String>,
    /// Why the last change can't be run: the field to blame (`workload.reads`), and how its sentence goes on.
    pub refusal: Option<(String, String)>,
    /// Whether all else of the drawing runs meanwhile.
    pub rest_runs: bool,
    /// How often the worker has told one of these.
    pub answers: u32,
    /// How often it has told one that came from the history.
    pub restores: u32,
}

impl Running {
    /// Whether something is drawn that does not run yet.
    pub fn has_draft(&self) -> bool {
        self.kept != self.text
    }
}
