//! *Break it* and *Fix it*: the weak spots of the open design, and the fixes that make it hold.
//!
//! [`dialog`] shows the [`form`], and then the [`inquiry`]: the table of [`weak_spots`], the [`answer`] of a search for several
//! faults, and the [`fixes`]. [`inquiry`] and [`fault_search`] do their work on worker pools. [`attacked`] is a search
//! embedded in a task.

mod answer;
mod attacked;
mod dialog;
mod fault_search;
mod fixes;
mod form;
mod inquiry;
mod using;
mod weak_spots;

pub use attacked::Attacked;

use crate::app::Message;
use crate::view::View;
use faultline_page_state::running::Running;
use faultline_page_state::shared::Shared;
use faultline_words::frame::Layout;
use yew::prelude::*;

/// Properties of the dialog of *Break it* and *Fix it*.
#[derive(Clone, PartialEq, Properties)]
pub struct BreakPanel {
    pub running: Shared<Running>,
    pub layout: Shared<Layout>,
    /// Index of the design that is selected initially.
    pub cluster: u8,
    /// Whether it begins at once, and goes on to the fixes by itself.
    pub fixes: bool,
    pub send: Callback<Message>,
}

impl View for BreakPanel {
    fn view(&self) -> Html {
        html! { if !self.running.text.is_empty() { <dialog::Breaking ..self.clone() /> } }
    }
}
