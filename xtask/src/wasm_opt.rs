//! Making the site's WebAssembly smaller and faster with Binaryen, which wasm-opt is made of, from npm.
//!
//! What was optimised once is kept under `target/wasm-opt/`.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};

use crate::{checkout, fingerprint, node, process};

const OPTIMISE: &str = include_str!("wasm_opt.js");

/// A module, and its entry in the cache.
struct Module<'a> {
    file: &'a Path,
    entry: PathBuf,
}

/// Optimises `files` in place.
pub fn run(files: &[PathBuf]) -> Result<()> {
    let cache = checkout::target().join("wasm-opt");
    fs::create_dir_all(&cache)?;
    let binaryen = fs::read(node::packages().join("binaryen/package.json"))?;
    let mut modules = Vec::new();
    for file in files {
        let input = fs::read(file)?;
        let entry = fingerprint::of([OPTIMISE.as_bytes(), &binaryen, &input]);
        modules.push(Module { file, entry: cache.join(entry).with_extension("wasm") });
    }
    optimise(&modules)?;
    for Module { file, entry } in &modules {
        fs::copy(entry, file)?;
    }
    forget_all_but(&modules, &cache)
}

/// Fills in the entries that are missing.
fn optimise(modules: &[Module]) -> Result<()> {
    let unfinished = |module: &Module| module.entry.with_extension("unfinished");
    let new: Vec<&Module> = modules.iter().filter(|module| !module.entry.is_file()).collect();
    if new.is_empty() {
        return Ok(());
    }
    let mut command = Command::new("node");
    command.arg("-e").arg(OPTIMISE).arg(node::packages());
    for module in &new {
        command.arg(module.file).arg(unfinished(module));
    }
    // It warns of every kind of name that it does not know, though none is kept.
    process::run_quietly(&mut command).context("optimising WebAssembly")?;
    new.iter().try_for_each(|module| fs::rename(unfinished(module), &module.entry)).map_err(Into::into)
}

fn forget_all_but(used: &[Module], cache: &Path) -> Result<()> {
    for entry in fs::read_dir(cache)? {
        let path = entry?.path();
        if !used.iter().any(|module| module.entry == path) {
            fs::remove_file(path)?;
        }
    }
    Ok(())
}
