//! The pictures of several runs, each under a heading.

use super::LiveFigure;
use crate::view::View;
use faultline_learn::figure::{Figure, Part};
use std::rc::Rc;
use yew::prelude::*;

#[derive(PartialEq)]
pub struct Beside {
    /// The heading and share link of each run.
    pub runs: Vec<(&'static str, AttrValue)>,
}

impl View for Beside {
    fn view(&self) -> Html {
        let figure = Rc::new(Figure { show: vec![Part::Picture], ..Figure::of("") });
        let run = |(title, link): &(&'static str, AttrValue)| html! { <section><h3>{ *title }</h3><LiveFigure figure={figure.clone()} link={link.clone()} /></section> };
        html! { <div class="beside-runs">{ for self.runs.iter().map(run) }</div> }
    }
}
