//! `faultline interview`: checks a question's file, shows a scripted candidate's verdict, or grades a design.

use super::error::CommandError;
use super::input;
use super::listing::ListOptions;
use super::output::{Answers, print_json};
use super::{VIOLATED, guided_interview, print, questions};
use clap::Subcommand;
use clap::builder::PossibleValuesParser;
use faultline::challenge::attempt::design_in;
use faultline::challenge::rules::merged;
use faultline::interview::brief::{Brief, drawing_in};
use faultline::interview::calibration::Calibration;
use faultline::interview::candidates::Candidate;
use faultline::interview::check::{disproved, mistakes};
use faultline::interview::exam::Exam;
use faultline::interview::export::markdown;
use faultline::interview::grade::Grade;
use faultline::interview::question::{Question, is_guided};
use faultline::interview::state::Exchange;
use faultline::interview::topic_matcher::TopicMatcher;
use faultline::interview::verdict::Assessment;
use faultline::interview::work::Results;
use faultline::scenario::ScenarioError;
use faultline::scenario::document::parse_tree;
use faultline::scenario::error::UnknownName;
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
    Try {
        #[arg(value_name = "NAME|FILE")]
        file: PathBuf,
        /// A file with a design, or a scenario file with one.
        design: PathBuf,
        /// Uses the requirements that apply after this twist.
        #[arg(long, value_name = "NAME")]
        twist: Option<String>,
        /// An option of one of the question's choices, such as its shard key. Without it, the strong candidate's counts.
        #[arg(long = "choice", value_name = "CHOICE=OPTION", value_parser = choice)]
        choices: Vec<(String, String)>,
        /// Prints one JSON object in place of text.
        #[arg(long)]
        json: bool,
    },
}

pub fn run(command: &InterviewCommand) -> Result<ExitCode, CommandError> {
    let is_good = match command {
        InterviewCommand::List(options) => return options.print(&questions::entries(), "about", "about"),
        InterviewCommand::Check { files, schedules, json } => check(files, *schedules, Answers::new(*json))?,
        InterviewCommand::Show { file, source: true, .. } => print(&questions::text(file)?).map(|()| true)?,
        InterviewCommand::Show { file, candidate, json, .. } => show(file, candidate, *json)?,
        InterviewCommand::Ask { file, questions, json } => ask(&read(file)?, questions, Answers::new(*json))?,
        InterviewCommand::Try { file, design, twist, choices, json } => {
            attempt(&read(file)?, design, twist.as_deref(), choices, *json)?
        }
    };
    Ok(if is_good { ExitCode::SUCCESS } else { ExitCode::from(VIOLATED) })
}

fn choice(written: &str) -> Result<(String, String), &'static str> {
    let (choice, option) = written.split_once('=').ok_or("write it as CHOICE=OPTION, such as key=order")?;
    Ok((choice.to_string(), option.to_string()))
}

fn read(file: &Path) -> Result<Question, CommandError> {
    let text = questions::text(file)?;
    let question = match is_guided(&text) {
        true => Err(ScenarioError::wrong(
            "version",
            "is 1; only a question of version 2 takes typed questions and drawn designs",
        )),
        false => Question::parse(&text),
    };
    question.map_err(|error| CommandError::Scenario { path: file.to_path_buf(), error })
}

fn check(files: &[PathBuf], schedules: Option<u32>, mut answers: Answers) -> Result<bool, CommandError> {
    let mut is_good = true;
    for file in files {
        let text = questions::text(file)?;
        let (Calibration { problems, mistakes }, runs) = if is_guided(&text) {
            let (problems, runs) = guided_interview::problems(file, &text);
            (Calibration { problems, mistakes: Vec::new() }, runs)
        } else {
            checked(&text, schedules)
        };
        let good = mistakes
            .iter()
            .fold(format!("good, {runs} runs"), |said, mistake| format!("{said}\n  {mistake}"));
        answers.add_checked(file, &problems, &good, json!({"runs": runs, "mistakes": mistakes}))?;
        is_good &= problems.is_empty();
    }
    answers.finish().map(|()| is_good)
}

/// Checks a question's text. Returns its problems, and the number of runs that the check took.
fn checked(text: &str, schedules: Option<u32>) -> (Calibration, usize) {
    let (mut results, mut found) = (Results::default(), Calibration::default());
    let problems = match Question::read(text).map(|question| (mistakes(&question, text), question)) {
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
    let mut results = Results::default();
    let sitting = candidate.sit(&question, 0, &mut results);
    let verdict = results.settle(|results| Assessment::of(&question, &sitting, results));
    if json {
        let answer = json!({"candidate": name, "verdict": verdict, "sitting": sitting, "address": sitting.address().ok()});
        return print_json(&answer).map(|()| true);
    }
    print(&markdown(&question, &sitting, &verdict, "")).map(|()| true)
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

fn attempt(
    question: &Question,
    design: &Path,
    twist: Option<&str>,
    choices: &[(String, String)],
    json: bool,
) -> Result<bool, CommandError> {
    let unusable = |error| CommandError::Scenario { path: design.to_path_buf(), error };
    let text = input::design_text(design)?;
    let drawing = parse_tree(&text)
        .ok()
        .as_ref()
        .and_then(drawing_in)
        .map_or_else(|| design_in(&text), Ok)
        .map_err(unusable)?;
    let drawing = choices
        .iter()
        .fold(drawing, |drawing, (choice, option)| merged(&drawing, &json!({"choices": {choice: option}})));
    let named = |name: &str| {
        let names = question.twists.iter().map(|twist| twist.name.clone()).collect();
        let found = question.twists.iter().find(|twist| twist.name == name);
        found.ok_or_else(|| CommandError::NoSuchTwist {
            unknown: Box::new(UnknownName::new("twist", name, names)),
        })
    };
    let brief = Brief::new(question, twist.map(named).transpose()?);
    brief.scenario(&drawing).map_err(unusable)?;
    let exam = Results::default().settle(|results| Exam::of(&brief, &drawing, results));
    let points: Vec<_> = exam.all().iter().map(|one| &one.point).collect();
    if json {
        print_json(
            &json!({"grade": exam.grade(), "refused": exam.0.as_ref().err(), "requirements": points}),
        )?;
        return Ok(exam.grade() == Grade::Right);
    }
    if let Err(why) = &exam.0 {
        print(&format!("{why}\n"))?;
    }
    for point in points {
        print(&format!("{:<12}{}\n{:<12}{}\n", point.grade.word(), point.title, "", point.said))?;
        if !point.parts.is_empty() {
            print(&format!("{:<12}In the file: {}\n", "", point.parts.join(", ")))?;
        }
    }
    Ok(exam.grade() == Grade::Right)
}
