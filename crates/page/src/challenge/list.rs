//! All challenges of the site, in the order of their `index.json`.

use super::{FOLDER, won};
use crate::icon::icon;
use crate::progress_file;
use crate::site;
use faultline_texts::text;
use serde::Deserialize;
use yew::prelude::*;

#[derive(Deserialize)]
pub struct Entry {
    name: String,
    title: String,
    about: String,
}

/// The list of challenges. Holds `None` while the index is loading.
pub struct List(Option<Result<Vec<Entry>, String>>);

impl Component for List {
    type Message = Result<Vec<Entry>, String>;
    type Properties = ();

    fn create(context: &Context<Self>) -> List {
        let loaded = context.link().callback(|entries| entries);
        yew::platform::spawn_local(async move {
            let text = site::read(&format!("{FOLDER}/index.json")).await;
            loaded.emit(text.and_then(|text| serde_json::from_str(&text).map_err(|error| error.to_string())));
        });
        List(None)
    }

    fn update(&mut self, _: &Context<Self>, entries: Self::Message) -> bool {
        self.0 = Some(entries);
        true
    }

    fn view(&self, _: &Context<Self>) -> Html {
        let content = match &self.0 {
            None => html! { <p class="loading" role="status">{ text!("page.loading") }</p> },
            Some(Err(why)) => html! { <p class="loading" role="alert">{ why.clone() }</p> },
            Some(Ok(entries)) => {
                html! {
                    <>
                        <ol class="cards challenges">{ for entries.iter().enumerate().map(card) }</ol>
                        { progress_file::controls() }
                    </>
                }
            }
        };
        html! {
            <main class="gallery">
                <div class="gallery-head">
                    <h1>{ text!("challenge.title") }</h1>
                    <p>{ text!("challenge.about") }</p>
                    { crate::language::english_note() }
                </div>
                { content }
            </main>
        }
    }
}

fn card((place, entry): (usize, &Entry)) -> Html {
    let is_won = won::is_won(&entry.name);
    html! {
        <li key={entry.name.clone()} class="card">
            <p class={classes!("challenge-number", is_won.then_some("won"))}>
                if is_won { { icon("ok") }{ text!("challenge.won") } } else { { place + 1 } }
            </p>
            <h2 lang="en"><a href={format!("#/challenge/{}", entry.name)}>{ entry.title.clone() }</a></h2>
            <p class="question" lang="en">{ entry.about.clone() }</p>
        </li>
    }
}
