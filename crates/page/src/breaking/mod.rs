//! "Can it be broken?": a search for the fewest faults that break a promise of the open design.
//!
//! [`fault_search`] runs the search on a worker pool. [`dialog`] shows the [`form`] and the [`answer`]. [`attacked`]
//! is a search embedded in a task.

mod answer;
mod attacked;
mod dialog;
mod fault_search;
mod form;

pub use attacked::Attacked;

use super::app::Message;
use super::running::Running;
use super::shared::Shared;
use super::view::View;
use faultline_session::frame::Layout;
use yew::prelude::*;

/// Properties of the "Can it be broken?" dialog.
#[derive(Clone, PartialEq, Properties)]
pub struct BreakPanel {
    pub running: Shared<Running>,
    pub layout: Shared<Layout>,
    /// Index of the design that is selected initially.
    pub cluster: u8,
    pub send: Callback<Message>,
}

impl View for BreakPanel {
    fn view(&self) -> Html {
        html! { if !self.running.text.is_empty() { <dialog::Breaking ..self.clone() /> } }
    }
}
