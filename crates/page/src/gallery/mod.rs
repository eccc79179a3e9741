//! The gallery of bundled scenarios, in the order of their `index.json`. The gallery page is loaded on
//! demand.

mod card;
mod design_sketch;
mod sketch;
mod view;

use crate::site;
use faultline_texts::text;

pub use card::{Card, Listed};
pub use view::{Gallery, card as show};

const FOLDER: &str = "static/scenarios";

/// Returns whether `name` is a valid content name: lower-case letters, digits and hyphens.
pub fn is_name(name: &str) -> bool {
    !name.is_empty()
        && name.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-')
}

/// Returns the site path of a scenario's file.
pub fn file_of(name: &str) -> String {
    format!("{FOLDER}/{name}.json")
}

/// Loads the names of all bundled scenarios, in order.
pub async fn read_names() -> Result<Vec<String>, String> {
    Ok(read_index().await?.into_iter().map(|listed| listed.name).collect())
}

/// Loads the index of bundled scenarios, with their groups and levels.
pub async fn read_index() -> Result<Vec<Listed>, String> {
    let text = site::read(&format!("{FOLDER}/index.json")).await?;
    let names = card::parse_index(&text);
    if names.is_empty() { Err(text!("gallery.no-names", folder = FOLDER)) } else { Ok(names) }
}

/// Loads the gallery cards of these scenarios. Skips unreadable files, and fails only if no card loads.
pub async fn read_cards(names: Vec<Listed>) -> Result<Vec<Card>, String> {
    let mut cards = Vec::new();
    let mut failure = None;
    // Fetch concurrently, to avoid one round trip per file.
    let texts: Vec<_> = names.iter().map(|listed| site::begin_to_read(&file_of(&listed.name))).collect();
    for (listed, text) in names.into_iter().zip(texts) {
        match text.await {
            Ok(text) => cards.extend(Card::parse(&listed, &text)),
            Err(why) => failure = Some(why),
        }
    }
    match failure {
        Some(why) if cards.is_empty() => Err(why),
        _ => Ok(cards),
    }
}

pub fn set_title(title: &str) {
    if let Some(document) = web_sys::window().and_then(|window| window.document()) {
        document.set_title(&format!("{title} – Faultline"));
    }
}
