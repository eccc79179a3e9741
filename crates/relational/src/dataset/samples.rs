//! Readable values for a column. Value `k` is a function of the column's type and name, and differs for each `k`.

use super::mix;
use crate::Dialect;
use crate::cast::{Coercion, cast};
use crate::schema::Column;
use crate::types::Type;
use bigdecimal::BigDecimal;
use faultline_rows::time::{DAY_US, Interval, MINUTE_US, SECOND_US, START_US, TimeFormat};
use faultline_rows::value::Value;

const FIRST_NAMES: [&str; 16] = [
    "Ada", "Ben", "Chloe", "Dev", "Elif", "Femi", "Greta", "Hana", "Ivan", "Jun", "Kofi", "Lena", "Mateo",
    "Nia", "Omar", "Priya",
];
const LAST_NAMES: [&str; 16] = [
    "Abara", "Berg", "Chen", "Diaz", "Evans", "Fischer", "Gupta", "Haddad", "Ito", "Jones", "Kim", "Lopez",
    "Moreau", "Novak", "Okafor", "Park",
];
const ADJECTIVES: [&str; 16] = [
    "amber", "brave", "calm", "distant", "early", "frozen", "golden", "hidden", "icy", "jolly", "kind",
    "lucky", "misty", "new", "open", "quiet",
];
const NOUNS: [&str; 16] = [
    "river", "garden", "harbour", "meadow", "forest", "bridge", "island", "valley", "lantern", "window",
    "market", "summit", "orchard", "canyon", "village", "comet",
];
/// The words in the name of a table whose rows are people.
const PEOPLE: [&str; 12] = [
    "user", "customer", "member", "author", "people", "person", "employee", "student", "buyer", "account",
    "owner", "driver",
];

#[derive(Clone, Copy, Debug, PartialEq)]
enum Style {
    Email,
    Person,
    Link,
    Words,
}

#[derive(Clone, Debug)]
pub struct Sampler {
    ty: Type,
    style: Style,
    /// The first of its numbers.
    pub start: i64,
    /// The number of values that the table begins with. Their times end where the run begins.
    pub count: u64,
    dialect: Dialect,
}

/// Returns how many different values a type has, if they are few.
pub fn capacity(ty: &Type) -> u64 {
    match ty {
        Type::Bool => 2,
        Type::Enum(own) => own.labels.len() as u64,
        Type::Int { bits, is_unsigned } => (1 << (bits - u8::from(!is_unsigned)).min(62)) - 1,
        Type::Decimal { precision: Some(digits), .. } => 10_u64.pow((*digits).min(18).into()) - 1,
        Type::Text { length: Some(length), .. } => 36_u64.pow((*length).min(12)),
        Type::Time { .. } => (DAY_US / SECOND_US) as u64,
        _ => u64::MAX,
    }
}

impl Sampler {
    pub fn new(table: &str, column: &Column, count: u64, dialect: Dialect) -> Sampler {
        let (table, name) = (table.to_lowercase(), column.name.to_lowercase());
        let is_of_people = PEOPLE.iter().any(|word| table.contains(word) || name.contains(word));
        let style = match () {
            () if name.contains("mail") => Style::Email,
            () if name.contains("url") => Style::Link,
            () if is_of_people && (name.contains("name") || PEOPLE.contains(&name.as_str())) => Style::Person,
            () => Style::Words,
        };
        Sampler { ty: column.ty.clone(), style, start: 1, count, dialect }
    }

    fn text(&self, k: u64, length: Option<u32>) -> String {
        let (first, second) = ((k % 16) as usize, ((k / 16 + k) % 16) as usize);
        let round = if k < 256 { String::new() } else { (k / 256 + 1).to_string() };
        let text = match self.style {
            Style::Email => {
                format!("{}.{}{round}@example.com", FIRST_NAMES[first], LAST_NAMES[second]).to_lowercase()
            }
            Style::Link => format!("https://example.com/{}-{}{round}", ADJECTIVES[first], NOUNS[second]),
            Style::Person => {
                format!("{} {} {round}", FIRST_NAMES[first], LAST_NAMES[second]).trim_end().to_string()
            }
            Style::Words => format!("{} {} {round}", ADJECTIVES[first], NOUNS[second]).trim_end().to_string(),
        };
        if length.is_none_or(|length| text.len() <= length as usize) {
            return text;
        }
        let digits = std::iter::successors(Some(k), |rest| Some(rest / 36).filter(|rest| *rest > 0));
        let mut code =
            Vec::from_iter(digits.filter_map(|rest| char::from_digit((rest + 10) as u32 % 36, 36)));
        code.reverse();
        String::from_iter(code).to_uppercase()
    }

    /// Returns value `k`, or `NULL` if the type has no such value.
    pub fn value(&self, k: u64) -> Value {
        let (number, ago) = (self.start.saturating_add(k as i64), self.count as i64 - k as i64);
        let value = match &self.ty {
            Type::Bool => Value::Bool(k % 2 == 1),
            Type::Int { .. } => return Value::Int(number),
            Type::Decimal { precision: Some(digits), scale }
                if i32::from(*digits) - i32::from(scale.unwrap_or(0)) < 6 =>
            {
                Value::decimal(BigDecimal::new(number.into(), scale.unwrap_or(0).into()))
            }
            Type::Decimal { .. } | Type::Real | Type::Double => Value::Int(number),
            Type::Text { length, .. } => return Value::text(self.text(k, *length)),
            Type::Bytes => Value::Bytes(k.to_be_bytes().into()),
            Type::Date => Value::Date((START_US / DAY_US - ago) as i32),
            Type::Time { .. } => Value::Time(k as i64 * SECOND_US % DAY_US, TimeFormat::Shortest),
            Type::Timestamp { .. } => {
                let step = (365 * DAY_US / SECOND_US / self.count.max(1) as i64).max(1) * SECOND_US;
                Value::Timestamp(
                    START_US - ago.saturating_mul(if ago > 0 { step } else { SECOND_US }),
                    TimeFormat::Shortest,
                )
            }
            Type::Interval => Value::Interval(Interval { micros: number * MINUTE_US, ..Interval::default() }),
            Type::Uuid => {
                // Version 1 is what a ring's `timeuuid` needs.
                Value::Uuid((u128::from(mix(k) & !0xf000 | 0x1000) << 64 | u128::from(k)).to_be_bytes())
            }
            Type::Json { .. } => Value::text(format!("{{\"n\": {number}}}")),
            Type::Enum(own) => own.labels.get(k as usize).map_or(Value::Null, Value::text),
            Type::Array(inner) => {
                return Value::Array([Sampler { ty: (**inner).clone(), ..self.clone() }.value(k)].into());
            }
            Type::Unknown => Value::Null,
        };
        cast(&value, &self.ty, Coercion::Explicit, self.dialect).unwrap_or_default()
    }
}
