//! The main menu: files, presentation mode, keyboard shortcuts, language and theme.

use crate::app::{Message, Popup};
use crate::dialog::{Anchor, Dialog};
use crate::icon::icon;
use crate::menu::{entry, list};
use crate::theme::Theme;
use crate::view::View;
use faultline_texts::text;
use yew::prelude::*;

#[derive(PartialEq)]
pub struct MainMenu {
    pub has_run: bool,
    pub theme: Theme,
    pub anchor: Anchor,
    pub send: Callback<Message>,
}

impl View for MainMenu {
    fn view(&self) -> Html {
        let (send, anchor) = (&self.send, self.anchor);
        let other_theme = match self.theme.other() {
            Theme::Light => text!("header.to-light"),
            Theme::Dark => text!("header.to-dark"),
        };
        let entries = html! {
            <>
                { entry(send, "file", text!("header.open"), || Message::ChooseFiles) }
                if self.has_run {
                    { entry(send, "save", text!("header.save"), move || Message::OpenPopup(Popup::Files, anchor)) }
                    { entry(send, "traffic", text!("header.traffic"), move || Message::OpenPopup(Popup::Traffic, anchor)) }
                    { entry(send, "present", text!("transport.present"), || Message::Present(true)) }
                }
                { entry(send, "gallery", text!("designs.title"), || Message::OpenPopup(Popup::Designs, None)) }
                <a class="button" href="manual/index.html" target="_blank" hreflang="en">{ icon("learn") }<span>{ text!("header.manual") }</span></a>
                { entry(send, "keyboard", text!("header.shortcuts"), || Message::OpenPopup(Popup::Shortcuts, None)) }
                { entry(send, "language", text!("language.title"), || Message::OpenPopup(Popup::Languages, None)) }
                { entry(send, "theme", other_theme, || Message::SwitchTheme) }
            </>
        };
        html! {
            <Dialog title={text!("header.menu")} class="menu" {anchor} on_close={send.reform(|()| Message::ClosePopup)}>
                { list(entries) }
                <p class="hint">{ text!("header.open-about") }</p>
            </Dialog>
        }
    }
}
