//! Deserializes typed values from a JSON tree.
//!
//! serde_json's own deserializer with serde_path_to_error would treat hand-written files differently. It
//! rejects `3.0` for an integer, which stored scenarios may contain, and it accepts an array for a struct,
//! where this deserializer reports the mistake.

use super::{ReadError, Step};
use serde::de::value::{BorrowedStrDeserializer, StrDeserializer};
use serde::de::{
    self, DeserializeOwned, DeserializeSeed, Deserializer, EnumAccess, Expected, MapAccess, SeqAccess,
    Unexpected, VariantAccess, Visitor,
};
use serde_json::{Number, Value};
use std::cell::RefCell;
use std::fmt;

/// Deserializes a value from a JSON tree. `3.0` is accepted for the integer 3; untyped values keep their
/// numbers as written.
pub fn read<T: DeserializeOwned>(tree: &Value) -> Result<T, ReadError> {
    read_with(tree, false)
}

/// Deserializes a type that has untagged enums but no untyped JSON values. serde buffers a number before it
/// knows the variant, so every integral float is passed on as an integer.
pub fn read_closed<T: DeserializeOwned>(tree: &Value) -> Result<T, ReadError> {
    read_with(tree, true)
}

fn read_with<T: DeserializeOwned>(tree: &Value, is_closed: bool) -> Result<T, ReadError> {
    let path = Path { steps: RefCell::new(Vec::new()), is_closed };
    T::deserialize(Reader { value: tree, path: &path })
        .map_err(|error| ReadError { path: path.steps.take(), message: error.0 })
}

/// A deserialization error message as serde words it.
#[derive(Debug)]
pub struct Problem(String);

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Problem {}

impl de::Error for Problem {
    fn custom<T: fmt::Display>(message: T) -> Problem {
        Problem(message.to_string())
    }
}

/// A deserializer over a JSON tree. It pushes each path segment on entry and pops it on success, so after an
/// error the path points to the offending value.
#[derive(Clone, Copy)]
struct Reader<'de, 'p> {
    value: &'de Value,
    path: &'p Path,
}

/// The deserializer's shared state: the current path, and how numbers are passed on.
struct Path {
    steps: RefCell<Vec<Step>>,
    /// Whether integral floats are passed on as integers even where no type is requested. See
    /// [`read_closed`].
    is_closed: bool,
}

fn enter(path: &Path, step: Step) {
    path.steps.borrow_mut().push(step);
}

fn leave(path: &Path) {
    path.steps.borrow_mut().pop();
}

/// A JSON number in one of serde's three numeric representations.
enum NumberRepr {
    Unsigned(u64),
    Signed(i64),
    Float(f64),
}

fn kind(number: &Number) -> NumberRepr {
    match (number.as_u64(), number.as_i64()) {
        (Some(value), _) => NumberRepr::Unsigned(value),
        (None, Some(value)) => NumberRepr::Signed(value),
        (None, None) => NumberRepr::Float(number.as_f64().unwrap_or(f64::NAN)),
    }
}

/// The largest integer that an `f64` represents unambiguously: 2^53 - 1.
pub const EXACT_MAX: f64 = 9_007_199_254_740_991.0;

/// Converts an integral float to an integer, because many programs write 3 as `3.0`.
fn prefer_integer(number: &Number) -> NumberRepr {
    match kind(number) {
        NumberRepr::Float(value) if value.abs() <= EXACT_MAX && value as i64 as f64 == value => {
            if value < 0.0 { NumberRepr::Signed(value as i64) } else { NumberRepr::Unsigned(value as u64) }
        }
        kind => kind,
    }
}

fn mismatch(value: &Value, expected: &dyn Expected) -> Problem {
    de::Error::invalid_type(unexpected(value), expected)
}

fn unexpected(value: &Value) -> Unexpected<'_> {
    match value {
        Value::Null => Unexpected::Unit,
        Value::Bool(value) => Unexpected::Bool(*value),
        Value::Number(number) => match kind(number) {
            NumberRepr::Unsigned(value) => Unexpected::Unsigned(value),
            NumberRepr::Signed(value) => Unexpected::Signed(value),
            NumberRepr::Float(value) => Unexpected::Float(value),
        },
        Value::String(text) => Unexpected::Str(text),
        Value::Array(_) => Unexpected::Seq,
        Value::Object(_) => Unexpected::Map,
    }
}

macro_rules! numbers {
    ($($method:ident)*) => {
        $(fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Problem> {
            let Value::Number(number) = self.value else {
                return Err(mismatch(self.value, &visitor));
            };
            match prefer_integer(number) {
                NumberRepr::Unsigned(value) => visitor.visit_u64(value),
                NumberRepr::Signed(value) => visitor.visit_i64(value),
                NumberRepr::Float(value) => visitor.visit_f64(value),
            }
        })*
    };
}

impl<'de> Deserializer<'de> for Reader<'de, '_> {
    type Error = Problem;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Problem> {
        match self.value {
            Value::Null => visitor.visit_unit(),
            Value::Bool(value) => visitor.visit_bool(*value),
            Value::Number(number) => {
                match if self.path.is_closed { prefer_integer(number) } else { kind(number) } {
                    NumberRepr::Unsigned(value) => visitor.visit_u64(value),
                    NumberRepr::Signed(value) => visitor.visit_i64(value),
                    NumberRepr::Float(value) => visitor.visit_f64(value),
                }
            }
            Value::String(text) => visitor.visit_borrowed_str(text),
            Value::Array(_) => self.deserialize_seq(visitor),
            Value::Object(_) => self.deserialize_map(visitor),
        }
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Problem> {
        match self.value {
            Value::Null => visitor.visit_none(),
            _ => visitor.visit_some(self),
        }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value, Problem> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Problem> {
        let mut entry = match self.value {
            Value::String(name) => {
                return visitor.visit_enum(Variant { name, content: None, path: self.path });
            }
            Value::Object(fields) => fields.iter(),
            _ => return Err(de::Error::custom("expected a kind")),
        };
        match (entry.next(), entry.next()) {
            (Some((name, content)), None) => {
                visitor.visit_enum(Variant { name, content: Some(content), path: self.path })
            }
            _ => Err(de::Error::custom("expected exactly one entry")),
        }
    }

    numbers! { deserialize_i64 deserialize_u8 deserialize_u16 deserialize_u32 deserialize_u64 deserialize_f32 deserialize_f64 }

    fn deserialize_bool<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Problem> {
        match self.value {
            Value::Bool(value) => visitor.visit_bool(*value),
            other => Err(mismatch(other, &visitor)),
        }
    }

    fn deserialize_str<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Problem> {
        match self.value {
            Value::String(text) => visitor.visit_borrowed_str(text),
            other => Err(mismatch(other, &visitor)),
        }
    }

    fn deserialize_string<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Problem> {
        self.deserialize_str(visitor)
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Problem> {
        match self.value {
            Value::Array(list) => {
                let mut entries = Entries { list, next: 0, path: self.path };
                let value = visitor.visit_seq(&mut entries)?;
                if entries.next < list.len() { Err(de::Error::custom("trailing entries")) } else { Ok(value) }
            }
            other => Err(mismatch(other, &visitor)),
        }
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, _: usize, visitor: V) -> Result<V::Value, Problem> {
        self.deserialize_seq(visitor)
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Problem> {
        match self.value {
            Value::Object(fields) => {
                visitor.visit_map(Fields { fields: fields.iter(), value: None, path: self.path })
            }
            other => Err(mismatch(other, &visitor)),
        }
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Problem> {
        self.deserialize_map(visitor)
    }

    serde::forward_to_deserialize_any! {
        i8 i16 i32 i128 u128 char bytes byte_buf unit unit_struct tuple_struct identifier ignored_any
    }
}

struct Entries<'de, 'p> {
    list: &'de [Value],
    next: usize,
    path: &'p Path,
}

impl<'de> SeqAccess<'de> for &mut Entries<'de, '_> {
    type Error = Problem;

    fn next_element_seed<T: DeserializeSeed<'de>>(&mut self, seed: T) -> Result<Option<T::Value>, Problem> {
        let Some(entry) = self.enter() else {
            return Ok(None);
        };
        let element = seed.deserialize(entry)?;
        leave(self.path);
        Ok(Some(element))
    }
}

impl<'de, 'p> Entries<'de, 'p> {
    fn enter(&mut self) -> Option<Reader<'de, 'p>> {
        let value = self.list.get(self.next)?;
        enter(self.path, Step::Entry(self.next));
        self.next += 1;
        Some(Reader { value, path: self.path })
    }
}

struct Fields<'de, 'p> {
    fields: serde_json::map::Iter<'de>,
    value: Option<&'de Value>,
    path: &'p Path,
}

impl<'de> MapAccess<'de> for Fields<'de, '_> {
    type Error = Problem;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, Problem> {
        match self.enter() {
            Some(name) => seed.deserialize(BorrowedStrDeserializer::new(name)).map(Some),
            None => Ok(None),
        }
    }

    fn next_value_seed<T: DeserializeSeed<'de>>(&mut self, seed: T) -> Result<T::Value, Problem> {
        let read = seed.deserialize(self.value())?;
        leave(self.path);
        Ok(read)
    }
}

impl<'de, 'p> Fields<'de, 'p> {
    fn enter(&mut self) -> Option<&'de str> {
        let (name, value) = self.fields.next()?;
        self.value = Some(value);
        enter(self.path, Step::Field(name.clone()));
        Some(name)
    }

    fn value(&mut self) -> Reader<'de, 'p> {
        let value = self.value.take().expect("a key comes before its value");
        Reader { value, path: self.path }
    }
}

struct Variant<'de, 'p> {
    name: &'de str,
    content: Option<&'de Value>,
    path: &'p Path,
}

impl<'de, 'p> EnumAccess<'de> for Variant<'de, 'p> {
    type Error = Problem;
    type Variant = Self;

    fn variant_seed<V: DeserializeSeed<'de>>(self, seed: V) -> Result<(V::Value, Self), Problem> {
        let variant = seed.deserialize(StrDeserializer::new(self.name))?;
        enter(self.path, Step::Field(self.name.to_string()));
        Ok((variant, self))
    }
}

impl<'de, 'p> Variant<'de, 'p> {
    /// Returns a deserializer for the enum variant's payload, or an error if the payload is missing.
    fn content(&self, needs: &'static str) -> Result<Reader<'de, 'p>, Problem> {
        let value = self.content.ok_or_else(|| de::Error::invalid_type(Unexpected::UnitVariant, &needs))?;
        Ok(Reader { value, path: self.path })
    }
}

impl<'de> VariantAccess<'de> for Variant<'de, '_> {
    type Error = Problem;

    fn unit_variant(self) -> Result<(), Problem> {
        match self.content {
            Some(value) => Err(mismatch(value, &"unit")),
            None => {
                leave(self.path);
                Ok(())
            }
        }
    }

    fn newtype_variant_seed<T: DeserializeSeed<'de>>(self, seed: T) -> Result<T::Value, Problem> {
        let value = seed.deserialize(self.content("newtype variant")?)?;
        leave(self.path);
        Ok(value)
    }

    fn tuple_variant<V: Visitor<'de>>(self, _: usize, visitor: V) -> Result<V::Value, Problem> {
        let value = self.content("tuple variant")?.deserialize_seq(visitor)?;
        leave(self.path);
        Ok(value)
    }

    fn struct_variant<V: Visitor<'de>>(
        self,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Problem> {
        let value = self.content("struct variant")?.deserialize_map(visitor)?;
        leave(self.path);
        Ok(value)
    }
}
