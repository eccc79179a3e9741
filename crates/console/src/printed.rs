//! What a console prints, as text and as JSON.

use crate::store::Language;
use faultline_engine::SimDuration;
use faultline_markup::{Align, columns};
use faultline_quantity::Unit;
use faultline_rows::answer::{Output, SqlError, Work};
use faultline_rows::value::Value;
use serde_json::{Value as Json, json};
use std::fmt::Write;

#[derive(Clone, Debug)]
#[expect(clippy::large_enum_variant, reason = "nearly all are answers")]
pub enum Printed {
    Answer(Answered),
    /// A sentence about the cluster, such as a failover.
    Note(String),
}

/// The result of one statement.
#[derive(Clone, Debug)]
pub struct Answered {
    /// The name of the connection, once there are several.
    pub client: Option<String>,
    pub result: Result<Output, SqlError>,
    pub(crate) language: Language,
    /// Whether a lock held the statement until later lines had been taken.
    pub has_waited: bool,
    /// The simulated time that the statement took, and what the store did. `None` if nothing was sent.
    pub cost: Option<(SimDuration, Work)>,
}

impl Answered {
    pub(crate) fn at_once(result: Result<Output, SqlError>, language: Language) -> Answered {
        Answered { client: None, result, language, has_waited: false, cost: None }
    }

    pub fn as_json(&self) -> Json {
        let mut json = match &self.result {
            Ok(Output { columns: Some(columns), rows, .. }) => {
                let rows = rows
                    .iter()
                    .map(|row| Json::from_iter(row.iter().map(|value| json_of(value, self.language))));
                json!({"columns": **columns, "rows": Json::from_iter(rows)})
            }
            Ok(Output { affected: Some(affected), .. }) => json!({"affected": affected}),
            Ok(_) => json!({}),
            Err(SqlError { state: "", message }) => json!({"error": message}),
            Err(SqlError { state, message }) => json!({"error": message, "sqlstate": state}),
        };
        if self.has_waited {
            json["waited"] = true.into();
        }
        json
    }

    pub fn as_text(&self) -> String {
        let mut text = String::new();
        let summary = match &self.result {
            Ok(Output { columns: Some(names), rows, .. }) => {
                let cell = |value: &Value| match value {
                    Value::Null => "NULL".to_string(),
                    Value::Array(_) | Value::Map(_) if self.language == Language::Cql => {
                        json_of(value, self.language).to_string()
                    }
                    _ => value.to_string(),
                };
                let cells = rows.iter().map(|row| Vec::from_iter(row.iter().map(cell)));
                let mut lines = columns([names.to_vec()].into_iter().chain(cells), Align::Left);
                let width = lines.iter().map(|line| line.chars().count()).max().unwrap_or(0);
                lines.insert(1, "-".repeat(width.min(RULE_MAX)));
                text = lines.join("\n") + "\n";
                counted(rows.len() as u64, "row")
            }
            Ok(Output { affected: Some(affected), .. }) => format!("{} affected", counted(*affected, "row")),
            Ok(_) => "OK".to_string(),
            Err(SqlError { state: "", message }) => format!("ERROR: {message}"),
            Err(SqlError { state, message }) => format!("ERROR {state}: {message}"),
        };
        if let Some(client) = &self.client {
            let _ = write!(text, "{client}: ");
        }
        text += &summary;
        if let Some((took, work)) = self.cost {
            let details = [
                Some(Unit::Ms.written(took.as_ms_f64())),
                self.has_waited.then(|| "waited for a lock".to_string()),
                (work.calls > 0).then(|| counted(work.calls.into(), "call")),
                (work.rows_examined > 0).then(|| format!("{} examined", counted(work.rows_examined, "row"))),
            ];
            let _ = write!(text, " ({})", Vec::from_iter(details.into_iter().flatten()).join(", "));
        }
        text + "\n"
    }
}

/// The longest line under the names of the columns.
const RULE_MAX: usize = 120;

fn counted(count: u64, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

fn json_of(value: &Value, language: Language) -> Json {
    match value {
        Value::Array(items) if language == Language::Cql => {
            items.iter().map(|item| json_of(item, language)).collect()
        }
        Value::Map(entries) => {
            entries.iter().map(|(key, value)| (key.to_string(), json_of(value, language))).collect()
        }
        _ => faultline_report::script::json_of(value),
    }
}
