//! The parts of SQL that a scenario's ring reads too, so that designs can share their tables and their requests.
//!
//! A type becomes CQL's nearest. A constraint has no effect on a ring, and is listed as skipped.

use super::Parser;
use crate::Result;
use crate::syntax::Name;
use crate::types::Type;
use sqlparser::tokenizer::Token;

const TYPES: [(&str, Type); 9] = [
    ("char character nvarchar tinytext mediumtext longtext json jsonb enum citext", Type::Text),
    ("integer mediumint serial", Type::Int),
    ("bigserial", Type::BigInt),
    ("numeric", Type::Decimal),
    ("real", Type::Float),
    ("bool", Type::Boolean),
    ("datetime timestamptz", Type::Timestamp),
    ("bytea binary varbinary mediumblob longblob", Type::Blob),
    ("year", Type::SmallInt),
];
const SKIPPED_STATEMENTS: [&str; 14] = [
    "CREATE KEYSPACE",
    "ALTER KEYSPACE",
    "DROP KEYSPACE",
    "USE",
    "CREATE MATERIALIZED VIEW",
    "CREATE FUNCTION",
    "CREATE OR REPLACE",
    "CREATE AGGREGATE",
    "CREATE TRIGGER",
    "CREATE ROLE",
    "CREATE USER",
    "GRANT",
    "REVOKE",
    "CREATE UNIQUE INDEX",
];
const CONSTRAINTS: [&str; 4] = ["CONSTRAINT", "FOREIGN KEY", "UNIQUE", "CHECK"];

fn is_word(token: &Token, wanted: &str) -> bool {
    matches!(token, Token::Word(word) if word.quote_style.is_none() && word.value.eq_ignore_ascii_case(wanted))
}

/// Removes a query's alias of its table, and the table or the alias before its columns.
pub(super) fn remove_alias(tokens: &mut Vec<Token>) {
    let Some(from) =
        tokens.iter().position(|own| is_word(own, "FROM")).filter(|_| is_word(&tokens[0], "SELECT"))
    else {
        return;
    };
    let is_clause = |token: &Token| {
        ["WHERE", "GROUP", "ORDER", "PER", "LIMIT", "ALLOW", "JOIN"].iter().any(|word| is_word(token, word))
    };
    let words =
        tokens[from + 1..].iter().take_while(|own| matches!(own, Token::Word(_)) && !is_clause(own)).count();
    let has_alias = words == 2 || words == 3 && is_word(&tokens[from + 2], "AS");
    let Some(name) = tokens.get(from + if has_alias { words } else { 1 }).cloned() else { return };
    if has_alias {
        tokens.drain(from + 2..=from + words);
    }
    while let Some(place) = tokens
        .windows(3)
        .position(|own| !is_word(&own[0], "FROM") && own[1] == name && own[2] == Token::Period)
    {
        tokens.drain(place + 1..place + 3);
    }
}

impl Parser<'_> {
    pub(super) fn skips_statement(&mut self) -> bool {
        let skipped = SKIPPED_STATEMENTS.iter().find(|words| self.sees(words));
        self.remarks.skipped.extend(skipped.map(ToString::to_string));
        skipped.is_some()
    }

    /// Skips one token, or one pair of parentheses with its content.
    fn skip_term(&mut self) {
        let mut depth = 0_usize;
        loop {
            match self.tokens.next_token().token {
                Token::LParen => depth += 1,
                Token::RParen => depth = depth.saturating_sub(1),
                Token::EOF => return,
                _ => {}
            }
            if depth == 0 {
                return;
            }
        }
    }

    fn is_at_end_of_item(&self) -> bool {
        matches!(self.peek(), Token::Comma | Token::RParen | Token::SemiColon | Token::EOF)
    }

    /// Returns the type of SQL that a name stands for, and skips its length.
    pub(super) fn sql_type(&mut self, name: &Name) -> Option<Type> {
        let is_own = self.catalog?.types.contains_key(name);
        let alike =
            TYPES.into_iter().find(|(names, _)| !is_own && names.split(' ').any(|own| own == name.name));
        let kind = Type::native(&name.name).or(alike.map(|(_, kind)| kind))?;
        while ["VARYING", "PRECISION", "UNSIGNED", "WITH TIME ZONE", "WITHOUT TIME ZONE"]
            .iter()
            .any(|words| self.eat(words))
            || *self.peek() == Token::LParen
        {
            if *self.peek() == Token::LParen {
                self.skip_term();
            }
        }
        Some(kind)
    }

    fn reference(&mut self, columns: &[String]) -> Result<()> {
        let table = self.name()?.name;
        let mut others =
            if *self.peek() == Token::LParen { self.parenthesized(Self::identifier)? } else { Vec::new() }
                .into_iter();
        self.remarks
            .references
            .extend(columns.iter().map(|column| (column.clone(), table.clone(), others.next())));
        Ok(())
    }

    /// Reads what SQL can have after a column's type, up to a `PRIMARY KEY`.
    pub(super) fn column_constraints(&mut self, column: &str) -> Result<()> {
        while self.catalog.is_some() && !self.sees("PRIMARY KEY") {
            if self.eat("REFERENCES") {
                self.reference(&[column.to_string()])?;
                continue;
            }
            let Some(words) = ["NOT NULL", "NULL", "UNIQUE", "AUTO_INCREMENT", "DEFAULT", "CHECK", "ON"]
                .into_iter()
                .find(|words| self.eat(words))
            else {
                break;
            };
            self.remarks.skipped.push(format!("{words} on a ring"));
            self.remarks.unique.extend((words == "UNIQUE").then(|| column.to_string()));
            while ["DEFAULT", "CHECK", "ON"].contains(&words)
                && !self.is_at_end_of_item()
                && !self.sees("PRIMARY KEY")
                && !self.sees("REFERENCES")
            {
                self.skip_term();
            }
        }
        Ok(())
    }

    /// Reads a constraint, an index or a shard key among a table's columns. Returns whether there is one.
    pub(super) fn table_constraint(
        &mut self,
        shard_key: &mut Vec<String>,
        indexed: &mut Vec<String>,
    ) -> Result<bool> {
        let has_columns = (1..=2).any(|ahead| {
            *self.peek_at(ahead) == Token::LParen && matches!(self.peek_at(ahead + 1), Token::Word(_))
        });
        if self.catalog.is_none() {
            return Ok(false);
        } else if self.eat("SHARD KEY") {
            *shard_key = self.parenthesized(Self::identifier)?;
        } else if has_columns && (self.eat("KEY") || self.eat("INDEX")) {
            if *self.peek() != Token::LParen {
                self.identifier()?;
            }
            match <[_; 1]>::try_from(self.parenthesized(Self::identifier)?) {
                Ok([column]) => indexed.push(column),
                Err(_) => self.remarks.skipped.push("an index of several columns on a ring".to_string()),
            }
        } else if let Some(words) = CONSTRAINTS.into_iter().find(|words| {
            self.sees(words) && (has_columns || *words == "CONSTRAINT" || *self.peek_at(3) == Token::LParen)
        }) {
            self.remarks.skipped.push(format!("{words} on a ring"));
            if self.eat("FOREIGN KEY") {
                let columns = self.parenthesized(Self::identifier)?;
                self.expect("REFERENCES")?;
                self.reference(&columns)?;
            }
            while !self.is_at_end_of_item() {
                self.skip_term();
            }
        } else {
            return Ok(false);
        }
        Ok(true)
    }

    /// Returns a table's columns in the order of their declaration, for an `INSERT` that lists none.
    pub(super) fn all_columns(&self, name: &Name) -> Result<Option<Vec<String>>> {
        let Some(catalog) = self.catalog.filter(|_| self.sees("VALUES")) else { return Ok(None) };
        let table = catalog.table(name)?;
        Ok(Some(
            table.declared_order().into_iter().map(|position| table.columns[position].name.clone()).collect(),
        ))
    }
}
