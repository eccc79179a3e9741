//! What a write does to one column, and the cells that it makes.

use crate::catalog::{Column, Table};
use crate::expression::{Scope, elements, field, label};
use crate::records::{Record, field_path};
use crate::syntax::Term;
use crate::types::Type;
use crate::{Result, refuse};
use faultline_cells::cell::{Cell, Datum};
use faultline_cells::row::Row;
use faultline_rows::value::Value;

pub(crate) struct Assignment {
    pub column: Column,
    pub operation: Operation,
    /// A serial number within the statement and a random number, which make the paths of new list elements unique.
    draw: (u64, u64),
}

pub(crate) enum Operation {
    /// Replaces the whole value. Null deletes it.
    Set(Value),
    Delete,
    /// Adds to a set or a map, or appends to a list.
    Add(Value),
    Prepend(Value),
    /// Removes elements from a set or a list, or keys from a map.
    Remove(Value),
    /// Sets the element with a key, an index or a field's position. Null deletes it.
    SetElement(Value, Value),
    Increment(i64),
}

/// The times that the cells of one write get.
#[derive(Clone, Copy)]
pub(crate) struct Stamp {
    pub timestamp: i64,
    pub now_us: i64,
    pub ends_us: Option<i64>,
    pub write: u64,
}

impl Stamp {
    pub fn tombstone(self) -> Cell {
        Cell { write: self.write, ..Cell::tombstone(self.timestamp, self.now_us) }
    }

    pub fn cell(self, value: Value, bytes: &[u8]) -> Cell {
        Cell {
            timestamp: self.timestamp,
            datum: Some(Datum { value, bytes: bytes.into() }),
            ends_us: self.ends_us,
            write: self.write,
        }
    }

    fn cell_or_tombstone(self, kind: &Type, value: &Value) -> Cell {
        if value.is_null() { self.tombstone() } else { self.cell(value.clone(), &kind.serialize(value)) }
    }
}

impl Assignment {
    /// Checks `target = value`, or the deletion of `target` if there is no value.
    pub fn new(target: &Term, value: Option<&Term>, table: &Table, scope: &Scope) -> Result<Assignment> {
        let whole = if let Term::Element(whole, _) | Term::Field(whole, _) = target { whole } else { target };
        let Term::Column(name) = whole else { refuse!("Syntax error: {} cannot be written", label(target)) };
        let column = table.columns[table.find(name)?].clone();
        if column.is_key() {
            refuse!("The PRIMARY KEY column {name} cannot be changed. Delete the row, and insert a new one");
        }
        let new = |kind: &Type| value.map_or(Ok(Value::Null), |term| scope.constant(term, kind));
        let element = |key: &Term, key_type: &Type, kind: &Type| match scope.constant(key, key_type)? {
            Value::Null => refuse!("An element's key or index cannot be null"),
            key => Ok(Operation::SetElement(key, new(kind)?)),
        };
        let operation = match (target, &column.kind, value) {
            (Term::Column(_), _, None) => Operation::Delete,
            (Term::Column(_), _, Some(term)) => operation_of(target, term, &column, scope)?,
            (Term::Element(_, key), Type::Map(keys, values), _) => element(key, keys, values)?,
            (Term::Element(_, index), Type::List(kind), _) => element(index, &Type::Int, kind)?,
            (Term::Element(_, key), Type::Set(kind), None) => element(key, kind, kind)?,
            (Term::Field(_, name), kind @ Type::User(..), _) => {
                let (place, kind) = field(kind, name)?;
                Operation::SetElement(Value::Int(place as i64), new(kind)?)
            }
            (_, kind, _) => {
                refuse!("{} cannot be written by itself, because {name} is {kind}", label(target))
            }
        };
        Ok(Assignment { column, operation, draw: scope.draw() })
    }

    /// Returns whether the cells depend on the list as it is, which then has to be read first.
    pub fn reads(&self) -> bool {
        matches!(self.column.kind, Type::List(_))
            && matches!(self.operation, Operation::Remove(_) | Operation::SetElement(..))
    }

    /// Adds the assignment's cells to `row`. `current` is the row as it was read.
    pub fn write(&self, row: &mut Row, current: Option<Record>, stamp: Stamp) -> Result<()> {
        let (id, kind) = (self.column.id, &self.column.kind);
        let mut stored = current.into_iter().flat_map(|record| record.cells(&self.column));
        match (&self.operation, kind) {
            (Operation::Delete, _) => row.put(id, &[], stamp.tombstone()),
            (Operation::Set(value), _) if kind.is_multi_cell() => {
                // The tombstone is one tick older, so that it spares the new elements.
                row.put(id, &[], Cell::tombstone(stamp.timestamp - 1, stamp.now_us));
                self.add(row, value, 1, stamp);
            }
            (Operation::Set(value), _) => row.put(id, &[], stamp.cell_or_tombstone(kind, value)),
            (Operation::Add(value), _) => self.add(row, value, 1, stamp),
            (Operation::Prepend(value), _) => self.add(row, value, -1, stamp),
            (Operation::Remove(values), Type::List(kind)) => {
                let mut removed: Vec<Vec<u8>> =
                    elements(values).iter().map(|value| kind.sort_key(value)).collect();
                removed.sort_unstable();
                for (path, ..) in
                    stored.filter(|(_, _, value)| removed.binary_search(&kind.sort_key(value)).is_ok())
                {
                    row.put(id, path, stamp.tombstone());
                }
            }
            (Operation::Remove(keys), Type::Set(kind) | Type::Map(kind, _)) => {
                elements(keys).iter().for_each(|key| row.put(id, &kind.sort_key(key), stamp.tombstone()));
            }
            (Operation::SetElement(Value::Int(index), value), Type::List(kind)) => {
                let Some((path, ..)) = usize::try_from(*index).ok().and_then(|index| stored.nth(index))
                else {
                    refuse!("The list {} has no element at the index {index}", self.column.name);
                };
                row.put(id, path, stamp.cell_or_tombstone(kind, value));
            }
            (Operation::SetElement(Value::Int(place), value), Type::User(_, fields)) => {
                let place = *place as usize;
                row.put(id, &field_path(place), stamp.cell_or_tombstone(&fields[place].1, value));
            }
            (Operation::SetElement(key, Value::Null), Type::Set(keys) | Type::Map(keys, _)) => {
                row.put(id, &keys.sort_key(key), stamp.tombstone());
            }
            (Operation::SetElement(key, value), _) => {
                self.add(row, &Value::Map([(key.clone(), value.clone())].into()), 1, stamp);
            }
            // A replica writes the cell of an increment.
            (Operation::Increment(_) | Operation::Remove(_), _) => {}
        }
        Ok(())
    }

    /// Writes a cell for each element. A list's paths are times, which `direction` negates to prepend.
    fn add(&self, row: &mut Row, value: &Value, direction: i64, stamp: Stamp) {
        let id = self.column.id;
        if let (Type::Map(keys, values), Value::Map(pairs)) = (&self.column.kind, value) {
            for (key, value) in pairs.iter() {
                let entry = Value::Array([key.clone(), value.clone()].into());
                row.put(id, &keys.sort_key(key), stamp.cell(entry, &values.serialize(value)));
            }
        }
        for (place, element) in elements(value).iter().enumerate() {
            match &self.column.kind {
                Type::Set(kind) => row.put(id, &kind.sort_key(element), stamp.cell(element.clone(), &[])),
                Type::List(kind) => {
                    let (serial, random) = (self.draw.0 as i64, self.draw.1 as i64);
                    let words = [direction * stamp.now_us, direction * serial, random, place as i64];
                    let path = words.map(|word| (word ^ i64::MIN).to_be_bytes());
                    row.put(id, path.as_flattened(), stamp.cell_or_tombstone(kind, element));
                }
                Type::User(_, fields) => {
                    row.put(id, &field_path(place), stamp.cell_or_tombstone(&fields[place].1, element))
                }
                _ => {}
            }
        }
    }
}

/// Classifies `column = term`, in which the term can be the column plus or minus a value.
fn operation_of(target: &Term, term: &Term, column: &Column, scope: &Scope) -> Result<Operation> {
    let (name, kind) = (&column.name, &column.kind);
    let (operator, operand) = match term {
        Term::Arithmetic(left, operator @ ('+' | '-'), right) if **left == *target => (*operator, right),
        Term::Arithmetic(left, '+', right) if **right == *target && matches!(kind, Type::List(_)) => {
            return Ok(Operation::Prepend(scope.constant(left, kind)?));
        }
        _ if *kind == Type::Counter => refuse!("A counter cannot be set. Write {name} = {name} + 1"),
        _ => return Ok(Operation::Set(scope.constant(term, kind)?)),
    };
    Ok(match (kind, operator) {
        (Type::Counter, _) => match scope.constant(operand, &Type::BigInt)? {
            Value::Int(amount) => {
                Operation::Increment(if operator == '+' { amount } else { amount.wrapping_neg() })
            }
            _ => refuse!("Null cannot be added to the counter {name}"),
        },
        (Type::List(_) | Type::Set(_) | Type::Map(..), '+') => Operation::Add(scope.constant(operand, kind)?),
        (Type::List(_) | Type::Set(_), _) => Operation::Remove(scope.constant(operand, kind)?),
        (Type::Map(keys, _), _) => Operation::Remove(scope.constant(operand, &Type::Set(keys.clone()))?),
        _ => refuse!(
            "{name} = {name} {operator} … needs a counter or a collection that is not frozen, but {name} is {kind}. \
             Read the value, and write it with IF"
        ),
    })
}
