//! Some rows of one partition, in the order of their keys.

use super::row::Row;
use faultline_engine::random::mix;
use faultline_tables::catalog::{Catalog, RouteId};
use faultline_tables::plan::Step;
use faultline_tables::writes::Segment;
use faultline_workload::keys::KeySpace;
use faultline_workload::operation::KeyId;
use std::borrow::Cow;
use std::ops::Range;

/// Marks a slice whose `first` holds a route and a position in that route's order.
const IS_OF_ROUTE: u32 = 1 << 31;

/// A contiguous range of rows in one partition.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Slice {
    /// The index of the range's first key in the sorted order of all keys, or of a statement's route.
    pub first: u32,
    pub rows: u16,
}

impl Slice {
    /// Splits an inclusive range of keys, given as indices in sorted key order, at partition boundaries.
    pub fn of_range(first: u32, last: u32, rows_per_partition: u32) -> Vec<Slice> {
        let (from, to) = (first / rows_per_partition, last / rows_per_partition);
        (from..=to)
            .map(|partition| {
                let begin = first.max(partition * rows_per_partition);
                let end = last.min(partition * rows_per_partition + (rows_per_partition - 1));
                Slice { first: begin, rows: (end - begin + 1) as u16 }
            })
            .collect()
    }

    /// Creates a slice of the order in which a route reads its table. A table has fewer than 2^16 simulated rows.
    pub(crate) fn of_route(route: RouteId, positions: Range<usize>) -> Slice {
        Slice {
            first: IS_OF_ROUTE | u32::from(route.0) << 16 | positions.start as u32,
            rows: positions.len() as u16,
        }
    }

    /// Returns the step whose order this is a slice of, unless it is one of all keys.
    fn step(self, keys: &KeySpace) -> Option<(&Catalog, &Step)> {
        let catalog = keys.catalog().filter(|_| self.first & IS_OF_ROUTE != 0)?;
        Some((catalog, &catalog.route(self.route()).steps[0]))
    }

    /// Returns the slice's keys, also if it is one of a route.
    pub(crate) fn listed(self, keys: &KeySpace) -> Cow<'_, [KeyId]> {
        let Some((catalog, step)) = self.step(keys) else { return self.keys(keys).into() };
        let (first_key, start) =
            (catalog.first_key(Segment { table: step.table, index: None }), usize::from(self.first as u16));
        step.order[start..start + usize::from(self.rows)].iter().map(|row| first_key + row).collect()
    }

    /// Returns the key under which a script shows a read of this slice: its first one, or for a script's own query
    /// the latest watched key of the same table.
    pub(crate) fn shown_key(self, keys: &KeySpace, watched: &[KeyId]) -> Option<KeyId> {
        match self.step(keys) {
            Some((catalog, step)) if catalog.is_scripted(catalog.place_of(self.route()).plan) => {
                let is_of_table =
                    |key: &KeyId| catalog.row_of(*key).is_some_and(|(own, _)| own.table == step.table);
                watched.iter().copied().rfind(is_of_table)
            }
            _ => self.listed(keys).first().copied(),
        }
    }

    fn route(self) -> RouteId {
        RouteId((self.first >> 16) as u16 & !(1 << 15))
    }

    /// Returns the rows that a replica examines. In a scaled table, each simulated row stands for several.
    pub fn rows_examined(self, keys: &KeySpace) -> u64 {
        (f64::from(self.rows) * self.step(keys).map_or(1.0, |(_, step)| step.weight) + 0.5) as u64
    }

    /// Returns the range of all keys whose blocks a replica reads. For a route's slice, it is that of one row.
    pub(crate) fn on_disk(self, keys: &KeySpace) -> Slice {
        if self.step(keys).is_none() {
            return self;
        }
        Slice {
            first: Slice { rows: self.rows.min(1), ..self }
                .listed(keys)
                .first()
                .map_or(0, |key| keys.rank(*key)),
            rows: 1,
        }
    }

    pub fn keys(self, keys: &KeySpace) -> &[KeyId] {
        &keys.order()[self.first as usize..self.first as usize + usize::from(self.rows)]
    }
}

/// Combines the version fingerprints of several rows into one digest.
pub fn stamp(rows: &[Row]) -> u64 {
    rows.iter().fold(0, |hash, row| mix(hash ^ row.stamp()))
}
