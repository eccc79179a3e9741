//! Builds the scenario file that shows a case on simulated nodes. `docs/scripts.md` describes the format.

use crate::notation::{CLIENTS, SERVERS};
use serde_json::{Value, json};

/// Builds a scenario with users and one store called `db`. `names` pairs node ids with their display names.
pub fn scenario(
    title: &str,
    store: Value,
    names: &[(String, &str)],
    rows: Value,
    steps: Vec<Value>,
) -> Value {
    let names: Vec<Value> = names.iter().map(|(node, name)| json!({"node": node, "name": name})).collect();
    let design = json!({"parts": {"people": {"users": {}}, "db": store}, "wires": [["people", "db"]], "board": {"names": names}});
    json!({"version": 1, "name": "exercise", "title": title, "clusters": [{"design": design}], "script": {"rows": rows, "steps": steps}})
}

/// The name of a client in scripts.
pub fn client(index: usize) -> String {
    CLIENTS[index].to_lowercase()
}

/// A script for a leaderless store in which every server is a replica, and every request reaches only chosen
/// servers.
pub struct RingScript {
    servers: usize,
    steps: Vec<Value>,
}

impl RingScript {
    pub fn new(servers: usize) -> RingScript {
        RingScript { servers, steps: Vec::new() }
    }

    /// Sends a request through the first server of `reached`, and loses its messages to all servers outside `reached`.
    pub fn request(&mut self, from: usize, reached: &[usize], step: Value) {
        let coordinator = node(reached[0]);
        self.steps.push(json!({"client": client(from), "asks": coordinator}));
        for server in (0..self.servers).filter(|server| !reached.contains(server)) {
            self.steps.push(json!({"lose": {"from": coordinator, "to": node(server)}}));
        }
        // The wait lets the copies arrive that the coordinator does not wait for.
        self.steps.extend([step, json!({"wait_ms": 20})]);
    }

    pub fn finish(self, title: &str, versions: &str, (r, w): (usize, usize), rows: Value) -> Value {
        let n = self.servers;
        let ring = json!({"ring": {"nodes": n, "n": n, "r": r, "w": w, "versions": versions, "read_repair": "none"}});
        let names: Vec<_> = (0..n).map(|server| (node(server), SERVERS[server])).collect();
        scenario(title, ring, &names, rows, self.steps)
    }
}

fn node(server: usize) -> String {
    format!("db-ring-{}", server + 1)
}
