//! One file that was handed in, and what came of it.

use super::plan_sheet;
use super::shelf::{Marked, Shelf};
use crate::grading::{Part, PartKind, Refusal};
use crate::hand_in::{HandIn, STUDENT_CHARS_MAX, field_in, printable, seed_of};
use crate::plan::submission::{Submission, is_submission};
use crate::score::Score;
use faultline_engine::SimTime;
use faultline_engine::random::bytes_hash;
use faultline_scenario::document::parse_tree;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Two students may well give the same answer that is shorter than this.
const OWN_WORDS_BYTES_MIN: usize = 60;

/// A row of the table of files.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Sheet {
    pub file: String,
    /// The name that the file states, even if it was altered; empty if none can be read. So are the next two.
    pub student: String,
    pub student_id: String,
    pub lesson: String,
    /// The file of the lesson that graded it.
    pub graded_by: String,
    pub parts: Vec<Part>,
    /// Of a plan with points in several sections: the heading and the score of each.
    pub sections: Vec<(String, Score)>,
    /// The reason why it has no grade.
    pub problem: Option<String>,
    /// Whether the right file of its lesson would end that problem.
    pub lacks_lesson: bool,
    pub notes: Vec<String>,
    /// Whether it is certain that it was made as it says, with a lesson that asked the same.
    pub is_proven: bool,
    /// The teacher's points for written answers, by question.
    pub marks: BTreeMap<String, f64>,
    pub(super) traits: Option<Traits>,
}

/// What copies of a hand-in are recognised by.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Traits {
    pub checksum: String,
    pub seed: u64,
    pub seed_of_name: u64,
    /// For each task with a command given in mid-run, a hash of its commands and their times.
    pub moves: Vec<u64>,
    /// A hash of each written answer that is too long to be the same by chance.
    pub written: Vec<u64>,
    /// Of a plan's submission: [`Plan::asks`](crate::plan::Plan::asks) of its own plan, if that graded it.
    pub plan_asks: Option<u64>,
}

impl Sheet {
    /// Grades the text of a file. It runs all that the hand-in holds.
    pub fn of(file: &str, text: &str, shelf: &Shelf) -> Sheet {
        let sheet = match is_submission(text) {
            true => Submission::parse(text).map(|submission| plan_sheet::grade(file, &submission, shelf)),
            false => HandIn::parse(text).map(|hand_in| Sheet::of_hand_in(file, &hand_in, shelf)),
        };
        sheet.unwrap_or_else(|error| Sheet::refused(file, text, &error.to_string()))
    }

    pub(super) fn of_hand_in(file: &str, hand_in: &HandIn, shelf: &Shelf) -> Sheet {
        let mut sheet = Sheet {
            file: printable(file),
            student: printable(&hand_in.student),
            student_id: printable(&hand_in.student_id),
            lesson: printable(&hand_in.lesson),
            traits: Some(Traits::of(hand_in)),
            ..Sheet::default()
        };
        sheet.notes.extend(
            hand_in.restarts.map(|count| format!("this is attempt {} at the lesson", u64::from(count) + 1)),
        );
        sheet.notes.extend(hand_in.first_saved_as.iter().map(|name| {
            format!("this work was first saved under the name {:.STUDENT_CHARS_MAX$}", printable(name))
        }));
        match shelf.grade(hand_in) {
            Ok(Marked { grade, by, asks_the_same }) => {
                sheet.is_proven = asks_the_same && grade.is_proven();
                sheet.notes.extend(grade.other_behaviour.map(|behaviour| behaviour.to_string()));
                if !asks_the_same {
                    sheet.notes.push(format!(
                        "an older hand-in, which does not say what its lesson asked, and {} was edited since; the grade is right if only prose was changed; to be sure, add the lesson as it was",
                        by.file
                    ));
                }
                (sheet.graded_by, sheet.parts) = (by.file.clone(), grade.parts);
            }
            Err(refusal) => {
                sheet.lacks_lesson = matches!(refusal, Refusal::NoLesson(_) | Refusal::OtherLesson(_));
                sheet.problem = Some(printable(&refusal.to_string()));
            }
        }
        sheet
    }

    /// The sheet of a file that cannot be graded, with the names that can still be read in it.
    pub fn refused(file: &str, text: &str, problem: &str) -> Sheet {
        let [student, student_id, lesson] =
            ["student", "student_id", "lesson"].map(|name| field_in(text, name).unwrap_or_default());
        let problem = Some(printable(problem));
        let lesson = if is_submission(text) { field_in(text, "name").unwrap_or_default() } else { lesson };
        // A file that was renamed in an editor still has the seed of its first owner.
        let seed = parse_tree(text).ok().and_then(|tree| tree["hand_in"]["seed"].as_u64());
        let traits = seed.map(|seed| Traits {
            checksum: bytes_hash(text.as_bytes()).to_string(),
            seed,
            seed_of_name: seed_of(&student),
            moves: Vec::new(),
            written: Vec::new(),
            plan_asks: None,
        });
        Sheet { file: printable(file), student, student_id, lesson, problem, traits, ..Sheet::default() }
    }

    pub fn is_graded(&self) -> bool {
        self.problem.is_none()
    }

    /// The problem, then the notes.
    pub fn remarks(&self) -> impl Iterator<Item = &str> {
        self.problem.iter().chain(&self.notes).map(String::as_str)
    }

    pub fn scores(&self) -> Scores {
        let of = |kind| {
            let parts = self.parts.iter().filter(|part| part.kind == kind);
            parts.map(|part| Score::of_part(part.weight, part.is_right == Some(true))).sum()
        };
        Scores::new(of(PartKind::Prediction), of(PartKind::Task), of(PartKind::Exercise))
    }

    /// The free-text questions that have an answer.
    pub fn written_answers(&self) -> impl Iterator<Item = &Part> {
        self.parts.iter().filter(|part| part.kind == PartKind::Question && part.answer.is_some())
    }

    /// Names one student's answer to one question, in whichever of their files it stands.
    pub fn answer_key(&self, part: &Part) -> String {
        let named = serde_json::to_string(&(&self.student, &self.student_id, &part.id, &part.answer));
        format!("{:016x}", bytes_hash(named.unwrap_or_default().as_bytes()))
    }

    /// Gives a written answer its points, or takes them back. False if there is no such answer, or its question is worth less.
    pub fn mark(&mut self, question: &str, points: Option<f64>) -> bool {
        let fits = |part: &Part| points.is_none_or(|points| (0.0..=part.weight).contains(&points));
        let is_right = self.written_answers().any(|part| part.id == question && fits(part));
        match points {
            _ if !is_right => None,
            Some(points) => self.marks.insert(question.to_string(), points),
            None => self.marks.remove(question),
        };
        is_right
    }

    pub fn written(&self) -> Marks {
        let questions = self.parts.iter().filter(|part| part.kind == PartKind::Question);
        let points = |part: &Part| self.marks.get(&part.id).copied().unwrap_or(0.0);
        Marks {
            score: questions
                .map(|part| Score { points: points(part), ..Score::of_part(part.weight, false) })
                .sum(),
            open: self.written_answers().filter(|part| !self.marks.contains_key(&part.id)).count(),
        }
    }
}

/// What free-text questions have earned.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Marks {
    pub score: Score,
    /// Answers that have no points yet. They count as 0.
    pub open: usize,
}

impl Marks {
    /// Together with predictions and tasks.
    pub fn with(self, scores: Scores) -> Score {
        [scores.total, self.score].into_iter().sum()
    }
}

/// Predictions, tasks and exercises, apart and together.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct Scores {
    pub predictions: Score,
    pub tasks: Score,
    pub exercises: Score,
    pub total: Score,
}

impl Scores {
    pub(super) fn new(predictions: Score, tasks: Score, exercises: Score) -> Scores {
        Scores { predictions, tasks, exercises, total: [predictions, tasks, exercises].into_iter().sum() }
    }
}

impl Traits {
    fn of(hand_in: &HandIn) -> Traits {
        // Many students press a button before the run begins. Nobody hits the same later nanosecond as somebody else.
        let timed = hand_in
            .tasks
            .iter()
            .filter(|(_, run)| run.commands.iter().any(|logged| logged.at > SimTime::ZERO));
        let moves = timed.map(|(task, run)| {
            let commands = serde_json::to_string(&run.commands).unwrap_or_default();
            bytes_hash(format!("{} {task} {commands}", hand_in.lesson).as_bytes())
        });
        let long = hand_in.answers.values().filter(|text| text.len() >= OWN_WORDS_BYTES_MIN);
        Traits {
            written: long.map(|text| seed_of(text)).collect(),
            checksum: hand_in.checksum(),
            seed: hand_in.seed,
            seed_of_name: seed_of(&hand_in.student),
            moves: moves.collect(),
            plan_asks: None,
        }
    }
}
