//! The verdict page. Each skill is one line, which expands to show its evidence.

use super::room::{Act, Room};
use super::talk::says;
use crate::clipboard::ToCopy;
use crate::download::download;
use crate::icon::icon;
use crate::route;
use faultline_interview::attempt::Attempt;
use faultline_interview::brief::Brief;
use faultline_interview::comparison::Comparison;
use faultline_interview::defence::own_assessment;
use faultline_interview::export::markdown;
use faultline_interview::grade::{Grade, Point};
use faultline_interview::question::Decision;
use faultline_interview::verdict::{Assessment, Skill};
use faultline_texts::text;
use wasm_bindgen::JsCast;
use yew::prelude::*;

pub fn mark(grade: Grade) -> &'static str {
    match grade {
        Grade::Right => "ok",
        Grade::Defensible | Grade::Undecided => "warning",
        Grade::Wrong => "bad",
    }
}

/// Renders graded feedback items, each with a link to the run that demonstrates it.
pub fn points(all: &[Point]) -> Html {
    let point = |point: &Point| {
        html! {
            <li data-grade={mark(point.grade)}>
                { icon(mark(point.grade)) }
                <div>
                    <p><span class="grade">{ point.grade.word() }{ ": " }</span><b>{ point.title.clone() }</b></p>
                    <p>
                        { point.said.clone() }
                        if let Some(address) = &point.address { { " " }<a href={address.clone()}>{ text!("room.open-run") }</a> }
                        if let Some(address) = &point.walkthrough { { " · " }<a href={address.clone()} target="_blank">{ text!("room.open-step") }</a> }
                    </p>
                </div>
            </li>
        }
    };
    html! { <ul class="judgements">{ for all.iter().map(point) }</ul> }
}

fn skill(skill: &Skill, more: Html) -> Html {
    let line = html! {
        <><b>{ skill.title }</b><span class="grade" data-grade={skill.grade.map(mark)}>{ skill.grade.map_or("–", Grade::strength) }</span><span>{ skill.said.clone() }</span></>
    };
    html! {
        if skill.points.is_empty() { <div class="skill"><p>{ line }</p></div> }
        else { <details class="skill"><summary>{ line }</summary>{ more }{ points(&skill.points) }</details> }
    }
}

impl Room {
    pub fn verdict(&self, attempt: &Attempt, verdict: &Assessment, comparison: &Comparison) -> Html {
        let question = &*self.question;
        let twist = attempt.twist(question).map(|twist| {
            let prompt = says(Brief::new(question, Some(twist)).say(&twist.says));
            html! { <>{ prompt }<p><b>{ text!("room.strong") }{ ": " }</b>{ twist.strong.clone() }</p></> }
        });
        let model = self.model_skill();
        let skills = verdict.skills_with(model).into_iter().map(|one| {
            if Some(one) == model {
                skill(one, self.tables_beside_model(attempt))
            } else {
                skill(one, twist.clone().filter(|_| *one == verdict.reacting).unwrap_or_default())
            }
        });
        let practise = verdict
            .practise
            .iter()
            .map(|(what, address)| html! { <li><a href={address.clone()}>{ what.clone() }</a></li> });
        let compared = |decision: &&Decision| {
            self.compared(
                attempt,
                decision,
                verdict.decisions.iter().find(|(name, _)| *name == decision.name).map(|(_, point)| point),
            )
        };
        html! {
            <>
                <section class="box decisive"><h2>{ text!("room.decisive") }</h2><p>{ verdict.decisive.clone() }</p></section>
                <div>{ for skills }{ skill(&own_assessment(question, attempt), Html::default()) }</div>
                <h2>{ text!("room.practise") }</h2>
                <ul class="practise">{ for practise }</ul>
                { self.export_buttons(attempt, verdict) }
                { self.beside_model(attempt, comparison) }
                if !self.judging.compared.is_empty() { <h2>{ text!("instead.title") }</h2>{ self.alternatives(attempt) } }
                { self.deep_dives(attempt) }
                <h2>{ text!("room.reasons") }</h2>
                { for attempt.decisions(question).iter().map(compared) }
                <details><summary>{ text!("room.talk") }</summary>{ self.exchanges(attempt, usize::MAX) }</details>
            </>
        }
    }

    fn model_skill(&self) -> Option<&Skill> {
        self.judging.model.as_ref()?.skill.as_ref()
    }

    fn export_buttons(&self, attempt: &Attempt, verdict: &Assessment) -> Html {
        let site = route::address().split('#').next().unwrap_or_default().to_string();
        let link = attempt.address().map(|address| format!("{site}{address}"));
        let (question, attempt, verdict) = (self.question.clone(), attempt.clone(), verdict.clone());
        let model = self.model_skill().cloned();
        let save = move |_| {
            // The browser shows its own error if the download fails.
            let _ = download(
                &format!("{}.md", question.name),
                &markdown(&question, &attempt, &verdict, model.as_ref(), &site),
            );
        };
        html! {
            <div class="form-foot">
                if self.is_shared { <a class="button" href={format!("#/interview/{}", self.question.name)}>{ text!("room.own") }</a> }
                else { { self.button(text!("room.again"), "primary", Act::Anew(true)) } }
                <button onclick={save}>{ icon("save") }{ text!("room.save") }</button>
                <button onclick={|_| print().unwrap_or_default()}>{ text!("interview.print") }</button>
                if let Ok(link) = link { <details><summary>{ text!("room.link") }</summary><ToCopy label={text!("copy.link")} text={link} /></details> }
            </div>
        }
    }

    /// Renders the candidate's reasoning beside a strong answer, with a self-assessment checklist.
    pub fn compared(&self, attempt: &Attempt, decision: &Decision, judged: Option<&Point>) -> Html {
        let own = attempt.reason(&decision.name);
        let tick = |(number, words): (u8, &String)| {
            let (name, checked) = (decision.name.clone(), attempt.has_ticked(&decision.name, number));
            let onchange = self.act.reform(move |_| Act::Tick(name.clone(), number));
            html! { <label class="check"><input type="checkbox" {checked} {onchange} disabled={self.is_shared || own.is_none()} />{ words.clone() }</label> }
        };
        html! {
            <section class="box">
                <p><b>{ decision.ask.clone() }</b></p>
                <dl class="side-by-side">
                    <div><dt>{ text!("room.you-said") }</dt><dd>{ own.unwrap_or(text!("room.no-reason")).to_string() }</dd></div>
                    <div><dt>{ text!("room.strong") }</dt><dd>{ decision.strong.clone() }</dd></div>
                </dl>
                <fieldset><legend>{ text!("room.tick") }</legend>{ for (0..).zip(&decision.points).map(tick) }</fieldset>
                if let Some(point) = judged { <p class="hint">{ text!("room.as-drawn") }</p>{ points(std::slice::from_ref(point)) } }
            </section>
        }
    }
}

/// Prints the verdict with all its evidence.
fn print() -> Option<()> {
    let window = web_sys::window()?;
    let skills = window.document()?.query_selector_all("details.skill").ok()?;
    for place in 0..skills.length() {
        skills.item(place)?.unchecked_into::<web_sys::Element>().set_attribute("open", "").ok()?;
    }
    window.print().ok()
}
