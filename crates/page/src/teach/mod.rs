//! The teacher's page (`#/learn/for-teachers`), which grades submissions and checks lessons with the same
//! code as the command line.
//!
//! [`folders`] lists the dropped files, and the [`inbox`] holds them and their results in memory. The
//! [`materials`] are the lessons and scenarios that they need. [`state`] hands the jobs to workers. [`view`]
//! renders the page from [`tables`], [`answers`] and [`lessons`]. A lesson can be exported as a SCORM
//! [`package`].

mod answers;
pub mod folders;
pub mod inbox;
mod lessons;
mod marks;
mod materials;
pub mod package;
mod state;
mod tables;
mod view;
mod wording;

use crate::view::View;
use yew::prelude::*;

/// The teacher's page's URL path after `#/learn/`.
pub const PATH: &str = "for-teachers";

#[derive(PartialEq)]
pub struct TeachPage {
    /// Count of files opened in this tab. A change refreshes the page, since the files may be for grading.
    pub files: u32,
}

impl View for TeachPage {
    fn view(&self) -> Html {
        html! { <state::Teach key={self.files} /> }
    }
}
