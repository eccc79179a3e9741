//! A scenario's database: its tables with their first rows, and the statements of its requests.
//!
//! ```text
//! tables ─script─► schema, inserted rows, sizes ─generate─► initial store
//! requests ─requests─► steps ─arguments─► how each parameter is drawn
//! ```
//!
//! All nodes of all runs share the initial rows, and each keeps only what was written to it.

mod arguments;
mod domains;
mod explain;
mod generate;
mod requests;
mod rules;
mod samples;
mod script;
mod sizes;
mod trial;

use crate::Dialect;
use crate::error::Error;
use crate::schema::Schema;
use domains::Domains;
use faultline_rows::answer::SqlError;
use faultline_rows::database::{
    Database, Rule, Skipped, Source, SourceError, TableSummary, Trial, UncheckedKey,
};
use faultline_rows::key::Key;
use faultline_rows::request::{Invocation, Step};
use faultline_rows::splitter::Syntax;
use faultline_rows::store::Store;
use faultline_rows::value::{Row, Value};
use requests::Request;
use std::cell::{OnceCell, RefCell};
use std::collections::BTreeMap;
use std::fmt;
use std::ops::RangeInclusive;
use std::rc::Rc;

/// The number of texts whose tables a thread keeps, so that the runs of a search need not make them again.
const CACHED_MAX: usize = 6;

thread_local! {
    static CACHE: RefCell<Vec<(Source, Rc<Tables>)>> = const { RefCell::new(Vec::new()) };
}

/// A schema with its initial rows.
struct Tables {
    dialect: Dialect,
    schema: Rc<Schema>,
    store: Store,
    domains: Domains,
    summaries: Vec<TableSummary>,
    scale: u64,
    skipped: Vec<Skipped>,
    /// The part of `store` that each range of keyspace IDs has.
    shards: RefCell<BTreeMap<(u32, u32), Store>>,
    /// The rows as rules see them.
    observed: OnceCell<Store>,
}

struct Dataset {
    source: Source,
    tables: Rc<Tables>,
    requests: Vec<Option<Request>>,
}

/// Makes a database. The same source always gives the same rows.
pub fn open(source: &Source) -> Result<Rc<dyn Database>, SourceError> {
    let dialect = if source.syntax == Syntax::MySql { Dialect::MySql } else { Dialect::PostgreSql };
    let key = Source {
        requests: if source.is_detailed { source.requests.clone() } else { Vec::new() },
        ..source.clone()
    };
    let only_for = source
        .is_detailed
        .then(|| Vec::from_iter(source.requests.iter().map(|(_, texts)| texts.join(" "))).join(" "));
    let is_same = |(own, _): &&(Source, Rc<Tables>)| *own == key;
    let tables = match CACHE.with_borrow(|cache| cache.iter().find(is_same).map(|(_, own)| Rc::clone(own))) {
        Some(tables) => tables,
        None => {
            let tables =
                Rc::new(generate::complete(script::run(&source.tables, dialect)?, only_for.as_deref())?);
            CACHE.with_borrow_mut(|cache| {
                cache.insert(0, (key, Rc::clone(&tables)));
                cache.truncate(CACHED_MAX);
            });
            tables
        }
    };
    let request = |(place, (_, texts)): (usize, &(String, Vec<String>))| {
        (!texts.is_empty()).then(|| Request::prepare(&tables, place, texts)).transpose()
    };
    let requests = source.requests.iter().enumerate().map(request).collect::<Result<_, _>>()?;
    Ok(Rc::new(Dataset { source: source.clone(), tables, requests }))
}

/// Returns an error in the tables' text.
fn at_line(line: usize, error: Error) -> SourceError {
    SourceError { place: None, line, message: error.in_dialect(Dialect::MySql).message }
}

fn mix(value: u64) -> u64 {
    fastmurmur3::murmur3_x64_128(&value.to_le_bytes(), 0) as u64
}

impl Dialect {
    /// Returns a name as a statement has to write it.
    fn quoted(self, name: &str) -> String {
        let quote = if self.is_mysql() { "`" } else { "\"" };
        format!("{quote}{}{quote}", name.replace(quote, &quote.repeat(2)))
    }
}

impl fmt::Debug for Dataset {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        write!(out, "a database of {} tables", self.tables.summaries.len())
    }
}

impl Database for Dataset {
    fn source(&self) -> &Source {
        &self.source
    }

    fn initial(&self, range: RangeInclusive<u32>) -> Store {
        let mut shards = self.tables.shards.borrow_mut();
        shards
            .entry((*range.start(), *range.end()))
            .or_insert_with(|| self.tables.store.within(&range))
            .clone()
    }

    fn steps(&self, request: usize) -> Option<&[Step]> {
        Some(&self.requests.get(request)?.as_ref()?.steps)
    }

    fn invoke(&self, request: usize, seed: u64, serial: u64, is_hot: bool) -> Option<Invocation> {
        let Request { steps, draws, .. } = self.requests.get(request)?.as_ref()?;
        let arguments = draws.iter().map(|draw| draw.value(seed, serial, is_hot)).collect();
        Some(Invocation { steps: Rc::clone(steps), arguments, seed })
    }

    fn plan(&self, request: usize) -> Result<Trial, SqlError> {
        explain::plan(self, request)
    }

    fn trial(&self, request: usize, shards: &[RangeInclusive<u32>]) -> Result<Trial, SqlError> {
        trial::run(self, request, shards)
    }

    fn rule(&self, query: &str) -> Result<Rc<dyn Rule>, SqlError> {
        rules::compile(&self.tables, query).map_err(|error| error.in_dialect(self.tables.dialect))
    }

    fn row_name(&self, mark: &Key, row: Option<&Row>) -> String {
        let key = mark.marked().0;
        let Some(table) = self.tables.schema.table_by_id(key.index()) else { return String::new() };
        match row.or_else(|| self.tables.store.row(&key)).filter(|_| !table.has_hidden_key()) {
            Some(row) => {
                let values =
                    Vec::from_iter(table.primary_key().into_iter().map(|own| Value::to_string(&row[own])));
                crate::error::shortened(format!("{}/{}", table.name, values.join("/")))
            }
            None => format!("{}/…", table.name),
        }
    }

    fn tables(&self) -> &[TableSummary] {
        &self.tables.summaries
    }

    fn scale(&self) -> u64 {
        self.tables.scale
    }

    fn skipped(&self) -> &[Skipped] {
        &self.tables.skipped
    }

    fn index_rule(&self) -> Option<String> {
        rules::index_rule(&self.tables)
    }

    fn unchecked_keys(&self) -> Vec<UncheckedKey> {
        rules::unchecked_keys(&self.tables)
    }
}
