//! `faultline challenge`: tasks to solve by drawing, tried with a file, and held against their own proofs.

use super::input;
use super::output::Answers;
use super::unusable::Unusable;
use super::{ChallengeCommand, UNUSABLE, VIOLATED, print};
use faultline::challenge::attempt::design_in;
use faultline::challenge::bundled::{self, Bundled, CHALLENGES};
use faultline::challenge::file::Challenge;
use faultline::challenge::verdict::{Judged, Verdict, asked};
use faultline::scenario::ScenarioError;
use faultline::scenario::error::UnknownName;
use serde_json::{Value, json};
use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

pub fn run(command: &ChallengeCommand) -> Result<ExitCode, Unusable> {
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

/// A challenge that comes with the program.
fn bundled(name: &str) -> Result<Bundled, Unusable> {
    bundled::find(name).ok_or_else(|| {
        let names = CHALLENGES.iter().map(|challenge| challenge.name.to_string()).collect();
        Unusable::NoSuchNameOrFile { unknown: Box::new(UnknownName::new("challenge", name, names)) }
    })
}

/// A challenge by name, or else from a file, with its text.
fn read(name_or_file: &str) -> Result<(Challenge, String), Unusable> {
    let path = Path::new(name_or_file);
    let text = match bundled(name_or_file) {
        Err(_) if input::exists(path) => input::text(path)?,
        found => found?.text.to_string(),
    };
    Ok((Challenge::parse(&text).map_err(|error| unusable(path, error))?, text))
}

fn unusable(path: &Path, error: ScenarioError) -> Unusable {
    Unusable::Scenario { path: path.to_path_buf(), error }
}

fn entries() -> Vec<Value> {
    let read = |bundled: &Bundled| bundled.challenge().expect("every bundled challenge can be read");
    CHALLENGES.iter().map(|bundled| entry(&read(bundled))).collect()
}

/// The line of a challenge in a site's `index.json`.
fn entry(challenge: &Challenge) -> Value {
    json!({"name": challenge.name, "title": challenge.title, "about": challenge.about})
}

/// What the player needs: the situation, the goals, and the design to save and change.
fn shown(challenge: &Challenge) -> String {
    let mut text =
        format!("{}\n\n{}\n\nGoals, in each of three runs:\n", challenge.title, challenge.brief.join("\n\n"));
    for goal in &challenge.goals {
        let _ = writeln!(text, "  {}: {}", goal.label, asked(goal));
    }
    let design = json!({"design": challenge.start});
    let _ = write!(
        text,
        "\nThe design to begin with. Save it, change it, then: faultline challenge try {} FILE\n\n{design:#}\n",
        challenge.name
    );
    text
}

fn attempt(name: &str, file: &Path, json: bool) -> Result<ExitCode, Unusable> {
    let (challenge, _) = read(name)?;
    let design = design_in(&input::design_text(file)?).map_err(|error| unusable(file, error))?;
    let verdict = challenge.judge(&design).map_err(|error| unusable(file, error))?;
    let text = if json { format!("{:#}\n", json!(verdict)) } else { told(&challenge, &verdict) };
    print(&text)?;
    Ok(if verdict.is_won { ExitCode::SUCCESS } else { ExitCode::from(VIOLATED) })
}

fn told(challenge: &Challenge, verdict: &Verdict) -> String {
    let mut text = format!("{}: {}\n\n", challenge.title, if verdict.is_won { "won" } else { "not yet" });
    for goal in &verdict.goals {
        text.push_str(&told_of(goal));
    }
    if let Some(idea) = &verdict.idea {
        let _ = write!(text, "\n{idea}\n");
    }
    text
}

fn told_of(goal: &Judged) -> String {
    let mark = if goal.is_met { "kept  " } else { "missed" };
    let runs: Vec<&str> = goal.runs.iter().map(|run| run.said.as_str()).collect();
    let mut text = format!("{mark}  {}: {}. Asked: {}.\n", goal.label, runs.join(", "), goal.asked);
    if let Some(missed) = &goal.missed {
        let _ = writeln!(text, "        {missed}");
    }
    text
}

/// Checks each file: what can be seen in it, then what its runs prove.
fn check(files: &[PathBuf], mut answers: Answers) -> Result<ExitCode, Unusable> {
    let mut worst = 0;
    for file in files {
        let challenge = match Challenge::parse(&input::text(file)?) {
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
