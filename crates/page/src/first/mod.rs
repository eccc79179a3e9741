//! The first minute: somebody breaks a database, sees what is lost and why, and mends it. What is shown and said is data, a
//! [`FirstMinute`]; [`view`] draws it.

mod view;

use crate::player::Player;
use crate::view::View;
use crate::{gallery, route, site, theme};
use faultline_learn::first_minute::{FirstMinute, told};
use faultline_session::command::Command;
use faultline_session::frame::Layout;
use faultline_session::protocol::{FromWorker, ToWorker};
use faultline_texts::text;
use gloo::events::EventListener;
use std::rc::Rc;
use yew::prelude::*;

/// So much is seen once more of the time before something breaks.
const BEFORE_NS: u64 = 1_500_000_000;

/// The page `#/first`.
#[derive(PartialEq)]
pub struct FirstPage {}

impl View for FirstPage {
    fn view(&self) -> Html {
        html! { <First /> }
    }
}

pub enum Act {
    Read(Result<Files, String>),
    Heard(FromWorker),
    Failed(String),
    Drawn,
    ThemeChanged,
    /// The one large button.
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
    /// The step that is shown, from 1; 0 before anything broke.
    step: usize,
    /// It happens now.
    is_watched: bool,
    /// Where the run stood when it was told to go back, until a frame shows that it has.
    rewinds_from_ns: Option<u64>,
    /// Faults that have been begun.
    begun: usize,
    /// As JSON, once there is something to tell.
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
        let problem = player.start(send.reform(Act::Heard), send.reform(Act::Failed)).err();
        gallery::set_title(text!("first.title"));
        let hear = send.clone();
        yew::platform::spawn_local(async move { hear.emit(Act::Read(read().await)) });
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
                self.player.tell(ToWorker::Open { scenario, seed: None, commands: Vec::new(), play: true });
            }
            Act::Read(Err(why)) => self.problem = Some(why),
            Act::Failed(details) => self.problem = Some(text!("figure.broke", details)),
            Act::Drawn => {
                self.player.tell(ToWorker::Drawn);
                return false;
            }
            Act::ThemeChanged => self.player.change_colours(),
            Act::Heard(said) => return self.hear(said),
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
    fn hear(&mut self, said: FromWorker) -> bool {
        match said {
            FromWorker::Opened(layout) => self.player.opened(self.named(*layout)),
            FromWorker::Frame(frame) => {
                self.player.show(*frame);
                self.go_on();
            }
            FromWorker::Standing(standing) => self.report = Some(standing.report),
            FromWorker::Link(link) => {
                route::go_to(&link);
            }
            FromWorker::Refused(why) => self.problem = Some(why),
            _ => return false,
        }
        true
    }

    /// A layout whose nodes are called as the data says.
    fn named(&self, mut layout: Layout) -> Layout {
        for node in layout.clusters.iter_mut().flat_map(|cluster| &mut cluster.nodes) {
            if let Some(name) = self.data.as_ref().and_then(|data| data.nodes.get(&node.name)) {
                (node.title, node.caption) = (name.clone(), name.clone());
            }
        }
        layout
    }

    /// Does what is due by the run's clock.
    fn go_on(&mut self) {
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
            self.player.tell(ToWorker::Act(Command::Begin { fault, for_ms }));
            self.begun += 1;
        }
        if self.begun == data.faults.len() && passed_ms >= data.watch_ms {
            self.player.tell(ToWorker::Pause);
            self.player.tell(ToWorker::Standing);
            self.is_watched = false;
        }
    }

    fn press(&mut self) {
        let (Some(run), Some(data)) = (&self.player.run, &self.data) else { return };
        if self.step == data.steps.len() {
            // There both are seen from the beginning, side by side.
            self.player.tell(ToWorker::Seek { time_ns: 0 });
            return self.player.tell(ToWorker::Share);
        }
        let began_ns = run.faults.iter().map(|fault| fault.begin_ns).min();
        match began_ns {
            Some(began_ns) => {
                self.player.tell(ToWorker::Seek { time_ns: began_ns.saturating_sub(BEFORE_NS) });
                self.rewinds_from_ns = Some(run.moment.time_ns);
            }
            None => {
                if run.moment.is_finished {
                    self.player.tell(ToWorker::Seek { time_ns: run.layout.end_ns / 4 });
                }
                if let Some(blow) = data.faults.first() {
                    let (fault, for_ms) = (blow.fault.clone(), blow.for_ms);
                    self.player.tell(ToWorker::Act(Command::Begin { fault, for_ms }));
                    self.begun = 1;
                }
            }
        }
        self.player.tell(ToWorker::Play);
        self.report = None;
        self.is_watched = true;
        self.step += 1;
    }

    /// A sentence with the figures of the run.
    fn told(&self, sentence: &str) -> String {
        self.report
            .as_ref()
            .map_or_else(String::new, |report| told(sentence, report).unwrap_or_else(|why| why))
    }
}

/// The texts, and the scenario that they are about.
async fn read() -> Result<Files, String> {
    let text = site::read("static/first-minute.json").await?;
    let data = FirstMinute::parse(&text).map_err(|error| format!("first-minute.json: {error}"))?;
    if !gallery::is_name(&data.scenario) {
        return Err(text!("figure.no_scenario", name = data.scenario));
    }
    let scenario = site::read(&gallery::file_of(&data.scenario)).await?;
    Ok(Files { data, scenario })
}
