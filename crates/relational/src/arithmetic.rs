//! The arithmetic operators: the types that they take and give, and their results.

use crate::cast::{fit_integer, limited, round};
use crate::error::{Result, fail};
use crate::types::Type;
use crate::{Dialect, datetime};
use bigdecimal::num_bigint::BigInt;
use bigdecimal::{BigDecimal, RoundingMode, ToPrimitive, Zero};
use faultline_rows::time::{DAY_US, Interval};
use faultline_rows::value::Value;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Arithmetic {
    Add,
    Subtract,
    Multiply,
    Divide,
    /// MySQL's `DIV`.
    Quotient,
    Remainder,
}

/// The digits that MySQL adds to the scale of a quotient (`div_precision_increment`).
const MYSQL_DIVISION_DIGITS: i16 = 4;

impl Arithmetic {
    pub fn symbol(self) -> &'static str {
        ["+", "-", "*", "/", "DIV", "%"][self as usize]
    }

    /// Returns the type of the result, or `None` if the operator does not take these types.
    pub fn result_type(self, left: &Type, right: &Type, dialect: Dialect) -> Option<Type> {
        use Arithmetic::{Add, Divide, Multiply, Quotient, Remainder, Subtract};
        use Type::{Date, Int, Interval, Time, Timestamp};
        Some(match (self, left, right) {
            (Quotient, ..) => Type::BIGINT,
            (Add | Subtract, Date, Interval) | (Add, Interval, Date) | (Add, Date, Time { .. }) => {
                Type::TIMESTAMP
            }
            (Add | Subtract, own @ (Timestamp { .. } | Time { .. } | Interval), Interval)
            | (Add, Interval, own @ (Timestamp { .. } | Time { .. })) => {
                if dialect.is_mysql() {
                    own.clone()
                } else {
                    own.unlimited(dialect)
                }
            }
            (Add | Subtract, Date, Int { .. }) | (Add, Int { .. }, Date) => Date,
            (Subtract, Date, Date) => Type::INT,
            (Subtract, Time { .. }, Time { .. }) => Interval,
            (Subtract, ..) if left.is_moment() && right.is_moment() => Interval,
            (Multiply | Divide, Interval, number) | (Multiply, number, Interval) if number.is_number() => {
                Interval
            }
            _ if !left.is_number() || !right.is_number() => return None,
            (_, Type::Real, Type::Real) if !dialect.is_mysql() => Type::Real,
            _ if !left.is_exact() || !right.is_exact() => Type::Double,
            (Divide, ..) if dialect.is_mysql() => {
                Type::decimal(left.scale() + MYSQL_DIVISION_DIGITS, dialect)
            }
            (_, Int { is_unsigned: one, .. }, Int { is_unsigned: other, .. }) if dialect.is_mysql() => {
                Int { bits: 64, is_unsigned: *one || *other && self != Remainder }
            }
            (_, Int { bits: one, .. }, Int { bits: other, .. }) => {
                Int { bits: *one.max(other), is_unsigned: false }
            }
            (Multiply, ..) => Type::decimal(left.scale() + right.scale(), dialect),
            _ => Type::decimal(left.scale().max(right.scale()), dialect),
        })
    }

    /// Computes a result of the type `to` from two values that are not `NULL`.
    pub fn apply(self, left: &Value, right: &Value, to: &Type, dialect: Dialect) -> Result<Value> {
        let divides = matches!(self, Arithmetic::Divide | Arithmetic::Quotient | Arithmetic::Remainder);
        if divides && right.as_double() == Some(0.0) {
            fail!(DIVISION_BY_ZERO, "division by zero");
        }
        let result = match (to, left, right) {
            (Type::Int { bits, is_unsigned }, Value::Int(one), Value::Int(other)) => {
                fit_integer(self.of_integers((*one).into(), (*other).into()), *bits, *is_unsigned)
            }
            (Type::Int { .. }, Value::Date(one), Value::Date(other)) => {
                Some(Value::Int((one - other).into()))
            }
            (Type::Int { bits, is_unsigned }, ..) => {
                let number = self.of_decimals(exact(left), exact(right), dialect).to_i128();
                number.and_then(|number| fit_integer(number, *bits, *is_unsigned))
            }
            (Type::Decimal { .. }, ..) => {
                Some(Value::decimal(limited(self.of_decimals(exact(left), exact(right), dialect))?))
            }
            (Type::Real | Type::Double, ..) => {
                let [one, other] = [left, right].map(|own| own.as_double().unwrap_or_default());
                let number = self.of_doubles(one, other);
                let value =
                    if *to == Type::Real { Value::Real(number as f32) } else { Value::Double(number) };
                (!number.is_infinite() || one.is_infinite() || other.is_infinite()).then_some(value)
            }
            _ => Some(self.of_times(left, right, to, dialect)?),
        };
        result.map_or_else(
            || fail!(OUT_OF_RANGE, "{left} {} {right} is out of range for {to}", self.symbol()),
            Ok,
        )
    }

    fn of_integers(self, one: i128, other: i128) -> i128 {
        match self {
            Arithmetic::Add => one + other,
            Arithmetic::Subtract => one - other,
            Arithmetic::Multiply => one * other,
            Arithmetic::Divide | Arithmetic::Quotient => one / other,
            Arithmetic::Remainder => one % other,
        }
    }

    fn of_doubles(self, one: f64, other: f64) -> f64 {
        match self {
            Arithmetic::Add => one + other,
            Arithmetic::Subtract => one - other,
            Arithmetic::Multiply => one * other,
            Arithmetic::Divide | Arithmetic::Quotient => one / other,
            Arithmetic::Remainder => libm::fmod(one, other),
        }
    }

    fn of_decimals(self, one: BigDecimal, other: BigDecimal, dialect: Dialect) -> BigDecimal {
        let scales = [&one, &other].map(BigDecimal::fractional_digit_count);
        let wider = scales[0].max(scales[1]);
        match self {
            Arithmetic::Add => (one + other).with_scale(wider),
            Arithmetic::Subtract => (one - other).with_scale(wider),
            Arithmetic::Multiply => (one * other).with_scale(scales[0] + scales[1]),
            Arithmetic::Remainder => (one % other).with_scale(wider),
            Arithmetic::Quotient => truncated_quotient(&one, &other, 0),
            // MySQL computes in words of nine digits, and rounds only when it shows or stores the result.
            Arithmetic::Divide if dialect.is_mysql() => truncated_quotient(
                &one,
                &other,
                (scales[0] + scales[1] + i64::from(MYSQL_DIVISION_DIGITS) + 8) / 9 * 9,
            ),
            Arithmetic::Divide => {
                let scale = quotient_scale(&one, &other).max(wider);
                round(&truncated_quotient(&one, &other, scale + 1), scale, RoundingMode::HalfUp)
            }
        }
    }

    fn of_times(self, left: &Value, right: &Value, to: &Type, dialect: Dialect) -> Result<Value> {
        let sign = if self == Arithmetic::Subtract { -1.0 } else { 1.0 };
        let span = |value: &Value| match value {
            Value::Interval(interval) => datetime::scaled(*interval, sign),
            Value::Time(micros, _) => {
                datetime::scaled(Interval { micros: *micros, ..Interval::default() }, sign)
            }
            days => datetime::scaled(
                Interval { days: 1, ..Interval::default() },
                sign * days.as_double().unwrap_or_default(),
            ),
        };
        Ok(match (left, right, moment(left), moment(right)) {
            (_, _, Some(later), Some(earlier)) => Value::Interval(datetime::difference(later, earlier)),
            (_, by, Some(start), _) | (by, _, _, Some(start)) => match datetime::shifted(start, span(by)?)? {
                micros if *to == Type::Date => Value::Date(micros.div_euclid(DAY_US) as i32),
                micros => Value::Timestamp(micros, to.time_format(dialect)),
            },
            (Value::Time(start, format), by @ Value::Interval(_), ..)
            | (by @ Value::Interval(_), Value::Time(start, format), ..) => {
                match (span(by)?, dialect.is_mysql()) {
                    // MySQL's time is a duration of less than 839 hours, and PostgreSQL's is a time of day.
                    (Interval { months: 0, days, micros }, true) => {
                        let end =
                            i128::from(*start) + i128::from(days) * i128::from(DAY_US) + i128::from(micros);
                        if end.abs() < 839 * 3_600_000_000 {
                            Value::Time(end as i64, *format)
                        } else {
                            Value::Null
                        }
                    }
                    (_, true) => Value::Null,
                    (by, false) => Value::Time((start + by.micros % DAY_US).rem_euclid(DAY_US), *format),
                }
            }
            (Value::Time(later, _), Value::Time(earlier, _), ..) => {
                Value::Interval(Interval { micros: later - earlier, ..Interval::default() })
            }
            (Value::Interval(one), other @ Value::Interval(_), ..) => {
                Value::Interval(datetime::added(*one, span(other)?)?)
            }
            (Value::Interval(own), factor, ..) | (factor, Value::Interval(own), ..) => Value::Interval(
                datetime::scaled(*own, self.of_doubles(1.0, factor.as_double().unwrap_or_default()))?,
            ),
            _ => fail!(NO_FUNCTION, "{left} {} {right} is not defined", self.symbol()),
        })
    }
}

/// Returns the timestamp of a date, with or without a time.
pub fn moment(value: &Value) -> Option<i64> {
    match value {
        Value::Date(days) => Some(i64::from(*days) * DAY_US),
        Value::Timestamp(micros, _) => Some(*micros),
        _ => None,
    }
}

fn exact(value: &Value) -> BigDecimal {
    value.as_decimal().or_else(|| value.to_string().parse().ok()).unwrap_or_default()
}

fn truncated_quotient(one: &BigDecimal, other: &BigDecimal, scale: i64) -> BigDecimal {
    let ((dividend, own_scale), (divisor, other_scale)) =
        (one.as_bigint_and_exponent(), other.as_bigint_and_exponent());
    let power = |digits: i64| BigInt::from(10).pow(digits.max(0) as u32);
    let shift = scale + other_scale - own_scale;
    BigDecimal::new(dividend * power(shift) / (divisor * power(-shift)), scale)
}

/// Returns the scale of PostgreSQL's quotient, which has at least 16 significant digits. Its numbers are written in
/// base 10,000, and it estimates the quotient's size from their first such digits.
fn quotient_scale(one: &BigDecimal, other: &BigDecimal) -> i64 {
    let leading = |number: &BigDecimal| {
        let weight = if number.is_zero() {
            0
        } else {
            (number.digits() as i64 - number.fractional_digit_count() - 1).div_euclid(4)
        };
        (
            weight,
            (number.abs() * BigDecimal::new(1.into(), 4 * weight)).with_scale_round(0, RoundingMode::Down),
        )
    };
    let ((own_weight, own_digit), (other_weight, other_digit)) = (leading(one), leading(other));
    (16 - 4 * (own_weight - other_weight - i64::from(own_digit <= other_digit))).clamp(0, 1_000)
}
