//! What is selected on a board, and what can be done to all of it at once.

use super::BoardEditor;
use super::compared::Said;
use super::hand::touches;
use super::layer::grip_id;
use super::state::Editor;
use crate::app::{Message, NodeAddress, Popup};
use crate::dialog::Anchor;
use crate::name_field::field_id;
use faultline_board::Clipping;
use faultline_board::Drawing;
use faultline_board::layout::{Pair, Placed, place_seen};
use faultline_texts::text;
use std::cell::RefCell;

thread_local! {
    /// What was copied last. It outlives its board, so that it can be pasted into another design.
    static COPIED: RefCell<Clipping> = RefCell::default();
}

/// Parts and wires are named by the keys of parts.
#[derive(Clone, PartialEq, Debug)]
pub enum Selected {
    Nothing,
    Parts(Vec<String>),
    Wire(String, String),
}

impl Selected {
    pub fn part(key: String) -> Selected {
        Selected::Parts(vec![key])
    }

    fn of(keys: Vec<String>) -> Selected {
        if keys.is_empty() { Selected::Nothing } else { Selected::Parts(keys) }
    }

    pub fn parts(&self) -> &[String] {
        match self {
            Selected::Parts(keys) => keys,
            _ => &[],
        }
    }

    pub fn has(&self, key: &str) -> bool {
        self.parts().iter().any(|other| other == key)
    }

    /// The part, if it is one alone.
    pub fn one(&self) -> Option<&str> {
        match self.parts() {
            [key] => Some(key),
            _ => None,
        }
    }

    /// A part, and all that are selected with it.
    pub fn with(&self, key: &str) -> Vec<String> {
        if self.has(key) { self.parts().to_vec() } else { vec![key.to_string()] }
    }

    pub fn toggle(&mut self, key: String) {
        let others = self.parts().iter().filter(|other| **other != key).cloned();
        *self = Selected::of(others.chain((!self.has(&key)).then(|| key.clone())).collect());
    }

    /// Forgets what a drawing does not have.
    pub fn keep_within(&mut self, drawing: &Drawing) {
        if !matches!(self, Selected::Wire(from, to) if drawing.has_wire(from, to)) {
            *self = Selected::of(
                self.parts().iter().filter(|key| drawing.kind(key).is_some()).cloned().collect(),
            );
        }
    }
}

/// The name of one part, or the number of several.
pub fn called(drawing: &Drawing, keys: &[String]) -> String {
    match keys {
        [key] => drawing.name(key),
        several => text!("board.several", count = several.len()),
    }
}

impl Editor {
    /// Each part's key and box.
    pub(super) fn boxes(&self, props: &BoardEditor) -> Vec<(String, Placed)> {
        let Some((cluster, ground)) = self.cluster(props).zip(self.ground(props.cluster)) else {
            return Vec::new();
        };
        cluster.parts.iter().map(|part| part.key.clone()).zip(ground.plan.boxes()).collect()
    }

    /// Selects the parts that an area touches, or all, beside those that are selected. The keys then act on them.
    pub(super) fn select_within(&mut self, props: &BoardEditor, area: Option<Placed>) {
        let is_chosen = |(key, place): &(String, Placed)| {
            self.selected.has(key) || area.is_none_or(|area| touches(&area, place))
        };
        self.selected =
            Selected::of(self.boxes(props).into_iter().filter(is_chosen).map(|(key, _)| key).collect());
        self.focus_selected();
    }

    /// Gives the focus to the first part that is selected, as soon as that is drawn.
    pub(super) fn focus_selected(&mut self) {
        self.to_focus =
            self.selected.parts().first().map(|key| format!("[id='{}']", grip_id(self.touched, key)));
    }

    pub(super) fn show_settings(&mut self, key: String) {
        crate::design::focus(field_id(&format!("name-{key}")));
        self.selected = Selected::part(key);
    }

    /// Opens the menu of one node of a part, and of a database that of a server. The menu offers the others, and all.
    pub(super) fn open_menu(&mut self, props: &BoardEditor, key: String, at: Anchor) {
        let Some(cluster) = self.cluster(props) else { return };
        let nodes = cluster.parts.iter().find(|part| part.key == key).map_or(&[][..], |part| &part.nodes);
        let is_server =
            |node: &&u16| cluster.nodes.get(usize::from(**node)).is_some_and(|node| node.role == "mysql");
        let nodes = nodes.iter().find(is_server).or(nodes.first()).into_iter().copied().collect();
        self.selected = Selected::Parts(self.selected.with(&key));
        props.send.emit(Message::OpenPopup(
            Popup::Node(NodeAddress { cluster: props.cluster, nodes }, Some(key)),
            at,
        ));
    }

    /// Moves parts by so many pixels. The others stay where they are seen.
    pub(super) fn move_parts(&mut self, props: &BoardEditor, keys: &[String], (across, down): Pair) {
        let (boxes, size) = (self.boxes(props), self.size(props.cluster));
        self.draw(props, "", |drawing| {
            for (key, Placed { at, .. }) in boxes {
                let to = if keys.contains(&key) { (at.0 + across, at.1 + down) } else { at };
                drawing.move_to(&key, place_seen(to, size));
            }
            Ok(String::new())
        });
    }

    pub(super) fn remove_selected(&mut self, props: &BoardEditor) {
        match self.selected.clone() {
            Selected::Nothing => {}
            Selected::Wire(from, to) => self.unwire(props, &from, &to),
            Selected::Parts(keys) => self.draw(props, "", |drawing| {
                let what = text!("board.removed", part = called(drawing, &keys));
                keys.iter().for_each(|key| drawing.remove(key));
                Ok(what)
            }),
        }
    }

    /// One part's copy calls whom that part calls. Several parts are copied with the wires between them.
    pub(super) fn duplicate_selected(&mut self, props: &BoardEditor) {
        let keys = self.selected.parts().to_vec();
        let what = text!("board.duplicated", part = called(&self.drawing(props), &keys));
        self.put_copies(props, |drawing| match keys.as_slice() {
            [key] => Ok((vec![drawing.duplicate(key)?], what)),
            several => Ok((drawing.paste(&drawing.copy(several))?, what)),
        });
    }

    pub(super) fn copy_selected(&mut self, props: &BoardEditor) {
        let (drawing, keys) = (self.drawing(props), self.selected.parts());
        COPIED.set(drawing.copy(keys));
        self.said = Some(Said::remark(props.cluster, text!("board.copied", part = called(&drawing, keys))));
    }

    pub(super) fn paste(&mut self, props: &BoardEditor) {
        self.put_copies(props, |drawing| {
            let keys = COPIED.with_borrow(|copied| drawing.paste(copied))?;
            if keys.is_empty() {
                return Err(text!("board.nothing-copied").to_string());
            }
            let what = text!("board.added", part = called(drawing, &keys));
            Ok((keys, what))
        });
    }

    /// Makes a change that gives the keys of new parts beside what it did, and selects these.
    fn put_copies(
        &mut self,
        props: &BoardEditor,
        put: impl FnOnce(&mut Drawing) -> Result<(Vec<String>, String), String>,
    ) {
        let mut copies = Vec::new();
        self.draw(props, "", |drawing| {
            let what;
            (copies, what) = put(drawing)?;
            Ok(what)
        });
        if !copies.is_empty() {
            self.selected = Selected::Parts(copies);
            self.focus_selected();
        }
    }
}
