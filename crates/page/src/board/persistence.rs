//! Saves boards in the browser's local storage, and keeps tabs that show the same board in sync.

use super::BoardEditors;
use super::act::Act;
use super::start::written_out;
use super::state::{Editor, designs};
use crate::route::Route;
use faultline_scenario as scenario;
use faultline_scenario::document::parse_tree;
use faultline_scenario::draft::as_on_board;
use faultline_texts::text;
use gloo::events::EventListener;
use wasm_bindgen::JsCast;
use web_sys::Storage;
use yew::Callback;

/// Storage key of the design currently on the board.
const KEPT: &str = "faultline-board";
/// Prefix of the storage keys of saved designs. The time of saving follows, in ms.
const SHELVED: &str = "faultline-board-design-";
const SHELVED_MAX: usize = 50;
/// Maximum size of a stored scenario, in bytes. A larger scenario can be saved as a file.
const KEPT_BYTES_MAX: usize = 512 << 10;

/// Returns the storage key of the design edited at `route`. `None` for interviews, which store their own
/// design, and for runs kept in the URL.
fn entry(route: &Route) -> Option<String> {
    match route {
        Route::Build => Some(KEPT.to_string()),
        Route::Challenge(name) => Some(format!("{KEPT}-challenge-{name}")),
        _ => None,
    }
}

/// Returns the scenario last stored for the board at `route`, if it is still valid.
pub fn kept(route: &Route) -> Option<String> {
    let text = storage()?.get_item(&entry(route)?).ok()??;
    scenario::parse(&text).is_ok().then_some(text)
}

pub fn keep(route: &Route, scenario: &str) {
    // If storage is full, the previous version stays.
    let _ = entry(route).map(|entry| put(&entry, scenario));
}

/// Returns the storage key and scenario of each saved design, newest first, excluding the design on the
/// board.
pub fn saved() -> Vec<(String, String)> {
    let Some(storage) = storage() else { return Vec::new() };
    let entries = (0..storage.length().unwrap_or(0)).filter_map(|number| storage.key(number).ok()?);
    let with_text = |entry: String| Some((entry.clone(), storage.get_item(&entry).ok()??));
    let mut all: Vec<(String, String)> =
        entries.filter(|entry| entry.starts_with(SHELVED)).filter_map(with_text).collect();
    all.sort_by(|one, other| other.0.cmp(&one.0));
    all
}

/// Adds a scenario to the saved designs. The error is a message for the user.
pub fn save_design(scenario: &str) -> Result<(), String> {
    let all = saved();
    if all.iter().any(|(_, kept)| kept == scenario) {
        return Ok(());
    }
    if all.len() >= SHELVED_MAX {
        return Err(text!("designs.too-many", most = SHELVED_MAX));
    }
    put(&format!("{SHELVED}{:.0}", js_sys::Date::now()), scenario)
}

/// Makes `scenario` the design being edited, and deletes its saved `entry`. The previous design is saved
/// unless it is empty. An error loses no design.
pub fn exchange(scenario: &str, entry: Option<&str>) -> Result<(), String> {
    let has_parts = |text: &String| {
        let drawn = as_on_board(&parse_tree(text).unwrap_or_default());
        designs(&drawn)
            .iter()
            .any(|design| design["design"]["parts"].as_object().is_none_or(|parts| !parts.is_empty()))
    };
    entry.into_iter().for_each(forget);
    let exchanged = kept(&Route::Build)
        .filter(has_parts)
        .map_or(Ok(()), |open| save_design(&open))
        .and_then(|()| put(KEPT, scenario));
    if let Some(entry) = entry.filter(|_| exchanged.is_err()) {
        put(entry, scenario)?;
    }
    exchanged
}

pub fn forget(entry: &str) {
    let _ = storage().map(|storage| storage.remove_item(entry));
}

fn put(entry: &str, scenario: &str) -> Result<(), String> {
    let kept = storage()
        .filter(|_| scenario.len() <= KEPT_BYTES_MAX)
        .and_then(|storage| storage.set_item(entry, scenario).ok());
    kept.ok_or_else(|| text!("designs.no-room").to_string())
}

fn storage() -> Option<Storage> {
    web_sys::window()?.local_storage().ok().flatten()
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
