//! The guided interview (format version 1, [`guided`](faultline_guided)), kept for existing files and links.
//!
//! Workers execute the runs ([`queue`]). The URL always holds all answers, so a reload, Back and a copied
//! link reproduce the session. [`page`] is a step's layout, [`parts`] has the questions and decisions,
//! [`runs`] the experiments and their results, and [`card`] the scorecard.

mod card;
mod chart;
mod page;
mod parts;
mod runs;
mod state;
mod words;

use crate::view::View;
use yew::prelude::*;

#[derive(Clone, PartialEq, Properties)]
pub struct Guided {
    /// The contents of the interview question's file.
    pub text: AttrValue,
    /// The URL path `question/step/answers`. The last two segments are optional.
    pub path: AttrValue,
}

impl View for Guided {
    fn view(&self) -> Html {
        html! { <state::Interview ..self.clone() /> }
    }
}
