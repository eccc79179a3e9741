//! Rewrites SQL statements as statements that each name their partition.

use super::tables::{Arrangement, Tables, Values, assignments, insert};
use super::upkeep::Write;
use crate::mentions::Mentions;
use faultline_query::explanation::amount;
use faultline_tables::outline::{Item, Operator, Outline, Verb};
use faultline_tables::schema::{ColumnId, Table};
use faultline_texts::text;
use std::collections::{BTreeMap, BTreeSet};

/// A table with at most this many rows can be read whole.
const SCANNED_ROWS_MAX: f64 = 1_000.0;
/// The rows of a partition above which Cassandra's operators split it.
const PARTITION_ROWS_MAX: f64 = 100_000.0;

/// Most rows for each of which the application looks up a partner.
const LOOKUPS_MAX: f64 = 100.0;

/// The CQL for one query.
#[derive(Default)]
pub struct Draft {
    pub statements: Vec<String>,
    pub writes: Vec<Write>,
    pub notes: Vec<String>,
    /// The partitions that it names, each as its table and the values of its key.
    partitions: BTreeSet<(String, Vec<String>)>,
    /// Whether one statement reads, or writes, several partitions.
    reads_several: bool,
    pub writes_several: bool,
    /// The number of conditions so far, which tells their parameters apart.
    conditions: usize,
}

/// For each column whose values are known, what follows it in a `WHERE`, such as `= ?`.
type Known = BTreeMap<ColumnId, String>;

/// What a statement wants of one table's rows.
#[derive(Default)]
struct Read {
    needed: BTreeSet<usize>,
    /// The columns whose values later statements use.
    passed: BTreeSet<usize>,
    /// Whether the application then drops or groups rows, so that the read can have no limit.
    is_filtered: bool,
}

/// Returns a statement's pairs of joined columns, in both directions.
fn joined(outline: &Outline) -> impl Iterator<Item = (ColumnId, ColumnId)> {
    outline
        .joins
        .iter()
        .flat_map(|[one, other]| [(*one, *other), (*other, *one)])
        .filter(|(one, other)| one.table != other.table)
}

fn has_totals(outline: &Outline) -> bool {
    outline.returned.iter().any(|(_, item)| matches!(item, Item::Total(..)))
}

fn known_columns(known: &Known, table: usize) -> Vec<usize> {
    known.keys().filter(|own| own.table == table).map(|own| own.column).collect()
}

/// Returns the unique key whose values are known, if there is one.
fn unique_key(known: &Known, table: usize, tables: &Tables) -> Option<Vec<usize>> {
    let columns = known_columns(known, table);
    tables.columns.schema.tables[table]
        .unique_keys()
        .find(|key| key.iter().all(|own| columns.contains(own)))
        .cloned()
}

/// Returns whether each row of `table` has at most one partner in `other`: their join completes a unique key there.
fn is_to_one(outline: &Outline, known: &Known, [table, other]: [usize; 2], tables: &Tables) -> bool {
    let is_joined = |id: ColumnId| joined(outline).any(|(own, partner)| own.table == table && partner == id);
    let is_given = |id: ColumnId| known.get(&id).is_some_and(|values| values.starts_with('='));
    tables.columns.schema.tables[other].unique_keys().any(|key| {
        let mut key = key.iter().map(|column| ColumnId { table: other, column: *column });
        key.clone().any(is_joined) && key.all(|id| is_joined(id) || is_given(id))
    })
}

/// Returns the column by which `table` can keep copies of the columns of `other`: it is joined with that table's
/// primary key, and no third table is joined with that table.
fn copying_column(outline: &Outline, [table, other]: [usize; 2], tables: &Tables) -> Option<ColumnId> {
    let pairs = || joined(outline).filter(|(own, _)| own.table == other);
    let key = &tables.columns.schema.tables[other].primary_key;
    let (_, by) = pairs().find(|(own, _)| *key == [own.column])?;
    pairs().all(|(_, partner)| partner.table == table).then_some(by)
}

/// Makes a read return copies of the columns of `other`, which its column `by` refers to.
fn add_copies(
    outline: &Outline,
    mentions: &Mentions,
    (by, other): (ColumnId, usize),
    read: &mut Read,
    tables: &mut Tables,
) {
    let key = tables.columns.schema.tables[other].primary_key[0];
    // Joined rows are taken to agree in further keys, such as their tenant.
    let compared = joined(outline).map(|(own, _)| own).filter(|own| !tables.columns.is_key(*own));
    let tested = outline.conditions.iter().map(|own| own.column).chain(compared);
    let tested = Vec::from_iter(tested.filter(|own| own.table == other).map(|own| own.column));
    read.is_filtered |= !tested.is_empty();
    for column in needed_columns(outline, mentions, other, tables).into_iter().chain(tested) {
        let original = ColumnId { table: other, column };
        read.needed.insert(if column == key { by.column } else { tables.copied_column(by, original) });
    }
}

fn conditions(known: &Known, table: usize, columns: &[usize], tables: &Tables) -> Vec<String> {
    let name = |column: &usize| &tables.schema.tables[table].columns[*column].name;
    columns
        .iter()
        .map(|column| format!("{} {}", name(column), known[&ColumnId { table, column: *column }]))
        .collect()
}

/// Returns the columns of a table that the application needs to finish a statement. All are needed if it computes a result.
fn needed_columns(outline: &Outline, mentions: &Mentions, table: usize, tables: &Tables) -> BTreeSet<usize> {
    let items =
        || outline.returned.iter().map(|(_, item)| item).chain(outline.order.iter().map(|(item, _)| item));
    if items().any(|item| *item == Item::Computed) {
        return (0..tables.columns.schema.tables[table].columns.len()).collect();
    }
    let named = items().filter_map(|item| {
        if let Item::Column(id) | Item::Total(_, Some(id)) = item { Some(id) } else { None }
    });
    named.filter(|own| own.table == table).map(|own| own.column).chain(mentions.of(table)).collect()
}

impl Draft {
    /// Adds the CQL for a statement, and the tables that it needs. Fails if a ring would have to scan a large table.
    pub fn add(&mut self, outline: &Outline, mentions: &Mentions, tables: &mut Tables) -> Result<(), String> {
        let mut known = self.known(outline, tables);
        match outline.verb {
            Verb::Select => self.add_select(outline, mentions, &mut known, tables),
            _ if outline.tables.len() > 1 => Err(text!("shard.ring.cannot.write-join").to_string()),
            Verb::Insert => {
                let (table, own) = (outline.tables[0], &tables.schema.tables[outline.tables[0]]);
                // A ring has no defaults, so the application supplies them.
                let columns = (0..own.columns.len()).filter(|column| own.columns[*column].copy.is_none());
                let (new, place) = (self.new_values(own, columns), self.statements.len());
                self.partitions.insert((own.name.clone(), new.values().cloned().collect()));
                self.statements.push(insert(own, &new));
                self.note_if(!outline.is_complete, text!("shard.ring.note.insert").to_string());
                let (verb, condition) = (Verb::Insert, String::new());
                self.writes.push(Write { verb, table, place, condition, known: new.clone(), new });
                tables.use_table(table, &[]);
                Ok(())
            }
            Verb::Update | Verb::Delete => self.add_change(outline, mentions, &mut known, tables),
        }
    }

    pub fn has_one_partition(&self) -> bool {
        self.partitions.len() == 1 && !self.reads_several && !self.writes_several
    }

    /// Notes the partition of `holder` that the next statement names. Returns whether it names a list of them.
    fn name_partition(&mut self, holder: &str, table: usize, known: &Known, tables: &Tables) -> bool {
        let (own, source) =
            (tables.schema.find(holder).map(|own| &tables.schema.tables[own]), &tables.schema.tables[table]);
        let key = own.into_iter().flat_map(|own| own.names(&own.shard_key));
        let values = key.filter_map(|name| known.get(&ColumnId { table, column: source.find(&name)? }));
        // A `?` has another value in each statement.
        let values = Vec::from_iter(values.map(|own| own.replace('?', &self.statements.len().to_string())));
        let has_list = values.iter().any(|own| own.starts_with("IN"));
        self.partitions.insert((holder.to_string(), values));
        has_list
    }

    /// Names the values that a write sets, so that its upkeep can use them too.
    fn new_values(&self, table: &Table, columns: impl IntoIterator<Item = usize>) -> Values {
        let ending =
            if self.writes.is_empty() { String::new() } else { format!("_{}", self.writes.len() + 1) };
        columns.into_iter().map(|own| (own, format!(":new_{}{ending}", table.columns[own].name))).collect()
    }

    pub fn note_if(&mut self, applies: bool, note: String) {
        self.notes.extend((applies && !self.notes.contains(&note)).then_some(note));
    }

    fn known(&mut self, outline: &Outline, tables: &Tables) -> Known {
        let mut known = Known::new();
        for condition in outline.conditions.iter().filter(|own| own.operator == Operator::Equal) {
            // A value that several statements use needs a name.
            let is_shared = outline.is_write() || joined(outline).any(|(own, _)| own == condition.column);
            self.conditions += 1;
            let name = format!("{}_{}", tables.schema.column(condition.column).name, self.conditions);
            let values = match condition.operands.len() {
                1 if is_shared => format!("= :{name}"),
                1 => "= ?".to_string(),
                count if outline.is_write() => {
                    format!(
                        "IN ({})",
                        Vec::from_iter((1..=count).map(|own| format!(":{name}_{own}"))).join(", ")
                    )
                }
                count => format!("IN ({})", vec!["?"; count].join(", ")),
            };
            known.insert(condition.column, values);
        }
        for _ in 1..outline.tables.len() {
            for (from, to) in joined(outline) {
                if let Some(values) = known.get(&from).cloned() {
                    known.entry(to).or_insert(values);
                }
            }
        }
        known
    }

    fn add_select(
        &mut self,
        outline: &Outline,
        mentions: &Mentions,
        known: &mut Known,
        tables: &mut Tables,
    ) -> Result<(), String> {
        let mut open = outline.tables.clone();
        self.note_if(!outline.is_complete, text!("shard.ring.note.application").to_string());
        while !open.is_empty() {
            let rows = |table: usize| {
                tables.columns.rows(table) / tables.columns.key_values(table, &known_columns(known, table))
            };
            // A table that other rows refer to is read after those, unless it has a key or an equality of its own.
            let is_looked_up = |table: usize| {
                let is_joined =
                    |column: usize| joined(outline).any(|(own, _)| own == ColumnId { table, column });
                unique_key(known, table, tables).is_none()
                    && known_columns(known, table).into_iter().all(is_joined)
                    && open.iter().any(|other| is_to_one(outline, known, [*other, table], tables))
            };
            let rank = |place: &usize| {
                let table = open[*place];
                (known_columns(known, table).is_empty(), is_looked_up(table), rows(table) as u64)
            };
            let table = open.remove((0..open.len()).min_by_key(rank).unwrap_or(0));
            let needed = needed_columns(outline, mentions, table, tables);
            let mut read = Read { needed, is_filtered: !mentions.tested.is_empty(), ..Read::default() };
            if known_columns(known, table).is_empty() {
                self.add_scan(outline, table, tables)?;
                continue;
            }
            // A part of a join's key, such as the tenant, would fetch far more rows than have partners.
            let is_unknown = |(own, other): (ColumnId, ColumnId)| {
                own.table == table && !open.contains(&other.table) && !known.contains_key(&own)
            };
            if joined(outline).any(is_unknown) && rows(table) > SCANNED_ROWS_MAX {
                return Err(text!(
                    "shard.ring.cannot.join",
                    table = tables.columns.schema.tables[table].name
                ));
            }
            let limit = outline.limit.filter(|_| !has_totals(outline));
            let has_few = rows(table).min(limit.map_or(f64::MAX, |own| own as f64)) <= LOOKUPS_MAX;
            let is_one = unique_key(known, table, tables).is_some_and(|key| {
                key.into_iter().all(|column| known[&ColumnId { table, column }].starts_with('='))
            });
            for (own, partner) in joined(outline).filter(|(own, _)| own.table == table) {
                let pair = [table, partner.table];
                let copying = copying_column(outline, pair, tables).filter(|_| !is_one);
                let is_found = !open.contains(&partner.table) || known.contains_key(&partner);
                if !is_found && copying == Some(own) {
                    add_copies(outline, mentions, (own, partner.table), &mut read, tables);
                    open.retain(|other| *other != partner.table);
                } else if !is_found
                    && (is_one || has_few && copying.is_none() && is_to_one(outline, known, pair, tables))
                {
                    read.passed.insert(own.column);
                    known.insert(partner, format!("= :{}", tables.alias(own)));
                    let name = &tables.schema.tables[partner.table].name;
                    self.note_if(!is_one, text!("shard.ring.note.each-partner", table = name));
                    read.is_filtered |=
                        !is_one && outline.conditions.iter().any(|own| open.contains(&own.column.table));
                } else {
                    read.needed.insert(own.column);
                }
            }
            self.add_read(outline, known, table, read, tables);
        }
        self.note_if(
            self.statements.len() > 1 && outline.tables.len() > 1,
            text!("shard.ring.note.join").to_string(),
        );
        Ok(())
    }

    fn add_scan(&mut self, outline: &Outline, table: usize, tables: &mut Tables) -> Result<(), String> {
        let is_joined =
            outline.tables.len() > 1 && outline.conditions.iter().any(|own| own.operator == Operator::Equal);
        let name = &tables.columns.schema.tables[table].name;
        match tables.columns.rows(table) > SCANNED_ROWS_MAX {
            true if is_joined => return Err(text!("shard.ring.cannot.join", table = name)),
            true => return Err(text!("shard.ring.cannot.scan", table = name)),
            false => self.note_if(true, text!("shard.ring.note.scan", table = name)),
        }
        tables.use_table(table, &[]);
        self.reads_several = true;
        self.statements.push(format!("SELECT * FROM {}", tables.schema.tables[table].name));
        Ok(())
    }

    /// Adds the read of one table.
    fn add_read(
        &mut self,
        outline: &Outline,
        known: &Known,
        table: usize,
        Read { mut needed, passed, is_filtered }: Read,
        tables: &mut Tables,
    ) {
        let unique = unique_key(known, table, tables);
        let partition = unique.clone().unwrap_or_else(|| known_columns(known, table));
        let of_item = |(item, is_descending): &(Item, bool)| {
            Some((item.column().filter(|own| own.table == table)?.column, *is_descending))
        };
        let has_list =
            partition.iter().any(|column| known[&ColumnId { table, column: *column }].starts_with("IN"));
        let order = outline
            .order
            .iter()
            .map(of_item)
            .collect::<Option<Vec<_>>>()
            .filter(|_| unique.is_none() && !has_list);
        let mut clustering = order.clone().unwrap_or_default();
        clustering.retain(|(column, _)| !partition.contains(column));
        let sorted = clustering
            .first()
            .map(|(column, is_descending)| (*column, if *is_descending { "DESC" } else { "ASC" }));
        let is_own = |column: ColumnId| column.table == table && !partition.contains(&column.column);
        let (ranges, mut others): (Vec<_>, Vec<_>) =
            (outline.conditions.iter().filter(|own| is_own(own.column))).partition(|own| {
                !matches!(own.operator, Operator::Equal | Operator::NotEqual) && unique.is_none()
            });
        clustering.extend(ranges.first().filter(|_| sorted.is_none()).map(|own| (own.column.column, false)));
        let (mut tests, mut bounds) = (conditions(known, table, &partition, tables), BTreeSet::new());
        for range in ranges {
            let is_lower = matches!(range.operator, Operator::Greater | Operator::AtLeast);
            if clustering[0].0 == range.column.column && bounds.insert(is_lower) {
                tests.push(format!(
                    "{} {} ?",
                    tables.schema.column(range.column).name,
                    range.operator.symbol()
                ));
            } else {
                others.push(range);
            }
        }
        needed.extend(others.iter().map(|own| own.column.column));
        let is_exact = !is_filtered
            && others.is_empty()
            && (order.is_some() || unique.is_some() || outline.order.is_empty());
        self.note_if(!is_exact, text!("shard.ring.note.application").to_string());
        let rows = tables.columns.rows(table) / tables.columns.key_values(table, &partition);
        needed.extend((needed.is_empty() && passed.is_empty()).then_some(partition[0]));
        let holder = tables.arranged(
            table,
            &Arrangement { partition, clustering },
            &Vec::from_iter(&needed | &passed),
        );
        self.reads_several |= self.name_partition(&holder, table, known, tables);
        self.note_if(
            rows > PARTITION_ROWS_MAX,
            text!("shard.ring.note.large", table = holder, rows = amount(rows)),
        );
        let name = |column: usize| tables.schema.tables[table].columns[column].name.clone();
        let aliased = passed
            .into_iter()
            .map(|column| format!("{} AS {}", name(column), tables.alias(ColumnId { table, column })));
        let items = Vec::from_iter(needed.into_iter().map(name).chain(aliased)).join(", ");
        let mut text = format!("SELECT {items} FROM {holder} WHERE {}", tests.join(" AND "));
        text.extend(sorted.map(|(column, direction)| format!(" ORDER BY {} {direction}", name(column))));
        let limit =
            outline.limit.filter(|limit| *limit > 0 && is_exact && !has_totals(outline) && unique.is_none());
        text.extend(limit.map(|limit| format!(" LIMIT {}", limit.min(i32::MAX as u64))));
        self.statements.push(text);
    }

    /// Adds an `UPDATE` or a `DELETE`, which has to name whole primary keys. A read finds those first, if need be.
    fn add_change(
        &mut self,
        outline: &Outline,
        mentions: &Mentions,
        known: &mut Known,
        tables: &mut Tables,
    ) -> Result<(), String> {
        let (table, own) = (outline.tables[0], tables.schema.tables[outline.tables[0]].clone());
        let columns = Vec::from_iter(BTreeSet::from_iter(outline.written.iter().map(|(column, _)| *column)));
        let name = &tables.columns.schema.tables[table].name;
        if known_columns(known, table).is_empty() {
            return Err(text!("shard.ring.cannot.scan", table = name));
        } else if columns.iter().any(|column| own.primary_key.contains(column)) {
            return Err(text!("shard.ring.cannot.key", table = name));
        }
        let returned = outline.returned.iter().filter_map(|(_, item)| Some(item.column()?.column));
        let needed = BTreeSet::from_iter(mentions.of(table).chain(returned));
        let missing = BTreeSet::from_iter(
            own.primary_key
                .iter()
                .copied()
                .filter(|column| !known.contains_key(&ColumnId { table, column: *column })),
        );
        let has_tests = outline.conditions.iter().any(|test| !own.primary_key.contains(&test.column.column));
        let has_list = known.values().any(|own| own.starts_with("IN"));
        let is_repeated = unique_key(known, table, tables).is_none() || has_list && !missing.is_empty();
        self.note_if(is_repeated, text!("shard.ring.note.each-row").to_string());
        self.writes_several |= is_repeated && own.shard_key.iter().any(|column| missing.contains(column));
        self.note_if(
            !needed.is_empty() || has_tests && missing.is_empty(),
            text!("shard.ring.note.read-first").to_string(),
        );
        if !needed.is_empty() || !missing.is_empty() || has_tests {
            let read = Read { needed, passed: missing.clone(), is_filtered: !mentions.tested.is_empty() };
            self.add_read(outline, known, table, read, tables);
        }
        let named = unique_key(known, table, tables).unwrap_or_else(|| known_columns(known, table));
        let found = missing.into_iter().map(|column| ColumnId { table, column });
        known.extend(found.map(|id| (id, format!("= :{}", tables.alias(id)))));
        self.writes_several |= self.name_partition(&own.name, table, known, tables);
        let key = conditions(known, table, &own.primary_key, tables).join(" AND ");
        let (new, place) = (self.new_values(&own, columns), self.statements.len());
        let set = assignments(&own, &new, ", ");
        self.statements.push(match outline.verb {
            Verb::Update => format!("UPDATE {} SET {set} WHERE {key}", own.name),
            _ => format!("DELETE FROM {} WHERE {key}", own.name),
        });
        let value = |column: &usize| {
            Some((*column, known[&ColumnId { table, column: *column }].strip_prefix("= ")?.to_string()))
        };
        let known = named.iter().chain(&own.primary_key).filter_map(value).collect();
        self.writes.push(Write { verb: outline.verb, table, place, condition: key, known, new });
        tables.use_table(table, &[]);
        Ok(())
    }
}
