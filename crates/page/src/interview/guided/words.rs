//! Renders the inline markup of interview texts.

use yew::prelude::*;

/// Renders text in which `**` marks bold and backticks mark code.
pub fn rich(text: &str) -> Html {
    let marked = |(place, part): (usize, &str)| {
        if place % 2 == 1 {
            html! { <b>{ code(part) }</b> }
        } else {
            code(part)
        }
    };
    text.split("**").enumerate().map(marked).collect()
}

fn code(text: &str) -> Html {
    let marked = |(place, part): (usize, &str)| {
        if place % 2 == 1 {
            html! { <code>{ part.to_string() }</code> }
        } else {
            html! { part.to_string() }
        }
    };
    text.split('`').enumerate().map(marked).collect()
}

/// Renders text as paragraphs, split at empty lines.
pub fn paragraphs(text: &str) -> Html {
    text.split("\n\n").map(|paragraph| html! { <p>{ rich(paragraph) }</p> }).collect()
}
