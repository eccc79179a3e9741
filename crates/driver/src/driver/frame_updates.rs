//! Builds the frames that the driver sends. Each has only the chart data and narration that the page still lacks.

use super::{Driver, leads_to};
use crate::protocol::FromWorker;
use faultline_cluster::run::ClusterRun;
use faultline_session::Session;
use faultline_session::following::{FollowedKey, Key};
use faultline_session::frames::Frame;
use faultline_session::frames::{branch_frames, cluster_frame_without_advice, fault_frames};
use faultline_words::answers::since_last_bucket;
use faultline_words::explanation::Explanation;
use faultline_words::frame::{Line, MarkFrame};

/// The events that a design's second runs may process for one frame of a moving run. They take a few milliseconds.
const SECOND_RUN_EVENTS: u64 = 10_000;

/// Tracks what has already been sent to the page, so that updates carry only changes.
#[derive(Default)]
pub(super) struct SentToPage {
    leaps: Option<u64>,
    lines: u64,
    marks: usize,
    pub buckets: usize,
    /// For each cluster, the version of the shard map whose node labels the page has.
    labelled: Vec<Option<u32>>,
    explanations: Vec<Explanation>,
    /// The progress of the run for which the explanations are complete.
    explained: Option<Progress>,
    /// The followed key, once it has been looked up.
    pub key: Option<Key>,
}

/// What explanations change with: the numbers of buckets, of changes to the story and of lost writes, and whether the
/// run is over, and whether a request has failed since the last bucket of a paused run.
type Progress = (usize, u64, u64, bool, bool);

impl Driver {
    /// Adds the run's explanations and the followed key to each frame from now on.
    pub fn explain_frames(&mut self) {
        self.explains = true;
    }
    pub(super) fn frame_if_wanted(&mut self) -> Vec<FromWorker> {
        let Some(frame) = self.wants_frame().then(|| self.frame(self.is_moving())).flatten() else {
            return Vec::new();
        };
        self.dirty = false;
        self.drawn = false;
        vec![FromWorker::Frame(Box::new(frame))]
    }

    /// Follows the key of this name from the next frame on.
    pub(crate) fn follow_key(&mut self, typed: String) {
        if typed != self.typed_key {
            (self.typed_key, self.sent.key, self.dirty) = (typed, None, true);
        }
    }

    /// Looks the followed key up if necessary, and returns its state in the designs that this driver simulates.
    fn followed_keys(&mut self) -> Vec<FollowedKey> {
        let (Some(session), Some(extensions)) = (&self.session, self.extensions) else { return Vec::new() };
        let key = self.sent.key.get_or_insert_with(|| (extensions.find_key)(session, &self.typed_key));
        (extensions.follow_key)(key, session)
    }

    /// Explains the designs that this driver simulates, with the figures of a frame that it has just built.
    fn explanations(&mut self, frame: &Frame) -> Vec<Explanation> {
        let (Some(session), Some(extensions)) = (&self.session, self.extensions) else { return Vec::new() };
        let own = || session.clusters().iter().enumerate().filter(|(_, run)| run.is_here());
        let buckets = own().map(|(_, run)| run.buckets().len()).sum();
        let lost = own().map(|(_, run)| run.lost_acknowledged_writes()).sum();
        let has_new_failures = !self.playing && own().any(|(_, run)| since_last_bucket(run).failures() > 0);
        let state = (buckets, self.sent.lines, lost, session.is_over(), has_new_failures);
        if self.sent.explained != Some(state) {
            let explain = |(at, _)| (extensions.explain)(session, at, &frame.clusters[at].figures);
            let mut all = Vec::from_iter(own().flat_map(explain));
            let is_late = |cluster: u8| session.clusters()[usize::from(cluster)].exceeds_budget();
            // Harm that has been explained stays so until the second runs have caught up.
            for new in all.iter_mut().filter(|new| is_late(new.cluster)) {
                let is_same = |old: &&Explanation| (old.cluster, old.began_ns) == (new.cluster, new.began_ns);
                if let Some(old) =
                    self.sent.explanations.iter().find(is_same).filter(|old| !old.effects.is_empty())
                {
                    new.clone_from(old);
                }
            }
            self.sent.explanations = all;
            self.sent.explained = own().all(|(_, run)| !run.exceeds_budget()).then_some(state);
        }
        self.sent.explanations.clone()
    }

    /// Builds a frame. While the run moves, its explanations can lag, so that they never hold up the playback.
    pub(super) fn frame(&mut self, is_moving: bool) -> Option<Frame> {
        let can_lag = is_moving && !self.session.as_ref()?.is_over();
        self.budget_second_runs(can_lag.then_some(SECOND_RUN_EVENTS));
        let frame = self.build_frame();
        self.budget_second_runs(None);
        frame
    }

    fn budget_second_runs(&self, events: Option<u64>) {
        self.session.iter().flat_map(Session::clusters).for_each(|run| run.budget_second_runs(events));
    }

    fn build_frame(&mut self) -> Option<Frame> {
        let session = self.session.as_ref()?;
        let reset = self.sent.leaps != Some(session.leaps());
        if reset {
            self.sent = SentToPage { leaps: Some(session.leaps()), ..SentToPage::default() };
        }
        let series_from = self.sent.buckets;
        let runs = session.clusters();
        self.sent.labelled.resize(runs.len(), None);
        let labelled = self.sent.labelled.iter_mut();
        let clusters: Vec<_> = runs
            .iter()
            .zip(labelled)
            .map(|(run, labelled)| {
                let frame = cluster_frame_without_advice(session, run, series_from, *labelled);
                *labelled = run.map_version();
                frame
            })
            .collect();
        self.sent.buckets += clusters.iter().map(|cluster| cluster.series.len()).min().unwrap_or(0);
        let story = session.state().story();
        let narration: Vec<Line> = story.since(self.sent.lines).cloned().collect();
        self.sent.lines = story.changes();
        let marks = session.state().marks();
        let new_marks = marks.iter().skip(self.sent.marks);
        let new_marks = new_marks.map(|mark| MarkFrame {
            at_ns: mark.at_ns,
            cluster: mark.cluster,
            is_promised: mark.is_promised,
        });
        self.sent.marks = marks.len();
        let mut frame = Frame {
            time_ns: session.now().0,
            frontier_ns: session.frontier().0,
            playing: self.is_moving(),
            leads_to_ns: self.fast_forward.map(|fast_forward| leads_to(Some(fast_forward), session).0),
            finished: session.is_over(),
            speed: self.speed,
            reached_speed: self.speed_meter.reached,
            trace_hash: session.trace_hash(),
            events: session.events(),
            clusters,
            faults: fault_frames(session),
            branches: branch_frames(session),
            narration,
            marks: new_marks.collect(),
            series_from: series_from as u32,
            reset,
            inspector: None,
            bill: None,
            explanations: Vec::new(),
            keys: Vec::new(),
        };
        if let Some(extensions) = self.extensions {
            (extensions.add_details)(self, session, &mut frame);
        }
        // A leader simulates no design, and merges what its lanes explain.
        if self.explains && runs.iter().any(ClusterRun::is_here) {
            frame.explanations = self.explanations(&frame);
        }
        // A leader looks the key up too, because it names it to its lanes.
        if self.explains {
            frame.keys = self.followed_keys();
        }
        Some(frame)
    }
}
