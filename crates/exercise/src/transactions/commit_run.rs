//! The run of a two-phase commit: a query proxy coordinates, and each participant is a shard.

use super::commit_protocol::Commit;
use crate::notation::{SERVERS, list, servers};
use crate::script;
use faultline_texts::text;
use serde_json::{Value, json};

const COORDINATOR: &str = "db-query-proxy-1";
/// For three, four and five shards: a key that the hash puts on each shard.
const SHARD_KEYS: [&[&str]; 3] = [&["i", "a", "d"], &["i", "b", "a", "d"], &["i", "k", "a", "d", "h"]];

fn shard(index: usize) -> String {
    format!("db-mysql-{}-1", index + 1)
}

/// Returns a scenario that replays a two-phase commit. Returns `None` unless all participants vote yes and
/// ask only the coordinator, because a script cannot make a shard vote no.
pub fn run(title: &str, commit: &Commit) -> Option<Value> {
    if commit.is_cooperative || !commit.is_unanimous() {
        return None;
    }
    let count = commit.participants.len();
    let keys = SHARD_KEYS[count - 3];
    let mut steps = vec![json!(["ada", "begin"])];
    steps.extend(keys.iter().map(|key| json!(["ada", "write", key, 1])));
    // Holding the votes stops the protocol between its phases.
    steps.extend((0..count).map(|index| json!({"hold": {"from": shard(index), "to": COORDINATOR}})));
    steps.push(json!(["ada", "commit"]));
    steps.push(json!({"wait_ms": 20, "say": text!("exercise.commit.say-prepared")}));
    if commit.is_decided {
        steps.extend(
            commit
                .those(|one| !one.is_told)
                .iter()
                .map(|index| json!({"hold": {"from": COORDINATOR, "to": shard(*index)}})),
        );
        steps.push(json!({"deliver": {"to": COORDINATOR}}));
        let say =
            text!("exercise.commit.decision-text", names = list(servers(&commit.those(|one| one.is_told))));
        steps.push(json!({"wait_ms": 20, "say": say}));
    }
    let mut crashed: Vec<String> = commit.those(|one| one.crashes).into_iter().map(shard).collect();
    crashed.extend(commit.coordinator_crashes.then(|| COORDINATOR.into()));
    steps.push(json!({"do": {"kill": {"nodes": {"nodes": crashed}}}}));
    // The crash comes first: a running coordinator would notice lost votes, and abort.
    if !commit.is_decided || commit.participants.iter().any(|one| !one.is_told) {
        steps.push(json!({"lose": {}}));
    }
    let say = text!("exercise.commit.say-blocked", names = list(servers(&commit.blocked())));
    steps.push(json!({"wait_ms": 1000, "say": say}));
    steps.push(json!({"lift": "all"}));
    let say = text!("exercise.commit.say-outcome", commits = commit.commits());
    steps.push(json!({"wait_ms": 10_000, "say": say}));
    steps.extend(
        keys.iter().map(
            |key| json!({"send": ["bob", "read", key], "expect": {"value": u8::from(commit.commits())}}),
        ),
    );
    let mut names: Vec<_> = (0..count).map(|index| (shard(index), SERVERS[index])).collect();
    names.push((COORDINATOR.into(), text!("exercise.commit.coordinator")));
    let database = json!({"hash_shards": count, "query_proxies": 1, "transactions": {"across_shards": "textbook_two_phase"}});
    Some(script::scenario(
        title,
        json!({"database": database}),
        &names,
        keys.iter().map(|key| json!([key, 0])).collect(),
        steps,
    ))
}
