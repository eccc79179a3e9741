//! Recorded traffic: a file of real requests, replayed with its original timing.
//!
//! The file's format is the one that parses most of its first lines ([`line_parser`]):
//!
//! ```text
//! CSV         time_ms, operation, key, bytes
//!             0, get, /watch/42, 812
//! access log  203.0.113.7 - - [10/Oct/2000:13:55:36 -0700] "GET /watch/42 HTTP/1.0" 200 2326
//! JSON lines  {"ts": 971211336.25, "request": {"method": "GET", "uri": "/watch/42"}, "size": 2326}
//! W3C log     #Fields: date time cs-method cs-uri-stem sc-bytes
//! ```
//!
//! Timestamps are normalised:
//!
//! - A request is replayed at its arrival. If a log stamps the answer, the request's duration is subtracted.
//! - The earliest operation is at 0, and all offsets from it are multiplied by the time scale (0.1 replays
//!   ten times as fast). Out-of-order lines are sorted stably.
//! - Many logs have whole seconds only. The operations of each second are then spread evenly over it, in
//!   order, to avoid artificial bursts.
//! - A gap of more than a day is taken for a hole in the recording or a wrong date. It is shortened to
//!   [`CLOSED_GAP_MS`] and counted.
//!
//! An invalid line is skipped and counted by reason, and the first few are kept as examples. Blank lines and
//! headers are ignored. Every limit is a constant below, and lines beyond a limit are also skipped. A
//! recording that lost most of its lines, or every write, can still be inspected, but
//! [`representative`](Recording::representative) rejects it because it no longer resembles the real traffic.
//!
//! **To add a format of recorded traffic.** For a table or JSON, add its column names to
//! `crates/workload/src/recorded/columns.rs`, or its column indices to `LAYOUTS` in `csv.rs`. Otherwise add a
//! parser file there and a variant in `line_parser.rs`. Test: `crates/workload/tests/suite/recorded.rs`.

mod access_log;
mod address;
mod columns;
mod container_log;
mod csv;
mod jmeter;
mod json_lines;
mod line_parser;
mod number;
mod proxy_log;
mod reading;
mod timestamp;

pub use address::KeyParts;

use number::{Notation, NumberError, number};
use reading::RecordingBuilder;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::fmt;
use thiserror::Error;

/// Maximum number of bytes read from a recording file.
pub const TEXT_BYTES_MAX: usize = 64 << 20;
/// Maximum number of operations in a recording.
pub const OPERATIONS_MAX: usize = 2_000_000;
/// Maximum number of distinct keys in a recording.
pub const KEYS_MAX: usize = 1_000_000;
/// Maximum length of a line in a recording, in bytes.
pub const LINE_BYTES_MAX: usize = 64 << 10;
/// Maximum payload size of a recorded operation: one gibibyte.
pub const SIZE_BYTES_MAX: u32 = 1 << 30;
/// Maximum number of skipped lines kept as examples for the user.
pub const SKIPPED_SHOWN_MAX: usize = 10;
/// Maximum number of distinct reasons for skipped lines that are counted.
pub const REASONS_MAX: usize = 10;
/// Maximum number of characters shown of a skipped line.
pub const EXCERPT_CHARS_MAX: usize = 120;
/// Longest gap between two recorded operations that is replayed unchanged: one day, in milliseconds.
pub const GAP_MS_MAX: f64 = 86_400_000.0;
/// The length in milliseconds, before time scaling, to which a gap of more than a day is shortened.
pub const CLOSED_GAP_MS: f64 = 1_000.0;
/// Smallest and largest factor that times may be multiplied by.
pub const TIME_SCALE_MIN: f64 = 1e-6;
pub const TIME_SCALE_MAX: f64 = 1e6;

/// A recording, ready to be replayed.
#[derive(Clone, Debug, PartialEq)]
pub struct Recording {
    /// The recorded operations, sorted by time.
    pub operations: Vec<RecordedOperation>,
    /// The distinct key names, in order of first appearance.
    pub keys: Vec<String>,
    /// Number of lines that became operations.
    pub taken: u64,
    /// Number of lines that were invalid or exceeded a limit.
    pub skipped: u64,
    /// The first few skipped lines, as examples for the user.
    pub first_skipped: Vec<SkippedLine>,
    /// Number of gaps of more than a day that were shortened.
    pub gaps_closed: u64,
    pub format: Format,
    pub account: Account,
}

/// Diagnostics from parsing a recording: assumptions made and lines skipped.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Account {
    /// Sentences for the user about the parser's assumptions and the URL parts omitted from keys.
    pub notes: Vec<String>,
    /// Why lines were skipped, most frequent first.
    pub reasons: Vec<SkippedFor>,
    /// Why the parsed operations no longer represent the traffic; `None` if they do.
    pub lost: Option<String>,
}

/// Lines that were skipped for one reason.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SkippedFor {
    pub lines: u64,
    pub first: SkippedLine,
}

impl fmt::Display for SkippedFor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.lines {
            1 => write!(f, "{}", self.first),
            lines => write!(f, "{lines} lines, first {}", self.first),
        }
    }
}

/// One operation of a recording.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RecordedOperation {
    /// Nanoseconds since the earliest operation, after time scaling.
    pub at_ns: u64,
    /// Index of the operation's key in [`Recording::keys`].
    pub key: u32,
    pub is_write: bool,
    /// The recorded payload size in bytes. An access log gives the response size, even for writes.
    pub bytes: u32,
}

/// A line of a recording that was skipped, with the reason.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SkippedLine {
    /// The line number, starting at 1.
    pub line: u64,
    pub reason: String,
    /// The start of the line, with control characters replaced.
    pub excerpt: String,
}

impl fmt::Display for SkippedLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}: {}", self.line, self.reason, self.excerpt)
    }
}

/// The file format of a recording.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Format {
    Csv,
    /// A web server access log, in common or combined format.
    AccessLog,
    /// JSON Lines: one object per line.
    JsonLines,
    /// The W3C extended log format, used by IIS and CloudFront.
    W3cLog,
}

impl fmt::Display for Format {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Format::Csv => "CSV",
            Format::AccessLog => "access log",
            Format::JsonLines => "JSON lines",
            Format::W3cLog => "W3C log",
        })
    }
}

/// Why a file cannot be replayed at all. Nothing was changed.
#[derive(Clone, Debug, PartialEq, Error)]
pub enum RecordingError {
    #[error(
        "the time scale is {0}; it must be a number from {TIME_SCALE_MIN} to {TIME_SCALE_MAX} (0.1 replays ten times as fast)"
    )]
    TimeScale(f64),
    #[error(
        "the recording is empty; it must be CSV (time_ms, operation, key, bytes) or a web server's access log"
    )]
    Empty,
    /// The file's format was recognised, but no operations can be read from it.
    #[error("the recording is {0}")]
    Refused(String),
    /// The file is of a well-known type that lacks information needed for a replay.
    #[error("the recording is {0}")]
    Known(&'static str),
    #[error(
        "none of the {skipped} lines can be read; the recording must be CSV (time_ms, operation, key, bytes) \
         or a web server's access log in the common or combined format{}",
        Listed(first)
    )]
    Unreadable { skipped: u64, first: Vec<SkippedLine> },
    #[error("{what}; the rest would be no picture of this traffic{}", Listed(reasons))]
    Lost { what: String, reasons: Vec<SkippedFor> },
}

struct Listed<'a, T>(&'a [T]);

impl<T: fmt::Display> fmt::Display for Listed<'_, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|line| write!(f, "\n  {line}"))
    }
}

/// Reads a recording; times are multiplied by `time_scale`.
pub fn parse(text: &str, time_scale: f64) -> Result<Recording, RecordingError> {
    parse_keyed(text, time_scale, KeyParts::default())
}

/// Reads a recording, building keys from the given URL parts.
pub fn parse_keyed(text: &str, time_scale: f64, key: KeyParts) -> Result<Recording, RecordingError> {
    if !(TIME_SCALE_MIN..=TIME_SCALE_MAX).contains(&time_scale) {
        return Err(RecordingError::TimeScale(time_scale));
    }
    RecordingBuilder::of(text, key)?.finish(time_scale)
}

impl Recording {
    /// Returns the recording, or an error if most of its lines, reads or writes could not be parsed.
    pub fn representative(self) -> Result<Recording, RecordingError> {
        match self.account.lost {
            None => Ok(self),
            Some(what) => Err(RecordingError::Lost { what, reasons: self.account.reasons }),
        }
    }

    /// Returns the time of the last operation, in nanoseconds from the start of the run.
    pub fn end_ns(&self) -> u64 {
        self.operations.last().map_or(0, |operation| operation.at_ns)
    }

    /// Returns the number of operations invoked at or before `end_ns`.
    pub fn count_until_ns(&self, end_ns: u64) -> usize {
        self.operations.partition_point(|operation| operation.at_ns <= end_ns)
    }
}

/// One parsed line of a recording.
struct Entry<'a> {
    /// The timestamp in milliseconds since an arbitrary epoch.
    time_ms: f64,
    /// Whether the timestamp has only whole-second precision.
    is_to_second: bool,
    stamp: Stamp,
    /// The request's host name, if the line has one.
    host: Option<String>,
    key: Cow<'a, str>,
    /// The URL's query string; `None` if the key is not a URL.
    query: Option<Cow<'a, str>>,
    is_write: bool,
    bytes: u32,
}

/// The moment that a line's timestamp records.
#[derive(Clone, Copy)]
enum Stamp {
    /// The request's arrival, or a moment whose distance from it is unknown.
    Arrival,
    /// The answer, which came this long after the arrival.
    Answer { duration_ms: f64 },
    /// The answer to the previous line's request. The line adds only the duration, and is no operation.
    AnswerToPrevious { duration_ms: f64 },
}

/// The reason why a line of a recording cannot be parsed.
struct LineError {
    reason: String,
    kind: LineKind,
}

/// The type of operation that an unparsable line appears to have recorded.
#[derive(Clone, Copy, PartialEq)]
enum LineKind {
    Read,
    Write,
    /// An operation with an unrecognised name.
    Unknown,
    /// Not an operation, or too malformed to tell.
    None,
    /// A non-request line that is normal for the format, and is not counted as skipped.
    Aside,
}

impl LineError {
    /// Marks a line as a harmless non-request. `what` describes such lines in a note for the user; if empty,
    /// there is no note.
    fn aside(what: &str) -> LineError {
        LineError { reason: what.to_string(), kind: LineKind::Aside }
    }
}

impl From<String> for LineError {
    fn from(reason: String) -> LineError {
        LineError { reason, kind: LineKind::None }
    }
}

/// Quotes input text for an error message, truncating it and replacing control characters.
fn quoted(text: &str) -> String {
    const QUOTED_CHARS_MAX: usize = 40;
    let visible = |c: char| if c.is_control() { '\u{b7}' } else { c };
    let mut quoted: String = text.chars().take(QUOTED_CHARS_MAX).map(visible).collect();
    if text.chars().nth(QUOTED_CHARS_MAX).is_some() {
        quoted.push('…');
    }
    format!("\"{quoted}\"")
}

/// Parses a size in bytes. An empty field, `-`, and placeholders such as `null` or `NA` count as 0.
fn size(text: &str, marks: Notation) -> Result<u32, String> {
    if matches!(text, "" | "-" | "NA" | "NaN" | "nan" | "null" | "NULL" | "None") {
        return Ok(0);
    }
    let without_unit =
        text.strip_suffix("bytes").or_else(|| text.strip_suffix('B')).map_or(text, str::trim_end);
    match number(without_unit, marks) {
        Ok(bytes) if (0.0..=f64::from(SIZE_BYTES_MAX)).contains(&bytes) && bytes.trunc() == bytes => {
            Ok(bytes as u32)
        }
        Err(NumberError::Ambiguous(one, other)) => Err(columns::two_ways("size", text, &one, &other)),
        _ => Err(format!(
            "the size is {}; it must be a whole number of bytes up to {SIZE_BYTES_MAX}, or -",
            quoted(text)
        )),
    }
}
