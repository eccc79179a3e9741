//! The chosen request in one design: its statements, its way to the shards, and its cures.

use super::{Act, Tables, TablesDialog};
use crate::name_field::{NameField, name_field};
use crate::view::{View, draw};
use faultline_board::tables::model::{Answer, DesignModel};
use faultline_board::tables::way::Stop;
use faultline_texts::text;
use std::rc::Rc;
use yew::prelude::*;

impl Tables {
    pub(super) fn chosen_request(&self, props: &TablesDialog) -> Html {
        let model = &self.models[self.store.cluster].1;
        let Some(request) = self.chosen.as_ref().and_then(|name| model.request(name)) else {
            return Html::default();
        };
        let name = &request.name;
        let field = |id: &str, label: &'static str, text: String, act: fn(String) -> Act| {
            let field =
                NameField { class: "", label: label.to_string(), hint: "", text, done: self.act.reform(act) };
            html! { <label>{ label }{ name_field(format!("request-{id}"), field) }</label> }
        };
        let share = self.scenario["workload"]["requests"][name]["share"].as_f64().unwrap_or(1.0).to_string();
        let error = if let Answer::Refused(error) = &request.answer { Some(error) } else { None };
        let error = error.map(|error| {
            if request.text().contains('\n') && request.texts.len() == 1 {
                error.to_string()
            } else {
                error.message.clone()
            }
        });
        let title = if self.models.len() > 1 {
            text!("tables.request-in", name, design = model.name)
        } else {
            name.clone()
        };
        let models = || self.models.iter().map(|(_, model)| model);
        let differs =
            |other: &Rc<DesignModel>| other.request(name).is_some_and(|own| own.text() != request.text());
        let can_share =
            props.owns_requests && models().any(differs) && models().all(|own| own.can_plan(&request.texts));
        html! {
            <section class={classes!("tables-request", props.hues.get(self.store.cluster).map(|hue| format!("k{hue}")))} aria-label={title.clone()}>
                <div class="tables-line">
                    <h3>{ title }</h3>
                    if props.owns_requests {
                        { field("name", text!("tables.form.name"), name.clone(), Act::RenameRequest) }
                        { field("share", text!("tables.share"), share, Act::SetShare) }
                        <button aria-label={text!("tables.remove", name)} onclick={self.act.reform(|_| Act::RemoveRequest)}>{ text!("board.remove") }</button>
                    }
                </div>
                if crate::campaign::offered::is_level() {
                    <pre class="tables-given" lang="en">{ request.text() }</pre>
                } else if self.shown_store().is_some() {
                    { self.sql_field(("tables-statements", text!("tables.statements", name)), request.text(), error.is_some(), Act::TypeStatements) }
                }
                if let Some(error) = error { <p class="tables-notice refused" role="alert">{ error }</p> }
                if can_share {
                    <div class="tables-line">
                        <span class="hint">{ text!("tables.differs") }</span>
                        <button onclick={self.act.reform(|_| Act::ShareStatements)}>{ text!("tables.use-everywhere") }</button>
                    </div>
                }
                if matches!(request.answer, Answer::Plain(_)) { <p class="hint">{ text!("tables.plain-about") }</p> }
                { draw(PlanView { model: model.clone(), request: name.clone(), act: self.act.clone() }) }
            </section>
        }
    }
}

/// A request's way, its explanation and its cures. They are computed only when the plan changes.
struct PlanView {
    model: Rc<DesignModel>,
    request: String,
    act: Callback<Act>,
}

impl PartialEq for PlanView {
    fn eq(&self, other: &PlanView) -> bool {
        Rc::ptr_eq(&self.model, &other.model) && self.request == other.request
    }
}

impl View for PlanView {
    fn view(&self) -> Html {
        let model = &self.model;
        let Some(request) = model.request(&self.request) else { return Html::default() };
        let (stops, cures) = (model.way(request), super::cures(model, request));
        let cure = |(index, title): (usize, String)| html! { <button onclick={self.act.reform(move |_| Act::Cure(index))}>{ title }</button> };
        html! {
            <>
                if !cures.is_empty() {
                    <div class="tables-line tables-cures">
                        <span>{ if super::is_compared(model) { text!("tables.compare-with") } else if model.is_valid() { text!("tables.try") } else { text!("tables.cure") } }</span>
                        { for cures.into_iter().map(|cure| cure.title).enumerate().map(cure) }
                    </div>
                }
                if !stops.is_empty() { { way(&self.request, &stops) }<p>{ model.sentences(request).join(" ") }</p> }
            </>
        }
    }
}

/// Draws a request with a line to each shard that it asks.
fn way(request: &str, stops: &[Stop]) -> Html {
    let line = |(place, stop): (usize, &Stop)| {
        let (middle, y) = (stops.len() as f32 / 2.0, place as f32 + 0.5);
        html! { if !stop.visits.is_empty() { <path d={format!("M0 {middle}C0.6 {middle} 0.4 {y} 1 {y}")} /> } }
    };
    let stop = |stop: &Stop| {
        let visit = |(step, words): &(usize, String)| html! { <span><i>{ step }</i>{ words.clone() }</span> };
        html! {
            <li class={(!stop.visits.is_empty()).then_some("asked")}>
                <b>{ stop.title.clone() }</b>
                { for stop.visits.iter().map(visit) }
                if stop.visits.is_empty() { <span>{ text!("tables.way.not-asked") }</span> }
            </li>
        }
    };
    html! {
        <div class="tables-way" role="group" aria-label={text!("tables.way", name = request)}>
            <p><b>{ request }</b><span>{ text!("tables.way.sample") }</span></p>
            <div><svg viewBox={format!("0 0 1 {}", stops.len())} preserveAspectRatio="none" aria-hidden="true">{ for stops.iter().enumerate().map(line) }</svg></div>
            <ul>{ for stops.iter().map(stop) }</ul>
        </div>
    }
}
