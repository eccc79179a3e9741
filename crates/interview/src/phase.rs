//! The phases of an interview, and their planned minutes.

use faultline_texts::text;
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Phase {
    #[default]
    Ask,
    Estimate,
    /// The API and data-model phase. It shares its time with [`Phase::Draw`], and only some questions have
    /// it.
    Model,
    Draw,
    Explain,
    Defend,
    React,
    Verdict,
}

impl Phase {
    /// The timed phases, each with its planned minutes.
    pub const TIMED: [(Phase, u32); 6] = [
        (Phase::Ask, 6),
        (Phase::Estimate, 5),
        (Phase::Draw, 14),
        (Phase::Explain, 6),
        (Phase::Defend, 6),
        (Phase::React, 8),
    ];

    pub fn title(self) -> &'static str {
        match self {
            Phase::Ask => text!("phase.ask"),
            Phase::Estimate => text!("phase.estimate"),
            Phase::Model => text!("phase.model"),
            Phase::Draw => text!("phase.draw"),
            Phase::Explain => text!("phase.explain"),
            Phase::Defend => text!("phase.defend"),
            Phase::React => text!("phase.react"),
            Phase::Verdict => text!("phase.verdict"),
        }
    }

    /// Returns the phase's index in [`Phase::TIMED`] and [`Attempt::seconds`](crate::attempt::Attempt::seconds). The verdict phase's
    /// index is out of range for both.
    pub fn slot(self) -> usize {
        self as usize - usize::from(self > Phase::Model)
    }

    pub fn is_at_board(self) -> bool {
        matches!(self, Phase::Draw | Phase::React)
    }
}
