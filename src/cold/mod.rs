//! Code that the first page does without.
//!
//! The first page plays one of two scenarios in which nothing is broken, and a run is a pure function of its scenario. So it is
//! known which code they never reach: faults, checkpoints, most mechanisms, and all that finds mistakes in a file. Such code is
//! called through [`cold`], and the build moves it into a part that is loaded behind the first page (`xtask/src/cold.rs`).
//!
//! Whatever could reach it waits until it is there: a message to a worker (`ToWorker::needs_cold_code`), and the page's other
//! parts (`static/parts.js`). Natively and in the fast module all code is in one piece, and [`cold`] is a plain call.
//!
//! `tests/browser/cold.test.mjs` plays both scenarios to their ends without it, and names the line that they reach.

use serde::de::{Deserialize, Deserializer, Error};
use serde::{Serialize, Serializer};

#[cfg_attr(all(target_arch = "wasm32", feature = "page"), path = "apart.rs")]
#[cfg_attr(not(all(target_arch = "wasm32", feature = "page")), path = "in_one_piece.rs")]
mod built;

pub use built::*;

/// The files of the default scenario and of the first minute, as they were when the program was built.
const FIRST_SCENARIOS: [&str; 2] = [
    include_str!("../../static/scenarios/video-views.json"),
    include_str!("../../static/scenarios/first-minute.json"),
];

/// Whether a scenario file is one of the first page's, to the letter: a teacher may have changed it on the host.
pub fn is_first_scenario(json: &str) -> bool {
    FIRST_SCENARIOS.contains(&json)
}

/// Does work that the first page's runs can do without, such as keeping a checkpoint, if its code is there.
#[inline(always)]
#[track_caller]
pub fn if_there<R>(work: impl FnOnce() -> R) -> Option<R> {
    if is_there() { Some(cold(work)) } else { None }
}

/// For `deserialize_with`: reads a field that the first page never has. It fails while cold code is missing.
pub fn read<'de, T: Deserialize<'de>, D: Deserializer<'de>>(from: D) -> Result<T, D::Error> {
    if_there(|| T::deserialize(from)).unwrap_or_else(|| Err(D::Error::custom("its code is not loaded")))
}

/// For `serialize_with`: writes such a field.
pub fn write<T: Serialize, S: Serializer>(value: &T, to: S) -> Result<S::Ok, S::Error> {
    cold(|| value.serialize(to))
}
