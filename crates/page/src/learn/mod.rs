//! The Learn section: the chapters (`#/learn`), each lesson as an interactive page (`#/learn/quorums`), and
//! the glossary (`#/learn/glossary`).
//!
//! [`learn`](faultline_learn) defines the lesson format. Lessons are loaded from the site's files, so adding
//! a file adds a lesson. [`state`] has the section's state and messages, [`open`] is the open lesson with the
//! reader's work, and [`progress`] stores that work. [`front_page`] renders the chapters. [`lesson`] renders a
//! lesson from [`words`], [`prediction`]s, [`task`]s and live figures, and [`alone`] shows a single figure.
//! [`hand_in`] saves a submission, [`replay`] reruns its tasks, and [`submission_view`] shows it to a teacher.

mod alone;
mod answers;
mod formula;
pub mod framed;
mod front_page;
mod glossary;
pub mod hand_in;
mod lesson;
mod open;
mod prediction;
mod program;
pub mod progress;
mod question;
pub mod replay;
mod sheet;
mod state;
mod submission_view;
mod task;
pub mod words;

use crate::later::later;
use crate::teach::{self, TeachPage};
use crate::view::View;
use yew::prelude::*;

pub use faultline_learn::listing::{Entry, chapters};
pub use faultline_learn::plan::duration;
pub use glossary::meaning;
pub use state::{Explained, GLOSSARY, Message, read_entries, read_index, read_lesson};
pub use submission_view::panel as hand_in_panel;
pub use words::{line, measured, part};

/// The Learn section's page. `path` is the URL path after `#/learn/`.
#[derive(PartialEq)]
pub struct LearnPage {
    pub path: AttrValue,
    /// Count of files opened in this tab. A change reloads the lesson, which may be such a file.
    pub files: u32,
}

impl View for LearnPage {
    fn view(&self) -> Html {
        if self.path == teach::PATH {
            return later!(teach, TeachPage { files: self.files });
        }
        html! { <state::Learn key={self.files} path={self.path.clone()} /> }
    }
}
