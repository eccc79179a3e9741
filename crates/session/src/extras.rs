//! Re-exports that keep the public paths of release 2 working.

pub use super::redraw::Redrawn;
pub use super::replay::note_on_idle_faults;
pub use super::sharing::{OpenedRun, run_of};
