//! What each command does.

use std::env;
use std::ffi::OsString;
use std::fs;
use std::path::Path;
use std::process::Command as Program;

use anyhow::{Context, Result, bail};
use site_server::Server;

use crate::arguments::{Command, HELP};
use crate::compile::{Compiling, For};
use crate::meanwhile::Meanwhile;
use crate::process::native_cargo as cargo;
use crate::steps::Steps;
use crate::{checkout, chromium, compile, installing, package, process, site, trunk};

/// The profile in `Cargo.toml` that all tests run with.
const CHECKED: &str = "checked";

/// Does what was asked for.
pub fn run(command: Command) -> Result<()> {
    match command {
        Command::Help => println!("{HELP}"),
        Command::Build(page_is_for) => {
            site::build(&Compiling::set_up(page_is_for)?)?;
            if page_is_for == For::Installing {
                package::zip(&checkout::dist(), &checkout::target().join("site.zip"))?;
            }
        }
        Command::Package => {
            site::build(&Compiling::set_up(For::Hosts)?)?;
            package::write("release", &checkout::target().join("package"))?;
        }
        Command::Bench => bench()?,
        Command::Play { open, port } => play(open, port)?,
        Command::Swarm { runs, seed } => swarm(runs, seed)?,
        Command::Test { browser, long } => {
            let mut steps = Steps::begin();
            let result = test(browser, long, &mut steps);
            steps.print_table();
            result?;
            if !browser {
                println!("The browser's tests did not run (--no-browser).");
            }
        }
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
    if compile::module().exists() {
        println!("Building the page: under a minute after a small change.");
    } else {
        println!("Building the page for the first time: about 5 minutes on two cores; later under a minute.");
    }
}

fn bench() -> Result<()> {
    site::build(&Compiling::set_up(For::Hosts)?)?;
    process::run(&mut cargo(&["build", "--release"]))?;
    let mut node = Program::new("node");
    node.arg(checkout::browser_tests().join("bench.mjs"));
    in_browser(node, &chromium::set_up()?, "release")
}

fn swarm(runs: u64, seed: u64) -> Result<()> {
    let mut cargo =
        cargo(&["test", "--release", "--test", "core", "--", "--ignored", "--nocapture", "swarm_many"]);
    cargo.env("FAULTLINE_SWARM_RUNS", runs.to_string()).env("FAULTLINE_SWARM_SEED", seed.to_string());
    process::run(&mut cargo)
}

/// The cheapest step first; the browser's tests, which need all the others, last. The site is built beside all of them: most
/// of that is one long step for one core.
fn test(browser: bool, long: bool, steps: &mut Steps) -> Result<()> {
    run_component(steps, "format", "fmt", &["fmt", "--all", "--check"])?;
    let compiling = steps.run("set up building the site", || Compiling::set_up(For::Hosts))?;
    let site = Meanwhile::start("build site", Program::new(env::current_exe()?).arg("build"))?;
    let lint = ["clippy", "--workspace", "--all-targets", "--", "-D", "warnings"];
    run_component(steps, "lint", "clippy", &lint)?;
    // The page is compiled for the browser alone.
    if compiling.is_by_our_rust() {
        let lint =
            ["clippy", "--all-features", "--bins", "--target", compile::TARGET, "--", "-D", "warnings"];
        run_component(steps, "lint of the page", "clippy", &lint)?;
    } else {
        steps.skip("lint of the page", "the Rust that compiles for the browser has no linter");
    }
    steps.run("tests of xtask", || {
        process::run(&mut cargo(&["test", "--package", "xtask", "--package", "site_server"]))
    })?;
    steps.run("core tests", || process::run(&mut cargo(&["test", "--profile", CHECKED])))?;
    site.finish(steps)?;
    if trunk::is_installed() {
        steps.run("the site by Trunk and without", || trunk::hold_against_each_other(&compiling))?;
    } else {
        steps.skip("the site by Trunk and without", "Trunk is not installed");
    }
    if !browser {
        steps.skip("browser tests", "--no-browser");
        return Ok(());
    }
    let chromium = steps.run("set up browser", chromium::set_up)?;
    let mut node = Program::new("node");
    node.env(
        "FAULTLINE_FROM_PACKAGE",
        steps.run("install from a package", || installing::from_package(CHECKED))?,
    );
    if long {
        node.env("FAULTLINE_FROM_GIT", steps.run("install from git", installing::from_git)?);
        node.env("FAULTLINE_LONG", "yes");
    } else {
        steps.skip("install from git", "it compiles everything anew; --long does it");
    }
    steps.run("browser tests", || browser_tests(node, &chromium))
}

/// Runs a cargo command that is a rustup component, which a machine may lack.
fn run_component(steps: &mut Steps, name: &'static str, component: &str, arguments: &[&str]) -> Result<()> {
    if process::answer(&mut cargo(&[component, "--version"])).is_none() {
        steps.skip(name, format!("`cargo {component}` is not installed (rustup component add {component})"));
        return Ok(());
    }
    steps.run(name, || process::run(&mut cargo(arguments)))
}

fn browser_tests(mut node: Program, chromium: &Path) -> Result<()> {
    // It serves the site to them, too.
    node.arg(checkout::browser_tests().join("run.mjs")).args(test_files()?);
    node.current_dir(checkout::root());
    in_browser(node, chromium, CHECKED)
}

/// Runs a script that holds the page against the command line, which has been built with `profile`.
fn in_browser(mut node: Program, chromium: &Path, profile: &str) -> Result<()> {
    let screenshots = checkout::target().join("screenshots");
    fs::create_dir_all(&screenshots)?;
    node.env("FAULTLINE_CHROMIUM", chromium).env("FAULTLINE_SCREENSHOTS", screenshots);
    node.env("FAULTLINE_BIN", checkout::target().join(profile).join(package::program()));
    process::run(&mut node)
}

/// The test files by name: how node's test runner reads a folder's name differs between its versions.
fn test_files() -> Result<Vec<OsString>> {
    let folder = checkout::browser_tests();
    let mut files = Vec::new();
    for entry in fs::read_dir(&folder).with_context(|| format!("reading {}", folder.display()))? {
        let path = entry?.path();
        if path.file_name().is_some_and(|name| name.to_string_lossy().ends_with(".test.mjs")) {
            files.push(path.into_os_string());
        }
    }
    if files.is_empty() {
        bail!("tests/browser/ holds no *.test.mjs");
    }
    files.sort();
    Ok(files)
}
