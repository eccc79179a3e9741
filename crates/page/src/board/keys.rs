//! The board by keyboard.

use super::act::Act;
use super::hand::Held;
use super::in_place::Typing;
use super::selection::Selected;
use super::state::Editor;
use super::{BoardEditor, Order};
use crate::app::Message;
use crate::keys::{is_taken, is_within};
use faultline_board::layout::Pair;
use wasm_bindgen::JsCast;
use web_sys::{Element, KeyboardEvent};

/// How far an arrow key moves something, in pixels.
const STEP: f32 = 24.0;

impl Editor {
    /// Keys of a part or a note that has the focus, and of the page. None if it is no key of the board.
    pub(super) fn hear_key(
        &mut self,
        props: &BoardEditor,
        on: Option<Held>,
        event: &KeyboardEvent,
    ) -> Option<()> {
        self.has_dropped = false;
        // Escape also leaves a field of the panel, with the panel.
        let leaves_panel = event.key() == "Escape" && is_within(event, "#board-side");
        if !props.is_open() || event.alt_key() || is_taken(event) && !leaves_panel {
            return None;
        }
        let key = event.key().to_lowercase();
        match on {
            None if event.ctrl_key() || event.meta_key() => self.hear_command(props, &key)?,
            None => self.hear_on_page(props, &key)?,
            Some(_) if event.ctrl_key() || event.meta_key() => return None,
            Some(Held::Part(part)) => self.hear_on_part(props, part, event)?,
            Some(Held::Note(number)) => match key.as_str() {
                "enter" | " " | "f2" => self.typing = Some(Typing::Note(number)),
                "delete" | "backspace" => self.change_note(props, number, |note| note.text.clear()),
                _ => self.move_note(props, number, step(event)?),
            },
            Some(_) => return None,
        }
        event.prevent_default();
        Some(())
    }

    fn hear_command(&mut self, props: &BoardEditor, key: &str) -> Option<()> {
        // Text that somebody has marked is the browser's to copy.
        let marked = web_sys::window().and_then(|window| window.get_selection().ok()?);
        let has_parts =
            !self.selected.parts().is_empty() && marked.is_none_or(|marked| marked.is_collapsed());
        let orders: &[Order] = match key {
            "a" => &[Order::SelectAll],
            "v" => &[Order::Paste],
            "c" if has_parts => &[Order::Copy],
            "x" if has_parts => &[Order::Copy, Order::Remove],
            "d" if has_parts => &[Order::Duplicate],
            _ => return None,
        };
        orders.iter().for_each(|order| self.on(props.cluster).emit(Act::Order(order.clone())));
        Some(())
    }

    fn hear_on_page(&mut self, props: &BoardEditor, key: &str) -> Option<()> {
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

    fn hear_on_part(&mut self, props: &BoardEditor, part: String, event: &KeyboardEvent) -> Option<()> {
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

/// The way of an arrow key. With Shift the arrows move the view.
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
