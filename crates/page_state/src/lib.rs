//! The page's state that needs no browser, so that native tests can hold it.
//!
//! [`location`] is what the page shows at a [`route`]. [`run`] accumulates the worker's frames, [`edits`] follows the
//! [`running`] scenario through the user's changes, and [`stage`] says which pictures and [`boards`] are open.

pub mod boards;
pub mod edits;
pub mod location;
pub mod partitions;
pub mod route;
pub mod run;
pub mod running;
pub mod shared;
pub mod stage;
