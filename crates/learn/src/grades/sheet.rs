//! The grade sheet of one submitted file.

use super::catalog::{Catalog, Marked};
use super::folding::Outline;
use super::notes::Note;
use super::plan_sheet;
use crate::grading::{Part, PartKind, Refusal};
use crate::hand_in::{HandIn, STUDENT_CHARS_MAX, field_in, printable, seed_of};
use crate::plan::submission::{Submission, is_submission};
use crate::score::Score;
use faultline_engine::SimTime;
use faultline_engine::random::bytes_hash;
use faultline_lab_model::Lab;
use faultline_scenario::document::parse_tree;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Minimum length, in bytes, at which identical free-text answers are flagged as copies.
const OWN_WORDS_BYTES_MIN: usize = 60;

/// The grading result for one submitted file: a row of the table of files.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Sheet {
    pub file: String,
    /// The student's name as the file states it, even if the file was edited. Empty if unreadable, as are
    /// `student_id` and `lesson`.
    pub student: String,
    pub student_id: String,
    pub lesson: String,
    /// The lesson file against which the submission was graded.
    pub graded_by: String,
    pub parts: Vec<Part>,
    /// The heading and score of each section, for a plan with points in several sections.
    pub sections: Vec<(String, Score)>,
    /// The reason why the file could not be graded, if any.
    pub problem: Option<String>,
    /// Whether supplying the matching lesson file would make the submission gradable.
    pub lacks_lesson: bool,
    pub notes: Vec<String>,
    /// Whether all runs were verified by replay, against a lesson known to have the same graded content.
    pub is_proven: bool,
    /// The teacher's points for free-text answers, keyed by question ID.
    pub marks: BTreeMap<String, f64>,
    pub(super) fingerprints: Option<Box<Fingerprints>>,
    pub(super) remarks: Box<Remarks>,
}

/// The values from which a sheet's English `graded_by`, `problem` and `notes` are written.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Remarks {
    pub graded_by: Option<Note>,
    pub problem: Option<Note>,
    pub notes: Vec<Note>,
}

/// What the grade book needs to compare a submission with others: to detect copying, and to fold lessons into
/// plans.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Fingerprints {
    pub checksum: String,
    pub seed: u64,
    pub seed_of_name: u64,
    /// For each task with a command issued mid-run, a hash of its commands and their times.
    pub moves: Vec<u64>,
    /// A hash of each free-text answer that is too long to match another by chance.
    pub written: Vec<u64>,
    /// The [`Plan::asks`](crate::plan::Plan::asks) hash of the plan inside a submission, if that plan was
    /// used for grading.
    pub plan_asks: Option<u64>,
    /// Whether the submission is homework, and was graded by the plan inside it because the teacher's file is missing.
    pub lacks_homework_file: bool,
    /// The plan's structure, if the submission is graded as a plan.
    pub outline: Option<Outline>,
    /// The names by which a plan can refer to the lesson of a graded single submission.
    pub lesson_names: Vec<String>,

    /// The checks of labs' programs that are still to run, each with the ID of its part.
    pub lab_checks: Vec<(String, Lab)>,
    /// The points of exercises that are partly right, by the IDs of their parts.
    pub part_marks: BTreeMap<String, f64>,
}

impl Sheet {
    /// Parses and grades a submitted file, replaying all its runs.
    pub fn of(file: &str, text: &str, catalog: &Catalog) -> Sheet {
        let sheet = if is_submission(text) {
            Submission::parse(text).map(|submission| plan_sheet::grade(file, &submission, catalog))
        } else {
            HandIn::parse(text).map(|hand_in| Sheet::of_hand_in(file, &hand_in, catalog))
        };
        sheet.unwrap_or_else(|error| Sheet::refused_for(file, text, error.into()))
    }

    pub(super) fn of_hand_in(file: &str, hand_in: &HandIn, catalog: &Catalog) -> Sheet {
        let mut sheet = Sheet {
            file: printable(file),
            student: printable(&hand_in.student),
            student_id: printable(&hand_in.student_id),
            lesson: printable(&hand_in.lesson),
            fingerprints: Some(Box::new(Fingerprints::of(hand_in))),
            ..Sheet::default()
        };
        sheet.add_notes(hand_in.restarts.map(|count| Note::Attempt { number: u64::from(count) + 1 }));
        sheet.add_notes(
            hand_in.first_saved_as.iter().map(|name| Note::FirstSavedAs {
                student: format!("{:.STUDENT_CHARS_MAX$}", printable(name)),
            }),
        );
        let is_set_as_named = || catalog.is_set(&hand_in.lesson) && catalog.asks_as(&hand_in.lesson, hand_in);
        match catalog.grade(hand_in) {
            // What counts is the lesson that was found, and not the name that the file claims.
            Ok(Marked { by, .. }) if !(catalog.is_set(&by.name) || is_set_as_named()) => {
                sheet.set_problem(Some(Note::UnsetLesson { lesson: by.name.clone() }));
            }
            Ok(Marked { grade, by, asks_the_same }) => {
                sheet.is_proven = asks_the_same && grade.is_proven();
                sheet.add_notes(grade.other_behaviour.map(Note::english));
                if !asks_the_same {
                    sheet.add_notes([Note::english(format_args!(
                        "an older submission, which does not say what its lesson asked, and {} was edited since; the grade is right if only prose was changed; to be sure, add the lesson as it was",
                        by.file ))]);
                }
                // A teacher may supply a version under any file name. Otherwise the student's name for the
                // lesson is not trusted, or a short lesson could stand in for a long one.
                let is_named_truly = by.is_given || catalog.asks_as(&hand_in.lesson, hand_in);
                let names =
                    [by.name.clone()].into_iter().chain(is_named_truly.then(|| hand_in.lesson.clone()));
                sheet.fingerprints.get_or_insert_default().lesson_names = names.collect();
                (sheet.graded_by, sheet.parts) = (by.file.clone(), grade.parts);
            }
            Err(refusal) => {
                sheet.lacks_lesson = matches!(refusal, Refusal::NoLesson(_) | Refusal::OtherLesson(_));
                sheet.set_problem(Some(refusal.into()));
            }
        }
        sheet
    }

    /// Creates the grading result for a file that cannot be graded, with any names that can still be
    /// extracted from it.
    pub fn refused(file: &str, text: &str, problem: &str) -> Sheet {
        Sheet::refused_for(file, text, Note::english(problem))
    }

    fn refused_for(file: &str, text: &str, problem: Note) -> Sheet {
        let [student, student_id, lesson] =
            ["student", "student_id", "lesson"].map(|name| field_in(text, name).unwrap_or_default());

        let lesson = if is_submission(text) { field_in(text, "name").unwrap_or_default() } else { lesson };
        // A file whose student name was edited still has the seed of its original author.
        let seed = parse_tree(text).ok().and_then(|tree| tree["hand_in"]["seed"].as_u64());
        let fingerprints = seed.map(|seed| Fingerprints {
            checksum: bytes_hash(text.as_bytes()).to_string(),
            seed,
            seed_of_name: seed_of(&student),
            ..Fingerprints::default()
        });
        let fingerprints = fingerprints.map(Box::new);
        Sheet {
            file: printable(file),
            student,
            student_id,
            lesson,
            fingerprints,
            ..Sheet::with_problem(problem)
        }
    }

    pub(super) fn with_problem(problem: Note) -> Sheet {
        let mut sheet = Sheet::default();
        sheet.set_problem(Some(problem));
        sheet
    }

    pub(super) fn set_problem(&mut self, problem: Option<Note>) {
        self.problem = problem.as_ref().map(Note::to_string);
        self.remarks.problem = problem;
    }

    pub(super) fn add_notes(&mut self, notes: impl IntoIterator<Item = Note>) {
        for note in notes {
            self.notes.push(note.to_string());
            self.remarks.notes.push(note);
        }
    }

    /// Returns [`Sheet::problem`] as a value.
    pub fn problem_value(&self) -> Option<&Note> {
        self.remarks.problem.as_ref()
    }

    /// Returns [`Sheet::notes`] as values.
    pub fn note_values(&self) -> &[Note] {
        &self.remarks.notes
    }

    /// Returns [`Sheet::graded_by`] in the current language.
    pub fn graded_by_text(&self) -> String {
        self.remarks.graded_by.as_ref().and_then(Note::translated).unwrap_or_else(|| self.graded_by.clone())
    }

    /// Returns whether this is homework that was graded without the teacher's file of its plan.
    pub fn lacks_homework_file(&self) -> bool {
        self.fingerprints.as_ref().is_some_and(|fingerprints| fingerprints.lacks_homework_file)
    }

    pub fn is_graded(&self) -> bool {
        self.problem.is_none()
    }

    /// Returns the reason why grading failed, if any, followed by the notes.
    pub fn remarks(&self) -> impl Iterator<Item = &str> {
        self.problem.iter().chain(&self.notes).map(String::as_str)
    }

    /// Returns the score of one of the sheet's parts. An exercise that is not right can have part marks.
    pub fn score_of(&self, part: &Part) -> Score {
        let score = Score::of_part(part.weight, part.is_right == Some(true));
        let marks = self.fingerprints.as_ref().and_then(|fingerprints| fingerprints.part_marks.get(&part.id));
        Score { points: marks.copied().unwrap_or(score.points), ..score }
    }

    pub fn scores(&self) -> Scores {
        let of = |kind| {
            let parts = self.parts.iter().filter(|part| part.kind == kind);
            parts.map(|part| self.score_of(part)).sum()
        };
        Scores::new(of(PartKind::Prediction), of(PartKind::Task), of(PartKind::Exercise))
    }

    /// Orders a student's submissions of the same work: by percentage, then by the number of answers.
    pub(super) fn rank(&self) -> (u32, usize) {
        let answered = self.parts.iter().filter(|part| part.answer.is_some()).count();
        ((self.scores().total.percent().unwrap_or(0.0) * 10.0).round() as u32, answered)
    }

    /// Returns the free-text questions that the student answered.
    pub fn written_answers(&self) -> impl Iterator<Item = &Part> {
        self.parts.iter().filter(|part| part.kind == PartKind::Question && part.answer.is_some())
    }

    /// Returns a key that identifies one student's answer to one question, whichever of their files contains
    /// it.
    pub fn answer_key(&self, part: &Part) -> String {
        let named = serde_json::to_string(&(&self.student, &self.student_id, &part.id, &part.answer));
        format!("{:016x}", bytes_hash(named.unwrap_or_default().as_bytes()))
    }

    /// Sets the points for a free-text answer, or clears them with `None`. Returns `false` if there is no
    /// such answer, or the points are out of range.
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

/// The points that the teacher awarded for free-text answers.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Marks {
    pub score: Score,
    /// The number of answers that have not been marked yet. They count as 0 points.
    pub open: usize,
}

impl Marks {
    /// Returns the sum of the teacher's marks and the automatic score.
    pub fn with(self, scores: Scores) -> Score {
        [scores.total, self.score].into_iter().sum()
    }
}

/// The scores for predictions, tasks and exercises, and their total.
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

impl Fingerprints {
    fn of(hand_in: &HandIn) -> Fingerprints {
        // Many students press a button before the run begins, but no two hit the same later nanosecond.
        let timed = hand_in
            .tasks
            .iter()
            .filter(|(_, run)| run.commands.iter().any(|logged| logged.at > SimTime::ZERO));
        let moves = timed.map(|(task, run)| {
            let commands = serde_json::to_string(&run.commands).unwrap_or_default();
            bytes_hash(format!("{} {task} {commands}", hand_in.lesson).as_bytes())
        });
        let long = hand_in.answers.values().filter(|text| text.len() >= OWN_WORDS_BYTES_MIN);
        Fingerprints {
            written: long.map(|text| seed_of(text)).collect(),
            checksum: hand_in.checksum(),
            seed: hand_in.seed,
            seed_of_name: seed_of(&hand_in.student),
            moves: moves.collect(),
            ..Fingerprints::default()
        }
    }
}
