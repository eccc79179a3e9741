//! Tests that shards are columns and a ring is a ring, at every size, with the followed key and the nodes that sentences name.

use super::legibility::{LAPTOP, PHONE, assert_none, problems};
use faultline_content::presets::PRESETS;
use faultline_engine::SimTime;
use faultline_picture::{CardState, Cards, Form, run_state, store_names};
use faultline_session::following::Key;
use faultline_session::frames::explanations;
use faultline_session::frames::{cluster_frame, fault_frames};
use faultline_session::layout::layout;
use faultline_session::run::Session;
use faultline_test_runs::scenario;
use faultline_words::frame::Layout;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// One of two designs on a laptop.
const HALF: (f32, f32) = (490.0, 470.0);
const SIZES: [(f32, f32); 4] = [LAPTOP, HALF, (326.0, 450.0), PHONE];

fn open(cluster: Value, faults: Value) -> Session {
    let workload = json!({"rate_per_s": 100, "keys": 50});
    let file = json!({"version": 1, "name": "a", "title": "A", "duration_ms": 8_000, "workload": workload, "clusters": [cluster], "faults": faults});
    Session::open(scenario(&file), None, Vec::new(), None).unwrap()
}

/// Returns a session's layout as it is now.
fn layout_now(session: &Session) -> Layout {
    let frames =
        Vec::from_iter(session.clusters().iter().map(|run| cluster_frame(session, run, usize::MAX, None)));
    run_state::updated(&layout(session), &frames).unwrap_or_else(|| layout(session))
}

/// Checks a design with and without lanes, as nodes and as an open part.
fn check(name: &str, cluster: Value) -> Vec<String> {
    let mut session = open(cluster, json!([]));
    session.run_until(SimTime::from_ms(20));
    let (key, frame) = (
        Key::named(&session, "").follow(&session).remove(0),
        cluster_frame(&session, &session.clusters()[0], 0, None),
    );
    let (mut layout, focus, mut found) = (layout(&session), run_state::focus(&key, &[], &[]), Vec::new());
    layout.clusters[0].parts[1].is_open = true;
    for (size, (has_lanes, is_edited)) in SIZES
        .into_iter()
        .flat_map(|size| [(false, false), (true, false), (false, true)].map(|form| (size, form)))
    {
        layout.is_about_zones = has_lanes;
        let cluster = &layout.clusters[0];
        let picture = Cards::with_focus(&layout, cluster, is_edited, size, &focus);
        let mut own = problems(&picture, cluster, size.0);
        let mut demand = |is_so: bool, what: &str| own.extend((!is_so).then(|| what.to_string()));
        demand(
            picture.rings.len() + picture.columns.len().min(1) == 1,
            "the store is not drawn as what it is",
        );
        demand(
            picture.size == Cards::of(&layout, cluster, is_edited, size).size,
            "the size depends on the focus",
        );
        demand(is_edited || has_lanes || size.0 < HALF.0 || picture.size == size, "it does not fit");
        let states = picture.cards.iter().map(|card| {
            (card, CardState::of_any(card, cluster, &frame.parts, &frame.nodes, &[]).with_key(card, &key))
        });
        let marked = Vec::from_iter(states.filter(|(_, state)| state.stores_key));
        let nodes = BTreeSet::from_iter(marked.iter().flat_map(|(card, _)| card.nodes.iter().copied()));
        demand(nodes == key.holders().collect(), "other nodes are highlighted than those that store the key");
        let with_value = marked
            .iter()
            .filter(|(card, state)| card.form == Form::Nodes && state.value_line.is_some())
            .count();
        demand(with_value == nodes.len() || size.0 < HALF.0 && with_value > 0, "a holder has no card");
        found
            .extend(own.into_iter().map(|problem| {
                format!("{name} at {size:?}, lanes {has_lanes}, open {is_edited}: {problem}")
            }));
    }
    found
}

#[test]
fn rings_of_3_to_200_nodes_can_be_read() {
    let ring = |nodes: u32| {
        check(&format!("{nodes} nodes"), json!({"gossip_ring": {"name": "Ring", "nodes": nodes}}))
    };
    assert_none([3, 4, 5, 6, 7, 9, 12, 13, 30, 200].into_iter().flat_map(ring).collect());
}

#[test]
fn databases_of_1_to_16_shards_can_be_read() {
    let database = |(shards, replicas): (u32, u32)| {
        check(
            &format!("{shards} shards, {replicas} replicas"),
            json!({"sharded_sql": {"name": "SQL", "hash_shards": shards, "replicas": replicas}}),
        )
    };
    assert_none(
        [(1, 0), (1, 2), (2, 1), (3, 2), (4, 1), (6, 1), (8, 2), (16, 1)]
            .into_iter()
            .flat_map(database)
            .collect(),
    );
}

#[test]
fn a_split_divides_a_column_and_primaries_stand_above_their_replicas() {
    let split = json!([{"at_ms": 100, "do": {"split": {"shard": 1, "at": "G"}}}]);
    let mut session = open(json!({"sharded_sql": {"name": "SQL", "spare_shards": 1, "replicas": 2}}), split);
    let titles = |session: &Session| {
        let layout = layout_now(session);
        let (cluster, picture) =
            (&layout.clusters[0], Cards::of(&layout, &layout.clusters[0], false, LAPTOP));
        let top = |name: String| {
            picture.cards[picture
                .card_of(cluster.nodes.iter().position(|node| node.name == name).unwrap() as u16)
                .unwrap()]
            .rect
            .y
        };
        assert!(
            (1..=3).all(|shard| [1, 2, 3].map(|server| top(format!("mysql-{shard}-{server}"))).is_sorted())
        );
        Vec::from_iter(picture.columns.into_iter().map(|column| column.title))
    };
    assert_eq!(titles(&session)[..2], ["Shard 1: A–M", "Shard 2: N–Z"]);
    session.run_until(session.end());
    assert_eq!(titles(&session), ["Shard 1: A–F", "Shard 3: G–M", "Shard 2: N–Z"]);
}

/// Returns the names in the headings and chief causes of a scenario that its pictures do not have.
fn names_not_shown(name: &str) -> Vec<String> {
    let scenario = PRESETS.iter().find(|preset| preset.name == name).unwrap().scenario().unwrap();
    let mut session = Session::open(scenario, None, Vec::new(), None).unwrap();
    session.without_checkpoints();
    session.run_until(session.end());
    let (layout, mut missing) = (layout_now(&session), Vec::new());
    for (index, cluster) in layout.clusters.iter().enumerate() {
        for explanation in explanations(&session, index).into_iter().filter(|own| own.chief_cause().is_some())
        {
            let numbers = run_state::numbers(std::slice::from_ref(&explanation), index);
            let focus = run_state::focus(
                &Default::default(),
                &numbers,
                &run_state::struck(&fault_frames(&session), index),
            );
            let picture = Cards::with_focus(
                &layout,
                cluster,
                false,
                if layout.clusters.len() == 1 { LAPTOP } else { HALF },
                &focus,
            );
            let titles = picture
                .cards
                .iter()
                .map(|card| card.title.join(" "))
                .chain(picture.columns.iter().map(|column| column.title.clone()));
            let rings = picture.rings.iter().map(|_| "Ring".to_string());
            let heading = store_names(&layout, cluster).into_iter().chain(rings);
            let shown = Vec::from_iter(titles.chain(heading).map(|title| title.to_lowercase()));
            let sentence = &explanation.chief_cause().unwrap().brief;
            for name in sentence.split("**").skip(1).step_by(2) {
                // A node of a closed or folded part is found by its part.
                let first = name.split(", ").next().unwrap().to_lowercase();
                let is_shown = |title: &String| {
                    *title == first
                        || title.starts_with(&format!("{first}, "))
                        || title.starts_with(&format!("{first}: "))
                };
                let is_short_for_node = cluster
                    .nodes
                    .iter()
                    .any(|node| node.title.to_lowercase().ends_with(&format!(", {}", name.to_lowercase())));
                if !shown.iter().any(is_shown) && !is_short_for_node {
                    missing.push(format!("{}, {}: {name} in {sentence}", layout.scenario_name, cluster.name));
                }
            }
        }
    }
    missing
}

#[test]
fn the_names_in_an_explanation_are_in_the_picture() {
    assert_none(names_not_shown("two-primaries"));
}

#[test]
#[ignore = "cargo xtask test --long content"]
fn all_content_has_the_names_of_its_explanations_in_its_pictures() {
    assert_none(PRESETS.iter().flat_map(|preset| names_not_shown(preset.name)).collect());
}
