//! Merging is a join semilattice, and hides exactly what Cassandra's rules hide.

use faultline_cells::cell::{Cell, Datum};
use faultline_cells::fragment::{Fragment, PartitionKey, TableId};
use faultline_cells::partition::Partition;
use faultline_cells::row::{ColumnId, Row};
use faultline_cells::selection::{Selection, Span};
use faultline_engine::{Purpose, Stream};
use faultline_rows::value::Value;

const COLUMNS: [ColumnId; 4] = [ColumnId::DELETION, ColumnId::MARKER, ColumnId(2), ColumnId(3)];

fn key(number: u8) -> PartitionKey {
    PartitionKey { table: TableId(0), token: number.into(), bytes: [number].into() }
}

fn live(timestamp: i64, byte: u8, ends_us: Option<i64>) -> Cell {
    Cell {
        timestamp,
        datum: Some(Datum { value: Value::Int(byte.into()), bytes: [byte].into() }),
        ends_us,
        write: 0,
    }
}

/// Returns a few writes. They have so few keys and timestamps that ties and overlaps are common.
fn random_fragment(random: &mut Stream) -> Fragment {
    let mut fragment = Fragment::default();
    for _ in 0..random.below(8) {
        let [kind, partition_key, row_key, timestamp, byte, end] =
            [12, 2, 3, 5, 2, 3].map(|bound| random.below(bound) as u8);
        let tombstone = Cell::tombstone(timestamp.into(), end.into());
        let cell = if random.chance(0.2) {
            tombstone.clone()
        } else {
            live(timestamp.into(), byte, (end > 0).then_some(end.into()))
        };
        let (mut partition, mut row) = (Partition::default(), Row::default());
        match kind {
            0 => partition.delete(&tombstone),
            1 => partition
                .delete_range(&Span { start: vec![row_key], end: vec![row_key + 1 + byte] }, &tombstone),
            2 => row.put(ColumnId::DELETION, &[], tombstone),
            3 => row.put(COLUMNS[3], &[], tombstone),
            4..7 => row.put(COLUMNS[3], &[end], cell),
            _ => row.put(COLUMNS[1 + usize::from(kind % 2)], &[], cell),
        }
        if kind == 11 {
            partition.write_statics(&row);
        } else {
            partition.write_row(&[row_key].into(), &row);
        }
        fragment.write(&key(partition_key), &partition);
    }
    fragment
}

fn merged(one: &Fragment, other: &Fragment) -> Fragment {
    let mut merged = one.clone();
    merged.merge(other);
    merged
}

/// Lists a fragment's cells, so that a comparison does not rely on digests alone.
fn contents(fragment: &Fragment) -> (Vec<String>, u64, u32) {
    let mut cells = Vec::new();
    for (key, partition) in fragment.partitions() {
        for (row_key, row) in
            partition.rows().map(|(key, row)| (Some(key), row)).chain([(None, partition.statics())])
        {
            for column in COLUMNS {
                cells
                    .extend(row.cells(column).map(|cell| format!("{key:?} {row_key:?} {column:?} {cell:?}")));
            }
        }
    }
    (cells, fragment.digest(), fragment.bytes())
}

#[test]
fn merging_is_commutative_associative_and_idempotent() {
    for seed in 0..2_000 {
        let mut random = Stream::new(seed, Purpose::Token, 0);
        let [a, b, c] = [(); 3].map(|()| random_fragment(&mut random));
        let both = merged(&a, &b);
        assert_eq!(contents(&both), contents(&merged(&b, &a)), "seed {seed}");
        assert_eq!(contents(&merged(&both, &c)), contents(&merged(&a, &merged(&b, &c))), "seed {seed}");
        assert_eq!(contents(&merged(&both, &a)), contents(&both), "seed {seed}");
        assert!(contents(&both).0 == contents(&a).0 || a.lacks(&b), "seed {seed}: the digest shows a change");
    }
}

#[test]
fn slices_of_replicas_merge_to_the_slice_of_their_merged_data() {
    let selection = Selection::Tokens {
        table: TableId(0),
        tokens: 0..=1,
        spans: [Span::with_prefix(&[1])].into(),
        filter: None,
    };
    let slice = |fragment: &Fragment| {
        let mut reply = Fragment::default();
        fragment.select_into(&selection, &mut reply);
        reply
    };
    for seed in 0..1_000 {
        let mut random = Stream::new(seed, Purpose::Token, 0);
        let [a, b] = [(); 2].map(|()| random_fragment(&mut random));
        assert_eq!(
            contents(&merged(&slice(&a), &slice(&b))),
            contents(&slice(&merged(&a, &b))),
            "seed {seed}"
        );
    }
}

#[test]
fn a_tie_goes_to_a_tombstone_then_to_the_later_expiry_and_then_to_the_greater_value() {
    let rising = [
        live(1, 1, None),
        live(1, 2, None),
        live(1, 1, Some(5)),
        live(1, 0, Some(6)),
        Cell::tombstone(1, 0),
        live(2, 0, None),
    ];
    for pair in rising.windows(2) {
        for order in [[0, 1], [1, 0]] {
            let mut row = Row::default();
            order.into_iter().for_each(|place| row.put(ColumnId::FIRST, &[], pair[place].clone()));
            let (_, winner) = row.cells(ColumnId::FIRST).next().expect("one cell is left");
            assert_eq!(format!("{winner:?}"), format!("{:?}", pair[1]));
        }
    }
}
