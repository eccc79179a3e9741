//! Renders a step's clarifying questions, estimates and decisions.

use super::state::{Interview, Message};
use super::words::{paragraphs, rich};
use crate::icon::icon;
use crate::number_field::NumberField;
use faultline_guided::judge::is_near;
use faultline_guided::question::{Choice, Decision, Estimate, Inquiry, Part};
use faultline_guided::scorecard::working;
use faultline_guided::walk::Walk;
use faultline_quantity::typed::{Field, Typed};
use faultline_texts::text;
use yew::prelude::*;

impl Interview {
    pub fn part(&self, walk: &Walk, part: &Part) -> Html {
        match part {
            Part::Say(speech) => html! { <div class="said">{ paragraphs(speech) }</div> },
            Part::Requirements => requirements(walk),
            Part::Ask(inquiries) => {
                html! { <ul class="inquiries">{ for inquiries.iter().map(|inquiry| self.inquiry(walk, inquiry)) }</ul> }
            }
            Part::Estimate(lines) => {
                html! { <div class="sheet">{ for lines.iter().map(|line| self.estimate(walk, line)) }</div> }
            }
            Part::Decide(decision) => self.decision(walk, decision),
            Part::Run(experiment) => self.experiment(walk, experiment),
            Part::Compare(comparison) => self.comparison(walk, comparison),
            Part::Score(experiment) => {
                html! { <>{ self.experiment(walk, experiment) }{ self.scorecard(walk, experiment) }</> }
            }
        }
    }

    /// Renders a clarifying question, which is asked by expanding it. This listens for `toggle`: a click
    /// handler would run before the browser opens the element, and close it again.
    fn inquiry(&self, walk: &Walk, inquiry: &Inquiry) -> Html {
        let is_asked = walk.answers().asked.contains(&inquiry.name);
        let name = inquiry.name.clone();
        let ontoggle = self.send.reform(move |_: Event| Message::Ask(name.clone()));
        let (class, verdict) = if inquiry.fixes.is_empty() {
            ("idle", text!("interview.asked-idle"))
        } else {
            ("useful", text!("interview.asked-well"))
        };
        html! {
            <li key={inquiry.name.clone()} class={classes!(is_asked.then_some(class))}>
                <details open={is_asked} {ontoggle}>
                    <summary>{ rich(&inquiry.ask) }</summary>
                    <div class="answer">{ paragraphs(&inquiry.answer) }</div>
                    <p class="why"><b>{ verdict }</b>{ " " }{ rich(&inquiry.why) }</p>
                </details>
            </li>
        }
    }

    fn estimate(&self, walk: &Walk, line: &Estimate) -> Html {
        let given = walk.answers().estimated.get(&line.name).copied();
        let right = walk.right_estimate(line).ok().flatten();
        let checked = given.zip(right).map(|(given, right)| {
            let unit = line.unit;
            let (sign, words) = if is_near(given, right) {
                ("ok", text!("interview.estimate-right", right = unit.written(right)))
            } else {
                ("bad", text!("interview.estimate-wrong", right = unit.written(right)))
            };
            html! { <p class={classes!("judged", sign)}>{ icon(sign) }<span>{ words }{ " " }{ rich(&working(walk, &line.working)) }</span></p> }
        });
        html! {
            <div key={line.name.clone()} class="line">
                { self.number(&line.name, html! { <>{ line.label.clone() }</> }, Field::of(line.unit, &line.label), "", false) }
                <div role="status">{ for checked }</div>
            </div>
        }
    }

    /// Renders a labelled number field for the answer called `name`.
    pub fn number(&self, name: &str, label: Html, field: Field, unit: &str, disabled: bool) -> Html {
        let given = self.walk.as_ref().and_then(|walk| walk.answers().estimated.get(name).copied());
        // An id cannot contain spaces or slashes.
        let id = format!("number-{}", name.replace('/', "-"));
        let name = name.to_string();
        let on_typed = self.send.reform(move |typed: Typed| Message::Estimate(name.clone(), typed.number()));
        html! {
            <div class="number" key={id.clone()}>
                <label for={id.clone()}>{ label }</label>
                <NumberField {id} {field} value={Typed::from(given)} {on_typed} unit={unit.to_string()} is_answer=true {disabled} />
            </div>
        }
    }

    fn decision(&self, walk: &Walk, decision: &Decision) -> Html {
        let chosen = walk.choice(decision);
        let option = |option: &Choice| {
            let is_chosen = chosen.is_some_and(|chosen| chosen.name == option.name);
            let (name, value) = (decision.name.clone(), option.name.clone());
            let onchange = self.send.reform(move |_| Message::Choose(name.clone(), value.clone()));
            html! {
                <div key={option.name.clone()} class={classes!("option", is_chosen.then_some("chosen"))}>
                    <label><input type="radio" name={format!("decision-{}", decision.name)} checked={is_chosen} {onchange} /><span>{ rich(&option.label) }</span></label>
                    if is_chosen { <div class="remark">{ paragraphs(&option.remark) }</div> }
                </div>
            }
        };
        html! {
            <fieldset class="decision" key={decision.name.clone()}>
                <legend>{ rich(&decision.ask) }</legend>
                { for decision.options.iter().map(option) }
            </fieldset>
        }
    }
}

/// Renders a table of all requirements, marking those that the candidate did not ask about.
fn requirements(walk: &Walk) -> Html {
    let row = |one: &faultline_guided::question::Requirement| {
        let was_asked = walk.is_fixed(&one.name);
        let bound = match (&one.at_most, &one.at_least) {
            (Some(_), _) => text!("interview.at-most"),
            (_, Some(_)) => text!("interview.at-least"),
            _ => "",
        };
        html! {
            <tr>
                <th scope="row">{ one.label.clone() }</th>
                <td>{ format!("{bound} {}", one.unit.written(one.value)) }</td>
                <td class={if was_asked { "ok" } else { "late" }}>{ if was_asked { text!("interview.you-asked") } else { text!("interview.not-asked") } }</td>
            </tr>
        }
    };
    html! {
        <div class="scroll"><table class="requirements">
            <caption class="hidden">{ text!("interview.requirements") }</caption>
            <thead><tr><th scope="col">{ text!("interview.requirement") }</th><th scope="col">{ text!("interview.value") }</th><th scope="col">{ text!("interview.known") }</th></tr></thead>
            <tbody>{ for walk.question().requirements.iter().map(row) }</tbody>
        </table></div>
    }
}
