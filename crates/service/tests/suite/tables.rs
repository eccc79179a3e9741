//! The keys of the counting service's rows.

use faultline_engine::{SimDuration, SimTime};
use faultline_service::tables::{TableSizes, Tables};

const SIZES: TableSizes = TableSizes {
    videos: 7,
    windows: 3,
    window: SimDuration::from_ms(1_000),
    sub_counts: 2,
    raw_slots: 5,
    videos_per_channel: 3,
    partitions: 2,
    ranks: 4,
    has_metadata: true,
    has_counts: true,
};

fn triples(first: u32, second: u32, third: u32) -> impl Iterator<Item = (u32, u32, u32)> {
    (0..first).flat_map(move |a| (0..second).flat_map(move |b| (0..third).map(move |c| (a, b, c))))
}

#[test]
fn every_row_has_a_key_of_its_own_and_every_key_a_row() {
    let tables = Tables::new(SIZES);
    let mut keys = Vec::new();
    for (video, window, sub_count) in triples(7, 3, 2) {
        let key = tables.count(video, window, sub_count);
        assert!(tables.is_count(key) && !tables.is_raw(key));
        assert_eq!(tables.of_count(key), (video, window, sub_count));
        keys.push(key);
    }
    for (video, window, slot) in triples(7, 3, 5) {
        let key = tables.raw(video, window, slot);
        assert!(tables.is_raw(key) && !tables.is_count(key));
        assert_eq!(tables.sum_of(key), (video, window));
        keys.push(key);
    }
    keys.extend((0..7).map(|video| tables.video(video)));
    keys.extend((0..3).map(|channel| tables.channel(channel)));
    keys.extend(triples(2, 3, 4).map(|(partition, window, rank)| tables.top(partition, window, rank)));
    assert_eq!(keys, Vec::from_iter(tables.rows()));
    assert_eq!(keys.len(), tables.keys().len());
}

#[test]
fn the_last_window_takes_all_later_views() {
    let windows = [0, 999, 1_000, 2_999, 3_000, 60_000].map(|ms| SIZES.window_of(SimTime::from_ms(ms)));
    assert_eq!(windows, [0, 0, 1, 2, 2, 2]);
}
