//! Numbers that tell the parts of a page apart that stand on it several times: elements need ids of their own.

use std::cell::Cell;

thread_local! {
    static LAST: Cell<u32> = const { Cell::new(0) };
}

/// One that no other part has.
pub fn next() -> u32 {
    LAST.set(LAST.get() + 1);
    LAST.get()
}
