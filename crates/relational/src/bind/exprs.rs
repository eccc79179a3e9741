//! Binds expressions.

use super::{Binder, collation_named, repeated};
use crate::arithmetic::Arithmetic;
use crate::cast::{self, Coercion};
use crate::error::{Result, fail, refuse, unsupported};
use crate::expr::{Comparison, Expr, Op, Subquery, SubqueryKind};
use crate::plan::Query;
use crate::types::Type;
use faultline_rows::value::Value;
use sqlparser::ast::{self, Expr as Ast};
use std::rc::Rc;

impl<'a> Binder<'a> {
    pub(super) fn expr(&mut self, expr: &'a Ast) -> Result<Expr> {
        self.nested(|binder| match expr {
            Ast::Identifier(name) => binder.identifier(name),
            Ast::CompoundIdentifier(parts) => match &parts[..] {
                [.., qualifier, name] => {
                    binder.resolve(Some(&binder.dialect.name(qualifier)), &binder.dialect.name(name))
                }
                _ => unsupported(expr),
            },
            Ast::Value(value) => binder.literal(&value.value),
            Ast::Nested(inner) => binder.expr(inner),
            Ast::BinaryOp { left, op, right } => binder.binary(left, op, right),
            Ast::UnaryOp { op, expr } => binder.unary(op, expr),
            Ast::Function(function) => binder.function(function),
            Ast::Case { operand, conditions, else_result, .. } => {
                binder.case(operand.as_deref(), conditions, else_result.as_deref())
            }
            Ast::Subquery(query) => binder.scalar_subquery(query),
            Ast::Exists { subquery, negated } => {
                Ok(subquery_of(SubqueryKind::Exists, binder.query(subquery)?, Vec::new(), Type::Bool)
                    .negated_if(*negated))
            }
            _ => binder.predicate(expr),
        })
    }

    pub(super) fn exprs(&mut self, exprs: impl IntoIterator<Item = &'a Ast>) -> Result<Vec<Expr>> {
        exprs.into_iter().map(|expr| self.expr(expr)).collect()
    }

    fn identifier(&mut self, name: &ast::Ident) -> Result<Expr> {
        const WITHOUT_PARENTHESES: [&str; 4] =
            ["current_timestamp", "current_date", "current_time", "localtimestamp"];
        match name.value.to_ascii_lowercase() {
            lower if name.quote_style.is_none() && WITHOUT_PARENTHESES.contains(&lower.as_str()) => {
                self.call(&lower, Vec::new())
            }
            lower if lower.starts_with('@') => unsupported(format!("the variable {name}")),
            _ => self.resolve(None, &self.dialect.name(name)),
        }
    }

    pub(super) fn text(&self, text: &str) -> Expr {
        Expr::constant(
            Value::text(text),
            if self.dialect.is_mysql() { Type::text(self.dialect) } else { Type::Unknown },
        )
    }

    fn literal(&self, value: &ast::Value) -> Result<Expr> {
        Ok(match value {
            ast::Value::Null => Expr::null(),
            ast::Value::Boolean(truth) => Expr::truth(*truth),
            ast::Value::Number(digits, _) => self.number(digits)?,
            ast::Value::HexStringLiteral(digits) if let Some(bytes) = cast::bytes_of_hex(digits) => {
                Expr::constant(Value::Bytes(bytes.into()), Type::Bytes)
            }
            ast::Value::Placeholder(name) => {
                let place: Option<usize> = name.strip_prefix('#').and_then(|place| place.parse().ok());
                match place.map(|place| (place, self.arguments.and_then(|all| all.get(place)))) {
                    Some((_, Some(argument))) => argument.clone(),
                    Some((place, None)) => Expr::new(Op::Parameter(place), Vec::new(), Type::Unknown),
                    None => {
                        fail!(NO_PARAMETER, "the parameter {name} has no value; write the value in its place")
                    }
                }
            }
            _ => self.text(&value.clone().into_string().map_or_else(|| unsupported(value), Ok)?),
        })
    }

    fn number(&self, digits: &str) -> Result<Expr> {
        if let Ok(number) = digits.parse::<i64>() {
            return Ok(Expr::constant(
                Value::Int(number),
                if i32::try_from(number).is_ok() { Type::INT } else { Type::BIGINT },
            ));
        }
        let number = cast::parse_decimal(digits)?;
        let ty = Type::decimal(number.fractional_digit_count() as i16, self.dialect);
        let exact = Expr::constant(Value::decimal(number), ty);
        if self.dialect.is_mysql() && digits.contains(['e', 'E']) {
            self.coerce(exact, &Type::Double, Coercion::Implicit)
        } else {
            Ok(exact)
        }
    }

    fn unary(&mut self, op: &ast::UnaryOperator, operand: &'a Ast) -> Result<Expr> {
        match (op, operand) {
            (ast::UnaryOperator::Not, _) => Ok(self.condition(operand)?.negated_if(true)),
            (ast::UnaryOperator::Plus, _) => self.expr(operand),
            (
                ast::UnaryOperator::Minus,
                Ast::Value(ast::ValueWithSpan { value: ast::Value::Number(digits, _), .. }),
            ) => self.number(&format!("-{digits}")),
            (ast::UnaryOperator::Minus, _) => {
                let mut value = self.expr(operand)?;
                if let Type::Int { is_unsigned, .. } = &mut value.ty {
                    *is_unsigned = false;
                }
                self.arithmetic(Arithmetic::Multiply, value, Expr::constant(Value::Int(-1), Type::SMALLINT))
            }
            _ => unsupported(format!("the operator {op}")),
        }
    }

    fn predicate(&mut self, expr: &'a Ast) -> Result<Expr> {
        let is_negated = matches!(
            expr,
            Ast::IsNotNull(_)
                | Ast::IsNotUnknown(_)
                | Ast::IsNotTrue(_)
                | Ast::IsNotFalse(_)
                | Ast::IsDistinctFrom(..)
        );
        let (condition, is_negated) = match expr {
            Ast::IsNull(own) | Ast::IsNotNull(own) | Ast::IsUnknown(own) | Ast::IsNotUnknown(own) => {
                (Expr::condition(Op::IsNull, vec![self.expr(own)?]), is_negated)
            }
            Ast::IsTrue(own) | Ast::IsNotTrue(own) | Ast::IsFalse(own) | Ast::IsNotFalse(own) => {
                let sides = vec![
                    self.condition(own)?,
                    Expr::truth(matches!(expr, Ast::IsTrue(_) | Ast::IsNotTrue(_))),
                ];
                (Expr::condition(Op::Compare(Comparison::Same, Default::default()), sides), is_negated)
            }
            Ast::IsDistinctFrom(left, right) | Ast::IsNotDistinctFrom(left, right) => {
                (self.comparison(Comparison::Same, left, right)?, is_negated)
            }
            Ast::Between { expr, negated, low, high } => {
                let (value, low, high) = (self.expr(expr)?, self.expr(low)?, self.expr(high)?);
                let both = vec![
                    self.compare(Comparison::AtLeast, repeated(&value)?, low)?,
                    self.compare(Comparison::AtMost, value, high)?,
                ];
                (Expr::condition(Op::And, both), *negated)
            }
            Ast::In { expr, target: ast::InTarget::List(list), negated, .. } => {
                (self.in_list(expr, list)?, *negated)
            }
            Ast::In { expr, target: ast::InTarget::Subquery(query), negated, .. } => {
                if self.dialect.is_mysql() && query.limit_clause.is_some() {
                    fail!(
                        SYNTAX,
                        "MySQL allows no LIMIT in the subquery of IN; wrap it in SELECT … FROM (…) AS t"
                    );
                }
                let (values, query) = (self.row(expr)?, self.query(query)?);
                (self.any(Comparison::Equal, values, query)?, *negated)
            }
            Ast::AnyOp { left, compare_op, right, .. } => {
                (self.quantified(left, compare_op, right, false)?, false)
            }
            Ast::AllOp { left, compare_op, right } => (self.quantified(left, compare_op, right, true)?, true),
            Ast::Like { negated, any: false, expr: own, pattern, escape_char }
            | Ast::ILike { negated, any: false, expr: own, pattern, escape_char } => {
                let arguments =
                    self.exprs([own, pattern].into_iter().chain(escape_char).map(|own| &**own))?;
                (
                    self.call(if matches!(expr, Ast::Like { .. }) { "like" } else { "ilike" }, arguments)?,
                    *negated,
                )
            }
            Ast::RLike { negated, expr, pattern, .. } => {
                (self.call_with("regexp_like", None, [&**expr, pattern])?, *negated)
            }
            _ => (self.special_form(expr)?, false),
        };
        Ok(condition.negated_if(is_negated))
    }

    /// Binds what has a syntax of its own, and is computed by a cast or a function.
    fn special_form(&mut self, expr: &'a Ast) -> Result<Expr> {
        match expr {
            Ast::Cast {
                kind: ast::CastKind::Cast | ast::CastKind::DoubleColon,
                expr,
                data_type,
                format: None,
            }
            | Ast::Convert { expr, data_type: Some(data_type), is_try: false, .. } => {
                let ty = match data_type {
                    ast::DataType::Char(None) if self.dialect.is_mysql() => Type::text(self.dialect),
                    _ => self.type_of(data_type)?,
                };
                let value = self.expr(expr)?;
                self.coerce(value, &ty, Coercion::Explicit)
            }
            Ast::TypedString(ast::TypedString { data_type: ast::DataType::Binary(None), value, .. }) => {
                self.collated(self.literal(&value.value)?, "binary")
            }
            Ast::TypedString(typed) => self.coerce(
                self.literal(&typed.value.value)?,
                &self.type_of(&typed.data_type)?,
                Coercion::Assignment,
            ),
            Ast::Collate { expr, collation } => {
                let value = self.expr(expr)?;
                self.collated(value, &self.dialect.last_name(collation))
            }
            Ast::Prefixed { value, .. } => self.expr(value),
            Ast::Interval(interval) => {
                refuse(&[(interval.last_field.is_some(), "an interval with a range of fields")])?;
                let value = self.expr(&interval.value)?;
                match &interval.leading_field {
                    Some(unit) => self.call("interval", vec![self.text(&unit.to_string()), value]),
                    None => self.coerce(value, &Type::Interval, Coercion::Explicit),
                }
            }
            Ast::Extract { field, expr, .. } => {
                self.call_with("extract", Some(field.to_string().trim_matches('\'')), [&**expr])
            }
            Ast::AtTimeZone { timestamp, time_zone } => {
                self.call_with("timezone", None, [&**time_zone, timestamp])
            }
            Ast::Ceil { expr, field: ast::CeilFloorKind::DateTimeField(_) } => {
                self.call_with("ceil", None, [&**expr])
            }
            Ast::Floor { expr, field: ast::CeilFloorKind::DateTimeField(_) } => {
                self.call_with("floor", None, [&**expr])
            }
            Ast::Position { expr, r#in } => self.call_with("strpos", None, [&**r#in, expr]),
            Ast::Substring { expr, substring_from, substring_for, .. } => {
                let start = substring_from
                    .as_ref()
                    .map_or(Ok(Expr::constant(Value::Int(1), Type::INT)), |own| self.expr(own))?;
                let arguments =
                    [self.expr(expr)?, start].into_iter().chain(self.exprs(substring_for.as_deref())?);
                self.call("substring", arguments.collect())
            }
            Ast::Trim { trim_where, trim_what, expr, trim_characters } => {
                let name = match trim_where {
                    Some(ast::TrimWhereField::Leading) => "ltrim",
                    Some(ast::TrimWhereField::Trailing) => "rtrim",
                    _ => "btrim",
                };
                self.call_with(
                    name,
                    None,
                    [&**expr].into_iter().chain(trim_what.as_deref()).chain(trim_characters.iter().flatten()),
                )
            }
            Ast::Array(array) if !self.dialect.is_mysql() => self.call_with("array", None, &array.elem),
            Ast::CompoundFieldAccess { root, access_chain } => {
                let (value, index) = match (&**root, &access_chain[..]) {
                    (_, [ast::AccessExpr::Subscript(ast::Subscript::Index { index })]) => {
                        (self.expr(root)?, index)
                    }
                    (
                        Ast::Identifier(table),
                        [
                            ast::AccessExpr::Dot(Ast::Identifier(name)),
                            ast::AccessExpr::Subscript(ast::Subscript::Index { index }),
                        ],
                    ) => (self.resolve(Some(&self.dialect.name(table)), &self.dialect.name(name))?, index),
                    _ => return unsupported(expr),
                };
                let (name, index) =
                    (if matches!(value.ty, Type::Json { .. }) { "->" } else { "[]" }, self.expr(index)?);
                self.call(name, vec![value, index])
            }
            Ast::Tuple(_) => {
                fail!(COLUMN_COUNT, "a row of several values can only be compared with another row")
            }
            _ => unsupported(expr),
        }
    }

    fn collated(&self, value: Expr, name: &str) -> Result<Expr> {
        self.coerce(
            value,
            &Type::Text { length: None, is_padded: false, collation: collation_named(name)? },
            Coercion::Implicit,
        )
    }

    fn case(
        &mut self,
        operand: Option<&'a Ast>,
        branches: &'a [ast::CaseWhen],
        otherwise: Option<&'a Ast>,
    ) -> Result<Expr> {
        let operand = operand.map(|operand| self.expr(operand)).transpose()?;
        let mut conditions = Vec::new();
        for branch in branches {
            let value = self.expr(&branch.condition)?;
            conditions.push(match &operand {
                Some(operand) => self.compare(Comparison::Equal, repeated(operand)?, value)?,
                None => self.as_condition(value)?,
            });
        }
        let mut results = self.exprs(branches.iter().map(|branch| &branch.result))?;
        results.push(otherwise.map_or(Ok(Expr::null()), |otherwise| self.expr(otherwise))?);
        self.choice(conditions, results)
    }

    /// Returns the result of the first true condition, or else the last result.
    pub(super) fn choice(&self, conditions: Vec<Expr>, results: Vec<Expr>) -> Result<Expr> {
        let (mut results, ty) = self.unified(results)?;
        let otherwise = results.pop();
        Ok(Expr::new(
            Op::Case,
            conditions.into_iter().zip(results).flat_map(<[_; 2]>::from).chain(otherwise).collect(),
            ty,
        ))
    }

    pub(super) fn scalar_subquery(&mut self, query: &'a ast::Query) -> Result<Expr> {
        let (query, ty) = self.one_column(query)?;
        Ok(subquery_of(SubqueryKind::Scalar, query, Vec::new(), ty))
    }

    pub(super) fn array_subquery(&mut self, query: &'a ast::Query) -> Result<Expr> {
        let (query, ty) = self.one_column(query)?;
        Ok(subquery_of(SubqueryKind::Array, query, Vec::new(), Type::Array(Rc::new(ty))))
    }

    fn one_column(&mut self, query: &'a ast::Query) -> Result<(Query, Type)> {
        let query = self.query(query)?;
        let [(_, ty)] = &query.columns[..] else {
            fail!(COLUMN_COUNT, "this subquery must have one column, not {}", query.columns.len())
        };
        let ty = ty.clone();
        Ok((query, ty))
    }
}

pub(super) fn subquery_of(kind: SubqueryKind, query: Query, arguments: Vec<Expr>, ty: Type) -> Expr {
    Expr::new(
        Op::Subquery(Box::new(Subquery { kind, correlated: query.plan.correlated(), query })),
        arguments,
        ty,
    )
}
