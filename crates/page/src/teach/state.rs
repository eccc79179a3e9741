//! The state of the teacher's page, and the workers that grade and check its files.

use super::inbox::{self, INBOX, InboxFile};
use super::materials::{Materials, split};
use crate::download::download;
use crate::lab::runner::{Heard, News, Runner};
use crate::worker_pool::{WorkerEvent, WorkerPool, cores};
use crate::{gallery, language};
use faultline_driver::protocol::{FromWorker, ToWorker};
use faultline_driver::question::Question;
use faultline_learn::grades::book::Book;
use faultline_learn::grades::job::{Done, Job};
use faultline_learn::grades::sheet::Sheet;
use faultline_learn::grades::tables;
use faultline_report::csv::Style;
use faultline_texts::text;
use web_sys::File;
use yew::prelude::*;

/// Maximum number of grading workers. Each holds a simulation in memory.
const WORKERS_MAX: usize = 6;

pub enum Message {
    Chosen(Vec<File>),
    Added(Result<usize, String>),
    /// The lessons and scenarios needed for grading have loaded. The number identifies the version of the
    /// teacher's files that they belong to.
    Gathered(u32, Box<Materials>),
    WorkerEvent(WorkerEvent),
    Lab(Heard),
    Remove(String),
    Clear,
    /// Retries the jobs on which a worker failed.
    Retry,
    /// Sets the number of students' seeds with which lessons are also checked.
    Students(u64),
    Style(Style),
    SaveTotals,
    SaveStudents,
    SaveFiles,
    SaveMended(String),
    /// Downloads a lesson as a SCORM package. `file` is its path among the teacher's files, or empty for a
    /// bundled lesson.
    Pack {
        name: String,
        file: String,
    },
    Packed(Result<(), String>),
    /// Sets the pass mark of SCORM packages, in percent.
    PassMark(Option<u8>),
    /// Sets a free-text answer's points: the submission's index, the question id and the typed text.
    Mark(usize, String, String),
    /// Shows the answers of the submission with this index, or closes them with `None`.
    Look(Option<usize>),
}

/// The most recently requested SCORM package and its outcome.
pub struct Packing {
    pub name: String,
    pub file: String,
    pub outcome: Option<Result<(), String>>,
}

pub struct Teach {
    pub send: Callback<Message>,
    pub materials: Materials,
    /// The grade book, once every submission has been graded.
    pub book: Option<Book>,
    pub style: Style,
    pub looked_at: Option<usize>,
    pub is_reading: bool,
    pub refusal: Option<String>,
    pub packing: Option<Packing>,
    pub pass_mark: Option<u8>,
    /// The last rejected points: the submission's index, the question id and the error.
    pub wrong_mark: Option<(usize, String, String)>,
    /// The generation of the teacher's files that the current jobs belong to.
    round: u32,
    /// The paths of the files waiting for a worker. The last is taken next.
    waiting: Vec<String>,
    /// The grading workers, each with the path of its file. A worker with no next file is stopped.
    workers: WorkerPool<String>,
    /// Checks the programs of labs, one at a time, and the path of the submission that has its turn.
    runner: Runner,
    running: Option<String>,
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
            runner: Runner::new(context.link().callback(Message::Lab)),
            running: None,
        };
        page.change(|_| {});
        page
    }

    fn update(&mut self, _: &Context<Self>, message: Message) -> bool {
        match message {
            Message::Chosen(files) => {
                self.is_reading = true;
                let send = self.send.clone();
                yew::platform::spawn_local(
                    async move { send.emit(Message::Added(inbox::add(&files).await)) },
                );
            }
            Message::Added(Ok(_)) => self.change(|_| {}),
            Message::Added(Err(why)) => (self.is_reading, self.refusal) = (false, Some(why)),
            Message::Gathered(round, materials) if round == self.round => self.begin(*materials),
            Message::Gathered(..) => return false,
            Message::WorkerEvent(heard) => self.receive(heard),
            Message::Lab(heard) => return self.hear_of_lab(heard),
            Message::Remove(path) => self.change(|inbox| inbox.remove(&path)),
            Message::Clear => self.change(inbox::Inbox::clear),
            Message::Retry => self.change(|inbox| {
                for path in std::mem::take(&mut inbox.failed) {
                    inbox.sheets.remove(&path);
                    inbox.reviews.remove(&path);
                }
            }),
            Message::Students(students) => self.change(|inbox| {
                inbox.students = students;
                inbox.reviews.clear();
            }),
            Message::Style(style) => self.style = style,
            Message::SaveTotals => {
                self.save("grade-book.csv", self.book.as_ref().map(|book| tables::totals(book, self.style)));
            }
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
                let mended =
                    INBOX.with_borrow(|inbox| inbox.reviews.get(&path)?.as_ref().ok()?.mended.clone());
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
        INBOX.with_borrow(|inbox| self.draw(inbox))
    }
}

impl Teach {
    /// Changes the teacher's files, stops all jobs, and works out again which jobs remain.
    fn change(&mut self, change: impl FnOnce(&mut inbox::Inbox)) {
        INBOX.with_borrow_mut(|inbox| {
            change(inbox);
            inbox.round += 1;
            (self.round, self.is_reading) = (inbox.round, !inbox.files.is_empty());
        });
        (self.looked_at, self.refusal) = (None, None);
        self.packing.take_if(|packing| packing.outcome.is_some());
        self.workers.stop_all();
        self.runner.stop();
        self.running = None;
        self.close_book();
        let (send, round) = (self.send.clone(), self.round);
        yew::platform::spawn_local(async move {
            send.emit(Message::Gathered(round, Box::new(Materials::of_inbox().await)))
        });
    }

    fn begin(&mut self, materials: Materials) {
        self.waiting = INBOX.with_borrow(|inbox| {
            let lessons =
                materials.lessons.iter().filter(|lesson| lesson.is_given).map(|lesson| &lesson.file);
            let all = inbox.hand_ins().map(|(path, _)| path).chain(lessons);
            all.filter(|path| !inbox.sheets.contains_key(*path) && !inbox.reviews.contains_key(*path))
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
            match self.workers.start(&self.send.reform(Message::WorkerEvent)) {
                Ok(_) => self.give(path),
                Err(why) => keep(path, Err(why)),
            }
        }
        if self.running.is_none() {
            self.running = INBOX.with_borrow(|inbox| {
                let mut sheets = inbox.sheets.iter();
                let (path, check) = sheets.find_map(|(path, sheet)| Some((path, sheet.next_lab_check()?)))?;
                self.runner.check(check.clone(), Vec::new());
                Some(path.clone())
            });
        }
        if self.book.is_none() {
            self.close_book();
        }
    }

    fn hear_of_lab(&mut self, heard: Heard) -> bool {
        match (self.runner.hear(heard), self.running.clone()) {
            (Some(News::Report(report)), Some(path)) => {
                INBOX.with_borrow_mut(|inbox| {
                    // Duplicates of the submission wait for the same check.
                    let check = inbox.sheets.get(&path).and_then(|sheet| sheet.next_lab_check().cloned());
                    for sheet in inbox.sheets.values_mut() {
                        if sheet.next_lab_check() == check.as_ref() {
                            sheet.enter_lab_result(&report);
                        }
                    }
                });
            }
            (Some(News::Failed(why)), Some(path)) => keep(path, Err(why)),
            (Some(News::NoInterpreter), Some(path)) => {
                keep(path, Err(text!("labs.no-interpreter").to_string()))
            }
            _ => return false,
        }
        self.running = None;
        self.start_workers();
        true
    }

    fn give(&mut self, path: String) {
        let (given, students) = INBOX.with_borrow(|inbox| (inbox.files.get(&path).cloned(), inbox.students));
        let lessons = &self.materials.lessons;
        let job = match (given, lessons.iter().find(|lesson| lesson.file == path)) {
            (Some(InboxFile::HandIn(text)), _) => Job::Grade {
                file: path.clone(),
                text,
                lessons: [&lessons[..], &self.materials.plans, &self.materials.labs, &self.materials.levels]
                    .concat(),
            },
            (_, Some(lesson)) => Job::Check {
                lesson: lesson.clone(),
                beside: self.materials.beside(&path),
                glossary: self.materials.glossary.clone(),
                students,
            },
            _ => return self.workers.stop_where(|path| path.is_none()),
        };
        let job = postcard::to_vec(&job).expect("every job can be encoded");
        self.workers.submit(path, ToWorker::Ask(Question::Teach(job).to_bytes()));
    }

    fn receive(&mut self, WorkerEvent(worker, reply): WorkerEvent) {
        let answer = match reply {
            Ok(FromWorker::Told(bytes)) => Ok(bytes),
            Ok(FromWorker::Refused(why)) | Err(why) => Err(why),
            Ok(_) => return,
        };
        let Some(path) = self.workers.finish(worker) else { return };
        if INBOX.with_borrow(|inbox| inbox.round) != self.round {
            return self.change(|_| {});
        }
        let done = answer.and_then(|bytes| postcard::from_bytes(&bytes).map_err(|error| error.to_string()));
        // A failed worker is replaced, so that one file cannot block the others.
        let next = if done.is_ok() { self.waiting.pop() } else { None };
        keep(path, done);
        match next {
            Some(next) => self.give(next),
            None => drop(self.workers.stop(worker)),
        }
        self.start_workers();
    }

    /// Builds the grade book, if there are submissions and all have been graded.
    fn close_book(&mut self) {
        self.book = INBOX.with_borrow(|inbox| {
            let is_whole = !inbox.sheets.is_empty() && inbox.graded() == inbox.hand_ins().count();
            is_whole.then(|| Book::new(inbox.sheets.values().cloned().collect()))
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

/// Records the grading or check result of a file.
fn keep(path: String, done: Result<Done, String>) {
    INBOX.with_borrow_mut(|inbox| {
        inbox.failed.retain(|other| *other != path);
        inbox.failed.extend(done.is_err().then(|| path.clone()));
        match (done, inbox.files.get(&path)) {
            (Ok(Done::Graded(sheet)), _) => drop(inbox.sheets.insert(path, sheet)),
            (Ok(Done::Checked(review)), _) => drop(inbox.reviews.insert(path, Ok(review))),
            (Err(why), Some(InboxFile::HandIn(text))) => {
                drop(inbox.sheets.insert(path.clone(), Sheet::refused(&path, text, &why)))
            }
            (Err(why), _) => drop(inbox.reviews.insert(path, Err(why))),
        }
    });
}
