//! Duplicates, removes and renames the designs that run side by side for comparison.

use super::compared::Toast;
use super::state::Editor;
use super::{BoardEditor, BoardEditors};
use crate::app::Message;
use faultline_board::{duplicate_design, remove_design, rename_design};
use faultline_page_state::boards::Boards;
use faultline_scenario as scenario;
use faultline_texts::text;
use serde_json::Value;

impl Editor {
    /// Returns the name of the design with this index.
    pub(super) fn name(&self, cluster: u8) -> String {
        let design = &self.design.draft["clusters"][usize::from(cluster)]["design"];
        design["name"].as_str().unwrap_or_default().to_string()
    }

    /// Duplicates the active design and makes the copy active.
    pub(super) fn duplicate_design(&mut self, all: &BoardEditors) {
        let (of, copy) = (self.touched, self.touched + 1);
        if self.change_designs(all, copy, |scenario| duplicate_design(scenario, usize::from(of))) {
            self.toast = Some(Toast::change(copy, text!("board.design-duplicated").to_string()));
            all.send.emit(Message::ShowBoards(Boards::open(&all.layout, copy, None)));
        }
    }

    pub(super) fn remove_design(&mut self, all: &BoardEditors) {
        let (gone, name) = (self.touched, self.name(self.touched));
        let left = self.touched.saturating_sub(1);
        if self.change_designs(all, left, |scenario| remove_design(scenario, usize::from(gone))) {
            self.toast =
                Some(Toast::change(left, text!("board.removed", part = faultline_texts::name(&name))));
        }
    }

    pub(super) fn rename_design(&mut self, props: &BoardEditor, name: &str) {
        let mut draft = (*self.design.draft).clone();
        match rename_design(&mut draft, usize::from(props.cluster), name) {
            Ok(()) => self.apply(props, draft, String::new()),
            Err(why) => self.toast = Some(Toast::refusal(props.cluster, "", why)),
        }
    }

    /// Changes the set of designs and makes design `next` active. Returns `false` if the change was rejected.
    ///
    /// Every design must be able to run, because a new design's layout comes from the run.
    pub(super) fn change_designs(
        &mut self,
        all: &BoardEditors,
        next: u8,
        change: impl FnOnce(&mut Value) -> Result<(), String>,
    ) -> bool {
        let mut draft = (*self.design.draft).clone();
        let changed = change(&mut draft).and_then(|()| match scenario::parse(&draft.to_string()) {
            Ok(_) => Ok(()),
            Err(_) => Err(text!("board.designs-must-run").to_string()),
        });
        if let Err(why) = changed {
            self.toast = Some(Toast::refusal(self.touched, "", why));
            return false;
        }
        self.show(all, next);
        self.replace(&all.one(next), draft, String::new());
        true
    }
}
