//! The planner. [`binding`] resolves a statement's names and parameters. [`shards`] divides it into routes and
//! [`indexes`] chooses how a shard reads each table; on a ring, [`ring`] does both. [`writes`] adds what a write
//! has to maintain.

mod binding;
mod indexes;
mod ring;
mod shards;
mod writes;

use crate::syntax::statements::{self, Verb};
use crate::{QueryError, at_most};
use binding::{Bound, Parameters};
use faultline_tables::data::Data;
use faultline_tables::plan::{Plan, Statement};
use faultline_tables::schema::Store;
use faultline_texts_core::text;

const STATEMENTS_MAX: usize = 24;

/// Plans the statements of one request. A text can hold several, with semicolons between them. An error comes
/// with the index of its text.
pub fn plan_request<T: AsRef<str>>(data: &Data, texts: &[T]) -> Result<Plan, (usize, QueryError)> {
    plan(data, texts, false)
}

/// Plans statements whose rows somebody will read. Their numbers are not scaled, so that every row matches them.
pub fn plan_literally<T: AsRef<str>>(data: &Data, texts: &[T]) -> Result<Plan, (usize, QueryError)> {
    plan(data, texts, true)
}

fn plan<T: AsRef<str>>(data: &Data, texts: &[T], is_literal: bool) -> Result<Plan, (usize, QueryError)> {
    let (mut plan, mut parameters, mut is_open) = (Plan::default(), Parameters::default(), false);
    parameters.takes_numbers_literally = is_literal;
    for (index, text) in texts.iter().enumerate() {
        let mut add = |parsed: &statements::Statement| {
            at_most(plan.statements.len() + 1, STATEMENTS_MAX, parsed.line, text!("sql.of.statements"))?;
            let has_written = plan.statements.iter().any(|statement| statement.write.is_some());
            match parsed.verb {
                Verb::Begin if !plan.is_atomic && !has_written => (plan.is_atomic, is_open) = (true, true),
                Verb::Commit if is_open => is_open = false,
                Verb::Select => plan.statements.push(select(&binding::bind(data, parsed, &mut parameters)?)?),
                Verb::Insert | Verb::Update | Verb::Delete if is_open || !plan.is_atomic => {
                    plan.statements.push(writes::plan(&binding::bind(data, parsed, &mut parameters)?)?);
                }
                _ => return Err(QueryError::invalid(parsed.line, text!("sql.transaction"))),
            }
            Ok(())
        };
        let parsed = statements::parse(text.as_ref());
        parsed.and_then(|parsed| parsed.iter().try_for_each(&mut add)).map_err(|error| (index, error))?;
    }
    let problem = if is_open {
        text!("sql.transaction")
    } else if plan.statements.is_empty() {
        text!("sql.statement-kinds")
    } else {
        writes::drop_explicit_copies(data, &mut plan.statements);
        return Ok(Plan { parameters: parameters.all, ..plan });
    };
    Err((texts.len().saturating_sub(1), QueryError::invalid(1, problem)))
}

fn select(bound: &Bound) -> Result<Statement, QueryError> {
    let is_on_ring = bound.sources.iter().any(|table| bound.data.table(*table).store == Store::Ring);
    if is_on_ring { ring::select(bound) } else { shards::plan(bound) }
}
