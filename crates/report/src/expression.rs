//! An expression language for querying a run, used by lessons, interviews and requirements: `[Gossip
//! ring].stale_reads > 0`.
//!
//! Expressions are evaluated against the run's report, with the field names of `faultline run --json`:
//!
//! ```text
//! [Gossip ring].latency_ms.read.p99       a metric of one cluster
//! simulated_ms                            a metric of the whole run
//! faults.1.touched.2.operations_not_ok    lists are indexed from 1; faults.count is the length
//! [Shop].script.rows."photos/7"           quote names that contain spaces or symbols
//! + - * /    < <= > >= == !=    and  or  not    ( )    abs(x)  min(x, y)  max(x, y)
//! ```
//!
//! A metric without a value, such as the latency of zero operations, is null. Arithmetic on null gives null,
//! and every comparison with null is false. A metric whose whole section is missing, such as `service` in a
//! cluster that counts no views, is null too.

pub mod condition;

use faultline_scenario::error::UnknownName;
use serde_json::Value;
use std::borrow::Cow;
use std::iter::Peekable;
use std::str::CharIndices;
use thiserror::Error;

/// Maximum length of an expression, in characters.
pub const EXPRESSION_CHARS_MAX: usize = 1_000;
/// Maximum nesting depth of parentheses, unary operators and function calls.
const DEPTH_MAX: usize = 32;

/// A parsed expression that can be evaluated against any run's report.
#[derive(Clone, Debug, PartialEq)]
pub struct Expression {
    text: String,
    root: Node,
}

/// The value of an evaluated expression.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Answer {
    Number(f64),
    Truth(bool),
    /// Null: a metric in the expression has no value in this run.
    Nothing,
}

/// An error in parsing an expression, or in evaluating it against a report.
#[derive(Clone, Debug, PartialEq, Error)]
pub enum ExpressionError {
    #[error("the expression has {0} characters; at most {EXPRESSION_CHARS_MAX} are allowed")]
    TooLong(usize),
    /// A syntax error at character `at`, counted from 1.
    #[error("`{text}`, character {at}: {problem}")]
    Syntax { text: String, at: usize, problem: String },
    #[error("`{text}`: {unknown}")]
    Unknown { text: String, unknown: UnknownName },
    #[error("`{text}`: {problem}")]
    Kind { text: String, problem: String },
}

#[derive(Clone, Debug, PartialEq)]
enum Node {
    Number(f64),
    Figure(Figure),
    Not(Box<Node>),
    Minus(Box<Node>),
    Both(Operator, Box<[Node; 2]>),
    Call(Function, Vec<Node>),
}

/// The path to a metric in a report, optionally within a named cluster.
#[derive(Clone, Debug, PartialEq)]
struct Figure {
    cluster: Option<String>,
    path: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Operator {
    Or,
    And,
    Less,
    AtMost,
    More,
    AtLeast,
    Same,
    Different,
    Plus,
    Minus,
    Times,
    By,
}

/// Binary operators by precedence, lowest first. An operator that is a prefix of another is listed after it.
const OPERATORS: [&[(&str, Operator)]; 5] = [
    &[("or", Operator::Or)],
    &[("and", Operator::And)],
    &[
        ("<=", Operator::AtMost),
        ("<", Operator::Less),
        (">=", Operator::AtLeast),
        (">", Operator::More),
        ("==", Operator::Same),
        ("!=", Operator::Different),
    ],
    &[("+", Operator::Plus), ("-", Operator::Minus)],
    &[("*", Operator::Times), ("/", Operator::By)],
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Function {
    Abs,
    Min,
    Max,
}

impl Expression {
    pub fn parse(text: &str) -> Result<Expression, ExpressionError> {
        let chars = text.chars().count();
        if chars > EXPRESSION_CHARS_MAX {
            return Err(ExpressionError::TooLong(chars));
        }
        let mut parser = Parser { text, rest: text, depth: 0 };
        let root = parser.operators(0)?;
        if !parser.rest.trim_start().is_empty() {
            return Err(parser.wrong("expected an operator, such as `<` or `and`"));
        }
        Ok(Expression { text: text.to_string(), root })
    }

    /// Returns the path of each metric that the expression reads, without its cluster.
    pub fn paths(&self) -> Vec<&[String]> {
        let mut paths = Vec::new();
        self.root.figures(&mut |figure| paths.push(&figure.path[..]));
        paths
    }

    /// Evaluates the expression against a [`RunReport`](super::run_report::RunReport) in JSON form.
    pub fn ask(&self, report: &Value) -> Result<Answer, ExpressionError> {
        self.root.ask(report).map_err(|why| self.error(why))
    }

    /// Evaluates the expression as a condition on a report. A null result counts as false.
    pub fn holds(&self, report: &Value) -> Result<bool, ExpressionError> {
        match self.ask(report)? {
            Answer::Truth(truth) => Ok(truth),
            Answer::Nothing => Ok(false),
            Answer::Number(_) => Err(ExpressionError::Kind {
                text: self.text.clone(),
                problem: "it is a number where a condition is expected, such as `… > 0`".to_string(),
            }),
        }
    }

    /// Evaluates the expression as a number. Returns `None` for a null result.
    pub fn number(&self, report: &Value) -> Result<Option<f64>, ExpressionError> {
        match self.ask(report)? {
            Answer::Number(number) => Ok(Some(number)),
            Answer::Nothing => Ok(None),
            Answer::Truth(_) => Err(ExpressionError::Kind {
                text: self.text.clone(),
                problem: "it is a condition where a number is expected".to_string(),
            }),
        }
    }

    /// Evaluates a plain path to a string in the report, such as a node name. Returns `None` if the value is
    /// null.
    pub fn words(&self, report: &Value) -> Result<Option<String>, ExpressionError> {
        let kind =
            |problem: &str| ExpressionError::Kind { text: self.text.clone(), problem: problem.to_string() };
        let Node::Figure(figure) = &self.root else {
            return Err(kind("this is calculated, and has no words"));
        };
        match &*figure.place(report).map_err(|why| self.error(why))? {
            Value::Null => Ok(None),
            Value::String(words) => Ok(Some(words.clone())),
            _ => Err(kind("this is no text")),
        }
    }

    fn error(&self, why: Why) -> ExpressionError {
        match why {
            Why::Unknown(unknown) => ExpressionError::Unknown { text: self.text.clone(), unknown },
            Why::Kind(problem) => {
                ExpressionError::Kind { text: self.text.clone(), problem: problem.to_string() }
            }
        }
    }
}

/// The reason why an expression cannot be evaluated against a report.
enum Why {
    Unknown(UnknownName),
    Kind(&'static str),
}

impl Node {
    fn figures<'a>(&'a self, see: &mut impl FnMut(&'a Figure)) {
        match self {
            Node::Number(_) => {}
            Node::Figure(figure) => see(figure),
            Node::Not(of) | Node::Minus(of) => of.figures(see),
            Node::Both(_, sides) => sides.iter().for_each(|side| side.figures(see)),
            Node::Call(_, of) => of.iter().for_each(|one| one.figures(see)),
        }
    }

    fn ask(&self, report: &Value) -> Result<Answer, Why> {
        Ok(match self {
            Node::Number(number) => Answer::Number(*number),
            Node::Figure(figure) => figure.find(report)?,
            Node::Not(of) => match of.ask(report)? {
                Answer::Truth(truth) => Answer::Truth(!truth),
                Answer::Nothing => Answer::Nothing,
                Answer::Number(_) => {
                    return Err(Why::Kind("`not` stands before a condition, and this is a number"));
                }
            },
            Node::Minus(of) => of.number(report)?.map_or(Answer::Nothing, |number| Answer::Number(-number)),
            Node::Both(operator, sides) => operator.apply(&sides[0], &sides[1], report)?,
            Node::Call(function, of) => {
                let mut numbers = Vec::new();
                for one in of {
                    numbers.push(one.number(report)?);
                }
                function.apply(&numbers).map_or(Answer::Nothing, Answer::Number)
            }
        })
    }

    fn number(&self, report: &Value) -> Result<Option<f64>, Why> {
        match self.ask(report)? {
            Answer::Number(number) => Ok(Some(number)),
            Answer::Nothing => Ok(None),
            Answer::Truth(_) => Err(Why::Kind("a condition stands where a number is expected")),
        }
    }

    fn holds(&self, report: &Value) -> Result<bool, Why> {
        match self.ask(report)? {
            Answer::Truth(truth) => Ok(truth),
            Answer::Nothing => Ok(false),
            Answer::Number(_) => Err(Why::Kind("`and` and `or` join conditions, and there is a number")),
        }
    }
}

impl Operator {
    fn apply(self, left: &Node, right: &Node, report: &Value) -> Result<Answer, Why> {
        if matches!(self, Operator::And | Operator::Or) {
            // No short-circuiting, so that an error in the right operand always shows.
            let (left, right) = (left.holds(report)?, right.holds(report)?);
            return Ok(Answer::Truth(if self == Operator::And { left && right } else { left || right }));
        }
        let compares = !matches!(self, Operator::Plus | Operator::Minus | Operator::Times | Operator::By);
        let (Some(left), Some(right)) = (left.number(report)?, right.number(report)?) else {
            return Ok(if compares { Answer::Truth(false) } else { Answer::Nothing });
        };
        Ok(match self {
            Operator::Less => Answer::Truth(left < right),
            Operator::AtMost => Answer::Truth(left <= right),
            Operator::More => Answer::Truth(left > right),
            Operator::AtLeast => Answer::Truth(left >= right),
            Operator::Same => Answer::Truth(left == right),
            Operator::Different => Answer::Truth(left != right),
            Operator::Plus => Answer::Number(left + right),
            Operator::Minus => Answer::Number(left - right),
            Operator::Times => Answer::Number(left * right),
            // Division by zero gives null.
            Operator::By if right == 0.0 => Answer::Nothing,
            Operator::By => Answer::Number(left / right),
            Operator::And | Operator::Or => unreachable!("answered above"),
        })
    }
}

impl Function {
    fn apply(self, of: &[Option<f64>]) -> Option<f64> {
        let numbers = of.iter().copied();
        match self {
            Function::Abs => of[0].map(f64::abs),
            Function::Min => numbers.reduce(|least, next| Some(least?.min(next?)))?,
            Function::Max => numbers.reduce(|most, next| Some(most?.max(next?)))?,
        }
    }
}

impl Figure {
    fn find(&self, report: &Value) -> Result<Answer, Why> {
        match &*self.place(report)? {
            Value::Null => Ok(Answer::Nothing),
            Value::Bool(truth) => Ok(Answer::Truth(*truth)),
            Value::Number(number) => Ok(number.as_f64().map_or(Answer::Nothing, Answer::Number)),
            Value::String(_) => Err(Why::Kind("this is text, not a number")),
            Value::Array(_) | Value::Object(_) => {
                Err(Why::Kind("this is a group of figures: say which of them"))
            }
        }
    }

    /// Returns the JSON value at this path in the report, or null if the metric has no value.
    fn place<'a>(&self, report: &'a Value) -> Result<Cow<'a, Value>, Why> {
        let mut place = match &self.cluster {
            None => report,
            Some(name) => {
                let clusters = report["clusters"].as_array().map_or(&[][..], Vec::as_slice);
                let names =
                    || clusters.iter().filter_map(|cluster| Some(cluster["name"].as_str()?.to_string()));
                let found = clusters.iter().find(|cluster| cluster["name"].as_str() == Some(name));
                found.ok_or_else(|| Why::Unknown(UnknownName::new("cluster", name, names().collect())))?
            }
        };
        for (depth, step) in self.path.iter().enumerate() {
            place = match place {
                Value::Object(fields) => match fields.get(step) {
                    Some(value) => value,
                    // A report omits sections that do not apply to its cluster. The cluster may itself be a
                    // field, hence depth 1.
                    None if depth <= 1 && OPTIONAL_GROUPS.contains(&step.as_str()) => &Value::Null,
                    None if depth > 0 && KEYED_BY_DATA.contains(&self.path[depth - 1].as_str()) => {
                        &Value::Null
                    }
                    None => {
                        let names = fields.keys().cloned().collect();
                        return Err(Why::Unknown(UnknownName::new("figure", step, names)));
                    }
                },
                Value::Array(entries) if step == "count" => {
                    return Ok(Cow::Owned(Value::from(entries.len())));
                }
                Value::Array(entries) => {
                    let number = step.parse::<usize>().ok().filter(|number| *number > 0);
                    let number = number.ok_or(Why::Kind("of a list comes a number from 1, or `count`"))?;
                    entries.get(number - 1).unwrap_or(&Value::Null)
                }
                Value::Null => return Ok(Cow::Borrowed(place)),
                _ => return Err(Why::Kind("the path goes on behind a figure")),
            };
        }
        Ok(Cow::Borrowed(place))
    }
}

/// Sections of a cluster's report that are present only if the cluster has the corresponding part.
const OPTIONAL_GROUPS: [&str; 5] = ["service", "storage", "errant", "script", "console"];

/// Objects that have a field only for the rows or columns that a console's statements have used.
const KEYED_BY_DATA: [&str; 3] = ["written_rows", "lost_rows", "conditions"];

struct Parser<'a> {
    text: &'a str,
    rest: &'a str,
    depth: usize,
}

impl Parser<'_> {
    fn wrong(&self, problem: impl Into<String>) -> ExpressionError {
        let read = self.text.len() - self.rest.trim_start().len();
        let at = self.text[..read].chars().count() + 1;
        ExpressionError::Syntax { text: self.text.to_string(), at, problem: problem.into() }
    }

    /// Consumes an operator or keyword if it comes next, and returns whether it did.
    fn takes(&mut self, sign: &str) -> bool {
        let rest = self.rest.trim_start();
        let Some(after) = rest.strip_prefix(sign) else { return false };
        let is_word = sign.starts_with(|first: char| first.is_ascii_alphabetic());
        if is_word && after.starts_with(is_of_name) {
            return false;
        }
        self.rest = after;
        true
    }

    /// Parses binary operations of precedence `strength` or higher.
    fn operators(&mut self, strength: usize) -> Result<Node, ExpressionError> {
        let Some(operators) = OPERATORS.get(strength) else { return self.one() };
        let mut left = self.operators(strength + 1)?;
        while let Some((_, operator)) = operators.iter().find(|(sign, _)| self.takes(sign)) {
            let right = self.operators(strength + 1)?;
            left = Node::Both(*operator, Box::new([left, right]));
        }
        Ok(left)
    }

    fn one(&mut self) -> Result<Node, ExpressionError> {
        self.depth += 1;
        if self.depth > DEPTH_MAX {
            return Err(self.wrong(format!("more than {DEPTH_MAX} levels of parentheses and signs")));
        }
        let node = self.one_at_this_depth()?;
        self.depth -= 1;
        Ok(node)
    }

    fn one_at_this_depth(&mut self) -> Result<Node, ExpressionError> {
        if self.takes("not") {
            // It binds weaker than comparisons: `not a > b`.
            return Ok(Node::Not(Box::new(self.operators(2)?)));
        }
        if self.takes("-") {
            return Ok(Node::Minus(Box::new(self.one()?)));
        }
        if self.takes("(") {
            let inside = self.operators(0)?;
            return if self.takes(")") { Ok(inside) } else { Err(self.wrong("expected `)`")) };
        }
        if self.takes("[") {
            let (name, after) =
                self.rest.split_once(']').ok_or_else(|| self.wrong("the cluster's name has no `]`"))?;
            self.rest = after;
            if !self.takes(".") {
                return Err(self.wrong("expected a figure behind the cluster, such as `.stale_reads`"));
            }
            let path = self.path()?;
            return Ok(Node::Figure(Figure { cluster: Some(name.trim().to_string()), path }));
        }
        let rest = self.rest.trim_start();
        if rest.starts_with(|first: char| first.is_ascii_digit()) {
            return self.number();
        }
        for (name, function, arguments) in FUNCTIONS {
            let before = self.rest;
            if self.takes(name) {
                if self.takes("(") {
                    return self.call(name, function, arguments);
                }
                self.rest = before;
            }
        }
        Ok(Node::Figure(Figure { cluster: None, path: self.path()? }))
    }

    fn number(&mut self) -> Result<Node, ExpressionError> {
        let rest = self.rest.trim_start();
        let mut chars = rest.char_indices().peekable();
        let end = end_of_number(&mut chars).unwrap_or(rest.len());
        // Digits may be grouped: 1_000.
        let digits: String = rest[..end].chars().filter(|digit| *digit != '_').collect();
        let number = digits.parse().map_err(|_| self.wrong(format!("`{}` is no number", &rest[..end])))?;
        self.rest = &rest[end..];
        Ok(Node::Number(number))
    }

    fn call(&mut self, name: &str, function: Function, least: usize) -> Result<Node, ExpressionError> {
        let mut of = vec![self.operators(0)?];
        while self.takes(",") {
            of.push(self.operators(0)?);
        }
        if !self.takes(")") {
            return Err(self.wrong("expected `,` or `)`"));
        }
        if of.len() < least || (function == Function::Abs && of.len() > 1) {
            return Err(self.wrong(format!("{name}() does not take {} numbers", of.len())));
        }
        Ok(Node::Call(function, of))
    }

    fn path(&mut self) -> Result<Vec<String>, ExpressionError> {
        let mut path = Vec::new();
        loop {
            let rest = self.rest.trim_start();
            let (name, after) = match rest.strip_prefix('"') {
                Some(quoted) => {
                    quoted.split_once('"').ok_or_else(|| self.wrong("the name has no closing quote"))?
                }
                None => rest.split_at(rest.find(|next| !is_of_name(next)).unwrap_or(rest.len())),
            };
            if name.is_empty() {
                return Err(self.wrong("expected a figure, a number or `(`"));
            }
            path.push(name.to_string());
            self.rest = after;
            match self.rest.strip_prefix('.') {
                Some(after) => self.rest = after,
                None => return Ok(path),
            }
        }
    }
}

/// The built-in functions of the expression language, each with its minimum number of arguments.
const FUNCTIONS: [(&str, Function, usize); 3] =
    [("abs", Function::Abs, 1), ("min", Function::Min, 2), ("max", Function::Max, 2)];

/// Returns whether a character can be part of a name. Outside ASCII, everything except spaces, punctuation
/// and mathematical signs can, because `char::is_alphanumeric` would reject the combining marks that many
/// scripts need.
fn is_of_name(next: char) -> bool {
    if next.is_ascii() {
        return next.is_ascii_alphanumeric() || next == '_';
    }
    !next.is_whitespace() && !matches!(next, '×' | '÷' | '\u{2010}'..='\u{2bff}')
}

fn end_of_number(chars: &mut Peekable<CharIndices<'_>>) -> Option<usize> {
    while chars.next_if(|(_, next)| next.is_ascii_digit() || matches!(next, '.' | '_')).is_some() {}
    if chars.next_if(|(_, next)| matches!(next, 'e' | 'E')).is_some() {
        chars.next_if(|(_, next)| matches!(next, '+' | '-'));
        while chars.next_if(|(_, next)| next.is_ascii_digit()).is_some() {}
    }
    chars.peek().map(|(at, _)| *at)
}
