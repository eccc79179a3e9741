//! `faultline lab check`: searches for a schedule of requests and faults that breaks a node's program.

use super::super::error::CommandError;
use super::super::{exit_code, input, jobs_parser, output};
use super::report::{as_json, as_text, verdict_name};
use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{Args, value_parser};
use faultline_lab::{FaultKind, Lab, NODES_MAX, Verdict, Workload};
use faultline_learn::hand_in::printable;
use faultline_learn::lab::Step;
use faultline_report::verdict::Verdict as ExitVerdict;
use serde_json::json;
use std::path::PathBuf;
use std::process::ExitCode;

#[derive(Args)]
#[command(after_help = "Exit codes: 0 the program held, 1 it is broken, 2 unusable input, 3 undecided.")]
pub struct CheckOptions {
    /// A lab from `list`, a lab's file, or a workload with all kinds of faults: unique-ids, broadcast, pn-counter, register,
    /// lin-kv or election.
    #[arg(value_name = "NAME")]
    name: PathBuf,
    /// The program, one JavaScript file. The manual's page "Labs" describes what it can use.
    #[arg(value_name = "PROGRAM.js")]
    program: PathBuf,
    /// Only this step of a lab. Otherwise its steps are checked in order, until one does not hold.
    #[arg(long, value_name = "ID")]
    step: Option<String>,
    /// The number of nodes. A workload has 3 if not given, and broadcast has 5.
    #[arg(long, value_name = "N", allow_negative_numbers = true, value_parser = value_parser!(u16).range(1..=i64::from(NODES_MAX)))]
    nodes: Option<u16>,
    /// The seed of the search.
    #[arg(long, value_name = "N", allow_negative_numbers = true, default_value_t = 1)]
    seed: u64,
    /// The number of schedules to try. A workload has 1,000 to 3,000 if not given.
    #[arg(long, value_name = "N", allow_negative_numbers = true, value_parser = value_parser!(u32).range(1..=1_000_000))]
    schedules: Option<u32>,
    /// Only these kinds of fault, such as crash,loss. A workload has all of them if not given.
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

pub fn run(options: &CheckOptions) -> Result<ExitCode, CommandError> {
    let checks = checks(options)?;
    let source = input::text(&options.program, "program")?;
    let history = options.history.as_deref();
    output::check(history, options.json)?;
    history.map_or(Ok(()), output::check_not_input)?;
    let (mut steps, mut last) = (Vec::new(), None);
    for (step, check) in checks {
        let mut lab = check
            .with_source(&source)
            .map_err(|problem| CommandError::Lab(format!("{}: {problem}", options.program.display())))?;
        (lab.seed, lab.schedules) = (options.seed, options.schedules.unwrap_or(lab.schedules));
        if options.no_faults || !options.faults.is_empty() {
            lab.faults = FaultKind::ALL.into_iter().filter(|kind| options.faults.contains(kind)).collect();
        }
        lab.nodes = options.nodes.unwrap_or(lab.nodes);
        lab.has_outage &= lab.nodes >= check.nodes.min(3) && !options.no_faults;
        let report = super::search(&lab, options.jobs);
        if !options.json {
            let gap = if steps.is_empty() { "" } else { "\n" };
            let heading =
                step.as_ref().map(|step| format!("{gap}Step {}: {}\n", step.id, printable(&step.title)));
            output::print_beside(
                history,
                &(heading.unwrap_or_default() + &as_text(&lab, &report, history.is_some())),
            )?;
        }
        steps.extend(step.map(|step| json!({ "id": step.id, "verdict": verdict_name(report.verdict) })));
        if last.insert((lab, report)).1.verdict != Verdict::Held {
            break;
        }
    }
    let (lab, report) = last.expect("a lab has a step");
    if options.json {
        let mut json = as_json(&lab, &report);
        json["steps"] = steps.into();
        output::print_json(&json)?;
    }
    if let (Some(path), Some(finding)) = (history, &report.finding) {
        output::write(path, &finding.history)?;
    }
    Ok(exit_code(match report.verdict {
        Verdict::Held => ExitVerdict::Kept,
        Verdict::Broken => ExitVerdict::Broken,
        Verdict::Undecided => ExitVerdict::Undecided,
    }))
}

/// Resolves the options to the checks to run, each with its lab step. A bare workload has no step.
fn checks(options: &CheckOptions) -> Result<Vec<(Option<Step>, Lab)>, CommandError> {
    match (
        Workload::ALL.into_iter().find(|workload| options.name.as_os_str() == workload.name()),
        &options.step,
    ) {
        (Some(workload), Some(_)) => Err(CommandError::Lab(format!(
            "{} is a workload, and has no steps; leave out --step",
            workload.name()
        ))),
        (Some(workload), None) => {
            Ok(vec![(None, Lab::new("", workload, workload.nodes()).map_err(CommandError::Lab)?)])
        }
        (None, id) => {
            let (_, lab) = super::read(&options.name, &Workload::ALL)?;
            let steps = super::steps_of_one_program(&lab, id.as_deref())?;
            Ok(steps.iter().map(|step| (Some(step.clone()), step.check.clone())).collect())
        }
    }
}
