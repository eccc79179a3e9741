//! Sorting by integer keys without moving the sorted values. The sort is stable, so a run does not depend on
//! the algorithm.

/// From this many values on, a radix sort is faster than comparing them.
const RADIX_COUNT_MIN: usize = 256;

/// Returns the indices `0..count` sorted by key; ties keep index order.
pub fn places_by(count: usize, key: impl Fn(usize) -> u64) -> Vec<u32> {
    let mut keyed: Vec<(u64, u32)> = (0..count).map(|place| (key(place), place as u32)).collect();
    sort(&mut keyed);
    keyed.into_iter().map(|(_, place)| place).collect()
}

/// Returns the values in ascending order.
pub fn ascending(values: impl Iterator<Item = u64>) -> Vec<u64> {
    let mut keyed: Vec<(u64, u32)> = values.map(|value| (value, 0)).collect();
    sort(&mut keyed);
    keyed.into_iter().map(|(value, _)| value).collect()
}

/// Sorts pairs whose second members are already in ascending order.
fn sort(keyed: &mut [(u64, u32)]) {
    if keyed.len() < RADIX_COUNT_MIN {
        keyed.sort_unstable();
    } else if !keyed.is_sorted() {
        radsort::sort_by_key(keyed, |(key, _)| *key);
    }
}

/// Maps a float to an order-preserving integer sort key; NaN sorts last.
pub fn key_of(number: f64) -> u64 {
    let bits = number.to_bits();
    if bits >> 63 == 1 { !bits } else { bits | 1 << 63 }
}

/// Maps a signed integer to an order-preserving unsigned sort key.
pub fn key_of_signed(number: i64) -> u64 {
    number as u64 ^ 1 << 63
}
