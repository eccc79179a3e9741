//! What the teacher's page knows, and the workers that go through the pile.

use super::materials::{Materials, split};
use super::pile::{self, Given, PILE};
use crate::download::download;
use crate::worker_pool::{Heard, WorkerPool, cores};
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
    /// The materials of the pile as it was in this round.
    Gathered(u32, Box<Materials>),
    Heard(Heard),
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
    /// The pass mark of packages from now on.
    PassMark(Option<u8>),
    /// The points for a written answer, as they were typed: by the place of its sheet, and its question.
    Mark(usize, String, String),
    /// Shows the answers of the sheet at this place, or of none.
    Look(Option<usize>),
}

/// The package that was last asked for.
pub struct Packing {
    pub name: String,
    pub file: String,
    pub outcome: Option<Result<(), String>>,
}

pub struct Teach {
    pub send: Callback<Message>,
    pub materials: Materials,
    /// The grades, once every hand-in has its sheet.
    pub book: Option<Book>,
    pub style: Style,
    pub looked_at: Option<usize>,
    pub is_reading: bool,
    pub refusal: Option<String>,
    pub packing: Option<Packing>,
    pub pass_mark: Option<u8>,
    /// Points that could not be taken: the place of their sheet, their question, and why.
    pub wrong_mark: Option<(usize, String, String)>,
    /// The pile's round that the work is for.
    round: u32,
    /// The paths of the files that wait for a worker; the last is next.
    waiting: Vec<String>,
    /// Each has the path of its file. A worker without a next file is stopped.
    workers: WorkerPool<String>,
}

impl Component for Teach {
    type Message = Message;
    type Properties = ();

    fn create(context: &Context<Self>) -> Self {
        gallery::set_title(text!("teach.title"));
        let mut page = Teach {
            send: context.link().callback(|message| message),
            materials: Materials::default(),
            book: None,
            style: if language::decimal_mark() == ',' { Style::Semicolon } else { Style::Comma },
            looked_at: None,
            is_reading: false,
            refusal: None,
            packing: None,
            pass_mark: None,
            wrong_mark: None,
            round: 0,
            waiting: Vec::new(),
            workers: WorkerPool::new(),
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
            Message::Gathered(round, materials) if round == self.round => self.begin(*materials),
            Message::Gathered(..) => return false,
            Message::Heard(heard) => self.hear(heard),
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
                let (send, own, pass_mark) =
                    (self.send.clone(), self.materials.files_of(&file), self.pass_mark);
                self.packing = Some(Packing { name: name.clone(), file, outcome: None });
                yew::platform::spawn_local(async move {
                    send.emit(Message::Packed(super::package::save(&name, own, pass_mark).await))
                });
            }
            Message::Packed(outcome) => {
                if let Some(packing) = &mut self.packing {
                    packing.outcome = Some(outcome);
                }
            }
            Message::PassMark(mark) => self.pass_mark = mark,
            Message::Mark(place, question, typed) => {
                self.wrong_mark = self.mark(place, &question, &typed).err().map(|why| (place, question, why));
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
        self.workers.stop_all();
        self.close_book();
        let (send, round) = (self.send.clone(), self.round);
        yew::platform::spawn_local(async move {
            send.emit(Message::Gathered(round, Box::new(Materials::of_pile().await)))
        });
    }

    fn begin(&mut self, materials: Materials) {
        self.waiting = PILE.with_borrow(|pile| {
            let lessons =
                materials.lessons.iter().filter(|lesson| lesson.is_given).map(|lesson| &lesson.file);
            let all = pile.hand_ins().map(|(path, _)| path).chain(lessons);
            all.filter(|path| !pile.sheets.contains_key(*path) && !pile.reviews.contains_key(*path))
                .cloned()
                .collect()
        });
        self.waiting.reverse();
        (self.materials, self.is_reading) = (materials, false);
        self.start_workers();
    }

    fn start_workers(&mut self) {
        while self.workers.size() < cores().clamp(1, WORKERS_MAX)
            && let Some(path) = self.waiting.pop()
        {
            match self.workers.start(&self.send.reform(Message::Heard)) {
                Ok(_) => self.give(path),
                Err(why) => keep(path, Err(why)),
            }
        }
        if self.book.is_none() {
            self.close_book();
        }
    }

    fn give(&mut self, path: String) {
        let (given, students) = PILE.with_borrow(|pile| (pile.files.get(&path).cloned(), pile.students));
        let lessons = &self.materials.lessons;
        let job = match (given, lessons.iter().find(|lesson| lesson.file == path)) {
            (Some(Given::HandIn(text)), _) => Job::Grade {
                file: path.clone(),
                text,
                lessons: [&lessons[..], &self.materials.plans].concat(),
            },
            (_, Some(lesson)) => Job::Check {
                lesson: lesson.clone(),
                beside: self.materials.beside(&path),
                glossary: self.materials.glossary.clone(),
                students,
            },
            _ => return self.workers.stop_where(|path| path.is_none()),
        };
        let job = postcard::to_allocvec(&job).expect("every job can be encoded");
        self.workers.submit(path, ToWorker::Ask(Question::Teach(job).to_bytes()));
    }

    fn hear(&mut self, Heard(worker, said): Heard) {
        let answer = match said {
            Ok(FromWorker::Told(bytes)) => Ok(bytes),
            Ok(FromWorker::Refused(why)) | Err(why) => Err(why),
            Ok(_) => return,
        };
        let Some(path) = self.workers.finish(worker) else { return };
        if PILE.with_borrow(|pile| pile.round) != self.round {
            return self.change(|_| {});
        }
        let done = answer.and_then(|bytes| postcard::from_bytes(&bytes).map_err(|error| error.to_string()));
        // A worker that failed is replaced, so that one file cannot stop the others.
        let next = if done.is_ok() { self.waiting.pop() } else { None };
        keep(path, done);
        match next {
            Some(next) => self.give(next),
            None => drop(self.workers.stop(worker)),
        }
        self.start_workers();
    }

    /// Makes the book, if there are hand-ins and all have their sheets.
    fn close_book(&mut self) {
        self.book = PILE.with_borrow(|pile| {
            let is_whole = !pile.sheets.is_empty() && pile.sheets.len() == pile.hand_ins().count();
            is_whole.then(|| Book::new(pile.sheets.values().cloned().collect()))
        });
        self.wrong_mark = None;
        self.book.iter_mut().for_each(super::marks::recall);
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
