//! Unique numbers for the element ids of components that appear several times on a page.

use std::cell::Cell;

thread_local! {
    static LAST: Cell<u32> = const { Cell::new(0) };
}

/// Returns a number that is unique on this page.
pub fn next() -> u32 {
    LAST.set(LAST.get() + 1);
    LAST.get()
}
