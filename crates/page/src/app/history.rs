//! Persists the worker's undo history, so that it survives a reload or a visit to another page.
//!
//! The history is in the tab's session storage. Each board has its own entry, and all other runs share one.

use super::App;
use crate::route;
use crate::site::session_storage;
use faultline_driver::protocol::{Resumption, Steps, ToWorker};
use faultline_page_state::route::Route;
use faultline_page_state::route::Task;

#[derive(Default)]
pub struct Stored {
    /// Storage key of the open run's undo history.
    key: String,
    /// Whether the next run to open is the previous run's design as resized by the cost search.
    pub is_sized: bool,
    /// Whether the worker may still replace the new run with the stored one, which has the commands.
    pub is_resuming: bool,
    /// The URL fragment at the time of the user's last change to the run, such as an edit, a fault or a restart. From
    /// then on, the URL tracks the run.
    pub redrawn_at: Option<String>,
    pub can_undo: bool,
    pub can_redo: bool,
}

fn key_of(route: &Route) -> String {
    let board = match route {
        Route::Build => "board",
        Route::Task(Task::Challenge, name) => name,
        Route::Task(Task::Level, name) => &format!("level-{name}"),
        Route::Interview(_) => "interview",
        _ => "run",
    };
    format!("faultline-history-{board}")
}

impl App {
    /// Sends the stored undo history to the worker for the run that was just opened.
    pub(super) fn resume_history(&mut self) {
        let route = route::current();
        let (key, how) = match route {
            Route::Link(_) | Route::Traffic(_) if self.history.is_sized => {
                (self.history.key.clone(), Resumption::Next)
            }
            _ if route.keeps_board() => (key_of(&route), Resumption::Board),
            _ => (key_of(&route), Resumption::IfSame),
        };
        let earlier =
            session_storage().and_then(|storage| serde_json::from_str(&storage.get_item(&key).ok()??).ok());
        self.history = Stored {
            key: key_of(&route),
            is_resuming: true,
            redrawn_at: self.history.redrawn_at.take(),
            ..Stored::default()
        };
        self.send_to_worker(ToWorker::Resume { earlier, how });
    }

    pub(super) fn store_history(&mut self, steps: &Steps) -> bool {
        (self.history.can_undo, self.history.can_redo) = (steps.history.can_undo(), steps.history.can_redo());
        self.history.is_resuming = false;
        // If storage is full, the history lasts only until the page is left.
        let _ = session_storage()
            .zip(serde_json::to_string(steps).ok())
            .map(|(storage, text)| storage.set_item(&self.history.key, &text));
        // The user may have navigated away meanwhile.
        if self.history.redrawn_at == Some(route::hash()) {
            // A share link in the URL describes the run before this change.
            route::hide_link();
            // A reload restores the run from the URL. All other boards are restored from storage.
            if matches!(
                route::current(),
                Route::Start | Route::Scenario(_) | Route::Outage(_) | Route::Link(_)
            ) {
                route::replace_with_link(&steps.now);
            }
            self.history.redrawn_at = Some(route::hash());
        }
        true
    }
}
