//! What the teacher's page knows, and the workers that go through the pile.

use super::pile::{self, Given, PILE};
use super::plan::{Plan, split};
use crate::download::download;
use crate::worker_link::WorkerLink;
use crate::{gallery, language};
use faultline_learn::grades::book::Book;
use faultline_learn::grades::job::{Done, Job};
use faultline_learn::grades::sheet::Sheet;
use faultline_learn::grades::tables;
use faultline_report::csv::Style;
use faultline_session::protocol::{FromWorker, ToWorker};
use faultline_session::question::Question;
use faultline_texts::text;
use web_sys::File;
use yew::prelude::*;

/// The most workers at once. Each holds a simulation in memory.
const WORKERS_MAX: usize = 6;

pub enum Message {
    Chosen(Vec<File>),
    Added(Result<usize, String>),
    /// The plan for the pile as it was in this round.
    Planned(u32, Box<Plan>),
    /// The answer of the worker with this number, or why it has none.
    Heard(u32, Result<Vec<u8>, String>),
    Remove(String),
    Clear,
    /// Does the jobs again that a worker failed at.
    Retry,
    /// Checks the lessons with the seeds of this many students too.
    Students(u64),
    Style(Style),
    SaveStudents,
    SaveFiles,
    SaveMended(String),
    /// Saves a lesson as a package. `file` is its path in the pile, or empty for a lesson of the site.
    Pack {
        name: String,
        file: String,
    },
    Packed(Result<(), String>),
    /// Shows the answers of the sheet at this place, or of none.
    Look(Option<usize>),
}

/// A worker, and the path of the file that it is busy with.
struct Busy {
    number: u32,
    worker: WorkerLink,
    path: String,
}

impl Drop for Busy {
    fn drop(&mut self) {
        self.worker.stop();
    }
}

/// The package that was last asked for.
pub struct Packing {
    pub name: String,
    pub file: String,
    pub outcome: Option<Result<(), String>>,
}

pub struct Teach {
    pub send: Callback<Message>,
    pub plan: Plan,
    /// The grades, once every hand-in has its sheet.
    pub book: Option<Book>,
    pub style: Style,
    pub looked_at: Option<usize>,
    pub is_reading: bool,
    pub refusal: Option<String>,
    pub packing: Option<Packing>,
    /// The pile's round that the work is for.
    round: u32,
    /// The paths of the files that wait for a worker; the last is next.
    waiting: Vec<String>,
    busy: Vec<Busy>,
    workers_started: u32,
}

impl Component for Teach {
    type Message = Message;
    type Properties = ();

    fn create(context: &Context<Self>) -> Self {
        gallery::set_title(text!("teach.title"));
        let mut page = Teach {
            send: context.link().callback(|message| message),
            plan: Plan::default(),
            book: None,
            style: if language::decimal_mark() == ',' { Style::Semicolon } else { Style::Comma },
            looked_at: None,
            is_reading: false,
            refusal: None,
            packing: None,
            round: 0,
            waiting: Vec::new(),
            busy: Vec::new(),
            workers_started: 0,
        };
        page.change(|_| {});
        page
    }

    fn update(&mut self, _: &Context<Self>, message: Message) -> bool {
        match message {
            Message::Chosen(files) => {
                self.is_reading = true;
                let send = self.send.clone();
                yew::platform::spawn_local(async move { send.emit(Message::Added(pile::add(&files).await)) });
            }
            Message::Added(Ok(_)) => self.change(|_| {}),
            Message::Added(Err(why)) => (self.is_reading, self.refusal) = (false, Some(why)),
            Message::Planned(round, plan) if round == self.round => self.begin(*plan),
            Message::Planned(..) => return false,
            Message::Heard(number, answer) => self.hear(number, answer),
            Message::Remove(path) => self.change(|pile| pile.remove(&path)),
            Message::Clear => self.change(pile::Pile::clear),
            Message::Retry => self.change(|pile| {
                for path in std::mem::take(&mut pile.failed) {
                    pile.sheets.remove(&path);
                    pile.reviews.remove(&path);
                }
            }),
            Message::Students(students) => self.change(|pile| {
                pile.students = students;
                pile.reviews.clear();
            }),
            Message::Style(style) => self.style = style,
            Message::SaveStudents => {
                self.save(
                    "grades-by-student.csv",
                    self.book.as_ref().map(|book| tables::students(book, self.style)),
                );
            }
            Message::SaveFiles => {
                self.save(
                    "grades-by-file.csv",
                    self.book.as_ref().map(|book| tables::files(book, self.style)),
                );
            }
            Message::SaveMended(path) => {
                let mended = PILE.with_borrow(|pile| pile.reviews.get(&path)?.as_ref().ok()?.mended.clone());
                self.save(split(&path).1, mended);
            }
            Message::Pack { name, file } => {
                let (send, own) = (self.send.clone(), self.plan.files_of(&file));
                self.packing = Some(Packing { name: name.clone(), file, outcome: None });
                yew::platform::spawn_local(async move {
                    send.emit(Message::Packed(super::package::save(&name, own).await))
                });
            }
            Message::Packed(outcome) => {
                if let Some(packing) = &mut self.packing {
                    packing.outcome = Some(outcome);
                }
            }
            Message::Look(place) => self.looked_at = place,
        }
        true
    }

    fn view(&self, _: &Context<Self>) -> Html {
        PILE.with_borrow(|pile| self.draw(pile))
    }
}

impl Teach {
    /// Changes the pile, ends all work, and finds out anew what is left to do.
    fn change(&mut self, change: impl FnOnce(&mut pile::Pile)) {
        PILE.with_borrow_mut(|pile| {
            change(pile);
            pile.round += 1;
            (self.round, self.is_reading) = (pile.round, !pile.files.is_empty());
        });
        (self.looked_at, self.refusal) = (None, None);
        self.packing.take_if(|packing| packing.outcome.is_some());
        self.busy.clear();
        self.close_book();
        let (send, round) = (self.send.clone(), self.round);
        yew::platform::spawn_local(async move {
            send.emit(Message::Planned(round, Box::new(Plan::of_pile().await)))
        });
    }

    fn begin(&mut self, plan: Plan) {
        self.waiting = PILE.with_borrow(|pile| {
            let lessons = plan.lessons.iter().filter(|lesson| lesson.is_given).map(|lesson| &lesson.file);
            let all = pile.hand_ins().map(|(path, _)| path).chain(lessons);
            all.filter(|path| !pile.sheets.contains_key(*path) && !pile.reviews.contains_key(*path))
                .cloned()
                .collect()
        });
        self.waiting.reverse();
        (self.plan, self.is_reading) = (plan, false);
        self.start_workers();
    }

    fn start_workers(&mut self) {
        let cores = web_sys::window().map_or(1.0, |window| window.navigator().hardware_concurrency());
        while self.busy.len() < (cores as usize).clamp(1, WORKERS_MAX)
            && let Some(path) = self.waiting.pop()
        {
            self.workers_started += 1;
            let number = self.workers_started;
            let send = self.send.clone();
            let hear = Callback::from(move |said| match said {
                FromWorker::Told(bytes) => send.emit(Message::Heard(number, Ok(bytes))),
                FromWorker::Refused(why) => send.emit(Message::Heard(number, Err(why))),
                _ => {}
            });
            match WorkerLink::start(hear, self.send.reform(move |why| Message::Heard(number, Err(why)))) {
                Ok(worker) => self.give(Busy { number, worker, path }),
                Err(why) => keep(path, Err(why)),
            }
        }
        if self.book.is_none() {
            self.close_book();
        }
    }

    fn give(&mut self, busy: Busy) {
        let (given, students) = PILE.with_borrow(|pile| (pile.files.get(&busy.path).cloned(), pile.students));
        let lessons = &self.plan.lessons;
        let job = match (given, lessons.iter().find(|lesson| lesson.file == busy.path)) {
            (Some(Given::HandIn(text)), _) => {
                Job::Grade { file: busy.path.clone(), text, lessons: lessons.clone() }
            }
            (_, Some(lesson)) => Job::Check {
                lesson: lesson.clone(),
                beside: self.plan.beside(&busy.path),
                glossary: self.plan.glossary.clone(),
                students,
            },
            _ => return,
        };
        let job = postcard::to_allocvec(&job).expect("every job can be encoded");
        busy.worker.send(ToWorker::Ask(Question::Teach(job).to_bytes()));
        self.busy.push(busy);
    }

    fn hear(&mut self, number: u32, answer: Result<Vec<u8>, String>) {
        let Some(place) = self.busy.iter().position(|busy| busy.number == number) else { return };
        if PILE.with_borrow(|pile| pile.round) != self.round {
            return self.change(|_| {});
        }
        let mut busy = self.busy.swap_remove(place);
        let done = answer.and_then(|bytes| postcard::from_bytes(&bytes).map_err(|error| error.to_string()));
        // A worker that failed is replaced, so that one file cannot stop the others.
        let next = if done.is_ok() { self.waiting.pop() } else { None };
        keep(busy.path.clone(), done);
        if let Some(next) = next {
            busy.path = next;
            self.give(busy);
        }
        self.start_workers();
    }

    /// Makes the book, if there are hand-ins and all have their sheets.
    fn close_book(&mut self) {
        self.book = PILE.with_borrow(|pile| {
            let is_whole = !pile.sheets.is_empty() && pile.sheets.len() == pile.hand_ins().count();
            is_whole.then(|| Book::new(pile.sheets.values().cloned().collect()))
        });
    }

    fn save(&mut self, name: &str, content: Option<String>) {
        if content.and_then(|content| download(name, &content)).is_none() {
            let why = text!("learn.not_saved");
            self.refusal = Some(text!("learn.save_failed", why));
        }
    }
}

/// Puts the result of a file onto the pile.
fn keep(path: String, done: Result<Done, String>) {
    PILE.with_borrow_mut(|pile| {
        pile.failed.retain(|other| *other != path);
        pile.failed.extend(done.is_err().then(|| path.clone()));
        match (done, pile.files.get(&path)) {
            (Ok(Done::Graded(sheet)), _) => drop(pile.sheets.insert(path, sheet)),
            (Ok(Done::Checked(review)), _) => drop(pile.reviews.insert(path, Ok(review))),
            (Err(why), Some(Given::HandIn(text))) => {
                drop(pile.sheets.insert(path.clone(), Sheet::refused(&path, text, &why)))
            }
            (Err(why), _) => drop(pile.reviews.insert(path, Err(why))),
        }
    });
}
