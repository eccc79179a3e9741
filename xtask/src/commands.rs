//! What each command does.

use std::fs;

use anyhow::Result;
use site_server::Server;

use crate::arguments::{Command, help};
use crate::compile::{Compiling, For};
use crate::process::native_cargo as cargo;
use crate::steps::Steps;
use crate::{browser_tests, checkout, long_tests, package, process, quick_tests, site};

/// Does what was asked for.
pub fn run(command: Command) -> Result<()> {
    match command {
        Command::Help => println!("{}", help()),
        Command::Build(page_is_for) => {
            site::build(&Compiling::set_up(page_is_for)?)?;
            if page_is_for == For::Installing {
                package::zip(&checkout::dist(), &checkout::target().join("site.zip"))?;
            }
        }
        Command::Package => {
            site::build(&Compiling::set_up(For::Hosts)?)?;
            package::write(&checkout::target().join("package"))?;
        }
        Command::Bench => bench()?,
        Command::Play { open, port } => play(open, port)?,
        Command::Swarm { runs, seed } => swarm(runs, seed)?,
        Command::Test { browser } => timed(|steps| quick_tests::run(browser, steps))?,
        Command::PageTest(names) => quick_tests::run_page(&names)?,
        Command::LongTest(parts) => timed(|steps| long_tests::run(&parts, steps))?,
        Command::AfterTrunk => site::after_trunk()?,
    }
    Ok(())
}

fn play(open: bool, port: u16) -> Result<()> {
    // First of all: that the port is in use should not be said after minutes of building.
    let server = Server::listen(Box::new(|name| fs::read(checkout::dist().join(name)).ok()), port)?;
    say_how_long();
    site::build(&Compiling::set_up(For::ThisMachine)?)?;
    println!("{}", server.greeting());
    server.serve(open)
}

/// What somebody who waits for the first page wants to know.
fn say_how_long() {
    if For::ThisMachine.module().exists() {
        println!("Building the page: under a minute after a small change.");
    } else {
        println!("Building the page for the first time: about 5 minutes on two cores; later under a minute.");
    }
}

fn bench() -> Result<()> {
    site::build(&Compiling::set_up(For::Hosts)?)?;
    process::run(&mut cargo(&["build", "--release", "--package", "faultline"]))?;
    process::run(&mut browser_tests::script("bench-response.mjs", "release")?)?;
    process::run(&mut browser_tests::script("bench.mjs", "release")?)
}

fn swarm(runs: u64, seed: u64) -> Result<()> {
    let mut cargo = cargo(&[
        "test",
        "--release",
        "--package",
        "faultline-session",
        "--",
        "--ignored",
        "--nocapture",
        "swarm_many",
    ]);
    cargo.env("FAULTLINE_SWARM_RUNS", runs.to_string()).env("FAULTLINE_SWARM_SEED", seed.to_string());
    process::run(&mut cargo)
}

/// Runs steps, and prints how long each took.
fn timed(run: impl FnOnce(&mut Steps) -> Result<()>) -> Result<()> {
    let mut steps = Steps::begin();
    let result = run(&mut steps);
    steps.print_table();
    result
}
