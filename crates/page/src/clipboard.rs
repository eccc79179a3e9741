//! Writes text to the clipboard, or shows it for manual copying if there is no clipboard.
//!
//! Browsers offer the clipboard only over https and on localhost, so not to a classroom server reached over
//! http.
//!
//! Safari allows a write only during a user gesture, but a share link arrives later from the worker. So the
//! gesture [`reserve`]s the clipboard with a promise, and [`write`] resolves it
//! (<https://webkit.org/blog/10855/async-clipboard-api/>).

use crate::app::{Clip, Message};
use crate::dialog::Dialog;
use crate::view::View;
use faultline_texts::text;
use js_sys::{Array, Function, Object, Promise, Reflect};
use std::cell::Cell;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;
use web_sys::HtmlTextAreaElement;
use yew::prelude::*;

#[wasm_bindgen]
extern "C" {
    type ClipboardItem;

    /// Creates a `ClipboardItem`. Fails if the browser lacks the class, as over plain http.
    #[wasm_bindgen(constructor, catch)]
    fn new(contents: &Object) -> Result<ClipboardItem, JsValue>;

    #[wasm_bindgen(js_namespace = ["navigator", "clipboard"], js_name = write, catch)]
    fn write_items(items: &Array) -> Result<Promise, JsValue>;
}

thread_local! {
    /// The pending clipboard write: the function that resolves its text, and the future of its result.
    static RESERVED: Cell<Option<(Function, JsFuture)>> = const { Cell::new(None) };
}

/// Starts a clipboard write whose text comes from the next [`write`]. Must be called during a user gesture.
/// Returns `None` if unsupported.
pub fn reserve() -> Option<()> {
    let mut give = None;
    let text = Promise::new(&mut |resolve, _| give = Some(resolve));
    let contents = Object::new();
    Reflect::set(&contents, &"text/plain".into(), &text).ok()?;
    let item = ClipboardItem::new(&contents).ok()?;
    let written = write_items(&Array::of1(&item)).ok()?;
    RESERVED.set(Some((give?, JsFuture::from(written))));
    Some(())
}

/// Writes text to the clipboard. Returns `false` if there is no clipboard or the write is refused.
pub async fn write(text: &str) -> bool {
    if let Some((give, written)) = RESERVED.take()
        && give.call1(&JsValue::NULL, &text.into()).is_ok()
        && written.await.is_ok()
    {
        return true;
    }
    let Some(window) = web_sys::window() else { return false };
    let clipboard = window.navigator().clipboard();
    !clipboard.is_undefined() && JsFuture::from(clipboard.write_text(text)).await.is_ok()
}

/// A dialog with a text that could not be put on the clipboard.
#[derive(PartialEq)]
pub struct ByHand {
    pub what: Clip,
    pub text: AttrValue,
    pub send: Callback<Message>,
}

impl View for ByHand {
    fn view(&self) -> Html {
        let (title, about) = match self.what {
            Clip::Link | Clip::Address => (text!("copy.link"), text!("copy.link-about")),
            Clip::EmbedCode => (text!("copy.embed-code"), text!("copy.embed-code-about")),
            Clip::TraceHash => (text!("copy.trace"), text!("copy.trace-about")),
        };
        html! {
            <Dialog {title} class="by-hand" on_close={self.send.reform(|()| Message::ClosePopup)}>
                <p>{ about }</p>
                <ToCopy label={title} text={self.text.clone()} />
                if self.what == Clip::Link {
                    <div class="form-foot"><button onclick={self.send.reform(|_| Message::CopyEmbedCode)}>{ text!("app.copy-embed-code") }</button></div>
                }
            </Dialog>
        }
    }
}

#[derive(Properties, PartialEq)]
pub struct Props {
    /// The accessible name of the text to copy.
    pub label: &'static str,
    pub text: AttrValue,
}

/// A read-only field for manual copying. It takes the focus, and selects all its text whenever focused.
#[component]
pub fn ToCopy(props: &Props) -> Html {
    let field = use_node_ref();
    {
        let field = field.clone();
        use_effect_with(props.text.clone(), move |_| {
            // Focusing fails in a dialog that is not open yet. `autofocus` covers that case.
            if let Some(field) = field.cast::<HtmlTextAreaElement>() {
                let _ = field.focus();
                field.select();
            }
        });
    }
    let select = |event: &Event| event.target_unchecked_into::<HtmlTextAreaElement>().select();
    html! {
        <label class="to-copy">
            <span>{ text!("copy.how") }</span>
            <textarea ref={field} readonly=true autofocus=true rows="3" spellcheck="false" aria-label={props.label} value={props.text.clone()}
                onfocus={move |event: FocusEvent| select(&event)} onclick={move |event: MouseEvent| select(&event)} />
        </label>
    }
}
