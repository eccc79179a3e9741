//! Converts constants to values of a given type.

use crate::syntax::Term;
use crate::types::Type;
use bigdecimal::BigDecimal;
use faultline_rows::time::{DAY_US, micros_of};
use faultline_rows::value::Value;
use jiff::civil::{Date, Time};
use std::net::IpAddr;

/// Maximum number of digits of a decimal or a `varint`, and the greatest exponent.
pub(crate) const DIGITS_MAX: u64 = 1_000;

pub(crate) fn hex(digits: &str) -> Option<Vec<u8>> {
    let nibble = |digit: u8| char::from(digit).to_digit(16).map(|nibble| nibble as u8);
    digits.as_bytes().chunks(2).map(|pair| Some(nibble(pair[0])? << 4 | nibble(*pair.get(1)?)?)).collect()
}

pub(crate) fn uuid(text: &str) -> Option<[u8; 16]> {
    let is_grouped = text.split('-').map(str::len).eq([8, 4, 4, 4, 12]);
    hex(&text.replace('-', "")).filter(|_| is_grouped)?.try_into().ok()
}

/// Returns the type of a constant that nothing else gives a type to.
pub(crate) fn natural_type(term: &Term) -> Type {
    match term {
        Term::Number(digits) if digits.parse::<i32>().is_ok() => Type::Int,
        Term::Number(digits) if digits.parse::<i64>().is_ok() => Type::BigInt,
        Term::Number(digits) if is_integer(digits) => Type::VarInt,
        Term::Number(_) => Type::Double,
        Term::Bool(_) => Type::Boolean,
        Term::Blob(_) => Type::Blob,
        Term::Uuid(bytes) if bytes[6] >> 4 == 1 => Type::TimeUuid,
        Term::Uuid(_) => Type::Uuid,
        _ => Type::Text,
    }
}

/// Returns a constant as a value of a type, or `None` if it is not one.
pub(crate) fn value(term: &Term, kind: &Type) -> Option<Value> {
    Some(match (term, kind) {
        (Term::Null, _) => Value::Null,
        (Term::Bool(truth), Type::Boolean) => Value::Bool(*truth),
        (Term::Blob(bytes), Type::Blob) => Value::Bytes(bytes[..].into()),
        (Term::Uuid(bytes), Type::Uuid) => Value::Uuid(*bytes),
        (Term::Uuid(bytes), Type::TimeUuid) if bytes[6] >> 4 == 1 => Value::Uuid(*bytes),
        (Term::Number(digits), _) => number(digits, kind)?,
        (Term::Text(text), Type::Text) => Value::text(text),
        (Term::Text(text), Type::Ascii) if text.is_ascii() => Value::text(text),
        (Term::Text(text), Type::Timestamp | Type::Date | Type::Time) if is_integer(text) => {
            number(text, kind)?
        }
        (Term::Text(text), Type::Timestamp) => Value::Int(timestamp_ms(text)?),
        (Term::Text(text), Type::Date) => Value::Int(days(text)?),
        (Term::Text(text), Type::Time) => Value::Int(time_ns(text)?),
        (Term::Text(text), Type::Inet) => match text.parse().ok()? {
            IpAddr::V4(address) => Value::Bytes(address.octets().into()),
            IpAddr::V6(address) => Value::Bytes(address.octets().into()),
        },
        _ => return None,
    })
}

fn is_integer(text: &str) -> bool {
    let digits = text.strip_prefix('-').unwrap_or(text);
    !digits.is_empty() && digits.bytes().all(|digit| digit.is_ascii_digit())
}

fn number(digits: &str, kind: &Type) -> Option<Value> {
    Some(match kind {
        Type::TinyInt => Value::Int(digits.parse::<i8>().ok()?.into()),
        Type::SmallInt => Value::Int(digits.parse::<i16>().ok()?.into()),
        Type::Int => Value::Int(digits.parse::<i32>().ok()?.into()),
        Type::BigInt | Type::Counter | Type::Timestamp => Value::Int(digits.parse().ok()?),
        // A date as a number counts from 2^31 days before 1970.
        Type::Date => Value::Int(i64::from(digits.parse::<u32>().ok()?) - (1 << 31)),
        Type::Time => Value::Int(digits.parse().ok().filter(|ns| (0..DAY_US * 1_000).contains(ns))?),
        Type::Float => Value::Real(digits.parse().ok()?),
        Type::Double => Value::Double(digits.parse().ok()?),
        Type::VarInt if !is_integer(digits) => return None,
        Type::VarInt | Type::Decimal if digits.len() as u64 <= DIGITS_MAX => {
            Value::decimal(digits.parse().ok().filter(is_within_limits)?)
        }
        _ => return None,
    })
}

pub(crate) fn is_within_limits(number: &BigDecimal) -> bool {
    number.fractional_digit_count().unsigned_abs() <= DIGITS_MAX && number.digits() <= DIGITS_MAX
}

/// Parses `yyyy-mm-dd` as days since 1970.
fn days(text: &str) -> Option<i64> {
    let [year, month, day] = text.split('-').collect::<Vec<_>>()[..] else { return None };
    let date = Date::new(year.parse().ok()?, month.parse().ok()?, day.parse().ok()?).ok()?;
    Some(micros_of(date.into()) / DAY_US)
}

/// Parses `hh:mm`, with optional seconds and their fraction, as nanoseconds since midnight.
fn time_ns(text: &str) -> Option<i64> {
    let is_plain =
        text.contains(':') && text.bytes().all(|sign| sign.is_ascii_digit() || b":.".contains(&sign));
    let time: Time = text.parse().ok().filter(|_| is_plain)?;
    Some(time.duration_since(Time::midnight()).as_nanos() as i64)
}

/// Parses a date with an optional time and zone, as milliseconds since 1970. Without a zone it is in UTC.
fn timestamp_ms(text: &str) -> Option<i64> {
    let (date, rest) = text.split_at(
        text.char_indices()
            .find(|(at, sign)| *at > 7 && !sign.is_ascii_digit())
            .map_or(text.len(), |(at, _)| at),
    );
    let rest = rest.strip_prefix([' ', 'T']).unwrap_or(rest);
    let (time, zone) = rest.split_at(rest.find(['+', '-', 'Z', 'U', 'G', ' ']).unwrap_or(rest.len()));
    let time_ms = if time.is_empty() { 0 } else { time_ns(time)? / 1_000_000 };
    let offset_ms = match zone.trim_start() {
        "" | "Z" | "UTC" | "GMT" => 0,
        zone => {
            let digits = zone.strip_prefix(['+', '-'])?.replace(':', "");
            let (hours, minutes) = digits.split_at_checked(2)?;
            let minutes = if minutes.is_empty() { "00" } else { minutes };
            time_ns(&format!("{hours}:{minutes}"))?
                / if zone.starts_with('-') { -1_000_000 } else { 1_000_000 }
        }
    };
    Some(days(date)? * (DAY_US / 1_000) + time_ms - offset_ms)
}
