//! Saves boards in the browser's local storage, and keeps tabs that show the same board in sync.

use super::BoardEditors;
use super::act::Act;
use super::start::written_out;
use super::state::{Editor, designs};
use crate::storage::{self, keys};
use faultline_page_state::route::{Route, Task};
use faultline_scenario as scenario;
use faultline_scenario::document::parse_tree;
use faultline_scenario::draft::as_on_board;
use faultline_texts::text;
use gloo::events::EventListener;
use wasm_bindgen::JsCast;
use yew::Callback;

const DESIGNS_MAX: usize = 50;

/// Returns the storage key of the design edited at `route`. `None` for interviews, which store their own
/// design, and for runs kept in the URL.
fn entry(route: &Route) -> Option<String> {
    match route {
        Route::Build => Some(keys::BOARD.to_string()),
        Route::Task(Task::Challenge, name) => Some(format!("{}{name}", keys::CHALLENGE_BOARD)),
        Route::Task(Task::Level, name) => Some(format!("{}{name}", keys::LEVEL_BOARD)),
        _ => None,
    }
}

/// Returns the scenario last stored for the board at `route`, if it is still valid.
pub fn kept(route: &Route) -> Option<String> {
    let text = storage::read_text(&entry(route)?)?;
    scenario::parse(&text).is_ok().then_some(text)
}

/// Stores the design on the board. It replaces the stored one, which this tab follows.
pub fn keep(route: &Route, scenario: &str) {
    entry(route).iter().for_each(|entry| _ = storage::write_text(entry, scenario));
}

/// One of *My designs*. It never changes: the board works on a copy.
pub struct Saved {
    pub key: String,
    pub scenario: String,
}

impl Saved {
    /// Returns the time of saving in ms since the Unix epoch, or `None` for a board that came from a progress file.
    pub fn saved_ms(&self) -> Option<f64> {
        self.key.strip_prefix(keys::DESIGN).filter(|time| !time.starts_with('0'))?.parse().ok()
    }
}

/// Returns the saved designs, newest first.
pub fn saved() -> Vec<Saved> {
    let all = storage::with(|store| store.keys(keys::DESIGN)).into_iter().rev();
    all.filter_map(|key| Some(Saved { scenario: storage::read_text(&key)?, key })).collect()
}

/// Adds a scenario to the saved designs. Returns `false` if it is among them already. The error is a message for the user.
pub fn save_design(scenario: &str) -> Result<bool, String> {
    let (all, new) = (saved(), written_out(scenario));
    if all
        .iter()
        .any(|saved| saved.scenario == scenario || new.is_ok() && written_out(&saved.scenario) == new)
    {
        return Ok(false);
    }
    if all.len() >= DESIGNS_MAX {
        return Err(text!("designs.too-many", most = DESIGNS_MAX));
    }
    let after_newest = all.iter().filter_map(Saved::saved_ms).fold(0.0, f64::max) + 1.0;
    put(&format!("{}{:.0}", keys::DESIGN, js_sys::Date::now().max(after_newest)), scenario).map(|()| true)
}

/// Puts `scenario` on the board. The design that was there is saved first, unless it is empty.
pub fn replace_board(scenario: &str) -> Result<(), String> {
    let has_parts = |text: &String| keys::has_parts(&parse_tree(text).unwrap_or_default());
    kept(&Route::Build).filter(has_parts).map(|open| save_design(&open)).transpose()?;
    put(keys::BOARD, scenario)
}

fn put(key: &str, scenario: &str) -> Result<(), String> {
    if storage::with(|store| store.try_set(key, scenario)) {
        Ok(())
    } else {
        Err(text!("designs.no-room").to_string())
    }
}

/// Listens for another tab's changes to the stored board at `route`.
pub(super) fn watch_other_tabs(route: &Route, act: &Callback<Act>) -> Option<EventListener> {
    let (window, entry, act) = (web_sys::window()?, entry(route)?, act.clone());
    Some(EventListener::new(&window, "storage", move |event| {
        if event.unchecked_ref::<web_sys::StorageEvent>().key().is_some_and(|key| key == entry) {
            act.emit(Act::KeptElsewhere);
        }
    }))
}

impl Editor {
    /// Adopts another tab's edits as a single undoable change.
    pub(super) fn follow_other_tab(&mut self, all: &BoardEditors) -> Option<()> {
        let mut kept = parse_tree(&written_out(&kept(&self.home)?).ok()?).ok()?;
        let draft = as_on_board(&kept);
        if draft == *self.design.draft {
            return None;
        }
        self.touch(self.touched.min(designs(&draft).len().saturating_sub(1) as u8));
        let props = &all.one(self.touched);
        // A draft needs a run with the same number of designs.
        if designs(&draft).len() != designs(&self.design.draft).len() {
            kept.as_object_mut()?.remove("draft");
            self.run(props, kept, String::new());
        }
        self.run(props, draft, text!("board.other-tab").to_string());
        self.follows_other_tab = true;
        Some(())
    }
}
