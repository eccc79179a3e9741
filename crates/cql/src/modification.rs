//! One `INSERT`, `UPDATE` or `DELETE`: the rows that it names, its condition, and its cells.

use crate::assignment::{Assignment, Operation, Stamp};
use crate::catalog::{Catalog, Role, Table};
use crate::condition::{Subject, Test};
use crate::expression::Scope;
use crate::partitioner::partition_key;
use crate::records::Record;
use crate::restrictions::Restrictions;
use crate::syntax::{Action, Condition, Operator, Relation, Term, Using, Write};
use crate::tables::Capture;
use crate::{Result, refuse, sql_values};
use faultline_cells::fragment::{Fragment, PartitionKey};
use faultline_cells::partition::{ClusteringKey, Partition};
use faultline_cells::row::{ColumnId, Row};
use faultline_cells::selection::{Selection, Span};
use faultline_cells::statement::{Clock, Effect, Increment};
use faultline_rows::answer::Changed;
use faultline_rows::key::IndexId;
use faultline_rows::value::Value;
use std::collections::BTreeSet;
use std::rc::Rc;

/// A row's clustering key, and the values that it encodes.
type RowKey = (ClusteringKey, Rc<[Value]>);

pub(crate) struct Modification {
    pub table: Rc<Table>,
    pub partitions: Vec<(PartitionKey, Rc<[Value]>)>,
    /// The rows that the statement names by their whole keys. Empty if it writes only static columns or deletes ranges.
    pub rows: Vec<RowKey>,
    pub using: Using,
    pub guard: Option<Guard>,
    assignments: Vec<Assignment>,
    whole: Whole,
    scope: Scope,
}

/// What a statement does apart from its assignments.
enum Whole {
    Nothing,
    MarkRows,
    DeleteRows,
    DeleteRanges(Vec<Span>),
    DeletePartitions,
}

/// The `IF` of a statement.
pub(crate) enum Guard {
    Exists(bool),
    Tests(Vec<Test>),
}

impl Modification {
    pub fn new(write: &Write, catalog: &Catalog, scope: &Scope) -> Result<Modification> {
        let table = catalog.table(&write.table)?;
        let (relations, assignments) = split(write, table, scope)?;
        let restrictions = Restrictions::new(&relations, table, scope)?;
        let guard =
            write.condition.as_ref().map(|condition| guard_of(condition, table, scope)).transpose()?;
        let Some(keys) = &restrictions.partitions else {
            refuse!("A write needs = or IN on the whole partition key: {}", names(table, Role::Partition));
        };
        let is_key =
            |test: &Test| test.is_point() && table.columns[test.columns.start].role == Role::Partition;
        if let Some(test) =
            restrictions.tests.iter().find(|own| !is_key(own) && !restrictions.is_in_order(own, table))
        {
            let name = &table.columns[test.columns.start].name;
            refuse!(
                "A write cannot be restricted by {name} in this way. Name the PRIMARY KEY columns in order, and use IF for others"
            );
        }
        let partitions = keys.iter().map(|key| Ok((partition_key(table, key)?, key[..].into())));
        let mut modification = Modification {
            table: Rc::clone(table),
            partitions: partitions.collect::<Result<_>>()?,
            rows: Vec::new(),
            using: write.using,
            guard,
            assignments,
            whole: Whole::Nothing,
            scope: scope.clone(),
        };
        modification.choose_rows(&write.action, &restrictions)?;
        modification.check_options(&restrictions)?;
        Ok(modification)
    }

    /// Returns the roles of the columns that the statement writes or tests.
    fn roles(&self) -> Vec<Role> {
        let tests = if let Some(Guard::Tests(tests)) = &self.guard { &tests[..] } else { &[] };
        let tested = tests.iter().map(|test| &self.table.columns[test.columns.start]);
        tested.chain(self.assignments.iter().map(|own| &own.column)).map(|column| column.role).collect()
    }

    fn choose_rows(&mut self, action: &Action, restrictions: &Restrictions) -> Result<()> {
        let (table, roles) = (&*self.table, self.roles());
        let names_rows = restrictions.prefix_end == table.positions(Role::Clustering).end;
        let has_clustering = restrictions.has_role(Role::Clustering, table);
        let is_static = !roles.is_empty() && !roles.contains(&Role::Regular);
        self.whole = match action {
            Action::Delete(targets) if targets.is_empty() => {
                if self.guard.is_some() && !names_rows && !is_static {
                    refuse!(
                        "A DELETE with IF needs = on the whole PRIMARY KEY, unless it tests only static columns"
                    );
                }
                match (has_clustering, names_rows) {
                    (false, _) => Whole::DeletePartitions,
                    (true, true) => Whole::DeleteRows,
                    (true, false) => Whole::DeleteRanges(restrictions.spans(table)),
                }
            }
            _ if is_static && !has_clustering => Whole::Nothing,
            _ if !names_rows => refuse!(
                "This write needs = or IN on every clustering column: {}",
                names(table, Role::Clustering)
            ),
            Action::Insert(_) => Whole::MarkRows,
            _ if is_static => refuse!("A write of static columns alone cannot restrict clustering columns"),
            _ => Whole::Nothing,
        };
        if names_rows {
            let row = |values: &Vec<Value>| (table.clustering_key(values).into(), values[..].into());
            self.rows = restrictions.prefixes.iter().map(row).collect();
        }
        Ok(())
    }

    fn check_options(&self, restrictions: &Restrictions) -> Result<()> {
        let Using { timestamp, ttl_s } = self.using;
        if self.table.is_counter && (timestamp.is_some() || ttl_s.is_some() || self.guard.is_some()) {
            refuse!("A write of counters cannot have a TIMESTAMP, a TTL or an IF");
        }
        if self.guard.is_some() && timestamp.is_some() {
            refuse!("A write with IF cannot have a TIMESTAMP. Paxos chooses it");
        }
        let is_list = |test: &Test| test.operator == Operator::In && test.values.len() != 1;
        if self.guard.is_some() && restrictions.tests.iter().any(is_list) {
            refuse!("A write with IF must name one row, and cannot use IN on the PRIMARY KEY");
        }
        Ok(())
    }

    /// Returns the number of rows that the statement names.
    pub fn size(&self) -> usize {
        self.partitions.len() * self.rows.len().max(1)
    }

    pub fn spans(&self) -> impl Iterator<Item = Span> {
        self.rows.iter().map(|(key, _)| Span::with_prefix(key))
    }

    /// Returns the rows that the statement can change.
    fn reach(&self) -> Rc<[Span]> {
        match &self.whole {
            Whole::DeleteRanges(spans) => spans[..].into(),
            _ if self.rows.is_empty() => [Span::all()].into(),
            _ => self.spans().collect(),
        }
    }

    /// Returns whether the statement has to read its rows to say what it changes.
    fn reads_changes(&self) -> bool {
        self.table.capture == Capture::Rows || self.table.capture == Capture::Keys && self.rows.is_empty()
    }

    /// Returns the rows that the statement has to see under Paxos.
    pub fn seen(&self) -> Rc<[Span]> {
        if self.reads_changes() { self.reach() } else { self.spans().collect() }
    }

    /// Returns what the statement has to read before it can write its lists, or say what it changes.
    pub fn reads(&self) -> impl Iterator<Item = Selection> {
        let reads = self.reads_changes() || self.assignments.iter().any(Assignment::reads);
        let partitions = self.partitions.iter().filter(move |_| reads);
        partitions.map(|(key, _)| Selection::Partition { key: key.clone(), spans: self.seen(), filter: None })
    }

    /// Returns the rows that the statement changes, given the data before it and after it.
    pub fn changes(&self, versions: [&Fragment; 2], now_us: i64) -> Vec<Changed> {
        let (table, order, mut changes) = (&*self.table, self.table.declared_order(), Vec::new());
        let is_assigned =
            |position: usize| self.assignments.iter().any(|own| own.column.id == table.columns[position].id);
        let assigned: Rc<[usize]> = (0..order.len()).filter(|place| is_assigned(order[*place])).collect();
        let changed =
            |old, new| Changed { table: IndexId(table.id.0), old, new, assigned: Rc::clone(&assigned) };
        for (key, values) in &self.partitions {
            if !self.reads_changes() {
                let partition = Partition::new(Rc::clone(values));
                let keyed = |(_, clustering): &RowKey| {
                    let row = Row::new(Rc::clone(clustering));
                    sql_values::row_of(
                        Record { table, partition: &partition, row: Some(&row), now_us },
                        &order,
                    )
                };
                changes.extend(self.rows.iter().map(|row| changed(None, Some(keyed(row)))));
                continue;
            }
            let (partitions, spans) = (versions.map(|data| data.partition(key)), self.reach());
            let rows = partitions
                .iter()
                .flatten()
                .flat_map(|own| spans.iter().flat_map(|span| own.rows_within(span)));
            for row in BTreeSet::from_iter(rows.map(|(row, _)| row)) {
                let [old, new] = partitions.map(|partition| {
                    let record =
                        Record { table, partition: partition?, row: Some(partition?.row(row)?), now_us };
                    record.is_live().then(|| sql_values::row_of(record, &order))
                });
                changes.extend((old.is_some() || new.is_some()).then(|| changed(old, new)));
            }
        }
        changes
    }

    /// Returns whether checkers cannot follow all that the statement writes.
    pub fn is_unfollowed(&self) -> bool {
        let Some(followed) = &self.scope.followed else { return false };
        let is_followed = |column: ColumnId| followed.representative(self.table.id, column).is_some();
        followed.columns(self.table.id).is_empty()
            || !self.assignments.iter().all(|own| is_followed(own.column.id))
    }

    /// Returns the record of a row if that exists, or else that of the partition's static columns if those do.
    pub fn current<'r>(
        &'r self,
        partition: Option<&'r Partition>,
        row: Option<&RowKey>,
        now_us: i64,
    ) -> Option<Record<'r>> {
        let statics = Record { table: &self.table, partition: partition?, row: None, now_us };
        let own = Record { row: row.and_then(|(key, _)| statics.partition.row(key)), ..statics };
        [own, statics].into_iter().find(|record| record.is_live())
    }

    /// Adds the statement's cells and increments to `effect`.
    pub fn write(&self, data: &Fragment, clock: Clock, effect: &mut Effect) -> Result<()> {
        let ttl_s = self.using.ttl_s.unwrap_or(self.table.default_ttl_s);
        let stamp = Stamp {
            timestamp: self.using.timestamp.unwrap_or(clock.timestamp),
            now_us: clock.now_us,
            ends_us: (ttl_s > 0).then(|| clock.now_us + ttl_s * 1_000_000),
            write: self.scope.write_id,
        };
        for (key, values) in &self.partitions {
            let mut partition = Partition::new(Rc::clone(values));
            for target in self.rows.iter().map(Some).chain([None]) {
                let mut row = Row::new(target.map(|(_, values)| Rc::clone(values)).unwrap_or_default());
                let role = if target.is_some() { Role::Regular } else { Role::Static };
                for assignment in self.assignments.iter().filter(|own| own.column.role == role) {
                    assignment.write(
                        &mut row,
                        self.current(data.partition(key), target, clock.now_us),
                        stamp,
                    )?;
                    if let Operation::Increment(amount) = assignment.operation {
                        effect.increments.push(Increment {
                            partition: key.clone(),
                            key: Rc::clone(values),
                            row: target.cloned(),
                            column: assignment.column.id,
                            amount,
                            timestamp: stamp.timestamp,
                        });
                    }
                }
                self.write_whole(&mut partition, target, row, stamp);
            }
            effect.update.write(key, &partition);
        }
        Ok(())
    }

    /// Adds a row to a partition with its marker or tombstone, or the static row with the wider tombstones.
    fn write_whole(&self, partition: &mut Partition, target: Option<&RowKey>, mut row: Row, stamp: Stamp) {
        match (&self.whole, target) {
            (Whole::MarkRows, Some(_)) => row.put(ColumnId::MARKER, &[], stamp.cell(Value::Null, &[])),
            (Whole::DeleteRows, Some(_)) => row.put(ColumnId::DELETION, &[], stamp.tombstone()),
            (Whole::DeleteRanges(spans), None) => {
                spans.iter().for_each(|span| partition.delete_range(span, &stamp.tombstone()))
            }
            (Whole::DeletePartitions, None) => partition.delete(&stamp.tombstone()),
            _ => {}
        }
        match target {
            Some((key, _)) => partition.write_row(key, &row),
            None => partition.write_statics(&row),
        }
    }
}

/// Returns the relations that name a write's rows, and its assignments.
fn split(write: &Write, table: &Table, scope: &Scope) -> Result<(Vec<Relation>, Vec<Assignment>)> {
    let (mut relations, mut assignments) = (write.relations.clone(), Vec::<Assignment>::new());
    let mut assign = |target: &Term, value: Option<&Term>| {
        let new = Assignment::new(target, value, table, scope)?;
        let replaces = |own: &Assignment| matches!(own.operation, Operation::Set(_));
        if assignments.iter().any(|own| own.column.id == new.column.id && (replaces(own) || replaces(&new))) {
            refuse!("The column {} is set twice", new.column.name);
        }
        if assignments.len() > 2 * table.columns.len() + 100 {
            refuse!("The statement has too many assignments");
        }
        assignments.push(new);
        Ok(())
    };
    match &write.action {
        Action::Insert(_) if table.is_counter => refuse!("A table of counters takes no INSERT. Use UPDATE"),
        Action::Insert(values) => {
            for (name, value) in values {
                let (column, left) = (&table.columns[table.find(name)?], Term::Column(name.clone()));
                if column.is_key() {
                    relations.push(Relation { left, operator: Operator::Equal, values: vec![value.clone()] });
                } else if crate::expression::contains(value, &|term| *term == left) {
                    refuse!("An INSERT cannot use the old value of {name}. Use UPDATE");
                } else {
                    assign(&left, Some(value))?;
                }
            }
        }
        Action::Update(pairs) => pairs.iter().try_for_each(|(target, value)| assign(target, Some(value)))?,
        Action::Delete(targets) => targets.iter().try_for_each(|target| assign(target, None))?,
    }
    Ok((relations, assignments))
}

fn guard_of(condition: &Condition, table: &Table, scope: &Scope) -> Result<Guard> {
    let Condition::Columns(relations) = condition else {
        return Ok(Guard::Exists(matches!(condition, Condition::Exists)));
    };
    let tests =
        relations.iter().map(|relation| Test::new(relation, table, scope)).collect::<Result<Vec<_>>>()?;
    if tests.iter().any(|test| test.subject == Subject::Tuple || table.columns[test.columns.start].is_key()) {
        refuse!("An IF cannot test a PRIMARY KEY column. Put it into the WHERE clause");
    }
    Ok(Guard::Tests(tests))
}

fn names(table: &Table, role: Role) -> String {
    Vec::from_iter(table.columns[table.positions(role)].iter().map(|column| column.name.as_str())).join(", ")
}
