//! The front page of *Learn*: the chapters with their lessons, the reader's progress, and the next lesson.

use super::lesson::address_of;
use super::progress::{Progress, last_lesson};
use super::state::{Learn, Message, TITLE};
use crate::exercise;
use crate::icon::icon;
use crate::markup::render_around;
use crate::progress_file;
use faultline_learn::listing::{Entry, chapters};
use faultline_learn::outline;
use faultline_learn::plan::duration;
use faultline_markup::{Element, Node};
use faultline_texts::text;
use yew::prelude::*;

impl Learn {
    pub fn front_page(&self, entries: &[Entry]) -> Html {
        let walked: Vec<Progress> = entries.iter().map(|entry| Progress::of(entry.name())).collect();
        // Find the first unfinished lesson, starting at the last opened lesson and wrapping around.
        let last = last_lesson().and_then(|last| entries.iter().position(|entry| entry.name() == last));
        let next = (last.unwrap_or(0)..entries.len())
            .chain(0..entries.len())
            .find(|index| !walked[*index].is_done());
        let next = next.map(|index| &entries[index]);
        let chapter = |(index, (title, lessons)): (usize, (&str, Vec<&Entry>))| {
            let rows = lessons.iter().map(|entry| row(entry, self.plan.is_none() && next == Some(entry)));
            let labs = self.labs.iter().filter(|lab| lessons.iter().any(|entry| entry.name() == lab.after));
            render_around(
                outline::chapter(index, title, rows.collect()).child(Node::Slot(crate::lab::links(labs))),
            )
        };
        html! {
            <main class="gallery learn">
                <div class="gallery-head">
                    <h1 id={TITLE} tabindex="-1">{ text!("learn.title") }</h1>
                    <p>{ text!("learn.about") }</p>
                </div>
                <div class="way">
                    { self.walked(entries, &walked, next) }
                    <div class="chapters">{ for chapters(entries).into_iter().enumerate().map(chapter) }</div>
                </div>
                <section class="group"><h2>{ text!("learn.practise") }</h2>{ crate::practise::cards() }</section>
            </main>
        }
    }

    /// Renders the sidebar with the reader's progress, the next lesson and the storage controls.
    fn walked(&self, entries: &[Entry], walked: &[Progress], next: Option<&Entry>) -> Html {
        let done = walked.iter().filter(|progress| progress.is_done()).count();
        let is_begun = walked.iter().any(Progress::is_begun);
        let left = entries.iter().zip(walked).filter(|(_, progress)| !progress.is_done());
        let minutes: u32 = left.map(|(entry, _)| entry.minutes).sum();
        let (done_words, of) = (done.to_string(), entries.len().to_string());
        let has_progress = is_begun || self.plan.is_some() || exercise::is_begun();
        html! {
            <aside class="walked" aria-label={text!("learn.progress")}>
                if let Some(plan) = &self.plan {
                    <h2><a href={plan.address()}>{ plan.plan.title.clone() }</a></h2>
                    { plan.progress_view() }
                    <p><a href="#/plan">{ text!("plan.choose-another") }</a></p>
                } else {
                    <p class="so-many"><b>{ done_words }</b>{ text!("learn.done_of", lessons = of) }</p>
                    <progress max={of} value={done.to_string()} aria-label={text!("learn.progress")}></progress>
                    if let Some(next) = next {
                        <p>{ text!("learn.left", time = duration(minutes)) }</p>
                        <a class="button primary" href={address_of(next.name())}>
                            { if is_begun || last_lesson().is_some() { text!("learn.go_on", lesson = next.heading()) } else { text!("learn.begin").to_string() } }
                        </a>
                    } else if !entries.is_empty() { <p>{ text!("learn.all_done") }</p> }
                    <a class="button" href="#/plan">{ text!("plan.choose") }</a>
                }
                { exercise::repeats_due() }
                <ul class="ways-out">
                    <li><a href="#/exercise">{ text!("exercises.title") }</a></li>
                    <li><a href="#/campaign">{ text!("first.campaign") }</a></li>
                    <li><a href="#/isolation">{ text!("anomalies.title") }</a></li>
                    <li><a href="#/learn/for-teachers">{ text!("teach.link") }</a></li>
                    <li><a href="#/learn/glossary">{ text!("learn.glossary") }</a></li>
                </ul>
                if has_progress { { self.kept() } }
                { progress_file::controls() }
            </aside>
        }
    }

    fn kept(&self) -> Html {
        let asks = |asks: bool| self.send.reform(move |_: MouseEvent| Message::AskToForget(asks));
        html! {
            <div class="kept-here">
                <p>{ text!("learn.kept") }{ " " }<a href="kept.html">{ text!("learn.see_kept") }</a></p>
                if self.asks_to_forget {
                    <p role="alert">{ text!("learn.really") }</p>
                    <p class="form-foot">
                        <button onclick={self.send.reform(|_: MouseEvent| Message::ForgetAll)}>{ text!("learn.forget_now") }</button>
                        <button class="plain" onclick={asks(false)}>{ text!("learn.keep") }</button>
                    </p>
                } else { <button class="plain" onclick={asks(true)}>{ text!("learn.forget") }</button> }
            </div>
        }
    }
}

fn row(entry: &Entry, is_next: bool) -> Element<Html> {
    let progress = Progress::of(entry.name());
    let state = match (progress.is_done(), progress.is_begun()) {
        (true, _) => text!("learn.done").to_string(),
        (false, true) => text!("learn.parts", done = progress.done(), parts = progress.parts),
        (false, false) => duration(entry.minutes),
    };
    let mark = outline::mark().children(progress.is_done().then(|| Node::Slot(icon("ok"))));
    outline::lesson_row(entry, &address_of, mark, &state)
        .class_if(progress.is_done(), "done")
        .class_if(is_next, "next")
}
