//! Isolation anomalies, with both Elle's names and the textbook names.

use super::Level;
use serde::{Deserialize, Serialize};

/// The reason why one transaction must precede another.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Dependency {
    WriteWrite,
    WriteRead,
    ReadWrite,
    /// The same process ran both transactions, one after the other.
    Process,
    /// The first transaction ended before the second began.
    RealTime,
}

impl Dependency {
    /// Returns Elle's name for the dependency, such as `ww`.
    pub fn name(self) -> &'static str {
        ["ww", "wr", "rw", "process", "realtime"][self as usize]
    }

    /// Returns the weakest [`Order`] that includes edges of this dependency type.
    pub fn order(self) -> Order {
        match self {
            Dependency::Process => Order::Process,
            Dependency::RealTime => Order::RealTime,
            _ => Order::Data,
        }
    }
}

/// A dependency between two transactions, identified by their ids.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Edge {
    pub from: u64,
    pub to: u64,
    pub dependency: Dependency,
    /// The key that causes the dependency; 0 for process and real-time edges.
    pub key: u32,
}

/// The class of a dependency cycle, most severe first. An isolation level that forbids a class also forbids
/// all earlier classes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Shape {
    /// A cycle with neither wr nor rw edges.
    G0,
    /// A cycle with at least one wr edge and no rw edge.
    G1c,
    /// A cycle with exactly one rw edge.
    Single,
    /// A cycle with several rw edges, no two of them adjacent.
    Nonadjacent,
    /// A cycle with two adjacent rw edges.
    G2,
}

/// Which ordering edges the graph includes besides data dependencies. Each variant includes the previous one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Order {
    Data,
    Process,
    RealTime,
}

/// An anomaly as Adya and Elle classify it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AnomalyKind {
    Cycle(Shape, Order),
    /// A read of a value that nobody wrote.
    GarbageRead,
    /// A list holds an element twice.
    DuplicateElements,
    /// The inferred order of a key's values has a cycle.
    CyclicVersions,
    /// A read of an aborted write.
    G1a,
    /// A read of an intermediate value, which the writing transaction later overwrote.
    G1b,
    /// A committed write on top of an aborted one.
    DirtyUpdate,
    /// Two reads of a list, neither a prefix of the other.
    IncompatibleOrder,
    /// A read of a value that the same transaction writes only later.
    FutureRead,
    /// A read that contradicts the transaction's own reads and writes.
    Internal,
    /// Two transactions read one version of a key, and both wrote the key.
    LostUpdate,
}

const CYCLE_NAMES: [[&str; 3]; 5] = [
    ["G0", "G0-process", "G0-realtime"],
    ["G1c", "G1c-process", "G1c-realtime"],
    ["G-single-item", "G-single-item-process", "G-single-item-realtime"],
    ["G-nonadjacent-item", "G-nonadjacent-item-process", "G-nonadjacent-item-realtime"],
    ["G2-item", "G2-item-process", "G2-item-realtime"],
];

impl AnomalyKind {
    /// Returns Elle's name for the anomaly.
    pub fn name(self) -> &'static str {
        self.name_and_rank().0
    }

    /// Returns the anomaly's name and severity rank. A lower rank is more severe.
    fn name_and_rank(self) -> (&'static str, u8) {
        match self {
            AnomalyKind::GarbageRead => ("garbage-read", 0),
            AnomalyKind::DuplicateElements => ("duplicate-elements", 1),
            AnomalyKind::CyclicVersions => ("cyclic-versions", 2),
            AnomalyKind::G1a => ("G1a", 4),
            AnomalyKind::G1b => ("G1b", 5),
            AnomalyKind::DirtyUpdate => ("dirty-update", 6),
            AnomalyKind::IncompatibleOrder => ("incompatible-order", 7),
            AnomalyKind::FutureRead => ("future-read", 8),
            AnomalyKind::Internal => ("internal", 10),
            AnomalyKind::LostUpdate => ("lost-update", 11),
            AnomalyKind::Cycle(shape, order) => (
                CYCLE_NAMES[shape as usize][order as usize],
                [3, 9, 12, 13, 14][shape as usize] + 16 * order as u8,
            ),
        }
    }
}

/// The textbook name of an anomaly, such as write skew.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Pattern {
    DirtyWrite,
    DirtyRead,
    IntermediateRead,
    CircularInformationFlow,
    LostUpdate,
    NonRepeatableRead,
    ReadSkew,
    WriteSkew,
    LongFork,
    StaleRead,
    ReorderedWrites,
    FutureRead,
    OwnWriteMissed,
    GarbageRead,
    DuplicateWrite,
    ContradictoryOrder,
}

impl Pattern {
    /// Returns the anomaly's textbook name in lower case.
    pub fn name(self) -> &'static str {
        match self {
            Pattern::DirtyWrite => "dirty write",
            Pattern::DirtyRead => "dirty read",
            Pattern::IntermediateRead => "intermediate read",
            Pattern::CircularInformationFlow => "circular information flow",
            Pattern::LostUpdate => "lost update",
            Pattern::NonRepeatableRead => "non-repeatable read",
            Pattern::ReadSkew => "read skew",
            Pattern::WriteSkew => "write skew",
            Pattern::LongFork => "long fork",
            Pattern::StaleRead => "stale read",
            Pattern::ReorderedWrites => "reordered writes",
            Pattern::FutureRead => "read from the future",
            Pattern::OwnWriteMissed => "own write not read",
            Pattern::GarbageRead => "garbage read",
            Pattern::DuplicateWrite => "duplicate write",
            Pattern::ContradictoryOrder => "contradictory order of writes",
        }
    }
}

/// All occurrences of one kind and pattern of anomaly, with the smallest example.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Anomaly {
    pub kind: AnomalyKind,
    pub pattern: Pattern,
    /// Number of affected transactions: those on a detected cycle, or those that made the invalid read or
    /// write. For cycles this is a lower bound, because the search looks for only one cycle per edge, within
    /// a budget.
    pub count: u64,
    /// The example's edges in order, starting with an rw edge if there is one. G1a and G1b have a single wr
    /// edge, and a dirty update a single ww edge. Other non-cycle anomalies have none.
    pub cycle: Vec<Edge>,
    /// The ids of the example's transactions.
    pub involved: Vec<u64>,
    /// The database key on which the example anomaly occurred; for a cycle, the key of its first edge.
    pub key: u32,
}

/// The anomalies that an isolation check found.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Findings {
    /// Number of transactions checked, whether or not they committed.
    pub transactions: usize,
    /// One entry per kind and pattern of anomaly, most severe first.
    pub anomalies: Vec<Anomaly>,
}

impl Findings {
    /// Returns the anomalies that an isolation level forbids.
    pub fn violating(&self, level: Level) -> impl Iterator<Item = &Anomaly> {
        self.anomalies.iter().filter(move |anomaly| level.forbids(anomaly.kind))
    }

    /// Merges in the anomalies found in a later part of the history. Counts add up, and the earlier example
    /// stays unless the later is smaller.
    pub fn merge(&mut self, later: Findings) {
        self.transactions += later.transactions;
        for anomaly in later.anomalies {
            self.add(anomaly);
        }
    }

    fn add(&mut self, new: Anomaly) {
        let rank = |anomaly: &Anomaly| (anomaly.kind.name_and_rank().1, anomaly.pattern);
        let index = self.anomalies.iter().take_while(|known| rank(known) < rank(&new)).count();
        match self.anomalies.get_mut(index).filter(|known| rank(known) == rank(&new)) {
            Some(known) if new.cycle.len() < known.cycle.len() => {
                *known = Anomaly { count: known.count + new.count, ..new };
            }
            Some(known) => known.count += new.count,
            None => self.anomalies.insert(index, new),
        }
    }
}

/// Collects anomalies, counting each transaction once per kind and pattern. Until [`Tally::finish`],
/// transactions are identified by their index in the history.
pub(crate) struct Tally {
    findings: Findings,
    /// The distinct anomaly classes seen so far, as (kind, textbook pattern); fewer than 64.
    classes: Vec<(AnomalyKind, Pattern)>,
    /// For each transaction, a bit set of the anomaly classes in which it has been counted.
    counted: Vec<u64>,
}

impl Tally {
    pub fn new(transactions: usize) -> Tally {
        let findings = Findings { transactions, anomalies: Vec::new() };
        Tally { findings, classes: Vec::new(), counted: vec![0; transactions] }
    }

    /// Records an anomaly that is not a cycle. The last transaction in `involved` made the invalid read or
    /// write.
    pub fn direct(&mut self, kind: AnomalyKind, pattern: Pattern, key: u32, involved: &[u32]) {
        let involved: Vec<u64> = involved.iter().map(|index| u64::from(*index)).collect();
        let edge = |dependency| vec![Edge { from: involved[0], to: involved[1], dependency, key }];
        let cycle = match kind {
            AnomalyKind::G1a | AnomalyKind::G1b => edge(Dependency::WriteRead),
            AnomalyKind::DirtyUpdate => edge(Dependency::WriteWrite),
            _ => Vec::new(),
        };
        let count = self.count(kind, pattern, &involved[involved.len() - 1..]);
        self.findings.add(Anomaly { kind, pattern, count, cycle, involved, key });
    }

    pub fn cycle(&mut self, kind: AnomalyKind, pattern: Pattern, cycle: Vec<Edge>) {
        let involved: Vec<u64> = cycle.iter().map(|edge| edge.from).collect();
        let count = self.count(kind, pattern, &involved);
        self.findings.add(Anomaly { kind, pattern, count, key: cycle[0].key, cycle, involved });
    }

    /// Returns the findings, with history indexes replaced by transaction ids.
    pub fn finish(mut self, id: &dyn Fn(usize) -> u64) -> Findings {
        for anomaly in &mut self.findings.anomalies {
            for edge in &mut anomaly.cycle {
                (edge.from, edge.to) = (id(edge.from as usize), id(edge.to as usize));
            }
            for index in &mut anomaly.involved {
                *index = id(*index as usize);
            }
        }
        self.findings
    }

    fn count(&mut self, kind: AnomalyKind, pattern: Pattern, places: &[u64]) -> u64 {
        let class = self.classes.iter().take_while(|class| **class != (kind, pattern)).count();
        if class == self.classes.len() {
            self.classes.push((kind, pattern));
        }
        let mut new = 0;
        for index in places {
            new += !self.counted[*index as usize] >> class & 1;
            self.counted[*index as usize] |= 1 << class;
        }
        new
    }
}
