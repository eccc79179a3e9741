//! Grades the candidate's API and data-model choices, by rerunning their design with a sound option in place
//! of the chosen one.

use super::brief::{Brief, with_option};
use super::exam::Exam;
use super::grade::{Grade, Point};
use super::question::{Choice, ChoiceOption};
use faultline_judge::work::{Results, Work};
use faultline_texts::text;
use serde_json::Value;

/// A submitted drawing, with the requirements in force at the time and its evaluation.
pub struct SubmittedDrawing<'a> {
    pub brief: &'a Brief<'a>,
    pub drawing: Value,
    pub exam: &'a Exam,
}

/// Grades the candidate's API and data-model choices, as made for the first submitted design.
pub fn judged(stages: &[SubmittedDrawing], results: &Results) -> Result<Vec<Point>, Work> {
    let Some(first) = stages.first().filter(|first| first.exam.0.is_ok()) else { return Ok(Vec::new()) };
    let question = first.brief.question;
    let options = |drawing: &Value| question.chosen(drawing).unwrap_or_default();
    let pairs = options(&first.drawing).into_iter().zip(options(&question.candidates.strong));
    let mut points = Vec::new();
    for (choice, (own, strong)) in question.choices.iter().zip(pairs) {
        let mut cost = None;
        for stage in stages.iter().filter(|stage| !own.sound && options(&stage.drawing).contains(&own)) {
            if cost.is_none() {
                cost = kept_only_with(strong, choice, stage, results)?;
            }
        }
        let (chosen, why, other) = (&own.label, &own.why, &strong.label);
        let feedback = match &cost {
            _ if own.sound => text!("choice.sound", chosen, why),
            Some(missed) => text!("choice.costs", chosen, why, other, label = missed.title),
            None => text!("choice.harmless", chosen, why, other),
        };
        let grade = Grade::of(own.sound, cost.is_none());
        let (address, walkthrough) = cost.map_or((None, None), |missed| (missed.address, missed.walkthrough));
        points.push(Point { address, walkthrough, ..Point::new(grade, &choice.ask, feedback) });
    }
    Ok(points)
}

/// Returns the first requirement that the design misses but would meet with `option`.
fn kept_only_with(
    option: &ChoiceOption,
    choice: &Choice,
    stage: &SubmittedDrawing,
    results: &Results,
) -> Result<Option<Point>, Work> {
    if stage.exam.grade() == Grade::Right {
        return Ok(None);
    }
    let other = Exam::of(stage.brief, &with_option(&stage.drawing, &choice.name, &option.name), results)?;
    let is_kept = |name: &str| other.find(name).is_some_and(|one| one.point.grade == Grade::Right);
    let mut missed = stage.exam.all().iter().filter(|one| one.point.grade != Grade::Right);
    Ok(missed.find(|one| is_kept(&one.requirement.name)).map(|one| one.point.clone()))
}
