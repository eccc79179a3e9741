//! Compaction strategies: which sorted tables are merged into new ones.
//!
//! Size-tiered (Cassandra 4.1, `SizeTieredCompactionStrategy`): tables of similar size form a bucket, and a
//! bucket with enough tables is merged into one table. Each row is rewritten once for each tier, and a read
//! may have to search every table.
//!
//! Levelled (`LeveledCompactionStrategy`; after LevelDB): new tables enter level 0. Tables in higher levels
//! have a fixed size and do not overlap within their level, and each level holds a fixed multiple of the
//! previous one. A read searches at most one table in each of these levels, but rows are rewritten more
//! often.
//!
//! ```text
//! size-tiered:  ▪▪▪▪ ─► ■        levelled:  0 ▪▪▪▪ ─┐
//!               ■■■■ ─► ⬛                   1 ▪▪▪▪▪◄┴─┐
//!                                           2 ▪▪▪▪▪▪◄─┴▪▪▪▪
//! ```
//!
//! Simplified: the bucket with the smallest tables goes first (Cassandra picks the most-read bucket). There
//! is no minimum size below which all tables share a bucket, and no compaction only for tombstones.

use super::sorted_table::SortedTable;
use crate::row::Row;
use faultline_engine::order::places_by;
use std::rc::Rc;

/// Number of level 0 tables that triggers a compaction (LevelDB, `kL0_CompactionTrigger`).
const LEVEL_0_TABLES: usize = 4;
/// Maximum number of level 0 tables in one levelled compaction (Cassandra, `MAX_COMPACTING_L0`).
const INPUTS_MAX: usize = 32;
const LEVELS_MAX: u8 = 8;

/// A compaction strategy, which selects the sorted tables to merge.
#[derive(Clone, Copy, Debug)]
pub enum Strategy {
    SizeTiered {
        /// Number of tables that a bucket needs to be compacted. At most `max_threshold` are merged at a
        /// time.
        min_threshold: u32,
        max_threshold: u32,
        /// A table joins a bucket if its size is between `bucket_low` and `bucket_high` times the bucket's
        /// mean.
        bucket_low: f64,
        bucket_high: f64,
    },
    Levelled {
        table_bytes: u64,
        /// The capacity of each level as a multiple of the previous level's.
        fan_out: u32,
    },
}

/// A planned compaction: the input tables, and the level and size of the output.
#[derive(Clone, Debug, PartialEq)]
pub struct Plan {
    /// The numbers of the tables to merge.
    pub inputs: Vec<u32>,
    /// The level of the output tables.
    pub level: u8,
    /// The size in bytes at which the output is split into another table.
    pub table_bytes: u64,
}

impl Strategy {
    /// Plans the next compaction, if one is due.
    pub fn plan(&self, tables: &[Rc<SortedTable>]) -> Option<Plan> {
        match *self {
            Strategy::SizeTiered { min_threshold, max_threshold, .. } => {
                let buckets = self.buckets(tables);
                let bucket = buckets.iter().find(|bucket| bucket.len() >= min_threshold as usize)?;
                let inputs = bucket.iter().take(max_threshold as usize).map(|table| table.number).collect();
                Some(Plan { inputs, level: 0, table_bytes: u64::MAX })
            }
            Strategy::Levelled { table_bytes, .. } => {
                let level = (0..LEVELS_MAX - 1).rev().find(|level| self.excess(tables, *level) > 0)?;
                let of_level = |level: u8| tables.iter().filter(move |table| table.level == level);
                let chosen: Vec<&Rc<SortedTable>> = match level {
                    0 => of_level(0).take(INPUTS_MAX).collect(),
                    // Rotate through the level by taking its oldest table.
                    _ => of_level(level).min_by_key(|table| table.number).into_iter().collect(),
                };
                let overlaps = |table: &&Rc<SortedTable>| chosen.iter().any(|other| overlap(table, other));
                let below = of_level(level + 1).filter(overlaps);
                let inputs = chosen.iter().copied().chain(below).map(|table| table.number).collect();
                Some(Plan { inputs, level: level + 1, table_bytes })
            }
        }
    }

    /// Returns the number of compactions that are due (Cassandra's `pending tasks`).
    pub fn pending(&self, tables: &[Rc<SortedTable>]) -> u32 {
        match *self {
            Strategy::SizeTiered { min_threshold, max_threshold, .. } => {
                let buckets = self.buckets(tables);
                let due = buckets.iter().filter(|bucket| bucket.len() >= min_threshold as usize);
                due.map(|bucket| (bucket.len() as u32).div_ceil(max_threshold)).sum()
            }
            Strategy::Levelled { .. } => (0..LEVELS_MAX - 1).map(|level| self.excess(tables, level)).sum(),
        }
    }

    /// Groups tables into buckets of similar size, smallest first.
    fn buckets<'a>(&self, tables: &'a [Rc<SortedTable>]) -> Vec<Vec<&'a SortedTable>> {
        let Strategy::SizeTiered { bucket_low, bucket_high, .. } = *self else { return Vec::new() };
        let mut buckets: Vec<Vec<&SortedTable>> = Vec::new();
        let mut mean = 0.0;
        for at in places_by(tables.len(), |at| tables[at].bytes()) {
            let table = &*tables[at as usize];
            let bytes = table.bytes() as f64;
            match buckets.last_mut() {
                Some(bucket) if (bucket_low * mean..=bucket_high * mean).contains(&bytes) => {
                    mean = (mean * bucket.len() as f64 + bytes) / (bucket.len() + 1) as f64;
                    bucket.push(table);
                }
                _ => {
                    mean = bytes;
                    buckets.push(vec![table]);
                }
            }
        }
        buckets
    }

    /// Returns the number of compactions needed to bring a level within its capacity.
    fn excess(&self, tables: &[Rc<SortedTable>], level: u8) -> u32 {
        let Strategy::Levelled { table_bytes, fan_out } = *self else { return 0 };
        let of_level = tables.iter().filter(|table| table.level == level);
        if level == 0 {
            return (of_level.count() / LEVEL_0_TABLES) as u32;
        }
        let bytes: u64 = of_level.map(|table| table.bytes()).sum();
        let room = (0..level).fold(table_bytes, |room, _| room.saturating_mul(u64::from(fan_out)));
        bytes.saturating_sub(room).div_ceil(table_bytes.max(1)) as u32
    }
}

fn overlap(one: &SortedTable, other: &SortedTable) -> bool {
    let ((from, to), (other_from, other_to)) = (one.span(), other.span());
    from <= other_to && other_from <= to
}

/// Merges the rows of several SSTables, in key order.
pub fn merged(tables: &[Rc<SortedTable>]) -> Vec<(u32, Row)> {
    let all: Vec<(u32, &Row)> = tables.iter().flat_map(|table| table.rows()).collect();
    let mut rows: Vec<(u32, Row)> = Vec::with_capacity(all.len());
    for at in places_by(all.len(), |at| u64::from(all[at].0)) {
        let (rank, row) = all[at as usize];
        match rows.last_mut() {
            Some((last, merged)) if *last == rank => merged.merge(row),
            _ => rows.push((rank, row.clone())),
        }
    }
    rows
}
