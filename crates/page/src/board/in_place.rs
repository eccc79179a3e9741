//! An inline text field on the board, placed over the text that it edits.

use faultline_board::layout::Pair;
use gloo::timers::callback::Timeout;
use web_sys::HtmlInputElement;
use yew::prelude::*;

/// Idle time after a keystroke that counts as a pause in typing, in ms.
const PAUSE_MS: u32 = 600;

/// The text being edited in place on the board.
#[derive(Clone, PartialEq, Debug)]
pub enum Typing {
    /// The name of the part with this key.
    Name(String),
    /// The note with this index.
    Note(usize),
    /// The note with this index, which has just been added and has only a placeholder.
    NewNote(usize),
}

#[derive(Properties, PartialEq)]
pub struct Props {
    /// The field's top left corner, in the picture's pixels.
    pub at: Pair,
    pub width: f32,
    pub label: AttrValue,
    /// The field's initial text, which starts out selected.
    pub text: AttrValue,
    /// Whether the initial text is a placeholder. If it is left as it is, the final text is empty.
    #[prop_or_default]
    pub is_placeholder: bool,
    pub chars_max: usize,
    /// Id of the element to focus when a key ends the editing.
    pub back_to: AttrValue,
    /// Whether Escape keeps what was typed, and does not restore the initial text.
    #[prop_or_default]
    pub is_kept: bool,
    /// Called with the text at each pause in typing, so that it survives a reload.
    pub paused: Callback<String>,
    /// Called with the final text after Enter, Escape or a click elsewhere.
    pub done: Callback<String>,
}

#[component]
pub fn InPlace(props: &Props) -> Html {
    let (field, pause) = (use_node_ref(), use_mut_ref(|| None::<Timeout>));
    let first = use_memo((), |()| props.text.clone());
    {
        let (field, first, (left, top), width) = (field.clone(), first.clone(), props.at, props.width);
        use_effect_with((), move |()| {
            if let Some(field) = field.cast::<HtmlInputElement>() {
                for (name, pixels) in [("left", left), ("top", top), ("width", width)] {
                    let _ = field.style().set_property(name, &format!("{pixels:.0}px"));
                }
                field.set_value(&first);
                let _ = field.focus();
                field.select();
            }
        });
    }
    let oninput = {
        let (pause, paused) = (pause.clone(), props.paused.clone());
        move |event: InputEvent| {
            let (typed, paused) = (event.target_unchecked_into::<HtmlInputElement>().value(), paused.clone());
            pause.replace(
                (!typed.trim().is_empty()).then(|| Timeout::new(PAUSE_MS, move || paused.emit(typed))),
            );
        }
    };
    let placeholder = props.is_placeholder.then(|| first.clone());
    let (back_to, is_kept) = (props.back_to.clone(), props.is_kept);
    let onkeydown = move |event: KeyboardEvent| {
        let field = event.target_unchecked_into::<HtmlInputElement>();
        match event.key().as_str() {
            "Escape" if is_kept => {}
            "Escape" => field.set_value(&first),
            "Enter" if !event.is_composing() => {}
            _ => return,
        }
        event.prevent_default();
        crate::focus::go_to(&format!("[id='{back_to}']")).or_else(|| field.blur().ok());
    };
    let onblur = props.done.reform(move |event: FocusEvent| {
        pause.take();
        let typed = event.target_unchecked_into::<HtmlInputElement>().value();
        if placeholder.as_deref().is_some_and(|placeholder| *placeholder == typed) {
            String::new()
        } else {
            typed
        }
    });
    html! {
        <input ref={field} class="board-in-place" aria-label={props.label.clone()} maxlength={props.chars_max.to_string()} autocomplete="off"
            {oninput} {onkeydown} {onblur} />
    }
}
