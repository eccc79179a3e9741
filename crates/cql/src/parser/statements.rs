//! Parses queries, writes, batches and the commands of a connection.

use super::Parser;
use crate::syntax::{Action, Batch, BatchKind, Command, Condition, Select, Statement, Term, Using, Write};
use crate::{Result, refuse};
use faultline_cells::statement::Level;
use sqlparser::tokenizer::Token;
use std::rc::Rc;

/// The longest TTL: 20 years, as in Cassandra.
const TTL_S_MAX: i64 = 630_720_000;
const BATCH_WRITES_MAX: usize = 1_000;

const LEVELS: [(&str, Level); 9] = [
    ("ONE", Level::Count(1)),
    ("TWO", Level::Count(2)),
    ("THREE", Level::Count(3)),
    ("QUORUM", Level::Quorum),
    ("ALL", Level::All),
    ("LOCAL_ONE", Level::LocalOne),
    ("LOCAL_QUORUM", Level::LocalQuorum),
    ("EACH_QUORUM", Level::EachQuorum),
    ("SERIAL", Level::Serial),
];

impl Parser<'_> {
    pub(super) fn command(&mut self) -> Result<Command> {
        self.refuse_any("", &["GRANT", "REVOKE", "LIST", "DESCRIBE", "DESC", "COPY", "SERIAL CONSISTENCY"])?;
        if self.eat("CONSISTENCY") {
            self.refuse_any("The consistency level ", &["ANY", "LOCAL_SERIAL"])?;
            return match LEVELS.iter().find(|(name, _)| self.eat(name)) {
                Some((_, level)) => Ok(Command::Consistency(*level)),
                None => self.expected("a consistency level, such as ONE, QUORUM or ALL"),
            };
        }
        let statement = if self.eat("SELECT") {
            Statement::Select(Rc::new(self.select()?))
        } else if self.eat("USE") {
            Statement::Use(self.identifier()?)
        } else if self.eat("BEGIN") {
            Statement::Write(self.batch()?)
        } else if let Some(write) = self.write()? {
            Statement::Write(Batch { kind: BatchKind::Single, using: Using::default(), writes: vec![write] })
        } else {
            Statement::Define(Rc::new(self.definition()?))
        };
        Ok(Command::Statement(Box::new(statement)))
    }

    /// Returns whether a word that is not reserved modifies the `SELECT`, and is not a column.
    fn sees_modifier(&self, word: &str) -> bool {
        let is_column = self.sees(&format!("{word} FROM")) || self.sees(&format!("{word} AS"));
        self.sees(word) && !is_column && *self.peek_at(1) != Token::Comma
    }

    fn select(&mut self) -> Result<Select> {
        if self.sees_modifier("JSON") {
            refuse!("SELECT JSON is not supported");
        }
        let is_distinct = self.sees_modifier("DISTINCT") && self.eat("DISTINCT");
        let selector = |parser: &mut Self| {
            Ok((parser.term()?, parser.eat("AS").then(|| parser.identifier()).transpose()?))
        };
        let selectors = if self.eat_sign(&Token::Mul) { Vec::new() } else { self.list(selector)? };
        self.expect("FROM")?;
        let table = self.name()?;
        if self.sees("JOIN") || *self.peek() == Token::Comma {
            refuse!("Syntax error: CQL has no joins. Keep the data in one table for each query");
        }
        Ok(Select {
            table,
            is_distinct,
            selectors,
            relations: if self.eat("WHERE") { self.relations()? } else { Vec::new() },
            group_by: if self.eat("GROUP BY") { self.list(Self::identifier)? } else { Vec::new() },
            order_by: if self.eat("ORDER BY") { self.list(Self::ordering)? } else { Vec::new() },
            per_partition_limit: self.limit("PER PARTITION LIMIT")?,
            limit: self.limit("LIMIT")?,
            allows_filtering: self.eat("ALLOW FILTERING"),
        })
    }

    fn limit(&mut self, keywords: &str) -> Result<Option<usize>> {
        if !self.eat(keywords) {
            return Ok(None);
        }
        match i32::try_from(self.integer()?) {
            Ok(limit @ 1..) => Ok(Some(limit as usize)),
            _ => refuse!("{keywords} must be between 1 and {}", i32::MAX),
        }
    }

    fn batch(&mut self) -> Result<Batch> {
        let kinds = [("UNLOGGED", BatchKind::Unlogged), ("COUNTER", BatchKind::Counter)];
        let kind = kinds.iter().find(|(word, _)| self.eat(word)).map_or(BatchKind::Logged, |(_, kind)| *kind);
        self.expect("BATCH")?;
        let (using, mut writes) = (self.using()?, Vec::new());
        while !self.eat("APPLY BATCH") {
            let Some(write) = self.write()? else {
                return self.expected("INSERT, UPDATE, DELETE or APPLY BATCH");
            };
            writes.push(write);
            self.eat_sign(&Token::SemiColon);
        }
        if writes.len() > BATCH_WRITES_MAX {
            refuse!("A batch can have at most {BATCH_WRITES_MAX} statements");
        }
        Ok(Batch { kind, using, writes })
    }

    fn write(&mut self) -> Result<Option<Write>> {
        if self.eat("INSERT") {
            return self.insert().map(Some);
        }
        let (table, using, action);
        if self.eat("UPDATE") {
            (table, using) = (self.name()?, self.using()?);
            self.expect("SET")?;
            action = Action::Update(self.list(Self::assignment)?);
        } else if self.eat("DELETE") {
            action = Action::Delete(if self.sees("FROM") { Vec::new() } else { self.list(Self::operand)? });
            self.expect("FROM")?;
            (table, using) = (self.name()?, self.using()?);
            if using.ttl_s.is_some() {
                refuse!("A DELETE cannot have a TTL");
            }
        } else {
            return Ok(None);
        }
        self.expect("WHERE")?;
        let relations = self.relations()?;
        let condition = if self.eat("IF EXISTS") {
            Some(Condition::Exists)
        } else if self.eat("IF") {
            Some(Condition::Columns(self.relations()?))
        } else {
            None
        };
        Ok(Some(Write { table, action, using, relations, condition }))
    }

    fn insert(&mut self) -> Result<Write> {
        self.expect("INTO")?;
        let table = self.name()?;
        self.refuse_any("INSERT ", &["JSON"])?;
        let columns = self.all_columns(&table)?.map_or_else(|| self.parenthesized(Self::identifier), Ok)?;
        self.expect("VALUES")?;
        let values = self.parenthesized(Self::term)?;
        if columns.len() != values.len() {
            refuse!("The INSERT names {} columns, but has {} values", columns.len(), values.len());
        }
        let condition = self.eat("IF NOT EXISTS").then_some(Condition::NotExists);
        let action = Action::Insert(columns.into_iter().zip(values).collect());
        Ok(Write { table, action, using: self.using()?, relations: Vec::new(), condition })
    }

    fn assignment(&mut self) -> Result<(Term, Term)> {
        let target = self.operand()?;
        let operator =
            [(Token::Plus, '+'), (Token::Minus, '-')].into_iter().find(|(sign, _)| self.eat_sign(sign));
        self.expect_sign(&Token::Eq)?;
        let mut value = self.term()?;
        if let Some((_, operator)) = operator {
            value = Term::Arithmetic(Box::new(target.clone()), operator, Box::new(value));
        }
        Ok((target, value))
    }

    fn using(&mut self) -> Result<Using> {
        let mut using = Using::default();
        let mut has_more = self.eat("USING");
        while has_more {
            if self.eat("TTL") {
                using.ttl_s = Some(self.seconds("A TTL")?);
            } else if self.eat("TIMESTAMP") {
                using.timestamp = Some(self.integer()?);
            } else {
                return self.expected("TTL or TIMESTAMP");
            }
            has_more = self.eat("AND");
        }
        if using.timestamp == Some(i64::MIN) {
            refuse!("A timestamp must be greater than {}", i64::MIN);
        }
        Ok(using)
    }

    pub(super) fn seconds(&mut self, what: &str) -> Result<i64> {
        match self.integer()? {
            seconds @ 0..=TTL_S_MAX => Ok(seconds),
            _ => refuse!("{what} must be between 0 and {TTL_S_MAX} seconds"),
        }
    }
}
