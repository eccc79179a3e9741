//! Compares the sorts of `order` with the standard library's stable sort.

use faultline_engine::order::{ascending, places_by};
use faultline_engine::random::mix;

#[test]
fn few_and_many_keys_are_sorted_stably() {
    for (count, distinct) in [(0, 1), (255, 7), (256, 7), (5_000, 300), (5_000, u64::MAX), (5_000, 1)] {
        let key = |place: usize| mix(place as u64 + 1) % distinct;
        let mut expected = Vec::from_iter(0..count as u32);
        expected.sort_by_key(|place| key(*place as usize));
        assert_eq!(places_by(count, key), expected, "{count} of {distinct}");
        let values = Vec::from_iter(expected.iter().map(|place| key(*place as usize)));
        assert_eq!(ascending((0..count).map(key)), values, "{count} of {distinct}");
    }
}
