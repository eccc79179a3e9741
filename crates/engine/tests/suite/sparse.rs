//! The sparse map, compared with the standard library's.

use faultline_engine::{Purpose, Sparse, Stream};
use std::collections::BTreeMap;

#[test]
fn a_sparse_map_and_its_clones_hold_what_was_put_into_each() {
    for keys in [100, 20_000, 1_000_000] {
        let mut random = Stream::new(keys.into(), Purpose::Swarm, 0);
        let mut maps = vec![(Sparse::<u32>::default(), BTreeMap::new())];
        for value in 1..=60_000 {
            let (at, key) = (random.below(maps.len() as u32) as usize, random.below(keys));
            let (sparse, oracle) = &mut maps[at];
            assert_eq!(sparse.get(key), oracle.get(&key));
            *sparse.entry(key) = value;
            oracle.insert(key, value);
            if value % 20_000 == 0 {
                maps.push(maps[at].clone());
            }
        }
        for (sparse, oracle) in &maps {
            assert!((0..keys + 20_000).all(|key| sparse.get(key) == oracle.get(&key)));
            let mut values = [Vec::from_iter(sparse.values()), Vec::from_iter(oracle.values())];
            values.iter_mut().for_each(|values| values.sort());
            assert_eq!(values[0], values[1]);
        }
    }
}

#[test]
fn a_sparse_map_holds_every_key_of_a_range() {
    let mut sparse = Sparse::<u32>::default();
    (0..40_000).rev().for_each(|key| *sparse.entry(key) = key + 1);
    assert!((0..40_000).all(|key| sparse.value(key) == key + 1));
    assert_eq!(sparse.value(40_000), 0);
}
