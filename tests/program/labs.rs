//! `faultline lab check` agrees with the verdicts of the programs in `../shared/labs`, and `faultline check` with its histories.

use crate::checkout::shared;
use crate::command_line::{Scratch, faultline, out};
use serde_json::Value;
use std::fs;

/// The programs whose mistakes blind faults rarely or never expose.
const HARD: [&str; 3] = ["raft-02.js", "raft-04.js", "raft-06.js"];

/// Checks the programs that `options_for` has options for.
fn check_programs(scratch: &str, options_for: impl Fn(&str, bool) -> Option<Vec<&'static str>>) {
    let Some(folder) = shared("labs/programs") else { return };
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
