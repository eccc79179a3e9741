//! Choosing Raft gives a design that runs.

use faultline_board::replication::add_raft_followers;
use faultline_scenario::parse::from_tree;
use serde_json::{Value, json};

fn with(replication: &str, replicas: u32) -> Value {
    let db = json!({"database": {"replication": replication, "replicas": replicas}});
    json!({"version": 1, "name": "board", "title": "Board", "duration_ms": 1_000, "workload": {"rate_per_s": 10},
        "clusters": [{"design": {"parts": {"people": {"users": {}}, "db": db}, "wires": [["people", "db"]]}}]})
}

#[test]
fn choosing_raft_adds_followers_and_a_number_that_is_chosen_later_stays() {
    let mut chosen = with("raft", 0);
    assert!(from_tree(&chosen, None).is_err());
    assert!(add_raft_followers(&with("asynchronous", 0), &mut chosen));
    assert_eq!(chosen, with("raft", 2));
    from_tree(&chosen, None).unwrap();
    for (before, mut after) in
        [(with("raft", 2), with("raft", 1)), (with("asynchronous", 4), with("raft", 4))]
    {
        let typed = after.clone();
        assert!(!add_raft_followers(&before, &mut after) && after == typed, "{after}");
    }
}
