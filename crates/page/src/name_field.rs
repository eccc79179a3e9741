//! A single-line text field that commits its value when editing ends.

use crate::typed_text::KeepTyped;
use crate::view::{View, draw_keyed};
use web_sys::HtmlInputElement;
use yew::prelude::*;

/// The contents, label and callback of a single-line text field.
pub struct NameField {
    pub class: &'static str,
    pub label: String,
    /// The field's placeholder text.
    pub hint: &'static str,
    pub text: String,
    pub done: Callback<String>,
}

/// Renders the text field identified by `key`. It re-renders only when its text or label changes, since
/// rendering overwrites what is being typed.
pub fn name_field(key: String, field: NameField) -> Html {
    draw_keyed(key.clone(), Keyed { key, field })
}

/// Returns the DOM id of the text field with this key.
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
        // Revert rejected input when the field loses the focus.
        let text = field.text.clone();
        let leave =
            move |event: FocusEvent| event.target_unchecked_into::<HtmlInputElement>().set_value(&text);
        html! {
            <KeepTyped name={key.clone()} is_applied=true>
                <input id={field_id(key)} class={field.class} aria-label={field.label.clone()} placeholder={field.hint} value={field.text.clone()}
                    onchange={typed} onblur={leave} />
            </KeepTyped>
        }
    }
}
