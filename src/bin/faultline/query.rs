//! `faultline query`: the plan of one statement.

use super::error::CommandError;
use super::{input, output};
use clap::{Args, ValueEnum};
use faultline_board::tables::with_rows::{cure_titles, explanation_of};
use faultline_query::cures::cures;
use faultline_query::explanation::{Explanation, amount, explain};
use faultline_query::trial::{Shards, mean_costs};
use faultline_query::{Declared, ErrorKind, QueryError, Skipped, TEXT_BYTES_MAX, plan_request, read_tables};
use faultline_rows::database::{Database, Source, SourceError};
use faultline_rows::splitter::Syntax;
use faultline_scenario::database::{has_words, open_source};
use faultline_tables::data::{Data, Scale};
use faultline_tables::schema::{Store, Table};
use serde::Deserialize;
use serde_json::{Value, json};
use std::fmt::Write;
use std::path::PathBuf;
use std::process::ExitCode;
use std::rc::Rc;

/// On a ring or with copies, tables up to this size are generated in full, and their rows are counted exactly.
const ROWS_MAX: u64 = 200_000;
pub const SHARDS_MAX: u32 = 256;
const STATEMENT: &str = "the statement";
const ONE_AT_A_TIME: &str = "This command explains one statement at a time.";

#[derive(Args)]
#[command(after_help = "\
Nothing is simulated. Rows are generated from the sizes in the tables' comments, such as `-- 1M rows`, and shards
are chosen by hash. With parameters, the figures are means over their values.

Exits with 1 if the store would refuse the statement.")]
pub struct QueryOptions {
    /// A file with CREATE TABLE statements. It can be the output of mysqldump, pg_dump or cqlsh.
    #[arg(value_name = "TABLES.sql")]
    tables: PathBuf,
    /// One SELECT, INSERT, UPDATE or DELETE, in quotes.
    statement: String,
    /// Sharded SQL, or a ring like Cassandra.
    #[arg(long, value_enum, default_value_t)]
    store: StoreKind,
    /// The number of shards.
    #[arg(long, value_name = "N", default_value_t = 4, value_parser = clap::value_parser!(u32).range(1..=i64::from(SHARDS_MAX)))]
    shards: u32,
    /// Prints one JSON object with `routes`, `reads`, `rows_examined` and more.
    #[arg(long)]
    json: bool,
}

#[derive(Clone, Copy, Default, PartialEq, Eq, ValueEnum, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum StoreKind {
    #[default]
    Sql,
    Ring,
}

/// A statement's plan or its refusal, with what else there is to say about it.
pub struct Answer {
    plan: Result<Explanation, QueryError>,
    cures: Vec<String>,
    skipped: Vec<Skipped>,
    scale: Scale,
}

pub fn query(options: &QueryOptions) -> Result<ExitCode, CommandError> {
    let tables = input::text_up_to(&options.tables, TEXT_BYTES_MAX)?;
    let answer = Answer::of(
        (&options.tables.display().to_string(), &tables),
        &options.statement,
        options.store,
        options.shards,
    )?;
    if options.json {
        output::print_json(&answer.as_json())?
    } else {
        output::print(&answer.as_text(options.store, options.shards))?
    }
    Ok(if answer.plan.is_ok() { ExitCode::SUCCESS } else { ExitCode::from(1) })
}

impl Answer {
    /// Plans a statement. The tables come with the name by which an error calls them.
    pub fn of(
        (name, tables): (&str, &str),
        statement: &str,
        store: StoreKind,
        shards: u32,
    ) -> Result<Answer, CommandError> {
        let has_copies = |declared: Declared| declared.schema.tables.iter().any(Table::has_copy);
        if store == StoreKind::Ring || read_tables(tables, Store::HashShards).is_ok_and(has_copies) {
            return Answer::on_sizes((name, tables), statement, store, shards);
        }
        match Answer::on_rows((name, tables), statement, shards) {
            // Earlier versions read SQL that no server would, and their files have to open. They had no rows.
            Err(error) if !has_words(tables, &["INSERT", "INTO"]) => {
                Answer::on_sizes((name, tables), statement, store, shards).map_err(|_| error)
            }
            answer => answer,
        }
    }

    /// Runs a statement on generated rows. The tables are MySQL's, unless PostgreSQL reads more of them.
    fn on_rows((name, tables): (&str, &str), statement: &str, shards: u32) -> Result<Answer, CommandError> {
        let requests = vec![(String::new(), vec![statement.to_string()])];
        let open = |syntax| {
            open_source(&Source {
                is_detailed: true,
                syntax,
                tables: tables.to_string(),
                requests: requests.clone(),
            })
        };
        let distance = |opened: &Result<Rc<dyn Database>, SourceError>| match opened {
            Ok(database) => (0, database.skipped().len()),
            Err(error) => (if error.place.is_some() { 1 } else { 2 }, usize::MAX - error.line),
        };
        let mysql = open(Syntax::MySql);
        let other = (distance(&mysql) != (0, 0)).then(|| open(Syntax::PostgreSql));
        let invalid = |name: &str, line: usize, message: String| CommandError::Query {
            name: name.to_string(),
            error: QueryError { line, message, kind: ErrorKind::Invalid },
        };
        let database =
            other.filter(|other| distance(other) < distance(&mysql)).unwrap_or(mysql).map_err(|error| {
                invalid(if error.place.is_some() { STATEMENT } else { name }, error.line, error.message)
            })?;
        if database.steps(0).is_some_and(|steps| steps.len() > 1) {
            return Err(invalid(STATEMENT, 1, ONE_AT_A_TIME.to_string()));
        }
        let ends = Shards::even(shards).0;
        let starts = [0].into_iter().chain(ends.iter().map(|end| end.saturating_add(1)));
        let ranges = Vec::from_iter(starts.zip(&ends).map(|(start, end)| start..=*end));
        let trial = database.trial(0, &ranges).map_err(|error| invalid(STATEMENT, 1, error.message))?;
        let skipped = database.skipped().iter().map(|own| Skipped {
            what: own.what.clone(),
            line: own.line,
            count: own.count,
        });
        Ok(Answer {
            cures: cure_titles(&trial, shards > 1),
            plan: Ok(explanation_of(&*database, trial, shards > 1)),
            skipped: skipped.collect(),
            scale: Scale(database.scale()),
        })
    }

    fn on_sizes(
        (name, tables): (&str, &str),
        statement: &str,
        store: StoreKind,
        shards: u32,
    ) -> Result<Answer, CommandError> {
        let store = match store {
            StoreKind::Ring => Store::Ring,
            StoreKind::Sql if shards == 1 => Store::Unsharded,
            StoreKind::Sql => Store::HashShards,
        };
        let Declared { schema, skipped } = read_tables(tables, store)
            .map_err(|error| CommandError::Query { name: name.to_string(), error })?;
        let scale = Scale::to_fit(&schema, ROWS_MAX);
        let (data, texts) = (Data::new(schema, scale), [statement.to_string()]);
        let in_statement = |error: QueryError| CommandError::Query { name: STATEMENT.to_string(), error };
        let plan = match plan_request(&data, &texts) {
            Ok(plan) if plan.statements.len() > 1 => {
                let message = ONE_AT_A_TIME.to_string();
                return Err(in_statement(QueryError { line: 1, message, kind: ErrorKind::Invalid }));
            }
            Ok(plan) => {
                Ok(explain(&data, &plan.statements[0], mean_costs(&data, &plan, &|_| Shards::even(shards)).1))
            }
            Err((_, error)) if error.kind == ErrorKind::Invalid => return Err(in_statement(error)),
            Err((_, refusal)) => Err(refusal),
        };
        Ok(Answer {
            plan,
            cures: cures(&data, &texts).into_iter().map(|cure| cure.title).collect(),
            skipped,
            scale,
        })
    }

    pub fn as_json(&self) -> Value {
        let mut json = match &self.plan {
            Ok(explanation) => json!(explanation),
            Err(refusal) => json!({"refusal": refusal.message}),
        };
        json["needs_filtering"] =
            self.plan.as_ref().is_err_and(|refusal| refusal.kind == ErrorKind::NeedsFiltering).into();
        (json["cures"], json["skipped"], json["scale"]) =
            (json!(self.cures), json!(self.skipped), self.scale.0.into());
        json
    }

    fn as_text(&self, store: StoreKind, shards: u32) -> String {
        let mut out = String::new();
        match &self.plan {
            Ok(Explanation { sentences, cost, routes, .. }) => {
                out.extend(sentences.iter().map(|sentence| format!("{sentence}\n")));
                let asked = match store {
                    StoreKind::Sql => ("shards asked", format!("{} of {shards}", amount(cost.shards))),
                    StoreKind::Ring if routes[0].reach == "every" => ("partitions", "all".to_string()),
                    StoreKind::Ring => ("partitions", amount(cost.shards)),
                };
                let counts = [
                    ("calls", cost.queries),
                    ("rows examined", cost.rows_examined),
                    ("rows returned", cost.rows_returned),
                    ("rows written", cost.rows_written),
                ];
                out.push('\n');
                for (label, value) in
                    [asked].into_iter().chain(counts.map(|(label, count)| (label, amount(count))))
                {
                    let _ = writeln!(out, "{label:<14} {value}");
                }
                if self.scale != Scale::FULL {
                    let _ = writeln!(
                        out,
                        "Rows are counted at a scale of 1:{}, and multiplied. Large ids and numbers are absent at that scale.",
                        amount(self.scale.0 as f64)
                    );
                }
            }
            Err(refusal) => out = format!("Refused. {}\n", refusal.message),
        }
        if !self.cures.is_empty() {
            out.push_str("\nTo try:\n");
            out.extend(self.cures.iter().map(|cure| format!("  {cure}\n")));
        }
        if !self.skipped.is_empty() {
            out.push_str("\nSkipped in the tables:\n");
            out.extend(self.skipped.iter().map(|skipped| format!("  {}\n", skipped.describe())));
        }
        out
    }
}
