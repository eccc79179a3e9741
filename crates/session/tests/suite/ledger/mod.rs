//! Tests the write ledger against an oracle, and against properties that its verdicts must have.

mod bookmarks;
mod drawn;
mod oracle;
mod regressions;

use drawn::{open, run};
use faultline_engine::{SimDuration, SimTime};
use faultline_ledger::loss::LossCause;
use faultline_session::Session;
use faultline_session::lookback::{Lookback, Stretch, Wanted};
use faultline_test_worlds::seeds::seeds_asked_for;
use oracle::Oracle;
use serde_json::{Value, json};
use std::collections::BTreeSet;

fn lost(session: &Session) -> u64 {
    session.clusters()[0].lost_acknowledged_writes()
}

/// Replays a run while the ledger lists writes, and returns the ids of those that it calls lost.
fn listed_as_lost(whole: &Session) -> BTreeSet<u64> {
    let stretch = Stretch { cluster: 0, from: SimTime::ZERO, to: whole.end(), wanted: Wanted::Writes };
    let mut replay = Lookback::new(whole, stretch);
    while !replay.run_until(SimTime::MAX) {}
    let lost =
        whole.clusters()[0].history().filter(|write| replay.cluster().loss_of(write.key, write.id).is_some());
    lost.map(|write| write.id.0).collect()
}

/// Compares the ledger with the oracle, and returns how many writes were lost.
fn compare(tree: Value) -> Result<u64, String> {
    let seed = &tree["seed"];
    let whole = run(&tree);
    let history: Vec<_> = whole.clusters()[0].history().collect();
    let (mut session, mut oracle) =
        (open(&tree), Oracle::new(tree["workload"]["keys"].as_u64().unwrap() as usize, &history));
    while session.step() {
        oracle.look(&session.clusters()[0]);
    }
    oracle.look(&session.clusters()[0]);
    assert_eq!(
        (session.trace_hash(), lost(&session)),
        (whole.trace_hash(), lost(&whole)),
        "seed {seed}: steps changed the run"
    );
    let (cluster, expected) = (&whole.clusters()[0], oracle.lost());
    let balance = cluster.balance().expect("a design has a ledger");
    let accounted = balance.kept
        + balance.overwritten
        + balance.conflicted
        + balance.waiting
        + balance.expired
        + balance.lost;
    assert_eq!(
        (accounted, balance.acknowledged),
        (cluster.recorder().acknowledged_writes(), accounted),
        "seed {seed}: {balance:?}"
    );
    assert_eq!(cluster.losses().iter().map(|loss| loss.writes).sum::<u64>(), balance.lost, "seed {seed}");
    let is_visible_counted = oracle.missed_by_reads() as u64 <= balance.lost + balance.waiting;
    if balance.lost == expected.len() as u64 && is_visible_counted {
        let named = BTreeSet::from_iter(expected.iter().map(|write| write.id.0));
        assert!(
            balance.lost == 0 || listed_as_lost(&whole) == named,
            "seed {seed}: the ledger names other writes"
        );
        return Ok(balance.lost);
    }
    let expected: Vec<_> =
        expected.iter().map(|write| (write.key, write.completed.unwrap_or_default().0 / 1_000_000)).collect();
    let found: Vec<_> =
        cluster.losses().iter().map(|loss| (loss.at.0 / 1_000_000, loss.cause, loss.writes)).collect();
    Err(format!(
        "seed {seed}: the ledger has {} {found:?}, the oracle {} {expected:?}\n{tree}",
        balance.lost,
        expected.len()
    ))
}

fn agree_with_the_oracle(seeds: impl IntoIterator<Item = u64>) {
    agree_in(seeds.into_iter().map(drawn::with_faults));
}

fn agree_in(runs: impl Iterator<Item = Value>) {
    let (agreed, differed): (Vec<_>, Vec<_>) = runs.map(compare).partition(Result::is_ok);
    let runs = agreed.len() as u64;
    let differed: Vec<String> = differed.into_iter().filter_map(Result::err).collect();
    assert!(differed.is_empty(), "{} runs differ:\n{}", differed.len(), differed.join("\n"));
    let with_losses = agreed.iter().flatten().filter(|lost| **lost > 0).count() as u64;
    assert!(
        with_losses * 8 >= runs,
        "only {with_losses} of {runs} runs lose a write, so little was compared"
    );
}

#[test]
fn the_ledger_counts_what_the_oracle_counts() {
    agree_with_the_oracle(1..25);
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn the_ledger_counts_what_the_oracle_counts_in_thousands_of_runs() {
    let asked = seeds_asked_for();
    agree_with_the_oracle(asked.start..asked.start + (asked.end - asked.start) * 10);
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn the_ledger_counts_what_the_oracle_counts_also_when_it_forgets_old_writes() {
    let asked = seeds_asked_for();
    agree_in((asked.start..asked.start + (asked.end - asked.start).div_ceil(10)).map(drawn::busy));
}

/// Runs a scenario until a time, and returns its trace hash and the time, cause and size of each loss.
fn verdict(tree: &Value, until: SimTime) -> (u64, Vec<(SimTime, LossCause, u64)>) {
    let mut session = open(tree);
    session.run_until(until);
    let run = &session.clusters()[0];
    (run.trace_hash(), run.losses().iter().map(|loss| (loss.at, loss.cause, loss.writes)).collect())
}

fn no_alarm_without_a_fault(seeds: std::ops::Range<u64>) {
    for seed in seeds {
        let tree = drawn::with_copies(seed);
        let session = run(&tree);
        let run = &session.clusters()[0];
        assert!(
            run.balance().is_some_and(|balance| balance.acknowledged > 50),
            "seed {seed}: little was written"
        );
        // A queue without order can let an earlier write win. The oracle confirms such losses in the test above.
        assert!(
            run.losses().iter().all(|loss| loss.cause.is_by_another_write()),
            "seed {seed}: {:?}\n{tree}",
            run.losses()
        );
        for copy in run.copies() {
            assert_eq!(
                (copy.missing, copy.repeated, copy.orphaned),
                (0, 0, 0),
                "seed {seed}: {copy:?}\n{tree}"
            );
            assert!(copy.applied > 20 && copy.waiting < 60, "seed {seed}: {copy:?}\n{tree}");
        }
    }
}

#[test]
fn a_run_without_a_fault_raises_no_alarm() {
    no_alarm_without_a_fault(1..25);
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn a_run_without_a_fault_raises_no_alarm_many() {
    no_alarm_without_a_fault(seeds_asked_for());
}

#[test]
fn the_same_trace_has_the_same_losses_whatever_the_duration_the_buckets_and_the_title() {
    let (mut compared, until) = (0, SimTime::from_ms(drawn::DURATION_MS.into()));
    for seed in 1..13 {
        let (tree, mut other) = (drawn::with_faults(seed), drawn::with_faults(seed));
        // The buckets of a run follow from its duration.
        other["duration_ms"] = json!(1_200_000);
        other["title"] = json!("Another");
        other["clusters"][0]["design"]["name"] = json!("Renamed");
        assert_ne!(open(&tree).bucket(), open(&other).bucket());
        assert_eq!(verdict(&tree, until), verdict(&other, until), "seed {seed}");
        compared += verdict(&tree, until).1.len();
    }
    assert!(compared >= 3, "only {compared} losses were compared");
}

fn of_design(parts: Value, wires: Value, workload: Value, faults: Value) -> Value {
    json!({
        "version": 1, "name": "own", "title": "Own", "duration_ms": 20_000, "workload": workload, "faults": faults,
        "clusters": [{"design": {"parts": parts, "wires": wires}}],
    })
}

#[test]
fn lost_updates_of_a_ring_are_what_its_counter_lacks() {
    let workload = json!({"rate_per_s": 400, "reads": 0, "keys": 1, "counts": true});
    let quiet = json!([{"at_ms": 15_000, "do": {"partition": {"groups": [{"parts": ["people"]}, {"parts": ["ring"]}]}}}]);
    for versions in ["last_write_wins", "g_counter"] {
        let parts = json!({"people": {"users": {}}, "ring": {"ring": {"versions": versions}}});
        let session = run(&of_design(parts, json!([["people", "ring"]]), workload.clone(), quiet.clone()));
        let run = &session.clusters()[0];
        let (balance, counted) =
            (run.balance().unwrap(), run.row_left(0).unwrap().shown().content.number.unwrap() as u64);
        // The cut leaves the outcome of the last few writes unknown, and these may have been counted.
        let surviving = balance.acknowledged - balance.lost;
        assert!((surviving..=surviving + 3).contains(&counted), "{versions}: {counted} for {balance:?}");
        assert_eq!(balance.lost > 100, versions == "last_write_wins", "{balance:?}");
    }
}

/// Asserts that a counter includes exactly the additions that are not lost, and perhaps some with an unknown
/// outcome.
fn lost_updates_are_what_the_counter_lacks(runs: impl IntoIterator<Item = Value>) {
    for tree in runs {
        let (seed, session) = (&tree["seed"], run(&tree));
        let run = &session.clusters()[0];
        let (balance, counted) =
            (run.balance().unwrap(), run.row_left(0).unwrap().shown().content.number.unwrap() as u64);
        let before_the_cut =
            run.history().filter(|done| done.invoked < SimTime::from_ms(drawn::QUIET_FROM_MS));
        let unknown =
            before_the_cut.filter(|done| done.kind.is_write() && !done.outcome.is_ok()).count() as u64;
        let surviving = balance.acknowledged - balance.lost;
        assert!(
            (surviving..=surviving + unknown).contains(&counted),
            "seed {seed}: {counted} for {balance:?}, {unknown} unknown"
        );
        assert!(balance.lost > 0 && balance.waiting == 0, "seed {seed}: {balance:?}");
    }
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn lost_updates_are_what_the_counter_lacks_many() {
    lost_updates_are_what_the_counter_lacks(seeds_asked_for().map(drawn::counting_ring));
}

#[test]
fn forgetting_old_writes_does_not_change_which_were_overtaken() {
    // Workers take the backlog of an unordered queue, so that late writes overtake some of those that the ledger could forget.
    let parts = json!({
        "people": {"users": {}}, "app": {"service": {}}, "queue": {"queue": {"ordered": false, "visibility_ms": 2_000}},
        "workers": {"workers": {"nodes": 2, "start_ms": 200}}, "db": {"database": {}},
    });
    let wires =
        json!([["people", "app"], ["app", "db"], ["app", "queue"], ["workers", "queue"], ["workers", "db"]]);
    let kill = json!({"kill": {"nodes": {"parts": ["workers"]}}});
    let faults =
        json!([{"at_ms": 500, "for_ms": 1_000, "do": kill}, {"at_ms": 1_720, "for_ms": 100, "do": kill}]);
    let mut tree =
        of_design(parts, wires, json!({"rate_per_s": 400, "reads": 0, "keys": 30, "zipf_theta": 0}), faults);
    (tree["duration_ms"], tree["seed"]) = (json!(4_500), json!(1));
    assert!(compare(tree).unwrap() > 100);
}

#[test]
fn a_row_that_has_expired_is_not_lost_and_not_stale() {
    let workload = json!({"rate_per_s": 40, "reads": 0.5, "keys": 200, "zipf_theta": 0});
    let kill = json!([{"at_ms": 15_000, "for_ms": 100, "do": {"kill": {"nodes": {"parts": ["memory"]}}}}]);
    let outcome = |expire_ms: u32, faults: &Value| {
        let parts = json!({"people": {"users": {}}, "app": {"service": {}}, "memory": {"cache": {"expire_ms": expire_ms}}});
        let session = run(&of_design(
            parts,
            json!([["people", "app"], ["app", "memory"]]),
            workload.clone(),
            faults.clone(),
        ));
        (session.clusters()[0].balance().unwrap(), session.clusters()[0].recorder().counts.stale_reads)
    };
    let (calm, stale_reads) = outcome(1_000, &json!([]));
    assert!(calm.lost == 0 && stale_reads == 0 && calm.expired > 300, "{calm:?}, {stale_reads} stale");
    // The crash takes only the rows of the last second.
    let ((short, _), (long, _)) = (outcome(1_000, &kill), outcome(60_000, &kill));
    assert!((5..40).contains(&short.lost) && long.lost > 250, "{short:?} {long:?}");
}

#[test]
fn a_write_that_only_a_backup_has_waits_and_the_others_are_lost() {
    let backups = json!({"snapshot_every_ms": 60_000, "binlog_every_ms": 4_000});
    let parts = json!({"people": {"users": {}}, "db": {"database": {"backups": backups, "replicas": 1, "config_nodes": 1}}});
    let servers = json!({"nodes": ["db-mysql-1-1", "db-mysql-1-2"]});
    let wipe = json!([{"at_ms": 10_000, "do": {"crash": {"nodes": servers, "disk_lost": true}}}]);
    let session =
        run(&of_design(parts, json!([["people", "db"]]), json!({"rate_per_s": 50, "reads": 0}), wipe));
    let balance = session.clusters()[0].balance().unwrap();
    assert!(balance.waiting > 300 && (1..200).contains(&balance.lost), "{balance:?}");
    assert_eq!(balance.waiting + balance.lost, balance.acknowledged);
}

#[test]
fn the_memory_of_the_ledger_does_not_grow_with_the_length_of_a_run() {
    for seed in 1..9 {
        let mut tree = drawn::with_copies(seed);
        tree["duration_ms"] = json!(120_000);
        tree["workload"]["rate_per_s"] = json!(100);
        let mut session = Session::open(drawn::scenario(&tree), None, Vec::new(), None).expect("it is valid");
        session.without_checkpoints();
        let mut most_until = |end_ms: u64| {
            let mut most = 0;
            while session.now() < SimTime::from_ms(end_ms) {
                session.run_until(session.now() + SimDuration::from_ms(1_000));
                most = most.max(session.clusters()[0].writes_remembered());
            }
            most
        };
        let (early, late) = (most_until(30_000), most_until(120_000));
        assert!(
            late < early * 3 / 2,
            "seed {seed}: {early} writes in the first quarter, and {late} later\n{tree}"
        );
    }
}

#[test]
fn additions_that_a_service_works_out_are_lost_if_the_row_lacks_them() {
    let direct = json!([["people", "app"], ["app", "store"]]);
    let queued = json!([
        ["people", "app"],
        ["app", "store"],
        ["app", "queue"],
        ["workers", "queue"],
        ["workers", "store"]
    ]);
    let (alone, batched) = (json!(["add 1 to likes"]), json!(["begin", "add 1 to likes", "commit"]));
    for (store, wires, steps, loses) in [
        (json!({"ring": {}}), &direct, &alone, true),
        (json!({"ring": {}}), &direct, &batched, true),
        (json!({"object_store": {}}), &direct, &alone, true),
        (json!({"database": {}}), &queued, &alone, true),
        (json!({"database": {}}), &direct, &alone, false),
        (json!({"cache": {}}), &direct, &alone, false),
    ] {
        let mut parts = json!({"people": {"users": {}}, "app": {"service": {}}, "store": store});
        if wires == &queued {
            (parts["queue"], parts["workers"]) = (json!({"queue": {}}), json!({"workers": {}}));
        }
        let workload = json!({"rate_per_s": 150, "keys": 1, "data": {"likes": {"initial": 0}}, "requests": {"like": {"steps": steps}}});
        let quiet = json!([{"at_ms": 9_000, "do": {"partition": {"groups": [{"parts": ["people"]}, {"parts": ["app"]}]}}}]);
        let mut tree = of_design(parts, wires.clone(), workload, quiet);
        tree["duration_ms"] = json!(12_000);
        let session = run(&tree);
        let run = &session.clusters()[0];
        let (balance, counted) = (run.balance().unwrap(), run.final_value(0).unwrap() as u64);
        // The cut leaves the outcome of the last few additions unknown.
        let surviving = balance.acknowledged - balance.lost;
        assert!((surviving..=surviving + 3).contains(&counted), "{store} {steps}: {counted} for {balance:?}");
        assert_eq!(balance.lost > 50, loses, "{store} {steps}: {balance:?}");
    }
}
