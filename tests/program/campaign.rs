//! The campaign: its bundled levels, and a teacher's own, from the file to the grade.

use crate::checkout::root;
use crate::command_line::{Scratch, error, faultline, json_of, out, refused};
use faultline_campaign::attempt::Scope;
use faultline_campaign::bundled::{self, LEVELS};
use faultline_campaign::comparison::alternative;
use faultline_campaign::level::LevelKind;
use faultline_campaign::play::Play;
use faultline_campaign::shown::shown;
use faultline_judge::rules::merged;
use faultline_judge::work::Results;
use faultline_learn::hand_in::seed_of;
use faultline_learn::plan::Plan;
use faultline_learn::plan::submission::Submission;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::fs;

const SHOP: [&str; 3] = ["shop-opens", "shop-crashes", "shop-grows"];

fn level(name: &str) -> String {
    root().join(format!("tests/released/{name}.json")).display().to_string()
}

fn read(path: &str) -> Value {
    serde_json::from_str(&fs::read_to_string(root().join(path)).unwrap()).unwrap()
}

/// The first solution of the shop's last level, changed by a merge patch on its parts.
fn design(parts: Value) -> Value {
    let solved = json_of(&["campaign", "show", &level("shop-grows"), "--solution", "1", "--scenario"]);
    merged(&solved["clusters"][0]["design"], &json!({"parts": parts}))
}

fn one_large_machine() -> Value {
    design(
        json!({"shop": {"service": {"nodes": 1, "machine": {"cores": 4, "machine_type": "EC2 m6i.xlarge"}}}}),
    )
}

#[test]
fn the_bundled_levels_form_one_path_that_leads_to_all_side_levels() {
    assert!(LEVELS.len() >= 20);
    assert_eq!(out(&faultline(&["campaign", "list"])).lines().count(), LEVELS.len());
    let last = bundled::stage(LEVELS[LEVELS.len() - 1].0).unwrap();
    let (index, outages) = (read("static/campaign/index.json"), read("static/outages.json"));
    assert_eq!(last.levels().len(), LEVELS.len());
    for (level, entry) in last.levels().iter().zip(index.as_array().unwrap()) {
        assert_eq!(
            (&entry["file"], &entry["title"]),
            (&json!(format!("{}.json", level.name)), &json!(level.title))
        );
        assert!(root().join(format!("static/lessons/{}.md", level.lesson)).is_file(), "{}", level.lesson);
        assert!(
            level.outage.iter().all(|name| outages
                .as_array()
                .unwrap()
                .iter()
                .any(|own| own["name"] == *name))
        );
    }
    for kind in [LevelKind::Build, LevelKind::Find, LevelKind::Outage] {
        assert!(last.levels().iter().any(|level| level.kind == kind), "{kind:?}");
    }
    assert_eq!(last.at(0).reference(0)["parts"].as_object().unwrap().len(), 3);

    let sides = index.as_array().unwrap().iter().filter_map(|entry| entry["side"].as_array()).flatten();
    let sides = Vec::from_iter(sides.map(|side| side.as_str().unwrap().to_string()));
    let lists = [
        ("challenge", read("static/challenges/index.json")),
        ("on-call", read("static/incidents/index.json")),
        ("outage", outages),
    ];
    let all = lists.iter().flat_map(|(kind, list)| {
        list.as_array()
            .unwrap()
            .iter()
            .map(move |entry| format!("{kind}/{}", entry["name"].as_str().unwrap()))
    });
    let all = BTreeSet::from_iter(all);
    assert_eq!((sides.len(), BTreeSet::from_iter(sides)), (all.len(), all));
}

#[test]
fn the_first_levels_are_proved() {
    let output = faultline(&["campaign", "check", "--quick", LEVELS[0].0, LEVELS[1].0]);
    assert!(output.status.success(), "{}", out(&output));
}

#[test]
#[ignore = "cargo xtask test --long content"]
fn all_content_of_the_campaign_is_proved() {
    let output = faultline(&["campaign", "check"]);
    assert!(output.status.success(), "{}", out(&output));
    assert_eq!(out(&output).lines().count(), LEVELS.len());
}

#[test]
fn parts_and_settings_appear_when_a_level_needs_them() {
    let first_with = |name: &str| {
        LEVELS
            .iter()
            .position(|(level, _)| shown(&bundled::stage(level).unwrap()).contains(name))
            .expect(name)
    };
    assert_eq!(first_with("service.machine"), 0);
    assert!((1..first_with("database.backups")).contains(&first_with("cache")));
    assert!(first_with("ring") > 10);
}

#[test]
fn the_answer_beside_a_win_is_the_one_that_the_player_did_not_give() {
    let stage = bundled::stage(LEVELS[0].0).unwrap();
    let other = |service: Value| {
        let start = stage.reference(0);
        alternative(&stage, &start, &merged(&start, &json!({"parts": {"site": {"service": service}}})))
            .solution
    };
    assert_eq!(other(json!({"nodes": 3})), 1);
    assert_eq!(other(json!({"machine": {"cores": 8, "machine_type": "EC2 m6i.2xlarge"}})), 0);
    for (name, _) in LEVELS {
        let stage = bundled::stage(name).unwrap();
        for (chain, given) in [(0, 0), (0, 1), (1, 0), (1, 1)] {
            let shown = alternative(&stage, &stage.reference(chain), &stage.solved(chain, given));
            assert_ne!(shown.solution, given, "{name}, chain {chain}");
        }
    }
}

#[test]
fn the_check_finds_each_flaw_of_a_level() {
    let output = faultline(&["campaign", "check", &level(SHOP[0]), &level(SHOP[1]), &level(SHOP[2])]);
    assert!(output.status.success(), "{}", out(&output));
    let scratch = Scratch::new("levels");
    scratch.file("shop-opens.json", fs::read(level("shop-opens")).unwrap());
    let own = read("tests/released/shop-crashes.json");
    let flaws = [
        ("/faults", json!([]), 1, "on chain 1, it must fail as it begins"),
        // Two processes suffice only where the level before has left large machines.
        (
            "/solutions/0/edit/each/service/nodes",
            json!(2),
            1,
            "on chain 1, \"Three processes\" must win, and misses answered",
        ),
        ("/solutions/1", own["solutions"][0].clone(), 1, "repeats another solution"),
        ("/mistakes/0/edit/each/service/nodes", json!(2), 1, "\"One large machine\" must miss answered"),
        ("/mistakes/0/misses/0", json!("late"), 1, "no goal has that name"),
        ("/star_usd", json!(10), 1, "no solution reaches `star_usd`"),
        ("/brief", json!("word ".repeat(61)), 2, "has 61 words"),
        ("/after", json!("shop-crashes"), 2, "without a circle"),
        ("/faultline_level", json!(2), 2, "reads version 1"),
    ];
    for (pointer, value, code, said) in flaws {
        let mut flawed = own.clone();
        *flawed.pointer_mut(pointer).unwrap() = value;
        let output = faultline(&[
            "campaign",
            "check",
            "--quick",
            &scratch.file("shop-crashes.json", flawed.to_string()),
        ]);
        assert!(
            output.status.code() == Some(code) && out(&output).contains(said),
            "{pointer}: {}",
            out(&output)
        );
    }
}

#[test]
fn a_design_wins_only_if_the_earlier_goals_still_hold() {
    let scratch = Scratch::new("earlier-goals");
    let tried = |design: Value| {
        let output = faultline(&[
            "campaign",
            "try",
            &level("shop-grows"),
            &scratch.file("mine.json", design.to_string()),
            "--json",
        ]);
        (
            output.status.code(),
            serde_json::from_slice::<Value>(&output.stdout).unwrap_or_else(|_| panic!("{}", error(&output))),
        )
    };
    let (code, won) = tried(design(json!({})));
    assert_eq!((code, &won["stars"]), (Some(0), &json!(3)));
    let (code, dear) = tried(design(json!({"shop": {"service": {"nodes": 9}}})));
    assert_eq!((code, &dear["stars"]), (Some(0), &json!(2)), "{}", dear["goals"]);

    let (code, lost) = tried(one_large_machine());
    assert_eq!((code, &lost["stars"]), (Some(1), &json!(0)));
    assert!(
        lost["goals"].as_array().unwrap().iter().all(|goal| goal["is_met"] == true),
        "its own goals hold"
    );
    let missed = lost["earlier"].as_array().unwrap().iter().filter(|goal| goal["verdict"] == "broken");
    assert_eq!(BTreeSet::from_iter(missed.map(|goal| goal["level"].as_u64())), BTreeSet::from([Some(2)]));
}

#[test]
fn a_level_begins_with_the_players_design_and_its_own_sizes() {
    let scratch = Scratch::new("carried");
    let before = json_of(&["campaign", "show", &level("shop-crashes"), "--scenario"]).to_string();
    let mine = scratch
        .file("mine.json", before.replace("\"shop\"", "\"store\"").replace("\"nodes\":2", "\"nodes\":7"));
    let begun = json_of(&["campaign", "show", &level("shop-grows"), "--from", &mine, "--scenario"]);
    let parts = &begun["clusters"][0]["design"]["parts"];
    assert_eq!(parts["store"]["service"]["nodes"], 7);
    assert_eq!(parts["db"]["database"]["row_service"], json!({"constant_ms": 0.0005}));
    let tables = parts["db"]["database"]["tables"].as_str().unwrap();
    assert!(tables.contains("-- items: 1M rows") && tables.matches("rows").count() == 1, "{tables}");
    assert_eq!(begun["workload"]["rate_per_s"], 75.0);
}

#[test]
fn a_design_cannot_win_by_changing_the_task() {
    let scratch = Scratch::new("forbidden");
    let tables = |from: &str, to: &str| {
        let own = design(json!({}))["parts"]["db"]["database"]["tables"].as_str().unwrap().replace(from, to);
        json!({"db": {"database": {"tables": own}}})
    };
    let tricks = [
        (
            json!({"db": {"database": {"statements": {"list": ["SELECT id FROM items WHERE id = 1"]}}}}),
            "statements of your own",
        ),
        (tables("-- 1000 values", "-- 1M values"), "-- 1000 values"),
        (tables("note TEXT", "note VARCHAR(2)"), "keep its type, TEXT"),
        (json!({"db": {"database": {"buffer_pool": {"pages": 1_000_000}}}}), "memory of its machine"),
        (
            json!({"db": {"database": {"write_service": {"lognormal": {"median_ms": 0.001}}}}}),
            "for everybody",
        ),
    ];
    for (parts, said) in tricks {
        refused(
            &["campaign", "try", &level("shop-grows"), &scratch.file("mine.json", design(parts).to_string())],
            &[said],
        );
    }
    // The level's own sizes and fixed settings replace the design's.
    let mut unindexed = tables("CREATE INDEX by_maker ON items (maker);", "");
    unindexed["db"]["database"]["row_service"] = json!({"constant_ms": 0});
    let shrunk = design(unindexed).to_string().replace("1M rows", "10 rows");
    let output = faultline(&["campaign", "try", &level("shop-grows"), &scratch.file("mine.json", shrunk)]);
    assert!(out(&output).contains("missed  Time of 99 in 100 lists"), "{}{}", out(&output), error(&output));
}

#[test]
fn homework_is_graded_by_running_the_students_design_again() {
    let scratch = Scratch::new("level-homework");
    let plan = json!({"faultline_plan": 1, "name": "week", "title": "Week", "homework": true, "sections": [
        {"heading": "Play", "items": [{"campaign": "shop-grows"}, {"campaign": LEVELS[0].0}]},
    ]});
    let plan_file = scratch.file("week.json", plan.to_string());
    let levels = Scratch::new("teachers-levels");
    SHOP.iter().for_each(|name| _ = levels.file(&format!("{name}.json"), fs::read(level(name)).unwrap()));
    let levels = levels.path("");
    let points = |designs: &[(&str, Value)]| {
        let mut submission =
            Submission::new(&Plan::parse(&plan.to_string()).unwrap(), "Ada", "", seed_of("Ada"));
        submission.levels.extend(designs.iter().map(|(name, design)| (name.to_string(), design.to_string())));
        let file = scratch.file("ada.json", submission.to_text().unwrap());
        out(&faultline(&["grade", &file, "--plan", &plan_file, "--lesson", &levels]))
    };
    let first = bundled::stage(LEVELS[0].0).unwrap().solved(0, 0);
    for (designs, said) in [
        (vec![("shop-grows", design(json!({}))), (LEVELS[0].0, first.clone())], "2 of 2"),
        (vec![("shop-grows", one_large_machine()), (LEVELS[0].0, first)], "1 of 2"),
        (vec![("shop-grows", json!({"parts": 1}))], "0 of 2"),
    ] {
        let sheet = points(&designs);
        assert!(sheet.contains(said), "{sheet}");
        assert_eq!(sheet.contains("does not win"), said != "2 of 2", "{sheet}");
    }
}

#[test]
fn a_test_that_begins_before_an_edit_arrives_judges_the_edited_design() {
    let stage = bundled::stage(LEVELS[0].0).unwrap();
    let (start, solved) = (stage.reference(0), stage.solved(0, 0));
    let (mut play, mut results) = (Play::new(stage.clone(), start.clone()), Results::default());
    let settle = |play: &mut Play, results: &mut Results| {
        while play.standing.verdict.is_none() && !play.standing.pending.is_empty() {
            results.execute_all(&play.standing.pending);
            play.judge(results);
        }
    };
    play.follow(&stage.scenario(&start).unwrap(), &mut results);
    play.begin(Scope::Win, &results);
    play.follow(&stage.scenario(&solved).unwrap(), &mut results);
    settle(&mut play, &mut results);
    assert!(play.standing.is_won() && play.alternative.is_some());

    // Another level's run changes nothing, and an edit after the test takes the win back.
    let other = bundled::stage(LEVELS[1].0).unwrap();
    play.follow(&other.scenario(&other.reference(0)).unwrap(), &mut results);
    assert!(play.standing.is_won());
    play.follow(&stage.scenario(&start).unwrap(), &mut results);
    settle(&mut play, &mut results);
    assert!(play.standing.verdict.is_none() && play.standing.goals.iter().any(|goal| !goal.is_met));
}

#[test]
fn a_level_is_explained_by_the_part_that_its_story_is_about() {
    let scratch = Scratch::new("level-causes");
    for level in ["the-slow-page", "out-of-memory"] {
        let file = scratch.file("run.json", out(&faultline(&["campaign", "show", level, "--scenario"])));
        let cause = &json_of(&["run", &file, "--json"])["clusters"][0]["explanations"][0]["causes"][0];
        let is_database = cause["nodes"][0].as_str().unwrap().starts_with("db-mysql");
        assert!(is_database && cause["share"].as_f64() > Some(0.8), "{level}: {cause}");
    }
}

#[test]
fn a_stored_submission_with_levels_keeps_its_grade() {
    let [submission, plan] = ["plan-submission-with-levels", "plan-with-levels"].map(level);
    let sheet = out(&faultline(&["grade", &submission, "--plan", &plan]));
    assert!(sheet.contains("2 of 2"), "{sheet}");
}

#[test]
fn a_goal_counts_the_requests_that_still_wait_when_the_run_ends() {
    let (scratch, stage) = (Scratch::new("waiting-requests"), bundled::stage(LEVELS[0].0).unwrap());
    let file = scratch.file("start.json", json!(stage.scenario(&stage.reference(0)).unwrap()).to_string());
    let tried: Value =
        serde_json::from_slice(&faultline(&["campaign", "try", LEVELS[0].0, &file, "--json"]).stdout)
            .unwrap();
    let opened = tried["goals"][1]["runs"][0]["number"].as_f64().unwrap();
    // All but one request in fifty open a video, so the headline is nearly the same share.
    let answered = json_of(&["run", &file, "--json"])["clusters"][0]["answered_share"].as_f64().unwrap();
    assert!((opened - answered).abs() < 0.02, "{opened}, {answered}");
}

#[test]
fn the_runs_of_a_test_begin_once_the_own_goals_are_met() {
    let stage = bundled::stage("where-is-my-comment").unwrap();
    let (mut play, mut results) = (Play::new(stage.clone(), stage.reference(0)), Results::default());
    play.follow(&stage.scenario(&stage.solved(0, 0)).unwrap(), &mut results);
    while !play.pending().is_empty() {
        results.execute_all(&play.pending());
        play.judge(&results);
    }
    assert!(play.standing.verdict.is_none(), "only the player asks for a verdict");
    play.begin(Scope::Win, &results);
    assert!(play.standing.is_won() && play.pending().is_empty());
}
