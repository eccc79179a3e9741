//! Cutting the site's WebAssembly into parts: what the first page needs, and what is loaded when it is first needed.
//!
//! The functions that a later part is entered by are marked in the source (`src/ui/later.rs`). What else goes there
//! follows from who calls and reads what: all that the first page can't reach without them. The linker is asked to
//! leave in the module what that is known by, its relocations; so the cut comes before wasm-bindgen, which makes the
//! JavaScript of the first part alone. Later parts ask nothing of the browser but through the first.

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
const SMALL_BYTES_MAX: u64 = 8 << 10;
/// The name of that file, and of its sections.
const SMALL: &str = "small";

/// Puts the parts of the compiled module into `site`, and the script between the first one and the browser. Returns the
/// modules that have to be [`pack`]ed.
pub fn cut(site: &Path) -> Result<Vec<PathBuf>> {
    let linked = compile::module();
    let module = fs::read(&linked).with_context(|| format!("reading {}", linked.display()))?;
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
    let mut small = Vec::new();
    for part in &parts.split_modules {
        let name = part.file_name().context("a part without a name")?;
        let bytes = fs::copy(part, site.join(name)).with_context(|| format!("copying {}", part.display()))?;
        if bytes <= SMALL_BYTES_MAX && name.to_string_lossy().starts_with("chunk") {
            small.push(site.join(name));
        }
    }
    small.sort();
    let mut files_of: Vec<(String, Vec<String>)> = parts.prefetch_map.into_iter().collect();
    for (_, files) in &mut files_of {
        files.retain(|file| !small.contains(&site.join(file).with_extension("wasm")));
        files.push(SMALL.to_string());
    }
    write_loaders(files_of, site)?;
    Ok(small)
}

/// Replaces modules by one empty module that has each of them as a custom section.
pub fn pack(modules: &[PathBuf], site: &Path) -> Result<()> {
    let mut packed = b"\0asm\x01\0\0\0".to_vec();
    for module in modules {
        let content = [&[SMALL.len() as u8][..], SMALL.as_bytes(), &fs::read(module)?].concat();
        // Section 0, and its length as LEB128 in three bytes.
        let length = content.len();
        packed.extend([0, length as u8 | 0x80, (length >> 7) as u8 | 0x80, (length >> 14) as u8]);
        packed.extend(content);
        fs::remove_file(module)?;
    }
    Ok(fs::write(site.join(SMALL).with_extension("wasm"), packed)?)
}

/// Puts a loader for each later part into the first part's script, in place of its import of them.
fn write_loaders(mut files_of: Vec<(String, Vec<String>)>, site: &Path) -> Result<()> {
    // The site's version is a hash over all of it.
    files_of.sort();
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
