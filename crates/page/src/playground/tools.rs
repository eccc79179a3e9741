//! The toolbar below the picture.

use crate::app::{Message, Popup};
use crate::board::save_drawing;
use crate::icon::icon;
use crate::view::View;
use faultline_driver::protocol::ToWorker;
use faultline_page_state::boards::Boards;
use faultline_session::following::NAME_CHARS_MAX;
use faultline_texts::text;
use web_sys::HtmlInputElement;
use yew::prelude::*;

#[derive(PartialEq)]
pub struct Tools {
    /// Whether *Rows* stands in place of the pictures. `None` if no design has tables.
    pub shows_rows: Option<bool>,
    pub shows_palette: bool,
    pub shows_settings: bool,
    /// Number of settings that differ from the scenario as opened.
    pub changed: usize,
    /// Whether the run is the user's own design, or a run that they changed or received as a link.
    pub is_own: bool,
    /// Whether the toolbar has the button for sending single requests. Where tabs choose the pictures there is no room, so
    /// only the menus have it.
    pub offers_by_hand: bool,
    /// The editor state that switches back to the component diagram, while designs are shown as nodes grouped
    /// by zone.
    pub drawing: Option<Boards>,
    /// The name of the followed key and the text in its field, if a picture can show the key.
    pub followed_key: Option<(String, String)>,
    /// Index of the design that is in view.
    pub shown: u8,
    pub can_undo: bool,
    pub can_redo: bool,
    pub send: Callback<Message>,
}

impl View for Tools {
    fn view(&self) -> Html {
        let shown = self.shown;
        let press = |message: fn() -> Message| self.send.reform(move |_: MouseEvent| message());
        html! {
            <div class="tools" role="group" aria-label={text!("board.tools")}>
                if let Some(shows_rows) = self.shows_rows {
                    <div class="views">
                        <button aria-pressed={(!shows_rows).to_string()} onclick={press(|| Message::ShowRows(false))}>{ text!("rows.picture") }</button>
                        <button aria-pressed={shows_rows.to_string()} onclick={press(|| Message::ShowRows(true))}>{ text!("rows.rows") }</button>
                    </div>
                }
                <button class="primary" aria-expanded={self.shows_palette.to_string()} onclick={press(|| Message::SwitchPalette)}>
                    { icon(if self.shows_palette { "close" } else { "add" }) }{ text!("board.add") }
                </button>
                <button class="to-settings" aria-expanded={self.shows_settings.to_string()} aria-keyshortcuts="d" title={text!("transport.design-about")}
                    onclick={press(|| Message::SwitchSettings)}>
                    { text!("design.title") }
                    if self.changed > 0 { <b>{ self.changed }<span class="hidden">{ text!("transport.changed") }</span></b> }
                </button>
                if self.offers_by_hand {
                    <button class="to-by-hand" aria-label={text!("hand.send")} title={text!("hand.about")} onclick={press(|| Message::SendByHand)}>{ text!("hand.by-hand") }</button>
                }
                if self.is_own {
                    <button class="to-designs" aria-haspopup="dialog" onclick={press(|| Message::OpenPopup(Popup::Designs, None))}>{ text!("designs.title") }</button>
                    <button class="to-save" title={text!("board.save-png")} onclick={move |_| save_drawing("png", shown)}>{ text!("board.save-drawing") }</button>
                }
                if let Some(boards) = self.drawing.clone() {
                    <button onclick={self.send.reform(move |_| Message::ShowBoards(boards.clone()))}>{ text!("cluster.show-drawing") }</button>
                }
                <span class="gap"></span>
                if let Some((name, typed)) = self.followed_key.clone() {
                    <label class="follow" title={text!("follow.about")}>
                        <span>{ text!("follow.label") }</span>
                        <input type="text" maxlength={NAME_CHARS_MAX.to_string()} autocomplete="off" autocapitalize="off" spellcheck="false" placeholder={name} value={typed}
                            oninput={self.send.reform(|event: InputEvent| Message::FollowKey(event.target_unchecked_into::<HtmlInputElement>().value()))} />
                    </label>
                }
                if self.can_undo || self.can_redo {
                    <button disabled={!self.can_undo} onclick={press(|| Message::Send(ToWorker::Undo))}>{ text!("board.undo") }</button>
                }
                if self.can_redo { <button onclick={press(|| Message::Send(ToWorker::Redo))}>{ text!("board.redo") }</button> }
                <button class="to-fit" title={text!("board.fit-about")} onclick={press(|| Message::Fit)}>{ text!("board.fit") }</button>
            </div>
        }
    }
}
