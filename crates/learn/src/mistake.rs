//! What can be wrong with a lesson: where, what, and what would be right.

use super::lesson::{BLOCKS_MAX, LESSON_BYTES_MAX, NESTING_MAX};
use faultline_report::expression::ExpressionError;
use faultline_scenario::error::UnknownName;
use thiserror::Error;

/// Something wrong in a lesson.
#[derive(Clone, Debug, PartialEq, Error)]
#[error("line {line}: {problem}")]
pub struct Mistake {
    /// From 1.
    pub line: usize,
    pub problem: Problem,
}

/// What is wrong.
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
    /// What stands between `+++` or in a block is no TOML.
    #[error("not readable as TOML: {0}")]
    Toml(String),
    /// Of the front matter or of a block.
    #[error("{0}")]
    Fields(String),
    /// A field of the front matter or of a block.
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
    #[error("a hint belongs to what stands before it, and nothing does")]
    HintAlone,
    /// Readers would not see what the author meant. The lesson opens all the same, and its check names this.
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
