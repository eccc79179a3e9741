//! Running the page's tests, which stand in `tests/browser/`.

use std::fmt::Display;
use std::fs;
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context, Result, ensure};

use crate::{browsers, checkout, node, package, process};

/// Node.js, about to run a script of `tests/browser/` that holds the page against the command line of `profile`.
pub fn script(name: &str, profile: &str) -> Result<Command> {
    node::set_up()?;
    let screenshots = checkout::target().join("screenshots");
    fs::create_dir_all(&screenshots)?;
    let mut node = Command::new("node");
    node.current_dir(checkout::root()).arg(checkout::browser_tests().join(name));
    node.env("FAULTLINE_CHROMIUM", browsers::chromium()?).env("FAULTLINE_SCREENSHOTS", screenshots);
    node.env("FAULTLINE_BIN", checkout::target().join(profile).join(package::program()));
    Ok(node)
}

/// Serves `dist/`, and runs test files against it, with these variables in their environment.
pub fn run(files: &[impl Display], profile: &str, variables: &[(&str, PathBuf)]) -> Result<()> {
    let mut node = script("run.mjs", profile)?;
    node.args(files.iter().map(|file| checkout::browser_tests().join(format!("{file}.test.mjs"))));
    process::run(node.envs(variables.iter().cloned()))
}

/// The names of the test files for Chromium. How Node's test runner reads a folder's name differs between its versions.
pub fn all_but(left_out: &[&str]) -> Result<Vec<String>> {
    let folder = checkout::browser_tests();
    let mut names = Vec::new();
    for entry in fs::read_dir(&folder).with_context(|| format!("reading {}", folder.display()))? {
        let file = entry?.file_name().to_string_lossy().into_owned();
        names.extend(
            file.strip_suffix(".test.mjs").filter(|name| !left_out.contains(name)).map(str::to_owned),
        );
    }
    ensure!(!names.is_empty(), "tests/browser/ holds no *.test.mjs");
    names.sort();
    Ok(names)
}
