//! Resolves the names, literals and parameters of a statement against the tables.

use crate::declarations::{find_column, no_table};
use crate::syntax::statements::{self, ColumnName, Expression, Operand, Operator, Predicate, Verb};
use crate::{QueryError, unknown};
use faultline_engine::random::mix;
use faultline_tables::data::{Data, SortColumn};
use faultline_tables::plan::{self, Condition, Field, Item, Output, Parameter, SOURCES_MAX, Test, Value};
use faultline_tables::schema::Table;
use faultline_texts_core::text;

/// The value of `LIMIT ?`.
const LIMIT_OF_PARAMETER: usize = 20;
const LIMIT_MAX: i64 = 1_000_000_000;
/// The share of a column's values between two parameters.
const RANGE_SHARE: f64 = 0.01;

/// A statement whose names are resolved.
#[derive(Clone)]
pub struct Bound<'b> {
    pub data: &'b Data,
    pub parsed: &'b statements::Statement,
    pub sources: Vec<usize>,
    /// The conditions that compare a column with values.
    pub conditions: Vec<Condition>,
    /// The conditions that compare two columns.
    pub joins: Vec<(Field, Operator, Field)>,
    pub output: Output,
    /// The columns and values of each inserted row, or the one list of an `UPDATE`.
    pub written: Vec<Vec<(usize, Value)>>,
}

/// The parameters of a request so far.
#[derive(Default)]
pub struct Parameters {
    pub all: Vec<Parameter>,
    /// Whether numbers stand for simulated values. Otherwise they are scaled, like the rows.
    pub takes_numbers_literally: bool,
    /// `:name` holds for the whole request, and `$1` for its statement.
    named: Vec<(String, usize)>,
    /// For each source of the current statement, a parameter that has drawn one of its rows.
    anchors: [Option<usize>; SOURCES_MAX],
}

impl Parameters {
    fn known(&self, name: &str) -> Option<usize> {
        self.named.iter().find(|(own, _)| own.eq_ignore_ascii_case(name)).map(|(_, index)| *index)
    }

    fn add(&mut self, name: &str, parameter: Parameter) -> usize {
        self.named.extend((name != "?").then(|| (name.to_string(), self.all.len())));
        self.all.push(parameter);
        self.all.len() - 1
    }

    /// Binds a parameter that is compared with a field. Those of one source come from the same row, so that
    /// together they match it, unless `is_alone`.
    fn bind(
        &mut self,
        data: &Data,
        name: &str,
        Field { source, table, column }: Field,
        is_alone: bool,
    ) -> usize {
        let order = || data.order(table, &[SortColumn::ascending(column)]);
        let salt = if name.starts_with(':') {
            hash(&name.to_ascii_lowercase())
        } else {
            mix(self.all.len() as u64 + 1)
        };
        let parameter = match (self.known(name), self.anchors[source]) {
            (Some(known), anchor) if is_alone || anchor.is_some() => return known,
            (Some(of), _) => {
                self.anchors[source] =
                    Some(self.add("?", Parameter::Repeated { table, column, order: order(), of, salt }));
                return of;
            }
            (None, Some(as_parameter)) if !is_alone => Parameter::OfSameRow { column, as_parameter },
            (None, _) => Parameter::Drawn { table, column, order: order(), salt },
        };
        let index = self.add(name, parameter);
        self.anchors[source] = self.anchors[source].or((!is_alone).then_some(index));
        index
    }
}

fn hash(text: &str) -> u64 {
    text.bytes().fold(0, |hash, byte| mix(hash ^ u64::from(byte)))
}

pub fn bind<'b>(
    data: &'b Data,
    parsed: &'b statements::Statement,
    parameters: &mut Parameters,
) -> Result<Bound<'b>, QueryError> {
    parameters.anchors = Default::default();
    parameters.named.retain(|(name, _)| name.starts_with(':'));
    let mut sources = Vec::new();
    for (place, source) in parsed.sources.iter().enumerate() {
        let name = source.name();
        if parsed.sources[..place].iter().any(|other| other.name().text.eq_ignore_ascii_case(&name.text)) {
            return Err(QueryError::invalid(name.line, text!("sql.needs-alias", name = name.text)));
        }
        sources
            .push(data.schema.find(&source.table.text).ok_or_else(|| no_table(&data.schema, &source.table))?);
    }
    let (conditions, joins, output, written) = Default::default();
    let mut bound = Bound { data, parsed, sources, conditions, joins, output, written };
    // A parameter that already has a value decides the row from which the others are taken.
    let is_known =
        |operand: &Operand| matches!(operand, Operand::Parameter(name) if parameters.known(name).is_some());
    let (known, others): (Vec<&Predicate>, Vec<&Predicate>) = parsed
        .predicates
        .iter()
        .partition(|predicate| predicate.operator == Operator::Equal && is_known(&predicate.operands[0]));
    known.into_iter().chain(others).try_for_each(|predicate| bound.add_predicate(predicate, parameters))?;
    bound.output = bound.output()?;
    bound.written = bound.written(parameters)?;
    Ok(bound)
}

impl Bound<'_> {
    pub fn table(&self, source: usize) -> &Table {
        self.data.table(self.sources[source])
    }

    pub fn field_of(&self, source: usize, column: usize) -> Field {
        Field { source, table: self.sources[source], column }
    }

    pub fn name_of(&self, field: Field) -> &str {
        &self.data.table(field.table).columns[field.column].name
    }

    fn source(&self, name: &crate::syntax::Name) -> Result<usize, QueryError> {
        let names = self.parsed.sources.iter().map(|source| source.name().text.as_str());
        let found = names.clone().position(|own| own.eq_ignore_ascii_case(&name.text));
        found.ok_or_else(|| unknown(name.line, text!("sql.no-source", name = name.text), names))
    }

    pub fn field(&self, name: &ColumnName) -> Result<Field, QueryError> {
        let has_it = |source: &usize| self.table(*source).find(&name.column.text).is_some();
        let owners = Vec::from_iter((0..self.sources.len()).filter(has_it));
        let is_joined_on_it = |predicate: &Predicate| {
            let is_it = |column: &ColumnName| column.column.text.eq_ignore_ascii_case(&name.column.text);
            is_it(&predicate.column)
                && matches!(&predicate.operands[..], [Operand::Column(other)] if is_it(other))
        };
        let source = match &name.table {
            Some(table) => self.source(table)?,
            None if owners.len() > 1 && !self.parsed.predicates.iter().any(is_joined_on_it) => {
                let (column, table) = (&name.column.text, &self.parsed.sources[owners[0]].name().text);
                return Err(QueryError::invalid(name.column.line, text!("sql.ambiguous", column, table)));
            }
            None => owners.first().copied().unwrap_or(0),
        };
        Ok(self.field_of(source, find_column(self.table(source), &name.column)?))
    }

    /// Returns the number of a field's values, as declared and as simulated.
    fn domains(&self, Field { table, column, .. }: Field) -> [f64; 2] {
        [self.data.table(table).columns[column].values as f64, self.data.domain(table, column) as f64]
    }

    fn least(&self, field: Field) -> i64 {
        self.data.table(field.table).columns[field.column].least()
    }

    /// Returns the declared value that a literal stands for. A text picks one, by its last word if that is a number.
    fn literal(&self, operand: &Operand, field: Field) -> Option<i64> {
        let least = self.least(field);
        match operand {
            Operand::Number(number) => Some(*number),
            Operand::Text(text) => {
                let (values, last) = (self.domains(field)[0] as u64, text.rsplit(' ').next().unwrap_or(text));
                let named = last.parse().ok().filter(|value| (least..least + values as i64).contains(value));
                Some(named.unwrap_or_else(|| (hash(text) % values) as i64 + least))
            }
            Operand::Null => Some(least - 1),
            Operand::Column(_) | Operand::Parameter(_) => None,
        }
    }

    fn value(
        &self,
        operand: &Operand,
        field: Field,
        is_alone: bool,
        parameters: &mut Parameters,
    ) -> Result<Value, QueryError> {
        let [declared, simulated] = self.domains(field).map(|values| values as i64);
        Ok(match (operand, self.literal(operand, field).unwrap_or(0)) {
            (Operand::Column(name), _) => Value::Field(self.field(name)?),
            (Operand::Parameter(name), _) => {
                Value::Parameter(parameters.bind(self.data, name, field, is_alone))
            }
            (Operand::Number(number), _) if parameters.takes_numbers_literally => Value::Constant(*number),
            (_, value) if (1..=declared).contains(&value) => Value::Constant((value - 1) % simulated + 1),
            (_, value) => Value::Constant(value),
        })
    }

    fn add_predicate(
        &mut self,
        predicate: &Predicate,
        parameters: &mut Parameters,
    ) -> Result<(), QueryError> {
        let (field, operator) = (self.field(&predicate.column)?, predicate.operator);
        let share_of = |count: usize| self.domains(field).map(|values| (count as f64 / values).min(1.0));
        let (test, shares) = match (operator, &predicate.operands[..]) {
            (Operator::In, operands) => {
                let mut values = Vec::new();
                for operand in operands {
                    if matches!(operand, Operand::Column(_)) {
                        return Err(QueryError::invalid(
                            predicate.column.column.line,
                            text!("sql.column-in-list"),
                        ));
                    }
                    values.push(self.value(operand, field, true, parameters)?);
                }
                (Test::In(values), share_of(operands.len()))
            }
            (_, []) => return Ok(()),
            (_, [Operand::Column(other), ..]) => {
                self.joins.push((field, operator, self.field(other)?));
                return Ok(());
            }
            (Operator::Equal, [operand, ..]) => {
                (Test::Equal(self.value(operand, field, false, parameters)?), share_of(1))
            }
            (Operator::Unequal, [operand, ..]) => {
                (Test::Unequal(self.value(operand, field, true, parameters)?), [1.0; 2])
            }
            (_, [operand, ..]) => return self.add_bound(field, operator, operand, parameters),
        };
        self.conditions.push(Condition { field, test, shares });
        Ok(())
    }

    /// Adds one end of a range, to the field's range that lacks this end if there is one.
    fn add_bound(
        &mut self,
        field: Field,
        operator: Operator,
        operand: &Operand,
        parameters: &mut Parameters,
    ) -> Result<(), QueryError> {
        let is_low = matches!(operator, Operator::Greater | Operator::AtLeast);
        let open = self.conditions.iter().position(|condition| {
            condition.field == field
                && matches!(condition.test, Test::Range { low, high } if if is_low { low.is_none() } else { high.is_none() })
        });
        let other = open.map(|open| self.conditions.remove(open));
        let other_end = other
            .as_ref()
            .and_then(|other| if let Test::Range { low, high } = other.test { low.or(high) } else { None });
        let [declared, simulated] = self.domains(field);
        let (value, shares) = match (operand, self.literal(operand, field), other_end) {
            (_, Some(literal), _) => {
                let end = (literal + offset(operator)) as f64;
                let scaled = if is_low {
                    ((end - 1.0) * simulated / declared).floor() + 1.0
                } else {
                    (end * simulated / declared).ceil()
                };
                let scaled =
                    if declared == simulated || parameters.takes_numbers_literally { end } else { scaled };
                let share = |end: f64, values: f64| {
                    let end = end + (1 - self.least(field)) as f64;
                    (if is_low { values - end + 1.0 } else { end } / values).clamp(0.0, 1.0)
                };
                let mut shares = [share(end, declared), share(scaled, simulated)];
                if let Some(other) = &other {
                    let is_literal = other_end.is_some_and(|end| matches!(end.value, Value::Constant(_)));
                    let both = |which: usize| {
                        if is_literal {
                            (shares[which] + other.shares[which] - 1.0).max(0.0)
                        } else {
                            shares[which] / 2.0
                        }
                    };
                    shares = [both(0), both(1)];
                }
                (Value::Constant(scaled as i64 - offset(operator)), shares)
            }
            (Operand::Parameter(name), _, Some(plan::Bound { value: Value::Parameter(parameter), .. }))
                if parameters.known(name).is_none() =>
            {
                let distance = (simulated * RANGE_SHARE).ceil() as i64 * if is_low { -1 } else { 1 };
                (
                    Value::Parameter(parameters.add(name, Parameter::Above { parameter, distance })),
                    [RANGE_SHARE; 2],
                )
            }
            _ => (
                self.value(operand, field, false, parameters)?,
                other.map_or([0.5; 2], |other| other.shares.map(|share| share / 2.0)),
            ),
        };
        let end = Some(plan::Bound { value, offset: offset(operator) });
        let test = if is_low {
            Test::Range { low: end, high: other_end }
        } else {
            Test::Range { low: other_end, high: end }
        };
        self.conditions.push(Condition { field, test, shares });
        Ok(())
    }

    /// Returns the conditions on a source that can be tested once the sources in `known` have their rows.
    pub fn conditions_of(&self, source: usize, known: &[usize]) -> Vec<Condition> {
        let mut conditions =
            Vec::from_iter(self.conditions.iter().filter(|own| own.field.source == source).cloned());
        for (left, operator, right) in self.joins.iter().copied() {
            let (field, operator, other) = if left.source == source {
                (left, operator, right)
            } else {
                (right, operator.mirrored(), left)
            };
            if field.source != source || other.source != source && !known.contains(&other.source) {
                continue;
            }
            let (value, [own, others]) =
                (Value::Field(other), [field, other].map(|field| self.domains(field)));
            let end = Some(plan::Bound { value, offset: offset(operator) });
            let (test, shares) = match operator {
                Operator::Equal => {
                    (Test::Equal(value), [0, 1].map(|which| 1.0 / own[which].max(others[which])))
                }
                Operator::Greater | Operator::AtLeast => (Test::Range { low: end, high: None }, [0.5; 2]),
                Operator::Less | Operator::AtMost => (Test::Range { low: None, high: end }, [0.5; 2]),
                _ => (Test::Unequal(value), [1.0; 2]),
            };
            conditions.push(Condition { field, test, shares });
        }
        conditions
    }

    /// Returns the columns of a source that the statement needs.
    pub fn columns_used(&self, source: usize) -> Vec<usize> {
        let output = &self.output;
        let items =
            output.columns.iter().map(|(_, item)| *item).chain(output.order.iter().map(|(item, _)| *item));
        let fields = items
            .filter_map(|item| if let Item::Field(field) = item { Some(field) } else { None })
            .chain(output.groups.iter().flatten().chain(output.totals.iter().flatten()).copied())
            .chain(self.conditions.iter().map(|condition| condition.field))
            .chain(self.joins.iter().flat_map(|(left, _, right)| [*left, *right]));
        let used = Vec::from_iter(fields.filter(|field| field.source == source).map(|field| field.column));
        (0..self.table(source).columns.len())
            .filter(|column| self.parsed.verb != Verb::Select || used.contains(column))
            .collect()
    }

    fn output(&self) -> Result<Output, QueryError> {
        let (parsed, mut output) = (self.parsed, Output::default());
        for (expression, alias) in &parsed.selected {
            if let Expression::All(table) = expression {
                let only = table.as_ref().map(|table| self.source(table)).transpose()?;
                for source in (0..self.sources.len()).filter(|source| only.is_none_or(|only| only == *source))
                {
                    let fields =
                        (0..self.table(source).columns.len()).map(|column| self.field_of(source, column));
                    output
                        .columns
                        .extend(fields.map(|field| (self.name_of(field).to_string(), Item::Field(field))));
                }
                continue;
            }
            let item = self.item(expression, &mut output)?;
            let heading = match (alias, item) {
                (Some(alias), _) => alias.text.clone(),
                (_, Item::Field(field)) => self.name_of(field).to_string(),
                _ => crate::print::expression(expression),
            };
            output.columns.push((heading, item));
        }
        let mut groups = Vec::new();
        for expression in &parsed.groups {
            let Item::Field(field) = self.key(expression, &mut output)? else {
                return Err(QueryError::invalid(parsed.line, text!("sql.group-by-total")));
            };
            groups.push(field);
        }
        for (expression, is_descending) in &parsed.order {
            let item = self.key(expression, &mut output)?;
            output.order.push((item, *is_descending));
        }
        if parsed.is_distinct && groups.is_empty() && output.totals.is_empty() {
            groups.extend(
                output
                    .columns
                    .iter()
                    .filter_map(|(_, item)| if let Item::Field(field) = item { Some(*field) } else { None }),
            );
        } else if parsed.is_distinct {
            return Err(QueryError::invalid(parsed.line, text!("sql.distinct-groups")));
        }
        output.groups =
            (parsed.is_distinct || !groups.is_empty() || !output.totals.is_empty()).then_some(groups);
        let count = |operand: &Option<Operand>, of_parameter: usize| match operand {
            None => Ok(None),
            Some(Operand::Number(count @ 0..)) => Ok(Some(*count.min(&LIMIT_MAX) as usize)),
            Some(Operand::Parameter(_)) => Ok(Some(of_parameter)),
            Some(_) => Err(QueryError::invalid(parsed.line, text!("sql.limit"))),
        };
        (output.limit, output.offset) =
            (count(&parsed.limit, LIMIT_OF_PARAMETER)?, count(&parsed.offset, 0)?.unwrap_or(0));
        Ok(output)
    }

    fn item(&self, expression: &Expression, output: &mut Output) -> Result<Item, QueryError> {
        let total = match expression {
            Expression::Operand(Operand::Column(name)) => return self.field(name).map(Item::Field),
            Expression::Operand(Operand::Number(number)) => return Ok(Item::Constant(*number)),
            Expression::Operand(_) | Expression::All(_) => return Ok(Item::Constant(0)),
            Expression::Count(name) => {
                name.as_ref().map(|name| self.field(name)).transpose().map(|_| None)?
            }
            Expression::Sum(name) => Some(self.field(name)?),
        };
        output.totals.push(total);
        Ok(Item::Total(output.totals.len() - 1))
    }

    /// Resolves a key of `GROUP BY` or `ORDER BY`, which can also be the heading or the position of a result column.
    fn key(&self, expression: &Expression, output: &mut Output) -> Result<Item, QueryError> {
        let selected = match expression {
            Expression::Operand(Operand::Column(ColumnName { table: None, column })) => {
                output.columns.iter().find(|(heading, _)| heading.eq_ignore_ascii_case(&column.text))
            }
            Expression::Operand(Operand::Number(position)) => {
                let column = usize::try_from(position - 1).ok().and_then(|index| output.columns.get(index));
                Some(
                    column.ok_or_else(|| {
                        QueryError::invalid(self.parsed.line, text!("sql.position", position))
                    })?,
                )
            }
            _ => None,
        };
        if let Some((_, item)) = selected { Ok(*item) } else { self.item(expression, output) }
    }

    fn written(&self, parameters: &mut Parameters) -> Result<Vec<Vec<(usize, Value)>>, QueryError> {
        let (parsed, table) = (self.parsed, self.table(0));
        if parsed.verb == Verb::Update {
            let mut values = Vec::new();
            for assignment in &parsed.assignments {
                let field = self.field(&assignment.column)?;
                let value = match assignment.value {
                    Operand::Number(number) => Value::Constant(number),
                    _ => self.value(&assignment.value, field, true, parameters)?,
                };
                values.push((field.column, value));
            }
            return Ok(vec![values]);
        }
        let mut columns =
            parsed.columns.iter().map(|name| find_column(table, name)).collect::<Result<Vec<usize>, _>>()?;
        columns.extend((0..table.columns.len()).filter(|_| parsed.columns.is_empty()));
        let mut rows = Vec::new();
        for operands in &parsed.rows {
            if operands.len() != columns.len() {
                return Err(QueryError::invalid(
                    parsed.line,
                    text!("sql.values-count", values = operands.len(), columns = columns.len()),
                ));
            }
            parameters.anchors = Default::default();
            // Only the keys decide which row is written. The shard key is drawn first, so that its name finds
            // the same value as in other statements.
            let mut row = Vec::new();
            for column in table.shard_key.iter().chain(&table.primary_key).chain(&columns) {
                let place = columns.iter().position(|own| own == column);
                if let Some(place) = place.filter(|_| row.iter().all(|(own, _)| own != column)) {
                    row.push((
                        *column,
                        self.value(&operands[place], self.field_of(0, *column), false, parameters)?,
                    ));
                }
            }
            rows.push(row);
        }
        Ok(rows)
    }
}

/// Returns what has to be added to the operand of a comparison to get the nearest value that passes it.
fn offset(operator: Operator) -> i64 {
    i64::from(operator == Operator::Greater) - i64::from(operator == Operator::Less)
}
