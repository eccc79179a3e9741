//! `faultline interview` for files of format version 1.

use super::error::CommandError;
use super::output::{print, print_json};
use faultline_guided::check::{Checked, check, check_runs, strong, walked};
use faultline_guided::scorecard::Scorecard;
use faultline_report::outcome::outcome;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::path::Path;

/// Prints a strong candidate's scorecard, once for each design that the interview question accepts.
pub fn show(file: &Path, text: &str, json: bool) -> Result<bool, CommandError> {
    let (checked, problems) = check(text);
    for problem in &problems {
        eprintln!("{}: {problem}", file.display());
    }
    let Some(Checked { question, .. }) = checked.filter(|_| problems.is_empty()) else {
        return Ok(false);
    };
    let mut scorecards = Vec::new();
    for answers in strong(&question) {
        let link = answers
            .encode()
            .map(|link| format!("#/interview/{}/{}/{link}", question.name, question.steps[0].name));
        match walked(&question, answers, &mut |scenario| {
            outcome(scenario, None).map_err(|error| error.to_string())
        }) {
            Ok((walk, runs)) if json => {
                scorecards.push(as_json(&Scorecard::of(&walk, &runs), &link.unwrap_or_default()))
            }
            Ok((walk, runs)) => print(&Scorecard::of(&walk, &runs).markdown(&link.unwrap_or_default()))?,
            Err(error) => eprintln!("{}: {error}", file.display()),
        }
    }
    if json {
        print_json(&json!({"scorecards": scorecards}))?;
    }
    Ok(true)
}

fn as_json(card: &Scorecard, address: &str) -> Value {
    let requirements = card.requirements.iter().map(
        |one| json!({"name": one.name, "asked": one.asked, "measured": one.measured, "is_met": one.is_met}),
    );
    json!({"requirements": Value::from_iter(requirements), "address": address, "markdown": card.markdown(address)})
}

/// Checks a question file statically and, if that passes, by running it. Returns the problems and the number
/// of runs.
pub fn problems(file: &Path, text: &str) -> (Vec<String>, usize) {
    let (checked, mut problems) = check(text);
    let mut runs = BTreeMap::new();
    if let Some(checked) = checked.filter(|_| problems.is_empty()) {
        eprintln!("{}: running what a strong candidate would run", file.display());
        problems = check_runs(text, &checked, &mut |scenario| {
            // Many designs have runs in common.
            let key = serde_json::to_string(&scenario).expect("a scenario is JSON");
            runs.entry(key)
                .or_insert_with(|| outcome(scenario, None).map_err(|error| error.to_string()))
                .clone()
        });
    }
    (problems.iter().map(ToString::to_string).collect(), runs.len())
}
