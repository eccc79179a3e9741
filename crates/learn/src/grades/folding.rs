//! Folds submissions of single lessons into the study plans that contain those lessons.
//!
//! A lesson inside a plan can also be submitted on its own. As a column of its own in the grade book, that file
//! would raise everybody's maximum and pay its sender twice. It therefore counts as part of one plan:
//!
//! - If the sender has submitted the plan, the file replaces the plan's copy of the lesson where that gives the
//!   better result.
//! - Otherwise the file becomes the sender's submission of the plan, with everything else unanswered.

use super::notes::Note;
use super::sheet::Sheet;
use crate::grading::Part;
use crate::score::Score;
use serde::{Deserialize, Serialize};

/// The structure of a graded plan.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Outline {
    pub lessons: Vec<String>,
    /// Each section's heading, with the names of its lessons and the IDs of its exercises.
    pub sections: Vec<(String, Vec<String>)>,
}

impl Outline {
    /// Returns the score of each section that has points, or an empty list if there is only one such section.
    fn scores(&self, sheet: &Sheet) -> Vec<(String, Score)> {
        let score = |(heading, items): &(String, Vec<String>)| {
            let own = sheet.parts.iter().filter(|part| items.iter().any(|item| item == item_of(part)));
            let score: Score =
                own.filter(|part| part.is_right.is_some()).map(|part| sheet.score_of(part)).sum();
            (score.of > 0).then(|| (heading.clone(), score))
        };
        let sections: Vec<(String, Score)> = self.sections.iter().filter_map(score).collect();
        if sections.len() > 1 { sections } else { Vec::new() }
    }
}

/// Returns the name of the lesson, or the ID of the exercise, that a part of a plan belongs to.
fn item_of(part: &Part) -> &str {
    part.id.split('/').next().unwrap_or_default()
}

/// Renames a lesson's parts to `LESSON/PART`, as they are called in a plan.
pub(super) fn in_plan(lesson: &str, parts: &[Part]) -> Vec<Part> {
    parts.iter().map(|part| Part { id: format!("{lesson}/{}", part.id), ..part.clone() }).collect()
}

/// The graded submissions of plans in a batch, as they were before folding.
pub(super) struct Plans(Vec<Sheet>);

impl Plans {
    /// Keeps one sheet for each version of each plan, sorted by name, with its answers removed.
    pub fn of(sheets: &[Sheet]) -> Plans {
        let mut plans: Vec<Sheet> = Vec::new();
        for sheet in sheets.iter().filter(|sheet| sheet.is_graded() && sheet.outline().is_some()) {
            if !plans.iter().any(|plan| plan.lesson == sheet.lesson && plan.outline() == sheet.outline()) {
                // The right answers and the links depend on the student's seed.
                let unanswered = |part: &Part| Part {
                    is_right: part.is_right.map(|_| false),
                    answer: None,
                    expected: None,
                    link: None,
                    ..part.clone()
                };
                let place = plans.partition_point(|plan| plan.lesson <= sheet.lesson);
                plans.insert(
                    place,
                    Sheet { parts: sheet.parts.iter().map(unanswered).collect(), ..sheet.clone() },
                );
            }
        }
        Plans(plans)
    }

    /// Returns each plan that contains the lesson of a graded single submission, with its name for the lesson.
    pub fn containing<'a>(&'a self, sheet: &'a Sheet) -> impl Iterator<Item = (&'a Sheet, &'a String)> {
        let names = sheet.fingerprints.as_ref().map_or(&[][..], |fingerprints| &fingerprints.lesson_names);
        self.0.iter().filter_map(move |plan| {
            let lessons = &plan.outline()?.lessons;
            Some((plan, names.iter().find(|name| lessons.contains(name))?))
        })
    }

    /// Folds the single lessons among one student's sheets, which are at `places`.
    pub fn fold(&self, places: &[usize], sheets: &mut [Sheet]) {
        for &place in places {
            let single = sheets[place].clone();
            let submitted = |plan: &Sheet| {
                let is_of_plan =
                    |own: &Sheet| own.is_graded() && own.outline().is_some() && own.lesson == plan.lesson;
                Vec::from_iter(places.iter().copied().filter(|own| is_of_plan(&sheets[*own])))
            };
            // Among several plans, the one where the lesson already earns the most: the same work then earns
            // nothing in a second plan.
            let earned = |(plan, lesson): &(&Sheet, &String)| {
                let right = |own: usize| {
                    let parts = sheets[own].parts.iter();
                    parts.filter(|part| item_of(part) == *lesson && part.is_right == Some(true)).count()
                };
                std::cmp::Reverse(submitted(plan).into_iter().map(right).max())
            };
            let Some((plan, lesson)) = self.containing(&single).min_by_key(earned) else { continue };
            let own_plans = submitted(plan);
            if own_plans.is_empty() {
                let parts = with_lesson(&plan.parts, lesson, &single);
                let sheet = &mut sheets[place];
                sheet.lesson.clone_from(&plan.lesson);
                sheet
                    .fingerprints
                    .iter_mut()
                    .for_each(|fingerprints| fingerprints.outline = plan.outline().cloned());
                sheet.set_parts(parts);
                sheet.add_notes([Note::InsteadOfPlan { lesson: lesson.clone(), plan: plan.lesson.clone() }]);
                continue;
            }
            sheets[place].add_notes([Note::WithinPlan { plan: plan.lesson.clone() }]);
            for own in own_plans {
                let mut folded = sheets[own].clone();
                folded.set_parts(with_lesson(&folded.parts, lesson, &single));
                if folded.rank() > sheets[own].rank() {
                    folded.is_proven &= single.is_proven;
                    folded.add_notes([Note::LessonReplaced {
                        lesson: lesson.clone(),
                        file: single.file.clone(),
                    }]);
                    sheets[own] = folded;
                }
            }
        }
    }
}

/// Returns a plan's parts, with those of `lesson` taken from its single submission.
fn with_lesson(parts: &[Part], lesson: &str, single: &Sheet) -> Vec<Part> {
    let (before, rest) = parts.split_at(parts.iter().take_while(|part| item_of(part) != lesson).count());
    let after = rest.iter().filter(|part| item_of(part) != lesson);
    before.iter().chain(&in_plan(lesson, &single.parts)).chain(after).cloned().collect()
}

impl Sheet {
    /// Returns whether this is a lesson's file that counts only through another file, its sender's plan.
    pub fn is_within_plan(&self) -> bool {
        self.note_values().iter().any(|note| matches!(note, Note::WithinPlan { .. }))
    }

    /// Returns whether folding has put a lesson into this sheet, or counted it in another.
    pub(super) fn is_folded(&self) -> bool {
        let is_of_folding = |note: &Note| {
            matches!(note, Note::WithinPlan { .. } | Note::InsteadOfPlan { .. } | Note::LessonReplaced { .. })
        };
        self.note_values().iter().any(is_of_folding)
    }

    fn outline(&self) -> Option<&Outline> {
        self.fingerprints.as_ref()?.outline.as_ref()
    }

    fn set_parts(&mut self, parts: Vec<Part>) {
        self.parts = parts;
        self.total_sections();
    }

    pub(super) fn total_sections(&mut self) {
        self.sections = self.outline().map(|outline| outline.scores(self)).unwrap_or_default();
    }
}
