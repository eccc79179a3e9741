//! The native functions and aggregates. Both spellings of a name are known: `toDate` and `to_date`.

use crate::arithmetic::{UUID_EPOCH_MS, apply, cast, convert_number};
use crate::catalog::Role;
use crate::expression::{Input, Typed};
use crate::partitioner::partition_key;
use crate::syntax::Term;
use crate::types::Type;
use crate::{Result, refuse};
use bigdecimal::{BigDecimal, RoundingMode};
use faultline_rows::value::Value;

pub(crate) fn is_aggregate(term: &Term) -> bool {
    matches!(term, Term::Call(name, _) if matches!(name.as_str(), "count" | "min" | "max" | "sum" | "avg"))
}

impl Input<'_> {
    pub fn call(self, name: &str, arguments: &[Term], hint: Option<&Type>) -> Result<Typed> {
        let (function, now_us) = (name.replace('_', ""), self.scope.now_us);
        let now = (Value::Int(now_us / 1_000), Type::Timestamp);
        Ok(match (function.as_str(), arguments) {
            ("count" | "min" | "max" | "sum" | "avg", [argument])
                if self.table.is_some() && function == name =>
            {
                self.aggregate(name, argument)?
            }
            ("writetime" | "maxwritetime" | "ttl", [Term::Column(column)]) => {
                self.cell_property(&function, column)?
            }
            ("token", _) => (self.token(arguments)?, Type::BigInt),
            ("negate", [argument]) => {
                apply((Value::Int(-1), Type::TinyInt), '*', self.evaluate(argument, hint)?)?
            }
            ("uuid", []) => {
                let random = u128::from(self.scope.draw().1) << 64 | u128::from(self.scope.draw().1);
                let version_4 = random & !(0xf << 76 | 0x3 << 62) | 0x4 << 76 | 0x2 << 62;
                (Value::Uuid(version_4.to_be_bytes()), Type::Uuid)
            }
            ("now" | "currenttimeuuid", []) => {
                let (earlier, random) = self.scope.draw();
                time_uuid(now_us * 10 + earlier as i64, random >> 2 | 1 << 63)
            }
            ("mintimeuuid" | "maxtimeuuid", [time]) => match self.value_of_type(time, &Type::Timestamp)? {
                Value::Int(ms) if function == "mintimeuuid" => {
                    time_uuid(ms.wrapping_mul(10_000), 0x8080_8080_8080_8080)
                }
                Value::Int(ms) => {
                    time_uuid(ms.wrapping_mul(10_000).wrapping_add(9_999), 0x7f7f_7f7f_7f7f_7f7f)
                }
                _ => (Value::Null, Type::TimeUuid),
            },
            ("currenttimestamp", []) => now,
            ("currentdate", []) => (cast(now, &Type::Date)?, Type::Date),
            ("currenttime", []) => (Value::Int(now_us / 1_000 % 86_400_000 * 1_000_000), Type::Time),
            ("todate", [time]) => (cast(self.time(time)?, &Type::Date)?, Type::Date),
            ("totimestamp" | "dateof", [time]) => {
                (cast(self.time(time)?, &Type::Timestamp)?, Type::Timestamp)
            }
            ("tounixtimestamp" | "unixtimestampof", [time]) => {
                (cast(self.time(time)?, &Type::Timestamp)?, Type::BigInt)
            }
            (_, [argument]) if let Some(kind) = function.strip_suffix("asblob").and_then(Type::native) => {
                let value = self.value_of_type(argument, &kind)?;
                (
                    if value.is_null() { value } else { Value::Bytes(kind.serialize(&value).into()) },
                    Type::Blob,
                )
            }
            (_, [argument]) if let Some(kind) = function.strip_prefix("blobas").and_then(Type::native) => {
                (from_blob(&self.value_of_type(argument, &Type::Blob)?, &kind)?, kind)
            }
            _ => refuse!(
                "The function {name} is not supported here, or not with these {} arguments",
                arguments.len()
            ),
        })
    }

    /// Evaluates a point in time. A constant that is no UUID is a timestamp.
    fn time(self, term: &Term) -> Result<Typed> {
        self.evaluate(term, matches!(term, Term::Text(_) | Term::Number(_)).then_some(&Type::Timestamp))
    }

    fn token(self, arguments: &[Term]) -> Result<Value> {
        let Some(table) = self.table else { refuse!("The function token is not allowed here") };
        let columns = &table.columns[table.positions(Role::Partition)];
        if arguments.len() != columns.len() {
            refuse!("The function token needs {} arguments: the whole partition key", columns.len());
        }
        let values =
            arguments.iter().zip(columns).map(|(term, column)| self.value_of_type(term, &column.kind));
        let values = values.collect::<Result<Vec<_>>>()?;
        Ok(if values.contains(&Value::Null) {
            Value::Null
        } else {
            Value::Int(partition_key(table, &values)?.token)
        })
    }

    /// Returns the timestamp or the remaining TTL of a column's cell, or a list of them for a collection.
    fn cell_property(self, function: &str, name: &str) -> Result<Typed> {
        let (table, position) = self.column(name)?;
        let column = &table.columns[position];
        if column.is_key() {
            refuse!("The PRIMARY KEY column {name} has no {function}. Ask for that of another column");
        }
        let cells =
            self.records.first().into_iter().flat_map(|record| record.cells(column)).map(|(_, cell, _)| cell);
        let seconds_left = |end_us: i64| (end_us - self.scope.now_us + 999_999) / 1_000_000;
        let numbers =
            cells.map(
                |cell| if function == "ttl" { cell.ends_us.map(seconds_left) } else { Some(cell.timestamp) },
            );
        let kind = if function == "ttl" { Type::Int } else { Type::BigInt };
        if !column.kind.is_multi_cell() || function == "maxwritetime" {
            return Ok((numbers.max().flatten().map_or(Value::Null, Value::Int), kind));
        }
        let list: Vec<Value> = numbers.map(|number| number.map_or(Value::Null, Value::Int)).collect();
        Ok((if list.is_empty() { Value::Null } else { Value::Array(list.into()) }, Type::List(kind.into())))
    }

    fn aggregate(self, function: &str, argument: &Term) -> Result<Typed> {
        if crate::expression::contains(argument, &is_aggregate) {
            refuse!("An aggregate cannot contain another one");
        }
        if *argument == Term::Star {
            return Ok((Value::Int(self.records.len() as i64), Type::BigInt));
        }
        let (_, kind) = Input { records: &[], ..self }.evaluate(argument, None)?;
        let mut values = Vec::new();
        for records in self.records.chunks(1) {
            values.extend(
                Some(Input { records, ..self }.evaluate(argument, None)?.0).filter(|value| !value.is_null()),
            );
        }
        let value = match function {
            "count" => return Ok((Value::Int(values.len() as i64), Type::BigInt)),
            "min" => values.into_iter().min_by_key(|value| kind.sort_key(value)).unwrap_or_default(),
            "max" => values.into_iter().max_by_key(|value| kind.sort_key(value)).unwrap_or_default(),
            _ if !kind.is_number() => refuse!("The function {function} needs numbers, not {kind}"),
            "sum" => convert_number(&mean(&values, 1, &kind), &kind)?,
            _ => convert_number(&mean(&values, values.len().max(1), &kind), &kind)?,
        };
        Ok((value, kind))
    }
}

/// Returns the sum of numbers divided by `count`. A decimal keeps the scale of its values.
fn mean(values: &[Value], count: usize, kind: &Type) -> Value {
    if matches!(kind, Type::Float | Type::Double) {
        // Kahan's summation, as Cassandra uses.
        let (mut sum, mut error) = (0.0, 0.0);
        for value in values.iter().filter_map(Value::as_double) {
            let next: f64 = sum + (value - error);
            (sum, error) = (next, if next.is_finite() { (next - sum) - (value - error) } else { 0.0 });
        }
        return Value::Double(sum / count as f64);
    }
    let sum: BigDecimal = values.iter().filter_map(Value::as_decimal).sum();
    let rounding = if *kind == Type::Decimal { RoundingMode::HalfEven } else { RoundingMode::Down };
    Value::decimal(
        (&sum / BigDecimal::from(count as u64)).with_scale_round(sum.fractional_digit_count(), rounding),
    )
}

/// Builds a UUID of version 1 from a time since 1970, in units of 100 ns.
fn time_uuid(ticks: i64, rest: u64) -> Typed {
    let ticks = ticks.wrapping_add(UUID_EPOCH_MS * 10_000) as u64;
    let first = ticks << 32 | (ticks >> 32 & 0xffff) << 16 | 0x1000 | ticks >> 48 & 0xfff;
    (Value::Uuid((u128::from(first) << 64 | u128::from(rest)).to_be_bytes()), Type::TimeUuid)
}

fn from_blob(blob: &Value, kind: &Type) -> Result<Value> {
    let Value::Bytes(bytes) = blob else { return Ok(Value::Null) };
    match (kind, str::from_utf8(bytes)) {
        (Type::Text, Ok(text)) => Ok(Value::text(text)),
        (Type::Ascii, Ok(text)) if text.is_ascii() => Ok(Value::text(text)),
        _ if kind.integer_bytes() == Some(bytes.len()) => convert_number(
            &Value::Int(bytes.iter().fold(0, |number, byte| number << 8 | i64::from(*byte))),
            kind,
        ),
        _ => refuse!(
            "The blob is not a value of the type {kind}. Only texts and integers can be read from blobs"
        ),
    }
}
