//! The campaign: its levels (`#/campaign`), and each level beside the board (`#/campaign/the-slow-page`).
//!
//! [`campaign`](faultline_campaign) defines levels and judges designs. [`map`] lists the levels with their side levels,
//! [`panel`] shows one, [`progress`] stores wins, and [`offered`] limits the board to what a level has revealed.

mod map;
pub mod offered;
mod panel;
pub mod progress;
mod view;

use crate::app::{Begin, Message};
use crate::board::persistence::kept;
use crate::view::View;
use crate::{gallery, in_later_part, site};
use faultline_campaign::level::Level;
use faultline_campaign::shown::shown;
use faultline_campaign::stage::Stage;
use faultline_learn::listing::Entry;
use faultline_page_state::route::{Route, Task};
use faultline_page_state::running::Running;
use faultline_page_state::shared::Shared;
use faultline_scenario::parse::read_file;
use faultline_texts::text;
use serde_json::Value;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use wasm_split_helpers::SplitLoaderError;
use yew::prelude::*;

const FOLDER: &str = "static/campaign";

thread_local! {
    /// The level that was opened last, for its panel.
    static OPENED: RefCell<Option<Rc<Opened>>> = const { RefCell::new(None) };
}

/// The page that lists all levels.
#[derive(PartialEq)]
pub struct CampaignMap {}

impl View for CampaignMap {
    fn view(&self) -> Html {
        html! { <map::Map /> }
    }
}

/// The panel beside the board while a level is played.
#[derive(Properties, PartialEq, Clone)]
pub struct LevelPanel {
    pub name: AttrValue,
    pub running: Shared<Running>,
    /// Whether the run that is shown has ended.
    pub is_over: bool,
    pub send: Callback<Message>,
}

impl View for LevelPanel {
    fn view(&self) -> Html {
        html! { <panel::Panel key={self.name.to_string()} ..self.clone() /> }
    }
}

pub struct Opened {
    stage: Stage,
    /// The level's number in the site's list.
    number: usize,
    /// The entry after the level's own in the site's index.
    next: Option<Entry>,
    /// The title of the level's lesson.
    lesson: String,
}

in_later_part! {
    campaign,
    pub fn load_levels() -> Result<Begin, SplitLoaderError> {
        faultline_scenario::database::link_engine();
        Ok(|name| Box::pin(async move {
            let opened = Rc::new(Opened::read(&name).await?);
            offered::reveal(shown(&opened.stage));
            OPENED.set(Some(opened.clone()));
            kept(&Route::Task(Task::Level, name)).map_or_else(|| opened.scenario(&opened.start()), Ok)
        }))
    }
}

/// Reads the `index.json` of a folder of the site.
async fn index(folder: &str) -> Result<Vec<Entry>, String> {
    let file = format!("{folder}/index.json");
    read_file(&site::read(&file).await?, |_| Vec::new())
        .map_err(|error| format!("{file}: {}", error.in_file("index")))
}

impl Opened {
    async fn read(name: &str) -> Result<Opened, String> {
        let listed = index(FOLDER).await?;
        let place = listed.iter().position(|entry| entry.name() == name).filter(|_| gallery::is_name(name));
        let place = place.ok_or_else(|| text!("campaign.none-such", name))?;
        // All files are requested before the first is awaited.
        let file = |entry: &Entry| format!("{FOLDER}/{}.json", entry.name());
        let reads = Vec::from_iter(
            listed[..=place].iter().map(|entry| (entry.name(), site::begin_to_read(&file(entry)))),
        );
        let mut texts = BTreeMap::new();
        for (name, read) in reads {
            texts.insert(name, read.await);
        }
        let level = |name: &str| {
            let text = texts.get(name).ok_or_else(|| text!("campaign.not-before", name))?.clone()?;
            Level::parse(&text).map(Rc::new).map_err(|error| format!("{FOLDER}/{name}.json: {error}"))
        };
        let stage = Stage::of(level(name)?, level, |error| format!("{FOLDER}/{name}.json: {error}"))?;
        let lessons = index("static/lessons").await.unwrap_or_default();
        let lesson = lessons.iter().find(|entry| entry.name() == stage.level().lesson).map(Entry::heading);
        let lesson = lesson.unwrap_or(&stage.level().lesson).to_string();
        Ok(Opened { stage, number: place + 1, next: listed.get(place + 1).cloned(), lesson })
    }

    /// Returns the player's own design as this level begins, if they have won the level before and it can run here.
    fn own_start(&self) -> Option<Value> {
        let won = progress::winning_design(self.stage.level().after.as_ref()?)?;
        Some(self.stage.begun_with(&won)).filter(|design| self.stage.scenario(design).is_ok())
    }

    fn start(&self) -> Value {
        self.own_start().unwrap_or_else(|| self.stage.reference(0))
    }

    /// Returns the level's run of a design, as JSON.
    fn scenario(&self, design: &Value) -> Result<String, String> {
        let scenario = self.stage.scenario(design).map_err(|error| error.to_string())?;
        serde_json::to_string(&scenario).map_err(|error| error.to_string())
    }
}
