//! Menus: lists of commands in a dialog that closes when one is chosen.

use crate::app::Message;
use crate::icon::icon;
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlElement, KeyboardEvent};
use yew::prelude::*;

/// Renders a menu item that closes the menu and then sends a message.
pub fn entry(
    send: &Callback<Message>,
    sign: &str,
    words: impl Into<AttrValue>,
    message: impl Fn() -> Message + 'static,
) -> Html {
    let send = send.clone();
    let onclick = move |_: MouseEvent| {
        send.emit(Message::ClosePopup);
        send.emit(message());
    };
    html! { <button {onclick}>{ icon(sign) }<span>{ words.into() }</span></button> }
}

/// Renders a list of menu items with arrow key navigation.
pub fn list(entries: Html) -> Html {
    html! { <div class="menu-list" onkeydown={|event: KeyboardEvent| move_focus(&event, "dialog", ".menu-list :is(button, a)")}>{ entries }</div> }
}

/// Moves the focus between items on an arrow key, wrapping around. `around` and `entries` are CSS selectors
/// for the container and its items.
pub fn move_focus(event: &KeyboardEvent, around: &str, entries: &str) {
    let step = match event.key().as_str() {
        "ArrowDown" | "ArrowRight" => 1,
        "ArrowUp" | "ArrowLeft" => -1,
        _ => return,
    };
    let focused = event.target().and_then(|target| target.dyn_into::<Element>().ok());
    let list = focused.as_ref().and_then(|element| element.closest(around).ok().flatten());
    let Some(entries) = list.and_then(|list| list.query_selector_all(entries).ok()) else { return };
    let count = entries.length() as i32;
    let entry =
        |index: i32| entries.item(index as u32).and_then(|entry| entry.dyn_into::<HtmlElement>().ok());
    let at = (0..count).find(|index| entry(*index).map(Element::from) == focused).unwrap_or(0);
    event.prevent_default();
    if let Some(next) = entry((at + step).rem_euclid(count.max(1))) {
        let _ = next.focus();
    }
}
