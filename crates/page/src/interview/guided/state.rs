//! The guided interview's state and messages.

use super::Guided;
use crate::gallery::set_title;
use crate::judging::{RESULTS, Working};
use crate::player::now_ms;
use crate::{clipboard, route};
use faultline_guided::answers::Answers;
use faultline_guided::evidence::Evidence;
use faultline_guided::question::{Part, Question};
use faultline_guided::scorecard::Runs;
use faultline_guided::walk::{Position, Walk};
use faultline_judge::work::Work;
use faultline_page_state::route::Route;
use faultline_scenario::Scenario;
use faultline_session::link::ShareLink;
use faultline_texts::text;
use gloo::timers::callback::Interval;
use std::collections::BTreeMap;
use std::rc::Rc;
use web_sys::HtmlElement;
use yew::prelude::*;

/// Interval at which elapsed time is saved to the URL, in seconds.
const REMEMBER_EVERY_S: u32 = 15;

/// A message for the guided interview's component.
pub enum Message {
    Ask(String),
    /// Chooses an option for a decision. Holds both names.
    Choose(String, String),
    /// Sets an estimate or predicted number. `None` if the text is not yet a valid number.
    Estimate(String, Option<f64>),
    Predict(String, String),
    Run(Vec<String>),
    /// Cancels the experiments with these names.
    Stop(Vec<String>),
    Worked(Result<(), String>),
    SetTimed(bool),
    Tick,
    CopyLink,
    Copied(bool),
    Print,
}

pub struct Interview {
    pub send: Callback<Message>,
    pub walk: Option<Walk>,
    pub step: usize,
    /// The experiment results for the current design.
    pub runs: Runs,
    /// Each experiment's scenario, or the reason why it cannot run, by experiment name.
    pub plans: BTreeMap<String, Result<Scenario, String>>,
    /// The error of each failed run, by experiment name.
    pub failed: BTreeMap<String, String>,
    /// The runs that are under way, by experiment name.
    pub running: BTreeMap<String, Work>,
    pub failure: Option<String>,
    /// Whether copying the link succeeded, or `None` if it was not attempted.
    pub copied: Option<bool>,
    pub heading: NodeRef,
    has_moved: bool,
    ticking: Option<Interval>,
    last_tick_ms: f64,
}

impl Component for Interview {
    type Message = Message;
    type Properties = Guided;

    fn create(context: &Context<Self>) -> Self {
        let send = context.link().callback(|message| message);
        let mut interview = Interview {
            running: BTreeMap::new(),
            send,

            walk: None,
            step: 0,
            runs: Runs::new(),
            plans: BTreeMap::new(),
            failed: BTreeMap::new(),
            failure: None,
            copied: None,
            heading: NodeRef::default(),
            has_moved: false,
            ticking: None,
            last_tick_ms: 0.0,
        };
        interview.go(context.props());
        interview
    }

    fn changed(&mut self, context: &Context<Self>, _: &Guided) -> bool {
        self.go(context.props());
        true
    }

    fn update(&mut self, _: &Context<Self>, message: Message) -> bool {
        self.copied = None;
        match message {
            Message::Ask(inquiry) => self.change(|walk| walk.ask(&inquiry)),
            Message::Choose(decision, option) => {
                self.change(|walk| walk.choose(&decision, &option));
                self.plan();
            }
            Message::Estimate(name, number) => self.change(|walk| walk.estimate(&name, number)),
            Message::Predict(key, value) => self.change(|walk| walk.predict(&key, &value)),
            Message::Run(experiments) => {
                self.failed.retain(|name, _| !experiments.contains(name));
                self.change(|walk| experiments.iter().for_each(|experiment| walk.has_run(experiment)));
                self.run_what_is_missing();
            }
            Message::Stop(experiments) => {
                for name in experiments {
                    self.running.remove(&name);
                    self.failed.insert(name, text!("interview.stopped").to_string());
                }
            }
            Message::Worked(Ok(())) => self.run_what_is_missing(),
            Message::Worked(Err(why)) => self
                .failed
                .extend(std::mem::take(&mut self.running).into_keys().map(|name| (name, why.clone()))),
            Message::SetTimed(timed) => {
                self.change(|walk| walk.set_timed(timed));
                self.tick_if_timed();
            }
            Message::Tick => self.tick(),
            Message::CopyLink => self.copy_link(),
            Message::Copied(done) => self.copied = Some(done),
            Message::Print => {
                // Fails only if the browser cannot print.
                let _ = web_sys::window().map(|window| window.print());
            }
        }
        true
    }

    fn view(&self, _: &Context<Self>) -> Html {
        let pending = Vec::from_iter(self.running.values().cloned());
        html! { <>{ self.page() }<Working {pending} on_done={self.send.reform(Message::Worked)} /></> }
    }

    fn rendered(&mut self, _: &Context<Self>, _: bool) {
        // Move keyboard and screen reader users to the new step's heading.
        if std::mem::take(&mut self.has_moved)
            && let Some(heading) = self.heading.cast::<HtmlElement>()
        {
            let _ = heading.focus();
        }
    }
}

impl Interview {
    /// Opens the step and answers that the URL names.
    fn go(&mut self, Guided { text, path }: &Guided) {
        self.failure = None;
        let mut parts = path.splitn(3, '/').skip(1);
        let (step, link) = (parts.next().unwrap_or_default(), parts.next().unwrap_or_default());
        // Navigation within the same session keeps the current answers.
        if self.walk.is_some() && (link.is_empty() || route::is_kept()) {
            return self.go_to(step);
        }
        self.walk = None;
        self.ticking = None;
        self.runs.clear();
        self.plans.clear();
        self.failed.clear();
        self.running.clear();
        match opened(text, link) {
            Ok(walk) => {
                self.walk = Some(walk);
                self.tick_if_timed();
                self.go_to(step);
                self.plan();
            }
            Err(why) => self.failure = Some(why),
        }
    }

    fn go_to(&mut self, step: &str) {
        let Some(walk) = &self.walk else { return };
        let number = walk.question().step(step).unwrap_or(0);
        self.has_moved = self.step != number;
        self.step = number;
        set_title(&format!("{}: {}", walk.question().title, walk.question().steps[number].title));
        self.remember();
    }

    fn change(&mut self, change: impl FnOnce(&mut Walk)) {
        if let Some(walk) = &mut self.walk {
            change(walk);
            self.remember_here();
        }
    }

    /// Saves the answers to the URL, unless the URL already points to another step. That step saves them when
    /// it opens.
    fn remember_here(&self) {
        let Some(walk) = &self.walk else { return };
        let step = &walk.question().steps[self.step].name;
        let is_here =
            matches!(route::current(), Route::Interview(path) if path.split('/').nth(1) == Some(step));
        if is_here {
            self.remember();
        }
    }

    /// Saves the current step and answers to the URL.
    fn remember(&self) {
        let Some(walk) = &self.walk else { return };
        let step = &walk.question().steps[self.step].name;
        if let Ok(answers) = walk.answers().encode() {
            route::keep(&format!("/interview/{}/{step}/{answers}", walk.question().name));
        }
    }

    /// Rebuilds each experiment's scenario from the current design, and discards results of earlier designs.
    fn plan(&mut self) {
        let Some(walk) = &self.walk else { return };
        let mut plans = BTreeMap::new();
        for (place, part) in walk.places().filter(|(place, part)| walk.has_part(*place, part)) {
            for experiment in part.experiments() {
                let plan = walk.scenario_of(place, experiment);
                plans.insert(experiment.name.clone(), plan.map_err(|error| error.to_string()));
            }
        }
        let before = std::mem::replace(&mut self.plans, plans);
        let is_same = |name: &String| match (before.get(name), self.plans.get(name)) {
            (Some(Ok(before)), Some(Ok(now))) => before == now,
            _ => false,
        };
        self.runs.retain(|name, _| is_same(name));
        self.failed.retain(|name, _| is_same(name));
        self.run_what_is_missing();
    }

    /// Takes the results of the experiments that were started, and lists those that have none, which is all of them after
    /// opening a link.
    fn run_what_is_missing(&mut self) {
        self.running.clear();
        let Some(walk) = &self.walk else { return };
        for name in &walk.answers().ran {
            let is_missing = !self.runs.contains_key(name) && !self.failed.contains_key(name);
            let Some(Ok(scenario)) = self.plans.get(name).filter(|_| is_missing) else { continue };
            let evidence = |report: &serde_json::Value| {
                Evidence::of(report, &report["outcome"], &walk.question().asked())
            };
            match RESULTS.with_borrow(|results| results.report(scenario).map(evidence)) {
                Ok(Ok(evidence)) => _ = self.runs.insert(name.clone(), Rc::new(evidence)),
                Ok(Err(why)) => _ = self.failed.insert(name.clone(), why),
                Err(work) => _ = self.running.insert(name.clone(), work),
            }
        }
    }

    fn tick_if_timed(&mut self) {
        const SECOND_MS: u32 = 1_000;
        let is_timed = self.walk.as_ref().is_some_and(|walk| walk.answers().timed);
        self.last_tick_ms = now_ms();
        self.ticking = is_timed.then(|| {
            let send = self.send.clone();
            Interval::new(SECOND_MS, move || send.emit(Message::Tick))
        });
    }

    /// Advances the clock by the whole seconds elapsed, even if timers in a hidden tab fire rarely.
    fn tick(&mut self) {
        let passed = ((now_ms() - self.last_tick_ms) / 1_000.0) as u32;
        self.last_tick_ms += f64::from(passed) * 1_000.0;
        let Some(walk) = &mut self.walk else { return };
        walk.spend(self.step, passed);
        if walk.answers().seconds.values().sum::<u32>() % REMEMBER_EVERY_S == 0 {
            self.remember_here();
        }
    }

    fn copy_link(&mut self) {
        self.remember();
        let send = self.send.clone();
        yew::platform::spawn_local(async move {
            send.emit(Message::Copied(clipboard::write(&route::address()).await));
        });
    }

    /// Returns the URL that opens an experiment in the playground.
    pub fn playground(&self, experiment: &str) -> Option<String> {
        link_of(self.plans.get(experiment)?.as_ref().ok()?.clone())
    }

    /// Returns the URL that opens the design, as of the end of the current step, in the playground.
    pub fn design(&self) -> Option<String> {
        link_of(self.walk.as_ref()?.scenario(Position::begin(self.step + 1)).ok()?)
    }

    /// Returns whether the current step has decisions or runs that involve the design.
    pub fn has_design(&self) -> bool {
        let step = self.walk.as_ref().map(|walk| &walk.question().steps[self.step]);
        step.is_some_and(|step| {
            step.parts.iter().any(|part| matches!(part, Part::Decide(_)) || !part.experiments().is_empty())
        })
    }
}

/// Parses a question file and restores the answers encoded in a link.
fn opened(text: &str, link: &str) -> Result<Walk, String> {
    let question = Question::parse(text).map_err(|error| error.to_string())?;
    let answers = match link {
        "" => Answers::default(),
        link => Answers::decode(link).map_err(|error| error.to_string())?,
    };
    Walk::new(Rc::new(question), answers).map_err(|error| error.to_string())
}

fn link_of(scenario: Scenario) -> Option<String> {
    let link = ShareLink { seed: scenario.seed, scenario, commands: Vec::new(), trace_hash: None, at: None };
    link.encode().ok().map(|link| format!("#{link}"))
}
