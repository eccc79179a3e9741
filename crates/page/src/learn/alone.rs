//! One figure of a lesson on a page of its own (`#/learn/quorums/figure/cut`), for a lecture or a frame.

use super::open::Open;
use super::program::Shown;
use super::state::{FIGURE, Learn, TITLE};
use super::words::{line, program};
use crate::figure::LiveFigure;
use crate::presenter;
use faultline_texts::text;
use yew::prelude::*;

pub fn address(lesson: &str, figure: &str) -> String {
    format!("#/learn/{lesson}{FIGURE}{figure}")
}

impl Learn {
    /// Renders one lesson figure on its own page, in its original state. It needs no prediction and records
    /// no progress.
    pub fn figure_alone(&self, open: &Open, id: &str) -> Html {
        let lesson = &open.lesson;
        let back = html! { <a href={format!("#/learn/{}", open.name)}>{ lesson.heading().to_string() }</a> };
        let programs = Vec::from_iter(open.lesson.programs());
        let ids = Vec::from_iter(
            open.figures
                .iter()
                .map(|live| live.id.as_str())
                .chain(programs.iter().map(|one| one.id.as_str())),
        );
        let Some(index) = ids.iter().position(|other| *other == id) else {
            let figures = ids.join(", ");
            return html! {
                <main class="gallery learn">
                    <h1 id={TITLE} tabindex="-1">{ text!("learn.cannot") }</h1>
                    <p role="alert">{ text!("learn.no-figure", id, figures) }</p><p>{ back }</p>
                </main>
            };
        };
        // The lesson's text and its worksheet number only the simulated figures, so programs have numbers of their own.
        let name = |index: usize| match index.checked_sub(open.figures.len()) {
            Some(index) => text!("program.number", number = (index + 1)),
            None => text!("learn.figure-number", number = (index + 1)),
        };
        let link = |(other, id): (usize, &&str)| {
            html! {
                <a class="button" href={address(&open.name, id)} aria-current={(other == index).then_some("page")}>
                    { name(other) }
                </a>
            }
        };
        let title = if index < open.figures.len() {
            text!("learn.figure-of", number = (index + 1), lesson = lesson.heading())
        } else {
            format!("{} · {}", name(index), lesson.heading())
        };
        html! {
            <main class="lesson figure-alone" lang={lesson.language.clone().unwrap_or("en".to_string())} key={id}>
                <div class="alone-head" lang={faultline_texts::language()}>
                    <h1 id={TITLE} tabindex="-1">{ name(index) }{ " · " }{ back }</h1>
                    <nav aria-label={text!("learn.figures")}>{ for ids.iter().enumerate().map(link) }</nav>
                    { presenter::button() }
                </div>
                <div class={presenter::PRESENTABLE} data-alone="">
                    { presenter::exit_button() }
                    if let Some(written) = lesson.figures().nth(index) {
                        <LiveFigure figure={open.figures[index].figure.clone()}>
                            <p class="assumes">{ line(&written.assumes, &self.send) }</p>
                        </LiveFigure>
                    } else {
                        { program(programs[index - open.figures.len()].clone(), Shown::Steps(None)) }
                    }
                </div>
                { presenter::embed_code(&title) }
            </main>
        }
    }
}
