//! What a container runtime wraps round each line that a program prints.
//!
//! ```text
//! Docker      {"log": "LINE\n", "stream": "stdout", "time": "2026-03-02T10:00:00.500Z"}
//! Kubernetes  2026-03-02T10:00:00.500Z stdout F LINE
//! ```

use super::moment::moment;
use super::{Entry, Kind, Refusal};
use serde_json::Value;

/// One line of the program.
pub(super) struct Printed {
    pub line: String,
    time_ms: Option<f64>,
    is_stderr: bool,
}

impl Printed {
    /// None unless a runtime has wrapped the line.
    pub(super) fn of(wrapped: &str) -> Option<Printed> {
        let printed = |time: &str, stream: &str, line: &str| {
            let (line, is_stderr) = (line.trim_end().to_string(), stream == "stderr");
            (is_stderr || stream == "stdout").then(|| Printed { line, time_ms: moment(time), is_stderr })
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

    /// Completes what was read from the line. The runtime knows the fraction of a second that an access log leaves out.
    pub(super) fn finish<'a>(
        &self,
        read: Result<Option<Entry>, Refusal>,
    ) -> Result<Option<Entry<'a>>, Refusal> {
        let entry = match read {
            Ok(Some(entry)) => entry,
            Ok(None) => return Ok(None),
            Err(refusal) if refusal.kind == Kind::None && (self.is_stderr || self.line.is_empty()) => {
                return Err(Refusal::aside("messages that the container printed beside its requests"));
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
