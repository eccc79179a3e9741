//! The conversation with the interviewer, and the notes taken from it.

use super::room::{Act, Room};
use crate::typed_text::{self, KeepTyped};
use faultline_interview::attempt::{Attempt, Exchange, REASON_CHARS_MAX};
use faultline_interview::brief::Brief;
use faultline_interview::question::Requirement;
use faultline_interview::topic_matcher::TYPED_CHARS_MAX;
use faultline_texts::text;
use web_sys::{HtmlInputElement, HtmlTextAreaElement};
use yew::prelude::*;

/// The name of the field for the candidate's questions.
const QUESTION: &str = "question";

/// Renders one of the interviewer's lines as a speech bubble.
pub fn says(words: impl Into<AttrValue>) -> Html {
    html! { <p class="bubble" lang="en"><span class="hidden" lang={faultline_texts::language()}>{ text!("interview.interviewer") }</span>{ words.into() }</p> }
}

/// Renders what the candidate has answered as a speech bubble.
pub fn candidate_says(words: &str) -> Html {
    let words = if words.is_empty() { text!("room.no-reason") } else { words };
    html! { <p class="bubble own"><span class="hidden">{ text!("room.you") }</span>{ words.to_string() }</p> }
}

impl Room {
    /// Renders a field for an answer in the candidate's own words. `key` is unique within the interview.
    pub fn answer_form(
        &self,
        key: &str,
        button: &'static str,
        give: impl Fn(String) -> Act + 'static,
    ) -> Html {
        let (field, act) = (self.field.clone(), self.act.clone());
        let name = key.to_string();
        let onclick = move |_| {
            typed_text::forget(&name);
            act.emit(give(field.cast::<HtmlTextAreaElement>().map(|field| field.value()).unwrap_or_default()))
        };
        html! {
            <div key={key} class="box">
                <KeepTyped name={key.to_string()}>
                    <textarea ref={self.field.clone()} rows="3" maxlength={REASON_CHARS_MAX.to_string()} aria-label={text!("instead.answer")} />
                </KeepTyped>
                <div><button {onclick}>{ button }</button></div>
            </div>
        }
    }

    /// Renders the `last` most recent exchanges and the field for the next question.
    pub fn talk(&self, attempt: &Attempt, last: usize) -> Html {
        let (field, act) = (self.field.clone(), self.act.clone());
        let onsubmit = move |event: SubmitEvent| {
            event.prevent_default();
            if let Some(field) = field.cast::<HtmlInputElement>() {
                act.emit(Act::Ask(field.value()));
                field.set_value("");
                typed_text::forget(QUESTION);
            }
        };
        html! {
            <>
                { self.exchanges(attempt, last) }
                <form class="asking" {onsubmit}>
                    <KeepTyped name={QUESTION}>
                        <input ref={self.field.clone()} type="text" autocomplete="off" maxlength={TYPED_CHARS_MAX.to_string()}
                            aria-label={text!("room.your-question")} placeholder={text!("room.type-here")} />
                    </KeepTyped>
                    <button type="submit">{ text!("room.ask") }</button>
                </form>
            </>
        }
    }

    pub fn exchanges(&self, attempt: &Attempt, last: usize) -> Html {
        let brief = Brief::new(&self.question, None);
        let exchange = |one: &Exchange| {
            let topics = one.topics.iter().filter_map(|name| self.hearing.topic(name));
            let whys = topics.filter(|topic| !attempt.is_mock && !topic.why.is_empty());
            html! {
                <>
                    { candidate_says(&one.typed) }
                    { says(one.answer(&self.hearing, &brief)) }
                    if one.is_useless(&self.hearing) { <p class="hint">{ text!("room.shrug") }</p> }
                    { for whys.map(|topic| html! { <p class="hint">{ topic.why.clone() }</p> }) }
                </>
            }
        };
        html! { <div class="exchanges" role="log">{ for attempt.exchanges[attempt.exchanges.len().saturating_sub(last)..].iter().map(exchange) }</div> }
    }

    /// Renders the suggested questions, which are available on request in practice mode.
    pub fn help(&self, attempt: &Attempt) -> Html {
        let open = self.question.useful_topics().filter(|topic| !attempt.has_asked(&topic.name));
        html! {
            if attempt.had_help {
                <div class="chips">{ for open.map(|topic| self.button(topic.ask.clone(), "", Act::Ask(topic.ask.clone()))) }</div>
            } else if !attempt.is_mock {
                <div>{ self.button(text!("room.help"), "more", Act::Help) }</div>
            }
        }
    }

    /// Renders the requirements that the interviewer has revealed.
    pub fn notes(&self, attempt: &Attempt) -> Html {
        let told = attempt.told(&self.question).requirements;
        let note = |one: &Requirement| {
            let bound = one.bound().map(|bound| bound.written(one.unit));
            let value = bound.or_else(|| one.value.map(|value| one.unit.written(value)));
            html! {
                <li>
                    <span>{ one.label.clone() }</span>
                    if let Some(value) = value { <b>{ value }</b> }
                    if let Some(attack) = &one.survives { <small>{ attack.promise.describe() }{ ". " }{ attack.faults.describe() }</small> }
                </li>
            }
        };
        let notes: Vec<Html> =
            told.iter().filter(|one| attempt.knows(&self.question, &one.name)).map(note).collect();
        html! { if notes.is_empty() { <p class="hint">{ text!("room.no-notes") }</p> } else { <ul class="told-notes">{ for notes }</ul> } }
    }
}
