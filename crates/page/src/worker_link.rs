//! The page's connection to a simulation worker.

use faultline_driver::protocol::{FromWorker, ToWorker};
use faultline_texts::text;
use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;
use wasm_bindgen::JsCast;
use wasm_bindgen::closure::Closure;
use web_sys::{ErrorEvent, Event, MessageEvent, Worker, WorkerOptions, WorkerType};
use yew::Callback;

/// The worker's entry script.
const FILE: &str = "worker-boot.js";

/// A handle for exchanging messages with a web worker, which lives until it is stopped or the page closes.
#[derive(Clone)]
pub struct WorkerLink {
    worker: Worker,
    waiting: Rc<RefCell<Waiting>>,
    on_message: Callback<FromWorker>,
}

/// Outgoing messages that have not been sent yet.
#[derive(Default)]
struct Waiting {
    messages: VecDeque<ToWorker>,
    /// Whether the worker is ready to receive messages.
    is_ready: bool,
}

impl WorkerLink {
    /// Starts a worker. `on_message` receives all its messages, and `on_failure` its errors.
    pub fn start(
        on_message: Callback<FromWorker>,
        on_failure: Callback<String>,
    ) -> Result<WorkerLink, String> {
        let worker = match crate::boot::take_worker() {
            Some(worker) => worker,
            None => {
                let options = WorkerOptions::new();
                options.set_type(WorkerType::Module);
                Worker::new_with_options(&crate::site::address(FILE), &options)
                    .map_err(|error| format!("{error:?}"))?
            }
        };
        let link = WorkerLink { worker, waiting: Rc::default(), on_message };

        let receive = {
            let link = link.clone();
            let on_failure = on_failure.clone();
            Closure::<dyn FnMut(MessageEvent)>::new(move |event: MessageEvent| {
                let bytes = js_sys::Uint8Array::new(&event.data()).to_vec();
                match postcard::from_bytes::<FromWorker>(&bytes) {
                    Ok(FromWorker::Ready) => {
                        link.waiting.borrow_mut().is_ready = true;
                        link.send_what_waits();
                    }
                    Ok(message) => link.on_message.emit(message),
                    Err(error) => on_failure.emit(format!("an answer could not be decoded: {error}")),
                }
            })
        };
        let fail = Closure::<dyn FnMut(Event)>::new(move |event: Event| {
            // If the script failed to load, the browser gives no message.
            let why = event.dyn_ref::<ErrorEvent>().map(ErrorEvent::message);
            on_failure.emit(why.unwrap_or_else(|| text!("page.file-failed", name = FILE)));
        });
        // The browser frees these closures once the worker is stopped.
        link.worker.set_onmessage(Some(receive.into_js_value().unchecked_ref()));
        link.worker.set_onerror(Some(fail.into_js_value().unchecked_ref()));
        // Send the page's module, which is already downloaded and compiled.
        link.worker.post_message(&wasm_bindgen::module()).map_err(|error| format!("{error:?}"))?;
        if let Some(texts) = crate::language::translation() {
            link.send(ToWorker::Speak { texts });
        }
        Ok(link)
    }

    pub fn send(&self, message: ToWorker) {
        self.waiting.borrow_mut().messages.push_back(message);
        self.send_what_waits();
    }

    fn post(&self, message: &ToWorker) {
        let bytes = postcard::to_vec(message).expect("every message can be encoded");
        let array = js_sys::Uint8Array::from(bytes.as_slice());
        let transfer = js_sys::Array::of1(&array.buffer());
        // Fails only if the worker is gone, which it has already reported.
        let _ = self.worker.post_message_with_transfer(&array, &transfer);
    }

    /// Terminates the worker immediately.
    pub fn stop(&self) {
        self.waiting.take();
        self.worker.set_onmessage(None);
        self.worker.set_onerror(None);
        self.worker.terminate();
    }

    fn send_what_waits(&self) {
        let mut waiting = self.waiting.borrow_mut();
        while waiting.is_ready
            && let Some(message) = waiting.messages.pop_front()
        {
            self.post(&message);
        }
    }
}
