//! Detects the kind of an opened file from its content, never from its name.
//!
//! ```text
//! bytes ── encoding ──▶ text ── fields of its JSON, or how it begins ──▶ Kind
//! ```
//!
//! A malformed file keeps its kind: a scenario with a missing comma is still a scenario, and the scenario
//! parser reports the comma. So this crate does no full parse. The outermost field names are enough for JSON,
//! and the first lines for recorded traffic.
//!
//! Unsupported files are classified too ([`Other`]), because an error message helps more if it names what was
//! recognised.
//!
//! **To let the page open another kind of file.** Add its detection in this file, and its handling in
//! `crates/page/src/opening/mod.rs`. Tests: `crates/learn/tests/suite/file_kind.rs`,
//! `tests/browser/opening.test.mjs`.

mod address;
mod encoding;
mod fields;

use address::address_in;
pub use encoding::{Content, content, decode};
use faultline_workload::recorded;
use fields::outermost;

/// How many leading bytes of a file are examined to recognize line-based formats, such as traffic and
/// histories.
const BEGINNING_BYTES: usize = 64 << 10;
/// Markers that identify an operation history in Jepsen's, Knossos' or Faultline's format.
const HISTORY_MARKERS: [&str; 6] =
    [":process", ":invoke", "\"invoke\"", "jepsen.util", "jepsen.core", "\"invoked_ns\""];
/// The columns that a CSV file of recorded traffic must have.
const TRAFFIC_COLUMNS: [&str; 3] = ["time_ms", "operation", "key"];
/// The endings of request lines that identify an HTTP access log.
const ACCESS_LOG_MARKERS: [&str; 4] = [" HTTP/1.0\"", " HTTP/1.1\"", " HTTP/2\"", " HTTP/2.0\""];
/// The start of the header of a run's exported time series (`report::series_file`).
const SERIES_HEADER: &str = "from_ms,cluster,";
/// The fenced code blocks that only lessons contain.
const LESSON_BLOCKS: [&str; 4] = ["```figure", "```program", "```predict", "```task"];

/// An opened file: its detected kind and its decoded text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Opened {
    pub kind: Kind,
    /// The file's [decoded](decode) text; empty for a binary file.
    pub text: String,
}

/// The detected kind of a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Kind {
    Scenario,
    /// A saved run with all its commands, as in an exported `run.json`.
    Run,
    /// A Faultline link, or a file that contains one, such as a saved report, a chart or an exported
    /// interview. Holds the link's fragment, after `#`.
    Address(String),
    Lesson,
    /// A student's submission for a lesson or for a whole lesson plan.
    HandIn,
    Plan,
    /// A user's saved progress in lessons and challenges.
    Progress,
    Interview,
    /// An operation history of any store, to be checked for consistency.
    History,
    /// Recorded requests, to be replayed.
    Traffic,
    /// A Docker Compose file, to be imported as a scenario.
    Compose,
    Other(Other),
}

/// A kind of file that Faultline cannot open.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Other {
    Empty,
    /// A run's report without a link back to the run, as older versions wrote it.
    Report,
    /// A run's time series, exported for a spreadsheet.
    Series,
    /// A table, such as CSV, in no format that Faultline knows.
    Table,
    Picture,
    /// A compressed file or archive, which includes office documents.
    Packed,
    Pdf,
    WebPage,
    Json,
    Text,
    /// Text in an unknown encoding, with the first line (from 1) that is not valid UTF-8.
    Encoding {
        line: usize,
    },
    Binary,
}

/// Detects a file's kind from its content, and decodes its text.
pub fn recognise(bytes: Vec<u8>) -> Opened {
    match content(&bytes) {
        Content::Text { text, damaged_at: None } => Opened { kind: kind_of(&text), text },
        Content::Text { text, damaged_at: Some(line) } => {
            let kind = match kind_of(&text) {
                // A log records whatever clients sent, so an invalid byte spoils only its line.
                kind @ (Kind::Traffic | Kind::History | Kind::Address(_)) => kind,
                _ => Kind::Other(Other::Encoding { line }),
            };
            Opened { kind, text }
        }
        Content::Other { other, beginning, .. } => {
            // A picture of the page says which run it shows.
            let kind = address_in(&beginning).map_or(Kind::Other(other), Kind::Address);
            Opened { kind, text: String::new() }
        }
    }
}

/// Detects the kind of a text file.
fn kind_of(text: &str) -> Kind {
    let text = text.trim_start();
    if text.is_empty() {
        return Kind::Other(Other::Empty);
    }
    let beginning = beginning(text);
    if text.starts_with("+++") || LESSON_BLOCKS.iter().any(|block| beginning.contains(block)) {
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
    } else if HISTORY_MARKERS.iter().any(|sign| beginning.contains(sign)) {
        Kind::History
    } else if let Some(address) = address_in(text) {
        Kind::Address(address)
    } else {
        inside_wrapping(text).unwrap_or_else(|| Kind::Other(other_text(text, beginning)))
    }
}

/// Detects a file that follows a Markdown fence or leading comments, so that its own parser can name that mistake.
fn inside_wrapping(text: &str) -> Option<Kind> {
    let inside = match text.split_once("```") {
        Some((_, fenced)) => fenced.split_once('\n')?.1,
        None if text.starts_with(['/', '#']) => &text[text.find("\n{")?..],
        None => return None,
    };
    let inside = inside.trim_start();
    let kind = if is_compose(beginning(inside)) { Kind::Compose } else { of_fields(&outermost(inside))? };
    (!matches!(kind, Kind::Other(_))).then_some(kind)
}

/// Detects a file's kind from the field names of its outermost JSON object; `None` if there are no fields.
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

/// Returns whether text looks like a Compose file: YAML with `services` at the top level, or, in format
/// version 1, with `image` or `build` one level down.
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
    TRAFFIC_COLUMNS.iter().all(|name| columns.contains(name))
        || ACCESS_LOG_MARKERS.iter().any(|end| beginning.contains(end))
        || matches!(recorded::parse(beginning, 1.0), Ok(_) | Err(recorded::RecordingError::Known(_)))
}

fn other_text(text: &str, beginning: &str) -> Other {
    let starts_with =
        |tag: &str| beginning.get(..tag.len()).is_some_and(|begin| begin.eq_ignore_ascii_case(tag));
    if text.starts_with(SERIES_HEADER) {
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

/// Returns the leading whole lines of a text, up to `BEGINNING_BYTES`.
fn beginning(text: &str) -> &str {
    if text.len() <= BEGINNING_BYTES {
        return text;
    }
    let end = (0..=BEGINNING_BYTES).rev().find(|at| text.is_char_boundary(*at)).unwrap_or(0);
    let cut = &text[..end];
    cut.rfind('\n').map_or(cut, |end| &cut[..end])
}
