//! "Break something": the faults as things to press.

use super::kind::{Kind, Shelf};
use crate::app::{Message, Popup};
use crate::dialog;
use crate::icon::icon;
use faultline_session::frame::FaultFrame;
use faultline_texts::text;
use std::rc::Rc;
use web_sys::MouseEvent;
use yew::prelude::*;

#[derive(Properties, PartialEq)]
pub struct Props {
    pub faults: Rc<Vec<FaultFrame>>,
    /// Whether a cluster has a counting service.
    pub has_service: bool,
    pub send: Callback<Message>,
}

#[component]
pub fn Palette(props: &Props) -> Html {
    let shows_more = use_state(|| false);
    let tile = |kind: Kind| {
        let face = kind.face();
        let is_active = props.faults.iter().any(|fault| fault.active && fault.name == face.name);
        let onclick = props
            .send
            .reform(move |event: MouseEvent| Message::OpenPopup(Popup::Fault(kind), dialog::beside(&event)));
        html! {
            <button class={classes!("tile", is_active.then_some("on"))} aria-haspopup="dialog" {onclick}>
                { icon(face.icon) }<span>{ face.title }</span>
                if is_active { <span class="hidden">{ text!("faults.acting") }</span> }
            </button>
        }
    };
    let toggle = {
        let shows_more = shows_more.clone();
        Callback::from(move |_: MouseEvent| shows_more.set(!*shows_more))
    };
    let (words, label) = if *shows_more {
        (text!("faults.fewer"), text!("faults.fewer-ways"))
    } else {
        (text!("faults.more"), text!("faults.more-ways"))
    };
    html! {
        <section class="palette" aria-label={text!("faults.title")}>
            <div class="section-head">
                <h3>{ text!("faults.title") }</h3>
                <button class="plain more" aria-label={label} aria-expanded={shows_more.to_string()} onclick={toggle}>{ words }</button>
            </div>
            <div class="tiles">
                if props.has_service { { for Kind::on(Shelf::Service).map(tile) } }
                { for Kind::on(Shelf::First).map(tile) }
                if *shows_more && props.has_service { { for Kind::on(Shelf::ServiceMore).map(tile) } }
                if *shows_more { { for Kind::on(Shelf::More).map(tile) } }
            </div>
        </section>
    }
}
