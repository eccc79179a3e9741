//! The simulator's behaviour version, which identifies the simulator that produced a run.
//!
//! A run is a pure function of scenario, seed and commands as long as the simulator stays the same. Once a
//! mechanism is corrected, the same run behaves differently and has another trace hash, although nothing was
//! forged. So every saved form of a run records its behaviour version: share links
//! ([`packed`](crate::packed)), submissions and reports. A user who opens a run of another version gets a
//! notice, and sees the run as the current simulator plays it.

use faultline_texts::text;

/// The version number of the simulator's behaviour. Increment it with every fix that changes trace hashes;
/// `crates/report/tests/suite/behaviours.rs` detects such a fix, and says what to do.
pub const BEHAVIOUR: u16 = 27;

/// The behaviour version assumed for links and files that predate the version number.
pub const FIRST_BEHAVIOUR: u16 = 1;

/// Returns a notice for the user if a run was made with another behaviour version than this simulator's.
pub fn remark_on(made_with: u16) -> Option<String> {
    if made_with == BEHAVIOUR {
        return None;
    }
    let is_earlier = made_with < BEHAVIOUR;
    Some(text!("said.other_behaviour", is_earlier))
}
