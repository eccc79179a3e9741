//! What the page shows. It follows the [`Route`], unless something there could not be opened.

use crate::route::{Route, Task};

/// The top-level sections of the site.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Section {
    Learn,
    Scenarios,
    Build,
    Practise,
}

#[derive(Default)]
pub struct Location {
    shown: Route,
    /// Whether the board of a task or an interview has been opened.
    has_board: bool,
    /// Number of navigations. A page starts again when it changes.
    pub visits: u32,
}

impl Location {
    pub fn go(&mut self, route: Route) {
        *self = Location { shown: route, has_board: false, visits: self.visits.wrapping_add(1) };
    }

    pub fn shown(&self) -> &Route {
        &self.shown
    }

    /// Shows the list that the shown run was chosen from, because the run could not be opened.
    pub fn go_to_list(&mut self) {
        self.go(match self.shown {
            Route::Task(Task::Challenge, _) => Route::Challenges,
            Route::Task(Task::Level, _) => Route::Campaign,
            _ => Route::Gallery,
        });
    }

    /// Opens the board of the shown task or interview. Returns `false` if there is none, or if it is already open.
    pub fn open_board(&mut self) -> bool {
        matches!(self.shown, Route::Task(..) | Route::Interview(_))
            && !std::mem::replace(&mut self.has_board, true)
    }

    /// Returns whether a run is shown, or is being opened.
    pub fn is_playground(&self) -> bool {
        use Route::{Build, Link, Outage, Scenario, Start, Task, Traffic};
        self.has_board
            || matches!(self.shown, Start | Scenario(_) | Outage(_) | Build | Task(..) | Link(_) | Traffic(_))
    }

    /// Returns the challenge or level that is being played, with its name.
    pub fn task(&self) -> Option<(Task, &str)> {
        match &self.shown {
            Route::Task(task, name) if self.has_board => Some((*task, name)),
            _ => None,
        }
    }

    /// Returns whether the playground is the board of a task or an interview.
    pub fn has_board(&self) -> bool {
        self.has_board
    }

    pub fn section(&self) -> Section {
        use Route::{Campaign, Challenges, Interview, OnCall, Practise, Study, Task, Walkthrough};
        match &self.shown {
            Route::Learn(_) | Route::First | Route::Anomalies => Section::Learn,
            Study(path) if path.starts_with("plan") => Section::Learn,
            Route::Build => Section::Build,
            Study(_) | Practise | Challenges | Campaign | Task(..) | OnCall(_) | Walkthrough(_)
            | Interview(_) => Section::Practise,
            _ => Section::Scenarios,
        }
    }
}
