//! Judges a candidate's tables and statements.
//!
//! A question lists its *facts*: normalised tables with their sizes, in which a column's name means the same
//! everywhere. The candidate arranges these columns in tables of their own, and gives a statement for each request.
//!
//! 1. `facts` recognises what each of their tables holds, and gives it the question's sizes.
//! 2. `matching` checks that each statement has the `meaning` of its request, and that every copy is written.
//!    `races` runs it beside another caller.
//! 3. `costs` finds the requests that get slower as data or shards are added.
//! 4. [`ModelReview`] runs the requests on the store that the candidate has drawn, behind a service. Caches and queues
//!    are left out, so that they cannot hide a slow query.
//!
//! No model is compared with the model answer. Any that meets the stated requirements is right.

mod costs;
mod facts;
mod matching;
mod meaning;
mod races;
mod review;

pub use review::{ModelReview, PlannedRequest, stores_in};

use facts::Facts;
use faultline_quantity::Unit;
use faultline_texts::text;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;

/// Maximum lengths of a candidate's tables, and of the statements of one request.
pub const TABLES_CHARS_MAX: usize = 8_000;
pub const STATEMENTS_CHARS_MAX: usize = 1_500;

/// The most rows that a frequent request may examine. A rare one may examine a hundred times as many.
const ROWS_EXAMINED_MAX: f64 = 1_000.0;
/// The most rows of one partition on a ring.
const PARTITION_ROWS_MAX: f64 = 1e6;
/// The largest share of a frequent request that may go to one value of a shard key.
const KEY_SHARE_MAX: f64 = 0.2;

/// The field `data_model` of a question.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ModelTask {
    /// `CREATE TABLE` statements with primary keys, references and sizes, one line to an entry.
    pub facts: Vec<String>,
    /// The columns in which all new rows have the same value, such as a day.
    #[serde(default)]
    pub current: Vec<String>,
    /// The columns in which a new row has the highest value, such as a timestamp.
    #[serde(default)]
    pub rising: Vec<String>,
    pub requests: Vec<ModelRequest>,
    /// The load of the run: the requests that reach the store.
    pub rate_per_s: f64,
    /// The limit on the p99 latency of a frequent request.
    pub p99_ms: f64,
    /// The ID of the walkthrough step that shows the tables.
    #[serde(default)]
    pub step: Option<String>,
    /// Sound models, beginning with the model answer, and mistakes. `interview check` judges them.
    pub samples: Vec<Sample>,
}

#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ModelRequest {
    pub name: String,
    /// What the request needs, in one sentence.
    pub ask: String,
    pub share: f64,
    /// Whether it is on the hot path.
    #[serde(default)]
    pub frequent: bool,
    /// The request on the facts. It defines what a candidate's statements have to do, and is not shown.
    pub statement: String,
    /// Further columns whose values the caller knows, such as the current day.
    #[serde(default)]
    pub knows: Vec<String>,
    /// Whether only one of two concurrent requests for a row may succeed, as in a booking.
    #[serde(default)]
    pub exclusive: bool,
    /// Whether its writes need a transaction, and must not overwrite those of a concurrent request.
    #[serde(default)]
    pub atomic: bool,
    /// Whether a unique key has to refuse a repeated request.
    #[serde(default)]
    pub idempotent: bool,
}

#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Sample {
    /// The store, as a part of a design. Defaults to that of the strong candidate.
    #[serde(default)]
    pub store: Option<Value>,
    pub tables: Vec<String>,
    /// The statements that differ from those on the facts.
    #[serde(default)]
    pub statements: BTreeMap<String, String>,
    /// The mistake that the verdict has to name. `None` for a sound model.
    #[serde(default)]
    pub mistake: Option<Mistake>,
}

/// A candidate's tables and statements.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ModelAnswer {
    /// The key of the store that has the tables. Defaults to the drawing's first.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub store: Option<String>,
    pub tables: String,
    pub statements: BTreeMap<String, String>,
}

/// The kinds of mistake in a data model, the gravest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mistake {
    /// A table or a statement is missing or invalid, or does something else than the request asks.
    Incomplete,
    KeyNotUnique,
    /// Two concurrent requests for one row can both succeed, or one overwrites the other.
    Race,
    /// A crash can separate the writes of one request.
    NotAtomic,
    CopyNotUpdated,
    TableScan,
    Scatter,
    HotPartition,
    UnboundedPartition,
    /// The run misses a limit.
    TooSlow,
}

impl Mistake {
    fn title(self) -> &'static str {
        match self {
            Mistake::Incomplete => text!("model.incomplete"),
            Mistake::KeyNotUnique => text!("model.key-not-unique"),
            Mistake::Race => text!("model.race"),
            Mistake::NotAtomic => text!("model.not-atomic"),
            Mistake::CopyNotUpdated => text!("model.copy-not-updated"),
            Mistake::TableScan => text!("model.table-scan"),
            Mistake::Scatter => text!("model.scatter"),
            Mistake::HotPartition => text!("model.hot-partition"),
            Mistake::UnboundedPartition => text!("model.unbounded-partition"),
            Mistake::TooSlow => text!("model.too-slow"),
        }
    }
}

/// A mistake, with the sentences that say where it is.
type Finding = (Mistake, String);

fn count(number: f64) -> String {
    Unit::Count.written(number.round())
}

impl ModelTask {
    /// Returns why the facts or the statements on them cannot be used, with the field at fault.
    pub(crate) fn problem(&self) -> Option<(String, String)> {
        Facts::of(self).err()
    }

    /// Returns the facts' tables without keys, for the candidate to begin with.
    pub fn starter(&self) -> String {
        Facts::of(self).map(|facts| facts.starter()).unwrap_or_default()
    }

    /// Returns a sentence on each table of the facts.
    pub fn described_facts(&self) -> Vec<String> {
        Facts::of(self).map(|facts| facts.described()).unwrap_or_default()
    }

    /// Returns each request with a sentence on the columns that it knows, returns or writes.
    pub fn described_requests(&self) -> Vec<(&ModelRequest, String)> {
        let meanings = Facts::of(self).map(|facts| facts.meanings).unwrap_or_default();
        self.requests
            .iter()
            .zip(meanings)
            .map(|(request, meaning)| (request, meaning.describe(request)))
            .collect()
    }

    /// Returns what a model has to meet.
    pub fn requirements(&self) -> [String; 3] {
        let (rate, p99) = (count(self.rate_per_s), Unit::Ms.written(self.p99_ms));
        [
            text!(
                "model.must.frequent",
                rows = count(ROWS_EXAMINED_MAX),
                share = Unit::Share.written(KEY_SHARE_MAX)
            ),
            text!(
                "model.must.all",
                rows = count(100.0 * ROWS_EXAMINED_MAX),
                partition = count(PARTITION_ROWS_MAX)
            ),
            text!("model.must.run", rate, p99),
        ]
    }
}

impl ModelAnswer {
    /// Returns the tables, and each request's statements under a comment with its name.
    pub fn as_sql(&self) -> String {
        let requests =
            self.statements.iter().map(|(name, text)| format!("-- request: {name}\n{}", text.trim()));
        Vec::from_iter([self.tables.trim().to_string()].into_iter().chain(requests)).join("\n\n")
    }

    /// Reads what [`ModelAnswer::as_sql`] writes.
    pub fn from_sql(text: &str) -> ModelAnswer {
        let (mut answer, mut request) = (ModelAnswer::default(), None);
        for line in text.lines() {
            let comment = line.trim().strip_prefix("--").map(str::trim);
            if let Some(name) = comment.and_then(|comment| comment.strip_prefix("request:")) {
                request = Some(name.trim().to_string());
                continue;
            }
            let text = match &request {
                Some(name) => answer.statements.entry(name.clone()).or_default(),
                None => &mut answer.tables,
            };
            text.extend([line, "\n"]);
        }
        answer
    }
}

impl Sample {
    pub fn answer(&self, task: &ModelTask) -> ModelAnswer {
        let statement = |request: &ModelRequest| {
            (request.name.clone(), self.statements.get(&request.name).unwrap_or(&request.statement).clone())
        };
        ModelAnswer {
            store: None,
            tables: self.tables.join("\n"),
            statements: task.requests.iter().map(statement).collect(),
        }
    }

    /// Returns the drawing on which the sample is judged.
    pub fn drawing(&self, strong: &Value) -> Value {
        self.store
            .as_ref()
            .map_or_else(|| strong.clone(), |store| serde_json::json!({"parts": {"store": store}}))
    }
}
