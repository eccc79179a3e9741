//! Parses CQL with the tokenizer and the cursor of `sqlparser`, whose grammar has none of CQL's clauses.

mod definitions;
mod sql_clauses;
mod statements;
mod terms;

use crate::catalog::Catalog;
use crate::syntax::{Command, Name, Statement};
use crate::{Result, refuse};
use faultline_cells::statement::refusal;
use sqlparser::dialect::{Dialect, SnowflakeDialect};
use sqlparser::tokenizer::{Token, Tokenizer};
use std::any::TypeId;

const TEXT_BYTES_MAX: usize = 1 << 20;
/// Maximum nesting of terms and types. Each operator of a chain counts as one level.
const DEPTH_MAX: usize = 32;

/// The words that are names only in double quotes (Cassandra's `ReservedKeywords`).
const RESERVED: &str = "add allow alter and apply asc authorize batch begin by columnfamily create delete desc \
    describe drop entries execute from full grant if in index infinity insert into is keyspace limit materialized \
    modify nan norecursive not null of on or order primary rename revoke schema select set table to token truncate \
    unlogged update use using view where with";

#[derive(Debug)]
struct Cql;

impl Dialect for Cql {
    /// The tokenizer reads `//` as a comment only for Snowflake.
    fn dialect(&self) -> TypeId {
        TypeId::of::<SnowflakeDialect>()
    }

    fn is_identifier_start(&self, letter: char) -> bool {
        letter.is_ascii_alphabetic()
    }

    fn is_identifier_part(&self, letter: char) -> bool {
        letter.is_ascii_alphanumeric() || letter == '_'
    }

    fn is_delimited_identifier_start(&self, letter: char) -> bool {
        letter == '"' || letter == '`'
    }
}

struct Parser<'p> {
    tokens: sqlparser::parser::Parser<'p>,
    /// The keyspace of names without one.
    keyspace: &'p str,
    depth: usize,
    /// The tables so far, if the statement is one of a scenario. It can then have parameters and some of SQL's clauses.
    catalog: Option<&'p Catalog>,
    remarks: Remarks,
}

/// The clauses of a scenario's statement that a ring does not act on.
#[derive(Default)]
pub(crate) struct Remarks {
    pub skipped: Vec<String>,
    pub references: Vec<(String, String, Option<String>)>,
    pub unique: Vec<String>,
}

/// Parses one statement, with or without its semicolon.
pub(crate) fn parse(text: &str, keyspace: &str) -> Result<Command> {
    let mut parser = parser_of(text, keyspace, None)?;
    let command = parser.command()?;
    parser.end().map(|()| command)
}

/// Parses a statement of a scenario's tables or requests. It gives none if all of it is skipped.
pub(crate) fn parse_for_scenario(text: &str, catalog: &Catalog) -> Result<(Option<Statement>, Remarks)> {
    let mut parser = parser_of(text, "", Some(catalog))?;
    if parser.skips_statement() {
        return Ok((None, parser.remarks));
    }
    let Command::Statement(statement) = parser.command()? else {
        refuse!("CONSISTENCY cannot stand here. The ring's settings r and w decide it")
    };
    parser.end().map(|()| (Some(*statement), parser.remarks))
}

fn parser_of<'p>(text: &str, keyspace: &'p str, catalog: Option<&'p Catalog>) -> Result<Parser<'p>> {
    if text.len() > TEXT_BYTES_MAX {
        refuse!("The statement is longer than {TEXT_BYTES_MAX} bytes. Split it into several");
    }
    let tokens =
        Tokenizer::new(&Cql, text).tokenize().map_err(|error| refusal(format!("Syntax error: {error}")))?;
    let mut tokens = adapted(&tokens);
    if catalog.is_some() {
        sql_clauses::remove_alias(&mut tokens);
    }
    let tokens = sqlparser::parser::Parser::new(&Cql).with_tokens(tokens);
    Ok(Parser { tokens, keyspace, depth: 0, catalog, remarks: Remarks::default() })
}

/// Joins the pieces of each UUID into one token, and splits the `>>` that ends nested types.
fn adapted(mut tokens: &[Token]) -> Vec<Token> {
    let mut adapted = Vec::new();
    while let Some(first) = tokens.first() {
        let mut taken = 1;
        if let Some((uuid, pieces)) = leading_uuid(tokens) {
            adapted.push(Token::CustomBinaryOperator(uuid));
            taken = pieces;
        } else if *first == Token::ShiftRight {
            adapted.extend([Token::Gt, Token::Gt]);
        } else if !matches!(first, Token::Whitespace(_)) {
            adapted.push(first.clone());
        }
        tokens = &tokens[taken..];
    }
    adapted
}

/// Returns the UUID that the tokens begin with, and the number of its tokens.
fn leading_uuid(tokens: &[Token]) -> Option<(String, usize)> {
    let mut text = String::new();
    for (place, token) in tokens.iter().enumerate() {
        if !matches!(token, Token::Word(_) | Token::Number(..) | Token::Minus) {
            break;
        }
        text += &token.to_string();
        if text.len() >= 36 {
            return crate::literal::uuid(&text).map(|_| (text, place + 1));
        }
    }
    None
}

impl Parser<'_> {
    fn end(&mut self) -> Result<()> {
        self.eat_sign(&Token::SemiColon);
        if *self.peek() == Token::EOF { Ok(()) } else { self.expected("the end of the statement") }
    }

    fn peek(&self) -> &Token {
        self.peek_at(0)
    }

    fn peek_at(&self, ahead: usize) -> &Token {
        &self.tokens.peek_nth_token_ref(ahead).token
    }

    fn expected<T>(&self, what: &str) -> Result<T> {
        let found: String = match self.peek() {
            Token::EOF => "the end of the statement".into(),
            token => token.to_string().chars().take(40).collect(),
        };
        refuse!("Syntax error: expected {what}, but found {found}")
    }

    /// Returns whether these keywords, separated by spaces, come next.
    fn sees(&self, keywords: &str) -> bool {
        keywords.split(' ').enumerate().all(|(ahead, keyword)| {
            matches!(self.peek_at(ahead), Token::Word(word)
                if word.quote_style.is_none() && word.value.eq_ignore_ascii_case(keyword))
        })
    }

    fn eat(&mut self, keywords: &str) -> bool {
        let is_there = self.sees(keywords);
        if is_there {
            keywords.split(' ').for_each(|_| self.tokens.advance_token());
        }
        is_there
    }

    fn expect(&mut self, keywords: &str) -> Result<()> {
        if self.eat(keywords) { Ok(()) } else { self.expected(keywords) }
    }

    /// Refuses the first of these features that comes next.
    fn refuse_any(&self, prefix: &str, features: &[&str]) -> Result<()> {
        match features.iter().find(|feature| self.sees(feature)) {
            Some(feature) => refuse!("{prefix}{feature} is not supported"),
            None => Ok(()),
        }
    }

    fn eat_sign(&mut self, sign: &Token) -> bool {
        self.tokens.consume_token(sign)
    }

    fn expect_sign(&mut self, sign: &Token) -> Result<()> {
        if self.eat_sign(sign) { Ok(()) } else { self.expected(&sign.to_string()) }
    }

    fn identifier(&mut self) -> Result<String> {
        let Token::Word(word) = self.peek() else { return self.expected("a name") };
        let name =
            if word.quote_style.is_some() { word.value.clone() } else { word.value.to_ascii_lowercase() };
        if name.is_empty()
            || word.quote_style.is_none() && RESERVED.split(' ').any(|reserved| reserved == name)
        {
            return self.expected("a name (a reserved word needs double quotes)");
        }
        self.tokens.advance_token();
        Ok(name)
    }

    fn name(&mut self) -> Result<Name> {
        let first = self.identifier()?;
        if self.eat_sign(&Token::Period) {
            return Ok(Name {
                keyspace: if self.catalog.is_some() { String::new() } else { first },
                name: self.identifier()?,
            });
        }
        Ok(Name { keyspace: self.keyspace.to_string(), name: first })
    }

    fn integer(&mut self) -> Result<i64> {
        let sign = if self.eat_sign(&Token::Minus) { "-" } else { "" };
        if let Token::Number(digits, false) = self.peek()
            && let Ok(number) = format!("{sign}{digits}").parse()
        {
            self.tokens.advance_token();
            return Ok(number);
        }
        self.expected("an integer of at most 64 bits")
    }

    /// Parses one or more items with commas between them.
    fn list<T>(&mut self, item: impl Fn(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        let mut items = vec![item(self)?];
        while self.eat_sign(&Token::Comma) {
            items.push(item(self)?);
        }
        Ok(items)
    }

    /// Parses one or more items with `AND` between them.
    fn conjunction<T>(&mut self, item: impl Fn(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        let mut items = vec![item(self)?];
        while self.eat("AND") {
            items.push(item(self)?);
        }
        Ok(items)
    }

    /// Parses any number of items, and the sign that closes their list.
    fn list_until<T>(&mut self, close: &Token, item: impl Fn(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        let items = if self.peek() == close { Vec::new() } else { self.list(item)? };
        self.expect_sign(close)?;
        Ok(items)
    }

    fn parenthesized<T>(&mut self, item: impl Fn(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        self.expect_sign(&Token::LParen)?;
        let items = self.list(item)?;
        self.expect_sign(&Token::RParen)?;
        Ok(items)
    }

    /// Parses a column and whether its order descends.
    fn ordering(&mut self) -> Result<(String, bool)> {
        let column = self.identifier()?;
        self.refuse_any("", &["ANN"])?;
        Ok((column, !self.eat("ASC") && self.eat("DESC")))
    }

    fn deepen(&mut self) -> Result<()> {
        self.depth += 1;
        if self.depth > DEPTH_MAX {
            refuse!("The statement is nested more than {DEPTH_MAX} levels deep");
        }
        Ok(())
    }

    fn nested<T>(&mut self, inner: impl FnOnce(&mut Self) -> Result<T>) -> Result<T> {
        let depth = self.depth;
        self.deepen()?;
        let parsed = inner(self);
        self.depth = depth;
        parsed
    }
}
