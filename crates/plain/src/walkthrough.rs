//! The page of a walkthrough. It has all steps. While the program loads, the style sheet shows one at a time, as the live page does.

use crate::figure::Still;
use crate::markup;
use crate::page::{Content, Page};
use crate::prose::Prose;
use crate::site::Site;
use faultline_learn::lesson::LiveFigure;
use faultline_learn::outline;
use faultline_learn::walkthrough::{Step, steps};
use faultline_texts::text;
use faultline_words::answers::{dollars, milliseconds, percent};
use maud::{Html, html};

/// The size of a step's picture on a laptop, in CSS pixels.
const SIZE: (f32, f32) = (780.0, 340.0);

pub fn render(site: &Site, page: &Page, all: &[Page], name: &str) -> Result<Content, String> {
    let (lesson, prose) = (site.lesson("walkthroughs", name)?, Prose { page, all });
    let steps = steps(&lesson);
    let still = |step: &Step| step.figures.last().map(|live| Still::of(site, &live.figure)).transpose();
    let stills = steps.iter().map(still).collect::<Result<Vec<Option<Still>>, String>>()?;
    let section = |index: usize, step: &Step| {
        let shown = step.figures.last().zip(stills[index].as_ref());
        let (reasoning, aside) = outline::step_columns(step);
        html! {
            section.walk.text-only[shown.is_none() && aside.is_empty()] id=(step.id) {
                div.walk-head {
                    (markup::render(outline::step_breadcrumbs(&lesson, index, steps.len(), &page.live("#/walkthrough"))))
                    div.walk-steps.with-scripts { @for other in 0..steps.len() { a.done[other <= index] {} } }
                    h2 { (prose.line(step.title)) }
                    @if let Some(asks) = step.asks { blockquote.walk-asks { (prose.blocks(asks)) } }
                }
                div.lesson.walk-text tabindex="0" {
                    (prose.blocks(reasoning))
                    @if let Some(says) = step.says { div.walk-says { b { (text!("walk.say")) } (prose.blocks(says)) } }
                }
                @if let Some((live, still)) = shown {
                    div.walk-stage {
                        p.walk-caption { b { (live.figure.caption) } }
                        figure.live { (still.designs(SIZE, true)) }
                        (results(&step.figures))
                        p.walk-assumes { (prose.line(&live.assumes)) }
                    }
                } @else if !aside.is_empty() {
                    div.lesson.walk-stage.walk-aside tabindex="0" { (prose.blocks(aside)) }
                }
                div.walk-ways.with-scripts {
                    @if let Some(back) = index.checked_sub(1) { a.button href={ "#" (steps[back].id) } { (text!("walk.back")) } }
                    @if let Some(next) = steps.get(index + 1) { a.button.primary href={ "#" (next.id) } { (text!("walk.next")) } }
                }
            }
        }
    };
    let main = html! {
        main.steps {
            div.steps-head { h1 { (lesson.title) } p { (lesson.about) } }
            @for (index, step) in steps.iter().enumerate() { (section(index, step)) }
        }
    };
    let still = stills.iter().flatten().next_back().cloned();
    Ok(Content {
        title: lesson.title.clone(),
        description: lesson.about.clone(),
        language: lesson.language.clone(),
        main,
        still,
    })
}

/// Renders the stated results of a step's runs.
fn results(figures: &[&LiveFigure]) -> Html {
    let heads = [
        text!("plain.run"),
        text!("walk.answered"),
        text!("walk.right"),
        text!("walk.p99"),
        text!("cluster.month"),
    ];
    html! {
        div.scroll.walk-runs tabindex="0" {
            table {
                thead { tr { @for head in heads { th scope="col" { (head) } } } }
                tbody {
                    @for (live, results) in figures.iter().filter_map(|live| Some((live, live.results.as_ref()?))) {
                        tr {
                            th scope="row" { (live.figure.caption) }
                            td { (results.answered.map_or("–".to_string(), percent)) }
                            td { (results.right.value) }
                            td { (milliseconds(results.p99_ms.unwrap_or(f64::NAN))) }
                            td { (dollars(results.usd_per_month)) }
                        }
                    }
                }
            }
        }
    }
}
