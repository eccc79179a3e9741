//! The teacher's page (`#/learn/for-teachers`): it grades hand-ins and checks lessons, by the code of the command line.
//!
//! [`folders`] finds the files of a drop, and the [`pile`] keeps them with their results while the page is loaded. The [`materials`]
//! are the lessons and scenarios that they need. [`state`] gives the jobs to workers. [`view`] draws the page, out of
//! [`tables`], [`answers`] and [`lessons`]. A lesson can be saved as a [`package`].

mod answers;
pub mod folders;
mod lessons;
mod marks;
mod materials;
pub mod package;
pub mod pile;
mod state;
mod tables;
mod view;

use super::view::View;
use yew::prelude::*;

/// The page's address, behind `#/learn/`.
pub const PATH: &str = "for-teachers";

#[derive(PartialEq)]
pub struct TeachPage {
    /// How often files were opened in this tab: they may have come onto the pile.
    pub files: u32,
}

impl View for TeachPage {
    fn view(&self) -> Html {
        html! { <state::Teach key={self.files} /> }
    }
}
