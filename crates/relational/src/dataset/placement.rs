//! Changes where a declared table is stored: `ALTER TABLE t SHARD KEY (a, b)` and `ALTER TABLE t SET REFERENCE`.
//!
//! These statements can follow any text, so a dump can be sharded without editing its `CREATE TABLE`s. They exist only
//! in a scenario's tables. A running database would have to move the rows.

use super::script::Script;
use crate::error::{Result, fail};
use crate::parse::{parse, placement_change};
use crate::schema::{Index, Placement, Schema, Table};
use faultline_rows::key::Key;
use faultline_rows::store::{Change, Content};
use sqlparser::ast;
use sqlparser::tokenizer::{Token, TokenWithSpan};
use std::rc::Rc;

fn identifiers(tokens: &[&TokenWithSpan]) -> Vec<ast::Ident> {
    let identifier = |own: &&TokenWithSpan| match &own.token {
        Token::Word(word) => Some(word.clone().into_ident(own.span)),
        _ => None,
    };
    tokens.iter().filter_map(identifier).collect()
}

impl Script {
    /// Runs a statement if it changes a table's placement. Returns whether it is such a statement.
    pub(super) fn alter_placement(&mut self, tokens: &[TokenWithSpan]) -> Result<bool> {
        let tokens = Vec::from_iter(tokens.iter().filter(|own| !matches!(own.token, Token::Whitespace(_))));
        let Some((end, is_reference)) = placement_change(&tokens) else { return Ok(false) };
        let table = self.schema().table(&self.dialect.table_name(&identifiers(&tokens[2..end]).into()))?;
        let list = &tokens[end + 2..];
        let names = identifiers(list);
        let is_punctuated = |(place, own): (usize, &&TokenWithSpan)| match place {
            0 => own.token == Token::LParen,
            _ if place + 1 == list.len() => own.token == Token::RParen,
            _ => place % 2 == 1 || own.token == Token::Comma,
        };
        let is_list = list.len() == 2 * names.len() + 1 && list.iter().enumerate().all(is_punctuated);
        if !is_reference && (names.is_empty() || !is_list) {
            fail!(SYNTAX, "syntax error: write a shard key as SHARD KEY (a, b)");
        } else if table.is_index {
            fail!(WRONG_OBJECT, "{} is a global index, which is sharded by its first column", table.name);
        }
        let column = |name: &ast::Ident| table.column(&self.dialect.name(name), self.dialect);
        let key = names.iter().map(column).collect::<Result<_>>()?;
        self.place(&table, if is_reference { Placement::Reference } else { Placement::ShardKey(key) })?;
        Ok(true)
    }

    /// Gives a table and its rows a new placement. Its global indexes are built again, because their entries hold the
    /// shard key. One that the placement makes unnecessary becomes a local index.
    pub(super) fn place(&mut self, old: &Table, placement: Placement) -> Result<()> {
        let (mut schema, before) = (Schema::clone(&self.schema()), self.store.clone());
        let mut table = Table { placement, ..old.clone() };
        let global: Vec<Index> = table.indexes.extract_if(.., |index| index.entries.is_some()).collect();
        for id in global.iter().flat_map(|index| index.entries.into_iter().chain([index.id])) {
            schema.tables.retain(|own| own.id != id);
            for (key, _) in before.entries_of(id) {
                self.store.apply(&Change { key: key.clone(), content: None, point: None });
            }
        }
        for (key, stored) in table.indexes.iter().flat_map(|index| before.entries_of(index.id)) {
            let point = before.row(key).and_then(|row| table.point_of(row));
            self.store.apply(&Change { point, ..Change::write(key, stored) });
        }
        let table = Rc::new(table);
        schema.tables.iter_mut().filter(|own| own.id == table.id).for_each(|own| *own = Rc::clone(&table));
        let content = Some(Content::Schema(Rc::new(schema)));
        self.store.apply(&Change { key: Key::schema(), content, point: None });
        for index in global {
            let (columns, key) = (index.columns().unwrap_or_default(), table.shard_key());
            let names = columns.iter().map(|column| self.dialect.quoted(&table.columns[*column].name));
            let text = format!(
                "CREATE {} {} INDEX {} ON {} ({})",
                if index.is_unique { "UNIQUE" } else { "" },
                if key.is_empty() || columns.starts_with(&key) && key.len() == 1 { "" } else { "GLOBAL" },
                self.dialect.quoted(&index.name),
                self.dialect.quoted(&table.name),
                Vec::from_iter(names).join(", ")
            );
            self.execute(parse(&text, self.dialect)?)?;
        }
        Ok(())
    }
}
