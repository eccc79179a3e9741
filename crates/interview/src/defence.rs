//! Rates how a design was defended, by predictions and by the cases and decisions of the deep dives.
//!
//! No program reads the candidate's words. What they have marked is reported as their own assessment, without a rating.

use super::attempt::Attempt;
use super::deep_dive::DiveProgress;
use super::exam::Exam;
use super::follow_up::follow_ups_on;
use super::grade::{Grade, Point};
use super::phase::Phase;
use super::question::Question;
use super::verdict::{Skill, count, not_reached};
use faultline_judge::work::{Results, Work};
use faultline_texts::text;

/// Rates the predictions about `exam`, which has the first design as it was drawn, and the cases.
pub(crate) fn defending(
    question: &Question,
    attempt: &Attempt,
    exam: &Exam,
    results: &Results,
) -> Result<Skill, Work> {
    let title = text!("skill.defending");
    if !attempt.has_reached(Phase::Defend) {
        return Ok(not_reached(title));
    }
    let mut predictions = Vec::new();
    for follow_up in follow_ups_on(question, exam, results)? {
        let predicted = attempt.predictions.get(&follow_up.key);
        let judged = follow_up.judged(predicted).into_iter().filter(|_| predicted.is_some());
        predictions.extend(judged.enumerate().map(|(place, point)| match place {
            0 => Point { title: format!("{} {}", follow_up.says, point.title), ..point },
            _ => point,
        }));
    }
    let mut cases = Vec::new();
    for dive in &question.deep_dives {
        cases.extend(DiveProgress::of(question, dive, attempt, results)?.point(dive));
    }
    let decisions =
        Vec::from_iter(question.deep_dives.iter().filter_map(|dive| dive.decided(attempt.answers_to(dive)?)));
    let right = |points: &[Point]| count(points, Grade::Right);
    let sentences = [
        (!predictions.is_empty()).then(|| {
            text!("skill.defending.predictions", right = right(&predictions), all = predictions.len())
        }),
        (!cases.is_empty()).then(|| text!("skill.defending.cases", right = right(&cases), all = cases.len())),
        (!decisions.is_empty())
            .then(|| text!("skill.defending.decisions", right = right(&decisions), all = decisions.len())),
    ];
    let feedback = Vec::from_iter(sentences.into_iter().flatten()).join(" ");
    let points = [predictions, cases, decisions].concat();
    if points.is_empty() {
        return Ok(Skill { title, grade: None, said: text!("skill.defending.nothing").to_string(), points });
    }
    // In format version 2, a candidate who has ticked few points lowers their own rating.
    let (ticked, to_tick) = ticks(question, attempt);
    let is_lowered = !question.is_architecture_first() && ticked > 0 && ticked * 2 < to_tick;
    let is_too_few = attempt.needs_two_answers && points.len() < 2;
    let grade = Grade::together(&points).min(Grade::of(!is_lowered && !is_too_few, true));
    let feedback = if grade < Grade::together(&points) && is_too_few {
        text!("skill.defending.too-few", said = feedback)
    } else {
        feedback
    };
    Ok(Skill {
        title,
        grade: Some(grade),
        said: text!("skill.defending.said", said = feedback, is_lowered),
        points,
    })
}

/// Returns how many points of the decisions' model answers the candidate has ticked, and how many there are.
fn ticks(question: &Question, attempt: &Attempt) -> (usize, usize) {
    let decisions = attempt.decisions(question);
    let ticks = decisions.iter().flat_map(|decision| {
        (0..decision.points.len() as u8).map(|point| attempt.has_ticked(&decision.name, point))
    });
    (ticks.clone().filter(|is_ticked| *is_ticked).count(), ticks.count())
}

/// Sums up what the candidate has marked in their own answers.
pub fn own_assessment(question: &Question, attempt: &Attempt) -> Skill {
    let (ticked, to_tick) = ticks(question, attempt);
    let dives = Vec::from_iter(
        question.deep_dives.iter().filter_map(|dive| Some(dive.marked(attempt.answers_to(dive)?))),
    );
    let [mid, senior, staff] = [0, 1, 2].map(|level| {
        dives.iter().fold((0, 0), |(marked, all), dive| (marked + dive[level].0, all + dive[level].1))
    });
    let of = |(marked, all): (usize, usize)| text!("own.of", marked, all);
    let feedback = match ticked + mid.0 + senior.0 + staff.0 {
        0 => text!("own.nothing").to_string(),
        _ if dives.is_empty() => text!("own.reasons", points = of((ticked, to_tick))),
        _ => {
            let reasons = text!("own.reasons", points = of((ticked, to_tick)));
            text!("own.dives", reasons, mid = of(mid), senior = of(senior), staff = of(staff))
        }
    };
    Skill { title: text!("own.title"), grade: None, said: feedback, points: Vec::new() }
}
