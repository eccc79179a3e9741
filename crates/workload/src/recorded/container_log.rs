//! Unwraps the envelope that a container runtime puts around each line of a program's output.
//!
//! ```text
//! Docker      {"log": "LINE\n", "stream": "stdout", "time": "2026-03-02T10:00:00.500Z"}
//! Kubernetes  2026-03-02T10:00:00.500Z stdout F LINE
//! ```

use super::timestamp::timestamp;
use super::{Entry, LineError, LineKind};
use serde_json::Value;

/// One line of a containerised program's output, with the runtime's timestamp.
pub(super) struct ContainerLine {
    pub line: String,
    time_ms: Option<f64>,
    is_stderr: bool,
}

impl ContainerLine {
    /// Unwraps a Docker or Kubernetes log line. Returns `None` if the line has no such envelope.
    pub(super) fn of(wrapped: &str) -> Option<ContainerLine> {
        let printed = |time: &str, stream: &str, line: &str| {
            let (line, is_stderr) = (line.trim_end().to_string(), stream == "stderr");
            (is_stderr || stream == "stdout").then(|| ContainerLine {
                line,
                time_ms: timestamp(time),
                is_stderr,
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

    /// Refines the entry parsed from the inner line, using the runtime's timestamp for the fraction of a
    /// second that access logs omit.
    pub(super) fn finish<'a>(
        &self,
        read: Result<Option<Entry>, LineError>,
    ) -> Result<Option<Entry<'a>>, LineError> {
        let entry = match read {
            Ok(Some(entry)) => entry,
            Ok(None) => return Ok(None),
            Err(refusal) if refusal.kind == LineKind::None && (self.is_stderr || self.line.is_empty()) => {
                return Err(LineError::aside("messages that the container printed beside its requests"));
            }
            Err(refusal) => return Err(refusal),
        };
        let is_finer = |time_ms: &f64| entry.is_to_second && (0.0..1e3).contains(&(time_ms - entry.time_ms));
        let time_ms = self.time_ms.filter(is_finer).unwrap_or(entry.time_ms);
        Ok(Some(Entry {
            time_ms,
            is_to_second: entry.is_to_second && time_ms == entry.time_ms,
            host: entry.host,
            key: entry.key.into_owned().into(),
            query: entry.query.map(|query| query.into_owned().into()),
            is_write: entry.is_write,
            bytes: entry.bytes,
        }))
    }
}
