//! Cutting the site's WebAssembly into parts: what the first page needs, and what is loaded when it is first needed.
//!
//! The functions that a later part is entered by are marked in the source (`crates/page/src/later.rs`). What else goes there
//! follows from who calls and reads what: all that the first page can't reach without them. The linker is asked to
//! leave in the module what that is known by, its relocations; so the cut comes before wasm-bindgen, which makes the
//! JavaScript of the first part alone. Later parts ask nothing of the browser but through the first.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, anyhow};
use wasm_bindgen_cli_support::Bindgen;
use wasm_split_cli_support::{Options, transform};

use crate::{checkout, compile};

/// The script from which the first part imports what loads the others, as `static/parts.js` says.
pub const LOADERS: &str = "./parts.js";

/// Each set of parts that share code has a module, and most of these are a function or two. Modules up to this size travel
/// together in one file, which saves some two hundred requests.
const SMALL_BYTES_MAX: u64 = 12 << 10;
/// The name of that file.
const SMALL: &str = "small";

/// Puts the parts of the compiled module into `site`, and the script between the first one and the browser. Returns the
/// modules that have to be [`pack`]ed.
pub fn cut(linked: &Path, site: &Path) -> Result<BTreeSet<String>> {
    let module = fs::read(linked).with_context(|| format!("reading {}", linked.display()))?;
    let folder = checkout::target().join("parts");
    let first = folder.join(format!("{}.wasm", compile::PROGRAM));
    let mut options = Options::new(&module);
    options.output_dir = &folder;
    options.main_out_path = &first;
    options.link_name = LOADERS;
    let parts = transform(options).map_err(|error| anyhow!("{error:#}")).context("cutting the module")?;

    let mut bindgen = Bindgen::new();
    // Later parts need the first one's table of functions, which the linker has exported.
    bindgen.web(true)?.typescript(false).keep_lld_exports(true);
    // They are a quarter of a development build, which every test of the page would have to decompress.
    bindgen.remove_name_section(!keeps_names());
    bindgen.input_path(&first).out_name(compile::PROGRAM).generate(site).context("binding the first part")?;
    for part in &parts.split_modules {
        let name = part.file_name().context("a part without a name")?;
        fs::copy(part, site.join(name)).with_context(|| format!("copying {}", part.display()))?;
    }
    let mut files_of: BTreeMap<String, Vec<String>> = parts.prefetch_map.into_iter().collect();
    let small =
        gather_small(&mut files_of, |module| fs::metadata(file(site, module)).map_or(0, |file| file.len()));
    write_loaders(files_of, site)?;
    Ok(small)
}

/// Returns the modules that travel together, and names their file in place of them in each part's list of files.
fn gather_small(
    files_of: &mut BTreeMap<String, Vec<String>>,
    bytes: impl Fn(&str) -> u64,
) -> BTreeSet<String> {
    let is_small = |module: &&String| module.starts_with("chunk") && bytes(module) <= SMALL_BYTES_MAX;
    let small: BTreeSet<String> = files_of.values().flatten().filter(is_small).cloned().collect();
    for files in files_of.values_mut() {
        let travelling = files.iter().map(|file| if small.contains(file) { SMALL } else { file }.to_string());
        *files = travelling.collect::<BTreeSet<String>>().into_iter().collect();
    }
    small
}

/// Replaces `modules` by one empty module that has each of them as a custom section without a name.
pub fn pack(modules: &BTreeSet<String>, site: &Path) -> Result<()> {
    let mut packed = wasm_encoder::Module::new();
    for module in modules {
        let data = fs::read(file(site, module))?.into();
        packed.section(&wasm_encoder::CustomSection { name: "".into(), data });
        fs::remove_file(file(site, module))?;
    }
    Ok(fs::write(file(site, SMALL), packed.finish())?)
}

/// Whether functions keep their names, for a profiler or a stack trace.
pub fn keeps_names() -> bool {
    std::env::var_os("FAULTLINE_KEEP_NAMES").is_some()
}

fn file(site: &Path, module: &str) -> PathBuf {
    site.join(module).with_extension("wasm")
}

/// Puts a loader for each later part into the first part's script, in place of its import of them.
fn write_loaders(files_of: BTreeMap<String, Vec<String>>, site: &Path) -> Result<()> {
    let source = checkout::root().join("static/parts.js");
    let mut script = fs::read_to_string(&source).with_context(|| format!("reading {}", source.display()))?;
    script += "const loaders = {};\n";
    for (part, files) in files_of {
        let files: Vec<String> = files.iter().map(|file| format!("\"{file}.wasm.xz\"")).collect();
        writeln!(script, "loaders.__wasm_split_load_{part} = loader([{}]);", files.join(", "))?;
    }
    let bound = site.join(compile::PROGRAM).with_extension("js");
    for line in fs::read_to_string(&bound)?.lines() {
        let import = line.strip_prefix("import * as ").filter(|rest| rest.contains(LOADERS));
        match import.and_then(|rest| rest.split_once(' ')) {
            Some((name, _)) => writeln!(script, "const {name} = loaders;")?,
            None => writeln!(script, "{line}")?,
        }
    }
    fs::write(bound, script)?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn small_shared_modules_travel_together_and_each_of_them_once() {
        let list = |names: &str| names.split(' ').map(str::to_string).collect::<Vec<_>>();
        let parts = |lists: [&str; 2]| {
            ["board", "first"].map(str::to_string).into_iter().zip(lists.map(list)).collect()
        };
        let mut files_of = parts(["chunk_1 chunk_2 chunk_big split_board", "chunk_1 split_first"]);
        let small =
            gather_small(&mut files_of, |module| if module == "chunk_big" { SMALL_BYTES_MAX + 1 } else { 1 });
        assert_eq!(files_of, parts(["chunk_big small split_board", "small split_first"]));
        assert_eq!(Vec::from_iter(small), list("chunk_1 chunk_2"));
    }
}
