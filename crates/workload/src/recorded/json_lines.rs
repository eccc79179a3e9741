//! Parses recorded traffic in JSON Lines, as Caddy, Traefik, nginx and other programs can write it. Nested
//! fields get dotted names, such as `request.method`. [`columns`](super::columns) has the recognised names.

use super::columns::Columns;
use super::number::Notation;
use super::{Entry, LineError};
use serde_json::Value;

/// Maximum number of JSON fields examined, and their maximum nesting depth.
const FIELDS_MAX: usize = 200;
const DEPTH_MAX: usize = 3;
/// The start of the names of Caddy's access loggers.
const CADDY_ACCESS: &str = "http.log.access";

pub(super) struct Lines {
    /// The path of object keys that leads to each field.
    paths: Vec<Vec<String>>,
    columns: Columns,
    /// Whether the log is Caddy's, which mixes access lines with errors and other messages.
    is_caddy: bool,
}

impl Lines {
    /// Creates a parser from the fields found in the sample lines, or explains why they are insufficient.
    pub(super) fn learn(lines: &[&str], notes: &mut Vec<String>) -> Result<Lines, String> {
        let mut paths = Vec::new();
        let mut objects: Vec<Value> =
            lines.iter().filter_map(|line| serde_json::from_str(line).ok()).collect();
        let is_caddy = objects.iter().any(|object| is_logged_by(object, "http.log."));
        objects.retain(|object| !is_caddy || is_logged_by(object, CADDY_ACCESS));
        if is_caddy && objects.is_empty() {
            return Err(
                "a log of Caddy with errors only; its directive `log` turns the access log on".to_string()
            );
        }
        objects.iter().for_each(|object| add_paths(object, &mut Vec::new(), &mut paths));
        if paths.is_empty() {
            return Err("in JSON over several lines; write one object a line, as `jq -c .` does".to_string());
        }
        let names: Vec<String> = paths.iter().map(|path| path.join(".")).collect();
        let mut columns = Columns::named(names.iter().map(String::as_str));
        let missing = columns.missing();
        if missing.is_empty() {
            let row = |object: &Value| paths.iter().map(|path| text_at(object, path)).collect();
            notes.extend(columns.choose_by_values(&names, &objects.iter().map(row).collect::<Vec<_>>()));
            return Ok(Lines { paths, columns, is_caddy });
        }
        Err(format!(
            "in JSON; its fields are {}; none of them says {}",
            names.join(", "),
            missing.join(", nor ")
        ))
    }

    pub(super) fn read<'a>(&self, line: &str) -> Result<Entry<'a>, LineError> {
        let object: Value = serde_json::from_str(line).map_err(|error| format!("is no JSON: {error}"))?;
        if self.is_caddy && !is_logged_by(&object, CADDY_ACCESS) {
            return Err(LineError::aside(
                "errors and other messages of Caddy; each request has a line of its own",
            ));
        }
        let field = |place: Option<usize>| text_at(&object, place.map_or(&[], |place| &self.paths[place]));
        self.columns.entry(Notation::PLAIN, &field)
    }
}

fn is_logged_by(object: &Value, logger: &str) -> bool {
    object["logger"].as_str().is_some_and(|name| name.starts_with(logger))
}

fn text_at(object: &Value, path: &[String]) -> String {
    match path.iter().fold(object, |value, name| &value[name.as_str()]) {
        Value::String(text) => text.clone(),
        Value::Number(number) => number.to_string(),
        _ => String::new(),
    }
}

fn add_paths(value: &Value, path: &mut Vec<String>, paths: &mut Vec<Vec<String>>) {
    match value {
        Value::Object(fields) if path.len() < DEPTH_MAX => {
            for (name, field) in fields {
                path.push(name.clone());
                add_paths(field, path, paths);
                path.pop();
            }
        }
        Value::String(_) | Value::Number(_)
            if paths.len() < FIELDS_MAX && !path.is_empty() && !paths.contains(path) =>
        {
            paths.push(path.clone());
        }
        _ => {}
    }
}
