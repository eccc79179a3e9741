//! On the command line: sweeps.

use crate::command_line::{Scratch, error, faultline, json_of, out, refused, small};
use faultline_content::presets::PRESETS;
use faultline_jobs::pool;
use faultline_scenario::{Scenario, parse};
use faultline_sweep::plan::{Plan, PlanError, Seeds, Slice};
use faultline_sweep::row::Table;
use serde_json::{Value, json};
use std::fs;

fn scenario() -> Scenario {
    parse(&small().to_string()).expect("it is valid")
}

fn plan(vary: &[&str], seeds: &str) -> Result<Plan, PlanError> {
    let vary: Vec<String> = vary.iter().map(ToString::to_string).collect();
    Plan::new(&scenario(), &vary, Some(seeds.parse::<Seeds>().expect("seeds")))
}

#[track_caller]
fn no_plan(vary: &[&str], parts: &[&str]) {
    let message = plan(vary, "1").expect_err("it is no plan").to_string();
    for part in parts {
        assert!(message.contains(part), "`{part}` is missing in: {message}");
    }
}

/// The cells of a row of a table, by the names of its columns.
fn cells(header: &str, row: &str) -> Vec<(String, String)> {
    let split = |line: &str| {
        let (mut cells, mut cell, mut in_quotes) = (Vec::new(), String::new(), false);
        for character in line.trim_end_matches('\n').chars() {
            match character {
                '"' => in_quotes = !in_quotes,
                ',' if !in_quotes => cells.push(std::mem::take(&mut cell)),
                other => cell.push(other),
            }
        }
        cells.push(cell);
        cells
    };
    let (names, cells) = (split(header), split(row));
    assert_eq!(names.len(), cells.len(), "{header}{row}");
    names.into_iter().zip(cells).collect()
}

fn cell<'a>(cells: &'a [(String, String)], name: &str) -> &'a str {
    &cells.iter().find(|(column, _)| column == name).unwrap_or_else(|| panic!("no column {name}")).1
}

const VARY: [&str; 2] = ["workload.rate_per_s=50,100", "clusters.gossip_ring.r=1,2,4"];

fn arguments<'a>(file: &'a str, more: &[&'a str]) -> Vec<&'a str> {
    let mut all = vec!["sweep", file, "--vary", VARY[0], "--vary", VARY[1], "--seeds", "3..5"];
    all.extend(more);
    all
}

#[test]
fn the_first_path_varies_slowest_and_the_seed_fastest() {
    let plan = plan(&VARY, "3..5").expect("it is a plan");
    assert_eq!(plan.runs(), 18);
    let run = |run: u64| {
        let values: Vec<String> = plan.values(run).into_iter().map(Value::to_string).collect();
        format!("{} seed {}", values.join(" "), plan.seed(run))
    };
    assert_eq!(
        [0, 1, 2, 3, 9, 17].map(run).join("; "),
        "50 1 seed 3; 50 1 seed 4; 50 1 seed 5; 50 2 seed 3; 100 1 seed 3; 100 4 seed 5"
    );
    assert_eq!(plan.unusable_runs(), 6, "r = 4 with n = 3");
}

#[test]
fn rows_are_the_same_whatever_the_number_of_jobs() {
    let plan = plan(&VARY, "3..5").expect("it is a plan");
    let table = Table::of(&plan);
    let rows = |jobs: usize, waiting_max: usize| {
        let mut rows = Vec::new();
        pool::in_order(
            jobs,
            waiting_max,
            0..plan.runs(),
            |run| table.row(run),
            |run, row| {
                assert_eq!(run, rows.len() as u64);
                rows.push(row);
                true
            },
        );
        rows
    };
    let alone = rows(1, 1);
    assert_eq!(alone.len(), 18);
    for (jobs, waiting_max) in [(2, 2), (3, 100), (7, 8), (40, 40)] {
        assert_eq!(rows(jobs, waiting_max), alone, "{jobs} jobs");
    }
}

#[test]
fn a_row_has_what_the_run_itself_reports() {
    let scratch = Scratch::new("sweep-row");
    let mut scenario = small();
    let file = scratch.file("small.json", scenario.to_string());
    let table = out(&faultline(&arguments(&file, &[])));
    let mut lines = table.lines();
    let header = lines.next().expect("a header");
    let row = cells(header, lines.nth(13).expect("the row of r = 2, 100 a second and the seed 4"));
    scenario["workload"]["rate_per_s"] = json!(100);
    scenario["clusters"][1]["gossip_ring"]["r"] = json!(2);
    let report = json_of(&["run", &scratch.file("one.json", scenario.to_string()), "--seed", "4", "--json"]);
    for (name, value) in [
        ("run", &json!(14)),
        ("clusters.gossip_ring.r", &json!(2)),
        ("seed", &json!(4)),
        ("events", &report["events"]),
        ("Sharded SQL.operations.ok", &report["clusters"][0]["operations"]["ok"]),
        ("Gossip ring.latency_ms.read.p99", &report["clusters"][1]["latency_ms"]["read"]["p99"]),
        ("Gossip ring.cost.usd_per_month", &report["clusters"][1]["cost"]["usd_per_month"]),
    ] {
        assert_eq!(cell(&row, name), value.to_string(), "{name}");
    }
    assert_eq!(cell(&row, "trace_hash"), report["trace_hash"]);
    assert_eq!(cell(&row, "error"), "");
    assert_eq!(cell(&row, "Sharded SQL.latency_ms.scan.p99"), "", "there were none");
    let refused = cells(header, table.lines().nth(9).expect("a row of r = 4"));
    assert!(cell(&refused, "error").contains("r: is 4; it must be"), "{refused:?}");
    assert_eq!(cell(&refused, "trace_hash"), "");
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn every_figure_of_every_report_has_a_column() {
    for preset in PRESETS {
        let mut scenario = preset.scenario().expect("it is valid");
        scenario.duration_ms = scenario.duration_ms.min(300.0);
        // Some begin after what is left of the run.
        scenario.faults.clear();
        let plan = Plan::new(&scenario, &[], None).expect("it is a plan");
        let table = Table::of(&plan);
        let row = cells(&table.header(), &table.row(0));
        assert_eq!(cell(&row, "error"), "", "{}", preset.name);
        if preset.name == "pbs-lnkd-ssd" {
            assert!(row.iter().any(|(name, _)| name.ends_with(".staleness.consistent_at_ms.5")), "{row:?}");
        }
    }
}

#[test]
fn slices_one_after_the_other_are_the_whole() {
    let scratch = Scratch::new("sweep-slices");
    let file = scratch.file("small.json", small().to_string());
    let whole = out(&faultline(&arguments(&file, &["--jobs", "2"])));
    assert_eq!(whole.lines().count(), 19);
    for of in [1, 2, 5, 18, 23] {
        let slice = |number: u64| {
            let slice = format!("{number}/{of}");
            let output = faultline(&arguments(&file, &["--slice", &slice]));
            assert_eq!(output.status.code(), Some(0), "{}", error(&output));
            out(&output)
        };
        assert_eq!((1..=of).map(slice).collect::<String>(), whole, "{of} slices");
    }
    for slice in ["0/3", "4/3", "1/0", "2", "a/b", "1/10001"] {
        refused(&arguments(&file, &["--slice", slice]), &["--slice", "from 1/M to M/M"]);
    }
    let plan = plan(&VARY, "1..3").expect("it is a plan");
    assert_eq!(plan.slice(Slice { number: 2, of: 4 }), 4..9);
}

#[test]
fn an_interrupted_sweep_goes_on_to_the_very_same_table() {
    let scratch = Scratch::new("sweep-resume");
    let file = scratch.file("small.json", small().to_string());
    for slice in ["1/1", "2/3"] {
        let table = scratch.path(&format!("table-{}.csv", slice.replace('/', "-")));
        let run = || faultline(&arguments(&file, &["--slice", slice, "--out", &table, "--jobs", "3"]));
        let output = run();
        assert_eq!(output.status.code(), Some(0), "{}", error(&output));
        let whole = fs::read(&table).expect("it was written");
        let ends: Vec<usize> = (0..whole.len()).filter(|at| whole[*at] == b'\n').collect();
        let mut cuts = vec![0, 1, 40, ends[0] - 1, ends[0], ends[0] + 1, ends[0] + 2, ends[0] + 30];
        cuts.extend([ends[3], ends[3] + 1, ends[3] + 3, ends[5] - 1, whole.len() - 1, whole.len()]);
        for cut in cuts {
            fs::write(&table, &whole[..cut]).expect("it can be written");
            let output = run();
            assert_eq!(output.status.code(), Some(0), "cut at {cut}: {}", error(&output));
            assert!(fs::read(&table).expect("it is there") == whole, "cut at {cut} of {}", whole.len());
        }
        let output = run();
        assert!(error(&output).contains("rows are there already"), "{}", error(&output));
    }
}

#[test]
fn a_table_of_something_else_is_left_as_it_is() {
    let scratch = Scratch::new("sweep-other");
    let file = scratch.file("small.json", small().to_string());
    let table = scratch.path("table.csv");
    assert_eq!(faultline(&arguments(&file, &["--out", &table])).status.code(), Some(0));
    let before = fs::read(&table).expect("it was written");
    let seeds = ["sweep", &file, "--vary", VARY[0], "--vary", VARY[1], "--seeds", "3..6", "--out", &table];
    refused(&seeds, &["another sweep", "its seeds was [3,5], and now is [3,6]"]);
    refused(&["sweep", &file, "--vary", VARY[0], "--seeds", "3..5", "--out", &table], &["another sweep"]);
    refused(&arguments(&file, &["--slice", "1/2", "--out", &table]), &["its slice was [1,1]"]);
    let mut other = small();
    other["workload"]["keys"] = json!(101);
    let other = scratch.file("other.json", other.to_string());
    refused(&arguments(&other, &["--out", &table]), &["of another scenario"]);
    assert!(fs::read(&table).expect("it is there") == before);
    let notes = scratch.file("notes.csv", "a,b\n1,2\n");
    refused(&arguments(&file, &["--out", &notes]), &["notes.csv", "there is no", "plan.json"]);
    fs::write(&table, [&before[..], b"19,and,more\n"].concat()).expect("it can be written");
    refused(&arguments(&file, &["--out", &table]), &["its line 20 does not belong to this sweep"]);
    let nowhere = scratch.path("no-such-directory/table.csv");
    refused(&arguments(&file, &["--out", &nowhere]), &["cannot write"]);
}

#[test]
fn what_cannot_be_swept_is_refused_before_anything_runs() {
    no_plan(&["workload.rate=1"], &["workload.rate: there is no field `rate`", "did you mean `rate_per_s`?"]);
    no_plan(&["worklod.keys=1"], &["there is no field `worklod`", "did you mean `workload`?"]);
    no_plan(&["clusters.rng.r=1"], &["there is no cluster `rng`", "Sharded SQL, Gossip ring"]);
    no_plan(&["clusters[2].r=1"], &["clusters has 2 entries", "there is no [2]"]);
    no_plan(&["faults[0].at_ms=1"], &["faults is an empty list"]);
    no_plan(&["zones.a=1"], &["zones is a list of 3", "zones[0]"]);
    no_plan(&["workload[0]=1"], &["workload is no list"]);
    no_plan(&["workload..keys=1"], &["a step without a name"]);
    no_plan(&["clusters[x].r=1"], &["number in brackets"]);
    no_plan(&["=1"], &["the path is empty"]);
    no_plan(&["workload.keys"], &["PATH=VALUE"]);
    no_plan(&["workload.keys="], &["value 1 is empty"]);
    no_plan(&["workload.keys=5,,6"], &["value 2 is empty"]);
    no_plan(&["workload.payload_bytes=[1,2],[1"], &["value 2 is no JSON"]);
    no_plan(&["title=\"a\\nb\""], &["value 1 has a line break"]);
    no_plan(&["workload.keys=5", "workload.keys=6"], &["workload.keys varies twice"]);
    no_plan(&["clusters[1].r=1", "clusters.gossip ring.gossip_ring.r=2"], &["varies twice"]);
    no_plan(&["seed=1,2"], &["--seeds"]);
    no_plan(&["clusters=[]"], &["must stay the same"]);
    no_plan(&["clusters[0].name=Other"], &["must stay the same"]);
    no_plan(&["clusters[1].r=4,5"], &["none of the 2 combinations can be run", "r: is 4"]);
    no_plan(&["workload.keys=many"], &["keys: is the text \"many\"", "whole number"]);
    let values = |count: u32| (1..=count).map(|value| value.to_string()).collect::<Vec<_>>().join(",");
    no_plan(&[&format!("workload.keys={}", values(1_001))], &["1001 values; at most 1000"]);
    let (keys, rate) =
        (format!("workload.keys={}", values(200)), format!("workload.rate_per_s={}", values(200)));
    no_plan(&[&keys, &rate], &["40000 combinations", "at most 20000"]);
    let many = plan(&["workload.keys=1,2"], "1..600000").expect_err("too many").to_string();
    assert!(many.contains("1200000 runs"), "{many}");
    let paths: Vec<String> = (0..17).map(|number| format!("workload.keys={number}")).collect();
    let error = Plan::new(&scenario(), &paths, None).expect_err("too many").to_string();
    assert!(error.contains("17 paths"), "{error}");
    for (seeds, part) in [("5..1", "1..5"), ("a..b", "both included"), ("-1", "both included")] {
        let scratch = Scratch::new("sweep-seeds");
        let file = scratch.file("small.json", small().to_string());
        refused(&["sweep", &file, "--seeds", seeds], &["--seeds", part]);
        refused(&["sweep", &file, "--jobs", "0"], &["--jobs"]);
    }
}

#[test]
fn values_are_json_or_plain_texts_and_objects_are_made_on_the_way() {
    let plan = plan(
        &[
            "clusters.sharded_sql.reads=replica,{\"within_lag_ms\":5},\"primary\"",
            "clusters[0].retries.max=1",
            "workload.payload_bytes=[1,2],7",
        ],
        "1",
    )
    .expect("it is a plan");
    assert_eq!(plan.runs(), 6);
    let sql = |run: u64| {
        let tree = serde_json::to_value(plan.scenario_of(run).expect("it is valid")).expect("JSON");
        (tree["clusters"][0]["sharded_sql"].clone(), tree["workload"]["payload_bytes"].clone())
    };
    assert_eq!(sql(0).0["reads"], "replica");
    assert_eq!(sql(0).1, json!([1, 2]));
    assert_eq!(sql(3).0["reads"], json!({"within_lag_ms": 5.0}));
    assert_eq!(sql(5).0["reads"], "primary");
    assert_eq!(sql(5).0["retries"]["max"], 1);
    assert_eq!(sql(5).1, 7);
}

#[test]
fn a_row_names_the_figures_that_no_checker_covers() {
    let mut file: Value =
        serde_json::from_str(include_str!("../../static/scenarios/view-counter.json")).unwrap();
    file["duration_ms"] = json!(2_000);
    file["faults"] = json!([]);
    let plan = Plan::new(&parse(&file.to_string()).unwrap(), &[], Some("1".parse().unwrap())).unwrap();
    let table = Table::of(&plan);
    let cells = cells(&table.header(), &table.row(0));
    assert!(cell(&cells, "Views.unjudged").contains("stale_reads"), "{cells:?}");
}
