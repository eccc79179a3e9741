//! What the playground's stage shows: pictures, boards or rows, and of which design.

use crate::boards::Boards;
use faultline_words::frame::Layout;

/// Identifies one node of a cluster, or its clients in one zone.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NodeAddress {
    pub cluster: u8,
    pub nodes: Vec<u16>,
}

#[derive(Default)]
pub struct Stage {
    pub boards: Boards,
    pub shows_palette: bool,
    /// Whether the user wants *Rows* in place of the pictures, where a design has tables.
    pub shows_rows: bool,
    /// Index of the design whose picture is shown on a phone.
    pub shown: u8,
    /// The design that was chosen before.
    shown_before: u8,
    /// Whether a low window shows only two of three pictures.
    pub is_crowded: bool,
    pub inspected: Option<NodeAddress>,
    /// The text in the field of the followed key.
    pub typed_key: String,
    /// Number of times the zoom-to-fit button was pressed.
    pub fits: u32,
    /// Whether the user is drawing a network partition.
    pub is_drawing: bool,
    /// Whether presentation mode, for a projector, is on.
    pub is_presented: bool,
}

impl Stage {
    /// Closes boards and tools, when the user navigates.
    pub fn leave(&mut self) {
        (self.boards, self.shows_palette, self.shown, self.is_drawing) = Default::default();
    }

    /// Adapts to a run that has been opened or replaced. With `opens_boards`, designs of parts and wires open as boards, with
    /// the palette if one is empty.
    pub fn adapt_to(&mut self, layout: &Layout, opens_boards: bool) {
        let boards = Boards::open(layout, 0, None);
        if opens_boards && boards.are_beside {
            self.boards = boards;
            self.shows_palette = layout.clusters.iter().any(|cluster| cluster.parts.is_empty());
        }
        // The last design may have been removed.
        let last = layout.clusters.len().saturating_sub(1) as u8;
        self.boards.open = self.boards.open.map(|open| open.min(last));
        (self.shown, self.inspected) = (self.shown.min(last), None);
    }

    /// Opens the board of the inspected or visible design, unless one is already open.
    pub fn open_board(&mut self, layout: &Layout) {
        if self.boards.open.is_none() {
            let design = self.inspected.as_ref().map_or(self.shown, |address| address.cluster);
            self.boards = Boards::open(layout, design, None);
        }
    }

    pub fn switch_palette(&mut self, layout: &Layout, has_draft: bool) {
        self.open_board(layout);
        self.shows_palette = !self.shows_palette;
        self.close_idle_board(layout, has_draft);
    }

    pub fn switch_settings(&mut self, layout: &Layout, has_draft: bool) {
        self.open_board(layout);
        self.boards.sought = self.boards.sought.is_none().then(Default::default);
        self.close_idle_board(layout, has_draft);
    }

    /// Closes the board of a prebuilt cluster, so that all its nodes are shown again.
    fn close_idle_board(&mut self, layout: &Layout, has_draft: bool) {
        if !Boards::open(layout, 0, None).are_beside {
            self.show_pictures(has_draft);
        }
    }

    /// Closes the boards, unless the user is editing.
    pub fn show_pictures(&mut self, has_draft: bool) {
        if !self.shows_palette && self.boards.sought.is_none() && !has_draft {
            self.boards = Boards::one(None, None);
        }
    }

    pub fn show_boards(&mut self, boards: Boards) {
        self.shows_palette &= boards.open.is_some();
        self.shown = boards.open.unwrap_or(self.shown);
        self.boards = boards;
    }

    pub fn show_rows(&mut self, is_shown: bool) {
        self.shows_rows = is_shown;
        self.shows_palette &= !is_shown;
    }

    pub fn show_design(&mut self, design: u8) {
        if design != self.shown {
            self.shown_before = std::mem::replace(&mut self.shown, design);
        }
        self.boards.open = self.boards.open.map(|_| design);
    }

    /// Returns the design whose picture stands beside the shown one, where only two of all `designs` fit.
    pub fn shown_beside(&self, designs: usize) -> u8 {
        let is_other = self.shown_before != self.shown && usize::from(self.shown_before) < designs;
        if is_other { self.shown_before } else { u8::from(self.shown == 0) }
    }
}
