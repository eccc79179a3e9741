//! Questions about the candidate's own choices, and the candidate's design beside others.

use super::judging::Compared;
use super::room::{Act, Room};
use super::talk::{candidate_says, says};
use super::verdict::mark;
use crate::design::Differences;
use crate::figure::Beside;
use crate::icon::icon;
use crate::later::later;
use faultline_interview::alternatives::conclusion;
use faultline_interview::attempt::Attempt;
use faultline_interview::brief::Brief;
use faultline_interview::comparison::{Comparison, SettingDifference};
use faultline_interview::exam::{Exam, Examined};
use faultline_interview::grade::Grade;
use faultline_interview::phase::Phase;
use faultline_scenario::Scenario;
use faultline_session::link::ShareLink;
use faultline_sweep::path::tree_of;
use faultline_texts::text;
use std::rc::Rc;
use yew::prelude::*;

impl Room {
    /// Renders the questions about alternative designs, up to the first unanswered question. The verdict
    /// shows all of them.
    pub fn alternatives(&self, attempt: &Attempt) -> Html {
        let all = &self.judging.compared;
        let is_open = |one: &Compared| {
            attempt.phase == Phase::Defend && !attempt.reasons.contains_key(&one.alternative.key)
        };
        let asked = all.iter().position(is_open).map_or(all.len(), |open| open + 1);
        let question = |one: &Compared| {
            let answer = match &one.exams {
                _ if is_open(one) => {
                    let key = one.alternative.key.clone();
                    self.answer_form(&one.alternative.key, text!("instead.give"), move |words| {
                        Act::Justify(key.clone(), words)
                    })
                }
                Some((own, other)) => comparison(own, other, &one.alternative.title),
                None if attempt.is_mock && attempt.phase == Phase::Defend => {
                    html! { <p class="hint">{ text!("room.noted") }</p> }
                }
                None => {
                    html! { <p class="progress" role="status"><progress aria-label={text!("instead.running")} />{ text!("instead.running") }</p> }
                }
            };
            html! {
                <div key={one.alternative.key.clone()} class="follow-up instead">
                    { says(one.alternative.ask.clone()) }
                    if let Some(words) = attempt.reason(&one.alternative.key) { { candidate_says(words) } }
                    { answer }
                </div>
            }
        };
        all.iter().take(asked).map(question).collect()
    }

    /// Renders the candidate's first design beside the model answer under the same traffic, with what
    /// differs.
    pub fn beside_model(&self, attempt: &Attempt, comparison: &Comparison) -> Html {
        let brief = Brief::new(&self.question, None);
        let drawn = attempt.drawn.as_ref().map(|_| attempt.with_named());
        let own = drawn.iter().map(|drawing| (text!("room.own-design"), drawing));
        let designs: Vec<(&'static str, Scenario)> = own
            .chain([(text!("room.model-answer"), &self.question.candidates.strong)])
            .filter_map(|(title, drawing)| {
                let mut named = drawing.clone();
                named.as_object_mut()?.insert("name".into(), title.into());
                Some((title, brief.board(&named).ok()?))
            })
            .collect();
        let run = |(title, scenario): &(&'static str, Scenario)| {
            let (seed, scenario) = (scenario.seed, scenario.clone());
            let link = ShareLink { seed, scenario, commands: Vec::new(), trace_hash: None, at: None };
            Some((*title, AttrValue::from(link.encode().ok()?)))
        };
        let runs = designs.iter().filter_map(run).collect();
        let trees = designs.iter().map(|(title, scenario)| (*title, Rc::new(tree_of(scenario))));
        let drawn = comparison.parts.iter().chain(&comparison.wires);
        let drawn = drawn.map(|row| [row.what.clone(), row.own.clone(), row.model.clone()]).collect();
        let setting = |row: &SettingDifference| {
            [&row.part, &row.model_part, &row.path, &row.requirement].map(String::clone)
        };
        let settings = comparison.settings.iter().map(setting).collect();
        html! {
            <>
                <h2>{ text!("room.beside-model") }</h2>
                { later!(learn, Beside { runs }) }
                if let Ok(scenarios) = Vec::from_iter(trees).try_into() { { later!(learn, Differences { scenarios, drawn, settings }) } }
                { self.to_walkthrough() }
            </>
        }
    }
}

/// Renders a table of how two designs meet each requirement.
fn comparison(own: &Exam, other: &Exam, title: &str) -> Html {
    if let Err(why) = &other.0 {
        return html! { <p class="box"><b>{ title }</b>{ why.clone() }</p> };
    }
    let cell = |one: Option<&Examined>| {
        let Some(Examined { point, found, .. }) = one else { return html! { <td /> } };
        let kept = text!("instead.kept", is_kept = point.grade == Grade::Right);
        let words = html! { <>{ icon(mark(point.grade)) }<span class="grade">{ kept }</span>if !found.is_empty() { { ": " }{ unbroken(found) } }</> };
        html! { <td data-grade={mark(point.grade)}>if let Some(address) = &point.address { <a href={address.clone()}>{ words }</a> } else { { words } }</td> }
    };
    let row = |one: &Examined| html! { <tr><th scope="row">{ one.point.title.clone() }</th>{ cell(Some(one)) }{ cell(other.find(&one.requirement.name)) }</tr> };
    html! {
        <div class="box">
            <div class="scroll" tabindex="0">
                <table>
                    <thead><tr><td /><th scope="col">{ text!("room.own-design") }</th><th scope="col">{ title }</th></tr></thead>
                    <tbody>{ for own.all().iter().map(row) }</tbody>
                </table>
            </div>
            <p>{ conclusion(own, other) }</p>
            <p class="hint">{ text!("instead.untuned") }</p>
        </div>
    }
}

/// Keeps a short figure on one line with its unit.
fn unbroken(found: &str) -> String {
    if found.split(' ').count() == 2 { found.replace(' ', "\u{a0}") } else { found.to_string() }
}
