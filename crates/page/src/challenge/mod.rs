//! Challenges: the list (`#/challenges`), and each challenge as a design to fix on the board
//! (`#/challenge/old-prices`).
//!
//! [`challenge`](faultline_challenge) defines challenges and how attempts are judged. [`panel`] shows the
//! goals beside the board and has a worker judge the design; [`list`] shows all challenges, and [`won`]
//! stores which were won. The module is loaded with the board.

mod list;
mod panel;
pub mod won;

use crate::app::{Begin, Message};
use crate::board::persistence::kept;
use crate::in_later_part;
use crate::site;
use crate::view::View;
use faultline_challenge::file::Challenge;
use faultline_page_state::route::{Route, Task};
use faultline_page_state::running::Running;
use faultline_page_state::shared::Shared;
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

in_later_part! {
    board,
    pub fn load_challenges() -> Result<Begin, SplitLoaderError> {
        Ok(|name| Box::pin(async move {
            let challenge = read(&name).await?;
            kept(&Route::Task(Task::Challenge, name)).map_or_else(|| opening(&challenge), Ok)
        }))
    }
}

/// The scenario (JSON) that a challenge begins with.
fn opening(challenge: &Challenge) -> Result<String, String> {
    let scenario = challenge.opening().map_err(|error| error.to_string())?;
    serde_json::to_string(&scenario).map_err(|error| error.to_string())
}

async fn read(name: &str) -> Result<Challenge, String> {
    if !crate::gallery::is_name(name) {
        return Err(text!("challenge.none-such", name));
    }
    let text = site::read(&format!("{FOLDER}/{name}.json")).await?;
    Challenge::parse(&text).map_err(|error| error.to_string())
}
