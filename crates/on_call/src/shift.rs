//! What a player does in one night, what it costs in minutes, and how the diagnosis is judged.
//!
//! The minutes are rules of the game, not simulated time: the run is over when the player wakes up.

use super::case::Case;
use super::cause::{Cause, Hidden};
use super::harm::{Damage, Harm};
use super::monitoring::Look;
use serde::{Deserialize, Serialize};

/// Something that takes the player time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Deed {
    Look(Look),
    /// A try of a mend, by its place in [`Case::mends`].
    Mend(usize),
}

/// The player's deeds, in order, each once.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shift(Vec<Deed>);

/// A judged diagnosis.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Verdict {
    /// For each hidden fault, the answer that was taken to mean it.
    pub causes: Vec<Judged>,
    pub harm: Harm,
    pub is_harm_right: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Judged {
    pub said: Cause,
    pub is_place_right: bool,
    pub is_kind_right: bool,
}

impl Deed {
    pub fn minutes(self) -> u32 {
        match self {
            Deed::Look(Look::Traffic | Look::Machine(_)) => 3,
            Deed::Look(Look::Audit) | Deed::Mend(_) => 10,
        }
    }
}

impl Shift {
    /// A second look at the same thing is free.
    pub fn add(&mut self, deed: Deed) {
        if !self.has(deed) {
            self.0.push(deed);
        }
    }

    pub fn has(&self, deed: Deed) -> bool {
        self.0.contains(&deed)
    }

    pub fn deeds(&self) -> &[Deed] {
        &self.0
    }

    pub fn minutes(&self) -> u32 {
        self.0.iter().map(|deed| deed.minutes()).sum()
    }
}

impl Verdict {
    /// Judges one cause for each hidden fault, in any order. None if there are more or fewer.
    pub fn of(case: &Case, causes: &[Cause], harm: Harm) -> Option<Verdict> {
        if causes.len() != case.hidden.len() {
            return None;
        }
        let judged = |(hidden, said): (&Hidden, &Cause)| Judged {
            said: said.clone(),
            is_place_right: hidden.places.contains(&said.place),
            is_kind_right: hidden.kind == said.kind,
        };
        // There are two faults at most, so that turning the list gives every order.
        let orders = (0..causes.len()).map(|first| Verdict {
            causes: case.hidden.iter().zip(causes.iter().cycle().skip(first)).map(judged).collect(),
            harm,
            is_harm_right: Damage::of(&case.monitoring).is(harm),
        });
        orders.max_by_key(Verdict::score)
    }

    /// Right answers, and all answers.
    pub fn score(&self) -> (usize, usize) {
        let marks = self.causes.iter().flat_map(|cause| [cause.is_place_right, cause.is_kind_right]);
        (marks.chain([self.is_harm_right]).filter(|is_right| *is_right).count(), 2 * self.causes.len() + 1)
    }
}
