//! What a driver does for [lanes](crate::lanes): as the one that leads them, and as one of them.

use super::{Driver, Errand, RecordedIn, Told};
use crate::Session;
use crate::bill::by_role;
use crate::lanes::order::{Opening, Order, Progress, Watched};
use crate::protocol::FromWorker;
use crate::replay::read_traffic;
use faultline_engine::SimTime;
use faultline_scenario::parse;
use std::rc::Rc;

impl Driver {
    /// The session, to be changed: the page gets another frame.
    pub(crate) fn session_mut(&mut self) -> Option<&mut Session> {
        self.dirty = true;
        self.session.as_mut()
    }

    /// Takes what lanes say of their clusters' traces.
    pub(crate) fn hear(&mut self, trace_hashes: &[u64]) {
        if let Some(session) = &mut self.session {
            session.hear(trace_hashes);
        }
    }

    /// The last frame never reached the page.
    pub(crate) fn take_frame_back(&mut self) {
        (self.dirty, self.drawn) = (true, true);
    }

    /// Goes back to `from`, and takes the run from there to where it was to be.
    pub(crate) fn replay_from(&mut self, from: SimTime) {
        let Some(session) = &mut self.session else { return };
        self.errand = self.errand.or(Some(Errand::Seek(session.now())));
        session.rewind(from);
        session.run_until(from);
        self.take_frame_back();
    }

    /// How a lane begins this run.
    pub(crate) fn opening(&self, session: &Session, own: Vec<bool>) -> Opening {
        let RecordedIn { file_name, text, time_scale, key } = &self.recorded_in;
        let recorded = session.is_recorded().then(|| (file_name.clone(), text.clone(), *time_scale, *key));
        Opening { seed: session.seed(), recorded, own }
    }

    pub(crate) fn watched(&self, series_from: u32) -> Watched {
        Watched { series_from, inspected: self.inspected, billed: self.billed }
    }

    /// Carries out an order as a lane.
    pub fn follow(&mut self, order: &[u8]) -> FromWorker {
        let progress = postcard::from_bytes(order).ok().and_then(|order| self.obey(order));
        FromWorker::Followed(
            progress.and_then(|progress| postcard::to_allocvec(&progress).ok()).unwrap_or_default(),
        )
    }

    fn obey(&mut self, order: Order) -> Option<Progress> {
        match (order.scenario, order.opening) {
            (Some(scenario), Some(opening)) => self.open_lane(&scenario, opening)?,
            (Some(scenario), None) => {
                self.session.as_mut()?.redraw(parse(&scenario).ok()?);
                self.told = Told::default();
            }
            (None, _) => {}
        }
        let session = self.session.as_mut()?;
        session.take_futures(order.futures);
        session.go_to(&order.place);
        let frame = order.watched.and_then(|watched| {
            (self.inspected, self.billed) = (watched.inspected, watched.billed);
            self.told.buckets = watched.series_from as usize;
            self.frame()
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
        (self.session, self.recording, self.told) = (None, None, Told::default());
        if let Some((file_name, text, time_scale, key)) = opening.recorded {
            self.recording = Some(Rc::new(read_traffic(&text, time_scale, key).ok()?));
            self.recorded_in = RecordedIn { file_name, text, time_scale, key };
        }
        let session =
            Session::open(parse(scenario).ok()?, Some(opening.seed), Vec::new(), self.recording.clone());
        self.session.insert(session.ok()?).simulate_only(&opening.own);
        Some(())
    }
}
