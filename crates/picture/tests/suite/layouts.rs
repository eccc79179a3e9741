//! Tests the contents of the cards in some bundled scenarios.

use faultline_content::presets::PRESETS;
use faultline_engine::SimTime;
use faultline_picture::{CardState, Cards, Form, Tone, drawn_sides};
use faultline_session::frames::cluster_frame;
use faultline_session::layout::layout;
use faultline_session::run::Session;
use faultline_words::frame::{ClusterLayout, Condition, Layout, NodeFrame, NodeLayout};

/// Picture sizes on a laptop with one, two, three and four designs, in pixels.
const SIZES: [(f32, f32); 4] = [(960.0, 500.0), (480.0, 470.0), (320.0, 450.0), (480.0, 190.0)];

fn open(name: &str) -> Session {
    let scenario = PRESETS.iter().find(|preset| preset.name == name).unwrap().scenario().unwrap();
    Session::open(scenario, None, Vec::new(), None).unwrap()
}

pub fn layout_of(name: &str) -> Layout {
    layout(&open(name))
}

fn picture_of(layout: &Layout, cluster: usize, size: (f32, f32)) -> Cards {
    Cards::of(layout, &layout.clusters[cluster], false, size)
}

/// Returns network partitions to test: each zone against the rest, and each of the first 24 nodes against the
/// rest.
pub fn cuts(cluster: &ClusterLayout) -> Vec<Vec<u8>> {
    let zones = (0..3).map(|zone| cluster.nodes.iter().map(|node| u8::from(node.zone == zone)).collect());
    let alone = |alone: usize| (0..cluster.nodes.len()).map(|node| u8::from(node == alone)).collect();
    zones.chain((0..cluster.nodes.len().min(24)).map(alone)).collect()
}

#[test]
fn the_default_scenario_shows_every_node_in_lanes_that_both_designs_share() {
    let layout = layout_of("video-views");
    let [sql, ring] = [0, 1].map(|cluster| picture_of(&layout, cluster, SIZES[1]));
    let lanes =
        |picture: &Cards| Vec::from_iter(picture.lanes.iter().map(|lane| (lane.name.clone(), lane.rect)));
    assert_eq!((lanes(&sql).len(), lanes(&sql)), (3, lanes(&ring)));
    for title in ["Users", "Query proxy 1", "Proxy", "Server 1", "Server 2", "Config service"] {
        assert!(sql.cards.iter().any(|card| card.title == [title]), "{title}");
    }
    assert_eq!(
        Vec::from_iter(sql.columns.iter().map(|column| &column.title)),
        ["Shard 1: A–M", "Shard 2: N–Z"]
    );
    assert!(!sql.has_ticks() && !ring.has_ticks() && ring.rings.len() == 1);
    assert_eq!(ring.cards.iter().filter(|card| card.title[0].starts_with("Node ")).count(), 6);
}

#[test]
fn a_cut_between_zones_is_a_line_and_any_other_only_marks_wires() {
    let layout = layout_of("video-views");
    let (cluster, picture) = (&layout.clusters[0], picture_of(&layout, 0, SIZES[1]));
    let of_zone = picture.cut(&cuts(cluster)[0], false);
    assert_eq!(of_zone.lines.len(), 1);
    assert!(of_zone.crosses.iter().all(|cross| cross.1 == of_zone.lines[0]) && !of_zone.crosses.is_empty());
    assert!(of_zone.cut_off.iter().all(|node| cluster.nodes[usize::from(*node)].zone == 0));

    let server = cluster.nodes.iter().position(|node| node.name == "mysql-1-1").unwrap();
    let of_node = picture.cut(&cuts(cluster)[3 + server], false);
    let card = picture.card_of(server as u16).unwrap();
    let touching =
        (0..picture.wires.len()).filter(|wire| <[usize; 2]>::from(picture.wires[*wire].ends).contains(&card));
    assert_eq!(
        (of_node.lines.len(), &of_node.cut_off, &of_node.severed),
        (0, &vec![server as u16], &touching.collect())
    );
}

#[test]
fn a_folded_card_names_its_troubled_node_and_users_say_what_they_get() {
    let layout = layout_of("count-views");
    let (cluster, picture) = (&layout.clusters[0], picture_of(&layout, 0, SIZES[3]));
    let calm = NodeFrame { up: true, requests_ended: 10, ..NodeFrame::default() };
    let mut frames = vec![calm.clone(); cluster.nodes.len()];
    let state = |title: &str, frames: &[NodeFrame]| {
        let card = picture.cards.iter().find(|card| card.title == [title]).unwrap();
        let state = CardState::of(card, cluster, frames, &[]);
        (state.tone, state.words)
    };
    assert_eq!(state("Users", &frames), (Tone::Calm, "answered".to_string()));
    let place = |name: &str| cluster.nodes.iter().position(|node| node.name == name).unwrap();
    frames[place("worker-1")] = NodeFrame { up: false, condition: Condition::Down, ..calm.clone() };
    frames[place("client-1")].requests_failed = 6;
    assert_eq!(state("Workers", &frames), (Tone::Bad, "node 1 down".to_string()));
    assert_eq!(state("Users", &frames), (Tone::Bad, "10 % fail".to_string()));
}

#[test]
fn drawn_designs_with_regions_get_a_lane_for_each() {
    for (name, size, lanes) in [
        ("three-regions", SIZES[2], &["East", "West", "South"][..]),
        ("two-region-shop", SIZES[0], &["East", "West"]),
    ] {
        let picture = picture_of(&layout_of(name), 0, size);
        assert_eq!(Vec::from_iter(picture.lanes.iter().map(|lane| lane.name.as_str())), lanes);
    }
    assert!(
        picture_of(&layout_of("photo-sharing"), 0, SIZES[0]).cards.iter().all(|card| card.form == Form::Part)
    );
}

#[test]
fn a_line_that_is_drawn_between_lanes_cuts_their_places_and_any_other_its_nodes() {
    let drawn = |name: &str, is_cut_off: fn(&NodeLayout) -> bool| {
        let layout = layout_of(name);
        let cluster = &layout.clusters[0];
        let (off, rest) =
            (0..cluster.nodes.len() as u16).partition(|node| is_cut_off(&cluster.nodes[usize::from(*node)]));
        drawn_sides(&layout, cluster, [rest, off]).map(|side| side.describe())
    };
    assert_eq!(drawn("video-views", |node| node.zone == 2), ["zone c", "zone a and zone b"]);
    assert_eq!(
        drawn("three-regions", |node| node.zone == 2),
        ["region south", "region east and region west"]
    );
    assert_eq!(drawn("video-views", |node| node.name == "mysql-1-1"), ["mysql-1-1", "everything"]);
    let with_clients =
        |node: &NodeLayout| node.name == "mysql-1-1" || node.role == "client" && node.zone == 0;
    assert_eq!(drawn("video-views", with_clients)[0], "mysql-1-1, client-1 and 3 more");
}

#[test]
fn a_wire_crosses_a_cut_and_does_not_run_along_it() {
    let layout = layout_of("two-primaries");
    let picture = picture_of(&layout, 0, SIZES[0]);
    let line = picture.cut(&cuts(&layout.clusters[0])[0], false).lines[0];
    let mut pieces = picture.wires.iter().flat_map(|wire| wire.path.windows(2));
    assert!(
        !pieces.any(|piece| piece.iter().all(|(_, y)| (y - line).abs() < 6.0)
            && (piece[0].0 - piece[1].0).abs() > 20.0)
    );
}

#[test]
fn a_ring_shows_the_ranges_of_a_node_that_joins() {
    let mut scenario = open("join-under-load").scenario().clone();
    scenario.clusters.truncate(1);
    scenario.faults[0].at_ms = 100.0;
    let mut session = Session::open(scenario, None, Vec::new(), None).unwrap();
    let mut layout = layout(&session);
    let before = picture_of(&layout, 0, SIZES[1]);
    let mut frames = (1..100).map(|tenths| {
        session.run_until(SimTime::from_ms(100 * tenths));
        cluster_frame(&session, &session.clusters()[0], usize::MAX, None)
    });
    let frame = frames.find(|frame| frame.moving_arcs.iter().any(|arcs| !arcs.is_empty())).unwrap();
    layout.clusters[0]
        .nodes
        .iter_mut()
        .zip(frame.moving_arcs)
        .for_each(|(node, arcs)| node.moving_arcs = arcs);
    let during = picture_of(&layout, 0, SIZES[1]);
    let moving = during.rings[0].ranges.iter().filter(|range| !range.moving.is_empty());
    assert_eq!(
        Vec::from_iter(
            moving.map(|range| layout.clusters[0].nodes[usize::from(range.node)].caption.as_str())
        ),
        ["node 7"]
    );
    assert_eq!(during.cards, before.cards, "nothing moves");
}

#[test]
fn a_drawing_that_is_too_wide_wraps_and_keeps_the_size_of_its_cards() {
    let layout = layout_of("photo-sharing");
    let [wide, narrow] = [1_400.0, 640.0].map(|width| picture_of(&layout, 0, (width, 500.0)));
    let sizes = |picture: &Cards| Vec::from_iter(picture.boxes().iter().map(|place| place.size));
    assert_eq!((narrow.size, sizes(&narrow)), ((640.0, 500.0), sizes(&wide)));
}

#[test]
fn in_a_narrow_picture_requests_travel_downwards() {
    let layout = layout_of("video-views");
    let picture = picture_of(&layout, 0, (390.0, 390.0));
    assert_eq!((picture.cards.len(), picture.columns.len(), picture.size), (10, 2, (390.0, 390.0)));
    for wire in &picture.wires {
        assert!(picture.cards[wire.ends.0].rect.bottom() < picture.cards[wire.ends.1].rect.y, "{wire:?}");
    }
}
