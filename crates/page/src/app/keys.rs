//! Global keyboard shortcuts. Pictures and boards handle their own keys.

use super::{App, Popup};
use crate::keys::{is_taken, is_within};
use faultline_driver::protocol::ToWorker;
use faultline_page_state::stage::Stage;
use web_sys::KeyboardEvent;

impl App {
    pub(super) fn handle_key(&mut self, event: &KeyboardEvent) -> bool {
        let (has_modifier, key) = (event.ctrl_key() || event.meta_key(), event.key().to_lowercase());
        if let (Some(sought), false, true) = (&self.overlays.sought, has_modifier, key.chars().count() == 1) {
            sought.borrow_mut().push_str(&event.key());
        }
        if event.default_prevented()
            || event.alt_key()
            || self.overlays.popup.is_some()
            || self.overlays.panel.is_some()
        {
            return false;
        }
        let arrows_are_taken = event.shift_key() || is_within(event, "[role=slider], [type=range], .node");
        let act: fn(&mut App) -> bool = match (has_modifier, key.as_str()) {
            (true, "k") => App::find,
            _ if is_taken(event) => return false,
            (false, "/") => App::find,
            (false, "?") => |app| app.open_popup(Popup::Shortcuts, None),
            _ if !self.location.is_playground() => return false,
            (true, "z") if !event.shift_key() => |app| app.send_to_worker(ToWorker::Undo),
            (true, "z" | "y") => |app| app.send_to_worker(ToWorker::Redo),
            (false, " ") if !is_within(event, "button, a, summary, input, [role=button]") => {
                App::play_or_pause
            }
            (false, "arrowleft") if !arrows_are_taken => App::step_back,
            (false, "arrowright") if !arrows_are_taken => App::step_event,
            (false, "d") => |app| app.switch(Stage::switch_settings),
            (false, "p") => |app| app.present(!app.stage.is_presented),
            (false, "pagedown") if self.stage.is_presented => App::play_or_pause,
            (false, "pageup") if self.stage.is_presented => App::step_back,
            (false, "escape") if self.stage.is_drawing => App::stop_drawing,
            (false, "escape") if self.stage.is_presented => |app| app.present(false),
            (false, "escape") if self.stage.inspected.is_some() => |app| app.inspect(None),
            _ => return false,
        };
        // Otherwise the key would be typed into the search field, which has the focus by then.
        event.prevent_default();
        act(self)
    }
}
