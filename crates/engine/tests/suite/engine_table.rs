//! Tests that `Table` behaves as an ordered map.

use faultline_engine::table::Table;
use proptest::prelude::*;
use std::collections::BTreeMap;

proptest! {
    #[test]
    fn a_table_behaves_like_a_tree(steps in prop::collection::vec((0..12_u8, 0..24_u64), 1..300)) {
        let (mut table, mut tree) = (Table::default(), BTreeMap::new());
        for (number, (step, key)) in (0_u64..).zip(steps) {
            match step {
                0..=5 => prop_assert_eq!(*table.entry(key, || number), *tree.entry(key).or_insert(number)),
                6..=9 => prop_assert_eq!(table.remove(key), tree.remove(&key)),
                10 => {
                    table.retain(|value| value % 5 != key);
                    tree.retain(|_, value| *value % 5 != key);
                }
                _ => {
                    (0..).zip(table.values_mut()).for_each(|(rank, value)| *value += rank);
                    (0..).zip(tree.values_mut()).for_each(|(rank, value)| *value += rank);
                }
            }
            prop_assert_eq!(Vec::from_iter(table.iter().copied()), Vec::from_iter(tree.clone()));
            prop_assert_eq!((table.get(key), table.len()), (tree.get(&key), tree.len()));
            prop_assert_eq!(table.first_key(), tree.keys().next().copied());
        }
    }
}
