//! Solvers for Raft and Paxos.

use super::{int, ints, items, text};
use serde_json::{Value, json};
use std::collections::BTreeMap;

pub fn logs(case: &Value) -> BTreeMap<&str, Vec<i64>> {
    case["logs"].as_object().unwrap().iter().map(|(name, log)| (name.as_str(), ints(log))).collect()
}

pub fn votes_for(candidate: &[i64], voter: &[i64]) -> bool {
    if candidate.last() == voter.last() {
        candidate.len() >= voter.len()
    } else {
        candidate.last() > voter.last()
    }
}

/// Solves the exercise by brute force. With `errs`, it imitates a student who
/// compares only the lengths of logs.
pub fn raft_election(case: &Value, errs: bool) -> Value {
    let (logs, running) = (logs(case), items(&case["running"]).iter().map(text));
    let voters = |candidate: &str| -> Vec<&str> {
        let grants = |voter: &&str| {
            if errs {
                logs[candidate].len() >= logs[voter].len()
            } else {
                votes_for(&logs[candidate], &logs[voter])
            }
        };
        running.clone().filter(grants).collect()
    };
    let winners: Vec<&str> =
        running.clone().filter(|candidate| 2 * voters(candidate).len() > logs.len()).collect();
    json!({"winners": winners, "voters": case["candidate"].as_str().map(voters)})
}

/// Tries every future in which one leader copies any prefixes of its log, and then another one is elected. The wrong rule
/// commits what a majority stores. With three servers that is mostly right, and the wrong rule waits for all servers.
pub fn raft_commit(case: &Value, errs: bool) -> Value {
    let logs = logs(case);
    let (own, is_majority) = (&logs[text(&case["leader"])], |count: usize| 2 * count > logs.len());
    let copies = |index: usize| logs.values().filter(|log| log.get(index - 1) == own.get(index - 1)).count();
    let commits = |index: &usize| match (errs, logs.len()) {
        (true, 3) => copies(*index) == 3,
        _ => is_majority(copies(*index)) && (errs || own[index - 1] == int(&case["term"])),
    };
    let committed =
        (1..=own.len()).filter(commits).fold(int(&case["commit_index_at_election"]) as usize, usize::max);
    let mut winners: Vec<&[i64]> = Vec::new();
    for leader in logs
        .values()
        .filter(|log| *log == own || is_majority(logs.values().filter(|voter| votes_for(log, voter)).count()))
    {
        let futures: Vec<Vec<&[i64]>> = logs
            .values()
            .map(|log| {
                (1..=leader.len())
                    .map(|upto| &leader[..upto])
                    .filter(|prefix| !log.starts_with(prefix))
                    .chain([&log[..]])
                    .collect()
            })
            .collect();
        let votes = |candidate: &[i64]| {
            futures.iter().filter(|voter| voter.iter().any(|log| votes_for(candidate, log))).count()
        };
        winners.extend(futures.iter().flatten().filter(|candidate| is_majority(votes(candidate))));
    }
    let is_lost = |index: &usize| {
        if errs {
            *index > committed
        } else {
            winners.iter().any(|log| log.get(index - 1) != own.get(index - 1))
        }
    };
    json!({"commit-index": committed.to_string(), "can-be-lost": (1..=own.len()).filter(is_lost).map(|index| index.to_string()).collect::<Vec<_>>()})
}

/// Solves the exercise by brute force. With `errs`, it imitates a student who
/// takes the most frequent value, or with three acceptors the highest ballot of all, asked or not.
pub fn paxos_value(case: &Value, errs: bool) -> Value {
    let acceptors = items(&case["acceptors"]);
    let promises: Vec<&Value> = acceptors
        .iter()
        .filter(|one| {
            items(&case["reached"]).contains(&one["name"]) && int(&one["promised"]) < int(&case["ballot"])
        })
        .collect();
    let heard = if errs && acceptors.len() == 3 { acceptors.iter().collect() } else { promises.clone() };
    let reports: Vec<&Value> =
        heard.iter().map(|one| &one["accepted"]).filter(|report| !report.is_null()).collect();
    let rank = |report: &&&Value| {
        if errs && acceptors.len() > 3 {
            reports.iter().filter(|other| other["value"] == report["value"]).count() as i64
        } else {
            int(&report["ballot"])
        }
    };
    let value = reports.iter().rev().max_by_key(rank).map_or(&case["own_value"], |report| &report["value"]);
    json!({"promises": promises.iter().map(|one| &one["name"]).collect::<Vec<_>>(), "value": if 2 * promises.len() > acceptors.len() { text(value) } else { "none" }})
}
