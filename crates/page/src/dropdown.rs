//! A dropdown that reports the index of the chosen entry.

use web_sys::HtmlSelectElement;
use yew::prelude::*;

pub fn dropdown(label: String, entries: Vec<String>, chosen: usize, choose: Callback<usize>) -> Html {
    let onchange = choose.reform(|event: Event| {
        event.target_unchecked_into::<HtmlSelectElement>().selected_index().max(0) as usize
    });
    // The browser keeps the user's selection, so the key recreates an option whose selected state changes.
    let option = |(index, entry): (usize, String)| html! { <option key={format!("{index} {}", index == chosen)} selected={index == chosen}>{ entry }</option> };
    html! { <select aria-label={label} {onchange}>{ for entries.into_iter().enumerate().map(option) }</select> }
}
