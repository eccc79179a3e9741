//! `faultline shard`: shard keys for a schema and a query log.

use super::error::CommandError;
use super::{input, output};
use clap::Args;
use faultline_jobs::pool::in_order;
use faultline_markup::{Align, columns};
use faultline_sharding::summary::{Row, Section, headings};
use faultline_sharding::{Advice, Choice, DEFAULT_SHARDS, Error, LOG_BYTES_MAX, Problem, advise, markup};
use std::fmt::Write;
use std::path::PathBuf;
use std::process::ExitCode;

const TABLES_BYTES_MAX: usize = 16 << 20;
const BARS: [char; 8] = ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];

#[derive(Args)]
#[command(after_help = "\
Comments in the tables give their sizes, such as `-- 1M rows` and `-- 500 values, skewed`. Whatever cannot be used of
the queries is listed, and the rest goes on.")]
pub struct ShardOptions {
    /// A file with CREATE TABLE statements. It can be the output of mysqldump or pg_dump.
    #[arg(value_name = "TABLES.sql")]
    tables: PathBuf,
    /// SQL with comments such as `-- 900 calls`, a CSV export of pg_stat_statements or of MySQL's statement digests, or
    /// a slow-query log.
    queries: PathBuf,
    /// The number of shards, from 2 to 64.
    #[arg(long, value_name = "N", default_value_t = DEFAULT_SHARDS)]
    shards: u32,
    /// The requests per second of the runs. By default, a load that a good model carries with ease.
    #[arg(long, value_name = "PER_SECOND")]
    rate: Option<f64>,
    /// Also prints the best model's statements and its queries that ask several shards, and the ring's tables and
    /// queries.
    #[arg(long)]
    details: bool,
    /// Saves the best designs as a scenario, which the page opens on the board.
    #[arg(long, value_name = "FILE.json")]
    out: Option<PathBuf>,
    /// Saves a report of one page.
    #[arg(long, value_name = "FILE.html")]
    report: Option<PathBuf>,
    /// Prints one JSON object with `candidates`, the best first, `ring`, `queries` and `unused`.
    #[arg(long)]
    json: bool,
}

pub fn shard(options: &ShardOptions) -> Result<ExitCode, CommandError> {
    let problem = Problem {
        tables: input::text_up_to(&options.tables, TABLES_BYTES_MAX)?,
        queries: input::log_up_to(&options.queries, LOG_BYTES_MAX)?,
        shards: options.shards,
        rate_per_s: options.rate,
    };
    if problem.tables.len() > TABLES_BYTES_MAX {
        let problem =
            format!("it is larger than {} MiB; dump the schema without its rows", TABLES_BYTES_MAX >> 20);
        return Err(CommandError::Shard { name: options.tables.display().to_string(), problem });
    }
    let files = [options.out.as_deref(), options.report.as_deref()];
    for file in files.into_iter().flatten() {
        output::check_out(Some(file), options.json)?;
        output::check_not_input(file)?;
    }
    let advice = advise_and_run(&problem).map_err(|error| {
        let name = match error {
            Error::Shards => "--shards".to_string(),
            Error::Rate => "--rate".to_string(),
            Error::Tables(_) | Error::NoTables => options.tables.display().to_string(),
            Error::NoQueries(_) => options.queries.display().to_string(),
        };
        CommandError::Shard { name, problem: error.to_string() }
    })?;
    if options.json {
        output::print_json(&advice)?;
    } else {
        let piped = files.into_iter().flatten().find(|file| output::is_standard(file));
        output::print_beside(piped, &as_text(&advice, options.details))?;
    }
    if let Some(file) = &options.report {
        output::write(file, markup::report(&advice))?;
    }
    if let Some(file) = &options.out {
        if let Some(problem) = &advice.candidates[0].run_error {
            return Err(output::refused(file, problem));
        }
        output::write(file, output::json_text(&advice.scenario(&problem.tables, &advice.comparable())))?;
        if let Some(why) = advice.why_no_ring() {
            eprintln!("{}: {why}", file.display());
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Proposes designs, and runs them side by side.
fn advise_and_run(problem: &Problem) -> Result<Advice, Error> {
    let planned = advise(problem)?;
    let (mut advice, choices) = (planned.clone(), planned.choices());
    let threads = std::thread::available_parallelism().map_or(1, usize::from).min(choices.len());
    let run = |place: u64| planned.run(&problem.tables, choices[place as usize]);
    in_order(threads, choices.len(), 0..choices.len() as u64, run, |place, result| {
        advice.set_run(choices[place as usize], result);
        true
    });
    Ok(advice)
}

fn as_text(advice: &Advice, has_details: bool) -> String {
    let cells = |row: Row| {
        let bars = String::from_iter(row.bars.iter().map(|share| BARS[(share * 7.0).round() as usize]));
        [
            row.title,
            row.single_shard,
            row.cross_shard_writes,
            format!("{bars} {}", row.busiest),
            row.p99,
            row.cost,
        ]
    };
    let [figures @ .., worst] = headings();
    let table = columns(
        [figures.map(String::from)].into_iter().chain(advice.rows().into_iter().map(cells)),
        Align::Left,
    );
    let mut out = format!("{}\n\n{}\n\n{}\n\n{worst}\n", advice.heading(), table.join("\n"), advice.legend());
    out.extend(advice.rows().iter().map(|row| format!("  {}: {}\n", row.title, row.worst_query)));
    let sections =
        [Choice::Candidate(0), Choice::Ring].into_iter().flat_map(|choice| advice.sections(choice));
    for Section { title, lines, code, is_detail, .. } in sections.chain(advice.input_sections()) {
        if has_details || !is_detail {
            let _ = writeln!(out, "\n{title}");
            out.extend(
                lines
                    .iter()
                    .map(String::as_str)
                    .chain(code.lines())
                    .map(|line| format!("  {line}").trim_end().to_string() + "\n"),
            );
        }
    }
    if !has_details {
        out.push_str(
            "\n--details adds the statements that make this model, and the ring's tables and queries.\n",
        );
    }
    out
}
