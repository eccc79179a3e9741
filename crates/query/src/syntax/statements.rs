//! Parses `SELECT`, `INSERT`, `UPDATE` and `DELETE`.

use super::tokens::{self, Kind};
use super::{
    Input, Name, Parsed, accept, begins_with, complete, enclosed, expected, is_at_end, line, list, name,
    qualified_name, require, skip, wrong,
};
use crate::{QueryError, at_most};
use faultline_setting::shortened;
use faultline_tables::plan::SOURCES_MAX;
use faultline_texts_core::text;

/// Maximum number of tokens in a statement, which bounds all its lists.
const TOKENS_MAX: usize = 4_000;
const CONDITIONS_MAX: usize = 64;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Verb {
    #[default]
    Select,
    Insert,
    Update,
    Delete,
    Begin,
    Commit,
}

#[derive(Clone, Debug, Default)]
pub struct Statement {
    pub verb: Verb,
    pub line: usize,
    pub sources: Vec<Source>,
    pub is_distinct: bool,
    pub selected: Vec<(Expression, Option<Name>)>,
    /// The conditions of `ON` and `WHERE`.
    pub predicates: Vec<Predicate>,
    pub groups: Vec<Expression>,
    /// The sort keys, each with whether it is descending.
    pub order: Vec<(Expression, bool)>,
    pub limit: Option<Operand>,
    pub offset: Option<Operand>,
    pub allows_filtering: bool,
    pub assignments: Vec<Assignment>,
    /// The columns of an `INSERT`, if it lists them, and its rows.
    pub columns: Vec<Name>,
    pub rows: Vec<Vec<Operand>>,
}

#[derive(Clone, Debug)]
pub struct Source {
    pub table: Name,
    pub alias: Option<Name>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ColumnName {
    pub table: Option<Name>,
    pub column: Name,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Operand {
    Column(ColumnName),
    Number(i64),
    Text(String),
    Null,
    /// `?`, `$1` or `:name`. A function without arguments, such as `NOW()`, counts as `?`.
    Parameter(String),
}

#[derive(Clone, Debug)]
pub enum Expression {
    /// `*` or `table.*`.
    All(Option<Name>),
    Operand(Operand),
    Count(Option<ColumnName>),
    Sum(ColumnName),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Operator {
    Equal,
    Unequal,
    Less,
    AtMost,
    Greater,
    AtLeast,
    In,
    /// `IS NULL` or `IS NOT NULL`.
    Is,
}

pub const OPERATORS: [(&str, Operator); 7] = [
    ("=", Operator::Equal),
    ("<>", Operator::Unequal),
    ("!=", Operator::Unequal),
    ("<", Operator::Less),
    ("<=", Operator::AtMost),
    (">", Operator::Greater),
    (">=", Operator::AtLeast),
];

#[derive(Clone, Debug)]
pub struct Predicate {
    pub column: ColumnName,
    pub operator: Operator,
    pub operands: Vec<Operand>,
}

#[derive(Clone, Debug)]
pub struct Assignment {
    pub column: ColumnName,
    pub value: Operand,
    /// The sign and the amount, in `SET a = a + 1`.
    pub addition: Option<(i32, Operand)>,
}

/// The words that cannot be an alias or an operand.
const RESERVED: [&str; 31] = [
    "FROM",
    "WHERE",
    "JOIN",
    "INNER",
    "CROSS",
    "STRAIGHT_JOIN",
    "LEFT",
    "RIGHT",
    "FULL",
    "NATURAL",
    "ON",
    "USING",
    "GROUP",
    "ORDER",
    "LIMIT",
    "OFFSET",
    "SET",
    "HAVING",
    "UNION",
    "FOR",
    "ALLOW",
    "AND",
    "OR",
    "NOT",
    "VALUES",
    "RETURNING",
    "SELECT",
    "CASE",
    "EXISTS",
    "IF",
    "PER",
];

/// Parses statements with semicolons between them.
pub fn parse(text: &str) -> Result<Vec<Statement>, QueryError> {
    let mut statements = Vec::new();
    for tokens in &tokens::split(text)?.statements {
        let mut input = &tokens[..];
        at_most(tokens.len(), TOKENS_MAX, line(&input), text!("sql.of.tokens"))?;
        // CQL has no semicolon between the start of a batch and its first statement.
        if accept(&mut input, "BEGIN BATCH") || accept(&mut input, "BEGIN LOGGED BATCH") {
            statements.push(Statement { verb: Verb::Begin, line: line(&input), ..Statement::default() });
        }
        if !is_at_end(&input) {
            statements.push(complete(input, statement)?);
        }
    }
    Ok(statements)
}

fn statement(input: &mut Input) -> Parsed<Statement> {
    let mut parsed = Statement { line: line(input), ..Statement::default() };
    if accept(input, "SELECT") {
        parsed.is_distinct = accept(input, "DISTINCT");
        parsed.selected = list(input, |input| Ok((expression(input)?, alias(input)?)))?;
        if !accept(input, "FROM") {
            return if is_at_end(input) { expected(input, "`FROM`") } else { unsupported(input) };
        }
        sources(input, &mut parsed)?;
    } else if accept(input, "INSERT") {
        insert(input, &mut parsed)?;
    } else if accept(input, "UPDATE") {
        (parsed.verb, parsed.sources) = (Verb::Update, vec![source(input)?]);
        time_to_live(input);
        require(input, "SET")?;
        parsed.assignments = list(input, assignment)?;
    } else if accept(input, "DELETE") {
        require(input, "FROM")?;
        (parsed.verb, parsed.sources) = (Verb::Delete, vec![source(input)?]);
    } else if accept(input, "BEGIN TRANSACTION")
        || accept(input, "BEGIN")
        || accept(input, "START TRANSACTION")
    {
        parsed.verb = Verb::Begin;
    } else if accept(input, "COMMIT") || accept(input, "APPLY BATCH") {
        parsed.verb = Verb::Commit;
    } else {
        return wrong(input, text!("sql.statement-kinds"));
    }
    if matches!(parsed.verb, Verb::Select | Verb::Update | Verb::Delete) {
        clauses(input, &mut parsed)?;
    }
    if is_at_end(input) { Ok(parsed) } else { unsupported(input) }
}

fn unsupported<T>(input: &Input) -> Parsed<T> {
    let found = shortened(input[0].text);
    if begins_with(input, &["LEFT", "RIGHT", "FULL", "NATURAL"]) {
        return wrong(input, text!("sql.outer-join", found));
    }
    if begins_with(input, &["SELECT", "( SELECT", "EXISTS"]) {
        return wrong(input, text!("sql.subquery"));
    }
    if begins_with(
        input,
        &["ON CONFLICT", "ON DUPLICATE", "IF NOT EXISTS", "IF EXISTS", "FOR UPDATE", "FOR SHARE"],
    ) {
        let found = Vec::from_iter(input[..2].iter().map(|token| token.text)).join(" ");
        return wrong(input, text!("sql.leave-out", found));
    }
    wrong(input, text!("sql.unsupported", found))
}

fn clauses(input: &mut Input, parsed: &mut Statement) -> Parsed<()> {
    if accept(input, "WHERE") {
        conjunction(input, &mut parsed.predicates)?;
    }
    if parsed.verb == Verb::Select && accept(input, "GROUP BY") {
        parsed.groups = list(input, expression)?;
    }
    if accept(input, "ORDER BY") {
        parsed.order =
            list(input, |input| Ok((expression(input)?, !accept(input, "ASC") && accept(input, "DESC"))))?;
    }
    if accept(input, "LIMIT") {
        parsed.limit = Some(operand(input)?);
        if accept(input, ",") {
            parsed.offset = parsed.limit.replace(operand(input)?);
        } else if accept(input, "OFFSET") {
            parsed.offset = Some(operand(input)?);
        }
    }
    parsed.allows_filtering = accept(input, "ALLOW FILTERING");
    Ok(())
}

fn alias(input: &mut Input) -> Parsed<Option<Name>> {
    let is_plain = matches!(input[0].kind, Kind::Word | Kind::Quoted) && !begins_with(input, &RESERVED);
    if accept(input, "AS") || is_plain { name(input).map(Some) } else { Ok(None) }
}

fn source(input: &mut Input) -> Parsed<Source> {
    if input[0].is("(") {
        return unsupported(input);
    }
    Ok(Source { table: qualified_name(input)?, alias: alias(input)? })
}

fn sources(input: &mut Input, parsed: &mut Statement) -> Parsed<()> {
    loop {
        parsed.sources.push(source(input)?);
        at_most(parsed.sources.len(), SOURCES_MAX, line(input), text!("sql.of.joined"))?;
        if accept(input, "ON") {
            conjunction(input, &mut parsed.predicates)?;
        } else if let [.., left, right] = &parsed.sources[..]
            && accept(input, "USING")
        {
            for column in enclosed(input, name)? {
                let of = |source: &Source| ColumnName {
                    table: Some(source.name().clone()),
                    column: column.clone(),
                };
                let operands = vec![Operand::Column(of(right))];
                parsed.predicates.push(Predicate { column: of(left), operator: Operator::Equal, operands });
            }
        }
        if ![",", "JOIN", "INNER JOIN", "CROSS JOIN", "STRAIGHT_JOIN"].iter().any(|join| accept(input, join))
        {
            return Ok(());
        }
    }
}

impl Source {
    /// Returns the name by which the statement's columns refer to the table.
    pub fn name(&self) -> &Name {
        self.alias.as_ref().unwrap_or(&self.table)
    }
}

/// Parses conditions with `AND` between them. Parentheses cannot change their meaning, and are only counted.
fn conjunction(input: &mut Input, predicates: &mut Vec<Predicate>) -> Parsed<()> {
    let mut depth = 0;
    loop {
        while accept(input, "(") {
            depth += 1;
        }
        predicate(input, predicates)?;
        at_most(predicates.len(), CONDITIONS_MAX, line(input), text!("sql.of.conditions"))?;
        while depth > 0 && accept(input, ")") {
            depth -= 1;
        }
        if !accept(input, "AND") {
            return match depth {
                0 => Ok(()),
                _ if is_at_end(input) => expected(input, "`)`"),
                _ => unsupported(input),
            };
        }
    }
}

fn predicate(input: &mut Input, predicates: &mut Vec<Predicate>) -> Parsed<()> {
    let (start, left) = (*input, operand(input)?);
    let tests = if accept(input, "IN") {
        vec![(
            Operator::In,
            if input[0].kind == Kind::Parameter { vec![operand(input)?] } else { enclosed(input, operand)? },
        )]
    } else if accept(input, "BETWEEN") {
        let low = operand(input)?;
        require(input, "AND")?;
        vec![(Operator::AtLeast, vec![low]), (Operator::AtMost, vec![operand(input)?])]
    } else if accept(input, "IS NULL") || accept(input, "IS NOT NULL") {
        vec![(Operator::Is, Vec::new())]
    } else if let Some((_, operator)) = OPERATORS.iter().find(|(symbol, _)| accept(input, symbol)) {
        vec![(*operator, vec![operand(input)?])]
    } else {
        return if is_at_end(input) {
            expected(input, text!("sql.a-comparison"))
        } else {
            unsupported(input)
        };
    };
    for (operator, operands) in tests {
        predicates.push(match (left.clone(), &operands[..]) {
            (Operand::Column(column), _) => Predicate { column, operator, operands },
            (value, [Operand::Column(column)]) if operator != Operator::In => {
                Predicate { column: column.clone(), operator: operator.mirrored(), operands: vec![value] }
            }
            (value @ Operand::Number(_), [other]) if operator == Operator::Equal && value == *other => {
                continue;
            }
            _ => return wrong(&start, text!("sql.no-column-in-condition")),
        });
    }
    Ok(())
}

impl Operator {
    /// Returns the operator that says the same with its two sides swapped.
    pub fn mirrored(self) -> Operator {
        match self {
            Operator::Less => Operator::Greater,
            Operator::AtMost => Operator::AtLeast,
            Operator::Greater => Operator::Less,
            Operator::AtLeast => Operator::AtMost,
            other => other,
        }
    }
}

fn column_name(input: &mut Input) -> Parsed<ColumnName> {
    if begins_with(input, &RESERVED) || begins_with(input, &["DISTINCT"]) {
        return unsupported(input);
    }
    let (mut table, mut column) = (None, name(input)?);
    while accept(input, ".") {
        table = Some(std::mem::replace(&mut column, name(input)?));
    }
    Ok(ColumnName { table, column })
}

fn operand(input: &mut Input) -> Parsed<Operand> {
    let sign = if accept(input, "-") { -1.0 } else { 1.0 };
    let token = input[0];
    let is_call = input.get(1).is_some_and(|next| next.is("("));
    let operand = match token.kind {
        Kind::Number => Operand::Number(
            (sign * token.text.parse::<f64>().unwrap_or(0.0)).round().clamp(-1e15, 1e15) as i64,
        ),
        Kind::Text => Operand::Text(token.text.to_string()),
        Kind::Parameter => Operand::Parameter(token.text.to_string()),
        _ if token.is("NULL") || token.is("DEFAULT") => Operand::Null,
        _ if token.is("FALSE") || token.is("TRUE") => Operand::Number(token.is("TRUE").into()),
        _ if token.is("CURRENT_TIMESTAMP") => Operand::Parameter("?".to_string()),
        Kind::Word if is_call && input.get(2).is_some_and(|inside| inside.is(")")) => {
            *input = &input[2..];
            Operand::Parameter("?".to_string())
        }
        Kind::Word | Kind::Quoted if !is_call => return column_name(input).map(Operand::Column),
        Kind::End => return expected(input, text!("sql.a-value")),
        _ => return unsupported(input),
    };
    *input = &input[1..];
    if accept(input, "::") {
        name(input)?;
    }
    Ok(operand)
}

fn expression(input: &mut Input) -> Parsed<Expression> {
    if accept(input, "*") {
        return Ok(Expression::All(None));
    }
    if input.len() > 2 && begins_with(&input[1..], &[". *"]) {
        let table = name(input)?;
        require(input, ". *")?;
        return Ok(Expression::All(Some(table)));
    }
    let total = if accept(input, "COUNT (") {
        let counts_rows = begins_with(input, &["*"]) || input[0].kind == Kind::Number;
        Expression::Count(if counts_rows && skip(input) { None } else { Some(column_name(input)?) })
    } else if accept(input, "SUM (") {
        Expression::Sum(column_name(input)?)
    } else {
        return operand(input).map(Expression::Operand);
    };
    if accept(input, ")") { Ok(total) } else { expected(input, "`)`") }
}

fn assignment(input: &mut Input) -> Parsed<Assignment> {
    let column = column_name(input)?;
    require(input, "=")?;
    let value = operand(input)?;
    let sign = if accept(input, "+") { Some(1) } else { accept(input, "-").then_some(-1) };
    let addition = if let Some(sign) = sign { Some((sign, operand(input)?)) } else { None };
    Ok(Assignment { column, value, addition })
}

fn insert(input: &mut Input, parsed: &mut Statement) -> Parsed<()> {
    let _ = (accept(input, "IGNORE"), accept(input, "INTO"));
    (parsed.verb, parsed.sources) =
        (Verb::Insert, vec![Source { table: qualified_name(input)?, alias: None }]);
    if begins_with(input, &["("]) {
        parsed.columns = enclosed(input, name)?;
    }
    require(input, "VALUES")?;
    parsed.rows = list(input, |input| enclosed(input, operand))?;
    time_to_live(input);
    if accept(input, "RETURNING") {
        list(input, expression)?;
    }
    Ok(())
}

/// Skips CQL's `USING TTL n`. Rows do not expire.
fn time_to_live(input: &mut Input) {
    if accept(input, "USING TTL") {
        skip(input);
    }
}
