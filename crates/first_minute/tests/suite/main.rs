//! The texts of the first minute match its run.

use faultline_first_minute::{RecordedStep, Recording};
use faultline_row_view::{RowState, ShownStatement};
use faultline_session::link::ShareLink;

const INTRODUCTION: &str = include_str!("../../../../static/first-minute.json");
const SCENARIO: &str = include_str!("../../../../static/scenarios/videos.json");

/// Returns the state of the new video on each card, and the last statement, at the end of a step.
fn outcome(step: &RecordedStep) -> (Vec<RowState>, Option<&ShownStatement>) {
    let view = &step.views.last().unwrap().1;
    let rows = view.groups.iter().flat_map(|group| &group.nodes).flat_map(|card| &card.rows);
    let states = rows.filter(|row| row.cells[0].text.as_deref() == Some("901")).map(|row| row.state);
    (states.collect(), view.clients.first().and_then(|client| client.statements.last()))
}

#[test]
fn each_step_says_what_has_happened() {
    use RowState::{Current, JustWritten, Lost, Missing, NeverArrived, OnItsWay};
    let recording = Recording::make(INTRODUCTION, SCENARIO).unwrap();
    let [opening, saved, crashed, sought, synchronous, ring] = &recording.steps[..] else {
        panic!("six presses")
    };
    assert_eq!(outcome(opening), (Vec::new(), None));
    assert_eq!(
        (outcome(saved).0, outcome(saved).1.unwrap().summary.as_str()),
        (vec![JustWritten, OnItsWay], "OK, 1 row.")
    );
    assert!(crashed.is_fault && crashed.views.last().unwrap().1.groups[0].nodes[1].is_primary);
    assert_eq!(outcome(sought).0, [Lost, NeverArrived]);
    assert!(outcome(sought).1.unwrap().summary.starts_with("No rows."));
    for (step, copies) in [(synchronous, vec![Current; 2]), (ring, vec![Missing, Current, Current])] {
        let (states, query) = outcome(step);
        assert_eq!((states, query.unwrap().rows.concat()), (copies, vec!["Keyboard nap".to_string()]));
        assert!(step.views.last().unwrap().1.groups[0].nodes[0].is_hurt);
    }
    let played_ms: u32 = recording.steps.iter().map(|step| step.views.last().unwrap().0).sum();
    assert!(played_ms < 20_000, "{played_ms}");
    assert_eq!(ShareLink::decode(&recording.link).unwrap().commands.len(), 3);
}

#[test]
fn a_recording_of_other_files_is_not_played() {
    let bytes = Recording::make(INTRODUCTION, SCENARIO).unwrap().encode();
    assert!(Recording::decode(&bytes, INTRODUCTION, SCENARIO).is_some());
    assert_eq!(Recording::decode(&bytes, &INTRODUCTION.replace("Keyboard", "Piano"), SCENARIO), None);
    assert_eq!(Recording::decode(&bytes, INTRODUCTION, &SCENARIO.replace("300", "30")), None);
    assert_eq!(Recording::decode(&bytes[..100], INTRODUCTION, SCENARIO), None);
}

#[test]
fn a_mistake_is_named_with_its_place() {
    for (right, wrong, message) in [
        ("\"version\": 2", "\"version\": 1", "`version` is 1, and must be 2"),
        (
            "\"table\": \"videos\"",
            "\"table\": \"films\"",
            "step 1: the design `Asynchronous replication` has no table `films`",
        ),
        ("\"db-mysql-1-1\", \"ring-ring-1\"", "\"db-9\"", "command 2: no design has a node"),
        ("Quorum ring", "Ring", "step 6: the scenario has no design `Ring`"),
        ("\"from_ms\": 2150", "\"from_ms\": 2151", "step 2: `until_ms` must be"),
        ("\"at_ms\": 2160", "\"at_ms\": 1", "`commands` must be in the order"),
        ("\"at_ms\": 2160", "\"at_ms\": 2160, \"sql\": \"\"", "command 2: write either `sql` or `do`"),
    ] {
        let error = Recording::make(&INTRODUCTION.replace(right, wrong), SCENARIO).unwrap_err();
        assert!(error.starts_with(message), "{error}");
    }
}
