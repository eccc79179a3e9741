//! Bundles and minifies the site's JavaScript and CSS with esbuild, from npm.
//!
//! Imports from npm packages are inlined, such as the xz decoder in `boot.js`. Licence comments are kept.

use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context, Result};

use crate::{node, process};

/// Bundles and minifies `files` in place.
pub fn run(files: &[PathBuf]) -> Result<()> {
    // Use esbuild's API, because how its command is installed depends on whether npm may run install scripts.
    let mut command = Command::new("node");
    command.arg("-e").arg(BUNDLE).arg(node::packages()).args(files);
    process::run(&mut command).context("bundling scripts and styles")
}

// wasm-bindgen's script names the loaders once for each function that is imported from them.
const BUNDLE: &str = "const [packages, ...files] = process.argv.slice(1); const { buildSync } = require(`${packages}/esbuild`); \
     for (const file of files) buildSync({ \
     entryPoints: [file], outfile: file, allowOverwrite: true, bundle: file.endsWith('.js'), format: 'esm', \
     nodePaths: [packages], minify: true, legalComments: 'inline', logLevel: 'warning', \
     logOverride: { 'duplicate-object-key': 'silent' } });";
