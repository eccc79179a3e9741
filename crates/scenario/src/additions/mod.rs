//! Settings that were added to a section after its struct was released.
//!
//! A released struct cannot gain a field, because that would break the struct literals of programs that use the
//! library. A new setting is therefore a field of the section's *additions*, in `fields.rs`. In JSON, in the schema,
//! in the controls and in sweeps it is an ordinary field of the section, and it is left out at its default.
//!
//! ```ignore
//! let interval = balancer.added().failover_ms;
//! balancer.edit_added(|added| added.failover_ms = Some(300.0));
//! ```
//!
//! # Where additions are stored
//!
//! They have to be inside the section's value. Otherwise every function that clones, compares or moves a part or a
//! design would have to know them. No type in a part has a private field, so a part or a design appends its additions
//! to its `name`, as JSON after the noncharacter U+FDD0. The name is unchanged while all additions have their defaults.
//! A workload has no name, so its additions are in a private field of the scenario's [`Draft`].
//!
//! Neither is visible in JSON. Code that works with the structs has three rules:
//!
//! - Read a name with `Part::name`, `ClusterSection::name` or [`plain_name`], and change it with [`rename`].
//! - Use `Scenario::unfinished_drawing` and `Scenario::without_draft` instead of the field `draft`.
//! - Serialize the scenario, not its `workload` alone.
//!
//! `tests/program/additions.rs` passes every added setting through the tools. The `faultline` library hides this
//! module, so its types are not released.

mod fields;
mod json;

pub use fields::*;
pub(crate) use json::{OwnFields, deserialize, serialize};

use crate::draft_schema::Draft;
use crate::schema::Scenario;
use faultline_setting::{Check, Settings};
#[cfg(not(target_arch = "wasm32"))]
use faultline_setting::{Field, Shape, Type};
use serde::Serialize;
use serde::de::DeserializeOwned;

/// Separates a name from the additions. Unicode reserves noncharacters for a program's internal use.
const SEPARATOR: char = '\u{fdd0}';

/// The scenario's field in which a file has the additions to the workload.
const WORKLOAD: &str = "workload";

/// The added settings of one section.
pub trait Additions: Default + PartialEq + Serialize + DeserializeOwned + Settings {
    /// The names of the settings in a file.
    const NAMES: &[&str];
}

/// A released section that stores added settings.
pub trait Extensible: Clone {
    type Added: Additions;

    /// Whether the additions belong to the field `workload`, instead of the section itself.
    const IS_FOR_WORKLOAD: bool = false;

    /// Returns the added settings. This can parse JSON, so call it when a run is built, not for each event.
    fn added(&self) -> Self::Added;

    fn set_added(&mut self, added: Self::Added);

    fn edit_added(&mut self, edit: impl FnOnce(&mut Self::Added)) {
        let mut added = self.added();
        edit(&mut added);
        self.set_added(added);
    }
}

impl Extensible for Scenario {
    type Added = WorkloadAdditions;

    const IS_FOR_WORKLOAD: bool = true;

    fn added(&self) -> WorkloadAdditions {
        self.draft.as_ref().map(|draft| draft.1.clone()).unwrap_or_default()
    }

    fn set_added(&mut self, added: WorkloadAdditions) {
        let drawing = self.draft.take().map(|draft| draft.0).unwrap_or_default();
        let is_needed = !drawing.is_empty() || added != WorkloadAdditions::default();
        self.draft = is_needed.then_some(Draft(drawing, added));
    }
}

/// Returns the field `name` of a part or a design without the additions.
pub fn plain_name(name: &str) -> &str {
    name.split_once(SEPARATOR).map_or(name, |(plain, _)| plain)
}

/// Changes the field `name` of a part or a design, and keeps the additions.
pub fn rename(name: &mut String, new: &str) {
    name.replace_range(..plain_name(name).len(), plain_name(new));
}

fn read_from_name<A: Additions>(name: &str) -> A {
    let stored = name.split_once(SEPARATOR).filter(|_| const { !A::NAMES.is_empty() });
    let tree = stored.and_then(|(_, json)| crate::document::parse_tree(json).ok());
    tree.and_then(|tree| crate::document::read_closed(&tree).ok()).unwrap_or_default()
}

fn write_to_name<A: Additions>(name: &mut String, added: &A) {
    name.truncate(plain_name(name).len());
    if *added != A::default() {
        name.push(SEPARATOR);
        name.push_str(&serde_json::to_string(added).expect("settings are JSON"));
    }
}

/// Returns a section without its additions, and the additions. `None` if they all have their defaults.
fn split<T: Extensible>(section: &T) -> Option<(T, T::Added)> {
    if const { T::Added::NAMES.is_empty() } {
        return None;
    }
    let added = Some(section.added()).filter(|added| *added != T::Added::default())?;
    let mut own = section.clone();
    own.set_added(T::Added::default());
    Some((own, added))
}

/// Checks the ranges of a section that has additions. Returns false, and checks nothing, if it has none.
pub(crate) fn check<T: Extensible + Settings>(section: &T, check: &mut Check) -> bool {
    let Some((own, added)) = split(section) else { return false };
    own.check(check);
    if T::IS_FOR_WORKLOAD {
        check.part(WORKLOAD, &added);
    } else {
        added.check(check);
    }
    true
}

/// Extends the descriptions of a section's own fields by those of its additions.
#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn described<T: Extensible>(mut fields: Vec<Field>) -> Vec<Field> {
    if !T::IS_FOR_WORKLOAD {
        fields.extend(fields_of::<T::Added>());
    } else if let Some(workload) = fields.iter_mut().find(|field| field.name == WORKLOAD) {
        workload.of = || {
            let fields = [fields_of::<crate::schema::WorkloadSection>(), fields_of::<T::Added>()];
            Type::section("WorkloadSection", fields.concat())
        };
    }
    fields
}

#[cfg(not(target_arch = "wasm32"))]
fn fields_of<T: Settings>() -> Vec<Field> {
    match T::described().shape {
        Shape::Section(fields) => fields,
        _ => Vec::new(),
    }
}

/// Declares the additions of each section, and where they are stored.
macro_rules! additions {
    ($(
        $section:ident $(in $name:ident)? => $added:ident {
            $($(#[$($attribute:tt)*])* pub $field:ident: $ty:ty,)*
        }
    )*) => {
        $(
            #[doc = concat!("The settings added to `", stringify!($section), "`.")]
            #[derive(Clone, Debug, PartialEq, serde::Serialize, serde::Deserialize, faultline_setting::Settings)]
            #[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
            #[serde(deny_unknown_fields, default)]
            pub struct $added {
                $($(#[$($attribute)*])* pub $field: $ty,)*
            }

            impl super::Additions for $added {
                const NAMES: &[&str] = &[$(stringify!($field)),*];
            }

            $(impl super::Extensible for $section {
                type Added = $added;

                fn added(&self) -> $added {
                    super::read_from_name(&self.$name)
                }

                fn set_added(&mut self, added: $added) {
                    super::write_to_name(&mut self.$name, &added);
                }
            })?
        )*

        /// Returns each section's name in the JSON Schema, with the schema of its additions.
        #[cfg(not(target_arch = "wasm32"))]
        pub fn schemas(generator: &mut schemars::SchemaGenerator) -> Vec<(&'static str, serde_json::Value)> {
            vec![$((stringify!($section), <$added as schemars::JsonSchema>::json_schema(generator).to_value())),*]
        }
    };
}

use additions;
