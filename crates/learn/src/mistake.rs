//! Errors in a lesson's file. Each message gives the line, the problem and the fix.

use super::lesson::{BLOCKS_MAX, LESSON_BYTES_MAX, NESTING_MAX};
use faultline_report::expression::ExpressionError;
use faultline_scenario::error::UnknownName;
use thiserror::Error;

/// A problem in a lesson's file, with its line number.
#[derive(Clone, Debug, PartialEq, Error)]
#[error("line {line}: {problem}")]
pub struct Mistake {
    /// The line number, starting at 1.
    pub line: usize,
    pub problem: Problem,
}

/// The kind of problem found in a lesson's file.
#[derive(Clone, Debug, PartialEq, Error)]
pub enum Problem {
    #[error("the lesson has {0} bytes; at most {LESSON_BYTES_MAX} are allowed")]
    TooLarge(usize),
    #[error(
        "a lesson begins with a line `+++`, then its title and what it is about, then another line `+++`"
    )]
    NoFrontMatter,
    #[error("the lesson has more than {BLOCKS_MAX} parts; make two lessons of it")]
    TooManyBlocks,
    #[error("this stands more than {NESTING_MAX} levels deep in lists and quotes")]
    TooDeep,
    /// The front matter or a fenced block is not valid TOML.
    #[error("not readable as TOML: {0}")]
    Toml(String),
    /// A problem with the front matter or a block as a whole.
    #[error("{0}")]
    Fields(String),
    /// A problem with one field of the front matter or a block.
    #[error("{field}: {problem}")]
    Field { field: String, problem: String },
    #[error("{0}")]
    Unknown(Box<UnknownName>),
    #[error("{0}")]
    Expression(#[from] ExpressionError),
    #[error("{what} cannot be shown; {instead}")]
    NotShown { what: &'static str, instead: &'static str },
    #[error(
        "a link to `{0}` leads nowhere; it must begin with https:// or #/, or name a lesson (`quorums.md`) or a colour (`client-1`, `design-1`, `initial`)"
    )]
    Link(String),
    #[error(
        "a link has the curly quote {0}, so that readers would see it as it is written; write a straight one (\")"
    )]
    CurlyQuote(char),
    #[error(
        "`{0}` says nothing about its run; write what it is there: [347](#figure \"[Gossip ring].stale_reads\")"
    )]
    ClaimWithoutExpression(String),
    #[error("a {0} stands by itself, not in a list or quote")]
    Inside(&'static str),
    #[error("`{0}` names two parts of this lesson; names must differ")]
    SameName(String),
    #[error("there is no figure {0} it that it could be about; name one: figure = \"…\"")]
    NoFigure(&'static str),
    #[error("a hint must follow the text or task that it helps with")]
    HintAlone,
    /// A non-fatal problem: readers would not see what the author meant. The lesson opens, and `lesson check`
    /// reports it.
    #[error("{0}")]
    Flaw(String),
}

impl Problem {
    pub fn at(self, line: usize) -> Mistake {
        Mistake { line, problem: self }
    }

    pub(super) fn field(field: impl Into<String>, problem: impl Into<String>) -> Problem {
        Problem::Field { field: field.into(), problem: problem.into() }
    }

    pub(super) fn unknown(what: &'static str, name: &str, possible: Vec<String>) -> Problem {
        Problem::Unknown(Box::new(UnknownName::new(what, name, possible)))
    }
}
