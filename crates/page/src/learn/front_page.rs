//! The front page of *Learn*: the chapters with their lessons, the reader's progress, and the next lesson.

use super::progress::{Progress, last_lesson};
use super::state::{Entry, Learn, Message, TITLE, chapters};
use crate::exercise;
use crate::icon::icon;
use crate::progress_file::ProgressFile;
use faultline_learn::plan::duration;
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
            html! {
                <section class="chapter">
                    <h2><span>{ index + 1 }</span>{ title.to_string() }</h2>
                    <ol class="stops">{ for lessons.iter().map(|entry| stop(entry, self.plan.is_none() && next == Some(entry))) }</ol>
                    { crate::lab::links(self.labs.iter().filter(|lab| lessons.iter().any(|entry| entry.name() == lab.after))) }
                </section>
            }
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
                        <a class="button primary" href={format!("#/learn/{}", next.name())}>
                            { if is_begun || last_lesson().is_some() { text!("learn.go_on", lesson = next.heading()) } else { text!("learn.begin").to_string() } }
                        </a>
                    } else if !entries.is_empty() { <p>{ text!("learn.all_done") }</p> }
                    <a class="button" href="#/plan">{ text!("plan.choose") }</a>
                }
                { exercise::repeats_due() }
                <ul class="ways-out">
                    <li><a href="#/exercise">{ text!("exercises.title") }</a></li>
                    <li><a href="#/challenges">{ text!("learn.challenges") }</a></li>
                    <li><a href="#/isolation">{ text!("anomalies.title") }</a></li>
                    <li><a href="#/learn/for-teachers">{ text!("teach.link") }</a></li>
                    <li><a href="#/learn/glossary">{ text!("learn.glossary") }</a></li>
                </ul>
                if has_progress { { self.kept() } }
                <ProgressFile is_begun={has_progress} />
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

fn stop(entry: &Entry, is_next: bool) -> Html {
    let progress = Progress::of(entry.name());
    let state = match (progress.is_done(), progress.is_begun()) {
        (true, _) => text!("learn.done").to_string(),
        (false, true) => text!("learn.parts", done = progress.done(), parts = progress.parts),
        (false, false) => text!("learn.minutes", minutes = entry.minutes),
    };
    let class = classes!("stop", progress.is_done().then_some("done"), is_next.then_some("next"));
    html! {
        <li key={entry.name().to_string()} {class}>
            <span class="mark" aria-hidden="true">if progress.is_done() { { icon("ok") } }</span>
            <h3><a href={format!("#/learn/{}", entry.name())}>{ entry.heading().to_string() }</a></h3>
            <p>{ if entry.topic.is_empty() { entry.about.clone() } else { entry.title.clone() } }</p>
            <span class="state">{ state }</span>
        </li>
    }
}
