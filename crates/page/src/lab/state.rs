//! The state of a step's page: the program, its check, and the run that is shown.

use super::OpenLab;
use super::replay::Replay;
use super::runner::{Heard, News, Runner};
use super::view::element;
use super::work::{LabWork, fingerprint};
use crate::download::download;
use crate::{clipboard, focus, gallery, language, opening, route};
use faultline_file_kind::{Kind, Other, recognise};
use faultline_lab_model::{Intervention, Lab, Outcome, Report, Schedule, Task, Verdict};
use faultline_learn::lab::{Step, link_to};
use faultline_texts::text;
use std::rc::Rc;
use web_sys::{File, ScrollIntoViewOptions, ScrollLogicalPosition};
use yew::prelude::*;

/// The number of earlier failures that are tried first.
const FAILURES_MAX: usize = 5;

pub enum Message {
    Edit(String),
    /// Replaces the program, in a way that the editor can undo.
    Replace(String),
    Open(File),
    Save,
    Share,
    Say(Notice),
    KeepShared,
    Check,
    /// Runs a few requests without faults: to their end, or else by hand from their beginning.
    Run {
        is_by_hand: bool,
    },
    Stop,
    Heard(Heard),
    Show(Tab),
    RevealLine(u32),
    /// Shows the run after the events of this time.
    GoTo(u64),
    Select(usize),
    ShowAll(bool),
    ByHand,
    Intervene(Intervention),
    TakeBack,
}

#[derive(Clone, Copy, PartialEq)]
pub enum Tab {
    Task,
    Result,
    Reference,
}

pub enum Notice {
    Status(String),
    /// A link that could not be put on the clipboard.
    ToCopy(String),
}

/// The result that the page shows.
pub struct Judgement {
    /// `None` for a single run in which nothing went wrong.
    pub verdict: Option<Verdict>,
    pub sentence: String,
    /// The number of schedules that a search took.
    pub schedules: Option<u32>,
}

#[derive(Properties, PartialEq)]
pub struct Props {
    pub lab: Rc<OpenLab>,
    pub place: usize,
    pub shared: Option<String>,
}

pub struct StepPage {
    pub send: Callback<Message>,
    pub lab: Rc<OpenLab>,
    pub place: usize,
    pub work: LabWork,
    pub is_kept: bool,
    /// Somebody's program from a link, which is shown in place of the student's own.
    pub shared: Option<String>,
    /// Counts the replacements of the program, and the requests to show a line, which the editor then follows.
    pub revision: u32,
    pub revealed: (u32, u32),
    pub notice: Option<Notice>,
    pub tab: Tab,
    pub runner: Runner,
    /// The latest check that was begun, with its program.
    pub checked: Option<Lab>,
    /// The time at which to show the run that a worker is replaying. With `u64::MAX`, the replay chooses.
    pub awaited_ns: Option<u64>,
    pub judgement: Option<Judgement>,
    pub replay: Option<Replay>,
    is_by_hand: bool,
    failures: Vec<Schedule>,
    to_focus: Option<&'static str>,
    has_moved: bool,
}

impl Component for StepPage {
    type Message = Message;
    type Properties = Props;

    fn create(context: &Context<Self>) -> StepPage {
        let Props { lab, place, shared } = context.props();
        gallery::set_title(&lab.file.title);
        if shared.is_none() {
            route::keep(&format!("/lab/{}/{}", lab.name, lab.file.steps[*place].id));
        }
        StepPage {
            send: context.link().callback(|message| message),
            lab: lab.clone(),
            place: *place,
            work: LabWork::of(&lab.name),
            is_kept: true,
            shared: shared.clone(),
            revision: 0,
            revealed: (0, 0),
            notice: None,
            tab: Tab::Task,
            runner: Runner::new(context.link().callback(Message::Heard)),
            checked: None,
            awaited_ns: None,
            judgement: None,
            replay: None,
            is_by_hand: false,
            failures: Vec::new(),
            to_focus: Some(".lab h1"),
            has_moved: false,
        }
    }

    fn update(&mut self, context: &Context<Self>, message: Message) -> bool {
        match message {
            Message::Edit(source) => self.edit(source),
            Message::Replace(source) => {
                self.edit(source);
                self.revision += 1;
                self.notice = Some(Notice::Status(text!("labs.replaced").to_string()));
            }
            Message::Open(file) => {
                let check = self.step().check.clone();
                let show = |why| Message::Say(Notice::Status(why));
                context.link().send_future(async move {
                    read(&file, &check).await.map_or_else(show, Message::Replace)
                });
            }
            Message::Save => {
                let is_saved = download(&format!("{}.js", self.lab.name), self.source()).is_some();
                self.notice = (!is_saved).then(|| Notice::Status(text!("learn.not_saved").to_string()));
            }
            Message::Share => {
                let link = link_to(&self.lab.name, &self.step().id, self.source())
                    .map(|hash| language::link_to(&hash));
                context.link().send_future(async move {
                    Message::Say(match link {
                        Ok(link) if clipboard::write(&link).await => {
                            Notice::Status(text!("labs.copied").to_string())
                        }
                        Ok(link) => Notice::ToCopy(link),
                        Err(_) => Notice::Status(text!("labs.too-long").to_string()),
                    })
                });
            }
            Message::Say(notice) => self.notice = Some(notice),
            Message::KeepShared => {
                self.shared.take().into_iter().for_each(|source| self.send.emit(Message::Replace(source)));
                route::keep(&format!("/lab/{}/{}", self.lab.name, self.step().id));
            }
            Message::Check => {
                if let Some(lab) = self.begin(false) {
                    self.runner.check(lab, self.failures.clone());
                }
            }
            Message::Run { is_by_hand } => {
                if let Some(lab) = self.begin(is_by_hand) {
                    self.runner.stop();
                    self.run(Schedule::sample(&lab), if is_by_hand { 0 } else { u64::MAX });
                }
            }
            Message::Stop => {
                self.runner.stop();
                (self.awaited_ns, self.to_focus) = (None, Some(".lab-actions .primary"));
            }
            Message::Heard(heard) => match self.runner.hear(heard) {
                Some(News::Report(report)) => self.take_report(*report),
                Some(News::Answer(outcome)) => self.take_answer(*outcome),
                Some(News::Failed(sentence)) => self.take_report(Report::undecided(sentence)),
                Some(News::NoInterpreter) => {
                    self.take_report(Report::undecided(text!("labs.no-interpreter").to_string()))
                }
                Some(News::Progress) => {}
                None => return false,
            },
            Message::Show(tab) => (self.tab, self.has_moved) = (tab, true),
            Message::RevealLine(line) => self.revealed = (line, self.revealed.1 + 1),
            of_replay => self.steer(of_replay),
        }
        true
    }

    fn rendered(&mut self, _: &Context<Self>, _: bool) {
        if let Some(selector) = self.to_focus.take() {
            focus::go_to(selector);
            let nearest = ScrollIntoViewOptions::new();
            nearest.set_block(ScrollLogicalPosition::Nearest);
            element(selector)
                .inspect(|element| element.scroll_into_view_with_scroll_into_view_options(&nearest));
        }
        if std::mem::take(&mut self.has_moved) {
            super::diagram::scroll_to_now();
        }
    }

    fn view(&self, _: &Context<Self>) -> Html {
        self.draw()
    }
}

impl StepPage {
    pub fn step(&self) -> &Step {
        &self.lab.file.steps[self.place]
    }

    pub fn source(&self) -> &str {
        self.shared.as_deref().unwrap_or(self.work.source(self.step()))
    }

    pub fn is_busy(&self) -> bool {
        self.runner.checking().is_some() || self.awaited_ns.is_some()
    }

    /// Changes and saves the work, and takes over what other tabs have saved.
    fn change_work(&mut self, change: impl FnOnce(&mut LabWork, &Step)) {
        let (mut work, step) = (self.work.clone(), self.step());
        change(&mut work, step);
        let elsewhere = LabWork::of(&self.lab.name).passed;
        work.is_done = self
            .lab
            .file
            .steps
            .iter()
            .all(|step| work.passed.contains_key(&step.id) || elsewhere.contains_key(&step.id));
        self.is_kept = work.keep(&self.work, &self.lab.name);
        self.work = LabWork::of(&self.lab.name);
    }

    fn edit(&mut self, source: String) {
        self.notice = None;
        self.change_work(|work, step| drop(work.programs.insert(step.program.clone(), source)));
    }

    /// Clears the result, and returns the check of the current program.
    fn begin(&mut self, is_by_hand: bool) -> Option<Lab> {
        let lab = self.step().check.with_source(self.source());
        self.notice = lab.as_ref().err().cloned().map(Notice::Status);
        self.checked = Some(lab.ok()?);
        (self.judgement, self.replay, self.awaited_ns) = (None, None, None);
        (self.tab, self.is_by_hand) = (Tab::Result, is_by_hand);
        self.checked.clone()
    }

    fn run(&mut self, schedule: Schedule, shown_ns: u64) {
        if let Some(lab) = &self.checked {
            self.runner.ask(lab, &Task::Replay(schedule));
            self.awaited_ns = Some(shown_ns);
        }
    }

    fn take_report(&mut self, Report { verdict, schedules, sentence, finding }: Report) {
        let source = self.checked.as_ref().map_or(0, |lab| fingerprint(&lab.source));
        match verdict {
            _ if self.shared.is_some() => {}
            Verdict::Held => self.change_work(|work, step| _ = work.passed.insert(step.id.clone(), source)),
            Verdict::Broken => self.change_work(|work, step| _ = work.passed.remove(&step.id)),
            Verdict::Undecided => {}
        }
        self.judgement = Some(Judgement { verdict: Some(verdict), sentence, schedules: Some(schedules) });
        self.replay =
            finding.filter(|_| verdict == Verdict::Broken).map(|finding| Replay::new(finding, false));
        (self.awaited_ns, self.tab, self.has_moved) = (None, Tab::Result, true);
        self.note_failure();
        self.show_verdict();
        if let Some(replay) = self.replay.as_ref().filter(|replay| replay.now_ns < replay.end_ns()) {
            self.steer(Message::GoTo(replay.now_ns));
        }
    }

    fn take_answer(&mut self, outcome: Outcome) {
        match (outcome, &mut self.replay) {
            (Outcome::Inspected(nodes), Some(replay)) => replay.nodes = nodes,
            (Outcome::Replayed(finding), replay) => {
                let (verdict, sentence) = match &finding.problem {
                    Some(problem) => (Some(Verdict::Broken), problem.clone()),
                    None if finding.is_undecided => {
                        (Some(Verdict::Undecided), text!("labs.run-undecided").to_string())
                    }
                    None if replay.is_some() => (None, text!("labs.changed-held").to_string()),
                    None => (None, text!("labs.run-held").to_string()),
                };
                self.judgement = Some(Judgement { verdict, sentence, schedules: None });
                match replay {
                    Some(replay) => replay.finding = *finding,
                    None => {
                        *replay = Some(Replay { has_all: true, ..Replay::new(*finding, self.is_by_hand) });
                        self.show_verdict();
                    }
                }
                self.note_failure();
                let own_ns = self.replay.as_ref().map(|replay| replay.now_ns);
                let shown_ns =
                    self.awaited_ns.take().filter(|at_ns| *at_ns < u64::MAX).or(own_ns).unwrap_or(0);
                self.steer(Message::GoTo(shown_ns));
            }
            _ => {}
        }
    }

    /// Moves the focus to the result, unless the student has gone on typing.
    fn show_verdict(&mut self) {
        let active = web_sys::window().and_then(|window| window.document()?.active_element());
        if active.is_none_or(|element| element.closest("lab-editor").ok().flatten().is_none()) {
            self.to_focus = Some(".lab-verdict h2");
        }
    }

    fn note_failure(&mut self) {
        if let Some(finding) =
            self.replay.as_ref().map(|replay| &replay.finding).filter(|one| one.problem.is_some())
        {
            self.failures.retain(|other| *other != finding.schedule);
            self.failures.insert(0, finding.schedule.clone());
            self.failures.truncate(FAILURES_MAX);
        }
    }

    /// Handles the messages about the run that is shown.
    fn steer(&mut self, message: Message) {
        let (Some(replay), Some(lab), None) = (&mut self.replay, &self.checked, self.awaited_ns) else {
            return;
        };
        self.has_moved = !matches!(message, Message::Select(_));
        match message {
            Message::GoTo(at_ns) => {
                replay.now_ns = at_ns.min(replay.end_ns());
                self.runner.ask(lab, &Task::Inspect(replay.finding.schedule.clone(), replay.now_ns));
            }
            Message::Select(place) => {
                replay.selected = Some(place).filter(|place| replay.selected != Some(*place))
            }
            Message::ShowAll(has_all) => replay.has_all = has_all,
            Message::ByHand => {
                (replay.is_by_hand, replay.has_all) = (!replay.is_by_hand, true);
                let is_idle = replay.is_by_hand && replay.finding.under_way(replay.now_ns).next().is_none();
                if let Some(at_ns) = replay.first_sending_ns().filter(|_| is_idle) {
                    self.steer(Message::GoTo(at_ns));
                }
            }
            Message::Intervene(intervention) => {
                let (schedule, shown_ns) = replay.finding.with(replay.now_ns, intervention);
                replay.before.push((replay.finding.schedule.clone(), replay.now_ns));
                replay.selected = None;
                self.run(schedule, shown_ns);
            }
            Message::TakeBack => {
                replay.selected = None;
                replay.before.pop().into_iter().for_each(|(schedule, shown_ns)| self.run(schedule, shown_ns));
            }
            _ => {}
        }
    }
}

/// Reads a program's file. The error is a message for the user.
async fn read(file: &File, check: &Lab) -> Result<String, String> {
    let (opened, file) = (recognise(opening::read(file).await?), file.name());
    match opened.kind {
        Kind::Other(Other::Empty) => Err(text!("open.is-empty", file)),
        Kind::Other(Other::Encoding { line }) => Err(text!("open.is-in-another-encoding", file, line)),
        Kind::Other(Other::Binary | Other::Picture | Other::Packed | Other::Pdf) => {
            Err(text!("labs.no-program", file))
        }
        _ => check
            .with_source(&opened.text.replace("\r\n", "\n"))
            .map(|lab| lab.source)
            .map_err(|why| format!("{file}: {why}")),
    }
}
