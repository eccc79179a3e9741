//! The page's part of *Undo*: it stores the history that the worker keeps, so that it survives a reload and other pages.
//!
//! The storage is that of the tab. Each board has an entry, and all other runs share one.

use super::App;
use crate::route::{self, Route};
use faultline_session::protocol::{Resumption, Steps, ToWorker};
use web_sys::Storage;

#[derive(Default)]
pub struct Stored {
    /// The entry of the run that is open.
    key: String,
    /// Whether the run that opens next is one that right-sizing made of the last one.
    pub is_sized: bool,
    pub can_undo: bool,
    pub can_redo: bool,
}

fn storage() -> Option<Storage> {
    web_sys::window()?.session_storage().ok().flatten()
}

fn key_of(route: &Route) -> String {
    let board = match route {
        Route::Build => "board",
        Route::Challenge(name) => name,
        Route::Interview(_) => "interview",
        _ => "run",
    };
    format!("faultline-history-{board}")
}

impl App {
    /// Gives the run that was just opened its history.
    pub(super) fn resume_history(&mut self) {
        let route = Route::current();
        let (key, how) = match route {
            Route::Link(_) | Route::Traffic(_) if self.history.is_sized => {
                (self.history.key.clone(), Resumption::Next)
            }
            _ if route.keeps_board() => (key_of(&route), Resumption::Board),
            _ => (key_of(&route), Resumption::IfSame),
        };
        let earlier = storage().and_then(|storage| serde_json::from_str(&storage.get_item(&key).ok()??).ok());
        self.history = Stored { key: key_of(&route), ..Stored::default() };
        self.tell(ToWorker::Resume { earlier, how });
    }

    pub(super) fn store_history(&mut self, steps: &Steps) -> bool {
        (self.history.can_undo, self.history.can_redo) = (steps.history.can_undo(), steps.history.can_redo());
        // Where there is no room, the history lasts until the page is left.
        let _ = storage()
            .zip(serde_json::to_string(steps).ok())
            .map(|(storage, text)| storage.set_item(&self.history.key, &text));
        // Somebody may have gone elsewhere meanwhile.
        if self.redrawn_at == Some(route::hash()) {
            // A link that was shared is of the run as it was.
            route::hide_link();
            // A reload brings back what the address names. The browser's storage keeps all other boards.
            if matches!(Route::current(), Route::Start | Route::Scenario(_) | Route::Link(_)) {
                route::replace_with_link(&steps.now);
            }
            self.redrawn_at = Some(route::hash());
        }
        true
    }
}
