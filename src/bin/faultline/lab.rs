//! `faultline lab`: searches for a schedule of requests and faults that breaks a node's program.

use super::error::CommandError;
use super::{exit_code, input, jobs_parser, output};
use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{Args, Subcommand, value_parser};
use faultline::report::verdict::Verdict as ExitVerdict;
use faultline_lab::{FaultKind, Finding, Lab, NODES_MAX, Report, Verdict, Workload, quoted, threads};
use indicatif::ProgressBar;
use serde_json::{Value, json};
use std::fmt::Write;
use std::path::PathBuf;
use std::process::ExitCode;

/// The limits on the events, and on each disk's keys, in the text. `--json` has all of them.
const EVENTS_MAX: usize = 150;
const KEYS_MAX: usize = 12;

#[derive(Subcommand)]
pub enum LabCommand {
    /// Runs a program on every node, and searches for requests and faults that break it.
    Check(CheckOptions),
}

#[derive(Args)]
#[command(after_help = "Exit codes: 0 the program held, 1 it is broken, 2 unusable input, 3 undecided.")]
pub struct CheckOptions {
    /// The workload: what clients ask, and what they are promised.
    #[arg(value_name = "NAME", value_parser = named(&Workload::ALL, Workload::name))]
    workload: Workload,
    /// The program, one JavaScript file. The manual's page "Labs" describes what it can use.
    #[arg(value_name = "PROGRAM.js")]
    program: PathBuf,
    /// The number of nodes: 5 for broadcast and otherwise 3, if not given.
    #[arg(long, value_name = "N", allow_negative_numbers = true, value_parser = value_parser!(u16).range(1..=i64::from(NODES_MAX)))]
    nodes: Option<u16>,
    /// The seed of the search.
    #[arg(long, value_name = "N", allow_negative_numbers = true, default_value_t = 1)]
    seed: u64,
    /// The number of schedules to try: 1,000 to 3,000 if not given, by workload.
    #[arg(long, value_name = "N", allow_negative_numbers = true, value_parser = value_parser!(u32).range(1..=1_000_000))]
    schedules: Option<u32>,
    /// Only these kinds of fault, such as crash,loss. All of them if not given.
    #[arg(long, value_name = "KINDS", value_delimiter = ',', value_parser = named(&FaultKind::ALL, FaultKind::name))]
    faults: Vec<FaultKind>,
    /// Tries only requests, without any fault.
    #[arg(long, conflicts_with = "faults")]
    no_faults: bool,
    /// The number of parallel runs; as many as there are cores if not given. It does not affect the result.
    #[arg(long, value_name = "N", allow_negative_numbers = true, value_parser = jobs_parser())]
    jobs: Option<usize>,
    /// Prints one JSON object in place of text.
    #[arg(long)]
    json: bool,
    /// Writes the clients' calls in Jepsen's format: those of the run that breaks the program, or else of the last run.
    #[arg(long, value_name = "FILE.edn")]
    history: Option<PathBuf>,
}

fn named<T: Copy + Send + Sync>(
    all: &'static [T],
    name: fn(T) -> &'static str,
) -> impl TypedValueParser<Value = T> {
    let find =
        move |chosen: String| *all.iter().find(|one| name(**one) == chosen).expect("it is one of the names");
    PossibleValuesParser::new(all.iter().copied().map(name)).map(find)
}

pub fn run(LabCommand::Check(options): &LabCommand) -> Result<ExitCode, CommandError> {
    let source = input::text(&options.program)?;
    output::check(options.history.as_deref(), options.json)?;
    options.history.as_deref().map_or(Ok(()), output::check_not_input)?;
    let mut lab = Lab::new(&source, options.workload, options.nodes.unwrap_or(options.workload.nodes()))
        .map_err(|problem| CommandError::Lab(format!("{}: {problem}", options.program.display())))?;
    (lab.seed, lab.schedules) = (options.seed, options.schedules.unwrap_or(lab.schedules));
    lab.faults
        .retain(|kind| !options.no_faults && (options.faults.is_empty() || options.faults.contains(kind)));
    let bar = ProgressBar::new(lab.schedules.into());
    let report = threads::check(&lab, options.jobs.unwrap_or_else(super::sweep::jobs), |tried| {
        bar.set_position(tried.into())
    });
    bar.finish_and_clear();
    match options.json {
        true => output::print_json(&as_json(&lab, &report))?,
        false => output::print_beside(
            options.history.as_deref(),
            &as_text(&lab, &report, options.history.is_some()),
        )?,
    }
    if let (Some(path), Some(finding)) = (&options.history, &report.finding) {
        output::write(path, &finding.history)?;
    }
    Ok(exit_code(match report.verdict {
        Verdict::Held => ExitVerdict::Kept,
        Verdict::Broken => ExitVerdict::Broken,
        _ => ExitVerdict::Undecided,
    }))
}

fn fault_names(lab: &Lab) -> Vec<&'static str> {
    lab.faults.iter().map(|kind| kind.name()).collect()
}

fn broken(report: &Report) -> Option<&Finding> {
    report.finding.as_ref().filter(|_| report.verdict == Verdict::Broken)
}

fn as_text(lab: &Lab, report: &Report, has_history: bool) -> String {
    let faults = if lab.faults.is_empty() { "none".to_string() } else { fault_names(lab).join(", ") };
    let nodes = if lab.nodes() == 1 { "node" } else { "nodes" };
    let mut text = format!(
        "{} on {} {nodes}, seed {}. Faults: {faults}.\n\n",
        lab.workload().name(),
        lab.nodes(),
        lab.seed
    );
    let Some(finding) = broken(report) else { return text + &report.sentence + "\n" };
    let _ = writeln!(text, "Broken by schedule {}. {}", report.schedules, report.sentence);
    if !finding.lines.is_empty() {
        let marks = if finding.lines.iter().any(|line| line.is_at_fault) {
            " The requests and replies at fault have a >."
        } else {
            ""
        };
        let _ = writeln!(
            text,
            "\nThe smallest such run that was found, with the messages that led there.{marks}"
        );
    }
    let skipped = finding.lines.len().saturating_sub(EVENTS_MAX);
    if skipped > 0 {
        let _ = writeln!(text, "  {skipped} earlier events are left out; --json has them.");
    }
    for line in &finding.lines[skipped..] {
        let _ = writeln!(
            text,
            "{} {:7.3} s  {}",
            if line.is_at_fault { '>' } else { ' ' },
            line.at_ns as f64 / 1e9,
            line.text
        );
    }
    let nodes = finding.nodes.iter().filter(|node| node.shown.is_some() || !node.disk.is_empty());
    for (place, node) in nodes.enumerate() {
        let shown = if node.is_running {
            node.shown.as_deref().map(quoted).unwrap_or_default()
        } else {
            "is down".to_string()
        };
        let _ = writeln!(
            text,
            "{}{}",
            if place == 0 { "\nAt its end:\n" } else { "" },
            format!("  {}  {shown}", node.name).trim_end()
        );
        for (key, value) in node.disk.iter().take(KEYS_MAX) {
            let _ = writeln!(text, "      disk: {} = {}", quoted(key), quoted(value));
        }
        if node.disk.len() > KEYS_MAX {
            let _ = writeln!(text, "      disk: and {} more", node.disk.len() - KEYS_MAX);
        }
        if node.unsynced_writes > 0 {
            let _ = writeln!(text, "      writes that are not synced: {}", node.unsynced_writes);
        }
    }
    if has_history && finding.needs_refusals {
        text += "\nOnly an error 22 shows this. To see it in the history, give `faultline check` the flag --failed-cas-compared.\n";
    }
    text
}

fn as_json(lab: &Lab, report: &Report) -> Value {
    let run = |finding: &Finding| {
        json!({
            "kind": finding.kind, "line": finding.line, "schedule": finding.schedule, "events": finding.lines,
            "nodes": finding.nodes, "trace_hash": format!("{:016x}", finding.trace_hash),
        })
    };
    let verdict = match report.verdict {
        Verdict::Held => "held",
        Verdict::Broken => "broken",
        _ => "unknown",
    };
    json!({
        "verdict": verdict, "sentence": report.sentence, "schedules": report.schedules, "workload": lab.workload().name(),
        "nodes": lab.nodes(), "seed": lab.seed, "faults": fault_names(lab), "failure": broken(report).map(run),
    })
}
