//! Declares each setting once, at its field.
//!
//! ```ignore
//! /// An attempt without an answer after this counts as failed.
//! #[setting(default = 300.0, range = TIMEOUT_MS, unit = "ms", label = "Attempt time-out")]
//! pub attempt_timeout_ms: f64,
//! ```
//!
//! `#[derive(Settings)]` (`setting_derive/`) generates from this declaration:
//!
//! - the default of the setting, and of its section;
//! - a range check that reports the field, its value and the valid range ([`Check`]);
//! - the range in the JSON Schema, and the values that a sweep may use ([`described`](Settings::described));
//! - the control in the page's panel (`crates/scenario/src/switches.rs`).
//!
//! A number without a range does not compile. Constraints between settings (`r` is at most `n`) cannot be
//! declared at a field, and are in `crates/scenario/src/validate/`.

mod check;
#[cfg(not(target_arch = "wasm32"))]
mod described;
mod range;
mod violation;

pub use check::Check;
#[cfg(not(target_arch = "wasm32"))]
pub use described::{Content, Field, Kind, Shape, Type, Words, written};
#[cfg(not(target_arch = "wasm32"))]
pub use range::Limits;
pub use range::shortened;
pub use range::{
    Characters, Ends, Entries, Numbers, above_zero, between, characters, entries, zero_or, zero_or_one_of,
};
pub use setting_derive::Settings;
pub use violation::Violation;

/// A section of a scenario, whose fields declare their allowed values.
#[diagnostic::on_unimplemented(
    message = "`{Self}` needs a range",
    label = "say what it must keep to: #[setting(range = 1..=16)]",
    note = "crates/setting/src/lib.rs says what can be said of a setting"
)]
pub trait Settings {
    /// Whether the type contains any value with a range to check.
    const HAS_RANGES: bool = true;

    /// Passes every value to the range checker, in field order.
    fn check(&self, check: &mut Check);

    /// Returns a description of the type's fields or variants.
    #[cfg(not(target_arch = "wasm32"))]
    fn described() -> Type;
}

/// A value whose valid range is declared at the field that holds it.
pub trait Ranged {
    type Range: 'static;

    /// Checks the value against `range`, and reports a violation to `check` under the field name `name`.
    fn check(&self, name: &'static str, range: &'static Self::Range, check: &mut Check);

    #[cfg(not(target_arch = "wasm32"))]
    fn described() -> Type;
}
