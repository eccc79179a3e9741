//! Cold code in the page's module, where it is a part of its own.
//!
//! A call of [`cold`] hands a pointer to its work to [`find_cold_code`]. The build replaces that pointer by the number of a slot, negated,
//! and puts the pointer into that slot of [`SLOTS`]. Only the part `cold` mentions the slots, so all that they lead to goes there.
//! Where the build does not recognise a call, its pointer stays, and its code stays in the first page.

use super::FIRST_SCENARIOS;
use std::cell::RefCell;
use std::panic::Location;
use std::sync::OnceLock;
use wasm_split_helpers::{SplitLoaderError, wasm_split};

type Slots = [fn(); 512];

/// Filled by the build, which fails if they are too few.
static SLOTS: Slots = [vacant_cold_slot; _];
static LOADED: OnceLock<&'static Slots> = OnceLock::new();

thread_local! {
    static WAITING: RefCell<Vec<Box<dyn FnOnce()>>> = const { RefCell::new(Vec::new()) };
}

/// The build knows the slots by this function's name.
fn vacant_cold_slot() {
    unreachable!("no call has the number of a vacant slot");
}

#[wasm_split(cold, fallible)]
fn load_slots() -> Result<&'static Slots, SplitLoaderError> {
    Ok(&SLOTS)
}

/// Loads cold code, and says whether it is there now. It can be tried again.
#[wasm_bindgen::prelude::wasm_bindgen(js_name = loadColdCode)]
pub async fn load() -> bool {
    let Ok(slots) = load_slots().await else { return false };
    LOADED.get_or_init(|| slots);
    WAITING.take().into_iter().for_each(|work| work());
    true
}

/// Does work once somebody has loaded cold code, or now if it is there.
pub fn when_there(work: impl FnOnce() + 'static) {
    if is_there() { work() } else { WAITING.with_borrow_mut(|waiting| waiting.push(Box::new(work))) }
}

/// Whether cold code can be called.
#[inline(never)]
pub fn is_there() -> bool {
    LOADED.get().is_some()
}

/// Does work that the first page's runs never do.
///
/// # Panics
/// If cold code is not [there](is_there).
#[inline(always)]
#[track_caller]
pub fn cold<R, W: FnOnce() -> R>(work: W) -> R {
    let run: fn(W) -> R = |work| work();
    let found = find_cold_code(Location::caller(), run as *const ());
    // SAFETY: it is `run` again, taken from the slot that the build has put it into, or never taken away.
    let run = unsafe { std::mem::transmute::<*const (), fn(W) -> R>(found) };
    run(work)
}

/// The build knows calls by this function's name, and by `run` as their last argument.
#[inline(never)]
fn find_cold_code(caller: &Location, run: *const ()) -> *const () {
    if run.addr().cast_signed() >= 0 {
        return run;
    }
    let Some(slots) = LOADED.get() else { panic!("the first page has reached cold code at {caller}") };
    slots[!run.addr()] as *const ()
}

/// Whether a field of this name may stand in one of the first page's scenarios, and has to be read without cold code.
pub const fn is_named_first(field: &str) -> bool {
    // What `scenario/simplest.rs` adds to a drawn database.
    matches!(field.as_bytes(), b"shards" | b"query_proxies" | b"shard_proxies")
        || has_key(FIRST_SCENARIOS[0].as_bytes(), field.as_bytes())
        || has_key(FIRST_SCENARIOS[1].as_bytes(), field.as_bytes())
}

const fn has_key(json: &[u8], key: &[u8]) -> bool {
    let mut at = 1;
    while at + key.len() < json.len() {
        let mut same = 0;
        while json[at - 1] == b'"' && same < key.len() && json[at + same] == key[same] {
            same += 1;
        }
        if same == key.len() && json[at + same] == b'"' {
            return true;
        }
        at += 1;
    }
    false
}
