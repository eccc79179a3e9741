//! Nested-loop and hash joins.

use super::{Emit, Executor, Flow, GO_ON, Tuple};
use crate::error::Result;
use crate::expr::{Expr, Source};
use crate::plan::{Join, JoinKey, JoinKind, Plan};
use std::collections::BTreeMap;
use std::ops::ControlFlow;

/// The rows of a join's right side, by their keys.
#[derive(Default)]
struct Built {
    /// Each tuple, with whether a left row has matched it.
    tuples: Vec<(Tuple, bool)>,
    places: BTreeMap<Vec<u8>, Vec<usize>>,
}

impl<'e> Executor<'e> {
    pub(super) fn join(&mut self, join: &Join, emit: Emit<'_, 'e>) -> Flow {
        let right_sources = join.right.outputs();
        let Some(keys) = &join.keys else {
            return self.run(&join.left, &mut |executor| {
                let mut has_matched = false;
                let flow = executor.run(&join.right, &mut |executor| {
                    has_matched = true;
                    emit(executor)
                })?;
                if has_matched { Ok(flow) } else { executor.unmatched(join, &right_sources, emit) }
            });
        };
        let (mut built, left_sources) = (None, join.left.outputs());
        let mut left_tuples = None;
        // A proxy first needs all left rows, so that it can fetch only their partners.
        if let (Plan::Remote(remote), [key, ..], JoinKind::Inner | JoinKind::Left) =
            (&join.right, &keys[..], join.kind)
        {
            let (mut tuples, mut wanted) = (Vec::new(), Vec::new());
            self.for_each(&join.left, |executor| {
                tuples.push(executor.saved(&left_sources)?);
                wanted.push(executor.value(&key.left)?);
                Ok(())
            })?;
            let partners = self.fetch_partners(remote, key, wanted)?;
            let mut table = Built::default();
            for tuple in partners.iter() {
                self.restore(&right_sources, tuple);
                self.add_to(&mut table, keys, &right_sources)?;
            }
            (built, left_tuples) = (Some(table), Some(tuples));
        }
        let mut probe = |executor: &mut Self| {
            let table = match &mut built {
                Some(table) => table,
                None => built.insert(executor.build(join, keys, &right_sources)?),
            };
            executor.probe(join, keys, table, &right_sources, emit)
        };
        let flow = match left_tuples {
            Some(tuples) => self.emit_tuples(&left_sources, tuples, &mut probe)?,
            None => self.run(&join.left, &mut probe)?,
        };
        if flow.is_break() || join.kind != JoinKind::Full {
            return Ok(flow);
        }
        let table = built.map_or_else(|| self.build(join, keys, &right_sources), Ok)?;
        let unmatched =
            table.tuples.into_iter().filter(|(_, has_matched)| !has_matched).map(|(tuple, _)| tuple);
        self.emit_tuples(&[right_sources, left_sources].concat(), unmatched, emit)
    }

    fn unmatched(&mut self, join: &Join, right_sources: &[Source], emit: Emit<'_, 'e>) -> Flow {
        if join.kind == JoinKind::Inner {
            return GO_ON;
        }
        self.restore(right_sources, &[]);
        emit(self)
    }

    /// Returns the key of one side's current row, or `None` if it has a `NULL`, which equals nothing.
    fn join_key(&mut self, keys: &[JoinKey], side: fn(&JoinKey) -> &Expr) -> Result<Option<Vec<u8>>> {
        let mut bytes = Vec::new();
        for key in keys {
            let value = self.value(side(key))?;
            if value.is_null() {
                return Ok(None);
            }
            key.order.encode(&value, &mut bytes);
        }
        Ok(Some(bytes))
    }

    fn add_to(&mut self, table: &mut Built, keys: &[JoinKey], sources: &[Source]) -> Result<()> {
        if let Some(key) = self.join_key(keys, |key| &key.right)? {
            table.places.entry(key).or_default().push(table.tuples.len());
        }
        table.tuples.push((self.saved(sources)?, false));
        Ok(())
    }

    fn build(&mut self, join: &Join, keys: &[JoinKey], sources: &[Source]) -> Result<Built> {
        let mut table = Built::default();
        self.for_each(&join.right, |executor| executor.add_to(&mut table, keys, sources))?;
        Ok(table)
    }

    fn probe(
        &mut self,
        join: &Join,
        keys: &[JoinKey],
        table: &mut Built,
        sources: &[Source],
        emit: Emit<'_, 'e>,
    ) -> Flow {
        let mut has_matched = false;
        for place in
            self.join_key(keys, |key| &key.left)?.and_then(|key| table.places.get(&key)).into_iter().flatten()
        {
            self.step(1 + sources.len() as u64)?;
            self.restore(sources, &table.tuples[*place].0);
            if self.holds(&join.conditions)? {
                (has_matched, table.tuples[*place].1) = (true, true);
                if emit(self)?.is_break() {
                    return Ok(ControlFlow::Break(()));
                }
            }
        }
        if has_matched { GO_ON } else { self.unmatched(join, sources, emit) }
    }
}
