//! A replica's state for one key, which any two replicas can merge.
//!
//! Merging is commutative, associative and idempotent (a join semilattice; Shapiro et al., "Conflict-free
//! Replicated Data Types", SSS 2011). Replicas that have received the same writes therefore converge,
//! regardless of order and duplicates. A register keeps its newest version, [`Siblings`] keeps all concurrent
//! versions, and a [`Counter`] keeps each actor's latest shard. A [`Fragment`] keeps the newest version of
//! each cell.

use super::counter::Counter;
use super::siblings::Siblings;
use faultline_cells::fragment::Fragment;
use faultline_engine::random::mix;
use faultline_workload::operation::{Cell, Versioned};
use std::rc::Rc;

/// The state of one key at one replica.
#[derive(Clone, Debug, PartialEq)]
pub enum Row {
    /// A last-write-wins register. Version zero means that the key was never written.
    Register(Cell),
    Siblings(Rc<Siblings>),
    Counter(Rc<Counter>),
    /// The CQL partitions of one token range. Only the reply to a read can be empty.
    Cells(Rc<Fragment>),
}

impl Default for Row {
    fn default() -> Self {
        Row::Register(Cell::default())
    }
}

impl Row {
    pub(crate) fn of_cells(fragment: Fragment) -> Row {
        if fragment.is_empty() && fragment.rows_examined == 0 {
            Row::default()
        } else {
            Row::Cells(Rc::new(fragment))
        }
    }

    pub fn into_cells(self) -> Option<Rc<Fragment>> {
        if let Row::Cells(fragment) = self { Some(fragment) } else { None }
    }

    /// Returns whether the row was never written.
    pub fn is_empty(&self) -> bool {
        matches!(self, Row::Register(cell) if cell.content.version == 0)
    }

    /// Returns whether merging `other` would change this row.
    pub fn lacks(&self, other: &Row) -> bool {
        match (self, other) {
            (Row::Register(own), Row::Register(other)) => other.content.is_newer_than(&own.content),
            (Row::Siblings(own), Row::Siblings(other)) => own.lacks(other),
            (Row::Counter(own), Row::Counter(other)) => own.lacks(other),
            (Row::Cells(own), Row::Cells(other)) => own.lacks(other),
            _ => self.is_empty() && !other.is_empty(),
        }
    }

    /// Merges another replica's state into this row.
    pub fn merge(&mut self, other: &Row) {
        if !self.lacks(other) {
            return;
        }
        match (&mut *self, other) {
            (Row::Siblings(own), Row::Siblings(other)) => Rc::make_mut(own).merge(other),
            (Row::Counter(own), Row::Counter(other)) => Rc::make_mut(own).merge(other),
            (Row::Cells(own), Row::Cells(other)) => Rc::make_mut(own).merge(other),
            _ => *self = other.clone(),
        }
    }

    /// Returns the value that a reader sees: the newest version, or the counter's total. Cells have no single
    /// value.
    pub fn shown(&self) -> Cell {
        match self {
            Row::Register(cell) => *cell,
            Row::Siblings(siblings) => siblings.newest(),
            Row::Counter(counter) => Cell {
                content: Versioned {
                    value: counter.value() as u64,
                    version: counter.changes(),
                    number: Some(counter.number()),
                },
                bytes: counter.bytes(),
                count: 0,
            },
            Row::Cells(_) => Cell::default(),
        }
    }

    /// Returns a fingerprint for comparing replicas' rows: a register's version, otherwise a hash.
    pub fn stamp(&self) -> u64 {
        match self {
            Row::Register(cell) => cell.content.version,
            Row::Siblings(siblings) => siblings.hash(),
            Row::Counter(counter) => counter.hash(),
            Row::Cells(fragment) => fragment.digest(),
        }
    }

    /// Returns the row's hash for a Merkle tree leaf.
    pub fn hash(&self) -> u64 {
        match self {
            Row::Register(cell) => mix(cell.content.version ^ cell.content.value.rotate_left(32)),
            row => row.stamp(),
        }
    }

    /// Returns the row's size in bytes, on the wire and on disk.
    pub fn bytes(&self) -> u32 {
        match self {
            Row::Register(cell) => cell.bytes,
            Row::Siblings(siblings) => siblings.bytes(),
            Row::Counter(counter) => counter.bytes(),
            Row::Cells(fragment) => fragment.bytes(),
        }
    }

    /// Returns whether the row holds only tombstones.
    pub fn is_tombstone(&self) -> bool {
        match self {
            Row::Register(cell) => cell.is_tombstone(),
            Row::Siblings(siblings) => siblings.are_tombstones(),
            Row::Counter(_) | Row::Cells(_) => false,
        }
    }
}
