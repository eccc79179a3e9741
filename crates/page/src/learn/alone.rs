//! One figure of a lesson on a page of its own (`#/learn/quorums/figure/cut`), for a lecture or a frame.

use super::open::Open;
use super::state::{FIGURE, Learn, TITLE};
use super::words::line;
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
        let Some((index, written)) = lesson.figures().enumerate().find(|(_, written)| written.id == id)
        else {
            let figures = Vec::from_iter(open.figures.iter().map(|live| live.id.as_str())).join(", ");
            return html! {
                <main class="gallery learn">
                    <h1 id={TITLE} tabindex="-1">{ text!("learn.cannot") }</h1>
                    <p role="alert">{ text!("learn.no-figure", id, figures) }</p><p>{ back }</p>
                </main>
            };
        };
        let link = |(other, live): (usize, &super::open::FigureState)| {
            html! {
                <a class="button" href={address(&open.name, &live.id)} aria-current={(other == index).then_some("page")}>
                    { text!("learn.figure-number", number = (other + 1)) }
                </a>
            }
        };
        let title = text!("learn.figure-of", number = (index + 1), lesson = lesson.heading());
        html! {
            <main class="lesson figure-alone" lang={lesson.language.clone().unwrap_or("en".to_string())} key={id}>
                <div class="alone-head" lang={faultline_texts::language()}>
                    <h1 id={TITLE} tabindex="-1">{ text!("learn.figure-number", number = (index + 1)) }{ " · " }{ back }</h1>
                    <nav aria-label={text!("learn.figures")}>{ for open.figures.iter().enumerate().map(link) }</nav>
                    { presenter::button() }
                </div>
                <div class={presenter::PRESENTABLE} data-alone="">
                    { presenter::exit_button() }
                    <LiveFigure figure={open.figures[index].figure.clone()}>
                        <p class="assumes">{ line(&written.assumes, &self.send) }</p>
                    </LiveFigure>
                </div>
                { presenter::embed_code(&title) }
            </main>
        }
    }
}
