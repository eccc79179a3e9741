//! `faultline interview` for files of format version 1.

use super::input::Unusable;
use super::print;
use faultline::interview::guided::check::{Checked, check, check_runs, strong, walked};
use faultline::interview::guided::scorecard::Scorecard;
use faultline::report::outcome::outcome;
use std::collections::BTreeMap;
use std::path::Path;

/// Prints the scorecard of a strong candidate, once for each design that the question defends.
pub fn show(file: &Path, text: &str) -> Result<bool, Unusable> {
    let (checked, problems) = check(text);
    for problem in &problems {
        eprintln!("{}: {problem}", file.display());
    }
    let Some(Checked { question, .. }) = checked.filter(|_| problems.is_empty()) else {
        return Ok(false);
    };
    for answers in strong(&question) {
        let link = answers
            .encode()
            .map(|link| format!("#/interview/{}/{}/{link}", question.name, question.steps[0].name));
        match walked(&question, answers, &mut |scenario| {
            outcome(scenario, None).map_err(|error| error.to_string())
        }) {
            Ok((walk, runs)) => print(&Scorecard::of(&walk, &runs).markdown(&link.unwrap_or_default()))?,
            Err(error) => eprintln!("{}: {error}", file.display()),
        }
    }
    Ok(true)
}

/// Checks a file: what can be seen in it, and if that is well, what its runs tell.
pub fn check_file(file: &Path, text: &str) -> Result<bool, Unusable> {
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
    for problem in &problems {
        print(&format!("{}: {problem}\n", file.display()))?;
    }
    if problems.is_empty() {
        print(&format!("{}: good, {} runs\n", file.display(), runs.len()))?;
    }
    Ok(problems.is_empty())
}
