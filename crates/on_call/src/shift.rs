//! The player's actions during an incident, their cost in minutes, and the grading of the diagnosis.
//!
//! The minutes are a rule of the game, not simulated time: the run is over before the player starts.

use super::case::Case;
use super::cause::{Cause, Hidden};
use super::harm::{Damage, Harm};
use super::monitoring::Look;
use serde::{Deserialize, Serialize};

/// A player action that costs time: opening a dashboard or trying a fix.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PlayerAction {
    Look(Look),
    /// Tries a fix, by index in [`Case::mends`].
    Mend(usize),
}

/// The player's actions in order, without duplicates.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shift(Vec<PlayerAction>);

/// The grading of a player's diagnosis.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GradedDiagnosis {
    /// For each hidden fault, the player's answer that was matched to it, with its grade.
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

impl PlayerAction {
    pub fn minutes(self) -> u32 {
        match self {
            PlayerAction::Look(Look::Traffic | Look::Machine(_)) => 3,
            PlayerAction::Look(Look::Audit) | PlayerAction::Mend(_) => 10,
        }
    }
}

impl Shift {
    /// Records an action. Repeating an action is free.
    pub fn add(&mut self, deed: PlayerAction) {
        if !self.has(deed) {
            self.0.push(deed);
        }
    }

    pub fn has(&self, deed: PlayerAction) -> bool {
        self.0.contains(&deed)
    }

    pub fn deeds(&self) -> &[PlayerAction] {
        &self.0
    }

    pub fn minutes(&self) -> u32 {
        self.0.iter().map(|deed| deed.minutes()).sum()
    }
}

impl GradedDiagnosis {
    /// Grades one cause for each hidden fault, given in any order. Returns `None` if the number of causes is
    /// wrong.
    pub fn of(case: &Case, causes: &[Cause], harm: Harm) -> Option<GradedDiagnosis> {
        if causes.len() != case.hidden.len() {
            return None;
        }
        let judged = |(hidden, claimed): (&Hidden, &Cause)| Judged {
            said: claimed.clone(),
            is_place_right: hidden.places.contains(&claimed.place),
            is_kind_right: hidden.kind == claimed.kind,
        };
        // There are at most two faults, so rotating the list gives every permutation.
        let orders = (0..causes.len()).map(|first| GradedDiagnosis {
            causes: case.hidden.iter().zip(causes.iter().cycle().skip(first)).map(judged).collect(),
            harm,
            is_harm_right: Damage::of(&case.monitoring).is(harm),
        });
        orders.max_by_key(GradedDiagnosis::score)
    }

    /// Returns the number of correct answers, and the total number of answers.
    pub fn score(&self) -> (usize, usize) {
        let marks = self.causes.iter().flat_map(|cause| [cause.is_place_right, cause.is_kind_right]);
        (marks.chain([self.is_harm_right]).filter(|is_right| *is_right).count(), 2 * self.causes.len() + 1)
    }
}
