//! The teacher's files and their results. They survive navigation within the site, but are held only in
//! memory.

use super::folders::files_in;
use crate::{opening, site};
use faultline_campaign::level::{Level, is_level};
use faultline_file_kind::{Kind, Other, recognise};
use faultline_learn::files::IMAGE_ENDINGS;
use faultline_learn::grades::sheet::Sheet;
use faultline_learn::grades::{FILES_MAX, is_hand_in};
use faultline_learn::hand_in::HAND_IN_BYTES_MAX;
use faultline_learn::lab::{LabFile, is_lab};
use faultline_learn::plan::Plan;
use faultline_learn::review::Review;
use faultline_texts::text;
use std::cell::RefCell;
use std::collections::BTreeMap;
use web_sys::File;

/// Maximum total size of the teacher's files, in bytes.
const BYTES_MAX: usize = 128 << 20;

thread_local! {
    pub(super) static INBOX: RefCell<Inbox> = RefCell::default();
}

#[derive(Default)]
pub(super) struct Inbox {
    /// The teacher's files, by path.
    pub files: BTreeMap<String, InboxFile>,
    /// The grading result of each submission, by path.
    pub sheets: BTreeMap<String, Sheet>,
    /// The check result or worker error of each lesson, by path.
    pub reviews: BTreeMap<String, Result<Review, String>>,
    /// The paths of the files on which a worker failed.
    pub failed: Vec<String>,
    /// Number of students' seeds with which lessons are also checked.
    pub students: u64,
    /// The site paths that the teacher's lessons and scenarios override in this tab.
    pub overridden: Vec<String>,
    /// A generation counter, incremented on every change. Results from an earlier generation are dropped.
    pub round: u32,
}

#[derive(Clone, PartialEq)]
pub(super) enum InboxFile {
    HandIn(String),
    Lesson(String),
    Lab(String),
    Level(String),
    Plan(String),
    Scenario(String),
    Image(Vec<u8>),
    /// An unsupported file, with a sentence that says why it is not used.
    Other(String),
}

/// Reads files and folders into the teacher's set, and returns the number of files. The error is a message
/// for the user.
///
/// Lessons, labs, plans and scenarios decide grades. They are left out if they come together with submissions, because
/// a student may have uploaded them.
pub async fn add(given: &[File]) -> Result<usize, String> {
    let files = files_in(given).await?;
    let (held, mut bytes) = INBOX
        .with_borrow(|inbox| (inbox.files.len(), inbox.files.values().map(InboxFile::bytes).sum::<usize>()));
    let mut read_files = Vec::new();
    for (path, file) in files {
        let given = read(&path, file).await;
        bytes += given.bytes();
        if bytes > BYTES_MAX || held + read_files.len() >= FILES_MAX {
            return Err(text!("teach.too-many", most = FILES_MAX));
        }
        read_files.push((path, given));
    }
    let count = read_files.len();
    let has_submission = read_files.iter().any(|(_, given)| matches!(given, InboxFile::HandIn(_)));
    INBOX.with_borrow_mut(|inbox| {
        for (path, given) in read_files {
            match given {
                InboxFile::HandIn(_) | InboxFile::Other(_) => inbox.put(path, given),
                _ if !has_submission => inbox.put(path, given),
                _ if inbox.files.values().any(|own| *own == given) => {}
                _ => {
                    inbox.put(path.clone(), InboxFile::Other(text!("teach.beside-submissions", file = path)))
                }
            }
        }
    });
    if count == 0 { Err(text!("teach.empty-folder").to_string()) } else { Ok(count) }
}

async fn read(path: &str, file: Option<File>) -> InboxFile {
    let ending = path.rsplit('.').next().unwrap_or_default().to_ascii_lowercase();
    let bytes = match &file {
        Some(file) if IMAGE_ENDINGS.contains(&ending.as_str()) => {
            return opening::read(file).await.map_or_else(InboxFile::Other, InboxFile::Image);
        }
        Some(file) if file.size() > HAND_IN_BYTES_MAX as f64 => {
            return InboxFile::Other(text!("teach.too-large", file = path));
        }
        Some(file) => opening::read(file).await.ok(),
        None => None,
    };
    let Some(opened) = bytes.map(recognise) else {
        return InboxFile::Other(text!("open.not-read", file = path));
    };
    match opened.kind {
        Kind::Lesson if is_lab(&opened.text) => match LabFile::parse(&opened.text) {
            Ok(_) => InboxFile::Lab(opened.text),
            Err(why) => {
                let kind = text!("open.a-lab");
                InboxFile::Other(text!("open.broken", file = path, kind, why))
            }
        },
        Kind::Lesson => InboxFile::Lesson(opened.text),
        _ if is_hand_in(&opened.text) => InboxFile::HandIn(opened.text),
        _ if is_level(&opened.text) => match Level::parse(&opened.text) {
            Ok(_) => InboxFile::Level(opened.text),
            Err(why) => InboxFile::Other(format!("{path}: {why}")),
        },
        Kind::Plan => match Plan::parse(&opened.text) {
            Ok(_) => InboxFile::Plan(opened.text),
            Err(why) => {
                let kind = text!("open.a-plan");
                InboxFile::Other(text!("open.broken", file = path, kind, why))
            }
        },
        Kind::Scenario => InboxFile::Scenario(opened.text),
        Kind::Other(Other::Packed) => InboxFile::Other(text!("teach.packed", file = path)),
        Kind::Other(Other::Empty) => InboxFile::Other(text!("open.is-empty", file = path)),
        Kind::Other(Other::Encoding { line }) => {
            InboxFile::Other(text!("open.is-in-another-encoding", file = path, line))
        }
        _ => InboxFile::Other(text!("teach.other", file = path)),
    }
}

impl InboxFile {
    fn bytes(&self) -> usize {
        match self {
            InboxFile::HandIn(text)
            | InboxFile::Lesson(text)
            | InboxFile::Lab(text)
            | InboxFile::Level(text)
            | InboxFile::Plan(text)
            | InboxFile::Scenario(text)
            | InboxFile::Other(text) => text.len(),
            InboxFile::Image(bytes) => bytes.len(),
        }
    }
}

impl Inbox {
    /// Adds a file. A lesson replaces the file at its path, so that an author can edit and drop it again; a
    /// submission is never replaced, and nothing from a student replaces a file of the teacher.
    fn put(&mut self, path: String, given: InboxFile) {
        // A file opened alone and then again with its folder counts once.
        if let Some((_, name)) = path.rsplit_once('/')
            && self.files.get(name) == Some(&given)
        {
            self.remove(name);
        }
        let (mut free, mut number) = (path.clone(), 1);
        let is_own = |file: &InboxFile| !matches!(file, InboxFile::HandIn(_) | InboxFile::Other(_));
        let stays =
            |other: &InboxFile| matches!(other, InboxFile::HandIn(_)) || is_own(other) && !is_own(&given);
        while self.files.get(&free).is_some_and(|other| stays(other) && *other != given) {
            number += 1;
            free = format!("{path} ({number})");
        }
        if self.files.get(&free) != Some(&given) {
            self.remove(&free);
            self.forget_results_of(&given);
            self.files.insert(free, given);
        }
    }

    pub fn remove(&mut self, path: &str) {
        if let Some(given) = self.files.remove(path) {
            self.sheets.remove(path);
            self.failed.retain(|other| other != path);
            self.forget_results_of(&given);
        }
    }

    pub fn clear(&mut self) {
        self.remove_overrides();
        *self = Inbox { round: self.round + 1, ..Inbox::default() };
    }

    /// Removes this tab's overrides of the site's lessons and scenarios.
    pub fn remove_overrides(&mut self) {
        self.overridden.drain(..).for_each(|name| site::remove_override(&name));
    }

    /// Discards the results that may depend on a file.
    fn forget_results_of(&mut self, given: &InboxFile) {
        self.round += 1;
        if matches!(
            given,
            InboxFile::Lesson(_)
                | InboxFile::Lab(_)
                | InboxFile::Level(_)
                | InboxFile::Plan(_)
                | InboxFile::Scenario(_)
        ) {
            self.sheets.clear();
        }
        if !matches!(given, InboxFile::HandIn(_)) {
            self.reviews.clear();
        }
    }

    /// Returns the number of submissions whose grading has ended.
    pub fn graded(&self) -> usize {
        self.sheets.values().filter(|sheet| sheet.next_lab_check().is_none()).count()
    }

    /// Returns the path and text of each submission.
    pub fn hand_ins(&self) -> impl Iterator<Item = (&String, &String)> {
        self.files.iter().filter_map(|(path, given)| {
            if let InboxFile::HandIn(text) = given { Some((path, text)) } else { None }
        })
    }
}
