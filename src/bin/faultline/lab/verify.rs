//! `faultline lab verify`: checks that a lab's steps accept the correct programs and reject the wrong ones.

use super::super::error::CommandError;
use super::super::{VIOLATED, input, jobs_parser, output};
use super::report::verdict_name;
use clap::Args;
use faultline_lab::Verdict;
use faultline_learn::hand_in::printable;
use faultline_learn::lab::solutions::{Expectation, expectations};
use serde_json::json;
use std::path::PathBuf;
use std::process::ExitCode;

#[derive(Args)]
#[command(after_help = "Exit codes: 0 every verdict is as expected, 1 some are not, 2 unusable input.")]
pub struct VerifyOptions {
    /// A lab's file, or a name from `list`.
    #[arg(value_name = "NAME|FILE")]
    lab: PathBuf,
    /// The right and the wrong programs. The manual's page "Writing a lab" has the format.
    #[arg(value_name = "SOLUTIONS.toml")]
    solutions: PathBuf,
    /// The number of parallel runs; as many as there are cores if not given.
    #[arg(long, value_name = "N", allow_negative_numbers = true, value_parser = jobs_parser())]
    jobs: Option<usize>,
    /// Prints a JSON array in place of text.
    #[arg(long)]
    json: bool,
}

pub fn run(options: &VerifyOptions) -> Result<ExitCode, CommandError> {
    let (_, lab) = super::read(&options.lab, &[])?;
    let expected = expectations(&lab, &input::text(&options.solutions, "solutions")?).map_err(|mistake| {
        CommandError::Lesson { path: options.solutions.clone(), mistake: Box::new(mistake) }
    })?;
    let (mut answers, mut is_sound) = (output::Answers::new(options.json), true);
    for Expectation { step, name, check, holds, .. } in expected {
        let report = super::search(&check, options.jobs);
        let wanted = if holds { Verdict::Held } else { Verdict::Broken };
        let (verdict, schedules) = (verdict_name(report.verdict), report.schedules);
        let mut line = format!("{step}: {}: {verdict} at schedule {schedules}\n", printable(&name));
        if report.verdict != wanted {
            is_sound = false;
            line += &format!("  NOT AS EXPECTED. {}\n", report.sentence);
        }
        let entry = json!({
            "step": step, "name": name, "expected": verdict_name(wanted), "verdict": verdict, "schedules": schedules,
            "sentence": report.sentence,
        });
        answers.add(&line, entry)?;
    }
    answers.finish()?;
    Ok(if is_sound { ExitCode::SUCCESS } else { ExitCode::from(VIOLATED) })
}
