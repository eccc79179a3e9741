//! The files that a teacher gave, and what came of them. They outlast a visit to another page, and are stored nowhere.

use super::folders::files_in;
use crate::{opening, site};
use faultline_file_kind::{Kind, Other, recognise};
use faultline_learn::files::IMAGE_ENDINGS;
use faultline_learn::grades::sheet::Sheet;
use faultline_learn::grades::{FILES_MAX, is_hand_in};
use faultline_learn::hand_in::HAND_IN_BYTES_MAX;
use faultline_learn::plan::Plan;
use faultline_learn::review::Review;
use faultline_texts::text;
use std::cell::RefCell;
use std::collections::BTreeMap;
use web_sys::File;

/// The most that is held.
const BYTES_MAX: usize = 128 << 20;

thread_local! {
    pub(super) static PILE: RefCell<Pile> = RefCell::default();
}

#[derive(Default)]
pub(super) struct Pile {
    /// The files by their paths.
    pub files: BTreeMap<String, Given>,
    /// The results of hand-ins, by their paths.
    pub sheets: BTreeMap<String, Sheet>,
    /// The results of lessons by their paths, or why the worker gave none.
    pub reviews: BTreeMap<String, Result<Review, String>>,
    /// The paths of the files at which a worker failed.
    pub failed: Vec<String>,
    /// The number of students with whose seeds lessons are checked too.
    pub students: u64,
    /// The site's names under which lessons and scenarios of the pile are kept for this tab.
    pub brought: Vec<String>,
    /// The number of changes so far. A result that was asked for before the last one is dropped.
    pub round: u32,
}

#[derive(Clone, PartialEq)]
pub(super) enum Given {
    HandIn(String),
    Lesson(String),
    Plan(String),
    Scenario(String),
    Image(Vec<u8>),
    /// Anything else, with a sentence that says why it is not used.
    Other(String),
}

/// Reads files and folders onto the pile, and counts the files. The error is for users.
pub async fn add(given: &[File]) -> Result<usize, String> {
    let files = files_in(given).await?;
    let (held, mut bytes) =
        PILE.with_borrow(|pile| (pile.files.len(), pile.files.values().map(Given::bytes).sum::<usize>()));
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
    PILE.with_borrow_mut(|pile| read_files.into_iter().for_each(|(path, given)| pile.put(path, given)));
    if count == 0 { Err(text!("teach.empty-folder").to_string()) } else { Ok(count) }
}

async fn read(path: &str, file: Option<File>) -> Given {
    let ending = path.rsplit('.').next().unwrap_or_default().to_ascii_lowercase();
    let bytes = match &file {
        Some(file) if IMAGE_ENDINGS.contains(&ending.as_str()) => {
            return opening::read(file).await.map_or_else(Given::Other, Given::Image);
        }
        Some(file) if file.size() > HAND_IN_BYTES_MAX as f64 => {
            return Given::Other(text!("teach.too-large", file = path));
        }
        Some(file) => opening::read(file).await.ok(),
        None => None,
    };
    let Some(opened) = bytes.map(recognise) else { return Given::Other(text!("open.not-read", file = path)) };
    match opened.kind {
        Kind::Lesson => Given::Lesson(opened.text),
        _ if is_hand_in(&opened.text) => Given::HandIn(opened.text),
        Kind::Plan => match Plan::parse(&opened.text) {
            Ok(_) => Given::Plan(opened.text),
            Err(why) => {
                let kind = text!("open.a-plan");
                Given::Other(text!("open.broken", file = path, kind, why))
            }
        },
        Kind::Scenario => Given::Scenario(opened.text),
        Kind::Other(Other::Packed) => Given::Other(text!("teach.packed", file = path)),
        Kind::Other(Other::Empty) => Given::Other(text!("open.is-empty", file = path)),
        Kind::Other(Other::Encoding { line }) => {
            Given::Other(text!("open.is-in-another-encoding", file = path, line))
        }
        _ => Given::Other(text!("teach.other", file = path)),
    }
}

impl Given {
    fn bytes(&self) -> usize {
        match self {
            Given::HandIn(text)
            | Given::Lesson(text)
            | Given::Plan(text)
            | Given::Scenario(text)
            | Given::Other(text) => text.len(),
            Given::Image(bytes) => bytes.len(),
        }
    }
}

impl Pile {
    /// A lesson takes the place of the one with its path, so that an author can edit and drop again. A hand-in never does.
    fn put(&mut self, path: String, given: Given) {
        // A file that was opened alone, and now comes with its folder, is one file.
        if let Some((_, name)) = path.rsplit_once('/')
            && self.files.get(name) == Some(&given)
        {
            self.remove(name);
        }
        let (mut free, mut number) = (path.clone(), 1);
        while self.files.get(&free).is_some_and(|other| matches!(other, Given::HandIn(_)) && *other != given)
        {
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
        self.take_back();
        *self = Pile { round: self.round + 1, ..Pile::default() };
    }

    /// Lets the site have its own lessons and scenarios again.
    pub fn take_back(&mut self) {
        self.brought.drain(..).for_each(|name| site::take_back(&name));
    }

    /// Forgets the results that can depend on a file.
    fn forget_results_of(&mut self, given: &Given) {
        self.round += 1;
        if matches!(given, Given::Lesson(_) | Given::Plan(_) | Given::Scenario(_)) {
            self.sheets.clear();
        }
        if !matches!(given, Given::HandIn(_)) {
            self.reviews.clear();
        }
    }

    /// The paths and texts of the hand-ins.
    pub fn hand_ins(&self) -> impl Iterator<Item = (&String, &String)> {
        self.files.iter().filter_map(
            |(path, given)| if let Given::HandIn(text) = given { Some((path, text)) } else { None },
        )
    }
}
