//! Requests that are small programs: they name several rows, compute with what they have read, and stand in a transaction or a saga.
//!
//! A program is the same for all requests of its kind. Each request gets its own rows, and one operation for each instruction.

use crate::data::Kinds;
use crate::operation::{KeyId, Number, Operand, OperationId, OperationKind, Precondition, Request};
use faultline_engine::Stream;
use faultline_engine::random::mix;
use std::cmp::Ordering;

/// Which row of a kind of data an instruction means.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Row {
    pub data: usize,
    pub choice: Choice,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Choice {
    /// A row that is drawn for the request. Different numbers give different rows; zero is the request's own row.
    Drawn(u8),
    /// The rows of a kind come in pairs. This is the other one of the request's own row.
    Partner,
    /// One that no recent request has had, such as a payment or an idempotency key.
    New,
    /// The lock of a drawn row of another kind. Where there are fewer locks than rows, rows share them.
    LockOf { data: usize, drawn: u8 },
}

/// A number plus or minus the values of rows. A row without a value counts as zero.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Sum {
    pub constant: i64,
    /// The sign, and an earlier instruction about the row.
    pub terms: Vec<(i8, usize)>,
}

impl Sum {
    pub fn value(&self, of_row: impl Fn(usize) -> Option<Number>) -> i64 {
        let terms =
            self.terms.iter().map(|(sign, row)| i64::from(*sign) * i64::from(of_row(*row).unwrap_or(0)));
        self.constant + terms.sum::<i64>()
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Verb {
    Begin,
    Commit,
    Read,
    ReadForUpdate,
    Write,
    WriteIfUnchanged,
    /// The request is rejected if the row exists. Into a [new](Choice::New) row it inserts an idempotency key.
    Insert,
    Add,
    Delete,
    /// The request is rejected unless its sum compares with zero in this way, or, if the flag is false, in another way.
    Require(Ordering, bool),
    /// Its row is a lock, which the request has until it gives it back or the lease is over.
    Lock {
        lease_ms: u32,
    },
    Unlock,
    Wait {
        ms: u32,
    },
}

impl Verb {
    pub fn is_write(self) -> bool {
        matches!(self, Verb::Write | Verb::WriteIfUnchanged | Verb::Insert | Verb::Add | Verb::Delete)
    }
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Instruction {
    pub verb: Verb,
    pub row: Option<Row>,
    /// What is written, added or tested. A write without it writes some number.
    pub value: Option<Sum>,
    /// It runs only to take back the instruction before it, when a later one of the saga has failed.
    pub is_compensation: bool,
    /// The instruction whose lock gives it a fencing token.
    pub token_of: Option<usize>,
}

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Program {
    pub instructions: Vec<Instruction>,
    pub is_saga: bool,
    /// The first of each two instructions that lock their rows in the order of the keys.
    pub sorted_pairs: Vec<usize>,
}

/// The keys of each kind of data, in the order of their popularity.
#[derive(Clone, Debug, Default)]
pub struct RowsByKind {
    keys: Vec<Vec<KeyId>>,
    /// By kind: how many of its first rows the contended requests want.
    contended: Vec<usize>,
}

impl RowsByKind {
    pub fn new(keys: u32, data: &Kinds) -> RowsByKind {
        let mut rows: Vec<Vec<KeyId>> = Vec::new();
        for key in 0..keys {
            let kind = data.of(key);
            rows.resize(rows.len().max(kind + 1), Vec::new());
            rows[kind].push(key);
        }
        RowsByKind { contended: vec![1; rows.len()], keys: rows }
    }

    /// Lets contended requests want as many rows of each kind as this program needs, or more.
    pub(crate) fn make_room_for(&mut self, program: &Program) {
        for (kind, contended) in self.contended.iter_mut().enumerate() {
            *contended = program.rows_needed(kind).max(*contended).min(self.keys[kind].len());
        }
    }

    pub fn of(&self, kind: usize) -> &[KeyId] {
        self.keys.get(kind).map_or(&[], Vec::as_slice)
    }
}

/// What a client has drawn for one request.
pub struct Draw<'d> {
    /// Draws a key by its popularity.
    pub key: &'d mut dyn FnMut(&mut Stream) -> KeyId,
    pub stream: &'d mut Stream,
    /// The key of the request's own row, and the size of what it writes.
    pub own: (KeyId, u32),
    /// Whether it takes the first rows of each kind, which all such requests want.
    pub is_contended: bool,
    /// No other request of any client has this number.
    pub serial: u64,
}

impl Program {
    /// The rows of a kind that one request needs at least.
    pub fn rows_needed(&self, data: usize) -> usize {
        let mut choices: Vec<Choice> = Vec::new();
        for row in
            self.instructions.iter().filter_map(|instruction| instruction.row).filter(|row| row.data == data)
        {
            choices.extend(Some(row.choice).filter(|choice| !choices.contains(choice)));
        }
        choices.len()
    }

    /// The operation that runs at a place. That is the other one of a sorted pair whose keys were drawn in falling order.
    pub fn operation_at(&self, place: usize, operations: &[Request]) -> Request {
        let is_swapped = |first: &&usize| {
            (**first..*first + 2).contains(&place) && operations[**first].key > operations[*first + 1].key
        };
        operations[self.sorted_pairs.iter().find(is_swapped).map_or(place, |first| 2 * first + 1 - place)]
    }

    /// The operations of one request. The first has this identity, and each further one the next.
    pub fn operations(&self, first: OperationId, mut draw: Draw, rows: &RowsByKind) -> Vec<Request> {
        let mut chosen: Vec<(Row, usize)> = Vec::new();
        let mut key_of = |row: Row| rows.of(row.data)[self.place(row, &mut chosen, &mut draw, rows)];
        let keys: Vec<Option<KeyId>> =
            self.instructions.iter().map(|instruction| instruction.row.map(&mut key_of)).collect();
        let any = keys.iter().flatten().next().copied().unwrap_or(0);
        let operation = |(place, (instruction, key)): (usize, (&Instruction, Option<KeyId>))| {
            instruction.operation(OperationId(first.0 + place as u64), key.unwrap_or(any), draw.own.1)
        };
        self.instructions.iter().zip(keys).enumerate().map(operation).collect()
    }

    /// The place of a row among those of its kind. A valid workload has enough of them.
    fn place(&self, row: Row, chosen: &mut Vec<(Row, usize)>, draw: &mut Draw, rows: &RowsByKind) -> usize {
        let keys = rows.of(row.data);
        if let Some((_, place)) = chosen.iter().find(|(known, _)| *known == row) {
            return *place;
        }
        let among = if draw.is_contended { rows.contended[row.data] } else { keys.len() };
        let (wanted, among) = match row.choice {
            Choice::Drawn(_) if draw.is_contended => (draw.stream.below(among as u32) as usize, among),
            Choice::Drawn(number) => {
                let key = if number == 0 { draw.own.0 } else { (draw.key)(draw.stream) };
                (keys.partition_point(|other| *other < key), among)
            }
            Choice::Partner => {
                (self.place(Row { choice: Choice::Drawn(0), ..row }, chosen, draw, rows) ^ 1, keys.len())
            }
            // Every request must find the same lock, whichever others it has.
            Choice::LockOf { data, drawn } => {
                return self.place(Row { data, choice: Choice::Drawn(drawn) }, chosen, draw, rows)
                    % keys.len();
            }
            Choice::New => ((draw.serial % keys.len() as u64) as usize, keys.len()),
        };
        let is_free =
            |place: &usize| chosen.iter().all(|(other, taken)| (other.data, *taken) != (row.data, *place));
        let place =
            (0..among).map(|further| (wanted + further) % among).find(is_free).unwrap_or(wanted % among);
        chosen.push((row, place));
        place
    }
}

impl Instruction {
    /// The service fills in what depends on the rows that it has read.
    fn operation(&self, id: OperationId, key: KeyId, bytes: u32) -> Request {
        let of = |kind, bytes| Request::point(id, kind, key, bytes);
        let is_new = self.row.is_some_and(|row| row.choice == Choice::New);
        match self.verb {
            Verb::Lock { .. } | Verb::Unlock => of(OperationKind::Replace, 0),
            Verb::Begin | Verb::Require(..) | Verb::Wait { .. } => of(OperationKind::Begin, 0),
            Verb::Commit => of(OperationKind::Commit, 0),
            Verb::Read => of(OperationKind::Read, 0),
            Verb::ReadForUpdate => of(OperationKind::ReadForUpdate, 0),
            Verb::Write => of(OperationKind::Write, bytes),
            Verb::WriteIfUnchanged => of(OperationKind::Replace, bytes),
            Verb::Insert if is_new && self.value.is_none() => {
                let operand = Operand::Set((mix(id.0) >> 34) as Number);
                Request { operand, precondition: Precondition::KeyIsNew, ..of(OperationKind::Write, bytes) }
            }
            Verb::Insert => {
                Request { precondition: Precondition::RowIsAbsent, ..of(OperationKind::Write, bytes) }
            }
            Verb::Add => of(OperationKind::Increment, bytes),
            Verb::Delete => of(OperationKind::Delete, 0),
        }
    }
}
