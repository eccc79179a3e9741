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
//! | [`debian`] | installing Debian packages |
//! | [`wasm_target`] | a Rust that compiles for `wasm32-unknown-unknown` |
//! | [`compile`] | compiling the page, small or soon |
//! | [`trunk`], [`stand_in`] | what `index.html` and `Trunk.toml` ask for, by Trunk or without |
//! | [`node`] | Node.js and the packages of `tests/browser/` |
//! | [`chromium`] | the browser that the browser's tests run in |
//! | [`site`] | the static site in `dist/` |
//! | [`parts`], [`cold`] | what of the site's WebAssembly is loaded at first, and what later |
//! | [`scheduler`] | that the page draws what an event caused before the next one comes |
//! | [`binary`] | how a module holds numbers and blocks |
//! | [`fast`] | the simulation once more, compiled for speed |
//! | [`wasm_opt`], [`import_names`], [`compress`], [`bundle`], [`content_version`] | the finishing steps of the site |
//! | [`pages`], [`offline`] | what is written into its pages, and what is kept of it without a network |
//! | [`package`], [`installing`] | the program with the site inside, and installing it as users do |
//! | [`commands`] | what each command does with all these |

// The lists in clippy.toml keep wall clocks and hash maps out of the simulation; this crate is not part of
// it.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]

mod arguments;
mod binary;
mod bundle;
mod checkout;
mod chromium;
mod cold;
mod commands;
mod compile;
mod compress;
mod content_version;
mod debian;
mod fast;
mod fingerprint;
mod import_names;
mod installing;
mod meanwhile;
mod model_cards;
mod node;
mod offline;
mod package;
mod pages;
mod parts;
mod process;
mod scheduler;
mod site;
mod stand_in;
mod steps;
mod trunk;
mod wasm_opt;
mod wasm_target;

use std::process::ExitCode;

/// Exit code of a command that failed.
const FAILED: u8 = 1;
/// Exit code of a command that was not understood.
const NOT_UNDERSTOOD: u8 = 2;

fn main() -> ExitCode {
    if stand_in::is_asked_for() {
        return exit_code(stand_in::answer(std::env::args().skip(1)));
    }
    let command = match arguments::parse(lexopt::Parser::from_env()) {
        Ok(command) => command,
        Err(error) => {
            eprintln!("error: {error}\n\n`cargo xtask help` lists the commands.");
            return ExitCode::from(NOT_UNDERSTOOD);
        }
    };
    exit_code(commands::run(command))
}

fn exit_code(result: anyhow::Result<()>) -> ExitCode {
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("\nerror: {error:#}");
            ExitCode::from(FAILED)
        }
    }
}
