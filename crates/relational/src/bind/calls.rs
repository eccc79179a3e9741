//! Binds calls of scalar functions.

use super::{Binder, repeated};
use crate::arithmetic::Arithmetic;
use crate::cast::Coercion;
use crate::error::{Result, fail, refuse, unsupported};
use crate::expr::{Comparison, Expr, Op};
use crate::functions::{Function, Gives, Takes, collation_of};
use crate::types::Type;
use sqlparser::ast::{self, Expr as Ast};

/// Returns the arguments of a call. `COUNT(*)` has none.
pub(super) fn arguments_of(arguments: &[ast::FunctionArg]) -> Result<Vec<&Ast>> {
    let plain = |argument| match argument {
        &ast::FunctionArg::Unnamed(ast::FunctionArgExpr::Expr(ref expr)) => Some(Ok(expr)),
        ast::FunctionArg::Unnamed(ast::FunctionArgExpr::Wildcard) => None,
        other => Some(unsupported(format!("the argument {other}"))),
    };
    arguments.iter().filter_map(plain).collect()
}

impl<'a> Binder<'a> {
    pub(super) fn function(&mut self, call: &'a ast::Function) -> Result<Expr> {
        let name = self.dialect.last_name(&call.name).to_ascii_lowercase();
        let list = match &call.args {
            ast::FunctionArguments::None => return self.call(&name, Vec::new()),
            ast::FunctionArguments::Subquery(query) if name == "array" => return self.array_subquery(query),
            ast::FunctionArguments::Subquery(query) => {
                let argument = self.scalar_subquery(query)?;
                return self.call(&name, vec![argument]);
            }
            ast::FunctionArguments::List(list) => list,
        };
        refuse(&[
            (!call.within_group.is_empty(), "WITHIN GROUP"),
            (call.null_treatment.is_some(), "IGNORE NULLS"),
        ])?;
        if let Some(bound) = self.aggregate_or_window(&name, call, list)? {
            return Ok(bound);
        }
        if call.filter.is_some() || list.duplicate_treatment.is_some() || !list.clauses.is_empty() {
            fail!(WRONG_OBJECT, "{name} is no aggregate, so it takes no DISTINCT, ORDER BY or FILTER");
        }
        let is_mysql = self.dialect.is_mysql();
        match (name.as_str(), &arguments_of(&list.args)?[..]) {
            ("values", [Ast::Identifier(column)]) if is_mysql => {
                self.resolve(Some(super::modify::PROPOSED), &column.value)
            }
            ("timestampdiff", [unit, from, to]) => {
                self.call_with(&name, Some(&unit.to_string()), [*from, *to])
            }
            ("timestampadd", [unit, count, start]) if is_mysql => {
                let (start, by) =
                    (self.expr(start)?, self.call_with("interval", Some(&unit.to_string()), [*count])?);
                self.arithmetic(Arithmetic::Add, start, by)
            }
            ("year" | "quarter" | "month" | "week" | "day" | "hour" | "minute" | "second", [own])
                if is_mysql =>
            {
                self.call_with("extract", Some(&name), [*own])
            }
            ("dayofmonth", [own]) if is_mysql => self.call_with("extract", Some("day"), [*own]),
            (_, arguments) => {
                let arguments = self.exprs(arguments.iter().copied())?;
                self.call_or_operator(&name, arguments)
            }
        }
    }

    /// Binds the functions that are other ways to write an operator, and then all others.
    fn call_or_operator(&self, name: &str, mut arguments: Vec<Expr>) -> Result<Expr> {
        let (count, is_mysql) = (arguments.len(), self.dialect.is_mysql());
        let arithmetic = match (name, count) {
            ("coalesce", 1..) | ("ifnull", 2) if is_mysql || name == "coalesce" => {
                let (arguments, ty) = self.unified(arguments)?;
                return Ok(Expr::new(Op::Coalesce, arguments, ty));
            }
            ("if", 3) if is_mysql => {
                return self.choice(vec![self.as_condition(arguments.remove(0))?], arguments);
            }
            ("isnull", 1) if is_mysql => return Ok(Expr::condition(Op::IsNull, arguments)),
            ("nullif", 2) => {
                let is_equal =
                    self.compare(Comparison::Equal, repeated(&arguments[0])?, arguments.remove(1))?;
                return self.choice(vec![is_equal], vec![Expr::null(), arguments.remove(0)]);
            }
            ("nextval", 1) | ("setval", 2) if !is_mysql => return self.sequence(arguments),
            ("mod", 2) => Arithmetic::Remainder,
            ("div", 2) if !is_mysql => Arithmetic::Quotient,
            ("date_add" | "adddate", 2) if arguments[1].ty == Type::Interval => Arithmetic::Add,
            ("date_sub" | "subdate", 2) if arguments[1].ty == Type::Interval => Arithmetic::Subtract,
            _ => return self.call(name, arguments),
        };
        self.arithmetic(arithmetic, arguments.remove(0), arguments.remove(0))
    }

    fn sequence(&self, mut arguments: Vec<Expr>) -> Result<Expr> {
        let Some(name) = arguments.remove(0).as_constant().map(ToString::to_string) else {
            return unsupported("a sequence whose name is computed");
        };
        let name = name.rsplit('.').next().unwrap_or_default().trim_matches('"');
        let Some(sequence) = self.schema.sequences.iter().find(|own| own.name == name) else {
            fail!(NO_TABLE, "sequence {name} does not exist")
        };
        let arguments =
            arguments.into_iter().map(|value| self.coerce(value, &Type::BIGINT, Coercion::Implicit));
        Ok(Expr::new(Op::Sequence(sequence.id), arguments.collect::<Result<_>>()?, Type::BIGINT))
    }

    /// Binds a call whose first argument can be a keyword, such as the unit of `EXTRACT`.
    pub(super) fn call_with(
        &mut self,
        name: &str,
        keyword: Option<&str>,
        others: impl IntoIterator<Item = &'a Ast>,
    ) -> Result<Expr> {
        let others = self.exprs(others)?;
        self.call(name, keyword.map(|keyword| self.text(keyword)).into_iter().chain(others).collect())
    }

    pub fn call(&self, name: &str, arguments: Vec<Expr>) -> Result<Expr> {
        let function = Function::find(name, arguments.len(), self.dialect)?;
        let arguments = if function.parameters.first() == Some(&Takes::Same) {
            self.unified(arguments)?.0
        } else {
            arguments
        };
        let takes = function.parameters.iter().chain(function.parameters.last().into_iter().cycle());
        let arguments = arguments.into_iter().zip(takes).map(|(value, takes)| self.argument(value, *takes));
        let arguments: Vec<Expr> = arguments.collect::<Result<_>>()?;
        let ty = match function.gives {
            Gives::Bool => Type::Bool,
            Gives::Int => Type::INT,
            Gives::Double => Type::Double,
            Gives::Text => Type::Text {
                length: None,
                is_padded: false,
                collation: collation_of(&arguments, self.dialect),
            },
            Gives::Date => Type::Date,
            Gives::Json => Type::JSON,
            Gives::First => arguments[0].ty.clone(),
            Gives::Computed(type_of) => type_of(&arguments, self.dialect),
        };
        Ok(Expr::new(Op::Function(function), arguments, ty))
    }

    fn argument(&self, value: Expr, takes: Takes) -> Result<Expr> {
        let ty = match takes {
            Takes::Any => return self.typed(self.shown(value)),
            Takes::Number => return self.as_number(value),
            Takes::Text if !value.ty.is_text() => Type::text(self.dialect),
            Takes::Int if !value.ty.is_int() => Type::BIGINT,
            Takes::Double => Type::Double,
            Takes::Moment if !value.ty.is_moment() => Type::TIMESTAMP,
            Takes::Json if !matches!(value.ty, Type::Json { .. }) => Type::JSON,
            _ => return Ok(value),
        };
        self.coerce(value, &ty, Coercion::Implicit)
    }
}
