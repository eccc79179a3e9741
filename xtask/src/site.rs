//! The static site in `dist/`.
//!
//! The page, which is its own worker, is compiled and the static files are put beside it, as `index.html` and `Trunk.toml` say.
//! Then the WebAssembly is cut into what is loaded at first and what later; it is optimised, what it imports gets short
//! names, and it is compressed; JavaScript and styles are bundled and minified, model cards are taken from the module docs,
//! `embed.html` is made of `index.html`, pages are told the version of all they load, and the service worker what there is to be kept.
//! The result loads everything by relative URL: it can be put at any path of any server of static files.

use std::fs;
use std::path::PathBuf;

use anyhow::{Context, Result};

use crate::compile::{Compiling, For};
use crate::{
    bundle, checkout, compress, content_version, fast, import_names, model_cards, node, offline, pages,
    parts, scheduler, trunk, wasm_opt,
};

/// Builds the site.
pub fn build(compiling: &Compiling) -> Result<()> {
    let has_node = compiling.page_is_for != For::Installing;
    if has_node {
        // A missing Node.js is reported before the minutes of compiling.
        node::set_up()?;
    }
    trunk::build(compiling)?;
    let site = checkout::dist();
    let packs = parts::cut(&site)?;
    scheduler::keep_order(&site.join("faultline-ui.js"))?;
    let is_for_hosts = compiling.page_is_for == For::Hosts;
    if is_for_hosts {
        // Each takes minutes of one core.
        let modules = files_of(&["wasm"])?;
        std::thread::scope(|scope| {
            let optimising = scope.spawn(|| wasm_opt::run(&modules));
            fast::add(compiling, &site)?;
            optimising.join().expect("it reports its failures")
        })?;
        import_names::shorten(&site.join("faultline-ui_bg.wasm"), &site.join("faultline-ui.js"))?;
    } else {
        fast::leave_out(&site)?;
    }
    parts::pack(&packs, &site)?;
    if is_for_hosts {
        compress::sort_into_streams(&files_of(&["wasm"])?)?;
    }
    if has_node {
        for module in files_of(&["wasm"])? {
            compress::run(&module, is_for_hosts)?;
        }
        bundle::run(&files_of(&["js", "css"])?)?;
    } else {
        compress::by_gzip(&files_of(&["wasm"])?, &files_of(&["js", "html"])?)?;
    }
    model_cards::write(&site.join("static/model-cards"))?;
    pages::write(&site)?;
    let version = content_version::stamp(&site)?;
    offline::write(&site, &version)?;
    println!("The site is in {} (version {version}).", site.display());
    Ok(())
}

/// The files of `dist/` itself with one of these extensions.
fn files_of(extensions: &[&str]) -> Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(checkout::dist()).context("reading dist")? {
        let path = entry?.path();
        let extension = path.extension().and_then(|extension| extension.to_str()).unwrap_or_default();
        if extensions.contains(&extension) {
            files.push(path);
        }
    }
    files.sort();
    Ok(files)
}
