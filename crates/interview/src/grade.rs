//! The grade of interviews, and a graded point of feedback.

use faultline_texts::text;
use serde::Serialize;

/// The grade of an answer or a skill, ordered from worst to best.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Grade {
    Wrong,
    /// The runs showed no miss, and could not rule one out.
    Undecided,
    /// Acceptable under a weaker requirement, which the feedback names.
    Defensible,
    Right,
}

/// One graded point of feedback, with its evidence.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Point {
    pub grade: Grade,
    pub title: String,
    pub said: String,
    /// The URL of the run that demonstrates this point.
    pub address: Option<String>,
    /// For a missed requirement, the keys of the responsible parts.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub parts: Vec<String>,
    /// For a missed requirement, the URL of the walkthrough step that shows how to meet it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub walkthrough: Option<String>,
}

impl Point {
    /// Creates a point of feedback without links or responsible parts.
    pub fn new(grade: Grade, title: impl Into<String>, feedback: String) -> Point {
        Point {
            grade,
            title: title.into(),
            said: feedback,
            address: None,
            parts: Vec::new(),
            walkthrough: None,
        }
    }
}

impl Grade {
    pub fn of(is_right: bool, is_defensible: bool) -> Grade {
        match (is_right, is_defensible) {
            (true, _) => Grade::Right,
            (false, true) => Grade::Defensible,
            (false, false) => Grade::Wrong,
        }
    }

    /// Returns whether a run has shown a miss, defensible or not.
    pub fn is_miss(self) -> bool {
        matches!(self, Grade::Wrong | Grade::Defensible)
    }

    fn credit(self) -> f64 {
        match self {
            Grade::Right => 1.0,
            Grade::Defensible => 0.5,
            Grade::Undecided | Grade::Wrong => 0.0,
        }
    }

    /// Combines the grades of several answers into one. An answer graded `Defensible` counts as half right.
    pub fn together(points: &[Point]) -> Grade {
        let share = points.iter().map(|point| point.grade.credit()).sum::<f64>() / points.len().max(1) as f64;
        Grade::of(share >= 0.8, share >= 0.4)
    }

    /// Returns the grade's label for a single answer.
    pub fn word(self) -> &'static str {
        match self {
            Grade::Right => text!("grade.right"),
            Grade::Defensible => text!("grade.defensible"),
            Grade::Undecided => text!("grade.undecided"),
            Grade::Wrong => text!("grade.wrong"),
        }
    }

    /// Returns the grade's label for a whole skill.
    pub fn strength(self) -> &'static str {
        match self {
            Grade::Right => text!("grade.strong"),
            Grade::Defensible => text!("grade.mixed"),
            Grade::Undecided => text!("grade.undecided"),
            Grade::Wrong => text!("grade.weak"),
        }
    }
}
