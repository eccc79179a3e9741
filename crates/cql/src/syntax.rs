//! The syntax tree of CQL. Unquoted names are in lower case.

use crate::types::Type;
use faultline_cells::statement::Level;
use std::cmp::Ordering;
use std::fmt;
use std::rc::Rc;

pub(crate) enum Command {
    Consistency(Level),
    Statement(Box<Statement>),
}

#[derive(Debug)]
pub(crate) enum Statement {
    Select(Rc<Select>),
    /// A single write is an unlogged batch of one.
    Write(Batch),
    Define(Rc<Definition>),
    Use(String),
}

/// The name of a table, an index or a type.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Name {
    pub keyspace: String,
    pub name: String,
}

impl fmt::Display for Name {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        write!(out, "{}{}{}", self.keyspace, if self.keyspace.is_empty() { "" } else { "." }, self.name)
    }
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Term {
    Null,
    Bool(bool),
    Number(String),
    Text(String),
    Blob(Vec<u8>),
    Uuid([u8; 16]),
    List(Vec<Term>),
    /// `{}` is an empty set or an empty map.
    Set(Vec<Term>),
    /// A map, or a value of a user-defined type, whose keys are then names.
    Map(Vec<(Term, Term)>),
    Tuple(Vec<Term>),
    Column(String),
    /// A parameter of a request, by its place.
    Parameter(usize),
    /// The argument of `COUNT(*)`.
    Star,
    Call(String, Vec<Term>),
    Cast(Box<Term>, Type),
    /// An operator, one of `+ - * / %`, between two terms.
    Arithmetic(Box<Term>, char, Box<Term>),
    Element(Box<Term>, Box<Term>),
    Field(Box<Term>, String),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Operator {
    Equal,
    NotEqual,
    Less,
    AtMost,
    Greater,
    AtLeast,
    In,
    Contains,
    ContainsKey,
}

impl Operator {
    pub fn is_slice(self) -> bool {
        self.is_lower_bound() || matches!(self, Operator::Less | Operator::AtMost)
    }

    pub fn is_lower_bound(self) -> bool {
        matches!(self, Operator::Greater | Operator::AtLeast)
    }

    /// Returns whether the relation holds if its left side compares to a value of its right side in this way.
    pub fn accepts(self, ordering: Ordering) -> bool {
        match self {
            Operator::Equal | Operator::In | Operator::Contains | Operator::ContainsKey => ordering.is_eq(),
            Operator::NotEqual => ordering.is_ne(),
            Operator::Less => ordering.is_lt(),
            Operator::AtMost => ordering.is_le(),
            Operator::Greater => ordering.is_gt(),
            Operator::AtLeast => ordering.is_ge(),
        }
    }
}

/// One part of a `WHERE` or an `IF`. Only `IN` has other than one value.
#[derive(Clone, Debug)]
pub(crate) struct Relation {
    pub left: Term,
    pub operator: Operator,
    pub values: Vec<Term>,
}

#[derive(Debug)]
pub(crate) struct Select {
    pub table: Name,
    pub is_distinct: bool,
    /// The terms with their aliases. Empty for `*`.
    pub selectors: Vec<(Term, Option<String>)>,
    pub relations: Vec<Relation>,
    pub group_by: Vec<String>,
    /// The columns, each with whether it descends.
    pub order_by: Vec<(String, bool)>,
    pub per_partition_limit: Option<usize>,
    pub limit: Option<usize>,
    pub allows_filtering: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BatchKind {
    Single,
    Logged,
    Unlogged,
    Counter,
}

#[derive(Debug)]
pub(crate) struct Batch {
    pub kind: BatchKind,
    pub using: Using,
    pub writes: Vec<Write>,
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Using {
    pub timestamp: Option<i64>,
    pub ttl_s: Option<i64>,
}

#[derive(Debug)]
pub(crate) struct Write {
    pub table: Name,
    pub action: Action,
    pub using: Using,
    pub relations: Vec<Relation>,
    pub condition: Option<Condition>,
}

#[derive(Debug)]
pub(crate) enum Action {
    Insert(Vec<(String, Term)>),
    /// The targets with their new values. `a += b` is `a = a + b`.
    Update(Vec<(Term, Term)>),
    /// The columns or elements to delete. Empty for whole rows.
    Delete(Vec<Term>),
}

#[derive(Debug)]
pub(crate) enum Condition {
    Exists,
    NotExists,
    Columns(Vec<Relation>),
}

/// A schema change.
#[derive(Debug)]
pub(crate) struct Definition {
    pub change: Change,
    /// Whether it says `IF EXISTS` or `IF NOT EXISTS`.
    pub is_optional: bool,
}

#[derive(Debug)]
pub(crate) enum Change {
    CreateKeyspace(String),
    DropKeyspace(String),
    CreateTable(TableDefinition),
    AlterTable(Name, Alteration),
    DropTable(Name),
    Truncate(Name),
    CreateIndex {
        name: Option<String>,
        table: Name,
        column: String,
        target: Option<IndexTarget>,
        is_sai: bool,
    },
    DropIndex(Name),
    CreateType(Name, Vec<(String, Type)>),
    DropType(Name),
}

#[derive(Debug)]
pub(crate) struct TableDefinition {
    pub name: Name,
    pub columns: Vec<ColumnDefinition>,
    pub partition_key: Vec<String>,
    pub clustering: Vec<String>,
    /// The `CLUSTERING ORDER`: columns, each with whether it descends.
    pub order: Vec<(String, bool)>,
    pub options: Vec<TableOption>,
    /// The columns that SQL's `KEY` indexes.
    pub indexed: Vec<String>,
}

#[derive(Debug)]
pub(crate) struct ColumnDefinition {
    pub name: String,
    pub kind: Type,
    pub is_static: bool,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum TableOption {
    DefaultTtl { seconds: i64 },
    Grace { seconds: i64 },
}

/// A change of a table. `is_optional` stands for an `IF EXISTS` or `IF NOT EXISTS` about its columns.
#[derive(Debug)]
pub(crate) enum Alteration {
    Add { columns: Vec<ColumnDefinition>, is_optional: bool },
    Drop { columns: Vec<String>, is_optional: bool },
    Rename(Vec<(String, String)>),
    Options(Vec<TableOption>),
}

/// The part of a column that an index covers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum IndexTarget {
    Full,
    Values,
    Keys,
    Entries,
}
