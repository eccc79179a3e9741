//! Generates the rows of the tables that no `INSERT` has filled.
//!
//! The first column of the primary key rises with a row's number. The last column of each unique key counts within the
//! rows that agree in its others. Every other column is spread over the rows by a permutation of its own, so that
//! columns are independent. Large tables are generated at a smaller scale, which only weights the cost of a scan.

use super::copies::{ColumnCopy, Copies, TableCopy};
use super::domains::{Domain, Domains, Reference, Size, references, unique_keys};
use super::script::{Hints, Script};
use super::shared_keys::SharedKey;
use super::tables::StoreTables;
use super::{at_line, mix};
use crate::error::Result;
use crate::execute::{Backend, Executor};
use crate::expr::{Expr, Op, columns_in};
use crate::schema::{Generation, Placement, Ranges, Scale, Schema, Table};
use faultline_rows::key::{IndexId, Key};
use faultline_rows::program::Session;
use faultline_rows::storage::{Exclusive, Storage};
use faultline_rows::store::{Change, Content, Store, Stored};
use faultline_rows::time::START_US;
use faultline_rows::value::{Row, Value};
use faultline_tables::database::{Detail, Place, Source, SourceError};
use faultline_tables::schema::Store as StoreKind;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// The rows of a table whose size nothing gives. A reference table has a hundredth of them.
pub const DEFAULT_ROWS: u64 = 100_000;
/// Most generated rows of one table, and of all tables beyond the least size of each.
const ROWS_MAX: u64 = 20_000;
const ALL_ROWS_MAX: u64 = 100_000;
/// The rows of a table of which only the schema is wanted, and of one whose plans are.
const SCHEMA_ROWS: u64 = 10;
const LEAST_ROWS: u64 = 200;
/// How often a row that breaks a check is drawn again.
const TRIES_MAX: u64 = 30;

fn rows_in(store: &Store, table: IndexId) -> Rc<[Row]> {
    store.entries_of(table).filter_map(|(key, _)| store.row(key).cloned()).collect()
}

pub struct Generated {
    pub domains: Domains,
    /// The declared number of each table's rows.
    pub rows: Vec<u64>,
    pub scale: u64,
}

/// Adds the generated rows to those of a script. `stores` has the store of each table.
pub(super) fn complete(
    script: &mut Script,
    schema: &mut Schema,
    stores: &[&StoreTables],
    copies: &Copies,
    source: &Source,
) -> std::result::Result<Generated, SourceError> {
    let (hints, no_hints, filled) = (script.hints.clone(), Hints::default(), script.filled.clone());
    let hints_of = |table: &Table| hints.get(&table.id).unwrap_or(&no_hints);
    let declared = |table: &Table| {
        let usual = if table.placement == Placement::Reference { DEFAULT_ROWS / 100 } else { DEFAULT_ROWS };
        hints_of(table).rows.unwrap_or(if filled.contains(&table.id) || table.is_index { 0 } else { usual })
    };
    let links_of = |schema: &Schema, place: usize| {
        references(&schema.tables[place], schema, hints_of(&schema.tables[place]), stores[place].dialect)
    };
    let parents = Vec::from_iter((0..schema.tables.len()).map(|place| {
        let mut links = links_of(schema, place);
        links.extend(copies.table_copy(place).map(|own| Reference {
            columns: vec![0],
            parent: Rc::clone(&schema.tables[own.source]),
            parent_columns: vec![0],
        }));
        links
    }));
    let texts = || Vec::from_iter(source.requests.iter().map(|(_, texts)| texts.join(" "))).join(" ");
    let is_choosy = source.detail == Detail::Most
        && schema.views.is_empty()
        && copies.columns.is_empty()
        && copies.tables.iter().all(|own| schema.tables[own.holder].is_index);
    let needed = is_choosy.then(|| needed_by(&texts(), schema, &parents));
    let is_needed = |table: &Table| {
        needed.as_ref().is_none_or(|needed| needed.contains(&table.id))
            || filled.iter().any(|id| schema.references_to(table.id).any(|(child, _)| child.id == *id))
    };
    let original = |place: usize| {
        copies
            .table_copy(place)
            .filter(|_| !schema.tables[place].is_index && !filled.contains(&schema.tables[place].id))
    };
    let size = |place: usize| {
        if is_needed(&schema.tables[place]) {
            declared(&schema.tables[original(place).map_or(place, |own| own.source)])
        } else {
            0
        }
    };
    let (sizes, originals): (Vec<u64>, Vec<_>) =
        (0..schema.tables.len()).map(|place| (size(place), original(place))).unzip();
    let rows_max = if let Detail::AtMost(rows) = source.detail { rows.into() } else { ROWS_MAX };
    let fits = |divisor: &u64| {
        sizes.iter().all(|rows| rows / divisor <= rows_max)
            && sizes.iter().map(|rows| rows / divisor).sum::<u64>() <= ALL_ROWS_MAX
    };
    let is_full = source.detail == Detail::Most && fits(&10);
    let mut divisors = (0..16).flat_map(|power| [1, 2, 5].map(|digit| digit * 10_u64.pow(power)));
    // Whether an inserted row has its parent can depend on how many are generated.
    let has_generated_parent = |(table, links): (&Rc<Table>, &Vec<Reference>)| {
        filled.contains(&table.id) && links.iter().any(|link| declared(&link.parent) > 0)
    };
    let is_sample = matches!(source.detail, Detail::Schema | Detail::Least)
        && !schema.tables.iter().zip(&parents).any(has_generated_parent);
    let (divisor, floor) = match source.detail {
        Detail::Schema if is_sample => (u64::MAX, SCHEMA_ROWS),
        Detail::Least if is_sample => (u64::MAX, LEAST_ROWS),
        _ => (
            divisors.find(|own| is_full || fits(own)).unwrap_or(u64::MAX),
            (ALL_ROWS_MAX / 2 / sizes.len().max(1) as u64).clamp(10, 1_000),
        ),
    };
    let (mut domains, mut declared_rows, mut inserted) =
        (Domains::default(), vec![0; sizes.len()], Vec::new());
    let session = Session { now_us: START_US, ..Session::default() };
    for place in parents_first(schema, &parents)
        .into_iter()
        .filter(|place| !schema.tables[*place].is_index)
        .collect::<Vec<_>>()
    {
        let (table, store) = (Rc::clone(&schema.tables[place]), stores[place]);
        let (own, links, given) =
            (hints_of(&table), links_of(schema, place), rows_in(&script.store, table.id));
        let (line, part) = (own.line, store.source.part);
        let located = move |error| SourceError { place: Place::Tables(part), ..at_line(line, error) };
        let size = Size {
            rows: sizes[place],
            divisor,
            floor,
            values_max: if is_full { 10 * ROWS_MAX } else { rows_max },
        };
        domains.add(&table, &links, own, size, store.dialect);
        let copied = Vec::from_iter(copies.columns.iter().filter(|copy| copy.holder == place).copied());
        let shared = originals[place]
            .iter()
            .flat_map(|copy| copy.columns.iter().map(|(own, original)| (*own, copy.source, *original)));
        for (column, source, original) in
            shared.chain(copied.iter().map(|copy| (copy.column, copy.source, copy.original)))
        {
            domains.share((&table, column), (schema.tables[source].id, original));
        }
        if store.source.store == StoreKind::RangeShards {
            place_by_ranges(place, schema, &domains, &given, &mut script.store);
        }
        let table = Rc::clone(&schema.tables[place]);
        let is_empty = |link: &&Reference| {
            link.parent.id != table.id && domains.rows.get(&link.parent.id).is_none_or(|rows| rows.is_empty())
        };
        let absent = Vec::from_iter(links.iter().filter(is_empty).flat_map(|link| link.columns.clone()));
        let mut executor = Executor::new(store.dialect, Rc::default(), &session, Backend::Nothing);
        let original =
            originals[place].map(|copy| (copy, Rc::clone(&domains.rows[&schema.tables[copy.source].id])));
        let count = original.as_ref().map_or_else(|| size.scaled(size.rows), |(_, rows)| rows.len() as u64);
        let before = script.store.clone();
        let generator = Generator {
            table: &table,
            domains: &domains.of_tables[&table.id],
            count,
            absent,
            shared_keys: SharedKey::all(&links, &domains),
            original,
            copied,
            sources: (schema, &before),
        };
        let made = generator.add_to(&mut script.store, &given, &mut executor).map_err(located)?;
        if made < count && originals[place].is_none() && !is_sample {
            script.part = part;
            script.skip(
                line,
                &format!(
                    "{} generated rows of {}, which its constraints do not allow",
                    count - made,
                    table.name
                ),
            );
        }
        let declared = originals[place].map_or(size.rows, |copy| declared_rows[copy.source]);
        let (factor, rows) =
            (if count == 0 { 1.0 } else { declared as f64 / count as f64 }, rows_in(&script.store, table.id));
        declared_rows[place] =
            given.len() as u64 + if is_sample { declared } else { (made as f64 * factor).round() as u64 };
        if factor > 1.0 {
            let of_column = |column| {
                // A column of a composite key has lost as many of its values as the parent's column.
                let of_parent = links.iter().filter(|link| link.columns.len() > 1).find_map(|link| {
                    let place = link.columns.iter().position(|own| *own == column)?;
                    Some(link.parent.scale.as_ref()?.values[link.parent_columns[place]])
                });
                let own = domains
                    .of(table.id, column)
                    .map(|(own, _)| own.declared as f64 / own.tuples.len().max(1) as f64);
                of_parent.or(own).unwrap_or(1.0)
            };
            let values = (0..table.columns.len()).map(of_column).collect();
            Rc::make_mut(&mut schema.tables[place]).scale = Some(Rc::new(Scale { rows: factor, values }));
        }
        add_entries(place, schema, &rows, &mut script.store);
        pass_ids(&table, schema, &rows, made > 0, &mut script.store);
        domains.rows.insert(table.id, rows);
        inserted.push((located, store.dialect, table, given));
    }
    let (whole, mut storage) = (Rc::new(schema.clone()), Exclusive::new(&mut script.store, 0..=u32::MAX));
    for (located, dialect, table, rows) in inserted {
        for row in rows.iter() {
            let mut executor =
                Executor::new(dialect, Rc::clone(&whole), &session, Backend::Storage(&mut storage));
            executor.check_parents(&table, None, row).map_err(located)?;
        }
    }
    Ok(Generated {
        domains,
        rows: declared_rows,
        scale: if schema.tables.iter().any(|table| table.scale.is_some()) { divisor } else { 1 },
    })
}

/// Makes the values of their shard keys place a table's rows and the entries of its global indexes.
fn place_by_ranges(place: usize, schema: &mut Schema, domains: &Domains, given: &[Row], store: &mut Store) {
    let table = Rc::clone(&schema.tables[place]);
    let entries = table.global_indexes().filter_map(|(index, id)| Some((id, index.parts[0].column()?)));
    for (id, column) in table.shard_key().first().map(|column| (table.id, *column)).into_iter().chain(entries)
    {
        let drawn = domains
            .of(table.id, column)
            .into_iter()
            .flat_map(|(domain, place)| domain.tuples.iter().map(move |tuple| &tuple[place]));
        let values = given.iter().map(|row| &row[column]).chain(drawn.filter(|_| given.is_empty()));
        let ranges = Ranges::new(values, table.columns[column].ty.collation());
        // Shards can join tables only if those share their ranges.
        let ranges = schema
            .tables
            .iter()
            .filter_map(|own| own.ranges.clone())
            .find(|own| **own == ranges)
            .unwrap_or_else(|| Rc::new(ranges));
        for own in schema.tables.iter_mut().filter(|own| own.id == id) {
            Rc::make_mut(own).ranges = Some(Rc::clone(&ranges));
            let before = store.clone();
            for (key, stored) in own.indexes.iter().flat_map(|index| before.entries_of(index.id)) {
                store.apply(&Change {
                    point: before.row(key).and_then(|row| own.point_of(row)),
                    ..Change::write(key, stored)
                });
            }
        }
    }
}

/// Returns the tables that a text names, those whose rows its deletes would look at, and all that they refer to.
fn needed_by(text: &str, schema: &Schema, parents: &[Vec<Reference>]) -> BTreeSet<IndexId> {
    let text = text.to_lowercase();
    let is_named = |name: &str| text.contains(&name.to_lowercase());
    let named = schema.tables.iter().filter(|table| {
        is_named(&table.name) || table.global_indexes().any(|(index, _)| is_named(&index.name))
    });
    let (mut needed, mut open) =
        (BTreeSet::new(), Vec::from_iter(named.map(|table| (Rc::clone(table), is_named("delete")))));
    while let Some((table, with_children)) = open.pop() {
        if needed.insert((table.id, with_children)) {
            let own = schema.tables.iter().zip(parents).filter(|(own, _)| own.id == table.id);
            open.extend(own.flat_map(|(_, links)| links).map(|link| (Rc::clone(&link.parent), false)));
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

/// Returns the places of the tables, each after those that it refers to, unless they refer to each other.
fn parents_first(schema: &Schema, parents: &[Vec<Reference>]) -> Vec<usize> {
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
    shared_keys: Vec<SharedKey>,
    /// The rows that it copies, if it is a copy of a table.
    original: Option<(&'g TableCopy, Rc<[Row]>)>,
    copied: Vec<ColumnCopy>,
    /// The tables that its columns copy.
    sources: (&'g Schema, &'g Store),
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

    /// Replaces the values that a row copies. Returns `None` if its original has no copy.
    fn with_copies(&self, number: u64, mut row: Vec<Value>) -> Option<Vec<Value>> {
        if let Some((copy, rows)) = &self.original {
            let own = copy.of(self.table, &rows[number as usize])?;
            copy.columns.iter().for_each(|(column, _)| row[*column] = own[*column].clone());
        }
        for ColumnCopy { column, by, source, original, .. } in &self.copied {
            let source = &self.sources.0.tables[*source];
            let found = self.sources.1.row(&source.key_of(&source.keyed([&row[*by]].into_iter())));
            row[*column] = found.map_or(Value::Null, |found| self.table.typed(*column, &found[*original]));
        }
        Some(row)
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
                self.shared_keys.iter().try_for_each(|key| key.complete(table, number, &mut row))?;
                let row = executor.with_computed(table, self.with_copies(number, row)?).ok()?;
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
