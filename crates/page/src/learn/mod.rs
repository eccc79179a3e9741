//! Lessons: their chapters (`#/learn`), each as a page to read and to break things on (`#/learn/quorums`),
//! and the words that they use (`#/learn/glossary`).
//!
//! What a lesson is stands in [`learn`](faultline_learn). The page reads the site's files: whoever adds one adds a lesson.
//! [`state`] is what the page knows and what can happen to it; [`open`] is one lesson with what its reader has done of
//! it, and [`progress`] what is kept of that. [`way`] draws the chapters, [`lesson`] a lesson, out of [`words`], [`prediction`]s,
//! [`task`]s and live figures; [`alone`] shows one figure by itself. [`hand_in`] saves the work, [`replay`] runs it once more for that, and
//! [`handed_in`] shows it to a teacher.

mod alone;
mod answers;
mod formula;
pub mod framed;
mod glossary;
mod hand_in;
mod handed_in;
mod lesson;
mod open;
mod prediction;
pub mod progress;
mod question;
pub mod replay;
mod sheet;
mod state;
mod task;
mod way;
mod words;

use super::later::later;
use super::teach::{self, TeachPage};
use super::view::View;
use yew::prelude::*;

pub use glossary::meaning;
pub use handed_in::panel as hand_in_panel;
pub use state::{Entry, Explained, GLOSSARY, Message, chapters, read_entries, read_index, read_lesson};
pub use way::duration;
pub use words::{line, measured, part};

/// All of it. `path` is what stands behind `#/learn/`.
#[derive(PartialEq)]
pub struct LearnPage {
    pub path: AttrValue,
    /// How many files were opened in this tab: one of them may be the lesson.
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
