//! Functions of dates and times.

use super::Takes::{Any, Double, Int, Moment, Text};
use super::{Call, Function, Gives, function, int, text};
use crate::arithmetic::moment;
use crate::cast::{Coercion, cast};
use crate::error::{Result, fail, shortened};
use crate::types::Type;
use crate::{Dialect, datetime};
use bigdecimal::BigDecimal;
use faultline_rows::time::{DAY_US, HOUR_US, Interval, MINUTE_US, SECOND_US, civil, micros_of};
use faultline_rows::value::Value;
use jiff::civil::DateTime;

const ZONED: Type = Type::Timestamp { digits: 6, has_zone: true };
const NOW: Gives = Gives::Computed(|arguments, dialect| {
    match (dialect, arguments.first().and_then(|digits| digits.as_constant())) {
        (Dialect::PostgreSql, _) => ZONED,
        (Dialect::MySql, Some(Value::Int(digits))) => {
            Type::Timestamp { digits: (*digits).clamp(0, 6) as u8, has_zone: false }
        }
        (Dialect::MySql, _) => Type::Timestamp { digits: 0, has_zone: false },
    }
});
const INTERVAL: Gives = Gives::Computed(|_, _| Type::Interval);
const BIGINT: Gives = Gives::Computed(|_, _| Type::BIGINT);
const TIMESTAMP: Gives = Gives::Computed(|_, _| Type::TIMESTAMP);

pub static FUNCTIONS: &[Function] = &[
    function(
        &["now", "current_timestamp", "utc_timestamp", "sysdate", "transaction_timestamp"],
        &[Int],
        NOW,
        now,
    )
    .optional(1),
    function(&["localtimestamp"], &[], TIMESTAMP, now),
    function(&["current_date", "curdate", "utc_date"], &[], Gives::Date, now),
    function(&["current_time", "curtime"], &[], Gives::Computed(|_, _| Type::Time { digits: 0 }), now),
    function(&["date"], &[Moment], Gives::Date, |call| typed(call, start(call, 0))),
    function(&["interval"], &[Text, Double], INTERVAL, |call| {
        Ok(Value::Interval(datetime::scaled(unit(call.text(0))?, call.double(1))?))
    }),
    function(&["extract"], &[Text, Any], Gives::Int, |call| typed_field(call, RoundDown)).mysql(),
    function(&["extract"], &[Text, Any], Gives::Computed(|_, _| Type::NUMERIC), |call| {
        typed_field(call, Exact)
    }),
    function(&["date_part"], &[Text, Any], Gives::Double, |call| typed_field(call, Exact)).postgresql(),
    function(&["dayofweek"], &[Moment], Gives::Int, |call| int(day(call).weekday().to_sunday_one_offset()))
        .mysql(),
    function(&["weekday"], &[Moment], Gives::Int, |call| int(day(call).weekday().to_monday_zero_offset()))
        .mysql(),
    function(&["dayofyear"], &[Moment], Gives::Int, |call| int(day(call).day_of_year())).mysql(),
    function(&["dayname"], &[Moment], Gives::Text, |call| text(day(call).strftime("%A").to_string())).mysql(),
    function(&["monthname"], &[Moment], Gives::Text, |call| text(day(call).strftime("%B").to_string()))
        .mysql(),
    function(&["last_day"], &[Moment], Gives::Date, |call| typed(call, micros_of(day(call).last_of_month())))
        .mysql(),
    function(&["datediff"], &[Moment, Moment], Gives::Int, |call| {
        int(start(call, 0).div_euclid(DAY_US) - start(call, 1).div_euclid(DAY_US))
    })
    .mysql(),
    function(&["timestampdiff"], &[Text, Moment, Moment], BIGINT, |call| match unit(call.text(0))? {
        unit @ Interval { months: 0, .. } => {
            int(i128::from(start(call, 2) - start(call, 1)) / unit.length_us())
        }
        unit => int(datetime::months_between(start(call, 1), start(call, 2)) / i64::from(unit.months)),
    })
    .mysql(),
    function(&["unix_timestamp"], &[], BIGINT, |call| int(call.session.now_us / SECOND_US)).mysql(),
    function(&["unix_timestamp"], &[Moment], BIGINT, |call| int(start(call, 0).max(0) / SECOND_US)).mysql(),
    function(
        &["from_unixtime"],
        &[Double],
        Gives::Computed(|_, _| Type::Timestamp { digits: 0, has_zone: false }),
        of_seconds,
    )
    .mysql(),
    function(&["to_timestamp"], &[Double], Gives::Computed(|_, _| ZONED), of_seconds).postgresql(),
    function(&["make_date"], &[Int, Int, Int], Gives::Date, |call| {
        typed(call, datetime::day_of(call.int(0), call.int(1), call.int(2))?)
    })
    .postgresql(),
    function(&["date_trunc"], &[Text, Moment], Gives::Computed(truncated_type), truncate).postgresql(),
    function(&["age"], &[Moment, Moment], INTERVAL, age).postgresql(),
    function(&["timezone"], &[Text, Moment], Gives::Computed(other_zone_type), |call| {
        match call.text(0).to_ascii_uppercase().as_str() {
            "UTC" | "GMT" => typed(call, start(call, 1)),
            zone => fail!(UNSUPPORTED, "time zone {} is not supported; only UTC is", shortened(zone)),
        }
    })
    .postgresql(),
    function(&["date_format"], &[Moment, Text], Gives::Text, |call| formatted(call, MYSQL_FORMATS)).mysql(),
    function(&["to_char"], &[Moment, Text], Gives::Text, |call| formatted(call, POSTGRESQL_FORMATS))
        .postgresql(),
    function(&["str_to_date"], &[Text, Text], Gives::Computed(parsed_type), |call| {
        parsed(call, MYSQL_FORMATS)
    })
    .mysql(),
    function(&["to_date"], &[Text, Text], Gives::Date, |call| parsed(call, POSTGRESQL_FORMATS)).postgresql(),
    function(&["to_timestamp"], &[Text, Text], Gives::Computed(|_, _| ZONED), |call| {
        parsed(call, POSTGRESQL_FORMATS)
    })
    .postgresql(),
];

fn start(call: &Call, place: usize) -> i64 {
    moment(&call.values[place]).unwrap_or_default()
}

fn day(call: &Call) -> DateTime {
    civil(start(call, 0))
}

/// Returns a timestamp in the type of the call's result.
fn typed(call: &Call, micros: i64) -> Result<Value> {
    let value = Value::Timestamp(datetime::checked(Some(micros))?, ZONED.time_format(call.dialect));
    cast(&value, &call.expr.ty, Coercion::Explicit, call.dialect)
}

fn now(call: &Call) -> Result<Value> {
    let digits = if call.dialect.is_mysql() { call.int(0).clamp(0, 6) as u32 } else { 6 };
    typed(call, call.session.now_us - call.session.now_us % 10_i64.pow(6 - digits))
}

fn of_seconds(call: &Call) -> Result<Value> {
    typed(call, libm::rint(call.double(0) * SECOND_US as f64) as i64)
}

fn unit(name: &str) -> Result<Interval> {
    datetime::unit(name).map_or_else(
        || fail!(INVALID_ARGUMENT, "{} is not a supported unit, such as day or hour", shortened(name)),
        Ok,
    )
}

/// Whether a field of seconds keeps its fraction.
#[derive(PartialEq)]
enum Fraction {
    Exact,
    RoundDown,
}
use Fraction::{Exact, RoundDown};

fn typed_field(call: &Call, fraction: Fraction) -> Result<Value> {
    let value = match &call.values[1] {
        Value::Text(own) if own.contains('-') => {
            cast(&call.values[1], &Type::TIMESTAMP, Coercion::Implicit, call.dialect)?
        }
        own @ Value::Text(_) => cast(own, &Type::Time { digits: 6 }, Coercion::Implicit, call.dialect)?,
        own => own.clone(),
    };
    let name = call.text(0).to_ascii_lowercase();
    let seconds = |micros: i128| match (&value, &fraction) {
        (Value::Date(_), _) | (_, RoundDown) => Value::Int((micros / i128::from(SECOND_US)) as i64),
        _ => Value::decimal(BigDecimal::new(micros.into(), 6)),
    };
    let date = moment(&value).map(civil);
    let (months, days, time) = match &value {
        Value::Null => return Ok(Value::Null),
        Value::Interval(own) => (own.months.into(), own.days.into(), own.micros),
        Value::Time(micros, _) => (0, 0, *micros),
        _ if let Some(micros) = moment(&value) => (0_i64, 0_i64, micros.rem_euclid(DAY_US)),
        _ => fail!(NO_FUNCTION, "only a date, a time or an interval has the field {name}"),
    };
    let field = match (name.trim_end_matches('s'), date) {
        ("epoch", Some(date)) => seconds(micros_of(date).into()),
        ("epoch", None) => {
            let quarter_days = months / 12 * 1_461 + (months % 12 * 30 + days) * 4;
            seconds(i128::from(quarter_days) * i128::from(DAY_US / 4) + i128::from(time))
        }
        ("second", _) => seconds((time % MINUTE_US).into()),
        ("minute", _) => Value::Int(time / MINUTE_US % 60),
        ("hour", _) => Value::Int(time / HOUR_US),
        ("day", _) => Value::Int(date.map_or(days, |date| date.day().into())),
        ("month", _) => Value::Int(date.map_or(months % 12, |date| date.month().into())),
        ("year", _) => Value::Int(date.map_or(months / 12, |date| date.year().into())),
        ("quarter", Some(date)) => Value::Int((i64::from(date.month()) + 2) / 3),
        ("week", Some(date)) if call.dialect.is_mysql() => Value::text(date.strftime("%U").to_string()),
        ("week", Some(date)) => Value::Int(date.iso_week_date().week().into()),
        ("dow", Some(date)) => Value::Int(date.weekday().to_sunday_zero_offset().into()),
        ("isodow", Some(date)) => Value::Int(date.weekday().to_monday_one_offset().into()),
        ("doy", Some(date)) => Value::Int(date.day_of_year().into()),
        _ => fail!(
            UNSUPPORTED,
            "the field {} of a {} is not supported",
            shortened(name),
            call.expr.arguments[1].ty
        ),
    };
    cast(&field, &call.expr.ty, Coercion::Explicit, call.dialect)
}

fn truncated_type(arguments: &[crate::expr::Expr], _: Dialect) -> Type {
    if matches!(arguments[1].ty, Type::Timestamp { has_zone: false, .. }) { Type::TIMESTAMP } else { ZONED }
}

fn other_zone_type(arguments: &[crate::expr::Expr], dialect: Dialect) -> Type {
    if truncated_type(arguments, dialect) == ZONED { Type::TIMESTAMP } else { ZONED }
}

fn truncate(call: &Call) -> Result<Value> {
    let (micros, unit) = (start(call, 1), unit(call.text(0))?);
    let (date, months) = (civil(micros), i64::from(unit.months));
    // 1970 began three days after a Monday.
    let after_monday = if unit.days == 7 { 3 * DAY_US } else { 0 };
    typed(
        call,
        match months {
            0 => micros - (micros + after_monday).rem_euclid(unit.length_us() as i64),
            _ => {
                datetime::day_of(date.year().into(), (i64::from(date.month()) - 1) / months * months + 1, 1)?
            }
        },
    )
}

/// Subtracts field by field. A borrowed month has the days of the earlier date's month.
fn age(call: &Call) -> Result<Value> {
    let (earlier, later) = (start(call, 0).min(start(call, 1)), start(call, 0).max(start(call, 1)));
    let time = later.rem_euclid(DAY_US) - earlier.rem_euclid(DAY_US);
    let days = i32::from(civil(later).day() - civil(earlier).day()) - i32::from(time < 0);
    let days = days + if days < 0 { civil(earlier).days_in_month().into() } else { 0 };
    let age = Interval {
        months: datetime::months_between(earlier, later) as i32,
        days,
        micros: time.rem_euclid(DAY_US),
    };
    Ok(Value::Interval(datetime::scaled(age, if start(call, 0) < start(call, 1) { -1.0 } else { 1.0 })?))
}

/// A server's format codes, longest first, each with the code of `strftime`.
type Formats = &'static [(&'static str, &'static str)];

#[rustfmt::skip]
const MYSQL_FORMATS: Formats = &[
    ("%Y", "%Y"), ("%y", "%y"), ("%m", "%m"), ("%c", "%-m"), ("%M", "%B"), ("%b", "%b"), ("%d", "%d"), ("%e", "%-d"),
    ("%j", "%j"), ("%W", "%A"), ("%a", "%a"), ("%w", "%w"), ("%U", "%U"), ("%v", "%V"), ("%x", "%G"), ("%H", "%H"),
    ("%k", "%-H"), ("%h", "%I"), ("%I", "%I"), ("%l", "%-I"), ("%i", "%M"), ("%s", "%S"), ("%S", "%S"), ("%f", "%6f"),
    ("%p", "%p"), ("%T", "%H:%M:%S"), ("%r", "%I:%M:%S %p"), ("%%", "%%"),
];

#[rustfmt::skip]
const POSTGRESQL_FORMATS: Formats = &[
    ("FMMonth", "%B"), ("FMDay", "%A"), ("FMDD", "%-d"), ("FMMM", "%-m"), ("Month", PADDED_MONTH), ("YYYY", "%Y"),
    ("yyyy", "%Y"), ("IYYY", "%G"), ("HH24", "%H"), ("hh24", "%H"), ("HH12", "%I"), ("MON", "%^b"), ("Mon", "%b"),
    ("Day", PADDED_DAY), ("DDD", "%j"), ("YY", "%y"), ("MM", "%m"), ("mm", "%m"), ("DD", "%d"), ("dd", "%d"), ("Dy", "%a"),
    ("DY", "%^a"), ("IW", "%V"), ("HH", "%I"), ("MI", "%M"), ("mi", "%M"), ("SS", "%S"), ("ss", "%S"), ("MS", "%3f"),
    ("US", "%6f"), ("AM", "%p"), ("PM", "%p"), ("Q", "%q"), ("%", "%%"),
];

/// PostgreSQL pads these names to nine characters.
const PADDED_MONTH: &str = "%9B";
const PADDED_DAY: &str = "%9A";

/// Splits a format into the codes of `strftime` and other text.
fn translated(mut format: &str, formats: Formats) -> Result<Vec<&str>> {
    let mut pieces = Vec::new();
    while let Some(first) = format.chars().next() {
        let (length, piece) = match formats.iter().find(|(code, _)| format.starts_with(code)) {
            Some((code, piece)) => (code.len(), *piece),
            None if first == '%' => {
                fail!(UNSUPPORTED, "the format code at {} is not supported", shortened(format))
            }
            None if let Some((quoted, _)) =
                format.strip_prefix('"').and_then(|rest| rest.split_once('"')) =>
            {
                (quoted.len() + 2, quoted)
            }
            None => (first.len_utf8(), &format[..first.len_utf8()]),
        };
        pieces.push(piece);
        format = &format[length..];
    }
    Ok(pieces)
}

fn formatted(call: &Call, formats: Formats) -> Result<Value> {
    let piece = |piece: &str| match piece {
        PADDED_MONTH | PADDED_DAY => format!("{:9}", day(call).strftime(&piece.replace('9', "")).to_string()),
        _ => jiff::fmt::strtime::format(piece, day(call)).unwrap_or_else(|_| piece.to_string()),
    };
    text(String::from_iter(translated(call.text(1), formats)?.into_iter().map(piece)))
}

fn parsed_type(arguments: &[crate::expr::Expr], _: Dialect) -> Type {
    let has_time =
        |format: &Value| ["%H", "%h", "%k", "%T", "%r"].iter().any(|code| format.to_string().contains(code));
    if arguments[1].as_constant().is_none_or(has_time) {
        Type::Timestamp { digits: 0, has_zone: false }
    } else {
        Type::Date
    }
}

fn parsed(call: &Call, formats: Formats) -> Result<Value> {
    match DateTime::strptime(translated(call.text(1), formats)?.concat(), call.text(0)) {
        Ok(time) => typed(call, micros_of(time)),
        Err(error) => call.undefined(crate::error::Code::INVALID_TIME.error(error.to_string())),
    }
}
