//! Solvers for hash rings and quorums.

use super::{int, ints, items, text, yes_no};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Visits the positions one by one.
/// With `errs`, it imitates a student who walks counter-clockwise.
fn owners<'c>(case: &'c Value, key: i64, without: &str, errs: bool) -> BTreeSet<&'c str> {
    let tokens: Vec<(i64, &str)> = items(&case["tokens"])
        .iter()
        .map(|token| (int(&token["position"]), text(&token["server"])))
        .collect();
    let (mut owners, copies, mut position) = (BTreeSet::new(), int(&case["copies"]) as usize, key);
    while owners.len() < copies {
        owners.extend(
            tokens.iter().find(|token| token.0 == position && token.1 != without).map(|token| token.1),
        );
        position = (position + if errs { 99 } else { 1 }) % 100;
    }
    owners
}

pub fn ring_owners(case: &Value, errs: bool) -> Value {
    let owners = owners(case, int(&case["key"]), "", errs);
    if case["copies"] == 1 { json!({"servers": owners.first()}) } else { json!({"servers": owners}) }
}

pub fn ring_moves(case: &Value, errs: bool) -> Value {
    let moves = |key: &i64| owners(case, *key, "", errs) != owners(case, *key, text(&case["server"]), errs);
    json!({"keys": ints(&case["keys"]).into_iter().filter(moves).map(|key| key.to_string()).collect::<Vec<_>>()})
}

/// Tries every read quorum against one write quorum, since all write quorums are alike.
/// With `errs`, it imitates a student who demands that
/// R + W is at least N.
pub fn quorum_sizes(case: &Value, errs: bool) -> Value {
    let [n, r, w] = ["n", "r", "w"].map(|name| int(&case[name]));
    let largest_miss = (0_u32..1 << n)
        .filter(|read| read & ((1 << w) - 1) == 0)
        .map(|read| i64::from(read.count_ones()))
        .max()
        .unwrap();
    let tolerated = |quorum: i64| (0..=n).rfind(|down| n - down >= quorum);
    let down = case["down"].as_i64().unwrap_or(0);
    let zones = case.get("zones").map(ints).unwrap_or_default();
    let survived = zones
        .iter()
        .zip(1..)
        .filter(|(size, _)| n - **size >= r && n - **size >= w)
        .map(|(_, zone): (_, i32)| zone.to_string());
    json!({
        "stale": yes_no(if errs { r + w < n } else { r <= largest_miss }),
        "reads": yes_no(n - down >= r), "writes": yes_no(n - down >= w),
        "read-failures": tolerated(r), "write-failures": tolerated(w),
        "smallest-r": largest_miss + 1, "zones": survived.collect::<Vec<_>>(),
    })
}
