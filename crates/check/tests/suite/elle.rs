//! Tests of the Elle-style checker: anomalies, accepted syntax, and rejected input.

use faultline_check::dependencies::Level;
use faultline_check::elle::Workload::{ListAppend, RwRegister};
use faultline_check::elle::{IsolationCheck, Workload};
use faultline_check::linearizability::HistoryVerdict;
use serde_json::{Value, json};
use std::io::Write;

/// Expands a shorthand to EDN transaction steps: `ax1ry12wz3` appends 1 to x, reads y as `[1 2]`, and writes
/// 3 to z.
fn steps(short: &str, workload: Workload) -> String {
    let (mut letters, mut steps) = (short.chars().peekable(), String::new());
    while let (Some(function), Some(key)) = (letters.next(), letters.next()) {
        let digits: String = std::iter::from_fn(|| letters.next_if(char::is_ascii_digit))
            .flat_map(|digit| [digit, ' '])
            .collect();
        steps += &match function {
            'a' => format!("[:append :{key} {digits}]"),
            _ if digits.is_empty() => format!("[:r :{key} nil]"),
            'r' if workload == ListAppend => format!("[:r :{key} [{digits}]]"),
            _ => format!("[:{function} :{key} {digits}]"),
        };
    }
    steps
}

/// Checks a history in which one process runs the given transactions in sequence.
fn check(transactions: &[&str], workload: Workload, level: Level) -> IsolationCheck {
    let mut text = String::new();
    for transaction in transactions {
        let (end, short) = match transaction.split_once(':') {
            Some(("FAILED", short)) => ("fail", short),
            Some((_, short)) => ("info", short),
            None => ("ok", *transaction),
        };
        for kind in ["invoke", end] {
            text += &format!("{{:process 0 :type :{kind} :f :txn :value [{}]}}\n", steps(short, workload));
        }
    }
    IsolationCheck::new(&text, None, workload, level).expect("the history can be read")
}

#[test]
fn labelled_histories_get_their_anomalies_and_weakest_levels() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../shared/validation/elle.json");
    let Ok(text) = std::fs::read_to_string(path) else {
        // The test harness would swallow `eprintln!`.
        return writeln!(std::io::stderr(), "skipped: there is no ../shared/validation").expect("it is open");
    };
    let words = |list: &Value| serde_json::from_value::<Vec<String>>(list.clone()).expect("a list of texts");
    let sorted = |list: &Value| words(list).into_iter().collect::<std::collections::BTreeSet<_>>();
    let file: Value = serde_json::from_str(&text).expect("it is JSON");
    for case in file["cases"].as_array().expect("it has cases") {
        let transactions = words(&case["txns"]);
        let transactions: Vec<&str> = transactions.iter().map(String::as_str).collect();
        let checked = check(&transactions, ListAppend, Level::Serializable);
        let said: Value = serde_json::from_str(&checked.to_json()).expect("it is JSON");
        assert_eq!(said["verdict"], "violated", "{case}");
        assert_eq!(sorted(&said["anomaly_types"]), sorted(&case["anomaly_types"]), "{case}\n{checked}");
        assert_eq!(sorted(&said["not"]), sorted(&case["weakest_models_violated"]), "{case}\n{checked}");
    }
}

#[test]
fn each_anomaly_is_found_at_the_levels_that_forbid_it() {
    for (history, level, expected) in [
        ("FAILED:ax1 ax2 rx12", "read_committed", "G1a dirty-update"),
        ("FAILED:ax1 ax2 rx12", "read-uncommitted", ""),
        ("INFO:ax1 INFO:ax2ry rx1", "strict-serializable", ""),
        ("INFO:ax1ay1 rx1ry", "PL-SI", "G-single-item"),
        ("FAILED:ax1 ax1 rx1", "serializable", ""),
        ("ax1 rx11", "read-uncommitted", "duplicate-elements"),
        ("rx7", "read-uncommitted", "garbage-read"),
        ("ax1rx", "serializable", "internal"),
        ("ax1rx", "repeatable-read", ""),
        ("rx1ax1", "read-committed", "future-read"),
        ("ax1 rx", "serializable", ""),
        ("ax1 rx", "strong-session-serializable", "G-single-item-process"),
        ("ax1 rx", "strong-snapshot-isolation", "G-single-item-realtime"),
        ("ax2 ax1 rx12", "strong-read-uncommitted", "G0-realtime"),
        ("rx1 ax1", "strong-serializable", "G1c-realtime"),
        ("rxay1 ryax1", "snapshot-isolation", ""),
        ("rxax1 rxax2 rxax3 rxax4 rxax5 rxax6", "serializable", "G2-item lost-update"),
        ("rx rx rx rx rxax1 ax2 ax3 ax4 ax5", "serializable", ""),
        ("wx1ry1 wy1rx1", "read-committed", "G1c"),
        ("wx1wx2 rx1", "read-committed", "G1b"),
        ("FAILED:wx1 rx1", "read-committed", "G1a"),
        ("wx1 wx2rx1", "serializable", "internal"),
        ("wx1wy1 rx1ry1wx2 rx1ry1wy2", "serializable", "G2-item"),
        ("wx1 rx1wx2 rx1wx3", "snapshot-isolation", "lost-update"),
        ("rx2wx1 rx1wx2", "serializable", "G1c cyclic-versions"),
        ("wx1 wx2 rx1", "serializable", ""),
        ("wx1 wx2 rx1", "strong-session-serializable", "G-single-item-process"),
        ("wx1 wx2 rx1", "strict-serializable", "G-single-item-realtime"),
    ] {
        let workload = if history.contains('w') { RwRegister } else { ListAppend };
        let checked =
            check(&history.split(' ').collect::<Vec<_>>(), workload, level.parse().expect("a level"));
        assert_eq!(checked.anomaly_types.join(" "), expected, "{history} at {level}\n{checked}");
        assert_eq!(checked.verdict == HistoryVerdict::Ok, expected.is_empty(), "{history} at {level}");
    }
    assert_eq!(check(&["ax1"], ListAppend, Level::Serializable).verdict, HistoryVerdict::Unknown);
}

#[test]
fn every_level_is_known_by_its_name_and_forbids_what_weaker_ones_do() {
    for (place, level) in Level::all().enumerate() {
        assert_eq!(
            (level as usize, level.name().parse(), json!(level)),
            (place, Ok(level), json!(level.name()))
        );
        for weaker in Level::all().filter(|other| level.implies(*other)) {
            assert!(
                weaker.shape() <= level.shape() && weaker.order() <= level.order(),
                "{level:?}, {weaker:?}"
            );
        }
        assert!(Level::StrictSerializable.implies(level), "{level:?}");
    }
}

#[test]
fn the_smallest_cycle_is_drawn() {
    let text =
        check(&["rxay1", "ryaz1", "rzax1", "rpaq1", "rqap1"], ListAppend, Level::RepeatableRead).to_string();
    let drawn = "
  ┌─▶ T4 (line 8): read :p = [], append 1 to :q
  │    │ rw :p: T4 did not see the write of T5
  │    ▼
  │   T5 (line 10): read :q = [], append 1 to :p
  │    │ rw :q: T5 did not see the write of T4
  └────┘
";
    assert!(text.starts_with("not repeatable-read") && text.contains(drawn), "{text}");
    assert!(text.contains("write skew (G2-item), in at least 5") && text.contains("PostgreSQL"), "{text}");
}

#[test]
fn every_spelling_of_a_history_gets_the_same_verdict() {
    let edn = [
        r#"{:process 0, :type :ok, :value [[:r "k" nil] [:append 1.5 :a]]}"#,
        r#"{:process :nemesis, :type :info, :f :kill, :value {"n1" #{:a}}}"#,
        r#"{:process 1, :type :ok, :f :txn, :value [[:r 1.5 []] [:append "k" true]]}"#,
    ];
    let json = [
        r#"{"process": 0, "type": "ok", "value": [["r", "k", null], ["append", 1.5, "a"]]}"#,
        r#"{"process": "nemesis", "type": "info", "f": "kill", "value": null}"#,
        r#"{"process": 1, "type": ":ok", "f": "txn", "value": [[":r", 1.5, []], ["append", "k", true]]}"#,
    ];
    let records = edn.map(|event| format!("#jepsen.history.Op{event}")).join("\n");
    for text in [
        edn.join("\n"),
        format!("[{}]", edn.join(" ")),
        records,
        json.join("\n"),
        format!("[\n{}\n]", json.join(",\n")),
    ] {
        let checked = IsolationCheck::new(&text, None, ListAppend, Level::Serializable).expect(&text);
        assert_eq!(checked.anomaly_types, ["G2-item"], "{text}");
    }
}

#[test]
fn a_history_that_cannot_be_checked_is_refused_with_its_line() {
    let event = |kind: &str, value: &str| format!("{{:process 0 :type :{kind} :value {value}}}\n");
    for (text, expected) in [
        (String::new(), "no transaction"),
        (event("ok", "[[:append :x 1]]").repeat(2), "line 2: `1` is written to key `:x` again, as in line 1"),
        (event("invoke", "[]").repeat(2), "line 2: process 0 asks again"),
        (event("ok", "[[:w :x 1]]"), "--model rw-register"),
        (event("ok", "[[:r :x 1]]"), "[:r key list]"),
        (event("ok", "[[:r]]"), "line 1: found `[:r]`"),
        (event("ok", "3"), "line 1: its value is `3`"),
        (event("done", "[]"), "a :type of"),
        (event("ok", &"[".repeat(100_000)), "deep"),
        (event("ok", &("#a ".repeat(100_000) + "1")), "tags in a row"),
        ("{\"type\": \"ok\",\n\"value\": [".to_string(), "line 2: this is no JSON"),
    ] {
        let error = IsolationCheck::new(&text, None, ListAppend, Level::Serializable).expect_err(expected);
        assert!(error.to_string().contains(expected), "{error}");
    }
}

/// Generates a history whose transactions each read one list and append to another. A read misses up to `lag`
/// recent appends.
fn long_history(transactions: u64, lag: u64) -> String {
    let mut draw = crate::every_order::draws(1);
    let (mut lists, mut text) = (vec![Vec::new(); transactions as usize / 10 + 8], String::new());
    for number in 0..transactions {
        let [read, written] = [(); 2].map(|()| (number / 10 + draw(8)) as usize);
        let seen = &lists[read][..lists[read].len().saturating_sub(draw(lag + 1) as usize)];
        for (kind, seen) in [("invoke", "nil".to_string()), ("ok", format!("{seen:?}"))] {
            let value = format!("[[:r {read} {seen}] [:append {written} {number}]]");
            text += &format!("{{:process {}, :type :{kind}, :f :txn, :value {value}}}\n", number % 10);
        }
        lists[written].push(number);
    }
    text
}

fn verdict_of_long(transactions: u64, lag: u64) -> HistoryVerdict {
    let text = long_history(transactions, lag);
    IsolationCheck::new(&text, None, ListAppend, Level::StrictSerializable).expect("it can be read").verdict
}

#[test]
fn a_serial_history_is_strictly_serializable_and_one_with_stale_reads_is_not() {
    assert_eq!([0, 3].map(|lag| verdict_of_long(1_000, lag)), [HistoryVerdict::Ok, HistoryVerdict::Violated]);
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn a_hundred_thousand_transactions_full_of_anomalies_are_checked() {
    assert_eq!(verdict_of_long(100_000, 3), HistoryVerdict::Violated);
}
