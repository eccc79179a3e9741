//! The first-visit introduction: the user saves a row, crashes the primary, and sees why the row is gone. It plays a
//! [`Recording`] step by step, and [`view`] renders it.

mod view;

use crate::view::View;
use crate::worker_link::WorkerLink;
use crate::{gallery, route, site};
use faultline_driver::protocol::{FromWorker, ToWorker};
use faultline_first_minute::{FILE, Recording, recording_file};
use faultline_scenario::document::parse_tree;
use faultline_texts::text;
use gloo::events::EventListener;
use gloo::timers::callback::Timeout;
use yew::prelude::*;

/// The introduction page at `#/first`.
#[derive(PartialEq)]
pub struct FirstPage {}

impl View for FirstPage {
    fn view(&self) -> Html {
        html! { <First /> }
    }
}

enum Act {
    Read(Files),
    WorkerEvent(FromWorker),
    Failed(String),
    NextView,
    /// The main button was pressed.
    Press,
    /// The plain front page has given way at the end of this step.
    TakeOver(usize),
}

#[derive(Default)]
struct Files {
    introduction: String,
    scenario: String,
    /// Empty if the site has none.
    recording: Vec<u8>,
}

#[derive(Default)]
struct First {
    send: Callback<Act>,
    files: Files,
    /// Makes a recording if the site has none of these files.
    worker: Option<WorkerLink>,
    recording: Option<Recording>,
    /// The indexes of the step and of its view.
    step: usize,
    shown: usize,
    /// Set while the step plays.
    timer: Option<Timeout>,
    problem: Option<String>,
    _takes_over: Option<EventListener>,
}

impl Component for First {
    type Message = Act;
    type Properties = ();

    fn create(context: &Context<Self>) -> Self {
        gallery::set_title(text!("first.title"));
        context.link().send_future(async { read().await.map_or_else(Act::Failed, Act::Read) });
        let send = context.link().callback(|act| act);
        let take_over = send.reform(Act::TakeOver);
        // See `static/plain.js`.
        let window = web_sys::window().expect("a page has a window");
        let listener = EventListener::new(&window, "faultline-step", move |event| {
            let step = js_sys::Reflect::get(event, &"detail".into()).ok().and_then(|own| own.as_f64());
            take_over.emit(step.unwrap_or_default() as usize);
        });
        First { send, _takes_over: Some(listener), ..First::default() }
    }

    fn update(&mut self, _: &Context<Self>, act: Act) -> bool {
        match act {
            Act::Read(mut files) => {
                let bytes = std::mem::take(&mut files.recording);
                self.files = files;
                self.begin(&bytes);
                if self.recording.is_none() {
                    self.record();
                }
            }
            Act::WorkerEvent(FromWorker::FirstMinute(bytes)) => {
                self.begin(&bytes);
                self.stop_worker();
            }
            Act::WorkerEvent(FromWorker::Refused(why)) => self.problem = Some(format!("{FILE}: {why}")),
            Act::WorkerEvent(_) => return false,
            Act::Failed(why) => self.problem = Some(why),
            Act::NextView => self.show(self.step, self.shown + 1),
            Act::TakeOver(step) => self.show_end_of(step),
            Act::Press if self.timer.is_some() => return false,
            Act::Press => match &self.recording {
                Some(recording) if self.step + 1 == recording.steps.len() => {
                    route::go_to(&recording.link);
                }
                _ => self.show(self.step + 1, 0),
            },
        }
        true
    }

    fn destroy(&mut self, _: &Context<Self>) {
        self.stop_worker();
    }

    fn view(&self, _: &Context<Self>) -> Html {
        self.draw()
    }
}

impl First {
    fn begin(&mut self, bytes: &[u8]) {
        self.recording = Recording::decode(bytes, &self.files.introduction, &self.files.scenario);
        self.show(0, 0);
    }

    fn show_end_of(&mut self, step: usize) {
        if let Some(own) = self.recording.as_ref().and_then(|recording| recording.steps.get(step)) {
            self.show(step, own.views.len() - 1);
        }
    }

    /// Shows a view, and waits for the time of the step's next.
    fn show(&mut self, step: usize, shown: usize) {
        let Some(recording) = &self.recording else { return };
        let (views, send) = (&recording.steps[step].views, self.send.clone());
        let wait_ms = views.get(shown + 1).map(|(at_ms, _)| at_ms - views[shown].0);
        self.timer = wait_ms.map(|ms| Timeout::new(ms, move || send.emit(Act::NextView)));
        (self.step, self.shown) = (step, shown);
    }

    fn record(&mut self) {
        let failed = self.send.reform(|details: String| Act::Failed(text!("figure.broke", details)));
        let (introduction, scenario) = (self.files.introduction.clone(), self.files.scenario.clone());
        match WorkerLink::start(self.send.reform(Act::WorkerEvent), failed.clone()) {
            Ok(worker) => {
                self.worker.insert(worker).send(ToWorker::RecordFirstMinute { introduction, scenario })
            }
            Err(details) => failed.emit(details),
        }
    }

    fn stop_worker(&mut self) {
        if let Some(worker) = self.worker.take() {
            worker.stop();
        }
    }
}

async fn read() -> Result<Files, String> {
    let recording_file = recording_file(faultline_texts::language());
    let recording = site::bytes(&recording_file);
    let introduction = site::read(FILE).await?;
    let tree = parse_tree(&introduction).map_err(|error| format!("{FILE}: {error}"))?;
    let name = tree["scenario"].as_str().unwrap_or_default();
    if !gallery::is_name(name) {
        return Err(text!("figure.no_scenario", name));
    }
    let scenario = site::read(&gallery::file_of(name)).await?;
    Ok(Files { introduction, scenario, recording: recording.await.ok().flatten().unwrap_or_default() })
}
