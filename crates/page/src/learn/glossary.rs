//! The glossary of terms used in lessons, as inline explanations and as a page.

use super::state::{Learn, TITLE};
use faultline_learn::glossary::Entry;
use faultline_texts::text;
use yew::prelude::*;

impl Learn {
    pub fn glossary_page(&self) -> Html {
        let content = match &self.glossary {
            None => html! { <p class="loading" role="status">{ text!("learn.loading") }</p> },
            Some(Err(why)) => html! { <p class="loading" role="alert">{ why.clone() }</p> },
            Some(Ok(glossary)) => {
                html! { <dl class="glossary">{ for glossary.entries.iter().map(entry) }</dl> }
            }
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

fn entry(entry: &Entry) -> Html {
    let english =
        entry.english_term().map(|term| html! { <small lang="en">{ format!(" ({term})") }</small> });
    html! { <div key={entry.term.clone()}><dt>{ entry.term.clone() }{ english }</dt><dd>{ meaning(entry) }</dd></div> }
}

/// Renders a term's definition and its names in real products.
pub fn meaning(entry: &Entry) -> Html {
    let product = |(product, called): (&str, &str)| {
        html! { <li lang="en"><b>{ product.to_string() }</b>{ format!(" {called}") }</li> }
    };
    html! {
        <>
            <p>{ entry.means.clone() }</p>
            if !entry.products.is_empty() {
                <ul class="products" aria-label={text!("learn.products")}>{ for entry.product_names().map(product) }</ul>
            }
        </>
    }
}
