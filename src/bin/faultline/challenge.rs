//! `faultline challenge`: lists and prints design challenges, judges an attempt, and verifies challenge
//! files.

use super::error::CommandError;
use super::input;
use super::output::Answers;
use super::{ChallengeCommand, UNKNOWN, UNUSABLE, VIOLATED, print};
use faultline_challenge::attempt::AttemptResult;
use faultline_challenge::bundled::{self, Bundled, CHALLENGES};
use faultline_challenge::file::Challenge;
use faultline_judge::Verdict;
use faultline_judge::goal::Judged;
use faultline_judge::rules::design_in;
use faultline_scenario::ScenarioError;
use faultline_scenario::error::UnknownName;
use serde_json::{Value, json};
use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

pub fn run(command: &ChallengeCommand) -> Result<ExitCode, CommandError> {
    match command {
        ChallengeCommand::List(options) => options.print(&entries(), "about", "about"),
        ChallengeCommand::Show { name, json: true } => print(&read(name)?.1).map(|()| ExitCode::SUCCESS),
        ChallengeCommand::Show { name, json: false } => {
            print(&shown(&read(name)?.0)).map(|()| ExitCode::SUCCESS)
        }
        ChallengeCommand::Try { name, file, json } => attempt(name, file, *json),
        ChallengeCommand::Check { files, json } => check(files, Answers::new(*json)),
    }
}

/// Looks up a bundled challenge by name.
fn bundled(name: &str) -> Result<Bundled, CommandError> {
    bundled::find(name).ok_or_else(|| {
        let names = CHALLENGES.iter().map(|challenge| challenge.name.to_string()).collect();
        CommandError::NoSuchNameOrFile { unknown: Box::new(UnknownName::new("challenge", name, names)) }
    })
}

/// Loads a bundled challenge by name, or else a file. Returns the challenge and its source text.
fn read(name_or_file: &str) -> Result<(Challenge, String), CommandError> {
    let path = Path::new(name_or_file);
    let text = match bundled(name_or_file) {
        Err(_) if input::exists(path) => input::text(path, "challenge")?,
        found => found?.text.to_string(),
    };
    Ok((Challenge::parse(&text).map_err(|error| unusable(path, error))?, text))
}

fn unusable(path: &Path, error: ScenarioError) -> CommandError {
    CommandError::Scenario { path: path.to_path_buf(), error }
}

fn entries() -> Vec<Value> {
    let read = |bundled: &Bundled| bundled.challenge().expect("every bundled challenge can be read");
    CHALLENGES.iter().map(|bundled| entry(&read(bundled))).collect()
}

/// Returns a challenge's entry for a site's `index.json`.
fn entry(challenge: &Challenge) -> Value {
    json!({"name": challenge.name, "title": challenge.title, "about": challenge.about})
}

/// Formats a challenge for the player: the situation, the goals, and the starting design.
fn shown(challenge: &Challenge) -> String {
    let mut text =
        format!("{}\n\n{}\n\nGoals, in each of three runs:\n", challenge.title, challenge.brief.join("\n\n"));
    for goal in &challenge.goals {
        let _ = writeln!(text, "  {}: {}", goal.label, goal.asked());
    }
    let design = json!({"design": challenge.start});
    let _ = write!(
        text,
        "\nThe design to begin with. Save it, change it, then: faultline challenge try {} FILE\n\n{design:#}\n",
        challenge.name
    );
    text
}

fn attempt(name: &str, file: &Path, json: bool) -> Result<ExitCode, CommandError> {
    let (challenge, _) = read(name)?;
    let design = design_in(&input::design_text(file)?).map_err(|error| unusable(file, error))?;
    let verdict = challenge.judge(&design).map_err(|error| unusable(file, error))?;
    let text = if json { format!("{:#}\n", json!(verdict)) } else { format_result(&challenge, &verdict) };
    print(&text)?;
    Ok(exit_code(verdict.verdict))
}

pub fn exit_code(verdict: Verdict) -> ExitCode {
    match verdict {
        Verdict::Kept => ExitCode::SUCCESS,
        Verdict::Broken => ExitCode::from(VIOLATED),
        Verdict::Undecided => ExitCode::from(UNKNOWN),
    }
}

pub fn outcome_word(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Kept => "won",
        Verdict::Broken => "not yet",
        Verdict::Undecided => "undecided",
    }
}

fn format_result(challenge: &Challenge, verdict: &AttemptResult) -> String {
    let mut text = format!("{}: {}\n\n", challenge.title, outcome_word(verdict.verdict));
    for goal in &verdict.goals {
        text.push_str(&format_goal(goal));
    }
    if let Some(idea) = &verdict.idea {
        let _ = write!(text, "\n{idea}\n");
    }
    text
}

pub fn format_goal(goal: &Judged) -> String {
    let mark = match goal.verdict {
        Verdict::Kept => "kept  ",
        Verdict::Broken => "missed",
        Verdict::Undecided => "?     ",
    };
    let asked = if goal.asked.is_empty() { String::new() } else { format!(" Asked: {}.", goal.asked) };
    let mut text = format!("{mark}  {}: {}.{asked}\n", goal.label, goal.found(", "));
    if let Some(missed) = goal.missed.as_ref().filter(|missed| !missed.is_empty()) {
        let _ = writeln!(text, "        {missed}");
    }
    text
}

/// Checks each challenge file statically, and then runs its sample designs.
fn check(files: &[PathBuf], mut answers: Answers) -> Result<ExitCode, CommandError> {
    let mut worst = 0;
    for file in files {
        let challenge = match Challenge::parse(&input::text(file, "challenge")?) {
            Ok(challenge) => challenge,
            Err(error) => {
                answers.add_checked(file, &[error.to_string()], "", json!({"entry": null}))?;
                worst = UNUSABLE;
                continue;
            }
        };
        let problems: Vec<String> = challenge.disproved().iter().map(ToString::to_string).collect();
        let entry = entry(&challenge);
        let good = format!("good. Its line in index.json:\n  {entry}");
        answers.add_checked(file, &problems, &good, json!({"entry": entry}))?;
        if !problems.is_empty() {
            worst = worst.max(VIOLATED);
        }
    }
    answers.finish().map(|()| ExitCode::from(worst))
}
