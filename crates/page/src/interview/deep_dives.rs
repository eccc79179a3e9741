//! The deep dives: a question, a case that is run on the candidate's drawing, and the question that follows from it.

use super::numbers::running;
use super::room::{Act, Room};
use super::talk::{candidate_says, says};
use super::verdict::points;
use faultline_interview::attempt::{Attempt, DiveAnswers, DiveMove};
use faultline_interview::deep_dive::DiveProgress;
use faultline_interview::exam::Exam;
use faultline_interview::grade::{Grade, Point};
use faultline_interview::phase::Phase;
use faultline_interview::question::{DeepDive, DiveOption};
use faultline_texts::text;
use yew::prelude::*;

impl Room {
    /// Renders the requirements that the design misses, with the way back to the board.
    pub fn repair(&self, attempt: &Attempt) -> Html {
        let is_repaired = attempt.repaired().is_some();
        let Some(exam) = &self.judging.to_repair else {
            return html! { if is_repaired && self.judging.is_running && self.judging.dives.is_empty() { { running() } } };
        };
        let missed = exam.all().iter().filter(|one| one.point.grade == Grade::Wrong);
        let missed = Vec::from_iter(missed.map(|one| Point { walkthrough: None, ..one.point.clone() }));
        html! {
            <section class="repair">
                if missed.is_empty() { { says(text!("room.repaired")) } } else {
                    { says(text!("room.repair", is_repaired, count = missed.len())) }
                    <div class="box">{ points(&missed) }<div>{ self.button(text!("room.to-repair"), "", Act::Repair) }</div></div>
                }
            </section>
        }
    }

    /// Renders the question with which a dive ends if no case is run, or the option that was chosen.
    fn decision(&self, attempt: &Attempt, dive: &DeepDive, answers: &DiveAnswers) -> Html {
        let is_over = attempt.phase == Phase::Verdict;
        let Some(decision) = dive.decision.as_ref().filter(|_| !is_over || answers.decided.is_some()) else {
            return Html::default();
        };
        let options = attempt.options_in(dive);
        let option = |option: &&DiveOption| {
            self.button(
                option.label.clone(),
                "",
                Act::Dive(dive.name.clone(), DiveMove::Decide(option.name.clone())),
            )
        };
        let chosen = options.iter().find(|option| Some(&option.name) == answers.decided.as_ref());
        let answer = match chosen.zip(dive.decided(answers)) {
            Some((chosen, _)) if attempt.is_mock && !is_over => candidate_says(&chosen.label),
            Some((_, point)) => html! { <div class="box" role="status">{ points(&[point]) }</div> },
            None => {
                html! { <div class="box dive-options" role="group" aria-label={decision.ask.clone()}>{ for options.iter().map(option) }</div> }
            }
        };
        html! { <>{ says(decision.ask.clone()) }{ answer }</> }
    }

    /// Renders the deep dives that have begun.
    pub fn deep_dives(&self, attempt: &Attempt) -> Html {
        let begun = self.question.deep_dives.iter().zip(&self.judging.dives);
        let is_over = attempt.phase == Phase::Verdict;
        let dive = |(dive, progress): (&DeepDive, &Option<DiveProgress>)| {
            let exchange = match attempt.answers_to(dive) {
                Some(answers) => self.exchange(attempt, dive, answers, progress.as_ref()),
                None if is_over => return None,
                None => self.dive_form(dive, "ask"),
            };
            Some(html! {
                <section key={dive.name.clone()} class="follow-up dive">
                    <h2>{ text!("dive.title", title = dive.title) }</h2>
                    { says(dive.ask.clone()) }
                    { exchange }
                </section>
            })
        };
        html! { <>{ for begun.filter_map(dive) }</> }
    }

    fn dive_form(&self, dive: &DeepDive, key: &str) -> Html {
        let name = dive.name.clone();
        self.answer_form(&format!("{name} {key}"), text!("room.predict"), move |words| {
            Act::Dive(name.clone(), DiveMove::Answer(words))
        })
    }

    fn exchange(
        &self,
        attempt: &Attempt,
        dive: &DeepDive,
        answers: &DiveAnswers,
        progress: Option<&DiveProgress>,
    ) -> Html {
        let Some(progress) = progress else {
            return html! { <>{ candidate_says(&answers.answer) }{ running() }</> };
        };
        let is_over = attempt.phase == Phase::Verdict;
        let run = |(place, exam): (usize, &Exam)| {
            let all =
                Vec::from_iter(exam.all().iter().map(|one| Point { walkthrough: None, ..one.point.clone() }));
            html! {
                <div class="box" role="status">
                    <p class="hint">{ text!("dive.run", is_changed = place > 0) }</p>
                    if let Err(why) = &exam.0 { <p class="refusal">{ why.clone() }</p> } else { { points(&all) } }
                </div>
            }
        };
        let step =
            |words: &'static str, class, step| self.button(words, class, Act::Dive(dive.name.clone(), step));
        let next = match (&progress.next, &answers.follow_up) {
            (Some(next), Some(words)) => html! { <>{ says(next.clone()) }{ candidate_says(words) }</> },
            _ if progress.runs.is_empty() => self.decision(attempt, dive, answers),
            _ if is_over || progress.is_done => Html::default(),
            (Some(next), None) => html! { <>{ says(next.clone()) }{ self.dive_form(dive, "next") }</> },
            (None, _) => html! {
                <>
                    { says(text!("dive.decide")) }
                    <div class="form-foot">
                        { step(text!("dive.change"), "primary", DiveMove::Change) }
                        { step(text!("dive.accept"), "", DiveMove::Accept) }
                    </div>
                </>
            },
        };
        html! {
            <>
                { candidate_says(&answers.answer) }
                if !progress.runs.is_empty() { { says(progress.says.clone()) } }
                <>{ for progress.runs.iter().enumerate().map(run) }</>
                { next }
                if is_over || progress.is_done && !attempt.is_mock {
                    if let Some(address) = &progress.solved { <p><a href={address.clone()} target="_blank">{ text!("dive.solved") }</a></p> }
                    { self.levels(dive, answers) }
                }
            </>
        }
    }

    /// Renders what answers of each level contain, for the candidate to mark.
    fn levels(&self, dive: &DeepDive, answers: &DiveAnswers) -> Html {
        let disabled = self.is_shared || !answers.has_words();
        let point = |(number, words): (u8, &str)| {
            let act = Act::Dive(dive.name.clone(), DiveMove::Mark(number));
            let (checked, onchange) =
                (answers.marks.contains(&number), self.act.reform(move |_| act.clone()));
            html! { <label class="check"><input type="checkbox" {checked} {onchange} {disabled} />{ words.to_string() }</label> }
        };
        let level = |(title, all): (&'static str, Vec<(u8, &str)>)| {
            html! { <fieldset class="choice"><legend>{ title }</legend>{ for all.into_iter().map(point) }</fieldset> }
        };
        html! { <div class="box levels"><p class="hint">{ text!("dive.mark") }</p>{ for dive.levels().map(level) }</div> }
    }
}
