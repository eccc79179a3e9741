//! The "Break something" panel: the three most common faults, a button for the rest, and the fault search.

use super::kind::{Category, Kind};
use crate::app::{Message, Popup};
use crate::dialog::{self, Dialog};
use crate::icon::icon;
use crate::view::View;
use faultline_driver::protocol::ToWorker;
use faultline_texts::text;
use web_sys::MouseEvent;
use yew::prelude::*;

const FIRST: [Kind; 3] = [Kind::Crash, Kind::Partition, Kind::LoadSpike];

#[derive(PartialEq)]
pub struct Palette {
    /// Whether the run has ended, so that no more faults can be injected.
    pub is_over: bool,
    pub send: Callback<Message>,
}

fn opens(send: &Callback<Message>, popup: Popup) -> Callback<MouseEvent> {
    send.reform(move |event: MouseEvent| Message::OpenPopup(popup.clone(), dialog::beside(&event)))
}

impl View for Palette {
    fn view(&self) -> Html {
        let tile = |words: &'static str, popup: Popup| html! { <button aria-haspopup="dialog" onclick={opens(&self.send, popup)}>{ words }</button> };
        let send = self.send.clone();
        let start_again = move |_: MouseEvent| {
            [ToWorker::Seek { time_ns: 0 }, ToWorker::Play]
                .into_iter()
                .for_each(|order| send.emit(Message::Send(order)));
        };
        html! {
            <section class="palette" aria-label={text!("faults.title")}>
                if !self.is_over {
                    <h3>{ text!("faults.title") }</h3>
                    <div class="tiles">
                        { for FIRST.map(|kind| tile(kind.appearance().title, Popup::Fault(kind))) }
                        { tile(text!("faults.others"), Popup::Faults) }
                    </div>
                } else {
                    <button onclick={start_again}>{ text!("faults.start-again") }</button>
                }
                <div class="verbs breaker">
                    <button class="primary" aria-haspopup="dialog" title={text!("break.about")} onclick={opens(&self.send, Popup::Breaking)}>{ text!("break.title") }</button>
                    if !crate::route::current().is_graded() {
                        <button class="primary" aria-haspopup="dialog" title={text!("harden.about")} onclick={opens(&self.send, Popup::Fixing)}>{ text!("harden.make-it-hold") }</button>
                    }
                </div>
            </section>
        }
    }
}

/// The dialog that lists every fault available for the run.
#[derive(PartialEq)]
pub struct AllFaults {
    /// The applicable counting-service faults. Empty if the run has no counting workers.
    pub of_counting: Vec<Kind>,
    pub send: Callback<Message>,
}

impl View for AllFaults {
    fn view(&self) -> Html {
        let tile = |kind: Kind| {
            let onclick = self.send.reform(move |_| Message::OpenPopup(Popup::Fault(kind), None));
            html! { <button class="tile" aria-haspopup="dialog" {onclick}>{ icon(kind.appearance().icon) }<span>{ kind.appearance().title }</span></button> }
        };
        let group = |title: &'static str, kinds: Vec<Kind>| html! { <><h3>{ title }</h3><div class="tiles">{ for kinds.into_iter().map(tile) }</div></> };
        html! {
            <Dialog title={text!("faults.title")} class="all-faults" on_close={self.send.reform(|()| Message::ClosePopup)}>
                if !self.of_counting.is_empty() { { group(text!("faults.of-service"), self.of_counting.clone()) } }
                { group(text!("faults.of-nodes"), Kind::on(Category::Nodes).collect()) }
                { group(text!("faults.of-traffic"), Kind::on(Category::Traffic).collect()) }
                { group(text!("faults.of-operators"), Kind::on(Category::Operators).collect()) }
            </Dialog>
        }
    }
}
