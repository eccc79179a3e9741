//! A design as people draw it: parts, wires between them, notes.
//!
//! [`Drawing`] reads and changes the `design` section of a scenario, as a tree of JSON: what it says of parts that nobody
//! touched stays as it is. [`Kind`] says what differs between the kinds of part, [`wire`] who may call whom, [`data`] which
//! kinds of data go where, [`requests`] what people ask for and [`load`] how much, a [`Clipping`] is copied and pasted, [`History`]
//! takes changes back, [`layout`] finds a place for every box and [`routes`] a way for every wire. [`duplicate_design`] and what stands beside it are about whole designs.
//!
//! Whether a design can run is not known here: the worker says so, and [`refusal`] words it. Some designs that cannot run are steps on the way to
//! one that can, such as users who reach nothing yet, and can be drawn.

mod clipping;
pub mod data;
mod designs;
mod drawing;
mod fitting;
mod history;
mod joining;
pub mod layout;
pub mod load;
mod notes;
pub mod ready_made;
pub mod refusal;
pub mod regions;
pub mod replication;
pub mod requests;
pub mod routes;
#[doc(hidden)]
pub mod user_groups;
pub mod wire;

pub use clipping::Clipping;
pub use designs::{DESIGNS_MAX, duplicate_design, remove_design, rename_design};
pub use drawing::{Added, Drawing, NAME_CHARS_MAX, Part, Place};
use faultline_scenario::kind;
pub use faultline_scenario::limits::{NOTES_MAX, PARTS_MAX};
pub use history::{HISTORY_BYTES_MAX, History};
pub use kind::{Count, Kind, OF_COUNTING_WORKERS, OF_PLAIN_WORKERS};
pub use notes::{NOTE_CHARS_MAX, Note};
pub use regions::forget_lost_regions;

/// The width and height of a board, in the units of its places.
pub const BOARD: (f32, f32) = (884.0, 520.0);
