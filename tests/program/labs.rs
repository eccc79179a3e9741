//! `faultline lab check` agrees with the verdicts of the programs in `tests/labs/programs`, and `faultline check` with its histories.
//! Labs tell their solutions from the usual mistakes, and are graded.

use crate::checkout::root;
use crate::command_line::{Scratch, faultline, json_of, out, refused};
use serde_json::Value;
use std::fs;

/// The programs whose mistakes blind faults rarely or never expose.
const HARD: [&str; 3] = ["raft-02.js", "raft-04.js", "raft-06.js"];

/// Checks the programs that `options_for` has options for.
fn check_programs(scratch: &str, options_for: impl Fn(&str, bool) -> Option<Vec<&'static str>>) {
    let folder = root().join("tests/labs/programs");
    let expected: Value =
        serde_json::from_str(&fs::read_to_string(folder.join("expected.json")).unwrap()).unwrap();
    let scratch = Scratch::new(scratch);
    let history = scratch.path("history.edn");
    for (name, about) in expected.as_object().unwrap() {
        let (workload, is_wrong) = (about["workload"].as_str().unwrap(), about["verdict"] == "wrong");
        let Some(options) = options_for(name, is_wrong) else { continue };
        let program = folder.join(name);
        let output = faultline(
            &[
                &["lab", "check", workload, program.to_str().unwrap(), "--json", "--history", &history],
                &options[..],
            ]
            .concat(),
        );
        let report: Value = serde_json::from_str(&out(&output)).unwrap();
        println!("{name} {options:?}: {} after {} schedules", report["verdict"], report["schedules"]);
        assert_eq!(output.status.code(), Some(i32::from(is_wrong)), "{name}: {}", report["sentence"]);
        if ["register", "lin-kv"].contains(&workload)
            && (!is_wrong || report["failure"]["kind"] == "not_linearizable")
        {
            let checked = faultline(&["check", &history, "--model", "cas-register"]);
            assert_eq!(checked.status.code(), output.status.code(), "{name}: {}", out(&checked));
        }
    }
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn plain_mistakes_are_found_and_right_programs_hold() {
    // Shrinking an endless loop or a storm takes seconds.
    let is_slow = |name: &str| HARD.contains(&name) || ["counter-05.js", "broadcast-04.js"].contains(&name);
    check_programs("labs", |name, is_wrong| {
        (!is_slow(name)).then(|| if is_wrong { Vec::new() } else { vec!["--schedules", "15"] })
    });
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn with_the_default_budget_and_three_seeds_every_wrong_program_breaks_and_every_right_one_holds() {
    for seed in ["1", "2", "3"] {
        check_programs("labs-whole", |_, _| Some(vec!["--seed", seed]));
    }
}

#[test]
fn a_history_is_not_written_over_the_program() {
    let scratch = Scratch::new("labs-history");
    let program = scratch.path("ids.js");
    fs::write(&program, "// mine").unwrap();
    assert_eq!(
        faultline(&["lab", "check", "unique-ids", &program, "--history", &program]).status.code(),
        Some(2)
    );
    assert_eq!(fs::read_to_string(&program).unwrap(), "// mine");
}

fn in_checkout(path: &str) -> String {
    root().join(path).to_str().unwrap().to_string()
}

#[test]
fn a_lab_is_verified_and_a_step_that_lets_a_mistake_pass_is_reported() {
    let (lab, solutions) =
        (in_checkout("tests/released/5/tickets.md"), in_checkout("tests/released/5/tickets.toml"));
    assert_eq!(json_of(&["lab", "verify", &lab, &solutions, "--json"]).as_array().unwrap().len(), 5);
    let scratch = Scratch::new("labs-verify");
    let lenient = scratch.file("lenient.md", fs::read_to_string(&lab).unwrap().replace("[\"crash\"]", "[]"));
    let output = faultline(&["lab", "verify", &lenient, &solutions]);
    assert_eq!((output.status.code(), out(&output).matches("NOT AS EXPECTED").count()), (Some(1), 1));
}

#[test]
fn steps_are_checked_until_one_breaks() {
    let scratch = Scratch::new("labs-steps");
    let start = out(&faultline(&["lab", "show", "ids", "--start"]));
    let program = scratch.file("ids.js", start.replace("next++", "[node.id, next++]"));
    let output = faultline(&["lab", "check", "ids", &program, "--json"]);
    let steps = serde_json::from_str::<Value>(&out(&output)).unwrap()["steps"].to_string();
    assert_eq!(steps, r#"[{"id":"no-faults","verdict":"held"},{"id":"crashes","verdict":"broken"}]"#);
    assert_eq!(output.status.code(), Some(1));
    refused(&["lab", "check", "find-the-bug", &program], &["--step", "blocks"]);
    refused(&["lab", "check", "rafts", &program], &["`raft`"]);
}

#[test]
fn grading_runs_the_program_of_a_released_submission() {
    let [submission, lab] = ["submission-with-lab.json", "tickets.md"]
        .map(|file| in_checkout(&format!("tests/released/5/{file}")));
    let graded = json_of(&["grade", &submission, "--lesson", &lab, "--json"]);
    let parts = graded["files"][0]["parts"].as_array().unwrap().iter();
    let parts = Vec::from_iter(parts.map(|part| (part["id"].as_str().unwrap(), part["is_right"] == true)));
    assert_eq!(parts, [("lab:tickets/calm", true), ("lab:tickets/crashes", false)]);
}

#[test]
#[ignore = "cargo xtask test --long content"]
fn all_content_every_lab_tells_its_solutions_from_the_usual_mistakes() {
    for lab in json_of(&["lab", "list", "--json"]).as_array().unwrap() {
        let name = lab["name"].as_str().unwrap();
        let output = faultline(&["lab", "verify", name, &in_checkout(&format!("tests/labs/{name}.toml"))]);
        assert!(output.status.success(), "{name}: {}", out(&output));
    }
}
