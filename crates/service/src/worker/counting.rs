//! Counting the views of one partition.
//!
//! The counts depend only on the partition's views before an offset. Any worker that counts the same prefix
//! of the log gets the same rows, however the prefix is split into chunks. This makes a replay harmless.

use super::checkpoint::{Checkpoint, CountedRow};
use super::seen::Seen;
use crate::settings::{Delivery, ServiceSettings, Stored};
use crate::view::View;
use faultline_engine::SimTime;
use faultline_engine::table::Table;
use faultline_workload::operation::KeyId;
use faultline_workload::tally::Tally;
use std::rc::Rc;

/// Maximum number of sampled video views per row whose delay until storage is being measured.
const FOLLOWED_MAX: usize = 8;
/// Number of slots in the lookup cache that maps a video to its most recently used row.
const HINTS: usize = 1_024;
/// Number of bits for the video id in a row of the most watched videos.
const VIDEO_BITS: u32 = 20;

/// The result of counting one video view.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Counted {
    /// The video view was counted in the row with this key.
    In(KeyId),
    Duplicate,
    /// The video view arrived after its time window had closed.
    Late,
    /// A simulated bug in the deployed code skipped the video view.
    LeftOut,
}

/// The table that a worker's in-memory row belongs to.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RowKind {
    /// The view count of one video, time window and counter shard.
    Count,
    /// A single video view, stored in the format of a count whose `code` field holds the kind of device.
    Raw,
    /// An entry in a list of the most watched videos: a count and a video id.
    Top,
}

/// A row that a worker aggregates in memory before writing it to the database.
#[derive(Clone, Debug)]
pub struct Row {
    pub kind: RowKind,
    pub total: u64,
    /// The part of the count that is not known to be in the database yet. For rows of single views or
    /// rankings, nonzero means that the row needs writing.
    pub pending: u64,
    /// The log offset after the last event counted in the row.
    pub last: u64,
    /// Whether a write of the row is in flight. `is_queued` means that the row waits to be written.
    pub is_writing: bool,
    pub is_queued: bool,
    /// The event times and log offsets of the video views that are sampled to measure freshness and not
    /// stored yet.
    pub followed: Vec<(SimTime, u64)>,
    /// Whether the count has moved to cold storage, so that the database row is to become an archive marker.
    pub is_cold: bool,
}

impl Row {
    fn new(kind: RowKind) -> Row {
        Row {
            kind,
            total: 0,
            pending: 0,
            last: 0,
            is_writing: false,
            is_queued: false,
            followed: Vec::new(),
            is_cold: false,
        }
    }
}

/// A worker's aggregation state for one partition.
#[derive(Clone)]
pub struct Counts {
    settings: Rc<ServiceSettings>,
    partition: u16,
    /// The version of the worker code. `leaves_out_device` is that version's simulated bug, if any.
    pub code: u64,
    pub leaves_out_device: Option<u8>,
    /// Whether old events are being recounted, in which case none is sampled to measure freshness again.
    pub is_recount: bool,
    watermark: SimTime,
    pub rows: Table<Row>,
    /// For each video, the index in `rows` of its most recently used row.
    hints: Vec<u32>,
    /// For each video and time window, the next free row for storing an individual view.
    slots: Table<u32>,
    seen: Seen,
}

impl Counts {
    pub fn new(settings: Rc<ServiceSettings>, partition: u16) -> Counts {
        let seen = Seen::new(settings.processing.dedup_views, &[]);
        let hints = vec![0; HINTS];
        Counts {
            settings,
            partition,
            code: 0,
            leaves_out_device: None,
            is_recount: false,
            watermark: SimTime::ZERO,
            rows: Table::default(),
            hints,
            slots: Table::default(),
            seen,
        }
    }

    /// Restores a partition's aggregation state from a checkpoint.
    pub fn restored(settings: Rc<ServiceSettings>, partition: u16, from: &Checkpoint) -> Counts {
        let mut counts = Counts::new(settings, partition);
        counts.code = from.code;
        counts.watermark = from.watermark;
        counts.seen = Seen::new(counts.settings.processing.dedup_views, &from.seen);
        let kind = counts.kind();
        for row in &from.rows {
            let restored = counts.rows.entry(u64::from(row.key), || Row::new(kind));
            (restored.total, restored.pending, restored.last) = (row.total, row.pending, row.last);
        }
        for (key, next) in &from.slots {
            counts.slots.entry(u64::from(*key), || *next);
        }
        counts
    }

    fn kind(&self) -> RowKind {
        match self.settings.processing.stored {
            Stored::Events => RowKind::Raw,
            Stored::Aggregates | Stored::Both => RowKind::Count,
        }
    }

    /// Takes a checkpoint of the aggregation state, which must reflect the events before `offset`.
    pub fn checkpoint(&self, offset: u64) -> Checkpoint {
        let rows = self.rows.iter().filter(|(_, row)| row.kind != RowKind::Top).map(|(key, row)| {
            CountedRow { key: *key as KeyId, total: row.total, pending: row.pending, last: row.last }
        });
        Checkpoint {
            offset,
            code: self.code,
            watermark: self.watermark,
            rows: rows.collect(),
            slots: self.slots.iter().map(|(key, next)| (*key as KeyId, *next)).collect(),
            seen: Rc::new(self.seen.oldest_first()),
        }
    }

    fn is_closed(&self, window: u32) -> bool {
        let sizes = &self.settings.tables.sizes;
        // The last window also takes what comes after it, so it never ends.
        window + 1 < sizes.windows
            && sizes.window_ends(window) + self.settings.processing.lateness <= self.watermark
    }

    /// Counts the video view at log offset `offset`.
    pub fn count(&mut self, view: &View, offset: u64) -> Counted {
        if !self.seen.is_new(view.id) {
            return Counted::Duplicate;
        }
        self.watermark = self.watermark.max(view.at);
        let settings = Rc::clone(&self.settings);
        let (tables, processing) = (&settings.tables, &settings.processing);
        let window = tables.sizes.window_of(view.at);
        if processing.delivery == Delivery::EffectivelyOnce && self.is_closed(window) {
            return Counted::Late;
        }
        // If raw views are stored, readers do the counting.
        let counts_now = processing.stored != Stored::Events;
        if counts_now && self.leaves_out_device == Some(view.device) {
            return Counted::LeftOut;
        }
        let kind = self.kind();
        let key = match kind {
            RowKind::Raw => {
                let place = tables.raw(view.video, window, 0);
                let next = self.slots.entry(u64::from(place), || 0);
                let own = tables.sizes.own_raw_slots();
                let slot = if *next < own { *next } else { own + u32::from(view.device) };
                *next += 1;
                place + slot
            }
            _ => tables.count(view.video, window, u32::from(view.sub_count)),
        };
        let hint = &mut self.hints[view.video as usize % HINTS];
        let row = self.rows.hinted_entry(u64::from(key), hint, || Row::new(kind));
        row.total = match kind {
            RowKind::Raw => Tally::new(view.device.into(), Tally(row.total).count() + 1, offset + 1).0,
            _ => row.total + 1,
        };
        row.pending += 1;
        row.last = offset + 1;
        let is_followed = processing.tag_every > 0 && view.id.number().is_multiple_of(processing.tag_every);
        if is_followed && !self.is_recount && row.followed.len() < FOLLOWED_MAX {
            row.followed.push((view.at, offset));
        }
        Counted::In(key)
    }

    /// Returns the keys of rows with unstored changes that are neither queued nor being written.
    pub fn unwritten(&self) -> Vec<KeyId> {
        let due = self.rows.iter().filter(|(_, row)| row.pending > 0 && !row.is_queued && !row.is_writing);
        due.map(|(key, _)| *key as KeyId).collect()
    }

    /// Evicts rows that are stored and can no longer grow.
    pub fn forget_closed(&mut self) {
        let gone: Vec<u64> = self
            .rows
            .iter()
            .filter(|(_, row)| row.pending == 0 && !row.is_writing && !row.is_queued)
            .filter(|(key, row)| match row.kind {
                RowKind::Count if self.settings.processing.hot_windows.is_some() => row.is_cold,
                RowKind::Raw => !self.is_shared_slot(*key as KeyId),
                RowKind::Count => {
                    let (_, window, _) = self.settings.tables.of_count(*key as KeyId);
                    self.is_closed(window)
                }
                RowKind::Top => false,
            })
            .map(|(key, _)| *key)
            .collect();
        for key in gone {
            self.rows.remove(key);
        }
    }

    /// Returns whether a row is an overflow row, which counts the video views that did not get a row of their
    /// own.
    fn is_shared_slot(&self, key: KeyId) -> bool {
        let tables = &self.settings.tables;
        let sizes = &tables.sizes;
        (key - tables.raw(0, 0, 0)) % sizes.raw_slots >= sizes.own_raw_slots()
    }

    /// Updates the list of most watched videos for each window that has changed.
    pub fn rank(&mut self) {
        let settings = Rc::clone(&self.settings);
        let tables = &settings.tables;
        let ranks = tables.sizes.ranks as usize;
        let mut windows: Vec<(u32, Vec<u64>)> = Vec::new();
        for (key, _) in self.rows.iter().filter(|(_, row)| row.kind == RowKind::Count && row.pending > 0) {
            let (_, window, _) = tables.of_count(*key as KeyId);
            if !windows.iter().any(|(other, _)| *other == window) {
                windows.push((window, Vec::with_capacity(ranks + 1)));
            }
        }
        for (key, row) in self.rows.iter().filter(|(_, row)| row.kind == RowKind::Count) {
            let (video, window, _) = tables.of_count(*key as KeyId);
            if let Some((_, top)) = windows.iter_mut().find(|(other, _)| *other == window) {
                let value = row.total << VIDEO_BITS | u64::from(video);
                let place = top.partition_point(|other| *other >= value);
                if place < ranks {
                    top.insert(place, value);
                    top.truncate(ranks);
                }
            }
        }
        for (window, top) in windows {
            for (rank, value) in top.into_iter().enumerate() {
                let key = tables.top(u32::from(self.partition), window, rank as u32);
                let row = self.rows.entry(u64::from(key), || Row::new(RowKind::Top));
                if row.total != value {
                    (row.total, row.pending) = (value, 1);
                }
            }
        }
    }

    /// Returns up to `most` stored rows of old, closed windows, which can move to cold storage.
    pub fn to_archive(&self, now: SimTime, most: usize) -> Vec<(KeyId, Tally)> {
        let settings = &self.settings;
        let Some(hot) = settings.processing.hot_windows else { return Vec::new() };
        let newest = settings.tables.sizes.window_of(now);
        let old = self.rows.iter().filter(|(key, row)| {
            let is_stored = row.pending == 0 && !row.is_writing && !row.is_queued && !row.is_cold;
            is_stored && row.kind == RowKind::Count && row.total > 0 && {
                let (_, window, _) = settings.tables.of_count(*key as KeyId);
                window + hot < newest && self.is_closed(window)
            }
        });
        old.take(most).map(|(key, row)| (*key as KeyId, Tally::new(self.code, row.total, row.last))).collect()
    }

    /// Marks rows as moved to cold storage, so that their database rows are overwritten with archive markers.
    pub fn archived(&mut self, rows: &[(KeyId, Tally)]) {
        for (key, _) in rows {
            if let Some(row) = self.rows.get_mut(u64::from(*key)) {
                (row.is_cold, row.pending) = (true, row.pending + 1);
            }
        }
    }

    /// Returns the value to write for a row and how much unstored count it includes, or `None` if everything
    /// is stored.
    pub fn to_write(&self, key: KeyId) -> Option<(u64, u64)> {
        let row = self.rows.get(u64::from(key)).filter(|row| row.pending > 0)?;
        let is_exact = self.settings.processing.delivery == Delivery::EffectivelyOnce;
        Some(match row.kind {
            RowKind::Count if row.is_cold => (Tally::archived().0, row.pending),
            RowKind::Count if is_exact => (Tally::new(self.code, row.total, row.last).0, row.pending),
            RowKind::Count => (Tally::new(self.code, row.pending, row.last).0, row.pending),
            RowKind::Raw | RowKind::Top => (row.total, row.pending),
        })
    }

    /// Records that a row's write is stored. Returns the event times of the video views in it that were
    /// sampled to measure freshness.
    pub fn stored(&mut self, key: KeyId, value: u64, covered: u64) -> Vec<SimTime> {
        let Some(row) = self.rows.get_mut(u64::from(key)) else { return Vec::new() };
        row.is_writing = false;
        if row.kind != RowKind::Top || row.total == value {
            row.pending = row.pending.saturating_sub(covered);
        }
        let upto = if row.kind == RowKind::Count { Tally(value).last() } else { u64::MAX };
        let stored = row.followed.iter().filter(|(_, offset)| *offset < upto).map(|(at, _)| *at).collect();
        row.followed.retain(|(_, offset)| *offset >= upto);
        stored
    }
}

/// Returns the number of video views in a row of the raw views table, optionally only those from one kind of
/// device.
pub fn raw_views(value: u64, device: Option<u8>) -> u64 {
    let tally = Tally(value);
    if device.is_none_or(|device| tally.code() == u64::from(device)) { tally.count() } else { 0 }
}

/// Decodes a row of the most watched videos into (count, video).
pub fn ranked(value: u64) -> (u64, KeyId) {
    (value >> VIDEO_BITS, (value & ((1 << VIDEO_BITS) - 1)) as KeyId)
}
