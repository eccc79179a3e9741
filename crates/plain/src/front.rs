//! The front page: the steps of the first minute, which `static/plain.js` shows until the program has loaded, and the
//! recording that the live page then plays.

use crate::figure::Still;
use crate::markup;
use crate::page::Content;
use crate::site::Site;
use faultline_first_minute::{FILE, FirstMinute, Recording};
use faultline_learn::figure::Figure;
use faultline_row_view::answer;
use faultline_row_view::cards::{self, Choice};
use faultline_texts::text;
use maud::{Html, html};

/// Runs the first minute in the current language.
pub fn record(site: &Site) -> Result<(FirstMinute, Recording), String> {
    let text = site.text(FILE)?;
    let named = |why: String| format!("{FILE}: {why}");
    let minute = FirstMinute::parse(&text).map_err(named)?;
    let scenario = site.text(&format!("static/scenarios/{}.json", minute.scenario))?;
    Ok((minute, Recording::make(&text, &scenario).map_err(named)?))
}

fn marked(sentence: &str) -> Html {
    html! { @for (index, part) in sentence.split("**").enumerate() { @if index % 2 == 1 { b { (part) } } @else { (part) } } }
}

/// Renders the end of a step. The last one leads into the playground, and so has to wait for the program.
fn step_of(recording: &Recording, index: usize) -> Html {
    let step = &recording.steps[index];
    let view = &step.views.last().expect("a step has a view").1;
    let statements = view.clients.iter().flat_map(|client| &client.statements);
    html! {
        div { p.tag { (recording.tag(index)) } h1 { (marked(&step.say)) } }
        div.rows {
            (markup::render(cards::draw(view, Choice::Off)))
            @if let Some(loss) = &view.loss { p.rows-loss { b { (text!("first.why")) } " " (marked(loss)) } }
            ol.console-log { @for own in statements { (markup::render_with(answer::draw(own), &|text| marked(&text))) } }
        }
        div.act {
            @if index + 1 < recording.steps.len() {
                button class={ "with-scripts " (recording.button_class(index)) } { (step.press) }
            } @else {
                p.tag.with-scripts { (text!("plain.loading")) }
            }
            @if !step.note.is_empty() { p.tag { (step.note) } }
        }
    }
}

pub fn render(site: &Site) -> Result<Content, String> {
    let (minute, recording) = record(site)?;
    let main = html! {
        main.minute aria-live="polite" { (step_of(&recording, 0)) }
        @for index in 1..recording.steps.len() { template.minute-step { (step_of(&recording, index)) } }
    };
    let clusters = vec![minute.steps[0].design.clone()];
    let still = Some(Still::of(site, &Figure { clusters, ..Figure::of(&minute.scenario) })?);
    let description = text!("first.about").to_string();
    Ok(Content { title: "Faultline".to_string(), description, language: None, main, still })
}
