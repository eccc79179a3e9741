//! Chooses the order in which a shard joins its tables, and the index by which it reads each.
//!
//! The choice follows MySQL 8.4 with InnoDB: rows are stored in the primary key, and every other index ends with
//! it. An index serves equalities on its first columns and then one range. It saves a sort if its next columns are
//! those of `ORDER BY`. A join without an index is a hash join. Left out: index merges and skip scans.

use super::binding::Bound;
use crate::QueryError;
use faultline_tables::data::SortColumn;
use faultline_tables::plan::{Access, Condition, Field, Item, Step, Test, Value};
use faultline_tables::schema::Table;
use faultline_texts_core::text;

/// The cost of a row that is found in a secondary index and then read from the table, where a scanned row costs 1.
/// It makes a scan cheaper than a range of more than about a quarter of the table.
const INDIRECT_ROW_COST: f64 = 3.5;
const SORTED_ROW_COST: f64 = 0.1;
/// Maximum number of key values that the `IN` lists of one table combine to.
const COMBINATIONS_MAX: usize = 10_000;

/// How a shard reads one table. It becomes a [`Step`] once it is chosen.
#[derive(Clone)]
pub struct Choice {
    pub source: usize,
    pub access: Access,
    pub key: Vec<SortColumn>,
    pub seek: Vec<Condition>,
    pub filters: Vec<Condition>,
    /// `Some` if the index returns the rows in the wanted order, with whether it is read backwards.
    pub direction: Option<bool>,
    /// Whether the seek finds at most one row.
    pub is_unique: bool,
}

/// The order that a route's rows are wanted in.
#[derive(Clone, Default)]
pub struct Wanted {
    pub order: Vec<(Field, bool)>,
    /// Whether the order is that of `GROUP BY`.
    pub is_of_groups: bool,
    /// How many rows suffice if they come in that order.
    pub rows: Option<usize>,
}

impl Wanted {
    /// Returns the order in which a statement's first route should read, so that it needs no sort.
    pub fn of(bound: &Bound) -> Option<Wanted> {
        let output = &bound.output;
        let field = |(item, is_descending): &(Item, bool)| {
            if let Item::Field(field) = item { Some((*field, *is_descending)) } else { None }
        };
        let order: Option<Vec<(Field, bool)>> =
            output.order.iter().filter(|(item, _)| !matches!(item, Item::Constant(_))).map(field).collect();
        let Some(groups) = &output.groups else {
            return Some(Wanted { order: order?, is_of_groups: false, rows: output.wanted() });
        };
        let mut order =
            order.filter(|order| order.iter().all(|(field, _)| groups.contains(field))).unwrap_or_default();
        let is_descending = order.last().is_some_and(|(_, is_descending)| *is_descending);
        for field in groups {
            order.extend(order.iter().all(|(own, _)| own != field).then_some((*field, is_descending)));
        }
        Some(Wanted { order, is_of_groups: true, rows: None })
    }
}

/// The chosen steps of one route.
#[derive(Clone)]
pub struct JoinOrder {
    pub choices: Vec<Choice>,
    /// Whether the rows come in the wanted order.
    pub is_in_order: bool,
    pub cost: f64,
    /// The estimated number of result rows.
    pub rows: f64,
}

/// Returns all orders of up to three things.
pub fn permutations<T: Clone>(items: &[T]) -> Vec<Vec<T>> {
    if items.len() <= 1 {
        return vec![items.to_vec()];
    }
    let starting_with = |first: usize| {
        let rest = [&items[..first], &items[first + 1..]].concat();
        permutations(&rest).into_iter().map(move |rest| [&items[first..=first], &rest[..]].concat())
    };
    (0..items.len()).flat_map(starting_with).collect()
}

/// Plans the join of some sources within a shard. `outer` are the sources of earlier routes. `lookup` is a source
/// and a global index whose entries have told the shard the primary keys.
pub fn join_order(
    bound: &Bound,
    sources: &[usize],
    outer: &[usize],
    lookup: Option<(usize, usize)>,
    wanted: Option<&Wanted>,
) -> JoinOrder {
    let plan = |order: Vec<usize>| {
        let mut join = JoinOrder { choices: Vec::new(), is_in_order: wanted.is_some(), cost: 0.0, rows: 1.0 };
        let (mut known, mut wanted, mut share_read) = (outer.to_vec(), wanted.cloned(), 1.0);
        for source in order {
            let global = lookup.filter(|(own, _)| *own == source).map(|(_, index)| index);
            let (choice, cost, share) = best_access(bound, source, (&known, outer), global, wanted.as_ref());
            join.cost += if choice.access == Access::HashJoin { cost } else { cost * join.rows * share_read };
            join.rows *= choice.estimate(bound, 0).1;
            // A table of one row is a constant, and leaves the order to the next one.
            match &mut wanted {
                Some(wanted) if choice.is_unique => wanted.order.retain(|(field, _)| field.source != source),
                Some(_) => (join.is_in_order, share_read, wanted) = (choice.direction.is_some(), share, None),
                None => {}
            }
            known.push(source);
            join.choices.push(choice);
        }
        join
    };
    // MySQL reads the tables that have one matching row before it plans the others.
    let is_varying = |source: &usize| !best_access(bound, *source, (outer, outer), None, None).0.is_unique;
    let plans =
        permutations(sources).into_iter().filter(|order| order.is_sorted_by_key(is_varying)).map(plan);
    plans
        .reduce(|best, other| if other.cost < best.cost { other } else { best })
        .expect("a route has a table")
}

/// Returns the cheapest way to read a source, its cost, and the share of its rows that a limit lets it read.
fn best_access(
    bound: &Bound,
    source: usize,
    (known, outer): (&[usize], &[usize]),
    global: Option<usize>,
    wanted: Option<&Wanted>,
) -> (Choice, f64, f64) {
    let (table, conditions, used) =
        (bound.table(source), bound.conditions_of(source, known), bound.columns_used(source));
    let rows = table.rows as f64;
    let indexes =
        (0..table.indexes.len()).filter(|index| !table.indexes[*index].is_global || global == Some(*index));
    let accesses = (!table.primary_key.is_empty())
        .then_some(Access::PrimaryKey)
        .into_iter()
        .chain(indexes.map(Access::Index));
    let mut best: Option<(Choice, f64, f64)> = None;
    for access in accesses.chain([Access::Scan]) {
        let mut choice = Choice::new(table, source, access, conditions.clone());
        choice.direction = wanted.and_then(|wanted| choice.direction_for(&wanted.order));
        let is_ordering = choice.direction.is_some()
            && wanted.is_some_and(|wanted| !choice.unfixed(&wanted.order).is_empty());
        let (examined, found) = choice.estimate(bound, 0);
        let is_covering = used.iter().all(|column| choice.key.iter().any(|own| own.column == *column));
        let is_of_equalities = choice.seek.iter().all(|condition| matches!(condition.test, Test::Equal(_)));
        let mut cost = match access {
            _ if choice.is_unique => 0.5,
            Access::PrimaryKey if choice.seek.is_empty() && !is_ordering => continue,
            Access::Scan | Access::HashJoin => rows + 2.0,
            Access::PrimaryKey => examined,
            Access::Index(index) if is_covering => {
                examined
                    * (0.9
                        + 0.05 * f64::from(table.entry_bytes(&table.indexes[index]))
                            / f64::from(table.row_bytes()))
            }
            Access::Index(_) if choice.seek.is_empty() && !is_ordering => continue,
            Access::Index(_)
                if choice.seek.is_empty() && wanted.is_some_and(|wanted| wanted.is_of_groups) =>
            {
                rows + 1.0
            }
            Access::Index(_) if is_of_equalities && !choice.seek.is_empty() => {
                (examined * INDIRECT_ROW_COST).min(rows)
            }
            Access::Index(_) => examined * INDIRECT_ROW_COST,
        };
        let share = wanted
            .and_then(|wanted| wanted.rows)
            .filter(|_| is_ordering)
            .map_or(1.0, |limit| (limit as f64 / found).min(1.0));
        cost = cost * share
            + if wanted.is_some() && choice.direction.is_none() { found * SORTED_ROW_COST } else { 0.0 };
        if best.as_ref().is_none_or(|(_, least, _)| cost < *least) {
            best = Some((choice, cost, share));
        }
    }
    let (mut choice, cost, share) = best.expect("a table can be scanned");
    let joins_within_shard = |condition: &Condition| matches!(condition.test, Test::Equal(Value::Field(other)) if other.source != source && !outer.contains(&other.source));
    if let Some(place) =
        choice.filters.iter().position(joins_within_shard).filter(|_| choice.access == Access::Scan)
    {
        let condition = choice.filters.remove(place);
        (choice.access, choice.key) = (Access::HashJoin, vec![SortColumn::ascending(condition.field.column)]);
        choice.seek = vec![condition];
    }
    (choice, cost, share)
}

/// Takes the condition on a column that an index serves best: `=`, then `IN`, then a range.
pub fn take_condition(conditions: &mut Vec<Condition>, column: usize) -> Option<Condition> {
    let rank = |condition: &Condition| match condition.test {
        _ if condition.field.column != column || compares_own_columns(condition) => None,
        Test::Equal(_) => Some(0),
        Test::In(_) => Some(1),
        Test::Range { .. } => Some(2),
        Test::Unequal(_) => None,
    };
    let (_, place) = conditions
        .iter()
        .enumerate()
        .filter_map(|(place, condition)| Some((rank(condition)?, place)))
        .min()?;
    Some(conditions.remove(place))
}

fn compares_own_columns(condition: &Condition) -> bool {
    let value = match condition.test {
        Test::Equal(value) => Some(value),
        Test::Range { low, high } => low.or(high).map(|end| end.value),
        _ => None,
    };
    matches!(value, Some(Value::Field(other)) if other.source == condition.field.source)
}

impl Choice {
    fn new(table: &Table, source: usize, access: Access, conditions: Vec<Condition>) -> Choice {
        let (columns, is_unique) = match access {
            Access::PrimaryKey => (&table.primary_key[..], true),
            Access::Index(index) => (&table.indexes[index].columns[..], table.indexes[index].is_unique),
            Access::Scan | Access::HashJoin => (&[][..], false),
        };
        let suffix =
            table.primary_key.iter().filter(|column| !columns.is_empty() && !columns.contains(column));
        let key = columns.iter().chain(suffix).copied().map(SortColumn::ascending).collect();
        let mut choice = Choice::seeking(source, access, key, conditions);
        choice.is_unique = is_unique && choice.equalities() >= columns.len();
        choice
    }

    /// Divides conditions into those that an index with this key serves, and the rest.
    pub fn seeking(
        source: usize,
        access: Access,
        key: Vec<SortColumn>,
        mut filters: Vec<Condition>,
    ) -> Choice {
        let mut seek: Vec<Condition> = Vec::new();
        for by in &key {
            if seek.last().is_some_and(|last| last.test.listed().is_none()) {
                break;
            }
            let Some(condition) = take_condition(&mut filters, by.column) else { break };
            seek.push(condition);
        }
        Choice { source, access, key, seek, filters, direction: None, is_unique: false }
    }

    /// Returns how many of the key's first columns have one value.
    pub fn equalities(&self) -> usize {
        self.seek.iter().take_while(|condition| matches!(condition.test, Test::Equal(_))).count()
    }

    fn is_fixed(&self, column: usize) -> bool {
        let fixes = |condition: &Condition| {
            condition.field.column == column
                && matches!(condition.test, Test::Equal(_))
                && !compares_own_columns(condition)
        };
        self.seek.iter().chain(&self.filters).any(fixes)
    }

    /// Returns the sort keys that can have more than one value.
    fn unfixed(&self, order: &[(Field, bool)]) -> Vec<(Field, bool)> {
        order
            .iter()
            .copied()
            .filter(|(field, _)| field.source != self.source || !self.is_fixed(field.column))
            .collect()
    }

    /// Returns whether the index has to be read backwards to give an order, or `None` if it cannot give it.
    pub fn direction_for(&self, order: &[(Field, bool)]) -> Option<bool> {
        let (order, mut key) = (self.unfixed(order), self.key.iter().filter(|by| !self.is_fixed(by.column)));
        let mut direction = None;
        for (field, is_descending) in order {
            let by = key.next().filter(|by| (field.source, field.column) == (self.source, by.column))?;
            let is_backwards = by.is_descending != is_descending;
            if *direction.get_or_insert(is_backwards) != is_backwards {
                return None;
            }
        }
        direction.or(Some(false))
    }

    /// Estimates the rows that one lookup examines, and those that pass. `which` is 0 for the declared table and
    /// 1 for the simulated one.
    fn estimate(&self, bound: &Bound, which: usize) -> (f64, f64) {
        let share = |conditions: &[Condition]| {
            conditions.iter().map(|condition| condition.shares[which]).product::<f64>()
        };
        let is_listed = self.seek.iter().all(|condition| condition.test.listed().is_some());
        let least = if is_listed { combinations(&self.seek) as f64 } else { 1.0 };
        let examined = if self.is_unique {
            1.0
        } else {
            (rows_of(bound, self.source, which) * share(&self.seek)).max(least)
        };
        (examined, (examined * share(&self.filters)).max(1.0))
    }
}

fn rows_of(bound: &Bound, source: usize, which: usize) -> f64 {
    if which == 0 { bound.table(source).rows as f64 } else { bound.data.rows(bound.sources[source]).into() }
}

fn combinations(conditions: &[Condition]) -> usize {
    conditions
        .iter()
        .fold(1, |count, condition| count.saturating_mul(condition.test.listed().map_or(1, <[Value]>::len)))
}

pub fn check_combinations(bound: &Bound, conditions: &[Condition]) -> Result<(), QueryError> {
    crate::at_most(
        combinations(conditions),
        COMBINATIONS_MAX,
        bound.parsed.line,
        text!("sql.of.combinations"),
    )
}

/// Turns choices into steps, with the weights that convert simulated rows to declared ones. Also returns the weight
/// of a result row, with the limit and without it.
pub fn steps(
    bound: &Bound,
    choices: Vec<Choice>,
    stop_after: Option<usize>,
) -> Result<(Vec<Step>, [f64; 2]), QueryError> {
    let estimate = |which: usize, stop_after: Option<usize>| {
        let (mut examined, mut rows) = (Vec::new(), 1.0);
        for choice in &choices {
            let (each, passing) = choice.estimate(bound, which);
            examined.push(rows * each);
            rows *= passing;
        }
        let share = stop_after.map_or(1.0, |limit| (limit.max(1) as f64 / rows).min(1.0));
        for (choice, examined) in choices.iter().zip(&mut examined) {
            *examined = if choice.access == Access::HashJoin {
                rows_of(bound, choice.source, which)
            } else {
                *examined * share
            };
        }
        (examined, rows * share)
    };
    let [(declared, found), (simulated, found_simulated)] = [0, 1].map(|which| estimate(which, stop_after));
    let [(to_end, all), (to_end_simulated, all_simulated)] = [0, 1].map(|which| estimate(which, None));
    let mut steps = Vec::new();
    for (place, Choice { source, access, key, seek, filters, direction, .. }) in
        choices.into_iter().enumerate()
    {
        check_combinations(bound, &seek)?;
        let (table, weight) =
            (bound.sources[source], (declared[place] / simulated[place]).max(f64::MIN_POSITIVE));
        let (order, is_backwards) = (bound.data.order(table, &key), direction == Some(true));
        let weight_to_end = to_end[place] / to_end_simulated[place];
        steps.push(Step {
            source,
            table,
            access,
            key,
            order,
            seek,
            filters,
            is_backwards,
            weight,
            weight_to_end,
        });
    }
    Ok((steps, [found / found_simulated, all / all_simulated]))
}
