//! Renders a lesson's text: headings, lists, links, glossary terms, and measured numbers that link to their
//! runs.

use super::formula::ShownFormula;
use super::program::{Program, Shown};
use super::state::{Explained, FOLDER, Message};
use crate::dialog::beside;
use crate::later::later;
use crate::markup::render_with;
use crate::site;
use faultline_learn::claim::Claim;
use faultline_learn::markup::{self, Slot};
use faultline_learn::notation::Notation;
use faultline_learn::program::ProgramFigure;
use faultline_learn::text::{Address, Inline, Text};
use faultline_texts::text;
use yew::prelude::*;

/// Renders a block of text, such as a heading, paragraph, list or table.
pub fn part(part: &Text, send: &Callback<Message>) -> Html {
    render_with(markup::block(part), &|slot| fill(slot, send))
}

/// Renders a figure that runs a program.
pub fn program(figure: ProgramFigure, shown: Shown) -> Html {
    later!(program, Program { figure: figure.into(), shown })
}

/// Renders inline text.
pub fn line(line: &[Inline], send: &Callback<Message>) -> Html {
    // Browsers break a line after a button, even before a full stop.
    let sign_after = |place: usize| match (line.get(place)?, line.get(place + 1)?) {
        (Inline::Claim(_) | Inline::Term { .. }, Inline::Plain(words))
            if words.starts_with(['.', ',', ':', ';', ')']) =>
        {
            Some(words.split_at(1))
        }
        _ => None,
    };
    let one = |(place, part): (usize, &Inline)| match (
        sign_after(place),
        place.checked_sub(1).and_then(sign_after),
    ) {
        (Some((sign, _)), _) => {
            html! { <span class="unbroken">{ inline(part, send) }{ sign.to_string() }</span> }
        }
        (_, Some((_, rest))) => html! { rest.to_string() },
        _ => inline(part, send),
    };
    line.iter().enumerate().map(one).collect()
}

fn inline(part: &Inline, send: &Callback<Message>) -> Html {
    render_with(markup::inline(part), &|slot| fill(slot, send))
}

fn fill(slot: Slot, send: &Callback<Message>) -> Html {
    match slot {
        Slot::Line(parts) => line(parts, send),
        Slot::Link { text, to } => {
            let text = line(text, send);
            match to {
                Address::Web(address) => {
                    html! { <a href={address.clone()} target="_blank" rel="noopener noreferrer">{ text }</a> }
                }
                Address::Page(address) => html! { <a href={address.clone()}>{ text }</a> },
                Address::Lesson(name) => html! { <a href={format!("#/learn/{name}")}>{ text }</a> },
            }
        }
        Slot::Term { text, term } => {
            explained("term", line(text, send), Explained::Term(term.to_string()), send)
        }
        Slot::Claim(claim) => self::claim(claim, send),
        Slot::Image { file, alt } => {
            html! { <img src={site::image(&format!("{FOLDER}/{file}"))} alt={alt.to_string()} /> }
        }
        Slot::Formula(formula) => later!(formula, ShownFormula { formula: formula.clone() }),
        Slot::Program(figure) => program(*figure, Shown::Steps(None)),
    }
}

fn claim(claim: &Claim, send: &Callback<Message>) -> Html {
    let words = html! { <>{ claim.text.clone() }<span class="hidden">{ text!("learn.measured") }</span></> };
    explained("claim", words, Explained::Claim(claim.clone()), send)
}

/// Renders text as a button that opens an explanation popup.
fn explained(class: &'static str, words: Html, what: Explained, send: &Callback<Message>) -> Html {
    let onclick = send.reform(move |event: MouseEvent| Message::Explain(what.clone(), beside(&event)));
    html! { <button type="button" {class} aria-haspopup="dialog" {onclick}>{ words }</button> }
}

/// Formats a measured value with its unit, to about three significant digits.
pub fn measured(value: f64, unit: &str, notation: Notation) -> String {
    let size = value.abs();
    let decimals = if size >= 100.0 || size.fract() == 0.0 {
        0
    } else if size >= 10.0 {
        1
    } else {
        2
    };
    let number = notation.write(size, decimals);
    let sign = if value < 0.0 { "−" } else { "" };
    match unit {
        "" => format!("{sign}{number}"),
        "$" => format!("{sign}${number}"),
        unit => format!("{sign}{number} {unit}"),
    }
}
