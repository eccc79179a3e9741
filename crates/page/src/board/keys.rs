//! Keyboard control of the board.

use super::act::Act;
use super::drag::DragItem;
use super::in_place::Typing;
use super::selection::Selected;
use super::state::Editor;
use super::{BoardCommand, BoardEditor};
use crate::app::Message;
use crate::keys::{is_taken, is_within};
use faultline_board::layout::Pair;
use wasm_bindgen::JsCast;
use web_sys::{Element, KeyboardEvent};

/// Distance that an arrow key moves a part or note, in pixels.
const STEP: f32 = 24.0;

impl Editor {
    /// Handles a key press on a focused part or note, or on the page. Returns `None` if the board does not
    /// use the key.
    pub(super) fn handle_key(
        &mut self,
        props: &BoardEditor,
        on: Option<DragItem>,
        event: &KeyboardEvent,
    ) -> Option<()> {
        self.has_dropped = false;
        // Escape closes the side panel even from inside one of its fields.
        let leaves_panel = event.key() == "Escape" && is_within(event, "#board-side");
        if !props.is_open() || event.alt_key() || is_taken(event) && !leaves_panel {
            return None;
        }
        let key = event.key().to_lowercase();
        match on {
            None if event.ctrl_key() || event.meta_key() => self.handle_shortcut(props, &key)?,
            None => self.handle_page_key(props, &key)?,
            Some(_) if event.ctrl_key() || event.meta_key() => return None,
            Some(DragItem::Part(part)) => self.handle_part_key(props, part, event)?,
            Some(DragItem::Note(number)) => match key.as_str() {
                "enter" | " " | "f2" => self.typing = Some(Typing::Note(number)),
                "delete" | "backspace" => self.change_note(props, number, |note| note.text.clear()),
                _ => self.move_note(props, number, step(event)?),
            },
            Some(_) => return None,
        }
        event.prevent_default();
        Some(())
    }

    fn handle_shortcut(&mut self, props: &BoardEditor, key: &str) -> Option<()> {
        // Leave copying of selected text to the browser.
        let marked = web_sys::window().and_then(|window| window.get_selection().ok()?);
        let has_parts =
            !self.selected.parts().is_empty() && marked.is_none_or(|marked| marked.is_collapsed());
        let orders: &[BoardCommand] = match key {
            "a" => &[BoardCommand::SelectAll],
            "v" => &[BoardCommand::Paste],
            "c" if has_parts => &[BoardCommand::Copy],
            "x" if has_parts => &[BoardCommand::Copy, BoardCommand::Remove],
            "d" if has_parts => &[BoardCommand::Duplicate],
            _ => return None,
        };
        orders.iter().for_each(|order| self.on(props.cluster).emit(Act::BoardCommand(order.clone())));
        Some(())
    }

    fn handle_page_key(&mut self, props: &BoardEditor, key: &str) -> Option<()> {
        match key {
            "escape" if self.selected == Selected::Nothing && props.boards.sought.is_some() => {
                props.send.emit(Message::SwitchSettings)
            }
            _ if self.selected == Selected::Nothing => return None,
            "escape" => {
                self.focus_selected();
                self.selected = Selected::Nothing;
            }
            "delete" | "backspace" => self.remove_selected(props),
            _ => return None,
        }
        Some(())
    }

    fn handle_part_key(&mut self, props: &BoardEditor, part: String, event: &KeyboardEvent) -> Option<()> {
        match event.key().as_str() {
            "Enter" => {
                let seen = event.target()?.dyn_into::<Element>().ok()?.get_bounding_client_rect();
                self.open_menu(props, part, Some((seen.right(), seen.top())));
            }
            " " if event.shift_key() => self.selected.toggle(part),
            " " => self.selected = Selected::part(part),
            "F2" => self.typing = Some(Typing::Name(part)),
            "Delete" | "Backspace" => {
                self.selected = Selected::Parts(self.selected.with(&part));
                self.remove_selected(props);
            }
            "+" => self.count(props, &part, 1),
            "-" => self.count(props, &part, -1),
            _ => self.move_parts(props, &self.selected.with(&part), step(event)?),
        }
        Some(())
    }
}

/// Returns the offset for an arrow key. `None` with Shift, which pans the view instead.
fn step(event: &KeyboardEvent) -> Option<Pair> {
    match event.key().as_str() {
        _ if event.shift_key() => None,
        "ArrowLeft" => Some((-STEP, 0.0)),
        "ArrowRight" => Some((STEP, 0.0)),
        "ArrowUp" => Some((0.0, -STEP)),
        "ArrowDown" => Some((0.0, STEP)),
        _ => None,
    }
}
