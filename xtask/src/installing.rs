//! Installs the program as users do, each way into an empty folder. `tests/browser/installed.test.mjs` then plays it.

use std::fs::File;
use std::path::PathBuf;

use anyhow::Result;
use zip::ZipArchive;

use crate::{checkout, package, process};

/// Unpacks a package of the site that is built. Returns the program.
pub fn from_package() -> Result<PathBuf> {
    let folder = checkout::target().join("installed/package");
    let package = package::write(&folder)?;
    ZipArchive::new(File::open(package)?)?.extract(folder.join("unpacked"))?;
    Ok(folder.join("unpacked").join(package::program()))
}

/// Installs the last commit of this checkout, which compiles everything anew. Returns the program.
pub fn from_git() -> Result<PathBuf> {
    let folder = checkout::target().join("installed/git");
    process::empty(&folder)?;
    let url = format!("file://{}", checkout::root().display());
    process::run(process::cargo().args(["install", "--git", &url, "--root"]).arg(&folder))?;
    Ok(folder.join("bin").join(package::program()))
}
