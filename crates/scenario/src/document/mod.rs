//! A JSON text as a tree, and values read from it with the path and the line of what is wrong.

mod lines;
mod reader;

pub use lines::line_of;
pub use reader::{EXACT_MAX, Problem, read, read_closed};

use serde::de::{self, Deserializer, MapAccess, SeqAccess, Visitor};
use serde_json::{Map, Value};
use std::fmt;

/// One step from a value to one that it holds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// An entry of a list.
    Entry(usize),
    /// A field of an object.
    Field(String),
}

/// Why a value could not be read from a tree, and where.
#[derive(Clone, Debug, PartialEq)]
pub struct ReadError {
    pub path: Vec<Step>,
    /// In serde's words.
    pub message: String,
}

impl fmt::Display for ReadError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for step in &self.path {
            match step {
                Step::Entry(index) => write!(f, "[{index}]")?,
                Step::Field(name) => write!(f, ".{name}")?,
            }
        }
        write!(f, ": {}", self.message)
    }
}

/// Parses a text; a field that stands twice in an object is an error.
pub fn parse_tree(text: &str) -> Result<Value, serde_json::Error> {
    serde_json::from_str::<Tree>(text).map(|tree| tree.0)
}

/// The value at a path.
pub fn at<'a>(tree: &'a Value, path: &[Step]) -> Option<&'a Value> {
    path.iter().try_fold(tree, |value, step| match step {
        Step::Entry(index) => value.get(index),
        Step::Field(name) => value.get(name),
    })
}

/// Whether a value is what is wanted: all of it, but of an object what is named.
pub fn fits(wanted: &Value, value: &Value) -> bool {
    match (wanted, value) {
        // What is off may be left out.
        (Value::Bool(false), Value::Null) => true,
        (Value::Number(wanted), Value::Number(number)) => wanted.as_f64() == number.as_f64(),
        (Value::Object(wanted), Value::Object(_)) => {
            wanted.iter().all(|(name, wanted)| fits(wanted, &value[name.as_str()]))
        }
        (Value::Array(wanted), Value::Array(list)) => {
            wanted.len() == list.len() && wanted.iter().zip(list).all(|(wanted, value)| fits(wanted, value))
        }
        (Value::String(wanted), Value::String(text)) => wanted == text,
        (Value::Bool(wanted), Value::Bool(value)) => wanted == value,
        _ => wanted.is_null() && value.is_null(),
    }
}

/// A tree that refuses fields that stand twice.
struct Tree(Value);

impl<'de> de::Deserialize<'de> for Tree {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Tree, D::Error> {
        deserializer.deserialize_any(TreeVisitor).map(Tree)
    }
}

struct TreeVisitor;

impl<'de> Visitor<'de> for TreeVisitor {
    type Value = Value;

    fn expecting(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.write_str("JSON")
    }

    fn visit_bool<E>(self, value: bool) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_i64<E>(self, value: i64) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_u64<E>(self, value: u64) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_f64<E>(self, value: f64) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_str<E>(self, value: &str) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_unit<E>(self) -> Result<Value, E> {
        Ok(Value::Null)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut entries: A) -> Result<Value, A::Error> {
        let mut list = Vec::new();
        while let Some(Tree(entry)) = entries.next_element()? {
            list.push(entry);
        }
        Ok(list.into())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> Result<Value, A::Error> {
        let mut fields = Map::new();
        while let Some(name) = entries.next_key::<String>()? {
            if fields.contains_key(&name) {
                return Err(de::Error::custom(format_args!("duplicate field `{name}`")));
            }
            let Tree(value) = entries.next_value()?;
            fields.insert(name, value);
        }
        Ok(fields.into())
    }
}
