//! The incidents to choose from, as `static/incidents/index.json` lists them.

use crate::icon::icon;
use crate::storage::{self, keys::SOLVED_INCIDENT};
use faultline_scenario::parse::read_file;
use faultline_texts::text;
use serde::Deserialize;
use yew::prelude::*;

#[derive(Deserialize)]
pub struct Listed {
    name: String,
    title: String,
    about: String,
}

pub fn parse(text: &str) -> Result<Vec<Listed>, String> {
    read_file(text, |_| Vec::new())
        .map_err(|error| error.in_file("index"))
        .map_err(|error| format!("static/incidents/index.json: {error}"))
}

pub fn address(name: &str, seed: u32) -> String {
    format!("#/on-call/{name}/{seed}")
}

pub fn view(listed: &[Listed], seed: u32) -> Html {
    let card = |incident: &Listed| {
        html! {
            <li><a href={address(&incident.name, seed)}>
                <h2 lang="en">{ incident.title.clone() }</h2>
                <p lang="en">{ incident.about.clone() }</p>
                if storage::read_text(&format!("{SOLVED_INCIDENT}{}", incident.name)).is_some() {
                    <p class="oc-solved">{ icon("ok") }{ text!("on_call.was-solved") }</p>
                }
            </a></li>
        }
    };
    // The seed's remainder picks the fault model, so use other digits to pick the incident.
    let any = listed.get(seed as usize / 100 % listed.len().max(1));
    html! {
        <main class="on-call oc-list">
            <div class="oc-welcome">
                <p class="oc-alarm" aria-hidden="true">{ "03:00" }</p>
                <div><h1>{ text!("on_call.title") }</h1><p>{ text!("on_call.about") }</p>{ crate::language::english_note() }</div>
                if let Some(any) = any {
                    <a class="button oc-go" href={address(&any.name, seed)}>{ icon("dice") }{ text!("on_call.any") }</a>
                }
            </div>
            <ul>{ for listed.iter().map(card) }</ul>
        </main>
    }
}
