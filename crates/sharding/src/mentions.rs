//! The columns that a statement uses beyond its outline, which has only plain comparisons and plain results.
//!
//! They are found by their names in the statement's text. A name that could belong to several of its tables counts for
//! all of them.

use faultline_tables::outline::Outline;
use faultline_tables::schema::{ColumnId, Schema};
use sqlparser::keywords::Keyword;
use sqlparser::tokenizer::Token;
use std::collections::BTreeSet;

#[derive(Default)]
pub struct Mentions {
    /// The columns in further conditions, and those that group rows.
    pub tested: BTreeSet<ColumnId>,
    /// The columns in results, in sort keys, and in assigned values.
    pub computed: BTreeSet<ColumnId>,
}

#[derive(Clone, Copy, PartialEq)]
enum Clause {
    Tests,
    Assignments,
    Other,
}

/// Returns the clause that a token begins.
fn clause_of(token: &Token) -> Option<Clause> {
    let Token::Word(word) = token else { return None };
    match word.keyword {
        Keyword::WHERE | Keyword::ON | Keyword::USING | Keyword::GROUP | Keyword::HAVING => {
            Some(Clause::Tests)
        }
        Keyword::SET => Some(Clause::Assignments),
        Keyword::SELECT | Keyword::JOIN | Keyword::ORDER | Keyword::LIMIT | Keyword::RETURNING => {
            Some(Clause::Other)
        }
        _ => None,
    }
}

fn is_name(token: &Token, name: &str) -> bool {
    matches!(token, Token::Word(word) if word.value.eq_ignore_ascii_case(name))
}

fn is_as(token: &Token) -> bool {
    matches!(token, Token::Word(word) if word.keyword == Keyword::AS)
}

/// Returns whether a qualifier is a table's name or its alias.
fn stands_for(qualifier: &str, table: &str, tokens: &[Token]) -> bool {
    let mut names = tokens.iter().filter(|own| !is_as(own)).peekable();
    while let Some(name) = names.next() {
        if is_name(name, table) && names.peek().is_some_and(|alias| is_name(alias, qualifier)) {
            return true;
        }
    }
    qualifier.eq_ignore_ascii_case(table)
}

impl Mentions {
    pub fn new(tokens: &[Token], outline: &Outline, schema: &Schema) -> Mentions {
        let name = |table: usize| schema.tables[table].name.rsplit('.').next().unwrap_or_default();
        let joins = outline.joins.iter().filter(|[one, other]| one.table != other.table).flatten().copied();
        let mut outlined = Vec::from_iter(outline.conditions.iter().map(|own| own.column).chain(joins));
        let (mut mentions, mut clause, mut outer) = (Mentions::default(), Clause::Other, Vec::new());
        for (place, token) in tokens.iter().enumerate() {
            let (before, after) = (&tokens[..place], tokens.get(place + 1));
            let (qualifier, before) = match before {
                [before @ .., Token::Word(qualifier), Token::Period] => {
                    (Some(&qualifier.value), before.last())
                }
                _ => (None, before.last()),
            };
            let begins_item = before.is_some_and(|own| *own == Token::Comma || clause_of(own).is_some());
            let is_assigned = clause == Clause::Assignments && begins_item && after == Some(&Token::Eq);
            let is_alias = before.is_some_and(|own| {
                is_as(own) || outline.tables.iter().any(|table| is_name(own, name(*table)))
            });
            match token {
                Token::LParen => outer.push(clause),
                Token::RParen => clause = outer.pop().unwrap_or(clause),
                _ if let (None, Some(next)) = (qualifier, clause_of(token)) => clause = next,
                _ if is_assigned || is_alias => {}
                Token::Word(word) if !matches!(after, Some(Token::LParen | Token::Period)) => {
                    let mut tables = outline.tables.clone();
                    let is_meant =
                        |table: &usize| qualifier.is_some_and(|own| stands_for(own, name(*table), tokens));
                    if tables.iter().any(is_meant) {
                        tables.retain(is_meant);
                    }
                    let find = |table: usize| {
                        Some(ColumnId { table, column: schema.tables[table].find(&word.value)? })
                    };
                    for id in tables.into_iter().filter_map(find) {
                        match outlined.iter().position(|own| *own == id) {
                            _ if clause != Clause::Tests => _ = mentions.computed.insert(id),
                            Some(place) => _ = outlined.swap_remove(place),
                            None => _ = mentions.tested.insert(id),
                        }
                    }
                }
                _ => {}
            }
        }
        // The text does not show what a view tests.
        for &table in outline.tables.iter().filter(|_| !outline.is_complete) {
            if !tokens.iter().any(|own| is_name(own, name(table))) {
                mentions
                    .tested
                    .extend((0..schema.tables[table].columns.len()).map(|column| ColumnId { table, column }));
            }
        }
        mentions
    }

    /// Returns those of one table.
    pub fn of(&self, table: usize) -> impl Iterator<Item = usize> {
        self.tested.union(&self.computed).filter(move |own| own.table == table).map(|own| own.column)
    }
}
