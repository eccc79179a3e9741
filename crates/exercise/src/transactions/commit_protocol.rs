//! The state of textbook two-phase commit after some crashes, with presumed abort (Bernstein, Hadzilacos and Goodman, 1987,
//! section 7.4).

use crate::{Dice, Level};

#[derive(Clone, Copy)]
pub struct Participant {
    /// The participant's vote, or `None` if no prepare request has reached it.
    pub vote: Option<bool>,
    /// Whether the coordinator's decision has reached the participant.
    pub is_told: bool,
    /// Whether the participant crashes after its last message.
    pub crashes: bool,
}

impl Participant {
    /// Returns whether the participant voted yes and does not know the decision.
    pub fn is_uncertain(&self) -> bool {
        self.vote == Some(true) && !self.is_told
    }
}

pub struct Commit {
    pub participants: Vec<Participant>,
    /// Whether the decision is in the coordinator's log.
    pub is_decided: bool,
    pub coordinator_crashes: bool,
    /// Whether uncertain participants also ask each other (cooperative termination).
    pub is_cooperative: bool,
}

impl Commit {
    /// Simulates two-phase commit up to a random point. Difficulty 1 has one crash, and the others can have
    /// two.
    pub fn draw(level: Level, dice: &mut Dice) -> Commit {
        let count = dice.between(3, 5);
        let coordinator_crashes = dice.percent(level.select([85, 90, 100]));
        let is_decided = !coordinator_crashes || dice.percent(65);
        let crashed =
            (!coordinator_crashes || dice.percent(level.select([0, 65, 70]))).then(|| dice.below(count));
        let (is_unanimous, told_percent) = (dice.percent(60), dice.pick(&[20, 50]));
        let participant = |index: usize| {
            let crashes = crashed == Some(index);
            // A request to prepare is missing only if its sender or its receiver has crashed.
            let is_asked = is_unanimous || is_decided && !crashes || dice.percent(70);
            let vote = is_asked.then(|| is_unanimous || dice.percent(75));
            let is_reached = if coordinator_crashes { dice.percent(told_percent) } else { !crashes };
            Participant { vote, is_told: is_decided && vote == Some(true) && is_reached, crashes }
        };
        Commit {
            participants: (0..count).map(participant).collect(),
            is_decided,
            coordinator_crashes,
            is_cooperative: level == Level::Hard,
        }
    }

    pub fn is_unanimous(&self) -> bool {
        self.participants.iter().all(|participant| participant.vote == Some(true))
    }

    /// Whether the transaction commits once every node has recovered.
    pub fn commits(&self) -> bool {
        self.is_decided && self.is_unanimous()
    }

    /// Returns the indices of the participants that satisfy a predicate.
    pub fn those(&self, holds: impl Fn(&Participant) -> bool) -> Vec<usize> {
        (0..self.participants.len()).filter(|index| holds(&self.participants[*index])).collect()
    }

    /// Returns the live participants that cannot learn whether the transaction committed.
    pub fn blocked(&self) -> Vec<usize> {
        let has_informant = self.is_cooperative
            && self.participants.iter().any(|other| !other.crashes && !other.is_uncertain());
        self.those(|participant| {
            self.coordinator_crashes && !has_informant && !participant.crashes && participant.is_uncertain()
        })
    }
}
