//! The board's selection and the commands that act on it.

use super::BoardEditor;
use super::compared::Toast;
use super::drag::touches;
use super::layer::grip_id;
use super::state::Editor;
use crate::app::{Message, Popup};
use crate::dialog::Anchor;
use crate::name_field::field_id;
use faultline_board::Clipping;
use faultline_board::Drawing;
use faultline_board::layout::{Pair, Placed, place_seen};
use faultline_page_state::stage::NodeAddress;
use faultline_texts::text;
use std::cell::RefCell;

thread_local! {
    /// The most recently copied components. They outlive the editor, so they can be pasted into another
    /// design.
    static COPIED: RefCell<Clipping> = RefCell::default();
}

/// The current selection on a board. Parts and wires are identified by part keys.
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

    /// Returns the selected part's key if exactly one part is selected.
    pub fn one(&self) -> Option<&str> {
        match self.parts() {
            [key] => Some(key),
            _ => None,
        }
    }

    /// Returns the whole selection if it contains `key`, and otherwise only `key`.
    pub fn with(&self, key: &str) -> Vec<String> {
        if self.has(key) { self.parts().to_vec() } else { vec![key.to_string()] }
    }

    pub fn toggle(&mut self, key: String) {
        let others = self.parts().iter().filter(|other| **other != key).cloned();
        *self = Selected::of(others.chain((!self.has(&key)).then(|| key.clone())).collect());
    }

    /// Removes parts and wires that `drawing` lacks from the selection.
    pub fn keep_within(&mut self, drawing: &Drawing) {
        if !matches!(self, Selected::Wire(from, to) if drawing.has_wire(from, to)) {
            *self = Selected::of(
                self.parts().iter().filter(|key| drawing.kind(key).is_some()).cloned().collect(),
            );
        }
    }
}

/// Returns a label for some parts: the name of a single part, or the number of parts.
pub fn called(drawing: &Drawing, keys: &[String]) -> String {
    match keys {
        [key] => faultline_texts::name(&drawing.name(key)).to_string(),
        several => text!("board.several", count = several.len()),
    }
}

impl Editor {
    /// Returns each part's key and bounding box.
    pub(super) fn boxes(&self, props: &BoardEditor) -> Vec<(String, Placed)> {
        let Some((cluster, surface)) = self.cluster(props).zip(self.surface(props.cluster)) else {
            return Vec::new();
        };
        cluster.parts.iter().map(|part| part.key.clone()).zip(surface.plan.boxes()).collect()
    }

    /// Adds the parts that touch `area`, or all parts if `None`, to the selection, and focuses the selection.
    pub(super) fn select_within(&mut self, props: &BoardEditor, area: Option<Placed>) {
        let is_chosen = |(key, place): &(String, Placed)| {
            self.selected.has(key) || area.is_none_or(|area| touches(&area, place))
        };
        self.selected =
            Selected::of(self.boxes(props).into_iter().filter(is_chosen).map(|(key, _)| key).collect());
        self.focus_selected();
    }

    /// Focuses the first selected part after the next render.
    pub(super) fn focus_selected(&mut self) {
        self.to_focus =
            self.selected.parts().first().map(|key| format!("[id='{}']", grip_id(self.touched, key)));
    }

    pub(super) fn show_settings(&mut self, key: String) {
        crate::design::focus(field_id(&format!("name-{key}")));
        self.selected = Selected::part(key);
    }

    /// Opens the context menu of a component's first node, or first server for a database. The menu also
    /// offers the other nodes.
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

    /// Moves parts by an offset in pixels, and pins all other parts at their current positions.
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

    /// Duplicates the selection. A single part keeps its outgoing wires; several parts keep the wires between
    /// them.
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
        self.toast = Some(Toast::remark(props.cluster, text!("board.copied", part = called(&drawing, keys))));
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

    /// Applies an edit that returns the keys of new parts and a description, then selects the new parts.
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
