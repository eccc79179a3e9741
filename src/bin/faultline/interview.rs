//! `faultline interview`: checks a question's file, shows a made-up candidate's verdict, or judges a design.

use super::input::{self, Unusable};
use super::{VIOLATED, guided_interview, print};
use clap::Subcommand;
use clap::builder::PossibleValuesParser;
use faultline::challenge::attempt::design_in;
use faultline::interview::brief::{Brief, drawing_in};
use faultline::interview::candidates::Candidate;
use faultline::interview::check::{disproved, mistakes};
use faultline::interview::exam::Exam;
use faultline::interview::export::markdown;
use faultline::interview::grade::Grade;
use faultline::interview::hearing::Hearing;
use faultline::interview::question::{Question, is_guided};
use faultline::interview::sitting::Exchange;
use faultline::interview::verdict::Verdict;
use faultline::interview::work::Results;
use faultline::scenario::ScenarioError;
use faultline::scenario::document::parse_tree;
use faultline::scenario::error::UnknownName;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

#[derive(Subcommand)]
pub enum InterviewCommand {
    /// Plays data files as a strong, a middling and a careless candidate, and says what is wrong. Exit code 1 if something is.
    Check {
        #[arg(required = true, value_name = "FILE")]
        files: Vec<PathBuf>,
    },
    /// Prints the verdict of a made-up candidate as Markdown.
    Show {
        #[arg(value_name = "FILE")]
        file: PathBuf,
        #[arg(long, default_value = "strong", value_parser = PossibleValuesParser::new(Candidate::ALL.map(|(name, _)| name)))]
        candidate: String,
    },
    /// Prints what the interviewer hears in questions, and answers.
    Ask {
        #[arg(value_name = "FILE")]
        file: PathBuf,
        #[arg(required = true, value_name = "QUESTION")]
        questions: Vec<String>,
    },
    /// Holds a design against all requirements. Exit code 1 unless it keeps them all.
    Try {
        #[arg(value_name = "FILE")]
        file: PathBuf,
        /// A file with a design, or a scenario file with one.
        design: PathBuf,
        /// The requirements after this twist.
        #[arg(long, value_name = "NAME")]
        twist: Option<String>,
    },
}

pub fn run(command: &InterviewCommand) -> Result<ExitCode, Unusable> {
    let is_good = match command {
        InterviewCommand::Check { files } => {
            files.iter().try_fold(true, |all, file| check(file).map(|is_good| all && is_good))?
        }
        InterviewCommand::Show { file, candidate } => show(file, candidate)?,
        InterviewCommand::Ask { file, questions } => ask(&read(file)?, questions)?,
        InterviewCommand::Try { file, design, twist } => attempt(&read(file)?, design, twist.as_deref())?,
    };
    Ok(if is_good { ExitCode::SUCCESS } else { ExitCode::from(VIOLATED) })
}

fn read(file: &Path) -> Result<Question, Unusable> {
    let text = input::text(file)?;
    let question = match is_guided(&text) {
        true => Err(ScenarioError::wrong(
            "version",
            "is 1; only a question of version 2 takes typed questions and drawn designs",
        )),
        false => Question::parse(&text),
    };
    question.map_err(|error| Unusable::Scenario { path: file.to_path_buf(), error })
}

fn check(file: &Path) -> Result<bool, Unusable> {
    let text = input::text(file)?;
    if is_guided(&text) {
        return guided_interview::check_file(file, &text);
    }
    let mut results = Results::default();
    let problems = match Question::read(&text).map(|question| (mistakes(&question, &text), question)) {
        Ok((seen, question)) if seen.is_empty() => disproved(&question, &text, &mut results),
        Ok((seen, _)) => seen,
        Err(error) => vec![error],
    };
    for problem in &problems {
        print(&format!("{}: {problem}\n", file.display()))?;
    }
    if problems.is_empty() {
        print(&format!("{}: good, {} runs\n", file.display(), results.runs()))?;
    }
    Ok(problems.is_empty())
}

fn show(file: &Path, name: &str) -> Result<bool, Unusable> {
    let text = input::text(file)?;
    if is_guided(&text) {
        return guided_interview::show(file, &text);
    }
    let Ok(question) = Question::parse(&text).inspect_err(|error| eprintln!("{}: {error}", file.display()))
    else {
        return Ok(false);
    };
    let (_, candidate) =
        Candidate::ALL.into_iter().find(|(own, _)| *own == name).expect("clap has checked it");
    let mut results = Results::default();
    let sitting = candidate.sit(&question, 0, &mut results);
    let verdict = results.settle(|results| Verdict::of(&question, &sitting, results));
    print(&markdown(&question, &sitting, &verdict, "")).map(|()| true)
}

fn ask(question: &Question, questions: &[String]) -> Result<bool, Unusable> {
    let (hearing, brief) = (Hearing::new(question), Brief::new(question, None));
    for typed in questions {
        let exchange = Exchange {
            typed: typed.clone(),
            topics: hearing.hear(typed).iter().map(|topic| topic.name.clone()).collect(),
        };
        print(&format!(
            "{typed}\n  [{}] {}\n",
            exchange.topics.join(", "),
            exchange.answer(&hearing, &brief)
        ))?;
    }
    Ok(true)
}

fn attempt(question: &Question, design: &Path, twist: Option<&str>) -> Result<bool, Unusable> {
    let unusable = |error| Unusable::Scenario { path: design.to_path_buf(), error };
    let text = input::text(design)?;
    let drawing = parse_tree(&text)
        .ok()
        .as_ref()
        .and_then(drawing_in)
        .map_or_else(|| design_in(&text), Ok)
        .map_err(unusable)?;
    let named = |name: &str| {
        let names = question.twists.iter().map(|twist| twist.name.clone()).collect();
        let found = question.twists.iter().find(|twist| twist.name == name);
        found.ok_or_else(|| Unusable::NoSuchTwist {
            unknown: Box::new(UnknownName::new("twist", name, names)),
        })
    };
    let brief = Brief::new(question, twist.map(named).transpose()?);
    brief.scenario(&drawing).map_err(unusable)?;
    let exam = Results::default().settle(|results| Exam::of(&brief, &drawing, results));
    if let Err(why) = &exam.0 {
        print(&format!("{why}\n"))?;
    }
    for point in exam.all().iter().map(|one| &one.point) {
        print(&format!("{:<12}{}\n{:<12}{}\n", point.grade.word(), point.title, "", point.said))?;
    }
    Ok(exam.grade() == Grade::Right)
}
