//! The web worker, which runs a session off the main thread.
//!
//! The page and the worker are one WebAssembly module, downloaded and compiled once; `main` detects which it
//! is running as. This file is only glue. Messages come in and go out as postcard bytes, and all logic is in
//! the [`Driver`], which is tested natively.

mod lane_pool;
mod loading;
mod reports;

use faultline_driver::driver::Driver;
use faultline_driver::protocol::{FromWorker, ToWorker};
use faultline_texts::text;
use js_sys::Function;
use lane_pool::LanePool;
use reports::{Reply, Reports, Search, is_for_reports};
use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::{Rc, Weak};
use wasm_bindgen::closure::Closure;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{DedicatedWorkerGlobalScope, MessageChannel, MessageEvent};

/// The worker's state: the session driver and its message channels.
struct Worker {
    scope: DedicatedWorkerGlobalScope,
    driver: Driver,
    /// A channel for yielding between time slices, so that pending messages from the page are handled first.
    to_itself: MessageChannel,
    /// The callback that runs the next time slice.
    on_slice: Function,
    /// Whether the next time slice is already scheduled, by message or by timer.
    slice_is_due: bool,
    /// Incoming encoded messages, queued while helper workers are busy or code is loading.
    waiting: VecDeque<Vec<u8>>,
    /// The handler for report requests, or `None` until its code has loaded.
    reports: Option<Reports>,
    /// It comes with the SQL engine.
    row_viewer: Option<loading::RowViewer>,
    is_loading: bool,
    has_traffic_reader: bool,
    has_prefetched: bool,
    /// Whether the first queued message has already waited for its code. If that is still missing, the message is
    /// refused, and the next one tries again.
    has_waited: bool,
    search: Option<Search>,
    /// The helper workers that simulate the run. Only the playground's worker has them.
    lane_pool: Option<LanePool>,
}

pub fn start() {
    let scope: DedicatedWorkerGlobalScope = js_sys::global().unchecked_into();
    std::panic::set_hook(Box::new(log_panic));
    let to_itself = MessageChannel::new().expect("every browser with module workers has message channels");
    let worker = Rc::new_cyclic(|worker: &Weak<RefCell<Worker>>| {
        let lane_pool = LanePool::for_playground(&scope, worker);
        let worker = worker.clone();
        let on_slice = Closure::<dyn FnMut()>::new(move || {
            if let Some(worker) = worker.upgrade() {
                worker.borrow_mut().slice();
            }
        });
        let mut driver =
            Driver::without_extensions(|_, _, _| Err(text!("worker.part-not-loaded").to_string()));
        driver.explain_frames();
        RefCell::new(Worker {
            scope,
            driver,
            to_itself,
            on_slice: on_slice.into_js_value().unchecked_into(),
            slice_is_due: false,
            waiting: VecDeque::new(),
            reports: None,
            row_viewer: None,
            is_loading: false,
            has_traffic_reader: false,
            has_prefetched: false,
            has_waited: false,
            search: None,
            lane_pool,
        })
    });

    let on_message = {
        let worker = worker.clone();
        Closure::<dyn FnMut(MessageEvent)>::new(move |event: MessageEvent| {
            worker.borrow_mut().waiting.push_back(js_sys::Uint8Array::new(&event.data()).to_vec());
            resume(&worker);
        })
    };
    let worker = worker.borrow();
    worker.to_itself.port1().set_onmessage(Some(&worker.on_slice));
    worker.scope.set_onmessage(Some(on_message.as_ref().unchecked_ref()));
    // The closure must live as long as the worker.
    on_message.forget();
    post(&worker.scope, &FromWorker::Ready);
}

/// Handles queued messages until one has to wait for helper workers or for lazily loaded code.
fn resume(owner: &Rc<RefCell<Worker>>) {
    let mut worker = owner.borrow_mut();
    while !worker.is_loading
        && !worker.waits_for_lanes()
        && let Some(bytes) = worker.waiting.pop_front()
    {
        let has_waited = std::mem::take(&mut worker.has_waited);
        match postcard::from_bytes(&bytes) {
            Ok(request)
                if worker.lane_pool.as_ref().is_some_and(|pool| !pool.direct_lanes(&request).is_empty()) =>
            {
                worker.with_lane_pool(|lane_pool, _| lane_pool.forward(&request));
                worker.answer(Vec::new());
            }
            // A failure is reported when the code is needed.
            Ok(ToWorker::PrepareTraces) => {
                wasm_bindgen_futures::spawn_local(async { drop(reports::load().await) });
            }
            Ok(ref request)
                if !has_waited && let missing @ [_, ..] = &loading::missing(&worker, request, &bytes)[..] =>
            {
                loading::load_and_resume(owner.clone(), missing.to_vec());
                worker.waiting.push_front(bytes);
                worker.is_loading = true;
            }
            Ok(request)
                if has_waited
                    && !faultline_scenario::database::has_engine()
                    && loading::has_tables(&request, &bytes) =>
            {
                worker.refuse(text!("worker.part-not-loaded"))
            }
            Ok(request) => {
                loading::prefetch(owner, &mut worker, &request);
                worker.handle(request);
            }
            Err(_) => worker.refuse(text!("worker.other-version")),
        }
    }
}

impl Worker {
    fn waits_for_lanes(&self) -> bool {
        self.lane_pool.as_ref().is_some_and(LanePool::is_waiting)
    }

    /// Runs `work` with the helper workers, and continues without them if it returns `false`.
    fn with_lane_pool(&mut self, work: impl FnOnce(&mut LanePool, &mut Driver) -> bool) {
        if let Some(failed) = self.lane_pool.take_if(|lane_pool| !work(lane_pool, &mut self.driver)) {
            failed.give_up(&mut self.driver);
        }
    }

    fn handle(&mut self, request: ToWorker) {
        let left = match &mut self.lane_pool {
            Some(lane_pool) => lane_pool.hear_page(&mut self.driver, request),
            None => Some(request),
        };
        let answers = match (left, self.reports) {
            (None, _) => Vec::new(),
            (Some(ToWorker::Follow(order)), _) => return post(&self.scope, &self.driver.follow(&order)),
            (Some(ToWorker::Rows(cluster, question)), _) => {
                let viewed = self.row_viewer.zip(self.driver.session());
                vec![FromWorker::Rows(
                    viewed.map(|(viewer, run)| (viewer.answer)(run, cluster, &question)).unwrap_or_default(),
                )]
            }
            (Some(ToWorker::RecordFirstMinute { introduction, scenario }), _) => {
                Vec::from_iter(self.row_viewer.map(|own| (own.record_first_minute)(&introduction, &scenario)))
            }
            (Some(request), Some(reports)) if is_for_reports(&request) => {
                match reports(&self.driver, &request) {
                    Reply::Now(answer) => answer.into_iter().collect(),
                    Reply::Begun(search) => {
                        self.search = Some(search);
                        Vec::new()
                    }
                }
            }
            (Some(request), None) if is_for_reports(&request) => {
                return self.refuse(text!("worker.part-not-loaded"));
            }
            (Some(request), _) => self.driver.handle(request, &mut clock(&self.scope)),
        };
        self.answer(answers);
    }

    fn refuse(&mut self, why: &str) {
        self.answer(vec![FromWorker::Refused(why.to_string())]);
    }

    fn slice(&mut self) {
        self.slice_is_due = false;
        if self.waits_for_lanes() {
            return;
        }
        let mut clock = clock(&self.scope);
        let mut answers = self.driver.slice(&mut clock);
        if let Some(search) = &mut self.search {
            let (told, is_over) = search();
            self.search.take_if(|_| is_over);
            answers.push(FromWorker::Told(told));
        }
        self.answer(answers);
    }

    fn answer(&mut self, answers: Vec<FromWorker>) {
        match self.lane_pool {
            Some(_) => self.with_lane_pool(|lane_pool, driver| lane_pool.hear_driver(driver, answers)),
            None => answers.iter().for_each(|answer| post(&self.scope, answer)),
        }
        if (self.driver.wants_slice() || self.search.is_some())
            && !self.slice_is_due
            && !self.waits_for_lanes()
        {
            let rest_ms = if self.search.is_some() { 0 } else { self.driver.rest_ms() };
            self.slice_is_due = if rest_ms > 0 {
                let rest =
                    self.scope.set_timeout_with_callback_and_timeout_and_arguments_0(&self.on_slice, rest_ms);
                rest.is_ok()
            } else {
                self.to_itself.port2().post_message(&JsValue::NULL).is_ok()
            };
        }
    }
}

/// Returns a clock that reads the milliseconds since the worker started.
fn clock(scope: &DedicatedWorkerGlobalScope) -> impl FnMut() -> f64 + use<> {
    let performance = scope.performance().expect("every browser with workers has a clock in them");
    move || performance.now()
}

fn post(scope: &DedicatedWorkerGlobalScope, message: &FromWorker) {
    let bytes = postcard::to_vec(message).expect("every message can be encoded");
    let array = js_sys::Uint8Array::from(bytes.as_slice());
    let transfer = js_sys::Array::of1(&array.buffer());
    // Fails only if the page is gone.
    let _ = scope.post_message_with_transfer(&array, &transfer);
}

/// Logs a panic to the console. The page sees it as an uncaught worker error.
fn log_panic(panic: &std::panic::PanicHookInfo<'_>) {
    web_sys::console::error_1(&JsValue::from_str(&panic.to_string()));
}
