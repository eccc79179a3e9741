//! On call: somebody else's design is failing, and nobody says why.
//!
//! A [`file`](mod@file) holds a design, its promise, and what may happen to it. The search finds faults that break the promise:
//! that is a [`night`], another one for every seed. [`monitoring`] watches its run and keeps [`signal`]s, which never name a
//! fault. A [`case`] is all that a player can get to see. In a [`shift`], the player names each [`cause`] and the [`harm`], and mends.
//! [`difficulty`] runs the wrong answers too, and counts the signals that tell them from the right one.

#[cfg(not(target_arch = "wasm32"))]
pub mod bundled;
pub mod case;
pub mod cause;
pub mod difficulty;
pub mod file;
pub mod harm;
pub mod monitoring;
pub mod night;
#[cfg(not(target_arch = "wasm32"))]
pub mod proof;
pub mod shift;
pub mod signal;
