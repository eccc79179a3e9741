//! Shows a fault search's progress, and journals its results so that an interrupted search can resume.
//!
//! The file has a header line, and then one line of JSON for each run: a hash of all its inputs, and the
//! result. Lines of other searches, and a torn last line, are ignored.

use super::error::CommandError;
use super::sweep::progress;
use faultline_jobs::Follower;
use faultline_jobs::fingerprint;
use faultline_search::rig::{Done, Job, Tried};
use faultline_search::{Pass, Search, SearchRequest};
use faultline_session::behaviour::BEHAVIOUR;
use indicatif::ProgressBar;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::path::Path;

const HEAD: &str = "faultline break, journal 1";
/// Maximum number of bytes read from a journal. Runs recorded beyond it are repeated.
const BYTES_MAX: u64 = 1 << 30;

pub struct Journal {
    file: Option<File>,
    known: BTreeMap<u64, Tried>,
    /// The hash of the current search request, excluding its limit on schedules.
    quest: u64,
    bar: ProgressBar,
}

impl Journal {
    pub fn open(path: Option<&Path>) -> Result<Journal, CommandError> {
        let mut journal =
            Journal { file: None, known: BTreeMap::new(), quest: 0, bar: ProgressBar::hidden() };
        if let Some(path) = path {
            if path != Path::new("/dev/null") {
                super::output::check_regular(path)?;
            }
            journal
                .read(path)
                .map_err(|error| CommandError::Unwritable { path: path.to_path_buf(), error })?;
        }
        Ok(journal)
    }

    fn read(&mut self, path: &Path) -> io::Result<()> {
        let mut file = File::options().read(true).append(true).create(true).open(path)?;
        let mut lines = BufReader::new((&file).take(BYTES_MAX)).split(b'\n').map_while(Result::ok);
        match lines.next() {
            None => file.write_all(HEAD.as_bytes())?,
            Some(head) if head.trim_ascii() == HEAD.as_bytes() => {
                self.known = lines.filter_map(|line| serde_json::from_slice(&line).ok()).collect();
            }
            Some(_) => {
                return Err(io::Error::other(
                    "it is not a search journal, and was not changed; name another file",
                ));
            }
        }
        self.file = Some(file);
        Ok(())
    }

    pub fn begin(&mut self, request: &SearchRequest) {
        self.quest = fingerprint(&(
            BEHAVIOUR,
            env!("CARGO_PKG_VERSION"),
            SearchRequest { schedules: 0, pass: Pass::Whole, ..request.clone() },
        ));
        self.bar = progress(&(0..u64::from(request.schedules)));
    }

    pub fn end(&self) {
        self.bar.finish_and_clear();
    }
}

impl Follower<Search> for Journal {
    fn knows(&mut self, job: &Job) -> Option<Done> {
        let tried = self.known.get(&fingerprint(&(self.quest, job)))?;
        // A run that broke the promise is always repeated, so that no reported break relies on the file
        // alone.
        (!tried.standing.is_broken).then(|| Done::Tried(Box::new(tried.clone())))
    }

    fn hear(&mut self, search: &Search, job: &Job, done: &Done) {
        self.bar.set_length(u64::from(search.schedules_max()));
        self.bar.set_position(u64::from(search.schedules()));
        let (Some(file), Done::Tried(tried)) = (&mut self.file, done) else { return };
        let key = fingerprint(&(self.quest, job));
        let line = format!("\n{}", serde_json::json!([key, tried]));
        if !self.known.contains_key(&key)
            && let Err(error) = file.write_all(line.as_bytes())
        {
            eprintln!("faultline: cannot write the journal: {error}; the search goes on without it");
            self.file = None;
        }
    }
}
