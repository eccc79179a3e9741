//! The advice as data. `faultline shard --json` prints it, so its fields are a public interface.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The length to which the text of an unused statement is cut, in characters.
const EXCERPT_CHARS: usize = 120;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Advice {
    pub shards: u32,
    /// `mysql` or `postgresql`.
    pub engine: String,
    pub format: Format,
    /// The best first.
    pub candidates: Vec<Candidate>,
    /// The changes that would let more tables be stored together than in the best model by plan.
    pub tenant: Option<Tenant>,
    pub ring: Ring,
    /// The most frequent first.
    pub queries: Vec<Query>,
    pub unused: Vec<Unused>,
    /// The local indexes that the queries lack. Every candidate has them.
    pub indexes: Vec<String>,
    /// The references without a foreign key that generated rows follow.
    pub references: Vec<Reference>,
    /// The tables that queries use, and whose size the schema does not give.
    pub unsized_tables: Vec<String>,
    /// What the text of the tables has that has no effect.
    pub skipped: Vec<String>,
    /// The requests per second of the runs, and their length.
    pub rate_per_s: f64,
    pub duration_ms: f64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Format {
    Sql,
    /// `pg_stat_statements`, or any other table of statements and calls.
    Statistics,
    MysqlDigests,
    MysqlSlowLog,
    PostgresqlLog,
}

/// A statement, or a transaction.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Query {
    pub name: String,
    pub line: usize,
    pub calls: f64,
    pub text: String,
    /// Why the runs leave it out. It is planned all the same.
    pub not_run: Option<String>,
}

/// A column that refers to another by its name or by a join, with the number of values that it gets from there.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Reference {
    pub table: String,
    pub column: String,
    pub values: u64,
    pub is_skewed: bool,
}

/// A part of the log that is neither planned nor run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Unused {
    pub line: usize,
    pub calls: f64,
    pub text: String,
    pub reason: String,
}

/// A model for sharded SQL. Its shares are of all calls, by plan.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Candidate {
    pub title: String,
    /// The shard key of each table. It is empty for a reference table.
    pub keys: BTreeMap<String, Vec<String>>,
    /// The sharded tables, by the key under which they are stored together.
    pub groups: Vec<Group>,
    pub global_indexes: Vec<GlobalIndex>,
    /// The load on the busiest shard with the prices of the model, as a multiple of the least possible load.
    pub score: f64,
    /// Whether every shard key has at least as many values as there are shards.
    pub fills_shards: bool,
    pub single_shard_share: f64,
    /// The share of all calls that write to several shards.
    pub cross_shard_write_share: f64,
    /// The expected number of shards that each query asks, in the order of the queries.
    pub shards_asked: Vec<f64>,
    /// What the query does that adds most load. `None` if every query asks one shard.
    pub worst_query: Option<String>,
    pub warnings: Vec<String>,
    /// The changes to tables and queries that would keep more queries on one shard.
    pub changes: Vec<Change>,
    /// The statements that turn the schema into this model.
    pub statements: Vec<String>,
    pub run: Option<Run>,
    /// Why it could not be run.
    pub run_error: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Group {
    pub key: String,
    pub tables: Vec<String>,
}

/// The key that most tables have, with those tables, and all changes that their queries need to name it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Tenant {
    pub key: String,
    pub tables: Vec<String>,
    pub changes: Vec<Change>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct GlobalIndex {
    pub table: String,
    pub column: String,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Change {
    pub kind: ChangeKind,
    pub table: String,
    pub column: String,
    /// The names of the queries that need it.
    pub queries: Vec<String>,
    pub sentence: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ChangeKind {
    /// The table lacks the shard key of the tables that it belongs to.
    AddColumn,
    /// A join does not compare the shard keys of its tables.
    AddToJoin,
    /// A statement finds rows by their id or by their parent's, without the shard key.
    AddCondition,
}

/// Query-first tables for a ring.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Ring {
    /// Their `CREATE TABLE` statements, and their number.
    pub tables: String,
    pub table_count: usize,
    pub queries: Vec<RingQuery>,
    pub unanswerable: Vec<Unanswerable>,
    /// The shares of all calls that use one partition, and that write several.
    pub single_partition_share: f64,
    pub cross_partition_write_share: f64,
    pub run: Option<Run>,
    pub run_error: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RingQuery {
    pub name: String,
    pub statements: Vec<String>,
    /// The further writes that keep the copies up to date.
    pub upkeep: Vec<String>,
    /// All that the application sends, in order: the statements, the reads of old values, and the upkeep.
    pub steps: Vec<Step>,
    /// What the application has to do that a SQL database would do for it.
    pub notes: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Step {
    pub kind: StepKind,
    pub text: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum StepKind {
    /// A read of the values that the next write removes, and that its upkeep needs.
    OldValues,
    Statement,
    Upkeep,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Unanswerable {
    pub name: String,
    pub line: usize,
    pub text: String,
    pub reason: String,
}

/// The figures of a simulated run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Run {
    /// The utilisation of the cores of each shard's primary, or of each node of a ring, from 0 to 1.
    pub shard_load: Vec<f64>,
    pub is_overloaded: bool,
    pub answered_share: Option<f64>,
    pub read_p99_ms: Option<f64>,
    pub write_p99_ms: Option<f64>,
    pub usd_per_month: f64,
}

/// One of the proposed designs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Choice {
    Candidate(usize),
    Ring,
}

impl Run {
    /// Returns whether it was overloaded, or has failed more than one request in a hundred.
    pub fn is_failing(&self) -> bool {
        self.is_overloaded || self.answered_share.is_some_and(|share| share < 0.99)
    }
}

impl Unused {
    pub(crate) fn new(line: usize, text: &str, calls: f64, reason: String) -> Unused {
        Unused { line, calls, text: excerpt(text), reason }
    }
}

/// Returns the start of a text, on one line.
pub(crate) fn excerpt(text: &str) -> String {
    let start = &text[..text.floor_char_boundary(8 * EXCERPT_CHARS)];
    let words = start
        .split(|letter: char| letter.is_whitespace() || letter.is_control())
        .filter(|word| !word.is_empty());
    let line = Vec::from_iter(words).join(" ");
    line.char_indices()
        .nth(EXCERPT_CHARS)
        .map_or_else(|| line.clone(), |(end, _)| format!("{}…", &line[..end]))
}

impl Advice {
    /// Returns all designs: the candidates, and the ring if it can answer anything.
    pub fn choices(&self) -> Vec<Choice> {
        let ring = (!self.ring.queries.is_empty()).then_some(Choice::Ring);
        (0..self.candidates.len()).map(Choice::Candidate).chain(ring).collect()
    }

    /// Stores the result of a run. After the last one, the candidates whose runs failed move behind the others.
    pub fn set_run(&mut self, choice: Choice, result: Result<Run, String>) {
        let (run, error) = match choice {
            Choice::Candidate(place) => {
                let Candidate { run, run_error, .. } = &mut self.candidates[place];
                (run, run_error)
            }
            Choice::Ring => (&mut self.ring.run, &mut self.ring.run_error),
        };
        (*run, *error) = (result.clone().ok(), result.err());
        if self.next_run().is_none() {
            self.candidates
                .sort_by_key(|own| (!own.fills_shards, own.run.as_ref().is_some_and(Run::is_failing)));
        }
    }

    /// Returns a design's run, or why it has none. Both are `None` until it has been tried.
    pub(crate) fn run_of(&self, choice: Choice) -> (Option<&Run>, Option<&String>) {
        match choice {
            Choice::Candidate(place) => {
                (self.candidates[place].run.as_ref(), self.candidates[place].run_error.as_ref())
            }
            Choice::Ring => (self.ring.run.as_ref(), self.ring.run_error.as_ref()),
        }
    }

    /// Returns the first design that is still to be run.
    pub fn next_run(&self) -> Option<Choice> {
        self.choices().into_iter().find(|choice| self.run_of(*choice) == (None, None))
    }
}
