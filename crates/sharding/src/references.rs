//! Makes generated rows follow the references that only names or joins suggest.
//!
//! A foreign key would add checks that the schema does not have. So such a column gets a comment with the number of its
//! target's values. The generator numbers the values of all columns alike, so the two then match.

use crate::advice::Reference;
use crate::columns::Columns;
use faultline_query::print::size;
use faultline_rows::splitter::{Piece, Splitter, Syntax};
use faultline_tables::outline::{Outline, Verb};
use faultline_tables::schema::ColumnId;
use sqlparser::dialect::{Dialect, MySqlDialect, PostgreSqlDialect};
use sqlparser::tokenizer::{Location, Token, TokenWithSpan, Tokenizer, Whitespace};
use std::collections::BTreeSet;

/// Returns the columns whose references the generator cannot see.
pub fn inferred(columns: &Columns, outlines: &[&Outline]) -> Vec<Reference> {
    let mut all = Vec::new();
    for (table, own) in columns.schema.declared().filter(|(_, own)| !own.has_given_rows) {
        let id = |column: usize| ColumnId { table, column };
        let is_free =
            |column: &usize| !own.columns[*column].is_sized && own.columns[*column].references.is_none();
        let refers = |column: &usize| columns.parent(id(*column)).is_some() && !own.is_unique(*column);
        let mut found = BTreeSet::from_iter((0..own.columns.len()).filter(is_free).filter(refers));
        // An inserted row needs a new value in one column of each unique key, and a comment limits the values.
        let is_inserted =
            outlines.iter().any(|own| own.verb == Verb::Insert && own.tables.first() == Some(&table));
        for key in own.unique_keys().filter(|_| is_inserted) {
            let free = Vec::from_iter(key.iter().copied().filter(is_free));
            if free.iter().all(|column| found.contains(column))
                && let Some(widest) = free.iter().max_by_key(|column| columns.values(id(**column)) as u64)
            {
                found.remove(widest);
            }
        }
        all.extend(found.into_iter().map(|column| Reference {
            table: own.name.clone(),
            column: own.columns[column].name.clone(),
            values: columns.values(id(column)) as u64,
            is_skewed: columns.is_skewed(id(column)),
        }));
    }
    all
}

/// Returns a text of tables in which the columns of some references have their numbers of values.
pub fn with_values(text: &str, syntax: Syntax, references: &[Reference]) -> String {
    if references.is_empty() {
        return text.to_string();
    }
    let (text, mut splitter) = (text.replace("\r\n", "\n"), Splitter::new(syntax));
    let mut pieces = Vec::from_iter(text.split_inclusive('\n').flat_map(|line| splitter.push(line)));
    pieces.extend(splitter.finish());
    let (mut done, mut rest) = (String::new(), text.as_str());
    for piece in pieces {
        if let Piece::Statement(old) = piece
            && let Some(new) = commented(&old, syntax, references)
            && let Some((before, after)) = rest.split_once(&old)
        {
            done.extend([before, &new]);
            rest = after;
        }
    }
    done + rest
}

fn word(token: &TokenWithSpan) -> Option<&str> {
    if let Token::Word(word) = &token.token { Some(&word.value) } else { None }
}

/// Returns each definition's first word, and the token after which a comment on it goes: its last one, or the last
/// comment on that token's line, because only a column's last comment counts.
fn definitions(tokens: &[TokenWithSpan]) -> Vec<(&str, &TokenWithSpan)> {
    let (mut all, mut depth, mut is_at_start, mut line) = (Vec::new(), 0, false, 0);
    for token in tokens {
        let is_last = match &token.token {
            Token::Whitespace(Whitespace::SingleLineComment { .. } | Whitespace::MultiLineComment(_)) => {
                token.span.start.line == line
            }
            Token::Whitespace(_) => false,
            own => {
                all.extend(word(token).filter(|_| is_at_start).map(|name| (name, token)));
                depth += i32::from(*own == Token::LParen) - i32::from(*own == Token::RParen);
                is_at_start = depth == 1 && matches!(own, Token::LParen | Token::Comma);
                line = if depth > 0 { token.span.end.line } else { line };
                depth > 0 && !is_at_start
            }
        };
        if is_last && let Some((_, last)) = all.last_mut() {
            *last = token;
        }
    }
    all
}

/// Adds the comments to one statement. Returns `None` unless it is a `CREATE TABLE`.
fn commented(statement: &str, syntax: Syntax, references: &[Reference]) -> Option<String> {
    statement.get(..6).filter(|own| own.eq_ignore_ascii_case("CREATE"))?;
    let dialect: &dyn Dialect =
        if syntax == Syntax::MySql { &MySqlDialect {} } else { &PostgreSqlDialect {} };
    let tokens = Tokenizer::new(dialect, statement).tokenize_with_location().ok()?;
    let head = Vec::from_iter(tokens.iter().take_while(|own| own.token != Token::LParen).filter_map(word));
    let [.., before, name] = head[..] else { return None };
    head.iter().find(|own| own.eq_ignore_ascii_case("TABLE"))?;
    let names = [name.to_string(), format!("{before}.{name}")];
    let own = references.iter().filter(|own| names.iter().any(|name| name.eq_ignore_ascii_case(&own.table)));
    let (own, mut text) = (Vec::from_iter(own), statement.to_string());
    let offset = |Location { line, column }: Location| {
        let start: usize = statement.split_inclusive('\n').take(line as usize - 1).map(str::len).sum();
        start + statement[start..].chars().take(column as usize - 1).map(char::len_utf8).sum::<usize>()
    };
    for (column, last) in definitions(&tokens).into_iter().rev() {
        let Some(reference) = own.iter().find(|own| own.column.eq_ignore_ascii_case(column)) else {
            continue;
        };
        let comment =
            format!("{} values{}", size(reference.values), if reference.is_skewed { ", skewed" } else { "" });
        let end = statement[..offset(last.span.end)].trim_end().len();
        let addition = match &last.token {
            Token::Whitespace(Whitespace::SingleLineComment { .. }) => format!("; {comment}"),
            _ => format!(" /* {comment} */"),
        };
        text.is_char_boundary(end).then(|| text.insert_str(end, &addition))?;
    }
    Some(text)
}
