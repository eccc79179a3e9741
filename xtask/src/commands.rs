//! The implementation of each `cargo xtask` command.

use std::fs;

use anyhow::Result;
use site_server::Server;

use crate::arguments::{Command, help};
use crate::compile::{PageCompiler, Purpose};
use crate::process::native_cargo as cargo;
use crate::steps::Steps;
use crate::{
    browser_tests, checkout, interpreter, long_tests, package, plain_pages, process, quick_tests, site,
};

/// Executes a parsed command.
pub fn run(command: Command) -> Result<()> {
    match command {
        Command::Help => println!("{}", help()),
        Command::Build(purpose) => {
            site::build(&PageCompiler::set_up(purpose)?)?;
            if purpose == Purpose::Installing {
                package::zip(&checkout::dist(), &checkout::target().join("site.zip"))?;
            } else {
                plain_pages::write(&checkout::dist())?;
            }
        }
        Command::BuildForTests => site::build(&PageCompiler::set_up(Purpose::ThisMachine)?)?,
        Command::Package => {
            site::build(&PageCompiler::set_up(Purpose::Hosts)?)?;
            plain_pages::write(&checkout::dist())?;
            package::write(&checkout::target().join("package"))?;
        }
        Command::Bench => bench()?,
        Command::Play { open, port } => play(open, port)?,
        Command::Swarm { runs, seed } => swarm(runs, seed)?,
        Command::Test { tier, browser } => timed(|steps| quick_tests::run(tier, browser, steps))?,
        Command::PageTest(names) => quick_tests::run_page(&names)?,
        Command::LongTest(parts) => timed(|steps| long_tests::run(&parts, steps))?,
        Command::AfterTrunk => site::after_trunk()?,
    }
    Ok(())
}

fn play(open: bool, port: u16) -> Result<()> {
    // Bind the port first, so that a port in use is reported before minutes of building.
    let server = Server::listen(Box::new(|name| fs::read(checkout::dist().join(name)).ok()), port)?;
    say_how_long();
    let compiler = PageCompiler::set_up(Purpose::ThisMachine)?;
    site::build_for_loopback(&compiler)?;
    println!("{}", server.greeting());
    // Most of the page needs neither the interpreter nor plain pages, so it is served while they are made.
    std::thread::spawn(move || {
        match site::add_interpreter(&compiler) {
            Ok(()) => println!("Labs can run programs now."),
            Err(error) => interpreter::report(&error),
        }
        plain_pages::write(&checkout::dist()).inspect_err(|error| eprintln!("{error:#}"))
    });
    server.serve(open)
}

/// Prints an estimate of how long building the page will take.
fn say_how_long() {
    if Purpose::ThisMachine.module().exists() {
        println!("Building the page: under a minute after a small change.");
    } else {
        println!("Building the page for the first time: 5 to 12 minutes on two cores; later under a minute.");
    }
}

fn bench() -> Result<()> {
    site::build(&PageCompiler::set_up(Purpose::Hosts)?)?;
    plain_pages::write(&checkout::dist())?;
    process::run(&mut cargo(&["build", "--release", "--package", "faultline"]))?;
    process::run(&mut cargo(&["bench", "--bench", "programs", "--", "--waits"]))?;
    for script in ["bench-waits.mjs", "bench-response.mjs"] {
        process::run(&mut browser_tests::script(script, "release")?)?;
    }
    // These tests print the times on a slow connection.
    browser_tests::run(&["hosting"], "release", &[("FAULTLINE_LONG", "yes".into())])?;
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
