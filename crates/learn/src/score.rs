//! Points: each prediction and task is worth its `weight`. The page and the grader add them up alike.

use serde::{Deserialize, Serialize};

/// Largest weight of one prediction, task or question.
pub const WEIGHT_MAX: f64 = 1_000.0;

/// How many parts are right, and what they are worth.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Score {
    pub right: u32,
    pub of: u32,
    pub points: f64,
    pub points_max: f64,
}

impl Score {
    /// The score of one part. Those of several are summed.
    pub fn of_part(weight: f64, is_right: bool) -> Score {
        Score {
            right: is_right.into(),
            of: 1,
            points: if is_right { weight } else { 0.0 },
            points_max: weight,
        }
    }

    /// The points from 0 to 100, with one decimal; none where there are no points to get.
    pub fn percent(&self) -> Option<f64> {
        (self.points_max > 0.0).then(|| (self.points / self.points_max * 1e3).round() / 10.0)
    }
}

impl std::iter::Sum for Score {
    fn sum<I: Iterator<Item = Score>>(scores: I) -> Score {
        // Weights of 0.1 and 0.2 make 0.3, without what binary fractions add.
        let add = |one: f64, other: f64| ((one + other) * 1e6).round() / 1e6;
        scores.fold(Score::default(), |sum, score| Score {
            right: sum.right + score.right,
            of: sum.of + score.of,
            points: add(sum.points, score.points),
            points_max: add(sum.points_max, score.points_max),
        })
    }
}
