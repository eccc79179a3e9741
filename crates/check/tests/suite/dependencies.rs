//! Histories with versions, as the simulator records them.

use faultline_check::dependencies::TransactionOutcome::{Aborted, Committed, Unknown};
use faultline_check::dependencies::{
    Access, Findings, Level, Transaction, TransactionOutcome, check_versioned,
};

fn read(key: u32, write: u64) -> Access {
    Access::Read { key, write, version: write }
}

fn write(key: u32, write: u64) -> Access {
    Access::Write { key, write, version: write, overwrote: None }
}

fn check(history: Vec<(TransactionOutcome, Vec<Access>)>) -> Findings {
    let transactions: Vec<_> = (10..)
        .zip(history)
        .map(|(id, (outcome, accesses))| Transaction { id, fate: outcome, accesses })
        .collect();
    check_versioned(&transactions)
}

fn committed(history: Vec<Vec<Access>>) -> Findings {
    check(history.into_iter().map(|accesses| (Committed, accesses)).collect())
}

fn names(findings: &Findings) -> Vec<&str> {
    findings.anomalies.iter().map(|anomaly| anomaly.pattern.name()).collect()
}

#[test]
fn anomalies_get_the_words_of_the_lecture() {
    for (history, expected) in [
        (vec![vec![write(0, 1), write(1, 2)], vec![write(0, 2), write(1, 1)]], "dirty write"),
        (vec![vec![write(0, 1), write(0, 2)], vec![read(0, 1)]], "intermediate read"),
        (vec![vec![write(0, 1), read(1, 1)], vec![write(1, 1), read(0, 1)]], "circular information flow"),
        (vec![vec![read(0, 0), write(0, 1)], vec![read(0, 0), write(0, 2)]], "lost update"),
        (vec![vec![read(0, 5), write(0, 6)], vec![read(0, 5), write(0, 7)]], "lost update"),
        (vec![vec![write(0, 1)], vec![read(0, 0), read(0, 1)]], "non-repeatable read"),
        (vec![vec![write(0, 1), write(1, 1)], vec![read(0, 0), read(1, 1)]], "read skew"),
        (vec![vec![read(0, 0), write(1, 1)], vec![read(1, 0), write(0, 1)]], "write skew"),
        (
            vec![
                vec![write(0, 1)],
                vec![write(1, 1)],
                vec![read(0, 1), read(1, 0)],
                vec![read(0, 0), read(1, 1)],
            ],
            "long fork",
        ),
    ] {
        assert_eq!(names(&committed(history)), [expected]);
    }
}

#[test]
fn an_unknown_transaction_counts_once_a_committed_one_has_seen_it() {
    let blind = |key| Access::Write { key, write: 1, version: 0, overwrote: None };
    let with = |outcome, other| {
        check(vec![
            (outcome, vec![read(1, 0), blind(0)]),
            (Committed, vec![read(0, 0), write(1, 1)]),
            (Committed, other),
        ])
    };
    let over = Access::Write { key: 0, write: 2, version: 2, overwrote: Some((1, 1)) };
    assert_eq!(with(Unknown, vec![]).anomalies, []);
    assert_eq!(names(&with(Unknown, vec![read(0, 1)])), ["write skew"]);
    assert_eq!(names(&with(Unknown, vec![over])), ["write skew"]);
    assert_eq!(names(&with(Aborted, vec![over])), ["dirty write"]);
    let dirty = with(Aborted, vec![read(0, 1)]);
    let edge = dirty.anomalies[0].cycle[0];
    assert_eq!((names(&dirty), edge.from, edge.to), (vec!["dirty read"], 10, 12));
}

#[test]
fn two_patterns_of_a_kind_stay_apart_and_windows_add_up() {
    let mut findings = committed(vec![
        vec![read(0, 0), write(0, 1), write(1, 1), write(2, 1)],
        vec![read(0, 0), write(0, 2)],
        vec![read(1, 0), read(2, 1)],
    ]);
    findings.merge(findings.clone());
    assert_eq!(names(&findings), ["lost update", "read skew"]);
    assert_eq!((findings.transactions, findings.anomalies[0].count), (6, 4));
    assert_eq!(findings.violating(Level::ReadCommitted).count(), 0);
}

/// Two chains of wr edges. Each transaction of the first has an rw edge into the second, and the end of the second has
/// one back. No cycle has a single rw edge, though each search has to walk a chain to learn that.
fn ladder(length: u32, has_single: bool) -> Findings {
    let link = |key: u32| vec![read(key, 1), write(key + 1, 1)];
    let mut history: Vec<_> = (0..length).chain(length + 1..=2 * length).map(link).collect();
    let (length, spare) = (length as usize, 3 * length);
    let mut edge = |from: usize, to: usize, key: usize, seen| {
        history[from].push(read(spare + key as u32, seen));
        history[to].push(write(spare + key as u32, 1));
    };
    for place in 0..length {
        edge(place, length + place / 2, place, 0);
    }
    edge(2 * length - 1, 0, length, 0);
    if has_single {
        edge(2 * length - 1, length, length + 1, 0);
    }
    committed(history)
}

#[test]
fn the_verdict_on_a_large_component_does_not_depend_on_the_budget() {
    for has_single in [false, true] {
        let findings = ladder(3_000, has_single);
        assert!(findings.violating(Level::SnapshotIsolation).next().is_some());
        assert_eq!(findings.violating(Level::ConsistentView).next().is_some(), has_single);
    }
}
