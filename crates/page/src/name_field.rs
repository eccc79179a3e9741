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
    draw_keyed(key.clone(), Keyed { key, field })
}

/// The id of the field that was drawn with this key.
pub fn field_id(key: &str) -> String {
    format!("field-{}", key.replace(' ', "-"))
}

struct Keyed {
    key: String,
    field: NameField,
}

impl PartialEq for Keyed {
    fn eq(&self, other: &Keyed) -> bool {
        self.field.text == other.field.text && self.field.label == other.field.label
    }
}

impl View for Keyed {
    fn view(&self) -> Html {
        let Keyed { key, field } = self;
        let typed =
            field.done.reform(|event: Event| event.target_unchecked_into::<HtmlInputElement>().value());
        // What was refused does not stay.
        let text = field.text.clone();
        let leave =
            move |event: FocusEvent| event.target_unchecked_into::<HtmlInputElement>().set_value(&text);
        html! {
            <input id={field_id(key)} class={field.class} aria-label={field.label.clone()} placeholder={field.hint} value={field.text.clone()}
                onchange={typed} onblur={leave} />
        }
    }
}
