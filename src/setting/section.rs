//! Reads a section whose fields all have defaults: it begins as its default, and each field of the file replaces one.
//!
//! `#[derive(Section)]` stands in the place of `Deserialize` with `deny_unknown_fields, default`. serde's own code keeps an option
//! for every field, and frees all of them wherever one can fail. For fifty sections that was a large part of the first download.
//! What reads a field that the first page's scenarios do not name is [cold](crate::cold) code.

use serde::de::{Deserialize, Deserializer, Error, MapAccess, Visitor};
use std::fmt;

/// Derived.
pub trait Section: Default {
    const NAME: &'static str;
    /// The names of its fields, each followed by its aliases.
    const FIELDS: &'static [&'static str];

    /// Reads the value of the field whose name has this place among them.
    fn read_field<'de, A: MapAccess<'de>>(&mut self, place: usize, map: &mut A) -> Result<(), A::Error>;
}

pub fn read<'de, S: Section, D: Deserializer<'de>>(from: D) -> Result<S, D::Error> {
    let mut section = S::default();
    from.deserialize_struct(S::NAME, S::FIELDS, Filled(&mut section))?;
    Ok(section)
}

/// Compiled once for each type of field.
#[inline(never)]
pub fn fill<'de, T: Deserialize<'de>, A: MapAccess<'de>>(field: &mut T, map: &mut A) -> Result<(), A::Error> {
    map.next_value().map(|value| *field = value)
}

struct Filled<'s, S>(&'s mut S);

impl<'de, S: Section> Visitor<'de> for Filled<'_, S> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter) -> fmt::Result {
        write!(f, "struct {}", S::NAME)
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<(), A::Error> {
        while let Some(place) = next_field(S::FIELDS, &mut map)? {
            self.0.read_field(place, &mut map)?;
        }
        Ok(())
    }
}

#[inline(never)]
fn next_field<'de, A: MapAccess<'de>>(
    fields: &'static [&'static str],
    map: &mut A,
) -> Result<Option<usize>, A::Error> {
    let place = |name: String| {
        fields.iter().position(|field| *field == name).ok_or_else(|| Error::unknown_field(&name, fields))
    };
    map.next_key()?.map(place).transpose()
}
