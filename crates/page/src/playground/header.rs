//! The navigation, which is the same on every page.

use crate::app::{Message, Popup};
use crate::icon::{brand, icon};
use crate::view::View;
use crate::{dialog, focus};
use faultline_page_state::location::Section;
use faultline_texts::text;
use web_sys::MouseEvent;
use yew::prelude::*;

/// CSS selectors for the skip link's target, in order of preference: the palette, the picture, the main
/// content.
const CONTENT: [&str; 4] = [".board-palette button", ".grip .hold", ".stage .node[tabindex='0']", "main"];

#[derive(PartialEq)]
pub struct Header {
    pub section: Section,
    pub send: Callback<Message>,
}

impl View for Header {
    fn view(&self) -> Html {
        let send = &self.send;
        let menu = send.reform(|event: MouseEvent| Message::OpenPopup(Popup::Menu, dialog::below(&event)));
        let way = |section: Section, href: &'static str, words: &'static str| {
            html! { <a {href} aria-current={(section == self.section).then_some("true")}>{ words }</a> }
        };
        // A button, since an anchor link would change the hash, which is the route.
        let skip = |_: MouseEvent| {
            CONTENT.into_iter().find_map(focus::go_to);
        };
        html! {
            <header>
                <button class="skip-link" onclick={skip}>{ text!("header.skip") }</button>
                <a class="brand" href="#/" aria-label={text!("header.home")}>{ brand() }<span>{ "Faultline" }</span></a>
                <nav aria-label={text!("header.ways")}>
                    { way(Section::Learn, "#/learn", text!("header.learn")) }
                    { way(Section::Scenarios, "#/", text!("header.scenarios")) }
                    { way(Section::Build, "#/build", text!("header.build")) }
                    { way(Section::Practise, "#/practise", text!("header.practise")) }
                </nav>
                <div class="header-tools">
                    <button class="plain" aria-haspopup="dialog" aria-keyshortcuts="/" title={text!("finder.key")} onclick={send.reform(|_| Message::Find)}>
                        { icon("inspect") }{ text!("header.search") }
                    </button>
                    <button onclick={send.reform(|_| Message::Share)}>{ text!("header.share") }</button>
                    <button aria-haspopup="dialog" onclick={menu}>{ text!("header.menu") }</button>
                </div>
            </header>
        }
    }
}
