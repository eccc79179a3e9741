//! Recorded traffic: a file of real requests, to be replayed with its own timing.
//!
//! What most of the first lines can be read as is the file's format ([`manner`]):
//!
//! ```text
//! CSV         time_ms, operation, key, bytes
//!             0, get, /watch/42, 812
//! access log  203.0.113.7 - - [10/Oct/2000:13:55:36 -0700] "GET /watch/42 HTTP/1.0" 200 2326
//! JSON lines  {"ts": 971211336.25, "request": {"method": "GET", "uri": "/watch/42"}, "size": 2326}
//! W3C log     #Fields: date time cs-method cs-uri-stem sc-bytes
//! ```
//!
//! What becomes of the times:
//!
//! - The earliest operation is at 0, the others as long after it as recorded,
//!   times the time scale (0.1 replays ten times as fast). Lines out of order are sorted;
//!   operations of the same time keep their order.
//! - Many logs know whole seconds only. The operations of one second are then
//!   spread evenly over it, in their order: all at once would be a burst that nobody sent.
//! - A gap of more than a day is not traffic but a hole in the recording, or a
//!   wrong date: it is closed to [`CLOSED_GAP_MS`] and counted.
//!
//! A line that cannot be read is skipped and counted by its reason, the first few are kept, and the rest is taken.
//! Blank lines and a header count as nothing. Every bound is a constant below; what lies beyond one is skipped likewise.
//! A recording that lost most of its lines, or every write, can still be looked at, but
//! [`representative`](Recording::representative) refuses it: it would be the traffic of nobody.
//!
//! **To add a format of recorded traffic.** If it is a table or JSON, its names of columns in
//! `crates/workload/src/recorded/columns.rs`, or its places in `LAYOUTS` of `csv.rs`; else a file there and its variant in
//! `manner.rs`. Test: `crates/workload/tests/suite/recorded.rs`.

mod access_log;
mod address;
mod columns;
mod container_log;
mod csv;
pub mod encoding;
mod jmeter;
mod json_lines;
mod manner;
mod moment;
mod number;
mod proxy_log;
mod reading;

pub use address::KeyParts;

use encoding::Text;
use number::{Marks, NoValue, number};
use reading::Reading;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::fmt;
use thiserror::Error;

/// Bytes of a file that are read at most.
pub const TEXT_BYTES_MAX: usize = 64 << 20;
/// Operations that are taken at most.
pub const OPERATIONS_MAX: usize = 2_000_000;
/// Different keys that are taken at most.
pub const KEYS_MAX: usize = 1_000_000;
/// Longest line.
pub const LINE_BYTES_MAX: usize = 64 << 10;
/// Largest size that an operation may have: one gibibyte.
pub const SIZE_BYTES_MAX: u32 = 1 << 30;
/// Skipped lines that are kept to be shown.
pub const SKIPPED_SHOWN_MAX: usize = 10;
/// Reasons for skipping lines that are counted apart.
pub const REASONS_MAX: usize = 10;
/// Characters of a skipped line that are shown.
pub const EXCERPT_CHARS_MAX: usize = 120;
/// Longest time between two operations that counts as recorded: a day.
pub const GAP_MS_MAX: f64 = 86_400_000.0;
/// What a longer gap is closed to, before scaling.
pub const CLOSED_GAP_MS: f64 = 1_000.0;
/// Smallest and largest factor that times may be multiplied by.
pub const TIME_SCALE_MIN: f64 = 1e-6;
pub const TIME_SCALE_MAX: f64 = 1e6;

/// A recording, ready to be replayed.
#[derive(Clone, Debug, PartialEq)]
pub struct Recording {
    /// In order of time.
    pub operations: Vec<RecordedOperation>,
    /// Every different key, in the order in which the lines name them.
    pub keys: Vec<String>,
    /// Lines that became operations.
    pub taken: u64,
    /// Lines that could not be read, or lay beyond a bound.
    pub skipped: u64,
    /// The first of those.
    pub first_skipped: Vec<SkippedLine>,
    /// Gaps of more than a day that were closed.
    pub gaps_closed: u64,
    pub format: Format,
    pub account: Account,
}

/// How a file was read.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Account {
    /// What was taken to be so, and what is left out of keys, in sentences.
    pub notes: Vec<String>,
    /// Why lines were skipped, most frequent first.
    pub reasons: Vec<SkippedFor>,
    /// What is wrong with the rest, if it is no picture of the traffic any more.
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
    /// Since the earliest operation, after scaling.
    pub at_ns: u64,
    /// Its place in [`Recording::keys`].
    pub key: u32,
    pub is_write: bool,
    /// As recorded. An access log gives the reply's size, for writes too.
    pub bytes: u32,
}

/// A line that was not taken.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SkippedLine {
    /// Counted from 1.
    pub line: u64,
    pub reason: String,
    /// Its beginning, without control characters.
    pub excerpt: String,
}

impl fmt::Display for SkippedLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}: {}", self.line, self.reason, self.excerpt)
    }
}

/// How a recording was written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Format {
    Csv,
    /// A web server's, common or combined.
    AccessLog,
    /// One object a line.
    JsonLines,
    /// The W3C's extended format, as of IIS and CloudFront.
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
    #[error("the recording is {0}")]
    NotText(&'static str),
    /// Its format is known, but no operations can be read from it.
    #[error("the recording is {0}")]
    Refused(String),
    /// It is known by name, and does not say all that a replay needs.
    #[error("the recording is {0}")]
    Known(&'static str),
    #[error(
        "none of the {skipped} lines can be read{}; the recording must be CSV (time_ms, operation, key, bytes) \
         or a web server's access log in the common or combined format{}",
        if *is_utf_16 { " as text in UTF-16" } else { "" },
        Listed(first)
    )]
    Unreadable { skipped: u64, first: Vec<SkippedLine>, is_utf_16: bool },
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
    parse_bytes(text.as_bytes(), time_scale)
}

/// Reads a recording in any encoding that is told by its bytes.
pub fn parse_bytes(bytes: &[u8], time_scale: f64) -> Result<Recording, RecordingError> {
    parse_keyed(bytes, time_scale, KeyParts::default())
}

/// The same, with keys that are made of these parts of addresses.
pub fn parse_keyed(bytes: &[u8], time_scale: f64, key: KeyParts) -> Result<Recording, RecordingError> {
    if !(TIME_SCALE_MIN..=TIME_SCALE_MAX).contains(&time_scale) {
        return Err(RecordingError::TimeScale(time_scale));
    }
    let text = Text::of(bytes)?;
    Reading::of(&text, key)?.finish(time_scale, text.encoding)
}

/// The text of a file, which [`parse`] reads as [`parse_bytes`] reads the file.
pub fn text_of(bytes: &[u8]) -> Result<String, RecordingError> {
    let text = Text::of(bytes)?;
    let lines: Vec<Cow<str>> = text.lines().map(|line| text.decoded(line)).collect();
    Ok(lines.join("\n"))
}

impl Recording {
    /// The recording, unless it lost most of its lines or all operations of a kind.
    pub fn representative(self) -> Result<Recording, RecordingError> {
        match self.account.lost {
            None => Ok(self),
            Some(what) => Err(RecordingError::Lost { what, reasons: self.account.reasons }),
        }
    }

    /// When the last operation is invoked, from the start of the run.
    pub fn end_ns(&self) -> u64 {
        self.operations.last().map_or(0, |operation| operation.at_ns)
    }

    /// How many operations are invoked in a run that ends then; at its very end counts.
    pub fn count_until_ns(&self, end_ns: u64) -> usize {
        self.operations.partition_point(|operation| operation.at_ns <= end_ns)
    }
}

/// What one line says.
struct Entry<'a> {
    /// Of any epoch.
    time_ms: f64,
    /// Whether the time is known to the second only.
    is_to_second: bool,
    /// The site that was asked, if the line names one.
    host: Option<String>,
    key: Cow<'a, str>,
    /// What follows `?` in an address; none where the key is no address.
    query: Option<Cow<'a, str>>,
    is_write: bool,
    bytes: u32,
}

/// Why a line cannot be read.
struct Refusal {
    reason: String,
    kind: Kind,
}

/// What a line would have been.
#[derive(Clone, Copy, PartialEq)]
enum Kind {
    Read,
    Write,
    /// An operation whose name is not known.
    Unknown,
    /// No operation, or none that can be told.
    None,
    /// A line that its format has beside requests, and that nobody misses.
    Aside,
}

impl Refusal {
    /// A line that is no request. `what` names such lines for a note; it is empty where nobody would look for them.
    fn aside(what: &str) -> Refusal {
        Refusal { reason: what.to_string(), kind: Kind::Aside }
    }
}

impl From<String> for Refusal {
    fn from(reason: String) -> Refusal {
        Refusal { reason, kind: Kind::None }
    }
}

/// What was found, as a reason quotes it.
fn quoted(text: &str) -> String {
    const QUOTED_CHARS_MAX: usize = 40;
    let visible = |c: char| if c.is_control() { '\u{b7}' } else { c };
    let mut quoted: String = text.chars().take(QUOTED_CHARS_MAX).map(visible).collect();
    if text.chars().nth(QUOTED_CHARS_MAX).is_some() {
        quoted.push('…');
    }
    format!("\"{quoted}\"")
}

/// A size in bytes; `-`, nothing, and the words of programs for nothing are 0.
fn size(text: &str, marks: Marks) -> Result<u32, String> {
    if matches!(text, "" | "-" | "NA" | "NaN" | "nan" | "null" | "NULL" | "None") {
        return Ok(0);
    }
    let without_unit =
        text.strip_suffix("bytes").or_else(|| text.strip_suffix('B')).map_or(text, str::trim_end);
    match number(without_unit, marks) {
        Ok(bytes) if (0.0..=f64::from(SIZE_BYTES_MAX)).contains(&bytes) && bytes.trunc() == bytes => {
            Ok(bytes as u32)
        }
        Err(NoValue::TwoWays(one, other)) => Err(columns::two_ways("size", text, &one, &other)),
        _ => Err(format!(
            "the size is {}; it must be a whole number of bytes up to {SIZE_BYTES_MAX}, or -",
            quoted(text)
        )),
    }
}
