//! The page's worker: runs a session off the main thread.
//!
//! The page and its worker are one WebAssembly module, which is downloaded and
//! compiled once: `main` asks where it is. Here is only glue. What is asked comes in as postcard bytes, what is answered goes
//! out in the same way; everything in between is [`Driver`](faultline::session::driver::Driver)'s,
//! which is tested natively. What few ask of a driver is loaded when it is first asked for, and so is what nodes do that the
//! first page has none of, and all other [cold](faultline::cold) code.

mod crew;

use crew::AnyCrew;
use faultline::challenge::attempt::{Attempt, design_in};
use faultline::challenge::file::Challenge;
use faultline::cluster::further::{self, FURTHER, Further, has_further_nodes};
use faultline::cold;
use faultline::on_call::night;
use faultline::report::for_page;
use faultline::report::outcome::outcome;
use faultline::report::questions;
use faultline::scenario::parse::read_file;
use faultline::scenario::{self, ScenarioError};
use faultline::search::rig::Rig;
use faultline::search::shrink::{self, Shrink};
use faultline::session::driver::Driver;
use faultline::session::extras::{EXTRAS, Extras};
use faultline::session::link::ShareLink;
use faultline::session::protocol::{FromWorker, ToWorker};
use faultline::session::question::{Answer, Question};
use js_sys::Function;
use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::{Rc, Weak};
use wasm_bindgen::closure::Closure;
use wasm_bindgen::{JsCast, JsValue};
use wasm_split_helpers::SplitLoaderError;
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
    /// Messages as they came. The first waits for what is being loaded, the others for their turn.
    waiting: VecDeque<Vec<u8>>,
    /// What all kinds of nodes do is there.
    has_nodes: bool,
    /// Answers what asks for a report; none until it is loaded.
    reports: Option<Reports>,
    /// A search for a smaller run.
    search: Option<Search>,
    /// The first message that waits has something loaded.
    is_loading: bool,
    /// Other workers that simulate the run, once the page has offered them.
    crew: Option<Box<dyn AnyCrew>>,
    /// The message that set the language, for those workers.
    language: Option<Vec<u8>>,
}

/// What has to be loaded for a message.
#[derive(Clone, Copy)]
enum Lacking {
    /// All that the first page does without.
    ColdCode,
    /// What some nodes of its run do.
    Nodes,
    Extras,
}

/// Reports and searches stand above sessions, so that a session's driver knows none.
#[derive(Clone, Copy)]
struct Reports {
    answer: fn(&Driver, &ToWorker) -> Option<FromWorker>,
    ask: fn(&Driver, &[u8]) -> Result<Asked, String>,
    follow: fn(&mut Driver, &[u8]) -> FromWorker,
}

/// What comes of a question.
enum Asked {
    Answered(Vec<u8>),
    Begun(Search),
    /// The answer is posted when its code has been loaded.
    Later,
}

/// Takes one more run each time; the answer, and whether it was the last one.
type Search = Box<dyn FnMut() -> (Vec<u8>, bool)>;

/// Makes a function that loads a value. All that only this value needs is a later part of the page's module
/// (`xtask/src/parts.rs`). The fast module is in one piece.
macro_rules! loaded_later {
    ($part:ident, $load:ident: $kind:ty = $value:expr) => {
        #[cfg(feature = "page")]
        #[wasm_split_helpers::wasm_split($part, fallible)]
        fn $load() -> Result<$kind, SplitLoaderError> {
            Ok($value)
        }
        #[cfg(not(feature = "page"))]
        async fn $load() -> Result<$kind, SplitLoaderError> {
            Ok($value)
        }
    };
}

type Hire = fn(&Rc<RefCell<Worker>>, &js_sys::Array);
type Teach = fn(&[u8]) -> Result<Vec<u8>, String>;

const REPORTS: Reports = Reports { answer: answer_with_report, ask, follow: Driver::follow };

loaded_later!(nodes, load_nodes: &'static Further = &FURTHER);
loaded_later!(extras, load_extras: (&'static Extras, Reports) = (&EXTRAS, REPORTS));
loaded_later!(lanes, load_crew: Hire = crew::hire);
loaded_later!(grading, load_grading: Teach = faultline::learn::grades::job::work);

async fn teach(job: Vec<u8>) {
    let work =
        load_grading().await.map_err(|_| "Grading could not be loaded. Is there a connection?".to_string());
    let answer = work.and_then(|work| work(&job)).map_or_else(FromWorker::Refused, FromWorker::Told);
    post(&js_sys::global().unchecked_into(), &answer);
}

fn answer_with_report(driver: &Driver, message: &ToWorker) -> Option<FromWorker> {
    let ToWorker::Report { scenario, seed } = message else { return for_page::answer(driver, message) };
    Some(match scenario::parse(scenario).and_then(|scenario| outcome(scenario, *seed)) {
        Ok(outcome) => FromWorker::Reported(outcome),
        Err(error) => FromWorker::Refused(error.to_string()),
    })
}

fn ask(driver: &Driver, question: &[u8]) -> Result<Asked, String> {
    let question: Question = postcard::from_bytes(question).map_err(|error| error.to_string())?;
    let answer = match question {
        Question::Look(sight) => {
            let session = driver.session().ok_or("no run is open: open a scenario first")?;
            Answer::Seen(questions::look(session, &sight)?)
        }
        Question::CheckHistory { file_name, text, model, initial, failed_cas_compared } => {
            questions::check(&text, model.as_deref(), &initial, failed_cas_compared)
                .map_err(|error| format!("{file_name}: {error}"))?
        }
        Question::Teach(job) => {
            wasm_bindgen_futures::spawn_local(teach(job));
            return Ok(Asked::Later);
        }
        Question::Work { quest, job } => Answer::Worked(work(quest, &job)?),
        Question::Shrink { link, cluster, broken } => {
            let run = ShareLink::decode(&link).map_err(|error| error.to_string())?;
            let wanted = (usize::from(cluster), broken);
            let mut search = Shrink::new(&run.scenario, run.seed, &run.commands, wanted, shrink::RUNS)
                .ok_or("the run of the link does not break that promise")?;
            return Ok(Asked::Begun(Box::new(move || {
                let told = search.tell();
                let is_over = told.link.is_some();
                (Answer::Shrinking(told).to_bytes(), is_over)
            })));
        }
        Question::OnCall { incident, seed } => {
            let answers = night::answers(&incident, seed).map_err(|error| error.to_string())?;
            return Ok(Asked::Begun(Box::new(answers)));
        }
        Question::Attempt { challenge, design } => {
            let said = |error: ScenarioError| error.to_string();
            let challenge = Challenge::parse(&challenge).map_err(said)?;
            let mut attempt = Attempt::new(challenge, &design_in(&design).map_err(said)?).map_err(said)?;
            return Ok(Asked::Begun(Box::new(move || {
                let verdict = match attempt.run_next() {
                    Ok(None) => None,
                    Ok(Some(verdict)) => {
                        Some(serde_json::to_string(&verdict).map_err(|error| error.to_string()))
                    }
                    Err(error) => Some(Err(error.to_string())),
                };
                let is_over = verdict.is_some();
                (Answer::Attempted { runs: attempt.runs() as u32, verdict }.to_bytes(), is_over)
            })));
        }
    };
    Ok(Asked::Answered(answer.to_bytes()))
}

/// Does a job of a search. The rig stays for the next job of the same quest.
fn work(quest: String, job: &str) -> Result<String, String> {
    thread_local! {
        static RIG: RefCell<Option<(String, Rig)>> = const { RefCell::new(None) };
    }
    let said = |error: ScenarioError| error.to_string();
    let mut rig = match RIG.take() {
        Some((known, rig)) if known == quest => rig,
        _ => {
            Rig::new(&read_file(&quest, |_| Vec::new()).map_err(said)?).map_err(|error| error.to_string())?
        }
    };
    let done = rig.work(&read_file(job, |_| Vec::new()).map_err(said)?);
    RIG.set(Some((quest, rig)));
    serde_json::to_string(&done).map_err(|error| error.to_string())
}

fn needs_report(message: &ToWorker) -> bool {
    matches!(message, ToWorker::Report { .. } | ToWorker::Standing | ToWorker::File { .. } | ToWorker::Ask(_))
}

/// Whether a message opens a run that has, or may have, nodes that the first page has none of.
fn needs_nodes(message: &ToWorker) -> bool {
    match message {
        ToWorker::Open { scenario, .. }
        | ToWorker::Redesign { scenario }
        | ToWorker::Redraw { scenario }
        | ToWorker::Measure { scenario, .. }
        | ToWorker::Report { scenario, .. } => {
            scenario::parse(scenario).is_ok_and(|scenario| has_further_nodes(&scenario))
        }
        ToWorker::OpenLink { .. } | ToWorker::Follow(_) | ToWorker::Ask(_) => true,
        _ => false,
    }
}

pub fn start() {
    let scope: DedicatedWorkerGlobalScope = js_sys::global().unchecked_into();
    std::panic::set_hook(Box::new(tell_panic));
    let to_itself = MessageChannel::new().expect("every browser with module workers has message channels");
    let worker = Rc::new_cyclic(|worker: &Weak<RefCell<Worker>>| {
        let worker = worker.clone();
        let on_slice = Closure::<dyn FnMut()>::new(move || {
            if let Some(worker) = worker.upgrade() {
                worker.borrow_mut().slice();
            }
        });
        RefCell::new(Worker {
            scope,
            driver: Driver::without_extras(),
            to_itself,
            on_slice: on_slice.into_js_value().unchecked_into(),
            slice_is_due: false,
            waiting: VecDeque::new(),
            has_nodes: false,
            reports: None,
            search: None,
            is_loading: false,
            crew: None,
            language: None,
        })
    });

    let on_message = {
        let worker = worker.clone();
        Closure::<dyn FnMut(MessageEvent)>::new(move |event: MessageEvent| {
            match event.data().dyn_into::<js_sys::Array>() {
                Ok(offer) => wasm_bindgen_futures::spawn_local(hire(worker.clone(), offer)),
                Err(data) => {
                    worker.borrow_mut().hear(&data);
                    resume(&worker);
                }
            }
        })
    };
    let worker = worker.borrow();
    worker.to_itself.port1().set_onmessage(Some(&worker.on_slice));
    worker.scope.set_onmessage(Some(on_message.as_ref().unchecked_ref()));
    // It lives as long as the worker.
    on_message.forget();
    post(&worker.scope, &FromWorker::Ready);
}

/// Does what waits, and loads what that takes.
fn resume(worker: &Rc<RefCell<Worker>>) {
    let mut own = worker.borrow_mut();
    if !own.is_loading
        && let Some(lacking) = own.go_on()
    {
        wasm_bindgen_futures::spawn_local(load(worker.clone(), lacking));
    }
}

async fn hire(worker: Rc<RefCell<Worker>>, offer: js_sys::Array) {
    if cfg!(feature = "page")
        && let Ok(hire) = load_crew().await
    {
        hire(&worker, &offer);
    }
}

/// Loads what the first waits for, and goes on. What cannot be loaded is refused to whoever needs it.
async fn load(worker: Rc<RefCell<Worker>>, mut lacking: Lacking) {
    loop {
        let is_there = match lacking {
            Lacking::ColdCode => cold::load().await,
            Lacking::Nodes => load_nodes()
                .await
                .map(|nodes| {
                    further::add(nodes);
                    worker.borrow_mut().has_nodes = true;
                })
                .is_ok(),
            Lacking::Extras => load_extras()
                .await
                .map(|(extras, reports)| {
                    let mut worker = worker.borrow_mut();
                    worker.reports = Some(reports);
                    let answers = worker.driver.add(extras).into_iter().collect();
                    worker.answer(answers);
                })
                .is_ok(),
        };
        let mut worker = worker.borrow_mut();
        if !is_there && let Some(message) = worker.waiting.pop_front() {
            match lacking {
                _ if matches!(postcard::from_bytes(&message), Ok(ToWorker::Follow(_))) => {
                    worker.answer(vec![FromWorker::Followed(Vec::new())])
                }
                Lacking::ColdCode | Lacking::Nodes => worker.answer(vec![FromWorker::Refused(
                    "A part of the simulation could not be loaded. Is there a connection?".to_string(),
                )]),
                Lacking::Extras => worker.answer(vec![Driver::lacks_extras()]),
            }
        }
        match worker.go_on() {
            Some(next) => lacking = next,
            None => return,
        }
    }
}

impl Worker {
    /// Lets a message wait for its turn.
    fn hear(&mut self, data: &JsValue) {
        self.waiting.push_back(js_sys::Uint8Array::new(data).to_vec());
    }

    fn waits_for_lanes(&self) -> bool {
        self.crew.as_ref().is_some_and(|crew| crew.is_waiting())
    }

    /// Goes on without the crew unless `work` says that all is well.
    fn with_crew(&mut self, work: impl FnOnce(&mut dyn AnyCrew, &mut Driver) -> bool) {
        if let Some(failed) = self.crew.take_if(|crew| !work(crew.as_mut(), &mut self.driver)) {
            failed.give_up(&mut self.driver);
        }
    }

    /// Does what waits, up to the first for which something has to be loaded.
    fn go_on(&mut self) -> Option<Lacking> {
        self.is_loading = false;
        while !self.waits_for_lanes()
            && let Some(bytes) = self.waiting.pop_front()
        {
            let message = postcard::from_bytes::<ToWorker>(&bytes).ok();
            if let Some(lacking) = self.lacks_for(message.as_ref()) {
                self.waiting.push_front(bytes);
                self.is_loading = true;
                return Some(lacking);
            }
            if matches!(message, Some(ToWorker::Speak { .. })) {
                self.language = Some(bytes);
            }
            match message {
                // If it does not come, whatever needs it tries again.
                Some(ToWorker::ColdCodeCame) => {
                    wasm_bindgen_futures::spawn_local(async { _ = cold::load().await })
                }
                Some(message) => self.handle(message),
                None => self.answer(vec![FromWorker::Refused(
                    "The page and its simulation are of different versions. Reload the page.".to_string(),
                )]),
            }
        }
        None
    }

    /// A message that could not be read may name a fault, which only cold code can read.
    fn lacks_for(&self, message: Option<&ToWorker>) -> Option<Lacking> {
        if !cold::is_there() {
            return message.is_none_or(ToWorker::needs_cold_code).then_some(Lacking::ColdCode);
        }
        let message = message?;
        let lacks_reports = self.reports.is_none() && needs_report(message);
        match () {
            () if !self.has_nodes && needs_nodes(message) => Some(Lacking::Nodes),
            () if lacks_reports || self.driver.lacks_extras_for(message) => Some(Lacking::Extras),
            () => None,
        }
    }

    fn handle(&mut self, message: ToWorker) {
        let left = match &mut self.crew {
            Some(crew) => crew.hear_page(&mut self.driver, message),
            None => Some(message),
        };
        let Some(message) = left else { return self.answer(Vec::new()) };
        if let (ToWorker::Follow(order), Some(reports)) = (&message, self.reports) {
            return post(&self.scope, &(reports.follow)(&mut self.driver, order));
        }
        if let (ToWorker::Ask(question), Some(reports)) = (&message, self.reports) {
            let answer = match (reports.ask)(&self.driver, question) {
                Ok(Asked::Answered(answer)) => Some(FromWorker::Told(answer)),
                Ok(Asked::Begun(search)) => {
                    self.search = Some(search);
                    None
                }
                Ok(Asked::Later) => None,
                Err(why) => Some(FromWorker::Refused(why)),
            };
            return self.answer(answer.into_iter().collect());
        }
        if needs_report(&message) {
            let answer = self.reports.and_then(|reports| (reports.answer)(&self.driver, &message));
            self.answer(answer.into_iter().collect());
            return;
        }
        let mut clock = clock(&self.scope);
        let answers = self.driver.handle(message, &mut clock);
        self.answer(answers);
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
