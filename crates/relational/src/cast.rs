//! Converts values between types.
//!
//! PostgreSQL always refuses a text that is no value of the type. MySQL refuses it only where it would be stored, and
//! otherwise reads as much of a number as there is, or gives `NULL`.

use crate::error::{Code, Result, fail, shortened};
use crate::types::Type;
use crate::{Dialect, datetime, json};
use bigdecimal::{BigDecimal, RoundingMode, ToPrimitive, Zero};
use faultline_rows::time::{DAY_US, Interval, civil};
use faultline_rows::value::Value;

/// Why a value is converted, from the most to the least restrictive.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Coercion {
    /// An operator or a function needs the type.
    Implicit,
    /// The value is stored in a column.
    Assignment,
    /// `INSERT IGNORE` stores the value, or the nearest one that fits.
    Nearest,
    /// `CAST`.
    Explicit,
}

/// Most digits of an exact number, before or after the point.
const DIGITS_MAX: i64 = 1_000;

/// Returns whether a conversion exists. MySQL converts everything.
pub fn is_allowed(from: &Type, to: &Type, coercion: Coercion, dialect: Dialect) -> bool {
    let needed = match (from, to) {
        _ if dialect.is_mysql() => Coercion::Implicit,
        (Type::Unknown, _) => Coercion::Implicit,
        (Type::Array(from), Type::Array(to)) => return is_allowed(from, to, coercion, dialect),
        (Type::Enum(one), Type::Enum(other)) if one.name != other.name => return false,
        _ if std::mem::discriminant(from) == std::mem::discriminant(to) => Coercion::Implicit,
        (_, Type::Real | Type::Double) if from.is_number() => Coercion::Implicit,
        (Type::Int { .. }, Type::Decimal { .. }) => Coercion::Implicit,
        (Type::Date, Type::Timestamp { .. }) | (Type::Time { .. }, Type::Interval) => Coercion::Implicit,
        _ if from.is_number() && to.is_number() => Coercion::Assignment,
        (_, Type::Text { .. }) | (Type::Timestamp { .. }, Type::Date | Type::Time { .. }) => {
            Coercion::Assignment
        }
        (Type::Text { .. }, _) | (Type::Bool, Type::Int { .. }) | (Type::Int { .. }, Type::Bool) => {
            Coercion::Explicit
        }
        (Type::Json { .. }, _) if to.is_number() || *to == Type::Bool => Coercion::Explicit,
        _ => return false,
    };
    coercion >= needed
}

pub fn cast(value: &Value, to: &Type, coercion: Coercion, dialect: Dialect) -> Result<Value> {
    if value.is_null() {
        return Ok(Value::Null);
    }
    if coercion == Coercion::Nearest {
        return nearest(value, to, dialect);
    }
    let cast = Cast { to, coercion, dialect };
    match cast.convert(value) {
        Err(error)
            if cast.is_lenient()
                && [Code::INVALID_TIME, Code::TIME_OUT_OF_RANGE].map(Some).contains(&error.code()) =>
        {
            Ok(Value::Null)
        }
        result => result,
    }
}

fn nearest(value: &Value, to: &Type, dialect: Dialect) -> Result<Value> {
    let stored = cast(value, to, Coercion::Assignment, dialect);
    let (least, most) = match to {
        _ if stored.is_ok() => return stored,
        Type::Text { .. } => return cast(value, to, Coercion::Explicit, dialect),
        Type::Int { bits, is_unsigned: true } => (0.into(), BigDecimal::from((1_i128 << bits) - 1)),
        Type::Int { bits, .. } => {
            (BigDecimal::from(-1_i128 << (bits - 1)), BigDecimal::from((1_i128 << (bits - 1)) - 1))
        }
        Type::Decimal { precision: Some(precision), scale: Some(scale) } => {
            let unit = |scale: i64| BigDecimal::new(1.into(), scale);
            let most = unit(i64::from(*scale) - i64::from(*precision)) - unit((*scale).into());
            (-&most, most)
        }
        _ => return stored,
    };
    let number = cast(value, &Type::Decimal { precision: None, scale: None }, Coercion::Explicit, dialect)?;
    let number = number.as_decimal().unwrap_or_default().clamp(least, most);
    cast(&Value::Decimal(number.into()), to, Coercion::Assignment, dialect)
}

struct Cast<'t> {
    to: &'t Type,
    coercion: Coercion,
    dialect: Dialect,
}

impl Cast<'_> {
    fn is_lenient(&self) -> bool {
        self.dialect.is_mysql() && self.coercion != Coercion::Assignment
    }

    fn invalid<T>(&self, code: Code, value: &Value) -> Result<T> {
        Err(code.error(format!("'{}' is not a valid {}", shortened(value), self.to)))
    }

    fn out_of_range<T>(&self, value: &Value) -> Result<T> {
        fail!(OUT_OF_RANGE, "{} is out of range for {}", shortened(value), self.to)
    }

    fn convert(&self, value: &Value) -> Result<Value> {
        let format = self.to.time_format(self.dialect);
        Ok(match (self.to, value) {
            (Type::Unknown, _)
            | (Type::Bool, Value::Bool(_))
            | (Type::Bytes, Value::Bytes(_))
            | (Type::Date, Value::Date(_))
            | (Type::Interval, Value::Interval(_))
            | (Type::Uuid, Value::Uuid(_)) => value.clone(),
            (Type::Bool, Value::Text(text) | Value::Json(text)) if !self.dialect.is_mysql() => {
                match text.trim().to_ascii_lowercase().as_str() {
                    "t" | "true" | "y" | "yes" | "on" | "1" => Value::Bool(true),
                    "f" | "false" | "n" | "no" | "off" | "0" => Value::Bool(false),
                    _ => return self.invalid(Code::INVALID_TEXT, value),
                }
            }
            (Type::Bool, _) => Value::Bool(self.number(value)?.as_double() != Some(0.0)),
            (Type::Int { bits, is_unsigned }, _) => self.integer(value, *bits, *is_unsigned)?,
            (Type::Decimal { precision, scale }, _) => self.decimal(value, *precision, *scale)?,
            (Type::Real | Type::Double, _) => self.float(value)?,
            (Type::Text { length, is_padded, .. }, _) => self.text(value, *length, *is_padded)?,
            (Type::Bytes, _) => {
                let text = value.to_string();
                match text.strip_prefix("\\x").filter(|_| !self.dialect.is_mysql()).map(bytes_of_hex) {
                    Some(Some(bytes)) => Value::Bytes(bytes.into()),
                    Some(None) => return self.invalid(Code::INVALID_ARGUMENT, value),
                    None => Value::Bytes(text.into_bytes().into()),
                }
            }
            (Type::Date, _) => Value::Date(self.moment(value)?.div_euclid(DAY_US) as i32),
            (Type::Timestamp { digits, .. }, _) => {
                Value::Timestamp(datetime::rounded(self.moment(value)?, *digits), format)
            }
            (Type::Time { digits }, _) => {
                let micros = match value {
                    Value::Time(micros, _) => *micros,
                    Value::Timestamp(micros, _) => micros.rem_euclid(DAY_US),
                    Value::Date(_) => 0,
                    _ => datetime::parse_time(&value.to_string(), self.dialect)?,
                };
                Value::Time(datetime::rounded(micros, *digits), format)
            }
            (Type::Interval, Value::Time(micros, _)) => {
                Value::Interval(Interval { micros: *micros, ..Interval::default() })
            }
            (Type::Interval, _) => Value::Interval(datetime::parse_interval(&value.to_string())?),
            (Type::Uuid, _) => match bytes_of_hex(&value.to_string().replace(['-', '{', '}'], ""))
                .map(<[u8; 16]>::try_from)
            {
                Some(Ok(bytes)) => Value::Uuid(bytes),
                _ => return self.invalid(Code::INVALID_TEXT, value),
            },
            (Type::Json { is_binary }, Value::Text(text) | Value::Json(text)) => {
                let document = json::parse(text)?;
                if *is_binary { json::value(&document) } else { Value::Json(text.clone()) }
            }
            (Type::Json { .. }, _) if self.coercion == Coercion::Assignment => {
                return self.invalid(Code::INVALID_JSON, value);
            }
            (Type::Json { .. }, _) => json::value(&json::of(value)?),
            (Type::Enum(own), _) => {
                let (text, collation) = (value.to_string(), Type::text(self.dialect).collation());
                let position = match value {
                    Value::Int(number) => usize::try_from(number.saturating_sub(1))
                        .ok()
                        .filter(|place| *place < own.labels.len()),
                    _ => own.labels.iter().position(|label| collation.compare(label, &text).is_eq()),
                };
                let Some(position) = position else {
                    fail!(
                        TRUNCATED,
                        "'{}' is not one of '{}'",
                        shortened(text),
                        shortened(own.labels.join("', '"))
                    )
                };
                Value::Enum(position as u16, own.labels[position].clone())
            }
            (Type::Array(element), _) => {
                let values = match value {
                    Value::Array(values) => values.to_vec(),
                    _ => parse_array(&value.to_string())
                        .map_or_else(|| self.invalid(Code::INVALID_TEXT, value), Ok)?,
                };
                let values = values.iter().map(|own| cast(own, element, self.coercion, self.dialect));
                Value::Array(values.collect::<Result<_>>()?)
            }
        })
    }

    /// Returns the number that a value stands for.
    fn number(&self, value: &Value) -> Result<Value> {
        let digits = |micros: i64, format: &str| {
            civil(micros).strftime(format).to_string().parse().map_or(Value::Null, Value::Int)
        };
        Ok(match value {
            Value::Int(_) | Value::Decimal(_) | Value::Real(_) | Value::Double(_) => value.clone(),
            Value::Bool(truth) => Value::Int((*truth).into()),
            Value::Enum(position, _) => Value::Int(i64::from(*position) + 1),
            Value::Date(days) => digits(i64::from(*days) * DAY_US, "%Y%m%d"),
            Value::Timestamp(micros, _) => digits(*micros, "%Y%m%d%H%M%S"),
            Value::Time(micros, _) => digits(*micros, "%H%M%S"),
            Value::Json(text) if self.dialect.is_mysql() => {
                self.number(&Value::text(text.trim_matches('"')))?
            }
            _ => {
                let text = value.to_string();
                let (text, is_mysql) = (text.trim(), self.dialect.is_mysql());
                let start = &text[..number_length(text)];
                let is_integer = !start.contains(['.', 'e', 'E']);
                match (start.is_empty(), start.len() == text.len()) {
                    (true, _) if self.is_lenient() => Value::Int(0),
                    (true, _) => return self.invalid(Code::INVALID_TEXT, value),
                    (_, false) if !self.is_lenient() => return self.invalid(Code::TRUNCATED, value),
                    _ if !is_mysql && self.to.is_int() && !is_integer => {
                        return self.invalid(Code::INVALID_TEXT, value);
                    }
                    // MySQL's `CAST('1.9' AS SIGNED)` stops at the point.
                    _ if is_mysql && self.to.is_int() && self.coercion == Coercion::Explicit => {
                        Value::decimal(parse_decimal(start)?.with_scale_round(0, RoundingMode::Down))
                    }
                    _ => start.parse().map_or_else(
                        |_| parse_decimal(start).map(Value::decimal),
                        |whole| Ok(Value::Int(whole)),
                    )?,
                }
            }
        })
    }

    fn exact(&self, value: &Value) -> Result<BigDecimal> {
        match self.number(value)? {
            Value::Real(number) if number.is_finite() => parse_decimal(&number.to_string()),
            Value::Double(number) if number.is_finite() && self.dialect.is_mysql() => {
                parse_decimal(&number.to_string())
            }
            // PostgreSQL keeps 15 digits of a double.
            Value::Double(number) if number.is_finite() => {
                parse_decimal(&parse_decimal(&format!("{number:.14e}"))?.normalized().to_plain_string())
            }
            number => number.as_decimal().map_or_else(|| self.out_of_range(value), Ok),
        }
    }

    fn integer(&self, value: &Value, bits: u8, is_unsigned: bool) -> Result<Value> {
        let number = match self.number(value)? {
            Value::Int(number) => Some(number.into()),
            Value::Decimal(number) => number.with_scale_round(0, RoundingMode::HalfUp).to_i128(),
            float => float.as_double().and_then(|number| libm::rint(number).to_i128()),
        };
        // MySQL's `CAST(-1 AS UNSIGNED)` wraps around.
        let wraps = is_unsigned && self.coercion == Coercion::Explicit;
        let number = number.map(|number: i128| if wraps && number < 0 { number + (1 << 64) } else { number });
        number
            .and_then(|number| fit_integer(number, bits, is_unsigned))
            .map_or_else(|| self.out_of_range(value), Ok)
    }

    fn decimal(&self, value: &Value, precision: Option<u16>, scale: Option<i16>) -> Result<Value> {
        let number = self.exact(value)?;
        let Some(scale) = scale else { return Ok(Value::decimal(number)) };
        let number = round(&number, scale.into(), RoundingMode::HalfUp);
        let Some(precision) = precision else { return Ok(Value::decimal(number)) };
        let limit = BigDecimal::new(1.into(), i64::from(scale) - i64::from(precision));
        if number.abs() < limit {
            Ok(Value::decimal(number))
        } else if self.is_lenient() {
            let largest = limit - BigDecimal::new(1.into(), scale.into());
            Ok(Value::decimal(if number < BigDecimal::zero() { -largest } else { largest }))
        } else {
            self.out_of_range(value)
        }
    }

    fn float(&self, value: &Value) -> Result<Value> {
        let named = match value {
            Value::Text(text) if !self.dialect.is_mysql() => {
                text.trim().parse().ok().filter(|_| number_length(text.trim()) == 0)
            }
            Value::Double(number) => Some(*number).filter(|number| !number.is_finite()),
            _ => None,
        };
        let number =
            named.map_or_else(|| Result::Ok(self.number(value)?.as_double().unwrap_or(f64::INFINITY)), Ok)?;
        let result = if *self.to == Type::Real { Value::Real(number as f32) } else { Value::Double(number) };
        if named.is_none() && result.as_double().is_some_and(f64::is_infinite) {
            return self.out_of_range(value);
        }
        Ok(result)
    }

    fn text(&self, value: &Value, length: Option<u32>, is_padded: bool) -> Result<Value> {
        let text = match value {
            Value::Text(text) => text.clone(),
            Value::Bool(truth) if self.dialect.is_mysql() => u8::from(*truth).to_string().into(),
            Value::Bytes(bytes) if self.dialect.is_mysql() => String::from_utf8_lossy(bytes).into(),
            _ => value.to_string().into(),
        };
        let end = length
            .and_then(|length| text.char_indices().nth(length as usize))
            .map_or(text.len(), |(end, _)| end);
        if self.coercion != Coercion::Explicit && text[end..].contains(|own| own != ' ') {
            fail!(TOO_LONG, "'{}' is too long for {}", shortened(value), self.to);
        }
        let kept = if is_padded { text[..end].trim_end_matches(' ') } else { &text[..end] };
        Ok(if kept.len() == text.len() { Value::Text(text) } else { Value::text(kept) })
    }

    fn moment(&self, value: &Value) -> Result<i64> {
        match value {
            Value::Date(days) => Ok(i64::from(*days) * DAY_US),
            Value::Timestamp(micros, _) => Ok(*micros),
            _ => {
                let (micros, offset_us) = datetime::parse_moment(&value.to_string())?;
                // PostgreSQL ignores the zone of a literal whose type has none.
                let has_zone =
                    self.dialect.is_mysql() || matches!(self.to, Type::Timestamp { has_zone: true, .. });
                Ok(if has_zone { micros - offset_us } else { micros })
            }
        }
    }
}

/// Returns an integer as a value, or `None` if its type cannot hold it.
pub fn fit_integer(number: i128, bits: u8, is_unsigned: bool) -> Option<Value> {
    let range = if is_unsigned { 0..1 << bits } else { -(1 << (bits - 1))..1 << (bits - 1) };
    range
        .contains(&number)
        .then(|| i64::try_from(number).map_or_else(|_| Value::decimal(number.into()), Value::Int))
}

/// Rounds to a number of digits after the point. With a negative number, the result is whole.
pub fn round(number: &BigDecimal, scale: i64, mode: RoundingMode) -> BigDecimal {
    let scale = scale.clamp(-DIGITS_MAX, DIGITS_MAX);
    number.with_scale_round(scale, mode).with_scale(scale.max(0))
}

/// Checks the size of an exact number, and gives it a scale of at least zero.
pub fn limited(number: BigDecimal) -> Result<BigDecimal> {
    let scale = number.fractional_digit_count();
    if (number.digits() as i64).saturating_sub(scale) > DIGITS_MAX || scale > 4 * DIGITS_MAX {
        fail!(OUT_OF_RANGE, "a number can have at most {DIGITS_MAX} digits before and after its point");
    }
    Ok(if (0..=DIGITS_MAX).contains(&scale) {
        number
    } else {
        round(&number, scale.max(0), RoundingMode::HalfUp)
    })
}

pub fn parse_decimal(text: &str) -> Result<BigDecimal> {
    match (text.len() as i64 <= 2 * DIGITS_MAX).then(|| text.parse().ok()).flatten() {
        Some(number) => limited(number),
        None => fail!(OUT_OF_RANGE, "{} is out of range for a number", shortened(text)),
    }
}

/// Returns the length of the number with which a text begins.
fn number_length(text: &str) -> usize {
    let bytes = text.as_bytes();
    let after_sign = |at: usize| at + usize::from(matches!(bytes.get(at), Some(b'+' | b'-')));
    let after_digits = |at: usize| at + bytes[at..].iter().take_while(|byte| byte.is_ascii_digit()).count();
    let whole = after_digits(after_sign(0));
    let end = if bytes.get(whole) == Some(&b'.') { after_digits(whole + 1) } else { whole };
    if !bytes[..end].iter().any(u8::is_ascii_digit) {
        return 0;
    }
    let exponent = matches!(bytes.get(end), Some(b'e' | b'E')).then(|| after_sign(end + 1));
    exponent.filter(|start| after_digits(*start) > *start).map_or(end, after_digits)
}

pub fn bytes_of_hex(text: &str) -> Option<Vec<u8>> {
    let digit = |byte: &u8| char::from(*byte).to_digit(16).map(|digit| digit as u8);
    text.as_bytes().chunks(2).map(|pair| Some(digit(&pair[0])? << 4 | digit(pair.get(1)?)?)).collect()
}

/// Reads an array of one dimension, such as `{a,"b c",NULL}`.
fn parse_array(text: &str) -> Option<Vec<Value>> {
    let inner = text.trim().strip_prefix('{')?.strip_suffix('}')?.trim();
    let (mut values, mut element, mut is_quoted, mut was_quoted) = (Vec::new(), String::new(), false, false);
    let mut characters = inner.chars().chain((!inner.is_empty()).then_some(','));
    while let Some(character) = characters.next() {
        match character {
            '\\' => element.push(characters.next()?),
            '"' => (is_quoted, was_quoted) = (!is_quoted, true),
            _ if is_quoted => element.push(character),
            '{' | '}' => return None,
            ',' => {
                let text = std::mem::take(&mut element);
                values.push(match std::mem::take(&mut was_quoted) {
                    true => Value::text(text),
                    false if text.trim().eq_ignore_ascii_case("null") => Value::Null,
                    false => Value::text(text.trim()),
                });
            }
            ' ' if element.is_empty() || was_quoted => {}
            _ => element.push(character),
        }
    }
    (!is_quoted).then_some(values)
}
