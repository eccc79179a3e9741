//! The API and the data model: what the candidate writes before the board, and the choices that act on the run.

use super::room::{Act, Room};
use faultline_interview::attempt::Attempt;
use faultline_interview::phase::Phase;
use faultline_interview::question::{Choice, ChoiceOption};
use faultline_texts::text;
use yew::prelude::*;

impl Room {
    pub fn model(&self, attempt: &Attempt) -> Html {
        html! {
            <>
                { self.reasons(attempt) }
                if attempt.withholds_options(&self.question) {
                    <p class="hint">{ text!("room.options-follow") }</p>
                } else if !self.question.choices.is_empty() {
                    <div class="box">{ self.choices(attempt) }<p class="hint">{ text!("room.choices-act") }</p></div>
                }
                <details><summary>{ text!("room.ask-more") }</summary>{ self.talk(attempt, 1) }</details>
            </>
        }
    }

    pub fn choices(&self, attempt: &Attempt) -> Html {
        let disabled = attempt.phase == Phase::Model && attempt.is_handed_in;
        let choice = |choice: &Choice| {
            let option = |option: &ChoiceOption| {
                let checked = attempt.option(choice) == Some(&option.name);
                let act = Act::Decide(choice.name.clone(), option.name.clone());
                let onchange = self.act.reform(move |_| act.clone());
                html! { <label class="check"><input type="radio" name={format!("choice-{}", choice.name)} {checked} {onchange} />{ option.label.clone() }</label> }
            };
            html! { <fieldset class="choice" {disabled}><legend>{ choice.ask.clone() }</legend>{ for attempt.options_of(choice).into_iter().map(option) }</fieldset> }
        };
        self.question.choices.iter().map(choice).collect()
    }
}
