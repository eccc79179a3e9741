//! Installs the Rust programs that the long tests need.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Result;

use crate::process;

/// Installs `package` into `tools`, unless its `program` is there or on PATH in that version. Returns the
/// program's path.
pub fn install_if_missing(
    program: &str,
    package: &str,
    version: &str,
    options: &[&str],
    tools: &Path,
) -> Result<PathBuf> {
    let installed = tools.join("bin").join(program);
    let has_version = |path: &PathBuf| {
        process::answer(Command::new(path).arg("--version")).is_some_and(|answer| answer.ends_with(version))
    };
    if let Some(found) = [installed.clone(), program.into()].into_iter().find(has_version) {
        return Ok(found);
    }
    let install = ["install", package, "--debug", "--version", version];
    process::run(process::cargo().args(install).args(options).arg("--root").arg(tools))?;
    Ok(installed)
}
