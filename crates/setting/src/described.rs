//! What a setting is, for programs that write it down: the JSON Schema, the page's switches, sweeps.
//!
//! Native only: the page reads what is made of it from a file of its own.

use super::range::Limits;
use serde::Serialize;
use serde_json::Value;

/// A type that settings are made of.
#[derive(Clone, Debug)]
pub struct Type {
    /// As the program calls it; empty for what needs no name.
    pub name: &'static str,
    pub shape: Shape,
}

#[derive(Clone, Debug)]
pub enum Shape {
    /// True or false.
    Flag,
    Number,
    Whole,
    Text,
    /// A distribution of times.
    Times,
    Optional(Box<Type>),
    List(Box<Type>),
    /// Fields, in their order.
    Section(Vec<Field>),
    /// One of several kinds, in their order.
    Kinds(Vec<Kind>),
}

/// A setting in the section that it belongs to.
#[derive(Clone, Debug)]
pub struct Field {
    /// In a scenario file.
    pub name: &'static str,
    /// Its type. Asked for when it is needed: a cluster can stand in a cluster.
    pub of: fn() -> Type,
    pub range: Option<Limits>,
    /// Its value if it is left out; none if it must be given.
    pub default: Option<Value>,
    pub words: Words,
}

/// One of several kinds.
#[derive(Clone, Debug)]
pub struct Kind {
    /// In a scenario file.
    pub name: &'static str,
    pub words: Words,
    pub content: Content,
}

/// What a kind holds.
#[derive(Clone, Debug)]
pub enum Content {
    None,
    /// One value, which has the kind's name.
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

    /// Whether a value of it may be missing.
    pub fn is_optional(&self) -> bool {
        matches!(self.shape, Shape::Optional(_))
    }

    /// The type of a value that is there.
    pub fn there(&self) -> &Type {
        match &self.shape {
            Shape::Optional(of) => of.there(),
            _ => self,
        }
    }
}

/// A value as a scenario file has it.
pub fn written(value: &impl Serialize) -> Value {
    serde_json::to_value(value).expect("a setting is JSON")
}

/// What is said of a setting where people change it. A setting without a label has no control.
#[derive(Clone, Debug, Default)]
pub struct Words {
    /// One sentence: what it does.
    pub help: String,
    pub label: &'static str,
    /// Behind a number.
    pub unit: &'static str,
    /// From one number to the next, where a control has arrows; 0: any.
    pub step: f64,
    /// It is shown only where there is something at this path, from the section that it stands in.
    pub when: &'static str,
    /// What switching it on writes, where its default is off.
    pub on: Value,
    /// What switching it off writes.
    pub off: Value,
    /// Label and help of the number that is asked for once it is on.
    pub amount: Option<(&'static str, &'static str)>,
    /// What it is called as one of several kinds.
    pub choice: &'static str,
    /// What none of the kinds is called, where that is possible.
    pub none: &'static str,
    /// What is offered, in place of each kind once.
    pub choices: Vec<(Value, &'static str)>,
    /// What is called otherwise inside of it here than elsewhere: `{}` stands for its label.
    pub named: &'static str,
    /// Fields inside of it that mean nothing here.
    pub without: &'static [&'static str],
    /// Fields inside of it that are shown only where there is something at a path, from the section of this one.
    pub only_with: &'static [(&'static str, &'static str)],
    /// Its defaults in real systems.
    pub systems: Vec<(&'static str, Value)>,
    /// What else a JSON Schema says of it.
    pub keywords: Value,
    /// What is inside has a place of its own.
    pub apart: bool,
}

/// As `#[setting(…)]` calls them.
macro_rules! said {
    ($($name:ident: $value:ty)*) => {
        $(pub fn $name(mut self, $name: $value) -> Words {
            self.$name = $name;
            self
        })*
    };
}

impl Words {
    /// From the doc comment of a field, whose first sentence is its help.
    pub fn new(documentation: &str) -> Words {
        let end = documentation.find(". ").map_or(documentation.len(), |end| end + 1);
        Words { help: documentation[..end].to_string(), ..Words::default() }
    }

    said! {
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
