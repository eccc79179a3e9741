//! The paths that release 2 had for these items.

pub use super::redraw::Redrawn;
pub use super::replay::note_on_idle_faults;
pub use super::sharing::{OpenedRun, run_of};
