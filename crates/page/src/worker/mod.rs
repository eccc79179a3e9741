//! The page's worker: runs a session off the main thread.
//!
//! The page and its worker are one WebAssembly module, which is downloaded and compiled once: `main` asks where it is. This
//! file is only glue. Messages come in and go out as postcard bytes, and everything in between belongs to the [`Driver`],
//! which is tested natively.

mod crew;
mod reports;

use crew::Crew;
use faultline_session::driver::Driver;
use faultline_session::protocol::{FromWorker, ToWorker};
use faultline_texts::text;
use js_sys::Function;
use reports::{Reply, Reports, Search, is_for_reports};
use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::{Rc, Weak};
use wasm_bindgen::closure::Closure;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{DedicatedWorkerGlobalScope, MessageChannel, MessageEvent};

/// The driver, and the ways in and out of it.
struct Worker {
    scope: DedicatedWorkerGlobalScope,
    driver: Driver,
    /// A message to itself ends a slice: whatever the page said meanwhile comes first.
    to_itself: MessageChannel,
    /// Takes the next slice.
    on_slice: Function,
    /// A message to itself is under way, or a rest.
    slice_is_due: bool,
    /// Messages as they came. They wait while lanes work, and while reports are being loaded.
    waiting: VecDeque<Vec<u8>>,
    /// None until they are loaded.
    reports: Option<Reports>,
    is_loading: bool,
    search: Option<Search>,
    /// Other workers that simulate the run. Only the playground's worker has them.
    crew: Option<Crew>,
}

pub fn start() {
    let scope: DedicatedWorkerGlobalScope = js_sys::global().unchecked_into();
    std::panic::set_hook(Box::new(tell_panic));
    let to_itself = MessageChannel::new().expect("every browser with module workers has message channels");
    let worker = Rc::new_cyclic(|worker: &Weak<RefCell<Worker>>| {
        let crew = Crew::hire(&scope, worker);
        let worker = worker.clone();
        let on_slice = Closure::<dyn FnMut()>::new(move || {
            if let Some(worker) = worker.upgrade() {
                worker.borrow_mut().slice();
            }
        });
        RefCell::new(Worker {
            scope,
            driver: Driver::new(),
            to_itself,
            on_slice: on_slice.into_js_value().unchecked_into(),
            slice_is_due: false,
            waiting: VecDeque::new(),
            reports: None,
            is_loading: false,
            search: None,
            crew,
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
    // It lives as long as the worker.
    on_message.forget();
    post(&worker.scope, &FromWorker::Ready);
}

/// Handles the messages that wait, up to the first that has to wait on.
fn resume(owner: &Rc<RefCell<Worker>>) {
    let mut worker = owner.borrow_mut();
    while !worker.is_loading
        && !worker.waits_for_lanes()
        && let Some(bytes) = worker.waiting.pop_front()
    {
        match postcard::from_bytes(&bytes) {
            Ok(message) if worker.reports.is_none() && is_for_reports(&message) => {
                worker.waiting.push_front(bytes);
                worker.is_loading = true;
                wasm_bindgen_futures::spawn_local(load_reports(owner.clone()));
            }
            Ok(message) => worker.handle(message),
            Err(_) => worker.refuse(text!("worker.other-version")),
        }
    }
}

/// If they cannot be loaded, the message that waits for them is refused, and the next one tries again.
async fn load_reports(owner: Rc<RefCell<Worker>>) {
    let reports = reports::load().await.ok();
    let mut worker = owner.borrow_mut();
    (worker.reports, worker.is_loading) = (reports, false);
    if reports.is_none() {
        worker.waiting.pop_front();
        worker.refuse(text!("worker.part-not-loaded"));
    }
    drop(worker);
    resume(&owner);
}

impl Worker {
    fn waits_for_lanes(&self) -> bool {
        self.crew.as_ref().is_some_and(Crew::is_waiting)
    }

    /// Goes on without the crew unless `work` says that all is well.
    fn with_crew(&mut self, work: impl FnOnce(&mut Crew, &mut Driver) -> bool) {
        if let Some(failed) = self.crew.take_if(|crew| !work(crew, &mut self.driver)) {
            failed.give_up(&mut self.driver);
        }
    }

    fn handle(&mut self, message: ToWorker) {
        let left = match &mut self.crew {
            Some(crew) => crew.hear_page(&mut self.driver, message),
            None => Some(message),
        };
        let answers = match (left, self.reports) {
            (None, _) => Vec::new(),
            (Some(ToWorker::Follow(order)), _) => return post(&self.scope, &self.driver.follow(&order)),
            (Some(message), Some(reports)) if is_for_reports(&message) => {
                match reports(&self.driver, &message) {
                    Reply::Now(answer) => answer.into_iter().collect(),
                    Reply::Begun(search) => {
                        self.search = Some(search);
                        Vec::new()
                    }
                }
            }
            (Some(message), _) => self.driver.handle(message, &mut clock(&self.scope)),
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
        match self.crew {
            Some(_) => self.with_crew(|crew, driver| crew.hear_driver(driver, answers)),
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

/// Milliseconds since the worker started.
fn clock(scope: &DedicatedWorkerGlobalScope) -> impl FnMut() -> f64 + use<> {
    let performance = scope.performance().expect("every browser with workers has a clock in them");
    move || performance.now()
}

fn post(scope: &DedicatedWorkerGlobalScope, message: &FromWorker) {
    let bytes = postcard::to_allocvec(message).expect("every message can be encoded");
    let array = js_sys::Uint8Array::from(bytes.as_slice());
    let transfer = js_sys::Array::of1(&array.buffer());
    // Fails only where the page is gone, and then nobody misses it.
    let _ = scope.post_message_with_transfer(&array, &transfer);
}

/// The page hears of a panic as of any error that a worker does not catch; the console gets its words.
fn tell_panic(panic: &std::panic::PanicHookInfo<'_>) {
    web_sys::console::error_1(&JsValue::from_str(&panic.to_string()));
}
