//! The player's stars and winning designs, in the browser's storage.

use crate::storage::{self, keys};
use faultline_scenario::document::parse_tree;
use faultline_texts::text;
use serde_json::Value;
use yew::prelude::*;

pub const STARS_MAX: u8 = 3;

/// Returns the most stars with which a level was won, or 0.
pub fn stars(level: &str) -> u8 {
    storage::read::<u8>(&format!("{}{level}", keys::LEVEL)).unwrap_or(0).min(STARS_MAX)
}

/// Returns the design with which a level was last won.
pub fn winning_design(level: &str) -> Option<Value> {
    let mut scenario = parse_tree(&storage::read_text(&format!("{}{level}", keys::LEVEL_WIN))?).ok()?;
    scenario.pointer_mut("/clusters/0/design").map(Value::take).filter(Value::is_object)
}

/// Records a win. `scenario` is JSON.
pub fn keep_win(level: &str, stars: u8, scenario: &str) {
    storage::write_text(&format!("{}{level}", keys::LEVEL_WIN), scenario);
    storage::update(&format!("{}{level}", keys::LEVEL), |most: &mut u8| *most = stars.max(*most));
}

pub fn stars_view(stars: u8) -> Html {
    let signs = "★".repeat(stars.into()) + &"☆".repeat(STARS_MAX.saturating_sub(stars).into());
    html! { <span class="stars" role="img" aria-label={text!("campaign.stars", stars, most = STARS_MAX)}>{ signs }</span> }
}
