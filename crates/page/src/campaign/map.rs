//! The campaign's levels by chapter, each with its stars and its side levels: challenges, incidents and real outages.

use super::progress::{STARS_MAX, stars, stars_view};
use super::{FOLDER, index};
use crate::icon::icon;
use crate::storage::{self, keys};
use crate::study::use_loaded;
use crate::{progress_file, site};
use faultline_learn::listing::{Entry, chapters};
use faultline_scenario::document::parse_tree;
use faultline_texts::text;
use std::collections::BTreeMap;
use std::rc::Rc;
use yew::prelude::*;

/// The title of each side level by its address, such as `challenge/old-prices`.
type Titles = BTreeMap<String, String>;

async fn titles() -> Titles {
    let lists = [("challenge", "challenges/index"), ("on-call", "incidents/index"), ("outage", "outages")];
    let mut titles = Titles::new();
    for (kind, read) in lists.map(|(kind, file)| (kind, site::begin_to_read(&format!("static/{file}.json"))))
    {
        let entries = parse_tree(&read.await.unwrap_or_default()).unwrap_or_default();
        titles.extend(entries.as_array().into_iter().flatten().filter_map(|entry| {
            Some((format!("{kind}/{}", entry["name"].as_str()?), entry["title"].as_str()?.to_string()))
        }));
    }
    titles
}

#[component]
pub fn Map() -> Html {
    let loaded = use_loaded(|| async { Rc::new((index(FOLDER).await, titles().await)) });
    let content = match loaded.as_deref() {
        None => html! { <p class="loading" role="status">{ text!("page.loading") }</p> },
        Some((Err(why), _)) => html! { <p class="loading" role="alert">{ why.clone() }</p> },
        Some((Ok(levels), titles)) => all(levels, titles),
    };
    html! {
        <main class="gallery campaign">
            <div class="gallery-head"><h1>{ text!("campaign.title") }</h1><p>{ text!("campaign.about") }</p></div>
            { content }
        </main>
    }
}

fn all(levels: &[Entry], titles: &Titles) -> Html {
    let number = |entry: &Entry| levels.iter().position(|own| own == entry).unwrap_or(0) + 1;
    let last_won = levels.iter().rposition(|entry| stars(entry.name()) > 0);
    let next = levels
        .iter()
        .skip(last_won.map_or(0, |place| place + 1))
        .chain(levels)
        .find(|entry| stars(entry.name()) == 0);
    let earned: usize = levels.iter().map(|entry| usize::from(stars(entry.name()))).sum();
    let chapter = |(title, entries): (&str, Vec<&Entry>)| {
        let rows = entries.iter().map(|entry| level(entry, number(entry), next == Some(entry), titles));
        let title = if entries[0].chapter.is_empty() { text!("campaign.more") } else { title };
        html! { <section class="group"><h2>{ title.to_string() }</h2><ol class="levels">{ for rows }</ol></section> }
    };
    html! {
        <>
            <p class="gallery-ways">
                if let Some(next) = next {
                    <a class="button primary" href={address(next)}>{ icon("play") }{ text!("campaign.play", number = number(next), title = next.title) }</a>
                }
                if earned > 0 { <span>{ text!("campaign.stars", stars = earned, most = levels.len() * usize::from(STARS_MAX)) }</span> }
            </p>
            { for chapters(levels).into_iter().map(chapter) }
            <p class="gallery-ways">
                <a href="#/challenges">{ text!("challenge.all") }</a><a href="#/on-call">{ text!("campaign.all-incidents") }</a>
            </p>
            { progress_file::controls() }
        </>
    }
}

pub fn address(level: &Entry) -> String {
    format!("#/campaign/{}", level.name())
}

fn level(entry: &Entry, number: usize, is_next: bool, titles: &Titles) -> Html {
    let stars = stars(entry.name());
    let sides = Vec::from_iter(entry.side.iter().filter_map(|address| side(address, titles.get(address)?)));
    html! {
        <li class={classes!(is_next.then_some("next"))}>
            <a href={address(entry)}>
                <b>{ number }</b><span><strong>{ entry.title.clone() }</strong><small>{ entry.about.clone() }</small></span>
                if stars > 0 { { stars_view(stars) } }
            </a>
            // They are for players who want more of what the level has taught.
            if !sides.is_empty() {
                <details open={stars > 0}><summary>{ text!("campaign.sides", count = sides.len()) }</summary><ul>{ for sides }</ul></details>
            }
        </li>
    }
}

fn side(address: &str, title: &str) -> Option<Html> {
    let (kind, name) = address.split_once('/')?;
    let (label, key, language) = match kind {
        "challenge" => (text!("campaign.kind.build"), keys::CHALLENGE, "en"),
        "on-call" => (text!("campaign.kind.find"), keys::SOLVED_INCIDENT, "en"),
        _ => (text!("campaign.kind.outage"), keys::OUTAGE, faultline_texts::language()),
    };
    let is_won = storage::read_text(&format!("{key}{name}")).is_some();
    Some(html! {
        <li>
            <small>{ label }</small><a href={format!("#/{address}")} lang={language}>{ title.to_string() }</a>
            if is_won { <span class="won">{ icon("ok") }{ text!("challenge.won") }</span> }
        </li>
    })
}
