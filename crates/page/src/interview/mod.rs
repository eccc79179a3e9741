//! The interview UI. Questions and grading are in [`interview`](faultline_interview).
//!
//! The [`lobby`] lists the questions and opens one. The [`room`] is an interview in progress: a full page, or
//! a panel beside the playground's board while the candidate draws. [`talk`], [`model`], [`phases`],
//! [`numbers`], [`deep_dives`], [`alternatives`] and [`verdict`] are its views, and [`kept`] saves it in the browser. [`judging`]
//! determines which runs are needed, and the [`examiner`] executes them. [`guided`] plays files and links of
//! format version 1.

mod alternatives;
mod deep_dives;
mod guided;
mod judging;
mod kept;
mod lobby;
mod model;
mod numbers;
mod phases;
mod room;
mod tables;
mod talk;
mod verdict;

use crate::app::Message;
use crate::view::View;
use faultline_page_state::running::Running;
use faultline_page_state::shared::Shared;
use yew::prelude::*;

/// The interview view, shown as a page or beside the board.
#[derive(Clone, PartialEq, Properties)]
pub struct InterviewPage {
    /// The URL path after `#/interview/`: a question's name, followed by link data if any. Empty for the list
    /// of questions.
    pub path: AttrValue,
    /// Count of files opened in this tab. A change reloads the question, which may be such a file.
    pub files: u32,
    /// The scenario on the board, if the interview is shown beside it.
    pub board: Option<Shared<Running>>,
    pub send: Callback<Message>,
}

impl View for InterviewPage {
    fn view(&self) -> Html {
        html! { <lobby::Lobby key={self.files} ..self.clone() /> }
    }
}
