//! Generated ids. Across shards, the first shard keeps the sequences, as an unsharded keyspace does under Vitess.

use super::remote::Task;
use super::{Backend, Executor};
use crate::error::{Result, fail};
use crate::expr::Expr;
use crate::schema::Sequence;
use faultline_rows::program::Scope;
use faultline_rows::value::Value;
use std::collections::BTreeMap;

#[derive(Default)]
pub(super) struct State {
    /// The numbers that the statement has taken in advance: the next one, and how many are left.
    reserved: BTreeMap<u32, (i64, usize)>,
    /// What `LAST_INSERT_ID()` or `lastval()` will give.
    pub last_id: Option<i64>,
    hidden_keys: u32,
}

/// A change of a sequence.
#[derive(Clone, Copy, Debug)]
pub enum Draw {
    /// Takes `count` numbers, all greater than `above`.
    Take {
        count: usize,
        above: Option<i64>,
    },
    Set(i64),
}

impl Executor<'_> {
    fn sequence(&self, id: u32) -> Result<Sequence> {
        self.schema
            .sequences
            .iter()
            .find(|own| own.id == id)
            .cloned()
            .map_or_else(|| fail!(NO_TABLE, "the column's sequence has been dropped"), Ok)
    }

    /// Changes a sequence, and returns its last number.
    pub(super) fn draw(&mut self, id: u32, draw: Draw) -> Result<i64> {
        let Sequence { counter, start, step, .. } = self.sequence(id)?;
        if let Backend::Storage(storage) = &mut self.backend {
            return Ok(storage.advance(counter, &|last| match draw {
                Draw::Take { count, above } => {
                    let last = last.unwrap_or(start.saturating_sub(step)).max(above.unwrap_or(i64::MIN));
                    last.saturating_add(step.saturating_mul(count as i64))
                }
                Draw::Set(last) => last,
            })?);
        }
        Ok(self.ask(Scope::Detached, vec![(0, Task::Draw(id, draw))])?[0].generated_id.unwrap_or_default())
    }

    /// Takes numbers for the rows of one statement at once.
    pub(super) fn reserve(&mut self, id: u32, count: usize, above: Option<i64>) -> Result<()> {
        let (last, step) = (self.draw(id, Draw::Take { count, above })?, self.sequence(id)?.step);
        self.sequences
            .reserved
            .insert(id, (last.saturating_sub(step.saturating_mul(count as i64 - 1)), count));
        Ok(())
    }

    fn next_value(&mut self, id: u32) -> Result<i64> {
        if self.sequences.reserved.get(&id).is_none_or(|(_, left)| *left == 0) {
            self.reserve(id, 1, None)?;
        }
        let ((next, left), step) = (self.sequences.reserved[&id], self.sequence(id)?.step);
        self.sequences.reserved.insert(id, (next.saturating_add(step), left - 1));
        self.sequences.last_id = self.sequences.last_id.filter(|_| self.dialect.is_mysql()).or(Some(next));
        Ok(next)
    }

    pub(super) fn sequence_value(&mut self, id: u32, set_to: Option<&Expr>) -> Result<Value> {
        match set_to.map(|value| self.value(value)).transpose()? {
            None => self.next_value(id).map(Value::Int),
            Some(Value::Int(last)) => self.draw(id, Draw::Set(last)).map(Value::Int),
            Some(_) => Ok(Value::Null),
        }
    }

    /// Fills in an `AUTO_INCREMENT` column as InnoDB does. At the first row without a number, it takes one for every
    /// row of the statement. A given number moves the sequence past it.
    pub fn auto_increment(&mut self, id: u32, cells: Vec<&mut Value>) -> Result<()> {
        let (count, mut highest) = (cells.len(), None);
        for (place, cell) in cells.into_iter().enumerate() {
            match (&*cell, self.sequences.reserved.get_mut(&id)) {
                (Value::Null | Value::Int(0), reserved) => {
                    if reserved.as_ref().is_none_or(|(_, left)| *left == 0) {
                        let wanted = if reserved.is_none() { count } else { count - place };
                        self.reserve(id, wanted, highest.take())?;
                    }
                    *cell = Value::Int(self.next_value(id)?);
                }
                (Value::Int(given), reserved) => {
                    highest = highest.max(Some(*given));
                    if let Some((next, left)) = reserved.filter(|(next, _)| given >= next) {
                        *left = left.saturating_sub(
                            given.abs_diff(*next).saturating_add(1).try_into().unwrap_or(usize::MAX),
                        );
                        *next = given.saturating_add(1);
                    }
                }
                _ => {}
            }
        }
        self.pass(id, highest)
    }

    /// Moves a sequence past a number that a row was given.
    pub fn pass(&mut self, id: u32, number: Option<i64>) -> Result<()> {
        number.map_or(Ok(()), |_| self.draw(id, Draw::Take { count: 0, above: number }).map(drop))
    }

    /// Returns a key for a row of a table without a primary key. Keys rise with time, and need no coordination.
    pub fn hidden_key(&mut self) -> Value {
        self.sequences.hidden_keys += 1;
        let order = u128::from(self.session.now_us as u64) << 72
            | u128::from(self.session.step as u16) << 56
            | u128::from(self.sequences.hidden_keys) << 32;
        Value::Uuid((order | self.random() >> 96).to_be_bytes())
    }
}
