//! The candidate's tables and statements for the store that they have drawn.

use super::numbers::running;
use super::room::{Act, Room};
use super::talk::says;
use super::verdict::points;
use faultline_interview::attempt::{Attempt, ModelEdit};
use faultline_interview::data_model::{
    ModelAnswer, ModelRequest, ModelReview, ModelTask, STATEMENTS_CHARS_MAX, TABLES_CHARS_MAX, stores_in,
};
use faultline_interview::verdict::Skill;
use faultline_texts::text;
use web_sys::HtmlTextAreaElement;
use yew::prelude::*;

/// What the page shows of a data model. It is computed after an edit, and not for every second of the clock.
pub struct ModelView {
    pub review: ModelReview,
    /// The rating, once it may be shown and its run has ended.
    pub skill: Option<Skill>,
    facts: Vec<String>,
    requests: Vec<(ModelRequest, String)>,
}

impl ModelView {
    pub fn new(task: &ModelTask, review: ModelReview) -> ModelView {
        let requests =
            task.described_requests().into_iter().map(|(request, columns)| (request.clone(), columns));
        ModelView { review, skill: None, facts: task.described_facts(), requests: requests.collect() }
    }
}

impl Room {
    pub fn tables(&self, attempt: &Attempt) -> Html {
        let (Some(task), Some(answer), Some(model)) =
            (&self.question.data_model, attempt.data_model(), &self.judging.model)
        else {
            return Html::default();
        };
        let field = |label: String, text: &str, most: usize, edit: Box<dyn Fn(String) -> ModelEdit>| {
            let oninput = self.act.reform(move |event: InputEvent| {
                Act::Model(edit(event.target_unchecked_into::<HtmlTextAreaElement>().value()))
            });
            let rows = (text.lines().count() + 1).clamp(2, 28).to_string();
            html! {
                <textarea class="sql" spellcheck="false" autocapitalize="off" aria-label={label} {rows} maxlength={most.to_string()}
                    value={text.to_string()} {oninput} readonly={attempt.is_handed_in} />
            }
        };
        let request = |(index, (request, columns)): (usize, &(ModelRequest, String))| {
            let (name, planned) = (request.name.clone(), model.review.requests.get(index));
            let statements = answer.statements.get(&name).map_or("", String::as_str);
            let refusal =
                planned.and_then(|own| own.refusal.clone()).filter(|_| !statements.trim().is_empty());
            // A mock interview says only whether a statement runs.
            let plan =
                planned.and_then(|own| own.plan.as_ref()).filter(|_| !attempt.is_mock && refusal.is_none());
            html! {
                <div key={name.clone()} class="model-request">
                    <p><b>{ name.clone() }</b>{ " " }<small>{ text!("model.frequency", is_frequent = request.frequent) }</small></p>
                    <p>{ request.ask.clone() }{ " " }<span class="hint">{ columns.clone() }</span></p>
                    { field(text!("tables.statements", name), statements, STATEMENTS_CHARS_MAX, Box::new(move |text| ModelEdit::Statements(name.clone(), text))) }
                    if let Some(why) = refusal { <p class="refusal" role="status">{ why }</p> }
                    if let Some(plan) = plan { <p class="hint" role="status">{ format!("{}, {}", plan.reach, plan.rows) }</p> }
                </div>
            }
        };
        let list = |lines: Vec<String>| html! { <ul class="practise">{ for lines.into_iter().map(|line| html! { <li>{ line }</li> }) }</ul> };
        let syntax = [
            text!("model.syntax.sql"),
            text!("model.syntax.ring"),
            text!("model.syntax.copies"),
            text!("model.syntax.statements"),
            text!("model.syntax.guards"),
        ];
        html! {
            <>
                { says(text!("model.ask")) }
                <section class="box data-model" aria-label={text!("model.title")}>
                    { list(model.facts.clone()) }
                    <details><summary>{ text!("model.must") }</summary>{ list(task.requirements().to_vec()) }</details>
                    <details><summary>{ text!("tables.syntax") }</summary>{ list(syntax.map(String::from).to_vec()) }</details>
                    <div class="model-fields">
                        <div>
                            { self.store_choice(attempt, answer) }
                            { field(text!("tables.title").into(), &answer.tables, TABLES_CHARS_MAX, Box::new(ModelEdit::Tables)) }
                            if let Some(why) = &model.review.refusal { <p class="refusal" role="status">{ why.clone() }</p> }
                        </div>
                        <div>{ for model.requests.iter().enumerate().map(request) }</div>
                    </div>
                    if let Some(skill) = &model.skill { <div role="status"><p>{ skill.said.clone() }</p>{ points(&skill.points) }</div> }
                    else if attempt.is_handed_in { { running() } }
                </section>
            </>
        }
    }

    /// Renders the name of the store that gets the tables, or a choice if the drawing has several.
    fn store_choice(&self, attempt: &Attempt, answer: &ModelAnswer) -> Html {
        let stores = stores_in(&attempt.first_drawing());
        if let [(_, title)] = &stores[..] {
            return html! { <p><b>{ text!("tables.of", part = title) }</b></p> };
        }
        let chosen = stores.iter().position(|(key, _)| Some(key) == answer.store.as_ref()).unwrap_or(0);
        let option = |(index, (key, title)): (usize, (String, String))| {
            let onchange = self.act.reform(move |_| Act::Model(ModelEdit::Store(key.clone())));
            html! { <label class="check"><input type="radio" name="model-store" checked={index == chosen} {onchange} />{ title }</label> }
        };
        html! {
            <fieldset class="choice" disabled={attempt.is_handed_in}>
                <legend>{ text!("model.which-store") }</legend>{ for stores.into_iter().enumerate().map(option) }
            </fieldset>
        }
    }

    /// Renders the candidate's tables and statements beside those of the model answer.
    pub fn tables_beside_model(&self, attempt: &Attempt) -> Html {
        let Some((task, own)) = self.question.data_model.as_ref().zip(attempt.data_model()) else {
            return Html::default();
        };
        let strong = task.samples.first().map(|sample| sample.answer(task)).unwrap_or_default();
        let side = |title: &'static str, answer: &ModelAnswer| html! { <div><dt>{ title }</dt><dd><pre class="sql">{ answer.as_sql() }</pre></dd></div> };
        html! { <dl class="side-by-side">{ side(text!("room.you-said"), own) }{ side(text!("room.strong"), &strong) }</dl> }
    }
}
