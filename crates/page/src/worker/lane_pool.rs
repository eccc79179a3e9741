//! The helper workers, called lanes, that the playground's worker starts to simulate in parallel. The
//! [`Leader`] decides what to send them.

use super::{Worker, clock, post, resume};
use faultline_driver::driver::Driver;
use faultline_driver::lanes::{Leader, Outgoing};
use faultline_driver::protocol::{FromWorker, ToWorker};
use faultline_texts::text;
use js_sys::Uint8Array;
use std::cell::RefCell;
use std::ops::Range;
use std::rc::Weak;
use wasm_bindgen::JsCast;
use wasm_bindgen::closure::Closure;
use web_sys::{DedicatedWorkerGlobalScope, Event, MessageEvent, WorkerOptions, WorkerType};

/// Prefix of the name that `static/boot.js` gives the playground's worker. The number of cores follows.
const NAME_PREFIX: &str = "playground, cores: ";

/// Startup timeout of a helper worker, in ms. The run shows nothing while it waits.
const START_MS_MAX: i32 = 10_000;

pub struct LanePool {
    leader: Leader,
    lanes: Vec<Lane>,
    /// The encoded message that sets a helper worker's language.
    language: Option<Vec<u8>>,
    scope: DedicatedWorkerGlobalScope,
    owner: Weak<RefCell<Worker>>,
    /// Whether the page's latest message opens another scenario.
    opens_another: bool,
    /// Number of messages that helper workers have yet to answer.
    owed: usize,
}

struct Lane {
    worker: web_sys::Worker,
    /// Messages queued until the helper worker is ready. `None` once it is ready.
    unsent: Option<Vec<Vec<u8>>>,
    _listener: Closure<dyn FnMut(Event)>,
}

impl LanePool {
    /// Creates an empty set of helper workers. Returns `None` unless this is the playground's worker.
    pub fn for_playground(
        scope: &DedicatedWorkerGlobalScope,
        owner: &Weak<RefCell<Worker>>,
    ) -> Option<LanePool> {
        let cores = scope.name().strip_prefix(NAME_PREFIX)?.parse().ok()?;
        Some(LanePool {
            leader: Leader::new(cores),
            lanes: Vec::new(),
            language: None,
            scope: scope.clone(),
            owner: owner.clone(),
            opens_another: false,
            owed: 0,
        })
    }

    pub fn is_waiting(&self) -> bool {
        self.leader.is_waiting()
    }

    /// Returns the helper workers that get a request directly. If there are any, this worker needs no code for it.
    pub fn direct_lanes(&self, request: &ToWorker) -> Range<usize> {
        self.leader.lanes().map_or(0..0, |lanes| request.direct_lanes(lanes))
    }

    /// Sends a request to its [direct lanes](Self::direct_lanes). Returns `false` if one of them has failed.
    pub fn forward(&mut self, request: &ToWorker) -> bool {
        self.direct_lanes(request).all(|lane| self.send(lane, request).is_some())
    }

    pub fn hear_page(&mut self, driver: &mut Driver, message: ToWorker) -> Option<ToWorker> {
        if matches!(message, ToWorker::Speak { .. }) {
            self.language = postcard::to_vec(&message).ok();
        }
        self.opens_another = matches!(message, ToWorker::Open { .. } | ToWorker::OpenLink { .. });
        self.leader.hear_page(driver, message, &mut clock(&self.scope))
    }

    /// Passes the session driver's replies to the coordinator of the helper workers, and sends the resulting
    /// messages. Returns `false` if a helper worker could not be started.
    pub fn hear_driver(&mut self, driver: &mut Driver, answers: Vec<FromWorker>) -> bool {
        // A worker frees its memory only by terminating, so a new scenario gets new workers.
        if self.opens_another && self.owed == 0 && matches!(answers.first(), Some(FromWorker::Opened(_))) {
            self.lanes.clear();
        }
        self.leader.hear_driver(driver, answers, &mut clock(&self.scope));
        if self.owed == 0 {
            self.lanes.truncate(self.leader.lanes().unwrap_or(0));
        }
        let mut is_well = true;
        for next in self.leader.take_posts() {
            match next {
                Outgoing::Page(answer) => post(&self.scope, &answer),
                Outgoing::Lane(lane, message) => is_well &= self.send(lane, &message).is_some(),
            }
        }

        is_well
    }

    /// Handles a helper worker's message or error. Returns `false` if that worker has failed.
    fn hear_lane(&mut self, driver: &mut Driver, lane: usize, event: &Event) -> bool {
        // Keep a helper's error from propagating to the page.
        event.prevent_default();
        let bytes = event.dyn_ref::<MessageEvent>().map(|event| Uint8Array::new(&event.data()).to_vec());
        match postcard::from_bytes(&bytes.unwrap_or_default()) {
            Ok(FromWorker::Ready) => {
                let lane = &mut self.lanes[lane];
                lane.unsent.take().into_iter().flatten().all(|bytes| lane.send(bytes).is_some())
            }
            Ok(reply) => {
                self.owed = self.owed.saturating_sub(1);
                if matches!(reply, FromWorker::Trace(_) | FromWorker::NamedRequests(_) | FromWorker::Rows(_))
                {
                    post(&self.scope, &reply);
                    return true;
                }
                self.leader.hear_lane(driver, lane, reply, &mut clock(&self.scope))
            }
            Err(_) => false,
        }
    }

    pub fn give_up(self, driver: &mut Driver) {
        web_sys::console::warn_1(&text!("worker.lane-failed").into());
        self.leader.give_up(driver);
    }

    fn send(&mut self, lane: usize, request: &ToWorker) -> Option<()> {
        if lane == self.lanes.len() {
            self.lanes.push(self.start(lane)?);
        }
        self.owed += usize::from(!matches!(request, ToWorker::PrepareTraces));
        self.lanes.get_mut(lane)?.send(postcard::to_vec(request).ok()?)
    }

    /// Abandons the helper workers if `worker` is still starting after [`START_MS_MAX`].
    fn watch_start(&self, worker: web_sys::Worker) -> Option<()> {
        let owner = self.owner.clone();
        let check = Closure::once_into_js(move || {
            let Some(owner) = owner.upgrade() else { return };
            let is_stuck = |lane: &Lane| lane.worker == worker && lane.unsent.is_some();
            owner.borrow_mut().with_lane_pool(|lane_pool, _| !lane_pool.lanes.iter().any(is_stuck));
            owner.borrow_mut().answer(Vec::new());
            resume(&owner);
        });
        let timer = self
            .scope
            .set_timeout_with_callback_and_timeout_and_arguments_0(check.unchecked_ref(), START_MS_MAX);
        timer.ok().map(drop)
    }

    fn start(&self, lane: usize) -> Option<Lane> {
        let options = WorkerOptions::new();
        options.set_type(WorkerType::Module);
        let worker = web_sys::Worker::new_with_options(&self.scope.location().href(), &options).ok()?;
        worker.post_message(&wasm_bindgen::module()).ok()?;
        self.watch_start(worker.clone())?;
        let owner = self.owner.clone();
        let listener = Closure::<dyn FnMut(Event)>::new(move |event: Event| {
            let Some(owner) = owner.upgrade() else { return };
            owner.borrow_mut().with_lane_pool(|lane_pool, driver| lane_pool.hear_lane(driver, lane, &event));
            owner.borrow_mut().answer(Vec::new());
            resume(&owner);
        });
        worker.set_onmessage(Some(listener.as_ref().unchecked_ref()));
        worker.set_onerror(Some(listener.as_ref().unchecked_ref()));
        Some(Lane { worker, unsent: Some(self.language.iter().cloned().collect()), _listener: listener })
    }
}

impl Lane {
    fn send(&mut self, bytes: Vec<u8>) -> Option<()> {
        match &mut self.unsent {
            Some(unsent) => unsent.push(bytes),
            None => self.worker.post_message(&Uint8Array::from(bytes.as_slice())).ok()?,
        }
        Some(())
    }
}

impl Drop for Lane {
    fn drop(&mut self) {
        self.worker.set_onmessage(None);
        self.worker.set_onerror(None);
        self.worker.terminate();
    }
}
