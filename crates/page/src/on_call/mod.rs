//! On call: a page of its own. What is drawn and judged is [`on_call`](faultline_on_call)'s; here it is shown.
//!
//! [`state`] knows where the player is. [`list`] offers the incidents. [`desk`] is one night: [`dashboard`]s to look at, the
//! [`diagnosis`] with its mends, and at the end the [`account`]. The address holds the incident and its seed.

mod account;
mod dashboard;
mod desk;
mod diagnosis;
mod list;
mod state;

use crate::app::Message;
use crate::view::View;
use yew::prelude::*;

/// All of it. `path` is what stands behind `#/on-call/`, such as `the-bank/7`; empty for the list.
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
