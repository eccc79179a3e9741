//! Binds aggregates and window functions. Each becomes a column of a source that an operator of its `SELECT` fills.

use super::calls::arguments_of;
use super::{Binder, repeated};
use crate::arithmetic::Arithmetic::{self, Divide, Multiply, Subtract};
use crate::cast::Coercion;
use crate::error::{Result, fail, refuse, unsupported};
use crate::expr::{Comparison, Expr};
use crate::plan::{Aggregation, Edge, SortKey, Total, WindowCall, WindowFunction};
use crate::types::Type;
use faultline_rows::value::Value;
use sqlparser::ast;
use std::rc::Rc;

#[rustfmt::skip]
const AGGREGATES: &[&str] = &[
    "count", "sum", "avg", "min", "max", "any_value", "bool_and", "every", "bool_or", "group_concat", "string_agg",
    "array_agg", "json_agg", "jsonb_agg", "json_arrayagg", "var_pop", "var_samp", "variance", "stddev_pop", "stddev_samp", "stddev",
];

#[rustfmt::skip]
const WINDOW_FUNCTIONS: &[&str] = &[
    "row_number", "rank", "dense_rank", "percent_rank", "cume_dist", "ntile", "lag", "lead", "first_value", "last_value", "nth_value",
];

fn int(number: i64) -> Expr {
    Expr::constant(Value::Int(number), Type::INT)
}

impl<'a> Binder<'a> {
    /// Returns `None` if the call is of a scalar function.
    pub(super) fn aggregate_or_window(
        &mut self,
        name: &str,
        call: &'a ast::Function,
        list: &'a ast::FunctionArgumentList,
    ) -> Result<Option<Expr>> {
        match (AGGREGATES.contains(&name), WINDOW_FUNCTIONS.contains(&name), &call.over) {
            (false, false, None) => return Ok(None),
            (false, false, Some(_)) => {
                fail!(WRONG_OBJECT, "{name} is no aggregate or window function, or is not supported")
            }
            (_, true, None) => fail!(WRONG_OBJECT, "{name} needs an OVER clause"),
            (_, _, Some(_)) if self.scope().windows.is_none() => {
                fail!(
                    MISPLACED_WINDOW,
                    "a window function can only stand in the select list and in ORDER BY; use a subquery"
                )
            }
            (_, _, None) if self.scope().totals.is_none() => {
                fail!(
                    MISPLACED_AGGREGATE,
                    "{name} can only stand in the select list, HAVING and ORDER BY, and not within another aggregate"
                )
            }
            _ => {}
        }
        // The arguments of a window function can have aggregates. Nothing else can be nested.
        let windows = self.scope().windows.take();
        let totals = self.scope().totals.take_if(|_| call.over.is_none());
        let (total, window) =
            (self.total_of(call, list)?, call.over.as_ref().map(|over| self.window(over)).transpose()?);
        self.scope().windows = windows;
        if totals.is_some() {
            self.scope().totals = totals;
        }
        match window {
            Some(window) if WINDOW_FUNCTIONS.contains(&name) => {
                self.window_function(name, total.arguments, window)
            }
            window => self.aggregate(name, total, window.as_ref()),
        }
        .map(Some)
    }

    /// Binds the arguments and clauses of a call.
    fn total_of(&mut self, call: &'a ast::Function, list: &'a ast::FunctionArgumentList) -> Result<Total> {
        let arguments = self.exprs(arguments_of(&list.args)?)?;
        let mut arguments: Vec<Expr> =
            arguments.into_iter().map(|own| self.typed(own)).collect::<Result<_>>()?;
        let (mut order, mut separator) = (Vec::new(), ",".to_string());
        for clause in &list.clauses {
            match clause {
                ast::FunctionArgumentClause::OrderBy(keys) => order = self.sort_keys(keys)?,
                ast::FunctionArgumentClause::Separator(own) => {
                    separator = own.value.clone().into_string().unwrap_or_default()
                }
                other => return unsupported(other),
            }
        }
        if self.dialect.is_mysql() && call.name.to_string().eq_ignore_ascii_case("group_concat") {
            arguments = vec![self.call("concat", arguments)?, self.text(&separator)];
        }
        let filter = call.filter.as_ref().map(|filter| self.condition(filter)).transpose()?;
        let is_distinct = list.duplicate_treatment == Some(ast::DuplicateTreatment::Distinct);
        Ok(Total { function: Aggregation::Count, arguments, is_distinct, filter, order, ty: Type::BIGINT })
    }

    pub(super) fn sort_key(&self, value: Expr, options: &ast::OrderByOptions) -> Result<SortKey> {
        refuse(&[(matches!(options.sort, Some(ast::OrderBySort::Using(_))), "ORDER BY … USING")])?;
        let mut order = self.dialect.order(&value.ty, options.sort == Some(ast::OrderBySort::Desc));
        order.has_nulls_first = options.nulls_first.unwrap_or(order.has_nulls_first);
        Ok(SortKey { value, order })
    }

    pub(super) fn sort_keys(&mut self, keys: &'a [ast::OrderByExpr]) -> Result<Vec<SortKey>> {
        keys.iter()
            .map(|key| self.expr(&key.expr).and_then(|value| self.sort_key(value, &key.options)))
            .collect()
    }

    /// An average or a variance is computed from sums and counts, so that shards can add those up.
    fn aggregate(&mut self, name: &str, mut total: Total, window: Option<&WindowCall>) -> Result<Expr> {
        let is_mysql = self.dialect.is_mysql();
        match (name, total.arguments.len()) {
            ("count", 0 | 1) => return self.register(total, window),
            ("count", _) if total.is_distinct && is_mysql => return self.register(total, window),
            ("group_concat", 2) if is_mysql => {}
            ("string_agg", 2) if !is_mysql => {
                total.arguments[0] =
                    self.coerce(total.arguments[0].clone(), &Type::text(self.dialect), Coercion::Implicit)?
            }
            (_, 1) if !["group_concat", "string_agg"].contains(&name) => {}
            (_, count) => fail!(NO_FUNCTION, "function {name} with {count} arguments does not exist"),
        }
        let own = total.arguments[0].ty.unlimited(self.dialect);
        let (function, ty) = match name {
            "min" | "any_value" => (Aggregation::Min, own),
            "max" => (Aggregation::Max, own),
            "bool_and" | "every" | "bool_or" => {
                total.arguments[0] = self.as_condition(total.arguments[0].clone())?;
                (if name == "bool_or" { Aggregation::Max } else { Aggregation::Min }, Type::Bool)
            }
            "group_concat" | "string_agg" => (Aggregation::Concatenate, own),
            "array_agg" => (Aggregation::Collect, Type::Array(Rc::new(own))),
            "json_agg" | "jsonb_agg" | "json_arrayagg" => {
                let array = self.register(
                    Total { function: Aggregation::Collect, ty: Type::Array(Rc::new(own)), ..total },
                    window,
                )?;
                return self.call("to_json", vec![array]);
            }
            _ => return self.statistic(name, total, window),
        };
        // MySQL compares the members of an enumeration by their labels here.
        if let (true, Type::Enum(_)) = (is_mysql, &ty) {
            total.arguments[0] =
                self.coerce(total.arguments[0].clone(), &Type::text(self.dialect), Coercion::Implicit)?;
            return self.register(Total { function, ty: Type::text(self.dialect), ..total }, window);
        }
        self.register(Total { function, ty, ..total }, window)
    }

    fn statistic(&mut self, name: &str, mut total: Total, window: Option<&WindowCall>) -> Result<Expr> {
        let is_mysql = self.dialect.is_mysql();
        let value = total.arguments.remove(0);
        let value = match value.ty {
            Type::Interval => value,
            _ if !["sum", "avg"].contains(&name) && is_mysql => {
                self.coerce(value, &Type::Double, Coercion::Implicit)?
            }
            _ => self.as_number(value)?,
        };
        let mut total_of = |function: Aggregation, value: Expr| {
            let ty = match value.ty {
                _ if function == Aggregation::Count => Type::BIGINT,
                Type::Int { bits: ..64, .. } if !is_mysql && name == "sum" => Type::BIGINT,
                Type::Int { .. } | Type::Decimal { .. } => Type::decimal(value.ty.scale(), self.dialect),
                Type::Real if is_mysql || name != "sum" => Type::Double,
                _ => value.ty.clone(),
            };
            self.register(Total { function, arguments: vec![value], ty, ..total.clone() }, window)
        };
        let sum = total_of(Aggregation::Sum, repeated(&value)?)?;
        if name == "sum" {
            return Ok(sum);
        }
        let count = total_of(Aggregation::Count, value.clone())?;
        if name == "avg" {
            return self.arithmetic(Divide, sum, count);
        }
        refuse(&[(total.is_distinct, "DISTINCT in a variance")])?;
        let square =
            self.arithmetic(Multiply, self.coerce(value.clone(), &sum.ty, Coercion::Implicit)?, value)?;
        let squares = self.register(
            Total { function: Aggregation::Sum, arguments: vec![square], ty: sum.ty.clone(), ..total },
            window,
        )?;
        let apply =
            |op: Arithmetic, left: &Expr, right: &Expr| self.arithmetic(op, left.clone(), right.clone());
        let is_of_sample = name.ends_with("samp") || !name.ends_with("pop") && !is_mysql;
        let divisor = apply(Multiply, &count, &apply(Subtract, &count, &int(is_of_sample.into()))?)?;
        let spread = apply(Subtract, &apply(Multiply, &squares, &count)?, &apply(Multiply, &sum, &sum)?)?;
        let is_undefined = self.compare(Comparison::Equal, divisor.clone(), int(0))?;
        let variance =
            self.choice(vec![is_undefined], vec![Expr::null(), apply(Divide, &spread, &divisor)?])?;
        if name.starts_with("var") {
            Ok(variance)
        } else {
            let ty = if is_mysql { Type::Double } else { variance.ty.clone() };
            self.coerce(self.call("sqrt", vec![self.call("abs", vec![variance])?])?, &ty, Coercion::Explicit)
        }
    }

    fn register(&mut self, total: Total, window: Option<&WindowCall>) -> Result<Expr> {
        let ty = total.ty.clone();
        if let Some(window) = window {
            return Ok(self.register_window(
                WindowCall { function: WindowFunction::Total(Box::new(total)), ..window.clone() },
                &ty,
            ));
        }
        let read = total.arguments.iter().flat_map(Expr::sources).collect::<Vec<_>>();
        if !read.is_empty()
            && !self.scope().columns.iter().flat_map(|own| own.value.sources()).any(|own| read.contains(&own))
        {
            return unsupported("an aggregate of the columns of an outer query");
        }
        let (source, totals) = self.scope().totals.as_mut().expect("aggregates are allowed here");
        let place = totals.iter().position(|own| *own == total).unwrap_or_else(|| {
            totals.push(total);
            totals.len() - 1
        });
        Ok(Expr::column(*source, place, &ty))
    }

    fn register_window(&mut self, call: WindowCall, ty: &Type) -> Expr {
        let (source, calls) = self.scope().windows.as_mut().expect("window functions are allowed here");
        calls.push(call);
        Expr::column(*source, calls.len() - 1, ty)
    }

    fn window_function(&mut self, name: &str, mut arguments: Vec<Expr>, window: WindowCall) -> Result<Expr> {
        let function = match (name, arguments.len()) {
            ("row_number", 0) => WindowFunction::RowNumber,
            ("rank", 0) => WindowFunction::Rank,
            ("dense_rank", 0) => WindowFunction::DenseRank,
            ("percent_rank", 0) => WindowFunction::PercentRank,
            ("cume_dist", 0) => WindowFunction::CumulativeDistribution,
            ("ntile", 1) => WindowFunction::Tile,
            ("lag", 1..=3) => WindowFunction::Lag,
            ("lead", 1..=3) => WindowFunction::Lead,
            ("first_value", 1) | ("nth_value", 2) => WindowFunction::Nth,
            ("last_value", 1) => WindowFunction::Last,
            (_, count) => fail!(NO_FUNCTION, "function {name} with {count} arguments does not exist"),
        };
        let ty = match function {
            WindowFunction::PercentRank | WindowFunction::CumulativeDistribution => Type::Double,
            WindowFunction::Lag | WindowFunction::Lead | WindowFunction::Nth | WindowFunction::Last => {
                // They all get a value, a distance and a default.
                let default = if arguments.len() > 2 { arguments.remove(2) } else { Expr::null() };
                let distance = self.coerce(
                    if arguments.len() > 1 { arguments.remove(1) } else { int(1) },
                    &Type::BIGINT,
                    Coercion::Implicit,
                )?;
                let ty;
                (arguments, ty) = self.unified(vec![arguments.remove(0), default])?;
                arguments.insert(1, distance);
                ty
            }
            _ => Type::BIGINT,
        };
        Ok(self.register_window(WindowCall { function, arguments, ..window }, &ty))
    }

    fn named_window(&mut self, name: &ast::Ident) -> Result<WindowCall> {
        let (name, all) = (self.dialect.name(name), self.scope().named_windows);
        match all
            .iter()
            .find(|own| self.dialect.is_same_name(&self.dialect.name(&own.0), &name))
            .map(|own| &own.1)
        {
            Some(ast::NamedWindowExpr::WindowSpec(spec)) => self.nested(|binder| binder.window_spec(spec)),
            _ => fail!(NO_OBJECT, "window {name} does not exist"),
        }
    }

    fn window(&mut self, over: &'a ast::WindowType) -> Result<WindowCall> {
        match over {
            ast::WindowType::NamedWindow(name) => self.named_window(name),
            ast::WindowType::WindowSpec(spec) => self.window_spec(spec),
        }
    }

    fn window_spec(&mut self, spec: &'a ast::WindowSpec) -> Result<WindowCall> {
        let inherited = spec.window_name.as_ref().map(|name| self.named_window(name)).transpose()?;
        let (mut partition, mut order) = inherited.map(|own| (own.partition, own.order)).unwrap_or_default();
        partition.extend(self.exprs(&spec.partition_by)?);
        order.extend(self.sort_keys(&spec.order_by)?);
        let frame = match &spec.window_frame {
            None => [Edge::Unbounded, Edge::Groups(0)],
            Some(frame) => {
                let end = frame.end_bound.as_ref().unwrap_or(&ast::WindowFrameBound::CurrentRow);
                if matches!(frame.start_bound, ast::WindowFrameBound::Following(None))
                    || matches!(end, ast::WindowFrameBound::Preceding(None))
                {
                    fail!(
                        MISPLACED_WINDOW,
                        "a frame cannot start at UNBOUNDED FOLLOWING or end at UNBOUNDED PRECEDING"
                    );
                }
                [self.edge(frame.units, &frame.start_bound, &order)?, self.edge(frame.units, end, &order)?]
            }
        };
        Ok(WindowCall { function: WindowFunction::RowNumber, arguments: Vec::new(), partition, order, frame })
    }

    fn edge(
        &mut self,
        units: ast::WindowFrameUnits,
        bound: &'a ast::WindowFrameBound,
        order: &[SortKey],
    ) -> Result<Edge> {
        let (distance, is_before) = match bound {
            ast::WindowFrameBound::Preceding(None) | ast::WindowFrameBound::Following(None) => {
                return Ok(Edge::Unbounded);
            }
            ast::WindowFrameBound::CurrentRow if units == ast::WindowFrameUnits::Rows => {
                return Ok(Edge::Rows(0));
            }
            ast::WindowFrameBound::CurrentRow => return Ok(Edge::Groups(0)),
            ast::WindowFrameBound::Preceding(Some(distance)) => (distance, true),
            ast::WindowFrameBound::Following(Some(distance)) => (distance, false),
        };
        let steps = |count: Option<u64>| {
            count.unwrap_or(0).min(u32::MAX.into()) as i64 * if is_before { -1 } else { 1 }
        };
        match (units, order) {
            (ast::WindowFrameUnits::Rows, _) => Ok(Edge::Rows(steps(self.count(distance)?))),
            (ast::WindowFrameUnits::Groups, _) => Ok(Edge::Groups(steps(self.count(distance)?))),
            (ast::WindowFrameUnits::Range, [key]) => {
                let op = if is_before == key.order.is_descending { Arithmetic::Add } else { Subtract };
                let distance = self.expr(distance)?;
                let distance = if key.value.ty.is_moment() {
                    self.coerce(distance, &Type::Interval, Coercion::Implicit)?
                } else {
                    distance
                };
                Ok(Edge::Value(self.arithmetic(op, repeated(&key.value)?, distance)?))
            }
            _ => fail!(MISPLACED_WINDOW, "RANGE with a distance needs exactly one ORDER BY column"),
        }
    }
}
