//! Splits the site's WebAssembly into a main module for the first page, and parts that are loaded on demand.
//!
//! The entry functions of lazy parts are marked in the source (`crates/page/src/later.rs`). A part also gets
//! all code and data that the first page can reach only through those functions. The split needs the linker's
//! relocations, so it runs before wasm-bindgen, which generates JavaScript only for the main module. Lazy
//! parts call the browser only through the main module.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, anyhow};
use wasm_bindgen_cli_support::Bindgen;
use wasm_split_cli_support::{Options, transform};

use crate::{checkout, compile};

/// The script from which the main WebAssembly module imports the loaders of lazily loaded modules. See
/// `static/parts.js`.
pub const LOADERS: &str = "./parts.js";

/// Maximum size of a shared WebAssembly module that is bundled with other small ones. Code splitting makes a
/// module for every set of lazy modules that share code, mostly a function or two, so bundling saves some two
/// hundred requests.
const SMALL_BYTES_MAX: u64 = 12 << 10;
/// The name of the file that bundles the small shared modules.
const SMALL: &str = "small";

/// Splits the linked module into `site`, and generates the JavaScript bindings. Returns the small modules to
/// bundle with [`pack`]. The main module keeps its function names only `with_names`.
pub fn cut(linked: &Path, site: &Path, with_names: bool) -> Result<BTreeSet<String>> {
    let module = fs::read(linked).with_context(|| format!("reading {}", linked.display()))?;
    let folder = checkout::target().join("parts");
    let first = folder.join(format!("{}.wasm", compile::PROGRAM));
    let mut options = Options::new(&module);
    options.output_dir = &folder;
    options.main_out_path = &first;
    options.link_name = LOADERS;
    let parts = transform(options).map_err(|error| anyhow!("{error:#}")).context("cutting the module")?;

    let mut bindgen = Bindgen::new();
    // Lazy parts need the main module's function table, which the linker has exported.
    bindgen.web(true)?.typescript(false).keep_lld_exports(true);
    // Function names are a quarter of a development build, which every browser test would have to decompress.
    bindgen.remove_name_section(!with_names);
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

/// Returns the small shared WebAssembly modules, and replaces them with the bundle's name in each lazy
/// module's list of files.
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

/// Bundles `modules` into one otherwise empty module, as unnamed custom sections, and deletes the originals.
pub fn pack(modules: &BTreeSet<String>, site: &Path) -> Result<()> {
    let mut packed = wasm_encoder::Module::new();
    for module in modules {
        let data = fs::read(file(site, module))?.into();
        packed.section(&wasm_encoder::CustomSection { name: "".into(), data });
        fs::remove_file(file(site, module))?;
    }
    Ok(fs::write(file(site, SMALL), packed.finish())?)
}

/// Returns whether the WebAssembly keeps its function names, for a profiler or a stack trace.
pub fn keeps_names() -> bool {
    std::env::var_os("FAULTLINE_KEEP_NAMES").is_some()
}

fn file(site: &Path, module: &str) -> PathBuf {
    site.join(module).with_extension("wasm")
}

/// Inlines a loader for each lazily loaded module into the main module's script, replacing its import of the
/// loaders.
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
