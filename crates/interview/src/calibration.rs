//! Calibrates a question's grading against a much longer fault search.
//!
//! The model answer must meet its requirements. A [classic mistake](super::variants) must be caught whenever
//! it breaks a requirement, and the responsible part must be named. A harmless change must affect only the
//! cost.

use super::brief::Brief;
use super::exam::{Exam, Examined};
use super::grade::Grade;
use super::metric::Metric;
use super::question::Question;
use super::variants::{Mistake, classic_mistakes, harmless_changes};
use faultline_judge::work::Results;
use faultline_scenario::design::Design;
use serde::Serialize;
use serde_json::Value;

/// The divisor of the fault search budget for deliberately flawed designs: one that passes grading is
/// searched again with a fifth of the model answer's fault schedules.
const SHARE_FOR_MISTAKES: u32 = 5;

#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Calibration {
    /// The grading result for each classic mistake, one sentence each.
    pub mistakes: Vec<String>,
    pub problems: Vec<String>,
}

impl Calibration {
    /// Calibrates a validated question, with `schedules` fault schedules in each search of the model answer.
    pub fn of(question: &Question, schedules: u32, results: &mut Results) -> Calibration {
        let (brief, strong) = (Brief::new(question, None), &question.candidates.strong);
        let design = Design::of(&brief.scenario(strong).expect("it was checked").clusters[0]);
        let mut found = Calibration::default();
        let model = exam(&searching(question, schedules), strong, results);
        found.problems.extend(misses(&model).map(|miss| {
            format!("against {schedules} schedules, the strong design misses {}", describe_miss(miss))
        }));
        let longer = searching(question, schedules.div_ceil(SHARE_FOR_MISTAKES));
        for mistake in classic_mistakes(strong, &design) {
            found.judge(&mistake, (&brief, &longer), results);
        }
        for (name, drawing) in harmless_changes(strong, &design) {
            let exam = exam(&brief, &drawing, results);
            let is_of_money = |miss: &&Examined| miss.requirement.reads(&[Metric::Cost]);
            let misses = misses(&exam).filter(|miss| !is_of_money(miss)).map(describe_miss);
            found.problems.extend(
                misses
                    .chain(exam.0.clone().err())
                    .map(|miss| format!("with {name}, the strong design misses {miss}")),
            );
        }
        found
    }

    fn judge(&mut self, mistake: &Mistake, (brief, longer): (&Brief, &Brief), results: &mut Results) {
        let name = format!("{} at `{}`", mistake.name, mistake.part);
        let verdict = exam(brief, &mistake.drawing, results);
        let missed = Vec::from_iter(misses(&verdict).map(|miss| miss.requirement.name.as_str())).join(", ");
        let outcome = match (&verdict.0, verdict.grade()) {
            (Err(why), _) => format!("refused. {why}"),
            (_, Grade::Right) => {
                let deeper = exam(longer, &mistake.drawing, results);
                self.problems.extend(misses(&deeper).map(|miss| {
                    format!("{name} passes, and a longer search finds that it misses {}", describe_miss(miss))
                }));
                "breaks no requirement".to_string()
            }
            (_, grade) => {
                if !misses(&verdict).any(|miss| miss.point.parts.contains(&mistake.part)) {
                    self.problems
                        .push(format!("{name} misses {missed}, and the verdict does not name that part"));
                }
                format!("{}, by {missed}", grade.word())
            }
        };
        self.mistakes.push(format!("{name}: {outcome}"));
    }
}

/// Returns the question's requirements, with at least `schedules` fault schedules in each search.
fn searching(question: &Question, schedules: u32) -> Brief<'_> {
    let mut brief = Brief::new(question, None);
    for requirement in &mut brief.requirements {
        requirement.survives.iter_mut().for_each(|attack| attack.schedules = attack.schedules.max(schedules));
    }
    brief
}

fn exam(brief: &Brief, drawing: &Value, results: &mut Results) -> Exam {
    results.settle(|results| Exam::of(brief, drawing, results))
}

fn misses(exam: &Exam) -> impl Iterator<Item = &Examined> {
    exam.all().iter().filter(|one| one.point.grade != Grade::Right)
}

fn describe_miss(miss: &Examined) -> String {
    format!("`{}`: {}", miss.requirement.name, miss.point.said)
}
