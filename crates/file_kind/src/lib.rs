//! What kind of file somebody opens: found out from its content, never from its name.
//!
//! ```text
//! bytes ── encoding ──▶ text ── fields of its JSON, or how it begins ──▶ Kind
//! ```
//!
//! A file that is broken further on is still of its kind: a scenario without a comma is a scenario, and whoever reads scenarios
//! says where the comma is missing. So nothing is parsed here that somebody else parses afterwards: of JSON the names of
//! the outermost fields are enough, of recorded traffic the first lines.
//!
//! What can't be opened is told apart too ([`Other`]), because a message that names what was recognised helps more than one
//! that does not.
//!
//! **To let the page open another kind of file.** How it is recognised by its content in this file, where it leads in
//! `crates/page/src/opening/mod.rs`. Tests: `crates/learn/tests/suite/file_kind.rs`, `tests/browser/opening.test.mjs`.

mod address;
mod encoding;
mod fields;

use address::address_in;
pub use encoding::{Content, content};
use faultline_workload::recorded;
use fields::outermost;

/// Bytes at the beginning of a file that tell lines of traffic or of a history from others.
const BEGINNING_BYTES: usize = 64 << 10;
/// How histories name what Jepsen's, Knossos' and our own events have.
const OF_HISTORIES: [&str; 6] =
    [":process", ":invoke", "\"invoke\"", "jepsen.util", "jepsen.core", "\"invoked_ns\""];
/// The columns that recorded traffic has to have.
const OF_TRAFFIC: [&str; 3] = ["time_ms", "operation", "key"];
/// How requests end in access logs, whatever else stands on their lines.
const OF_ACCESS_LOGS: [&str; 4] = [" HTTP/1.0\"", " HTTP/1.1\"", " HTTP/2\"", " HTTP/2.0\""];
/// How the series of a run begin (`report::series_file`).
const OF_SERIES: &str = "from_ms,cluster,";
/// The blocks that only lessons have.
const OF_LESSONS: [&str; 3] = ["```figure", "```predict", "```task"];

/// A file that was recognised.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Opened {
    pub kind: Kind,
    /// Without a byte-order mark. Empty where it is no text.
    pub text: String,
}

/// What a file is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Kind {
    Scenario,
    /// A run with all that was done to it: `run.json` of what is saved.
    Run,
    /// An address of this page, or a file that has one: a share link, a saved report or chart, an exported interview. What stands
    /// behind its `#`.
    Address(String),
    Lesson,
    /// Of a lesson or of a whole plan.
    HandIn,
    Plan,
    /// What somebody has done of lessons and challenges.
    Progress,
    Interview,
    /// Of any store, to be checked.
    History,
    /// Requests, to be replayed.
    Traffic,
    /// A Docker Compose file, to be made into a scenario.
    Compose,
    Other(Other),
}

/// What can't be opened.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Other {
    Empty,
    /// The report of a run, without an address that leads to it: older ones have none.
    Report,
    /// The series of a run, for a spreadsheet.
    Series,
    /// Any other table.
    Table,
    Picture,
    /// One or more files, compressed. Documents of office programs are of this kind too.
    Packed,
    /// PDF.
    Pdf,
    WebPage,
    Json,
    Text,
    /// Text in an encoding that can't be told from others, with the first line that shows it, from 1.
    Encoding {
        line: usize,
    },
    Binary,
}

/// Recognises a file by its content.
pub fn recognise(bytes: Vec<u8>) -> Opened {
    match content(bytes) {
        Content::Text { text, damaged_at: None } => Opened { kind: kind_of(&text), text },
        Content::Text { text, damaged_at: Some(line) } => {
            let kind = match kind_of(&text) {
                // Logs hold what anybody asked for; one odd letter spoils one key.
                kind @ (Kind::Traffic | Kind::History | Kind::Address(_)) => kind,
                _ => Kind::Other(Other::Encoding { line }),
            };
            Opened { kind, text }
        }
        Content::Other { other, beginning } => {
            // A picture of the page says which run it shows.
            let kind = address_in(&beginning).map_or(Kind::Other(other), Kind::Address);
            Opened { kind, text: String::new() }
        }
    }
}

/// The kind of a text.
fn kind_of(text: &str) -> Kind {
    let text = text.trim_start();
    if text.is_empty() {
        return Kind::Other(Other::Empty);
    }
    let beginning = beginning(text);
    if text.starts_with("+++") || OF_LESSONS.iter().any(|block| beginning.contains(block)) {
        return Kind::Lesson;
    }
    if is_compose(beginning) {
        return Kind::Compose;
    }
    if let Some(kind) = of_fields(&outermost(text)) {
        return match kind {
            Kind::Other(Other::Json) if is_traffic(beginning) => Kind::Traffic,
            Kind::Other(other) => address_in(text).map_or(Kind::Other(other), Kind::Address),
            kind => kind,
        };
    }
    if is_traffic(beginning) {
        Kind::Traffic
    } else if OF_HISTORIES.iter().any(|sign| beginning.contains(sign)) {
        Kind::History
    } else if let Some(address) = address_in(text) {
        Kind::Address(address)
    } else {
        Kind::Other(other_text(text, beginning))
    }
}

/// By the names of a JSON object's fields; none where there are none.
fn of_fields(names: &[&str]) -> Option<Kind> {
    let has = |name: &str| names.contains(&name);
    Some(if names.is_empty() {
        return None;
    } else if has("invoked_ns") || has("process") && has("f") {
        Kind::History
    } else if has("services") && !has("clusters") {
        Kind::Compose
    } else if has("hand_in") || has("plan_hand_in") {
        Kind::HandIn
    } else if has("faultline_plan") {
        Kind::Plan
    } else if has("faultline_progress") {
        Kind::Progress
    } else if has("steps") || has("requirements") {
        Kind::Interview
    } else if has("simulated_ms") {
        Kind::Other(Other::Report)
    } else if has("scenario") && has("seed") {
        Kind::Run
    } else if ["clusters", "workload", "duration_ms", "question", "try"].into_iter().any(has) {
        Kind::Scenario
    } else {
        Kind::Other(Other::Json)
    })
}

/// YAML with `services` at its top, or, in the first version of the format, with an `image` or a `build` one level below.
fn is_compose(beginning: &str) -> bool {
    let mut lines =
        beginning.lines().map(str::trim_end).filter(|line| !line.is_empty() && !line.starts_with('#'));
    let is_key = |line: &str| line.split_once(':').is_some_and(|(key, _)| !key.contains([' ', '{', '[']));
    let begins_as_yaml = lines.next().is_some_and(|first| first == "---" || is_key(first));
    let is_sign = |line: &str| {
        let below = line.strip_prefix("    ").or(line.strip_prefix("  ")).unwrap_or_default();
        line.trim_start_matches(['"', '\'']).starts_with("services") && is_key(line)
            || below.starts_with("image:")
            || below.starts_with("build:")
    };
    begins_as_yaml && beginning.lines().any(is_sign)
}

fn is_traffic(beginning: &str) -> bool {
    let head = beginning.lines().next().unwrap_or_default().to_ascii_lowercase();
    let columns: Vec<&str> = head.split(',').map(|name| name.trim_matches([' ', '"'])).collect();
    OF_TRAFFIC.iter().all(|name| columns.contains(name))
        || OF_ACCESS_LOGS.iter().any(|end| beginning.contains(end))
        || matches!(recorded::parse(beginning, 1.0), Ok(_) | Err(recorded::RecordingError::Known(_)))
}

fn other_text(text: &str, beginning: &str) -> Other {
    let starts_with =
        |tag: &str| beginning.get(..tag.len()).is_some_and(|begin| begin.eq_ignore_ascii_case(tag));
    if text.starts_with(OF_SERIES) {
        return Other::Series;
    }
    if text.starts_with("<svg") || (text.starts_with("<?xml") && beginning.contains("<svg")) {
        return Other::Picture;
    }
    if starts_with("<!doctype html") || starts_with("<html") {
        return Other::WebPage;
    }
    if text.starts_with(['{', '[']) {
        return Other::Json;
    }
    let mut lines = beginning.lines().map(|line| line.matches([',', ';', '\t']).count());
    match (lines.next(), lines.next()) {
        (Some(one), Some(next)) if one > 0 && one == next => Other::Table,
        _ => Other::Text,
    }
}

/// The first lines, each of them whole.
fn beginning(text: &str) -> &str {
    if text.len() <= BEGINNING_BYTES {
        return text;
    }
    let end = (0..=BEGINNING_BYTES).rev().find(|at| text.is_char_boundary(*at)).unwrap_or(0);
    let cut = &text[..end];
    cut.rfind('\n').map_or(cut, |end| &cut[..end])
}
