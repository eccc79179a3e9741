//! Operators and casts. Integers wrap around, as Java's do.

use crate::expression::Typed;
use crate::literal::{DIGITS_MAX, is_within_limits};
use crate::types::Type;
use crate::{Result, refuse};
use bigdecimal::{BigDecimal, RoundingMode, Zero};
use faultline_rows::value::Value;

/// The numeric types. An operation has the later type of its operands, with the exceptions in [`result_type`].
const WIDENING: [Type; 9] = [
    Type::TinyInt,
    Type::SmallInt,
    Type::Int,
    Type::Counter,
    Type::BigInt,
    Type::VarInt,
    Type::Float,
    Type::Double,
    Type::Decimal,
];

fn result_type(one: &Type, other: &Type) -> Type {
    let has = |kind: Type| *one == kind || *other == kind;
    match WIDENING.into_iter().rfind(|kind| kind == one || kind == other) {
        Some(Type::Float | Type::Double) if has(Type::VarInt) => Type::Decimal,
        Some(Type::Float) if has(Type::BigInt) || has(Type::Counter) => Type::Double,
        Some(Type::Counter) | None => Type::BigInt,
        Some(kind) => kind,
    }
}

pub(crate) fn apply(left: Typed, operator: char, right: Typed) -> Result<Typed> {
    if !left.1.is_number() || !right.1.is_number() {
        refuse!("The operator {operator} needs two numbers, not {} and {}", left.1, right.1);
    }
    let kind = result_type(&left.1, &right.1);
    let value = match (cast(left, &kind)?, cast(right, &kind)?) {
        (Value::Null, _) | (_, Value::Null) => Value::Null,
        (Value::Int(one), Value::Int(other)) => Value::Int(match operator {
            '+' => one.wrapping_add(other),
            '-' => one.wrapping_sub(other),
            '*' => one.wrapping_mul(other),
            _ if other == 0 => refuse!("Division by zero"),
            '/' => one.wrapping_div(other),
            _ => one.wrapping_rem(other),
        }),
        (Value::Decimal(one), Value::Decimal(other)) => Value::decimal(match operator {
            '+' => &*one + &*other,
            '-' => &*one - &*other,
            '*' => &*one * &*other,
            _ if other.is_zero() => refuse!("Division by zero"),
            '/' if kind == Type::Decimal => (&*one / &*other).with_prec(32).normalized(),
            '/' => (&*one - &*one % &*other) / &*other,
            _ => &*one % &*other,
        }),
        (one, other) => {
            let (one, other) = (one.as_double().unwrap_or_default(), other.as_double().unwrap_or_default());
            Value::Double(match operator {
                '+' => one + other,
                '-' => one - other,
                '*' => one * other,
                '/' => one / other,
                _ => one % other,
            })
        }
    };
    Ok((convert_number(&value, &kind)?, kind))
}

/// Converts any number to a numeric type. A fraction is cut off, and an integer keeps its low bits.
pub(crate) fn convert_number(value: &Value, kind: &Type) -> Result<Value> {
    let Some(double) = value.as_double() else { return Ok(Value::Null) };
    // The sign and the payload of a computed NaN differ between processors.
    let double = if double.is_nan() { f64::NAN } else { double };
    let unused_bits = 64 - 8 * kind.integer_bytes().unwrap_or(8);
    Ok(match (value, kind) {
        (_, Type::Float) => Value::Real(if double.is_nan() { f32::NAN } else { double as f32 }),
        (_, Type::Double) => Value::Double(double),
        (_, Type::Decimal | Type::VarInt) => {
            let exact = value.as_decimal().or_else(|| value.to_string().parse::<BigDecimal>().ok());
            match exact.filter(is_within_limits) {
                Some(exact) if *kind == Type::VarInt => {
                    Value::decimal(exact.with_scale_round(0, RoundingMode::Down))
                }
                Some(exact) => Value::decimal(exact),
                None => refuse!("A {kind} must be finite, and have at most {DIGITS_MAX} digits"),
            }
        }
        (Value::Int(number), _) => Value::Int(number << unused_bits >> unused_bits),
        (Value::Decimal(number), _) => {
            let bytes = number
                .with_scale_round(0, RoundingMode::Down)
                .into_bigint_and_exponent()
                .0
                .to_signed_bytes_be();
            let sign = if double <= -1.0 { -1 } else { 0 };
            Value::Int(
                bytes.iter().fold(sign, |low, byte| low << 8 | i64::from(*byte)) << unused_bits
                    >> unused_bits,
            )
        }
        (_, Type::BigInt | Type::Counter) => Value::Int(double as i64),
        _ => Value::Int(i64::from(double as i32) << unused_bits >> unused_bits),
    })
}

const DAY_MS: i64 = 86_400_000;
/// The time from the start of the Gregorian calendar, from which a time-based UUID counts, to 1970 (RFC 4122).
pub(crate) const UUID_EPOCH_MS: i64 = 12_219_292_800_000;

/// Returns the milliseconds since 1970 of a timestamp, a date or a time-based UUID.
fn milliseconds(value: &Value, kind: &Type) -> Option<i64> {
    match (value, kind) {
        (Value::Int(days), Type::Date) => Some(days * DAY_MS),
        (Value::Int(ms), _) => Some(*ms),
        (Value::Uuid(bytes), _) => {
            let ticks =
                i64::from_be_bytes([6, 7, 4, 5, 0, 1, 2, 3].map(|place| bytes[place])) & i64::MAX >> 3;
            Some(ticks / 10_000 - UUID_EPOCH_MS)
        }
        _ => None,
    }
}

pub(crate) fn cast((value, from): Typed, to: &Type) -> Result<Value> {
    Ok(match (&from, to) {
        _ if from == *to => value,
        _ if from.is_number() && to.is_number() => convert_number(&value, to)?,
        (Type::TimeUuid | Type::Date, Type::Timestamp) => {
            milliseconds(&value, &from).map_or(Value::Null, Value::Int)
        }
        (Type::TimeUuid | Type::Timestamp, Type::Date) => milliseconds(&value, &from)
            .map_or(Value::Null, |ms| Value::Int((ms.div_euclid(DAY_MS) as i32).into())),
        (_, Type::Text | Type::Ascii)
            if from.parts().is_empty() && !matches!(from, Type::Blob | Type::Text) =>
        {
            match (from.shown(&value), &from) {
                (Value::Null, _) => Value::Null,
                (Value::Text(text), Type::Timestamp) => {
                    Value::text(text.replace(' ', "T").replace("000+0000", "Z"))
                }
                (Value::Real(number), _) => Value::text(format!("{number:?}")),
                (Value::Double(number), _) => Value::text(format!("{number:?}")),
                (shown, _) => Value::text(shown.to_string()),
            }
        }
        _ => refuse!("A value of the type {from} cannot be cast to {to}"),
    })
}
