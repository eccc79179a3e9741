//! `cargo xtask test`: lints, every fast test, and the page's tests against a development build of the site.

use std::env;
use std::process::Command;

use anyhow::{Result, bail};

use crate::background::BackgroundStep;
use crate::compile::{PageCompiler, Purpose};
use crate::process::native_cargo as cargo;
use crate::steps::Steps;
use crate::{browser_tests, browsers, checkout, interpreter, node, plain_pages, process, site};

/// The profile in `Cargo.toml` that all tests run with.
pub const CHECKED: &str = "checked";

/// Test files of the page that only `--long` runs. Other files mark single tests as `long` (`tests/browser/harness.mjs`).
const LONG_FILES: [&str; 3] = ["installed", "memory", "speed"];

/// Runs the quick tests, the cheapest step first and the browser tests last. The page is linted and built in
/// the background, because dependencies between crates leave a core idle.
pub fn run(browser: bool, steps: &mut Steps) -> Result<()> {
    run_component(steps, "format", "fmt", &["fmt", "--all", "--check"])?;
    let compiler =
        steps.run("set up", || node::set_up().and_then(|()| PageCompiler::set_up(Purpose::ThisMachine)))?;
    steps.run("set up clang", interpreter::set_up)?;
    let page_lint = if compiler.is_by_our_rust() && is_installed("clippy") {
        Some(BackgroundStep::start("lint of the page", &mut compiler.clippy()?)?)
    } else {
        steps.skip("lint of the page", "the Rust that compiles for the browser has no linter");
        None
    };
    steps.run("lint of JavaScript", || {
        process::run(node::npm().current_dir(checkout::browser_tests()).args(["run", "--silent", "lint"]))
    })?;
    // In the tests' profile, so that macros and build scripts are compiled once for both.
    let lint = |arguments: &[&'static str]| [&["clippy"], arguments, &["--", "-D", "warnings"]].concat();
    run_component(steps, "lint", "clippy", &lint(&["--all-targets", "--profile", CHECKED]))?;
    run_component(steps, "lint of xtask", "clippy", &lint(&["--package", "xtask", "--all-targets"]))?;
    if let Some(page_lint) = page_lint {
        page_lint.finish(steps)?;
    }
    let site = BackgroundStep::start("build site", Command::new(env::current_exe()?).arg("build-for-tests"))?;
    steps.run("tests of xtask", || process::run(&mut cargo(&["test", "--package", "xtask"])))?;
    steps.run("compile native tests", || process::run(native_tests().arg("--no-run")))?;
    steps.run("native tests", || process::run(&mut native_tests()))?;
    site.finish(steps)?;
    steps.run("plain pages", || plain_pages::write_without_compiling(&checkout::dist()))?;
    if !browser {
        steps.skip("browser tests", "--no-browser");
        return Ok(());
    }
    steps.run("tests in Chromium", || {
        browser_tests::run(&browser_tests::all_but(&LONG_FILES)?, CHECKED, &[])
    })?;
    match browsers::firefox()? {
        Some(firefox) => steps.run("tests in Firefox", || {
            browser_tests::run(&["engines/firefox"], CHECKED, &[("FAULTLINE_FIREFOX", firefox)])
        })?,
        None => {
            steps.skip("tests in Firefox", "there is no Firefox; install it, or name it in FAULTLINE_FIREFOX")
        }
    }
    Ok(())
}

/// Runs the named browser test files, including their long tests.
pub fn run_page(names: &[String]) -> Result<()> {
    let known = browser_tests::all_but(&[])?;
    if let Some(unknown) = names.iter().find(|name| !known.contains(name)) {
        bail!("there is no tests/browser/{unknown}.test.mjs; there are {}", known.join(", "));
    }
    site::build(&PageCompiler::set_up(Purpose::ThisMachine)?)?;
    process::run(native_tests().args(["--no-run", "--test", "program"]))?;
    plain_pages::write_without_compiling(&checkout::dist())?;
    browser_tests::run(names, CHECKED, &[("FAULTLINE_LONG", "yes".into())])
}

/// Returns the cargo command that tests every crate. All callers select the same crates, so that they are
/// compiled once.
pub fn native_tests() -> Command {
    cargo(&["test", "--profile", CHECKED, "--no-fail-fast"])
}

/// Runs a cargo subcommand from a rustup component as a step, or skips it if the component is not installed.
fn run_component(steps: &mut Steps, name: &'static str, component: &str, arguments: &[&str]) -> Result<()> {
    if !is_installed(component) {
        steps.skip(name, format!("`cargo {component}` is not installed (rustup component add {component})"));
        return Ok(());
    }
    steps.run(name, || process::run(&mut cargo(arguments)))
}

fn is_installed(component: &str) -> bool {
    process::answer(&mut cargo(&[component, "--version"])).is_some()
}
