//! The grammar. [`tokens`] splits a text into statements of tokens, [`tables`] parses declarations, and
//! [`statements`] parses queries and writes. No parser is recursive, so no input can overflow the stack.

pub mod sizes;
pub mod statements;
pub mod tables;
pub mod tokens;

use crate::QueryError;
use faultline_setting::shortened;
use faultline_texts_core::text;
use tokens::{Kind, Token};
use winnow::Parser;
use winnow::combinator::{opt, preceded, repeat, separated};
use winnow::error::ParserError;
use winnow::token::any;

/// The tokens that are left of one statement. The last one is of the kind `End`.
pub type Input<'t> = &'t [Token<'t>];
pub type Parsed<T> = Result<T, Failure>;

#[derive(Debug)]
pub enum Failure {
    /// The input does not begin with what the parser reads, and another parser may try.
    Absent,
    Wrong(QueryError),
}

impl<I: winnow::stream::Stream> ParserError<I> for Failure {
    type Inner = Failure;

    fn from_input(_: &I) -> Failure {
        Failure::Absent
    }

    fn is_backtrack(&self) -> bool {
        matches!(self, Failure::Absent)
    }

    fn into_inner(self) -> Result<Failure, Failure> {
        Ok(self)
    }
}

impl From<QueryError> for Failure {
    fn from(error: QueryError) -> Failure {
        Failure::Wrong(error)
    }
}

/// A name as it was written, without quotes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Name {
    pub text: String,
    pub line: usize,
}

/// Maximum length of a name, in characters. MySQL allows 64, and PostgreSQL 63.
const NAME_CHARS_MAX: usize = 64;

fn line(input: &Input) -> usize {
    input.first().map_or(1, |token| token.line)
}

fn wrong<T>(input: &Input, message: impl Into<String>) -> Parsed<T> {
    Err(QueryError::invalid(line(input), message).into())
}

/// Fails with an error that names the next token, and what would be right in its place.
fn expected<T>(input: &Input, wanted: &str) -> Parsed<T> {
    match input.first().filter(|token| token.kind != Kind::End) {
        Some(token) => wrong(input, text!("sql.expected", wanted, found = shortened(token.text))),
        None => wrong(input, text!("sql.expected-more", wanted)),
    }
}

/// Parses one keyword, in any letter case, or one symbol.
fn token<'t>(wanted: &'static str) -> impl Parser<Input<'t>, (), Failure> {
    any.verify(move |token: &Token| token.is(wanted)).void()
}

/// Takes a sequence of keywords or symbols, such as `"PRIMARY KEY"`, if the input begins with all of them.
fn accept(input: &mut Input, phrase: &'static str) -> bool {
    let mut rest = *input;
    let is_there = phrase.split(' ').all(|word| token(word).parse_next(&mut rest).is_ok());
    if is_there {
        *input = rest;
    }
    is_there
}

fn begins_with(mut input: Input, phrases: &[&'static str]) -> bool {
    phrases.iter().any(|phrase| accept(&mut input, phrase))
}

fn require(input: &mut Input, phrase: &'static str) -> Parsed<()> {
    if accept(input, phrase) { Ok(()) } else { expected(input, &format!("`{phrase}`")) }
}

fn is_at_end(input: &Input) -> bool {
    input.first().is_none_or(|token| token.kind == Kind::End)
}

fn name(input: &mut Input) -> Parsed<Name> {
    let is_name = |token: &Token| matches!(token.kind, Kind::Word | Kind::Quoted) && !token.text.is_empty();
    let Some(Token { text, line, .. }) = opt(any::<_, Failure>.verify(is_name)).parse_next(input)? else {
        return expected(input, text!("sql.a-name"));
    };
    crate::at_most(text.chars().count(), NAME_CHARS_MAX, line, text!("sql.of.name"))?;
    Ok(Name { text: text.to_string(), line })
}

/// Parses a name, and drops the database or schema before it.
fn qualified_name(input: &mut Input) -> Parsed<Name> {
    let first = name(input)?;
    repeat(0.., preceded(token("."), name)).fold(|| first.clone(), |_, last| last).parse_next(input)
}

/// Parses one or more items with commas between them.
fn list<'t, T>(input: &mut Input<'t>, item: fn(&mut Input<'t>) -> Parsed<T>) -> Parsed<Vec<T>> {
    separated(1.., item, token(",")).parse_next(input)
}

/// Parses a list in parentheses.
fn enclosed<'t, T>(input: &mut Input<'t>, item: fn(&mut Input<'t>) -> Parsed<T>) -> Parsed<Vec<T>> {
    require(input, "(")?;
    let items = list(input, item)?;
    if accept(input, ")") { Ok(items) } else { expected(input, text!("sql.comma-or-parenthesis")) }
}

/// Skips one token, or everything up to the matching parenthesis or bracket. Returns false at the end of the statement.
fn skip(input: &mut Input) -> bool {
    let mut depth = 0_usize;
    while !is_at_end(input) {
        depth = (depth + usize::from(begins_with(input, &["(", "["])))
            .saturating_sub(begins_with(input, &[")", "]"]).into());
        *input = &input[1..];
        if depth == 0 {
            return true;
        }
    }
    false
}

/// Runs a parser on a whole statement.
fn complete<'t, T>(
    mut input: Input<'t>,
    parser: impl FnOnce(&mut Input<'t>) -> Parsed<T>,
) -> Result<T, QueryError> {
    match parser(&mut input) {
        Ok(parsed) => Ok(parsed),
        Err(Failure::Wrong(error)) => Err(error),
        Err(Failure::Absent) => Err(QueryError::invalid(line(&input), text!("sql.statement-kinds"))),
    }
}
