//! The campaign: a sequence of levels in which the player's own design grows.
//!
//! A [`level`] is a file that adds traffic, tables, faults and goals to those of the level before it. A [`stage`] is a level
//! with all earlier ones, and makes the scenarios in which a design runs. An [`attempt`] judges a design by them, so earlier
//! goals have to hold too. A level's story and its sample solutions change a design by an [`edit`]; [`proof`] verifies
//! those samples, and [`shown`] derives from them which parts and settings the board offers. After a win,
//! [`comparison`] chooses the sample that differs most from the player's answer. [`play`] is the page's state of a level.

pub mod attempt;
#[cfg(not(target_arch = "wasm32"))]
pub mod bundled;
pub mod comparison;
pub mod edit;
pub mod level;
pub mod play;
#[cfg(not(target_arch = "wasm32"))]
pub mod proof;
pub mod shown;
pub mod stage;
mod tables;
