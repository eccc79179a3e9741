//! Builds the downloads: the program with the site embedded, and the site alone for hosts.

use std::env::consts::{ARCH, EXE_SUFFIX, OS};
use std::fs::{self, File};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use crate::content_version::{files_below, name_in};
use crate::{checkout, fingerprint, process};

/// Each supported shell, with the name of its completion file.
const COMPLETIONS: [(&str, &str); 4] = [
    ("bash", "faultline.bash"),
    ("zsh", "_faultline"),
    ("fish", "faultline.fish"),
    ("powershell", "faultline.ps1"),
];

/// Returns the file name of the executable on this platform.
pub fn program() -> String {
    format!("faultline{EXE_SUFFIX}")
}

/// Empties `folder`, and packages the built site and a release build that embeds it. Returns the path of the
/// program's zip.
pub fn write(folder: &Path) -> Result<PathBuf> {
    process::empty(folder)?;
    let name = format!("faultline-{}", checkout::locked_version("faultline")?);
    let site = folder.join(format!("{name}-site.zip"));
    zip(&checkout::dist(), &site)?;
    // Only the binary crate gets the `site_inside` flag, so the library is not recompiled.
    let compile =
        ["rustc", "--package", "faultline", "--bin", "faultline", "--release", "--", "--cfg", "site_inside"];
    process::run(process::native_cargo(&compile).env("FAULTLINE_SITE_ZIP", &site))?;
    let content = folder.join("content");
    lay_out(&checkout::target().join("release").join(program()), &content)?;
    let package = folder.join(format!("{name}-{ARCH}-{OS}.zip"));
    zip(&content, &package)?;
    fs::remove_dir_all(content)?;
    let mut sums = File::create(folder.join("SHA256SUMS"))?;
    for file in [&package, &site] {
        let bytes = fs::read(file)?;
        writeln!(sums, "{}  {}", fingerprint::of([&bytes]), name_in(folder, file)?)?;
        println!("{}: {} KB", file.display(), bytes.len() / 1_000);
    }
    Ok(package)
}

/// Copies the program into `folder`, with its documentation, manual pages and shell completions.
fn lay_out(built: &Path, folder: &Path) -> Result<()> {
    let root = checkout::root();
    fs::create_dir_all(folder.join("completions"))?;
    fs::copy(built, folder.join(program()))?;
    for file in files_below(&root.join("docs"))?
        .into_iter()
        .chain(["README.md", "LICENSE"].map(|name| root.join(name)))
    {
        let copy = folder.join(file.strip_prefix(root)?);
        fs::create_dir_all(copy.parent().unwrap_or(folder))?;
        fs::copy(&file, &copy).with_context(|| format!("copying {}", file.display()))?;
    }
    for (shell, name) in COMPLETIONS {
        let file = File::create(folder.join("completions").join(name))?;
        process::run(Command::new(built).args(["completions", shell]).stdout(file))?;
    }
    process::run_quietly(Command::new(built).args(["man", "--out"]).arg(folder.join("man")))
}

/// Writes all files below `folder` into `archive`. No dates are written, so that the same files give the same bytes.
pub fn zip(folder: &Path, archive: &Path) -> Result<()> {
    let file = File::create(archive).with_context(|| format!("creating {}", archive.display()))?;
    let mut writer = ZipWriter::new(file);
    for file in files_below(folder)? {
        let name = name_in(folder, &file)?;
        let mode = if name == program() || name.ends_with(".py") { 0o755 } else { 0o644 };
        writer.start_file(name, SimpleFileOptions::default().unix_permissions(mode))?;
        writer.write_all(&fs::read(file)?)?;
    }
    writer.finish()?;
    Ok(())
}
