//! The list of a run's branches. Every timeline that was tried is kept.

use crate::app::Message;
use crate::dialog::{Anchor, Dialog};
use crate::icon::icon;
use crate::number;
use crate::view::View;
use faultline_driver::protocol::ToWorker;
use faultline_texts::text;
use faultline_words::frame::BranchFrame;
use std::rc::Rc;
use yew::prelude::*;

#[derive(PartialEq)]
pub struct Futures {
    pub branches: Rc<Vec<BranchFrame>>,
    pub anchor: Anchor,
    pub send: Callback<Message>,
}

impl View for Futures {
    fn view(&self) -> Html {
        let branch = |branch: &BranchFrame| {
            let id = branch.id;
            let onclick = self.send.reform(move |_| Message::Send(ToWorker::SwitchBranch { id }));
            let end = number::clock(branch.frontier_ns);
            let words = match branch.parent {
                Some(_) => text!("futures.left", left = number::clock(branch.forked_at_ns), end),
                None => text!("futures.run", end),
            };
            html! {
                <button key={id} aria-pressed={branch.current.to_string()} {onclick}>
                    { icon(if branch.current { "ok" } else { "branch" }) }
                    <span><b>{ branch.label.clone() }</b><br />{ words }</span>
                </button>
            }
        };
        html! {
            <Dialog title={text!("futures.title")} class="menu" anchor={self.anchor} on_close={self.send.reform(|()| Message::ClosePopup)}>
                <p>{ text!("futures.about") }</p>
                <div class="menu-list">{ for self.branches.iter().map(branch) }</div>
            </Dialog>
        }
    }
}
