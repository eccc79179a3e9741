//! Installs the program as users do, each method into an empty folder, for `tests/browser/installed.test.mjs`
//! to test.

use std::fs::File;
use std::path::PathBuf;

use anyhow::Result;
use zip::ZipArchive;

use crate::{checkout, package, process};

/// Packages the built site with the program, and unpacks the package. Returns the executable's path.
pub fn from_package() -> Result<PathBuf> {
    let folder = checkout::target().join("installed/package");
    let package = package::write(&folder)?;
    ZipArchive::new(File::open(package)?)?.extract(folder.join("unpacked"))?;
    Ok(folder.join("unpacked").join(package::program()))
}

/// Installs this checkout's last commit with `cargo install --git`, which recompiles everything. Returns the
/// executable's path.
pub fn from_git() -> Result<PathBuf> {
    let folder = checkout::target().join("installed/git");
    process::empty(&folder)?;
    let url = format!("file://{}", checkout::root().display());
    process::run(process::cargo().args(["install", "--git", &url, "--root"]).arg(&folder))?;
    Ok(folder.join("bin").join(package::program()))
}
