//! The simulated rows of a schema.
//!
//! A row's columns are functions of its number, counted from 0:
//!
//! - The first column of the primary key, and any column without repeated values, rises with the number.
//! - Each further column of the primary key counts on within the rows that share the columns before it.
//! - A copied column, or a column of a copied table, has the value of its source row.
//! - Any other column is spread over the rows by a permutation of its own, so that columns are independent.
//!
//! Large tables are simulated at a [`Scale`]. Columns and sort orders are computed when they are first needed.

use crate::schema::{ColumnId, Schema, Table};
use faultline_engine::order::{ascending, key_of_signed, places_by};
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

/// A row's number in its table.
pub type RowNumber = u32;

/// Sizes up to this one are never scaled down, and larger ones never fall below it.
const UNSCALED_MAX: u64 = 1_000;

/// The divisor of all numbers of rows and of values. Dividing both keeps the number of rows for each value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Scale(pub u64);

impl Scale {
    pub const FULL: Scale = Scale(1);

    /// Returns the least of the scales 1, 2, 5, 10, 20, … at which no table has more than `rows_max` rows.
    pub fn to_fit(schema: &Schema, rows_max: u64) -> Scale {
        let largest = schema.tables.iter().map(|table| table.rows).max().unwrap_or(0);
        let mut scales = (0..18).flat_map(|power| [1, 2, 5].map(|digit| digit * 10_u64.pow(power)));
        Scale(scales.find(|scale| largest / scale <= rows_max).unwrap_or(u64::MAX))
    }

    /// Returns the simulated counterpart of a number of rows or values.
    pub fn of(self, size: u64) -> u64 {
        size.min((size / self.0).max(UNSCALED_MAX)).min(i32::MAX as u64)
    }
}

/// One column of a sort order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SortColumn {
    pub column: usize,
    pub is_descending: bool,
}

impl SortColumn {
    /// Sorts by the row's token on a ring. It can only be the last column of an order.
    pub const TOKEN: SortColumn = SortColumn::ascending(usize::MAX);

    pub const fn ascending(column: usize) -> SortColumn {
        SortColumn { column, is_descending: false }
    }
}

/// Where a row or an index entry is stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Placement {
    /// The position among range shards: four letters, as the start of a key's name, that rise with the value.
    pub prefix: u64,
    /// The position on a ring. Its upper half is the position among hash shards.
    pub token: i64,
}

impl Placement {
    /// Places the values of a shard key. `domain` is the number of values of its first column.
    pub fn of(values: &[i64], domain: u64) -> Placement {
        let mut bytes = [0; 8 * 16];
        for (place, value) in bytes.chunks_exact_mut(8).zip(values) {
            place.copy_from_slice(&value.to_le_bytes());
        }
        let token = fastmurmur3::murmur3_x64_128(&bytes[..bytes.len().min(8 * values.len())], 0) as i64;
        let position = (values[0].clamp(1, domain as i64) as u64 - 1) * 26_u64.pow(4) / domain;
        let letter = |power: u32| u64::from(b'A') + position / 26_u64.pow(power) % 26;
        Placement { prefix: (0..4).rev().fold(0, |letters, power| letters << 8 | letter(power)) << 32, token }
    }

    /// Places an entry of a global index. Generated unique columns have the same numbers as ids, which real ones do not,
    /// so the same hash would put every entry beside its row.
    pub(crate) fn of_entry(value: i64, domain: u64) -> Placement {
        Placement::of(&[value, 0], domain)
    }

    pub fn range_point(self) -> u32 {
        (self.prefix >> 32) as u32
    }

    pub fn hash_point(self) -> u32 {
        (self.token as u64 >> 32) as u32
    }
}

/// The part of the placements that one node stores: the points from `from` to `to`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Shard {
    pub is_by_hash: bool,
    pub from: u32,
    pub to: u32,
}

impl Shard {
    pub const ALL: Shard = Shard { is_by_hash: true, from: 0, to: u32::MAX };
    pub const NONE: Shard = Shard { is_by_hash: true, from: 1, to: 0 };

    #[inline]
    fn point(self, placement: Placement) -> u32 {
        if self.is_by_hash { placement.hash_point() } else { placement.range_point() }
    }

    #[inline]
    pub fn contains(self, placement: Placement) -> bool {
        (self.from..=self.to).contains(&self.point(placement))
    }

    #[inline]
    pub fn is_all(self) -> bool {
        (self.from, self.to) == (0, u32::MAX)
    }
}

/// The rows of a table, sorted as an index sorts them. Ties are in the order of row numbers.
pub type Order = Arc<[RowNumber]>;

/// The rows of all tables of a schema, at some scale.
pub struct Data {
    pub schema: Schema,
    pub scale: Scale,
    columns: Vec<Vec<OnceLock<Vec<u32>>>>,
    placements: Vec<OnceLock<Vec<Placement>>>,
    /// The sorted points of each table's rows, among range shards and among hash shards.
    points: Vec<[OnceLock<Vec<u64>>; 2]>,
    orders: Mutex<BTreeMap<(usize, Vec<SortColumn>), Order>>,
}

impl Data {
    pub fn new(schema: Schema, scale: Scale) -> Data {
        let columns = schema.tables.iter().map(|table| vec![OnceLock::new(); table.columns.len()]).collect();
        let placements = vec![OnceLock::new(); schema.tables.len()];
        let points = vec![Default::default(); schema.tables.len()];
        Data { schema, scale, columns, placements, points, orders: Mutex::default() }
    }

    pub fn table(&self, table: usize) -> &Table {
        &self.schema.tables[table]
    }

    /// Returns the number of simulated rows of a table.
    pub fn rows(&self, table: usize) -> u32 {
        self.scale.of(self.table(table).rows) as u32
    }

    /// Returns the number of simulated values of a column.
    pub fn domain(&self, table: usize, column: usize) -> u64 {
        self.scale.of(self.table(table).columns[column].values)
    }

    /// Returns a column's value in every row.
    #[inline]
    pub fn column(&self, table: usize, column: usize) -> &[u32] {
        self.columns[table][column].get_or_init(|| self.generate(table, column))
    }

    #[inline]
    pub fn value(&self, table: usize, column: usize, row: RowNumber) -> i64 {
        self.column(table, column)[row as usize].into()
    }

    /// Returns where each row of a table is stored.
    pub fn placements(&self, table: usize) -> &[Placement] {
        self.placements[table].get_or_init(|| self.placed_by(table, &self.table(table).shard_key))
    }

    /// Returns where a row is stored, or its entry in a global index.
    pub fn placement(&self, table: usize, index: Option<usize>, row: RowNumber) -> Placement {
        let Some(index) = index else { return self.placements(table)[row as usize] };
        let column = self.table(table).indexes[index].columns[0];
        Placement::of_entry(self.value(table, column, row), self.domain(table, column))
    }

    /// Returns how many rows of a table a shard stores.
    pub fn rows_on(&self, table: usize, shard: Shard) -> usize {
        if shard.is_all() {
            return self.rows(table) as usize;
        }
        let points = self.points[table][usize::from(shard.is_by_hash)].get_or_init(|| {
            ascending(self.placements(table).iter().map(|placement| shard.point(*placement).into()))
        });
        let below = |end: u64| points.partition_point(|point| *point < end);
        below(u64::from(shard.to) + 1).saturating_sub(below(shard.from.into()))
    }

    /// Places each row by the values of some columns. Without any, it places them by their numbers.
    fn placed_by(&self, table: usize, key: &[usize]) -> Vec<Placement> {
        let rows = self.rows(table);
        let domain = key.first().map_or(rows.into(), |first| self.domain(table, *first));
        let mut values = Vec::new();
        let place = |row: RowNumber| {
            values.clear();
            values.extend(key.iter().map(|column| self.value(table, *column, row)));
            values.extend(key.is_empty().then_some(i64::from(row) + 1));
            Placement::of(&values, domain)
        };
        (0..rows).map(place).collect()
    }

    fn known_orders(&self) -> MutexGuard<'_, BTreeMap<(usize, Vec<SortColumn>), Order>> {
        self.orders.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn order(&self, table: usize, key: &[SortColumn]) -> Order {
        if let Some(order) = self.known_orders().get(&(table, key.to_vec())) {
            return Arc::clone(order);
        }
        let mut rows = Vec::from_iter(0..self.rows(table));
        for by in key.iter().rev() {
            let rank = |place: usize| match *by {
                SortColumn::TOKEN => key_of_signed(self.placements(table)[rows[place] as usize].token),
                _ => key_of_signed(by.signed(self.value(table, by.column, rows[place]))),
            };
            rows = places_by(rows.len(), rank).into_iter().map(|place| rows[place as usize]).collect();
        }
        let order: Order = rows.into();
        self.known_orders().insert((table, key.to_vec()), Arc::clone(&order));
        order
    }

    /// Narrows a range of an order, whose rows are sorted by one column, to the values from `low` to `high`.
    pub fn narrow(
        &self,
        (table, order): (usize, &[RowNumber]),
        range: Range<usize>,
        by: SortColumn,
        (low, high): (i64, i64),
    ) -> Range<usize> {
        let (rows, values) = (&order[range.clone()], self.column(table, by.column));
        let (first, last) = if by.is_descending { (by.signed(high), by.signed(low)) } else { (low, high) };
        let rank = |place: usize| by.signed(values[rows[place] as usize].into());
        let Some(end) = rows.len().checked_sub(1) else { return range };
        // Most columns are spread evenly, so a value's place is close to its share of their span.
        let (least, span) = (rank(0), rank(end) - rank(0) + 1);
        let guess =
            |value: i64| (value.saturating_sub(least).clamp(0, span) * rows.len() as i64 / span) as usize;
        let start = partition_point_near(rows.len(), guess(first), |place| rank(place) < first);
        let end =
            partition_point_near(rows.len(), guess(last.saturating_add(1)), |place| rank(place) <= last);
        range.start + start..range.start + end.max(start)
    }

    #[cold]
    fn generate(&self, table: usize, column: usize) -> Vec<u32> {
        let (own, rows, domain) = (self.table(table), self.rows(table), self.domain(table, column));
        let declared = &own.columns[column];
        if let Some(source) = own.copy_of
            && let Some(original) = self.table(source).find(&declared.name)
        {
            return self.column(source, original).to_vec();
        }
        let is_skewed = declared.is_skewed && !own.is_unique(column);
        let value_at = |position: u32| quantile(position, rows, domain, is_skewed);
        let from_one: Vec<u32> = match (own.primary_key.iter().position(|key| *key == column), declared.copy)
        {
            (Some(0), _) => (0..rows).map(value_at).collect(),
            (Some(place), _) => self.count_within_prefix(table, place),
            (None, Some(copy)) if !own.is_unique(column) => {
                let ColumnId { table: source, column: original } = copy.of;
                let originals = self.column(source, original);
                let of_key = |key: &u32| originals[(*key as usize).saturating_sub(1) % originals.len()];
                return self.column(table, copy.by).iter().map(of_key).collect();
            }
            _ if domain >= rows.into() && !is_skewed => (0..rows).map(value_at).collect(),
            _ => {
                let step = shuffle_step(rows, column);
                (1..=u64::from(rows)).map(|row| value_at((row * step % u64::from(rows)) as u32)).collect()
            }
        };
        from_one.into_iter().map(|value| value - 1 + declared.least() as u32).collect()
    }

    /// Generates the column at some place of the primary key, other than the first. The last one makes the key
    /// unique, so it gets more values than declared if a prefix has more rows than that.
    fn count_within_prefix(&self, table: usize, place: usize) -> Vec<u32> {
        let (key, rows) = (&self.table(table).primary_key, self.rows(table) as usize);
        let prefix = Vec::from_iter(key[..place].iter().map(|column| self.column(table, *column)));
        let starts_run = |row: &usize| prefix.iter().any(|values| values[*row] != values[*row - 1]);
        let ends = (1..rows).filter(starts_run).chain([rows]);
        let (domain, is_last) = (self.domain(table, key[place]) as usize, place + 1 == key.len());
        let (mut values, mut next) = (Vec::with_capacity(rows), 0);
        for end in ends {
            let length = end - values.len();
            let count = if is_last { length } else { length.min(domain) };
            let value =
                |row: usize| (next + row as u64 * count as u64 / length as u64) % domain.max(count) as u64;
            values.extend((0..length).map(|row| value(row) as u32 + 1));
            next += count as u64;
        }
        values
    }
}

impl SortColumn {
    /// Maps a value to one that rises in this column's direction.
    #[inline]
    pub fn signed(self, value: i64) -> i64 {
        if self.is_descending { value.saturating_neg() } else { value }
    }
}

/// Returns the first place below `length` that is not `is_before`. It takes few steps if that is near `guess`.
#[inline]
fn partition_point_near(length: usize, guess: usize, is_before: impl Fn(usize) -> bool) -> usize {
    let (mut low, mut high, mut step) = (guess, guess, 1);
    while low > 0 && !is_before(low - 1) {
        (high, low, step) = (low - 1, low.saturating_sub(step), 4 * step);
    }
    while high < length && is_before(high) {
        (low, high, step) = (high + 1, (high + step).min(length), 4 * step);
    }
    while low < high {
        let middle = low.midpoint(high);
        if is_before(middle) { low = middle + 1 } else { high = middle }
    }
    low
}

/// Returns the value at a position of a sorted column.
fn quantile(position: u32, rows: u32, domain: u64, is_skewed: bool) -> u32 {
    if !is_skewed {
        return (u64::from(position) * domain / u64::from(rows)) as u32 + 1;
    }
    // Value k gets a share of ln((k + 1) / k), which is about 1/k.
    let share = f64::from(position) / f64::from(rows);
    (libm::exp(share * libm::log(domain as f64 + 1.0)) as u32).clamp(1, domain as u32)
}

/// Returns the step of a column's permutation of the rows. The multiples of the square roots of different primes
/// are jointly equidistributed (Kronecker), which makes the columns independent.
fn shuffle_step(rows: u32, column: usize) -> u64 {
    let mut primes = (2_u32..).filter(|number| (2..=number.isqrt()).all(|divisor| number % divisor != 0));
    let fraction = f64::from(primes.nth(column).unwrap_or(2)).sqrt().fract();
    let nearest = (fraction * f64::from(rows)) as u64;
    (nearest..).find(|step| greatest_common_divisor(*step, rows.into()) == 1).unwrap_or(1)
}

fn greatest_common_divisor(one: u64, other: u64) -> u64 {
    if other == 0 { one } else { greatest_common_divisor(other, one % other) }
}
