//! Challenges: a list of them (`#/challenges`), and each as a design to mend on the board (`#/challenge/old-prices`).
//!
//! What a challenge is, and how an attempt is judged, stands in [`challenge`](faultline_challenge). [`panel`] says beside the board
//! what is asked, and lets the worker judge what is drawn; [`list`] shows all, and [`won`] is what the browser keeps. All of it
//! is loaded with the board.

mod list;
mod panel;
pub mod won;

use super::app::Message;
use super::board::keeping::kept;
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

/// All challenges, to choose one from.
#[derive(PartialEq)]
pub struct ChallengeList {}

impl View for ChallengeList {
    fn view(&self) -> Html {
        html! { <list::List /> }
    }
}

/// What stands beside the board while a challenge is played.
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

/// Opens the board of a challenge as it was left, or with the design that it begins with.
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

/// A challenge of the site, as text and as what it says.
async fn read(name: &str) -> Result<(String, Challenge), String> {
    if !super::gallery::is_name(name) {
        return Err(text!("challenge.none-such", name));
    }
    let text = site::read(&format!("{FOLDER}/{name}.json")).await?;
    let challenge = Challenge::parse(&text).map_err(|error| error.to_string())?;
    Ok((text, challenge))
}
