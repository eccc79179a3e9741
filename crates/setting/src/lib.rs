//! A setting is written once: at its field.
//!
//! ```ignore
//! /// An attempt without an answer after this counts as failed.
//! #[setting(default = 300.0, range = TIMEOUT_MS, unit = "ms", label = "Attempt time-out")]
//! pub attempt_timeout_ms: f64,
//! ```
//!
//! From this line follow
//!
//! - its default, and that of the section that it stands in;
//! - the check of a scenario, with the field, its value and what would be right ([`Check`]);
//! - its range in the JSON Schema, and what a sweep may make of it ([`described`](Settings::described));
//! - its control in the page's panel (`crates/scenario/src/switches.rs`).
//!
//! `#[derive(Settings)]` (`setting_derive/`) reads the line. A number without a range does not compile.
//! What one setting has to do with another (`r` is at most `n`) cannot stand at a field: `crates/scenario/src/validate/` holds it.

mod check;
#[cfg(not(target_arch = "wasm32"))]
mod described;
mod range;

pub use check::{Check, Outside};
#[cfg(not(target_arch = "wasm32"))]
pub use described::{Content, Field, Kind, Shape, Type, Words, written};
#[cfg(not(target_arch = "wasm32"))]
pub use range::Limits;
pub use range::shortened;
pub use range::{
    Characters, Ends, Entries, Numbers, above_zero, between, characters, entries, zero_or, zero_or_one_of,
};
pub use setting_derive::Settings;

/// A part of a scenario: what is right for it stands at its own fields.
#[diagnostic::on_unimplemented(
    message = "`{Self}` needs a range",
    label = "say what it must keep to: #[setting(range = 1..=16)]",
    note = "crates/setting/src/lib.rs says what can be said of a setting"
)]
pub trait Settings {
    /// Whether there is anything to check.
    const HAS_RANGES: bool = true;

    /// Shows every value to `check`, in the order of the fields.
    fn check(&self, check: &mut Check);

    /// What it is made of.
    #[cfg(not(target_arch = "wasm32"))]
    fn described() -> Type;
}

/// A value whose range stands at its field.
pub trait Ranged {
    type Range: 'static;

    /// Shows a value to `check`, with what is right for it.
    fn check(&self, name: &'static str, range: &'static Self::Range, check: &mut Check);

    #[cfg(not(target_arch = "wasm32"))]
    fn described() -> Type;
}
