//! Files as people bring them (`tests/inputs/`), and others of each kind.

use crate::checkout::root;
use crate::command_line::{Scratch, error, faultline, json_of, out, refused};
use faultline_file_kind::{Kind, recognise};
use faultline_workload::recorded;
use serde_json::{Value, json};
use std::fs;

fn input(name: &str) -> String {
    root().join("tests/inputs").join(name).display().to_string()
}

fn changed(name: &str, change: impl FnOnce(&mut Value)) -> String {
    let mut scenario =
        serde_json::from_str(&fs::read_to_string(input(name)).expect("it is there")).expect("JSON");
    change(&mut scenario);
    scenario.to_string()
}

#[test]
fn logs_give_the_requests_that_were_made() {
    for (file, taken, writes, keys, note) in [
        ("jmeter-redirect.jtl", 25, 5, 7, "their sub-results"),
        ("envoy.log", 20, 5, 5, "a log of Envoy or Istio"),
        ("docker-json.log", 20, 5, 5, "the log of a container"),
        ("action-field.jsonl", 20, 5, 5, "\"httpRequest.httpMethod\" says what reads"),
    ] {
        let report = json_of(&["run", "one-server", "--workload", &input(file), "--json"]);
        let workload = &report["workload"];
        let found = [&workload["taken"], &workload["keys"], &workload["skipped"]];
        assert_eq!(found, [&json!(taken), &json!(keys), &json!(0)], "{file}");
        assert_eq!(report["clusters"][0]["latency_ms"]["write"]["count"], writes, "{file}");
        assert!(
            workload["notes"]
                .as_array()
                .expect("a list")
                .iter()
                .any(|said| said.as_str().is_some_and(|said| said.contains(note))),
            "{workload}"
        );
    }
}

#[test]
fn a_scenario_in_another_language_is_called_so() {
    refused(&["run", &input("scenario.yaml")], &["this is YAML", "yq -o json"]);
    let scratch = Scratch::new("languages");
    let json = fs::read_to_string(input("defaults.json")).expect("it is there");
    for (text, said) in [
        (format!("Here it is:\n\n```json\n{json}\n```\n"), "this is Markdown"),
        (format!("```\n{json}```"), "this is Markdown"),
        ("# mine\n---\nversion: 1".to_string(), "this is YAML"),
        ("version = 1\n[workload]".to_string(), "this is TOML"),
    ] {
        refused(&["run", &scratch.file("scenario", text)], &[said]);
    }
}

#[test]
fn every_kind_of_json_file_is_told_of_its_fence_or_comment() {
    let scratch = Scratch::new("fences");
    let read = |file: &str| fs::read_to_string(root().join(file)).expect("it is there");
    let challenge = faultline_challenge::bundled::CHALLENGES[0].name;
    for (command, json, kind) in [
        (&["plan", "show"][..], read("tests/released/4/plan.json"), Some(Kind::Plan)),
        (&["grade"], read("tests/released/4/plan-submission.json"), Some(Kind::HandIn)),
        (&["run"], read("tests/inputs/defaults.json"), Some(Kind::Scenario)),
        (&["run"], r#"{"scenario": {}, "seed": 1}"#.to_string(), Some(Kind::Run)),
        (&["challenge", "try", challenge], read("tests/inputs/defaults.json"), None),
    ] {
        for (text, said) in [
            (format!("Here it is:\n```json\n{json}\n```\n"), "this is Markdown"),
            (format!("// mine\n{json}"), "a comment, which JSON does not have"),
            (json.replacen('{', "{ /* mine */", 1), "a comment, which JSON does not have"),
        ] {
            let output = faultline(&[command, &[&scratch.file("file.json", &text)]].concat());
            let printed = out(&output) + &error(&output);
            assert!(!output.status.success() && printed.contains(said), "{command:?}: {printed}");
            let on_page = recognise(text.into_bytes()).kind;
            assert!(kind.as_ref().is_none_or(|kind| *kind == on_page), "{kind:?} is opened as {on_page:?}");
        }
    }
    let compose = scratch.file("compose.yaml", "```yaml\nservices:\n  web: {build: .}\n```\n");
    refused(&["import", &compose], &["this is Markdown"]);
}

#[test]
fn reported_logs_and_compose_files_are_read_as_their_systems_meant() {
    let folder = root().join("tests/inputs/files");
    for (file, requests, span_ms) in [
        ("caddy-errors.log", 3, 1_100),
        ("alb-arrival.log", 5, 8_000),
        ("compose-prefix-json.log", 3, 1_100),
        ("json-webdav.log", 5, 4_000),
    ] {
        let read =
            recorded::parse(&fs::read_to_string(folder.join(file)).expect("it is there"), 1.0).expect(file);
        assert_eq!((read.taken, read.skipped, read.end_ns() / 1_000_000), (requests, 0, span_ms), "{file}");
    }
    let scratch = Scratch::new("reported");
    let imported = |file: &str| json_of(&["import", &folder.join(file).display().to_string()]);
    let parts = &imported("postgres-engine.yaml")["clusters"][0]["design"]["parts"];
    assert_eq!(parts["db"]["database"]["engine"], "postgresql");
    let mut repmgr = imported("repmgr-failover.yaml");
    repmgr["workload"]["rate_per_s"] = json!(20);
    repmgr["faults"] = json!([{"at_ms": 1_000, "do": {"crash": {"nodes": {"nodes": ["pg-0-mysql-1-1"]}}}}]);
    let report = json_of(&["run", &scratch.file("repmgr.json", repmgr.to_string()), "--json"]);
    let ok = report["clusters"][0]["operations"]["ok"].as_u64().expect("a count");
    assert!(ok > 450, "only {ok} of about 600 requests succeed: no failover ends the outage");
}

#[test]
fn a_scenario_may_name_its_schema() {
    let hash = |name| json_of(&["run", &input(name), "--json"])["trace_hash"].clone();
    assert_eq!(hash("with-schema.json"), hash("defaults.json"));
    assert_eq!(json_of(&["schema"])["properties"]["$schema"]["type"], "string");
}

#[test]
fn the_listed_defaults_of_drawn_parts_are_those_that_they_get() {
    let scratch = Scratch::new("defaults");
    let all = changed("backlog.json", |scenario| {
        let design = &mut scenario["clusters"][0]["design"];
        design["parts"]["log"] = json!({"event_log": {}});
    });
    let ring = changed("defaults.json", |scenario| {
        scenario["clusters"][0]["design"]["parts"]["db"] = json!({"ring": {}})
    });
    let settings = json_of(&["schema", "--settings", "--json"]);
    let mut compared = 0;
    for scenario in [all, ring] {
        let shown = json_of(&["show", &scratch.file("drawn.json", scenario)]);
        for part in shown["clusters"][0]["design"]["parts"].as_object().expect("parts").values() {
            for setting in settings.as_array().expect("a list") {
                let path = setting["path"].as_str().expect("a path");
                let inner = path.strip_prefix("clusters.design.parts").map(|rest| rest.replace('.', "/"));
                let has = inner.and_then(|pointer| part.pointer(&pointer)).filter(|value| value.is_number());
                if let Some(has) = has {
                    assert_eq!(has.as_f64(), setting["default"].as_f64(), "{path}");
                    compared += 1;
                }
            }
        }
    }
    assert!(compared > 50, "only {compared} settings were compared");
    let of_crash = |field: &str| {
        settings
            .as_array()
            .into_iter()
            .flatten()
            .find(|one| one["path"] == format!("faults.do.crash.{field}"))
    };
    let required = ["nodes", "disk_lost"].map(|field| of_crash(field).map(|one| one["is_required"] == true));
    assert_eq!(required, [Some(true), Some(false)]);
    let table = out(&faultline(&["schema", "--settings"]));
    for path in
        ["faults.at_ms ", "faults.do.crash ", "faults.do.crash.disk_lost ", "faults.do.load_spike.factor "]
    {
        assert!(table.lines().any(|line| line.starts_with(path)), "{path} is not listed");
    }
}

#[test]
fn a_fault_that_names_no_node_is_warned_of_first() {
    let ran = faultline(&["run", &input("wrong-node.json"), "--json"]);
    assert!(ran.status.success());
    let warning = error(&ran);
    assert!(
        warning.starts_with("warning: ") && warning.contains("did you mean `app-service-2`?"),
        "{warning}"
    );
    // One right name must not hide a wrong one beside it.
    let half = changed("wrong-node.json", |scenario| {
        scenario["faults"][0]["do"]["crash"]["nodes"]["nodes"] = json!(["app-service-1", "db-mysq-1-1"]);
    });
    let warning = error(&faultline(&["run", &Scratch::new("half").file("half.json", half)]));
    assert!(warning.lines().count() == 1 && warning.contains("did you mean `db-mysql-1-1`?"), "{warning}");
}

#[test]
fn writes_that_wait_in_a_log_are_told_and_their_workers_are_full() {
    let report = json_of(&["run", &input("backlog.json"), "--json"]);
    let (cluster, first) = (&report["clusters"][0], &report["clusters"][0]["forecast"]["first"]);
    assert_eq!(cluster["writes_waiting"], cluster["operations"]["ok"]);
    assert_eq!((&first["node"], &first["is_full"]), (&json!("w-worker-1"), &json!(true)));
    let text = out(&faultline(&["run", &input("backlog.json")]));
    let waiting = cluster["writes_waiting"].to_string();
    assert!(
        text.lines().any(|line| line.contains("still wait for their store") && line.ends_with(&waiting)),
        "{text}"
    );

    let healthy = changed("backlog.json", |scenario| scenario["faults"] = json!([]));
    let report = json_of(&["run", &Scratch::new("healthy").file("healthy.json", healthy), "--json"]);
    assert_eq!(report["clusters"][0]["forecast"]["first"]["is_full"], false);
}

#[test]
fn one_crash_loses_a_write_that_had_not_been_sent_to_a_replica() {
    let searched = faultline(&["break", &input("shop.json"), "--faults", "one-crash"]);
    let text = out(&searched);
    assert_eq!(searched.status.code(), Some(1), "{text}");
    assert!(text.contains("With 1 fault") && text.contains("had not reached the new primary"), "{text}");
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn the_story_and_the_explanation_follow_the_promise_that_broke() {
    let scratch = Scratch::new("shop");
    let (shop, found) = (input("shop.json"), scratch.file("found.json", ""));
    let limits = ["--faults", "one-crash", "--promise", "answered:99%", "--spare", "lb"];
    let story = out(&faultline(&[&["break", &shop, "--out", &found][..], &limits].concat()));
    let cause = "The cause: Database, server 1 crashed. Database, server 1 was the primary.";
    assert!(story.contains(cause), "{story}");
    let explained = out(&faultline(&["explain", &found]));
    assert!(explained.starts_with("Shop broke its promise “At least 99 %"), "{explained}");
    assert_eq!(explained.matches(cause).count(), 1, "{explained}");
}

#[test]
fn the_forecast_warns_of_a_row_that_more_machines_cannot_help() {
    let report = json_of(&["run", &input("shop.json"), "--json"]);
    let obstacles = report["clusters"][0]["forecast"].to_string();
    assert!(obstacles.contains("one row on db-mysql-1-1 is locked"), "{obstacles}");
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn more_load_never_needs_fewer_partitions() {
    let partitions = |file: &str| -> Vec<u64> {
        let report = json_of(&["run", file, "--json"]);
        let forecast = &report["clusters"][0]["forecast"];
        let steps = ["sooner", "at"].iter().flat_map(|steps| forecast[steps].as_array().expect("a list"));
        let changes = steps.flat_map(|step| step["changes"].as_array().expect("a list"));
        changes
            .filter(|change| change["setting"] == "partitions")
            .filter_map(|change| change["to"].as_u64())
            .collect()
    };
    // Before its spike it has enough partitions. With a spike in the first second, the whole run is measured.
    let early = changed("slow-workers.json", |scenario| scenario["faults"][0]["at_ms"] = json!(500));
    let scratch = Scratch::new("early-spike");
    for (file, steps) in [(input("slow-workers.json"), 3), (scratch.file("early.json", early), 4)] {
        let partitions = partitions(&file);
        assert!(partitions.len() == steps && partitions.is_sorted(), "{partitions:?}");
    }
}

#[test]
fn nginx_answers_with_errors_while_all_its_backends_are_marked_out() {
    let report = json_of(&["run", &input("nginx-all-out.json"), "--json"]);
    let first = &report["clusters"][0]["causes"][0];
    assert_eq!(first["cause"], "load balancer had no backend left");
    // They stand still for 1.5 s, and are left out for 10 s, at 200 requests a second.
    assert!((1_800..2_300).contains(&first["count"].as_u64().expect("a number")), "{first}");
}

#[test]
fn every_command_takes_what_the_page_saves() {
    let scratch = Scratch::new("saved");
    let saved = root().join("tests/released/2/saved-runs/shop-db-crashed.json").display().to_string();
    let report = json_of(&["run", &saved, "--duration-ms", "4000", "--json"]);
    assert_eq!(report["faults"][0]["name"], "crash", "what was done by hand is done again");
    let shown = faultline(&["show", &saved]);
    assert!(
        out(&shown).contains("\"clusters\"") && error(&shown).contains("caused by hand"),
        "{}",
        error(&shown)
    );
    let swept = faultline(&["sweep", &saved, "--vary", "duration_ms=200,300"]);
    assert_eq!(out(&swept).lines().count(), 3, "{}", error(&swept));

    let folder = scratch.path("report");
    let hash =
        json_of(&["run", &input("wrong-node.json"), "--report", &folder, "--json"])["trace_hash"].clone();
    for name in ["run.json", "report.json", "report.md"] {
        assert_eq!(json_of(&["run", &format!("{folder}/{name}"), "--json"])["trace_hash"], hash, "{name}");
    }
    let broken = scratch.file("broken.json", r#"{"scenario": {"version": 1}, "seed": 1}"#);
    refused(&["run", &broken], &["broken.json: the saved run's scenario cannot be used"]);
}

#[test]
fn a_history_of_another_checker_is_refused_with_what_is_read() {
    let check = |file: &str, said: &[&str]| refused(&["check", file, "--model", "register"], said);
    check(
        &input("porcupine.jsonl"),
        &["ClientId", "cluster, client, kind, key", "process, type, f, value", "EDN"],
    );
    let scratch = Scratch::new("foreign");
    let line = r#"{"cluster":"a","client":"me","kind":"read","key":"k","invoked_ns":1,"outcome":"unknown"}"#;
    check(&scratch.file("client", line), &["line 1: `client` is `\"me\"`; expected a whole number"]);
    check(&scratch.file("cut", &line[..40]), &["ends too early"]);
}

#[test]
fn a_history_of_a_run_is_checked_however_large_it_is() {
    // Few long lines stand for many short ones.
    let padding = "x".repeat(1 << 19);
    let line = |number: u64| {
        let (kind, value) = if number == 130 { ("read", 1) } else { ("write", number) };
        json!({"cluster": "a", "client": 1, "kind": kind, "key": "k", "value": value, "invoked_ns": 10 * number,
               "completed_ns": 10 * number + 5, "outcome": "ok", "~": padding}).to_string() + "\n"
    };
    let (scratch, history) = (Scratch::new("large-history"), String::from_iter((1..=130).map(line)));
    assert!(history.len() > faultline_check::import::TEXT_BYTES_MAX);
    let checked = faultline(&["check", &scratch.file("large.jsonl", history), "--model", "register"]);
    assert_eq!(checked.status.code(), Some(1), "its last line is a stale read: {}", error(&checked));
}

#[test]
fn a_read_of_nil_is_said_to_mean_something_else_for_knossos() {
    let history =
        "{:process 0 :type :invoke :f :read :value nil}\n{:process 0 :type :ok :f :read :value nil}";
    let scratch = Scratch::new("nil");
    let said = out(&faultline(&[
        "check",
        &scratch.file("nil.edn", history),
        "--model",
        "register",
        "--initial",
        "0",
    ]));
    assert!(
        said.contains(
            "For Knossos it means that the value is not known: without such reads, it is linearizable"
        ),
        "{said}"
    );
}

#[test]
fn each_input_about_causes_names_its_fault_and_its_mechanism() {
    let folder = root().join("tests/inputs/causes");
    for (name, mechanism, sentence, advice) in [
        ("cause-zone", "partition", "Zone b was cut off from zone a and zone c.", "network"),
        ("cause-one-client", "slow_network", "between the users and Service", "late or lost"),
        ("cause-slow-disk", "slow_disk", "waited for the disk of Database", "replica"),
        ("cause-full-queue", "workers_away", "Workers crashed.", "Run a second worker"),
        ("cause-cold-cache", "overload", "Database got more writes than", "(scale up)"),
        ("cause-wrong-database", "lease_expiry", "The primary of Y got no new lease", "three nodes"),
        ("lease-cause", "lease_expiry", "configuration service", "Keep a majority"),
        ("lwt-cause", "contention", "they may have taken effect", "read the row before"),
        ("stalled-primary-advice", "slow_disk", "no replica took over", "Only a failover helps"),
    ] {
        let report = json_of(&["run", &folder.join(format!("{name}.json")).display().to_string(), "--json"]);
        let cluster = &report["clusters"][0];
        let [cause] = &cluster["root_causes"].as_array().expect("a list")[..] else {
            panic!("{name}: {}", cluster["root_causes"]);
        };
        let has = |field: &str, words: &str| cause[field].as_str().expect("text").contains(words);
        assert!(has("sentence", sentence) && has("advice", advice), "{name}: {cause}");
        assert_eq!(cluster["explanations"][0]["causes"][0]["mechanism"], mechanism, "{name}");
    }
}

#[test]
fn control_characters_in_names_are_printed_as_escapes() {
    let name = "Shop\u{1b}[31m\u{9b}\u{7f}\r\nVerdict: kept";
    let mut scenario = json!({
        "version": 1, "name": "controls", "title": "Controls", "duration_ms": 2000, "workload": {"rate_per_s": 20},
        "clusters": [{"design": {
            "parts": {"people": {"users": {}}, "app": {"service": {"name": name}}, "db": {"database": {}}},
            "wires": [["people", "app"], ["app", "db"]],
        }}],
        "faults": [{"at_ms": 500, "for_ms": 500, "do": {"kill": {"nodes": {"parts": ["app"]}}}}],
    });
    let scratch = Scratch::new("controls");
    let file = scratch.file("valid.json", scenario.to_string());
    scenario[name] = json!(1);
    let invalid = scratch.file("invalid.json", scenario.to_string());
    for command in ["run", "paths", "trace", "export"] {
        for arguments in [&[command, file.as_str()][..], &[command, &file, "--json"], &[command, &invalid]] {
            let output = faultline(arguments);
            let printed = out(&output) + &error(&output);
            assert_eq!(output.status.success(), arguments[1] == file, "{arguments:?}: {printed}");
            assert!(!printed.contains(|sign: char| sign.is_control() && sign != '\n'), "{printed:?}");
            assert!(!printed.contains("\nVerdict: kept"), "{arguments:?}: {printed}");
        }
    }
    assert!(out(&faultline(&["paths", &file])).contains(r"Shop\u001b[31m\u009b\u007f\r\nVerdict: kept"));
    let report = json_of(&["run", &file, "--json"]).to_string();
    assert!(report.contains("[31m\u{9b}\u{7f}"), "JSON keeps the name: {report}");
}

#[test]
fn each_kind_of_file_is_called_what_it_is() {
    let scratch = Scratch::new("kinds");
    let large = " ".repeat(faultline_scenario::limits::TEXT_BYTES_MAX + 1);
    let check = |command: &[&str], text: &str, kind: &str| {
        let file = scratch.file("file.json", text);
        let output = faultline(&[command, &[file.as_str()]].concat());
        let printed = (out(&output) + &error(&output)).replace(&file, "");
        assert!(!output.status.success(), "{command:?}: {printed}");
        assert!(
            printed.contains(&format!("{kind}: ")) && !printed.contains("scenario"),
            "{command:?}: {printed}"
        );
    };
    for (command, kind) in [
        (&["break", "one-server", "--faults"][..], "fault model"),
        (&["challenge", "check"], "challenge"),
        (&["on-call", "check"], "incident"),
        (&["interview", "check"], "interview question"),
    ] {
        for text in ["", "7", r#"{"a": 1, "a": 2}"#, large.as_str()] {
            check(command, text, kind);
        }
    }
    check(&["interview", "check"], r#"{"version": 1}"#, "interview question");
    check(&["interview", "check"], r#"{"version": 3}"#, "interview question");
    check(&["plan", "show"], r#"{"faultline_plan": 1, "name": "week"}"#, "plan");
    check(&["challenge", "try", faultline_challenge::bundled::CHALLENGES[0].name], "{", "design");
}
