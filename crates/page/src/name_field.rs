//! A line of text that is taken over once whoever types it is done: a name, a note.

use super::view::{View, draw_keyed};
use web_sys::HtmlInputElement;
use yew::prelude::*;

/// What is in the field, and around it.
pub struct NameField {
    pub class: &'static str,
    pub label: String,
    /// What stands there while it is empty.
    pub hint: &'static str,
    pub text: String,
    pub done: Callback<String>,
}

/// The field of what `key` stands for. It is drawn anew only when the text is another one: each drawing writes it into the
/// field, over what somebody is typing.
pub fn name_field(key: String, field: NameField) -> Html {
    draw_keyed(key, field)
}

impl PartialEq for NameField {
    fn eq(&self, other: &NameField) -> bool {
        self.text == other.text && self.label == other.label
    }
}

impl View for NameField {
    fn view(&self) -> Html {
        let typed =
            self.done.reform(|event: Event| event.target_unchecked_into::<HtmlInputElement>().value());
        // What was refused does not stay.
        let text = self.text.clone();
        let leave =
            move |event: FocusEvent| event.target_unchecked_into::<HtmlInputElement>().set_value(&text);
        html! {
            <input class={self.class} aria-label={self.label.clone()} placeholder={self.hint} value={self.text.clone()}
                onchange={typed} onblur={leave} />
        }
    }
}
