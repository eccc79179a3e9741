//! The flow graph agrees with the run: the parts on a request's path are those that get its messages.

use faultline_board::Drawing;
use faultline_board::meanings::settle;
use faultline_content::presets::PRESETS;
use faultline_engine::{Purpose, Stream};
use faultline_scenario::Scenario;
use faultline_scenario::design::Design;
use faultline_scenario::idle::without_idle;
use faultline_scenario::kind::Kind;
use faultline_scenario::meaning::Meaning;
use faultline_test_runs::run;
use faultline_test_runs::sketches::{drawn, sketch};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Runs a scenario's first design without faults, and describes how the parts with work differ from its paths.
fn disagreement(scenario: Scenario) -> Option<String> {
    let design = Design::of(&scenario.clusters[0]);
    let flows = design.flows(&scenario);
    // An aggregator stores checkpoints even if no request comes.
    let is_compared = |part: &usize| {
        design.kind_of(*part) != Kind::Users
            && design.aggregators().all(|workers| design.archive_of(workers) != Some(*part))
    };
    let key = |part: usize| design.parts[part].key.clone();
    let on_paths = BTreeSet::from_iter(
        flows.requests.iter().flat_map(|request| request.parts()).filter(is_compared).map(key),
    );
    let session = run(scenario);
    let (run, handled) = (&session.clusters()[0], session.clusters()[0].handled());
    // For a part that has received nothing, `handled` counts what it sent, such as requests for its checkpoints.
    let has_work = |part: &usize| {
        if design.aggregators().any(|workers| workers == *part) && design.service().is_none() {
            run.progress_of(*part).is_some_and(|progress| progress.done > 0)
        } else {
            handled[*part] > 0
        }
    };
    let with_work =
        BTreeSet::from_iter((0..design.parts.len()).filter(is_compared).filter(has_work).map(key));
    (on_paths != with_work).then(|| {
        format!("only on paths: {:?}, only in the run: {:?}", &on_paths - &with_work, &with_work - &on_paths)
    })
}

/// Draws a sketch on the board, wire by wire, and takes a random one of the offered choices for some wires.
fn on_board(seed: u64) -> Value {
    let (mut tree, mut dice) = (drawn(&sketch(seed)), Stream::new(seed, Purpose::Swarm, 1));
    let wires = tree["clusters"][0]["design"]["wires"].take();
    let mut edit = |change: &mut dyn FnMut(&mut Drawing)| {
        let (before, mut drawing) = (tree.clone(), Drawing::new(tree["clusters"][0]["design"].clone()));
        change(&mut drawing);
        tree["clusters"][0]["design"] = drawing.design().clone();
        settle(&before, &mut tree, 0, true);
    };
    let wires = Vec::from_iter(
        wires.as_array().unwrap().iter().map(|wire| (wire[0].as_str().unwrap(), wire[1].as_str().unwrap())),
    );
    for (from, to) in &wires {
        edit(&mut |drawing| drawing.wire(from, to).unwrap());
    }
    for wire in wires.iter().filter(|_| seed.is_multiple_of(2)) {
        edit(&mut |drawing| {
            let (_, offered) = drawing.choices(*wire).unwrap();
            if dice.chance(0.2) {
                drawing.choose(*wire, offered[dice.below(offered.len() as u32) as usize]);
            }
        });
    }
    tree
}

/// Compares the reads and the writes of a generated design, each in a run of its own. Half of the designs have plain
/// wires, and the others were drawn on the board.
fn disagreements(seed: u64) -> Vec<String> {
    let mut tree = if seed % 4 < 2 { on_board(seed) } else { drawn(&sketch(seed)) };
    if seed.is_multiple_of(7) {
        let before = tree.clone();
        let parts = tree["clusters"][0]["design"]["parts"].as_object_mut().unwrap().values_mut();
        let workers = parts.filter_map(|part| part.get_mut("workers")).take(1);
        workers.for_each(|workers| *workers = json!({"task": "add_up", "window_ms": 500, "flush_ms": 500}));
        if seed % 4 < 2 {
            settle(&before, &mut tree, 0, true);
        }
        // Not all workers are wired so that they can add up.
        if without_idle(&tree).is_err() {
            tree = before;
        }
    }
    tree["duration_ms"] = 7_000.into();
    let compared = |reads: f64| {
        tree["workload"] = json!({"rate_per_s": 100, "reads": reads, "keys": 2000, "zipf_theta": 0});
        let scenario = match without_idle(&tree) {
            Ok((scenario, _)) => scenario,
            Err(error) => return Some(format!("seed {seed} cannot run: {error}")),
        };
        let wires = json!(scenario.clusters[0])["design"]["wires"].clone();
        Some(format!("seed {seed}, reads {reads}: {}\n  {wires}", disagreement(scenario)?))
    };
    [1.0, 0.0].into_iter().filter_map(compared).collect()
}

fn assert_none(found: Vec<String>) {
    assert!(found.is_empty(), "{} disagree:\n{}", found.len(), found[..found.len().min(12)].join("\n"));
}

#[test]
fn generated_designs_send_their_messages_along_their_paths() {
    assert_none((0..40).flat_map(disagreements).collect());
}

#[test]
fn a_service_behind_one_that_searches_has_its_own_share_of_searches() {
    let parts = json!({
        "people": {"users": {}}, "front": {"service": {}}, "back": {"service": {}}, "db": {"database": {}},
        "first": {"search_index": {"searches": 0.5}}, "second": {"search_index": {"searches": 0.5}},
    });
    let wires = json!([
        ["people", "front"],
        ["front", "back"],
        ["front", "first"],
        ["back", "db"],
        ["back", "second"]
    ]);
    let session = run(faultline_test_runs::scenario(&json!({
        "version": 1, "name": "searches", "title": "Searches", "duration_ms": 10_000,
        "workload": {"rate_per_s": 200, "reads": 1}, "clusters": [{"design": {"parts": parts, "wires": wires}}],
    })));
    let run = &session.clusters()[0];
    let handled = |key: &str| {
        run.handled()[run.blueprint().design.parts.iter().position(|part| part.key == key).unwrap()]
    };
    assert!((900..1_100).contains(&handled("first")), "{}", handled("first"));
    assert!((420..580).contains(&handled("second")), "{}", handled("second"));
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn a_thousand_generated_designs_send_their_messages_along_their_paths() {
    assert_none((0..1_000).flat_map(disagreements).collect());
}

/// Removes all other requests, and the stores' statements for them.
fn with_only_request(scenario: &Scenario, name: &str) -> Scenario {
    let mut tree = serde_json::to_value(scenario).unwrap();
    tree["workload"]["requests"].as_object_mut().unwrap().retain(|own, _| own == name);
    let parts = tree.pointer_mut("/clusters/0/design/parts").and_then(Value::as_object_mut);
    let sections =
        parts.into_iter().flatten().flat_map(|(_, part)| part.as_object_mut().unwrap().values_mut());
    for statements in sections.filter_map(|section| section.get_mut("statements")?.as_object_mut()) {
        statements.retain(|own, _| own == name);
    }
    faultline_scenario::parse::from_tree(&tree, None).unwrap()
}

#[test]
#[ignore = "cargo xtask test --long content"]
fn all_content_each_request_of_a_bundled_design_takes_its_path() {
    let mut found = Vec::new();
    for preset in PRESETS {
        let whole = preset.scenario().unwrap();
        for cluster in whole.clusters.iter().filter(|_| whole.script.is_none()) {
            let mut scenario = Scenario {
                clusters: vec![cluster.clone()],
                faults: Vec::new(),
                duration_ms: 20_000.0,
                ..whole.clone()
            };
            (scenario.workload.rate_per_s, scenario.workload.probes) = (200.0, None);
            found.extend(disagreement(scenario.clone()).map(|how| format!("{}: {how}", preset.name)));
            for name in whole.workload.requests.keys().filter(|_| whole.workload.groups.is_empty()) {
                let alone = with_only_request(&scenario, name);
                found.extend(disagreement(alone).map(|how| format!("{}, {name}: {how}", preset.name)));
            }
        }
    }
    assert_none(found);
}

#[test]
fn what_is_drawn_on_the_board_runs_at_least_as_often_as_plain_wires() {
    let runs_whole = |tree: &Value| without_idle(tree).is_ok_and(|(_, idle)| idle.is_empty());
    let seeds = || (1..200).step_by(2);
    let failing = Vec::from_iter(seeds().filter(|seed| !runs_whole(&on_board(*seed))));
    let failing_plain = seeds().filter(|seed| !runs_whole(&drawn(&sketch(*seed)))).count();
    let why = |seed: &u64| {
        format!(
            "{}\n  {:?}",
            on_board(*seed)["clusters"][0]["design"]["wires"],
            without_idle(&on_board(*seed)).map(|(_, idle)| idle[0].why.to_string())
        )
    };
    assert!(
        failing.len() <= failing_plain,
        "{failing_plain}:\n{}",
        Vec::from_iter(failing.iter().map(why)).join("\n")
    );
}

#[test]
fn stating_the_meanings_of_plain_wires_changes_nothing() {
    for seed in 0..300 {
        let mut tree = drawn(&sketch(seed));
        let wires = |tree: &Value| {
            let design =
                Design::of(&without_idle(tree).ok().filter(|(_, idle)| idle.is_empty())?.0.clusters[0]);
            let wires = design
                .wires
                .iter()
                .map(|wire| (wire.from, wire.to, wire.meaning, wire.on, wire.data().to_vec()));
            Some(Vec::<(_, _, Meaning, _, _)>::from_iter(wires))
        };
        let Some(plain) = wires(&tree) else { continue };
        let design = &mut tree["clusters"][0]["design"];
        *design = Drawing::new(design.clone()).with_stated_meanings().design().clone();
        assert_eq!(wires(&tree), Some(plain), "{}", sketch(seed));
    }
}

#[test]
fn users_who_only_write_leave_out_a_store_that_is_only_read() {
    assert_none(disagreements(800));
}

#[test]
fn all_steps_of_a_request_go_where_its_first_step_goes() {
    let mut file = json!({
        "version": 1, "name": "drive", "title": "Drive", "duration_ms": 3_000,
        "workload": {
            "rate_per_s": 100, "data": {"blocks": {}, "names": {}},
            "requests": {"upload": {"steps": ["write blocks", "write names"]}},
        },
        "clusters": [{"design": {
            "parts": {
                "people": {"users": {}}, "api": {"service": {}}, "db": {"database": {}},
                "chunker": {"service": {}}, "files": {"object_store": {}},
            },
            "wires": [
                {"from": "people", "to": "api", "data": ["names"]}, {"from": "people", "to": "chunker", "data": ["blocks"]},
                ["api", "db"], ["chunker", "files"],
            ],
        }}],
    });
    let refusal = faultline_scenario::parse::from_tree(&file, None).unwrap_err().to_string();
    assert!(refusal.contains("all steps of “upload” to chunker") && refusal.contains("“names”"), "{refusal}");
    let wires = file["clusters"][0]["design"]["wires"].as_array_mut().unwrap();
    wires.push(json!({"from": "chunker", "to": "db", "data": ["names"]}));
    let scenario = faultline_test_runs::scenario(&file);
    assert_eq!(disagreement(scenario.clone()), None);
    assert_eq!(run(scenario).clusters()[0].lost_acknowledged_writes(), 0);
}
