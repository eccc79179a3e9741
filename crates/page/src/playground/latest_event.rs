//! The latest narration line in large type, for presentation mode.

use crate::playground::marked;
use crate::view::View;
use faultline_texts::text;
use faultline_words::frame::Line;
use faultline_words::story::read;
use std::collections::VecDeque;
use std::rc::Rc;
use yew::prelude::*;

#[derive(PartialEq)]
pub struct LatestEvent {
    pub story: Rc<VecDeque<Line>>,
    pub hues: Rc<Vec<u8>>,
    pub names: Rc<Vec<String>>,
}

impl View for LatestEvent {
    fn view(&self) -> Html {
        let sentences = read(self.story.iter());
        let Some(last) = sentences.last() else {
            return html! { <p>{ text!("story.nothing") }</p> };
        };
        let is_of_some = last.clusters.len() < self.names.len();
        let name = |cluster: &u8| {
            let (hue, name) = (self.hues.get(usize::from(*cluster))?, self.names.get(usize::from(*cluster))?);
            Some(html! { <span class={classes!("of-cluster", format!("k{hue}"))}>{ name.clone() }</span> })
        };
        html! {
            <p>if is_of_some { { for last.clusters.iter().filter_map(name) } }{ marked(&last.line.text) }</p>
        }
    }
}
