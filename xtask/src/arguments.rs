//! Parses the arguments of `cargo xtask`.

use std::fmt;

use lexopt::Arg::{Long, Short, Value};

use crate::compile::Purpose;
use crate::long_tests::{PARTS, Part};
use crate::quick_tests::Tier;

/// Where `play` serves the site when no `--port` is given.
pub const DEFAULT_PORT: u16 = 8080;

const HELP: &str = "\
Faultline: set up, build, serve and test.

Usage: cargo xtask COMMAND

  play [--open] [--port N]    build the site and serve it on http://127.0.0.1:8080;
                              --open also opens it in the browser
  test [--no-browser]         run every crate's fast tests, and one path through each area of the
                              page; --no-browser leaves out the page
  test --all [--no-browser]   also run the lints, the page's other quick tests, and Firefox, as CI does
  test --page NAME ...        run tests/browser/NAME.test.mjs alone, against a development build
  test --long [PART ...]      run the long tests: all parts (hours), or those that are named
  build [--quick]             build the static site into dist/, small, for a host; --quick
                              builds it as play does: soon, and three times as large;
                              --to-install as `cargo install` does: without Node.js
  package                     write the program with the site inside, and the site alone,
                              as two zips into target/package/
  bench                       time every feature, on the command line and on the page (docs/speed.md)
  swarm --runs N [--seed S]   run N random simulations, the first from seed S (default 1)
  help                        print this

Whatever a command needs and the machine lacks is set up first, once. Before a command changes
anything outside the checkout and your caches, it asks; --yes agrees beforehand. Without a
terminal, play stops there, and the other commands go on.

Environment:
  FAULTLINE_KEEP_NAMES        if set, functions of the page keep their names, for a profiler
  FAULTLINE_SLICE=K/N         run the Kth of N slices of the long parts hardening and calibration
  FAULTLINE_CHROMIUM, FAULTLINE_FIREFOX, FAULTLINE_WEBKIT_DRIVER
                              the browsers that the page's tests run in

Parts of test --long:";

/// Returns the help text, including the names of the long test suites.
pub fn help() -> String {
    PARTS.iter().fold(HELP.to_owned(), |help, part| {
        format!(
            "{help}
  {:28}{}",
            part.name, part.about
        )
    })
}

/// A parsed `cargo xtask` command.
#[derive(Debug, PartialEq)]
pub enum Command {
    Help,
    Play {
        open: bool,
        port: u16,
    },
    Test {
        tier: Tier,
        browser: bool,
    },
    PageTest(Vec<String>),
    LongTest(Vec<&'static Part>),
    /// The post-build hook that `Trunk.toml` calls.
    AfterTrunk,
    Build(Purpose),
    /// The site build that `test` runs in the background. It skips the static HTML pages, which `test` adds
    /// itself.
    BuildForTests,
    Package,
    Bench,
    Swarm {
        runs: u64,
        seed: u64,
    },
}

/// A usage error, with a message that says what would be right.
#[derive(Debug, PartialEq, Eq)]
pub struct UsageError(String);

impl fmt::Display for UsageError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}

/// Parses the command-line arguments, excluding the program name.
pub fn parse(mut parser: lexopt::Parser) -> Result<Command, UsageError> {
    let name = match next(&mut parser)? {
        None | Some(Long("help") | Short('h')) => return Ok(Command::Help),
        Some(Value(name)) => name.to_string_lossy().into_owned(),
        Some(option) => {
            let option = spelled(&option);
            return Err(UsageError(format!(
                "a command must come before {option}, as in `cargo xtask play {option}`"
            )));
        }
    };
    match name.as_str() {
        "help" => without_options(parser, &name, Command::Help),
        "bench" => without_options(parser, &name, Command::Bench),
        "package" => without_options(parser, &name, Command::Package),
        "build" => Ok(match flags(parser, &name, ["quick", "to-install"])? {
            Some([_, true]) => Command::Build(Purpose::Installing),
            Some([true, _]) => Command::Build(Purpose::ThisMachine),
            Some(_) => Command::Build(Purpose::Hosts),
            None => Command::Help,
        }),
        "play" => parse_play(parser),
        "test" => parse_test(parser),
        "build-for-tests" => without_options(parser, &name, Command::BuildForTests),
        "after-trunk" => without_options(parser, &name, Command::AfterTrunk),
        "swarm" => parse_swarm(parser),
        _ => Err(UsageError(format!(
            "there is no command `{name}`; there are play, test, build, swarm, bench, package and help"
        ))),
    }
}

fn parse_test(mut parser: lexopt::Parser) -> Result<Command, UsageError> {
    let (mut tier, mut browser, mut long, mut parts) = (Tier::Main, true, false, Vec::new());
    while let Some(argument) = next(&mut parser)? {
        match argument {
            Long("no-browser") => browser = false,
            Long("all") => tier = Tier::All,
            Long("long") => long = true,
            Long("page") => {
                let names = parser
                    .values()
                    .map_err(|_| UsageError("--page needs the name of a test file, such as learn".into()))?;
                return Ok(Command::PageTest(
                    names.map(|name| name.to_string_lossy().into_owned()).collect(),
                ));
            }
            Long("help") | Short('h') => return Ok(Command::Help),
            Value(name) if long => {
                parts.push(PARTS.iter().find(|part| name == part.name).ok_or_else(|| {
                    let names: Vec<&str> = PARTS.iter().map(|part| part.name).collect();
                    unknown(
                        "test --long",
                        &name.to_string_lossy(),
                        &format!("the parts {}", names.join(", ")),
                    )
                })?)
            }
            other => {
                return Err(unknown(
                    "test",
                    &spelled(&other),
                    "--all, --no-browser, --page NAME and --long [PART ...]",
                ));
            }
        }
    }
    if parts.is_empty() {
        parts.extend(&PARTS);
    }
    parts.retain(|part| browser || !part.needs_browser);
    Ok(if long { Command::LongTest(parts) } else { Command::Test { tier, browser } })
}

fn parse_play(mut parser: lexopt::Parser) -> Result<Command, UsageError> {
    let (mut open, mut port) = (false, DEFAULT_PORT);
    while let Some(argument) = next(&mut parser)? {
        match argument {
            Long("open") => open = true,
            Long("port") => port = number(&mut parser, "--port", "a port from 1 to 65535, such as 8081", 1)?,
            Long("help") | Short('h') => return Ok(Command::Help),
            other => return Err(unknown("play", &spelled(&other), "--open and --port N")),
        }
    }
    Ok(Command::Play { open, port })
}

/// Returns which of the named flags are present, or `None` if help was requested.
fn flags<const N: usize>(
    mut parser: lexopt::Parser,
    command: &str,
    names: [&str; N],
) -> Result<Option<[bool; N]>, UsageError> {
    let mut is_there = [false; N];
    while let Some(argument) = next(&mut parser)? {
        match (names.iter().position(|name| argument == Long(name)), argument) {
            (Some(at), _) => is_there[at] = true,
            (_, Long("help") | Short('h')) => return Ok(None),
            (_, other) => {
                return Err(unknown(command, &spelled(&other), &format!("--{}", names.join(" and --"))));
            }
        }
    }
    Ok(Some(is_there))
}

fn parse_swarm(mut parser: lexopt::Parser) -> Result<Command, UsageError> {
    let (mut runs, mut seed) = (None, 1);
    while let Some(argument) = next(&mut parser)? {
        match argument {
            Long("runs") => {
                runs = Some(number(&mut parser, "--runs", "a whole number from 1, such as 1000", 1)?)
            }
            Long("seed") => seed = number(&mut parser, "--seed", "a whole number from 0, such as 42", 0)?,
            Long("help") | Short('h') => return Ok(Command::Help),
            other => return Err(unknown("swarm", &spelled(&other), "--runs N and --seed S")),
        }
    }
    let runs =
        runs.ok_or_else(|| UsageError("swarm needs --runs N, as in `cargo xtask swarm --runs 1000`".into()))?;
    Ok(Command::Swarm { runs, seed })
}

fn without_options(mut parser: lexopt::Parser, name: &str, command: Command) -> Result<Command, UsageError> {
    match next(&mut parser)? {
        None => Ok(command),
        Some(Long("help") | Short('h')) => Ok(Command::Help),
        Some(other) => Err(unknown(name, &spelled(&other), "nothing else")),
    }
}

fn next(parser: &mut lexopt::Parser) -> Result<Option<lexopt::Arg<'_>>, UsageError> {
    parser.next().map_err(|error| UsageError(error.to_string()))
}

fn spelled(argument: &lexopt::Arg<'_>) -> String {
    match argument {
        Long(name) => format!("--{name}"),
        Short(name) => format!("-{name}"),
        Value(value) => value.to_string_lossy().into_owned(),
    }
}

fn unknown(command: &str, argument: &str, known: &str) -> UsageError {
    UsageError(format!("{command} does not know `{argument}`; it takes {known}"))
}

/// Parses the number that follows `option`, which must be at least `least`.
fn number<N>(parser: &mut lexopt::Parser, option: &str, expected: &str, least: N) -> Result<N, UsageError>
where
    N: std::str::FromStr + PartialOrd,
{
    let value = parser.value().map_err(|_| UsageError(format!("{option} needs {expected}")))?;
    let value = value.to_string_lossy();
    match value.parse() {
        Ok(number) if number >= least => Ok(number),
        _ => Err(UsageError(format!("{option} is `{value}`; it must be {expected}"))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(line: &str) -> Result<Command, UsageError> {
        parse(lexopt::Parser::from_args(line.split_whitespace()))
    }

    #[test]
    fn every_command_of_the_help_is_understood() {
        assert_eq!(parsed(""), Ok(Command::Help));
        assert_eq!(parsed("help"), Ok(Command::Help));
        assert_eq!(parsed("test --help"), Ok(Command::Help));
        assert_eq!(parsed("play"), Ok(Command::Play { open: false, port: 8080 }));
        assert_eq!(parsed("play --open --port 9000"), Ok(Command::Play { open: true, port: 9000 }));
        assert_eq!(parsed("test"), Ok(Command::Test { tier: Tier::Main, browser: true }));
        assert_eq!(parsed("test --all"), Ok(Command::Test { tier: Tier::All, browser: true }));
        assert_eq!(parsed("test --long"), Ok(Command::LongTest(PARTS.iter().collect())));
        assert_eq!(parsed("test --long site content"), Ok(Command::LongTest(vec![&PARTS[6], &PARTS[0]])));
        let without_browser = PARTS[..6].iter().chain(&PARTS[12..]).collect();
        assert_eq!(parsed("test --long --no-browser"), Ok(Command::LongTest(without_browser)));
        assert_eq!(parsed("test --page learn"), Ok(Command::PageTest(vec!["learn".to_owned()])));
        assert_eq!(parsed("package"), Ok(Command::Package));
        assert_eq!(parsed("test --no-browser"), Ok(Command::Test { tier: Tier::Main, browser: false }));
        assert_eq!(parsed("build"), Ok(Command::Build(Purpose::Hosts)));
        assert_eq!(parsed("build --quick"), Ok(Command::Build(Purpose::ThisMachine)));
        assert_eq!(parsed("swarm --runs 5 --seed=7"), Ok(Command::Swarm { runs: 5, seed: 7 }));
    }

    #[test]
    fn a_wrong_command_line_is_told_what_would_be_right() {
        for (line, told) in [
            ("plya", "play, test, build, swarm"),
            ("--open", "cargo xtask play --open"),
            ("play --prot 1", "--port N"),
            ("play --port", "a port from 1 to 65535"),
            ("play --port 0", "a port from 1 to 65535"),
            ("play --port 70000", "a port from 1 to 65535"),
            ("test browser", "--no-browser"),
            ("test --long seed", "content, interviews, hardening, seeds, calibration, twins, site"),
            ("build --fast", "--quick"),
            ("build=1", "play, test, build, swarm"),
            ("test --no-browser=yes", "yes"),
            ("swarm", "--runs N"),
            ("swarm --runs none", "a whole number from 1"),
            ("swarm --runs 0", "a whole number from 1"),
            ("swarm --runs 1 --seed -1", "a whole number from 0"),
        ] {
            let UsageError(message) = parsed(line).expect_err(line);
            assert!(message.contains(told), "`{line}` was told: {message}");
        }
    }
}
