//! Cold code natively and in the fast module, where it is there from the start.

/// Does work that the first page's runs never do.
#[inline(always)]
pub fn cold<R>(work: impl FnOnce() -> R) -> R {
    work()
}

/// Whether cold code can be called.
pub const fn is_there() -> bool {
    true
}

/// Says that cold code is there.
pub async fn load() -> bool {
    true
}

/// No field has to be read without cold code.
pub const fn is_named_first(_field: &str) -> bool {
    false
}
