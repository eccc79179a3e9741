//! The lessons on the teacher's page: the teacher's own, with their check results, and the site's.

use super::inbox::Inbox;
use super::state::{Message, Teach};
use crate::icon::icon;
use faultline_learn::grades::catalog::Source;
use faultline_learn::plan::Plan;
use faultline_learn::review::Review;
use faultline_learn::scorm;
use faultline_texts::text;
use web_sys::HtmlSelectElement;
use yew::prelude::*;

/// The numbers of sample student seeds that a teacher can choose to check a lesson with.
const STUDENTS: [u64; 4] = [0, 5, 20, 80];

impl Teach {
    /// Renders a lesson's Open and SCORM package buttons. `shown_as` is the lesson's name in this tab.
    fn actions(&self, shown_as: &str, name: &str, file: &str) -> Html {
        let (name, file) = (name.to_string(), file.to_string());
        let pack = self.send.reform(move |_| Message::Pack { name: name.clone(), file: file.clone() });
        let disabled = self.packing.as_ref().is_some_and(|packing| packing.outcome.is_none());
        html! {
            <>
                <a class="button" href={format!("#/learn/{shown_as}")}>{ icon("learn") }{ text!("teach.open") }</a>
                <button onclick={pack} {disabled}>{ icon("save") }{ text!("teach.pack") }</button>
            </>
        }
    }

    /// Renders the status of a lesson's SCORM package, if it was the last one requested.
    fn packed(&self, name: &str, file: &str) -> Html {
        let packing = self.packing.as_ref().filter(|packing| packing.name == name && packing.file == file);
        let (class, status) = match packing.map(|packing| &packing.outcome) {
            None => return Html::default(),
            Some(None) => ("hint", text!("teach.packing").to_string()),
            Some(Some(Ok(()))) => ("hint", text!("teach.packed-as", file = scorm::file_name(name))),
            Some(Some(Err(why))) => ("refusal", text!("teach.not-packed", why)),
        };
        html! { <p {class} role="alert">{ status }</p> }
    }

    pub fn lessons(&self, inbox: &Inbox) -> Html {
        let given = self
            .materials
            .lessons
            .iter()
            .filter(|lesson| lesson.is_given && inbox.files.contains_key(&lesson.file));
        let given: Vec<Html> = given.map(|lesson| self.given(lesson, inbox)).collect();
        let onchange = self.send.reform(|event: Event| {
            Message::Students(event.target_unchecked_into::<HtmlSelectElement>().value().parse().unwrap_or(0))
        });
        let option = |students: u64| {
            html! { <option value={students.to_string()} selected={students == inbox.students}>{ text!("teach.students", students) }</option> }
        };
        let listed = self.materials.listed.iter().map(|entry| html! {
            <li key={entry.name().to_string()} >
                <div class="in-a-row"><h3>{ entry.heading().to_string() }</h3>{ self.actions(entry.name(), entry.name(), "") }</div>
                { self.packed(entry.name(), "") }
            </li>
        });
        html! {
            <>
                if !self.materials.plans.is_empty() {
                    <section>
                        <h2>{ text!("teach.own-plans") }</h2>
                        <ul class="reviews">{ for self.materials.plans.iter().map(|plan| self.given_plan(plan, inbox)) }</ul>
                    </section>
                }
                if self.materials.labs.iter().chain(&self.materials.levels).any(|lab| lab.is_given) {
                    <section>
                        <h2>{ text!("teach.own-labs") }</h2>
                        <ul class="reviews">{ for self.materials.labs.iter().chain(&self.materials.levels).filter(|lab| lab.is_given).map(|lab| self.given_lab(lab)) }</ul>
                    </section>
                }
                if !given.is_empty() {
                    <section>
                        <h2>{ text!("teach.own-lessons") }</h2>
                        <label class="in-a-row">{ text!("teach.seeds") }<select {onchange}>{ for STUDENTS.map(option) }</select></label>
                        { self.pass_mark_field() }
                        <ul class="reviews">{ for given }</ul>
                    </section>
                }
                if !self.materials.listed.is_empty() {
                    <section><h2>{ text!("teach.site-lessons") }</h2>{ self.pass_mark_field() }<ul class="listed">{ for listed }</ul></section>
                }
            </>
        }
    }

    /// Renders the pass mark dropdown, which applies to every SCORM package.
    fn pass_mark_field(&self) -> Html {
        let pass_mark = self.send.reform(|event: Event| {
            Message::PassMark(event.target_unchecked_into::<HtmlSelectElement>().value().parse().ok())
        });
        let mark = |mark: u8| {
            html! { <option value={mark.to_string()} selected={self.pass_mark == Some(mark)}>{ format!("{mark} %") }</option> }
        };
        html! {
            <label class="in-a-row">
                { text!("teach.pass-mark") }
                <select onchange={pass_mark}>
                    <option value="" selected={self.pass_mark.is_none()}>{ text!("teach.pass-mark-none") }</option>
                    { for (5..=100).step_by(5).map(mark) }
                </select>
            </label>
        }
    }

    fn given_plan(&self, plan: &Source, inbox: &Inbox) -> Html {
        let path = plan.file.clone();
        let remove = self.send.reform(move |_| Message::Remove(path.clone()));
        let files = inbox.sheets.values().filter(|sheet| sheet.graded_by == plan.file).count();
        html! {
            <li key={plan.file.clone()}>
                <div class="in-a-row">
                    <h3>{ plan.file.clone() }</h3>
                    if let Ok(link) = Plan::parse(&plan.text).and_then(|plan| plan.to_link()) {
                        <a class="button" href={format!("#/plan/{link}/edit")}>{ icon("learn") }{ text!("teach.open") }</a>
                    }
                    <button onclick={remove}>{ icon("close") }{ text!("teach.remove") }</button>
                </div>
                <p class="hint">{ text!("teach.grades-files", files) }</p>
            </li>
        }
    }

    fn given_lab(&self, lab: &Source) -> Html {
        let path = lab.file.clone();
        let remove = self.send.reform(move |_| Message::Remove(path.clone()));
        html! {
            <li key={lab.file.clone()} class="in-a-row">
                <h3>{ lab.file.clone() }</h3><button onclick={remove}>{ icon("close") }{ text!("teach.remove") }</button>
            </li>
        }
    }

    fn given(&self, lesson: &Source, inbox: &Inbox) -> Html {
        let path = lesson.file.clone();
        let remove = self.send.reform(move |_| Message::Remove(path.clone()));
        let files = inbox.sheets.values().filter(|sheet| sheet.graded_by == lesson.file).count();
        html! {
            <li key={lesson.file.clone()}>
                <div class="in-a-row">
                    <h3>{ lesson.file.clone() }</h3>
                    if let Some(name) = self.materials.shown_as.get(&lesson.file) { { self.actions(name, &lesson.name, &lesson.file) } }
                    <button onclick={remove}>{ icon("close") }{ text!("teach.remove") }</button>
                </div>
                { self.packed(&lesson.name, &lesson.file) }
                if files > 0 { <p class="hint">{ text!("teach.grades-files", files) }</p> }
                <div role="status">{ match inbox.reviews.get(&lesson.file) {
                    None => html! { <p>{ text!("teach.checking") }</p> },
                    Some(Err(why)) => html! { <p class="refusal">{ why.clone() }</p> },
                    Some(Ok(review)) => self.review(&lesson.file, review),
                } }</div>
            </li>
        }
    }

    fn review(&self, path: &str, Review { remarks, mended, entry, .. }: &Review) -> Html {
        if let ([], Some(entry)) = (remarks.as_slice(), entry) {
            return html! {
                <>
                    <p class="verdict right">{ icon("ok") }<b>{ text!("teach.holds") }</b></p>
                    <p class="hint">{ text!("teach.entry") }</p>
                    <code>{ entry.to_string() }</code>
                </>
            };
        }
        let verdict = if remarks.iter().any(|remark| remark.is_unusable) {
            text!("teach.unusable").to_string()
        } else {
            text!("teach.does-not-hold", places = remarks.len())
        };
        let path = path.to_string();
        let save = self.send.reform(move |_| Message::SaveMended(path.clone()));
        let numbers = remarks.iter().filter(|remark| remark.is_mended).count();
        html! {
            <>
                <p class="verdict">{ icon("warning") }<b>{ verdict }</b></p>
                { crate::language::english_note() }
                <ul class="mistakes" lang="en">{ for remarks.iter().map(|remark| html! { <li>{ remark.to_string() }</li> }) }</ul>
                if mended.is_some() {
                    <p class="in-a-row">
                        <button class="primary" onclick={save}>{ icon("save") }{ text!("teach.save-mended") }</button>
                        { text!("teach.mended", numbers, is_all = numbers == remarks.len()) }
                    </p>
                }
            </>
        }
    }
}
