//! Scenario file sections for the transactions of a database.

use super::limits::*;
use faultline_setting::Settings;
use serde::{Deserialize, Serialize};

/// The database engine whose concurrency control is simulated. Replication and failover are MySQL's with both
/// engines.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum DatabaseEngine {
    /// Writers lock rows and the gaps between them, and always change the newest version (InnoDB).
    #[setting(choice = "MySQL")]
    Mysql,
    /// From repeatable read on, a transaction fails if another one has changed a row that it wants to change.
    #[setting(choice = "PostgreSQL")]
    Postgresql,
}

/// How much a transaction sees of others that run at the same time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum IsolationLevel {
    /// Repeatable read with MySQL, and read committed with PostgreSQL.
    #[setting(choice = "the engine's default")]
    Default,
    /// A read can see a write that is not committed. PostgreSQL treats this level as read committed.
    #[setting(choice = "read uncommitted")]
    ReadUncommitted,
    /// Each read sees what was committed when that read began.
    #[setting(choice = "read committed")]
    ReadCommitted,
    /// All reads of a transaction see the rows as they were at one moment (a snapshot).
    #[setting(choice = "repeatable read")]
    RepeatableRead,
    /// The result is as if the transactions had run one after the other; for that, some wait or fail.
    #[setting(choice = "serializable")]
    Serializable,
}

/// What a query proxy does with a transaction that needs several shards, as Vitess offers it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum AcrossShardsMode {
    /// The transaction fails when it needs a second shard.
    #[setting(choice = "are refused")]
    Refused,
    /// One shard after the other commits. A failure in between leaves only a part committed.
    #[setting(choice = "commit one shard after the other (best effort)")]
    BestEffort,
    /// All shards first promise to commit, and then all do it or none.
    #[setting(choice = "use two-phase commit")]
    TwoPhase,
    /// All shards prepare, and the query proxy logs the decision. While that proxy is down, prepared shards keep their locks.
    #[setting(choice = "use textbook two-phase commit (the proxy decides)")]
    TextbookTwoPhase,
}

/// What a read locks at PostgreSQL's serializable level.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum PredicateLocks {
    /// Reads go through the index, and lock its page and their rows. PostgreSQL does so until it has analysed a table.
    #[setting(choice = "rows and pages of the index")]
    Rows,
    /// A table of at most 452 rows is scanned and locked whole, so any two transactions conflict. PostgreSQL does so once it has analysed it.
    #[setting(choice = "a small table as a whole")]
    SmallTable,
}

/// Settings for transactions of several statements.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct TransactionsSection {
    /// A transaction can need rows of several shards; a query proxy then has to commit it on each of them.
    #[setting(default = AcrossShardsMode::BestEffort, label = "Transactions across shards")]
    pub across_shards: AcrossShardsMode,
    /// In two-phase commit, a prepared shard asks for the decision if none arrives in this time; the shard keeps its
    /// locks until it gets the decision.
    #[setting(default = 2_000.0, range = TIMEOUT_MS, label = "Ask for a decision after")]
    pub resolve_after_ms: f64,
    /// With PostgreSQL, a statement waits this long for a lock before it looks for a deadlock; MySQL looks at once.
    #[setting(default = 1_000.0, range = TIMEOUT_MS, label = "Look for a deadlock after", system("PostgreSQL 18", 1_000))]
    pub deadlock_timeout_ms: f64,
    /// At PostgreSQL's serializable level, a read takes a predicate lock on the data that it has read; wider locks make
    /// more transactions fail.
    #[setting(default = PredicateLocks::Rows, label = "Serializable reads lock")]
    pub predicate_locks: PredicateLocks,
    /// A transaction that sends nothing for this long is rolled back, which frees its locks.
    #[setting(default = 30_000.0, range = TIMEOUT_MS, label = "Idle transactions end after", system("Vitess 20", 30_000))]
    pub idle_timeout_ms: f64,
}
