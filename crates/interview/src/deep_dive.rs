//! The course of a deep dive: its case is run on the candidate's drawing, and the next question depends on the result.

use super::attempt::{Attempt, DiveAnswers};
use super::brief::has_part;
use super::exam::{Exam, Examined};
use super::grade::{Grade, Point};
use super::question::{Case, DeepDive, Question};
use faultline_judge::rules::merged;
use faultline_judge::work::{Results, Work};
use faultline_session::link::ShareLink;
use faultline_texts::text;
use serde_json::Value;

/// How far a deep dive has come.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct DiveProgress {
    /// The case in the interviewer's words. Empty while it has not been run.
    pub says: String,
    /// The results of the design, and of the changed one if there is one. They have no advice.
    pub runs: Vec<Exam>,
    /// The question after the case, once that is settled.
    pub next: Option<String>,
    pub is_done: bool,
    /// For a design that does not cope, the URL fragment of one that does.
    pub solved: Option<String>,
}

impl Case {
    /// Runs the case on a drawing. `None` if it does not apply to that drawing.
    pub fn run(&self, question: &Question, drawing: &Value, results: &Results) -> Result<Option<Exam>, Work> {
        if self.only_with.as_ref().is_some_and(|kind| !has_part(drawing, kind)) {
            return Ok(None);
        }
        let exam = Exam::without_advice(&self.brief(question), drawing, results)?;
        Ok((!exam.all().is_empty()).then_some(exam))
    }

    /// Returns the URL fragment that opens a design which copes, in the traffic and the faults of the case.
    fn solved(&self, question: &Question) -> Option<String> {
        let strong = &question.candidates.strong;
        let drawing = self.solution.as_ref().map_or(strong.clone(), |solution| merged(strong, solution));
        let scenario = self.brief(question).scenario(&drawing).ok()?;
        let link =
            ShareLink { seed: scenario.seed, scenario, commands: Vec::new(), trace_hash: None, at: None };
        Some(format!("#{}", link.encode().ok()?))
    }
}

impl DiveProgress {
    pub fn of(
        question: &Question,
        dive: &DeepDive,
        attempt: &Attempt,
        results: &Results,
    ) -> Result<DiveProgress, Work> {
        let Some(answers) = attempt.answers_to(dive) else { return Ok(DiveProgress::default()) };
        let first =
            dive.case.as_ref().map(|case| case.run(question, &attempt.drawing_for(question, dive), results));
        let Some((case, first)) = dive.case.as_ref().zip(first.transpose()?.flatten()) else {
            let is_done = dive.decision.is_none() || answers.decided.is_some();
            return Ok(DiveProgress { is_done, ..DiveProgress::default() });
        };
        let brief = case.brief(question);
        let changed = answers.changed.as_ref().map(|drawing| Exam::without_advice(&brief, drawing, results));
        let runs = Vec::from_iter([first].into_iter().chain(changed.transpose()?));
        let mut progress = DiveProgress { says: brief.say(&case.says), runs, ..DiveProgress::default() };
        let next =
            if progress.copes() { Some(&case.held) } else { answers.has_accepted.then_some(&case.broke) };
        progress.next = next.map(|next| brief.say(next));
        progress.solved =
            (answers.has_accepted && !progress.copes()).then(|| case.solved(question)).flatten();
        progress.is_done = progress.next.is_some() && answers.follow_up.is_some();
        Ok(progress)
    }

    fn copes(&self) -> bool {
        self.runs.last().is_some_and(|run| run.grade() == Grade::Right)
    }

    /// Grades the case, once it is settled. A consequence can be accepted, unless it is lost or wrong data.
    pub fn point(&self, dive: &DeepDive) -> Option<Point> {
        let run = self.runs.last().filter(|_| self.next.is_some())?;
        let worst = run.all().iter().min_by_key(|one| (!one.loses_data(), one.point.grade));
        let loses_data = worst.is_none_or(Examined::loses_data);
        let feedback = match worst {
            Some(one) => format!("{}: {}", one.point.title, one.point.said),
            None => run.0.clone().err().unwrap_or_default(),
        };
        let feedback = if self.copes() {
            text!("dive.coped", is_changed = self.runs.len() > 1, said = feedback)
        } else {
            text!("dive.accepted", loses_data, said = feedback)
        };
        let address = worst.and_then(|one| one.point.address.clone());
        Some(Point { address, ..Point::new(Grade::of(self.copes(), !loses_data), &dive.title, feedback) })
    }
}

impl DeepDive {
    /// Grades the option that the candidate chose in the dive's decision.
    pub fn decided(&self, answers: &DiveAnswers) -> Option<Point> {
        let options = &self.decision.as_ref()?.options;
        let own = options.iter().find(|option| Some(&option.name) == answers.decided.as_ref())?;
        let said = match options.iter().find(|option| option.sound).filter(|_| !own.sound) {
            Some(sound) => text!(
                "dive.unsound",
                chosen = own.label,
                why = own.why,
                other = sound.label,
                because = sound.why
            ),
            None => text!("choice.sound", chosen = own.label, why = own.why),
        };
        Some(Point::new(Grade::of(own.sound, false), &self.title, said))
    }

    /// Returns each level's title and its points. A point has its number among the marks.
    pub fn levels(&self) -> [(&'static str, Vec<(u8, &str)>); 3] {
        let mut numbers = 0..=u8::MAX;
        [
            (text!("dive.mid"), &self.mid),
            (text!("dive.senior"), &self.senior),
            (text!("dive.staff"), &self.staff),
        ]
        .map(|(title, points)| {
            (title, points.iter().zip(&mut numbers).map(|(point, number)| (number, point.as_str())).collect())
        })
    }

    /// Returns how many points of each level the candidate has marked, and how many it has.
    pub(crate) fn marked(&self, answers: &DiveAnswers) -> [(usize, usize); 3] {
        let count = |points: &[(u8, &str)]| {
            points.iter().filter(|(number, _)| answers.marks.contains(number)).count()
        };
        self.levels().map(|(_, points)| (count(&points), points.len()))
    }
}

impl DiveAnswers {
    /// Whether the candidate has written anything that they could mark.
    pub fn has_words(&self) -> bool {
        !self.answer.is_empty() || self.follow_up.as_ref().is_some_and(|words| !words.is_empty())
    }
}
