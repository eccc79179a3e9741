//! Runs `cargo-semver-checks` on one crate, and reduces its report to lines that survive unrelated edits.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Mutex;

use anyhow::{Result, bail, ensure};

use crate::{checkout, fingerprint, tools};

const PROGRAM: &str = "cargo-semver-checks";
/// A version that reads the rustdoc JSON of Rust 1.95.
const VERSION: &str = "0.51.0";
/// The tool's exit code if it has found a break.
const FOUND_BREAKS: i32 = 100;
/// The lints for lost paths. They also report an item that is now re-exported from another crate, so
/// [`surface`](super::surface) checks paths instead.
const PATH_LINTS: [&str; 9] = [
    "declarative_macro_missing",
    "enum_missing",
    "function_missing",
    "module_missing",
    "pub_module_level_const_missing",
    "pub_static_missing",
    "struct_missing",
    "trait_missing",
    "union_missing",
];

/// Returns the breaks in the crate `name` between two folders of rustdoc JSON. Reports are cached by the content
/// of the JSON.
pub fn breaks(name: &str, released: &Path, current: &Path) -> Result<Vec<String>> {
    let files = [released, current].map(|folder| folder.join(format!("{name}.json")));
    let inputs = fingerprint::of([VERSION.into(), fs::read(&files[0])?, fs::read(&files[1])?]);
    let reports = super::cache().join("reports");
    let cached = reports.join(format!("{name}-{inputs:.16}.txt"));
    if !cached.is_file() {
        println!("{PROGRAM}: {name}");
        fs::create_dir_all(&reports)?;
        fs::write(&cached, report(&files)?)?;
    }
    let report = fs::read_to_string(&cached)?;
    let breaks = findings(&report).filter(|(lint, _)| !PATH_LINTS.contains(lint));
    Ok(breaks.map(|(lint, item)| format!("{name}: {lint}: {item}")).collect())
}

fn report([released, current]: &[PathBuf; 2]) -> Result<String> {
    let output = Command::new(program()?)
        .args(["semver-checks", "--release-type", "minor", "--color", "never"])
        .arg("--baseline-rustdoc")
        .arg(released)
        .arg("--current-rustdoc")
        .arg(current)
        .output()?;
    let report = String::from_utf8_lossy(&output.stdout).into_owned();
    match output.status.code() {
        Some(0) => {}
        Some(FOUND_BREAKS) => {
            ensure!(
                findings(&report).next().is_some(),
                "the report of {PROGRAM} has an unknown form:\n{report}"
            )
        }
        _ => bail!("{PROGRAM} failed ({})\n{}", output.status, String::from_utf8_lossy(&output.stderr)),
    }
    Ok(report)
}

fn program() -> Result<PathBuf> {
    // Tests run in parallel, and must not each install the tool.
    static INSTALLING: Mutex<()> = Mutex::new(());
    let _installing = INSTALLING.lock();
    // Its manifest optimises its dependencies even in a debug build, which takes several times as long.
    let options = ["--locked", "--config", r#"profile.dev.package."*".opt-level=0"#];
    tools::install_if_missing(PROGRAM, PROGRAM, VERSION, &options, &checkout::target().join("tools"))
}

/// Returns each failure of a report, as the name of its lint and its description without source locations.
fn findings(report: &str) -> impl Iterator<Item = (&str, String)> {
    let failures = report.split("\n--- ").filter_map(|section| section.strip_prefix("failure "));
    failures.flat_map(|failure| {
        let lint = failure.split(':').next().unwrap_or_default();
        let lines = failure.lines().skip_while(|line| *line != "Failed in:").skip(1);
        lines.take_while(|line| line.starts_with("  ")).map(move |line| (lint, without_location(line)))
    })
}

/// Cuts off an ending such as `, previously in file src/lib.rs:3`.
fn without_location(line: &str) -> String {
    let mut words: Vec<&str> = line.split_whitespace().take_while(|word| !word.contains(".rs:")).collect();
    while words.pop_if(|word| ["in", "at", "file", "previously"].contains(word)).is_some() {}
    words.join(" ").trim_end_matches(',').to_owned()
}
