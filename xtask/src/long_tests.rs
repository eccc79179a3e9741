//! `cargo xtask test --long`: the tests that are too slow for every change, in parts that can be run alone.

use std::path::PathBuf;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::Result;

use crate::compile::{PageCompiler, Purpose};
use crate::quick_tests::{CHECKED, native_tests};
use crate::steps::Steps;
use crate::{
    browser_tests, browsers, checkout, dependencies, installing, plain_pages, process, site, trunk, twins,
};

/// Name filters for the native tests of a part. A test belongs to the first part with a filter that it matches, or else
/// to `seeds`.
const FILTERS: [(&str, &[&str]); 4] = [
    ("calibration", &["::calibration_"]),
    ("interviews", &["interview::all_content_", "review::all_content_", "data_model::all_content_"]),
    ("hardening", &["cheapest::", "cures::", "generated::"]),
    ("content", &["all_content_", "_scenarios::"]),
];

/// One named suite of the long tests.
#[derive(Debug)]
pub struct Part {
    pub name: &'static str,
    pub about: &'static str,
    pub needs_browser: bool,
    run: fn() -> Result<()>,
}

impl PartialEq for Part {
    fn eq(&self, other: &Part) -> bool {
        self.name == other.name
    }
}

/// The suites of the long tests. The first five together cover all native tests, so that none is left out.
pub static PARTS: [Part; 14] = [
    Part {
        name: "content",
        about: "every lesson, level, challenge, incident and scenario is played",
        needs_browser: false,
        run: || native("content"),
    },
    Part {
        name: "interviews",
        about: "the sample answers of every interview are judged",
        needs_browser: false,
        run: || native("interviews"),
    },
    Part {
        name: "hardening",
        about: "generated and published designs are hardened",
        needs_browser: false,
        run: || native("hardening"),
    },
    Part {
        name: "seeds",
        about: "all other native tests, the slow ones too, with many seeds",
        needs_browser: false,
        run: || native("seeds"),
    },
    Part {
        name: "calibration",
        about: "model answers, earlier editions of questions, labs' mutants and good designs face thousands of schedules (hours)",
        needs_browser: false,
        run: || native("calibration"),
    },
    Part {
        name: "twins",
        about: "experiments on real servers, such as nginx, MySQL, Patroni and Serf, compared with the simulator",
        needs_browser: false,
        run: twins::test,
    },
    Part {
        name: "site",
        about: "the site for hosts: all of the page's tests, its size, its speed",
        needs_browser: true,
        run: site_for_hosts,
    },
    Part { name: "webkit", about: "the page in WebKit", needs_browser: true, run: webkit },
    Part {
        name: "package",
        about: "the program of `cargo xtask package` is unpacked and played",
        needs_browser: true,
        run: package,
    },
    Part {
        name: "install",
        about: "the last commit is installed by `cargo install --git` and played",
        needs_browser: true,
        run: install,
    },
    Part {
        name: "trunk",
        about: "the sites of `trunk serve` and `trunk build --release`",
        needs_browser: true,
        run: trunk::test,
    },
    Part { name: "hour", about: "the page's memory during an hour of play", needs_browser: true, run: hour },
    Part {
        name: "workflows",
        about: "GitHub's workflows are checked by actionlint",
        needs_browser: false,
        run: workflows,
    },
    Part {
        name: "dependencies",
        about: "the locked crates' licences and security advisories are checked by cargo-deny",
        needs_browser: false,
        run: dependencies::test,
    },
];

/// Runs all of `parts`, even after a failure, because a rerun takes long. Returns the first failure.
pub fn run(parts: &[&Part], steps: &mut Steps) -> Result<()> {
    let results: Vec<Result<()>> = parts.iter().map(|part| steps.run(part.name, part.run)).collect();
    results.into_iter().collect()
}

/// Runs the native tests of a part.
fn native(part: &str) -> Result<()> {
    let own = FILTERS.iter().filter(|(name, _)| *name == part).flat_map(|(_, filters)| *filters);
    let earlier = FILTERS.iter().take_while(|(name, _)| *name != part).flat_map(|(_, filters)| *filters);
    process::run(long_native_tests().args(own).args(earlier.flat_map(|filter| ["--skip", filter])))
}

/// Returns the command that runs the native tests, including the ignored ones. Further arguments filter them.
fn long_native_tests() -> Command {
    // `cargo test` runs one executable at a time, so cores are idle while the slowest test of each one ends.
    let has_nextest = process::answer(&mut process::native_cargo(&["nextest", "--version"])).is_some();
    let runner: &[&str] =
        if has_nextest { &["nextest", "run", "--cargo-profile"] } else { &["test", "--profile"] };
    let mut cargo = process::native_cargo(runner);
    cargo.args(["long", "--no-fail-fast", "--", "--include-ignored"]).envs([long()]);
    cargo
}

/// Builds the release site, and the command line that the browser tests compare it with, once for all parts.
fn build() -> Result<()> {
    static IS_BUILT: AtomicBool = AtomicBool::new(false);
    if IS_BUILT.load(Ordering::Relaxed) {
        return Ok(());
    }
    site::build(&PageCompiler::set_up(Purpose::Hosts)?)?;
    process::run(native_tests().arg("--no-run"))?;
    plain_pages::write_without_compiling(&checkout::dist())?;
    IS_BUILT.store(true, Ordering::Relaxed);
    Ok(())
}

fn long() -> (&'static str, PathBuf) {
    ("FAULTLINE_LONG", "yes".into())
}

fn site_for_hosts() -> Result<()> {
    build()?;
    // The page's speed is compared with that of the release build of the command line.
    process::run(&mut process::native_cargo(&["build", "--release", "--package", "faultline"]))?;
    browser_tests::run(&browser_tests::all_but(&["installed", "memory"])?, "release", &[long()])?;
    process::run(&mut browser_tests::script("bench.mjs", "release")?)
}

fn webkit() -> Result<()> {
    let Some(driver) = browsers::webkit_driver()? else {
        println!("skipped: there is no WebKitWebDriver; install it, or name it in FAULTLINE_WEBKIT_DRIVER");
        return Ok(());
    };
    build()?;
    browser_tests::run(&["engines/webkit"], CHECKED, &[("FAULTLINE_WEBKIT_DRIVER", driver)])
}

fn package() -> Result<()> {
    build()?;
    browser_tests::run(&["installed"], CHECKED, &[("FAULTLINE_FROM_PACKAGE", installing::from_package()?)])
}

fn install() -> Result<()> {
    browser_tests::run(&["installed"], CHECKED, &[("FAULTLINE_FROM_GIT", installing::from_git()?)])
}

fn hour() -> Result<()> {
    build()?;
    browser_tests::run(&["memory"], CHECKED, &[long()])
}

fn workflows() -> Result<()> {
    if process::answer(Command::new("actionlint").arg("-version")).is_none() {
        println!("skipped: there is no actionlint on PATH; conda-forge has it");
        return Ok(());
    }
    process::run(Command::new("actionlint").current_dir(checkout::root()))
}
