//! Schedules of transactions, their table, and their dependencies.

use crate::diagram::{Anchor, Tone};
use crate::notation::{KEYS, TRANSACTIONS, list};
use crate::{Diagram, Dice};
use faultline_check::dependencies::{Access, Findings, Transaction, TransactionOutcome, check_versioned};
use serde_json::{Value, json};

#[derive(Clone, Copy, PartialEq)]
pub enum Action {
    Read,
    Write,
    /// An increment: `UPDATE … SET key = key + value`.
    Add,
    Commit,
    Rollback,
}

/// One step of a transaction schedule. A commit or rollback has no key, and only a write or an addition has a
/// value.
#[derive(Clone, Copy, PartialEq)]
pub struct Step {
    pub transaction: usize,
    pub action: Action,
    pub key: usize,
    pub value: i32,
}

impl Step {
    pub fn new(transaction: usize, action: Action, key: usize) -> Step {
        Step { transaction, action, key, value: 0 }
    }

    pub fn writes(&self) -> bool {
        matches!(self.action, Action::Write | Action::Add)
    }

    pub fn ends(&self) -> bool {
        matches!(self.action, Action::Commit | Action::Rollback)
    }

    /// Formats a read or a write in textbook notation, such as `R1(x)`.
    pub fn short(&self) -> String {
        format!("{}{}({})", if self.writes() { "W" } else { "R" }, self.transaction + 1, KEYS[self.key])
    }

    /// Returns the step's label for a table. A read without a result shows a question mark.
    fn label(&self, result: Option<i32>) -> String {
        let (key, value) = (KEYS[self.key], self.value);
        match (self.action, result) {
            (Action::Read, Some(result)) => format!("R({key})={result}"),
            (Action::Read, None) => format!("R({key})=?"),
            (Action::Write, _) => format!("W({key})={value}"),
            (Action::Add, _) => format!("{key}={key}+{value}"),
            (Action::Commit, _) => "COMMIT".into(),
            (Action::Rollback, _) => "ROLLBACK".into(),
        }
    }
}

/// Interleaves the steps of several transactions at random, keeping the order within each.
pub fn interleave(dice: &mut Dice, programs: &[Vec<Step>]) -> Vec<Step> {
    let mut turns: Vec<usize> =
        programs.iter().enumerate().flat_map(|(index, program)| vec![index; program.len()]).collect();
    dice.shuffle(&mut turns);
    let mut programs: Vec<_> = programs.iter().map(|program| program.iter()).collect();
    turns.into_iter().filter_map(|turn| programs[turn].next().copied()).collect()
}

/// Picks random initial values for the keys, and gives every write a value that occurs nowhere else.
pub fn assign_values(dice: &mut Dice, steps: &mut [Step], keys: usize) -> Vec<i32> {
    let values: Vec<i32> = dice.distinct(9, 9).iter().map(|index| 10 * (*index as i32 + 1)).collect();
    for (step, value) in steps.iter_mut().filter(|step| step.action == Action::Write).zip(&values[keys..]) {
        step.value = *value;
    }
    values[..keys].into()
}

/// Gives each write its step number as its value, for schedules that show no values.
pub fn number_writes(steps: &mut [Step]) {
    steps.iter_mut().zip(1..).for_each(|(step, number)| step.value = number);
}

pub fn initial_values(initial: &[i32]) -> String {
    list(initial.iter().zip(KEYS).map(|(value, key)| format!("{key} = {value}")))
}

/// Returns the index of the step at which a transaction commits or rolls back.
pub fn end_of(steps: &[Step], transaction: usize) -> Option<usize> {
    steps.iter().position(|step| step.transaction == transaction && step.ends())
}

/// Returns whether a transaction ended with `action` (commit or rollback) before the step index `before`.
pub fn has_ended(steps: &[Step], transaction: usize, action: Action, before: usize) -> bool {
    steps[..before].iter().any(|step| step.transaction == transaction && step.action == action)
}

/// Returns the index of the latest earlier write to a step's key that has not been rolled back.
pub fn latest_write(steps: &[Step], index: usize) -> Option<usize> {
    steps[..index].iter().rposition(|write| {
        write.writes()
            && write.key == steps[index].key
            && !has_ended(steps, write.transaction, Action::Rollback, index)
    })
}

/// Whether a step touches a key that another open transaction has written.
pub fn meets_open_write(steps: &[Step], index: usize) -> bool {
    let is_open = |writer: usize| {
        writer != steps[index].transaction && !has_ended(steps, writer, Action::Commit, index)
    };
    !steps[index].ends() && latest_write(steps, index).is_some_and(|write| is_open(steps[write].transaction))
}

/// Whether some write has to wait for a row lock.
pub fn has_blocked_write(steps: &[Step]) -> bool {
    (0..steps.len()).any(|index| steps[index].writes() && meets_open_write(steps, index))
}

/// Returns the isolation anomalies of a schedule in which every read returns the latest write.
pub fn check(steps: &[Step]) -> Findings {
    let access = |(index, step): (usize, &Step)| {
        let (key, own) = (step.key as u32, index as u64 + 1);
        let seen = latest_write(steps, index).map_or(0, |write| write as u64 + 1);
        if step.writes() {
            Access::Write { key, write: own, version: own, overwrote: None }
        } else {
            Access::Read { key, write: seen, version: seen }
        }
    };
    let transaction = |id: usize| Transaction {
        id: id as u64,
        fate: if has_ended(steps, id, Action::Rollback, steps.len()) {
            TransactionOutcome::Aborted
        } else {
            TransactionOutcome::Committed
        },
        accesses: steps
            .iter()
            .enumerate()
            .filter(|(_, step)| step.transaction == id && !step.ends())
            .map(access)
            .collect(),
    };
    check_versioned(&(0..transactions(steps)).map(transaction).collect::<Vec<_>>())
}

pub fn transactions(steps: &[Step]) -> usize {
    steps.iter().map(|step| step.transaction + 1).max().unwrap_or(0)
}

/// Returns the first pair of conflicting steps in which transaction `from` precedes transaction `to`.
pub fn conflict(steps: &[Step], from: usize, to: usize) -> Option<(usize, usize)> {
    let of = |transaction: usize| {
        steps.iter().enumerate().filter(move |(_, step)| step.transaction == transaction && !step.ends())
    };
    of(from).find_map(|(first, one)| {
        let conflicts = |(second, other): &(usize, &Step)| {
            first < *second && one.key == other.key && (one.writes() || other.writes())
        };
        Some((first, of(to).find(conflicts)?.0))
    })
}

/// Returns an equivalent serial order of a conflict-serializable schedule.
pub fn serial_order(steps: &[Step], mut left: Vec<usize>) -> Vec<&'static str> {
    let mut order = Vec::new();
    while let Some(first) =
        left.iter().position(|to| left.iter().all(|from| from == to || conflict(steps, *from, *to).is_none()))
    {
        order.push(TRANSACTIONS[left.remove(first)]);
    }
    order
}

/// Draws a table with a column for each transaction and a row for each step. `results` has what reads return,
/// by step.
pub fn table(steps: &[Step], results: &[Option<i32>], tone: impl Fn(usize) -> Tone) -> Diagram {
    let row =
        |(index, step): (usize, &Step)| (step.transaction, step.label(results.get(index).copied().flatten()));
    labelled_table(&steps.iter().enumerate().map(row).collect::<Vec<_>>(), 84.0, tone)
}

/// Draws a schedule table from steps that are given as (transaction, label).
pub fn labelled_table(steps: &[(usize, String)], cell_width: f32, tone: impl Fn(usize) -> Tone) -> Diagram {
    let count = steps.iter().map(|step| step.0 + 1).max().unwrap_or(0);
    let pitch = (296.0 / steps.len() as f32).min(28.0);
    let mut diagram = Diagram::new(340.0, 23.0 + pitch * steps.len() as f32);
    let x = |transaction: usize| 24.0 + 314.0 * (transaction as f32 + 0.5) / count as f32;
    for (transaction, name) in TRANSACTIONS[..count].iter().enumerate() {
        diagram.heading((x(transaction), 10.0), name, Anchor::Middle);
        diagram.line((x(transaction), 20.0), (x(transaction), diagram.height - 2.0), Tone::Faint);
    }
    for (index, (transaction, label)) in steps.iter().enumerate() {
        let y = 22.0 + pitch * (index as f32 + 0.5);
        diagram.aligned((18.0, y), index + 1, Anchor::End, Tone::Plain);
        diagram.cell((x(*transaction), y), (cell_width, pitch - 3.0), label, tone(index));
        diagram.text.push(format!("{}. {}: {label}", index + 1, TRANSACTIONS[*transaction]));
    }
    diagram
}

pub fn to_json(steps: &[Step]) -> Value {
    let step = |step: &Step| {
        let action = ["read", "write", "add", "commit", "rollback"][step.action as usize];
        let mut data = json!({"transaction": TRANSACTIONS[step.transaction], "action": action});
        if !step.ends() {
            data["key"] = json!(KEYS[step.key]);
        }
        if step.writes() {
            data["value"] = json!(step.value);
        }
        data
    };
    steps.iter().map(step).collect()
}
