//! A disk: a queue of reads, transfers and fsyncs, and the state that survives a crash.
//!
//! Records are appended to a file's buffer. They become durable when an fsync of that file that started after
//! the append completes. Sync requests that arrive while an fsync of the file is running or queued share the
//! next fsync (group commit). A crash loses unsynced records, and losing the disk loses everything. A killed
//! process loses no appended record, because the operating system's page cache survives.
//!
//! Modelled: one device with a queue; sampled read and fsync latencies; sequential transfers whose duration
//! the process supplies; two independently synced files; group commit. Requests start in arrival order, one
//! per channel. Only one fsync runs at a time and occupies a channel; later requests overtake an fsync that
//! has to wait. A volume with an IOPS limit spaces request starts evenly, whatever its channel count: an
//! early request waits in its channel, and a transfer counts as one request.
//!
//! Simplified: an append is free (the fsync pays), concurrent requests do not slow each other, a crash loses
//! a file's whole buffer and never a part, and a killed process's buffers become durable at once.

use super::distribution::Distribution;
use super::time::{SimDuration, SimTime};
use std::collections::VecDeque;

/// Maximum number of unsynced records per file. A process that appends faster than its disk syncs must shed
/// work before this limit (see [`Disk::backlog`]).
pub const UNSYNCED_RECORDS_MAX: usize = 1 << 20;
/// Maximum number of waiters for the next fsync of one file. A process has at most one waiter per record or
/// request, and bounds both.
pub const SYNC_WAITERS_MAX: usize = UNSYNCED_RECORDS_MAX;
/// Maximum number of reads queued for a disk channel; further reads are refused.
pub const READS_WAITING_MAX: usize = 4_096;

/// Maximum number of transfers queued for a disk channel. A process keeps only a few in flight, each a chunk
/// of a large copy.
pub const TRANSFERS_WAITING_MAX: usize = 64;

/// The durable content of a disk: a fold over the records that were synced, in
/// the order in which they became durable.
pub trait DiskImage: Clone + Default {
    type Record: Clone;
    fn apply(&mut self, record: Self::Record);
}

/// The empty disk image, for a node without a disk.
impl DiskImage for () {
    type Record = ();
    fn apply(&mut self, (): ()) {}
}

/// The latency and parallelism of a disk.
#[derive(Clone, Debug)]
pub struct DiskSpeed {
    pub read: Distribution,
    pub sync: Distribution,
    /// Number of requests that the disk serves concurrently; at least 1.
    pub channels: u16,
    /// Minimum interval between the starts of two disk requests (an IOPS limit); zero for no limit.
    pub spacing: SimDuration,
}

impl Default for DiskSpeed {
    fn default() -> Self {
        DiskSpeed {
            read: Distribution::constant_ms(0.1),
            sync: Distribution::constant_ms(0.5),
            channels: 1,
            spacing: SimDuration::ZERO,
        }
    }
}

/// One of a disk's two files. An fsync makes only the records of its own file durable.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum File {
    First,
    Second,
}

/// A queued or running disk request.
#[derive(Clone, Copy, Debug)]
pub(super) enum Request<K> {
    Read(K),
    /// A sequential read or write of the given duration.
    Transfer(K, SimDuration),
    /// An fsync of every record that was appended to the file before the fsync starts.
    Sync(File),
}

/// A file's unsynced records, and the completion tokens of the callers that wait for an fsync.
#[derive(Clone)]
struct Buffer<R, K> {
    unsynced: VecDeque<R>,
    /// The completion tokens of the callers that wait for the queued fsync.
    waiting: Vec<K>,
    /// The completion tokens of the callers that wait for the running fsync, and the number of records that
    /// it covers.
    covered: Vec<K>,
    covered_records: usize,
    sync_queued: bool,
}

impl<R, K> Default for Buffer<R, K> {
    fn default() -> Self {
        Buffer {
            unsynced: VecDeque::new(),
            waiting: Vec::new(),
            covered: Vec::new(),
            covered_records: 0,
            sync_queued: false,
        }
    }
}

/// A disk with its buffers and queue.
#[derive(Clone)]
pub struct Disk<D: DiskImage, K> {
    pub(super) speed: DiskSpeed,
    pub(super) image: D,
    buffers: [Buffer<D::Record, K>; 2],
    queue: VecDeque<Request<K>>,
    reads_waiting: usize,
    transfers_waiting: usize,
    /// The number of busy channels, and whether an fsync occupies one of them.
    busy: u16,
    syncing: bool,
    syncs: u64,
    /// The earliest time at which the IOPS limit lets the next request start.
    next_begin: SimTime,
    /// The number of requests started, and the channel time of reads and transfers in nanoseconds.
    requests: u64,
    read_ns: u64,
}

impl<D: DiskImage, K: Copy> Disk<D, K> {
    pub fn new(speed: DiskSpeed) -> Disk<D, K> {
        assert!(speed.channels > 0, "a disk has at least one channel");
        Disk {
            speed,
            image: D::default(),
            buffers: Default::default(),
            queue: VecDeque::new(),
            reads_waiting: 0,
            transfers_waiting: 0,
            busy: 0,
            syncing: false,
            syncs: 0,
            next_begin: SimTime::ZERO,
            requests: 0,
            read_ns: 0,
        }
    }

    /// Returns the durable state: the disk contents that would survive a crash now.
    pub fn image(&self) -> &D {
        &self.image
    }

    /// Returns the number of unsynced records in both files.
    pub fn backlog(&self) -> usize {
        self.buffers.iter().map(|buffer| buffer.unsynced.len()).sum()
    }

    /// Returns the unsynced records, file by file, oldest first.
    pub fn records(&self) -> impl Iterator<Item = &D::Record> {
        self.buffers.iter().flat_map(|buffer| &buffer.unsynced)
    }

    /// Returns the number of unsynced records in one file.
    pub fn unsynced(&self, file: File) -> usize {
        self.buffers[file as usize].unsynced.len()
    }

    /// Returns the number of completed fsyncs of both files.
    pub fn sync_count(&self) -> u64 {
        self.syncs
    }

    /// Returns the number of reads, transfers and fsyncs started.
    pub fn request_count(&self) -> u64 {
        self.requests
    }

    /// Returns the channel time spent on reads and transfers. Fsync time is excluded: with group commit, it
    /// says little about spare capacity.
    pub fn read_time(&self) -> SimDuration {
        SimDuration(self.read_ns)
    }

    pub fn speed(&self) -> &DiskSpeed {
        &self.speed
    }

    /// Counts a request that starts now, and returns the extra delay imposed by the volume's IOPS limit.
    pub(super) fn begun(&mut self, now: SimTime, request: &Request<K>, duration: SimDuration) -> SimDuration {
        self.requests += 1;
        if !matches!(request, Request::Sync(_)) {
            self.read_ns += duration.0;
        }
        let begins = self.next_begin.max(now);
        self.next_begin = begins + self.speed.spacing;
        begins.since(now)
    }

    pub(super) fn append(&mut self, file: File, record: D::Record) {
        let unsynced = &mut self.buffers[file as usize].unsynced;
        assert!(
            unsynced.len() < UNSYNCED_RECORDS_MAX,
            "disk: more than {UNSYNCED_RECORDS_MAX} unsynced records in a file"
        );
        unsynced.push_back(record);
    }

    pub(super) fn request_sync(&mut self, file: File, token: Option<K>) {
        let buffer = &mut self.buffers[file as usize];
        if let Some(token) = token {
            assert!(
                buffer.waiting.len() < SYNC_WAITERS_MAX,
                "disk: more than {SYNC_WAITERS_MAX} wait for one fsync"
            );
            buffer.waiting.push(token);
        }
        if !buffer.sync_queued {
            buffer.sync_queued = true;
            self.queue.push_back(Request::Sync(file));
        }
    }

    /// Queues a disk read. Returns false if the read queue is full.
    pub(super) fn request_read(&mut self, token: K) -> bool {
        let has_room = self.reads_waiting < READS_WAITING_MAX;
        if has_room {
            self.reads_waiting += 1;
            self.queue.push_back(Request::Read(token));
        }
        has_room
    }

    /// Queues a sequential transfer of the given duration.
    pub(super) fn request_transfer(&mut self, duration: SimDuration, token: K) {
        assert!(
            self.transfers_waiting < TRANSFERS_WAITING_MAX,
            "disk: more than {TRANSFERS_WAITING_MAX} transfers wait"
        );
        self.transfers_waiting += 1;
        self.queue.push_back(Request::Transfer(token, duration));
    }

    /// Starts and returns the next runnable request; `None` if there is none or all channels are busy.
    pub(super) fn begin_next(&mut self) -> Option<Request<K>> {
        if self.busy == self.speed.channels {
            return None;
        }
        // The queue holds at most one fsync per file.
        let at =
            self.queue.iter().position(|request| !(self.syncing && matches!(request, Request::Sync(_))))?;
        let request = self.queue.remove(at)?;
        match request {
            Request::Read(_) => self.reads_waiting -= 1,
            Request::Transfer(..) => self.transfers_waiting -= 1,
            Request::Sync(file) => {
                self.syncing = true;
                let buffer = &mut self.buffers[file as usize];
                buffer.sync_queued = false;
                std::mem::swap(&mut buffer.covered, &mut buffer.waiting);
                buffer.covered_records = buffer.unsynced.len();
            }
        }
        self.busy += 1;
        Some(request)
    }

    /// Completes a running request and appends its waiters' tokens to `done`. For an fsync, the covered
    /// records become durable.
    pub(super) fn finish(&mut self, request: Request<K>, done: &mut Vec<K>) {
        self.busy -= 1;
        match request {
            Request::Read(token) | Request::Transfer(token, _) => done.push(token),
            Request::Sync(file) => {
                self.syncing = false;
                self.syncs += 1;
                let buffer = &mut self.buffers[file as usize];
                for record in buffer.unsynced.drain(..buffer.covered_records) {
                    self.image.apply(record);
                }
                buffer.covered_records = 0;
                done.append(&mut buffer.covered);
            }
        }
    }

    /// Makes all appended records durable, as the operating system's write-back does.
    pub(super) fn write_back(&mut self) {
        for record in self.buffers.iter_mut().flat_map(|buffer| buffer.unsynced.drain(..)) {
            self.image.apply(record);
        }
    }

    /// Makes the oldest unsynced records of the first file durable, at most `records` of them.
    pub(super) fn write_back_prefix(&mut self, records: usize) {
        let buffer = &mut self.buffers[File::First as usize];
        buffer.covered_records = buffer.covered_records.saturating_sub(records);
        for record in buffer.unsynced.drain(..records.min(buffer.unsynced.len())) {
            self.image.apply(record);
        }
    }

    /// Drops all unsynced records and pending requests. If `disk_lost`, also erases the durable state.
    pub(super) fn crash(&mut self, disk_lost: bool) {
        self.buffers = Default::default();
        self.queue.clear();
        self.reads_waiting = 0;
        self.transfers_waiting = 0;
        self.busy = 0;
        self.syncing = false;
        if disk_lost {
            self.image = D::default();
        }
    }
}
