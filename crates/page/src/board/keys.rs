//! The board by keyboard.

use super::BoardEditor;
use super::state::{Act, Editor};
use crate::picture::boxes;
use faultline_board::layout::Pair;
use wasm_bindgen::JsCast;
use web_sys::{Element, KeyboardEvent};

impl Editor {
    /// Keys of a part that has the focus, and of the page: Ctrl+Z and Ctrl+Y.
    pub(super) fn hear_key(
        &mut self,
        props: &BoardEditor,
        key: Option<String>,
        event: &KeyboardEvent,
    ) -> bool {
        // What is open above the page closes first.
        let document = web_sys::window().and_then(|window| window.document());
        let has_dialog =
            document.is_some_and(|page| matches!(page.query_selector("dialog[open]"), Ok(Some(_))));
        if !props.is_open() || has_dialog {
            return false;
        }
        let is_command = event.ctrl_key() || event.meta_key();
        let act = match (event.key().as_str(), key) {
            ("z" | "Z", None) if is_command && !is_typing(event) => {
                if event.shift_key() {
                    Act::Redo
                } else {
                    Act::Undo
                }
            }
            ("y", None) if is_command && !is_typing(event) => Act::Redo,
            ("Escape", _) if self.selected.is_some() => Act::Select(None),
            ("Enter" | " ", Some(key)) => Act::Select(Some(key)),
            ("Delete" | "Backspace", Some(key)) => Act::Remove(key),
            ("+", Some(key)) => Act::Count(key, 1),
            ("-", Some(key)) => Act::Count(key, -1),
            ("ArrowLeft" | "ArrowRight" | "ArrowUp" | "ArrowDown", Some(key)) => {
                const STEP: f32 = 24.0;
                let (x, y) = match event.key().as_str() {
                    "ArrowLeft" => (-STEP, 0.0),
                    "ArrowRight" => (STEP, 0.0),
                    "ArrowUp" => (0.0, -STEP),
                    _ => (0.0, STEP),
                };
                event.prevent_default();
                if let Some(place) = self.place_of(props, &key) {
                    self.move_part(props, &key, (place.0 + x, place.1 + y));
                }
                return true;
            }
            _ => return false,
        };
        event.prevent_default();
        self.act.emit(act);
        false
    }

    fn place_of(&self, props: &BoardEditor, key: &str) -> Option<Pair> {
        let cluster = self.cluster(props)?;
        let number = cluster.parts.iter().position(|part| part.key == key)?;
        Some(boxes(cluster, self.size(props.cluster)).get(number)?.at)
    }
}

fn is_typing(event: &KeyboardEvent) -> bool {
    let target = event.target().and_then(|target| target.dyn_into::<Element>().ok());
    target.is_some_and(|element| element.matches("input, textarea, select").unwrap_or(false))
}
