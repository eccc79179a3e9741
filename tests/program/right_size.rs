//! On the command line: right-sizing.

use crate::command_line::{Scratch, error, faultline, json_of, out, refused};
use crate::sample_knobs::{counting, loaded};
use faultline_content::presets::PRESETS;
use faultline_scenario::parse;
use faultline_scenario::schema::ClusterSection;
use faultline_session::measured::measure;
use faultline_sweep::space::{self, Space};
use serde_json::{Value, json};

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn one_cluster_alone_runs_as_it_does_beside_the_others() {
    for name in ["zone-partition", "primary-crash"] {
        let report = json_of(&["run", name, "--seed", "3", "--json"]);
        let scenario = PRESETS.iter().find(|preset| preset.name == name).expect("a preset").scenario();
        let scenario = scenario.expect("it is valid");
        for (place, cluster) in report["clusters"].as_array().expect("a list").iter().enumerate() {
            let measured = measure(scenario.clone(), 3, place).expect("it is valid");
            assert_eq!(cluster["trace_hash"], format!("{:016x}", measured.trace_hash));
            assert_eq!(cluster["cost"]["usd_per_month"], json!(measured.usd_per_month));
            assert_eq!(cluster["latency_ms"]["write"]["p99"], json!(measured.write_ms_p99));
            assert_eq!(cluster["lost_acknowledged_writes"], json!(measured.lost_writes));
        }
    }
}

#[test]
fn what_a_cluster_has_now_is_a_choice_and_the_rest_of_it_stays() {
    let scenario = json!({
        "version": 1, "name": "odd", "title": "Odd", "duration_ms": 1000, "workload": {"rate_per_s": 10},
        "clusters": [{"gossip_ring": {"nodes": 5, "n": 2, "read_level": "quorum", "machine":
            {"machine_type": "EC2 i3.large", "cores": 2, "queue_limit": 99}}}],
        "faults": [{"at_ms": 100, "do": {"crash": {"nodes": {"nodes": ["ring-4"]}}}}],
    });
    let scenario = parse(&scenario.to_string()).expect("it is valid");
    let space = Space::new(&scenario, 0, space::KNOBS);
    assert_eq!(space.words(&space.present())[..3], ["5", "as it is", "2"]);
    assert!(space.knobs.iter().all(|knob| knob.label != "R"), "the level is named: R does nothing");
    assert_eq!(space.candidate(space.present()).expect("it is valid").scenario, scenario);
    let with = |knob: usize, choice: u8| {
        let mut configuration = space.present();
        configuration[knob] = choice;
        space.candidate(configuration)
    };
    let larger = with(1, 2).expect("it is valid").scenario;
    let ClusterSection::GossipRing(ring) = &larger.clusters[0] else { panic!("a ring") };
    assert_eq!((ring.machine.machine_type.as_str(), ring.machine.cores), ("EC2 m6i.xlarge", 4));
    assert_eq!(ring.machine.queue_limit, 99, "not the knob's");
    let error = with(0, 0).expect_err("ring-4 is not there").to_string();
    assert!(error.contains("ring-4"), "{error}");
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn a_counting_service_is_made_smaller_as_long_as_views_are_counted_in_time() {
    let scratch = Scratch::new("right-size-views");
    let machine = json!({"machine_type": "EC2 m6i.xlarge", "cores": 4});
    let large = json!([{"sharded_sql": {"service": {"follow_every": 10,
        "workers": {"nodes": 6, "machine": machine, "service": {"constant_ms": 2.5}}}}}]);
    let file = scratch.file("counting.json", counting(large, json!([])).to_string());
    let best = scratch.path("best.json");
    let target = ["--shown-p99-ms", "6000", "--views-missing-max", "0", "--views-twice-max", "0"];
    let mut command = vec!["right-size", file.as_str(), "--runs", "40", "--json", "--out", &best];
    command.extend(target);
    let report = json_of(&command);
    let point = |place: &Value| &report["points"][place.as_u64().expect("a place") as usize];
    let (now, found) = (&report["points"][0], point(&report["best"]));
    let usd = |point: &Value| point["usd_per_month"].as_f64().expect("a number");
    assert!(usd(found) < 0.8 * usd(now), "{} of {}", usd(found), usd(now));
    assert!(found["shown_ms_p99"].as_f64() <= Some(6_000.0) && found["views_missing"] == 0, "{found:#}");
    // Six hundred views a second at 2.5 ms are more than one core can count.
    let run = json_of(&["run", &best, "--json"]);
    assert_eq!(run["clusters"][0]["trace_hash"], found["trace_hashes"][0], "the point opens its run");
    refused(
        &["right-size", "video-views", "--cluster", "gossip_ring", "--shown-p99-ms", "9"],
        &["Gossip ring", "count-views"],
    );
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn right_size_prints_the_frontier_and_writes_the_best_as_a_scenario() {
    let scratch = Scratch::new("right-size");
    let file = scratch.file("loaded.json", serde_json::to_string(&loaded()).expect("JSON"));
    let best = scratch.path("best.json");
    let target = ["--read-p99-ms", "9", "--success-min", "0.99", "--lost-writes-max", "0"];
    let command = |more: &[&str]| {
        let mut all = vec!["right-size", file.as_str(), "--cluster", "gossip ring", "--runs", "30"];
        all.extend(target);
        all.extend(more);
        let output = faultline(&all);
        assert_eq!(output.status.code(), Some(0), "{}", error(&output));
        out(&output)
    };
    let text = command(&["--out", &best, "--jobs", "2"]);
    assert!(text.contains("Cheapest that keeps the target: $"), "{text}");
    assert!(text.contains("every design: 99 % of operations succeed (--success-min"), "{text}");
    assert!(
        text.contains(
            "fewer replicas of the data than now, or one node in place of several (N: 3, W: 2); --fewer-copies"
        ),
        "{text}"
    );
    assert_eq!(command(&["--jobs", "1"]), text, "whatever the number of jobs");
    let report: Value = serde_json::from_str(&command(&["--json"])).expect("JSON");
    let point = &report["points"][report["best"].as_u64().expect("a best") as usize];
    assert_eq!((&point["meets"], &point["misses"]), (&json!(true), &json!([])));
    assert!(report["frontier"].as_array().expect("a list").contains(&report["best"]), "{report:#}");
    let run = json_of(&["run", &best, "--json"]);
    assert_eq!(run["clusters"][1]["trace_hash"], point["trace_hashes"][0], "the point opens its run");
    assert!(run["clusters"][1]["latency_ms"]["read"]["p99"].as_f64().expect("a number") <= 9.0);

    let impossible = ["right-size", &file, "--cluster", "gossip_ring", "--read-p99-ms", "0", "--runs", "3"];
    let output = faultline(&impossible);
    assert_eq!(output.status.code(), Some(1));
    assert!(
        out(&output).contains("Nothing was found") && out(&output).contains("Closest: "),
        "{}",
        out(&output)
    );
    refused(&["right-size", &file, "--cluster", "gossip_ring"], &["--read-p99-ms", "--lost-writes-max"]);
    refused(&["right-size", &file, "--read-p99-ms", "9"], &["--cluster", "Sharded SQL, Gossip ring"]);
    refused(&["right-size", &file, "--cluster", "rng", "--read-p99-ms", "9"], &["no cluster `rng`"]);
    refused(&["right-size", &file, "--success-min", "1.5"], &["--success-min", "from 0 to 1"]);
    refused(&["right-size", &file, "--read-p99-ms=-1"], &["--read-p99-ms", "0 or more"]);
    refused(&["right-size", &file, "--success-min", "1", "--runs", "0"], &["--runs"]);
}
