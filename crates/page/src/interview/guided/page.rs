//! The layout of an interview step: progress, the agreed requirements, the interviewer's text and navigation.

use super::state::{Interview, Message};
use super::words::paragraphs;
use crate::clipboard::ToCopy;
use crate::route;
use faultline_guided::scorecard::{phases, planned_until};
use faultline_guided::walk::{Position, Walk};
use faultline_texts::text;
use yew::prelude::*;

impl Interview {
    pub fn page(&self) -> Html {
        match &self.walk {
            Some(walk) => self.step_page(walk),
            None => {
                html! { <main class="gallery interview-list">{ self.failure() }<a href="#/interview">{ text!("interview.all") }</a></main> }
            }
        }
    }

    fn failure(&self) -> Html {
        match &self.failure {
            Some(why) => html! { <p class="refusal" role="alert">{ why.clone() }</p> },
            None => html! {},
        }
    }

    fn step_page(&self, walk: &Walk) -> Html {
        let question = walk.question();
        let step = &question.steps[self.step];
        let parts = step.parts.iter().enumerate();
        let parts = parts.map(|(part, it)| (Position { step: self.step, part }, it));
        html! {
            <main class="interview">
                { self.steps(walk) }
                <article class="step" aria-labelledby="step-title" lang="en">
                    <p class="phase" lang={faultline_texts::language()}>{ text!("interview.phase", phase = step.phase, number = (self.step + 1), steps = question.steps.len()) }</p>
                    <h1 id="step-title" tabindex="-1" ref={self.heading.clone()}>{ step.title.clone() }</h1>
                    { crate::language::english_note() }
                    if !step.says.is_empty() {
                        <blockquote class="says"><span class="hidden">{ text!("interview.interviewer") }</span>{ paragraphs(&step.says) }</blockquote>
                    }
                    { self.failure() }
                    if !walk.has_step(self.step) { <p>{ text!("interview.nothing-here") }</p> }
                    { for parts.filter(|(place, part)| walk.has_part(*place, part)).map(|(_, part)| self.part(walk, part)) }
                    { self.nav_links(walk) }
                </article>
            </main>
        }
    }

    /// Renders the list of steps, the clock and the requirements agreed so far.
    fn steps(&self, walk: &Walk) -> Html {
        let question = walk.question();
        let step = |(number, step): (usize, &faultline_guided::question::Step)| {
            let is_new = number == 0 || question.steps[number - 1].phase != step.phase;
            let current = (number == self.step).then_some("step");
            html! {
                <>
                    if is_new { <li class="phase">{ step.phase.clone() }</li> }
                    <li><a href={self.address(walk, number)} aria-current={current}>
                        <span class="number">{ number + 1 }</span>{ step.title.clone() }
                    </a></li>
                </>
            }
        };
        let fixed = question.requirements.iter().filter(|one| walk.is_fixed(&one.name));
        let fixed = fixed.map(
            |one| html! { <div><dt>{ one.label.clone() }</dt><dd>{ one.unit.written(one.value) }</dd></div> },
        );
        let fixed: Vec<Html> = fixed.collect();
        html! {
            <nav class="steps" aria-label={text!("interview.steps")}>
                <p class="question-title"><a href="#/interview">{ text!("interview.all") }</a><b>{ question.title.clone() }</b></p>
                { self.clock(walk) }
                <ol>{ for question.steps.iter().enumerate().map(step) }</ol>
                if !fixed.is_empty() {
                    <section class="fixed"><h2>{ text!("interview.fixed") }</h2><dl>{ for fixed }</dl></section>
                }
            </nav>
        }
    }

    fn clock(&self, walk: &Walk) -> Html {
        let timed = walk.answers().timed;
        let onclick = self.send.reform(move |_| Message::SetTimed(!timed));
        if !timed {
            let minutes: u32 = walk.question().steps.iter().map(|step| step.minutes).sum();
            let label = text!("interview.begin-clock", minutes);
            return html! { <button class="clock-switch" {onclick}>{ label }</button> };
        }
        let spent: u32 = walk.answers().seconds.values().sum();
        let until = planned_until(walk, Position::begin(self.step)) * 60;
        let is_late = spent > until;
        let shown = |seconds: u32| format!("{}:{:02}", seconds / 60, seconds % 60);
        let words = if is_late { text!("interview.late") } else { text!("interview.until") };
        let planned: u32 = phases(walk).iter().map(|phase| phase.1).sum();
        html! {
            <div class={classes!("interview-clock", is_late.then_some("late"))}>
                <p><b role="timer">{ shown(spent) }</b>{ format!(" / {planned}:00") }</p>
                <p>{ format!("{words} {}", shown(until)) }</p>
                <button class="plain" {onclick}>{ text!("interview.end-clock") }</button>
            </div>
        }
    }

    fn address(&self, walk: &Walk, step: usize) -> String {
        format!("#/interview/{}/{}", walk.question().name, walk.question().steps[step].name)
    }

    /// Renders links to the previous step, the next step and the playground.
    fn nav_links(&self, walk: &Walk) -> Html {
        let steps = &walk.question().steps;
        let design = if self.has_design() { self.design() } else { None };
        html! {
            <footer class="way-on">
                if self.step > 0 {
                    <a class="button" href={self.address(walk, self.step - 1)}>{ text!("interview.back") }</a>
                }
                if let Some(next) = steps.get(self.step + 1) {
                    <a class="button primary" href={self.address(walk, self.step + 1)}>{ text!("interview.next", step = next.title) }</a>
                }
                if let Some(design) = design {
                    <a class="button" href={design}>{ text!("interview.open-design") }</a>
                }
                <button onclick={self.send.reform(|_| Message::CopyLink)}>{ text!("interview.copy") }</button>
                <p class="hint" role="status">{ match self.copied {
                    Some(true) => text!("interview.copied"),
                    _ => "",
                } }</p>
                if self.copied == Some(false) {
                    <ToCopy label={text!("copy.link")} text={route::address()} />
                }
            </footer>
        }
    }
}
