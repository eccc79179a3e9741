//! Renders the teacher's page: the drop area and the grading progress.

use super::inbox::{Inbox, InboxFile};
use super::state::{Message, Teach};
use crate::icon::icon;
use crate::opening::all_of;
use faultline_texts::text;
use web_sys::HtmlInputElement;
use yew::prelude::*;

impl Teach {
    pub fn draw(&self, inbox: &Inbox) -> Html {
        html! {
            <main class="gallery learn teach">
                <div class="gallery-head">
                    <p class="where"><a href="#/learn">{ text!("learn.all") }</a></p>
                    <h1>{ text!("teach.title") }</h1>
                    <p>{ text!("teach.about") }</p>
                    <p><a class="button" href="#/plan/new">{ icon("add") }{ text!("plan.make") }</a></p>
                </div>
                { self.intake(inbox) }
                { self.status(inbox) }
                { self.left_out(inbox) }
                if let Some(book) = &self.book { { self.grades(book) } }
                { self.lessons(inbox) }
                { self.looked_at() }
            </main>
        }
    }

    fn intake(&self, inbox: &Inbox) -> Html {
        let onchange = self.send.reform(|event: Event| {
            let input: HtmlInputElement = event.target_unchecked_into();
            let files = all_of(input.files());
            // Clear the input, so that the same file can be chosen again after an edit.
            input.set_value("");
            Message::Chosen(files)
        });
        html! {
            <div class={classes!("intake", inbox.files.is_empty().then_some("vacant"))}>
                <p><b>{ text!("teach.drop") }</b>{ " " }{ text!("teach.drop-about") }</p>
                <div class="in-a-row">
                    <label class="button">
                        <input class="hidden" type="file" webkitdirectory=true onchange={onchange.clone()} />
                        { icon("gallery") }{ text!("teach.choose-folder") }
                    </label>
                    <label class="button">
                        <input class="hidden" type="file" multiple=true {onchange} />
                        { icon("file") }{ text!("teach.choose-files") }
                    </label>
                    if !inbox.files.is_empty() {
                        <button onclick={self.send.reform(|_| Message::Clear)}>{ icon("close") }{ text!("teach.clear") }</button>
                    }
                </div>
            </div>
        }
    }

    fn status(&self, inbox: &Inbox) -> Html {
        let (done, files) = (inbox.graded(), inbox.hand_ins().count());
        let status = match &self.book {
            Some(book) => {
                let graded = book.sheets.iter().filter(|sheet| sheet.is_graded()).count();
                text!("teach.graded", graded, files, students = book.students.len())
            }
            None if self.is_reading => text!("teach.reading").to_string(),
            None if files > 0 => text!("teach.grading").to_string(),
            None => String::new(),
        };
        let lacking =
            self.book.iter().flat_map(|book| &book.sheets).filter(|sheet| sheet.lacks_lesson).count();
        html! {
            <div class="standing">
                <p role="status">{ status }</p>
                if done < files {
                    <p class="progress">
                        <progress max={files.to_string()} value={done.to_string()} aria-label={text!("teach.grading")}></progress>
                        { text!("teach.of", some = done, all = files) }
                    </p>
                }
                if lacking > 0 { <p class="refusal">{ text!("teach.lacks-lesson", files = lacking) }</p> }
                if let Some(why) = &self.refusal { <p class="refusal" role="alert">{ why.clone() }</p> }
                if !inbox.failed.is_empty() {
                    <p class="refusal in-a-row" role="alert">
                        { text!("teach.failed") }
                        <button onclick={self.send.reform(|_| Message::Retry)}>{ text!("page.try-again") }</button>
                    </p>
                }
            </div>
        }
    }

    /// Renders the list of unused files, which may include a student's only submission.
    fn left_out(&self, inbox: &Inbox) -> Html {
        let unused =
            inbox.files.iter().filter(|(path, _)| !self.is_reading && !self.materials.used.contains(*path));
        let reasons = unused.filter_map(|(file, given)| match given {
            InboxFile::Other(why) => Some(why.clone()),
            InboxFile::Image(_) => Some(text!("teach.unused-image", file)),
            InboxFile::Scenario(_) => Some(text!("teach.unused-scenario", file)),
            _ => None,
        });
        let reasons: Vec<Html> = reasons.map(|why| html! { <li>{ why }</li> }).collect();
        html! {
            if !reasons.is_empty() {
                <details class="left-out" open={reasons.len() <= 5}>
                    <summary>{ text!("teach.left-out", files = reasons.len()) }</summary>
                    <ul>{ for reasons }</ul>
                </details>
            }
        }
    }
}
