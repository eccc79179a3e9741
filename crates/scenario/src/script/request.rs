//! A request of a script: `["ada", "write", "price", 12]`.

use crate::error::{UnknownName, shortened};
use crate::limits::NAME_CHARS_MAX;
use faultline_workload::operation::Number;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::fmt;

/// The name of a client or key in a script: an integer or a string. `"7"` equals `7`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "Value", into = "Value")]
pub enum Label {
    Number(i64),
    Name(String),
}

impl Label {
    /// Parses a label from typed text. The canonical form of an integer becomes a number.
    pub fn of(text: &str) -> Label {
        let number = text.parse::<i64>().ok().filter(|number| number.to_string() == text);
        number.map_or_else(|| Label::Name(text.to_string()), Label::Number)
    }
}

impl fmt::Display for Label {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Label::Number(number) => number.fmt(out),
            Label::Name(name) => name.fmt(out),
        }
    }
}

impl TryFrom<Value> for Label {
    type Error = String;

    fn try_from(value: Value) -> Result<Label, String> {
        let is_name = |name: &&str| {
            (1..=NAME_CHARS_MAX).contains(&name.chars().count())
                && !name.contains(|sign: char| sign.is_control() || sign == '*')
        };
        let label =
            value.as_str().filter(is_name).map(Label::of).or_else(|| whole(&value).map(Label::Number));
        label.ok_or_else(|| {
            format!(
                "{} must be a whole number, or a name of 1 to {NAME_CHARS_MAX} characters without *",
                shown(&value)
            )
        })
    }
}

impl From<Label> for Value {
    fn from(label: Label) -> Value {
        match label {
            Label::Number(number) => number.into(),
            Label::Name(name) => name.into(),
        }
    }
}

/// The operation of a script's request.
#[derive(Clone, Debug, PartialEq, Eq, strum_macros::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum Verb {
    Read,
    /// Sets the row's value: `UPDATE … SET v = ?`.
    Write(Number),
    /// Adds to the row's value: `UPDATE … SET v = v + ?`.
    Add(Number),
    Insert(Number),
    Delete,
    /// Reads the rows from the request's key to this key, inclusive.
    Range(Label),
    /// Reads and locks the row: `SELECT … FOR UPDATE`.
    ReadForUpdate,
    Begin,
    Commit,
    Abort,
    /// Sends SQL, or the statements of the request with this name.
    Sql(String),
}

/// The name of each script verb, with placeholders for its arguments.
const VERBS: [(&str, &str); 11] = [
    ("read", "KEY"),
    ("write", "KEY, VALUE"),
    ("add", "KEY, AMOUNT"),
    ("insert", "KEY, VALUE"),
    ("delete", "KEY"),
    ("range", "FIRST KEY, LAST KEY"),
    ("read_for_update", "KEY"),
    ("begin", ""),
    ("commit", ""),
    ("abort", ""),
    ("sql", "STATEMENT"),
];

pub fn verb_names() -> Vec<String> {
    VERBS.map(|(verb, _)| verb.to_string()).to_vec()
}

impl Verb {
    pub fn name(&self) -> &'static str {
        self.into()
    }

    pub fn is_read(&self) -> bool {
        matches!(self, Verb::Read | Verb::ReadForUpdate | Verb::Range(_))
    }

    /// Returns whether the verb begins or ends a transaction.
    pub fn controls_transaction(&self) -> bool {
        matches!(self, Verb::Begin | Verb::Commit | Verb::Abort)
    }

    fn argument(&self) -> Option<Label> {
        match self {
            Verb::Write(number) | Verb::Add(number) | Verb::Insert(number) => {
                Some(Label::Number((*number).into()))
            }
            Verb::Range(last) => Some(last.clone()),
            _ => None,
        }
    }
}

/// A request that one client of a script sends.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "Vec<Value>", into = "Vec<Value>")]
pub struct Request {
    pub client: Label,
    pub verb: Verb,
    /// The request's key; `None` for `begin`, `commit`, `abort` and `sql`.
    pub key: Option<Label>,
}

impl Request {
    /// Creates a request. The key is dropped if the verb takes none.
    pub fn new(client: Label, verb: Verb, key: Label) -> Request {
        let has_key = !verb.controls_transaction() && !matches!(verb, Verb::Sql(_));
        Request { client, key: has_key.then_some(key), verb }
    }

    /// Creates a request that sends SQL, or the statements of a named request.
    pub fn of_statement(client: Label, text: &str) -> Request {
        Request { client, verb: Verb::Sql(text.to_string()), key: None }
    }

    /// Returns the text of a request that is a [statement](Self::of_statement).
    pub fn statement(&self) -> Option<&str> {
        if let Verb::Sql(text) = &self.verb { Some(text) } else { None }
    }

    pub fn keys(&self) -> impl Iterator<Item = &Label> {
        let last = if let Verb::Range(last) = &self.verb { Some(last) } else { None };
        self.key.iter().chain(last)
    }

    /// Describes the request without its client, such as `write price 12`.
    pub fn describe(&self) -> String {
        if let Some(text) = self.statement() {
            return Vec::from_iter(text.split_whitespace()).join(" ");
        }
        let arguments = self.key.iter().cloned().chain(self.verb.argument());
        arguments.fold(self.verb.name().replace('_', " "), |words, argument| format!("{words} {argument}"))
    }
}

impl TryFrom<Vec<Value>> for Request {
    type Error = String;

    fn try_from(list: Vec<Value>) -> Result<Request, String> {
        let [client, Value::String(name), arguments @ ..] = list.as_slice() else {
            return Err(
                "a request is a list of client, verb and arguments, such as [\"ada\", \"read\", \"price\"]"
                    .to_string(),
            );
        };
        let Some((_, form)) = VERBS.iter().find(|(verb, _)| verb == name) else {
            return Err(UnknownName::new("verb", name, verb_names()).to_string());
        };
        let label = |what: &str, value: &Value| {
            Label::try_from(value.clone()).map_err(|problem| format!("the {what} {problem}"))
        };
        let verb = match (name.as_str(), arguments) {
            ("sql", [Value::String(text)]) => {
                return Ok(Request::of_statement(label("client", client)?, text));
            }
            ("read", [_]) => Verb::Read,
            ("write", [_, value]) => Verb::Write(number(value)?),
            ("add", [_, amount]) => Verb::Add(number(amount)?),
            ("insert", [_, value]) => Verb::Insert(number(value)?),
            ("delete", [_]) => Verb::Delete,
            ("range", [_, last]) => Verb::Range(label("key", last)?),
            ("read_for_update", [_]) => Verb::ReadForUpdate,
            ("begin", []) => Verb::Begin,
            ("commit", []) => Verb::Commit,
            ("abort", []) => Verb::Abort,
            _ => return Err(format!("has {} entries; it must be {}", list.len(), written((name, form)))),
        };
        let key = arguments.first().map(|key| label("key", key)).transpose()?;
        Ok(Request { client: label("client", client)?, verb, key })
    }
}

/// Formats a verb's syntax for messages, such as `[CLIENT, "read", KEY]`.
fn written((verb, arguments): (&str, &str)) -> String {
    format!("[CLIENT, \"{verb}\"{}{arguments}]", if arguments.is_empty() { "" } else { ", " })
}

impl From<Request> for Vec<Value> {
    fn from(request: Request) -> Vec<Value> {
        if let Some(text) = request.statement() {
            return vec![request.client.clone().into(), "sql".into(), text.into()];
        }
        let Request { client, verb, key } = request;
        [client.into(), verb.name().into()]
            .into_iter()
            .chain(key.into_iter().chain(verb.argument()).map(Value::from))
            .collect()
    }
}

/// Reads an integer from JSON. `12.0` is accepted as 12, as everywhere in a scenario.
fn whole(value: &Value) -> Option<i64> {
    crate::document::read(value).ok()
}

fn number(value: &Value) -> Result<Number, String> {
    let number = whole(value).and_then(|number| number.try_into().ok());
    number.ok_or_else(|| {
        format!("the value {} must be a whole number from {} to {}", shown(value), Number::MIN, Number::MAX)
    })
}

fn shown(value: &Value) -> String {
    shortened(&value.to_string())
}

#[cfg(not(target_arch = "wasm32"))]
mod described {
    use super::{Label, Request, VERBS, written};
    use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
    use std::borrow::Cow;

    impl JsonSchema for Label {
        fn schema_name() -> Cow<'static, str> {
            "Label".into()
        }

        fn json_schema(_: &mut SchemaGenerator) -> Schema {
            json_schema!({"description": "A client or a key: a name or a whole number.", "type": ["string", "integer"]})
        }
    }

    impl JsonSchema for Request {
        fn schema_name() -> Cow<'static, str> {
            "ScriptRequest".into()
        }

        fn json_schema(generator: &mut SchemaGenerator) -> Schema {
            let forms = VERBS.map(written).join(", ");
            let label = generator.subschema_for::<Label>();
            json_schema!({
                "description": format!("One of {forms}."), "type": "array", "minItems": 2, "maxItems": 4,
                "prefixItems": [label, {"enum": VERBS.map(|(verb, _)| verb)}, label, label],
            })
        }
    }
}
