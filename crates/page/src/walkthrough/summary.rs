//! The last step of a walkthrough as one page to print.

use super::address;
use super::results::four_answers;
use crate::figure::LiveFigure;
use crate::learn::part;
use crate::paper::Paper;
use crate::view::View;
use faultline_learn::figure::{Figure, Part};
use faultline_learn::lesson::Lesson;
use faultline_learn::walkthrough::steps;
use faultline_texts::text;
use std::rc::Rc;
use yew::prelude::*;

/// The default simulated time at which the printed diagram is captured, in ms. The printed results still
/// cover the whole run.
const MOMENT_MS: f64 = 3_000.0;

#[derive(Clone, PartialEq, Properties)]
pub struct Summary {
    pub name: String,
    pub lesson: Rc<Lesson>,
}

impl View for Summary {
    fn view(&self) -> Html {
        html! { <Sheet ..self.clone() /> }
    }
}

#[component]
fn Sheet(Summary { name, lesson }: &Summary) -> Html {
    let is_drawn = use_state(|| false);
    let steps = steps(lesson);
    let Some(step) = steps.last() else { return Html::default() };
    let shown = step.figures.last();
    let waits = (shown.is_some() && !*is_drawn).then(|| text!("print.drawing", number = 1, figures = 1));
    let still = |figure: &Figure| {
        let until_ms = Some(figure.print_at_ms.unwrap_or(MOMENT_MS));
        Rc::new(Figure {
            until_ms,
            show: vec![Part::Picture],
            controls: Vec::new(),
            measures: Vec::new(),
            caption: String::new(),
            ..figure.clone()
        })
    };
    let text = step
        .asks
        .into_iter()
        .flatten()
        .chain(step.reasoning.iter().copied())
        .chain(step.says.into_iter().flatten());
    html! {
        <Paper toolbar={html! { <a href={address(name, &step.id)}>{ text!("walk.back") }</a> }} {waits}>
            <article class="walk-sheet" lang={lesson.language.clone().unwrap_or_else(|| "en".to_string())}>
                <h1>{ lesson.title.clone() }</h1>
                if let Some(shown) = shown {
                    if let Some(results) = &shown.results { { four_answers(results, None) } }
                    <LiveFigure figure={still(&shown.figure)} on_still={Callback::from(move |_| is_drawn.set(true))} />
                }
                <div class="lesson walk-text">{ for text.map(|text| part(text, &Callback::noop())) }</div>
            </article>
        </Paper>
    }
}
