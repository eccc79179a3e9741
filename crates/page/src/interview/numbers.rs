//! The interviewer's question for the durations with which a design would meet its requirements.

use super::room::{Act, Room};
use super::talk::says;
use super::verdict::points;
use crate::number_field::NumberField;
use faultline_interview::attempt::Attempt;
use faultline_interview::durations::Number;
use faultline_interview::phase::Phase;
use faultline_quantity::Unit;
use faultline_quantity::typed::Field;
use faultline_texts::text;
use yew::prelude::*;

impl Room {
    pub fn numbers(&self, attempt: &Attempt) -> Html {
        let Some(review) = &self.judging.numbers else {
            return html! { if self.judging.awaits_numbers { { running() } } };
        };
        let (named, is_running) =
            (attempt.named(attempt.phase == Phase::Verdict), self.judging.awaits_numbers);
        let is_open = !named.is_closed && (is_running || review.has_open_numbers());
        let field = |number: &Number| {
            let (id, setting) = (format!("duration-{}", number.setting), number.setting.clone());
            let value = self
                .typed
                .get(&setting)
                .cloned()
                .unwrap_or_else(|| named.durations.get(&setting).copied().into());
            html! {
                <div key={id.clone()} class="estimate">
                    <label for={id.clone()}>{ text!("room.duration", label = number.label, time = number.drawn()) }</label>
                    <NumberField {id} {value} unit={Unit::Ms.of_field()} field={Field::of(Unit::Ms, &number.label)} is_answer=true is_live=true
                        disabled={is_running} on_typed={self.act.reform(move |typed| Act::Type(setting.clone(), typed))} />
                </div>
            }
        };
        html! {
            <div class="follow-up numbers">
                { says(review.ask()) }
                if is_open || !review.tried.is_empty() {
                    <div class="box">
                        if is_open { { for review.asked().into_iter().map(field) } }
                        if let Some(why) = self.refusal.as_ref().filter(|_| is_open) { <p class="refusal" role="alert">{ why.clone() }</p> }
                        if is_running { { running() } } else {
                            <div role="status">{ points(&review.tried) }</div>
                            if is_open {
                                <div class="form-foot">
                                    { self.button(text!("room.name"), "primary", Act::Name) }
                                    { self.button(text!("room.name-none"), "", Act::CloseNumbers) }
                                </div>
                            } else if !named.is_closed {
                                <div>{ self.button(text!("room.name-done"), "primary", Act::CloseNumbers) }</div>
                            }
                        }
                    </div>
                }
            </div>
        }
    }
}

/// Renders the notice that the candidate waits for a run.
pub fn running() -> Html {
    html! { <p class="progress" role="status"><progress aria-label={text!("room.thinks")} />{ text!("room.thinks") }</p> }
}
