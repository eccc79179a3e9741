//! `faultline interview`: checks a question's file, shows a scripted candidate's verdict, or grades a design.

use super::error::CommandError;
use super::interview_model::ModelOptions;
use super::interview_try::TryOptions;
use super::listing::ListOptions;
use super::output::{Answers, print_json};
use super::{VIOLATED, guided_interview, print, questions};
use clap::Subcommand;
use clap::builder::PossibleValuesParser;
use faultline_interview::attempt::Exchange;
use faultline_interview::brief::Brief;
use faultline_interview::calibration::Calibration;
use faultline_interview::candidates::Candidate;
use faultline_interview::check::{disproved, disproved_model, mistakes};
use faultline_interview::export::markdown;
use faultline_interview::question::{Question, is_guided};
use faultline_interview::topic_matcher::TopicMatcher;
use faultline_interview::verdict::Assessment;
use faultline_judge::work::Results;
use serde_json::json;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

#[derive(Subcommand)]
pub enum InterviewCommand {
    /// Lists the questions that come with the program.
    List(ListOptions),
    /// Plays data files as a strong, a middling and a careless candidate, and says what is wrong. Exit code 1 if something is.
    Check {
        #[arg(required = true, value_name = "NAME|FILE")]
        files: Vec<PathBuf>,
        /// Also searches the strong design with so many schedules, and tries classic mistakes and harmless changes on it.
        #[arg(long, value_name = "N", allow_negative_numbers = true, value_parser = clap::value_parser!(u32).range(1..=100_000))]
        schedules: Option<u32>,
        /// Judges only the samples of the data model, which takes seconds.
        #[arg(long, conflicts_with = "schedules")]
        only_model: bool,
        /// Prints a JSON array in place of text.
        #[arg(long)]
        json: bool,
    },
    /// Prints the verdict of a made-up candidate as Markdown.
    Show {
        #[arg(value_name = "NAME|FILE")]
        file: PathBuf,
        #[arg(long, default_value = "strong", value_parser = PossibleValuesParser::new(Candidate::ALL.map(|(name, _)| name)))]
        candidate: String,
        /// Prints the data file itself, answers included; save it to change it.
        #[arg(long)]
        source: bool,
        /// Prints one JSON object in place of text.
        #[arg(long)]
        json: bool,
    },
    /// Prints the topics that each question matches, and the interviewer's answer.
    Ask {
        #[arg(value_name = "NAME|FILE")]
        file: PathBuf,
        #[arg(required = true, value_name = "QUESTION")]
        questions: Vec<String>,
        /// Prints a JSON array in place of text.
        #[arg(long)]
        json: bool,
    },
    /// Grades a design against all requirements. Exit code 1 unless it meets them all.
    Try(TryOptions),
    /// Prints a question's facts and requests, or judges tables and statements for them. Exit code 1 unless they are sound.
    Model(ModelOptions),
}

pub fn run(command: &InterviewCommand) -> Result<ExitCode, CommandError> {
    let is_good = match command {
        InterviewCommand::List(options) => return options.print(&questions::entries(), "about", "about"),
        InterviewCommand::Check { files, schedules, only_model, json } => {
            check(files, *schedules, *only_model, Answers::new(*json))?
        }
        InterviewCommand::Show { file, source: true, .. } => print(&questions::text(file)?).map(|()| true)?,
        InterviewCommand::Show { file, candidate, json, .. } => show(file, candidate, *json)?,
        InterviewCommand::Ask { file, questions, json } => {
            ask(&questions::read(file)?, questions, Answers::new(*json))?
        }
        InterviewCommand::Try(options) => options.run()?,
        InterviewCommand::Model(options) => options.run()?,
    };
    Ok(if is_good { ExitCode::SUCCESS } else { ExitCode::from(VIOLATED) })
}

fn check(
    files: &[PathBuf],
    schedules: Option<u32>,
    only_model: bool,
    mut answers: Answers,
) -> Result<bool, CommandError> {
    let mut is_good = true;
    for file in files {
        let text = questions::text(file)?;
        let (Calibration { problems, mistakes }, runs) = if is_guided(&text) {
            let (problems, runs) = guided_interview::problems(file, &text);
            (Calibration { problems, mistakes: Vec::new() }, runs)
        } else {
            checked(&text, schedules, only_model)
        };
        let good = mistakes
            .iter()
            .fold(format!("good, {runs} runs"), |summary, mistake| format!("{summary}\n  {mistake}"));
        answers.add_checked(file, &problems, &good, json!({"runs": runs, "mistakes": mistakes}))?;
        is_good &= problems.is_empty();
    }
    answers.finish().map(|()| is_good)
}

/// Checks a question's text. Returns its problems, and the number of runs that the check took.
fn checked(text: &str, schedules: Option<u32>, only_model: bool) -> (Calibration, usize) {
    let (mut results, mut found) = (Results::with_threads(super::sweep::jobs()), Calibration::default());
    let problems = match Question::read(text).map(|question| (mistakes(&question, text), question)) {
        Ok((seen, question)) if seen.is_empty() && only_model => {
            disproved_model(&question, text, &mut results)
        }
        Ok((seen, question)) if seen.is_empty() => {
            found = schedules.map_or(found, |schedules| Calibration::of(&question, schedules, &mut results));
            disproved(&question, text, &mut results)
        }
        Ok((seen, _)) => seen,
        Err(error) => vec![error],
    };
    found.problems.extend(problems.iter().map(ToString::to_string));
    (found, results.runs())
}

fn show(file: &Path, name: &str, json: bool) -> Result<bool, CommandError> {
    let text = questions::text(file)?;
    if is_guided(&text) {
        return guided_interview::show(file, &text, json);
    }
    let Ok(question) = Question::parse(&text).inspect_err(|error| eprintln!("{}: {error}", file.display()))
    else {
        return Ok(false);
    };
    let (_, candidate) =
        Candidate::ALL.into_iter().find(|(own, _)| *own == name).expect("clap has checked it");
    let mut results = Results::with_threads(super::sweep::jobs());
    let attempt = candidate.attempt(&question, 0, &mut results);
    let verdict = results.settle(|results| Assessment::of(&question, &attempt, results));
    let model = results.settle(|results| attempt.model_skill(&question, results));
    if json {
        let answer = json!({"candidate": name, "verdict": verdict, "data_model": model, "sitting": attempt, "address": attempt.address().ok()});
        return print_json(&answer).map(|()| true);
    }
    print(&markdown(&question, &attempt, &verdict, model.as_ref(), "")).map(|()| true)
}

fn ask(question: &Question, questions: &[String], mut answers: Answers) -> Result<bool, CommandError> {
    let (hearing, brief) = (TopicMatcher::new(question), Brief::new(question, None));
    for typed in questions {
        let exchange = Exchange {
            typed: typed.clone(),
            topics: hearing.hear(typed).iter().map(|topic| topic.name.clone()).collect(),
        };
        let answer = exchange.answer(&hearing, &brief);
        let text = format!("{typed}\n  [{}] {answer}\n", exchange.topics.join(", "));
        answers.add(&text, json!({"question": typed, "topics": exchange.topics, "answer": answer}))?;
    }
    answers.finish().map(|()| true)
}
