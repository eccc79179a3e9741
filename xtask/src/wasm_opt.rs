//! Optimises the site's WebAssembly for size and speed with Binaryen (wasm-opt) from npm.
//!
//! Results are cached under `target/wasm-opt/`.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};

use crate::{checkout, fingerprint, node, process};

const OPTIMISE: &str = include_str!("wasm_opt.js");

/// A WebAssembly module's path, and the path of its optimised copy in the cache.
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

/// Optimises the modules that are not in the cache yet.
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
    // Binaryen warns about every unknown name subsection, although none is kept.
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
