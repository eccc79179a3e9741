//! `faultline break`: looks for the fewest faults that break a promise.

use super::error::CommandError;
use super::input;
use super::journal::Journal;
use super::right_size::cluster_of;
use super::{exit_code, jobs_parser, output};
use clap::{Args, value_parser};
use faultline_jobs::pool::in_order;
use faultline_report::verdict::Verdict;
use faultline_scenario::Scenario;
use faultline_scenario::fault_model::{FAULTS_MAX, FaultModel, Kind, LONGEST_MS_MAX};
use faultline_scenario::parse::read_file;
use faultline_scenario::promise::Promise;
use faultline_search::remedies::{Weighed, remedies};
use faultline_search::rig::{Done, Job, Rig};
use faultline_search::{
    Break, Finding, Pass, SCHEDULES, SCHEDULES_MAX, Search, SearchError, SearchRequest, likely_promise,
};
use serde_json::json;
use std::fmt::Write;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

#[derive(Args)]
#[command(after_help = help())]
pub struct BreakOptions {
    /// A scenario by name, a file, or a share link in quotes. Its own faults are left out; its operations, such as a join or a split, stay.
    #[arg(value_name = "NAME|FILE|LINK", default_value = "video-views")]
    scenario: String,
    /// The promise to break; the first of the scenario's checks if not given, or else that no data is lost.
    #[arg(long)]
    promise: Option<Promise>,
    /// The allowed faults: a fault model by name, a list of kinds such as crash,cut, or a JSON file.
    #[arg(long, value_name = "MODEL", default_value = "usual")]
    faults: String,
    /// The maximum number of simultaneous faults.
    #[arg(long, value_name = "N", allow_negative_numbers = true, value_parser = value_parser!(u32).range(1..=i64::from(FAULTS_MAX)))]
    at_a_time: Option<u32>,
    /// The maximum number of faults in one schedule.
    #[arg(long, value_name = "N", allow_negative_numbers = true, value_parser = value_parser!(u32).range(1..=i64::from(FAULTS_MAX)))]
    in_all: Option<u32>,
    /// The maximum duration of a fault. If not given: 15000, or longer where the design waits longer before it reacts.
    #[arg(long, value_name = "MS", allow_negative_numbers = true, value_parser = value_parser!(u32).range(1..=LONGEST_MS_MAX as i64))]
    longest_ms: Option<u32>,
    /// Parts, roles or nodes that no fault is aimed at.
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    spare: Vec<String>,
    /// One design of the scenario; if not given, each in turn until one breaks.
    #[arg(long, value_name = "NAME")]
    cluster: Option<String>,
    /// The maximum number of fault schedules to try against each design. If not given: every single fault,
    /// and then 500 guesses.
    #[arg(long, value_name = "N", allow_negative_numbers = true, value_parser = value_parser!(u32).range(1..=i64::from(SCHEDULES_MAX)))]
    schedules: Option<u32>,
    /// The seed of the traffic and of the search, in place of the scenario's.
    #[arg(long, value_name = "N", allow_negative_numbers = true)]
    seed: Option<u64>,
    /// The number of parallel runs; as many as there are cores if not given. It does not affect the result.
    #[arg(long, value_name = "N", allow_negative_numbers = true, value_parser = jobs_parser())]
    jobs: Option<usize>,
    /// Also tries design changes that would keep the promise, and prints their cost.
    #[arg(long)]
    remedies: bool,
    /// Records every run in a file. Started again with the same file, the search resumes where it stopped.
    #[arg(long, value_name = "FILE")]
    journal: Option<PathBuf>,
    /// Prints one JSON object in place of text.
    #[arg(long)]
    json: bool,
    /// Writes the design with the faults that break it, as a scenario. Nothing is written if the promise held.
    #[arg(long, value_name = "FILE.json")]
    out: Option<PathBuf>,
}

fn help() -> String {
    choices()
        + "\n\nExit codes: 0 held, 1 broken, 2 unusable input, 3 undecided: some runs could not be judged."
}

/// Returns the help text that lists the guarantees that can be tested, the fault models and the kinds of
/// faults.
pub fn choices() -> String {
    let mut out = String::from("Promises (write your own limit behind the colon):\n");
    for promise in Promise::ALL {
        let _ = writeln!(out, "  {:<28}{}", promise.to_string(), promise.describe());
    }
    let _ = writeln!(out, "  {:<28}A query on the database's tables finds no rows", "no-rows:SELECT …");
    out += "\nFault models:\n";
    for (name, title, model) in FaultModel::ready_made() {
        let _ = writeln!(out, "  {name:<28}{title} ({} at a time, {} in all)", model.at_a_time, model.in_all);
    }
    let kinds = Kind::ALL.map(|kind| json!(kind).as_str().unwrap_or_default().to_string());
    format!("{out}\nKinds: {}.", kinds.join(", "))
}

pub fn run(options: &BreakOptions) -> Result<ExitCode, CommandError> {
    output::check_out(options.out.as_deref(), options.json)?;
    let link = input::run(&options.scenario)?;
    let place = |path: &Path| fs::canonicalize(path).ok();
    if let Some(path) =
        options.out.clone().filter(|out| out.exists() && place(out) == place(Path::new(&options.scenario)))
    {
        let error = std::io::Error::other("it is the scenario that is searched; name another file");
        return Err(CommandError::Unwritable { path, error });
    }
    let scenario = Scenario { seed: options.seed.unwrap_or(link.seed), ..link.scenario };
    let searches = searches(&scenario, options)?;
    let is_left_out = |search: &Search| search.stage().scenario.faults.len() < scenario.faults.len();
    if searches.iter().any(is_left_out) || !link.commands.is_empty() {
        eprintln!(
            "The scenario's own faults are left out: the search begins with a run in which nothing breaks."
        );
    }
    let jobs = options.jobs.unwrap_or_else(|| std::thread::available_parallelism().map_or(1, usize::from));
    let mut journal = Journal::open(options.journal.as_deref())?;
    let designs: Vec<String> = searches.iter().map(|search| search.stage().design.name.clone()).collect();
    let (mut findings, mut weighed) = (Vec::new(), Vec::new());
    for mut search in searches {
        journal.begin(search.quest());
        faultline_jobs::finish_with(&mut search, jobs, &mut journal);
        journal.end();
        let finding = search.finding();
        if let Some(broken) = finding.broken.as_ref().filter(|_| options.remedies) {
            weigh(&search, broken, jobs, |remedy| weighed.push(remedy));
        }
        findings.push(finding);
        if search.has_found() {
            break;
        }
    }
    let broken = findings.iter().find_map(|finding| finding.broken.as_ref());
    let worst = findings.iter().map(|finding| finding.verdict).max().unwrap_or(Verdict::Undecided);
    // Scripts rely on these names, which are older than those of each design's verdict.
    let verdict = match worst {
        Verdict::Kept => "held",
        Verdict::Undecided => "unknown",
        Verdict::Broken => "broken",
    };
    let names = scenario.clusters.iter().map(|cluster| cluster.name());
    let not_searched: Vec<&str> =
        names.filter(|name| findings.iter().all(|finding| finding.design != *name)).collect();
    if options.json {
        let answer = json!({
            "scenario": scenario.name, "verdict": verdict, "sentence": findings.last().map(Finding::sentence),
            "designs": findings, "not_searched": not_searched, "remedies": weighed,
        });
        output::print_json(&answer)?;
    } else {
        let mut paragraphs: Vec<String> =
            findings.iter().map(|finding| format_finding(finding, &weighed)).collect();
        if findings.len() < designs.len() {
            paragraphs.push(format!(
                "Not searched: {}. Name a design with --cluster.\n",
                designs[findings.len()..].join(", ")
            ));
        }
        output::print_beside(options.out.as_deref(), &paragraphs.join("\n"))?;
    }
    if let (Some(path), Some(broken)) = (&options.out, broken) {
        output::write(path, output::json_text(&broken.scenario))?;
    }
    Ok(exit_code(worst))
}

/// Creates a fault search for each design to which the tested guarantee applies. Fails if there is none.
fn searches(scenario: &Scenario, options: &BreakOptions) -> Result<Vec<Search>, CommandError> {
    let model = model(options)?;
    let clusters: Vec<usize> = match &options.cluster {
        Some(name) => vec![cluster_of(scenario, Some(name))?],
        None => (0..scenario.clusters.len()).collect(),
    };
    let (mut searches, mut misfits) = (Vec::new(), Vec::new());
    for cluster in clusters {
        let promise = options.promise.unwrap_or_else(|| likely_promise(scenario, cluster));
        let request = SearchRequest::new(scenario.clone(), cluster, promise, model.clone());
        match Search::new(limited(request, options.schedules, SCHEDULES)) {
            Ok(search) => searches.push(search),
            Err(misfit @ SearchError::Misfit { .. }) => misfits.push(misfit),
            Err(error) => return Err(error.into()),
        }
    }
    if searches.is_empty() {
        return Err(misfits.swap_remove(0).into());
    }
    misfits.iter().for_each(|misfit| eprintln!("{misfit}"));
    Ok(searches)
}

/// Sets how many fault schedules a search may try. An explicit `limit` caps the total. Without one, every
/// single fault is tried, and then `guesses` further schedules.
pub fn limited(request: SearchRequest, limit: Option<u32>, guesses: u32) -> SearchRequest {
    match limit {
        Some(schedules) => SearchRequest { schedules, pass: Pass::WithinLimit, ..request },
        None => SearchRequest { schedules: guesses, pass: Pass::Whole, ..request },
    }
}

/// Parses a fault model's name, or a comma-separated list of fault kinds.
pub fn model_named(asked: &str) -> Result<FaultModel, SearchError> {
    match (FaultModel::named(asked), FaultModel::of_kinds(asked)) {
        (Ok(model), _) | (_, Ok(model)) => Ok(model),
        (_, Err(no_kind)) if asked.contains(',') => Err(SearchError::Model(no_kind)),
        (Err(no_name), _) => Err(SearchError::Model(format!("{no_name}; or list kinds, as in crash,cut"))),
    }
}

/// Reads the value of `--faults`: a name, a list of kinds, or a file.
pub fn model_of(asked: &str) -> Result<FaultModel, CommandError> {
    let path = Path::new(asked);
    match model_named(asked) {
        Ok(model) => Ok(model),
        _ if input::exists(path) || asked.ends_with(".json") => {
            read_file(&input::text(path, "fault model")?, |_| Vec::new())
                .map_err(|error| error.in_file("fault model"))
                .map_err(|error| CommandError::Scenario { path: path.to_path_buf(), error })
        }
        Err(error) => Err(error.into()),
    }
}

fn model(options: &BreakOptions) -> Result<FaultModel, CommandError> {
    let mut model = model_of(&options.faults)?;

    model.at_a_time = options.at_a_time.unwrap_or(model.at_a_time);
    model.in_all = options.in_all.unwrap_or(model.in_all.max(options.at_a_time.unwrap_or(0)));
    model.longest_ms = options.longest_ms.map(f64::from).or(model.longest_ms);
    model.shortest_ms = model.shortest_ms.min(model.usual_longest_ms());
    model.spare.extend(options.spare.iter().cloned());
    Ok(model)
}

/// Tries each design change that might prevent a violation, then a combination if none works, and passes
/// each result to `take` in order.
pub fn weigh(search: &Search, broken: &Break, jobs: usize, mut take: impl FnMut(Weighed)) {
    let (request, faults) = (search.quest(), &broken.faults);
    let work = |job: Job| match Rig::new(request).expect("the search has checked it").work(&job) {
        Done::Weighed(weighed) => Some(*weighed),
        _ => None,
    };
    let (singles, mut holds) = (remedies(search.stage(), faults).len(), false);
    let single = |number: u64| work(Job::Remedy { faults: faults.clone(), number: number as usize });
    in_order(jobs, singles, 0..singles as u64, single, |_, weighed| {
        holds |= weighed.as_ref().is_some_and(|weighed| weighed.holds_further);
        weighed.map(&mut take).is_some()
    });
    if !holds && let Some(combined) = work(Job::Combination { faults: faults.clone() }) {
        take(combined);
    }
}

fn format_finding(finding: &Finding, remedies: &[Weighed]) -> String {
    let Finding { design, promise, fault_model, seed, run_ms, .. } = finding;
    let mut out = format!("{design}, seed {seed}, runs of {} s\n", run_ms / 1e3);
    let _ = writeln!(out, "Promise: {}.\n{}\n", promise.describe(), fault_model.describe());
    let _ = writeln!(out, "{}\n{}", finding.sentence(), finding.caveat());
    if let Some(closest) = &finding.closest {
        let _ = writeln!(out, "{}", closest.sentence);
    }
    let Some(broken) = &finding.broken else { return out };
    out.push('\n');
    for (ms, line) in &broken.story {
        let _ = writeln!(out, "{:>8.3} s  {line}", ms / 1e3);
    }
    if let Some(evidence) = &broken.evidence {
        let _ = writeln!(out, "\n{}", evidence.sentence);
    }
    if let Some(unchanged) = remedies.first() {
        out += "\nWhat would have held? (Answers, lost writes and stale reads are under the faults; latency and cost are without them.)\n";
        for remedy in remedies {
            let figures = remedy.figures(unchanged).map(|(title, figure)| format!("{title} {figure}"));
            let _ = writeln!(out, "  {}\n    {}\n    {}", remedy.label, remedy.verdict, figures.join(", "));
            if !remedy.change.is_empty() {
                let _ = writeln!(out, "    set: {}", remedy.change);
            }
        }
    }
    if let Some(address) = &broken.address {
        let _ = writeln!(out, "\nIn the page: {address}");
    }
    out.replace("**", "")
}
