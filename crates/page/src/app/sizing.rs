//! Starts right-sizing, the search for a cheaper design, from the open run.

use super::{App, Message};
use crate::route;
use crate::sizing::{self, AnySizing, Mode};
use faultline_scenario::document::parse_tree;
use faultline_texts::text;
use std::rc::Rc;

impl App {
    /// Opens the search for a cheaper design of one cluster of the running scenario, including the user's
    /// edits.
    pub(super) fn right_size(&mut self, asked: (u8, Mode)) -> bool {
        if self.edits.running.text.is_empty() {
            self.sizes_next = Some(asked);
            return false;
        }
        let Some(run) = &self.player.run else { return false };
        let seed = run.layout.seed;
        let running = Rc::new(parse_tree(&self.edits.running.text).unwrap_or_default());
        let send = self.send.clone();
        let recorded = self.replayed();
        let traffic = recorded.map(|(_, text)| (Rc::clone(text), self.files.key_parts));
        yew::platform::spawn_local(async move {
            let sizing = sizing::open(running, traffic, seed, asked, send.reform(Message::Sizing)).await;
            send.emit(Message::SizingOpened(sizing.ok().flatten()));
        });
        false
    }

    pub(super) fn sizing_opened(&mut self, sizing: Option<Box<dyn AnySizing>>) -> bool {
        if sizing.is_none() {
            self.show_notice(text!("sizing.not-loaded"), true);
            return true;
        }
        // Dropping the previous search stops its workers.
        self.sizing = sizing;
        route::go_to_sizing();
        true
    }
}
