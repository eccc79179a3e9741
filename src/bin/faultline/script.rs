//! `faultline script`: plays the steps of a scenario, and prints each with its answer and with what every copy then holds.

use super::error::CommandError;
use super::{VIOLATED, WhichRun, input, output};
use clap::Args;
use faultline_by_hand::table;
use faultline_report::run_report::hash_digits;
use faultline_report::script::{ScriptReport, Unmet, unmet};
use faultline_session::Session;
use serde_json::{Value, json};
use std::process::ExitCode;

/// The error message for a scenario without a script.
pub const MISSING: &str = "the scenario has no `script`; add one such as {\"rows\": [[\"price\", 10]], \"steps\": [[\"ada\", \"write\", \"price\", 12], [\"bob\", \"read\", \"price\"]]}";

#[derive(Args)]
#[command(after_help = "\
A script is a list of single requests, faults, and messages that are held, delivered or lost:

  \"script\": {\"rows\": [[\"price\", 10]], \"steps\": [
    {\"hold\": {\"from\": \"db-mysql-1-1\", \"to\": \"db-mysql-1-2\"}},
    [\"ada\", \"write\", \"price\", 12],
    {\"send\": [\"bob\", \"read\", \"price\"], \"expect\": {\"value\": 10}}]}

`faultline schema` lists all steps. Exit code 1: a step did not get the answer that it expects.")]
pub struct ScriptOptions {
    #[command(flatten)]
    run: WhichRun,
    /// Also prints every message, with the number that a `next` step counts up to.
    #[arg(long, conflicts_with = "json")]
    moments: bool,
    /// Prints one JSON object in place of text.
    #[arg(long)]
    json: bool,
}

pub fn script(options: &ScriptOptions) -> Result<ExitCode, CommandError> {
    let (mut session, cluster) = input::opened_run(&options.run)?;
    if session.scenario().script.is_none() {
        return Err(CommandError::NoScript);
    }
    session.run_until(session.end());
    let (answer, unmet) = as_json(&session, cluster);
    if options.json {
        output::print_json(&answer)?;
    } else {
        output::print(&text(&session, cluster, options.moments))?;
    }
    unmet.iter().for_each(|unmet| eprintln!("{unmet}"));
    Ok(if unmet.is_empty() { ExitCode::SUCCESS } else { ExitCode::from(VIOLATED) })
}

/// Formats the script's results as text, for one cluster or for all.
pub fn text(session: &Session, cluster: Option<usize>, has_moments: bool) -> String {
    let runs = session
        .clusters()
        .iter()
        .enumerate()
        .filter(|(number, _)| cluster.is_none_or(|asked| asked == *number));
    runs.map(|(_, run)| table::text(run, has_moments)).collect::<Vec<_>>().join("\n")
}

/// Returns the script's results as JSON, and the expectations that failed.
pub fn as_json(session: &Session, cluster: Option<usize>) -> (Value, Vec<Unmet>) {
    let is_asked = |name: &str| cluster.is_none_or(|asked| session.clusters()[asked].name() == name);
    let clusters = session.clusters().iter().filter(|run| is_asked(run.name())).filter_map(|run| {
        let ScriptReport { answers, order, final_rows, .. } = ScriptReport::of(run)?;
        Some(json!({
            "name": run.name(), "answers": answers, "order": order, "final": final_rows,
            "stale_reads": run.recorder().counts.stale_reads, "lost_acknowledged_writes": run.lost_writes_and_views(),
        }))
    });
    let mut unmet = unmet(session);
    unmet.retain(|unmet| is_asked(&unmet.cluster));
    let answer = json!({
        "scenario": session.scenario().name, "seed": session.seed(), "simulated_ms": session.now().as_ms_f64(),
        "trace_hash": hash_digits(session.trace_hash()), "clusters": Value::from_iter(clusters), "unmet": unmet,
    });
    (answer, unmet)
}
