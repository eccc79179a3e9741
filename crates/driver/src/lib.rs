//! Runs a session for the page: playback, frames, edits and undo.
//!
//! The page speaks the [`protocol`] to a [`driver`], and its lazily loaded parts send [`question`]s. [`lanes`] spread
//! the designs over several workers. [`redraw`] applies a changed design, [`replay`] loads recorded traffic, and
//! [`inspector`] describes one node.

pub mod driver;
pub mod inspector;
pub mod lanes;
pub mod protocol;
pub mod question;
pub mod redraw;
pub mod replay;
