//! On-call practice: somebody else's design is failing, and the player must find out why.
//!
//! A [`file`](mod@file) holds a design, its promise, and the faults that may occur. For each seed, a search
//! finds faults that break the promise, which gives a [`variant`]. [`monitoring`] records its run as
//! [`signal`]s, which never name a fault. A [`case`] is everything that the player can see. In a [`shift`],
//! the player names each [`cause`] and the [`harm`], and picks a fix. [`difficulty`] also runs the wrong
//! diagnoses, and counts the signals that distinguish them from the right one.

#[cfg(not(target_arch = "wasm32"))]
pub mod bundled;
pub mod case;
pub mod cause;
pub mod difficulty;
pub mod file;
pub mod harm;
pub mod monitoring;
#[cfg(not(target_arch = "wasm32"))]
pub mod proof;
pub mod shift;
pub mod signal;
pub mod variant;
