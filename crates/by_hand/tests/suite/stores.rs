//! The picture shows why a row is where it is.

use crate::designs::{ring, store};
use faultline_by_hand::fitting::fit;
use faultline_by_hand::play;
use faultline_by_hand::playback::Played;
use faultline_session::run::ScriptPlayer;
use serde_json::{Value, json};

/// Returns a design after a write to each of two rows, and its stores as JSON and as a drawing.
fn drawn(design: &Value) -> (Played, Value, String) {
    let scenario = faultline_test_runs::scenario(&json!({
        "version": 1, "name": "by-hand", "title": "By hand", "clusters": [{"design": design}],
        "script": {"rows": [["honey", 1], ["tea", 2]], "steps": [["ada", "write", "honey", 3], ["ada", "write", "tea", 4]]},
    }));
    let mut playback = play(&mut ScriptPlayer::default(), scenario).unwrap();
    let design = playback.designs.remove(0);
    let drawing = format!("{:?}", design.stores.draw(&fit(&design, (840.0, 420.0)).geometry));
    let stores = json!(design.stores);
    (design, stores, drawing)
}

fn holders(design: &Played, key: &str) -> Vec<usize> {
    let last = &design.scenes.last().unwrap().nodes;
    let holds =
        |node: &usize| design.nodes[*node].hue.is_none() && last[*node].values().any(|row| row.key == key);
    (0..last.len()).filter(holds).collect()
}

#[test]
fn a_key_lies_on_an_arc_of_the_node_that_holds_it() {
    let (design, stores, drawing) = drawn(&ring(json!({"n": 1, "r": 1, "w": 1})));
    let (keys, owners) =
        (stores["rings"][0]["keys"].as_array().unwrap(), stores["rings"][0]["owners"].as_array().unwrap());
    assert_eq!((keys.len(), drawing.matches("key-token").count()), (2, 2));
    for key in keys {
        let covers = |arc: &Value| {
            (key[1].as_f64().unwrap() - arc[0].as_f64().unwrap()).rem_euclid(1.0) < arc[1].as_f64().unwrap()
        };
        let owner = owners.iter().find(|owner| owner["arcs"].as_array().unwrap().iter().any(covers)).unwrap();
        assert_eq!(json!(holders(&design, key[0].as_str().unwrap())), json!([owner["node"]]));
    }
}

#[test]
fn a_shard_has_its_range_above_the_servers_that_hold_its_rows() {
    let shards = json!([{"from": "A", "to": "M"}, {"from": "N", "to": "Z"}]);
    let (design, stores, drawing) = drawn(&store(json!({"database": {"shards": shards, "replicas": 1}})));
    for (shard, (title, key)) in [("Shard 1: A–M", "honey"), ("Shard 2: N–Z", "tea")].into_iter().enumerate()
    {
        assert_eq!(
            stores["shards"][shard],
            json!({"index": shard, "title": title, "nodes": holders(&design, key)})
        );
        assert!(drawing.contains(title));
    }
}
