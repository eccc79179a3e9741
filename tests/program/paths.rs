//! `faultline paths`, and the meanings of released files with plain wires.

use crate::checkout::root;
use crate::command_line::{Scratch, faultline, json_of, out};
use faultline_board::Drawing;
use faultline_report::run_report::RunReport;
use faultline_scenario::design::Design;
use faultline_scenario::parse::from_tree;
use faultline_session::Session;
use serde_json::{Value, json};

/// Docker's voting app, whose viewers never write.
fn votes() -> Value {
    json!({
        "version": 1, "name": "votes", "title": "Votes", "duration_ms": 2000,
        "workload": {"rate_per_s": 100, "keys": 100, "groups": {"v": {"reads": 0}, "r": {"reads": 1}}},
        "clusters": [{"design": {
            "parts": {
                "voters": {"users": {"group": "v"}}, "viewers": {"users": {"group": "r"}}, "vote": {"service": {}},
                "result": {"service": {}}, "q": {"queue": {}}, "worker": {"workers": {}}, "pg": {"database": {}},
                "spare": {"cache": {}},
            },
            "wires": [
                ["voters", "vote"], {"from": "vote", "to": "q", "as": "instead"}, ["q", "worker"], ["worker", "pg"],
                ["viewers", "result"], ["result", "pg"],
            ],
        }}],
    })
}

#[test]
fn paths_say_what_each_request_does() {
    let scratch = Scratch::new("paths");
    let file = scratch.file("votes.json", votes().to_string());
    let expected = "Mine

  Read
      1–2  viewers → result → pg

  Write
      1–2  voters → vote → q
           Acknowledged when q has it.
      3–4  Later: q → worker → pg

  No request reaches spare.
";
    assert_eq!(out(&faultline(&["paths", &file])), expected);
    let cluster = &json_of(&["paths", &file, "--json"])["clusters"][0];
    let requests = cluster["requests"]
        .as_array()
        .unwrap()
        .iter()
        .map(|request| json!([request["name"], request["parts"]]));
    assert_eq!(
        Value::from_iter(requests),
        json!([["read", ["pg", "result"]], ["write", ["pg", "q", "vote", "worker"]]])
    );
    assert_eq!(cluster["idle"], json!(["spare"]));
}

fn finished(tree: &Value) -> Session {
    let mut session = Session::open(from_tree(tree, None).unwrap(), None, Vec::new(), None).unwrap();
    session.run_until(session.end());
    session
}

#[test]
fn released_files_with_plain_wires_mean_what_they_meant() {
    let file = root().join("tests/released/4/meanings.json");
    let cases: Vec<Value> = serde_json::from_str(&std::fs::read_to_string(file).unwrap()).unwrap();
    assert_eq!(cases.len(), 40);
    for case in cases {
        let (name, session) = (&case["name"], finished(&case["scenario"]));
        let report = RunReport::of(&session, None, None).clusters.remove(0);
        let design = Design::of(&session.scenario().clusters[0]);
        let idle = Vec::from_iter(
            design.flows(session.scenario()).idle.into_iter().map(|part| &design.parts[part].key),
        );
        for (part, before) in case["handled"].as_object().unwrap() {
            // The simulator's behaviour has changed since, so counts move by chance. Gaining or losing the reads, the
            // writes or the events would move them further.
            let (before, now) = (before.as_u64().unwrap(), report.parts[part].handled);
            assert!(before.abs_diff(now) <= before / 10 + 2, "{name}: {part} had {before}, and has {now}");
            assert!(!idle.contains(&part) || now == 0, "{name}: {part} is on no path");
        }
        let mut stated = json!(session.scenario());
        let drawn = &mut stated["clusters"][0]["design"];
        *drawn = Drawing::new(drawn.clone()).with_stated_meanings().design().clone();
        assert_eq!(
            finished(&stated).clusters()[0].trace_hash(),
            session.clusters()[0].trace_hash(),
            "{name}"
        );
    }
}
