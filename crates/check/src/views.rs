//! Compares the video views that viewers reported with the counts that a counting service stored.
//!
//! For each video and time window, the ledger knows how many views were acknowledged ("taken") and how many
//! may have been accepted, including those that timed out. The stored count must lie between the two. A
//! shortfall is *missing*: in flight or lost, and *overdue* if its window ended long enough ago. A surplus
//! was counted twice. Dead letters are not missing, and malformed views are ignored.
//!
//! ```text
//! taken  ≤  counted + dead letters      counted  ≤  taken + unknown + under way
//! ```

use faultline_engine::{PagedVec, SimDuration, SimTime};
use faultline_workload::client_event::Completed;
use faultline_workload::operation::{KeyId, Outcome};

/// The counts of one video's views in one time window.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Cell {
    /// Number of video views that were submitted and did not definitely fail.
    possible: u32,
    taken: u32,
    /// Number of well-formed video views that arrived too late to be counted.
    dead: u32,
}

/// Ground truth for a service that counts video views: the acknowledged views of each video and time window.
#[derive(Clone)]
pub struct ViewCounts {
    window: SimDuration,
    windows: u32,
    videos: u32,
    /// Video view counts, ordered by time window so that the entries being updated are adjacent.
    cells: PagedVec<Cell>,
    taken: u64,
}

/// The result of comparing stored video view counts with the acknowledged views.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Compared {
    /// Number of video views acknowledged to their viewers.
    pub taken: u64,
    pub counted: u64,
    /// Number of acknowledged video views that are not counted: in flight, or lost.
    pub missing: u64,
    /// Number of acknowledged video views that are still uncounted after their deadline.
    pub overdue: u64,
    /// Number of video views counted beyond those submitted, that is, counted twice.
    pub excess: u64,
    /// Number of acknowledged video views that became dead letters.
    pub dead: u64,
}

/// Counts for one video and time window, obtained by tracking individual view ids.
#[derive(Clone, Copy, Debug)]
pub struct Followed {
    /// Number of acknowledged video views that no worker has counted.
    pub uncounted: u32,
    /// Number of distinct video views that workers have counted and sent to the store.
    pub distinct: u32,
}

impl Followed {
    fn lacking(self, taken: u32, count: u64) -> u64 {
        u64::from(taken).saturating_sub(count).max(self.uncounted.into())
    }
}

impl ViewCounts {
    pub fn new(videos: u32, windows: u32, window: SimDuration) -> ViewCounts {
        let cells = PagedVec::filled(Cell::default(), (videos * windows) as usize);
        ViewCounts { window, windows, videos, cells, taken: 0 }
    }

    fn cell(&mut self, video: KeyId, at: SimTime) -> &mut Cell {
        let window = ((at.0 / self.window.0) as u32).min(self.windows - 1);
        self.cells.get_mut((window * self.videos + video) as usize).expect("a video and a window of the run")
    }

    /// Records that a viewer submitted a video view.
    pub fn asked(&mut self, video: KeyId, at: SimTime) {
        self.cell(video, at).possible += 1;
    }

    /// Records the response that a viewer got for a video view.
    pub fn ended(&mut self, done: &Completed) {
        let outcome = if done.is_malformed { Outcome::REFUSED } else { done.outcome };
        self.concluded(done.key, done.invoked, outcome);
    }

    /// Records the outcome of a video view that was submitted at time `at`.
    pub fn concluded(&mut self, video: KeyId, at: SimTime, outcome: Outcome) {
        let (is_taken, cannot_count) = (outcome.is_ok(), matches!(outcome, Outcome::Failed(_)));
        let cell = self.cell(video, at);
        cell.taken += u32::from(is_taken);
        cell.possible -= u32::from(cannot_count);
        self.taken += u64::from(is_taken);
    }

    /// Records that a well-formed video view became a dead letter.
    pub fn put_aside(&mut self, video: KeyId, at: SimTime) {
        self.cell(video, at).dead += 1;
    }

    pub fn taken(&self) -> u64 {
        self.taken
    }

    /// Compares acknowledged video views with the stored counts, for all time windows begun by `now`. Missing views are
    /// overdue if their window ended by `due`. Individual views are tracked, so that duplicates and losses cannot cancel out.
    pub fn compare_followed(
        &self,
        now: SimTime,
        due: SimTime,
        counted: impl Fn(KeyId, u32) -> (u64, Followed),
    ) -> Compared {
        let mut compared = Compared { taken: self.taken, ..Compared::default() };
        let until = now.0 / self.window.0;
        for (at, cell) in self.cells.iter().enumerate() {
            let (video, window) = (at as u32 % self.videos, at as u32 / self.videos);
            if u64::from(window) > until {
                continue;
            }
            let (count, followed) = counted(video, window);
            compared.counted += count;
            let missing = followed.lacking(cell.taken, count).saturating_sub(cell.dead.into());
            compared.missing += missing;
            if (u64::from(window) + 1) * self.window.0 <= due.0 {
                compared.overdue += missing;
            }
            compared.excess += count.saturating_sub(cell.possible.min(followed.distinct).into());
            compared.dead += u64::from(cell.dead);
        }
        compared
    }

    /// Returns the number of acknowledged but uncounted video views whose time window ended by `due`,
    /// including dead letters.
    pub fn overdue_or_dead(&self, due: SimTime, counted: impl Fn(KeyId, u32) -> (u64, Followed)) -> u64 {
        let mut overdue = 0;
        for (at, cell) in self.cells.iter().enumerate().filter(|(_, cell)| cell.taken > 0) {
            let (video, window) = (at as u32 % self.videos, at as u32 / self.videos);
            if (u64::from(window) + 1) * self.window.0 <= due.0 {
                let (count, followed) = counted(video, window);
                overdue += followed.lacking(cell.taken, count);
            }
        }
        overdue
    }
}
