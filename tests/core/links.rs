//! Share links: the same run comes back; a broken or hostile link gives a message, never a panic.

use crate::command_line::{Scratch, error, faultline, out, refused};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use faultline::challenge::attempt::design_in;
use faultline::engine::SimTime;
use faultline::interview::question::Question;
use faultline::interview::sitting::Sitting;
use faultline::scenario::draft::{DRAFT_WIRES_MAX, as_on_board};
use faultline::scenario::fault::{FaultSpec, Selector};
use faultline::scenario::presets::{self, PRESETS};
use faultline::scenario::{Scenario, parse};
use faultline::session::Session;
use faultline::session::behaviour::{BEHAVIOUR, FIRST_BEHAVIOUR};
use faultline::session::command::{COMMANDS_MAX, Command, LoggedCommand};
use faultline::session::driver::Driver;
use faultline::session::layout::layout;
use faultline::session::link::{LINK_CHARS_MAX, LinkError, ShareLink};
use faultline::session::protocol::{FromWorker, ToWorker};
use proptest::prelude::*;
use serde_json::{Value, json};

fn begin(at_ms: u64, node: &str) -> LoggedCommand {
    let fault = FaultSpec::Crash { nodes: Selector::node(node), disk_lost: false };
    LoggedCommand { at: SimTime::from_ms(at_ms), command: Command::Begin { fault, for_ms: Some(2_000.0) } }
}

pub fn link() -> ShareLink {
    ShareLink {
        scenario: presets::default().scenario().expect("valid"),
        seed: u64::MAX,
        commands: vec![
            begin(1_500, "ring-2"),
            LoggedCommand { at: SimTime(2_000_000_001), command: Command::Lift { fault: 0 } },
            begin(3_000, "mysql-1-1"),
        ],
        trace_hash: Some(0xfedc_ba98_7654_3210),
        at: Some(SimTime::from_ms(12_345)),
    }
}

/// A link whose content is this text, with a right checksum.
pub fn packed(json: &str) -> String {
    sealed(miniz_oxide::deflate::compress_to_vec(json.as_bytes(), 9))
}

#[test]
fn a_link_gives_back_the_very_same_run() {
    let text = link().encode().expect("encodes");
    assert!(text.starts_with("1."));
    assert!(
        text.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'-' | b'_')),
        "{text}"
    );
    assert!(text.len() < 2_500, "{} characters", text.len());
    assert_eq!(ShareLink::decode(&text), Ok(link()));
    assert_eq!(ShareLink::decode(&format!("#{text}")), Ok(link()), "with its #");
}

/// The bytes of a link without its checksum, and a link of such bytes.
fn content(link: &str) -> Vec<u8> {
    let mut bytes = URL_SAFE_NO_PAD.decode(&link[2..]).expect("base64");
    bytes.truncate(bytes.len() - 4);
    bytes
}

fn sealed(mut bytes: Vec<u8>) -> String {
    let hash = faultline::engine::random::bytes_hash(&bytes);
    bytes.extend(((hash ^ (hash >> 32)) as u32).to_le_bytes());
    format!("1.{}", URL_SAFE_NO_PAD.encode(bytes))
}

#[test]
fn a_link_says_with_which_behaviour_it_was_made_and_the_first_programs_read_it_all_the_same() {
    let text = link().encode().expect("encodes");
    assert_eq!(ShareLink::decode_as_made(&text), Ok((link(), BEHAVIOUR)));
    let bytes = content(&text);
    // As they read it: what is deflated, in which every field has to be one that they know.
    let json = miniz_oxide::inflate::decompress_to_vec(&bytes).expect("it can be inflated");
    let tree: serde_json::Value = serde_json::from_slice(&json).expect("JSON");
    let fields: Vec<&str> = tree.as_object().expect("an object").keys().map(String::as_str).collect();
    assert_eq!(fields, ["at", "commands", "scenario", "seed", "trace_hash"]);
    // As they wrote it.
    let (deflated, behaviour) = bytes.split_at(bytes.len() - 2);
    assert_eq!(behaviour, BEHAVIOUR.to_le_bytes());
    assert_eq!(ShareLink::decode_as_made(&sealed(deflated.to_vec())), Ok((link(), FIRST_BEHAVIOUR)));
    let later = [deflated, &[0x02, 0x01]].concat();
    assert_eq!(ShareLink::decode_as_made(&sealed(later)), Ok((link(), 0x0102)));
    let torn = [deflated, &[0x02]].concat();
    assert!(matches!(ShareLink::decode(&sealed(torn)), Err(LinkError::Damaged(_))));
}

#[test]
fn every_preset_fits_into_a_link() {
    for preset in PRESETS {
        let scenario = preset.scenario().expect("valid");
        let link =
            ShareLink { seed: scenario.seed, scenario, commands: Vec::new(), trace_hash: None, at: None };
        assert_eq!(ShareLink::decode(&link.encode().expect("encodes")), Ok(link), "{}", preset.name);
    }
}

#[test]
fn numbers_that_have_no_short_form_come_back_exactly() {
    let mut link = link();
    link.scenario.workload.rate_per_s = 1_234.567_890_123_456_7;
    link.scenario.workload.zipf_theta = 0.1 + 0.2;
    link.scenario.network.loss = 1.0 / 3.0 / 7.0;
    assert_eq!(ShareLink::decode(&link.encode().expect("encodes")), Ok(link));
}

#[test]
fn what_is_no_link_is_told_from_what_is_damaged_and_what_is_too_new() {
    for text in ["", "#", "playground", "1", "x.y", "http://a.b", "-1.abc"] {
        assert_eq!(ShareLink::decode(text), Err(LinkError::NotALink), "{text}");
    }
    assert_eq!(ShareLink::decode("2.abcd"), Err(LinkError::Version("2".to_string())));
    for text in ["1.", "1.!!!!", "1.AAAA", "1.AAAAAAAAAAAAAAAA"] {
        assert!(matches!(ShareLink::decode(text), Err(LinkError::Damaged(_))), "{text}");
    }
    let whole = link().encode().expect("encodes");
    assert!(matches!(ShareLink::decode(&whole[..whole.len() - 4]), Err(LinkError::Damaged(_))), "cut short");
    let message = ShareLink::decode(&whole[..whole.len() / 2]).expect_err("cut short").to_string();
    assert!(message.contains("copy it again"), "{message}");
}

#[test]
fn a_link_that_unpacks_without_end_is_not_unpacked() {
    let text = packed(&" ".repeat(40 << 20));
    assert!(text.len() < LINK_CHARS_MAX, "{} characters", text.len());
    assert_eq!(ShareLink::decode(&text), Err(LinkError::UnpacksTooLarge));
}

#[test]
fn a_link_that_is_too_long_is_not_read() {
    let text = format!("1.{}", "A".repeat(LINK_CHARS_MAX));
    assert!(matches!(ShareLink::decode(&text), Err(LinkError::TooLong { .. })));
}

#[test]
fn a_link_that_holds_something_else_says_what() {
    assert!(matches!(ShareLink::decode(&packed("{}")), Err(LinkError::NotARun(_))));
    assert!(matches!(ShareLink::decode(&packed(&"[".repeat(5_000))), Err(LinkError::NotARun(_))));
    let message =
        ShareLink::decode(&packed(r#"{"scenario": {"version": 9}, "seed": 1}"#)).unwrap_err().to_string();
    assert!(message.contains("version is 9"), "{message}");
    let message =
        ShareLink::decode(&packed(r#"{"scenario": {"version": 1}, "seed": 1}"#)).unwrap_err().to_string();
    assert!(message.contains("`name` is missing"), "{message}");
}

#[test]
fn every_command_of_a_link_is_checked() {
    let refused = |commands: Vec<LoggedCommand>| {
        let text = ShareLink { commands, ..link() }.encode().expect("encodes");
        ShareLink::decode(&text).expect_err("refused").to_string()
    };
    let late = refused(vec![begin(1, "ring-1"), begin(30_001, "ring-1")]);
    assert!(late.contains("command 2") && late.contains("after the end"), "{late}");
    let disordered = refused(vec![begin(2, "ring-1"), begin(1, "ring-1")]);
    assert!(disordered.contains("command 2") && disordered.contains("before the one ahead"), "{disordered}");
    let unknown = refused(vec![begin(1, "ring-77")]);
    assert!(unknown.contains("command 1") && unknown.contains("no node `ring-77`"), "{unknown}");
    let lift = refused(vec![LoggedCommand { at: SimTime::ZERO, command: Command::Lift { fault: 0 } }]);
    assert!(lift.contains("lifts fault 0, but there are only 0"), "{lift}");
    let many = refused(vec![begin(1, "ring-1"); COMMANDS_MAX + 1]);
    assert!(many.contains("1001 commands"), "{many}");
    let text = ShareLink { at: Some(SimTime::from_ms(30_001)), ..link() }.encode().expect("encodes");
    assert!(matches!(ShareLink::decode(&text), Err(LinkError::After { .. })));
}

#[test]
fn a_run_too_large_for_a_link_is_told_so() {
    let mut scenario = presets::default().scenario().expect("valid");
    // Digits that deflate cannot shorten much.
    let times = (0..10_000).map(|n| ((n * 7919 + 13) % 86_399_993) as f64 * 1.000_37).collect();
    scenario.network.same_zone = faultline::engine::Distribution::EmpiricalMs(times);
    let large = ShareLink { scenario, ..link() };
    assert!(matches!(large.encode(), Err(LinkError::RunTooLarge { .. })));
}

proptest! {
    #[test]
    fn no_text_makes_decoding_panic(text in any::<String>(), packed_text in "\\PC{0,200}", bytes in any::<Vec<u8>>()) {
        prop_assert!(ShareLink::decode(&text).is_err());
        prop_assert!(ShareLink::decode(&packed(&packed_text)).is_err());
        let text = format!("1.{}", URL_SAFE_NO_PAD.encode(bytes));
        prop_assert!(ShareLink::decode(&text).is_err());
    }

    #[test]
    fn a_link_with_a_flipped_bit_is_refused(place in any::<prop::sample::Index>(), bit in 0..8u8) {
        let link = link().encode().expect("encodes");
        let mut bytes = URL_SAFE_NO_PAD.decode(&link[2..]).expect("base64");
        let place = place.index(bytes.len());
        bytes[place] ^= 1 << bit;
        let text = format!("1.{}", URL_SAFE_NO_PAD.encode(bytes));
        prop_assert!(ShareLink::decode(&text).is_err());
    }

    #[test]
    fn a_link_with_a_changed_character_is_refused(place in any::<prop::sample::Index>(), other in any::<char>()) {
        let text = link().encode().expect("encodes");
        let place = place.index(text.len());
        let mut changed: String = text[..place].to_string();
        changed.push(other);
        changed.push_str(&text[place + 1..]);
        prop_assume!(changed != text);
        prop_assert!(ShareLink::decode(&changed).is_err());
    }
}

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
        assert_eq!(shared.without_draft(), running, "the link has another run");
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
        Question::parse(include_str!("../../static/interviews/url-shortener.json")).expect("valid");
    let mut sitting =
        Sitting::from_json(include_str!("../released/3/interview-with-draft.json")).expect("it opens");
    let board = sitting.on_board(&question).expect("a board");
    assert_eq!(marks(board.clone()), ["db", "people!", "ring"]);
    sitting.keep_board(json!(board));
    let again = Sitting::decode(sitting.address().expect("a link").rsplit('/').next().expect("its end"));
    assert_eq!(again.expect("it opens").on_board(&question), Ok(board));

    (sitting.board, sitting.drawn) = (None, Some(json!({"name": "Mine", "parts": {"app": {"service": {}}}})));
    assert_eq!(marks(sitting.on_board(&question).expect("a board")), ["app!"]);
}
