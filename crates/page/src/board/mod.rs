//! Changing a design where it is drawn: above the picture of a cluster that somebody drew.
//!
//! The picture below shows what runs, and what was drawn since. Here is what one holds it by: [`palette`], grips on the
//! parts ([`layer`]), what is done to the [`selection`], the settings of the part that is selected
//! ([`inspector`]), and those of the scenario as a whole ([`scenario`]). [`state`] is what is drawn, and [`act`] everything that can
//! happen to it; [`run`] has it run, and [`compared`] says what a change did. A change applies at once: the run begins anew,
//! with the same seed and the same traffic, and goes on from the moment that was shown.
//!
//! Up to four designs stand beside each other, each on its [`ground`]. One editor has them all, so there is one palette. The
//! history of edits is the worker's, which also has the faults in it.
//!
//! Every scenario has boards. One that has finished clusters is written out as parts and wires when a board of it is
//! opened; the worker hears of it with the first change.
//!
//! [`start`] is how somebody begins, and the [`shelf`] shows what the browser keeps of what was built. All of it is loaded when the first
//! board is shown.

mod act;
mod compared;
mod data;
mod designs;
mod ground;
mod hand;
mod in_place;
mod inspector;
pub mod keeping;
mod keys;
mod layer;
mod notes;
mod palette;
mod refused;
mod requests;
mod run;
mod saving;
mod scenario;
mod selection;
mod shelf;
pub mod start;
mod state;
mod systems;
mod toast;
mod wire_panel;

pub use refused::in_board_words;
pub use saving::save_drawing;
pub use shelf::Designs;

use super::app::Message;
use super::running::Running;
use super::shared::Shared;
use super::view::View;
use crate::in_later_part;
use faultline_session::frame::{Figures, Layout, PartFrame};
use std::rc::Rc;
use wasm_split_helpers::SplitLoaderError;
use yew::prelude::*;

/// The boards of a run, one for each design.
#[derive(Clone, PartialEq, Default)]
pub struct Boards {
    /// They come with the first that is opened, and stay: the editor knows what was done.
    pub are_there: bool,
    /// The design that was opened last, by its number; none if none can be changed now.
    pub open: Option<u8>,
    /// Whether the others can be changed beside it. Else they step back.
    pub are_beside: bool,
    /// The field of the setting that it was opened for, or words of it, empty for any; none where nobody pressed anything.
    pub sought: Option<AttrValue>,
    /// A changed scenario (JSON) that the board takes as its next step, which Undo takes back.
    pub proposed: Option<AttrValue>,
}

impl Boards {
    /// One design in front of the others, or none.
    pub fn one(open: Option<u8>, sought: Option<AttrValue>) -> Boards {
        Boards { are_there: true, open, are_beside: false, sought, proposed: None }
    }

    /// The same where that is enough. Designs that were drawn are small, and stand beside each other.
    pub fn open(layout: &Layout, open: u8, sought: Option<AttrValue>) -> Boards {
        let are_beside = layout.clusters.iter().all(|cluster| cluster.kind == "design");
        Boards { are_there: true, open: Some(open), are_beside, sought, proposed: None }
    }

    /// Whether a design can be changed now.
    pub fn has(&self, cluster: u8) -> bool {
        self.open.is_some_and(|open| self.are_beside || open == cluster)
    }
}

/// What a menu or a key asks of a board. Those that name no part are about the parts that are selected.
#[derive(Clone, PartialEq, Debug)]
pub enum Order {
    /// Shows the settings of a part, and puts the focus there.
    Settings(String),
    /// Lets somebody type its name where it stands.
    Rename(String),
    /// Shows its nodes, or hides them.
    Open(String, bool),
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

/// What stands above the pictures of all designs.
#[derive(Properties, PartialEq, Clone)]
pub struct BoardEditors {
    /// How often somebody has broken or mended something, or begun the run anew.
    pub interventions: u32,
    /// How many faults of those were begun.
    pub faults_begun: u32,
    pub layout: Shared<Layout>,
    /// Of each cluster.
    pub figures: Vec<Rc<Figures>>,
    pub parts: Vec<Rc<Vec<PartFrame>>>,
    /// Which of the clusters' colours each has.
    pub hues: Rc<Vec<u8>>,
    /// Where the run goes as fast as it can, in simulated ns, and how much of the way is done, in percent.
    pub progress: Option<(u64, u64)>,
    pub running: Shared<Running>,
    pub boards: Boards,
    pub shows_palette: bool,
    /// The last order, with a number that tells it from the one before, and the design that it is for.
    pub order: Option<(u32, u8, Order)>,
    pub send: Callback<Message>,
}

/// The same for one of them.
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

/// Opens the board that the browser has kept, or an empty one.
pub type Begin = fn(Callback<Message>);

in_later_part! {
    board,
    pub fn load_board() -> Result<Begin, SplitLoaderError> {
        Ok(start::begin)
    }
}
