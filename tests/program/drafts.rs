//! What is drawn and does not run yet is kept in links, files and interviews.

use crate::command_line::{Scratch, error, faultline, out, refused};
use faultline_driver::driver::Driver;
use faultline_driver::protocol::{FromWorker, ToWorker};
use faultline_interview::attempt::Attempt;
use faultline_interview::question::Question;
use faultline_judge::rules::design_in;
use faultline_scenario::draft::{DRAFT_WIRES_MAX, as_on_board};
use faultline_scenario::{Scenario, parse};
use faultline_session::Session;
use faultline_session::layout::layout;
use faultline_session::link::ShareLink;
use serde_json::{Value, json};

/// A scenario with a draft, as release 3 keeps it.
const DRAFT: &str = include_str!("../released/3/draft.json");

fn unfinished() -> Value {
    serde_json::from_str(DRAFT).expect("JSON")
}

/// The parts of each design, with `!` behind those that do not run.
fn marks(scenario: Scenario) -> Vec<String> {
    let session = Session::open(scenario, None, Vec::new(), None).expect("it runs");
    let parts = layout(&session).clusters.into_iter().flat_map(|cluster| cluster.parts);
    parts.map(|part| part.key + if part.nodes.is_empty() { "!" } else { "" }).collect()
}

#[test]
fn a_drawing_that_cannot_run_is_in_the_link_until_it_runs() {
    let mut driver = Driver::new();
    let mut say = |message| driver.handle(message, &mut || 0.0);
    let running = parse(DRAFT).expect("it opens").without_draft();
    let scenario = serde_json::to_string(&running).expect("JSON");
    say(ToWorker::Open { scenario: scenario.clone(), seed: None, commands: Vec::new(), play: false });
    let drawn = as_on_board(&unfinished());
    let mut shared_after = |message| {
        say(message);
        let answers = say(ToWorker::Share);
        let Some(FromWorker::Link(link)) = answers.first() else { panic!("no link in {answers:?}") };
        ShareLink::decode(link).expect("it opens").scenario
    };
    for message in [ToWorker::Redraw { scenario: drawn.to_string() }, ToWorker::Restart { seed: Some(2) }] {
        let shared = shared_after(message);
        assert_eq!(as_on_board(&json!(shared)), drawn, "the link has another board");
        assert_eq!(shared.workload.rate_per_s, 400.0, "all of the drawing runs but its idle part");
        assert_eq!(shared.rest_of_draft(), Some(shared.without_draft()), "the link has another run");
        assert_eq!(marks(shared), ["app!", "db", "people"]);
    }
    assert_eq!(shared_after(ToWorker::Redraw { scenario }), running, "the draft outlived its undoing");
}

#[test]
fn the_command_line_runs_what_runs_beside_a_draft_and_names_the_rest() {
    let (scratch, scenario) = (Scratch::new("draft"), parse(DRAFT).expect("it opens"));
    let plain = scratch.file("plain.json", json!(scenario.without_draft()).to_string());
    let expected = out(&faultline(&["run", &plain, "--json"]));
    let hash = |report: &str| serde_json::from_str::<Value>(report).expect("JSON")["trace_hash"].clone();
    let link = ShareLink { scenario, seed: 1, commands: Vec::new(), trace_hash: None, at: None };
    let file = scratch.file("draft.json", DRAFT);
    for asked in [file.clone(), format!("#{}", link.encode().expect("encodes"))] {
        let output = faultline(&["run", &asked, "--json"]);
        assert_eq!(hash(&out(&output)), hash(&expected), "the draft changed the run");
        let said = error(&output);
        assert!(
            said.contains("nowhere to keep data") && said.contains("idle in Mine: Checkout (app)"),
            "{said}"
        );
    }
    assert!(out(&faultline(&["show", &file])).contains("Wire the checkout"), "show lost the draft");
    assert!(
        design_in(DRAFT).expect("a design")["parts"]["app"].is_object(),
        "the design before would be judged"
    );

    let mut empty = unfinished();
    empty["clusters"][0]["design"] = json!({"parts": {}});
    refused(
        &["run", &scratch.file("empty.json", empty.to_string())],
        &["nothing on this board runs yet", "app"],
    );
}

#[test]
fn a_draft_that_no_board_can_show_is_refused_with_its_place() {
    let many: Value = (0..33).map(|number| (format!("db-{number}"), json!({"database": {}}))).collect();
    let design = "/draft/clusters/0/design";
    for (pointer, value, place) in [
        ("/draft".to_string(), json!(7), "draft"),
        ("/draft".to_string(), json!({"draft": {}}), "draft.draft"),
        ("/draft/clusters".to_string(), json!([]), "draft.clusters"),
        ("/draft/clusters/0".to_string(), json!("a design"), "design.parts"),
        (format!("{design}/parts"), many, "design.parts"),
        (format!("{design}/parts/app"), json!({"toaster": {}}), "parts.app"),
        (format!("{design}/wires"), json!(vec![["app", "db"]; DRAFT_WIRES_MAX + 1]), "design.wires"),
        (format!("{design}/board/places"), json!([1]), "design.board"),
        (format!("{design}/board/notes/0/text"), json!("x".repeat(401)), "notes[0].text"),
    ] {
        let mut scenario = unfinished();
        *scenario.pointer_mut(&pointer).expect("it is there") = value;
        let error = parse(&scenario.to_string()).expect_err(&pointer).to_string();
        assert!(error.contains(place), "{pointer}: {error}");
    }
}

#[test]
fn an_interview_keeps_its_draft_and_a_design_that_has_become_impossible() {
    let question =
        Question::parse(include_str!("../../static/interviews/former/url-shortener-1.json")).expect("valid");
    let mut attempt =
        Attempt::from_json(include_str!("../released/3/interview-with-draft.json")).expect("it opens");
    let board = attempt.on_board(&question).expect("a board");
    assert_eq!(marks(board.clone()), ["db", "people!", "ring"]);
    attempt.keep_board(json!(board));
    let again = Attempt::decode(attempt.address().expect("a link").rsplit('/').next().expect("its end"));
    assert_eq!(again.expect("it opens").on_board(&question), Ok(board));

    (attempt.board, attempt.drawn) = (None, Some(json!({"name": "Mine", "parts": {"app": {"service": {}}}})));
    assert_eq!(marks(attempt.on_board(&question).expect("a board")), ["app!"]);
}
