//! Window functions.

use super::totals::Accumulator;
use super::{Emit, Executor, Flow, Tuple};
use crate::error::{Result, fail};
use crate::expr::Source;
use crate::plan::{Edge, Plan, WindowCall, WindowFunction};
use faultline_rows::value::Value;
use std::ops::Range;

/// One row of a partition.
struct Member {
    partition: Vec<u8>,
    order: Vec<u8>,
    /// Its place among the operator's input rows.
    place: usize,
}

/// The rows of one partition, in the window's order.
struct Partition<'p> {
    members: &'p [Member],
    /// The first row of each group of peers, and then the number of rows.
    groups: Vec<usize>,
    sources: &'p [Source],
    tuples: &'p [Tuple],
}

impl<'e> Executor<'e> {
    pub(super) fn windows(
        &mut self,
        input: &Plan,
        source: Source,
        calls: &[WindowCall],
        emit: Emit<'_, 'e>,
    ) -> Flow {
        let (mut sources, mut tuples) = (input.outputs(), Vec::new());
        self.for_each(input, |executor| executor.saved(&sources).map(|tuple| tuples.push(tuple)))?;
        let (mut results, mut members) = (vec![Vec::new(); tuples.len()], Vec::new());
        for call in calls {
            members.clear();
            for (place, tuple) in tuples.iter().enumerate() {
                self.restore(&sources, tuple);
                members.push(Member {
                    partition: self.group_key(&call.partition)?,
                    order: self.sort_key(&call.order)?,
                    place,
                });
            }
            members.sort_by(|one, other| (&one.partition, &one.order).cmp(&(&other.partition, &other.order)));
            for members in members.chunk_by(|one, other| one.partition == other.partition) {
                let starts = (0..members.len())
                    .filter(|row| *row == 0 || members[*row].order != members[row - 1].order);
                let partition = Partition {
                    members,
                    groups: starts.chain([members.len()]).collect(),
                    sources: &sources,
                    tuples: &tuples,
                };
                let mut running = (0..0, Accumulator::default());
                for (row, member) in members.iter().enumerate() {
                    results[member.place].push(self.window_value(call, &partition, row, &mut running)?);
                }
            }
        }
        tuples.iter_mut().zip(results).for_each(|(tuple, values)| tuple.push(values.into()));
        sources.push(source);
        self.emit_tuples(&sources, members.iter().map(|member| &tuples[member.place]), emit)
    }

    fn enter(&mut self, partition: &Partition, row: usize) {
        self.restore(partition.sources, &partition.tuples[partition.members[row].place]);
    }

    /// `running` is the aggregate of the previous row's frame, which is extended if this frame starts at the same row.
    fn window_value(
        &mut self,
        call: &WindowCall,
        partition: &Partition,
        row: usize,
        running: &mut (Range<usize>, Accumulator),
    ) -> Result<Value> {
        self.enter(partition, row);
        let (count, group) =
            (partition.members.len(), partition.groups.partition_point(|start| *start <= row) - 1);
        let frame = self.edge(call, partition, (row, group), false)?
            ..self.edge(call, partition, (row, group), true)?;
        let distance =
            call.arguments.get(1).or(call.arguments.first()).map(|own| self.value(own)).transpose()?;
        let distance = distance.and_then(|own| own.as_double()).map(|own| own as i64);
        let int = |number: usize| Ok(Value::Int(number as i64));
        let after = |start: usize, by: Option<i64>| start.checked_add_signed(by?.try_into().ok()?);
        let other = match &call.function {
            WindowFunction::RowNumber => return int(row + 1),
            WindowFunction::Rank => return int(partition.groups[group] + 1),
            WindowFunction::DenseRank => return int(group + 1),
            WindowFunction::PercentRank => {
                return Ok(Value::Double(partition.groups[group] as f64 / (count - 1).max(1) as f64));
            }
            WindowFunction::CumulativeDistribution => {
                return Ok(Value::Double(partition.groups[group + 1] as f64 / count as f64));
            }
            WindowFunction::Tile => {
                let Some(tiles @ 1..) = distance else {
                    fail!(INVALID_ARGUMENT, "NTILE needs a positive number")
                };
                let tiles = tiles.min(count as i64) as usize;
                // The first tiles have one row more.
                let (size, larger) = (count / tiles, count % tiles);
                return int(1 + if row < larger * (size + 1) {
                    row / (size + 1)
                } else {
                    (row - larger) / size
                });
            }
            WindowFunction::Total(total) => {
                if frame.start != running.0.start || frame.end < running.0.end {
                    *running = (frame.start..frame.start, Accumulator::default());
                }
                for row in running.0.end..frame.end {
                    self.step(1)?;
                    self.enter(partition, row);
                    self.accumulate(total, &mut running.1)?;
                    running.0.end = row + 1;
                }
                return running.1.result(total);
            }
            WindowFunction::Lag => after(row, distance.map(i64::saturating_neg)),
            WindowFunction::Lead => after(row, distance),
            WindowFunction::Nth => after(frame.start, distance.map(|own| own.saturating_sub(1)))
                .filter(|row| frame.contains(row)),
            WindowFunction::Last => frame.last(),
        };
        match other.filter(|other| *other < count) {
            Some(other) => {
                self.enter(partition, other);
                self.value(&call.arguments[0])
            }
            None => self.value(&call.arguments[2]),
        }
    }

    /// Returns the first row of the current row's frame, or the row after its last.
    fn edge(
        &mut self,
        call: &WindowCall,
        partition: &Partition,
        (row, group): (usize, usize),
        is_end: bool,
    ) -> Result<usize> {
        let count = partition.members.len();
        let moved = |from: usize, by: i64, most: usize| {
            (from as i64 + by + i64::from(is_end)).clamp(0, most as i64) as usize
        };
        Ok(match &call.frame[usize::from(is_end)] {
            Edge::Unbounded => {
                if is_end {
                    count
                } else {
                    0
                }
            }
            Edge::Rows(by) => moved(row, *by, count),
            Edge::Groups(by) => partition.groups[moved(group, *by, partition.groups.len() - 1)],
            Edge::Value(value) => {
                let mut key = Vec::new();
                call.order[0].order.encode(&self.value(value)?, &mut key);
                partition
                    .members
                    .partition_point(|member| member.order < key || is_end && member.order == key)
            }
        })
    }
}
