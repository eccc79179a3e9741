//! Parses schema changes.

use super::Parser;
use crate::syntax::{
    Alteration, Change, ColumnDefinition, Definition, IndexTarget, TableDefinition, TableOption, Term,
};
use crate::{Result, refuse};
use sqlparser::tokenizer::Token;

const UNSUPPORTED: [&str; 7] =
    ["MATERIALIZED VIEW", "FUNCTION", "AGGREGATE", "TRIGGER", "ROLE", "USER", "OR REPLACE"];

impl Parser<'_> {
    pub(super) fn definition(&mut self) -> Result<Definition> {
        if self.eat("CREATE") {
            self.refuse_any("CREATE ", &UNSUPPORTED)?;
            let object = self.object(&["CUSTOM INDEX", "KEYSPACE", "TABLE", "INDEX", "TYPE"])?;
            let is_optional = self.eat("IF NOT EXISTS");
            let change = match object {
                "KEYSPACE" => self.keyspace_definition()?,
                "TABLE" => Change::CreateTable(self.table_definition()?),
                "TYPE" => {
                    let field = |parser: &mut Self| Ok((parser.identifier()?, parser.data_type()?));
                    Change::CreateType(self.name()?, self.parenthesized(field)?)
                }
                _ => self.index_definition(object == "CUSTOM INDEX")?,
            };
            Ok(Definition { change, is_optional })
        } else if self.eat("DROP") {
            self.refuse_any("DROP ", &UNSUPPORTED)?;
            let object = self.object(&["KEYSPACE", "TABLE", "INDEX", "TYPE"])?;
            let is_optional = self.eat("IF EXISTS");
            let change = match object {
                "KEYSPACE" => Change::DropKeyspace(self.identifier()?),
                "TABLE" => Change::DropTable(self.name()?),
                "INDEX" => Change::DropIndex(self.name()?),
                _ => Change::DropType(self.name()?),
            };
            Ok(Definition { change, is_optional })
        } else if self.eat("ALTER") {
            self.refuse_any("ALTER ", &["KEYSPACE", "TYPE"])?;
            self.refuse_any("ALTER ", &UNSUPPORTED)?;
            self.expect("TABLE")?;
            let is_optional = self.eat("IF EXISTS");
            Ok(Definition { change: Change::AlterTable(self.name()?, self.alteration()?), is_optional })
        } else if self.eat("TRUNCATE") {
            self.eat("TABLE");
            Ok(Definition { change: Change::Truncate(self.name()?), is_optional: false })
        } else {
            self.expected("a statement, such as SELECT, INSERT or CREATE TABLE")
        }
    }

    fn object(&mut self, objects: &[&'static str]) -> Result<&'static str> {
        match objects.iter().find(|object| self.eat(object)) {
            Some(object) => Ok(object),
            None => self.expected("KEYSPACE, TABLE, INDEX or TYPE"),
        }
    }

    /// Parses a keyspace. Its replication is the ring's, whatever it says.
    fn keyspace_definition(&mut self) -> Result<Change> {
        let name = self.identifier()?;
        self.expect("WITH")?;
        let options = self.conjunction(|parser| {
            let option = parser.identifier()?;
            parser.expect_sign(&Token::Eq)?;
            Ok((option, parser.term()?))
        })?;
        for (option, value) in &options {
            match (option.as_str(), value) {
                ("replication", Term::Map(pairs))
                    if pairs.iter().any(|(key, _)| *key == Term::Text("class".into())) => {}
                ("replication", _) => refuse!("The replication must be a map with a 'class'"),
                ("durable_writes", Term::Bool(true)) => {}
                _ => refuse!("The keyspace option {option} is not supported. The ring's settings decide it"),
            }
        }
        Ok(Change::CreateKeyspace(name))
    }

    fn table_definition(&mut self) -> Result<TableDefinition> {
        let (name, mut columns, mut keys) = (self.name()?, Vec::new(), Vec::new());
        let (mut shard_key, mut indexed) = (Vec::new(), Vec::new());
        self.expect_sign(&Token::LParen)?;
        while *self.peek() != Token::RParen {
            if self.eat("PRIMARY KEY") {
                keys.push(self.primary_key()?);
            } else if !self.table_constraint(&mut shard_key, &mut indexed)? {
                let column = self.column_definition()?;
                if self.eat("PRIMARY KEY") {
                    keys.push((vec![column.name.clone()], Vec::new()));
                    self.column_constraints(&column.name)?;
                }
                columns.push(column);
            }
            if !self.eat_sign(&Token::Comma) {
                break;
            }
        }
        self.expect_sign(&Token::RParen)?;
        let Ok([(mut partition_key, mut clustering)]) = <[_; 1]>::try_from(keys) else {
            refuse!("The table {name} needs exactly one PRIMARY KEY");
        };
        if !shard_key.is_empty() {
            clustering = [partition_key, clustering]
                .concat()
                .into_iter()
                .filter(|own| !shard_key.contains(own))
                .collect();
            partition_key = shard_key;
        }
        let (mut order, mut options) = (Vec::new(), Vec::new());
        let mut has_more = self.eat("WITH");
        while has_more {
            if self.eat("CLUSTERING ORDER BY") {
                order = self.parenthesized(Self::ordering)?;
            } else {
                options.extend(self.table_option()?);
            }
            has_more = self.eat("AND");
        }
        Ok(TableDefinition { name, columns, partition_key, clustering, order, options, indexed })
    }

    /// Parses the columns of the partition key, and the clustering columns.
    fn primary_key(&mut self) -> Result<(Vec<String>, Vec<String>)> {
        self.expect_sign(&Token::LParen)?;
        let is_composite = *self.peek() == Token::LParen;
        let partition_key =
            if is_composite { self.parenthesized(Self::identifier)? } else { vec![self.identifier()?] };
        let clustering = if self.eat_sign(&Token::Comma) { self.list(Self::identifier)? } else { Vec::new() };
        self.expect_sign(&Token::RParen)?;
        Ok((partition_key, clustering))
    }

    fn column_definition(&mut self) -> Result<ColumnDefinition> {
        let column = ColumnDefinition {
            name: self.identifier()?,
            kind: self.data_type()?,
            is_static: self.eat("STATIC"),
        };
        self.column_constraints(&column.name)?;
        self.refuse_any("In CQL, ", &["NOT NULL", "DEFAULT", "UNIQUE", "REFERENCES", "MASKED"])?;
        Ok(column)
    }

    /// Parses a table's option. A comment has no effect, and gives `None`.
    fn table_option(&mut self) -> Result<Option<TableOption>> {
        self.refuse_any("", &["COMPACT STORAGE"])?;
        let option = self.identifier()?;
        self.expect_sign(&Token::Eq)?;
        Ok(match option.as_str() {
            "default_time_to_live" => Some(TableOption::DefaultTtl { seconds: self.seconds(&option)? }),
            "gc_grace_seconds" => Some(TableOption::Grace { seconds: self.seconds(&option)? }),
            "comment" => self.term().map(|_| None)?,
            _ if self.catalog.is_some() => {
                self.remarks.skipped.push("a table option that the ring's settings decide".to_string());
                self.term().map(|_| None)?
            }
            _ => refuse!(
                "The table option {option} is not supported. The ring's settings decide how tables are stored"
            ),
        })
    }

    fn alteration(&mut self) -> Result<Alteration> {
        if self.eat("ADD") {
            let is_optional = self.eat("IF NOT EXISTS");
            Ok(Alteration::Add { columns: self.one_or_several(Self::column_definition)?, is_optional })
        } else if self.eat("DROP") {
            let is_optional = self.eat("IF EXISTS");
            Ok(Alteration::Drop { columns: self.one_or_several(Self::identifier)?, is_optional })
        } else if self.eat("RENAME") {
            Ok(Alteration::Rename(self.conjunction(|parser| {
                let old = parser.identifier()?;
                parser.expect("TO")?;
                Ok((old, parser.identifier()?))
            })?))
        } else if self.eat("WITH") {
            Ok(Alteration::Options(self.conjunction(Self::table_option)?.into_iter().flatten().collect()))
        } else if self.sees("ALTER") {
            refuse!("The type of a column cannot be changed. Add a new column")
        } else {
            self.expected("ADD, DROP, RENAME or WITH")
        }
    }

    fn one_or_several<T>(&mut self, item: fn(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        if *self.peek() == Token::LParen { self.parenthesized(item) } else { Ok(vec![item(self)?]) }
    }

    fn index_definition(&mut self, is_custom: bool) -> Result<Change> {
        let name = (!self.sees("ON")).then(|| self.identifier()).transpose()?;
        self.expect("ON")?;
        let table = self.name()?;
        self.expect_sign(&Token::LParen)?;
        let targets = [
            ("FULL", IndexTarget::Full),
            ("VALUES", IndexTarget::Values),
            ("KEYS", IndexTarget::Keys),
            ("ENTRIES", IndexTarget::Entries),
        ];
        let has_target = *self.peek_at(1) == Token::LParen;
        let target = targets.iter().find(|(word, _)| has_target && self.eat(word)).map(|(_, target)| *target);
        let columns = if target.is_some() {
            self.parenthesized(Self::identifier)?
        } else {
            self.list(Self::identifier)?
        };
        let Ok([column]) = <[_; 1]>::try_from(columns) else { refuse!("An index covers exactly one column") };
        self.expect_sign(&Token::RParen)?;
        let is_sai = match self.eat("USING").then(|| self.term()).transpose()? {
            None if !is_custom => false,
            Some(Term::Text(class))
                if class.eq_ignore_ascii_case("sai") || class.ends_with("StorageAttachedIndex") =>
            {
                true
            }
            _ => refuse!("Custom indexes are not supported, except USING 'sai'"),
        };
        if self.catalog.is_some() && self.eat("WITH OPTIONS") {
            self.remarks.skipped.push("the options of an index".to_string());
            self.expect_sign(&Token::Eq)?;
            self.term()?;
        }
        self.refuse_any("An index ", &["WITH OPTIONS"])?;
        Ok(Change::CreateIndex { name, table, column, target, is_sai })
    }
}
