//! An interview of format version 1 ([`guided`](faultline_guided)), for the files and links that people have.
//!
//! Runs are done by workers ([`queue`]). The address always holds the whole walk: reloading, Back and a copied link all reproduce it.
//! [`page`] is the frame of a step, [`parts`] what is asked and decided, [`runs`] experiments and what came of them,
//! [`card`] the scorecard.

mod card;
mod chart;
mod page;
mod parts;
mod queue;
mod runs;
mod state;
mod words;

use crate::view::View;
use yew::prelude::*;

#[derive(Clone, PartialEq, Properties)]
pub struct Guided {
    /// The question's file.
    pub text: AttrValue,
    /// `question/step/answers`; the last two may be missing.
    pub path: AttrValue,
}

impl View for Guided {
    fn view(&self) -> Html {
        html! { <state::Interview ..self.clone() /> }
    }
}
