//! Functions of numbers.

use super::Takes::{Double, Int, Number, Same};
use super::{Call, Function, Gives, function, int};
use crate::Dialect;
use crate::arithmetic::Arithmetic;
use crate::cast::{Coercion, cast, round};
use crate::error::{Code, Result, fail};
use crate::expr::Expr;
use crate::types::Type;
use bigdecimal::RoundingMode::{self, Ceiling, Down, Floor, HalfUp};
use faultline_rows::value::Value;
use std::cmp::Ordering;

const BIGINT: Gives = Gives::Computed(|_, _| Type::BIGINT);

pub static FUNCTIONS: &[Function] = &[
    function(&["abs"], &[Number], Gives::First, |call| match sign(call) {
        Ordering::Less => {
            Arithmetic::Subtract.apply(&Value::Int(0), &call.values[0], &call.expr.ty, call.dialect)
        }
        _ => Ok(call.values[0].clone()),
    }),
    function(&["sign"], &[Number], Gives::Computed(whole_type), |call| {
        typed(call, &Value::Int(sign(call) as i64))
    }),
    function(&["round"], &[Number, Int], Gives::Computed(rounded_type), |call| {
        rounded(call, HalfUp, libm::rint)
    })
    .optional(1),
    function(&["trunc", "truncate"], &[Number, Int], Gives::Computed(rounded_type), |call| {
        rounded(call, Down, libm::trunc)
    })
    .optional(1),
    function(&["floor"], &[Number], Gives::Computed(whole_type), |call| rounded(call, Floor, libm::floor)),
    function(&["ceil", "ceiling"], &[Number], Gives::Computed(whole_type), |call| {
        rounded(call, Ceiling, libm::ceil)
    }),
    function(&["power", "pow"], &[Double, Double], Gives::Double, |call| {
        finite(libm::pow(call.double(0), call.double(1)))
    }),
    function(&["sqrt"], &[Double], Gives::Double, |call| match call.double(0) {
        ..0.0 => call.undefined(Code::INVALID_POWER.error("a negative number has no square root")),
        number => finite(libm::sqrt(number)),
    }),
    function(&["exp"], &[Double], Gives::Double, |call| finite(libm::exp(call.double(0)))),
    function(&["log"], &[Double], Gives::Double, |call| logarithm(call, libm::log10)).postgresql(),
    function(&["ln", "log"], &[Double], Gives::Double, |call| logarithm(call, libm::log)),
    function(&["log10"], &[Double], Gives::Double, |call| logarithm(call, libm::log10)),
    function(&["log2"], &[Double], Gives::Double, |call| logarithm(call, libm::log2)).mysql(),
    function(&["sin"], &[Double], Gives::Double, |call| finite(libm::sin(call.double(0)))),
    function(&["cos"], &[Double], Gives::Double, |call| finite(libm::cos(call.double(0)))),
    function(&["asin"], &[Double], Gives::Double, |call| finite(libm::asin(call.double(0)))),
    function(&["acos"], &[Double], Gives::Double, |call| finite(libm::acos(call.double(0)))),
    function(&["radians"], &[Double], Gives::Double, |call| finite(call.double(0).to_radians())),
    function(&["pi"], &[], Gives::Double, |_| finite(std::f64::consts::PI)),
    function(&["rand"], &[], Gives::Double, random).volatile().mysql(),
    function(&["random"], &[], Gives::Double, random).volatile().postgresql(),
    function(&["greatest"], &[Same], Gives::First, |call| extreme(call, Ordering::Greater))
        .variadic()
        .takes_null(),
    function(&["least"], &[Same], Gives::First, |call| extreme(call, Ordering::Less)).variadic().takes_null(),
    function(&["&"], &[Int, Int], BIGINT, |call| int(call.int(0) & call.int(1))),
    function(&["|"], &[Int, Int], BIGINT, |call| int(call.int(0) | call.int(1))),
    function(&["#"], &[Int, Int], BIGINT, |call| int(call.int(0) ^ call.int(1))),
    function(&["<<"], &[Int, Int], BIGINT, |call| int(call.int(0).unbounded_shl(call.int(1) as u32))),
    function(&[">>"], &[Int, Int], BIGINT, |call| int(call.int(0).unbounded_shr(call.int(1) as u32))),
    function(&["last_insert_id"], &[], BIGINT, |call| int(call.session.last_insert_id)).mysql(),
    function(&["lastval"], &[], BIGINT, |call| int(call.session.last_insert_id)).postgresql(),
];

fn sign(call: &Call) -> Ordering {
    call.values[0].compare(&Value::Int(0), call.collation())
}

fn typed(call: &Call, value: &Value) -> Result<Value> {
    cast(value, &call.expr.ty, Coercion::Assignment, call.dialect)
}

/// PostgreSQL has no rounding of integers, and takes them as doubles.
fn whole_type(arguments: &[Expr], dialect: Dialect) -> Type {
    match (&arguments[0].ty, dialect) {
        (Type::Int { .. } | Type::Decimal { .. }, Dialect::MySql) => Type::BIGINT,
        (Type::Decimal { .. }, _) => Type::NUMERIC,
        _ => Type::Double,
    }
}

fn rounded_type(arguments: &[Expr], dialect: Dialect) -> Type {
    let own = &arguments[0].ty;
    match arguments.get(1).map(Expr::as_constant) {
        _ if !own.is_exact() => Type::Double,
        _ if own.is_int() && dialect.is_mysql() => Type::BIGINT,
        None if own.is_int() => Type::Double,
        None => Type::decimal(0, dialect),
        Some(Some(Value::Int(digits))) => {
            Type::decimal((*digits).clamp(0, own.scale().into()) as i16, dialect)
        }
        Some(_) => own.unlimited(dialect),
    }
}

fn rounded(call: &Call, mode: RoundingMode, of_double: fn(f64) -> f64) -> Result<Value> {
    match call.values[0].as_decimal() {
        Some(number) => typed(call, &Value::decimal(round(&number, call.int(1), mode))),
        None if call.values.len() > 1 && !call.dialect.is_mysql() => {
            fail!(NO_FUNCTION, "only a numeric can be rounded to some digits; cast the value with ::numeric")
        }
        None => {
            let factor = libm::exp10(call.int(1).clamp(-30, 30) as f64);
            Ok(Value::Double(of_double(call.double(0) * factor) / factor))
        }
    }
}

fn finite(number: f64) -> Result<Value> {
    if number.is_finite() {
        Ok(Value::Double(number))
    } else {
        fail!(OUT_OF_RANGE, "the result is out of range for a double")
    }
}

fn logarithm(call: &Call, of: fn(f64) -> f64) -> Result<Value> {
    match call.double(0) {
        ..=0.0 => call.undefined(Code::INVALID_LOGARITHM.error("only a positive number has a logarithm")),
        number => finite(of(number)),
    }
}

fn random(call: &Call) -> Result<Value> {
    Ok(Value::Double((call.random >> (128 - 53)) as f64 / (1_u64 << 53) as f64))
}

/// MySQL gives `NULL` if any argument is, and PostgreSQL only if all are.
fn extreme(call: &Call, wanted: Ordering) -> Result<Value> {
    let known = call.values.iter().filter(|value| !value.is_null());
    let found =
        known.reduce(|best, next| if next.compare(best, call.collation()) == wanted { next } else { best });
    let is_unknown = call.dialect.is_mysql() && call.values.iter().any(Value::is_null);
    Ok(found.filter(|_| !is_unknown).cloned().unwrap_or_default())
}
