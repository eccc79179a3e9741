//! Parses JSON into a tree and deserializes values from it, with errors that carry the path and line of the
//! mistake.

mod lines;
mod reader;

pub use lines::line_of;
pub use reader::{EXACT_MAX, Problem, read, read_closed};

use serde::de::{self, Deserializer, MapAccess, SeqAccess, Visitor};
use serde_json::{Map, Value};
use std::fmt;

/// One segment of a path into a JSON tree.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// An index into a JSON array.
    Entry(usize),
    /// A field name of a JSON object.
    Field(String),
}

/// A deserialization error, with the path of the offending JSON value.
#[derive(Clone, Debug, PartialEq)]
pub struct ReadError {
    pub path: Vec<Step>,
    /// The error message as serde words it.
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

/// Parses JSON text into a tree. A duplicate field in an object is an error.
pub fn parse_tree(text: &str) -> Result<Value, serde_json::Error> {
    serde_json::from_str::<Tree>(text).map(|tree| tree.0)
}

/// Returns the value at a path in a JSON tree, or `None` if there is none.
pub fn at<'a>(tree: &'a Value, path: &[Step]) -> Option<&'a Value> {
    path.iter().try_fold(tree, |value, step| match step {
        Step::Entry(index) => value.get(index),
        Step::Field(name) => value.get(name),
    })
}

/// Returns whether `value` matches the pattern `wanted`. Objects are compared only on the fields that the
/// pattern names.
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

/// A JSON tree whose deserializer rejects duplicate fields.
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
