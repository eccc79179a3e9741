//! The ways to practise: the campaign, interviews, exercises and labs.

use crate::icon::icon;
use crate::view::View;
use faultline_texts::text;
use yew::prelude::*;

/// The page at `#/practise`, which lists the kinds of practice.
#[derive(PartialEq)]
pub struct PractisePage {}

impl View for PractisePage {
    fn view(&self) -> Html {
        html! {
            <main class="gallery">
                <div class="gallery-head"><h1>{ text!("header.practise") }</h1><p>{ text!("practise.about") }</p></div>
                { cards() }
            </main>
        }
    }
}

/// Renders a card for each kind of practice. *Learn* shows these cards too.
pub fn cards() -> Html {
    let card = |sign: &str, href: &'static str, title: &'static str, about: &'static str| {
        html! { <li class="card">{ icon(sign) }<h2><a {href}>{ title }</a></h2><p>{ about }</p></li> }
    };
    html! {
        <ul class="cards ways-to-practise">
            { card("task", "#/campaign", text!("campaign.title"), text!("practise.campaign")) }
            { card("interview", "#/interview", text!("header.interview"), text!("practise.interview")) }
            { card("dice", "#/exercise", text!("exercises.title"), text!("practise.exercises")) }
            { card("keyboard", "#/lab", text!("labs.title"), text!("labs.practise")) }
        </ul>
    }
}
