//! The glossary of terms used in lessons, as inline explanations and as a page.

use super::state::{Learn, TITLE};
use crate::markup::render;
use faultline_learn::glossary::Entry;
use faultline_learn::markup;
use faultline_texts::text;
use yew::prelude::*;

impl Learn {
    pub fn glossary_page(&self) -> Html {
        let content = match &self.glossary {
            None => html! { <p class="loading" role="status">{ text!("learn.loading") }</p> },
            Some(Err(why)) => html! { <p class="loading" role="alert">{ why.clone() }</p> },
            Some(Ok(glossary)) => render(markup::glossary(&glossary.entries)),
        };
        html! {
            <main class="gallery learn">
                <div class="gallery-head">
                    <p class="where"><a href="#/learn">{ text!("learn.all") }</a></p>
                    <h1 id={TITLE} tabindex="-1">{ text!("learn.glossary") }</h1>
                    <p>{ text!("learn.glossary_about") }</p>
                </div>
                { content }
            </main>
        }
    }
}

/// Renders a term's definition and its names in real products.
pub fn meaning(entry: &Entry) -> Html {
    render(markup::meaning(entry))
}
