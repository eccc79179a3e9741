//! Three scripted candidates who take an interview as a person would: they type, estimate, draw and predict.

use super::attempt::{Attempt, DiveMove, ModelEdit};
use super::brief::Brief;
use super::data_model::ModelTask;
use super::deep_dive::DiveProgress;
use super::exam::Exam;
use super::follow_up::follow_ups_on;
use super::phase::Phase;
use super::question::{DeepDive, Question};
use super::topic_matcher::TopicMatcher;
use faultline_judge::rules::merged;
use faultline_judge::work::Results;
use serde_json::Value;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Candidate {
    /// A candidate who asks every useful question, answers correctly, and adapts to the late change of
    /// requirements.
    Strong,
    /// A candidate who asks every other question, estimates roughly, gets half the predictions right, and
    /// ignores the late change of requirements.
    Middling,
    /// A candidate who asks nothing useful, and whose answers are far off.
    Careless,
}

impl Candidate {
    pub const ALL: [(&str, Candidate); 3] =
        [("strong", Candidate::Strong), ("middling", Candidate::Middling), ("careless", Candidate::Careless)];

    pub fn drawing(self, question: &Question) -> Value {
        let designs = &question.candidates;
        match self {
            Candidate::Strong => designs.strong.clone(),
            Candidate::Middling => merged(&designs.strong, &designs.middling),
            Candidate::Careless => merged(&designs.strong, &designs.careless),
        }
    }

    /// Returns whether the candidate gets the item with this index right.
    fn knows(self, number: usize) -> bool {
        self == Candidate::Strong || self == Candidate::Middling && number.is_multiple_of(2)
    }

    /// Plays a mock interview up to its verdict.
    pub fn attempt(self, question: &Question, round: u32, results: &mut Results) -> Attempt {
        let mut attempt = Attempt::begin(question, true, round);
        for phase in attempt.phases() {
            self.act(phase, question, &mut attempt, results);
            if let Some(task) = question.data_model.as_ref().filter(|_| phase == Phase::Explain) {
                self.model(task, &mut attempt);
            }
            if phase == Phase::Defend {
                question.deep_dives.iter().for_each(|dive| self.dive(question, dive, &mut attempt, results));
            }
            let timed = attempt.planned(question).into_iter().find(|(timed, _)| *timed == phase);
            attempt.spend(timed.map_or(0, |(_, minutes)| minutes * 50));
            attempt.go_on();
        }
        attempt
    }

    /// Gives the model answer's tables and statements. The careless candidate gives none.
    fn model(self, task: &ModelTask, attempt: &mut Attempt) {
        let Some(sample) = task.samples.first().filter(|_| self != Candidate::Careless) else { return };
        let answer = sample.answer(task);
        attempt.edit_model(ModelEdit::Tables(answer.tables));
        answer
            .statements
            .into_iter()
            .for_each(|(name, text)| attempt.edit_model(ModelEdit::Statements(name, text)));
    }

    /// Takes a deep dive. Only the strong candidate changes a design that does not cope.
    fn dive(self, question: &Question, dive: &DeepDive, attempt: &mut Attempt, results: &mut Results) {
        let levels = dive.levels();
        let known = Vec::from_iter(levels.iter().take(2 - self as usize).flat_map(|(_, points)| points));
        let words = Vec::from_iter(known.iter().map(|(_, point)| *point)).join(" ");
        attempt.dive(&dive.name, DiveMove::Answer(words));
        known.iter().for_each(|(number, _)| attempt.dive(&dive.name, DiveMove::Mark(*number)));
        let progress = results.settle(|results| DiveProgress::of(question, dive, attempt, results));
        let mut options =
            dive.decision.iter().flat_map(|decision| &decision.options).filter(|_| progress.runs.is_empty());
        if let Some(option) = options.find(|option| option.sound == (self == Candidate::Strong)) {
            attempt.dive(&dive.name, DiveMove::Decide(option.name.clone()));
        }
        let mut is_open = |attempt: &Attempt| {
            let progress = results.settle(|results| DiveProgress::of(question, dive, attempt, results));
            !progress.is_done && progress.next.is_none()
        };
        let solution = dive.case.as_ref().and_then(|case| case.solution.as_ref());
        if let Some(solution) = solution.filter(|_| self == Candidate::Strong && is_open(attempt)) {
            attempt.dive(&dive.name, DiveMove::Change);
            attempt.redrawn = Some(merged(&attempt.last_drawing(), solution));
            attempt.go_on();
        }
        if is_open(attempt) {
            attempt.dive(&dive.name, DiveMove::Accept);
        }
        attempt.dive(&dive.name, DiveMove::Answer(String::new()));
    }

    fn act(self, phase: Phase, question: &Question, attempt: &mut Attempt, results: &mut Results) {
        let brief = Brief::new(question, None);
        match phase {
            Phase::Ask => {
                let hearing = TopicMatcher::new(question);
                for (_, topic) in
                    question.useful_topics().enumerate().filter(|(number, _)| self.knows(*number))
                {
                    attempt.ask(&hearing, topic.examples.first().unwrap_or(&topic.ask));
                }
                if self == Candidate::Careless {
                    attempt.ask(&hearing, "Which programming language should I use?");
                }
            }
            Phase::Estimate => {
                for estimate in &question.estimates {
                    let off = libm::pow(estimate.within, f64::from(self as u8) * 1.5);
                    attempt.estimate(
                        &estimate.name,
                        brief.number(&estimate.formula).ok().map(|right| right * off),
                    );
                }
            }
            Phase::Draw => attempt.draw(self.drawing(question)),
            Phase::Model | Phase::Explain => {
                for (_, decision) in attempt
                    .decisions_now(question)
                    .iter()
                    .enumerate()
                    .filter(|(number, _)| self.knows(*number))
                {
                    attempt.explain(&decision.name, &decision.strong);
                    (0..decision.points.len() as u8).for_each(|point| attempt.tick(&decision.name, point));
                }
            }
            Phase::Defend => {
                let asked = results.settle(|results| {
                    follow_ups_on(question, &Exam::of(&brief, &attempt.first_drawing(), results)?, results)
                });
                let mut numbers = 0..;
                for follow_up in asked {
                    let options =
                        follow_up.probes.iter().zip(&mut numbers).map(|(probe, number)| {
                            match probe.right() {
                                right if self.knows(number) => right as u8,
                                0 => probe.options.len() as u8 - 1,
                                _ => 0,
                            }
                        });
                    attempt.predict(&follow_up.key, options.collect());
                }
            }
            Phase::React => {
                if let Some(twist) = attempt.twist(question).filter(|_| self == Candidate::Strong) {
                    attempt.draw(merged(&question.candidates.strong, &twist.solution));
                }
            }
            Phase::Verdict => {}
        }
    }
}
