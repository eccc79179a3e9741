//! CQL's types: how their values are serialized, ordered and shown.
//!
//! A timestamp is held as an integer of milliseconds, a date of days, and a time of nanoseconds. An address is held as
//! bytes, a `varint` as a decimal, and a tuple or a user-defined value as an array. Sets and maps are sorted.

use crate::syntax::Name;
use faultline_rows::key::{self, Order};
use faultline_rows::time::{civil, civil_of_days};
use faultline_rows::value::{Collation, Value};
use std::cmp::Ordering;
use std::fmt;
use std::net::IpAddr;
use std::rc::Rc;

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Type {
    Ascii,
    Text,
    TinyInt,
    SmallInt,
    Int,
    BigInt,
    Counter,
    VarInt,
    Decimal,
    Float,
    Double,
    Boolean,
    Uuid,
    TimeUuid,
    Timestamp,
    Date,
    Time,
    Blob,
    Inet,
    List(Rc<Type>),
    Set(Rc<Type>),
    Map(Rc<Type>, Rc<Type>),
    Tuple(Rc<[Type]>),
    User(Name, Rc<[(String, Type)]>),
    /// A user-defined type that has not been looked up yet.
    Named(Name),
    /// A collection or a user-defined type that is stored as one cell.
    Frozen(Rc<Type>),
}

const NATIVE: [(&str, Type); 20] = [
    ("ascii", Type::Ascii),
    ("text", Type::Text),
    ("varchar", Type::Text),
    ("tinyint", Type::TinyInt),
    ("smallint", Type::SmallInt),
    ("int", Type::Int),
    ("bigint", Type::BigInt),
    ("counter", Type::Counter),
    ("varint", Type::VarInt),
    ("decimal", Type::Decimal),
    ("float", Type::Float),
    ("double", Type::Double),
    ("boolean", Type::Boolean),
    ("uuid", Type::Uuid),
    ("timeuuid", Type::TimeUuid),
    ("timestamp", Type::Timestamp),
    ("date", Type::Date),
    ("time", Type::Time),
    ("blob", Type::Blob),
    ("inet", Type::Inet),
];

impl Type {
    pub fn native(name: &str) -> Option<Type> {
        NATIVE.into_iter().find(|(own, _)| *own == name).map(|(_, kind)| kind)
    }

    pub fn thawed(&self) -> &Type {
        if let Type::Frozen(inner) = self { inner.thawed() } else { self }
    }

    /// Returns whether a column of this type has one cell for each element or field.
    pub fn is_multi_cell(&self) -> bool {
        matches!(self, Type::List(_) | Type::Set(_) | Type::Map(..) | Type::User(..))
    }

    /// Returns the size of an integer type in bytes.
    pub fn integer_bytes(&self) -> Option<usize> {
        match self {
            Type::TinyInt => Some(1),
            Type::SmallInt => Some(2),
            Type::Int => Some(4),
            Type::BigInt | Type::Counter => Some(8),
            _ => None,
        }
    }

    pub fn is_number(&self) -> bool {
        self.integer_bytes().is_some()
            || matches!(self, Type::VarInt | Type::Decimal | Type::Float | Type::Double)
    }

    /// Returns the types that this one is made of.
    pub fn parts(&self) -> Vec<&Type> {
        match self {
            Type::List(part) | Type::Set(part) | Type::Frozen(part) => vec![part],
            Type::Map(key, value) => vec![key, value],
            Type::Tuple(parts) => parts.iter().collect(),
            Type::User(_, fields) => fields.iter().map(|(_, kind)| kind).collect(),
            _ => Vec::new(),
        }
    }

    /// Pairs the elements of a list, a set, a tuple or a user-defined value with their types.
    fn typed<'t>(&'t self, elements: &'t [Value]) -> impl Iterator<Item = (&'t Type, &'t Value)> {
        self.thawed().parts().into_iter().cycle().zip(elements)
    }

    /// Returns a value in the format of the native protocol, from which tokens are computed.
    pub fn serialize(&self, value: &Value) -> Vec<u8> {
        let with_length = |(kind, value): (&Type, &Value)| {
            let bytes = kind.serialize(value);
            let length = if value.is_null() { -1 } else { bytes.len() as i32 };
            length.to_be_bytes().into_iter().chain(bytes)
        };
        match (self.thawed(), value) {
            (Type::Date, Value::Int(days)) => (*days as i32 ^ i32::MIN).to_be_bytes().into(),
            (kind, Value::Int(number)) => {
                number.to_be_bytes()[8 - kind.integer_bytes().unwrap_or(8)..].into()
            }
            (kind, Value::Decimal(number)) => {
                let (digits, scale) = number.as_bigint_and_exponent();
                let scale = (scale as i32).to_be_bytes().into_iter().filter(|_| *kind == Type::Decimal);
                scale.chain(digits.to_signed_bytes_be()).collect()
            }
            (_, Value::Bool(truth)) => vec![u8::from(*truth)],
            (_, Value::Real(number)) => number.to_be_bytes().into(),
            (_, Value::Double(number)) => number.to_be_bytes().into(),
            (_, Value::Text(text)) => text.as_bytes().into(),
            (_, Value::Bytes(bytes)) => bytes.to_vec(),
            (_, Value::Uuid(bytes)) => bytes.into(),
            (kind, Value::Array(elements)) => {
                let is_counted = matches!(kind, Type::List(_) | Type::Set(_));
                let count = (elements.len() as i32).to_be_bytes().into_iter().filter(|_| is_counted);
                count.chain(self.typed(elements).flat_map(with_length)).collect()
            }
            (Type::Map(keys, values), Value::Map(pairs)) => {
                let parts = pairs.iter().flat_map(|(key, value)| [(&**keys, key), (&**values, value)]);
                (pairs.len() as i32).to_be_bytes().into_iter().chain(parts.flat_map(with_length)).collect()
            }
            _ => Vec::new(),
        }
    }

    /// Applies `change` to each native value within a value.
    fn map_natives(&self, value: &Value, change: fn(&Type, &Value) -> Value) -> Value {
        match (self.thawed(), value) {
            (_, Value::Array(elements)) => {
                Value::Array(self.typed(elements).map(|(kind, own)| kind.map_natives(own, change)).collect())
            }
            (Type::Map(keys, values), Value::Map(pairs)) => Value::Map(
                pairs
                    .iter()
                    .map(|(key, own)| (keys.map_natives(key, change), values.map_natives(own, change)))
                    .collect(),
            ),
            (kind, _) => change(kind, value),
        }
    }

    /// Returns bytes that sort as the value does.
    pub fn sort_key(&self, value: &Value) -> Vec<u8> {
        key::encoded(&self.map_natives(value, sortable), Collation::Binary)
    }

    pub fn append_sort_key(&self, value: &Value, is_descending: bool, out: &mut Vec<u8>) {
        Order { is_descending, ..Order::default() }.encode(&self.map_natives(value, sortable), out);
    }

    pub fn compare(&self, one: &Value, other: &Value) -> Ordering {
        self.sort_key(one).cmp(&self.sort_key(other))
    }

    /// Returns a value as a client sees it. Times, blobs and addresses are the texts that `cqlsh` prints.
    pub fn shown(&self, value: &Value) -> Value {
        match (self.thawed(), value) {
            (Type::User(_, fields), Value::Array(values)) => Value::Map(
                fields
                    .iter()
                    .zip(values.iter())
                    .map(|((name, kind), own)| (Value::text(name), kind.shown(own)))
                    .collect(),
            ),
            (_, Value::Array(elements)) => {
                Value::Array(self.typed(elements).map(|(kind, own)| kind.shown(own)).collect())
            }
            (Type::Map(keys, values), Value::Map(pairs)) => {
                Value::Map(pairs.iter().map(|(key, own)| (keys.shown(key), values.shown(own))).collect())
            }
            (Type::Timestamp, Value::Int(ms)) => {
                let time = civil(ms.saturating_mul(1_000));
                Value::text(format!("{} {:.6}+0000", time.date(), time.time()))
            }
            (Type::Date, Value::Int(days)) => Value::text(civil_of_days(*days as i32).date().to_string()),
            (Type::Time, Value::Int(ns)) => {
                let (seconds, fraction) = (ns / 1_000_000_000, ns % 1_000_000_000);
                Value::text(format!(
                    "{:02}:{:02}:{:02}.{fraction:09}",
                    seconds / 3_600,
                    seconds / 60 % 60,
                    seconds % 60
                ))
            }
            (Type::VarInt, Value::Decimal(number)) => {
                number.to_plain_string().parse().map_or(value.clone(), Value::Int)
            }
            (Type::Inet, Value::Bytes(bytes)) if let Some(address) = address(bytes) => {
                Value::text(address.to_string())
            }
            (_, Value::Bytes(bytes)) => {
                Value::text(bytes.iter().fold("0x".to_string(), |text, byte| text + &format!("{byte:02x}")))
            }
            _ => value.clone(),
        }
    }
}

fn address(bytes: &[u8]) -> Option<IpAddr> {
    <[u8; 4]>::try_from(bytes)
        .map(IpAddr::from)
        .or_else(|_| <[u8; 16]>::try_from(bytes).map(IpAddr::from))
        .ok()
}

/// Rearranges a UUID so that it sorts by version, and then by time if it has one (Cassandra's `UUIDType`).
fn sortable(kind: &Type, value: &Value) -> Value {
    let Value::Uuid(bytes) = value else { return value.clone() };
    let order = if bytes[6] >> 4 == 1 { [6, 7, 4, 5, 0, 1, 2, 3] } else { [0, 1, 2, 3, 4, 5, 6, 7] };
    // `TimeUUIDType` compares the remaining bytes as signed.
    let rest = bytes[8..].iter().map(|byte| if *kind == Type::TimeUuid { byte ^ 0x80 } else { *byte });
    Value::Bytes([bytes[6] >> 4].into_iter().chain(order.map(|place| bytes[place])).chain(rest).collect())
}

impl fmt::Display for Type {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        let generic = match self {
            Type::List(_) => "list",
            Type::Set(_) => "set",
            Type::Map(..) => "map",
            Type::Tuple(_) => "tuple",
            Type::Frozen(_) => "frozen",
            Type::User(name, _) | Type::Named(name) => return name.fmt(out),
            _ => {
                return out
                    .write_str(NATIVE.iter().find(|(_, kind)| kind == self).map_or("", |(name, _)| name));
            }
        };
        write!(out, "{generic}<{}>", Vec::from_iter(self.parts().iter().map(ToString::to_string)).join(", "))
    }
}
