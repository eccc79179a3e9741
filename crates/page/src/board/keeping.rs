//! The browser keeps what is built, and all tabs that show the same board follow each other.

use super::BoardEditors;
use super::start::written_out;
use super::state::{Act, Editor, designs, text_of};
use crate::route::Route;
use faultline_scenario as scenario;
use faultline_scenario::document::parse_tree;
use faultline_scenario::draft::as_on_board;
use faultline_texts::text;
use gloo::events::EventListener;
use js_sys::Reflect;
use web_sys::Storage;
use yew::Callback;

/// Where the browser keeps what was built last.
const KEPT: &str = "faultline-board";
/// The longest text that is kept; what is larger can be saved as a file.
const KEPT_BYTES_MAX: usize = 512 << 10;

/// The entry of the browser's storage for the board at an address. An interview keeps its own, and the address all others.
fn entry(route: &Route) -> Option<String> {
    match route {
        Route::Build => Some(KEPT.to_string()),
        Route::Challenge(name) => Some(format!("{KEPT}-challenge-{name}")),
        _ => None,
    }
}

/// The scenario that was last on the board at an address.
pub fn kept(route: &Route) -> Option<String> {
    let text = storage()?.get_item(&entry(route)?).ok()??;
    scenario::parse(&text).is_ok().then_some(text)
}

pub fn keep(route: &Route, scenario: &str) {
    if scenario.len() <= KEPT_BYTES_MAX
        && let Some((storage, entry)) = storage().zip(entry(route))
    {
        // Where there is no room, the last one stays.
        let _ = storage.set_item(&entry, scenario);
    }
}

fn storage() -> Option<Storage> {
    web_sys::window()?.local_storage().ok().flatten()
}

/// Tells when another tab has kept the board of an address.
pub(super) fn watch_other_tabs(route: &Route, act: &Callback<Act>) -> Option<EventListener> {
    let (window, entry, act) = (web_sys::window()?, entry(route)?, act.clone());
    Some(EventListener::new(&window, "storage", move |event| {
        if Reflect::get(event, &"key".into()).is_ok_and(|key| key == entry) {
            act.emit(Act::KeptElsewhere);
        }
    }))
}

impl Editor {
    /// Takes over what another tab has drawn, as one change that can be taken back.
    pub(super) fn follow_other_tab(&mut self, all: &BoardEditors) -> Option<()> {
        let mut kept = parse_tree(&written_out(&kept(&self.home)?).ok()?).ok()?;
        let draft = as_on_board(&kept);
        if draft == *self.design.draft {
            return None;
        }
        self.history.keep(text_of(&self.design.draft));
        self.touch(self.touched.min(designs(&draft).len().saturating_sub(1) as u8));
        let props = &all.one(self.touched);
        // A draft stands beside a run with as many designs.
        if designs(&draft).len() != designs(&self.design.draft).len() {
            kept.as_object_mut()?.remove("draft");
            self.run(props, kept, String::new());
        }
        self.run(props, draft, text!("board.other-tab").to_string());
        self.follows_other_tab = true;
        Some(())
    }
}
