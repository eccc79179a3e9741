//! Terms that open an explanation when clicked.

use crate::app::{Message, Popup};
use crate::dialog;
use yew::prelude::*;

/// Renders `words` as a button that explains them. `here` is their meaning in this context, and `term` the
/// glossary entry, which may not exist.
pub fn term(
    words: impl Into<AttrValue>,
    here: impl Into<AttrValue>,
    term: impl Into<AttrValue>,
    send: &Callback<Message>,
) -> Html {
    let (title, here, term) = (words.into(), here.into(), term.into());
    let words = title.clone();
    let explain = send.reform(move |event: MouseEvent| {
        let popup = Popup::Explained { title: title.clone(), here: here.clone(), term: term.clone() };
        Message::OpenPopup(popup, dialog::beside(&event))
    });
    html! { <button class="plain term" aria-haspopup="dialog" onclick={explain}>{ words }</button> }
}
