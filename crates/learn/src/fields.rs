//! Parses the TOML of a block or of the front matter into a JSON tree, and keeps line numbers for error
//! messages.

use super::mistake::{Mistake, Problem};
use faultline_scenario::document::{Step, parse_tree, read};
use faultline_scenario::parse::reworded;
use faultline_scenario::{ScenarioError, typos};
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};
use toml::de::{DeTable, DeValue};

/// Maximum nesting depth of TOML values.
const DEPTH_MAX: usize = 16;

/// The value in `changes` that disables a feature. It stands for JSON's `null`.
const OFF: &str = "off";

/// Parsed TOML fields as a JSON tree, with the lesson's line number for each value.
pub(super) struct Fields {
    tree: Value,
    lines: Vec<(Vec<Step>, usize)>,
    first_line: usize,
}

impl Fields {
    /// Parses TOML that starts at line `first_line` of the lesson.
    pub fn parse(text: &str, first_line: usize) -> Result<Fields, Mistake> {
        let table = DeTable::parse(text).map_err(|error| {
            let at = error.span().map_or(0, |span| span.start);
            let slip = text.lines().nth(line_at(text, at, 0)).and_then(|line| typos::in_line(line, false));
            let is_tex = error.message().contains("escape") && text.contains('$');
            let slip = is_tex.then_some(super::markup_lints::BACKSLASH).or(slip);
            Problem::Toml(slip.unwrap_or(error.message()).to_string()).at(line_at(text, at, first_line))
        })?;
        let mut fields = Fields { tree: Value::Null, lines: Vec::new(), first_line };
        let mut path = Vec::new();
        fields.tree = fields.table(text, table.get_ref(), &mut path)?;
        Ok(fields)
    }

    fn table(&mut self, text: &str, table: &DeTable, path: &mut Vec<Step>) -> Result<Value, Mistake> {
        let mut tree = Map::new();
        for (name, value) in table {
            path.push(Step::Field(name.get_ref().to_string()));
            let value = self.value(text, name.span().start, value.get_ref(), path)?;
            path.pop();
            tree.insert(name.get_ref().to_string(), value);
        }
        Ok(tree.into())
    }

    fn value(
        &mut self,
        text: &str,
        at: usize,
        value: &DeValue,
        path: &mut Vec<Step>,
    ) -> Result<Value, Mistake> {
        let line = line_at(text, at, self.first_line);
        self.lines.push((path.clone(), line));
        let wrong = |problem: &str| Problem::Toml(problem.to_string()).at(line);
        if path.len() > DEPTH_MAX {
            return Err(wrong("values are nested too deeply"));
        }
        // Numbers are read as in JSON.
        let number = |digits: &str| {
            parse_tree(digits.trim_start_matches('+'))
                .map_err(|_| wrong(&format!("`{digits}` is not a valid number here")))
        };
        Ok(match value {
            // TOML has no null, which scenarios use to disable a feature.
            DeValue::String(text) if text == OFF && is_change(path) => Value::Null,
            DeValue::String(text) => Value::String(text.to_string()),
            DeValue::Boolean(truth) => Value::Bool(*truth),
            DeValue::Integer(integer) if integer.radix() == 10 => number(integer.as_str())?,
            DeValue::Integer(_) => return Err(wrong("numbers are written in decimal digits")),
            DeValue::Float(float) => number(float.as_str())?,
            DeValue::Datetime(_) => return Err(wrong("there are no dates here; write it in quotes")),
            DeValue::Array(entries) => {
                let mut list = Vec::new();
                for (index, entry) in entries.iter().enumerate() {
                    path.push(Step::Entry(index));
                    list.push(self.value(text, entry.span().start, entry.get_ref(), path)?);
                    path.pop();
                }
                list.into()
            }
            DeValue::Table(table) => self.table(text, table, path)?,
        })
    }

    /// Removes a field and returns its value, if present.
    pub fn take(&mut self, name: &str) -> Option<Value> {
        self.tree.as_object_mut().and_then(|fields| fields.remove(name))
    }

    pub fn tree(&self) -> &Value {
        &self.tree
    }

    /// Copies every field of `other` that is missing here. The field named `merged` is a table of scenario
    /// overrides, and is merged entry by entry, with this side's entries taking precedence.
    pub fn inherit(&mut self, other: &Value, merged: &str) {
        let (Some(own), Some(other)) = (self.tree.as_object_mut(), other.as_object()) else { return };
        for (name, value) in other {
            match (own.get_mut(name), value) {
                (None, _) => {
                    own.insert(name.clone(), value.clone());
                }
                (Some(Value::Object(fields)), Value::Object(inherited)) if name == merged => {
                    let own: Vec<String> = fields.keys().cloned().collect();
                    for (field, value) in inherited {
                        if !own.iter().any(|own| replaces(own, field, value)) {
                            fields.insert(field.clone(), value.clone());
                        }
                    }
                }
                _ => {}
            }
        }
    }

    /// Deserialises the remaining fields.
    pub fn read<T: DeserializeOwned>(&self) -> Result<T, Mistake> {
        read(&self.tree).map_err(|error| {
            let line = self.line(&error.path);
            match reworded(&error, None, &self.tree) {
                ScenarioError::WrongField { field, problem, .. } if field.is_empty() => {
                    Problem::Fields(problem).at(line)
                }
                ScenarioError::WrongField { field, problem, .. } => {
                    Problem::Field { field, problem }.at(line)
                }
                ScenarioError::UnknownName { unknown, .. } => Problem::Unknown(unknown).at(line),
                other => Problem::Fields(other.to_string()).at(line),
            }
        })
    }

    /// Returns the line number of the value at `path`, or of its nearest ancestor if the value is missing.
    pub fn line(&self, path: &[Step]) -> usize {
        let known = |path: &[Step]| self.lines.iter().find(|(known, _)| known == path).map(|(_, line)| *line);
        (1..=path.len()).rev().find_map(|length| known(&path[..length])).unwrap_or(self.first_line)
    }

    /// Returns the line number of a top-level field.
    pub fn line_of(&self, name: &str) -> usize {
        self.line(&[Step::Field(name.to_string())])
    }
}

/// Returns whether a lesson figure's scenario override replaces one inherited from another figure. It does if
/// it sets the same field or an enclosing field. It also does if it indexes a list that the inherited
/// override emptied, since it must then mean the original list.
fn replaces(own: &str, inherited: &str, value: &Value) -> bool {
    let is_within =
        |inner: &str, outer: &str| inner.strip_prefix(outer).is_some_and(|rest| rest.starts_with(['.', '[']));
    own == inherited
        || is_within(inherited, own)
        || (is_within(own, inherited) && value.as_array().is_some_and(Vec::is_empty))
}

/// Returns whether `path` is a direct child of a `changes` table.
fn is_change(path: &[Step]) -> bool {
    path.len() > 1 && matches!(&path[path.len() - 2], Step::Field(around) if around == "changes")
}

/// Converts a byte offset in `text` to a line number of the lesson.
fn line_at(text: &str, at: usize, first_line: usize) -> usize {
    first_line + text.as_bytes()[..at.min(text.len())].iter().filter(|byte| **byte == b'\n').count()
}
