//! The first-visit introduction: the user breaks a database, sees what is lost and why, and fixes it. A
//! [`FirstMinute`] holds the content, and [`view`] renders it.

mod view;

use crate::player::Player;
use crate::view::View;
use crate::{gallery, route, site, theme};
use faultline_learn::first_minute::{FirstMinute, told};
use faultline_session::command::Command;
use faultline_session::frame::{Frame, Layout};
use faultline_session::protocol::{FromWorker, ToWorker};
use faultline_texts::text;
use gloo::events::EventListener;
use std::rc::Rc;
use yew::prelude::*;

/// How long before the first fault a replay starts, in simulated ns.
const BEFORE_NS: u64 = 1_500_000_000;

/// The introduction page at `#/first`.
#[derive(PartialEq)]
pub struct FirstPage {}

impl View for FirstPage {
    fn view(&self) -> Html {
        html! { <First /> }
    }
}

pub enum Act {
    Read(Result<Files, String>),
    WorkerEvent(FromWorker),
    Failed(String),
    Drawn,
    ThemeChanged,
    /// The main button was pressed.
    Press,
}

pub struct Files {
    data: FirstMinute,
    scenario: String,
}

pub struct First {
    send: Callback<Act>,
    player: Player,
    data: Option<Rc<FirstMinute>>,
    /// The current step, counted from 1. It is 0 before the first fault.
    step: usize,
    /// Whether the current step is still playing.
    is_watched: bool,
    /// The run's time when a rewind was requested, until the worker confirms the rewind.
    rewinds_from_ns: Option<u64>,
    /// Number of the introduction's faults injected so far.
    begun: usize,
    /// The run's report as JSON, once the current step has finished.
    report: Option<String>,
    problem: Option<String>,
    _on_theme: EventListener,
}

impl Component for First {
    type Message = Act;
    type Properties = ();

    fn create(context: &Context<Self>) -> Self {
        let send = context.link().callback(|act| act);
        let mut player = Player::new(send.reform(|()| Act::Drawn));
        let problem = player.start(send.reform(Act::WorkerEvent), send.reform(Act::Failed)).err();
        gallery::set_title(text!("first.title"));
        let sender = send.clone();
        yew::platform::spawn_local(async move { sender.emit(Act::Read(read().await)) });
        First {
            player,
            data: None,
            step: 0,
            is_watched: false,
            rewinds_from_ns: None,
            begun: 0,
            report: None,
            problem,
            _on_theme: theme::on_change(send.reform(|()| Act::ThemeChanged)),
            send,
        }
    }

    fn update(&mut self, _: &Context<Self>, act: Act) -> bool {
        match act {
            Act::Read(Ok(Files { data, scenario })) => {
                self.data = Some(Rc::new(data));
                self.player.send_to_worker(ToWorker::Open {
                    scenario,
                    seed: None,
                    commands: Vec::new(),
                    play: true,
                });
            }
            Act::Read(Err(why)) => self.problem = Some(why),
            Act::Failed(details) => self.problem = Some(text!("figure.broke", details)),
            Act::Drawn => {
                self.player.send_to_worker(ToWorker::Drawn);
                return false;
            }
            Act::ThemeChanged => self.player.change_colours(),
            Act::WorkerEvent(incoming) => return self.receive(incoming),
            Act::Press => self.press(),
        }
        true
    }

    fn destroy(&mut self, _: &Context<Self>) {
        self.player.stop();
    }

    fn view(&self, _: &Context<Self>) -> Html {
        self.draw()
    }
}

impl First {
    fn receive(&mut self, incoming: FromWorker) -> bool {
        match incoming {
            FromWorker::Opened(layout) => self.player.opened(self.named(*layout)),
            FromWorker::Frame(frame) => {
                // The first minute follows no key, and has its own words.
                self.player.show(Frame { keys: Vec::new(), explanations: Vec::new(), ..*frame });
                self.advance();
            }
            FromWorker::Standing(status) => self.report = Some(status.report),
            FromWorker::Link(link) => {
                route::go_to(&link);
            }
            FromWorker::Refused(why) => self.problem = Some(why),
            _ => return false,
        }
        true
    }

    /// Renames the layout's nodes to the introduction's display names.
    fn named(&self, mut layout: Layout) -> Layout {
        for node in layout.clusters.iter_mut().flat_map(|cluster| &mut cluster.nodes) {
            if let Some(name) = self.data.as_ref().and_then(|data| data.nodes.get(&node.name)) {
                (node.title, node.caption) = (name.clone(), name.clone());
            }
        }
        layout
    }

    /// Injects the faults that are due, and pauses when the step's time is up.
    fn advance(&mut self) {
        let (Some(run), Some(data)) = (&self.player.run, &self.data) else {
            return;
        };
        let began_ns = run.faults.iter().map(|fault| fault.begin_ns).min();
        let Some(began_ns) = began_ns.filter(|_| self.is_watched) else { return };
        let now_ns = run.moment.time_ns;
        self.rewinds_from_ns.take_if(|from_ns| now_ns < *from_ns);
        if self.rewinds_from_ns.is_some() {
            return;
        }
        let passed_ms = now_ns.saturating_sub(began_ns) as f64 / 1e6;
        while let Some(blow) = data.faults.get(self.begun).filter(|blow| passed_ms >= blow.after_ms) {
            let (fault, for_ms) = (blow.fault.clone(), blow.for_ms);
            self.player.send_to_worker(ToWorker::Act(Command::Begin { fault, for_ms }));
            self.begun += 1;
        }
        if self.begun == data.faults.len() && passed_ms >= data.watch_ms {
            self.player.send_to_worker(ToWorker::Pause);
            self.player.send_to_worker(ToWorker::Standing);
            self.is_watched = false;
        }
    }

    fn press(&mut self) {
        let (Some(run), Some(data)) = (&self.player.run, &self.data) else { return };
        if self.step == data.steps.len() {
            // Open the playground with both designs side by side, from the start.
            self.player.send_to_worker(ToWorker::Seek { time_ns: 0 });
            return self.player.send_to_worker(ToWorker::Share);
        }
        let began_ns = run.faults.iter().map(|fault| fault.begin_ns).min();
        match began_ns {
            Some(began_ns) => {
                self.player.send_to_worker(ToWorker::Seek { time_ns: began_ns.saturating_sub(BEFORE_NS) });
                self.rewinds_from_ns = Some(run.moment.time_ns);
            }
            None => {
                if run.moment.is_finished {
                    self.player.send_to_worker(ToWorker::Seek { time_ns: run.layout.end_ns / 4 });
                }
                if let Some(blow) = data.faults.first() {
                    let (fault, for_ms) = (blow.fault.clone(), blow.for_ms);
                    self.player.send_to_worker(ToWorker::Act(Command::Begin { fault, for_ms }));
                    self.begun = 1;
                }
            }
        }
        self.player.send_to_worker(ToWorker::Play);
        self.report = None;
        self.is_watched = true;
        self.step += 1;
    }

    /// Fills a sentence template with numbers from the run's report.
    fn told(&self, sentence: &str) -> String {
        self.report
            .as_ref()
            .map_or_else(String::new, |report| told(sentence, report).unwrap_or_else(|why| why))
    }
}

/// Loads the introduction's content and scenario.
async fn read() -> Result<Files, String> {
    let text = site::read("static/first-minute.json").await?;
    let data = FirstMinute::parse(&text).map_err(|error| format!("first-minute.json: {error}"))?;
    if !gallery::is_name(&data.scenario) {
        return Err(text!("figure.no_scenario", name = data.scenario));
    }
    let scenario = site::read(&gallery::file_of(&data.scenario)).await?;
    Ok(Files { data, scenario })
}
