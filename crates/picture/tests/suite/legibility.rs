//! Every bundled scenario, every figure of a lesson and 200 drawn designs can be read at the sizes that the page gives a picture.
//!
//! A layout does not depend on the state of the run. Faults add cuts, badges and words, so each picture is checked with cuts of zones
//! and of nodes, a badge on every card, and a long state.

use super::layouts::{cuts, layout_of};
use faultline_board::routes::passes_behind;
use faultline_content::presets::PRESETS;
use faultline_learn::lesson::Lesson;
use faultline_learn::walkthroughs::WALKTHROUGHS;
use faultline_picture::lettering::width_of;
use faultline_picture::{
    Card, CardState, Cards, Form, MARK_RADIUS, Rect, TEXT_INSET, TEXT_SIZE, TITLE_INSET,
};
use faultline_scenario::Scenario;
use faultline_session::layout::layout;
use faultline_session::run::Session;
use faultline_test_runs::scenario;
use faultline_test_runs::sketches::{drawn, sketch};
use faultline_words::frame::{ClusterLayout, Condition, Layout, NodeFrame};

pub const LAPTOP: (f32, f32) = (980.0, 480.0);
pub const PHONE: (f32, f32) = (390.0, 355.0);
/// Picture sizes on a laptop: two designs side by side, two stacked, three, and four.
const SHARED: [(f32, f32); 4] = [(490.0, 470.0), (980.0, 240.0), (326.0, 450.0), (490.0, 190.0)];
/// Picture sizes in a lesson: alone, beside another design, and on a phone.
const FIGURES: [(f32, f32); 3] = [(920.0, 270.0), (450.0, 270.0), (330.0, 270.0)];
const BADGE_RADIUS: f32 = 8.0;

fn open(scenario: Scenario) -> Layout {
    layout(&Session::open(scenario, None, Vec::new(), None).unwrap())
}

fn collide(one: &Card, other: &Card) -> bool {
    match (one.form, other.form) {
        (Form::Disc { .. }, Form::Disc { .. }) => {
            let ((x, y), (other_x, other_y)) = (one.rect.centre(), other.rect.centre());
            (x - other_x).hypot(y - other_y) < one.rect.width - 0.5
        }
        _ if one.part.is_some() && one.part == other.part => one.head().overlaps(other.head()),
        _ => one.rect.overlaps(other.rect),
    }
}

pub fn problems(picture: &Cards, cluster: &ClusterLayout, width: f32) -> Vec<String> {
    let mut found = Vec::new();
    let name =
        |index: usize| picture.cards.get(index).map_or(format!("text {index}"), |card| card.title.join(" "));
    // A card has no text at its very edge.
    let margin = |index: usize| if index < picture.cards.len() { -4.0 } else { 0.0 };
    let texts = Vec::from_iter(picture.texts().enumerate().map(|(index, rect)| rect.grown(margin(index))));
    let is_card = |card: &&Card| !matches!(card.form, Form::Disc { .. });
    let badges =
        picture.cards.iter().filter(is_card).map(|card| (card.rect.right() - 1.0, card.rect.y + 1.0));
    let marks = Vec::from_iter(cuts(cluster).iter().map(|groups| picture.cut(groups, true)));
    for (index, rect) in texts.iter().enumerate() {
        let mut note =
            |is_so: bool, what: &str| found.extend(is_so.then(|| format!("{} {what}", name(index))));
        note(
            rect.x < 0.0 || rect.y < 0.0 || rect.right() > width || rect.bottom() > picture.size.1,
            "is outside",
        );
        match picture.cards.get(index) {
            Some(card) => {
                note(picture.cards[..index].iter().any(|other| collide(card, other)), "covers a card")
            }
            None => {
                note(texts[..index].iter().any(|other| other.overlaps(*rect)), "covers a text");
                note(
                    badges.clone().any(|badge| rect.distance(badge) < BADGE_RADIUS - 1.0),
                    "is under a badge",
                );
            }
        }
        note(
            picture.wires.iter().any(|wire| passes_behind(&wire.path, &Rect::into(*rect), -0.5)),
            "is crossed by a wire",
        );
        let is_cut = marks.iter().any(|marks| {
            marks.crosses.iter().any(|cross| rect.distance(*cross) < MARK_RADIUS)
                || marks.lines.iter().any(|y| (rect.y - 4.0..rect.bottom() + 4.0).contains(y))
                || marks.label.is_some_and(|(label, _)| label.overlaps(*rect))
        });
        note(is_cut, "is crossed by a cut");
    }
    let state = "gives its partitions up, 12,345 rows wait on its disk".to_string();
    let troubled =
        vec![NodeFrame { condition: Condition::Down, state, ..NodeFrame::default() }; cluster.nodes.len()];
    for card in picture.cards.iter().filter(is_card) {
        let fits = |line: &String| {
            !line.ends_with('…') && TITLE_INSET + width_of(line, TEXT_SIZE) <= card.rect.width
        };
        let lines = CardState::of(card, cluster, &troubled, &[]).lines;
        let is_within =
            |line: &String| 0.9 * width_of(line, TEXT_SIZE) <= card.rect.width - 2.0 * TEXT_INSET + 0.1;
        if !card.title.iter().all(fits) || lines.len() > card.lines || !lines.iter().all(is_within) {
            found.push(format!("the words of {} do not fit", card.title.join(" ")));
        }
    }
    let missing = (0..cluster.nodes.len() as u16).filter(|node| picture.card_of(*node).is_none());
    found.extend(missing.map(|node| format!("node {node} is on no card")));
    found
}

/// Returns the legibility problems of each design of a run at each size, in the default layout or as a board.
fn check(name: &str, layout: &Layout, sizes: &[(f32, f32)], arrangements: &[bool]) -> Vec<String> {
    let mut found = Vec::new();
    for (cluster, size) in
        layout.clusters.iter().flat_map(|cluster| sizes.iter().map(move |size| (cluster, *size)))
    {
        for is_edited in arrangements {
            let picture = Cards::of(layout, cluster, *is_edited, size);
            let problems = problems(&picture, cluster, size.0).into_iter();
            found.extend(problems.map(|problem| {
                format!("{name}, {} at {size:?}, edited {is_edited}: {problem}", cluster.name)
            }));
        }
    }
    found
}

pub fn assert_none(found: Vec<String>) {
    assert!(found.is_empty(), "{} problems:\n{}", found.len(), found[..found.len().min(40)].join("\n"));
}

#[test]
fn every_bundled_scenario_can_be_read() {
    let sizes = [&[LAPTOP, PHONE][..], &SHARED].concat();
    assert_none(
        PRESETS
            .iter()
            .flat_map(|preset| check(preset.name, &layout_of(preset.name), &sizes, &[false, true]))
            .collect(),
    );
}

#[test]
fn every_bundled_scenario_with_one_design_fits_a_laptop_without_panning() {
    for preset in PRESETS {
        if let layout @ Layout { clusters, .. } = &layout_of(preset.name)
            && let [cluster] = clusters.as_slice()
        {
            assert_eq!(Cards::of(layout, cluster, false, LAPTOP).size, LAPTOP, "{}", preset.name);
        }
    }
}

#[test]
fn every_wire_of_a_bundled_design_shows_what_it_does() {
    let (mut wires, mut bare) = (0, Vec::new());
    for preset in PRESETS {
        let layout = layout_of(preset.name);
        for cluster in layout.clusters.iter().filter(|cluster| cluster.kind == "design") {
            let picture = Cards::of(&layout, cluster, true, LAPTOP);
            let drawn = &picture.wires[..cluster.wires.len()];
            wires += drawn.len();
            let is_bare = |wire: &&faultline_picture::Wire| {
                wire.label.as_ref().is_none_or(|label| label.lines.is_empty())
            };
            bare.extend(drawn.iter().filter(is_bare).map(|wire| (preset.name, wire.ends)));
        }
    }
    assert!(wires > 150 && bare.is_empty(), "of {wires}: {bare:?}");
}

#[test]
fn every_figure_of_a_lesson_can_be_read() {
    let bundled =
        |name: &str| Ok(PRESETS.iter().find(|preset| preset.name == name).unwrap().scenario().unwrap());
    let (mut found, mut figures) = (Vec::new(), 0);
    for entry in std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../../static/lessons")).unwrap() {
        let path = entry.unwrap().path();
        if path.extension().is_none_or(|extension| extension != "md") {
            continue;
        }
        let lesson = Lesson::parse(&std::fs::read_to_string(&path).unwrap()).unwrap();
        for live in lesson.figures().filter(|live| live.figure.script.is_none()) {
            let layout = open(live.figure.applied_to(&live.figure.base(bundled).unwrap()).unwrap());
            found.extend(check(&format!("{}, {}", lesson.title, live.id), &layout, &FIGURES, &[false]));
            figures += 1;
        }
    }
    assert!(figures > 50, "{figures}");
    assert_none(found);
}

#[test]
fn forty_drawn_designs_can_be_read_closed_open_and_in_lanes() {
    assert_drawn_designs_can_be_read(40);
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn two_hundred_drawn_designs_can_be_read_closed_open_and_in_lanes() {
    assert_drawn_designs_can_be_read(200);
}

fn assert_drawn_designs_can_be_read(count: u64) {
    let check_drawn = |seed: u64| {
        let mut layout = open(scenario(&drawn(&sketch(seed))));
        let parts = &mut layout.clusters[0].parts;
        let opened = seed as usize % parts.len();
        parts[opened].is_open = seed.is_multiple_of(3) && parts[opened].kind != "users";
        layout.is_about_zones = seed.is_multiple_of(5);
        check(&format!("sketch {seed}"), &layout, &[LAPTOP, PHONE], &[false])
    };
    assert_none((0..count).flat_map(check_drawn).collect());
}

#[test]
fn every_figure_of_a_walkthrough_can_be_read() {
    let mut found = Vec::new();
    for bundled in WALKTHROUGHS {
        for live in Lesson::parse(bundled.text).unwrap().figures() {
            let mut run = live.figure.applied_to(&live.figure.base(|_| unreachable!()).unwrap()).unwrap();
            // The picture does not depend on the rows, and building them is slow.
            run.workload.keys = run.workload.keys.min(1_000);
            found.extend(check(
                &format!("{}, {}", bundled.name, live.id),
                &open(run),
                &[(795.0, 270.0), (390.0, 270.0)],
                &[false],
            ));
        }
    }
    assert_none(found);
}
