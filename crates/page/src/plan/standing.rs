//! What a student has done of a plan's graded items, and the points so far. The submission form and an LMS get the same.

use super::OpenPlan;
use super::progress::PlanProgress;
use crate::lab::{LabWork, read_lab};
use crate::learn::progress::{Achieved, Progress};
use faultline_learn::lab::LabFile;
use faultline_learn::lesson::Lesson;
use faultline_learn::plan::{Assigned, Work};
use faultline_learn::score::Score;
use std::rc::Rc;

/// A plan with its lessons and labs, which define the points.
#[derive(PartialEq)]
pub struct Graded {
    pub open: Rc<OpenPlan>,
    lessons: Vec<(String, Lesson)>,
    labs: Vec<(String, LabFile)>,
}

impl Graded {
    /// The error is a message for the user.
    pub async fn load(open: Rc<OpenPlan>) -> Result<Graded, String> {
        let mut labs = Vec::new();
        for name in open.plan.labs() {
            labs.push((name.to_string(), read_lab(name).await?));
        }
        Ok(Graded { lessons: open.lessons().await?, labs, open })
    }

    /// Returns the points that a teacher can give for written answers.
    pub fn written_points(&self) -> f64 {
        self.lessons.iter().flat_map(|(_, lesson)| lesson.questions()).map(|question| question.weight).sum()
    }

    /// Returns the index and the result of each graded item. A lesson or a lab that is listed twice counts once.
    pub fn rows(&self) -> Vec<(usize, Achieved)> {
        let (plan, progress) = (&self.open.plan, PlanProgress::of(&self.open.plan));
        let assigned = plan.exercises(progress.seed(plan));
        let exercise = |one: &Assigned| {
            let verdict = progress.verdict(one);
            let mut score = Score::of_part(1.0, verdict == Some(true));
            if let Some(response) =
                progress.responses.get(&one.draw.path()).filter(|_| verdict == Some(false))
            {
                score.points = one.draw.kind.points(&one.draw.exercise(), &response.answers);
            }
            Achieved { done: verdict.is_some().into(), parts: 1, score }
        };
        let row = |(index, work): (usize, &Work)| {
            let achieved = match work {
                Work::Exercises { .. } => assigned.iter().filter(|one| one.item == index).map(exercise).sum(),
                _ if plan.items().take(index).any(|earlier| earlier.work == *work) => return None,
                Work::Lesson(name) => {
                    let (_, lesson) = self.lessons.iter().find(|(other, _)| other == name)?;
                    Progress::in_lesson(name, lesson).achieved(lesson)
                }
                Work::Lab(name) => {
                    let (_, lab) = self.labs.iter().find(|(other, _)| other == name)?;
                    let own = LabWork::of(name);
                    let steps = lab.steps.iter().map(|step| (step.weight, own.passes(step)));
                    steps
                        .map(|(weight, passes)| Achieved {
                            done: passes.into(),
                            parts: 1,
                            score: Score::of_part(weight, passes),
                        })
                        .sum()
                }
                Work::Level(name) => {
                    let is_won = crate::campaign::progress::stars(name) > 0;
                    Achieved { done: is_won.into(), parts: 1, score: Score::of_part(1.0, is_won) }
                }
                _ => return None,
            };
            Some((index, achieved))
        };
        plan.items().map(|item| &item.work).enumerate().filter_map(row).collect()
    }
}

pub fn total(rows: &[(usize, Achieved)]) -> Achieved {
    rows.iter().map(|(_, achieved)| *achieved).sum()
}
