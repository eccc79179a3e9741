//! The UI of the on-call game. [`on_call`](faultline_on_call) generates and grades the incidents.
//!
//! [`state`] tracks the player's progress, and [`list`] offers the incidents. [`desk`] shows one incident:
//! its [`dashboard`]s, the [`diagnosis`] with its fixes, and finally the [`postmortem`]. The URL holds the
//! incident and its seed.

mod dashboard;
mod desk;
mod diagnosis;
mod list;
mod postmortem;
mod state;

use crate::app::Message;
use crate::view::View;
use yew::prelude::*;

/// The on-call page. `path` is the URL path after `#/on-call/`, such as `the-bank/7`, or empty for the list.
#[derive(PartialEq)]
pub struct OnCallPage {
    pub path: AttrValue,
    pub send: Callback<Message>,
}

impl View for OnCallPage {
    fn view(&self) -> Html {
        html! { <state::OnCall path={self.path.clone()} to_app={self.send.clone()} /> }
    }
}
