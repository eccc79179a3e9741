//! Records won challenges in local storage, one entry each.

use faultline_texts::text;
use web_sys::Storage;

const KEPT: &str = "faultline-challenge-";

pub fn is_won(name: &str) -> bool {
    storage().is_some_and(|storage| matches!(storage.get_item(&format!("{KEPT}{name}")), Ok(Some(_))))
}

pub fn keep(name: &str) {
    if let Some(storage) = storage() {
        // If storage is full, the win is not recorded.
        let _ = storage.set_item(&format!("{KEPT}{name}"), text!("challenge.won"));
    }
}

fn storage() -> Option<Storage> {
    web_sys::window()?.local_storage().ok().flatten()
}
