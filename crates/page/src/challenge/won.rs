//! Which challenges were won: the browser keeps an entry of each.

use faultline_texts::text;
use web_sys::Storage;

const KEPT: &str = "faultline-challenge-";

pub fn is_won(name: &str) -> bool {
    storage().is_some_and(|storage| matches!(storage.get_item(&format!("{KEPT}{name}")), Ok(Some(_))))
}

pub fn keep(name: &str) {
    if let Some(storage) = storage() {
        // Where there is no room, it can be won again.
        let _ = storage.set_item(&format!("{KEPT}{name}"), text!("challenge.won"));
    }
}

fn storage() -> Option<Storage> {
    web_sys::window()?.local_storage().ok().flatten()
}
