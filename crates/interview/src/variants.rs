//! Mutations of a model answer: designs that differ from it by one classic mistake, or by one harmless
//! change.

use super::edits::{renamed, with_settings, with_wires_to};
use faultline_scenario::design::{Content, Design};
use faultline_scenario::kind::Kind;
use faultline_scenario::schema::{Delivery, ReplicationMode};
use serde_json::{Value, json};

#[derive(Clone, Debug, PartialEq)]
pub struct Mistake {
    pub name: &'static str,
    /// The key of the part that contains the mistake.
    pub part: String,
    pub drawing: Value,
}

/// Returns one mutated drawing for each classic mistake that applies to the design.
pub fn classic_mistakes(drawing: &Value, design: &Design) -> Vec<Mistake> {
    let mut all: Vec<Mistake> = Vec::new();
    for (place, part) in design.parts.iter().enumerate() {
        let mut add = |name, drawing| all.push(Mistake { name, part: part.key.clone(), drawing });
        for (_, name, difference) in
            wrong_settings(&part.content).into_iter().filter(|(applies, ..)| *applies)
        {
            let adds_to_rows = difference.get("delivery").is_some() && design.counts_events();
            let changed = with_settings(drawing, (&part.key, part.content.kind().name()), difference);
            // A ring can only add to counters.
            let rings = design
                .sum_stores(place)
                .into_iter()
                .filter(|store| adds_to_rows && design.kind_of(*store) == Kind::Ring);
            let with_counters = |drawing: Value, ring: usize| {
                with_settings(&drawing, (&design.parts[ring].key, "ring"), json!({"versions": "g_counter"}))
            };
            add(name, rings.fold(changed, with_counters));
        }
        let is_invalidated = design.wires_to(place).any(|wire| design.caching(wire).tells());
        let is_counter = (0..design.parts.len()).any(|caller| design.counter_of(caller) == Some(place));
        if part.content.kind() == Kind::Cache && !design.is_store(place) && !is_counter && is_invalidated {
            add("no invalidation", with_wires_to(drawing, &part.key, &json!({"cache": "expire"})));
        }
    }
    all
}

/// Lists the possible misconfigurations of a part, each as (whether it applies, name, merge patch).
fn wrong_settings(content: &Content) -> Vec<(bool, &'static str, Value)> {
    const SINGLE: &str = "a single instance";
    const NO_REPLICA: &str = "no replica";
    const ASYNCHRONOUS: &str = "asynchronous replication";
    let single = |nodes: u32| (nodes > 1, SINGLE, json!({"nodes": 1}));
    match content {
        Content::LoadBalancer(balancer) => vec![single(balancer.nodes)],
        Content::SearchIndex(index) => vec![single(index.nodes)],
        Content::Service(service) => {
            vec![(service.nodes > 1, SINGLE, json!({"nodes": 1, "autoscaling": null}))]
        }
        Content::Cdn(cdn) => vec![single(cdn.nodes), (cdn.purge, "no invalidation", json!({"purge": false}))],
        Content::Cache(cache) => {
            vec![single(cache.nodes), (cache.replica, NO_REPLICA, json!({"replica": false}))]
        }
        Content::ThirdParty(provider) => {
            vec![(provider.idempotency_keys, "no idempotency key", json!({"idempotency_keys": false}))]
        }
        Content::Workers(workers) => vec![
            single(workers.nodes),
            (
                workers.delivery != Delivery::AtMostOnce,
                "at-most-once delivery",
                json!({"delivery": "at_most_once"}),
            ),
            (
                workers.delivery == Delivery::EffectivelyOnce,
                "no idempotent writes",
                json!({"delivery": "at_least_once"}),
            ),
        ],
        Content::EventLog(log) => vec![
            (log.brokers > 1, SINGLE, json!({"brokers": 1, "replication": 1, "in_sync": null})),
            (log.replication > 1, NO_REPLICA, json!({"replication": 1, "in_sync": null})),
        ],
        Content::Ring(ring) => vec![
            (ring.nodes > 1, SINGLE, json!({"nodes": 1, "n": 1, "r": 1, "w": 1})),
            (ring.n > 1, NO_REPLICA, json!({"n": 1, "r": 1, "w": 1})),
            (ring.w > 1, ASYNCHRONOUS, json!({"w": 1})),
        ],
        Content::Database(sql) => {
            let asynchronous = json!({"replication": "asynchronous", "failover": null, "raft": null});
            let mut no_replica = asynchronous.clone();
            (no_replica["replicas"], no_replica["config_nodes"], no_replica["reads"]) =
                (0.into(), 0.into(), Value::Null);
            vec![
                (sql.query_proxies > 1, "a single query proxy", json!({"query_proxies": 1})),
                (sql.replicas > 0, NO_REPLICA, no_replica),
                (
                    sql.config_nodes > 0 && !sql.has_raft(),
                    "no failover",
                    json!({"config_nodes": 0, "failover": null}),
                ),
                (
                    sql.replicas > 0 && sql.replication_in_effect() != ReplicationMode::Asynchronous,
                    ASYNCHRONOUS,
                    asynchronous,
                ),
            ]
        }
        _ => Vec::new(),
    }
}

/// Returns named mutations of a drawing that must not break any requirement except the budget.
pub fn harmless_changes(drawing: &Value, design: &Design) -> [(&'static str, Value); 2] {
    let larger = design.parts.iter().fold(drawing.clone(), |drawing, part| {
        let difference = match &part.content {
            Content::LoadBalancer(balancer) => json!({"nodes": balancer.nodes + 1}),
            Content::Service(service) => json!({"nodes": service.nodes + 1}),
            Content::Workers(workers) => json!({"nodes": workers.nodes + 1}),
            Content::Ring(ring) => json!({"nodes": ring.nodes + 1}),
            Content::EventLog(log) => json!({"brokers": log.brokers + 1}),
            _ => return drawing,
        };
        with_settings(&drawing, (&part.key, part.content.kind().name()), difference)
    });
    [("other names", renamed(drawing)), ("more nodes", larger)]
}
