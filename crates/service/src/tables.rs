//! The tables of the counting service, and the mapping of their rows to database keys.
//!
//! The rows of one video are adjacent, so a range of windows is one read from one shard or ring partition.
//!
//! ```text
//! counts    video ▸ window ▸ sub-count     a tally each
//! raw       video ▸ window ▸ slot          a view each: its device, and its offset in the log
//! videos    video                          title, channel (by name, or its number)
//! channels  channel                        its name
//! top       partition ▸ window ▸ rank      the most watched videos of one partition of the log
//! ```

use super::view::DEVICES;
use faultline_engine::{SimDuration, SimTime};
use faultline_workload::keys::KeySpace;
use faultline_workload::operation::KeyId;
use faultline_workload::sums::SumTable;
use std::ops::Range;

/// The dimensions of the counting service's tables. A table with no rows does not exist.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct TableSizes {
    pub videos: u32,
    pub windows: u32,
    pub window: SimDuration,
    pub sub_counts: u32,
    /// Number of rows for individual views of one video in one time window. The last rows, one for each kind
    /// of device, count the views that do not fit.
    pub raw_slots: u32,
    pub videos_per_channel: u32,
    pub partitions: u32,
    /// Number of entries in each list of most watched videos.
    pub ranks: u32,
    /// Whether this database also holds the video titles and channel names.
    pub has_metadata: bool,
    pub has_counts: bool,
}

/// The key layout of the counting service's tables.
#[derive(Clone)]
pub struct Tables {
    pub sizes: TableSizes,
    counts: KeyId,
    raw: KeyId,
    videos: KeyId,
    channels: KeyId,
    top: KeyId,
    keys: KeySpace,
}

impl TableSizes {
    pub fn channels(&self) -> u32 {
        self.videos.div_ceil(self.videos_per_channel)
    }

    /// Returns the index of the time window that contains `at`. The last window also covers all later times.
    pub fn window_of(&self, at: SimTime) -> u32 {
        ((at.0 / self.window.0) as u32).min(self.windows - 1)
    }

    pub fn window_ends(&self, window: u32) -> SimTime {
        SimTime(self.window.0 * (u64::from(window) + 1))
    }

    pub fn channel_of(&self, video: KeyId) -> u32 {
        video % self.channels()
    }

    /// Returns how many of the rows for a video's time window hold one view each, which excludes the overflow
    /// rows.
    pub fn own_raw_slots(&self) -> u32 {
        self.raw_slots - DEVICES as u32
    }

    fn counts_per_video(&self) -> u32 {
        if self.has_counts { self.windows * self.sub_counts } else { 0 }
    }
}

impl Tables {
    pub fn new(sizes: TableSizes) -> Tables {
        Tables::of_videos(sizes, &KeySpace::generated(sizes.videos))
    }

    /// Lays out the tables so that each video's rows are partitioned like that video's key in `names`.
    pub fn of_videos(sizes: TableSizes, names: &KeySpace) -> Tables {
        let videos = sizes.videos;
        let raw = videos * sizes.counts_per_video();
        let first_video = raw + videos * sizes.windows * sizes.raw_slots;
        let (metadata, channels) = if sizes.has_metadata { (videos, sizes.channels()) } else { (0, 0) };
        let of_videos = |table: &'static str, rows: u32| {
            let shown = if rows > 0 { videos } else { 0 };
            (0..shown).map(move |video| (format!("{}/{table}", names.placing_name(video)), rows))
        };
        let groups = of_videos("counts", sizes.counts_per_video())
            .chain(of_videos("raw", sizes.windows * sizes.raw_slots))
            .chain(of_videos("video", u32::from(metadata > 0)))
            .chain((0..channels).map(|channel| (format!("{}/channel", names.placing_name(channel)), 1)))
            .chain((0..sizes.partitions * u32::from(sizes.ranks > 0)).map(|partition| {
                (format!("{}/top", names.placing_name(partition % videos)), sizes.windows * sizes.ranks)
            }));
        let keys = KeySpace::grouped(groups);
        Tables {
            sizes,
            counts: 0,
            raw,
            videos: first_video,
            channels: first_video + metadata,
            top: first_video + metadata + channels,
            keys,
        }
    }

    /// Lays out only the table of counts, inside a store that has other rows too. Its [keys](Self::keys) come
    /// from the design's key space.
    pub fn of_sums(sums: SumTable, partitions: u32, keys: &KeySpace) -> Tables {
        let SumTable { first, subjects: videos, windows, sub_counts, window } = sums;
        let sizes = TableSizes {
            videos,
            windows,
            window,
            sub_counts,
            raw_slots: 0,
            videos_per_channel: 1,
            partitions,
            ranks: 0,
            has_metadata: false,
            has_counts: true,
        };
        let end = sums.end();
        Tables { sizes, counts: first, raw: end, videos: end, channels: end, top: end, keys: keys.clone() }
    }

    /// Returns the key range that covers all tables.
    pub fn rows(&self) -> Range<KeyId> {
        self.counts..self.top + self.sizes.partitions * self.sizes.windows * self.sizes.ranks
    }

    /// Returns the key space of the database that holds the tables.
    pub fn keys(&self) -> &KeySpace {
        &self.keys
    }

    pub fn count(&self, video: KeyId, window: u32, sub_count: u32) -> KeyId {
        self.counts + (video * self.sizes.windows + window) * self.sizes.sub_counts + sub_count
    }

    /// Returns the video, time window and counter shard of a view count row.
    pub fn of_count(&self, key: KeyId) -> (KeyId, u32, u32) {
        let key = key - self.counts;
        let (row, sub_count) = (key / self.sizes.sub_counts, key % self.sizes.sub_counts);
        (row / self.sizes.windows, row % self.sizes.windows, sub_count)
    }

    pub fn raw(&self, video: KeyId, window: u32, slot: u32) -> KeyId {
        self.raw + (video * self.sizes.windows + window) * self.sizes.raw_slots + slot
    }

    /// Returns the video and time window of a row that stores an individual view.
    pub fn of_raw(&self, key: KeyId) -> (KeyId, u32) {
        let row = (key - self.raw) / self.sizes.raw_slots;
        (row / self.sizes.windows, row % self.sizes.windows)
    }

    /// Returns the video and time window of a row that stores a view count or an individual view.
    pub fn sum_of(&self, key: KeyId) -> (KeyId, u32) {
        if self.is_raw(key) {
            return self.of_raw(key);
        }
        let (video, window, _) = self.of_count(key);
        (video, window)
    }

    /// Returns whether `key` is in the counts table.
    pub fn is_count(&self, key: KeyId) -> bool {
        (self.counts..self.raw).contains(&key)
    }

    /// Returns whether `key` is in the table of individual video views.
    pub fn is_raw(&self, key: KeyId) -> bool {
        (self.raw..self.videos).contains(&key)
    }

    pub fn video(&self, video: KeyId) -> KeyId {
        self.videos + video
    }

    pub fn channel(&self, channel: u32) -> KeyId {
        self.channels + channel
    }

    pub fn top(&self, partition: u32, window: u32, rank: u32) -> KeyId {
        self.top + (partition * self.sizes.windows + window) * self.sizes.ranks + rank
    }
}
