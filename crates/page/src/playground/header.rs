//! Where we are, and the ways from here.

use crate::app::{Message, Popup};
use crate::dialog;
use crate::icon::{brand, icon};
use crate::theme::Theme;
use crate::view::View;
use faultline_texts::text;
use web_sys::MouseEvent;
use yew::prelude::*;

#[derive(PartialEq)]
pub struct Header {
    pub title: AttrValue,
    pub question: AttrValue,
    pub theme: Theme,
    pub has_run: bool,
    pub send: Callback<Message>,
}

impl View for Header {
    fn view(&self) -> Html {
        let send = &self.send;
        let traffic =
            send.reform(|event: MouseEvent| Message::OpenPopup(Popup::Traffic, dialog::beside(&event)));
        let files = send.reform(|event: MouseEvent| Message::OpenPopup(Popup::Files, dialog::beside(&event)));
        let (switch_theme, theme) = match self.theme.other() {
            Theme::Light => (text!("header.to-light"), text!("header.light")),
            Theme::Dark => (text!("header.to-dark"), text!("header.dark")),
        };
        // Where their words have no room, pointing at them tells.
        html! {
            <header>
                <a class="brand" href="#/" aria-label={text!("header.home")}>{ brand() }<span>{ "Faultline" }</span></a>
                <div class="question">
                    if self.has_run { <h1>{ self.title.clone() }</h1><p>{ self.question.clone() }</p> }
                </div>
                <nav aria-label={text!("header.ways")}>
                    <button aria-haspopup="dialog" aria-label={text!("finder.title")} title={text!("finder.key")} onclick={send.reform(|_| Message::Find)}>{ icon("inspect") }</button>
                    <a class="button to-scenarios" href="#/" title={text!("header.scenarios")}>{ icon("gallery") }<span>{ text!("header.scenarios") }</span></a>
                    <a class="button" href="#/build" title={text!("header.build")}>{ icon("build") }<span>{ text!("header.build") }</span></a>
                    <a class="button" href="#/interview" title={text!("header.interview")}>{ icon("interview") }<span>{ text!("header.interview") }</span></a>
                    <a class="button" href="#/learn" title={text!("header.learn")}>{ icon("learn") }<span>{ text!("header.learn") }</span></a>
                    <a class="button to-on-call" href="#/on-call" title={text!("on_call.title")}>{ icon("on_call") }<span>{ text!("on_call.title") }</span></a>
                    <button class="to-open" title={text!("header.open-about")} onclick={send.reform(|_| Message::ChooseFiles)}>{ icon("file") }<span>{ text!("header.open") }</span></button>
                    if self.has_run {
                        <button class="for-traffic" aria-haspopup="dialog" title={text!("header.traffic")} onclick={traffic}>{ icon("traffic") }<span>{ text!("header.traffic") }</span></button>
                        <button aria-haspopup="dialog" title={text!("header.save")} onclick={files}>{ icon("save") }<span>{ text!("header.save") }</span></button>
                        <button title={text!("header.share")} onclick={send.reform(|_| Message::Share)}>{ icon("share") }<span>{ text!("header.share") }</span></button>
                        <button class="for-keyboards" aria-label={text!("header.shortcuts")} title={text!("header.shortcuts-key")} aria-haspopup="dialog"
                            onclick={send.reform(|_| Message::OpenPopup(Popup::Shortcuts, None))}>{ icon("keyboard") }</button>
                    }
                    <button aria-label={switch_theme} title={theme} onclick={send.reform(|_| Message::SwitchTheme)}>{ icon("theme") }</button>
                </nav>
            </header>
        }
    }
}
