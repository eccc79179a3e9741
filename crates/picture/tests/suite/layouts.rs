//! Every bundled scenario can be read at the sizes that the page gives a picture.

use faultline_content::presets::PRESETS;
use faultline_picture::lettering::width_of;
use faultline_picture::{
    CardState, Cards, MARK_RADIUS, Rect, TEXT_INSET, TEXT_SIZE, TITLE_INSET, Tone, drawn_sides,
};
use faultline_session::frame::{ClusterLayout, Condition, Layout, NodeFrame, NodeLayout};
use faultline_session::layout::layout;
use faultline_session::run::Session;

/// On a laptop with one, two, three and four designs; in a lesson; on a phone; in a lesson on a phone.
const SIZES: [(f32, f32); 7] = [
    (960.0, 500.0),
    (480.0, 470.0),
    (320.0, 450.0),
    (480.0, 190.0),
    (640.0, 270.0),
    (390.0, 355.0),
    (330.0, 270.0),
];

fn layout_of(name: &str) -> Layout {
    let scenario = PRESETS.iter().find(|preset| preset.name == name).unwrap().scenario().unwrap();
    layout(&Session::open(scenario, None, Vec::new(), None).unwrap())
}

fn overlap(one: Rect, other: Rect) -> bool {
    one.x < other.right() && other.x < one.right() && one.y < other.bottom() && other.y < one.bottom()
}

fn inset(rect: Rect, by: f32) -> Rect {
    Rect { x: rect.x + by, y: rect.y + by, width: rect.width - 2.0 * by, height: rect.height - 2.0 * by }
}

/// Each zone against the rest, and each of the first nodes against the rest.
fn cuts(cluster: &ClusterLayout) -> Vec<Vec<u8>> {
    let zones = (0..3).map(|zone| cluster.nodes.iter().map(|node| u8::from(node.zone == zone)).collect());
    let alone = |alone: usize| (0..cluster.nodes.len()).map(|node| u8::from(node == alone)).collect();
    zones.chain((0..cluster.nodes.len().min(24)).map(alone)).collect()
}

fn problems(picture: &Cards, cluster: &ClusterLayout, (width, height): (f32, f32)) -> Vec<String> {
    let mut found = Vec::new();
    let cards = picture.cards.iter().map(|card| (card.title.as_str(), card.rect));
    let texts: Vec<(&str, Rect)> =
        cards.chain(picture.lanes.iter().map(|lane| (lane.name.as_str(), lane.label))).collect();
    for (index, (name, rect)) in texts.iter().enumerate() {
        if rect.x < 0.0 || rect.y < 0.0 || rect.right() > width || rect.bottom() > height {
            found.push(format!("{name} is outside"));
        }
        let covered = texts[..index].iter().filter(|(_, other)| overlap(*rect, *other));
        found.extend(covered.map(|(other, _)| format!("{name} covers {other}")));
        let is_crossed = |from: usize, to: usize| {
            let path = picture.route(from, to);
            let at = |piece: &[(f32, f32)], t: f32| {
                (piece[0].0 + (piece[1].0 - piece[0].0) * t, piece[0].1 + (piece[1].1 - piece[0].1) * t)
            };
            path.windows(2).any(|piece| {
                (0..=8).any(|step| inset(*rect, 1.0).distance(at(piece, step as f32 / 8.0)) == 0.0)
            })
        };
        found.extend(
            picture
                .wires
                .iter()
                .filter(|wire| is_crossed(wire.ends.0, wire.ends.1))
                .map(|_| format!("a wire crosses {name}")),
        );
    }
    for card in &picture.cards {
        if card.title.ends_with('…') || TITLE_INSET + width_of(&card.title, TEXT_SIZE) > card.rect.width {
            found.push(format!("{} does not fit", card.title));
        }
    }
    let mut shown: Vec<u16> = picture.cards.iter().flat_map(|card| card.nodes.clone()).collect();
    shown.sort_unstable();
    if shown != Vec::from_iter(0..cluster.nodes.len() as u16) {
        found.push("not every node is on one card".to_string());
    }
    for marks in cuts(cluster).iter().map(|groups| picture.cut(groups, true)) {
        // A card has no text at its very edge.
        let is_hit = |(index, (_, rect)): &(usize, &(&str, Rect))| {
            let text = inset(*rect, if *index < picture.cards.len() { 4.0 } else { 0.0 });
            marks.crosses.iter().any(|cross| text.distance(*cross) < MARK_RADIUS)
                || marks.lines.iter().any(|y| (text.y - 4.0..text.bottom() + 4.0).contains(y))
                || marks.label.is_some_and(|(label, _)| overlap(label, text))
        };
        found.extend(
            texts.iter().enumerate().filter(is_hit).map(|(_, (name, _))| format!("a cut crosses {name}")),
        );
    }
    found.dedup();
    found
}

#[test]
fn nothing_overlaps_and_no_wire_or_cut_crosses_a_text() {
    let (mut found, mut pictures) = (Vec::new(), 0);
    for preset in PRESETS {
        let layout = layout_of(preset.name);
        for ((index, cluster), size) in
            layout.clusters.iter().enumerate().flat_map(|cluster| SIZES.map(|size| (cluster, size)))
        {
            let Some(picture) = Cards::of(&layout, index, size) else { continue };
            pictures += 1;
            let problems = problems(&picture, cluster, size).into_iter();
            found.extend(
                problems.map(|problem| format!("{}, {} at {size:?}: {problem}", preset.name, cluster.name)),
            );
        }
    }
    assert!(pictures > 500, "{pictures}");
    assert!(found.is_empty(), "{}", found.join("\n"));
}

#[test]
fn the_default_scenario_shows_every_node_in_lanes_that_both_designs_share() {
    let layout = layout_of("video-views");
    let [sql, ring] = [0, 1].map(|cluster| Cards::of(&layout, cluster, SIZES[1]).unwrap());
    let lanes =
        |picture: &Cards| Vec::from_iter(picture.lanes.iter().map(|lane| (lane.name.clone(), lane.rect)));
    assert_eq!((lanes(&sql).len(), lanes(&sql)), (3, lanes(&ring)));
    for title in ["Users", "Query proxy 1", "Shard 1, proxy", "Shard 1, copy 1", "Shard 2, copy 2", "Watcher"]
    {
        assert!(sql.cards.iter().any(|card| card.title == title), "{title}");
    }
    assert_eq!(ring.cards.iter().filter(|card| card.title.starts_with("Node ")).count(), 6);
}

#[test]
fn a_cut_between_zones_is_a_line_and_any_other_only_marks_wires() {
    let layout = layout_of("video-views");
    let (cluster, picture) = (&layout.clusters[0], Cards::of(&layout, 0, SIZES[1]).unwrap());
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
    let (cluster, picture) = (&layout.clusters[0], Cards::of(&layout, 0, SIZES[3]).unwrap());
    let calm = NodeFrame { up: true, requests_ended: 10, ..NodeFrame::default() };
    let mut frames = vec![calm.clone(); cluster.nodes.len()];
    let state = |title: &str, frames: &[NodeFrame]| {
        let card = picture.cards.iter().find(|card| card.title == title).unwrap();
        let state = CardState::of(card, cluster, frames, &[]);
        assert!(
            state
                .lines
                .iter()
                .all(|line| 0.9 * width_of(line, TEXT_SIZE) <= card.rect.width - 2.0 * TEXT_INSET)
        );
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
        let picture = Cards::of(&layout_of(name), 0, size).unwrap();
        assert_eq!(Vec::from_iter(picture.lanes.iter().map(|lane| lane.name.as_str())), lanes);
    }
    assert_eq!(Cards::of(&layout_of("photo-sharing"), 0, SIZES[0]), None);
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
    assert_eq!(drawn("video-views", |node| node.name == "mysql-1-1")[0], "mysql-1-1");
}

#[test]
fn a_wire_crosses_a_cut_and_does_not_run_along_it() {
    let layout = layout_of("two-primaries");
    let picture = Cards::of(&layout, 0, SIZES[0]).unwrap();
    let line = picture.cut(&cuts(&layout.clusters[0])[0], false).lines[0];
    let mut pieces = picture.wires.iter().flat_map(|wire| wire.path.windows(2));
    assert!(
        !pieces.any(|piece| piece.iter().all(|(_, y)| (y - line).abs() < 6.0)
            && (piece[0].0 - piece[1].0).abs() > 20.0)
    );
}
