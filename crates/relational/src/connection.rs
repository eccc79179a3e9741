//! The client's side of a connection: its transaction, its savepoints and its settings.
//!
//! ```text
//! start(text) ─► Send(step) ─► the store ─► on_reply(reply) ─► Send(step) … ─► Done(result)
//! ```
//!
//! Real servers keep this state in their sessions. Here it travels with each statement, so that a server keeps only
//! what belongs to an open transaction.

use crate::error::{Code, Result, fail, refuse, unsupported};
use crate::program::Statement;
use crate::{Dialect, ddl, describe};
use faultline_rows::answer::{Changed, Output, Refusal, Reply, SqlError};
use faultline_rows::program::{Call, Isolation, Program, RollBackTo, Session};
use sqlparser::ast::{self, TransactionIsolationLevel as Level};
use std::collections::VecDeque;
use std::rc::Rc;

/// What a connection asks of its store.
#[derive(Clone, Debug)]
pub enum Step {
    /// Opens a transaction, to which the following steps belong.
    Begin,
    Run(Call),
    /// Commits the transaction, whose statements have changed these cached or copied rows.
    Commit(Vec<Changed>),
    Abort,
}

pub enum Next {
    Send(Step),
    Done(std::result::Result<Output, SqlError>),
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Modes {
    pub isolation: Option<Isolation>,
    pub is_read_only: Option<bool>,
}

impl Modes {
    pub fn of(modes: &[ast::TransactionMode]) -> Result<Modes> {
        let mut own = Modes::default();
        for mode in modes {
            match mode {
                ast::TransactionMode::AccessMode(access) => {
                    own.is_read_only = Some(*access == ast::TransactionAccessMode::ReadOnly)
                }
                ast::TransactionMode::IsolationLevel(level) => {
                    own.isolation = Some(match level {
                        Level::ReadUncommitted => Isolation::ReadUncommitted,
                        Level::ReadCommitted => Isolation::ReadCommitted,
                        Level::RepeatableRead => Isolation::RepeatableRead,
                        Level::Serializable => Isolation::Serializable,
                        Level::Snapshot => return unsupported("the isolation level SNAPSHOT"),
                    });
                }
            }
        }
        Ok(own)
    }

    fn or(self, other: Modes) -> Modes {
        Modes {
            isolation: self.isolation.or(other.isolation),
            is_read_only: self.is_read_only.or(other.is_read_only),
        }
    }
}

#[derive(Clone, Debug)]
struct Transaction {
    modes: Modes,
    began_us: i64,
    /// Each savepoint, with the first step after it.
    savepoints: Vec<(String, u32)>,
    /// The changed rows that statements have returned, each with its step.
    changes: Vec<(u32, Changed)>,
    has_run: bool,
    /// Whether an error has left it unusable until a rollback.
    has_failed: bool,
    /// Whether the store still has it.
    is_open: bool,
}

#[derive(Clone, Debug)]
pub struct Connection {
    dialect: Dialect,
    modes: Modes,
    /// MySQL's `SET TRANSACTION`, which is for the next transaction only.
    next_modes: Modes,
    is_autocommit: bool,
    transaction: Option<Transaction>,
    session: Session,
    /// The steps that the current statement has yet to send, and its result so far.
    steps: VecDeque<Step>,
    result: std::result::Result<Output, SqlError>,
}

impl Connection {
    pub fn new(dialect: Dialect) -> Connection {
        Connection {
            dialect,
            modes: Modes::default(),
            next_modes: Modes::default(),
            is_autocommit: true,
            transaction: None,
            session: Session::default(),
            steps: VecDeque::new(),
            result: Ok(Output::default()),
        }
    }

    pub fn is_in_transaction(&self) -> bool {
        self.transaction.is_some()
    }

    pub(crate) fn has_failed(&self) -> bool {
        self.transaction.as_ref().is_some_and(|own| own.has_failed)
    }

    /// Continues with another server, which can speak another dialect.
    pub(crate) fn switch_to(&mut self, dialect: Dialect) {
        self.dialect = dialect;
    }

    /// Leaves some steps out, so that the caller can give them to statements of its own.
    pub(crate) fn skip_steps(&mut self, count: u32) {
        self.session.step =
            if self.is_in_transaction() { self.session.step.saturating_add(count) } else { 0 };
    }

    /// Begins a statement. `now_us` is the time since 1970, and `seed` decides its random values.
    pub fn start(&mut self, text: &str, now_us: i64, seed: u64) -> Next {
        self.session = Session { step: self.session.step.saturating_add(1), now_us, seed, ..self.session };
        self.result = Ok(Output::default());
        if let Err(error) = Statement::parse(text, self.dialect).and_then(|statement| self.prepare(statement))
        {
            self.fail(error.in_dialect(self.dialect));
        }
        self.next()
    }

    /// Takes the reply to the last step.
    pub fn on_reply(&mut self, reply: Reply) -> Next {
        match reply {
            _ if self.result.is_err() => {}
            Ok(Ok(output)) => {
                self.session.last_insert_id = output.generated_id.unwrap_or(self.session.last_insert_id);
                if let Some(transaction) = &mut self.transaction {
                    transaction
                        .changes
                        .extend(output.changed.iter().map(|own| (self.session.step, own.clone())));
                }
                self.result = Ok(output);
            }
            Ok(Err(error)) => self.fail(error),
            Err(refusal) => {
                // After a deadlock, MySQL goes on without a transaction. In all other cases, further statements must
                // not commit as if they were part of it.
                let is_forgotten = self.dialect.is_mysql() && matches!(refusal, Refusal::Deadlock)
                    || self.steps.iter().any(|step| matches!(step, Step::Begin));
                self.transaction.take_if(|_| is_forgotten);
                if let Some(transaction) = &mut self.transaction {
                    (transaction.has_failed, transaction.is_open) = (true, false);
                    transaction.savepoints.clear();
                }
                self.fail(self.error_of(refusal));
            }
        }
        self.next()
    }

    fn next(&mut self) -> Next {
        match self.steps.pop_front() {
            Some(step) => Next::Send(step),
            None => Next::Done(std::mem::replace(&mut self.result, Ok(Output::default()))),
        }
    }

    fn error_of(&self, refusal: Refusal) -> SqlError {
        let (code, message) = match refusal {
            Refusal::Deadlock => (Code::DEADLOCK, "deadlock: the transaction has been rolled back; run it again".to_string()),
            Refusal::SerializationFailure => {
                (Code::SERIALIZATION, "could not serialize access: a concurrent transaction is in conflict with this one; run it again".to_string())
            }
            Refusal::LockTimeOut => (Code::LOCKED, "lock wait timeout: another transaction has held a lock for too long".to_string()),
            Refusal::StatementTimeOut => {
                (Code::CANCELLED, "statement timeout: the server has cancelled it, because it examines too many rows; EXPLAIN shows its plan".to_string())
            }
            Refusal::Failed(reason) => (Code::CONNECTION, reason),
            Refusal::Unknown(reason) => (Code::UNKNOWN_OUTCOME, reason),
        };
        code.in_dialect(self.dialect, message)
    }

    /// MySQL undoes only the failed statement. PostgreSQL fails the transaction, and frees its locks at once unless a
    /// savepoint can save it.
    fn fail(&mut self, error: SqlError) {
        self.steps.clear();
        self.result = Err(error);
        if let Some(transaction) = self.transaction.as_mut().filter(|_| !self.dialect.is_mysql()) {
            transaction.has_failed = true;
            if transaction.savepoints.is_empty() && std::mem::take(&mut transaction.is_open) {
                self.steps.push_back(Step::Abort);
            }
        }
    }

    fn begin(&mut self, modes: Modes) {
        let modes = modes.or(std::mem::take(&mut self.next_modes)).or(self.modes);
        self.transaction = Some(Transaction {
            modes,
            began_us: self.session.now_us,
            savepoints: Vec::new(),
            changes: Vec::new(),
            has_run: false,
            has_failed: false,
            is_open: true,
        });
        self.steps.push_back(Step::Begin);
    }

    /// Ends the transaction, if there is one. A failed one is rolled back in any case.
    fn end(&mut self, commits: bool) -> Result<()> {
        match self.transaction.take() {
            Some(Transaction { is_open: true, has_failed: false, changes, .. }) if commits => {
                self.steps.push_back(Step::Commit(changes.into_iter().map(|(_, own)| own).collect()))
            }
            Some(Transaction { is_open: true, .. }) => self.steps.push_back(Step::Abort),
            Some(_) if commits && self.dialect.is_mysql() => {
                fail!(FAILED_TRANSACTION, "the transaction has been rolled back, so nothing is committed")
            }
            _ => {}
        }
        Ok(())
    }

    fn run(&mut self, program: Rc<dyn Program>) {
        let (modes, began_us) = match &mut self.transaction {
            Some(transaction) => {
                transaction.has_run = true;
                (transaction.modes, Some(transaction.began_us))
            }
            None => (std::mem::take(&mut self.next_modes).or(self.modes), None),
        };
        let now_us = began_us.filter(|_| !self.dialect.is_mysql()).unwrap_or(self.session.now_us);
        let session = Session {
            isolation: modes.isolation,
            is_read_only: modes.is_read_only == Some(true),
            now_us,
            ..self.session
        };
        self.steps.push_back(Step::Run(Call { program, session, assumes: None }));
    }

    /// Returns the transaction and the place of one of its savepoints.
    fn savepoint(&mut self, name: &ast::Ident) -> Result<(&mut Transaction, usize)> {
        let (dialect, name) = (self.dialect, self.dialect.name(name));
        let Some(transaction) = &mut self.transaction else {
            fail!(NO_TRANSACTION, "savepoint {name} does not exist outside a transaction")
        };
        match transaction.savepoints.iter().rposition(|(own, _)| dialect.is_same_name(own, &name)) {
            Some(place) => Ok((transaction, place)),
            None => fail!(NO_SAVEPOINT, "savepoint {name} does not exist"),
        }
    }

    fn prepare(&mut self, statement: Statement) -> Result<()> {
        use ast::Statement as Ast;
        let (parsed, is_mysql) = (Rc::clone(&statement.parsed), self.dialect.is_mysql());
        match &parsed.statement {
            Ast::Commit { chain: true, .. } | Ast::Rollback { chain: true, .. } => {
                return unsupported("AND CHAIN");
            }
            Ast::Commit { .. } => self.end(true)?,
            Ast::Rollback { savepoint: None, .. } => self.end(false)?,
            Ast::Rollback { savepoint: Some(name), .. } => {
                let (transaction, place) = self.savepoint(name)?;
                transaction.savepoints.truncate(place + 1);
                transaction.has_failed = false;
                let step = transaction.savepoints[place].1;
                transaction.changes.retain(|(own, _)| *own < step);
                self.run(Rc::new(RollBackTo(step)));
            }
            _ if self.transaction.as_ref().is_some_and(|own| own.has_failed) => {
                fail!(
                    FAILED_TRANSACTION,
                    "the transaction has failed, so statements are ignored until ROLLBACK"
                )
            }
            Ast::StartTransaction { .. } if !is_mysql && self.is_in_transaction() => {}
            Ast::StartTransaction { modes, statements, .. } => {
                refuse(&[(!statements.is_empty(), "a block of statements")])?;
                let modes = Modes::of(modes)?;
                self.end(true)?;
                self.begin(modes);
            }
            Ast::Savepoint { name } => {
                if !self.is_autocommit && !self.is_in_transaction() {
                    self.begin(Modes::default());
                }
                match &mut self.transaction {
                    Some(transaction) => {
                        transaction.savepoints.push((self.dialect.name(name), self.session.step))
                    }
                    None if is_mysql => {}
                    None => fail!(NO_TRANSACTION, "SAVEPOINT needs a transaction; write BEGIN first"),
                }
            }
            Ast::ReleaseSavepoint { name } => {
                self.savepoint(name).map(|(transaction, place)| transaction.savepoints.truncate(place))?
            }
            Ast::Set(set) => self.set(set, parsed.extensions.is_for_session)?,
            // They change no answer: the planner has no statistics, and these extensions' functions are built in.
            Ast::Comment { .. } | Ast::Analyze(_) => {}
            Ast::CreateExtension(own)
                if ["pgcrypto", "uuid-ossp", "citext"].contains(&own.name.value.as_str()) => {}
            own if ddl::is_schema_change(own) && is_mysql => {
                // MySQL commits before a schema change, and cannot roll one back.
                self.end(true)?;
                self.run(Rc::new(statement));
            }
            own if ddl::is_schema_change(own)
                || describe::is_description(own)
                || matches!(own, Ast::Query(_) | Ast::Insert(_) | Ast::Update(_) | Ast::Delete(_)) =>
            {
                if !self.is_autocommit && !self.is_in_transaction() {
                    self.begin(Modes::default());
                }
                self.run(Rc::new(statement));
            }
            other => return unsupported(other),
        }
        Ok(())
    }

    fn set(&mut self, set: &ast::Set, is_for_session: bool) -> Result<()> {
        let is_mysql = self.dialect.is_mysql();
        match set {
            ast::Set::SetTransaction { modes, snapshot: None, session } => {
                match (Modes::of(modes)?, &mut self.transaction) {
                    (modes, _) if *session || is_for_session => self.modes = modes.or(self.modes),
                    (modes, None) if is_mysql => self.next_modes = modes.or(self.next_modes),
                    (_, None) => {}
                    (modes, Some(own)) if !is_mysql && (!own.has_run || modes.isolation.is_none()) => {
                        own.modes = modes.or(own.modes)
                    }
                    (_, Some(_)) => fail!(
                        IN_TRANSACTION,
                        "the isolation level cannot change once the transaction has begun"
                    ),
                }
            }
            ast::Set::SingleAssignment { variable, values, .. }
                if is_mysql
                    && variable.to_string().trim_start_matches('@').eq_ignore_ascii_case("autocommit") =>
            {
                let is_on = !values
                    .iter()
                    .any(|value| ["0", "off", "false"].contains(&value.to_string().to_lowercase().as_str()));
                if is_on && !self.is_autocommit {
                    self.end(true)?;
                }
                self.is_autocommit = is_on;
            }
            ast::Set::SetNames { charset_name, collation_name: None }
                if charset_name.value.starts_with("utf8") => {}
            _ => return unsupported(set),
        }
        Ok(())
    }
}
