//! `cargo xtask`: everything that is done to Faultline from a command line, on every platform the same.
//!
//! A fresh machine needs only rustup's Rust and Node.js; the rest is set up by the command that first needs
//! it, is kept, and is not mentioned again. The files, in the order in which a command goes through them:
//!
//! | file | what it knows |
//! |---|---|
//! | [`arguments`] | what can be asked for, and the help |
//! | [`steps`] | a named, timed step, and the table at the end |
//! | [`meanwhile`] | a step that goes on beside others |
//! | [`process`] | running another program, and what to say when it fails |
//! | [`checkout`] | where things stand in this checkout |
//! | [`fingerprint`] | telling contents apart by a hash |
//! | [`consent`], [`debian`] | asking before the machine is changed, and installing Debian packages |
//! | [`wasm_target`] | a Rust that compiles for `wasm32-unknown-unknown` |
//! | [`compile`] | compiling the page |
//! | [`node`] | Node.js and the packages of `tests/browser/` |
//! | [`site`] | the static site in `dist/` |
//! | [`assets`] | what `index.html` and `Trunk.toml` ask for, without Trunk |
//! | [`parts`] | what of the site's WebAssembly is loaded at first, and what later |
//! | [`scheduler`] | that the page draws what an event caused before the next one comes |
//! | [`wasm_opt`], [`compress`], [`bundle`], [`content_version`] | the finishing steps of the site |
//! | [`pages`], [`model_cards`], [`offline`] | what is written into the site, and what is kept of it without a network |
//! | [`package`], [`installing`] | the program with the site inside, and installing it as users do |
//! | [`quick_tests`], [`long_tests`] | the two tiers of tests |
//! | [`browsers`], [`browser_tests`], [`trunk`] | the page's tests, and what they run in |
//! | [`commands`] | what each command does with all these |

// The lists in clippy.toml keep wall clocks and hash maps out of the simulation; this crate is not part of
// it.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]

mod arguments;
mod assets;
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
mod fingerprint;
mod installing;
mod long_tests;
mod meanwhile;
mod model_cards;
mod node;
mod offline;
mod package;
mod pages;
mod parts;
mod process;
mod quick_tests;
mod scheduler;
mod site;
mod steps;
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
    // A script that builds or tests has asked for all that this takes. Whoever only wants to play has not.
    if !yes.is_empty() || !consent::is_anybody_there() && !matches!(command, arguments::Command::Play { .. })
    {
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
