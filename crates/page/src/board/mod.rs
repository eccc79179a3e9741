//! The design editor, which overlays the picture of a cluster.
//!
//! The picture shows the running design with any later edits. This module adds the controls: the [`palette`],
//! handles on the parts ([`layer`]), commands on the [`selection`], the selected part's settings
//! ([`inspector`]), a wire's [`choices`], the [`paths`] of requests and the scenario's settings ([`scenario`]). [`state`] holds the drawing and [`act`] lists
//! the editor's messages; [`run`] sends edits to the worker, and [`compared`] reports their effect. An edit
//! applies at once: the run restarts with the same seed and traffic, and continues from the time that was
//! shown.
//!
//! Up to four designs stand side by side, each on its own [`surface`]. They share one editor and one palette.
//! The worker owns the undo history, which also includes faults.
//!
//! Every scenario can be edited. Prebuilt clusters are expanded into parts and wires when a board opens, and
//! the worker receives the expanded form with the first edit.
//!
//! [`start`] offers starting points, and the [`saved_designs`] lists the designs saved in the browser. The module is
//! loaded when the first board is shown.

mod act;
mod choices;
mod compared;
mod data;
mod designs;
mod drag;
mod in_place;
mod inspector;
mod keys;
mod layer;
mod memo;
mod notes;
mod palette;
mod paths;
mod patterns;
pub mod persistence;
mod refused;
mod requests;
mod run;
mod saved_designs;
mod saving;
mod scenario;
mod selection;
pub mod start;
mod state;
mod surface;
mod systems;
mod tables;
mod toast;
mod wire_panel;

pub use refused::in_board_words;
pub use saved_designs::Designs;
pub use saving::save_drawing;

use crate::app::Message;
use crate::in_later_part;
use crate::view::View;
use faultline_page_state::boards::Boards;
use faultline_page_state::running::Running;
use faultline_page_state::shared::Shared;
use faultline_session::request_figures::DesignRequests;
use faultline_words::frame::{Figures, Layout, PartFrame};
use std::rc::Rc;
use wasm_split_helpers::SplitLoaderError;
use yew::prelude::*;

/// A command from a menu or shortcut to the design editor. A command that names no component applies to the
/// selection.
#[derive(Clone, PartialEq, Debug)]
pub enum BoardCommand {
    /// Shows and focuses a part's settings.
    Settings(String),
    /// Starts editing a part's name in place.
    Rename(String),
    /// Expands a part to show its nodes, or collapses it.
    Open(String, bool),
    /// Opens the tables of the store with this key, or of the design's first store if it is empty.
    Tables(String),
    Duplicate,
    Copy,
    Paste,
    Remove,
    SelectAll,
    Tidy,
    AddNote,
    DuplicateDesign,
    RemoveDesign,
    RenameDesign(String),
}

/// Properties of the editor that overlays the pictures of all designs.
#[derive(Properties, PartialEq, Clone)]
pub struct BoardEditors {
    /// Number of times the user has injected or lifted a fault, or restarted the run.
    pub interventions: u32,
    /// Number of faults that the user has injected.
    pub faults_begun: u32,
    pub layout: Shared<Layout>,
    /// The current metrics of each cluster.
    pub figures: Vec<Rc<Figures>>,
    pub parts: Vec<Rc<Vec<PartFrame>>>,
    /// The latest figures of the named requests. They are fetched only while *Tables* is open.
    pub requests: Rc<Vec<DesignRequests>>,
    /// The colour index of each cluster.
    pub hues: Rc<Vec<u8>>,
    /// While the run is fast-forwarding: the target time in simulated ns, and the progress in percent.
    pub progress: Option<(u64, u64)>,
    pub running: Shared<Running>,
    pub boards: Boards,
    pub shows_palette: bool,
    /// The latest command to the design editor, with a sequence number and the index of its design.
    pub order: Option<(u32, u8, BoardCommand)>,
    pub send: Callback<Message>,
}

/// The editor's properties, narrowed to one design.
pub struct BoardEditor {
    pub cluster: u8,
    pub layout: Shared<Layout>,
    pub figures: Rc<Figures>,
    pub parts: Rc<Vec<PartFrame>>,
    pub progress: Option<(u64, u64)>,
    pub running: Shared<Running>,
    pub boards: Boards,
    pub send: Callback<Message>,
}

impl BoardEditors {
    fn one(&self, cluster: u8) -> BoardEditor {
        BoardEditor {
            cluster,
            layout: self.layout.clone(),
            figures: self.figures.get(usize::from(cluster)).cloned().unwrap_or_default(),
            parts: self.parts.get(usize::from(cluster)).cloned().unwrap_or_default(),
            progress: self.progress,
            running: self.running.clone(),
            boards: self.boards.clone(),
            send: self.send.clone(),
        }
    }
}

impl BoardEditor {
    pub fn is_open(&self) -> bool {
        self.boards.has(self.cluster)
    }
}

impl View for BoardEditors {
    fn view(&self) -> Html {
        html! { <state::Editor ..self.clone() /> }
    }
}

/// Opens the board stored in the browser, or an empty board.
pub type Begin = fn(Callback<Message>);

in_later_part! {
    board,
    pub fn load_board() -> Result<Begin, SplitLoaderError> {
        Ok(start::begin)
    }
}
