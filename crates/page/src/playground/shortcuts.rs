//! The dialog that lists the keyboard shortcuts.

use crate::app::Message;
use crate::dialog::Dialog;
use crate::view::View;
use faultline_texts::text;
use yew::prelude::*;

#[derive(PartialEq)]
pub struct Shortcuts {
    /// Whether the playground is open. On other pages, only the shortcuts of embedded simulations apply.
    pub has_run: bool,
    pub send: Callback<Message>,
}

impl View for Shortcuts {
    fn view(&self) -> Html {
        let shortcuts = [
            (text!("keys.space"), text!("keys.play")),
            ("→", text!("keys.step")),
            ("←", text!("keys.step-back")),
            ("D", text!("keys.design")),
            ("P", text!("keys.present")),
            ("/", text!("keys.find")),
            (text!("keys.tab"), text!("keys.next")),
            ("← ↑ → ↓", text!("keys.nodes")),
            (text!("keys.enter"), text!("keys.open")),
            (text!("keys.undo-keys"), text!("keys.undo")),
            (text!("keys.copy-keys"), text!("keys.copy")),
            (text!("keys.part-keys"), text!("keys.part")),
            ("+, −, 0", text!("keys.zoom")),
            (text!("keys.pan-keys"), text!("keys.pan")),
            (text!("keys.home-end"), text!("keys.timeline")),
            (text!("keys.escape"), text!("keys.close")),
        ];
        let of_figures = [
            ("P", text!("keys.present-figure")),
            (text!("keys.forward-keys"), text!("keys.forward")),
            (text!("keys.backward-keys"), text!("keys.backward")),
            ("/", text!("keys.find")),
            (text!("keys.escape"), text!("keys.close")),
        ];
        let shortcuts = if self.has_run { &shortcuts[..] } else { &of_figures };
        let shortcut = |(keys, words): (&'static str, &'static str)| html! { <><dt><kbd>{ keys }</kbd></dt><dd>{ words }</dd></> };
        html! {
            <Dialog title={text!("keys.title")} on_close={self.send.reform(|()| Message::ClosePopup)}>
                <dl class="shortcuts">{ for shortcuts.iter().copied().map(shortcut) }</dl>
                if self.has_run { <p class="hint">{ text!("keys.draw") }</p> }
            </Dialog>
        }
    }
}
