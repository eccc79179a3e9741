//! Errors, and the SQLSTATE that each server gives them.

use crate::Dialect;
use faultline_rows::answer::SqlError;
use faultline_rows::program::Stop;

/// The SQLSTATE of an error in MySQL, and in PostgreSQL.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Code(&'static str, &'static str);

impl Code {
    pub const SYNTAX: Code = Code("42000", "42601");
    pub const UNSUPPORTED: Code = Code("42000", "0A000");
    pub const LIMIT: Code = Code("HY000", "54000");
    pub const NO_TABLE: Code = Code("42S02", "42P01");
    pub const NO_QUALIFIER: Code = Code("42S22", "42P01");
    pub const NO_COLUMN: Code = Code("42S22", "42703");
    pub const NO_KEY_COLUMN: Code = Code("42000", "42703");
    pub const NO_FUNCTION: Code = Code("42000", "42883");
    pub const NO_OBJECT: Code = Code("42000", "42704");
    pub const NO_PARAMETER: Code = Code("42000", "42P02");
    pub const NO_PARENT_TABLE: Code = Code("HY000", "42P01");
    pub const WRONG_OBJECT: Code = Code("HY000", "42809");
    pub const TABLE_EXISTS: Code = Code("42S01", "42P07");
    pub const INDEX_EXISTS: Code = Code("42000", "42P07");
    pub const COLUMN_EXISTS: Code = Code("42S21", "42701");
    pub const COLUMN_TWICE: Code = Code("42000", "42701");
    pub const OBJECT_EXISTS: Code = Code("HY000", "42710");
    pub const ALIAS_TWICE: Code = Code("42000", "42712");
    pub const AMBIGUOUS: Code = Code("23000", "42702");
    pub const VALUE_COUNT: Code = Code("21S01", "42601");
    pub const COLUMN_COUNT: Code = Code("21000", "42601");
    pub const CARDINALITY: Code = Code("21000", "21000");
    pub const UNGROUPED: Code = Code("42000", "42803");
    pub const MISPLACED_AGGREGATE: Code = Code("HY000", "42803");
    pub const MISPLACED_WINDOW: Code = Code("HY000", "42P20");
    pub const NOT_SELECTED: Code = Code("HY000", "42P10");
    pub const NO_POSITION: Code = Code("42S22", "42P10");
    pub const TARGET_IN_SUBQUERY: Code = Code("HY000", "0A000");
    pub const TYPE_MISMATCH: Code = Code("HY000", "42804");
    pub const NO_CAST: Code = Code("HY000", "42846");
    pub const GENERATED: Code = Code("HY000", "428C9");
    pub const DEFINITION: Code = Code("42000", "42P16");
    pub const INVALID_KEY: Code = Code("HY000", "42830");
    pub const DEPENDED_ON: Code = Code("HY000", "2BP01");
    pub const DUPLICATE: Code = Code("23000", "23505");
    pub const NOT_NULL: Code = Code("23000", "23502");
    pub const NO_DEFAULT: Code = Code("HY000", "23502");
    pub const HAS_NULLS: Code = Code("22004", "23502");
    pub const FOREIGN_KEY: Code = Code("23000", "23503");
    pub const CHECK: Code = Code("HY000", "23514");
    pub const OUT_OF_RANGE: Code = Code("22003", "22003");
    pub const TOO_LONG: Code = Code("22001", "22001");
    pub const DIVISION_BY_ZERO: Code = Code("22012", "22012");
    pub const INVALID_TEXT: Code = Code("HY000", "22P02");
    pub const TRUNCATED: Code = Code("01000", "22P02");
    pub const INVALID_JSON: Code = Code("22032", "22P02");
    pub const INVALID_TIME: Code = Code("22007", "22007");
    pub const TIME_OUT_OF_RANGE: Code = Code("22007", "22008");
    pub const INVALID_ARGUMENT: Code = Code("HY000", "22023");
    pub const INVALID_POWER: Code = Code("22003", "2201F");
    pub const INVALID_LOGARITHM: Code = Code("2201E", "2201E");
    pub const INVALID_PATTERN: Code = Code("HY000", "2201B");
    pub const NEGATIVE_LIMIT: Code = Code("42000", "2201W");
    pub const READ_ONLY: Code = Code("25006", "25006");
    pub const IN_TRANSACTION: Code = Code("25001", "25001");
    pub const NO_TRANSACTION: Code = Code("42000", "25P01");
    pub const FAILED_TRANSACTION: Code = Code("25000", "25P02");
    pub const NO_SAVEPOINT: Code = Code("42000", "3B001");
    pub const CANCELLED: Code = Code("70100", "57014");
    pub const LOCKED: Code = Code("HY000", "55P03");
    pub const DEADLOCK: Code = Code("40001", "40P01");
    pub const SERIALIZATION: Code = Code("40001", "40001");
    pub const CONNECTION: Code = Code("08S01", "08006");
    pub const UNKNOWN_OUTCOME: Code = Code("08S01", "08007");

    pub fn error(self, message: impl Into<String>) -> Error {
        Error::Sql(Box::new((self, message.into())))
    }

    pub fn in_dialect(self, dialect: Dialect, message: impl Into<String>) -> SqlError {
        SqlError { state: if dialect.is_mysql() { self.0 } else { self.1 }, message: message.into() }
    }
}

#[derive(Clone, Debug, PartialEq)]
pub enum Error {
    Sql(Box<(Code, String)>),
    /// What the storage or a shard has reported.
    Stop(Stop),
}

pub type Result<T> = std::result::Result<T, Error>;

impl From<Stop> for Error {
    fn from(stop: Stop) -> Error {
        Error::Stop(stop)
    }
}

impl Error {
    pub fn code(&self) -> Option<Code> {
        if let Error::Sql(error) = self { Some(error.0) } else { None }
    }

    /// Returns an error that arose without a storage, and so is no interruption.
    pub fn in_dialect(self, dialect: Dialect) -> SqlError {
        match self.into_stop(dialect) {
            Stop::Error(error) => *error,
            Stop::Interrupted => unreachable!("only a node interrupts a statement"),
        }
    }

    pub fn into_stop(self, dialect: Dialect) -> Stop {
        match self {
            Error::Sql(error) => error.0.in_dialect(dialect, error.1).into(),
            Error::Stop(stop) => stop,
        }
    }
}

/// Returns an error with a [`Code`] and a formatted message.
macro_rules! fail {
    ($code:ident, $($message:tt)*) => {
        return Err($crate::error::Code::$code.error(format!($($message)*)))
    };
}
pub(crate) use fail;

/// Refuses a feature by name.
pub fn unsupported<T>(what: impl std::fmt::Display) -> Result<T> {
    fail!(UNSUPPORTED, "{} is not supported", shortened(what))
}

/// Refuses the first feature of a list that a statement uses.
pub fn refuse(features: &[(bool, &str)]) -> Result<()> {
    features.iter().find(|(is_used, _)| *is_used).map_or(Ok(()), |(_, name)| unsupported(name))
}

/// Returns the start of a text, for a message.
pub fn shortened(text: impl std::fmt::Display) -> String {
    const CHARS_MAX: usize = 80;
    let text = text.to_string();
    text.char_indices().nth(CHARS_MAX).map_or_else(|| text.clone(), |(end, _)| format!("{}…", &text[..end]))
}
