//! Scores. Each prediction and task is worth its `weight` in points. The page and the grader share this code,
//! so their sums agree.

use serde::{Deserialize, Serialize};

/// Largest weight of one prediction, task or question.
pub const WEIGHT_MAX: f64 = 1_000.0;

/// The number of correct answers and the points earned, each with its maximum.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Score {
    pub right: u32,
    pub of: u32,
    pub points: f64,
    pub points_max: f64,
}

impl Score {
    /// Returns the score of a single prediction, task or exercise. Sum these for a total.
    pub fn of_part(weight: f64, is_right: bool) -> Score {
        Score {
            right: is_right.into(),
            of: 1,
            points: if is_right { weight } else { 0.0 },
            points_max: weight,
        }
    }

    /// Returns the score as a percentage with one decimal, or `None` if no points are available.
    pub fn percent(&self) -> Option<f64> {
        (self.points_max > 0.0).then(|| (self.points / self.points_max * 1e3).round() / 10.0)
    }
}

impl std::iter::Sum for Score {
    fn sum<I: Iterator<Item = Score>>(scores: I) -> Score {
        // Rounds away floating-point error, so that weights of 0.1 and 0.2 make 0.3.
        let add = |one: f64, other: f64| ((one + other) * 1e6).round() / 1e6;
        scores.fold(Score::default(), |sum, score| Score {
            right: sum.right + score.right,
            of: sum.of + score.of,
            points: add(sum.points, score.points),
            points_max: add(sum.points_max, score.points_max),
        })
    }
}
