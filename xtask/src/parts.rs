//! Cutting the site's WebAssembly into parts: what the first page needs, and what is loaded when it is first needed.
//!
//! The functions that a later part is entered by are marked in the source (`src/ui/later.rs`). What else goes there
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

use crate::binary::write_block;
use crate::{checkout, cold, compile};

/// The script from which the first part imports what loads the others, as `static/parts.js` says.
pub const LOADERS: &str = "./parts.js";

/// Each set of parts that share code has a module, and most of these are a function or two. Modules up to this size travel
/// together in one file, which saves some two hundred requests.
const SMALL_BYTES_MAX: u64 = 8 << 10;
/// The name of that file.
const SMALL: &str = "small";
/// The part that has [cold](crate::cold) code, and the file in which all of that travels.
const COLD: &str = "cold";
/// Parts that may be needed before anything is seen. They never reach cold code, and do not wait for it.
const EARLY_PARTS: [&str; 2] = ["first", "language"];
/// The file in which they travel.
const EARLY: &str = "early";

/// Modules that travel together, by the name of their file.
pub type Packs = BTreeMap<&'static str, Vec<String>>;

/// Puts the parts of the compiled module into `site`, and the script between the first one and the browser. Returns the
/// modules that have to be [`pack`]ed.
pub fn cut(site: &Path) -> Result<Packs> {
    let linked = compile::module();
    let module = fs::read(&linked).with_context(|| format!("reading {}", linked.display()))?;
    let module = cold::set_apart(&module).context("setting cold code apart")?;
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
    bindgen.input_path(&first).out_name(compile::PROGRAM).generate(site).context("binding the first part")?;
    for part in &parts.split_modules {
        let name = part.file_name().context("a part without a name")?;
        fs::copy(part, site.join(name)).with_context(|| format!("copying {}", part.display()))?;
    }
    let mut files_of: BTreeMap<String, Vec<String>> = parts.prefetch_map.into_iter().collect();
    let packs =
        plan_packs(&mut files_of, |module| fs::metadata(file(site, module)).map_or(0, |file| file.len()));
    write_loaders(files_of, site)?;
    Ok(packs)
}

/// Says which modules travel together, and names their packs in place of them in each part's list of files.
fn plan_packs(files_of: &mut BTreeMap<String, Vec<String>>, bytes: impl Fn(&str) -> u64) -> Packs {
    let needs = |part: &str, module: &String| files_of.get(part).is_some_and(|files| files.contains(module));
    let pack_of = |module: &String| match module {
        _ if EARLY_PARTS.iter().any(|part| needs(part, module)) => Some(EARLY),
        _ if needs(COLD, module) => Some(COLD),
        _ if module.starts_with("chunk") && bytes(module) <= SMALL_BYTES_MAX => Some(SMALL),
        _ => None,
    };
    let modules = files_of.values().flatten();
    let packed: BTreeMap<String, &str> =
        modules.filter_map(|module| Some((module.clone(), pack_of(module)?))).collect();
    for files in files_of.values_mut() {
        let travelling = files.iter().map(|file| packed.get(file).copied().unwrap_or(file).to_string());
        *files = travelling.collect::<BTreeSet<String>>().into_iter().collect();
    }
    let mut packs = Packs::new();
    packed.into_iter().for_each(|(module, pack)| packs.entry(pack).or_default().push(module));
    packs
}

/// Replaces the modules of each pack by one empty module that has each of them as a custom section without a name.
pub fn pack(packs: &Packs, site: &Path) -> Result<()> {
    for (name, modules) in packs {
        let mut packed = b"\0asm\x01\0\0\0".to_vec();
        for module in modules {
            packed.push(0);
            write_block(&mut packed, &[&[0][..], &fs::read(file(site, module))?].concat());
            fs::remove_file(file(site, module))?;
        }
        fs::write(file(site, name), packed)?;
    }
    Ok(())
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
        let needs_cold = part != COLD && !EARLY_PARTS.contains(&part.as_str());
        writeln!(script, "loaders.__wasm_split_load_{part} = loader([{}], {needs_cold});", files.join(", "))?;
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
    fn what_comes_early_is_packed_apart_from_cold_code_and_each_module_travels_once() {
        let list = |names: &str| names.split(' ').map(str::to_string).collect::<Vec<_>>();
        let parts = |lists: [&str; 3]| {
            ["board", "cold", "first"].map(str::to_string).into_iter().zip(lists.map(list)).collect()
        };
        let mut files_of = parts([
            "chunk_1 chunk_2 chunk_3 chunk_big split_board",
            "chunk_0 chunk_1 split_cold",
            "chunk_0 split_first",
        ]);
        let packs =
            plan_packs(&mut files_of, |module| if module == "chunk_big" { SMALL_BYTES_MAX + 1 } else { 1 });
        assert_eq!(files_of, parts(["chunk_big cold small split_board", "cold early", "early"]));
        let expected =
            [(COLD, "chunk_1 split_cold"), (EARLY, "chunk_0 split_first"), (SMALL, "chunk_2 chunk_3")];
        assert_eq!(packs, expected.map(|(pack, modules)| (pack, list(modules))).into());
    }
}
