//! Splits SQL or CQL into statements of tokens, and collects its comments. It also passes over what dumps have
//! between statements: commands of the client, the data of `COPY`, and the bodies of functions.

use super::Failure;
use crate::{QueryError, at_most};
use faultline_texts_core::text;
use winnow::Parser;
use winnow::combinator::{alt, delimited, not, opt, preceded, repeat, terminated};
use winnow::token::{any, none_of, one_of, take_till, take_until, take_while};

/// Maximum size of a text, in bytes. A dump may hold data, which is skipped.
pub const TEXT_BYTES_MAX: usize = 16 << 20;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// A keyword, or a name without quotes.
    Word,
    /// A name in backticks or double quotes.
    Quoted,
    Number,
    Text,
    /// `?`, `$1` or `:name`.
    Parameter,
    Symbol,
    Comment,
    End,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Token<'t> {
    pub kind: Kind,
    /// The token without its quotes or comment marks.
    pub text: &'t str,
    pub line: usize,
    /// The position in the whole text, in bytes.
    pub offset: usize,
}

impl Token<'_> {
    /// Returns whether this is a given keyword, in any letter case, or a given symbol.
    pub fn is(&self, wanted: &str) -> bool {
        matches!(self.kind, Kind::Word | Kind::Symbol) && self.text.eq_ignore_ascii_case(wanted)
    }
}

pub struct Tokens<'t> {
    /// Each statement's tokens, the last of which is of the kind `End`.
    pub statements: Vec<Vec<Token<'t>>>,
    pub comments: Vec<Token<'t>>,
}

/// SQL inside a JSON string has not been through a file's decoding, so its lines can end in either.
const LINE_ENDS: [char; 2] = ['\n', '\r'];

pub fn split(whole: &str) -> Result<Tokens<'_>, QueryError> {
    at_most(whole.len(), TEXT_BYTES_MAX, 1, text!("sql.of.bytes"))?;
    // MySQL escapes a quote with a backslash. PostgreSQL's dumps say that they do not.
    let has_escapes = !whole.contains("standard_conforming_strings");
    let mut tokens = Tokens { statements: Vec::new(), comments: Vec::new() };
    let (mut rest, mut statement, mut line, mut counted) = (whole, Vec::<Token>::new(), 1, 0);
    loop {
        rest = rest.trim_start();
        if rest.is_empty() && statement.is_empty() {
            return Ok(tokens);
        }
        let offset = whole.len() - rest.len();
        let passed = &whole[std::mem::replace(&mut counted, offset)..offset];
        line += passed.matches(LINE_ENDS).count() - passed.matches("\r\n").count();
        let (kind, text) = match next(&mut rest, has_escapes) {
            _ if offset == whole.len() => (Kind::End, ""),
            Ok((Kind::Symbol, ";")) => (Kind::End, ";"),
            Ok(token) => token,
            Err(_) => return Err(QueryError::invalid(line, text!("sql.unclosed"))),
        };
        let token = Token { kind, text, line, offset };
        match kind {
            Kind::Comment => tokens.comments.push(token),
            Kind::End if statement.is_empty() => {}
            Kind::Word
                if statement.is_empty()
                    && let Some(after) = after_prompt(&token, rest) =>
            {
                rest = after
            }
            Kind::Word if statement.is_empty() && token.is("DELIMITER") => {
                rest = after_routines(rest);
                tokens.statements.push(vec![token, Token { kind: Kind::End, text: "", ..token }]);
            }
            Kind::End => {
                if statement[0].is("COPY") && statement.iter().any(|token| token.is("stdin")) {
                    let end = rest.match_indices("\\.").find(|(at, _)| rest[..*at].ends_with(LINE_ENDS));
                    rest = end.map_or("", |(at, mark)| &rest[at + mark.len()..]);
                }
                // Without a semicolon, an error at the end belongs to the statement's last line.
                let line = if text.is_empty() { statement[statement.len() - 1].line } else { line };
                statement.push(Token { line, ..token });
                tokens.statements.push(std::mem::take(&mut statement));
            }
            _ => statement.push(token),
        }
    }
}

/// Returns what follows a client's prompt, such as `cqlsh:forum>`, if `word` begins one.
fn after_prompt<'t>(word: &Token, rest: &'t str) -> Option<&'t str> {
    let (keyspace, after) = rest.split_once('>').filter(|_| word.is("cqlsh") || word.is("mysql"))?;
    (!keyspace.contains(char::is_whitespace)).then_some(after)
}

/// Skips the stored routines that follow MySQL's `DELIMITER ;;`, up to the line that restores the semicolon.
fn after_routines(rest: &str) -> &str {
    let mut end = 0;
    for line in rest.split_inclusive(LINE_ENDS) {
        let words = Vec::from_iter(line.split_whitespace());
        let restores = match words[..] {
            [";"] => end == 0,
            [word, ";"] => word.eq_ignore_ascii_case("DELIMITER"),
            _ => false,
        };
        end += line.len();
        if restores {
            break;
        }
    }
    &rest[end..]
}

fn next<'t>(input: &mut &'t str, has_escapes: bool) -> Result<(Kind, &'t str), Failure> {
    let is_of_word = |letter: char| letter.is_alphanumeric() || letter == '_';
    let digits = || take_while(1.., '0'..='9');
    let comment = alt((
        preceded(alt(("--", "//", "#", "\\")), take_till(0.., LINE_ENDS)),
        delimited("/*", take_until(0.., "*/"), "*/"),
    ));
    let number = (digits(), opt(('.', digits())), not(one_of(is_of_word))).take();
    let parameter = alt(("?", ('$', digits()).take(), (':', take_while(1.., is_of_word)).take()));
    let symbol = alt(("<=", ">=", "<>", "!=", "::", preceded(not("/*"), none_of(['\'', '"', '`'])).take()));
    alt((
        comment.map(|text| (Kind::Comment, text)),
        alt((quoted('\'', has_escapes), dollar_quoted)).map(|text| (Kind::Text, text)),
        alt((quoted('`', false), quoted('"', false))).map(|text| (Kind::Quoted, text)),
        number.map(|text| (Kind::Number, text)),
        take_while(1.., is_of_word).map(|text| (Kind::Word, text)),
        parameter.map(|text| (Kind::Parameter, text)),
        symbol.map(|text| (Kind::Symbol, text)),
    ))
    .parse_next(input)
}

/// Parses text between quotes, in which a doubled quote stands for one.
fn quoted<'t>(quote: char, has_escapes: bool) -> impl Parser<&'t str, &'t str, Failure> {
    let plain = take_till(1.., move |letter: char| letter == quote || letter == '\\' && has_escapes).void();
    let inside = repeat::<_, _, (), _, _>(0.., alt((plain, (quote, quote).void(), ('\\', any).void())));
    delimited(quote, inside.take(), quote)
}

/// Parses PostgreSQL's `$tag$ … $tag$`.
fn dollar_quoted<'t>(input: &mut &'t str) -> Result<&'t str, Failure> {
    let is_of_tag = |letter: char| letter.is_ascii_alphabetic() || letter == '_';
    let tag = ('$', take_while::<_, _, Failure>(0.., is_of_tag), '$').take().parse_next(input)?;
    // An unclosed body must not be searched again from every later `$`.
    let unclosed = |_: Failure| Failure::Wrong(QueryError::invalid(0, ""));
    terminated(take_until(0.., tag), tag).parse_next(input).map_err(unclosed)
}
