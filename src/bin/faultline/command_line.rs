//! The commands and flags of the command line, and its exit codes.
//!
//! Exit codes: 0 success, 1 a check of the scenario was violated, 2 the input cannot be used, 3 a check is
//! undecided and none is violated. Results go to standard output, and all other messages to standard error.

// These shadow the standard macros in all modules below, so that no message bypasses `terminal`.
macro_rules! eprint {
    ($($arguments:tt)+) => {
        $crate::command_line::terminal::print_error(&format!($($arguments)+))
    };
}
macro_rules! eprintln {
    ($($arguments:tt)+) => {
        $crate::command_line::terminal::print_error(&(format!($($arguments)+) + "\n"))
    };
}

mod anomalies;
mod breaking;
mod harden;
mod lab;

mod campaign;
mod challenge;
mod check;
mod error;
mod exercise;
mod explain;
mod export;
mod film;
mod grade;
mod guided_interview;
mod import;
mod input;
mod interview;
mod interview_model;
mod interview_try;
mod journal;
mod ledger;
mod lesson;
mod listing;
mod manual;
mod mcp;
mod on_call;
mod otlp;
mod output;
mod own_content;
mod pack;
mod paths;
mod plan;
mod query;
mod questions;
mod right_size;
mod run;
mod scenarios;
mod script;
mod shard;
mod shrink;
mod site;
mod sql;
mod sweep;
mod systems;
mod terminal;
mod trace;
mod trace_text;
mod translate;
mod walkthrough;
mod year;

use clap::builder::TypedValueParser;
use clap::{Args, Parser, Subcommand};
use faultline_check::linearizability::search::Limits;
use faultline_report::verdict::Verdict;
use faultline_scenario::schema::PriceOverride;
use faultline_search::shrink as smaller;
use faultline_sweep::limits::JOBS_MAX;
use faultline_sweep::plan::{Seeds, Slice};
use faultline_sweep::right_size as cheapest;
use output::print;
use std::path::PathBuf;
use std::process::ExitCode;

/// Maximum run duration in simulated ms: a week, which only recorded traffic needs.
const DURATION_MS_MAX: u64 = 7 * 86_400_000;

const VIOLATED: u8 = 1;
const UNUSABLE: u8 = 2;
const UNKNOWN: u8 = 3;

fn exit_code(verdict: Verdict) -> ExitCode {
    match verdict {
        Verdict::Kept => ExitCode::SUCCESS,
        Verdict::Broken => ExitCode::from(VIOLATED),
        Verdict::Undecided => ExitCode::from(UNKNOWN),
    }
}

/// Simulates a data system, breaks it on purpose, and shows what that costs in consistency, latency and money.
#[derive(Parser)]
#[command(name = "faultline", version, max_term_width = 100)]
#[command(
    after_help = "In place of a file, - means standard input or standard output. Every command that answers takes --json.\n\n\
    Exit codes: 0 good, 1 a check was violated, 2 unusable input, 3 a check is undecided."
)]
struct CommandLine {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Serves the page on this computer, and prints its address.
    Play(site::PlayOptions),
    /// Writes the page into a folder, for a static host or a USB stick.
    Site(site::SiteOptions),
    /// Lists the scenarios that come with the program.
    List(listing::ListOptions),
    /// Prints a scenario that comes with the program; save it to change it.
    Show(scenarios::ShowOptions),
    /// Makes a scenario of a Docker Compose file, and says what it guessed and left out.
    Import(import::ImportOptions),
    /// Prints a design as a diagram for Mermaid or draw.io.
    Export(export::ExportOptions),
    /// Saves a stretch of a run as a looping GIF, with the explanation as its caption.
    Film(film::FilmOptions),
    /// Prints the JSON Schema of scenario files.
    Schema(scenarios::SchemaOptions),
    /// Prints the real systems that parts are models of: their defaults, what differs here, and what is missing.
    Systems {
        /// A part of a system's name, such as `patroni`, or a kind of part. By default, all systems.
        name: Option<String>,
        /// Prints a JSON array in place of text.
        #[arg(long)]
        json: bool,
    },
    /// Plays a script for each anomaly of transactions at each isolation level, and prints where it happens.
    Anomalies {
        /// Prints a JSON array in place of text. Each cell has the address that opens its script on the page.
        #[arg(long)]
        json: bool,
    },
    /// Runs a scenario and prints the results.
    Run(RunOptions),
    /// Plays the script of a scenario: prints each step with its answer, and what every replica then holds.
    Script(script::ScriptOptions),
    /// Looks for the fewest faults that break a promise of a design.
    Break(breaking::BreakOptions),
    /// Lists all weak spots of a design, and finds fixes that make it hold.
    Harden(harden::HardenOptions),
    /// Checks a node's program, written in JavaScript, under faults.
    #[command(subcommand)]
    Lab(lab::LabCommand),
    /// Runs a scenario with every combination of some values and seeds; prints a row of CSV for each.
    Sweep(SweepOptions),
    /// Searches for the cheapest configuration of a cluster that keeps a target.
    RightSize(RightSizeOptions),
    /// Runs a design with the rows that it will have within a year, and says what gives out first.
    Year(year::YearOptions),
    /// Lists, prints and checks lessons.
    #[command(subcommand)]
    Lesson(lesson::LessonCommand),
    /// Lists, prints and checks the walkthroughs of interview questions.
    #[command(subcommand)]
    Walkthrough(walkthrough::WalkthroughCommand),
    /// Lists and prints generated exam exercises, with their answers.
    #[command(subcommand)]
    Exercise(exercise::ExerciseCommand),
    /// Lists, checks and packs plans of lessons and exercises.
    #[command(subcommand)]
    Plan(plan::PlanCommand),
    /// Grades students' submissions: runs them again, and prints a table.
    Grade(grade::GradeOptions),
    /// Interviews: lists, checks and plays system-design questions.
    #[command(subcommand)]
    Interview(interview::InterviewCommand),
    /// Incidents: a design fails, and the fault is hidden.
    #[command(subcommand)]
    OnCall(on_call::OnCallCommand),
    /// The campaign: levels in which one design grows.
    #[command(subcommand)]
    Campaign(campaign::CampaignCommand),
    /// Challenges: small designs that fail, to be fixed by drawing.
    #[command(subcommand)]
    Challenge(ChallengeCommand),
    /// Says which operations show that a promise was broken, and draws what led to it.
    Explain(ExplainOptions),
    /// Looks for a smaller run that still breaks the same promise.
    Shrink(ShrinkOptions),
    /// Says what each request does: its path, when it is acknowledged, and what follows later.
    Paths(paths::PathsOptions),
    /// Explains one SQL or CQL statement: which shards it asks, which indexes it uses, and how many rows it examines.
    Query(query::QueryOptions),
    /// Proposes shard keys for a schema and a query log, and runs the best models.
    Shard(shard::ShardOptions),
    /// Runs SQL or CQL on a simulated cluster, which you can crash, cut and heal between statements.
    Sql(sql::SqlOptions),
    /// Follows single requests, and shows where their time went.
    Trace(trace::TraceOptions),
    /// Says what became of the writes that both sides of a network partition had accepted.
    Ledger(LedgerOptions),
    /// Checks a recorded history of any store: whether it is linearizable, or keeps an isolation level.
    Check(HistoryOptions),
    /// Lists what is left to translate into a language, and takes translations in.
    Translate(translate::TranslateOptions),
    /// Lets an assistant draw, run and break designs: the Model Context Protocol on standard input and output.
    Mcp(mcp::McpOptions),
    /// Prints the script by which a shell completes commands and options.
    #[command(after_help = "\
Put the line for your shell into its start-up file:

  source <(faultline completions bash)
  source <(faultline completions zsh)
  faultline completions fish | source")]
    Completions { shell: clap_complete::Shell },
    /// Prints the manual; `faultline man | man -l -` shows it.
    Man {
        /// Writes faultline.1 and a page for each command into this folder.
        #[arg(long, value_name = "DIR")]
        out: Option<PathBuf>,
    },
}

#[derive(Subcommand)]
enum ChallengeCommand {
    /// Lists the challenges that come with the program.
    List(listing::ListOptions),
    /// Prints a challenge: the situation, the goals, and the design to begin with.
    Show {
        #[arg(value_name = "NAME|FILE")]
        name: String,
        /// Prints the whole data file, answers included
        #[arg(long)]
        json: bool,
    },
    /// Judges your design by three runs. Exit code 0: won, 1: not yet, 2: the design cannot be run, 3: undecided.
    Try {
        #[arg(value_name = "NAME|FILE")]
        name: String,
        /// A file with a design, or a scenario file with one.
        #[arg(value_name = "FILE")]
        file: PathBuf,
        /// Prints one JSON object in place of text
        #[arg(long)]
        json: bool,
    },
    /// Runs the designs that must win and those that must lose. Exit code 1: a result is unexpected, 2: a
    /// file is unusable.
    Check {
        #[arg(required = true, value_name = "FILE")]
        files: Vec<PathBuf>,
        /// Prints a JSON array in place of text.
        #[arg(long)]
        json: bool,
    },
}

#[derive(Args)]
#[command(after_help = "\
Reads what `faultline run --history` writes, and histories of Jepsen and Knossos, as EDN, JSON, log lines or history.txt.
Keys are checked one by one. A history that is not linearizable is shown with the longest order that
explains its answers, and with the operation that fits nowhere after.

The models list-append and rw-register take Elle's histories of transactions, as EDN or JSON. Each anomaly is shown
with its smallest cycle of dependencies.

Exit codes: 0 linearizable or isolated, 1 violated, 2 unusable input, 3 unknown: nothing was observed, or more steps
would be needed.")]
struct HistoryOptions {
    /// The history file to check.
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// The data model of the history; kv: texts by key, with append.
    #[arg(long, value_enum, value_name = "MODEL")]
    model: check::Model,
    /// For list-append and rw-register: the level by Elle's name, such as read-committed, snapshot-isolation,
    /// repeatable-read or strict-serializable. Without it, serializable.
    #[arg(long, value_name = "LEVEL", alias = "consistency-models")]
    isolation: Option<faultline_check::dependencies::Level>,
    /// The file format of the history.
    #[arg(long, value_enum, value_name = "FORMAT", default_value = "auto")]
    format: check::FileFormat,
    /// The value of every key at first, as the history would write it: 0, '"text"', '[1 2]'.
    #[arg(long, value_name = "VALUE", default_value = "nil", allow_negative_numbers = true)]
    initial: String,
    /// Assumes that a compare-and-set that failed without an :error found another value. Otherwise :fail says
    /// only that it did not happen.
    #[arg(long)]
    failed_cas_compared: bool,
    /// The maximum number of operations that the checker tries, for all keys together.
    #[arg(long, value_name = "N", default_value_t = Limits::DEFAULT.steps, allow_negative_numbers = true, value_parser = clap::value_parser!(u64).range(1..))]
    steps: u64,
    /// Prints one JSON object instead of text.
    #[arg(long)]
    json: bool,
}

/// The options that select a run, and optionally one of its clusters, to inspect.
#[derive(Args)]
struct WhichRun {
    /// A scenario by name, a scenario file, or a share link in quotes.
    #[arg(value_name = "NAME|FILE|LINK")]
    scenario: String,
    /// Only this cluster, by its name or kind.
    #[arg(long, value_name = "NAME")]
    cluster: Option<String>,
    /// The seed, in place of the scenario's.
    #[arg(long, value_name = "N", allow_negative_numbers = true)]
    seed: Option<u64>,
}

#[derive(Args)]
#[command(after_help = "\
Runs a scenario and lists its violations: stale reads and lost writes, at most one of each kind a second. One
of them is told with the operations that contradict each other and the messages between them; --out draws
that. With --from-ms, whatever went on for a while is told and drawn instead.")]
struct ExplainOptions {
    #[command(flatten)]
    run: WhichRun,
    /// The number of the violation to explain, in the order found. Without it: what broke the scenario's
    /// promise, or the first.
    #[arg(long, value_name = "N", allow_negative_numbers = true, value_parser = clap::value_parser!(u64).range(1..))]
    number: Option<u64>,
    /// Explains what happened from this time on, in simulated ms.
    #[arg(long, value_name = "MS", conflicts_with = "number")]
    from_ms: Option<u64>,
    /// The end of the time range to explain; 100 ms after --from-ms if not given.
    #[arg(long, value_name = "MS", requires = "from_ms")]
    to_ms: Option<u64>,
    /// Prints one JSON object in place of text.
    #[arg(long)]
    json: bool,
    /// Writes the diagram to a file.
    #[arg(long, value_name = "FILE.svg")]
    out: Option<PathBuf>,
}

#[derive(Args)]
#[command(after_help = "\
Leaves out and makes smaller whatever it can: other clusters, faults, time, load, keys, nodes. What still goes
wrong in the same way is kept. The same search tries the same runs. Exit code 1: there is no such violation.

  faultline shrink split-brain --number 3 --out small.json && faultline explain small.json")]
struct ShrinkOptions {
    #[command(flatten)]
    run: WhichRun,
    /// The number of the violation to keep, as `explain` lists it.
    #[arg(long, value_name = "N", default_value_t = 1, allow_negative_numbers = true, value_parser = clap::value_parser!(u64).range(1..))]
    number: u64,
    /// The maximum number of runs that the search may take.
    #[arg(long, value_name = "N", default_value_t = u64::from(smaller::RUNS), allow_negative_numbers = true, value_parser = clap::value_parser!(u64).range(1..=u64::from(smaller::RUNS_MAX)))]
    runs: u64,
    /// Prints one JSON object in place of text.
    #[arg(long)]
    json: bool,
    /// Writes the smallest run to a scenario file.
    #[arg(long, value_name = "FILE.json")]
    out: Option<PathBuf>,
}

#[derive(Args)]
#[command(after_help = "\
Every write that was acknowledged while the network was cut, by the side that took it, and what became of it
once the partition was healed. Exit code 1: no partition was healed in this run.")]
struct LedgerOptions {
    #[command(flatten)]
    run: WhichRun,
    /// The number of the healed network partition to report on.
    #[arg(long, value_name = "N", default_value_t = 1, allow_negative_numbers = true, value_parser = clap::value_parser!(u64).range(1..))]
    cut: u64,
    /// Prints one JSON object in place of text.
    #[arg(long)]
    json: bool,
    /// Writes every write with its fate and its cluster to a file, as one table.
    #[arg(long, value_name = "FILE.csv")]
    csv: Option<PathBuf>,
}

#[derive(Args)]
struct RunOptions {
    /// A scenario by name, a scenario file, a file that the page has saved of a run, or a share link in quotes.
    #[arg(value_name = "NAME|FILE|LINK")]
    scenario: String,
    /// The seed, in place of the scenario's.
    #[arg(long, value_name = "N", allow_negative_numbers = true)]
    seed: Option<u64>,
    /// Simulated length of the run in ms, in place of the scenario's (or of the recorded traffic's).
    #[arg(long, value_name = "N", allow_negative_numbers = true, value_parser = clap::value_parser!(u64).range(1..=DURATION_MS_MAX))]
    duration_ms: Option<u64>,
    /// Applies the defaults of a real system, such as "Cassandra 5", to all parts of its kind; can be
    /// repeated. `systems` lists them.
    #[arg(long, value_name = "SYSTEM")]
    defaults_of: Vec<String>,
    /// The price sheet, in place of the scenario's.
    #[arg(long, value_name = "SHEET")]
    prices: Option<String>,
    /// Sets a price of the sheet, such as "EC2 m6i.large=0.05"; once for each.
    #[arg(long, value_name = "ITEM=USD", value_parser = price)]
    price: Vec<PriceOverride>,
    /// Runs a file although some of its parts or wires have no meaning. They are left idle, and named.
    #[arg(long)]
    allow_idle: bool,
    /// Prints every figure, the bill and the forecast on a terminal too. A pipe or a file always gets them.
    #[arg(long)]
    all: bool,
    /// Prints one JSON object instead of a table.
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    traffic: Traffic,
    /// Writes every operation of every cluster to a file, one JSON object a line.
    #[arg(long, value_name = "FILE.jsonl")]
    history: Option<PathBuf>,
    /// Writes a page with plots (index.html), report.json and scenario.json to a directory.
    #[arg(long, value_name = "DIR")]
    report: Option<PathBuf>,
}

/// Recorded traffic in place of the scenario's own.
#[derive(Args)]
struct Traffic {
    /// Replays recorded traffic: CSV (time_ms, operation, key, bytes), the log of a web server, a proxy or a load test, or a
    /// cache trace.
    #[arg(long, value_name = "FILE")]
    workload: Option<PathBuf>,
    /// Multiplies the times of the recorded traffic: 0.1 replays ten times as fast.
    #[arg(
        long,
        value_name = "F",
        requires = "workload",
        allow_negative_numbers = true,
        default_value_t = 1.0
    )]
    time_scale: f64,
    /// The parts of an address that make two requests the same key: some of host, path and query.
    #[arg(long, value_name = "PARTS", requires = "workload", default_value = "host,path")]
    key: faultline_workload::recorded::KeyParts,
}

/// Parses an `ITEM=USD` price override. The scenario's validation checks the item and the range.
fn price(text: &str) -> Result<PriceOverride, String> {
    let (item, usd) =
        text.rsplit_once('=').ok_or("it must be an item and a price, such as \"EC2 m6i.large=0.05\"")?;
    let usd = usd.parse().map_err(|_| format!("`{usd}` is not a price; it must be a number, in USD"))?;
    Ok(PriceOverride { item: item.to_string(), usd })
}

#[derive(Args)]
#[command(after_help = "\
One row a run: its number, what varies, seed, trace hash, and every figure of every cluster's report,
as `run --json` has them. A combination that cannot be run has a row that says why in `error`.
The first --vary varies slowest, the seed fastest; rows stand in that order, whatever --jobs is.

  faultline sweep video-views --vary workload.rate_per_s=500,1000,2000 --vary clusters[1].r=1,2 \\
      --seeds 1..5 --out sweep.csv

Started again with the same --out, it keeps the rows that are there and runs the rest. What the table is
of stands beside it, in FILE.csv.plan.json. Slices are cut in order, and only the first has the header:
one after the other they are the whole table, byte for byte.")]
struct SweepOptions {
    /// A scenario by name, or a scenario file.
    #[arg(value_name = "NAME|FILE")]
    scenario: String,
    /// A path into the scenario and the values that it takes: JSON, or text without quotes.
    #[arg(long, value_name = "PATH=V1,V2,...")]
    vary: Vec<String>,
    /// Seeds from A to B, both included, in place of the scenario's.
    #[arg(long, value_name = "A..B", allow_negative_numbers = true)]
    seeds: Option<Seeds>,
    /// The number of parallel runs; as many as there are cores if not given.
    #[arg(long, value_name = "N", allow_negative_numbers = true, value_parser = jobs_parser())]
    jobs: Option<usize>,
    /// Runs only the K-th of M equal slices of the sweep, from 1/M to M/M.
    #[arg(long, value_name = "K/M")]
    slice: Option<Slice>,
    /// Prints a JSON array with an object for each row. With --out the file stays CSV, and one object says how many rows it has.
    #[arg(long)]
    json: bool,
    /// Writes the table to this file; an interrupted sweep resumes in it.
    #[arg(long, value_name = "FILE.csv")]
    out: Option<PathBuf>,
}

#[derive(Args)]
#[command(after_help = "\
Under the scenario's own load and faults. It starts with the cluster as it is, and turns these knobs:
machines, how many of them, replicas, quorums, and those of a counting
service: collectors, brokers, partitions, workers, readers, batches, windows. Every configuration is
judged by the worst of two runs, the first with the scenario's seed; the same search tries the same
configurations whatever --jobs is. Exit code 1: nothing was found that keeps the target.

Whatever is asked for, 99.9 % of operations have to succeed, or the share that the scenario's own checks name:
--success-min sets another one. And no design holds fewer replicas of the data than the scenario's does, or has
a single proxy, service or worker where that has several, unless --fewer-copies lets it.")]
struct RightSizeOptions {
    /// A scenario by name, or a scenario file.
    #[arg(value_name = "NAME|FILE")]
    scenario: String,
    /// The cluster by its name or kind; may be left out where there is only one.
    #[arg(long, value_name = "NAME")]
    cluster: Option<String>,
    /// The highest allowed 99th-percentile latency of reads.
    #[arg(long, value_name = "MS", value_parser = at_least_0)]
    read_p99_ms: Option<f64>,
    /// The highest allowed 99th-percentile latency of writes.
    #[arg(long, value_name = "MS", value_parser = at_least_0)]
    write_p99_ms: Option<f64>,
    /// The lowest allowed share of successful operations, 0 to 1; that of the scenario's checks if not given,
    /// or else 0.999.
    #[arg(long, value_name = "SHARE", value_parser = share)]
    success_min: Option<f64>,
    #[command(flatten)]
    traffic: Traffic,
    /// Also tries designs that hold fewer replicas than there are now (of a database, a ring or a log), or have one
    /// node where there are several.
    #[arg(long)]
    fewer_copies: bool,
    /// The highest allowed share of stale reads, 0 to 1.
    #[arg(long, value_name = "SHARE", value_parser = share)]
    stale_share_max: Option<f64>,
    /// The highest allowed number of lost acknowledged writes.
    #[arg(long, value_name = "N")]
    lost_writes_max: Option<u64>,
    /// For a counting service: the highest allowed 99th-percentile delay from a view until a reader shows it.
    #[arg(long, value_name = "MS", value_parser = at_least_0)]
    shown_p99_ms: Option<f64>,
    /// For a counting service: the highest allowed number of views still uncounted ten seconds after their
    /// window has ended.
    #[arg(long, value_name = "N")]
    views_missing_max: Option<u64>,
    /// For a counting service: the highest allowed number of views that are counted twice.
    #[arg(long, value_name = "N")]
    views_twice_max: Option<u64>,
    /// The maximum number of runs that the search may take.
    #[arg(long, value_name = "N", default_value_t = cheapest::RUNS as u64, allow_negative_numbers = true, value_parser = clap::value_parser!(u64).range(1..=cheapest::RUNS_MAX as u64))]
    runs: u64,
    /// The first of the two seeds, in place of the scenario's.
    #[arg(long, value_name = "N", allow_negative_numbers = true)]
    seed: Option<u64>,
    /// The number of parallel runs; as many as there are cores if not given.
    #[arg(long, value_name = "N", allow_negative_numbers = true, value_parser = jobs_parser())]
    jobs: Option<usize>,
    /// Prints everything that was tried as one JSON object, in place of a table.
    #[arg(long)]
    json: bool,
    /// Writes the scenario with the cheapest configuration to a file.
    #[arg(long, value_name = "FILE.json")]
    out: Option<PathBuf>,
}

fn at_least_0(text: &str) -> Result<f64, String> {
    let number = text.parse::<f64>().ok().filter(|number| *number >= 0.0 && number.is_finite());
    number.ok_or_else(|| "it must be a number of 0 or more".to_string())
}

fn share(text: &str) -> Result<f64, String> {
    let number = text.parse::<f64>().ok().filter(|number| (0.0..=1.0).contains(number));
    number.ok_or_else(|| "it must be a share: a number from 0 to 1".to_string())
}

fn jobs_parser() -> impl TypedValueParser<Value = usize> {
    clap::value_parser!(u64).range(1..=JOBS_MAX as u64).map(|jobs| jobs as usize)
}

pub fn main() -> ExitCode {
    // On a usage error, clap prints its own message and exits with code 2.
    let result = match CommandLine::parse().command {
        Command::List(options) => options.print(&scenarios::entries(), "title", "question"),
        Command::Show(options) => scenarios::show(&options),
        Command::Import(options) => import::import(&options),
        Command::Export(options) => export::export(&options),
        Command::Film(options) => film::film(&options),
        Command::Schema(options) => scenarios::schema(&options),
        Command::Systems { name, json } => systems::systems(name.as_deref(), json),
        Command::Anomalies { json } => anomalies::anomalies(json),
        Command::Play(options) => site::play(&options),
        Command::Site(options) => site::write(&options),
        Command::Translate(options) => translate::translate(&options),
        Command::Mcp(options) => mcp::serve(options),
        Command::Completions { shell } => manual::completions(shell),
        Command::Man { out } => manual::man(out.as_deref()),
        Command::Run(options) => run::run(&options),
        Command::Script(options) => script::script(&options),
        Command::Break(options) => breaking::run(&options),
        Command::Harden(options) => harden::run(&options),
        Command::Lab(command) => lab::run(&command),
        Command::Sweep(options) => sweep::sweep(&options),
        Command::RightSize(options) => right_size::right_size(&options),
        Command::Year(options) => year::year(&options),
        Command::Check(options) => check::check(&options),
        Command::Explain(options) => explain::explain(&options),
        Command::Query(options) => query::query(&options),
        Command::Shard(options) => shard::shard(&options),
        Command::Sql(options) => sql::sql(&options),
        Command::Paths(options) => paths::paths(&options),
        Command::Trace(options) => trace::trace(&options),
        Command::Ledger(options) => ledger::ledger(&options),
        Command::Shrink(options) => shrink::shrink(&options),
        Command::Lesson(command) => lesson::carry_out(&command),
        Command::Walkthrough(command) => walkthrough::carry_out(&command),
        Command::Exercise(command) => exercise::carry_out(&command),
        Command::Plan(command) => plan::carry_out(&command),
        Command::Grade(options) => grade::grade(&options),
        Command::OnCall(command) => on_call::run(&command),
        Command::Interview(command) => interview::run(&command),
        Command::Campaign(command) => campaign::run(&command),
        Command::Challenge(command) => challenge::run(&command),
    };
    result.unwrap_or_else(|error| {
        eprintln!("faultline: {error}");
        ExitCode::from(UNUSABLE)
    })
}
