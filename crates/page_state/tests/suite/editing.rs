//! Edits and boards, with the page's own driver in place of its worker.

use faultline_driver::driver::Driver;
use faultline_driver::protocol::{FromWorker, ToWorker};
use faultline_page_state::edits::{Edits, lay_out_all};
use faultline_page_state::run::Run;
use faultline_page_state::shared::Shared;
use faultline_page_state::stage::Stage;
use faultline_words::frame::Layout;
use serde_json::{Value, json};

/// A scenario with one design for each of the `names` of its service.
fn shop(names: &[&str]) -> Value {
    let design = |(number, name): (usize, &&str)| {
        let parts =
            json!({"people": {"users": {}}, "app": {"service": {"name": name}}, "db": {"database": {}}});
        json!({"design": {"name": format!("Shop {number}"), "parts": parts, "wires": [["people", "app"], ["app", "db"]]}})
    };
    let designs = Vec::from_iter(names.iter().enumerate().map(design));
    json!({"version": 1, "name": "shop", "title": "Shop", "duration_ms": 2_000, "workload": {"rate_per_s": 10}, "clusters": designs})
}

/// Sends a message, and returns the layout that the page would show after the answers.
fn exchange(driver: &mut Driver, edits: &mut Edits, message: ToWorker) -> Layout {
    let mut shown = None;
    for answer in driver.handle(message, &mut || 0.0) {
        match answer {
            FromWorker::Opened(layout) | FromWorker::Redrawn(layout) => {
                shown = Some(edits.with_latest_edit(*layout))
            }
            FromWorker::Scenario { running, as_opened, kept } => edits.described(running, as_opened, kept),
            _ => {}
        }
    }
    shown.expect("the worker sends a layout")
}

fn open(names: &[&str]) -> (Driver, Edits, Layout) {
    let (mut driver, mut edits) = (Driver::default(), Edits::default());
    let open =
        ToWorker::Open { scenario: shop(names).to_string(), seed: None, commands: Vec::new(), play: false };
    let layout = exchange(&mut driver, &mut edits, open);
    (driver, edits, layout)
}

#[test]
fn the_answer_to_an_earlier_edit_does_not_take_a_later_one_back() {
    let (mut driver, mut edits, layout) = open(&["First"]);
    let mut run = Run::new(layout.clone());
    for name in ["Second", "Third"] {
        let mut edited = layout.clone();
        lay_out_all(&mut edited, &shop(&[name]));
        edits.redraw(&mut run, Shared::new(edited), shop(&[name]).to_string());
    }
    for name in ["Second", "Third"] {
        let shown =
            exchange(&mut driver, &mut edits, ToWorker::Redraw { scenario: shop(&[name]).to_string() });
        let service = shown.clusters[0].parts.iter().find(|part| part.key == "app").unwrap();
        assert_eq!(service.name, "Third", "after the answer to {name}");
    }
    assert_eq!(edits.before_change().len(), 1);
    edits.advance_to(16_000_000_000);
    assert!(edits.before_change().is_empty());
}

#[test]
fn the_stage_never_shows_a_design_that_was_removed() {
    let mut stage = Stage::default();
    stage.adapt_to(&open(&["A", "B", "C"]).2, true);
    stage.show_design(1);
    stage.show_design(2);
    assert_eq!((stage.boards.open, stage.shown_beside(3)), (Some(2), 1));
    stage.adapt_to(&open(&["A", "B"]).2, false);
    assert_eq!((stage.boards.open, stage.shown, stage.shown_beside(2)), (Some(1), 1, 0));
}

#[test]
fn a_board_stays_open_while_it_is_edited() {
    let (mut stage, layout) = (Stage::default(), open(&["A"]).2);
    stage.switch_palette(&layout, false);
    stage.show_pictures(false);
    assert!(stage.boards.has(0), "the palette is open");
    stage.switch_palette(&layout, false);
    stage.show_pictures(true);
    assert!(stage.boards.has(0), "a draft does not run");
    stage.show_pictures(false);
    assert!(!stage.boards.has(0));
}
