//! Cases of the anomaly exercise with a predicate read and an insert.
//!
//! One transaction counts the rows above a limit twice, and reads one row twice. The other inserts a row and updates one. The
//! same programs show a phantom (P3 in Berenson et al., 1995), a non-repeatable read, or no anomaly. Reads return committed
//! values, and an update never moves a row across the limit, so that textbooks agree on the name.
//!
//! The dependency checker has no predicates. So these cases are evaluated here, and have no run.

use super::schedule;
use crate::diagram::Tone;
use crate::notation::{KEYS, TRANSACTIONS, list};
use crate::{Dice, Exercise, Field};
use faultline_texts::text;
use serde_json::{Value, json};

/// The number of rows before the insert. It is also the key of the inserted row.
const ROWS: usize = 3;

/// The query, if any, whose result changes between the reader's two executions of it.
#[derive(Clone, Copy, PartialEq)]
pub enum Change {
    Count,
    Row,
    Nothing,
}

#[derive(Clone, Copy, PartialEq)]
enum Step {
    Count,
    Read,
    ReaderCommit,
    Insert,
    Update,
    WriterCommit,
}

struct Case {
    steps: Vec<Step>,
    reader: usize,
    initial: Vec<i32>,
    limit: i32,
    inserted: i32,
    read_key: usize,
    updated_key: usize,
    updated: i32,
}

impl Case {
    fn positions(&self, step: Step) -> Vec<usize> {
        (0..self.steps.len()).filter(|index| self.steps[*index] == step).collect()
    }

    /// Returns whether the writing transaction changes the result of one of the reading transaction's
    /// queries.
    fn affects(&self, step: Step) -> bool {
        match step {
            Step::Count => self.inserted > self.limit,
            Step::Read => self.read_key == self.updated_key,
            _ => false,
        }
    }

    /// Whether the step at an index returns something that the writer has committed.
    fn sees_writer(&self, index: usize) -> bool {
        self.affects(self.steps[index]) && self.steps[..index].contains(&Step::WriterCommit)
    }

    /// Returns which of the reading transaction's queries gives a different result when repeated. Returns
    /// `None` if a step meets an uncommitted change, or if the count and the row together show read skew.
    fn change(&self) -> Option<Change> {
        let affected: Vec<usize> =
            (0..self.steps.len()).filter(|index| self.affects(self.steps[*index])).collect();
        let meets_open_change = |index: &usize| {
            let change = if self.steps[*index] == Step::Count { Step::Insert } else { Step::Update };
            self.steps[..*index].contains(&change) && !self.sees_writer(*index)
        };
        let seen = affected.iter().filter(|index| self.sees_writer(**index)).count();
        match (affected.len(), seen) {
            _ if affected.iter().any(meets_open_change) => None,
            (2, 1) if self.affects(Step::Count) => Some(Change::Count),
            (2, 1) => Some(Change::Row),
            _ => (seen == 0 || seen == affected.len()).then_some(Change::Nothing),
        }
    }

    fn result(&self, index: usize) -> i32 {
        let sees_writer = self.sees_writer(index);
        match self.steps[index] {
            Step::Count => {
                self.initial.iter().filter(|value| **value > self.limit).count() as i32
                    + i32::from(sees_writer)
            }
            _ if sees_writer => self.updated,
            _ => self.initial[self.read_key],
        }
    }

    /// Returns a schedule step's transaction, label and data.
    fn describe(&self, index: usize) -> (usize, String, Value) {
        let (reader, writer, limit, result) = (self.reader, 1 - self.reader, self.limit, self.result(index));
        let access = |action: &str, key: usize, value: i32| json!({"action": action, "key": KEYS[key], "value": value});
        let (transaction, label, mut data) = match self.steps[index] {
            Step::Count => (
                reader,
                format!("COUNT(>{limit})={result}"),
                json!({"action": "count", "above": limit, "value": result}),
            ),
            Step::Read => (
                reader,
                format!("R({})={result}", KEYS[self.read_key]),
                access("read", self.read_key, result),
            ),
            Step::Insert => (
                writer,
                format!("INSERT {}={}", KEYS[ROWS], self.inserted),
                access("insert", ROWS, self.inserted),
            ),
            Step::Update => (
                writer,
                format!("W({})={}", KEYS[self.updated_key], self.updated),
                access("write", self.updated_key, self.updated),
            ),
            Step::ReaderCommit => (reader, "COMMIT".into(), json!({"action": "commit"})),
            Step::WriterCommit => (writer, "COMMIT".into(), json!({"action": "commit"})),
        };
        data["transaction"] = json!(TRANSACTIONS[transaction]);
        (transaction, label, data)
    }
}

/// Generates an exercise whose schedule shows `change`. `field` holds the matching answer.
pub fn generate(change: Change, field: Field, dice: &mut Dice) -> Exercise {
    let case = dice.search(|dice| draw_case(dice).filter(|case| case.change() == Some(change)));
    let (rows, data): (Vec<_>, Vec<_>) = (0..case.steps.len())
        .map(|index| case.describe(index))
        .map(|(transaction, label, data)| ((transaction, label), data))
        .unzip();
    let marked: &[Step] = match change {
        Change::Count => &[Step::Count, Step::Insert],
        Change::Row => &[Step::Read, Step::Update],
        Change::Nothing => &[],
    };
    let tone = |index: usize| match change {
        Change::Nothing => Tone::Good,
        _ if marked.contains(&case.steps[index]) => Tone::Bad,
        _ => Tone::Faint,
    };
    Exercise {
        question: text!(
            "exercise.anomaly.question-count",
            initial = schedule::initial_values(&case.initial),
            limit = case.limit
        ),
        diagram: Some(schedule::labelled_table(&rows, 130.0, |index| Tone::Series(rows[index].0 as u8))),
        fields: vec![field],
        explanation: explain(&case, change),
        solved: Some(schedule::labelled_table(&rows, 130.0, tone)),
        case: json!({"initial": case.initial, "steps": data}),
        run: None,
    }
}

fn draw_case(dice: &mut Dice) -> Option<Case> {
    let values: Vec<i32> = dice.distinct(ROWS + 2, 9).iter().map(|index| 10 * (*index as i32 + 1)).collect();
    let (mut steps, mut changes) =
        (vec![Step::Count, Step::Count, Step::Read, Step::Read], [Step::Insert, Step::Update]);
    dice.shuffle(&mut steps);
    dice.shuffle(&mut changes);
    steps.push(Step::ReaderCommit);
    // The writer begins before the reader commits, and commits after the reader has begun.
    let mut place = 0;
    for step in changes.into_iter().chain([Step::WriterCommit]) {
        place = dice.between(place, steps.len() - 1);
        steps.insert(place, step);
        place += 1;
    }
    let case = Case {
        steps,
        reader: dice.below(2),
        initial: values[..ROWS].into(),
        limit: dice.pick(&[35, 45, 55, 65]),
        inserted: values[ROWS],
        read_key: dice.below(ROWS),
        updated_key: dice.below(ROWS),
        updated: values[ROWS + 1],
    };
    let crosses_limit = (case.updated > case.limit) != (case.initial[case.updated_key] > case.limit);
    (case.steps[2] != Step::WriterCommit && !crosses_limit).then_some(case)
}

fn explain(case: &Case, change: Change) -> Vec<String> {
    let (one, other, limit) = (TRANSACTIONS[case.reader], TRANSACTIONS[1 - case.reader], case.limit);
    let number = |step: Step, nth: usize| case.positions(step)[nth] + 1;
    let mut paragraphs = match change {
        Change::Count => vec![
            text!(
                "exercise.anomaly.is-phantom",
                one,
                other,
                limit,
                first = number(Step::Count, 0),
                again = number(Step::Count, 1),
                insert = number(Step::Insert, 0)
            ),
            text!("exercise.anomaly.not-changed-row", one),
        ],
        Change::Row => vec![text!(
            "exercise.anomaly.is-non-repeatable",
            one,
            other,
            key = KEYS[case.read_key],
            read = number(Step::Read, 0),
            again = number(Step::Read, 1),
            write = number(Step::Update, 0)
        )],
        Change::Nothing => {
            let is_writer_first = (0..case.steps.len()).any(|index| case.sees_writer(index));
            vec![text!(
                "exercise.anomaly.is-none",
                order = list(if is_writer_first { [other, one] } else { [one, other] })
            )]
        }
    };
    if !case.affects(Step::Count) {
        paragraphs.push(text!("exercise.anomaly.not-matching", value = case.inserted, limit));
    } else if change == Change::Nothing {
        paragraphs.push(text!("exercise.anomaly.same-count").into());
    }
    paragraphs
}
