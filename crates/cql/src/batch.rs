//! Plans and evaluates the writes of one statement: a single one, or a batch. They share one timestamp, and either all
//! of their conditions hold or none is applied.

use crate::catalog::{Catalog, Role};
use crate::expression::Scope;
use crate::modification::{Guard, Modification};
use crate::records::Record;
use crate::restrictions::KEYS_MAX;
use crate::syntax::{Batch, BatchKind, Using};
use crate::tables::Capture;
use crate::{Result, refuse};
use faultline_cells::fragment::Fragment;
use faultline_cells::selection::Selection;
use faultline_cells::statement::{Clock, Effect, Evaluator, Plan, Protocol};
use faultline_rows::answer::Output;
use faultline_rows::value::Value;
use std::collections::BTreeMap;
use std::rc::Rc;

/// Maximum length of a statement times the rows to which one of its writes goes.
const REPEATED_BYTES_MAX: usize = 2 << 20;

struct Writes {
    modifications: Vec<Modification>,
    timestamp: Option<i64>,
    is_batch: bool,
    is_preview: bool,
    scope: Scope,
}

/// Plans one statement, or several of a request as one logged batch. A preview only says what they would change.
pub(crate) fn plan(
    batches: &[(&Batch, Scope)],
    text_bytes: usize,
    catalog: &Catalog,
    is_preview: bool,
) -> Result<Plan> {
    let writes =
        batches.iter().flat_map(|(batch, scope)| batch.writes.iter().map(move |write| (write, scope)));
    let modifications =
        writes.map(|(write, scope)| Modification::new(write, catalog, scope)).collect::<Result<Vec<_>>>()?;
    let together = Batch { kind: BatchKind::Logged, using: Using::default(), writes: Vec::new() };
    let (batch, scope) = (if batches.len() > 1 { &together } else { batches[0].0 }, &batches[0].1);
    check(batch, &modifications)?;
    if modifications.iter().any(|own| own.size() * text_bytes > REPEATED_BYTES_MAX) {
        refuse!("The statement writes more than {REPEATED_BYTES_MAX} bytes. Name fewer rows");
    }
    let (protocol, reads) = if let Some(guarded) = modifications.iter().find(|own| own.guard.is_some()) {
        let key = guarded.partitions[0].0.clone();
        if modifications.iter().flat_map(|own| &own.partitions).any(|(own, _)| *own != key) {
            refuse!("A batch with IF must stay within one partition of one table");
        }
        let spans = modifications.iter().flat_map(|own| own.seen().to_vec()).collect();
        (Protocol::Paxos, vec![Selection::Partition { key, spans, filter: None }])
    } else {
        let protocol = if batch.kind == BatchKind::Logged { Protocol::Logged } else { Protocol::Plain };
        (protocol, modifications.iter().flat_map(Modification::reads).collect())
    };
    let (timestamp, is_batch) = (batch.using.timestamp, batch.kind != BatchKind::Single);
    Ok(Plan {
        protocol,
        reads,
        evaluator: Rc::new(Writes { modifications, timestamp, is_batch, is_preview, scope: scope.clone() }),
    })
}

fn check(batch: &Batch, modifications: &[Modification]) -> Result<()> {
    let any = |test: fn(&Modification) -> bool| modifications.iter().any(test);
    let (has_counters, has_others) = (any(|own| own.table.is_counter), any(|own| !own.table.is_counter));
    if has_counters && (has_others || batch.kind == BatchKind::Logged)
        || has_others && batch.kind == BatchKind::Counter
    {
        refuse!("Counters need a batch of their own, which begins with BEGIN COUNTER BATCH");
    }
    if batch.using.ttl_s.is_some() {
        refuse!("A batch cannot have a TTL. Give it to each statement");
    }
    if batch.using.timestamp.is_some() && (has_counters || any(|own| own.using.timestamp.is_some())) {
        refuse!("A batch cannot have a TIMESTAMP if it has counters, or if a statement has its own");
    }
    if any(|own| own.guard.is_some())
        && (batch.using.timestamp.is_some() || any(|own| own.using.timestamp.is_some()))
    {
        refuse!("A batch with IF cannot have a TIMESTAMP. Paxos chooses it");
    }
    if modifications.iter().map(Modification::size).sum::<usize>() > KEYS_MAX {
        refuse!("One statement can write at most {KEYS_MAX} rows");
    }
    Ok(())
}

impl Evaluator for Writes {
    fn evaluate(&self, data: &Fragment, clock: Clock) -> Result<Effect> {
        let mut effect = Effect::default();
        if self.guarded().next().is_some() {
            if !self.conditions_hold(data, clock.now_us)? {
                return Ok(Effect {
                    output: Output { is_declined: true, ..self.not_applied(data, clock.now_us) },
                    ..effect
                });
            }
            effect.output.columns = Some(["[applied]".to_string()].into());
            effect.output.rows.push([Value::Bool(true)].into());
        }
        let clock = Clock { timestamp: self.timestamp.unwrap_or(clock.timestamp), ..clock };
        for modification in &self.modifications {
            modification.write(data, clock, &mut effect)?;
        }
        if self.scope.arguments.is_none() {
            return Ok(effect);
        }
        let mut after = None;
        for modification in self.modifications.iter().filter(|own| own.table.capture != Capture::Nothing) {
            let after = after.get_or_insert_with(|| {
                let mut after = data.clone();
                after.merge(&effect.update);
                after
            });
            effect.output.changed.extend(modification.changes([data, after], clock.now_us));
        }
        if self.is_preview {
            return Ok(Effect { output: effect.output, ..Effect::default() });
        }
        // Cassandra counts no rows. A request's figures do.
        effect.output.affected =
            Some(self.modifications.iter().map(Modification::size).sum::<usize>() as u64);
        Ok(Effect { is_unfollowed: self.modifications.iter().any(Modification::is_unfollowed), ..effect })
    }
}

impl Writes {
    fn guarded(&self) -> impl Iterator<Item = (&Modification, &Guard)> {
        self.modifications.iter().filter_map(|own| Some((own, own.guard.as_ref()?)))
    }

    fn conditions_hold(&self, data: &Fragment, now_us: i64) -> Result<bool> {
        let mut holds = true;
        for (modification, guard) in self.guarded() {
            let record = tested_record(modification, data, now_us);
            match guard {
                Guard::Exists(wanted) => {
                    holds &= *wanted
                        == record.is_some_and(|record| record.row.is_some() || modification.rows.is_empty());
                }
                Guard::Tests(tests) => {
                    for test in tests {
                        holds &= test.holds(record, &modification.table, &self.scope)?;
                    }
                }
            }
        }
        Ok(holds)
    }

    /// Returns the answer to a failed condition: the tested columns of each tested row that exists. A batch adds the
    /// primary key, and a test of existence returns every column.
    fn not_applied(&self, data: &Fragment, now_us: i64) -> Output {
        let table = &self.modifications[0].table;
        let mut positions: Vec<usize> =
            (0..table.positions(Role::Clustering).end).filter(|_| self.is_batch).collect();
        let mut records = BTreeMap::new();
        for (modification, guard) in self.guarded() {
            if let Guard::Tests(tests) = guard {
                let tested = |role| {
                    tests
                        .iter()
                        .map(|test| test.columns.start)
                        .filter(move |own| table.columns[*own].role == role)
                };
                for position in tested(Role::Regular).chain(tested(Role::Static)) {
                    positions.extend(Some(position).filter(|own| !positions.contains(own)));
                }
            }
            if let Some(record) = tested_record(modification, data, now_us) {
                records.insert(record.row.map(|row| table.clustering_key(&row.clustering)), record);
            }
        }
        if records.len() > 1 {
            // Every row shows the static columns.
            records.remove(&None);
        }
        if records.is_empty() {
            positions.clear();
        } else if self.guarded().any(|(_, guard)| matches!(guard, Guard::Exists(_))) {
            positions = (0..table.columns.len()).collect();
        }
        let row = |record: Option<&Record>| {
            let values =
                positions.iter().filter_map(|own| Some(table.columns[*own].kind.shown(&record?.value(*own))));
            [Value::Bool(false)].into_iter().chain(values).collect()
        };
        let rows =
            if records.is_empty() { vec![row(None)] } else { records.values().map(Some).map(row).collect() };
        let names = positions.iter().map(|position| table.columns[*position].name.clone());
        Output {
            columns: Some(["[applied]".to_string()].into_iter().chain(names).collect()),
            rows,
            ..Output::default()
        }
    }
}

fn tested_record<'r>(modification: &'r Modification, data: &'r Fragment, now_us: i64) -> Option<Record<'r>> {
    modification.current(data.partition(&modification.partitions[0].0), modification.rows.first(), now_us)
}
