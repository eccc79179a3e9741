//! Binds `FROM`: tables, views, subqueries and joins.

use super::calls::arguments_of;
use super::{Binder, JOINED_MAX, Named, named_columns};
use crate::cast::Coercion;
use crate::error::{Result, fail, refuse, unsupported};
use crate::expr::{Comparison, Expr, Op};
use crate::plan::{Access, Plan, Query, Scan};
use crate::schema::View;
use crate::types::Type;
use faultline_rows::value::Value;
use sqlparser::ast::{self, JoinConstraint, JoinOperator, TableFactor};

/// A plan, with the columns that it brings into scope.
pub(super) type Relation = (Plan, Vec<Named>);

impl<'a> Binder<'a> {
    pub(super) fn from(
        &mut self,
        list: impl IntoIterator<Item = &'a ast::TableWithJoins>,
    ) -> Result<Relation> {
        let (mut inputs, mut columns) = (Vec::new(), Vec::new());
        for item in list {
            let (plan, own) = self.joined(item, &columns)?;
            self.check_names(&columns, &own)?;
            inputs.push(plan);
            columns.extend(own);
        }
        let plan = if inputs.len() > 1 {
            Plan::Inner { inputs, conditions: Vec::new() }
        } else {
            inputs.pop().unwrap_or_default()
        };
        check_joined(&plan)?;
        Ok((plan, columns))
    }

    fn check_names(&self, left: &[Named], right: &[Named]) -> Result<()> {
        let mut names = Vec::from_iter(right.iter().map(|own| &own.qualifier).filter(|own| !own.is_empty()));
        names.dedup();
        match names.into_iter().find(|name| left.iter().any(|own| own.qualifier == **name)) {
            Some(name) => fail!(ALIAS_TWICE, "{name} stands twice in FROM; give one of them an alias"),
            None => Ok(()),
        }
    }

    /// `before` are the columns to the left, which a lateral subquery can use.
    fn joined(&mut self, item: &'a ast::TableWithJoins, before: &[Named]) -> Result<Relation> {
        let mut left = self.factor(&item.relation, before)?;
        for join in &item.joins {
            let right = self.factor(&join.relation, &[before, &left.1].concat())?;
            self.check_names(&left.1, &right.1)?;
            left = self.join(left, &join.join_operator, right)?;
            check_joined(&left.0)?;
        }
        Ok(left)
    }

    fn join(
        &mut self,
        (left, mut columns): Relation,
        operator: &'a JoinOperator,
        (right, others): Relation,
    ) -> Result<Relation> {
        use JoinOperator::{
            CrossJoin, FullOuter, Inner, Join, Left, LeftOuter, Right, RightOuter, StraightJoin,
        };
        let (keeps_left, keeps_right, constraint) = match operator {
            Join(own) | Inner(own) | CrossJoin(own) | StraightJoin(own) => (false, false, own),
            Left(own) | LeftOuter(own) => (true, false, own),
            Right(own) | RightOuter(own) => (false, true, own),
            FullOuter(_) if self.dialect.is_mysql() => {
                fail!(SYNTAX, "MySQL has no FULL JOIN; use a UNION of two joins")
            }
            FullOuter(own) => (true, true, own),
            _ => return unsupported("this kind of join"),
        };
        let shared = match constraint {
            JoinConstraint::Using(names) => names.iter().map(|name| self.dialect.last_name(name)).collect(),
            JoinConstraint::Natural => {
                let is_shared = |own: &&Named| {
                    !own.is_hidden
                        && others.iter().any(|other| self.dialect.is_same_name(&other.name, &own.name))
                };
                columns.iter().filter(is_shared).map(|own| own.name.clone()).collect()
            }
            JoinConstraint::UsingAlias(..) => return unsupported("an alias for USING"),
            JoinConstraint::None
                if keeps_left
                    || keeps_right
                    || !self.dialect.is_mysql() && !matches!(operator, CrossJoin(_)) =>
            {
                fail!(SYNTAX, "this JOIN needs ON or USING; CROSS JOIN pairs all rows")
            }
            JoinConstraint::On(_) | JoinConstraint::None => Vec::new(),
        };
        let (left_count, mut conditions, mut merged) = (columns.len(), Vec::new(), Vec::new());
        columns.extend(others);
        for name in shared {
            let (before, after) = columns.split_at_mut(left_count);
            let (one, other) = (self.hide(before, &name)?, self.hide(after, &name)?);
            conditions.push(self.compare(Comparison::Equal, one.clone(), other.clone())?);
            let value = match (keeps_left, keeps_right) {
                (true, true) => {
                    self.unified(vec![one, other]).map(|(both, ty)| Expr::new(Op::Coalesce, both, ty))?
                }
                (false, true) => other,
                (_, false) => one,
            };
            merged.push(Named { qualifier: String::new(), name, value, is_hidden: false });
        }
        if let JoinConstraint::On(condition) = constraint {
            conditions = self.within(columns.clone(), |binder| binder.conditions(Some(condition)))?;
        }
        let plan = match (keeps_left, keeps_right) {
            (false, false) => Plan::Inner { inputs: vec![left, right], conditions },
            (false, true) => {
                Plan::Outer { left: Box::new(right), right: Box::new(left), conditions, is_full: false }
            }
            (true, is_full) => {
                Plan::Outer { left: Box::new(left), right: Box::new(right), conditions, is_full }
            }
        };
        Ok((plan, [merged, columns].concat()))
    }

    /// Takes a column of `USING` out of `*`, and returns it.
    fn hide(&self, columns: &mut [Named], name: &str) -> Result<Expr> {
        match columns.iter_mut().find(|own| !own.is_hidden && self.dialect.is_same_name(&own.name, name)) {
            Some(column) => {
                column.is_hidden = true;
                Ok(column.value.clone())
            }
            None => fail!(NO_COLUMN, "column {name} of USING must exist on both sides of the join"),
        }
    }

    fn factor(&mut self, factor: &'a TableFactor, before: &[Named]) -> Result<Relation> {
        let (name, alias, query) = match factor {
            TableFactor::Table { name, alias, args: None, sample, partitions, index_directives, .. } => {
                refuse(&[
                    (sample.is_some(), "TABLESAMPLE"),
                    (!partitions.is_empty(), "PARTITION"),
                    (!index_directives.is_empty(), "an index hint"),
                ])?;
                let name = self.dialect.table_name(name);
                let query = self.named(&name)?;
                (name, alias, query)
            }
            TableFactor::Table { name, alias, args: Some(arguments), with_ordinality: false, .. } => {
                let (name, arguments) = (self.dialect.last_name(name), arguments_of(&arguments.args)?);
                let query = self
                    .within(before.to_vec(), |binder| binder.expansion(&name, arguments, alias.as_ref()))?;
                (name, alias, query)
            }
            TableFactor::UNNEST {
                alias, array_exprs, with_offset: false, with_ordinality: false, ..
            } => {
                let query = self.within(before.to_vec(), |binder| {
                    binder.expansion("unnest", array_exprs.iter().collect(), alias.as_ref())
                })?;
                ("unnest".to_string(), alias, query)
            }
            TableFactor::Derived { alias: None, .. } if self.dialect.is_mysql() => {
                fail!(SYNTAX, "a subquery in FROM needs an alias")
            }
            TableFactor::Derived { lateral, subquery, alias, sample: None } => {
                let target = self.target.take();
                let query = self.within(if *lateral { before.to_vec() } else { Vec::new() }, |binder| {
                    binder.query(subquery)
                })?;
                self.target = target;
                (String::new(), alias, query)
            }
            TableFactor::NestedJoin { table_with_joins, alias: None } => {
                return self.nested(|binder| binder.joined(table_with_joins, before));
            }
            _ => return unsupported(factor),
        };
        let qualifier = alias.as_ref().map_or(name, |alias| self.dialect.name(&alias.name));
        let columns = self.renamed(query.columns, alias.as_ref())?;
        Ok((query.plan, named_columns(&qualifier, query.source, columns.iter().map(|(name, ty)| (name, ty)))))
    }

    /// Binds the query of a `WITH`, the view or the table that has a name.
    fn named(&mut self, name: &str) -> Result<Query> {
        if let Some(query) = self.defined(name)? {
            return Ok(query);
        }
        let is_former_table = self.former_names.iter().any(|(own, table)| own == name && table.is_some());
        if let Some(view) = self.schema.find_view(name).filter(|_| !is_former_table) {
            return self.view(view);
        }
        let source = self.new_source()?;
        if self.dialect.is_mysql() && name.eq_ignore_ascii_case("dual") {
            return Ok(Query { source, ..Query::default() });
        }
        let table = self.table(name)?;
        if self.target == Some(table.id) {
            fail!(
                TARGET_IN_SUBQUERY,
                "MySQL cannot write {name} and read it in a subquery; wrap that in SELECT … FROM (…) AS t"
            );
        }
        let columns = table.visible().iter().map(|column| (column.name.clone(), column.ty.clone())).collect();
        let scan =
            Scan { source, table, purpose: self.purpose, access: Access::default(), conditions: Vec::new() };
        Ok(Query { plan: Plan::Scan(Box::new(scan)), source, columns })
    }

    pub fn view(&mut self, view: &'a View) -> Result<Query> {
        self.reads.push((view.name.clone(), None));
        let (definitions, scopes) = (std::mem::take(&mut self.definitions), std::mem::take(&mut self.scopes));
        let former_names = std::mem::replace(
            &mut self.former_names,
            if self.dialect.is_mysql() { &[] } else { &view.reads },
        );
        let bound = self.query(&view.query);
        (self.definitions, self.scopes, self.former_names) = (definitions, scopes, former_names);
        match bound {
            // A column that its table got later is not part of it.
            Ok(query) if query.columns.len() >= view.columns.len() => Ok(Query {
                columns: view
                    .columns
                    .iter()
                    .cloned()
                    .zip(query.columns.into_iter().map(|(_, ty)| ty))
                    .collect(),
                ..query
            }),
            Err(error) if error.code() == Some(crate::error::Code::LIMIT) => Err(error),
            _ => fail!(
                DEPENDED_ON,
                "view {} needs a table or a column that is gone or renamed; drop the view first",
                view.name
            ),
        }
    }

    /// Binds `generate_series` or `unnest`.
    fn expansion(
        &mut self,
        name: &str,
        arguments: Vec<&'a ast::Expr>,
        alias: Option<&ast::TableAlias>,
    ) -> Result<Query> {
        let (mut arguments, source) = (self.exprs(arguments)?, self.new_source()?);
        let ty = match (name, &arguments[..]) {
            ("unnest", [Expr { ty: Type::Array(element), .. }]) => (**element).clone(),
            ("generate_series", [_, _] | [_, _, _]) if !self.dialect.is_mysql() => {
                let step = if arguments.len() > 2 {
                    arguments.remove(2)
                } else {
                    Expr::constant(Value::Int(1), Type::INT)
                };
                let (ty, step_type) = match self.common_type(arguments.iter().map(|own| &own.ty))? {
                    own @ Type::Timestamp { .. } => (own, Type::Interval),
                    Type::Date | Type::Unknown => {
                        (Type::Timestamp { digits: 6, has_zone: true }, Type::Interval)
                    }
                    own if own.is_exact() => {
                        self.common_type([&own, &step.ty].into_iter()).map(|own| (own.clone(), own))?
                    }
                    own => fail!(NO_FUNCTION, "generate_series needs numbers or timestamps, not {own}"),
                };
                let converted = arguments.into_iter().chain([step]).zip([&ty, &ty, &step_type]);
                arguments = converted
                    .map(|(value, ty)| self.coerce(value, ty, Coercion::Implicit))
                    .collect::<Result<_>>()?;
                ty
            }
            _ => fail!(
                NO_FUNCTION,
                "the table function {name} does not exist with these arguments, or is not supported"
            ),
        };
        let name = alias.map_or(name.to_string(), |alias| self.dialect.name(&alias.name));
        Ok(Query { plan: Plan::Expand { source, arguments }, source, columns: vec![(name, ty)] })
    }
}

fn check_joined(plan: &Plan) -> Result<()> {
    if plan.outputs().len() > JOINED_MAX {
        fail!(LIMIT, "one FROM can join at most {JOINED_MAX} tables");
    }
    Ok(())
}
