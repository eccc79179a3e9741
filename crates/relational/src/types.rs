//! The types of columns and expressions, and the type in which two of them meet.

use crate::Dialect;
use faultline_rows::time::TimeFormat;
use faultline_rows::value::Collation;
use std::fmt;
use std::rc::Rc;

#[derive(Clone, Debug, PartialEq)]
pub enum Type {
    /// `NULL`, or in PostgreSQL a quoted literal. Its context gives it a type.
    Unknown,
    /// In MySQL only conditions have this type, and it is shown as a number.
    Bool,
    Int {
        bits: u8,
        is_unsigned: bool,
    },
    /// In PostgreSQL a computed number has neither precision nor scale. In MySQL it has a scale.
    Decimal {
        precision: Option<u16>,
        scale: Option<i16>,
    },
    Real,
    Double,
    Text {
        length: Option<u32>,
        /// `CHAR(n)`. Its values are kept without trailing spaces, which PostgreSQL adds when it shows them.
        is_padded: bool,
        collation: Collation,
    },
    Bytes,
    Date,
    Time {
        digits: u8,
    },
    Timestamp {
        digits: u8,
        has_zone: bool,
    },
    Interval,
    Uuid,
    Json {
        /// Whether documents are normalised. PostgreSQL's `json` keeps the text as it was written.
        is_binary: bool,
    },
    Enum(Rc<Enumeration>),
    Array(Rc<Type>),
}

#[derive(Clone, Debug, PartialEq)]
pub struct Enumeration {
    /// Empty in MySQL, where an enumeration belongs to its column.
    pub name: String,
    pub labels: Vec<Rc<str>>,
}

impl Type {
    pub const SMALLINT: Type = Type::Int { bits: 16, is_unsigned: false };
    pub const INT: Type = Type::Int { bits: 32, is_unsigned: false };
    pub const BIGINT: Type = Type::Int { bits: 64, is_unsigned: false };
    pub const NUMERIC: Type = Type::Decimal { precision: None, scale: None };
    pub const TIMESTAMP: Type = Type::Timestamp { digits: 6, has_zone: false };
    pub const JSON: Type = Type::Json { is_binary: true };

    pub fn text(dialect: Dialect) -> Type {
        let collation = if dialect.is_mysql() { Collation::Insensitive } else { Collation::Binary };
        Type::Text { length: None, is_padded: false, collation }
    }

    /// Returns the type of a computed exact number, which in MySQL has this scale.
    pub fn decimal(scale: i16, dialect: Dialect) -> Type {
        Type::Decimal { precision: None, scale: dialect.is_mysql().then_some(scale.clamp(0, 30)) }
    }

    pub fn is_int(&self) -> bool {
        matches!(self, Type::Int { .. })
    }

    pub fn is_exact(&self) -> bool {
        matches!(self, Type::Int { .. } | Type::Decimal { .. })
    }

    pub fn is_number(&self) -> bool {
        self.is_exact() || matches!(self, Type::Real | Type::Double)
    }

    pub fn is_text(&self) -> bool {
        matches!(self, Type::Text { .. })
    }

    /// Returns whether the type is a date, with or without a time.
    pub fn is_moment(&self) -> bool {
        matches!(self, Type::Date | Type::Timestamp { .. })
    }

    pub fn scale(&self) -> i16 {
        if let Type::Decimal { scale: Some(scale), .. } = self { *scale } else { 0 }
    }

    pub fn collation(&self) -> Collation {
        match self {
            Type::Text { collation, .. } => *collation,
            _ => Collation::Binary,
        }
    }

    /// Returns the type without the limits of its declaration, such as the length of a `VARCHAR`.
    pub fn unlimited(&self, dialect: Dialect) -> Type {
        match self {
            Type::Text { collation, .. } => {
                Type::Text { length: None, is_padded: false, collation: *collation }
            }
            Type::Decimal { .. } => Type::decimal(self.scale(), dialect),
            Type::Timestamp { has_zone, .. } => Type::Timestamp { digits: 6, has_zone: *has_zone },
            _ => self.clone(),
        }
    }

    /// Returns the type that keeps all digits of a decimal, or else the same type.
    pub fn unrounded(&self) -> Type {
        if matches!(self, Type::Decimal { .. }) { Type::NUMERIC } else { self.clone() }
    }

    pub fn time_format(&self, dialect: Dialect) -> TimeFormat {
        match self {
            Type::Time { digits } | Type::Timestamp { digits, .. } if dialect.is_mysql() => {
                TimeFormat::Digits(*digits)
            }
            Type::Timestamp { has_zone: true, .. } => TimeFormat::Zoned,
            _ => TimeFormat::Shortest,
        }
    }

    /// Returns the type that holds the values of both, as in the branches of a `CASE` or a `UNION`.
    pub fn common(&self, other: &Type, dialect: Dialect) -> Option<Type> {
        use Type::{Bool, Date, Int, Real, Text, Time, Timestamp, Unknown};
        Some(match (self, other) {
            (Unknown, known @ Text { .. }) | (known @ Text { .. }, Unknown) => known.unlimited(dialect),
            (Unknown, known @ Type::Decimal { .. }) | (known @ Type::Decimal { .. }, Unknown) => {
                known.unlimited(dialect)
            }
            (Unknown, known) | (known, Unknown) => known.clone(),
            _ if self == other => self.clone(),
            (Bool, known) | (known, Bool) if dialect.is_mysql() => Type::INT.common(known, dialect)?,
            (Int { bits: one, .. }, Int { bits: other, .. }) => {
                Int { bits: if dialect.is_mysql() { 64 } else { *one.max(other) }, is_unsigned: false }
            }
            _ if self.is_exact() && other.is_exact() => {
                Type::decimal(self.scale().max(other.scale()), dialect)
            }
            (Real, exact) | (exact, Real) if exact.is_exact() && !dialect.is_mysql() => Real,
            _ if self.is_number() && other.is_number() => Type::Double,
            (Text { collation: one, .. }, Text { collation: other, .. }) => {
                let collation = if one == other { *one } else { Collation::Binary };
                Text { length: None, is_padded: false, collation }
            }
            (Date, time @ Timestamp { .. }) | (time @ Timestamp { .. }, Date) => time.clone(),
            (Timestamp { digits, has_zone }, Timestamp { digits: other, has_zone: other_has_zone }) => {
                Timestamp { digits: *digits.max(other), has_zone: has_zone | other_has_zone }
            }
            (Time { digits }, Time { digits: other }) => Time { digits: *digits.max(other) },
            (Type::Json { .. }, Type::Json { .. }) => Type::JSON,
            (Type::Array(one), Type::Array(other)) => Type::Array(Rc::new(one.common(other, dialect)?)),
            _ if dialect.is_mysql() => Type::text(dialect),
            _ => return None,
        })
    }
}

impl fmt::Display for Type {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        let name = match self {
            Type::Unknown => "unknown",
            Type::Bool => "boolean",
            Type::Int { bits, is_unsigned } => {
                let name = match bits {
                    8 => "tinyint",
                    16 => "smallint",
                    24 => "mediumint",
                    32 => "integer",
                    _ => "bigint",
                };
                return write!(out, "{name}{}", if *is_unsigned { " unsigned" } else { "" });
            }
            Type::Decimal { precision: Some(precision), .. } => {
                return write!(out, "decimal({precision},{})", self.scale());
            }
            Type::Decimal { .. } => "decimal",
            Type::Real => "real",
            Type::Double => "double precision",
            Type::Text { length: Some(length), is_padded, .. } => {
                return write!(out, "{}({length})", if *is_padded { "char" } else { "varchar" });
            }
            Type::Text { .. } => "text",
            Type::Bytes => "bytes",
            Type::Date => "date",
            Type::Time { .. } => "time",
            Type::Timestamp { has_zone: false, .. } => "timestamp",
            Type::Timestamp { .. } => "timestamptz",
            Type::Interval => "interval",
            Type::Uuid => "uuid",
            Type::Json { .. } => "json",
            Type::Enum(own) if own.name.is_empty() => {
                return write!(out, "enum('{}')", own.labels.join("','"));
            }
            Type::Enum(own) => &own.name,
            Type::Array(element) => return write!(out, "{element}[]"),
        };
        out.write_str(name)
    }
}
