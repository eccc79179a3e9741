//! Runs the commands and examples of the manual, and checks its links. `CONTRIBUTING.md` has the conventions.

use crate::checkout::root;
use crate::command_line::{Scratch, error, out};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

fn pages() -> Vec<(PathBuf, String)> {
    let files =
        ["docs", "docs/authoring"].into_iter().flat_map(|folder| fs::read_dir(root().join(folder)).unwrap());
    let files = files.map(|entry| entry.unwrap().path()).chain([root().join("README.md")]);
    let pages = files.filter(|path| path.extension().is_some_and(|extension| extension == "md"));
    pages.map(|path| (path.clone(), fs::read_to_string(path).unwrap())).collect()
}

/// Splits a page into its prose and its fenced blocks, each with its info string.
fn split(page: &str) -> (String, Vec<(&str, String)>) {
    let (mut prose, mut blocks, mut lines) = (String::new(), Vec::new(), page.lines());
    while let Some(line) = lines.next() {
        let info = line.trim_start_matches('`');
        let fence = &line[..line.len() - info.len()];
        if fence.len() >= 3 {
            let body = lines.by_ref().take_while(|line| *line != fence);
            blocks.push((info, body.map(|line| format!("{line}\n")).collect()));
        } else {
            prose += &format!("{line}\n");
        }
    }
    (prose, blocks)
}

#[test]
#[cfg(unix)]
fn every_command_and_example_works() {
    let program = Path::new(env!("CARGO_BIN_EXE_faultline"));
    let path = format!("{}:{}", program.parent().unwrap().display(), env::var("PATH").unwrap());
    let mut commands = 0;
    for (number, (page, text)) in pages().iter().enumerate() {
        let folder = Scratch::new(&format!("manual-{number}"));
        let mut printed = String::new();
        for (info, body) in split(text).1 {
            if info == "text output" {
                for line in body.lines() {
                    assert!(printed.contains(line), "{page:?} shows {line:?}, but it prints:\n{printed}");
                }
            }
            if let Some((_, name)) = info.split_once(" file=") {
                assert!(text.matches(name).count() > 1, "{page:?}: no command uses {name}");
                folder.file(name, &body);
            }
            let is_command = |line: &&str| line.starts_with("faultline ") || line.contains(" | faultline ");
            for line in body.lines().filter(|line| info.starts_with("sh") && is_command(line)) {
                let (command, comment) = line.split_once(" # ").unwrap_or((line, ""));
                // The parser reports a wrong command or flag before it sees `--help`.
                let (command, code) = match comment.split_once("exits with ") {
                    _ if info == "sh no-run" => (format!("{command} --help"), 0),
                    Some((_, code)) => (command.to_string(), code[..1].parse().unwrap()),
                    None => (command.to_string(), 0),
                };
                let mut shell = Command::new("sh");
                let output =
                    shell.args(["-c", &command]).env("PATH", &path).current_dir(&folder.0).output().unwrap();
                assert_eq!(
                    output.status.code(),
                    Some(code),
                    "{page:?}: {line}\n{}{}",
                    out(&output),
                    error(&output)
                );
                printed = out(&output);
                commands += 1;
            }
        }
    }
    assert!(commands > 60, "only {commands} commands were found");
}

#[test]
fn every_link_leads_to_a_page_and_a_heading() {
    let anchor = |heading: &str| -> String {
        let words = heading.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
        words.chars().filter(|sign| sign.is_alphanumeric() || "-_".contains(*sign)).collect()
    };
    for (page, text) in pages() {
        // Every second piece between backticks is code.
        let prose: String = split(&text).0.split('`').step_by(2).collect();
        for link in prose.split("](").skip(1).filter_map(|rest| rest.split(')').next()) {
            if link.starts_with("https://") {
                continue;
            }
            let (file, wanted) = link.split_once('#').unwrap_or((link, ""));
            let target = if file.is_empty() { page.clone() } else { page.with_file_name(file) };
            assert!(target.exists(), "{page:?} links to {link}");
            if !wanted.is_empty() {
                let target = split(&fs::read_to_string(target).unwrap()).0;
                let mut headings = target.lines().filter(|line| line.starts_with('#'));
                assert!(headings.any(|heading| anchor(heading) == wanted), "{page:?} links to {link}");
            }
        }
    }
}

#[test]
fn no_page_cites_source_that_its_reader_lacks() {
    for (page, text) in pages() {
        for cited in ["crates/", "../shared", ".rs`", ".mjs", "xtask/src"] {
            assert!(!text.contains(cited), "{page:?} cites {cited}");
        }
    }
}
