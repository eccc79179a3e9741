//! `faultline campaign`: lists and prints levels, judges a design in one, and verifies level files.

use super::challenge::{exit_code, format_goal, outcome_word};
use super::error::CommandError;
use super::listing::ListOptions;
use super::output::{Answers, print, print_json};
use super::{UNUSABLE, VIOLATED, input, jobs_parser, sweep};
use clap::Subcommand;
use faultline_campaign::attempt::{Attempt, Refusal, Scope, Standing, search_goal};
use faultline_campaign::level::{CHAINS, Level};
use faultline_campaign::stage::Stage;
use faultline_campaign::{bundled, proof};
use faultline_judge::Verdict;
use faultline_judge::rules::design_in;
use faultline_judge::work::Results;
use faultline_quantity::Unit;
use faultline_scenario::ScenarioError;
use faultline_scenario::error::UnknownName;
use serde_json::{Value, json};
use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::rc::Rc;

#[derive(Subcommand)]
pub enum CampaignCommand {
    /// Lists the levels that come with the program, in their order.
    List(ListOptions),
    /// Prints a level: the situation, the goals, and a design to begin with.
    Show {
        #[arg(value_name = "NAME|FILE")]
        level: PathBuf,
        /// Begins with your design from the level before, in place of a reference design.
        #[arg(long, value_name = "FILE", conflicts_with_all = ["chain", "solution"])]
        from: Option<PathBuf>,
        /// Begins with the design that has taken this solution in every earlier level.
        #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..=CHAINS as i64))]
        chain: u8,
        /// Applies this solution of the level.
        #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(1..))]
        solution: Option<u8>,
        /// Prints the level's run of the design as a scenario, which `try` and `run` take.
        #[arg(long)]
        scenario: bool,
        /// Prints the whole level file, answers included.
        #[arg(long, conflicts_with_all = ["from", "chain", "solution", "scenario"])]
        json: bool,
    },
    /// Judges your design. Exit code 0: won, 1: not yet, 2: the design cannot be run, 3: undecided.
    Try {
        #[arg(value_name = "NAME|FILE")]
        level: PathBuf,
        /// A file with a design, or a scenario file with one.
        #[arg(value_name = "FILE")]
        file: PathBuf,
        /// Leaves out the fault search, and so the third star.
        #[arg(long)]
        quick: bool,
        /// Prints one JSON object in place of text.
        #[arg(long)]
        json: bool,
    },
    /// Proves that each level fails as it begins, that its solutions win, and that its mistakes lose, along two chains of
    /// solutions. Exit code 1: a result is unexpected, 2: a file is unusable.
    Check {
        /// By default, all levels that come with the program.
        #[arg(value_name = "NAME|FILE")]
        levels: Vec<PathBuf>,
        /// Leaves out the fault searches.
        #[arg(long)]
        quick: bool,
        /// How many runs go on at once. By default, one for each core.
        #[arg(long, value_name = "N", value_parser = jobs_parser())]
        jobs: Option<usize>,
        /// Prints a JSON array in place of text.
        #[arg(long)]
        json: bool,
    },
}

pub fn run(command: &CampaignCommand) -> Result<ExitCode, CommandError> {
    match command {
        CampaignCommand::List(options) => options.print(&entries(), "line", "brief"),
        CampaignCommand::Show { level, json: true, .. } => {
            print(&source(level)?.0).map(|()| ExitCode::SUCCESS)
        }
        CampaignCommand::Show { level, from, chain, solution, scenario, .. } => {
            let stage = read(level)?;
            let design = match from {
                Some(file) => stage.begun_with(&design_of(file)?),
                None => sample(level, &stage, usize::from(*chain) - 1, *solution)?,
            };
            if *scenario {
                let blamed = from.as_ref().unwrap_or(level);
                print_json(&stage.scenario(&design).map_err(|error| unusable(blamed, error))?)?;
            } else {
                print(&shown(level, &stage, &design))?;
            }
            Ok(ExitCode::SUCCESS)
        }
        CampaignCommand::Try { level, file, quick, json } => attempt(&read(level)?, file, *quick, *json),
        CampaignCommand::Check { levels, quick, jobs, json } => {
            let all = Vec::from_iter(bundled::LEVELS.iter().map(|(name, _)| PathBuf::from(name)));
            let levels = if levels.is_empty() { &all } else { levels };
            check(levels, !quick, jobs.unwrap_or_else(sweep::jobs), Answers::new(*json))
        }
    }
}

fn unusable(path: &Path, error: ScenarioError) -> CommandError {
    CommandError::Scenario { path: path.to_path_buf(), error }
}

/// Returns the text of a bundled level or else of a file, and whether it is a file.
fn source(path: &Path) -> Result<(String, bool), CommandError> {
    let name = path.to_string_lossy();
    match bundled::text(&name) {
        Some(text) => Ok((text.to_string(), false)),
        None if input::exists(path) => Ok((input::text(path, "level")?, true)),
        None => {
            let names = bundled::LEVELS.iter().map(|(name, _)| name.to_string()).collect();
            Err(CommandError::NoSuchNameOrFile { unknown: Box::new(UnknownName::new("level", &name, names)) })
        }
    }
}

pub fn parsed(path: &Path, text: &str) -> Result<Rc<Level>, CommandError> {
    Level::parse(text).map(Rc::new).map_err(|error| unusable(path, error))
}

/// Reads a level with those before it. Those of a file are looked for beside it, and then among the bundled ones.
pub fn read(path: &Path) -> Result<Stage, CommandError> {
    let (text, is_file) = source(path)?;
    let earlier = |name: &str| {
        let beside = path.with_file_name(format!("{name}.json"));
        let own = if is_file && beside.is_file() { beside } else { PathBuf::from(name) };
        parsed(&own, &source(&own)?.0)
    };
    Stage::of(parsed(path, &text)?, earlier, |error| unusable(path, error))
}

fn design_of(file: &Path) -> Result<Value, CommandError> {
    design_in(&input::design_text(file)?).map_err(|error| unusable(file, error))
}

fn sample(path: &Path, stage: &Stage, chain: usize, solution: Option<u8>) -> Result<Value, CommandError> {
    let count = stage.level().solutions.len();
    match solution.map(usize::from) {
        None => Ok(stage.reference(chain)),
        Some(number) if number <= count => Ok(stage.solved(chain, number - 1)),
        Some(_) => {
            let problem = format!("has {count} entries; give --solution a number from 1 to {count}");
            Err(unusable(path, ScenarioError::wrong("solutions", problem)))
        }
    }
}

fn entries() -> Vec<Value> {
    let entry = |(index, (_, text)): (usize, &(&str, &str))| {
        let Level { name, title, kind, brief, lesson, .. } = Level::parse(text).expect("it is bundled");
        let (number, line) = (index + 1, format!("{:>2}. {title}", index + 1));
        json!({"name": name, "number": number, "title": title, "kind": kind, "lesson": lesson, "brief": brief, "line": line})
    };
    bundled::LEVELS.iter().enumerate().map(entry).collect()
}

fn shown(path: &Path, stage: &Stage, design: &Value) -> String {
    let level = stage.level();
    let mut text = format!("{}. {}\n\n{}\n\nGoals:\n", stage.index() + 1, level.title, level.brief);
    for goal in stage.goals() {
        let _ = writeln!(text, "  {}", format!("{}: {}", goal.label, goal.asked()).trim_end_matches(": "));
    }
    if stage.index() > 0 {
        text.push_str("  The goals of the earlier levels still hold\n");
    }
    let (path, design) = (path.display(), json!({"design": design}));
    let _ = write!(
        text,
        "\nThe design. Save it, change it, then: faultline campaign try {path} FILE\n\n{design:#}\n"
    );
    text
}

fn attempt(stage: &Stage, file: &Path, is_quick: bool, json: bool) -> Result<ExitCode, CommandError> {
    let scope = if is_quick { Scope::Win } else { Scope::Stars };
    let attempt = Attempt::new(stage, &design_of(file)?, scope).map_err(|refusal| match refusal {
        Refusal::Unusable(error) => unusable(file, error),
        Refusal::Said(sentence) => {
            unusable(file, ScenarioError::wrong("design", format!("is not allowed. {sentence}")))
        }
    })?;
    let results = &mut Results::with_threads(sweep::jobs());
    let standing =
        attempt.settle(results).map_err(|error| unusable(Path::new(&stage.level().name), error))?;
    if json { print_json(&standing) } else { print(&format_standing(stage, &standing)) }?;
    Ok(exit_code(standing.verdict.unwrap_or(Verdict::Undecided)))
}

fn format_standing(stage: &Stage, standing: &Standing) -> String {
    let (level, most) = (stage.level(), 2 + usize::from(search_goal(stage).is_some()));
    let mut outcome = outcome_word(standing.verdict.unwrap_or(Verdict::Undecided)).to_string();
    if standing.is_won() {
        let _ = write!(outcome, ", with {} of {most} stars", standing.stars);
    }
    let mut text = format!("{}. {}: {outcome}\n\n", stage.index() + 1, level.title);
    text.extend(standing.goals.iter().map(format_goal));
    for goals in standing.earlier.chunk_by(|one, other| one.level == other.level) {
        let _ =
            writeln!(text, "\nFrom level {}, {}:", goals[0].level, stage.levels()[goals[0].level - 1].title);
        text.extend(goals.iter().map(|earlier| format_goal(&earlier.goal)));
    }
    if standing.is_won() {
        let (mark, usd) =
            (if standing.is_cheap { "kept  " } else { "missed" }, Unit::Usd.written(level.star_usd));
        let _ = writeln!(text, "\nStars:\n{mark}  At most {usd} a month.");
        text.extend(standing.search.iter().map(format_goal));
        let _ = writeln!(text, "\n{}", level.idea);
    }
    text
}

fn check(
    levels: &[PathBuf],
    searches: bool,
    jobs: usize,
    mut answers: Answers,
) -> Result<ExitCode, CommandError> {
    let mut worst = 0;
    for path in levels {
        let stage = match read(path) {
            Ok(stage) => stage,
            Err(CommandError::Scenario { path: blamed, error }) => {
                answers.add_checked(&blamed, &[error.to_string()], "", json!({}))?;
                worst = UNUSABLE;
                continue;
            }
            Err(error) => return Err(error),
        };
        let problems = proof::problems(&stage, searches, &mut Results::with_threads(jobs));
        answers.add_checked(path, &problems, "good", json!({}))?;
        if !problems.is_empty() {
            worst = worst.max(VIOLATED);
        }
    }
    answers.finish().map(|()| ExitCode::from(worst))
}
