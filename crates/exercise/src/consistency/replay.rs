//! Builds a scenario in which reads return prescribed values.
//!
//! The ring has R = W = 1 and one server for each distinct result of a read. A write reaches only the servers
//! whose result has its value.

use crate::notation::{CLIENTS, KEYS, SERVERS, list, servers};
use crate::script::{self, RingScript};
use faultline_texts::text;
use serde_json::{Value, json};

/// A write of one key, or a read of one or more keys.
pub struct Request {
    pub client: usize,
    pub is_write: bool,
    /// Pairs of key and value.
    pub values: Vec<(usize, usize)>,
}

/// Returns a scenario that replays the requests in order. Keys start at 0, each value is written once, and
/// its write precedes its reads.
pub fn run(title: &str, keys: usize, requests: &[Request]) -> Value {
    let mut results: Vec<&[(usize, usize)]> = Vec::new();
    for read in requests.iter().filter(|request| !request.is_write) {
        if !results.contains(&&read.values[..]) {
            results.push(&read.values);
        }
    }
    let holders = |values: &[(usize, usize)]| -> Vec<usize> {
        (0..results.len())
            .filter(|server| values.iter().all(|value| results[*server].contains(value)))
            .collect()
    };
    // One more server takes the writes that no read returns.
    let needs_spare = results.len() < 2 || requests.iter().any(|request| holders(&request.values).is_empty());
    let mut script = RingScript::new(results.len() + usize::from(needs_spare));
    for request in requests {
        let mut reached = holders(&request.values);
        if reached.is_empty() {
            reached.push(results.len());
        }
        let (client, name) = (CLIENTS[request.client], script::client(request.client));
        for (key, value) in request.values.iter().map(|(key, value)| (KEYS[*key], value)) {
            if request.is_write {
                let say =
                    text!("exercise.replay.say-write", client, key, value, reached = list(servers(&reached)));
                script.request(
                    request.client,
                    &reached,
                    json!({"send": [name, "write", key, value], "say": say}),
                );
            } else {
                let say = text!("exercise.replay.say-read", client, server = SERVERS[reached[0]], key, value);
                script.request(
                    request.client,
                    &reached[..1],
                    json!({"send": [name, "read", key], "expect": {"value": value}, "say": say}),
                );
            }
        }
    }
    script.finish(title, "last_write_wins", (1, 1), KEYS[..keys].iter().map(|key| json!([key, 0])).collect())
}
