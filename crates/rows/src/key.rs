//! Keys: values as bytes that sort as the values do.
//!
//! A key is the id of an index, followed by the values of its columns. Equal values have equal bytes, whatever their
//! scale or letter case, so the same encoding serves for grouping, joining and choosing a shard. No value's bytes
//! begin with `0xFF`, so a prefix followed by that byte is greater than every key with the prefix.

use crate::time::DAY_US;
use crate::value::{Collation, Value};
use bigdecimal::{BigDecimal, RoundingMode, Signed, ToPrimitive, Zero};
use std::borrow::Cow;
use std::cmp::Ordering;
use std::fmt;
use std::rc::Rc;

/// Identifies an index among all indexes of a database. A table has the id of its primary index.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct IndexId(pub u32);

impl IndexId {
    /// The index that holds the schema and the sequences.
    pub const SYSTEM: IndexId = IndexId(0);

    /// The index that holds the [mark](crate::store::Mark) of each written row.
    pub const MARKS: IndexId = IndexId(u32::MAX);

    pub fn prefix(self) -> Vec<u8> {
        // Callers append the values of a key.
        let mut bytes = Vec::with_capacity(2 * HEAD_BYTES);
        bytes.extend(self.0.to_be_bytes());
        bytes
    }

    /// Returns the key before all entries of the index.
    pub fn start(self) -> Key {
        Key::new(&self.0.to_be_bytes())
    }

    /// Returns the key after all entries of the index.
    pub fn end(self) -> Key {
        Key::after(&self.0.to_be_bytes())
    }
}

/// Most keys fit into the value itself, so that they need no allocation and compare as three integers.
#[derive(Clone, PartialEq, Eq)]
pub struct Key {
    /// The first bytes, padded with zeros, and then the length, which is at most `HEAD_BYTES + 1`.
    head: [u8; HEAD_BYTES + 1],
    /// All bytes of a longer key.
    long: Option<Rc<[u8]>>,
}

impl Ord for Key {
    #[inline]
    fn cmp(&self, other: &Key) -> Ordering {
        let (one, two) = (self.head.as_chunks::<8>().0, other.head.as_chunks::<8>().0);
        let word = |place: usize| u64::from_be_bytes(one[place]).cmp(&u64::from_be_bytes(two[place]));
        word(0).then_with(|| word(1)).then_with(|| word(2)).then_with(|| self.long.cmp(&other.long))
    }
}

impl PartialOrd for Key {
    #[inline]
    fn partial_cmp(&self, other: &Key) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl fmt::Debug for Key {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        out.debug_tuple("Key").field(&self.bytes()).finish()
    }
}

const HEAD_BYTES: usize = 23;
const AFTER: u8 = 0xff;
const PREFIX_BYTES: usize = size_of::<u32>();

impl Key {
    /// Creates a key from bytes that begin with an [index's prefix](IndexId::prefix).
    pub fn new(bytes: &[u8]) -> Key {
        assert!(bytes.len() >= PREFIX_BYTES, "a key begins with its index");
        Key::joined(&[bytes])
    }

    fn joined(parts: &[&[u8]]) -> Key {
        let (mut head, mut length) = ([0; HEAD_BYTES + 1], 0);
        for part in parts {
            let start = HEAD_BYTES.min(length);
            let count = part.len().min(HEAD_BYTES - start);
            head[start..start + count].copy_from_slice(&part[..count]);
            length += part.len();
        }
        head[HEAD_BYTES] = length.min(HEAD_BYTES + 1) as u8;
        let long = || if let [only] = parts { Rc::from(*only) } else { parts.concat().into() };
        Key { head, long: (length > HEAD_BYTES).then(long) }
    }

    /// Returns the least key that is greater than all keys that begin with `prefix`.
    pub fn after(prefix: &[u8]) -> Key {
        Key::joined(&[prefix, &[AFTER]])
    }

    /// Returns the key of the schema.
    pub fn schema() -> Key {
        IndexId::SYSTEM.start()
    }

    /// Returns the key of a sequence.
    pub fn sequence(id: u32) -> Key {
        Key::new(&[IndexId::SYSTEM.prefix(), vec![1], id.to_be_bytes().to_vec()].concat())
    }

    /// Returns the key of this row's mark. It names the row among all shards, which can have rows with the same key.
    pub fn mark(&self, point: Option<u32>) -> Key {
        Key::joined(&[&IndexId::MARKS.0.to_be_bytes(), self.bytes(), &point.unwrap_or(0).to_be_bytes()])
    }

    /// Returns the row key and the keyspace ID of a [mark](Key::mark).
    pub fn marked(&self) -> (Key, u32) {
        let (row, point) =
            self.bytes()[PREFIX_BYTES..].split_last_chunk().expect("a mark ends with a keyspace ID");
        (Key::new(row), u32::from_be_bytes(*point))
    }

    pub fn bytes(&self) -> &[u8] {
        self.long.as_deref().unwrap_or_else(|| &self.head[..self.head[HEAD_BYTES].into()])
    }

    pub fn index(&self) -> IndexId {
        IndexId(u32::from_be_bytes(*self.head.first_chunk().expect("a key begins with its index")))
    }

    /// Returns whether this is the [end](IndexId::end) of its index.
    pub fn is_end(&self) -> bool {
        self.bytes()[PREFIX_BYTES..] == [AFTER]
    }
}

/// How one column of an index or a sort is ordered.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Order {
    pub collation: Collation,
    pub is_descending: bool,
    pub has_nulls_first: bool,
}

/// The first byte of a value. Tags stay between the two of `NULL`, also when they are inverted.
mod tag {
    pub const NULL_FIRST: u8 = 0x01;
    pub const HUGE_NEGATIVE: u8 = 0x10;
    pub const NUMBER: u8 = 0x11;
    pub const HUGE_POSITIVE: u8 = 0x12;
    pub const FLOAT: u8 = 0x13;
    pub const OTHER: u8 = 0x20;
    pub const NULL_LAST: u8 = 0xfe;
}

impl Order {
    /// Appends the bytes of a value.
    pub fn encode(self, value: &Value, out: &mut Vec<u8>) {
        if value.is_null() {
            return out.push(if self.has_nulls_first { tag::NULL_FIRST } else { tag::NULL_LAST });
        }
        let start = out.len();
        encode(value, self.collation, out);
        if self.is_descending {
            invert(&mut out[start..]);
        }
    }
}

pub(crate) fn checksum(bytes: &[u8]) -> u64 {
    fastmurmur3::murmur3_x64_128(bytes, 0) as u64
}

/// Returns the bytes of one value in ascending order.
pub fn encoded(value: &Value, collation: Collation) -> Vec<u8> {
    let mut bytes = Vec::new();
    encode(value, collation, &mut bytes);
    bytes
}

/// Appends the bytes of a value in ascending order, with `NULL` last.
pub fn encode(value: &Value, collation: Collation, out: &mut Vec<u8>) {
    match collation {
        Collation::Binary => encode_binary(value, out),
        Collation::Insensitive => encode_with(value, &|text| collation.sort_key(text).into(), out),
    }
}

/// Like [`encode`] with the binary collation, which needs no Unicode tables.
pub fn encode_binary(value: &Value, out: &mut Vec<u8>) {
    encode_with(value, &|text| text.as_bytes().into(), out);
}

/// Returns bytes that sort as a text does.
type SortKey<'f> = &'f dyn Fn(&str) -> Cow<[u8]>;

fn encode_with(value: &Value, sort_key: SortKey, out: &mut Vec<u8>) {
    let other = |bytes: &[u8], out: &mut Vec<u8>| out.extend([tag::OTHER].iter().chain(bytes));
    out.reserve(16);
    match value {
        Value::Null => out.push(tag::NULL_LAST),
        Value::Bool(truth) => other(&[u8::from(*truth)], out),
        Value::Int(number) => {
            out.push(tag::NUMBER);
            out.extend(signed(*number));
            out.push(0);
        }
        Value::Decimal(number) => encode_decimal(number, out),
        Value::Real(number) => encode_float((*number).into(), out),
        Value::Double(number) => encode_float(*number, out),
        Value::Text(text) => encode_bytes(&sort_key(text), out),
        Value::Json(text) => encode_bytes(text.as_bytes(), out),
        Value::Bytes(bytes) => encode_bytes(bytes, out),
        Value::Enum(position, _) => other(&position.to_be_bytes(), out),
        Value::Date(days) => other(&signed(i64::from(*days).saturating_mul(DAY_US)), out),
        Value::Time(micros, _) | Value::Timestamp(micros, _) => other(&signed(*micros), out),
        Value::Interval(interval) => other(&(interval.length_us() ^ i128::MIN).to_be_bytes(), out),
        Value::Uuid(bytes) => other(bytes, out),
        Value::Array(values) => encode_all(values.iter(), sort_key, out),
        Value::Map(pairs) => encode_all(pairs.iter().flat_map(|(key, value)| [key, value]), sort_key, out),
    }
}

fn signed(number: i64) -> [u8; 8] {
    (number ^ i64::MIN).to_be_bytes()
}

fn invert(bytes: &mut [u8]) {
    bytes.iter_mut().for_each(|byte| *byte = !*byte);
}

fn encode_all<'v>(values: impl Iterator<Item = &'v Value>, sort_key: SortKey, out: &mut Vec<u8>) {
    out.push(tag::OTHER);
    values.for_each(|value| encode_with(value, sort_key, out));
    out.push(0);
}

/// Escapes zero bytes, and ends with two bytes that sort before any content.
fn encode_bytes(bytes: &[u8], out: &mut Vec<u8>) {
    out.push(tag::OTHER);
    for run in bytes.split_inclusive(|byte| *byte == 0) {
        out.extend_from_slice(run);
        out.extend(run.ends_with(&[0]).then_some(1));
    }
    out.extend([0, 0]);
}

/// Encodes the floor, and then the digits of the remainder, so that a whole decimal has the bytes of an integer.
fn encode_decimal(number: &BigDecimal, out: &mut Vec<u8>) {
    let floor = number.with_scale_round(0, RoundingMode::Floor);
    if let Some(floor) = floor.to_i64() {
        out.push(tag::NUMBER);
        out.extend(signed(floor));
    } else {
        out.push(if floor.is_negative() { tag::HUGE_NEGATIVE } else { tag::HUGE_POSITIVE });
        let (start, digits) = (out.len(), floor.abs().to_plain_string());
        out.extend((digits.len() as u32).to_be_bytes().into_iter().chain(digits.bytes()));
        if floor.is_negative() {
            invert(&mut out[start..]);
        }
    }
    let remainder = number - floor;
    if !remainder.is_zero() {
        out.extend(remainder.normalized().to_plain_string().bytes());
    }
    out.push(0);
}

fn encode_float(number: f64, out: &mut Vec<u8>) {
    // Adding zero turns -0 into 0. All NaNs are equal, and greater than every number.
    let bits = if number.is_nan() { i64::MAX } else { (number + 0.0).to_bits() as i64 };
    out.push(tag::FLOAT);
    out.extend(signed(if bits < 0 { bits ^ i64::MAX } else { bits }));
}
