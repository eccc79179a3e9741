//! The site's second module: the simulation compiled for speed, which `static/fast.js` fetches behind the first page.

use std::path::Path;
use std::{env, fs};

use anyhow::{Context, Result};
use wasm_bindgen_cli_support::Bindgen;

use crate::compile::{Compiling, FAST};

/// Tells `site` that there is none. One that is not compiled for size gains too little by it.
pub fn leave_out(site: &Path) -> Result<()> {
    let script = site.join("fast.js");
    Ok(fs::write(&script, fs::read_to_string(&script)?.replace(FAST, ""))?)
}

/// Compiles it and puts it into `site`.
pub fn add(compiling: &Compiling, site: &Path) -> Result<()> {
    let keeps_names = env::var_os("FAULTLINE_KEEP_NAMES").is_some();
    let mut bindgen = Bindgen::new();
    bindgen.web(true)?.typescript(false).remove_name_section(!keeps_names).remove_producers_section(true);
    bindgen
        .input_path(compiling.run_fast()?)
        .out_name(FAST)
        .generate(site)
        .context("binding the fast simulation")
}
