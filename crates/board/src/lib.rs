//! The editing model behind the board: a design's parts, wires and notes.
//!
//! [`Drawing`] reads and edits a scenario's `design` section as a JSON tree, and preserves everything that an
//! edit does not touch.
//!
//! - [`Kind`] describes the kinds of part, and [`wire`] decides which may call which.
//! - [`meanings`] writes what each wire does into the drawing, and [`paths`] says what each request does.
//! - [`products`] is the palette's search, [`patterns`] adds common patterns, and [`conversion`] changes a part's kind.
//! - [`data`] edits the kinds of data on wires, [`requests`] the kinds of request, and [`load`] the request
//!   rate.
//! - [`tables`] edits tables and statements, and [`holders`] gives each kind of data its store.
//! - [`Clipping`] implements copy and paste, and [`History`] undo and redo.
//! - [`layout`] positions the boxes, and [`routes`] routes the wires.
//! - [`duplicate_design`] and its sibling functions edit whole designs.
//!
//! The worker decides whether a design can run, and [`refusal`] rewords its error. Invalid designs may be
//! drawn, because they are often steps toward a valid one, such as users who are not wired yet.

mod auto_wiring;
mod clipping;
pub mod conversion;
pub mod data;
mod designs;
mod drawing;
mod history;
pub mod holders;
pub mod layout;
pub mod load;
pub mod meanings;
mod notes;
pub mod paths;
pub mod patterns;
pub mod products;
pub mod ready_made;
pub mod refusal;
pub mod regions;
pub mod replication;
pub mod requests;
pub mod routes;
pub mod tables;
pub mod user_groups;
pub mod wire;
mod workload_defaults;

pub use clipping::Clipping;
pub use designs::{DESIGNS_MAX, duplicate_design, remove_design, rename_design};
pub use drawing::{Added, Drawing, NAME_CHARS_MAX, Part, Position, distinct_name};
use faultline_scenario::kind;
pub use faultline_scenario::limits::{NOTES_MAX, PARTS_MAX};
pub use history::{HISTORY_BYTES_MAX, History};
pub use kind::{Count, Kind, OF_COUNTING_WORKERS, OF_PLAIN_WORKERS};
pub use notes::{NOTE_CHARS_MAX, Note};
pub use regions::forget_lost_regions;

/// The width and height of the board, in the units of part positions.
pub const BOARD: (f32, f32) = (884.0, 520.0);
