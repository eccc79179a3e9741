//! "Break something": the three faults that people try first, all others behind one press, and the search.

use super::kind::{Kind, Shelf};
use crate::app::{Message, Popup};
use crate::dialog::{self, Dialog};
use crate::icon::icon;
use crate::view::View;
use faultline_session::protocol::ToWorker;
use faultline_texts::text;
use web_sys::MouseEvent;
use yew::prelude::*;

const FIRST: [Kind; 3] = [Kind::Crash, Kind::Partition, Kind::LoadSpike];

#[derive(PartialEq)]
pub struct Palette {
    /// A run that is over cannot be broken by hand any more.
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
                        { for FIRST.map(|kind| tile(kind.face().title, Popup::Fault(kind))) }
                        { tile(text!("faults.others"), Popup::Faults) }
                    </div>
                } else {
                    <button onclick={start_again}>{ text!("faults.start-again") }</button>
                }
                <button class="primary breaker" aria-haspopup="dialog" onclick={opens(&self.send, Popup::Breaking)}>{ text!("break.title") }</button>
            </section>
        }
    }
}

/// Every fault that can be done to the run.
#[derive(PartialEq)]
pub struct AllFaults {
    /// The faults of counting; empty if no workers count.
    pub of_counting: Vec<Kind>,
    pub send: Callback<Message>,
}

impl View for AllFaults {
    fn view(&self) -> Html {
        let tile = |kind: Kind| {
            let onclick = self.send.reform(move |_| Message::OpenPopup(Popup::Fault(kind), None));
            html! { <button class="tile" aria-haspopup="dialog" {onclick}>{ icon(kind.face().icon) }<span>{ kind.face().title }</span></button> }
        };
        let group = |title: &'static str, kinds: Vec<Kind>| html! { <><h3>{ title }</h3><div class="tiles">{ for kinds.into_iter().map(tile) }</div></> };
        html! {
            <Dialog title={text!("faults.title")} class="all-faults" on_close={self.send.reform(|()| Message::ClosePopup)}>
                if !self.of_counting.is_empty() { { group(text!("faults.of-service"), self.of_counting.clone()) } }
                { group(text!("faults.of-nodes"), Kind::on(Shelf::Nodes).collect()) }
                { group(text!("faults.of-traffic"), Kind::on(Shelf::Traffic).collect()) }
                { group(text!("faults.of-operators"), Kind::on(Shelf::Operators).collect()) }
            </Dialog>
        }
    }
}
