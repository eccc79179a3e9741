//! The designs that are open for editing.

use faultline_words::frame::Layout;
use std::rc::Rc;

/// Which of a run's designs are open for editing. Each design has its own drawing area, called a board.
#[derive(Clone, PartialEq, Default)]
pub struct Boards {
    /// Whether the design editor is mounted. It stays mounted once opened, to keep its state.
    pub are_there: bool,
    /// Index of the most recently opened design, or `None` if no design is editable.
    pub open: Option<u8>,
    /// Whether all designs are editable side by side. Otherwise the open design is in front.
    pub are_beside: bool,
    /// The setting path or search text that the settings panel opens with, possibly empty. `None` if the
    /// panel is closed.
    pub sought: Option<Rc<str>>,
    /// A changed scenario (JSON) that the board applies as its next undoable edit.
    pub proposed: Option<Rc<str>>,
    /// What the board says about that edit.
    pub announcement: Rc<str>,
}

impl Boards {
    /// Opens one design in front of the others, or none.
    pub fn one(open: Option<u8>, sought: Option<Rc<str>>) -> Boards {
        Boards { are_there: true, open, sought, ..Boards::default() }
    }

    /// Opens a design for editing. If no design is a prebuilt cluster, all are small enough to be edited side
    /// by side.
    pub fn open(layout: &Layout, open: u8, sought: Option<Rc<str>>) -> Boards {
        let are_beside = layout.clusters.iter().all(|cluster| cluster.kind == "design");
        Boards { are_beside, ..Boards::one(Some(open), sought) }
    }

    /// Returns whether the design with this index is editable.
    pub fn has(&self, cluster: u8) -> bool {
        self.open.is_some_and(|open| self.are_beside || open == cluster)
    }
}
