//! Finds the first setting that is out of range, and reports its path.
//!
//! Little of this code is generic: checking a field is one call to a function that all fields share.

use super::range::{Characters, Entries, Numbers, shortened};
use super::{Ranged, Settings, Violation};
#[cfg(not(target_arch = "wasm32"))]
use super::{Shape, Type};
use faultline_engine::{Distribution, DistributionError};
use std::collections::BTreeMap;
use std::fmt::Write;

/// A visitor that range-checks a scenario or one of its sections, and keeps the first error.
pub struct Check {
    /// The path of the value being visited.
    path: String,
    found: Option<(String, Violation)>,
}

impl Check {
    /// Checks every value in `settings`, whose fields are at `path`. Returns the path and the violation of the first
    /// that is out of range.
    pub fn first(path: &str, settings: &impl Settings) -> Option<(String, Violation)> {
        let mut check = Check { path: path.to_string(), found: None };
        settings.check(&mut check);
        check.found
    }

    /// Checks a field that contains nested settings.
    #[inline]
    pub fn part<T: Settings>(&mut self, name: &str, part: &T) {
        if T::HAS_RANGES {
            let before = self.enter(name);
            part.check(self);
            self.leave(before);
        }
    }

    /// Appends a field name to the current path. Returns the previous path length, to pass to
    /// [`leave`](Self::leave).
    #[inline(never)]
    pub fn enter(&mut self, name: &str) -> usize {
        let before = self.path.len();
        if before > 0 {
            self.path.push('.');
        }
        self.path.push_str(name);
        before
    }

    /// Appends a list index to the current path, and returns the previous path length.
    #[inline(never)]
    pub fn enter_entry(&mut self, index: usize) -> usize {
        let before = self.path.len();
        write!(self.path, "[{index}]").expect("writing to a string cannot fail");
        before
    }

    pub fn leave(&mut self, before: usize) {
        self.path.truncate(before);
    }

    #[inline(never)]
    fn number(&mut self, name: &str, value: f64, is_whole: bool, range: &Numbers) {
        if !range.contains(value) {
            self.wrong(name, Violation::Number { value, is_whole, range: *range });
        }
    }

    /// Records an error, unless one is already recorded. An empty `name` refers to the current path itself.
    #[cold]
    #[inline(never)]
    fn wrong(&mut self, name: &str, violation: Violation) {
        if self.found.is_none() {
            let before = self.path.len();
            if !name.is_empty() {
                self.enter(name);
            }
            self.found = Some((self.path.clone(), violation));
            self.leave(before);
        }
    }
}

macro_rules! numbers {
    ($($number:ty: $is_whole:literal $shape:ident)*) => {
        $(impl Ranged for $number {
            type Range = Numbers;

            #[inline]
            fn check(&self, name: &'static str, range: &'static Numbers, check: &mut Check) {
                check.number(name, *self as f64, $is_whole, range);
            }

            #[cfg(not(target_arch = "wasm32"))]
            fn described() -> Type {
                Type::plain(Shape::$shape)
            }
        })*
    };
}

numbers! { f64: false Number u8: true Whole u16: true Whole u32: true Whole u64: true Whole i32: true Whole }

impl Ranged for String {
    type Range = Characters;

    fn check(&self, name: &'static str, range: &'static Characters, check: &mut Check) {
        if let Some(violation) = range.violation(self) {
            check.wrong(name, violation);
        }
    }

    #[cfg(not(target_arch = "wasm32"))]
    fn described() -> Type {
        Type::plain(Shape::Text)
    }
}

/// Checks an optional value if it is present. `None` is always valid.
impl<T: Ranged> Ranged for Option<T> {
    type Range = T::Range;

    #[inline]
    fn check(&self, name: &'static str, range: &'static T::Range, check: &mut Check) {
        if let Some(value) = self {
            value.check(name, range, check);
        }
    }

    #[cfg(not(target_arch = "wasm32"))]
    fn described() -> Type {
        Type::plain(Shape::Optional(Box::new(T::described())))
    }
}

/// Checks a list's length, and then its entries.
impl<T: Settings> Ranged for Vec<T> {
    type Range = Entries;

    fn check(&self, name: &'static str, range: &'static Entries, check: &mut Check) {
        match range.violation(self.len()) {
            Some(violation) => check.wrong(name, violation),
            None => check.part(name, self),
        }
    }

    #[cfg(not(target_arch = "wasm32"))]
    fn described() -> Type {
        <Vec<T> as Settings>::described()
    }
}

/// Checks a list's length, and each of its numbers against the element range.
impl Ranged for Vec<f64> {
    type Range = (Entries, Numbers);

    fn check(&self, name: &'static str, (entries, each): &'static Self::Range, check: &mut Check) {
        if let Some(violation) = entries.violation(self.len()) {
            return check.wrong(name, violation);
        }
        let before = check.enter(name);
        for (index, entry) in self.iter().enumerate() {
            let list = check.enter_entry(index);
            entry.check("", each, check);
            check.leave(list);
        }
        check.leave(before);
    }

    #[cfg(not(target_arch = "wasm32"))]
    fn described() -> Type {
        Type::plain(Shape::List(Box::new(<f64 as Ranged>::described())))
    }
}

impl<T: Settings> Settings for Vec<T> {
    const HAS_RANGES: bool = T::HAS_RANGES;

    fn check(&self, check: &mut Check) {
        for (index, entry) in self.iter().enumerate() {
            let before = check.enter_entry(index);
            entry.check(check);
            check.leave(before);
        }
    }

    #[cfg(not(target_arch = "wasm32"))]
    fn described() -> Type {
        Type::plain(Shape::List(Box::new(T::described())))
    }
}

/// Checks each entry of a map whose keys the user chose.
impl<T: Settings> Settings for BTreeMap<String, T> {
    const HAS_RANGES: bool = T::HAS_RANGES;

    fn check(&self, check: &mut Check) {
        for (name, entry) in self {
            let before = check.enter(&shortened(name));
            entry.check(check);
            check.leave(before);
        }
    }

    #[cfg(not(target_arch = "wasm32"))]
    fn described() -> Type {
        Type::plain(Shape::List(Box::new(T::described())))
    }
}

impl<T: Settings> Settings for Option<T> {
    const HAS_RANGES: bool = T::HAS_RANGES;

    #[inline]
    fn check(&self, check: &mut Check) {
        if let Some(part) = self {
            part.check(check);
        }
    }

    #[cfg(not(target_arch = "wasm32"))]
    fn described() -> Type {
        Type::plain(Shape::Optional(Box::new(T::described())))
    }
}

impl<T: Settings> Settings for Box<T> {
    const HAS_RANGES: bool = T::HAS_RANGES;

    #[inline]
    fn check(&self, check: &mut Check) {
        T::check(self, check);
    }

    #[cfg(not(target_arch = "wasm32"))]
    fn described() -> Type {
        T::described()
    }
}

/// Implements `Settings` for types without a range: booleans, positions, and names that
/// `crates/scenario/src/validate/` looks up.
macro_rules! free {
    ($($free:ty: $shape:ident)*) => {
        $(impl Settings for $free {
            const HAS_RANGES: bool = false;

            fn check(&self, _: &mut Check) {}

            #[cfg(not(target_arch = "wasm32"))]
            fn described() -> Type {
                Type::plain(Shape::$shape)
            }
        })*
    };
}

free! { bool: Flag String: Text [f64; 2]: Number }

impl Settings for Distribution {
    fn check(&self, check: &mut Check) {
        let Err(error) = self.validate() else { return };
        // Nested too deep is a property of the whole; the rest belongs to one part.
        if error != DistributionError::TooDeep {
            match self {
                Distribution::Shifted(shifted) => {
                    let before = check.enter("shifted.of");
                    shifted.of.check(check);
                    check.leave(before);
                }
                Distribution::Mixture(parts) => {
                    for (index, part) in parts.iter().enumerate() {
                        let before = check.enter("mixture");
                        check.enter_entry(index);
                        check.part("of", &part.of);
                        check.leave(before);
                    }
                }
                _ => {}
            }
        }
        check.wrong("", Violation::Distribution(error));
    }

    #[cfg(not(target_arch = "wasm32"))]
    fn described() -> Type {
        Type::plain(Shape::Times)
    }
}
