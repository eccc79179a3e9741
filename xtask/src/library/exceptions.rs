//! The list of allowed breaks. Each is a line as the test prints it, and an indented line below one or more of
//! them gives their reason.

use std::collections::BTreeSet;

use anyhow::{Result, bail, ensure};

/// Returns the allowed breaks. Fails if one has no reason.
pub fn parse(list: &str) -> Result<BTreeSet<String>> {
    let (mut allowed, mut unexplained) = (BTreeSet::new(), None);
    for (number, line) in (1..).zip(list.lines().map(str::trim_end)) {
        if line.starts_with([' ', '\t']) {
            unexplained = None;
        } else if line.is_empty() && unexplained.is_some() {
            break;
        } else if !line.is_empty() && !line.starts_with('#') {
            allowed.insert(line.to_owned());
            unexplained = Some(number);
        }
    }
    if let Some(number) = unexplained {
        bail!("line {number} has no reason; write one on an indented line directly below it");
    }
    Ok(allowed)
}

/// Fails unless the breaks that were found are exactly the allowed ones.
pub fn check(found: &BTreeSet<String>, allowed: &BTreeSet<String>) -> Result<()> {
    let mut problems = String::new();
    for (breaks, heading) in [
        (found - allowed, "These changes break users of the library. Undo them, or list them with a reason:"),
        (allowed - found, "These exceptions no longer apply. Delete them:"),
    ] {
        if !breaks.is_empty() {
            problems += &format!("\n\n{heading}\n\n{}", Vec::from_iter(breaks).join("\n"));
        }
    }
    ensure!(problems.is_empty(), "the list differs from the library's breaks.{problems}");
    Ok(())
}
