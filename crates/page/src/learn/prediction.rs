//! A prediction: a question that must be answered before its figure runs, and then the result.

use super::open::Open;
use super::progress::{Answered, PredictionGrade};
use super::state::Message;
use super::words::{line, measured};
use crate::icon::icon;
use crate::language::decimal_mark;
use crate::number_field::NumberField;
use faultline_learn::prediction::{Ask, Choice, Predicted, Prediction};
use faultline_learn::text::words;
use faultline_quantity::typed::{Field, Typed};
use faultline_texts::text;
use web_sys::{Event, SubmitEvent};
use yew::prelude::*;

pub fn prediction(open: &Open, asked: &Prediction, send: &Callback<Message>) -> Html {
    let id = asked.id.clone();
    let answered = open.progress.predictions.get(&id);
    let onsubmit = {
        let id = id.clone();
        send.reform(move |event: SubmitEvent| {
            event.prevent_default();
            Message::Predict(id.clone())
        })
    };
    let controls = match &asked.ask {
        Ask::Choice(choices) => {
            let choice = |(place, choice): (usize, &Choice)| {
                self::choice(open, asked, answered, place as u32 + 1, choice, send)
            };
            html! { <div class="guesses">{ for choices.iter().enumerate().map(choice) }</div> }
        }
        Ask::Number { unit, .. } => number(open, asked, answered, unit, send),
    };
    html! {
        <form class="expectation" {onsubmit}>
            <p class="kind">{ icon("predict") }{ text!("learn.predict") }</p>
            <fieldset disabled={answered.is_some()}>
                <legend>{ line(&asked.question, send) }</legend>
                { controls }
            </fieldset>
            if let Some(answered) = answered {
                <div class="outcome" id={format!("{id}-outcome")} tabindex="-1" role="status">
                    { outcome(open, asked, answered, send) }
                </div>
            } else {
                <button type="submit" class="primary" disabled={open.draft(asked).is_none()}>{ text!("learn.predict_now") }</button>
            }
        </form>
    }
}

fn choice(
    open: &Open,
    asked: &Prediction,
    answered: Option<&Answered>,
    place: u32,
    choice: &Choice,
    send: &Callback<Message>,
) -> Html {
    let value = Predicted::Choice(place);
    let is_chosen =
        answered.map(|answered| &answered.predicted).or(open.drafts.get(&asked.id)) == Some(&value);
    let judged = answered.and_then(|answered| answered.graded);
    let is_true = judged.is_some_and(|judged| judged.truth == Some(Predicted::Choice(place)));
    let sign = match (is_true, judged.is_some() && is_chosen) {
        (true, _) => html! { <>{ icon("ok") }<span class="hidden">{ text!("learn.was_so") }</span></> },
        (false, true) => {
            html! { <>{ icon("close") }<span class="hidden">{ text!("learn.was_not_so") }</span></> }
        }
        _ => Html::default(),
    };
    let onchange = {
        let prediction = asked.id.clone();
        send.reform(move |_: Event| Message::Draft { prediction: prediction.clone(), predicted: Some(value) })
    };
    let class = classes!(
        "guess",
        is_chosen.then_some("chosen"),
        is_true.then_some("true"),
        (judged.is_some() && is_chosen && !is_true).then_some("untrue"),
    );
    html! {
        <label {class}>
            <input type="radio" name={asked.id.clone()} value={place.to_string()} checked={is_chosen} {onchange} />
            <span>{ line(&choice.text, send) }</span>
            { sign }
        </label>
    }
}

fn number(
    open: &Open,
    asked: &Prediction,
    answered: Option<&Answered>,
    unit: &str,
    send: &Callback<Message>,
) -> Html {
    let value = match answered.map(|answered| &answered.predicted).or(open.drafts.get(&asked.id)) {
        Some(Predicted::Number(number)) => Typed::Number(*number),
        _ => Typed::Nothing,
    };
    let prediction = asked.id.clone();
    let on_typed = send.reform(move |typed: Typed| Message::Draft {
        prediction: prediction.clone(),
        predicted: typed.number().map(Predicted::Number),
    });
    // If the lesson's number notation is not English, the browser's locale is a poor guide, so ask about
    // either separator.
    let field = Field::called(unit).for_reader(decimal_mark());
    let field = if asked.notation == Default::default() { field } else { field.whole(false) };
    html! {
        <div class="guess number">
            <NumberField id={format!("{}-number", asked.id)} label={text!("learn.your_number")} {field} {value} {on_typed}
                unit={unit.to_string()} is_answer=true is_live=true />
        </div>
    }
}

fn outcome(open: &Open, asked: &Prediction, answered: &Answered, send: &Callback<Message>) -> Html {
    let written = in_words(asked, answered.predicted);
    let Some(PredictionGrade { is_right, truth }) = answered.graded else {
        let with_traffic = open.live(&asked.figure).filter(|live| live.figure.script.is_none());
        let run = with_traffic.and_then(|live| live.run.as_ref());
        let waits = if let Some(attempt) = open.progress.attempts.shown(&asked.figure) {
            let has_switches = !attempt.changes.is_empty();
            text!("learn.steps_were_changed", said = written, has_switches)
        } else if run.is_some_and(|run| !run.is_untouched || run.is_past_end) {
            text!("learn.run_was_changed", said = written)
        } else {
            text!("learn.it_runs", said = written)
        };
        return html! { <p>{ waits }</p> };
    };
    let answer = if is_right { &asked.right } else { &asked.wrong };
    let numbers = match truth {
        // Do not repeat a correct answer.
        Some(truth) if truth == answered.predicted => text!("learn.said_so", said = written),
        Some(truth) => {
            text!("learn.said_and_was", said = written, truth = in_words(asked, truth))
        }
        None => text!("learn.said_and_none", said = written),
    };
    html! {
        <>
            <p class={if is_right { "verdict right" } else { "verdict" }}>
                { icon(if is_right { "ok" } else { "close" }) }
                <b>{ if is_right { text!("learn.right") } else { text!("learn.wrong") } }</b>
                <span>{ numbers }</span>
            </p>
            <p>{ line(answer, send) }</p>
        </>
    }
}

/// Formats a predicted choice or number for display.
pub fn in_words(asked: &Prediction, predicted: Predicted) -> String {
    match (&asked.ask, predicted) {
        (Ask::Choice(choices), Predicted::Choice(place)) => {
            let choice = choices.get((place as usize).wrapping_sub(1));
            format!("“{}”", choice.map_or(String::new(), |choice| words(&choice.text)))
        }
        (Ask::Number { unit, .. }, Predicted::Number(number)) => measured(number, unit, asked.notation),
        _ => String::new(),
    }
}
