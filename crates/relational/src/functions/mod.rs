//! The scalar functions, and the operators that are computed like functions.

mod documents;
mod numbers;
mod texts;
mod times;

use crate::Dialect;
use crate::error::{Result, fail};
use crate::expr::Expr;
use crate::types::Type;
use faultline_rows::program::Session;
use faultline_rows::value::{Collation, Value};
use std::fmt;

/// The size of the largest text or array that a function or an aggregate makes, in bytes.
pub const VALUE_BYTES_MAX: usize = 1 << 20;

/// What a parameter takes. The binder converts the argument.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Takes {
    Any,
    Text,
    Int,
    Number,
    Double,
    /// A date or a timestamp.
    Moment,
    Json,
    /// The common type of all arguments that take this.
    Same,
}

#[derive(Clone, Copy)]
pub enum Gives {
    Bool,
    Int,
    Double,
    /// A text with the collation of the first argument that has one.
    Text,
    Date,
    Json,
    /// The type of the first argument.
    First,
    Computed(fn(&[Expr], Dialect) -> Type),
}

pub struct Function {
    pub names: &'static [&'static str],
    only_in: Option<Dialect>,
    pub parameters: &'static [Takes],
    /// The number of parameters at the end that can be left out.
    optional: usize,
    /// Whether the last parameter can be repeated.
    is_variadic: bool,
    pub gives: Gives,
    /// Whether a `NULL` argument makes the result `NULL`.
    pub is_strict: bool,
    pub is_volatile: bool,
    /// The steps that a call takes beyond those for its bytes.
    pub extra_steps: u64,
    pub compute: fn(&Call) -> Result<Value>,
}

impl PartialEq for Function {
    fn eq(&self, other: &Function) -> bool {
        std::ptr::eq(self, other)
    }
}

impl fmt::Debug for Function {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        out.write_str(self.names[0])
    }
}

const fn function(
    names: &'static [&'static str],
    parameters: &'static [Takes],
    gives: Gives,
    compute: fn(&Call) -> Result<Value>,
) -> Function {
    Function {
        names,
        only_in: None,
        parameters,
        optional: 0,
        is_variadic: false,
        gives,
        is_strict: true,
        is_volatile: false,
        extra_steps: 10,
        compute,
    }
}

impl Function {
    const fn mysql(self) -> Function {
        Function { only_in: Some(Dialect::MySql), ..self }
    }

    const fn postgresql(self) -> Function {
        Function { only_in: Some(Dialect::PostgreSql), ..self }
    }

    const fn optional(self, optional: usize) -> Function {
        Function { optional, ..self }
    }

    const fn variadic(self) -> Function {
        Function { is_variadic: true, ..self }
    }

    const fn takes_null(self) -> Function {
        Function { is_strict: false, ..self }
    }

    /// Marks a function that compiles a regular expression in each call.
    const fn slow(self) -> Function {
        Function { extra_steps: 500, ..self }
    }

    const fn volatile(self) -> Function {
        Function { is_volatile: true, ..self }
    }

    pub fn find(name: &str, arguments: usize, dialect: Dialect) -> Result<&'static Function> {
        let all = [texts::FUNCTIONS, numbers::FUNCTIONS, times::FUNCTIONS, documents::FUNCTIONS]
            .into_iter()
            .flatten();
        let named =
            all.filter(|own| own.names.contains(&name) && own.only_in.is_none_or(|only| only == dialect));
        let fits = |own: &&Function| {
            arguments + own.optional >= own.parameters.len()
                && (own.is_variadic || arguments <= own.parameters.len())
        };
        match (named.clone().find(fits), named.clone().next()) {
            (Some(function), _) => Ok(function),
            (None, Some(other)) => {
                fail!(NO_FUNCTION, "{name} takes {} arguments, not {arguments}", other.parameters.len())
            }
            (None, None) => fail!(NO_FUNCTION, "function {name} does not exist, or is not supported"),
        }
    }
}

/// One call of a function.
pub struct Call<'c> {
    pub values: &'c [Value],
    /// The call's expression, which has the types of the arguments and of the result.
    pub expr: &'c Expr,
    pub dialect: Dialect,
    pub session: &'c Session,
    /// Fresh random bits, if the function is volatile.
    pub random: u128,
}

impl Call<'_> {
    /// Returns a text argument, or an empty text for one that was left out.
    fn text(&self, place: usize) -> &str {
        self.optional_text(place).unwrap_or_default()
    }

    fn optional_text(&self, place: usize) -> Option<&str> {
        match self.values.get(place)? {
            Value::Text(text) | Value::Json(text) | Value::Enum(_, text) => Some(text),
            _ => None,
        }
    }

    fn optional_int(&self, place: usize) -> Option<i64> {
        if let Value::Int(number) = self.values.get(place)? { Some(*number) } else { None }
    }

    fn int(&self, place: usize) -> i64 {
        self.optional_int(place).unwrap_or_default()
    }

    fn double(&self, place: usize) -> f64 {
        self.values[place].as_double().unwrap_or_default()
    }

    /// Returns the collation of the texts among the arguments.
    fn collation(&self) -> Collation {
        collation_of(&self.expr.arguments, self.dialect)
    }

    /// Gives `NULL` in MySQL, and the error in PostgreSQL.
    fn undefined(&self, error: crate::error::Error) -> Result<Value> {
        if self.dialect.is_mysql() { Ok(Value::Null) } else { Err(error) }
    }
}

/// Returns the collation in which texts meet. A binary one wins.
pub fn collation_of(arguments: &[Expr], dialect: Dialect) -> Collation {
    let is_binary = |argument: &Expr| argument.ty.is_text() && argument.ty.collation() == Collation::Binary;
    if arguments.iter().any(is_binary) { Collation::Binary } else { Type::text(dialect).collation() }
}

pub fn check_size(bytes: usize) -> Result<()> {
    if bytes > VALUE_BYTES_MAX {
        fail!(LIMIT, "a computed value can have at most {VALUE_BYTES_MAX} bytes");
    }
    Ok(())
}

fn text(text: impl AsRef<str>) -> Result<Value> {
    Ok(Value::text(text))
}

fn int(number: impl TryInto<i64>) -> Result<Value> {
    Ok(number.try_into().map_or(Value::Null, Value::Int))
}
