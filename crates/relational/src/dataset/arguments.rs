//! Decides how the parameters of a request get their values, from the columns beside which they stand.
//!
//! | where it stands | its value |
//! |---|---|
//! | in an assignment's arithmetic, as in `balance - :amount` | a number from 1 to 100 |
//! | in a condition | that of a random initial row, so that a frequent value is a popular one |
//! | inserted into a unique key | a new one, unless the column has a stated number of values or the insert is an upsert |
//! | inserted or assigned otherwise | one of the column's values |
//! | anywhere else | a number from 1 to 100 |

use super::domains::unique_keys;
use super::generate::quantile;
use super::mix;
use super::samples::Sampler;
use super::tables::Tables;
use crate::bind::{Action, Bound, Conflict, Main, Modify};
use crate::expr::{Comparison, Expr, Op, Source};
use crate::plan::Plan;
use crate::schema::Table;
use crate::types::Type;
use faultline_rows::value::{Row, Value};
use faultline_tables::outline::{Operand, Operator, Outline, Verb};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// How many of a column's values lie between the two ends of a range.
const RANGE_VALUES: usize = 10;
/// The number of draws that stand for a skewed column.
const SKEWED_DRAWS: u64 = 10_000;

pub enum Draw {
    /// A column of one of some rows. Draws with the same salt choose the same row, before they add their offset.
    Of {
        rows: Rc<[Row]>,
        column: usize,
        salt: u64,
        offset: usize,
    },
    /// A value after those of all initial rows.
    New {
        sampler: Sampler,
        first: u64,
    },
    Amount {
        salt: u64,
    },
    /// A text for a parameter that is compared with a computed one.
    Text {
        salt: u64,
    },
    /// An earlier statement supplies it.
    Returned,
}

impl Draw {
    pub fn value(&self, seed: u64, serial: u64, is_hot: bool) -> Value {
        match self {
            Draw::Of { rows, column, salt, offset } => {
                let place = if is_hot {
                    0
                } else {
                    (((mix(seed ^ mix(*salt)) >> 32) * rows.len() as u64) >> 32) as usize
                };
                rows.get(place + offset).or(rows.last()).map_or(Value::Null, |row| row[*column].clone())
            }
            Draw::New { sampler, first } => sampler.value(first + serial),
            Draw::Amount { salt } => Value::Int(1 + (mix(seed ^ mix(*salt)) % 100) as i64),
            Draw::Text { salt } => Value::Text((1 + mix(seed ^ mix(*salt)) % 100).to_string().into()),
            Draw::Returned => Value::Null,
        }
    }
}

/// The places where a parameter can stand, from the one that says most about its value.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Role {
    Equal,
    AtLeast,
    AtMost,
    Upserted,
    Inserted,
    Assigned,
}

#[derive(Clone)]
struct Use {
    parameter: usize,
    role: Role,
    table: Rc<Table>,
    column: usize,
    /// The step, and the table's source or the inserted row there.
    row: (usize, usize),
}

pub struct Uses<'t> {
    tables: &'t Tables,
    all: Vec<Use>,
    returned: BTreeMap<usize, Type>,
    /// The parameters that are operands of arithmetic in an assignment.
    amounts: BTreeSet<usize>,
    /// The parameters that are compared with a text, with its type.
    texts: BTreeMap<usize, Type>,
}

/// Returns the parameter that an expression is, apart from casts and functions of it alone.
fn parameter_in(expr: &Expr) -> Option<usize> {
    match (&expr.op, &expr.arguments[..]) {
        (Op::Parameter(parameter), _) => Some(*parameter),
        (Op::Cast(_) | Op::Function(_), [only]) => parameter_in(only),
        _ => None,
    }
}

fn column_in(expr: &Expr) -> Option<(Source, usize)> {
    match (&expr.op, &expr.arguments[..]) {
        (Op::Column(source, column), _) => Some((*source, *column)),
        (Op::Cast(_) | Op::Function(_), [only]) => column_in(only),
        _ => None,
    }
}

impl<'t> Uses<'t> {
    pub(super) fn new(tables: &'t Tables) -> Uses<'t> {
        Uses {
            tables,
            all: Vec::new(),
            returned: BTreeMap::new(),
            amounts: BTreeSet::new(),
            texts: BTreeMap::new(),
        }
    }

    pub fn set_returned(&mut self, parameter: usize, ty: &Type) {
        self.returned.insert(parameter, ty.unlimited(self.tables.dialect));
    }

    /// Returns the parameters as expressions, with the types that are known so far.
    pub fn known(&self, count: usize) -> Vec<Expr> {
        let ty = |parameter: usize| match self.all.iter().find(|own| own.parameter == parameter) {
            _ if let Some(ty) = self.returned.get(&parameter) => ty.clone(),
            Some(own) => own.table.columns[own.column].ty.unlimited(self.tables.dialect),
            None => Type::Unknown,
        };
        (0..count).map(|parameter| Expr::new(Op::Parameter(parameter), Vec::new(), ty(parameter))).collect()
    }

    /// Finds the uses of parameters in a statement.
    pub fn collect(&mut self, bound: &Bound, step: usize) {
        let main = if let Main::Modify(modify) = &bound.main { Some(&**modify) } else { None };
        let writes = Vec::from_iter(bound.writes.iter().map(|(_, write)| write).chain(main));
        let query = if let Main::Query(query) = &bound.main { Some(&query.plan) } else { None };
        let (mut scanned, mut exprs) = (BTreeMap::new(), Vec::new());
        for plan in writes.iter().map(|write| &write.input).chain(query) {
            plan.walk(&mut |plan| {
                exprs.extend(plan.parts().1);
                if let Plan::Scan(scan) = plan {
                    scanned.insert(scan.source, Rc::clone(&scan.table));
                }
            });
        }
        exprs.into_iter().for_each(|expr| self.collect_conditions(expr, &scanned, step));
        writes.into_iter().for_each(|write| self.collect_written(write, step));
    }

    /// Finds the uses of parameters in a statement for a ring.
    pub fn collect_outline(&mut self, outline: &Outline, step: usize) {
        let table = &self.tables.schema.tables[outline.tables[0]];
        let mut add = |operand: &Operand, role: Role, column: usize| {
            let row = (step, if role == Role::Inserted { usize::MAX } else { 0 });
            if let Operand::Parameter(parameter) = operand {
                self.all.push(Use { parameter: *parameter, role, table: Rc::clone(table), column, row });
            }
        };
        for condition in &outline.conditions {
            let role = match condition.operator {
                Operator::Greater | Operator::AtLeast => Role::AtLeast,
                Operator::Less | Operator::AtMost => Role::AtMost,
                Operator::Equal | Operator::NotEqual => Role::Equal,
            };
            condition.operands.iter().for_each(|operand| add(operand, role, condition.column.column));
        }
        let role = if outline.verb == Verb::Insert { Role::Inserted } else { Role::Assigned };
        outline.written.iter().for_each(|(column, operand)| add(operand, role, *column));
    }

    /// Returns the column to which a parameter is written, unless a condition decides its value.
    pub fn written_column(&self, parameter: usize) -> Option<String> {
        let own = self.decisive(parameter).filter(|own| own.role >= Role::Upserted)?;
        Some(own.table.columns[own.column].name.clone())
    }

    fn collect_conditions(&mut self, expr: &Expr, scanned: &BTreeMap<Source, Rc<Table>>, step: usize) {
        expr.arguments.iter().for_each(|argument| self.collect_conditions(argument, scanned, step));
        let comparison = match expr.op {
            Op::Compare(comparison, _) => comparison,
            Op::In(_) | Op::Function(_) => Comparison::Equal,
            _ => return,
        };
        let text = expr.arguments.iter().find(|own| own.ty.is_text() && parameter_in(own).is_none());
        if let Some(text) = text.filter(|_| !matches!(expr.op, Op::Function(_))) {
            let ty = text.ty.unlimited(self.tables.dialect);
            self.texts.extend(expr.arguments.iter().filter_map(parameter_in).map(|own| (own, ty.clone())));
        }
        let Some((side, (source, column))) =
            expr.arguments.iter().enumerate().find_map(|(side, own)| Some((side, column_in(own)?)))
        else {
            return;
        };
        let role = match if side == 0 { comparison } else { comparison.mirrored() } {
            Comparison::Greater | Comparison::AtLeast => Role::AtLeast,
            Comparison::Less | Comparison::AtMost => Role::AtMost,
            _ => Role::Equal,
        };
        // Of a function, only a test such as `LIKE` compares its arguments.
        if let Some(table) = scanned.get(&source).filter(|_| expr.ty == Type::Bool) {
            let parameters = expr.arguments.iter().filter_map(parameter_in);
            self.all.extend(parameters.map(|parameter| Use {
                parameter,
                role,
                table: Rc::clone(table),
                column,
                row: (step, source),
            }));
        }
    }

    fn collect_written(&mut self, write: &Modify, step: usize) {
        let mut add = |role: Role, row: usize, column: usize, value: &Expr| {
            let own = parameter_in(value).map(|parameter| Use {
                parameter,
                role,
                table: Rc::clone(&write.table),
                column,
                row: (step, row),
            });
            self.all.extend(own);
        };
        if let Action::Insert { rows, conflict } = &write.action {
            let role = if matches!(conflict, Conflict::Update { .. } | Conflict::Replace) {
                Role::Upserted
            } else {
                Role::Inserted
            };
            for (place, row) in rows.iter().enumerate() {
                row.iter()
                    .enumerate()
                    .for_each(|(column, value)| add(role, usize::MAX - place, column, value));
            }
        }
        write
            .assignments()
            .iter()
            .for_each(|(column, value)| add(Role::Assigned, write.source, *column, value));
        write.assignments().iter().for_each(|(_, value)| self.collect_amounts(value));
    }

    fn collect_amounts(&mut self, expr: &Expr) {
        if matches!(expr.op, Op::Arithmetic(_)) && expr.ty.is_number() {
            self.amounts.extend(expr.arguments.iter().filter_map(parameter_in));
        }
        expr.arguments.iter().for_each(|argument| self.collect_amounts(argument));
    }

    /// Returns the use that decides a parameter's value.
    fn decisive(&self, parameter: usize) -> Option<&Use> {
        let own = self
            .all
            .iter()
            .filter(|own| own.parameter == parameter && !self.returned.contains_key(&parameter));
        own.min_by_key(|own| own.role)
    }

    /// Returns whether a written parameter is the one that makes a unique key new.
    fn makes_key_new(&self, own: &Use) -> bool {
        let is_open = |column: &usize| {
            let is_drawn = |other: &Use| {
                (other.row, other.column) == (own.row, *column)
                    && self.decisive(other.parameter).is_some_and(|best| best.role == own.role)
            };
            self.all.iter().any(is_drawn)
                && self
                    .tables
                    .domains
                    .of(own.table.id, *column)
                    .is_some_and(|(domain, _)| domain.more.is_some())
        };
        unique_keys(&own.table).any(|key| key.into_iter().rfind(is_open) == Some(own.column))
    }

    /// Returns the salt of a parameter that is drawn from a row. Those of one row share it, unless they are of one column.
    fn salt(&self, own: &Use) -> u64 {
        let is_partner =
            |other: &&Use| other.row == own.row && other.role == own.role && other.parameter < own.parameter;
        let partners = Vec::from_iter(self.all.iter().filter(is_partner));
        let first = partners.first().filter(|_| partners.iter().all(|other| other.column != own.column));
        match first
            .and_then(|other| self.decisive(other.parameter))
            .filter(|other| other.table.id == own.table.id)
        {
            Some(other) => self.salt(other),
            None => own.parameter as u64,
        }
    }

    fn draw(&self, own: &Use) -> Option<Draw> {
        let (domains, table) = (&self.tables.domains, own.table.id);
        let ((domain, place), rows) = (domains.of(table, own.column)?, domains.rows.get(&table)?);
        let is_keyed = unique_keys(&own.table).flatten().any(|column| column == own.column);
        let of_domain = |salt: u64| {
            let skewed = |draw| domain.tuples.get(quantile(draw, SKEWED_DRAWS, domain) as usize).cloned();
            let rows = if domain.is_skewed {
                (0..SKEWED_DRAWS).filter_map(skewed).collect()
            } else {
                Rc::clone(&domain.tuples)
            };
            Draw::Of { rows, column: place, salt, offset: 0 }
        };
        // The columns of one foreign key come from one row of its table.
        let is_of_domain = |other: &&Use| {
            other.row == own.row && domain.columns.contains(&other.column) && domain.columns.len() > 1
        };
        let alone = self.all.iter().find(is_of_domain).unwrap_or(own).parameter as u64;
        Some(match own.role {
            Role::Equal | Role::Upserted if !rows.is_empty() && (own.role == Role::Equal || is_keyed) => {
                Draw::Of { rows: Rc::clone(rows), column: own.column, salt: self.salt(own), offset: 0 }
            }
            Role::AtLeast | Role::AtMost if !rows.is_empty() => {
                let collation = own.table.columns[own.column].ty.collation();
                let keyed = rows
                    .iter()
                    .filter(|row| !row[own.column].is_null())
                    .map(|row| (faultline_rows::key::encoded(&row[own.column], collation), Rc::clone(row)));
                let is_lower = |other: &&Use| {
                    (other.row, other.column, other.role) == (own.row, own.column, Role::AtLeast)
                };
                let lower = self.all.iter().find(is_lower).filter(|_| own.role == Role::AtMost);
                let (salt, offset) =
                    lower.map_or((own.parameter, 0), |lower| (lower.parameter, RANGE_VALUES));
                Draw::Of {
                    rows: BTreeMap::from_iter(keyed).into_values().collect(),
                    column: own.column,
                    salt: salt as u64,
                    offset,
                }
            }
            Role::Inserted | Role::Assigned if self.makes_key_new(own) => {
                let sampler = domain.more.clone()?;
                let highest = rows
                    .iter()
                    .filter_map(|row| if let Value::Int(id) = row[own.column] { Some(id) } else { None })
                    .max();
                let above = highest.map_or(0, |highest| {
                    highest.saturating_sub(sampler.start).saturating_add(1).max(0) as u64
                });
                // The rows of a request get keys that are far apart, so that those of other requests fit between them.
                let apart =
                    if own.role == Role::Inserted { (usize::MAX - own.row.1) as u64 * 10_000_000 } else { 0 };
                // Two new keys of one row differ, or they would always share a shard.
                let shift = if own.table.primary_key()[0] == own.column { 0 } else { own.column as u64 + 1 };
                Draw::New { first: above.max(rows.len() as u64) + apart + shift, sampler }
            }
            _ => of_domain(alone),
        })
    }

    /// Returns how each parameter is drawn, with its type.
    pub fn draws(&self, count: usize) -> Vec<(Draw, Type)> {
        let of = |parameter: usize| match (self.returned.get(&parameter), self.decisive(parameter)) {
            (Some(ty), _) => (Draw::Returned, ty.clone()),
            (None, Some(own))
                if !self.amounts.contains(&parameter)
                    && let Some(draw) = self.draw(own) =>
            {
                (draw, own.table.columns[own.column].ty.unlimited(self.tables.dialect))
            }
            _ if let Some(ty) = self.texts.get(&parameter) => {
                (Draw::Text { salt: parameter as u64 }, ty.clone())
            }
            _ => (Draw::Amount { salt: parameter as u64 }, Type::INT),
        };
        (0..count).map(of).collect()
    }
}
