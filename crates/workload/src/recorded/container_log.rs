//! Unwraps the envelope that a container runtime puts around each line of a program's output.
//!
//! ```text
//! Docker      {"log": "LINE\n", "stream": "stdout", "time": "2026-03-02T10:00:00.500Z"}
//! Kubernetes  2026-03-02T10:00:00.500Z stdout F LINE
//! Compose     proxy-1  | LINE
//! kubectl     [pod/proxy-5d4f/caddy] LINE
//! ```
//!
//! With `--timestamps`, `docker logs` and the last two put the runtime's time before the line.

use super::timestamp::timestamp;
use super::{Entry, LineError, LineKind};
use serde_json::Value;

/// The length of the time that `--timestamps` adds, such as `2026-03-02T10:00:00.500000000Z`.
const TIMESTAMP_BYTES: usize = 30;

/// One line of a containerised program's output, with the runtime's timestamp.
pub(super) struct ContainerLine {
    pub line: String,
    /// The service that printed the line, without the number of its replica. Empty if the log does not say.
    pub service: String,
    time_ms: Option<f64>,
    /// Whether the line is known to come from standard output, where servers print only their access log.
    is_stdout: bool,
}

impl ContainerLine {
    /// Unwraps a line of a container's log. Returns `None` if the line has no envelope.
    pub(super) fn of(wrapped: &str) -> Option<ContainerLine> {
        ContainerLine::of_runtime(wrapped).or_else(|| ContainerLine::of_command(&without_colours(wrapped)))
    }

    /// Unwraps a line of the file that Docker or Kubernetes keeps.
    fn of_runtime(wrapped: &str) -> Option<ContainerLine> {
        let printed = |time: &str, stream: &str, line: &str| {
            matches!(stream, "stdout" | "stderr").then(|| ContainerLine {
                line: line.trim_end().to_string(),
                service: String::new(),
                time_ms: timestamp(time),
                is_stdout: stream == "stdout",
            })
        };
        if wrapped.trim_start().starts_with('{') {
            let object: Value = serde_json::from_str(wrapped).ok()?;
            let time = object["time"].as_str().unwrap_or_default();
            return printed(time, object["stream"].as_str()?, object["log"].as_str()?);
        }
        let mut fields = wrapped.splitn(4, ' ');
        let (time, stream, tag) = (fields.next()?, fields.next()?, fields.next()?);
        printed(time, stream, fields.next().unwrap_or_default()).filter(|_| matches!(tag, "F" | "P"))
    }

    /// Unwraps a line that `docker compose logs`, `docker logs` or `kubectl logs` has printed.
    fn of_command(wrapped: &str) -> Option<ContainerLine> {
        let (service, rest) = split_prefix(wrapped).unwrap_or(("", wrapped));
        let stamped =
            rest.split_once(' ').filter(|(time, _)| time.len() == TIMESTAMP_BYTES && time.ends_with('Z'));
        let stamped = stamped.and_then(|(time, line)| Some((Some(timestamp(time)?), line)));
        let (time_ms, line) = stamped.unwrap_or((None, rest));
        // Without a prefix, a time at the start may be the program's own, unless JSON follows.
        (!service.is_empty() || time_ms.is_some() && line.starts_with('{')).then(|| ContainerLine {
            line: line.trim().to_string(),
            service: service.to_string(),
            time_ms,
            is_stdout: false,
        })
    }

    /// Refines the entry parsed from the inner line, using the runtime's timestamp for the fraction of a
    /// second that access logs omit.
    pub(super) fn finish<'a>(
        &self,
        read: Result<Option<Entry>, LineError>,
    ) -> Result<Option<Entry<'a>>, LineError> {
        let entry = match read {
            Ok(Some(entry)) => entry,
            Ok(None) => return Ok(None),
            Err(refusal) if refusal.kind == LineKind::None && (!self.is_stdout || self.line.is_empty()) => {
                return Err(LineError::aside("messages that the container printed beside its requests"));
            }
            Err(refusal) => return Err(refusal),
        };
        let is_finer = |time_ms: &f64| entry.is_to_second && (0.0..1e3).contains(&(time_ms - entry.time_ms));
        let time_ms = self.time_ms.filter(is_finer).unwrap_or(entry.time_ms);
        Ok(Some(Entry {
            time_ms,
            is_to_second: entry.is_to_second && time_ms == entry.time_ms,
            stamp: entry.stamp,
            host: entry.host,
            key: entry.key.into_owned().into(),
            query: entry.query.map(|query| query.into_owned().into()),
            is_write: entry.is_write,
            bytes: entry.bytes,
        }))
    }
}

/// Splits a line with the prefix of Compose or kubectl into the name of the service and the rest.
fn split_prefix(line: &str) -> Option<(&str, &str)> {
    if let Some((container, rest)) = line.strip_prefix("[pod/").and_then(|rest| rest.split_once("] ")) {
        return Some((container.rsplit('/').next()?, rest));
    }
    let (name, rest) = line.split_once(" |")?;
    let (name, rest) = (name.trim(), rest.trim_start());
    let is_name = name.starts_with(|first: char| first.is_ascii_alphabetic())
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.@".contains(&byte));
    // A table that is separated by bars has further bars.
    let is_table = rest.contains('|') && !rest.contains("{\"") && !rest.contains(" HTTP/");
    let service = name.trim_end_matches(|last: char| last.is_ascii_digit()).trim_end_matches(['-', '_']);
    (is_name && !is_table).then_some((service, rest))
}

/// Removes the terminal escape sequences with which Compose colours its prefix.
fn without_colours(line: &str) -> String {
    let mut pieces = line.split("\u{1b}[");
    let first = pieces.next().unwrap_or_default().to_string();
    pieces.fold(first, |plain, piece| {
        plain + piece.split_once(|last: char| last.is_ascii_alphabetic()).map_or("", |(_, rest)| rest)
    })
}
