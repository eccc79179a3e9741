//! Raft and Paxos states satisfy the invariants of their protocols.

use crate::samples;
use crate::solvers::consensus::{logs, votes_for};
use crate::solvers::{int, items, text};
use faultline_exercise::Level;

#[test]
fn raft_logs_match_and_their_terms_never_fall() {
    for sample in samples::of("raft-election").iter().chain(samples::of("raft-commit")) {
        let logs = logs(&sample.exercise.case);
        for (one, other) in logs.values().flat_map(|one| logs.values().map(move |other| (one, other))) {
            let last_equal = one.iter().zip(other).rposition(|(one, other)| one == other).unwrap();
            assert!(one.is_sorted() && one[..last_equal] == other[..last_equal], "{}", sample.name());
        }
    }
}

#[test]
fn a_raft_leader_could_win_its_term_and_committed_entries_are_safe() {
    for sample in samples::of("raft-commit") {
        let (case, fields) = (&sample.exercise.case, &sample.exercise.fields);
        let (logs, term) = (logs(case), int(&case["term"]));
        let before = |log: &Vec<i64>| log.iter().copied().filter(|entry| *entry < term).collect::<Vec<_>>();
        let votes = logs
            .values()
            .filter(|log| votes_for(&before(&logs[text(&case["leader"])]), &before(log)))
            .count();
        assert!(
            2 * votes > logs.len() && logs.values().flatten().all(|entry| *entry <= term),
            "{}",
            sample.name()
        );
        let committed: usize = fields[0].solution().parse().unwrap();
        let is_safe = |lost: &serde_json::Value| text(lost).parse::<usize>().unwrap() > committed;
        assert!(
            items(&fields[1].solution_json()).iter().all(is_safe),
            "{} loses a committed entry",
            sample.name()
        );
    }
}

#[test]
fn figure_8_is_frequent_from_level_2_on() {
    for level in [Level::Exam, Level::Hard] {
        let samples = samples::at("raft-commit", level);
        let count =
            samples.iter().filter(|sample| sample.exercise.explanation.concat().contains("Figure 8")).count();
        assert!(3 * count > samples.len(), "only {count} cases at {level:?}");
    }
}

#[test]
fn paxos_acceptors_agree_on_each_ballot_and_keep_a_chosen_value() {
    for sample in samples::of("paxos-value") {
        let (case, name) = (&sample.exercise.case, sample.name());
        let acceptors = items(&case["acceptors"]);
        assert!(acceptors.iter().all(|one| one["promised"] != case["ballot"]), "{name} uses a ballot twice");
        let accepted: Vec<_> = acceptors
            .iter()
            .filter(|one| !one["accepted"].is_null())
            .map(|one| {
                (int(&one["accepted"]["ballot"]), text(&one["accepted"]["value"]), int(&one["promised"]))
            })
            .collect();
        for (ballot, value, promised) in &accepted {
            let promises = acceptors.iter().filter(|one| int(&one["promised"]) >= *ballot).count();
            assert!(ballot <= promised && 2 * promises > acceptors.len(), "{name} lacks promises");
            let is_chosen = 2 * accepted.iter().filter(|other| other.0 == *ballot).count() > acceptors.len();
            let mut bound =
                accepted.iter().filter(|other| other.0 == *ballot || is_chosen && other.0 > *ballot);
            assert!(bound.all(|other| other.1 == *value), "{name} has conflicting values");
        }
    }
}
