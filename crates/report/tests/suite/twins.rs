//! The same experiments on real servers and on the simulator.
//!
//! `tests/twins/simulated.json` has the simulated side and the figures that are compared, each with its band. The real side is
//! `tests/twins/recordings/`, or the folder in `FAULTLINE_RECORDINGS`. One function computes each figure for both sides.

use faultline_check::history::Operation;
use faultline_test_runs::{run, scenario};
use faultline_workload::operation::{Cause, ServedBy};
use serde::Deserialize;
use serde_json::{Value, json};
use std::path::PathBuf;

const TWINS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/twins");
const SLOW_MS: f64 = 500.0;

#[derive(Deserialize)]
struct Twin {
    name: String,
    about: String,
    duration_ms: f64,
    workload: Value,
    parts: Value,
    wires: Value,
    faults: Value,
    /// The period of the timer on whose phase the result depends. Repeated runs spread their faults over it.
    #[serde(default)]
    period_ms: f64,
    figures: Vec<Figure>,
}

#[derive(Deserialize)]
struct Figure {
    figure: String,
    of: String,
    /// The tolerance for a compared metric, or `None` if the real and simulated sides are known to differ, as
    /// the manual explains.
    band: Option<f64>,
    from_ms: Option<f64>,
    to_ms: Option<f64>,
}

/// The results of the real or the simulated experiment. Each request is (start, duration, kind, outcome).
#[derive(Deserialize)]
struct Side {
    requests: Vec<(f64, f64, String, String)>,
    facts: Value,
}

fn twins() -> Vec<Twin> {
    serde_json::from_str(&std::fs::read_to_string(format!("{TWINS}/simulated.json")).unwrap()).unwrap()
}

fn real(twin: &Twin) -> Side {
    let folder = std::env::var_os("FAULTLINE_RECORDINGS")
        .map_or(PathBuf::from(TWINS).join("recordings"), PathBuf::from);
    let path = folder.join(format!("{}.json", twin.name));
    serde_json::from_str(&std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{path:?}: {error}")))
        .unwrap()
}

/// Runs the simulated side of an experiment. An outage depends on a random timer, so it is the median over as
/// many runs as the real side has kills.
fn simulated(twin: &Twin, seed: u64) -> Side {
    let recorded = real(twin).facts;
    if let Some(runs) = recorded["runs"].as_u64() {
        return medians(twin, seed, runs);
    }
    if recorded.get("pool_bytes").is_some() {
        return lookups(twin, seed, &recorded);
    }
    let mut side = one_run(twin, seed, 0.0);
    if let Some(kills) = recorded["kills"].as_u64() {
        let killed_ms = twin.faults[0]["at_ms"].as_f64().unwrap();
        let outage_ms = |kill| {
            let requests = one_run(twin, seed * 1_000 + kill, 0.0).requests.into_iter();
            let later = requests.filter(|(begun_ms, _, _, outcome)| *begun_ms > killed_ms && outcome == "ok");
            later.map(|(begun_ms, took_ms, ..)| begun_ms + took_ms - killed_ms).fold(f64::INFINITY, f64::min)
        };
        let mut outages_ms: Vec<f64> = (0..kills).map(outage_ms).collect();
        outages_ms.sort_by(f64::total_cmp);
        side.facts["outage_ms"] = outages_ms[outages_ms.len() / 2].into();
    }
    side
}

/// Returns the median of each compared fact over runs whose faults are evenly spaced over the twin's period,
/// as in `tests/twins/repetition.mjs`.
fn medians(twin: &Twin, seed: u64, runs: u64) -> Side {
    let delay_ms = |number: u64| (twin.period_ms * (number as f64 + 0.5) / runs as f64).round();
    let sides: Vec<Side> =
        (0..runs).map(|number| one_run(twin, seed * 1_000 + number, delay_ms(number))).collect();
    let mut facts = json!({});
    for figure in &twin.figures {
        let mut values: Vec<f64> = sides.iter().map(|side| figure.of(side)).collect();
        values.sort_by(f64::total_cmp);
        facts[figure.figure.as_str()] = values[values.len() / 2].into();
    }
    Side { requests: Vec::new(), facts }
}

/// Runs lookups on a table with each number of rows that the real one had.
fn lookups(twin: &Twin, seed: u64, recorded: &Value) -> Side {
    let fact = |size: &str| {
        let parts = twin.parts.to_string().replace("ROWS", &recorded[format!("{size}_rows")].to_string());
        let session = run(scenario(&json!({
            "version": 1, "name": "twin", "title": "Twin", "seed": seed, "duration_ms": twin.duration_ms, "workload": twin.workload,
            "clusters": [{"design": {"parts": serde_json::from_str::<Value>(&parts).unwrap(), "wires": twin.wires}}],
        })));
        let run = &session.clusters()[0];
        let reads: u64 =
            run.spaces(run.database().unwrap().source().stores[0].part).map(|(_, space)| space.misses).sum();
        (format!("{size}_reads_per_lookup"), reads as f64 / run.recorder().counts.ok as f64)
    };
    Side { requests: Vec::new(), facts: ["half", "twice", "tenfold"].map(fact).into_iter().collect() }
}

/// Returns the times of the two successive successes that are furthest apart.
fn longest_gap_ms(requests: &[(f64, f64, String, String)]) -> (f64, f64) {
    let successes = requests.iter().filter(|(.., outcome)| outcome == "ok");
    let mut times_ms: Vec<f64> = successes.map(|(begun_ms, took_ms, ..)| begun_ms + took_ms).collect();
    times_ms.sort_by(f64::total_cmp);
    let gaps = times_ms.windows(2).map(|pair| (pair[0], pair[1]));
    gaps.max_by(|one, other| (one.1 - one.0).total_cmp(&(other.1 - other.0))).unwrap_or_default()
}

/// Runs the twin with all its faults `delay_ms` later.
fn one_run(twin: &Twin, seed: u64, delay_ms: f64) -> Side {
    let mut file = scenario(&json!({
        "version": 1, "name": "twin", "title": "Twin", "seed": seed, "duration_ms": twin.duration_ms, "workload": twin.workload,
        "clusters": [{"design": {"parts": twin.parts, "wires": twin.wires}}], "faults": twin.faults,
    }));
    for fault in &mut file.faults {
        fault.at_ms += delay_ms;
    }
    let fault_ms = file.faults.last().map_or(0.0, |fault| fault.at_ms);
    let lifted_ms = fault_ms + file.faults.last().and_then(|fault| fault.for_ms).unwrap_or(0.0);
    if twin.parts.get("members").is_some() {
        return Side { requests: Vec::new(), facts: super::watched_ring::facts(file) };
    }
    if twin.parts.get("jobs").is_some() {
        return Side { requests: Vec::new(), facts: super::watched_queue::facts(file) };
    }
    let session = run(file);
    let (run, patience_ms) = (&session.clusters()[0], session.scenario().workload.timeout_ms);
    let requests = run.history().filter_map(|operation| {
        let took_ms = operation.completed?.since(operation.invoked).as_ms_f64();
        let outcome = match operation.outcome.cause() {
            None if operation.served_by == ServedBy::Cache => "hit",
            None => "ok",
            Some(_) if took_ms >= patience_ms => "timed_out",
            Some(Cause::ConnectionRefused) => "refused",
            Some(_) => "error",
        };
        Some((operation.invoked.as_ms_f64(), took_ms, operation.kind.name().to_string(), outcome.to_string()))
    });
    let requests: Vec<_> = requests.collect();
    let (stop_ms, resume_ms) = longest_gap_ms(&requests);
    let origin = run.blueprint().design.parts.iter().position(|part| part.key == "origin");
    let at_origin = origin.map(|place| run.handled()[place]);
    let counts = run.recorder().transactions.as_ref().map(|ledger| ledger.counts).unwrap_or_default();
    let [commits, deadlocks, conflicts] =
        [counts.committed, counts.deadlocks, counts.serialization_failures].map(|count| count as f64);
    let percent = |part: f64| 100.0 * part / (commits + deadlocks + conflicts);
    let is_of_old_primary = |operation: &Operation| {
        operation.outcome.is_ok()
            && run.blueprint().directory.names[operation.endpoint.index()] == "db-mysql-1-1"
    };
    let acknowledged = run.history().filter(is_of_old_primary).filter_map(|operation| operation.completed);
    let old_primary_ms = acknowledged.map(|at| at.as_ms_f64() - lifted_ms).fold(0.0, f64::max);
    let facts = json!({
        "old_primary_acknowledges_ms": old_primary_ms,
        "acknowledged_lost": run.lost_acknowledged_writes(), "origin_requests": at_origin, "commits_per_s": commits * 1e3 / twin.duration_ms,
        "deadlocks_percent": percent(deadlocks), "serialization_failures_percent": percent(conflicts),
        "no_writes_ms": resume_ms - stop_ms, "writes_stop_ms": stop_ms - fault_ms, "writes_resume_ms": resume_ms - fault_ms,
    });
    Side { requests, facts }
}

impl Figure {
    fn means(&self, took_ms: f64, outcome: &str) -> bool {
        let is_ok = ["ok", "hit", "miss"].contains(&outcome);
        match self.of.as_str() {
            "all" => true,
            "failed" => !is_ok,
            "error" => !is_ok && outcome != "timed_out",
            "slow" => is_ok && took_ms > SLOW_MS,
            named => outcome == named,
        }
    }

    fn of(&self, side: &Side) -> f64 {
        let span = self.from_ms.unwrap_or(0.0)..self.to_ms.unwrap_or(f64::INFINITY);
        let all = || side.requests.iter().filter(|(begun_ms, ..)| span.contains(begun_ms));
        let meant = || all().filter(|(_, took_ms, _, outcome)| self.means(*took_ms, outcome));
        match self.figure.as_str() {
            // A recording of many reads has only their sum.
            "share" if side.requests.is_empty() => {
                side.facts["hits"].as_f64().unwrap() * 100.0 / side.facts["reads"].as_f64().unwrap()
            }
            "share" => meant().count() as f64 * 100.0 / all().count() as f64,
            "last_s" => meant().map(|(begun_ms, ..)| begun_ms / 1e3).fold(f64::NAN, f64::max),
            "median_ms" => {
                let mut times: Vec<f64> = meant().map(|(_, took_ms, ..)| *took_ms).collect();
                times.sort_by(f64::total_cmp);
                times.get(times.len() / 2).copied().unwrap_or(f64::NAN)
            }
            "lost_writes" => side.facts["acknowledged_lost"].as_f64().unwrap(),
            fact => side.facts[fact].as_f64().unwrap_or_else(|| panic!("there is no figure {fact}")),
        }
    }

    /// Formats a compared metric as cells of the manual's table.
    fn row(&self, real: f64, simulated: f64) -> String {
        let of = match self.of.as_str() {
            "all" => "requests",
            "failed" => "failures",
            "error" => "errors",
            "slow" => "answers after more than 0.5 s",
            "hit" => "cache hits",
            "timed_out" => "time-outs",
            _ => "refusals",
        };
        let (what, unit, places) = match self.figure.as_str() {
            "share" => (of.to_string(), " %", 1),
            "last_s" => (format!("last of the {of}"), " s", 1),
            "median_ms" => (format!("median time of {of}"), " ms", 0),
            "outage_ms" => ("median time until a write succeeds".to_string(), " ms", 0),
            "no_writes_ms" => ("time without writes".to_string(), " ms", 0),
            "old_primary_acknowledges_ms" => {
                ("time in which the old primary acknowledges writes".to_string(), " ms", 0)
            }
            "writes_stop_ms" => ("time until writes stop".to_string(), " ms", 0),
            "writes_resume_ms" => ("time until writes resume".to_string(), " ms", 0),
            "first_knows_dead_ms" => ("first node knows that it is dead".to_string(), " ms", 0),
            "last_knows_dead_ms" => ("last node knows that it is dead".to_string(), " ms", 0),
            "first_knows_alive_ms" => ("first node knows that it is alive".to_string(), " ms", 0),
            "last_knows_alive_ms" => ("last node knows that it is alive".to_string(), " ms", 0),
            "origin_requests" => ("requests that reach the origin".to_string(), "", 0),
            "commits_per_s" => ("commits a second".to_string(), "", 1),
            "deadlocks_percent" => ("deadlocks".to_string(), " %", 1),
            "serialization_failures_percent" => ("serialization failures".to_string(), " %", 1),
            "redelivery_ms" => ("time until its first message comes again".to_string(), " ms", 0),
            "redelivered" => ("messages that come again".to_string(), "", 0),
            "deliveries" => ("deliveries".to_string(), "", 0),
            "dead_letter_ms" => ("time until it is a dead letter".to_string(), " ms", 0),
            "half_reads_per_lookup" => ("pages read per lookup, table of half the pool".to_string(), "", 2),
            "twice_reads_per_lookup" => ("the same, twice the pool".to_string(), "", 2),
            "tenfold_reads_per_lookup" => ("the same, ten times the pool".to_string(), "", 2),
            "p99_ms" => ("p99 from publishing to done".to_string(), " ms", 0),
            _ => ("acknowledged writes lost".to_string(), "", 0),
        };
        let span =
            self.from_ms.zip(self.to_ms).map(|(from, to)| format!(", {} to {} s", from / 1e3, to / 1e3));
        format!(
            "{what}{} | {real:.places$}{unit} | {simulated:.places$}{unit} | {}",
            span.unwrap_or_default(),
            self.band.map_or("differs".to_string(), |band| format!("±{band}"))
        )
    }
}

fn assert_agree(seed: u64) -> String {
    let mut apart = Vec::new();
    let mut table = "| experiment | figure | real | simulated | band |\n|---|---|---|---|---|\n".to_string();
    for twin in twins() {
        let sides = (real(&twin), simulated(&twin, seed));
        for (place, figure) in twin.figures.iter().enumerate() {
            let (real, simulated) = (figure.of(&sides.0), figure.of(&sides.1));
            let (about, row) =
                (if place == 0 { twin.about.as_str() } else { "" }, figure.row(real, simulated));
            if figure.band.is_some_and(|band| (real - simulated).abs() > band) || (real - simulated).is_nan()
            {
                apart.push(format!("{}, seed {seed}: {row}", twin.name));
            }
            table += &format!("| {about} | {row} |\n");
        }
    }
    assert!(apart.is_empty(), "figure | real | simulated | band\n{}", apart.join("\n"));
    table
}

/// Seed 1 is compared in `the_manual_shows_both_sides_as_they_are`.
#[test]
#[ignore = "cargo xtask test --long seeds"]
fn twins_agree_within_their_bands() {
    (2..=3).for_each(|seed| drop(assert_agree(seed)));
}

#[test]
fn every_recording_has_a_twin() {
    let files = std::fs::read_dir(format!("{TWINS}/recordings")).unwrap();
    let mut recorded: Vec<String> =
        files.map(|file| file.unwrap().file_name().into_string().unwrap()).collect();
    let mut expected: Vec<String> = twins().iter().map(|twin| format!("{}.json", twin.name)).collect();
    recorded.sort();
    expected.sort();
    assert_eq!(recorded, expected);
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn the_results_show_both_sides_as_they_are() {
    let table = assert_agree(1);
    assert!(
        include_str!("../../../../tests/twins/results.md").contains(&table),
        "tests/twins/results.md has to have:\n{table}"
    );
}
