//! Texts of data files as the page shows them.

use yew::prelude::*;

/// A text in which `**` marks what stands out, and a backtick code.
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

/// Its paragraphs, which an empty line parts.
pub fn paragraphs(text: &str) -> Html {
    text.split("\n\n").map(|paragraph| html! { <p>{ rich(paragraph) }</p> }).collect()
}
