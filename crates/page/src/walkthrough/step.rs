//! One step of a walkthrough: its text beside its run, or beside its tables if it has no run.

use super::results::{four_answers, measures, table};
use super::{Act, PRINT, Reader, address};
use crate::figure::LiveFigure;
use crate::learn::{line, part};
use crate::markup::render;
use faultline_learn::figure::{Control, Figure, Part};
use faultline_learn::lesson::{Lesson, LiveFigure as Written};
use faultline_learn::outline;
use faultline_learn::text::{Text, words};
use faultline_learn::walkthrough::Step;
use faultline_scenario::Scenario;
use faultline_session::link::ShareLink;
use faultline_texts::text;
use std::rc::Rc;
use yew::prelude::*;

/// A walkthrough at one of its steps.
pub struct StepView<'a> {
    pub reader: &'a Reader,
    pub name: &'a str,
    pub lesson: &'a Lesson,
    pub steps: &'a [Step<'a>],
    pub place: usize,
}

impl StepView<'_> {
    pub fn view(&self) -> Html {
        let step = &self.steps[self.place];
        let chosen = step.figures.iter().find(|live| Some(&live.id) == self.reader.chosen.as_ref());
        let shown = chosen.or(step.figures.last()).copied();
        let (reasoning, aside) = outline::step_columns(step);
        let is_text_only = shown.is_none() && aside.is_empty();
        html! {
            <main class={classes!("walk", is_text_only.then_some("text-only"))}>
                <div class="walk-head">
                    { self.progress() }
                    { crate::language::english_note() }
                    <h1 tabindex="-1" ref={self.reader.heading.clone()} lang={self.language()}>{ line(step.title, &self.reader.explain) }</h1>
                    if let Some(asks) = step.asks {
                        <blockquote class="walk-asks" lang={self.language()}><span class="hidden">{ text!("interview.interviewer") }</span>{ self.text(asks) }</blockquote>
                    }
                </div>
                <article class="lesson walk-text" key={self.place} lang={self.language()} tabindex="0">
                    { self.text(reasoning) }
                    if let Some(says) = step.says { <div class="walk-says"><b>{ text!("walk.say") }</b>{ self.text(says) }</div> }
                </article>
                if let Some(shown) = shown { { self.run(step, shown) } }
                else if !is_text_only { <div class="lesson walk-stage walk-aside" lang={self.language()} tabindex="0">{ self.text(aside) }</div> }
                { self.nav_links(shown) }
            </main>
        }
    }

    fn language(&self) -> String {
        self.lesson.language.clone().unwrap_or_else(|| "en".to_string())
    }

    fn text<'t>(&self, parts: impl IntoIterator<Item = &'t Text>) -> Html {
        parts.into_iter().map(|text| part(text, &self.reader.explain)).collect()
    }

    /// Renders the reader's position in the walkthrough, with a link to every step.
    fn progress(&self) -> Html {
        let stop = |(place, step): (usize, &Step)| {
            let (title, is_here) = (words(step.title), place == self.place);
            html! { <a href={address(self.name, &step.id)} class={classes!((place <= self.place).then_some("done"))} aria-current={is_here.then_some("step")} aria-label={title.clone()} {title} /> }
        };
        html! {
            <>
                { render(outline::step_breadcrumbs(self.lesson, self.place, self.steps.len(), "#/walkthrough")) }
                <nav class="walk-steps" aria-label={text!("interview.steps")}>{ for self.steps.iter().enumerate().map(stop) }</nav>
            </>
        }
    }

    fn run(&self, step: &Step, shown: &Written) -> Html {
        let earlier = self.baseline(step, shown);
        let mut controls = vec![Control::Play, Control::End];
        controls.extend(
            scenario_of(&shown.figure).is_some_and(|run| !run.faults.is_empty()).then_some(Control::Time),
        );
        // The measures are in the table, for the whole run.
        let figure = Figure {
            plays: true,
            show: vec![Part::Picture],
            controls,
            measures: Vec::new(),
            caption: String::new(),
            ..shown.figure.clone()
        };
        html! {
            <section class="walk-stage" aria-label={shown.figure.caption.clone()}>
                <p class="walk-caption">
                    <b lang={self.language()}>{ shown.figure.caption.clone() }</b>{ " " }
                    { earlier.map_or_else(|| text!("walk.whole-run").to_string(), |earlier| text!("walk.compared", run = earlier.figure.caption)) }
                </p>
                if let Some(results) = &shown.results { { four_answers(results, earlier.and_then(|live| live.results.as_ref())) } }
                <LiveFigure key={shown.id.clone()} figure={Rc::new(figure)} />
                if step.figures.len() > 1 { { table(&step.figures, shown, &self.reader.act.reform(Act::Choose)) } } else { { measures(shown) } }
                <p class="walk-assumes" lang={self.language()}>{ line(&shown.assumes, &self.reader.explain) }{ " " }<span lang={faultline_texts::language()}>{ text!("walk.latency") }</span></p>
            </section>
        }
    }

    /// Returns the run to compare with: the step's first run, or else the previous step's last run if it has
    /// the same design or the same traffic and faults. The summary step is not compared with earlier steps.
    fn baseline<'s>(&'s self, step: &Step<'s>, shown: &Written) -> Option<&'s Written> {
        if let Some(first) = step.figures.first().filter(|first| first.id != shown.id) {
            return Some(first);
        }
        let earlier = self.steps[..self.place].iter().rev().find_map(|step| step.figures.last())?;
        let (before, now) = scenario_of(&earlier.figure).zip(scenario_of(&shown.figure))?;
        let is_comparable = before.clusters == now.clusters
            || (&before.workload, &before.faults) == (&now.workload, &now.faults);
        (is_comparable && self.place + 1 < self.steps.len()).then_some(earlier)
    }

    fn nav_links(&self, shown: Option<&Written>) -> Html {
        let back = self.place.checked_sub(1).map(|place| &self.steps[place]);
        html! {
            <nav class="walk-ways" aria-label={text!("walk.ways")}>
                if let Some(back) = back { <a class="button" href={address(self.name, &back.id)}>{ text!("walk.back") }</a> }
                if let Some(next) = self.steps.get(self.place + 1) {
                    <a class="button primary" href={address(self.name, &next.id)} title={words(next.title)}>{ text!("walk.next") }</a>
                } else {
                    <a class="button primary" href={format!("#/interview/{}", self.name)}>{ text!("walk.interview") }</a>
                    <a class="button" href={address(self.name, PRINT)}>{ text!("walk.print") }</a>
                }
                if let Some(link) = shown.and_then(|shown| link_to(&shown.figure)) { <a class="button change" href={format!("#{link}")}>{ text!("walk.change") }</a> }
            </nav>
        }
    }
}

/// Returns a figure's scenario, or `None` if it is invalid, which the figure itself reports.
fn scenario_of(figure: &Figure) -> Option<Scenario> {
    figure.applied_to(&figure.base(|_| Err(String::new())).ok()?).ok()
}

/// Returns the link that opens a figure's run in the design editor.
fn link_to(figure: &Figure) -> Option<String> {
    let scenario = Scenario { title: figure.caption.clone(), ..scenario_of(figure)? };
    let seed = figure.seed.unwrap_or(scenario.seed);
    ShareLink { scenario, seed, commands: Vec::new(), trace_hash: None, at: None }.encode().ok()
}
