//! `cargo xtask`: builds, serves, tests and packages Faultline, in the same way on every platform.
//!
//! A fresh machine needs only rustup's Rust and Node.js. Everything else is set up once, by the first command that
//! needs it. The modules, in the order in which a command uses them:
//!
//! | module | purpose |
//! |---|---|
//! | [`arguments`] | argument parsing and the help text |
//! | [`steps`] | named, timed steps, and their summary table |
//! | [`background`] | a step that runs beside others |
//! | [`process`] | running other programs, and reporting their failures |
//! | [`checkout`] | paths within this checkout |
//! | [`fingerprint`] | content hashes |
//! | [`consent`], [`debian`] | asking before the machine is changed, and installing Debian packages |
//! | [`wasm_target`] | a toolchain that compiles for `wasm32-unknown-unknown` |
//! | [`compile`] | compiling the page |
//! | [`node`] | Node.js and the packages of `tests/browser/` |
//! | [`site`] | the static site in `dist/` |
//! | [`assets`] | copying the assets of `index.html` without Trunk |
//! | [`parts`] | splitting the WebAssembly for lazy loading |
//! | [`scheduler`] | patching Yew, so that each event is rendered before the next |
//! | [`wasm_opt`], [`compress`], [`bundle`], [`content_version`] | optimising, compressing and versioning the site |
//! | [`pages`], [`model_cards`], [`offline`] | generated site files, and the offline cache list |
//! | [`package`], [`installing`] | packaging the program with its site, and installing it as users do |
//! | [`quick_tests`], [`long_tests`] | the tiers of tests |
//! | [`browsers`], [`browser_tests`], [`trunk`] | the page's tests and their browsers |
//! | [`tools`] | installing what long tests need |
//! | [`commands`] | the implementation of each command |

// The lists in clippy.toml keep wall clocks and hash maps out of the simulation; this crate is not part of
// it.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]

mod arguments;
mod assets;
mod background;
mod browser_tests;
mod browsers;
mod bundle;
mod checkout;
mod commands;
mod compile;
mod compress;
mod consent;
mod content_version;
mod debian;
mod dependencies;
mod fingerprint;
mod installing;
mod interpreter;
mod long_tests;
mod model_cards;
mod node;
mod offline;
mod package;
mod pages;
mod parts;
mod plain_pages;
mod process;
mod quick_tests;
mod scheduler;
mod site;
mod steps;
mod tools;
mod trunk;
mod twins;
mod wasm_opt;
mod wasm_target;

use std::process::ExitCode;

/// Exit code of a command that failed.
const FAILED: u8 = 1;
/// Exit code of a command that was not understood.
const NOT_UNDERSTOOD: u8 = 2;

fn main() -> ExitCode {
    let (yes, words): (Vec<_>, Vec<_>) = std::env::args_os().skip(1).partition(|word| word == "--yes");
    let command = match arguments::parse(lexopt::Parser::from_args(words)) {
        Ok(command) => command,
        Err(error) => {
            eprintln!("error: {error}\n\n`cargo xtask help` lists the commands.");
            return ExitCode::from(NOT_UNDERSTOOD);
        }
    };
    // A non-interactive build or test implies consent to its setup. `play` does not.
    if !yes.is_empty() || !consent::is_interactive() && !matches!(command, arguments::Command::Play { .. }) {
        consent::give();
    }
    match commands::run(command) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("\nerror: {error:#}");
            ExitCode::from(FAILED)
        }
    }
}
