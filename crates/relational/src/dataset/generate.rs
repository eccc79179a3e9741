//! Generates the rows of the tables that no `INSERT` has filled.
//!
//! The first column of the primary key rises with a row's number. The last column of each unique key counts within the
//! rows that agree in its others. Every other column is spread over the rows by a permutation of its own, so that
//! columns are independent. Large tables are generated at a smaller scale, which only weights the cost of a scan.

use super::domains::{Domain, Domains, Reference, Size, columns_in, references, unique_keys};
use super::script::{Hints, Script};
use super::{Tables, at_line, mix};
use crate::error::Result;
use crate::execute::{Backend, Executor};
use crate::expr::{Expr, Op};
use crate::schema::{Generation, Placement, Scale, Schema, Table};
use crate::types::Type;
use faultline_rows::database::{SourceError, TableSummary};
use faultline_rows::key::{IndexId, Key};
use faultline_rows::program::Session;
use faultline_rows::storage::{Exclusive, Storage};
use faultline_rows::store::{Change, Content, HEADER_BYTES, Store, Stored};
use faultline_rows::time::START_US;
use faultline_rows::value::{Row, Value};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// The rows of a table whose size nothing gives. A reference table has a hundredth of them.
const DEFAULT_ROWS: u64 = 100_000;
/// Most generated rows of one table, and of all tables beyond the least size of each.
const ROWS_MAX: u64 = 20_000;
const ALL_ROWS_MAX: u64 = 100_000;
/// How often a row that breaks a check is drawn again.
const TRIES_MAX: u64 = 30;

fn rows_in(store: &Store, table: IndexId) -> Rc<[Row]> {
    store.entries_of(table).filter_map(|(key, _)| store.row(key).cloned()).collect()
}

/// Adds the generated rows to those of a script. `only_for` are the statements that the tables are for, if no run needs them.
pub(super) fn complete(
    mut script: Script,
    only_for: Option<&str>,
) -> std::result::Result<Tables, SourceError> {
    let (dialect, mut schema, hints) =
        (script.dialect, Schema::clone(&script.schema()), std::mem::take(&mut script.hints));
    let (no_hints, filled) = (Hints::default(), script.filled.clone());
    let hints_of = |table: &Table| hints.get(&table.id).unwrap_or(&no_hints);
    let declared = |table: &Table| {
        let usual = if table.placement == Placement::Reference { DEFAULT_ROWS / 100 } else { DEFAULT_ROWS };
        hints_of(table).rows.unwrap_or(if filled.contains(&table.id) || table.is_index { 0 } else { usual })
    };
    let needed = only_for
        .filter(|_| schema.views.is_empty())
        .map(|text| needed_by(text, &schema, &|table| references(table, &schema, hints_of(table), dialect)));
    let is_needed = |table: &Table| {
        needed.as_ref().is_none_or(|needed| needed.contains(&table.id))
            || filled.iter().any(|id| schema.references_to(table.id).any(|(child, _)| child.id == *id))
    };
    let sizes =
        Vec::from_iter(schema.tables.iter().map(|table| if is_needed(table) { declared(table) } else { 0 }));
    let fits = |divisor: &u64| {
        sizes.iter().all(|rows| rows / divisor <= ROWS_MAX)
            && sizes.iter().map(|rows| rows / divisor).sum::<u64>() <= ALL_ROWS_MAX
    };
    let is_full = only_for.is_some() && fits(&10);
    let divisor = (0..16)
        .flat_map(|power| [1, 2, 5].map(|digit| digit * 10_u64.pow(power)))
        .find(|divisor| is_full || fits(divisor))
        .unwrap_or(u64::MAX);
    let floor = (ALL_ROWS_MAX / 2 / sizes.len().max(1) as u64).clamp(10, 1_000);
    let (mut domains, mut summaries, mut inserted) = (Domains::default(), BTreeMap::new(), Vec::new());
    let session = Session { now_us: START_US, ..Session::default() };
    for place in parents_first(&schema, &|table| references(table, &schema, hints_of(table), dialect)) {
        let table = Rc::clone(&schema.tables[place]);
        if table.is_index {
            continue;
        }
        let (own, size) = (
            hints_of(&table),
            Size {
                rows: sizes[place],
                divisor,
                floor,
                values_max: if is_full { 10 * ROWS_MAX } else { ROWS_MAX },
            },
        );
        let links = references(&table, &schema, own, dialect);
        domains.add(&table, &links, own, size, dialect);
        let given = rows_in(&script.store, table.id);
        let is_empty = |link: &&Reference| {
            link.parent.id != table.id && domains.rows.get(&link.parent.id).is_none_or(|rows| rows.is_empty())
        };
        let absent = Vec::from_iter(links.iter().filter(is_empty).flat_map(|link| link.columns.clone()));
        let mut executor = Executor::new(dialect, Rc::default(), &session, Backend::Nothing);
        let generator = Generator {
            table: &table,
            domains: &domains.of_tables[&table.id],
            count: size.scaled(size.rows),
            absent,
        };
        let made = generator
            .add_to(&mut script.store, &given, &mut executor)
            .map_err(|error| at_line(own.line, error))?;
        if made < generator.count {
            script.skip(
                own.line,
                &format!(
                    "{} generated rows of {}, which its constraints do not allow",
                    generator.count - made,
                    table.name
                ),
            );
        }
        let factor = if generator.count == 0 { 1.0 } else { size.rows as f64 / generator.count as f64 };
        let rows = rows_in(&script.store, table.id);
        let declared_rows = (made as f64 * factor).round() as u64 + given.len() as u64;
        let is_skewed = |column: &usize| domains.of(table.id, *column).is_some_and(|(own, _)| own.is_skewed);
        let skewed_key =
            table.shard_key().into_iter().find(is_skewed).map(|own| table.columns[own].name.clone());
        let names = |columns: Vec<usize>| {
            columns.into_iter().map(|column| table.columns[column].name.clone()).collect()
        };
        summaries.insert(
            place,
            TableSummary {
                name: table.name.clone(),
                rows: declared_rows,
                simulated_rows: rows.len() as u64,
                bytes: declared_rows as f64 * f64::from(bytes_per_row(&table)),
                skewed_key,
                primary_key: if table.has_hidden_key() { Vec::new() } else { names(table.primary_key()) },
                shard_key: names(table.shard_key()),
            },
        );
        if factor > 1.0 {
            let of_column = |column| {
                domains
                    .of(table.id, column)
                    .map_or(1.0, |(own, _)| own.declared as f64 / own.tuples.len().max(1) as f64)
            };
            let values = (0..table.columns.len()).map(of_column).collect();
            Rc::make_mut(&mut schema.tables[place]).scale = Some(Rc::new(Scale { rows: factor, values }));
        }
        add_entries(place, &mut schema, &rows, &mut script.store);
        pass_ids(&table, &schema, &rows, made > 0, &mut script.store);
        domains.rows.insert(table.id, rows);
        inserted.push((own.line, table, given));
    }
    let schema = Rc::new(schema);
    script.store.apply(&Change {
        key: Key::schema(),
        content: Some(Content::Schema(Rc::clone(&schema) as _)),
        point: None,
    });
    let mut storage = Exclusive::new(&mut script.store, 0..=u32::MAX);
    for (line, table, row) in
        inserted.iter().flat_map(|(line, table, rows)| rows.iter().map(move |row| (line, table, row)))
    {
        let mut executor =
            Executor::new(dialect, Rc::clone(&schema), &session, Backend::Storage(&mut storage));
        executor.check_parents(table, None, row).map_err(|error| at_line(*line, error))?;
    }
    Ok(Tables {
        dialect,
        scale: if schema.tables.iter().any(|table| table.scale.is_some()) { divisor } else { 1 },
        schema,
        store: script.store,
        domains,
        summaries: summaries.into_values().collect(),
        skipped: script.skipped,
        shards: Default::default(),
        observed: Default::default(),
    })
}

/// Returns the tables that a text names, those whose rows its deletes would look at, and all that they refer to.
fn needed_by(
    text: &str,
    schema: &Schema,
    references: &dyn Fn(&Table) -> Vec<Reference>,
) -> BTreeSet<IndexId> {
    let text = text.to_lowercase();
    let is_named = |name: &str| text.contains(&name.to_lowercase());
    let named = schema.tables.iter().filter(|table| {
        is_named(&table.name) || table.global_indexes().any(|(index, _)| is_named(&index.name))
    });
    let (mut needed, mut open) =
        (BTreeSet::new(), Vec::from_iter(named.map(|table| (Rc::clone(table), is_named("delete")))));
    while let Some((table, with_children)) = open.pop() {
        if needed.insert((table.id, with_children)) {
            open.extend(references(&table).into_iter().map(|link| (link.parent, false)));
            open.extend(
                schema
                    .references_to(table.id)
                    .filter(|_| with_children)
                    .map(|(child, _)| (Rc::clone(child), true)),
            );
        }
    }
    needed.into_iter().map(|(id, _)| id).collect()
}

/// Gives the global indexes of the table at a place the entries of its generated rows, and its scale.
fn add_entries(place: usize, schema: &mut Schema, rows: &[Row], store: &mut Store) {
    let table = Rc::clone(&schema.tables[place]);
    for (index, id) in table.global_indexes() {
        let Some(entries) = schema.tables.iter_mut().find(|own| own.id == id) else { continue };
        let stored = |entry: Row| {
            (entries.key_of(&entry), Stored { point: entries.point_of(&entry), content: Content::Row(entry) })
        };
        let all = rows.iter().filter_map(|row| table.entry_of(index, row)).map(stored);
        let missing = all.filter(|(key, _)| store.get(key).is_none()).collect();
        store.add_all(missing);
        Rc::make_mut(entries).scale = table.scale.as_ref().map(|scale| {
            let values = table.entry_columns(index).into_iter().map(|column| scale.values[column]).collect();
            Rc::new(Scale { rows: scale.rows, values })
        });
    }
}

/// Returns the space that a row and its index entries take. A text is taken to fill half of its declared length.
fn bytes_per_row(table: &Table) -> u32 {
    let of_column = |column: usize| match &table.columns[column].ty {
        Type::Text { length: Some(length), .. } => length.div_ceil(2).min(10_000),
        Type::Text { .. } | Type::Json { .. } | Type::Bytes | Type::Array(_) => 100,
        Type::Uuid => 16,
        Type::Bool | Type::Enum(_) => 1,
        Type::Int { bits: ..=32, .. } | Type::Real => 4,
        _ => 8,
    };
    let of_entry = |columns: BTreeSet<usize>| HEADER_BYTES + columns.into_iter().map(of_column).sum::<u32>();
    let entries = table.indexes[1..].iter().map(|index| {
        of_entry(
            index.parts.iter().flat_map(|part| columns_in(&part.value)).chain(table.primary_key()).collect(),
        )
    });
    of_entry((0..table.columns.len()).collect()) + entries.sum::<u32>()
}

/// Returns the places of the tables, each after those that it refers to, unless they refer to each other.
fn parents_first(schema: &Schema, references: &dyn Fn(&Table) -> Vec<Reference>) -> Vec<usize> {
    let parents = Vec::from_iter(schema.tables.iter().map(|table| references(table)));
    let (mut order, mut left) = (Vec::new(), Vec::from_iter(0..schema.tables.len()));
    let mut done = BTreeSet::new();
    while !left.is_empty() {
        let is_ready = |place: &usize, is_strict: bool| {
            let table = &schema.tables[*place];
            let is_optional = |link: &Reference| {
                !is_strict && link.columns.iter().all(|own| !table.columns[*own].is_required)
            };
            parents[*place]
                .iter()
                .all(|link| link.parent.id == table.id || done.contains(&link.parent.id) || is_optional(link))
        };
        let next = [true, false]
            .into_iter()
            .find_map(|is_strict| left.iter().position(|own| is_ready(own, is_strict)));
        let place = left.remove(next.unwrap_or(0));
        done.insert(schema.tables[place].id);
        order.push(place);
    }
    order
}

/// Moves a table's sequences past the ids of its generated rows.
fn pass_ids(table: &Table, schema: &Schema, rows: &[Row], has_generated: bool, store: &mut Store) {
    fn sequence_in(expr: &Expr) -> Option<u32> {
        if let Op::Sequence(id) = expr.op { Some(id) } else { expr.arguments.iter().find_map(sequence_in) }
    }
    for (place, column) in table.columns.iter().enumerate().filter(|_| has_generated) {
        let id = if let Generation::AutoIncrement(id) = column.generation {
            Some(id)
        } else {
            column.default.as_ref().and_then(sequence_in)
        };
        let highest =
            rows.iter().filter_map(|row| if let Value::Int(id) = row[place] { Some(id) } else { None }).max();
        if let Some((sequence, highest)) = schema.sequences.iter().find(|own| Some(own.id) == id).zip(highest)
        {
            drop(
                Exclusive::new(store, 0..=u32::MAX)
                    .advance(sequence.counter, &|last| last.unwrap_or(highest).max(highest)),
            );
        }
    }
}

struct Generator<'g> {
    table: &'g Table,
    domains: &'g [Domain],
    count: u64,
    /// The columns that refer to a table without rows, and so are `NULL`.
    absent: Vec<usize>,
}

impl Generator<'_> {
    /// Returns, for each domain, which of its values each row has.
    fn choices(&self) -> Vec<Vec<u64>> {
        let (count, first) = (self.count, self.table.primary_key()[0]);
        let spread = |(place, domain): (usize, &Domain)| {
            // Equal numbers share a shard, and an entry of a global index should share one with its row only by chance.
            let is_global = self
                .table
                .global_indexes()
                .any(|(index, _)| index.parts[0].column() == Some(domain.columns[0]));
            let is_distinct = domain.tuples.len() as u64 >= count && !domain.is_skewed && !is_global;
            let step =
                if is_distinct || domain.columns.contains(&first) { 1 } else { shuffle_step(count, place) };
            Vec::from_iter((0..count).map(|row| quantile(row * step % count, count, domain)))
        };
        let mut choices = Vec::from_iter(self.domains.iter().enumerate().map(spread));
        let mut settled = BTreeSet::new();
        for key in unique_keys(self.table) {
            let mut places = Vec::from_iter(
                key.iter()
                    .filter_map(|column| self.domains.iter().position(|own| own.columns.contains(column))),
            );
            places.dedup();
            let Some(last) = places.iter().rposition(|place| !settled.contains(place)) else { continue };
            settled.extend(places.iter().copied());
            let counted = places.remove(last);
            let values = self.domains[counted].tuples.len().max(1) as u64;
            // For each group: where it begins to count, and how far it has come.
            let mut groups: BTreeMap<Vec<u64>, (u64, u64)> = BTreeMap::new();
            let next = |row: u64| {
                let group = places.iter().map(|own| choices[*own][row as usize]).collect();
                let (start, seen) = groups.entry(group).or_insert((row, 0));
                *seen += 1;
                match *seen - 1 {
                    _ if values >= count => row,
                    before if before < values => (*start + before) % values,
                    before => before,
                }
            };
            choices[counted] = (0..count).map(next).collect();
        }
        choices
    }

    fn row(&self, choice: impl Fn(usize) -> u64) -> Vec<Value> {
        let mut row = vec![Value::Null; self.table.columns.len()];
        for (place, domain) in self.domains.iter().enumerate() {
            let k = choice(place);
            match (domain.tuples.get(k as usize), &domain.more) {
                (None, Some(more)) => row[domain.columns[0]] = more.value(k),
                (tuple, _) => {
                    let tuple = tuple.or(domain.tuples.last()).into_iter().flat_map(|tuple| tuple.iter());
                    domain.columns.iter().zip(tuple).for_each(|(column, value)| row[*column] = value.clone());
                }
            }
        }
        self.absent.iter().for_each(|column| row[*column] = Value::Null);
        row
    }

    /// Adds the rows to a store that has `given` ones, and returns how many of them the constraints have allowed.
    fn add_to(&self, store: &mut Store, given: &[Row], executor: &mut Executor) -> Result<u64> {
        let table = self.table;
        let keyed = BTreeSet::from_iter(unique_keys(table).flatten());
        let checked = BTreeSet::from_iter(table.checks.iter().flat_map(|check| columns_in(&check.condition)));
        let is_free = |place: usize| {
            self.domains[place].columns.iter().all(|own| checked.contains(own) && !keyed.contains(own))
        };
        let (choices, mut unique, mut all, mut made) = (self.choices(), BTreeSet::new(), Vec::new(), 0);
        for row in given {
            unique
                .extend(executor.entries(table, row)?.into_iter().flatten().filter_map(|entry| entry.unique));
        }
        for number in 0..self.count {
            let attempt = |attempt: u64| {
                let drawn = |place: usize| mix(number << 24 ^ attempt << 12 ^ place as u64);
                let mut row = self.row(|place| match attempt > 0 && is_free(place) {
                    true => drawn(place) % self.domains[place].tuples.len().max(1) as u64,
                    false => choices[place][number as usize],
                });
                // Some checks hold only if one of their columns is `NULL`.
                for place in (0..self.domains.len())
                    .filter(|own| attempt > TRIES_MAX / 2 && is_free(*own) && drawn(*own) >> 63 == 1)
                {
                    let optional =
                        self.domains[place].columns.iter().filter(|own| !table.columns[**own].is_required);
                    optional.for_each(|column| row[*column] = Value::Null);
                }
                let row = executor.with_computed(table, row).ok()?;
                executor.check_row(table, &row).ok().map(|()| row)
            };
            let Some(row) = (0..if checked.is_empty() { 1 } else { TRIES_MAX }).find_map(attempt) else {
                continue;
            };
            let Ok(entries) = executor.entries(table, &row) else { continue };
            let entries = Vec::from_iter(entries.into_iter().flatten());
            if !entries.iter().filter_map(|entry| entry.unique.as_ref()).any(|key| unique.contains(key)) {
                unique.extend(entries.iter().filter_map(|entry| entry.unique.clone()));
                all.extend(entries.into_iter().map(|entry| -> (Key, Stored) { (entry.key, entry.stored) }));
                made += 1;
            }
        }
        store.add_all(all);
        Ok(made)
    }
}

/// Returns the value at a position of a sorted column.
pub fn quantile(position: u64, positions: u64, domain: &Domain) -> u64 {
    let values = domain.tuples.len().max(1) as u64;
    if !domain.is_skewed {
        return position * values / positions;
    }
    // Value k gets a share of ln((k + 1) / k), which is about 1/k.
    (libm::exp(position as f64 / positions as f64 * libm::log(values as f64 + 1.0)) as u64).clamp(1, values)
        - 1
}

/// Returns the step of a column's permutation of the rows. The multiples of the square roots of different primes
/// are jointly equidistributed (Kronecker), which makes the columns independent.
fn shuffle_step(rows: u64, column: usize) -> u64 {
    fn greatest_common_divisor(one: u64, other: u64) -> u64 {
        if other == 0 { one } else { greatest_common_divisor(other, one % other) }
    }
    let mut primes = (2_u32..).filter(|number| (2..=number.isqrt()).all(|divisor| number % divisor != 0));
    let nearest = (f64::from(primes.nth(column).unwrap_or(2)).sqrt().fract() * rows as f64) as u64;
    (nearest..=nearest + rows).find(|step| greatest_common_divisor(*step, rows) == 1).unwrap_or(1)
}
