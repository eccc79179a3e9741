//! A few rows, message by message.
//!
//! A cluster keeps the moments of a script (`faultline_cluster::script`). This crate makes a [`playback`] of them: [`scenes`] for
//! the page, each with its sentence from the [`words`], on a [`stage`] of the nodes that take part. [`geometry`] places those
//! nodes. A [`cursor`] goes through the scenes, and a press [`edit`]s the script, which is then played anew. [`follow`] makes a
//! playback of one write of a large run, and [`table`] writes a script for the command line. [`anomalies`] plays the lecture's
//! scripts at every isolation level.

pub mod anomalies;
pub mod cursor;
pub mod edit;
mod findings;
#[doc(hidden)]
pub mod fitting;
pub mod follow;
pub mod geometry;
mod locks;
pub mod playback;
mod raft;
mod scenes;
mod stage;
pub mod table;
mod values;
mod words;

pub use scenes::play;
