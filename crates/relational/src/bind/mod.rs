//! Resolves the names and types of a syntax tree, and turns it into a [plan](crate::plan).

mod aggregates;
mod calls;
mod exprs;
mod from;
mod modify;
mod operators;
mod query;
mod select;
mod types;

pub use modify::{Action, Conflict, Modify};
pub use types::{collation_named, serial_type};

use crate::Dialect;
use crate::cast::{self, Coercion};
use crate::error::{Result, fail};
use crate::expr::{Expr, OWN_ROW, Op, Source};
use crate::plan::{Query, Total, WindowCall};
use crate::schema::{Schema, Table, choices};
use crate::types::Type;
use faultline_rows::key::IndexId;
use faultline_rows::storage::Purpose;
use sqlparser::ast;
use std::rc::Rc;

/// The deepest nesting of expressions, subqueries and views.
const DEPTH_MAX: usize = 100;
/// Most tables, subqueries and intermediate results of one statement, with its views written out.
const SOURCES_MAX: usize = 2_000;
/// Most tables in one `FROM`.
const JOINED_MAX: usize = 64;
/// Most operators in an expression that has to be written out twice, such as the operand of a `BETWEEN`.
const REPEATED_SIZE_MAX: usize = 2_000;

/// A statement that reads or writes rows.
#[derive(Clone, Debug)]
pub struct Bound {
    /// The writes of its `WITH`. Each runs first, and its returned rows become those of a source.
    pub writes: Vec<(Source, Modify)>,
    pub main: Main,
    pub tables: Vec<IndexId>,
}

#[derive(Clone, Debug)]
pub enum Main {
    Query(Query),
    Modify(Box<Modify>),
}

/// A column that an expression can name.
#[derive(Clone, Debug)]
struct Named {
    /// The name or the alias of its table. Empty for a column of `USING`.
    qualifier: String,
    name: String,
    value: Expr,
    /// Whether it needs its qualifier, and is left out of `*`.
    is_hidden: bool,
}

/// What the expressions of one `SELECT` can use.
#[derive(Default)]
struct Scope<'a> {
    columns: Vec<Named>,
    /// The names in the select list, where MySQL allows them.
    aliases: Vec<(String, Expr)>,
    /// The source of the totals, and those found so far. `None` where aggregates are not allowed.
    totals: Option<(Source, Vec<Total>)>,
    windows: Option<(Source, Vec<WindowCall>)>,
    named_windows: &'a [ast::NamedWindowDefinition],
}

/// A name that a `WITH` defines.
#[derive(Clone)]
enum Definition<'a> {
    /// A query, which is bound anew wherever it is named, with as many scopes as it had around it.
    Query { cte: &'a ast::Cte, is_recursive: bool, scopes: usize },
    /// Rows that exist when they are read.
    Rows { of: Source, columns: Vec<(String, Type)> },
}

pub struct Binder<'a> {
    pub dialect: Dialect,
    schema: &'a Schema,
    scopes: Vec<Scope<'a>>,
    definitions: Vec<(String, Definition<'a>)>,
    last_source: Source,
    depth: usize,
    /// The tables and views that the statement has named.
    pub reads: Vec<(String, Option<IndexId>)>,
    /// The names that the tables of the view at hand had when it was created.
    former_names: &'a [(String, Option<IndexId>)],
    /// The purpose of scans without a locking clause.
    purpose: Purpose,
    /// The table that MySQL does not allow in a subquery, because the statement writes it.
    target: Option<IndexId>,
    /// The tables that a `WITH` has written.
    written: Vec<IndexId>,
    pub has_weaker_lock: bool,
    /// The values of the parameters `#0`, `#1` and so on, as a prepared statement has renamed them.
    pub arguments: Option<&'a [Expr]>,
    /// Whether the statement is MySQL's `INSERT IGNORE`.
    ignores_errors: bool,
}

impl<'a> Binder<'a> {
    pub fn new(schema: &'a Schema, dialect: Dialect) -> Binder<'a> {
        Binder {
            dialect,
            schema,
            scopes: Vec::new(),
            definitions: Vec::new(),
            last_source: OWN_ROW,
            depth: 0,
            reads: Vec::new(),
            former_names: &[],
            purpose: Purpose::Read,
            target: None,
            ignores_errors: false,
            written: Vec::new(),
            has_weaker_lock: false,
            arguments: None,
        }
    }

    /// Binds one of a table's own expressions, such as a check.
    pub fn own_expr(&mut self, table: Option<&Table>, expr: &'a ast::Expr) -> Result<Expr> {
        let columns = table.map(|table| table_columns(table, &table.name, OWN_ROW)).unwrap_or_default();
        let bound = self.within(columns, |binder| binder.expr(expr))?;
        if bound.has_subquery() {
            fail!(UNSUPPORTED, "a default, a check or an index cannot have a subquery");
        }
        Ok(bound)
    }

    fn new_source(&mut self) -> Result<Source> {
        if self.last_source >= SOURCES_MAX {
            fail!(
                LIMIT,
                "a statement can have at most {SOURCES_MAX} tables and subqueries, with those of its views"
            );
        }
        self.last_source += 1;
        Ok(self.last_source)
    }

    fn nested<T>(&mut self, bind: impl FnOnce(&mut Self) -> Result<T>) -> Result<T> {
        if self.depth >= DEPTH_MAX {
            fail!(LIMIT, "expressions, subqueries and views can be nested at most {DEPTH_MAX} levels deep");
        }
        self.depth += 1;
        let bound = bind(self);
        self.depth -= 1;
        bound
    }

    /// Binds something in a new scope.
    fn within<T>(&mut self, columns: Vec<Named>, bind: impl FnOnce(&mut Self) -> Result<T>) -> Result<T> {
        self.scopes.push(Scope { columns, ..Scope::default() });
        let bound = bind(self);
        self.scopes.pop();
        bound
    }

    fn scope(&mut self) -> &mut Scope<'a> {
        self.scopes.last_mut().expect("every expression is bound within a scope")
    }

    /// Finds a column, in the innermost scope that has it.
    fn resolve(&self, qualifier: Option<&str>, name: &str) -> Result<Expr> {
        let is_same = |one: &str, other: &str| self.dialect.is_same_name(one, other);
        for scope in self.scopes.iter().rev() {
            let is_visible = |own: &&Named| {
                qualifier.map_or(!own.is_hidden, |qualifier| is_same(&own.qualifier, qualifier))
            };
            let mut found = scope.columns.iter().filter(is_visible).filter(|own| is_same(&own.name, name));
            match (found.next(), found.next()) {
                (Some(one), Some(other)) => {
                    fail!(
                        AMBIGUOUS,
                        "column {name} is ambiguous; write {}.{name} or {}.{name}",
                        one.qualifier,
                        other.qualifier
                    )
                }
                (Some(only), None) => return Ok(only.value.clone()),
                _ => {}
            }
            if let Some((_, value)) =
                scope.aliases.iter().find(|(alias, _)| qualifier.is_none() && is_same(alias, name))
            {
                return repeated(value);
            }
        }
        let all = self.scopes.iter().rev().flat_map(|scope| &scope.columns);
        let mut near =
            all.filter(|own| qualifier.is_none_or(|qualifier| is_same(&own.qualifier, qualifier))).peekable();
        match qualifier {
            Some(qualifier) if near.peek().is_none() => {
                fail!(NO_QUALIFIER, "{qualifier} is no table or alias of this FROM")
            }
            _ => fail!(
                NO_COLUMN,
                "column {name} does not exist{}",
                choices("columns", near.map(|own| &own.name))
            ),
        }
    }

    /// Converts an expression to a type. A constant is converted at once, so that a bad literal fails without any row.
    pub fn coerce(&self, value: Expr, to: &Type, coercion: Coercion) -> Result<Expr> {
        if value.ty == *to && !matches!(to, Type::Decimal { .. }) {
            return Ok(value);
        }
        if !cast::is_allowed(&value.ty, to, coercion, self.dialect) {
            match coercion {
                Coercion::Implicit => {
                    fail!(NO_FUNCTION, "this needs a value of type {to}, not {}; add a cast", value.ty)
                }
                Coercion::Assignment | Coercion::Nearest => {
                    fail!(TYPE_MISMATCH, "this needs a value of type {to}, not {}; add a cast", value.ty)
                }
                Coercion::Explicit => fail!(NO_CAST, "a value of type {} cannot be cast to {to}", value.ty),
            }
        }
        let value = if to.is_text() { self.shown(value) } else { value };
        Ok(match value.as_constant() {
            Some(constant) => Expr::constant(cast::cast(constant, to, coercion, self.dialect)?, to.clone()),
            None => Expr::new(Op::Cast(coercion), vec![value], to.clone()),
        })
    }

    /// Rounds one of MySQL's computed decimals to the scale of its type. Until then it has more digits.
    fn shown(&self, value: Expr) -> Expr {
        match &value.ty {
            ty @ Type::Decimal { precision: None, scale: Some(_) } if value.as_constant().is_none() => {
                let ty = ty.clone();
                Expr::new(Op::Cast(Coercion::Implicit), vec![value], ty)
            }
            _ => value,
        }
    }

    /// Gives a literal whose context has not given it a type that of a text.
    fn typed(&self, value: Expr) -> Result<Expr> {
        let is_literal =
            value.ty == Type::Unknown && value.as_constant().is_some_and(|constant| !constant.is_null());
        if is_literal { self.coerce(value, &Type::text(self.dialect), Coercion::Implicit) } else { Ok(value) }
    }

    fn common_type<'t>(&self, mut types: impl Iterator<Item = &'t Type>) -> Result<Type> {
        types.try_fold(Type::Unknown, |common, next| {
            common
                .common(next, self.dialect)
                .map_or_else(|| fail!(TYPE_MISMATCH, "the types {common} and {next} cannot be matched"), Ok)
        })
    }

    /// Converts expressions to their common type.
    fn unified(&self, values: Vec<Expr>) -> Result<(Vec<Expr>, Type)> {
        let is_null = |value: &Expr| value.as_constant().is_some_and(|constant| constant.is_null());
        let ty = match self.common_type(values.iter().map(|value| &value.ty))? {
            Type::Unknown if !values.iter().all(is_null) => Type::text(self.dialect),
            ty => ty,
        };
        let values = values.into_iter().map(|value| self.coerce(value, &ty, Coercion::Implicit));
        Ok((values.collect::<Result<_>>()?, ty))
    }

    pub fn as_condition(&self, value: Expr) -> Result<Expr> {
        self.coerce(
            value,
            &Type::Bool,
            if self.dialect.is_mysql() { Coercion::Implicit } else { Coercion::Assignment },
        )
    }

    fn condition(&mut self, expr: &'a ast::Expr) -> Result<Expr> {
        let value = self.expr(expr)?;
        self.as_condition(value)
    }

    fn conditions(&mut self, expr: Option<&'a ast::Expr>) -> Result<Vec<Expr>> {
        expr.map_or(Ok(Vec::new()), |expr| Ok(self.condition(expr)?.conjuncts()))
    }

    /// Looks a table up, and notes that the statement uses it.
    fn table(&mut self, name: &str) -> Result<Rc<Table>> {
        let former = self
            .former_names
            .iter()
            .find(|(own, _)| own == name)
            .and_then(|(_, id)| self.schema.table_by_id((*id)?));
        let table = former.cloned().map_or_else(|| self.schema.table(name), Ok)?;
        if self.written.contains(&table.id) {
            fail!(UNSUPPORTED, "naming {name} after a WITH has written it is not supported");
        }
        self.reads.push((name.to_string(), Some(table.id)));
        Ok(table)
    }
}

/// Copies an expression that is needed twice.
fn repeated(value: &Expr) -> Result<Expr> {
    let has_nested_subquery = value.any(
        &|own| matches!(&own.op, Op::Subquery(subquery) if subquery.query.plan.size() > REPEATED_SIZE_MAX),
    );
    if value.size() > REPEATED_SIZE_MAX || has_nested_subquery {
        fail!(
            LIMIT,
            "an expression that is used several times can have at most {REPEATED_SIZE_MAX} operators"
        );
    }
    Ok(value.clone())
}

fn named_columns<'t>(
    qualifier: &str,
    source: Source,
    columns: impl Iterator<Item = (&'t String, &'t Type)>,
) -> Vec<Named> {
    let named = |(place, (name, ty)): (usize, (&String, &Type))| Named {
        qualifier: qualifier.to_string(),
        name: name.clone(),
        value: Expr::column(source, place, ty),
        is_hidden: false,
    };
    columns.enumerate().map(named).collect()
}

fn table_columns(table: &Table, qualifier: &str, source: Source) -> Vec<Named> {
    named_columns(qualifier, source, table.visible().iter().map(|column| (&column.name, &column.ty)))
}
