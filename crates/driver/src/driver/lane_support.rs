//! The driver's support for [lanes](crate::lanes), both as the leader and as a lane.

use super::extensions::may_have_script;
use super::{Driver, FastForward, RecordedIn, SentToPage};
use crate::lanes::order::{Opening, Order, Progress, Watched};
use crate::protocol::FromWorker;
use faultline_engine::SimTime;
use faultline_scenario::parse;
use faultline_session::Session;
use faultline_session::bill::by_role;
use std::rc::Rc;

/// Whether a serialized instruction opens a run that replays recorded traffic.
pub(super) fn has_recorded_traffic(order: &[u8]) -> bool {
    let opening = postcard::from_bytes(order).ok().and_then(|order: Order| order.opening);
    opening.is_some_and(|opening| opening.recorded.is_some())
}

/// Whether a serialized instruction opens a script, or asks for more than the picture.
pub(super) fn needs_extensions(order: &[u8]) -> bool {
    postcard::from_bytes(order).is_ok_and(|order: Order| {
        order.scenario.as_deref().is_some_and(may_have_script)
            || order
                .watched
                .is_some_and(|own| own.explains || own.inspected.is_some() || own.billed.is_some())
    })
}

impl Driver {
    /// Returns the session for modification, and schedules an update of the page.
    pub(crate) fn session_mut(&mut self) -> Option<&mut Session> {
        self.dirty = true;
        self.session.as_mut()
    }

    /// Stores the trace hashes that the parallel workers reported for their clusters.
    pub(crate) fn set_trace_hashes(&mut self, trace_hashes: &[u64]) {
        if let Some(session) = &mut self.session {
            session.set_trace_hashes(trace_hashes);
        }
    }

    /// Schedules a new frame, because the last frame never reached the page.
    pub(crate) fn take_frame_back(&mut self) {
        (self.dirty, self.drawn) = (true, true);
    }

    /// Rewinds to `from`, and fast-forwards from there to the run's current or target time.
    pub(crate) fn replay_from(&mut self, from: SimTime) {
        let Some(session) = &mut self.session else { return };
        self.fast_forward = self.fast_forward.or(Some(FastForward::Seek(session.now())));
        session.rewind(from);
        session.run_until(from);
        self.take_frame_back();
    }

    /// Returns the parameters with which a parallel worker opens this run.
    pub(crate) fn opening(&self, session: &Session, own: Vec<bool>) -> Opening {
        let RecordedIn { file_name, text, time_scale, key } = &self.recorded_in;
        let recorded = session.is_recorded().then(|| (file_name.clone(), text.clone(), *time_scale, *key));
        Opening { seed: session.seed(), recorded, own }
    }

    pub(crate) fn watched(&self, series_from: u32) -> Watched {
        let explains = self.explains && self.has_extensions();
        // The lanes' rings and shard maps change apart from each other, so the leader chooses the key for all.
        let key = self.sent.key.as_ref().map(|key| key.name.clone()).unwrap_or_default();
        let is_moving = self.is_moving();
        Watched { series_from, inspected: self.inspected, billed: self.billed, explains, is_moving, key }
    }

    /// Executes a serialized instruction from the coordinating worker, and returns this worker's progress.
    pub fn follow(&mut self, order: &[u8]) -> FromWorker {
        let progress = postcard::from_bytes(order).ok().and_then(|order| self.obey(order));
        // Its frames lack the other workers' designs, so it must never send one by itself.
        self.drawn = false;
        FromWorker::Followed(
            progress.and_then(|progress| postcard::to_vec(&progress).ok()).unwrap_or_default(),
        )
    }

    fn obey(&mut self, order: Order) -> Option<Progress> {
        match (order.scenario, order.opening) {
            (Some(scenario), Some(opening)) => self.open_lane(&scenario, opening)?,
            (Some(scenario), None) => {
                self.session.as_mut()?.redraw(parse(&scenario).ok()?);
                self.sent = SentToPage::default();
            }
            (None, _) => {}
        }
        let session = self.session.as_mut()?;
        session.take_futures(order.futures);
        session.go_to(&order.place);
        let frame = order.watched.and_then(|watched| {
            (self.inspected, self.billed) = (watched.inspected, watched.billed);
            self.explains = watched.explains;
            self.follow_key(watched.key);
            self.sent.buckets = watched.series_from as usize;
            self.frame(watched.is_moving)
        });
        let session = self.session.as_ref()?;
        let runs = || session.clusters().iter();
        let is_billed = frame.is_some() && self.billed.is_some();
        Some(Progress {
            trace_hashes: runs().map(|run| run.trace_hash()).collect(),
            events: runs().map(|run| run.events()).collect(),
            next_events: runs().map(|run| run.next_event_time()).collect(),
            costs: runs().filter(|_| is_billed).map(|run| by_role(session, run)).collect(),
            frame,
            checkpoints: session.checkpoint_times(),
        })
    }

    fn open_lane(&mut self, scenario: &str, opening: Opening) -> Option<()> {
        (self.session, self.recording, self.sent) = (None, None, SentToPage::default());
        if let Some((file_name, text, time_scale, key)) = opening.recorded {
            self.recording = Some(Rc::new((self.read_traffic)(&text, time_scale, key).ok()?));
            self.recorded_in = RecordedIn { file_name, text, time_scale, key };
        }
        let session =
            self.open_session(parse(scenario).ok()?, Some(opening.seed), Vec::new(), self.recording.clone());
        self.session.insert(session.ok()?).simulate_only(&opening.own);
        Some(())
    }
}
