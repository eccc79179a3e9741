//! Runs programs in workers that have the interpreter (`static/lab-worker.js`), so that no program can freeze the page.

use crate::worker_pool::pool_size;
use crate::{language, site};
use faultline_lab_model::{Check, Lab, Order, Outcome, Report, Schedule, TASK_SECONDS_MAX, Task, figure};
use faultline_texts::text;
use gloo::events::EventListener;
use gloo::timers::callback::Timeout;
use js_sys::Array;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{MessageEvent, WorkerOptions, WorkerType};
use yew::Callback;

const WORKERS_MAX: usize = 32;

/// What a worker has said, with its number. The runner's owner hands it to [`Runner::hear`].
pub struct Heard(u32, WorkerReply);

enum WorkerReply {
    Outcome(String),
    /// The task has no outcome, for this reason, and the worker cannot be used again.
    GaveUp(String),
    NoInterpreter,
}

pub enum News {
    Progress,
    Report(Box<Report>),
    /// The outcome of the latest [`Runner::ask`].
    Answer(Box<Outcome>),
    /// A sentence that says why nothing more will come.
    Failed(String),
    NoInterpreter,
}

#[derive(Clone, Copy, PartialEq)]
enum Duty {
    Ticket(u32),
    Question,
    /// A question that a newer one has replaced.
    Outdated,
}

struct Worker {
    number: u32,
    link: web_sys::Worker,
    duty: Option<(Duty, Timeout)>,
    _listeners: [EventListener; 2],
}

impl Drop for Worker {
    fn drop(&mut self) {
        self.link.terminate();
    }
}

/// Does one check, or answers one question, at a time.
pub struct Runner {
    heard: Callback<Heard>,
    workers: Vec<Worker>,
    started: u32,
    check: Option<Check>,
    /// A question that waits for a worker.
    question: Option<String>,
}

impl Runner {
    pub fn new(heard: Callback<Heard>) -> Runner {
        Runner { heard, workers: Vec::new(), started: 0, check: None, question: None }
    }

    pub fn check(&mut self, lab: Lab, earlier: Vec<Schedule>) {
        self.stop();
        self.check = Some(Check::new(lab, earlier));
        self.hand_out();
    }

    pub fn checking(&self) -> Option<&Check> {
        self.check.as_ref()
    }

    pub fn ask(&mut self, lab: &Lab, task: &Task) {
        self.pose(order(lab, task));
    }

    /// Asks for the runs of a lesson's figure.
    pub fn play(&mut self, setups: Vec<figure::Setup>) {
        self.pose(serde_json::to_string(&Order::Play(setups)).expect("an order is JSON"));
    }

    fn pose(&mut self, question: String) {
        if self.check.is_some() {
            self.stop();
        }
        self.workers
            .iter_mut()
            .flat_map(|worker| &mut worker.duty)
            .for_each(|(duty, _)| *duty = Duty::Outdated);
        self.question = Some(question);
        self.hand_out();
    }

    /// Ends all work, and keeps at most one idle worker.
    pub fn stop(&mut self) {
        (self.check, self.question) = (None, None);
        self.workers.retain(|worker| worker.duty.is_none());
        self.workers.truncate(1);
    }

    pub fn hear(&mut self, Heard(number, reply): Heard) -> Option<News> {
        let place = self.workers.iter().position(|worker| worker.number == number);
        let outcome = match reply {
            // A worker that could not even be created has the latest number.
            WorkerReply::NoInterpreter if place.is_some() || number == self.started => {
                self.workers.clear();
                self.stop();
                return Some(News::NoInterpreter);
            }
            WorkerReply::NoInterpreter => return None,
            WorkerReply::Outcome(json) => {
                serde_json::from_str(&json).map_err(|why| text!("labs.trapped", why))
            }
            WorkerReply::GaveUp(why) => Err(why),
        };
        let (duty, _) = self.workers[place?].duty.take()?;
        if outcome.is_err() {
            self.workers.remove(place?);
        }
        let news = match (duty, outcome, &mut self.check) {
            (Duty::Ticket(ticket), outcome, Some(check)) => {
                match outcome {
                    Ok(outcome) => check.hear(ticket, outcome),
                    Err(why) => check.give_up(ticket, &why),
                }
                Some(check.take_report().map_or(News::Progress, |report| News::Report(Box::new(report))))
            }
            (Duty::Question, Ok(outcome), _) => Some(News::Answer(Box::new(outcome))),
            (Duty::Question, Err(why), _) => Some(News::Failed(why)),
            _ => None,
        };
        if matches!(news, Some(News::Report(_))) {
            self.stop();
        }
        self.hand_out();
        news
    }

    fn hand_out(&mut self) {
        let most = if self.check.is_some() { pool_size(WORKERS_MAX) } else { 1 };
        while self.workers.iter().filter(|worker| worker.duty.is_some()).count() < most {
            let next = match &mut self.check {
                Some(check) => {
                    check.take().map(|(ticket, task)| (Duty::Ticket(ticket), order(&check.lab, &task)))
                }
                None => self.question.take().map(|order| (Duty::Question, order)),
            };
            let Some((duty, order)) = next else { return };
            let Some(place) =
                self.workers.iter().position(|worker| worker.duty.is_none()).or_else(|| self.start())
            else {
                return self.heard.emit(Heard(self.started, WorkerReply::NoInterpreter));
            };
            let (worker, heard) = (&mut self.workers[place], self.heard.clone());
            let stuck =
                Heard(worker.number, WorkerReply::GaveUp(text!("lab.stuck", seconds = TASK_SECONDS_MAX)));
            worker.duty = Some((duty, Timeout::new(TASK_SECONDS_MAX * 1_000, move || heard.emit(stuck))));
            let _ = worker.link.post_message(&order.into());
        }
    }

    /// Adds a worker, and returns its place.
    fn start(&mut self) -> Option<usize> {
        self.started += 1;
        let (number, options) = (self.started, WorkerOptions::new());
        options.set_type(WorkerType::Module);
        let link = web_sys::Worker::new_with_options(&site::address("lab-worker.js"), &options).ok()?;
        let listen = |event: &'static str| {
            let heard = self.heard.clone();
            EventListener::new(&link, event, move |event| {
                heard.emit(Heard(number, read_reply(event.dyn_ref())))
            })
        };
        let texts = language::translation().unwrap_or_default();
        let texts = Vec::from_iter(
            texts.into_iter().filter(|(key, _)| !key.contains('#') || key.starts_with("lab.")),
        );
        link.post_message(&JsValue::from(serde_json::to_string(&texts).ok()?)).ok()?;
        let _listeners = ["message", "error"].map(listen);
        self.workers.push(Worker { number, link, duty: None, _listeners });
        Some(self.workers.len() - 1)
    }
}

fn order(lab: &Lab, task: &Task) -> String {
    serde_json::to_string(&Order::Work(Box::new((lab.clone(), task.clone())))).expect("an order is JSON")
}

fn read_reply(event: Option<&MessageEvent>) -> WorkerReply {
    let Some(pair) = event.map(|event| Array::from(&event.data())) else { return WorkerReply::NoInterpreter };
    match (pair.get(0).as_string().as_deref(), pair.get(1).as_string()) {
        (Some("outcome"), Some(json)) => WorkerReply::Outcome(json),
        (Some("trap"), Some(why)) => WorkerReply::GaveUp(text!("labs.trapped", why)),
        _ => WorkerReply::NoInterpreter,
    }
}
