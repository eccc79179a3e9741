//! Run-time descriptions of settings, from which the JSON Schema, the page's controls and sweep parameters
//! are generated.
//!
//! Native only: the page reads the generated result from a separate file.

use super::range::Limits;
use serde::Serialize;
use serde_json::Value;

/// The description of a setting's type.
#[derive(Clone, Debug)]
pub struct Type {
    /// The Rust name of the type; empty for primitives and containers.
    pub name: &'static str,
    pub shape: Shape,
}

#[derive(Clone, Debug)]
pub enum Shape {
    /// The setting is a boolean.
    Flag,
    Number,
    Whole,
    Text,
    /// A probability distribution of durations.
    Times,
    Optional(Box<Type>),
    List(Box<Type>),
    /// A struct, with its fields in declaration order.
    Section(Vec<Field>),
    /// An enum, with its variants in declaration order.
    Kinds(Vec<Kind>),
}

/// The description of one setting: a field of a section.
#[derive(Clone, Debug)]
pub struct Field {
    /// The field's name in a scenario file.
    pub name: &'static str,
    /// Returns the field's type. This is lazy because types are recursive: a cluster can contain a cluster.
    pub of: fn() -> Type,
    pub range: Option<Limits>,
    /// The field's default value; `None` if the field is required.
    pub default: Option<Value>,
    pub words: Words,
}

/// The description of one variant of an enum setting.
#[derive(Clone, Debug)]
pub struct Kind {
    /// The variant's name in a scenario file.
    pub name: &'static str,
    pub words: Words,
    pub content: Content,
}

/// The payload of an enum variant.
#[derive(Clone, Debug)]
pub enum Content {
    None,
    /// A single value, described as a field with the variant's name.
    One(Box<Field>),
    Fields(Vec<Field>),
}

impl Type {
    pub fn plain(shape: Shape) -> Type {
        Type { name: "", shape }
    }

    pub fn section(name: &'static str, fields: Vec<Field>) -> Type {
        Type { name, shape: Shape::Section(fields) }
    }

    pub fn kinds(name: &'static str, kinds: Vec<Kind>) -> Type {
        Type { name, shape: Shape::Kinds(kinds) }
    }

    /// Returns whether the type is an `Option`.
    pub fn is_optional(&self) -> bool {
        matches!(self.shape, Shape::Optional(_))
    }

    /// Returns the type with any `Option` wrappers removed.
    pub fn there(&self) -> &Type {
        match &self.shape {
            Shape::Optional(of) => of.there(),
            _ => self,
        }
    }
}

/// Serializes a setting's value as it appears in a scenario file.
pub fn written(value: &impl Serialize) -> Value {
    serde_json::to_value(value).expect("a setting is JSON")
}

/// A setting's user interface metadata, such as its label, help and unit. A setting without a label gets no
/// control.
#[derive(Clone, Debug, Default)]
pub struct Words {
    /// One sentence of help that says what the setting does.
    pub help: String,
    pub label: &'static str,
    /// The unit shown after a number.
    pub unit: &'static str,
    /// The increment of a number control's arrows; 0 allows any value.
    pub step: f64,
    /// Shows the control only if the setting at this path, relative to the enclosing section, is set.
    pub when: &'static str,
    /// The value that a setting gets when the user switches it on, if it is off by default.
    pub on: Value,
    /// The value that a setting gets when the user switches it off.
    pub off: Value,
    /// The label and help of the number control that appears once the setting is on.
    pub amount: Option<(&'static str, &'static str)>,
    /// The label of an enum variant in a list of choices.
    pub choice: &'static str,
    /// The label of the `None` choice of an optional enum.
    pub none: &'static str,
    /// Explicit choices as values with labels, which replace the default list of one choice per variant.
    pub choices: Vec<(Value, &'static str)>,
    /// A template for the labels of nested settings, in which `{}` stands for the nested setting's own label.
    pub named: &'static str,
    /// Nested fields that do not apply here, and so get no control.
    pub without: &'static [&'static str],
    /// Nested fields that are shown only if another setting is set. Each comes with that setting's path,
    /// relative to this field's section.
    pub only_with: &'static [(&'static str, &'static str)],
    /// The setting's default values in real systems, by system name.
    pub systems: Vec<(&'static str, Value)>,
    /// Extra JSON Schema keywords for the setting.
    pub keywords: Value,
    /// Whether the nested settings are shown in a panel of their own.
    pub apart: bool,
}

/// Defines a builder method for each key of `#[setting(…)]` that just sets a field.
macro_rules! described_as {
    ($($name:ident: $value:ty)*) => {
        $(pub fn $name(mut self, $name: $value) -> Words {
            self.$name = $name;
            self
        })*
    };
}

impl Words {
    /// Creates a setting's metadata from its doc comment, whose first sentence becomes the help.
    pub fn new(documentation: &str) -> Words {
        let end = documentation.find(". ").map_or(documentation.len(), |end| end + 1);
        Words { help: documentation[..end].to_string(), ..Words::default() }
    }

    described_as! {
        label: &'static str
        unit: &'static str
        step: f64
        when: &'static str
        choice: &'static str
        none: &'static str
        choices: Vec<(Value, &'static str)>
        named: &'static str
        without: &'static [&'static str]
        only_with: &'static [(&'static str, &'static str)]
        keywords: Value
    }

    pub fn on(mut self, value: impl Into<Value>) -> Words {
        self.on = value.into();
        self
    }

    pub fn off(mut self, value: impl Into<Value>) -> Words {
        self.off = value.into();
        self
    }

    pub fn amount(mut self, label: &'static str, help: &'static str) -> Words {
        self.amount = Some((label, help));
        self
    }

    pub fn system(mut self, name: &'static str, default: impl Into<Value>) -> Words {
        self.systems.push((name, default.into()));
        self
    }

    pub fn apart(mut self) -> Words {
        self.apart = true;
        self
    }
}
