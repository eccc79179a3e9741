//! Histories of transactions, as Elle checks them, in EDN or JSON.
//!
//! ```text
//! {:process 0, :type :ok, :f :txn, :value [[:append :x 2] [:r :x [1 2]]]}
//! {"process": 0, "type": "ok", "f": "txn", "value": [["w", "x", 2], ["r", "y", null]]}
//! ```
//!
//! A transaction is an invocation and its completion, or a completion alone. An invocation without a completion has
//! an unknown fate. Events of the nemesis are skipped.

use super::events::{EventType, KINDS};
use super::{CALLS_MAX, Format, ImportError, TEXT_BYTES_MAX, detect, edn, excerpt, json_events};
use crate::calls::Value;
use crate::dependencies::TransactionOutcome;
use clojure_reader::edn::Edn;
use std::collections::BTreeMap;

pub(super) const EVENT: &str = "{:process 0, :type :ok, :f :txn, :value [[:append :x 1] [:r :x [1]]]}";
/// Maximum number of consecutive EDN tags.
const TAGS_MAX: usize = 64;

/// The data type that an Elle workload's transactions operate on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Workload {
    /// Lists, which are appended to and read whole.
    ListAppend,
    /// Registers, which are overwritten.
    RwRegister,
}

impl Workload {
    /// Returns the workload's name on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Workload::ListAppend => "list-append",
            Workload::RwRegister => "rw-register",
        }
    }
}

/// One read, write or append within a transaction. A list read always has a [`Value::Many`], even if the list
/// was empty.
#[derive(Clone, Debug)]
pub struct MicroOperation {
    pub is_write: bool,
    pub key: Value,
    pub value: Value,
}

/// One transaction parsed from a history file.
#[derive(Clone, Debug)]
pub struct Recorded {
    /// The process that ran the transaction, or [`Value::Nil`] if the file names none.
    pub process: Value,
    pub fate: TransactionOutcome,
    pub operations: Vec<MicroOperation>,
    /// The sequence number of the transaction's invocation event, if it has one.
    pub invoked: Option<usize>,
    /// The sequence number of the transaction's last event.
    pub completed: usize,
    /// The line number of the transaction's last event.
    pub line: usize,
}

/// Reads the transactions of a file, in the order of their first events.
pub fn read(
    text: &str,
    format: Option<Format>,
    workload: Workload,
) -> Result<(Vec<Recorded>, Format), ImportError> {
    if text.len() > TEXT_BYTES_MAX {
        return Err(ImportError::TooLarge { bytes: text.len() });
    }
    let format = format.unwrap_or_else(|| detect(text));
    let mut pairing = Pairing { workload, transactions: Vec::new(), open: BTreeMap::new(), events: 0 };
    let no_event = |line, text: &str| {
        let found = format!("found {}", excerpt(text.lines().next().unwrap_or_default()));
        ImportError::unexpected(line, found, format!("an event such as {EVENT}"))
    };
    match format {
        Format::Jsonl => json_events::each_object(text, &mut |object, line| {
            if !object.is_object() {
                return Err(no_event(line, &object.to_string()));
            }
            if object.get("invoked_ns").is_some() {
                let expected = "Elle's events; the transactions of a run are checked by its promises `serializable` and `snapshot-isolation`";
                return Err(ImportError::unexpected(line, "this is a history of `faultline run`", expected));
            }
            pairing.take(FIELDS.map(|name| json_events::value(&object[name])), line)
        })?,
        Format::Edn => {
            check_tags(text)?;
            edn::each_form(text, &mut |form, line, text| {
                let form = if let Edn::Tagged(_, record) = form { record } else { form };
                let Edn::Map(fields) = form else { return Err(no_event(line, text)) };
                pairing
                    .take(FIELDS.map(|name| fields.get(&Edn::key(name)).map_or(Value::Nil, edn::value)), line)
            })?;
        }
        Format::JepsenLog => {
            let expected = "transactions as EDN or JSON, such as the test's history.edn";
            return Err(ImportError::unexpected(1, "this is taken for a log of Jepsen's", expected));
        }
    }
    if pairing.transactions.is_empty() {
        return Err(ImportError::NoTransaction);
    }
    Ok((pairing.transactions, format))
}

/// Rejects long chains of EDN tags, which nest without brackets.
fn check_tags(text: &str) -> Result<(), ImportError> {
    let (mut tags, mut line, mut is_text, mut bytes) = (0, 1, false, text.bytes());
    while let Some(byte) = bytes.next() {
        match byte {
            b'\\' => line += usize::from(bytes.next() == Some(b'\n')),
            b'\n' => line += 1,
            b'"' => is_text = !is_text,
            _ if is_text => {}
            b';' => line += usize::from(bytes.any(|byte| byte == b'\n')),
            b'#' => tags += 1,
            b'[' | b'(' | b'{' => tags = 0,
            _ => {}
        }
        // A tagged text, such as a UUID, ends a chain.
        if byte == b'"' {
            tags = 0;
        }
        if tags > TAGS_MAX {
            return Err(ImportError::unexpected(
                line,
                format!("found more than {TAGS_MAX} tags in a row"),
                "a value",
            ));
        }
    }
    Ok(())
}

const FIELDS: [&str; 4] = ["process", "type", "f", "value"];

/// Joins invocations with their completions.
struct Pairing {
    workload: Workload,
    transactions: Vec<Recorded>,
    /// For each process, the index of its in-flight transaction.
    open: BTreeMap<Value, usize>,
    events: usize,
}

impl Pairing {
    fn take(&mut self, [process, kind, function, value]: [Value; 4], line: usize) -> Result<(), ImportError> {
        self.events += 1;
        let is_numbered = matches!(process, Value::Number(_) | Value::Nil);
        if word(&process) == "nemesis" || !(is_numbered || matches!(word(&function), "txn" | "")) {
            return Ok(());
        }
        let Some(kind) = EventType::from_name(word(&kind)) else {
            return Err(ImportError::unexpected(line, format!("its type is {}", shown(&kind)), KINDS));
        };
        let operations = match &value {
            Value::Many(steps) => Some(
                steps.iter().map(|step| self.micro_operation(step, line)).collect::<Result<Vec<_>, _>>()?,
            ),
            Value::Nil if matches!(kind, EventType::Fail | EventType::Info) => None,
            _ => {
                let expected = format!("a transaction as in {EVENT}, or another --model");
                return Err(ImportError::unexpected(
                    line,
                    format!("its value is {}", shown(&value)),
                    expected,
                ));
            }
        };
        let outcome = match kind {
            EventType::Ok => TransactionOutcome::Committed,
            EventType::Fail => TransactionOutcome::Aborted,
            EventType::Invoke | EventType::Info => TransactionOutcome::Unknown,
        };
        if let Some(index) = self.open.remove(&process) {
            let begun = &mut self.transactions[index];
            if kind == EventType::Invoke {
                let expected = format!("how its transaction of line {} ended", begun.line);
                return Err(ImportError::unexpected(line, format!("process {process} asks again"), expected));
            }
            (begun.fate, begun.completed, begun.line) = (outcome, self.events, line);
            // A transaction that broke off may report fewer steps than it was asked for.
            if let Some(operations) =
                operations.filter(|all| kind == EventType::Ok || all.len() >= begun.operations.len())
            {
                begun.operations = operations;
            }
            return Ok(());
        }
        if self.transactions.len() == CALLS_MAX {
            return Err(ImportError::TooMany { line });
        }
        let invoked = (kind == EventType::Invoke).then_some(self.events);
        if invoked.is_some() {
            self.open.insert(process.clone(), self.transactions.len());
        }
        let operations = operations.unwrap_or_default();
        self.transactions.push(Recorded {
            process,
            fate: outcome,
            operations,
            invoked,
            completed: self.events,
            line,
        });
        Ok(())
    }

    fn micro_operation(&self, step: &Value, line: usize) -> Result<MicroOperation, ImportError> {
        let is_list = self.workload == Workload::ListAppend;
        let wrong = |expected| Err(ImportError::unexpected(line, format!("found {}", shown(step)), expected));
        let forms = if is_list {
            "[:append key element] or [:r key list]; registers need --model rw-register"
        } else {
            "[:w key value] or [:r key value]; lists need --model list-append"
        };
        let Value::Many(parts) = step else { return wrong(forms) };
        let [function, key, value] = &parts[..] else { return wrong(forms) };
        let (is_write, value) = match (word(function), is_list, value) {
            ("r" | "read", true, Value::Nil) => (false, Value::Many([].into())),
            ("r" | "read", true, Value::Many(_)) | ("r" | "read", false, _) => (false, value.clone()),
            ("w" | "write", false, Value::Nil) => {
                return wrong("a value other than nil, which is the initial state");
            }
            ("append", true, _) | ("w" | "write", false, _) => (true, value.clone()),
            _ => return wrong(forms),
        };
        Ok(MicroOperation { is_write, key: key.clone(), value })
    }
}

/// Returns a keyword or string without its leading colon, or an empty string for other values.
fn word(value: &Value) -> &str {
    match value {
        Value::Text(word) | Value::Word(word) => word.trim_start_matches(':'),
        _ => "",
    }
}

fn shown(value: &Value) -> String {
    excerpt(&value.to_string())
}
