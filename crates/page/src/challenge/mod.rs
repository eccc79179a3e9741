//! Challenges: the list (`#/challenges`), and each challenge as a design to fix on the board
//! (`#/challenge/old-prices`).
//!
//! [`challenge`](faultline_challenge) defines challenges and how attempts are judged. [`panel`] shows the
//! goals beside the board and has a worker judge the design; [`list`] shows all challenges, and [`won`]
//! stores which were won. The module is loaded with the board.

mod list;
mod panel;
pub mod won;

use super::app::Message;
use super::board::persistence::kept;
use super::route::Route;
use super::running::Running;
use super::shared::Shared;
use super::site;
use super::view::View;
use crate::in_later_part;
use faultline_challenge::file::Challenge;
use faultline_texts::text;
use wasm_split_helpers::SplitLoaderError;
use yew::prelude::*;

const FOLDER: &str = "static/challenges";

/// The page that lists all challenges.
#[derive(PartialEq)]
pub struct ChallengeList {}

impl View for ChallengeList {
    fn view(&self) -> Html {
        html! { <list::List /> }
    }
}

/// The panel beside the board while a challenge is played.
#[derive(Properties, PartialEq, Clone)]
pub struct ChallengePanel {
    pub name: AttrValue,
    pub running: Shared<Running>,
    pub send: Callback<Message>,
}

impl View for ChallengePanel {
    fn view(&self) -> Html {
        html! { <panel::Panel key={self.name.to_string()} ..self.clone() /> }
    }
}

/// Opens a challenge's board as the user left it, or with the starting design.
pub type Begin = fn(String, Callback<Message>);

in_later_part! {
    board,
    pub fn load_challenges() -> Result<Begin, SplitLoaderError> {
        Ok(|name, send| {
            yew::platform::spawn_local(async move {
                let opened = read(&name).await.and_then(|(_, challenge)| {
                    kept(&Route::Challenge(name.clone())).map_or_else(|| opening(&challenge), Ok)
                });
                send.emit(match opened {
                    Ok(scenario) => Message::OpenChallenge { name, scenario },
                    Err(why) => Message::NotOpened(Route::Challenge(name), why),
                });
            });
        })
    }
}

/// The scenario (JSON) that a challenge begins with.
fn opening(challenge: &Challenge) -> Result<String, String> {
    let scenario = challenge.opening().map_err(|error| error.to_string())?;
    serde_json::to_string(&scenario).map_err(|error| error.to_string())
}

/// Loads a bundled challenge, and returns its JSON text and parsed form.
async fn read(name: &str) -> Result<(String, Challenge), String> {
    if !super::gallery::is_name(name) {
        return Err(text!("challenge.none-such", name));
    }
    let text = site::read(&format!("{FOLDER}/{name}.json")).await?;
    let challenge = Challenge::parse(&text).map_err(|error| error.to_string())?;
    Ok((text, challenge))
}
