//! What goes with a choice of replication.

use serde_json::Value;

/// With two followers, a majority is left when one server dies.
pub const RAFT_FOLLOWERS: u64 = 2;

/// Gives each database for which Raft was just chosen enough followers to survive a crash. Says whether there was one.
pub fn add_raft_followers(before: &Value, scenario: &mut Value) -> bool {
    let clusters = scenario.get_mut("clusters").and_then(Value::as_array_mut).into_iter().flatten();
    let mut has_added = false;
    for (place, cluster) in clusters.enumerate() {
        let parts = cluster.pointer_mut("/design/parts").and_then(Value::as_object_mut).into_iter().flatten();
        for (key, part) in parts {
            let was_raft =
                before["clusters"][place]["design"]["parts"][key]["database"]["replication"] == "raft";
            if let Some(database) = part.get_mut("database")
                && database["replication"] == "raft"
                && !was_raft
                && database["replicas"].as_u64().is_some_and(|replicas| replicas < RAFT_FOLLOWERS)
            {
                database["replicas"] = RAFT_FOLLOWERS.into();
                has_added = true;
            }
        }
    }
    has_added
}
