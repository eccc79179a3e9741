//! Binds queries: `WITH`, set operations, `VALUES`, and the clauses that follow a query's body.

use super::{Binder, Bound, Definition, Main, named_columns};
use crate::cast::Coercion;
use crate::error::{Result, fail, refuse, unsupported};
use crate::expr::{Expr, Source};
use crate::plan::{Combination, Combine, Plan, Query};
use crate::types::Type;
use faultline_rows::value::Value;
use sqlparser::ast::{self, SetExpr};

/// The clauses that follow a query's body.
#[derive(Clone, Copy, Default)]
pub(super) struct Tail<'a> {
    pub order: &'a [ast::OrderByExpr],
    pub offset: u64,
    pub count: Option<u64>,
    pub locks: &'a [ast::LockClause],
}

impl Tail<'_> {
    pub fn limited(&self, plan: Plan) -> Plan {
        match (self.offset, self.count) {
            (0, None) => plan,
            (offset, count) => Plan::Limit { input: Box::new(plan), offset, count },
        }
    }
}

fn write_of(body: &SetExpr) -> Option<&ast::Statement> {
    match body {
        SetExpr::Insert(statement) | SetExpr::Update(statement) | SetExpr::Delete(statement) => {
            Some(statement)
        }
        _ => None,
    }
}

impl<'a> Binder<'a> {
    /// Binds a statement that reads or writes rows.
    pub fn statement(mut self, statement: &'a ast::Statement) -> Result<Bound> {
        let mut writes = Vec::new();
        let main = match statement {
            ast::Statement::Query(query) => {
                for cte in query.with.iter().flat_map(|with| &with.cte_tables) {
                    let Some(write) = write_of(&cte.query.body) else {
                        self.define(cte, query.with.as_ref().is_some_and(|with| with.recursive));
                        continue;
                    };
                    let (modify, of) = (self.modify(write)?, self.new_source()?);
                    let columns = modify
                        .returning
                        .iter()
                        .flatten()
                        .map(|(name, value)| (name.clone(), value.ty.clone()));
                    let columns = self.renamed(columns.collect(), Some(&cte.alias))?;
                    self.definitions
                        .push((self.dialect.name(&cte.alias.name), Definition::Rows { of, columns }));
                    self.written.push(modify.table.id);
                    writes.push((of, modify));
                }
                match write_of(&query.body) {
                    Some(write) => Main::Modify(Box::new(self.modify(write)?)),
                    None => Main::Query(self.query_without_definitions(query)?),
                }
            }
            _ => Main::Modify(Box::new(self.modify(statement)?)),
        };
        let mut tables = Vec::from_iter(self.reads.iter().filter_map(|(_, table)| *table));
        tables.sort_unstable();
        tables.dedup();
        Ok(Bound { writes, main, tables })
    }

    fn define(&mut self, cte: &'a ast::Cte, is_recursive: bool) {
        let definition = Definition::Query { cte, is_recursive, scopes: self.scopes.len() };
        self.definitions.push((self.dialect.name(&cte.alias.name), definition));
    }

    pub fn query(&mut self, query: &'a ast::Query) -> Result<Query> {
        let known = self.definitions.len();
        if let Some(with) = &query.with {
            with.cte_tables.iter().for_each(|cte| self.define(cte, with.recursive));
        }
        let bound = self.nested(|binder| binder.query_without_definitions(query));
        self.definitions.truncate(known);
        bound
    }

    fn query_without_definitions(&mut self, query: &'a ast::Query) -> Result<Query> {
        let tail = self.tail(query)?;
        match &*query.body {
            SetExpr::Select(select) => self.select(select, tail),
            body => {
                let rows = self.body(body)?;
                self.followed_by(rows, tail)
            }
        }
    }

    fn tail(&mut self, query: &'a ast::Query) -> Result<Tail<'a>> {
        refuse(&[
            (
                query.fetch.as_ref().is_some_and(|fetch| fetch.with_ties || fetch.percent),
                "FETCH with TIES or PERCENT",
            ),
            (
                query.for_clause.is_some() || query.settings.is_some() || query.format_clause.is_some(),
                "this clause after a query",
            ),
        ])?;
        let order = match query.order_by.as_ref().map(|order| &order.kind) {
            Some(ast::OrderByKind::Expressions(keys)) => &keys[..],
            Some(ast::OrderByKind::All(_)) => return unsupported("ORDER BY ALL"),
            None => &[],
        };
        let (count, offset) = match &query.limit_clause {
            Some(ast::LimitClause::LimitOffset { limit, offset, .. }) => {
                (limit.as_ref(), offset.as_ref().map(|offset| &offset.value))
            }
            Some(ast::LimitClause::OffsetCommaLimit { offset, limit }) => (Some(limit), Some(offset)),
            None => (None, None),
        };
        let count = match query.fetch.as_ref().map(|fetch| fetch.quantity.as_ref()) {
            Some(None) => Some(1),
            fetched => fetched.flatten().or(count).map_or(Ok(None), |count| self.count(count))?,
        };
        let offset = offset.map_or(Ok(None), |offset| self.count(offset))?.unwrap_or(0);
        Ok(Tail { order, offset, count, locks: &query.locks })
    }

    /// Evaluates the number of a `LIMIT`, an `OFFSET` or a window frame. `None` stands for `NULL`.
    pub fn count(&mut self, expr: &'a ast::Expr) -> Result<Option<u64>> {
        let value = self.own_expr(None, expr)?;
        match crate::execute::constant(
            &self.coerce(value, &Type::NUMERIC, Coercion::Implicit)?,
            self.dialect,
        )? {
            Value::Null => Ok(None),
            number => match number.as_double().filter(|number| *number >= 0.0) {
                Some(number) => Ok(Some(libm::round(number) as u64)),
                None => fail!(NEGATIVE_LIMIT, "a number of rows cannot be negative"),
            },
        }
    }

    /// Sorts and limits the rows of a query that is no plain `SELECT`.
    fn followed_by(&mut self, mut rows: Query, tail: Tail<'a>) -> Result<Query> {
        refuse(&[(!tail.locks.is_empty(), "locking the result of a set operation")])?;
        let columns = named_columns("", rows.source, rows.columns.iter().map(|(name, ty)| (name, ty)));
        let items = Vec::from_iter(columns.iter().map(|own| (own.name.clone(), own.value.clone())));
        let keys = self.within(columns, |binder| binder.order(tail.order, &items))?;
        if !keys.is_empty() {
            rows.plan = Plan::Sort { input: Box::new(rows.plan), keys };
        }
        Ok(Query { plan: tail.limited(rows.plan), ..rows })
    }

    fn body(&mut self, body: &'a SetExpr) -> Result<Query> {
        self.nested(|binder| match body {
            SetExpr::Select(select) => binder.select(select, Tail::default()),
            SetExpr::Query(query) => binder.query(query),
            SetExpr::Values(values) => binder.values(values),
            SetExpr::SetOperation { left, op, set_quantifier, right } => {
                let combination = match op {
                    ast::SetOperator::Union => Combination::Union,
                    ast::SetOperator::Intersect => Combination::Intersect,
                    ast::SetOperator::Except | ast::SetOperator::Minus => Combination::Except,
                };
                let (left, right, source) = (binder.body(left)?, binder.body(right)?, binder.new_source()?);
                let types = left
                    .columns
                    .iter()
                    .zip(&right.columns)
                    .map(|(one, other)| binder.common_type([&one.1, &other.1].into_iter()));
                let types = types.collect::<Result<_>>()?;
                binder.combine(combination, set_quantifier, source, [left, right], types)
            }
            SetExpr::Insert(_) | SetExpr::Update(_) | SetExpr::Delete(_) => {
                unsupported("a write within a subquery")
            }
            _ => unsupported(body),
        })
    }

    fn combine(
        &mut self,
        combination: Combination,
        quantifier: &ast::SetQuantifier,
        source: Source,
        sides: [Query; 2],
        types: Vec<Type>,
    ) -> Result<Query> {
        let [left, right] = sides;
        if left.columns.len() != right.columns.len() {
            fail!(
                COLUMN_COUNT,
                "both sides must have the same number of columns, not {} and {}",
                left.columns.len(),
                right.columns.len()
            );
        }
        let columns = left.columns.iter().map(|(name, _)| name.clone()).zip(types.iter().cloned()).collect();
        let mut converted = |side: Query| {
            if side.columns.iter().map(|(_, ty)| ty).eq(&types) {
                return Ok(side);
            }
            let values = side
                .column_exprs()
                .into_iter()
                .zip(&types)
                .map(|(value, ty)| Ok((String::new(), self.coerce(value, ty, Coercion::Implicit)?)));
            let values = values.collect::<Result<_>>()?;
            self.project(side.plan, values)
        };
        let (left, right, is_distinct) =
            (converted(left)?, converted(right)?, *quantifier != ast::SetQuantifier::All);
        Ok(Query {
            plan: Plan::Combine(Box::new(Combine { combination, is_distinct, source, left, right })),
            source,
            columns,
        })
    }

    fn values(&mut self, values: &'a ast::Values) -> Result<Query> {
        let mut columns: Vec<Vec<Expr>> =
            vec![Vec::new(); values.rows.first().map_or(0, |row| row.content.len())];
        for row in &values.rows {
            if row.content.len() != columns.len() {
                fail!(VALUE_COUNT, "all rows of VALUES must have {} values, like the first", columns.len());
            }
            let row = self.within(Vec::new(), |binder| binder.exprs(&row.content))?;
            columns.iter_mut().zip(row).for_each(|(column, value)| column.push(value));
        }
        let (mut rows, mut named) = (vec![Vec::new(); values.rows.len()], Vec::new());
        for (place, column) in columns.into_iter().enumerate() {
            let (column, ty) = self.unified(column)?;
            rows.iter_mut().zip(column).for_each(|(row, value)| row.push(value));
            named.push((
                if self.dialect.is_mysql() {
                    format!("column_{place}")
                } else {
                    format!("column{}", place + 1)
                },
                ty,
            ));
        }
        let source = self.new_source()?;
        Ok(Query { plan: Plan::Rows { source, rows }, source, columns: named })
    }

    pub(super) fn project(&mut self, input: Plan, items: Vec<(String, Expr)>) -> Result<Query> {
        let (source, columns) = (
            self.new_source()?,
            items.iter().map(|(name, value)| (name.clone(), value.ty.clone())).collect(),
        );
        let plan = Plan::Project {
            input: Box::new(input),
            source,
            columns: items.into_iter().map(|(_, value)| value).collect(),
        };
        Ok(Query { plan, source, columns })
    }

    /// Gives columns the names that an alias such as `t (a, b)` lists.
    pub(super) fn renamed(
        &self,
        mut columns: Vec<(String, Type)>,
        alias: Option<&ast::TableAlias>,
    ) -> Result<Vec<(String, Type)>> {
        let names = alias.map_or(&[][..], |alias| &alias.columns);
        if names.len() > columns.len() {
            fail!(
                NOT_SELECTED,
                "the alias names {} columns, and there are only {}",
                names.len(),
                columns.len()
            );
        }
        columns.iter_mut().zip(names).for_each(|((name, _), new)| *name = self.dialect.name(&new.name));
        Ok(columns)
    }

    /// Binds the query that a `WITH` has given a name. `None` if none has.
    pub(super) fn defined(&mut self, name: &str) -> Result<Option<Query>> {
        let Some(place) = self.definitions.iter().rposition(|(own, _)| self.dialect.is_same_name(own, name))
        else {
            return Ok(None);
        };
        let (cte, is_recursive, scopes) = match self.definitions[place].1.clone() {
            Definition::Rows { of, columns } => {
                let source = self.new_source()?;
                return Ok(Some(Query { plan: Plan::Working { source, of }, source, columns }));
            }
            Definition::Query { cte, is_recursive, scopes } => (cte, is_recursive, scopes),
        };
        // It sees only what was there where it was written.
        let (later, inner) = (self.definitions.split_off(place), self.scopes.split_off(scopes));
        let bound = if is_recursive { self.recursive(name, cte) } else { self.query(&cte.query) };
        self.definitions.truncate(place);
        self.definitions.extend(later);
        self.scopes.extend(inner);
        let query = bound?;
        Ok(Some(Query { columns: self.renamed(query.columns, Some(&cte.alias))?, ..query }))
    }

    fn recursive(&mut self, name: &str, cte: &'a ast::Cte) -> Result<Query> {
        let (SetExpr::SetOperation { left, op: ast::SetOperator::Union, set_quantifier, right }, None) =
            (&*cte.query.body, &cte.query.with)
        else {
            return self.query(&cte.query);
        };
        let (first, source) = (self.body(left)?, self.new_source()?);
        let widened = |(name, ty): &(String, Type)| match ty {
            Type::Int { .. } if self.dialect.is_mysql() => (name.clone(), Type::BIGINT),
            _ => (name.clone(), ty.unlimited(self.dialect)),
        };
        let columns = self.renamed(first.columns.iter().map(widened).collect(), Some(&cte.alias))?;
        let types = columns.iter().map(|(_, ty)| ty.clone()).collect();
        self.definitions.push((name.to_string(), Definition::Rows { of: source, columns }));
        let step = self.body(right)?;
        if !step.plan.correlated().contains(&source) {
            self.definitions.pop();
            return self.query(&cte.query);
        }
        let (rows, tail) = (
            self.combine(Combination::Recursive, set_quantifier, source, [first, step], types)?,
            self.tail(&cte.query)?,
        );
        self.followed_by(rows, tail)
    }
}
