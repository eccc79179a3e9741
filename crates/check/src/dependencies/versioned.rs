//! Builds the dependency graph of a history whose store reports the version order of writes.

use super::graph::Links;
use super::{AnomalyKind, Dependency, Findings, Order, Pattern, Tally, find_cycles};

/// How a transaction ended, as far as its client knows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TransactionOutcome {
    Committed,
    Aborted,
    Unknown,
}

/// One read or write of a row.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Access {
    /// A read. `write` identifies the write observed, with 0 for the row's initial value. `version` is 0 if
    /// unknown.
    Read { key: u32, write: u64, version: u64 },
    /// A write. `write` is an id unique within the key. `version` orders the key's writes, and is 0 if the
    /// writer never learned it. `overwrote` is the id and version of the replaced write, if the store reports
    /// them.
    Write { key: u32, write: u64, version: u64, overwrote: Option<(u64, u64)> },
}

impl Access {
    /// Returns the key, id and version of the write that this access read or replaced.
    fn witnessed(self) -> Option<(u32, u64, u64)> {
        match self {
            Access::Read { key, write, version } => Some((key, write, version)),
            Access::Write { key, overwrote, .. } => overwrote.map(|(write, version)| (key, write, version)),
        }
    }
}

/// A transaction with its accesses in program order.
#[derive(Clone, Debug)]
pub struct Transaction {
    pub id: u64,
    pub fate: TransactionOutcome,
    pub accesses: Vec<Access>,
}

/// Finds the anomalies of a history in which the writes of a key are ordered by version, then by identity.
///
/// A transaction of unknown fate counts as committed if a committed one read or overwrote one of its writes.
/// A write whose version nobody learnt gives no ww or rw edge. A read of a write that is not in the history is
/// no anomaly, and gives an rw edge to the next known write. Reads of a transaction's own writes give no edges.
pub fn check_versioned(transactions: &[Transaction]) -> Findings {
    let writes = Writes::of(transactions);
    let committed = committed(transactions, &writes);
    let (mut links, mut tally) = (Links::new(transactions.len()), Tally::new(transactions.len()));
    // The version order: key, version, identity and writer of each installed write.
    let mut order: Vec<Row> = Vec::new();
    for (&[key, write, writer, _], &(version, is_final)) in writes.rows.iter().zip(&writes.facts) {
        if committed[writer as usize] && is_final && version != 0 {
            order.push([key, version, write, writer]);
        }
    }
    order.sort_unstable();
    for pair in order.windows(2).filter(|pair| pair[0][0] == pair[1][0]) {
        links.add(pair[0][3] as u32, pair[1][3] as u32, Dependency::WriteWrite, pair[0][0] as u32);
    }
    for (index, transaction) in transactions.iter().enumerate().filter(|(index, _)| committed[*index]) {
        let index = index as u32;
        for access in &transaction.accesses {
            let Some((key, write, mut version)) = access.witnessed() else { continue };
            let is_read = matches!(access, Access::Read { .. });
            if let Some(found) = writes.find(key, write) {
                let (writer, is_final) = (writes.rows[found][2] as u32, writes.facts[found].1);
                version = writes.facts[found].0;
                let wrong = match (committed[writer as usize], is_read) {
                    _ if writer == index => continue,
                    (false, true) => Some((AnomalyKind::G1a, Pattern::DirtyRead)),
                    (false, false) => Some((AnomalyKind::DirtyUpdate, Pattern::DirtyWrite)),
                    (true, true) if !is_final => Some((AnomalyKind::G1b, Pattern::IntermediateRead)),
                    (true, _) => None,
                };
                if let Some((kind, pattern)) = wrong {
                    tally.direct(kind, pattern, key, &[writer, index]);
                    continue;
                }
                if is_read {
                    links.add(writer, index, Dependency::WriteRead, key);
                }
            }
            if is_read && (version != 0 || write == 0) {
                let next = first_from(&order, [key.into(), version, write, u64::MAX]);
                if let Some(next) = order.get(next).filter(|next| next[0] == u64::from(key)) {
                    links.add(index, next[3] as u32, Dependency::ReadWrite, key);
                }
            }
        }
    }
    find_cycles(&links.finish(), Order::Data, &mut tally);
    tally.finish(&|index| transactions[index].id)
}

/// The row type of all sorted tables here. Sharing one type keeps a single copy of the sorting code in the
/// WebAssembly module.
type Row = [u64; 4];

fn first_from(rows: &[Row], row: Row) -> usize {
    rows.partition_point(|other| *other < row)
}

struct Writes {
    /// One sorted row per write: key, write id, writer, and index among the writer's accesses.
    rows: Vec<Row>,
    /// For each write: its version, from any transaction that learned it, and whether it is the writer's last
    /// write to the key.
    facts: Vec<(u64, bool)>,
}

impl Writes {
    fn of(transactions: &[Transaction]) -> Writes {
        // Key, writer, index among the writer's accesses, and write id.
        let mut by_writer: Vec<Row> = Vec::new();
        for (writer, transaction) in transactions.iter().enumerate() {
            for (step, access) in transaction.accesses.iter().enumerate() {
                if let Access::Write { key, write, .. } = *access {
                    by_writer.push([key.into(), writer as u64, step as u64, write]);
                }
            }
        }
        by_writer.sort_unstable();
        let mut writes = Writes { rows: Vec::new(), facts: Vec::new() };
        for &[key, writer, step, write] in &by_writer {
            writes.rows.push([key, write, writer, step]);
        }
        writes.rows.sort_unstable();
        for &[key, _, writer, step] in &writes.rows {
            let later = by_writer.get(first_from(&by_writer, [key, writer, step + 1, 0]));
            let (Access::Write { version, .. } | Access::Read { version, .. }) =
                transactions[writer as usize].accesses[step as usize];
            writes.facts.push((version, later.is_none_or(|later| later[..2] != [key, writer])));
        }
        for access in transactions.iter().flat_map(|transaction| &transaction.accesses) {
            if let Some((key, write, version)) = access.witnessed()
                && let Some(found) = writes.find(key, write)
                && writes.facts[found].0 == 0
            {
                writes.facts[found].0 = version;
            }
        }
        writes
    }

    fn find(&self, key: u32, write: u64) -> Option<usize> {
        let index = first_from(&self.rows, [key.into(), write, 0, 0]);
        self.rows.get(index).is_some_and(|row| row[0] == u64::from(key) && row[1] == write).then_some(index)
    }
}

/// Returns, for each transaction, whether it counts as committed.
fn committed(transactions: &[Transaction], writes: &Writes) -> Vec<bool> {
    let mut committed: Vec<bool> =
        transactions.iter().map(|one| one.fate == TransactionOutcome::Committed).collect();
    let mut witnesses: Vec<usize> = (0..transactions.len()).filter(|index| committed[*index]).collect();
    while let Some(witness) = witnesses.pop() {
        for (key, write, _) in transactions[witness].accesses.iter().filter_map(|access| access.witnessed()) {
            let Some(found) = writes.find(key, write) else { continue };
            let writer = writes.rows[found][2] as usize;
            if transactions[writer].fate == TransactionOutcome::Unknown && !committed[writer] {
                committed[writer] = true;
                witnesses.push(writer);
            }
        }
    }
    committed
}
