//! "Can it be broken?": a search for the fewest faults that break a promise of the design that is open.
//!
//! [`hunt`] does a search in a pool of workers. [`dialog`] holds what is asked ([`form`]) and what came of it ([`answer`]).
//! [`attacked`] is a search that a task asks for.

mod answer;
mod attacked;
mod dialog;
mod form;
mod hunt;

pub use attacked::Attacked;

use super::app::Message;
use super::running::Running;
use super::shared::Shared;
use super::view::View;
use faultline_session::frame::Layout;
use yew::prelude::*;

/// The dialog.
#[derive(Clone, PartialEq, Properties)]
pub struct BreakPanel {
    pub running: Shared<Running>,
    pub layout: Shared<Layout>,
    /// The design that is in front.
    pub cluster: u8,
    pub send: Callback<Message>,
}

impl View for BreakPanel {
    fn view(&self) -> Html {
        html! { if !self.running.text.is_empty() { <dialog::Breaking ..self.clone() /> } }
    }
}
