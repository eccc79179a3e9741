//! Generates and reads the rustdoc JSON of a workspace's libraries.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};
use serde_json::Value;

use crate::{checkout, fingerprint, process};

/// The flags that `cargo-semver-checks` requires of its input.
const FLAGS: &str = "-Z unstable-options --output-format json --document-private-items --document-hidden-items --cap-lints allow";

/// Returns the folder with the JSON of a commit, which is generated once for each compiler version.
pub fn of_commit(commit: &str) -> Result<PathBuf> {
    let compiler = process::answer(Command::new("rustc").arg("--version")).context("rustc does not start")?;
    let folder = super::cache().join(format!("{commit}-{:.8}", fingerprint::of([compiler])));
    if folder.is_dir() {
        return Ok(folder);
    }
    let scratch = super::cache().join("release");
    process::empty(&scratch)?;
    let (archive, source, json) = (scratch.join("source.zip"), scratch.join("source"), scratch.join("json"));
    let mut git = Command::new("git");
    process::run(git.current_dir(checkout::root()).args(["archive", "--output"]).arg(&archive).arg(commit))
        .with_context(|| format!("the history must contain {commit}; `git fetch --unshallow` completes it"))?;
    // The files get the current time, so cargo compiles them again and reuses only the dependencies.
    zip::ZipArchive::new(fs::File::open(&archive)?)?.extract(&source)?;
    write(&source, &super::cache().join("release-build"), &json)?;
    fs::rename(&json, &folder)?;
    fs::remove_dir_all(&scratch)?;
    Ok(folder)
}

/// Writes `CRATE.json` into `folder` for each library of the workspace's default members. `build` is cargo's
/// target folder.
pub fn write(workspace: &Path, build: &Path, folder: &Path) -> Result<()> {
    let mut cargo = process::cargo();
    cargo.current_dir(workspace).args(["doc", "--lib", "--no-deps"]).env("CARGO_TARGET_DIR", build);
    // Stable Rust writes JSON only with this variable.
    process::run(cargo.env("RUSTC_BOOTSTRAP", "1").env("RUSTDOCFLAGS", FLAGS))?;
    process::empty(folder)?;
    for file in json_files(&build.join("doc"))? {
        // Hidden items are the old paths of renamed ones. `cargo-semver-checks` would regard them as private.
        let json = fs::read_to_string(&file)?.replace("#[doc(hidden)]", "#[doc(inline)]");
        fs::write(folder.join(file.file_name().unwrap_or_default()), json)?;
    }
    Ok(())
}

/// Reads a folder that [`write`] has filled. The keys are crate names.
pub fn read(folder: &Path) -> Result<BTreeMap<String, Value>> {
    let read = |file: PathBuf| {
        let json = serde_json::from_slice(&fs::read(&file)?).with_context(|| file.display().to_string())?;
        Ok((file.file_stem().unwrap_or_default().to_string_lossy().into_owned(), json))
    };
    json_files(folder)?.into_iter().map(read).collect()
}

fn json_files(folder: &Path) -> Result<Vec<PathBuf>> {
    let entries = fs::read_dir(folder).with_context(|| format!("listing {}", folder.display()))?;
    let mut files = entries.map(|entry| Ok(entry?.path())).collect::<Result<Vec<PathBuf>>>()?;
    files.retain(|file| file.extension().is_some_and(|extension| extension == "json"));
    Ok(files)
}
