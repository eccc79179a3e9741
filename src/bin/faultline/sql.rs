//! `faultline sql`: a shell on a simulated cluster.

use super::error::CommandError;
use super::right_size::cluster_of;
use super::{input, output};
use clap::{Args, ValueEnum};
use faultline_console::{
    Console, ConsoleError, HELP, Language, Printed, SHARDS_MAX, scenario_of, scenario_on,
};
use rustyline::error::ReadlineError;
use serde::Deserialize;
use std::io::{self, IsTerminal};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

const SCRIPT_BYTES_MAX: usize = 64 << 20;

#[derive(Args)]
#[command(after_help = format!("\
Statements end in `;`. The database is empty at the start, unless it is a scenario's, and is not saved. These commands stand on a line of their own:

{HELP}

A statement's error is its answer, and the script goes on. A wrong command ends the script with exit code 2."))]
pub struct SqlOptions {
    /// A file of statements and commands. Without it, they are read from standard input.
    #[arg(value_name = "SCRIPT.sql")]
    script: Option<PathBuf>,
    /// The database: MySQL or PostgreSQL behind a proxy, or a ring like Cassandra.
    #[arg(long, value_enum, default_value_t)]
    store: Store,
    /// The number of shards of a SQL database. Each has a primary and a replica. [default: 1]
    #[arg(long, value_name = "N")]
    shards: Option<u32>,
    /// Opens the SQL database of a scenario, with its settings and its tables. Its traffic and its faults are left out.
    #[arg(long, value_name = "SCENARIO", conflicts_with_all = ["store", "shards"])]
    scenario: Option<String>,
    /// The scenario's design, if not the first.
    #[arg(long, value_name = "NAME", requires = "scenario")]
    cluster: Option<String>,
    /// The seed of delays and of random values.
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Prints one line of JSON for each statement, in the order of the script.
    #[arg(long)]
    json: bool,
}

#[derive(Clone, Copy, Default, PartialEq, Eq, ValueEnum, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Store {
    #[default]
    Mysql,
    Postgresql,
    Ring,
}

pub fn open(store: Store, shards: Option<u32>, seed: Option<u64>) -> Result<Console, CommandError> {
    let language = match (store, shards) {
        (_, Some(shards)) if !(1..=SHARDS_MAX).contains(&shards) => {
            return Err(CommandError::Console(format!(
                "shards: is {shards}; it must be from 1 to {SHARDS_MAX}"
            )));
        }
        (Store::Mysql, _) => Language::MYSQL,
        (Store::Postgresql, _) => Language::POSTGRESQL,
        (Store::Ring, None) => Language::Cql,
        (Store::Ring, Some(_)) => {
            return Err(CommandError::Console("a ring has no shards; leave their number out".to_string()));
        }
    };
    let scenario =
        scenario_of(language, shards.unwrap_or(1)).map_err(|error| CommandError::Options { error })?;
    Console::open(scenario, seed).map_err(|error| CommandError::Console(error.to_string()))
}

pub fn sql(options: &SqlOptions) -> Result<ExitCode, CommandError> {
    let mut console = match &options.scenario {
        Some(name) => {
            let scenario = input::run(name)?.scenario;
            let cluster =
                options.cluster.as_deref().map_or(Ok(0), |name| cluster_of(&scenario, Some(name)))?;
            let own = scenario_on(&scenario, cluster).map_err(CommandError::Console)?;
            Console::open(own, options.seed).map_err(|error| CommandError::Console(error.to_string()))?
        }
        None => open(options.store, options.shards, options.seed)?,
    };
    let print = |printed: Vec<Printed>| {
        output::print(&String::from_iter(printed.iter().map(|printed| text_of(printed, options.json))))
    };
    if options.script.is_none() && io::stdin().is_terminal() {
        converse(&mut console, print)?;
    } else {
        let path = options.script.as_deref().unwrap_or(Path::new("-"));
        let script = input::text_up_to(path, SCRIPT_BYTES_MAX)?;
        if script.len() > SCRIPT_BYTES_MAX {
            return Err(CommandError::Console(format!("a script can have {} MiB", SCRIPT_BYTES_MAX >> 20)));
        }
        run_script(&mut console, &script, print)?;
    }
    Ok(ExitCode::SUCCESS)
}

/// Runs a script, and hands over what it prints, in its order. That includes all answers before a wrong command.
pub fn run_script(
    console: &mut Console,
    script: &str,
    mut print: impl FnMut(Vec<Printed>) -> Result<(), CommandError>,
) -> Result<(), CommandError> {
    let mut outcome = Ok(());
    for (index, line) in script.split_inclusive('\n').enumerate() {
        outcome = console.take_line(line).map_err(|error| format!("line {}: {error}", index + 1));
        print(console.printed_in_order())?;
        if outcome.is_err() || console.has_quit() {
            break;
        }
    }
    let finished = console.finish().map_err(|error| error.to_string());
    print(console.printed_in_order())?;
    outcome.and(finished).map_err(CommandError::Console)
}

fn converse(
    console: &mut Console,
    print: impl Fn(Vec<Printed>) -> Result<(), CommandError>,
) -> Result<(), CommandError> {
    let unreadable =
        |error: ReadlineError| CommandError::Console(format!("cannot read from the terminal: {error}"));
    let mut editor = rustyline::DefaultEditor::new().map_err(unreadable)?;
    eprintln!("Statements end in `;`. Type \\help for the commands, and \\quit to leave.");
    while !console.has_quit() {
        match editor.readline(&console.prompt()) {
            Ok(typed) => {
                editor.add_history_entry(&typed).map_err(unreadable)?;
                // Pasted text arrives as a whole.
                let taken: Result<(), ConsoleError> =
                    typed.split('\n').try_for_each(|line| console.take_line(&format!("{line}\n")));
                print(console.printed_at_once())?;
                if let Err(error) = taken {
                    print(vec![Printed::Note(format!("error: {error}"))])?;
                }
            }
            Err(ReadlineError::Interrupted) => console.cancel(),
            Err(ReadlineError::Eof) => break,
            Err(error) => return Err(unreadable(error)),
        }
    }
    Ok(())
}

fn text_of(printed: &Printed, is_json: bool) -> String {
    match printed {
        Printed::Answer(answered) if is_json => format!("{}\n", answered.as_json()),
        Printed::Answer(answered) => answered.as_text(),
        Printed::Note(_) if is_json => String::new(),
        Printed::Note(note) => format!("{note}\n"),
    }
}
